"""Turns the matches of iptables into conditions.

The function for a match option takes the option's value, the address family, and whether `!` precedes
the option."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.model.firewall.ruleset import (
    FieldCondition,
    PacketField,
    RuleCondition,
    UncertainCondition,
)
from hadoctor.model.firewall.value_notation import (
    parse_address,
    parse_cidr,
    parse_icmpv6_type,
    parse_port,
    parse_protocol,
)
from hadoctor.model.firewall.value_sets import NameSet, NumberRange, NumberSet, value_set

NEVER = FieldCondition((PacketField.FAMILY,), NumberSet((), ()))
"""A condition that matches no packet, as its set of values is empty."""
MODULES_WITHOUT_OPTIONS = frozenset(("socket", "unclean", "quota2"))
"""Modules that restrict packets even without an option."""
_IPV6_ADDRESS_TYPES = {
    "local": ("local",),
    "unicast": ("local", "unicast"),
    "multicast": ("multicast",),
}
"""The types in the routing table that each type of `--src-type` and `--dst-type` matches in IPv6."""
_STATES = {"NEW", "ESTABLISHED", "RELATED", "INVALID", "UNTRACKED"}
_UNCERTAIN_MODULES = {
    "limit": "it limits the packet rate",
    "hashlimit": "it limits the packet rate",
    "connlimit": "it limits the number of connections",
    "recent": "it depends on earlier packets",
    "mark": "only the kernel knows the marks",
    "connmark": "only the kernel knows the marks",
    "owner": "it depends on the sending process",
    "quota": "it has a quota",
    "statistic": "it matches at random",
    "time": "it depends on the time",
}
_UNKNOWN_VALUE = UncertainCondition("hadoctor cannot evaluate the value")


def uncertainty_reason(module: str, option: str) -> str:
    """Returns why a match is uncertain."""
    name = f"{module} {option}".strip()
    return _UNCERTAIN_MODULES.get(module, f"hadoctor cannot evaluate '{name}'")


def _condition(
    field: PacketField, spans: Sequence[NumberRange | None], negated: bool
) -> RuleCondition:
    """Returns the condition that `field` is in one of the ranges. None stands for a range that could not be
    parsed, and makes the condition uncertain."""
    known = [span for span in spans if span is not None]
    if len(known) < len(spans):
        return _UNKNOWN_VALUE
    return FieldCondition((field,), value_set([(span,) for span in known]), negated)


def _address_condition(field: PacketField, text: str, family: int, negated: bool) -> RuleCondition:
    spans = [parse_cidr(network, family) for network in text.split(",")]
    return _condition(field, spans, negated)


def match_source(text: str, family: int, negated: bool) -> RuleCondition:
    return _address_condition(PacketField.SADDR, text, family, negated)


def match_destination(text: str, family: int, negated: bool) -> RuleCondition:
    return _address_condition(PacketField.DADDR, text, family, negated)


def _range_condition(field: PacketField, text: str, family: int, negated: bool) -> RuleCondition:
    first, _, last = text.partition("-")
    low, high = parse_address(first, family), parse_address(last or first, family)
    span = (low, high) if low is not None and high is not None else None
    return _condition(field, [span], negated)


def match_source_range(text: str, family: int, negated: bool) -> RuleCondition:
    return _range_condition(PacketField.SADDR, text, family, negated)


def match_destination_range(text: str, family: int, negated: bool) -> RuleCondition:
    return _range_condition(PacketField.DADDR, text, family, negated)


def match_protocol(text: str, family: int, negated: bool) -> RuleCondition:
    if text in ("all", "0"):
        # Every protocol number matches: the set is the one range from 0 to 255.
        return FieldCondition((PacketField.PROTOCOL,), NumberSet((0,), (255,)), negated)
    number = parse_protocol(text)
    return _condition(PacketField.PROTOCOL, [None if number is None else (number, number)], negated)


def _port_condition(field: PacketField, text: str, negated: bool) -> RuleCondition:
    spans: list[NumberRange | None] = []
    for port_range in text.split(","):
        first, colon, last = port_range.partition(":")
        low = parse_port(first or "0")
        high = parse_port(last or "65535") if colon else low
        spans.append((low, high) if low is not None and high is not None else None)
    return _condition(field, spans, negated)


def match_source_port(text: str, family: int, negated: bool) -> RuleCondition:
    return _port_condition(PacketField.SPORT, text, negated)


def match_destination_port(text: str, family: int, negated: bool) -> RuleCondition:
    return _port_condition(PacketField.DPORT, text, negated)


def _name_condition(field: PacketField, names: list[str], negated: bool) -> FieldCondition:
    return FieldCondition((field,), value_set([(name,) for name in names]), negated)


def match_input_interface(text: str, family: int, negated: bool) -> RuleCondition:
    return _name_condition(PacketField.IIF, [_convert_wildcard(text)], negated)


def match_output_interface(text: str, family: int, negated: bool) -> RuleCondition:
    return _name_condition(PacketField.OIF, [_convert_wildcard(text)], negated)


def _convert_wildcard(text: str) -> str:
    """Returns an interface name with iptables' wildcard, a trailing plus, replaced by the star that
    `value_set` expects. For iptables a star is an ordinary character, but nobody uses it in names."""
    return f"{text[:-1]}*" if text.endswith("+") else text


def match_state(text: str, family: int, negated: bool) -> RuleCondition:
    """Returns the condition for `--ctstate` or `--state`. Besides states, the list may have DNAT and SNAT,
    which match rewritten connections."""
    names = set(text.split(","))
    states = names - {"DNAT", "SNAT"}
    if not states:
        return _name_condition(
            PacketField.STATUS, [name.lower() for name in sorted(names)], negated
        )
    # The list matches if any of its words does. DNAT and SNAT never do, as the cluster's packets are
    # assumed not to be rewritten, so only the states decide.
    if states <= _STATES:
        return _name_condition(
            PacketField.STATE, [name.lower() for name in sorted(states)], negated
        )
    return UncertainCondition("it names an unknown connection state")


def match_icmpv6_type(text: str, family: int, negated: bool) -> RuleCondition:
    """Returns the condition for `--icmpv6-type`. iptables-save writes the type as a number. A type followed
    by a code gives an uncertain condition."""
    number = parse_icmpv6_type(text)
    return _condition(
        PacketField.ICMPV6_TYPE, [None if number is None else (number, number)], negated
    )


def match_ct_direction(text: str, family: int, negated: bool) -> RuleCondition:
    return _name_condition(PacketField.CT_DIRECTION, [text.lower()], negated)


def match_source_type(text: str, family: int, negated: bool) -> RuleCondition:
    return _address_type_condition(PacketField.SOURCE_TYPE, text, family, negated)


def match_destination_type(text: str, family: int, negated: bool) -> RuleCondition:
    return _address_type_condition(PacketField.DESTINATION_TYPE, text, family, negated)


def _address_type_condition(
    field: PacketField, text: str, family: int, negated: bool
) -> RuleCondition:
    """Returns the condition for `--src-type` or `--dst-type`.

    In IPv4, an address matches if it has any of the listed types. For IPv6, the kernel's xt_addrtype uses
    another function: an address must have all of the listed types, and the node's own addresses count as
    unicast too."""
    types = text.lower().split(",")
    if family == 4:
        return _name_condition(field, types, negated)
    if not set(types) <= _IPV6_ADDRESS_TYPES.keys():
        return _UNKNOWN_VALUE
    matching = set.intersection(*(set(_IPV6_ADDRESS_TYPES[name]) for name in types))
    return _name_condition(field, sorted(matching), negated)


def match_packet_type(text: str, family: int, negated: bool) -> RuleCondition:
    # The type that iptables calls `unicast` is called `host` in nft and in `PacketField.DESTINATION_KIND`.
    return _name_condition(
        PacketField.DESTINATION_KIND, ["host" if text == "unicast" else text], negated
    )


def match_reverse_path(inverted: bool, arguments: Sequence[str]) -> RuleCondition:
    """Returns the condition for the rpfilter module. With `--loose` any return route is enough, and whether
    one exists is unknown here."""
    if "--loose" in arguments:
        return UncertainCondition("the routing table is unknown")
    # The field is "found" if the route back to the sender uses the interface on which the packet arrived.
    return FieldCondition(
        (PacketField.SYMMETRIC_ROUTE,), NameSet(frozenset({"found"}), ()), inverted
    )
