"""Writes corosync.conf, which is the same on all nodes."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.generate.description import Description, NodeSpec
from hadoctor.model.cloud_platforms import PLATFORMS
from hadoctor.model.links import DEFAULT_PORT


def corosync_conf(cluster: Description, *, syslog_only: bool = False) -> str:
    """Returns the file. With `syslog_only`, it needs no log folder, which differs between distributions."""
    logging = _SYSLOG_ONLY if syslog_only else _LOGGING
    return "\n".join([*_totem(cluster), *_nodelist(cluster), *_quorum(cluster), *logging, ""])


def _totem(cluster: Description) -> Iterator[str]:
    yield "# The same on all nodes. After a change, increase config_version and copy it to all nodes."
    yield "totem {"
    yield "    version: 2"
    yield f"    cluster_name: {cluster.name}"
    yield f"    config_version: {cluster.config_version}"
    yield f"    transport: {cluster.transport}"
    if cluster.platform in PLATFORMS:
        yield f"    token: {PLATFORMS[cluster.platform].token}"
    elif cluster.workload and cluster.workload.token:
        yield f"    token: {cluster.workload.token}"
    if cluster.encrypted:
        yield "    crypto_cipher: aes256"
        yield "    crypto_hash: sha256"
    elif cluster.transport == "knet" or cluster.corosync_2:
        # udpu in corosync 3 cannot encrypt, so only the other cases need encryption turned off.
        yield "    crypto_cipher: none"
        yield "    crypto_hash: none"
    if cluster.corosync_2:
        yield from _rings(cluster)
    yield "}"
    yield ""


def _rings(cluster: Description) -> Iterator[str]:
    """Yields the ring settings for corosync 2. It takes each ring's network from the nodelist, and its
    multicast address from the cluster name."""
    if cluster.nodes[0].addresses[0].family == 6:
        yield "    ip_version: ipv6"
    if cluster.link_count > 1:
        yield "    rrp_mode: passive"
    for ring in range(cluster.link_count):
        yield "    interface {"
        yield f"        ringnumber: {ring}"
        # With multicast, a ring also uses the port below its own, so the ports of the rings are two apart.
        yield f"        mcastport: {DEFAULT_PORT + 2 * ring}"
        yield "    }"


def _nodelist(cluster: Description) -> Iterator[str]:
    yield "nodelist {"
    for node in cluster.nodes:
        yield from _node(node)
    yield "}"
    yield ""


def _node(node: NodeSpec) -> Iterator[str]:
    yield "    node {"
    yield f"        name: {node.name}"
    yield f"        nodeid: {node.id}"
    for link, literal in enumerate(node.addresses):
        yield f"        ring{link}_addr: {literal}"
    yield "    }"


def _quorum(cluster: Description) -> Iterator[str]:
    yield "quorum {"
    yield "    provider: corosync_votequorum"
    count = len(cluster.nodes)
    if cluster.quorum_device:
        # ffsplit needs exactly one vote. With lms, the device and a single node together must have quorum.
        votes = 1 if cluster.quorum_device.algorithm == "ffsplit" else count - 1
        yield "    device {"
        yield "        model: net"
        yield f"        votes: {votes}"
        yield "        net {"
        yield f"            host: {cluster.quorum_device.host}"
        yield f"            algorithm: {cluster.quorum_device.algorithm}"
        yield "        }"
        yield "    }"
    elif count == 2:
        # This implies wait_for_all: if both nodes were stopped, neither starts alone.
        yield "    two_node: 1"
    elif count % 2 == 0:
        # An even number of nodes can split into equal halves; the half with the lowest node id then
        # continues.
        yield "    auto_tie_breaker: 1"
        yield "    auto_tie_breaker_node: lowest"
        yield "    wait_for_all: 1"
    yield "}"
    yield ""


_SYSLOG_ONLY = ("logging {", "    to_syslog: yes", "}")
_LOGGING = (
    "logging {",
    "    to_syslog: yes",
    "    to_logfile: yes",
    "    logfile: /var/log/corosync/corosync.log",
    "    timestamp: on",
    "}",
)
