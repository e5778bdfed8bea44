"""Finds out which tool manages a firewall rule, from the traces that each tool leaves in the tables."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.model.address import IpLiteral
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall import ruleset
from hadoctor.model.firewall.evaluate import Blocked, chain_verdicts
from hadoctor.model.firewall.packets import SERVICES, ConnectionState, Direction, Packet
from hadoctor.model.firewall.ruleset import Action, FirewallRule, RuleSet, Table

_FIREWALLD_DISPATCH_CHAINS = ("INPUT_ZONES", "INPUT_POLICIES", "INPUT_dispatch")
"""The chain in which firewalld chooses the zone, in releases 1.3, 2.3 and 2.5."""
_UFW_CHAINS = ("ufw-before-input", "ufw6-before-input")
_RULE_GENERATORS = {
    # Each program, with the name prefixes of its tables and chains.
    "docker": ("DOCKER", "docker-"),
    "libvirt": ("LIBVIRT_", "libvirt_network"),
    "kubernetes": ("KUBE-", "kube-proxy", "cali-", "CILIUM_"),
    "fail2ban": ("f2b-",),
    "crowdsec": ("crowdsec", "CROWDSEC_CHAIN"),
    "shorewall": ("shorewall",),
    "pve-firewall": ("PVEFW-", "proxmox-firewall"),
}
"""Programs that regenerate their rules and insert them before other rules."""


_FIREWALLD_CHAIN = re.compile(
    r"(?:filter_)?(IN|OUT)_(policy_)?(.+?)(_pre|_log|_deny|_allow|_post|_to_HOST)?"
)
"""Matches the chains of a zone or policy. The groups are: 1 the direction, 2 `policy_` for a policy, 3 the
name of the zone or policy, 4 the part of it that the chain holds. firewalld has `_to_HOST` since 2.5.0."""
_RICH_RULE_PRIORITIES = {"_pre": -32768, "_deny": -1}
"""The priority that a rich rule needs to take effect before a blocking rule, by the suffix of that rule's
chain: firewalld.richlanguage(5)."""


class Manager(NamedTuple):
    """The tool that manages a blocking rule, and how to override the rule with that tool."""

    tool: str
    """ufw, firewalld, nft, iptables, ip6tables, iptables-legacy or ip6tables-legacy."""
    must_insert_first: bool = False
    """Whether a new rule has to be inserted first, because an explicit rule blocks."""
    why_impossible: str = ""
    """Why no rule of this manager can override the blocking rule; empty if one can."""
    scope: str = ""
    """firewalld: the zone or policy that blocks, if the rule tells: `--zone=public` or
    `--policy=NAME`."""
    priority: int = 0
    """firewalld: the priority that a rich rule needs to come before the blocking one."""


def table_of(node_rules: RuleSet, rule: FirewallRule) -> Table | None:
    """Returns the table that contains this very rule object. The name is not enough: both backends of
    iptables have a table `ip filter`, and may have the same rule in it."""
    rules = (
        (table, candidate)
        for table in node_rules.tables
        for chain in table.chains.values()
        for candidate in chain.rules
    )
    return next((table for table, candidate in rules if candidate is rule), None)


def manager_of(table: Table, rule: FirewallRule) -> Manager:
    """Returns the manager that has to accept a packet which this rule or chain policy blocks."""
    program = _rule_generator(table, rule)
    if program:
        return Manager(
            table.tool, why_impossible=f"{program} manages this rule and would restore it"
        )
    # firewalld's normal table is called `firewalld`; those with a suffix only hold rules that drop
    # everything.
    if table.name.startswith("firewalld_"):
        return Manager(
            "firewalld",
            why_impossible="firewalld blocks everything (panic mode, or still starting)",
        )
    if table.name == "firewalld" or any(
        name in table.chains for name in _FIREWALLD_DISPATCH_CHAINS
    ):
        firewalld = _firewalld_manager(table, rule)
        if firewalld:
            return firewalld
    if any(name.startswith(_UFW_CHAINS) for name in table.chains):
        # ufw checks its `before` chains, the rules of `ufw allow` (`user`), its `after` and `reject`
        # chains, and last the policy (number 0). So a new rule overrides the later stages, and has to come
        # first among the user's rules, but cannot override the `before` chains.
        if rule.number == 0 or rule.chain.startswith(("ufw-user", "ufw6-user", "ufw-skip")):
            return Manager("ufw", must_insert_first=rule.number != 0)
        if rule.chain.startswith(("ufw-reject", "ufw6-reject", "ufw-after", "ufw6-after")):
            return Manager("ufw")
        if rule.chain.startswith(("ufw", "ufw6")):
            return Manager(
                "ufw", why_impossible="it takes precedence over the rules of 'ufw allow'"
            )
    return Manager(table.tool, must_insert_first=True)


def _firewalld_manager(table: Table, rule: FirewallRule) -> Manager | None:
    """Returns how to override a rule of firewalld, or None if the rule is not firewalld's. With its
    iptables backend, the same tables may contain rules of other programs."""
    match = _FIREWALLD_CHAIN.fullmatch(rule.chain)
    # The chain belongs to a policy, or to a zone; zones only filter incoming packets.
    if match and (match[2] or match[1] == "IN"):
        scope = f"--{'policy' if match[2] else 'zone'}={match[3]}"
        return Manager("firewalld", scope=scope, priority=_RICH_RULE_PRIORITIES.get(match[4], 0))
    # In firewalld 2.0 to 2.4, the rule for a zone's target (such as a final reject) is not in the zone's
    # own chains, but follows the jump to them. So that jump tells the zone.
    if rule.chain == "filter_INPUT_POLICIES":
        return Manager("firewalld", scope=_zone_before(table, rule))
    if rule.chain == "INPUT_POLICIES":
        # With the iptables backend, the chains of zones and policies look alike. So `scope` stays empty,
        # and the caller of `accept_rules` has to get the zone from firewalld.
        return Manager("firewalld")
    # A `rule.number` of 0 stands for the policy of a chain.
    is_final_reject = rule.chain in ("filter_INPUT", "INPUT") and "reject" in rule.text.lower()
    if is_final_reject or rule.number == 0:
        return Manager("firewalld")
    if table.name == "firewalld":
        return Manager(
            "firewalld", why_impossible="it takes precedence over the zones, or belongs to none"
        )
    return None


def _zone_before(table: Table, rule: FirewallRule) -> str:
    """Returns the `--zone` option for the last zone that the chain jumps to before this rule."""
    scope = ""
    for earlier in table.chains[rule.chain].rules:
        if earlier is rule:
            break
        match = isinstance(earlier.action, Action) and _FIREWALLD_CHAIN.fullmatch(
            earlier.action.target
        )
        # A chain without `policy_` (group 2) belongs to the zone in group 3.
        if match and not match[2]:
            scope = f"--zone={match[3]}"
    return scope


def _rule_generator(table: Table, rule: FirewallRule) -> str:
    """Returns the program that created the rule and its chain, if that program regenerates them regularly;
    otherwise an empty string."""
    for program, prefixes in _RULE_GENERATORS.items():
        if table.name.startswith(prefixes) or rule.chain.startswith(prefixes):
            return program
    return ""


class Zone(NamedTuple):
    """A zone in the output of `firewall-cmd --list-all-zones`."""

    name: str
    target: str = "default"
    """What the zone does with packets that none of its entries accepts."""
    interfaces: tuple[str, ...] = ()
    sources: tuple[str, ...] = ()
    services: tuple[str, ...] = ()
    ports: tuple[str, ...] = ()
    rich: tuple[str, ...] = ()
    """The zone's rich rules."""
    default: bool = False
    """Whether this is the default zone."""


def parse_zones(text: str, default: str = "") -> tuple[Zone, ...]:
    """Parses the output of `firewall-cmd --list-all-zones`.

    `default` is the output of `firewall-cmd --get-default-zone`; newer releases also mark the default zone
    in the list."""
    parsed: list[Zone] = []
    in_rich = False
    for line in text.split("\n"):
        if line and not line[0].isspace():
            name, _, zone_flags = line.partition(" ")
            parsed.append(Zone(name, default=name == default or "default" in zone_flags))
        elif parsed:
            key, _, value = line.strip().partition(":")
            if in_rich and line.strip().startswith("rule "):
                parsed[-1] = parsed[-1]._replace(rich=(*parsed[-1].rich, line.strip()))
                continue
            in_rich = key == "rich rules"
            parsed[-1] = _with_setting(parsed[-1], key, value.strip())
    return tuple(parsed)


def _with_setting(zone: Zone, key: str, value: str) -> Zone:
    items = tuple(value.split())
    if key == "target":
        return zone._replace(target=value)
    if key == "interfaces":
        return zone._replace(interfaces=items)
    if key == "sources":
        return zone._replace(sources=items)
    if key == "services":
        return zone._replace(services=items)
    return zone._replace(ports=items) if key == "ports" else zone


def zone_of(all_zones: Sequence[Zone], interface: str, source: IpLiteral) -> Zone | None:
    """Returns the zone that applies to a packet: by its source first, then by its interface, otherwise the
    default zone.

    Returns None if a zone has sources other than addresses (sets, MAC addresses), as the result is then
    uncertain."""
    for zone in all_zones:
        for text in zone.sources:
            spans = {family: ruleset.parse_cidr(text, family) for family in (4, 6)}
            span = spans[source.family]
            if spans[4] is None and spans[6] is None:
                return None
            if span and span[0] <= source.value <= span[1]:
                return zone
    by_interface = next((zone for zone in all_zones if interface in zone.interfaces), None)
    return by_interface or next((zone for zone in all_zones if zone.default), None)


FIREWALLD_SERVICE = "high-availability"
"""firewalld's service for the ports of a cluster."""
SERVICE_PORTS = frozenset(service.port for service in SERVICES)
_PORTS = re.compile(r"(?<![\d.])(\d{2,5})(?:-(\d{2,5}))?(?![\d.])")
"""Matches a port or a range of ports, but no part of an IPv4 address."""


class ZoneDifference(NamedTuple):
    """An entry of a zone that is in only one of firewalld's runtime and permanent configurations."""

    zone: str
    entry: str
    """`service high-availability`, `port 5405/udp`, or a rich rule."""
    is_only_at_runtime: bool
    """True if the entry is only in the runtime configuration, False if only in the permanent one."""

    def option(self, verb: str) -> str:
        """Returns the option of firewall-cmd to `add`, `remove` or `query` the entry."""
        kind, _, value = self.entry.partition(" ")
        return f"--{verb}-rich-rule={self.entry}" if kind == "rule" else f"--{verb}-{kind}={value}"


def link_ports(corosync: Corosync) -> set[int]:
    """Returns the ports that corosync's links may use, or the default port if there are no links. The udp
    transport also uses the port below a link's own."""
    return {port for link in corosync.links for port in (link.port, link.port - 1)} or {5405}


def zone_differences(
    runtime: Sequence[Zone], permanent: Sequence[Zone], ports: Collection[int]
) -> Iterator[ZoneDifference]:
    """Yields the cluster's entries that differ between the runtime and the permanent zones. `ports` are the
    ports of corosync's links."""
    wanted = SERVICE_PORTS | set(ports)
    permanent_by_name = {zone.name: zone for zone in permanent}
    for zone in runtime:
        permanent_zone = permanent_by_name.get(zone.name)
        if permanent_zone is None:
            continue
        active, saved = (
            set(_cluster_entries(zone, wanted)),
            set(_cluster_entries(permanent_zone, wanted)),
        )
        for entry in sorted(active ^ saved):
            yield ZoneDifference(zone.name, entry, entry in active)


def _cluster_entries(zone: Zone, wanted: Collection[int]) -> Iterator[str]:
    """Yields the services, ports and rich rules of a zone that concern the cluster's service or the
    `wanted` ports."""
    if FIREWALLD_SERVICE in zone.services:
        yield f"service {FIREWALLD_SERVICE}"
    for port in zone.ports:
        if _mentions_port(port, wanted):
            yield f"port {port}"
    for rich in zone.rich:
        if FIREWALLD_SERVICE in rich or _mentions_port(rich, wanted):
            yield rich


def _mentions_port(text: str, wanted: Collection[int]) -> bool:
    spans = ((int(low), int(high or low)) for low, high in _PORTS.findall(text))
    return any(low <= port <= high for low, high in spans for port in wanted)


def mentions_path(text: str, path: str) -> bool:
    """Returns whether a text, such as the ExecStart of a service, contains exactly this path and not just a
    longer one."""
    return re.search(rf"(?<![\w./-]){re.escape(path)}(?![\w./-])", text) is not None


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
    node_rules: RuleSet, packet: Packet
) -> Iterator[tuple[BlockingChain, FirewallRule]]:
    """Yields every base chain that blocks the packet, with the blocking rule. Each of these chains needs an
    accepting rule. A packet that can be a reply (`Packet.can_be_reply`) is checked in both states, as
    connection tracking may see it as new or as established."""
    states = (
        (ConnectionState.NEW, ConnectionState.ESTABLISHED)
        if packet.can_be_reply
        else (packet.state,)
    )
    for state in states:
        for step, verdict in chain_verdicts(node_rules, packet._replace(state=state)):
            if isinstance(verdict, Blocked):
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
            flows.append(PeerFlow(direction, protocol, peer, interface, low, high))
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
        yield AcceptRule(place, (rule,), tag, add, remove, query, bool(permanent_option), scope)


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
    return AcceptRule(place, rule, tag, add_command, undo, check)


_STRING_OR_COMMENT = re.compile(r'"[^"\n]*"|#[^\n]*')
_INCLUDE = re.compile(r'^\s*include\s+"([^"\n]+)"', re.MULTILINE)


def included_files(text: str) -> list[str]:
    """Returns the files, or file patterns, that an nft rules file includes."""
    return _INCLUDE.findall(text)


def creates_chain(text: str, table: str, chain: str) -> bool:
    """Returns whether an nft rules file creates a chain. `table` includes the family, e.g. `inet
    filter`."""
    family, _, name = table.partition(" ")
    text = _STRING_OR_COMMENT.sub("", text)
    # `ip` is nft's default family, so a file may omit it.
    family_pattern = rf"(?:{family}\s+)?" if family == "ip" else rf"{family}\s+"
    for match in re.finditer(rf"\btable\s+{family_pattern}{re.escape(name)}\s*\{{", text):
        if re.search(rf"\bchain\s+{re.escape(chain)}\s*\{{", _block(text, match.end())):
            return True
    return bool(
        re.search(
            rf"\badd\s+chain\s+{family_pattern}{re.escape(name)}\s+{re.escape(chain)}\b", text
        )
    )


def _block(text: str, start: int) -> str:
    """Returns the text from `start` to the brace that closes the current block."""
    depth = 1
    for brace in re.finditer(r"[{}]", text[start:]):
        depth += 1 if brace[0] == "{" else -1
        if depth == 0:
            return text[start : start + brace.start()]
    return text[start:]


def add_nft_rules(text: str, rules: Iterable[AcceptRule]) -> str:
    """Appends rules to an nft rules file: each goes to the head of its chain, after all chains are
    created."""
    lines = []
    for accept_rule in rules:
        words = (
            "insert",
            "rule",
            accept_rule.place.table,
            accept_rule.place.chain,
            *accept_rule.rule,
        )
        line = f'{" ".join(words)} comment "{accept_rule.tag}"'
        if line not in text.split("\n"):
            lines.append(line)
    newline = "" if not text or text.endswith("\n") else "\n"
    return text + newline + "".join(f"{line}\n" for line in lines) if lines else text


def add_iptables_rules(text: str, rules: Iterable[AcceptRule]) -> str:
    """Adds rules to a file for iptables-restore. Each is an `-I` line just before the table's COMMIT, so it
    is loaded last and ends up at the head of its chain."""
    lines = text.split("\n")
    for accept_rule in rules:
        table = accept_rule.place.table.partition(" ")[2]
        head = next(
            (index for index, line in enumerate(lines) if line.strip() == f"*{table}"), None
        )
        if head is None:
            continue
        end = next(
            (index for index in range(head, len(lines)) if lines[index].strip() == "COMMIT"), None
        )
        line = " ".join(("-I", accept_rule.place.chain, *map(_quoted, accept_rule.rule)))
        if end is not None and line not in lines[head:end]:
            lines.insert(end, line)
    return "\n".join(lines)


def _quoted(word: str) -> str:
    return f'"{word}"' if " " in word else word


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
