"""Writes /etc/hosts and chrony.conf, as far as the cluster needs them."""

from __future__ import annotations

import shlex
import string
from collections.abc import Iterator

from hadoctor.generate.configuration import (
    elements,
    operation_defaults,
    properties,
    resource_defaults,
)
from hadoctor.generate.description import (
    INFINITY,
    BanSpec,
    CloneSpec,
    ColocationSpec,
    Description,
    ElementSpec,
    GroupSpec,
    NodeSpec,
    OrderSpec,
    PrimitiveSpec,
    Settings,
    assignments,
)
from hadoctor.model.corosync import Corosync
from hadoctor.model.crm.load import load
from hadoctor.model.distributions import PLATFORMS
from hadoctor.model.firewall.managers import (
    AcceptRule,
    BlockingChain,
    Manager,
    PeerFlow,
    accept_rules,
    group_flows,
)
from hadoctor.model.firewall.packets import Direction, Host, other_service_packets, packets
from hadoctor.model.links import DEFAULT_PORT
from hadoctor.model.pcs.write import configuration_steps
from hadoctor.model.pcs.write.step import PcsCall, Step, Unwritable, copy_element
from hadoctor.source import Source


def corosync_conf(cluster: Description) -> str:
    return "\n".join([*_totem(cluster), *_nodelist(cluster), *_quorum(cluster), *_LOGGING, ""])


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


_LOGGING = (
    "logging {",
    "    to_syslog: yes",
    "    to_logfile: yes",
    "    logfile: /var/log/corosync/corosync.log",
    "    timestamp: on",
    "}",
)


def hosts_file(cluster: Description) -> str:
    """Returns a hosts file with each node's address on link 0."""
    lines = [f"{node.addresses[0]}\t{node.name}" for node in cluster.nodes]
    return "\n".join(["127.0.0.1\tlocalhost", "::1\tlocalhost ip6-localhost", *lines, ""])


def chrony_conf(cluster: Description) -> str:
    """Returns a complete chrony.conf. It is only generated if the description names time servers."""
    sources = [f"server {name} iburst" for name in cluster.time_servers]
    return "\n".join(
        [
            *sources,
            "driftfile /var/lib/chrony/chrony.drift",
            "# Steps only right after the start; later the clock is slewed: a step disturbs the cluster.",
            "makestep 1.0 3",
            "rtcsync",
            "",
        ]
    )


RULE_TAG = "hadoctor:cluster"
"""The comment that marks the generated rules."""


def firewall_files(cluster: Description, corosync: Corosync) -> dict[str, str]:
    """Returns the firewall manager's files, by file name."""
    flows = (*incoming_traffic(corosync, pcsd=cluster.pcsd), *replication_traffic(cluster))
    if cluster.firewall == "nftables":
        return {"nftables.conf": _join_lines(_nftables(cluster, flows))}
    if cluster.firewall == "iptables":
        return {
            f"rules.v{family}": _join_lines(_iptables(cluster, flows, family)) for family in (4, 6)
        }
    if cluster.firewall == "ufw":
        return {"ufw.sh": _join_lines(_ufw(cluster, flows))}
    if cluster.firewall == "firewalld":
        return {"firewalld.sh": _join_lines(_firewalld(cluster, flows))}
    return {}


def incoming_traffic(corosync: Corosync, *, pcsd: bool = False) -> tuple[PeerFlow, ...]:
    """Returns the kinds of packets that any node receives from the others."""
    hosts = [Host(node) for node in corosync.nodes]
    all_packets = [packet for host in hosts for packet in packets(corosync, host)]
    all_packets += [
        packet
        for host in hosts
        for packet in other_service_packets(corosync, host, pcsd=pcsd, dlm=False)
    ]
    # Packets from a node to itself arrive on lo, which every ruleset here accepts.
    return group_flows(
        packet
        for packet in all_packets
        if packet.direction is Direction.IN and packet.interface != "lo"
    )


def replication_traffic(cluster: Description) -> Iterator[PeerFlow]:
    """Yields the connections of the workload between the nodes, on every link."""
    if not cluster.workload:
        return
    for low, high in cluster.workload.ports:
        for node in cluster.nodes:
            yield from (
                PeerFlow(Direction.IN, "tcp", peer, "", low, high) for peer in node.addresses
            )


def _join_lines(lines: Iterator[str]) -> str:
    return "\n".join([*lines, ""])


def _accept_rules(
    flow: PeerFlow, tool: str, table: str = "", chain: str = ""
) -> tuple[AcceptRule, ...]:
    """Returns the rules with which a firewall tool accepts one kind of packet."""
    # Reuses the code that builds rules for repairs, which asks for the chain that blocks the packets. For
    # firewalld it also needs a zone, but any name will do: `_firewalld` uses only the text of the rule, and
    # its script finds the real zone on the node.
    place = BlockingChain(Manager(tool), table, chain)
    return accept_rules(
        place, flow, zone="placeholder" if tool == "firewalld" else "", tag=RULE_TAG
    )


def _public_ports(cluster: Description) -> Iterator[tuple[str, str]]:
    """Yields the protocol and number of each port that is open to everybody."""
    for text in cluster.open_ports:
        protocol, _, port = text.partition("/")
        yield protocol, port


def _nftables(cluster: Description, flows: tuple[PeerFlow, ...]) -> Iterator[str]:
    yield "#!/usr/sbin/nft -f"
    yield f"# {RULE_TAG}: all rules of the host. Loading this file removes every other rule."
    yield "flush ruleset"
    yield ""
    yield "table inet filter {"
    yield "    chain input {"
    yield "        type filter hook input priority filter; policy drop;"
    yield '        iif "lo" accept'
    yield "        ct state established,related accept"
    yield "        meta l4proto { icmp, ipv6-icmp } accept"
    # Accepts DHCPv6 answers. The request goes to a multicast address, so the kernel does not treat the
    # server's answer as a reply.
    yield "        ip6 saddr fe80::/10 ip6 daddr fe80::/10 udp sport 547 udp dport 546 accept"
    for protocol, port in _public_ports(cluster):
        yield f"        {protocol} dport {port} accept"
    for flow in flows:
        for accept in _accept_rules(flow, "nft", "inet filter", "input"):
            yield f'        {" ".join(accept.rule)} comment "{accept.tag}"'
    yield "    }"
    yield "}"


def _iptables(cluster: Description, flows: tuple[PeerFlow, ...], family: int) -> Iterator[str]:
    """Yields the rules for one IP version, in the format of iptables-save."""
    icmp = "icmp" if family == 4 else "ipv6-icmp"
    yield f"# {RULE_TAG}: all rules of the host."
    yield "*filter"
    yield ":INPUT DROP [0:0]"
    yield ":FORWARD DROP [0:0]"
    yield ":OUTPUT ACCEPT [0:0]"
    yield "-A INPUT -i lo -j ACCEPT"
    yield "-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT"
    yield f"-A INPUT -p {icmp} -j ACCEPT"
    if family == 6:
        # Accepts DHCPv6 answers, as in `_nftables`.
        yield "-A INPUT -s fe80::/10 -d fe80::/10 -p udp -m udp --sport 547 --dport 546 -j ACCEPT"
    for protocol, port in _public_ports(cluster):
        yield f"-A INPUT -p {protocol} -m {protocol} --dport {port} -j ACCEPT"
    for flow in flows:
        if flow.peer.family == family:
            tool = "iptables" if family == 4 else "ip6tables"
            for accept in _accept_rules(flow, tool, "ip filter", "INPUT"):
                yield f"-A INPUT {' '.join(accept.rule)}"
    yield "COMMIT"


_SCRIPT_HEADER = (
    "#!/bin/sh",
    "# Adds missing rules, now and permanently. --check: exit with 0 if none are missing.",
    "set -eu",
    "check=${1-}",
)


def _ufw(cluster: Description, flows: tuple[PeerFlow, ...]) -> Iterator[str]:
    yield from _SCRIPT_HEADER
    yield "added=$(ufw show added)"
    yield 'rule() { # the rule as "ufw show added" prints it; arguments of ufw'
    yield "    shown=$1"
    yield "    shift"
    yield '    if printf \'%s\\n\' "$added" | grep -qxF "$shown"; then return; fi'
    yield '    [ -z "$check" ] || exit 1'
    yield '    ufw "$@"'
    yield "}"
    for protocol, port in _public_ports(cluster):
        yield f"rule 'ufw allow {port}/{protocol}' allow {port}/{protocol}"
    for flow in flows:
        shown = (
            f"ufw allow from {flow.peer} to any port {flow.ports(':')} proto {flow.protocol}"
            f" comment '{RULE_TAG}'"
        )
        for accept in _accept_rules(flow, "ufw"):
            # The script's function `rule` adds the word `ufw` itself.
            yield f'rule "{shown}" {shlex.join(accept.add_command[1:])}'
    yield "if LC_ALL=C ufw status | grep -q '^Status: active'; then exit 0; fi"
    yield '[ -z "$check" ] || exit 1'
    yield "ufw --force enable"


def _firewalld(cluster: Description, flows: tuple[PeerFlow, ...]) -> Iterator[str]:
    yield from _SCRIPT_HEADER
    yield "# Ports for everybody are opened in the default zone, ports for the nodes in the zone where their"
    yield "# packets arrive."
    yield "zone_to() {"
    yield "    dev=$(ip route get \"$1\" | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p' | head -n 1)"
    yield '    firewall-cmd --get-zone-of-interface="$dev" 2>/dev/null || firewall-cmd --get-default-zone'
    yield "}"
    yield "rule() { # the part after --add- and --query-; options"
    yield "    words=$1"
    yield "    shift"
    yield '    if [ -n "$check" ]; then firewall-cmd --quiet "$@" "--query-$words" || exit 1'
    yield '    else firewall-cmd --quiet "$@" "--add-$words"; fi'
    yield "}"
    for protocol, port in _public_ports(cluster):
        for scope in (" --permanent", ""):
            yield f"rule port={port}/{protocol}{scope}"
    for flow in flows:
        yield f"zone=$(zone_to {flow.peer})"
        for accept in _accept_rules(flow, "firewalld"):
            scope = " --permanent" if accept.permanent else ""
            # For firewalld, `rule` has a single word, the rich rule.
            words = shlex.quote(f"rich-rule={accept.rule[0]}")
            yield f'rule {words}{scope} --zone="$zone"'


_LINE_CONTINUATION = " \\\n    "


def crm_script(cluster: Description) -> str:
    lines = [
        f"# Cluster {cluster.name}. Load this once, on one node, when all nodes are online:",
        "# crm configure load update cluster.crm",
    ]
    lines += map(_statement, elements(cluster))
    for head, settings in (
        ("property cib-bootstrap-options:", properties(cluster)),
        ("rsc_defaults rsc-options:", resource_defaults(cluster)),
        ("op_defaults op-options:", operation_defaults(cluster)),
    ):
        if settings:
            lines.append(_LINE_CONTINUATION.join([head, *assignments(settings)]))
    return "\n".join([*lines, ""])


def _statement(element: ElementSpec) -> str:
    match element:
        case PrimitiveSpec():
            return _primitive(element)
        case GroupSpec(name, members, meta):
            return _LINE_CONTINUATION.join([f"group {name} {' '.join(members)}", *_meta(meta)])
        case CloneSpec(resource, meta):
            return _LINE_CONTINUATION.join([f"clone {element.id} {resource}", *_meta(meta)])
        case BanSpec(name, resource, node):
            return f"location {name} {resource} -inf: {node}"
        case ColocationSpec(name, score, resource, primary, role):
            primary_with_role = f"{primary}:{role}" if role else primary
            return f"colocation {name} {score.replace(INFINITY, 'inf')}: {resource} {primary_with_role}"
        case OrderSpec(name, kind, first_action, then_action, options):
            words = [":".join(first_action), ":".join(then_action), *assignments(options)]
            return f"order {name} {kind}: {' '.join(words)}"


def _primitive(primitive: PrimitiveSpec) -> str:
    """Returns the statement for a primitive; an `xml` statement if the crm shell would alter one of its
    parameters."""
    if not all(map(_is_stored_unchanged, primitive.parameters.values())):
        return primitive_xml(primitive)
    parts = [f"primitive {primitive.id} {primitive.agent}"]
    if primitive.parameters:
        quoted = (f"{key}={_quote_crm_value(value)}" for key, value in primitive.parameters.items())
        parts.append(f"params {' '.join(quoted)}")
    parts += _meta(primitive.meta)
    parts += [
        f"op {name} {' '.join(assignments(attributes))}"
        for name, attributes in primitive.operations
    ]
    return _LINE_CONTINUATION.join(parts)


def _meta(meta: Settings) -> list[str]:
    return [f"meta {' '.join(assignments(meta))}"] if meta else []


def _is_stored_unchanged(value: str) -> bool:
    """Returns whether the crm shell stores a parameter unchanged. It turns `ü` into the text `&#252;`, and
    mistakes a first parameter that ends with a colon for a score."""
    return value.isascii() and not value.endswith(":")


def _quote_crm_value(value: str) -> str:
    return value if value.replace(".", "").replace("-", "").isalnum() else f'"{value}"'


Pairs = list[tuple[str, str]]
_PLAIN_CHARACTERS = frozenset(string.ascii_letters + string.digits + "_-.:/@=+,")


def primitive_xml(primitive: PrimitiveSpec) -> str:
    """Returns the `xml` statement for a primitive, with the ids that the crm shell itself would
    generate."""
    name, agent, parameters, operations, meta = primitive
    kind, _, type_ = agent.partition(":")
    provider, _, type_ = type_.rpartition(":")
    agent_attributes = [("class", kind), ("provider", provider), ("type", type_)]
    lines = [
        # Empty attributes are left out: only OCF agents have a provider.
        f"xml <primitive {_attributes([('id', name), *(pair for pair in agent_attributes if pair[1])])}>",
        *_nvset_lines(name, "instance_attributes", parameters),
        *(_nvset_lines(name, "meta_attributes", meta) if meta else ()),
        "  <operations>",
    ]
    for action, attributes in operations:
        pairs = [("name", action), *attributes.items()]
        pairs.append(("id", f"{name}-{action}-{attributes['interval']}"))
        lines.append(f"    <op {_attributes(pairs)}/>")
    return " \\\n".join([*lines, "  </operations>", "</primitive>"])


def _nvset_lines(resource: str, tag: str, settings: Settings) -> list[str]:
    name = f"{resource}-{tag}"
    lines = [f"  <{tag} {_attributes([('id', name)])}>"]
    for key, value in settings.items():
        pairs = [("id", f"{name}-{key}"), ("name", key), ("value", value)]
        lines.append(f"    <nvpair {_attributes(pairs)}/>")
    return [*lines, f"  </{tag}>"]


def _attributes(pairs: Pairs) -> str:
    return " ".join(f"{key}={_quote_xml_value(value)}" for key, value in pairs)


def _quote_xml_value(value: str) -> str:
    """Quotes an XML attribute value. Everything except plain characters becomes a character reference,
    because the crm shell merges consecutive spaces."""
    escaped = (char if char in _PLAIN_CHARACTERS else f"&#{ord(char)};" for char in value)
    return f'"{"".join(escaped)}"'


_ATOMIC_UPDATE = (
    "# The cluster gets all changes at once, so that no resource starts before its constraints exist.",
    "if [ $# -eq 0 ]; then",
    "    work=$(mktemp -d)",
    "    trap 'rm -r \"$work\"' EXIT",
    '    pcs cluster cib "$work/old.xml"',
    '    cp "$work/old.xml" "$work/new.xml"',
    '    sh "$0" -f "$work/new.xml"',
    '    pcs cluster cib-push "$work/new.xml" diff-against="$work/old.xml"',
    "    exit",
    "fi",
)
"""The start of a script that, if it has no arguments, runs itself with `-f` on a copy of the CIB and then
pushes the difference."""


def pcs_commands(cluster: Description) -> str:
    head = [
        "#!/bin/sh",
        f"# Cluster {cluster.name}, with pcs. Run this once, on one node, when all nodes are online.",
        "# `sh cluster.pcs.sh -f FILE` changes FILE (from `pcs cluster cib FILE`), not the cluster.",
        "set -eu",
        *(_ATOMIC_UPDATE if cluster.workload else ()),
    ]
    return "\n".join([*head, *map(_shell_line, pcs_steps(cluster)), ""])


def pcs_steps(cluster: Description) -> list[Step]:
    """Returns the steps of the pcs script, which are derived from the crm script so that both give the same
    configuration."""
    loaded = load(
        Source("cluster.crm", crm_script(cluster).encode()), cluster.targets
    ).configuration
    for section in loaded.all("constraints"):
        # Removes the ids of the bans, which are the constraints that name a node. The pcs command for a ban
        # with an id differs between releases of pcs, while the command for one without an id does not.
        section.children = [
            copy_element(child, id=None) if child.get("node") else child
            for child in section.children
        ]
    return list(configuration_steps(loaded, cluster.targets))


def _shell_line(step: Step) -> str:
    # Every part of a generated configuration has a command that creates it.
    assert not isinstance(step, Unwritable), "only attributes of nodes get lost"
    # The script's arguments are empty or `-f FILE`. pcs takes them as they are; cibadmin gets FILE, which
    # is `$2`, in the variable CIB_file.
    program = 'pcs "$@"' if isinstance(step, PcsCall) else '${2:+env "CIB_file=$2"} cibadmin'
    return f"{program} {shlex.join(step.words)}"
