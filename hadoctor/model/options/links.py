"""The corosync.conf options for knet and those of the `totem.interface` sections.

The knet options in `totem` apply to all links; corosync 2.x has none of them. A number that is too high is
not rejected: knet logs an error and keeps the old value.

In 2.x a `totem.interface` section defines a ring with its own address; since 3.0 it only tunes a link whose
addresses are in the nodelist.

`source` names the manual that documents an option; "daemon" means that the option's behaviour was found in
corosync itself."""

from __future__ import annotations

from hadoctor.model.option import Kind, Option

MANUAL = "corosync.conf(5)"
COMPRESSION_MODELS = ("zlib", "lz4", "lz4hc", "lzo2", "lzma", "bzip2", "zstd")


_UDP_NOT_BUILT = "udp is no longer built by default"
"""Why the options of the udp transport have no effect in the default build of corosync 3.2."""


def _knet_link_option(
    key: str,
    kind: Kind,
    meaning: str,
    default: str,
    unit: str = "",
    high: int | None = None,
) -> Option:
    """Returns a knet option of the `totem.interface` section."""
    return Option(
        f"totem.interface.{key}",
        kind,
        meaning,
        default=default,
        high=high,
        unit=unit,
        since="3.0",
        transports="knet",
        reloadable=True,
        source=MANUAL,
    )


OPTIONS: tuple[Option, ...] = (
    # corosync validates link_mode with every transport, although only knet uses it.
    Option(
        "totem.link_mode",
        Kind.WORD,
        "how knet uses multiple links: the highest-priority link, all links at once, or round-robin",
        default="passive",
        words=("passive", "active", "rr"),
        rejection_stage="load",
        since="3.0",
        transports="knet",
        source=MANUAL,
    ),
    Option(
        "totem.knet_mtu",
        Kind.U32,
        "MTU of the network; 0 detects it automatically",
        default="0",
        high=65535,
        unit="bytes",
        since="3.1.7",
        transports="knet",
        reloadable=True,
        source=MANUAL,
    ),
    Option(
        "totem.knet_pmtud_interval",
        Kind.U32,
        "how often knet runs path MTU discovery",
        default="30",
        high=86400,
        unit="s",
        since="3.0",
        transports="knet",
        reloadable=True,
        source=MANUAL,
    ),
    # Up to 3.1.2 any word is accepted; one that libknet does not know disables compression.
    Option(
        "totem.knet_compression_model",
        Kind.WORD,
        "compression library for cluster traffic, which must be installed",
        default="none",
        words=("none", *COMPRESSION_MODELS),
        since="3.0",
        until="3.1.3",
        transports="knet",
        reloadable=True,
        source=MANUAL,
    ),
    # Since 3.1.3, corosync rejects the word "none". Leaving the option out turns compression off.
    Option(
        "totem.knet_compression_model",
        Kind.WORD,
        "compression library for cluster traffic, which must be installed (no compression by default)",
        words=COMPRESSION_MODELS,
        rejection_stage="load",
        since="3.1.3",
        transports="knet",
        reloadable=True,
        source="daemon",
    ),
    Option(
        "totem.knet_compression_threshold",
        Kind.U32,
        "packets smaller than this are not compressed; 0 means 100",
        default="0",
        high=65536,
        unit="bytes",
        since="3.0",
        transports="knet",
        reloadable=True,
        source=MANUAL,
    ),
    Option(
        "totem.knet_compression_level",
        Kind.I32,
        "compression level, whose meaning depends on the compression library",
        default="0",
        since="3.0",
        transports="knet",
        reloadable=True,
        source=MANUAL,
    ),
    Option(
        "totem.interface.ringnumber",
        Kind.U8,
        "number of the ring that this section configures; a second ring requires rrp_mode",
        default="0",
        low=0,
        high=1,
        until="3.0",
        source=MANUAL,
    ),
    Option(
        "totem.interface.ringnumber",
        Kind.TEXT,
        "number of the ring that this section configures in corosync 2",
        since="3.0",
        why_ignored="linknumber replaces it; without linknumber, a section configures link 0",
        source="daemon",
    ),
    Option(
        "totem.interface.linknumber",
        Kind.U8,
        "number of the link that this section configures",
        default="0",
        low=0,
        high=7,
        since="3.0",
        source=MANUAL,
    ),
    Option(
        "totem.interface.bindnetaddr",
        Kind.ADDRESS,
        "address or network of the local interface; an address in the nodelist takes precedence",
        until="3.0",
        source=MANUAL,
    ),
    Option(
        "totem.interface.bindnetaddr",
        Kind.ADDRESS,
        "address or network of the local interface; the nodelist is required and takes precedence",
        since="3.0",
        until="3.2",
        build="udpu",
        transports="udp",
        source=MANUAL,
    ),
    Option(
        "totem.interface.bindnetaddr",
        Kind.ADDRESS,
        "address or network of the local interface",
        since="3.2",
        build="without_udpu",
        transports="udp",
        why_ignored=_UDP_NOT_BUILT,
        source="daemon",
    ),
    Option(
        "totem.interface.mcastaddr",
        Kind.ADDRESS,
        "multicast address of the ring",
        default="derived from cluster_name",
        until="3.0",
        transports="udp iba",
        source=MANUAL,
    ),
    Option(
        "totem.interface.mcastaddr",
        Kind.ADDRESS,
        "multicast address, which must be a valid address regardless of the transport",
        default="derived from cluster_name",
        since="3.0",
        until="3.2",
        build="udpu",
        transports="udp",
        source=MANUAL,
    ),
    Option(
        "totem.interface.mcastaddr",
        Kind.ADDRESS,
        "multicast address, which must be a valid address even though it is not used",
        since="3.2",
        build="without_udpu",
        transports="udp",
        why_ignored=_UDP_NOT_BUILT,
        source="daemon",
    ),
    Option(
        "totem.interface.broadcast",
        Kind.WORD,
        "use broadcast instead of multicast on all rings (enabled only by the exact value yes)",
        default="no",
        words=("yes", "no"),
        until="3.0",
        transports="udp",
        source=MANUAL,
    ),
    Option(
        "totem.interface.broadcast",
        Kind.WORD,
        "use broadcast instead of multicast (enabled only by the exact value yes)",
        default="no",
        words=("yes", "no"),
        since="3.0",
        transports="udp",
        source=MANUAL,
    ),
    Option(
        "totem.interface.mcastport",
        Kind.U16,
        "UDP port of the ring; the udp transport also uses mcastport - 1",
        default="5405",
        low=1,
        high=65535,
        until="3.0",
        source=MANUAL,
    ),
    # 0 is rejected up to 3.0 and means the default in later releases. After a reload the daemon
    # logs a new port, but keeps using the old one.
    Option(
        "totem.interface.mcastport",
        Kind.U16,
        "UDP port of the link, including knet links; the udp transport also uses mcastport - 1",
        default="5405 + linknumber",
        low=1,
        high=65535,
        since="3.0",
        source=MANUAL,
    ),
    Option(
        "totem.interface.ttl",
        Kind.U8,
        "time to live (TTL) of multicast packets, which must be 1 unless the transport is udp",
        default="1",
        until="3.2",
        build="udpu",
        transports="udp",
        source=MANUAL,
    ),
    Option(
        "totem.interface.ttl",
        Kind.U8,
        "time to live (TTL) of multicast packets, which must be 1 with knet",
        default="1",
        low=1,
        high=1,
        since="3.2",
        build="without_udpu",
        transports="udp",
        source="daemon",
    ),
    _knet_link_option(
        "knet_link_priority",
        Kind.U8,
        "priority of the link; if link_mode is passive, knet uses the highest-priority link that is up",
        "1",
    ),
    _knet_link_option(
        "knet_ping_interval",
        Kind.U32,
        "interval between pings on the link; set it together with knet_ping_timeout",
        "token / (2 * knet_pong_count)",
        "ms",
    ),
    _knet_link_option(
        "knet_ping_timeout",
        Kind.U32,
        "how long knet waits for a reply to a ping before it marks the link as down",
        "token / knet_pong_count",
        "ms",
    ),
    _knet_link_option(
        "knet_ping_precision",
        Kind.U32,
        "number of samples used to calculate the link's average latency",
        "2048",
    ),
    # corosync stores the count in 32 bits, but libknet uses only 8 of them; hence the maximum of 255.
    _knet_link_option(
        "knet_pong_count",
        Kind.U32,
        "number of consecutive ping replies before knet marks the link as up",
        "2",
        high=255,
    ),
    Option(
        "totem.interface.knet_transport",
        Kind.WORD,
        "transport protocol that knet uses on this link (sctp is being phased out)",
        default="udp",
        words=("udp", "sctp"),
        rejection_stage="load",
        since="3.0",
        transports="knet",
        source=MANUAL,
    ),
    Option(
        "totem.interface.member.memberaddr",
        Kind.ADDRESS,
        "address of a node for udpu; ignored if there is a nodelist",
        transports="udpu",
        source="daemon",
    ),
)
