"""The left side of a match in nft's JSON (libnftables-json(5), 'EXPRESSIONS')."""

from __future__ import annotations

from typing import Any, NamedTuple

from hadoctor.model.firewall.pool import Numbers
from hadoctor.model.firewall.ruleset import Condition, Field, Test
from hadoctor.model.firewall.words import PROTOCOLS


class Asked(NamedTuple):
    """`needs`: preconditions for the comparison, e.g. a tcp packet has no udp port."""

    fields: tuple[Field, ...]
    needs: tuple[Test, ...] = ()
    why: str = ""
    """Why it cannot be evaluated from the packet's headers; there are no fields then."""


IP4 = Condition((Field.FAMILY,), Numbers((4,), (4,)))
IP6 = Condition((Field.FAMILY,), Numbers((6,), (6,)))
_META = {
    "nfproto": Field.FAMILY,
    "protocol": Field.FAMILY,
    "l4proto": Field.PROTOCOL,
    "iifname": Field.IIF,
    "iif": Field.IIF,
    "oifname": Field.OIF,
    "oif": Field.OIF,
    "pkttype": Field.CAST,
}
_PAYLOAD = {
    ("ip", "saddr"): Field.SADDR,
    ("ip", "daddr"): Field.DADDR,
    ("ip", "protocol"): Field.PROTOCOL,
    ("ip", "version"): Field.FAMILY,
    ("ip6", "saddr"): Field.SADDR,
    ("ip6", "daddr"): Field.DADDR,
    # A cluster's packets have no extension headers, so the next header is the protocol.
    ("ip6", "nexthdr"): Field.PROTOCOL,
    ("ip6", "version"): Field.FAMILY,
    ("icmpv6", "type"): Field.MESSAGE,
}


def is_protocol(number: int) -> Condition:
    return Condition((Field.PROTOCOL,), Numbers((number,), (number,)))


def asked(left: Any) -> Asked:
    """`left` comes from the file, so it may have any structure."""
    if not isinstance(left, dict) or len(left) != 1:
        return Asked((), why="hadoctor cannot evaluate the condition")
    ((kind, what),) = left.items()
    if kind == "concat" and isinstance(what, list):
        return _concat(what)
    if kind == "&" and isinstance(what, list) and what:
        # Single bits of a field. Whether the packet has this field at all is still known.
        below = asked(what[0]) if not _bits(what[0]) else Asked(())
        return Asked((), below.needs, below.why or "it checks single bits of a field")
    if not isinstance(what, dict):
        return Asked((), why=f"hadoctor cannot evaluate '{kind}'")
    if kind == "meta":
        return _meta(str(what.get("key")))
    if kind == "payload":
        return _payload(str(what.get("protocol")), str(what.get("field")))
    if kind == "ct":
        return _ct(str(what.get("key")), what.get("dir"))
    if kind == "fib":
        return _fib(str(what.get("result")), what.get("flags"))
    if kind in ("tcp option", "sctp chunk"):
        needs = is_protocol(PROTOCOLS[kind.partition(" ")[0]])
        return Asked((), (needs,), f"'{kind}' depends on the packet's content")
    return Asked((), why=f"hadoctor cannot evaluate '{kind}'")


def _bits(left: Any) -> bool:
    return isinstance(left, dict) and "&" in left


def _concat(parts: list[Any]) -> Asked:
    fields: list[Field] = []
    needs: list[Test] = []
    why = ""
    for part in parts:
        nested = isinstance(part, dict) and ("concat" in part or "&" in part)
        one = Asked((), why="hadoctor cannot evaluate the condition") if nested else asked(part)
        fields += one.fields
        needs += one.needs
        why = why or one.why
    return Asked(() if why else tuple(fields), tuple(needs), why)


def _meta(key: str) -> Asked:
    field = _META.get(key)
    return Asked((field,)) if field else Asked((), why=f"hadoctor cannot evaluate 'meta {key}'")


def _payload(protocol: str, name: str) -> Asked:
    needs: tuple[Test, ...] = ()
    if protocol in ("ip", "ip6"):
        needs = (IP4,) if protocol == "ip" else (IP6,)
    elif protocol in PROTOCOLS:
        needs = (is_protocol(PROTOCOLS[protocol]),)
    field = _PAYLOAD.get((protocol, name))
    if field is None and name in ("sport", "dport") and (needs or protocol == "th"):
        field = Field.SPORT if name == "sport" else Field.DPORT
    if field is None:
        return Asked((), needs, f"hadoctor cannot evaluate '{protocol} {name}'")
    return Asked((field,), needs)


def _ct(key: str, way: object) -> Asked:
    if way is None and key == "state":
        return Asked((Field.STATE,))
    if way is None and key == "direction":
        return Asked((Field.WAY,))
    if way is None and key == "status":
        return Asked((Field.STATUS,))
    return Asked((), why=f"only the kernel knows 'ct {key}'")


def _fib(result: str, flags: object) -> Asked:
    given = [flags] if isinstance(flags, str) else flags if isinstance(flags, list) else []
    names = {flag for flag in given if isinstance(flag, str)}
    if result == "type" and "daddr" in names:
        return Asked((Field.DESTINATION_TYPE,))
    if result == "type" and "saddr" in names:
        return Asked((Field.SOURCE_TYPE,))
    if result in ("oif", "oifname") and {"saddr", "iif"} <= names:
        return Asked((Field.RETURN,))
    return Asked((), why="the routing table is unknown")
