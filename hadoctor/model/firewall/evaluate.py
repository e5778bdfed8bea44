"""What the rules of a node do with a packet.

Every base chain on its path must accept it. Each chain is evaluated only once per packet: the
result depends only on the packet, so later jumps to the chain reuse it. If it is uncertain whether
a rule applies, both cases are followed; if they end the same way, the uncertainty does not matter.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.firewall.packets import Cast, Direction, Packet, Ports, State
from hadoctor.model.firewall.ruleset import (
    PROTOCOLS,
    Action,
    Chain,
    Choice,
    Doubt,
    Field,
    Rule,
    RuleSet,
    Table,
    Test,
    Values,
    Verb,
)

_DEPTH = 64
"""Nested jumps; the kernel allows 16 (NFT_JUMP_STACK_SIZE)."""
_UNKNOWN = {
    Field.SPORT: "its source port is unknown",
    Field.IIF: "its interface is unknown",
    Field.OIF: "its interface is unknown",
    Field.STATE: "it is uncertain whether the connection is tracked",
    Field.RETURN: "the return route is unknown",
}
_PERHAPS = "it is uncertain whether it applies"


class Allowed(NamedTuple):
    rule: Rule | None
    """The rule or policy that accepts it; None if no chain is on its path."""


class Blocked(NamedTuple):
    rule: Rule


class Undecided(NamedTuple):
    rule: Rule | None
    """The rule that makes it uncertain."""
    why: str


Verdict = Allowed | Blocked | Undecided


class _End(NamedTuple):
    """The possible results of a chain for a packet: the first rule of each kind."""

    accepts: Rule | None = None
    drops: Rule | None = None
    unknown: tuple[Rule, str] | None = None
    through: bool = False
    """The packet can reach the end of the chain, or return from it."""
    doubt: tuple[Rule, str] | None = None
    """The first rule that may or may not apply, if that can make a difference."""
    untracks: bool | None = False


def verdict(ruleset: RuleSet, packet: Packet) -> Verdict:
    allowed: Rule | None = None
    undecided: Undecided | None = None
    for _, one in walked(ruleset, packet):
        if isinstance(one, Blocked):
            return one
        if isinstance(one, Undecided):
            undecided = undecided or one
        elif one.rule and (allowed is None or (one.rule.number and not allowed.number)):
            # A rule that matches the packet is more informative than the policy of a chain.
            allowed = one.rule
    if undecided is None and ruleset.doubts:
        return Undecided(None, ruleset.doubts[0])
    return undecided or Allowed(allowed)


def walked(ruleset: RuleSet, packet: Packet) -> Iterator[tuple[Stop, Verdict]]:
    """The verdict of each base chain on the path, including those after one that blocks."""
    for stop, end in _ends(ruleset, packet):
        yield stop, _verdict(stop, end)


def untracked(ruleset: RuleSet, packet: Packet) -> bool | None:
    """Returns whether a rule disables connection tracking for the packet, so that nothing counts as a reply
    to it."""
    found: bool | None = False
    for stop, end in _ends(ruleset, packet):
        found = _either(found, _untracks(stop, end), True)
    return found


def _ends(ruleset: RuleSet, packet: Packet) -> Iterator[tuple[Stop, _End]]:
    before: bool | None = False
    for stop in stops(ruleset, packet):
        if stop.chain.kind == "nat" and packet.state is State.ESTABLISHED:
            # Only the first packet of a connection goes through these chains.
            continue
        end = _Walk(stop.table, values(packet, stop, before)).chain(stop.chain.name, 0)
        yield stop, end
        before = _either(before, _untracks(stop, end), True)


def _untracks(stop: Stop, end: _End) -> bool | None:
    """This only works before the connection is looked up."""
    return end.untracks if stop.chain.priority < TRACKING else False


def _verdict(stop: Stop, end: _End) -> Verdict:
    policy = _policy(stop)
    accepts, drops = end.accepts, end.drops
    if end.through and stop.chain.policy is Verb.DROP:
        drops = drops or policy
    elif end.through:
        accepts = accepts or policy
    if end.unknown:
        return Undecided(*end.unknown)
    if drops and (accepts or not stop.surely):
        rule, why = end.doubt or (drops, stop.doubt or _PERHAPS)
        return Undecided(rule, why)
    return Blocked(drops) if drops else Allowed(accepts)


def _policy(stop: Stop) -> Rule:
    word = "drop" if stop.chain.policy is Verb.DROP else "accept"
    action = Action(stop.chain.policy)
    return Rule(f"policy {word}", (), action, stop.table.label, stop.chain.name)


_NOTHING = _End(through=True)
"""The result of a chain without a matching rule."""


class _Walk:
    """The chains of one table, evaluated for one packet."""

    def __init__(self, table: Table, packet: Values) -> None:
        self._chains, self._packet = table.chains, packet
        self._known: dict[str, _End | None] = {}

    def chain(self, name: str, depth: int) -> _End:
        if name not in self._known:
            self._known[name] = None
            before = self._packet
            end = self._ends(self._chains[name], depth)
            if self._packet is not before:
                # The packet's state has changed, so the next evaluation can differ.
                del self._known[name]
                return end
            self._known[name] = end
        return self._known[name] or _End()

    def _ends(self, chain: Chain, depth: int) -> _End:
        end = _End()
        for rule in chain.rules:
            applies, why = self._applies(rule)
            if applies is False:
                continue
            surely = bool(applies)
            if rule.untrack and end.untracks is not True:
                end = end._replace(untracks=True if surely else None)
                self._untrack(surely and depth == 0)
            if isinstance(rule.action, Choice):
                end, stopped = self._choose(end, rule, rule.action, surely, why, depth)
            else:
                end, stopped = self._act(end, rule, rule.action, surely, why, depth)
            if stopped:
                return end
        return end._replace(through=True)

    def _untrack(self, surely: bool) -> None:
        """Later rules see another state, and cached results are for the old one."""
        before = self._packet[Field.STATE]
        state = "untracked" if surely else None
        if before not in (state, "untracked"):
            self._packet = {**self._packet, Field.STATE: state}
            self._known = {name: None for name, end in self._known.items() if end is None}

    def _applies(self, rule: Rule) -> tuple[bool | None, str]:
        """False as soon as one condition fails; None if one is uncertain."""
        why = ""
        for test in rule.tests:
            holds = test.holds(self._packet)
            if holds is False:
                return False, ""
            if holds is None and not why:
                why = self._why(test)
        return (None, why) if why else (True, "")

    def _why(self, test: Test) -> str:
        if isinstance(test, Doubt):
            return test.why
        return self._unknown(test.fields)

    def _unknown(self, fields: tuple[Field, ...]) -> str:
        """The first field in the rule's condition that is unknown for this packet."""
        missing = next((field for field in fields if self._packet[field] is None), Field.SPORT)
        return _UNKNOWN.get(missing, "the packet is not fully known")

    def _choose(
        self, end: _End, rule: Rule, choice: Choice, surely: bool, why: str, depth: int
    ) -> tuple[_End, bool]:
        if choice.doubt:
            surely, why = False, why or choice.doubt
        for element, action in choice.entries:
            found = choice.matches(element, self._packet)
            if found is False:
                continue
            sure = surely and found is True
            reason = why or ("" if found else self._unknown(choice.fields))
            end, stopped = self._act(end, rule, action, sure, reason, depth)
            if stopped or found is True:
                return end, stopped
        if choice.otherwise is None:
            return end, False
        return self._act(end, rule, choice.otherwise, surely, why, depth)

    def _act(
        self, end: _End, rule: Rule, action: Action, surely: bool, why: str, depth: int
    ) -> tuple[_End, bool]:
        """The results including those of one rule, and whether evaluation certainly leaves the
        chain."""
        if action.verb is Verb.NEXT:
            return end, False
        inner = _End()
        if action.verb in (Verb.JUMP, Verb.GOTO):
            inner = self._jump(rule, action.target, depth)
            if inner == _NOTHING and action.verb is Verb.JUMP:
                return end, False
        elif action.verb is Verb.ACCEPT:
            inner = _End(accepts=rule)
        elif action.verb is Verb.DROP:
            inner = _End(drops=rule)
        elif action.verb is Verb.UNKNOWN:
            inner = _End(unknown=(rule, action.target))
        leaves = action.verb is Verb.RETURN or (action.verb is Verb.GOTO and inner.through)
        end = _End(
            end.accepts or inner.accepts,
            end.drops or inner.drops,
            end.unknown or inner.unknown,
            end.through or leaves,
            end.doubt or inner.doubt or (None if surely else (rule, why)),
            _either(end.untracks, inner.untracks, surely),
        )
        return end, surely and not (action.verb is Verb.JUMP and inner.through)

    def _jump(self, rule: Rule, target: str, depth: int) -> _End:
        why = ""
        if target not in self._chains:
            why = f"there is no chain '{target}'"
        elif self._known.get(target, rule) is None:
            why = f"the chains form a loop at '{target}'"
        elif depth >= _DEPTH:
            why = "there are too many nested jumps"
        if why:
            return _End(unknown=(rule, why))
        return self.chain(target, depth + 1)


def _either(before: bool | None, inner: bool | None, surely: bool) -> bool | None:
    if before is True or (inner is True and surely):
        return True
    return False if before is False and inner is False else None


# The path of a packet through a node: which chains see it, in which order, and what they know
# about it.
#
# Source: Linux, net/netfilter (nf_hooks, nf_conntrack, nft_meta, nft_ct).

TRACKING = -200
"""The priority at which connection tracking looks at packets."""
DISCOVERY = "icmpv6"
"""The only ICMPv6 messages considered here are those of neighbour discovery, which are never
tracked."""
_NONE = Ports(-1, -1)
_WAYS = {
    Direction.IN: ("ingress", "prerouting", "input"),
    Direction.OUT: ("output", "postrouting", "egress"),
}
_FAMILIES = {4: ("ip", "inet"), 6: ("ip6", "inet")}


class Stop(NamedTuple):
    """A base chain on the path."""

    table: Table
    chain: Chain
    surely: bool
    """Whether the packet certainly passes it. For chains of an interface or a bridge this is
    unknown."""
    doubt: str = ""


def stops(ruleset: RuleSet, packet: Packet) -> Iterator[Stop]:
    """The base chains on the packet's path, in the kernel's order."""
    way = _WAYS[packet.direction]
    found = []
    for table in ruleset.tables:
        if table.dormant:
            continue
        for chain in table.chains.values():
            stop = _stop(table, chain, packet) if chain.hook in way else None
            if stop:
                found.append(stop)
    yield from sorted(found, key=lambda s: (way.index(s.chain.hook), s.chain.priority))


def _stop(table: Table, chain: Chain, packet: Packet) -> Stop | None:
    if table.family == "bridge":
        return Stop(table, chain, False, "it only applies to bridges")
    if chain.hook in ("ingress", "egress"):
        if table.family not in ("netdev", "inet"):
            return None
        if chain.devices and packet.interface:
            # The underlying devices (of a bond, a VLAN, a bridge) are not known here.
            return Stop(table, chain, True) if packet.interface in chain.devices else None
        return Stop(table, chain, False, "its interfaces are unknown")
    return Stop(table, chain, True) if table.family in _FAMILIES[packet.family] else None


def values(packet: Packet, stop: Stop, untracked: bool | None) -> Values:
    """The values that a rule in this chain sees. `untracked`: whether a rule has disabled
    connection tracking for the packet; None if uncertain."""
    incoming = packet.direction is Direction.IN
    state: str | None = None
    way: str | None = None
    if stop.table.family in ("netdev", "bridge") or stop.chain.hook in ("ingress", "egress"):
        # Connection tracking works differently there.
        pass
    elif untracked:
        state = "untracked"
    elif stop.chain.priority <= TRACKING and stop.chain.hook in ("prerouting", "output"):
        # Not looked up yet: the state is invalid, unless a rule has disabled tracking.
        state = "invalid" if untracked is False else None
    elif packet.protocol == DISCOVERY:
        state = "untracked"
    elif untracked is False:
        state = packet.state.value
        way = "original" if packet.state is State.NEW else None
    interface = packet.interface or None
    ports = packet.source_port, packet.destination_port
    message = _NONE
    if packet.protocol == DISCOVERY:
        ports, message = (_NONE, _NONE), packet.destination_port
    known = stop.table.family != "bridge"
    return {
        Field.FAMILY: (packet.family, packet.family),
        Field.PROTOCOL: (PROTOCOLS[packet.protocol], PROTOCOLS[packet.protocol]),
        Field.SADDR: (packet.source.value, packet.source.value),
        Field.DADDR: (packet.destination.value, packet.destination.value),
        Field.SPORT: (ports[0].low, ports[0].high),
        Field.DPORT: (ports[1].low, ports[1].high),
        Field.MESSAGE: (message.low, message.high),
        Field.IIF: (interface if incoming else "") if known else None,
        Field.OIF: ("" if incoming else interface) if known else None,
        Field.STATE: state,
        # Rules that rewrite addresses are on the path, too, and make the result uncertain.
        Field.STATUS: "none",
        Field.WAY: way,
        Field.CAST: _cast(packet),
        Field.SOURCE_TYPE: _source(packet),
        Field.DESTINATION_TYPE: _type(packet),
        Field.RETURN: _return(packet),
    }


def _cast(packet: Packet) -> str | None:
    if packet.direction is Direction.OUT:
        return None
    return "host" if packet.cast is Cast.UNICAST else packet.cast.value


def _source(packet: Packet) -> str | None:
    if packet.direction is Direction.OUT or packet.itself:
        return "local"
    # An IPv6 address without a route has the type unreachable, not unicast.
    return "unicast" if packet.family == 4 or packet.returns is not False else None


def _type(packet: Packet) -> str:
    if packet.cast is not Cast.UNICAST:
        return "multicast" if packet.cast is Cast.MULTICAST else "broadcast"
    return "local" if packet.direction is Direction.IN or packet.itself else "unicast"


def _return(packet: Packet) -> str | None:
    if packet.returns is None or packet.direction is Direction.OUT:
        return None
    return "found" if packet.returns else "missing"
