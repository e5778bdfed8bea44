"""Commands that make a firewall manager accept packets from peers, and commands that revert this.

Commands are lists of words; nothing is run here. They only add rules. Those that hadoctor runs itself are
only for peers, never for everybody."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.address import IpLiteral
from hadoctor.model.firewall.evaluate import Blocked, Undecided, chain_verdicts
from hadoctor.model.firewall.managers import Manager, manager_of
from hadoctor.model.firewall.packets import ConnectionState, Direction, Packet
from hadoctor.model.firewall.ruleset import FirewallRule, RuleSet

Argv = tuple[str, ...]
TAG = "hadoctor"
"""The prefix of the comments on the rules that hadoctor adds."""


class PeerFlow(NamedTuple):
    """Packets of one peer on one interface, with consecutive ports."""

    direction: Direction
    protocol: str
    peer: IpLiteral
    """The sender of incoming packets, or the receiver of outgoing ones."""
    interface: str
    low: int
    high: int
    """`low` and `high` are the first and last destination port."""

    def ports(self, separator: str) -> str:
        """Returns the port, or the range of ports with the `separator` that a tool expects."""
        return f"{self.low}" if self.low == self.high else f"{self.low}{separator}{self.high}"


class BlockingChain(NamedTuple):
    """The base chain in which packets are blocked, with the manager of its rules."""

    rule_manager: Manager
    """The manager of the rule that blocks."""
    table: str
    """The name of the table with its family, e.g. `inet filter`."""
    chain: str
    """The base chain; a rule at its head takes precedence."""


class AcceptRule(NamedTuple):
    """A rule that accepts packets. nft deletes rules by a handle that it assigns itself, so there
    is no `undo` for it; `tag`, the rule's comment, identifies the rule."""

    place: BlockingChain
    """The chain that gets the rule."""
    rule: Argv
    """The words of the rule, without its comment if that is `tag`."""
    tag: str
    add_command: Argv = ()
    """The command that adds the rule."""
    undo: Argv = ()
    """The command that removes the rule."""
    check_command: Argv = ()
    """A command that exits with 0 if the rule exists; empty if the tool has no such command."""
    permanent: bool = False
    """Whether the rule survives a reboot."""
    scope: str = ""
    """firewalld: the zone or policy with the rule, `--zone=public` or `--policy=NAME`."""


def blocking_chains(
    node_rules: RuleSet, packet: Packet, *, uncertain: bool = False
) -> Iterator[tuple[BlockingChain, FirewallRule]]:
    """Yields every base chain that blocks the packet, with the blocking rule. Each of these chains needs an
    accepting rule. A packet that can be a reply (`Packet.can_be_reply`) is checked in both states, as
    connection tracking may see it as new or as established. With `uncertain`, rules that may block
    count too."""
    states = (
        (ConnectionState.NEW, ConnectionState.ESTABLISHED)
        if packet.can_be_reply
        else (packet.state,)
    )
    for state in states:
        for step, verdict in chain_verdicts(node_rules, packet._replace(state=state)):
            may_block = uncertain and isinstance(verdict, Undecided)
            if (isinstance(verdict, Blocked) or may_block) and verdict.rule is not None:
                manager = manager_of(step.table, verdict.rule)
                yield BlockingChain(manager, step.table.label, step.chain.name), verdict.rule


def group_flows(packets: Iterable[Packet]) -> tuple[PeerFlow, ...]:
    """Returns the packets grouped by peer and interface, with consecutive ports combined."""
    ports: dict[tuple[Direction, str, IpLiteral, str], set[int]] = {}
    for packet in packets:
        key = packet.direction, packet.protocol, packet.peer_address, packet.interface
        port_range = packet.destination_port
        ports.setdefault(key, set()).update(range(port_range.low, port_range.high + 1))
    flows = []
    for (direction, protocol, peer, interface), numbers in ports.items():
        for low, high in _consecutive_ranges(sorted(numbers)):
            flows.append(
                PeerFlow(
                    direction=direction,
                    protocol=protocol,
                    peer=peer,
                    interface=interface,
                    low=low,
                    high=high,
                )
            )
    return tuple(flows)


def _consecutive_ranges(numbers: list[int]) -> Iterator[tuple[int, int]]:
    """Yields the first and last number of each run of consecutive numbers in a sorted list."""
    start = 0
    for index in range(1, len(numbers) + 1):
        if index == len(numbers) or numbers[index] != numbers[index - 1] + 1:
            yield numbers[start], numbers[index - 1]
            start = index


def accept_rules(
    place: BlockingChain, flow: PeerFlow, *, zone: str = "", tag: str = TAG
) -> tuple[AcceptRule, ...]:
    """Returns the rules that accept the flow's packets at `place`. Returns none if no rule of that tool can
    do it, or if firewalld's zone is unknown.

    `zone` is the zone that applies to the packets, for blocking rules that do not tell their zone or
    policy."""
    tool = place.rule_manager.tool
    if place.rule_manager.why_impossible:
        return ()
    if tool == "ufw":
        return (_ufw_rule(flow, place, tag),)
    if tool == "firewalld":
        scope = place.rule_manager.scope or (f"--zone={zone}" if zone else "")
        return tuple(_firewalld_rules(flow, place, scope, tag)) if scope else ()
    if tool == "nft":
        rule = _nft_rule_words(flow)
        add_command = ("nft", "insert", "rule", *place.table.split(" ", 1), place.chain, *rule)
        return (AcceptRule(place, rule, tag, (*add_command, "comment", f'"{tag}"')),)
    return (_iptables_rule(flow, place, tag),) if tool else ()


def open_port_commands(place: BlockingChain, port: int) -> tuple[Argv, ...]:
    """Returns the commands that accept a TCP port from everybody, which hadoctor only prints."""
    manager = place.rule_manager
    if manager.why_impossible or not manager.tool:
        return ()
    if manager.tool == "ufw":
        # ufw prepends no rule for a port that has one, even if that denies it. A plain `allow` replaces it.
        allow = ("allow", f"{port}/tcp")
        first = [("ufw", "prepend", *allow)] if manager.must_insert_first else []
        return (*first, ("ufw", *allow))
    if manager.tool == "firewalld":
        option = f"--add-port={port}/tcp"
        if manager.priority:
            rule = f'rule priority="{manager.priority}" port port="{port}" protocol="tcp" accept'
            option = f"--add-rich-rule={rule}"
        runtime = ("firewall-cmd", manager.scope, option)
        return (runtime, (*runtime, "--permanent")) if manager.scope else ()
    family, _, table = place.table.partition(" ")
    if manager.tool == "nft":
        return (
            (
                "nft",
                "insert",
                "rule",
                family,
                table,
                place.chain,
                "tcp",
                "dport",
                f"{port}",
                "accept",
            ),
        )
    match = ("-p", "tcp", "--dport", f"{port}")
    return ((manager.tool, "-w", "-t", table, "-I", place.chain, *match, "-j", "ACCEPT"),)


def _ufw_rule(flow: PeerFlow, place: BlockingChain, tag: str) -> AcceptRule:
    incoming = flow.direction is Direction.IN
    interface_words = ("on", flow.interface) if flow.interface else ()
    ends = (
        ("from", str(flow.peer), "to", "any") if incoming else ("from", "any", "to", str(flow.peer))
    )
    rule: Argv = ("allow", flow.direction.value, *interface_words, "proto", flow.protocol)
    rule = (*rule, *ends, "port", flow.ports(":"))
    position_words = ("prepend",) if place.rule_manager.must_insert_first else ()
    add_command = ("ufw", *position_words, *rule, "comment", tag)
    return AcceptRule(place, rule, tag, add_command, ("ufw", "delete", *rule), permanent=True)


def _firewalld_rules(
    flow: PeerFlow, place: BlockingChain, scope: str, tag: str
) -> Iterator[AcceptRule]:
    """Yields the rich rule for the permanent and for the runtime configuration. The runtime rule is added
    directly, because reloading the permanent configuration would drop temporary rules of other services.

    Yields nothing for outgoing packets in a zone: these need a policy, as zones only filter incoming
    packets."""
    incoming = flow.direction is Direction.IN
    if not incoming and scope.startswith("--zone"):
        return
    priority = f' priority="{place.rule_manager.priority}"' if place.rule_manager.priority else ""
    rule = (
        f'rule{priority} family="ipv{flow.peer.family}"'
        f' {"source" if incoming else "destination"} address="{flow.peer}"'
        f' port port="{flow.ports("-")}" protocol="{flow.protocol}" accept'
    )
    for permanent_option in (("--permanent",), ()):
        command = ("firewall-cmd", *permanent_option, scope)
        add, remove, query = (
            (*command, f"--{verb}-rich-rule={rule}") for verb in ("add", "remove", "query")
        )
        yield AcceptRule(
            place=place,
            rule=(rule,),
            tag=tag,
            add_command=add,
            undo=remove,
            check_command=query,
            permanent=bool(permanent_option),
            scope=scope,
        )


def _nft_rule_words(flow: PeerFlow) -> Argv:
    incoming = flow.direction is Direction.IN
    words: list[str] = []
    if flow.interface:
        words += ["iifname" if incoming else "oifname", f'"{flow.interface}"']
    words += ["ip" if flow.peer.family == 4 else "ip6", "saddr" if incoming else "daddr"]
    return (*words, str(flow.peer), flow.protocol, "dport", flow.ports("-"), "accept")


def iptables_match(flow: PeerFlow) -> Argv:
    """Returns the match for the flow's packets in iptables syntax, in the order in which iptables prints
    it."""
    incoming = flow.direction is Direction.IN
    interface_words = (("-i" if incoming else "-o"), flow.interface) if flow.interface else ()
    port_words = ("-p", flow.protocol, "-m", flow.protocol, "--dport", flow.ports(":"))
    return ("-s" if incoming else "-d", str(flow.peer), *interface_words, *port_words)


def _iptables_rule(flow: PeerFlow, place: BlockingChain, tag: str) -> AcceptRule:
    command = (place.rule_manager.tool, "-w", "-t", place.table.partition(" ")[2])
    rule = (*iptables_match(flow), "-m", "comment", "--comment", tag, "-j", "ACCEPT")
    add_command, undo, check = ((*command, verb, place.chain, *rule) for verb in ("-I", "-D", "-C"))
    return AcceptRule(
        place=place, rule=rule, tag=tag, add_command=add_command, undo=undo, check_command=check
    )


UFW_RULE_FILES = ("/etc/ufw/user.rules", "/etc/ufw/user6.rules")
_UFW_RULE_PREFIX = "### tuple ### "


# ufw treats rules that differ only in action and comment as the same rule (ufw/common.py, `match`).
# It then does not add the new rule, and deleting the new rule would remove the old one.
def has_ufw_rule(texts: list[str], flow: PeerFlow) -> bool:
    """Returns whether ufw already has a rule for the flow, whatever its action. `texts` are the contents of
    ufw's rule files."""
    lines = (
        line for text in texts for line in text.splitlines() if line.startswith(_UFW_RULE_PREFIX)
    )
    return any(
        # The first word of a stored rule is its action; the next six are those of `_ufw_fields`.
        line.removeprefix(_UFW_RULE_PREFIX).split()[1:7] == _ufw_fields(flow)
        for line in lines
    )


def _ufw_fields(flow: PeerFlow) -> list[str]:
    """Returns the fields by which ufw stores the flow's rule: protocol, destination port and address,
    source port and address, and direction with interface."""
    anywhere = "0.0.0.0/0" if flow.peer.family == 4 else "::/0"
    direction = flow.direction.value + (f"_{flow.interface}" if flow.interface else "")
    ends = (
        (anywhere, str(flow.peer)) if flow.direction is Direction.IN else (str(flow.peer), anywhere)
    )
    return [flow.protocol, flow.ports(":"), ends[0], "any", ends[1], direction]
