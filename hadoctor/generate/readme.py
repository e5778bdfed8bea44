"""Writes the README of a generated cluster: the setup steps in order, each followed by a check."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Sequence

from hadoctor.command import sh
from hadoctor.facts.node.shell import Shell
from hadoctor.finding import Reported
from hadoctor.generate.configuration import Choice, cloud_preparations, primitives
from hadoctor.generate.description import NONE, Description
from hadoctor.generate.node_files import replication_traffic
from hadoctor.generate.read_nodes import platform_of

Lines = Iterator[str]
NATIVE_TOOLS = Shell.NONE
"""Builds commands with Pacemaker's own tools. Every node has these, but may have only one of crmsh and
pcs."""
MAINTENANCE = "maintenance-mode"


def readme(
    cluster: Description,
    chosen: Sequence[Choice],
    allowed: Sequence[Reported] = (),
    known: Sequence[str] = (),
) -> str:
    """Returns the README. `allowed` has the findings permitted by --allow, and `known` the codes that
    `diagnose` will report on the healthy cluster."""
    steps: list[Lines] = [
        _copy_step(),
        _authkey_step(cluster),
        _install_step(cluster),
        _resources_step(cluster),
    ]
    lines = [f"# Cluster {cluster.name}: {', '.join(node.name for node in cluster.nodes)}", ""]
    lines += [*_preface(cluster), *_preparations(cluster)]
    for number, step in enumerate([*steps, _test_step(cluster, known)], 1):
        first_line, *other_lines = step
        lines += [f"{number}. {first_line}", *(f"   {line}".rstrip() for line in other_lines), ""]
    lines += [*_choices_section(chosen, allowed), *_LATER_CHANGES]
    return "\n".join([*lines, ""])


def _preface(cluster: Description) -> Lines:
    if cluster.corosync_2:
        yield "These files are for corosync 2.4, as in SLES 15. They don't work with corosync 3."
        yield ""
    elif cluster.distribution == "suse":
        yield "These files need corosync 3, and so SLES 16. For SLES 15, set"
        yield '`distribution = "sles15"` in cluster.toml and generate them again.'
        yield ""
    yield "Every node needs corosync, pacemaker, crmsh or pcs, and the agents of the resources"
    yield f"({', '.join(_agents(cluster))})."
    yield "`hadoctor generate` made these files from cluster.toml. To change them, edit cluster.toml"
    yield "and run it again."
    yield ""


def _preparations(cluster: Description) -> Lines:
    items = [
        *(cluster.workload.preparations if cluster.workload else ()),
        *cloud_preparations(cluster),
    ]
    if not items:
        return
    if platform_of(cluster.fencing) != NONE:
        items.append(
            f"Give {cluster.fencing.agent} on every node the permission to stop and start all nodes."
        )
    elif cluster.fencing.agent == "fence_sbd":
        items.append("Set up the SBD disks and a watchdog, and enable sbd.service on every node.")
    yield from (
        "## Prepare outside the cluster",
        "",
        "The files in this folder do none of this.",
        "",
    )
    for item in items:
        first_line, *other_lines = _wrap(item)
        yield from (f"* {first_line}", *(f"  {line}" for line in other_lines))
    yield from ("", "## Set up the cluster", "")


def _wrap(text: str) -> list[str]:
    """Wraps a text, but keeps each command on one line so that it can be copied."""
    # Spaces within backticks temporarily become NUL characters, at which textwrap does not break.
    protected = re.sub(r"`[^`]*`", lambda command: command[0].replace(" ", "\0"), text)
    lines = textwrap.wrap(protected, 100, break_long_words=False, break_on_hyphens=False)
    return [line.replace("\0", " ") for line in lines]


def _agents(cluster: Description) -> list[str]:
    agents = [
        primitive.agent
        for primitive in primitives(cluster)
        if not primitive.agent.startswith("stonith:")
    ]
    if cluster.fenced:
        agents.append(cluster.fencing.agent)
    return list(dict.fromkeys(agents)) or ["none yet"]


def _copy_step() -> Lines:
    yield "Copy this folder to every node."
    yield "Check: `sha256sum -c SHA256SUMS` prints OK there for each file."
    yield ""
    yield "If a cluster already runs on the nodes (Debian starts one with a single node when it installs"
    yield "corosync), first run the scripts of step 3: they find all other obstacles, then stop without any"
    yield "change. To keep the resources of that cluster running meanwhile, run"
    yield f"`{NATIVE_TOOLS.set_property(MAINTENANCE, 'true')}`. Then stop it on all nodes:"
    yield "`systemctl stop pacemaker corosync`."
    yield "Check: `pidof corosync` prints nothing."


def _authkey_step(cluster: Description) -> Lines:
    if not cluster.encrypted:
        yield "You don't need a key, as traffic between the nodes is neither encrypted nor authenticated."
        return
    yield "All nodes need the same key. With `--authkey`, it is the file `authkey` in this folder, and step 3"
    yield "installs it. Otherwise create it on one node with `corosync-keygen`, and copy it from"
    yield "/etc/corosync/authkey to the other nodes with `scp -p`. Only root may read it: anyone who has the"
    yield "key can join the cluster."
    yield "Check after step 3: `sha256sum /etc/corosync/authkey` prints the same on all nodes. Then delete"
    yield "`authkey` from this folder."


def _install_step(cluster: Description) -> Lines:
    names = ", ".join(f"`sh install-{node.name}.sh`" for node in cluster.nodes)
    yield f"On each node, run the script that has its name: {names}."
    yield "It asks before each change, keeps a copy of what it replaces, and can be run again."
    count = len(cluster.nodes)
    yield f"Check at the end: `corosync-quorumtool -s` prints `Nodes: {count}` and `Quorate: Yes`;"
    links = f"{cluster.links} {'ring' if cluster.corosync_2 else 'link'}{'s' * (cluster.links > 1)}"
    if cluster.corosync_2:
        yield f"`corosync-cfgtool -s` shows {links}, `active with no faults`;"
    else:
        yield f"`corosync-cfgtool -n` shows {links} to each other node, `enabled connected`;"
    if cluster.encrypted:
        yield "`corosync-cmapctl totem.crypto_cipher` prints aes256;"
    yield f"`crm_mon --one-shot` shows {count} nodes online, after half a minute at most."
    if cluster.firewall != "none":
        yield f"The firewall ({cluster.firewall}) accepts cluster traffic only from the nodes."
        yield f"Open to everyone: {', '.join(cluster.open) or 'nothing'}."
        if cluster.workload:
            ports = dict.fromkeys(f"tcp/{flow.ports('-')}" for flow in replication_traffic(cluster))
            yield f"Open between the nodes' addresses in cluster.toml: {', '.join(ports)}."
        if cluster.all_addresses:
            address_names = ", ".join(floating.name for floating in cluster.all_addresses)
            yield f"To make the services on {address_names} reachable, add their ports to host.open."
        if not cluster.pcsd:
            yield "To manage the cluster with pcs, set host.pcsd = true: it needs tcp/2224 between the nodes."
    if cluster.device:
        yield ""
        host = cluster.device.host
        yield f"For the quorum device, run corosync-qnetd on {host} and open tcp/5403 there. Then,"
        yield "on one node, create the certificates (this connects to all hosts as root, by ssh):"
        nodes = [node.name for node in cluster.nodes]
        yield sh("`corosync-qdevice-net-certutil -Q -n {} {} {}`.", cluster.name, str(host), nodes)
        yield "Finally run the scripts again on every node: they start corosync-qdevice."
        yield "Check: `corosync-qdevice-tool -s` prints `State: Connected`."


def _resources_step(cluster: Description) -> Lines:
    units = [service.unit for service in cluster.services if service.unit]
    if units:
        stop = sh("systemctl stop -- {}", [*dict.fromkeys(units)])
        yield f"Stop the services on all nodes, as the cluster will start them: `{stop}`."
    yield "When all nodes are online, load the resources once, on one node:"
    yield "`crm configure load update cluster.crm`, or with pcs `sh cluster.pcs.sh`."
    yield (
        f"If the cluster is in maintenance mode, end it:"
        f" `{NATIVE_TOOLS.set_property(MAINTENANCE, 'false')}`."
    )
    healthy = cluster.workload.healthy if cluster.workload else "everything `Started`"
    yield from _wrap(
        f"Check: `crm_mon --one-shot --inactive` shows {healthy}, and no failed actions."
    )
    for floating in cluster.all_addresses:
        show = sh("ip address show to {}", str(floating.address))
        yield f"`{show}` prints a line on the node that has {floating.name}."


def _test_step(cluster: Description, expected_codes: Sequence[str]) -> Lines:
    exceptions = f" but {', '.join(expected_codes)}" if expected_codes else ""
    yield f"Test it before you need it. `hadoctor diagnose` on every node finds nothing{exceptions}."
    if cluster.workload:
        yield from _wrap(cluster.workload.takeover)
        yield f"`{NATIVE_TOOLS.standby('NODE')}` moves everything off a node,"
        yield f"`{NATIVE_TOOLS.online('NODE')}` brings it back online."
    elif cluster.addresses:
        name = cluster.nodes[0].name
        ignored = f" --ignore {','.join(expected_codes)}" if expected_codes else ""
        # With several addresses, which may be on different nodes, `hadoctor drill` has to be told the node.
        node_argument = f" {name}" if len(cluster.addresses) > 1 else ""
        yield (
            f"`hadoctor drill{node_argument}{ignored}` puts a node on standby, measures the outage,"
            " and brings it"
        )
        yield "back online."
        yield f"By hand: `{NATIVE_TOOLS.standby(name)}` moves the resources of {name} to another node,"
        yield f"`{NATIVE_TOOLS.online(name)}` brings {name} back online."
    if cluster.fenced:
        yield f"Fence each node once: `{NATIVE_TOOLS.standby('NODE')}`, then on another node"
        yield "`stonith_admin --reboot NODE`."
        yield "Check: the right machine reboots, and comes back online. Then run"
        yield f"`{NATIVE_TOOLS.online('NODE')}`."


def _choices_section(chosen: Sequence[Choice], allowed: Sequence[Reported]) -> Lines:
    if not chosen and not allowed:
        return
    yield "## Deliberate choices and their consequences"
    yield ""
    for choice in chosen:
        yield f"* {choice.words}: {choice.meaning} ({', '.join(sorted(choice.codes))})."
    for reported in allowed:
        why = f": {reported.finding.why}" if reported.finding.why else ""
        yield f"* --allow {reported.code}: {reported.finding.message}{why}."
    yield ""
    if any("FEN001" in choice.codes for choice in chosen):
        yield "Without fencing, a lost node may still write. Get a fence device and add it to cluster.toml"
        yield "before the cluster has data that matters."
        yield ""


_LATER_CHANGES = (
    "## Later changes",
    "",
    "To change corosync.conf, edit cluster.toml and generate again into this folder, which also increases",
    "config_version. Copy the new corosync.conf to /etc/corosync on all nodes, and run",
    "`corosync-cfgtool -R` on one of them. To change resources, load the new cluster.crm. Resources that are",
    "no longer in it stay in the cluster until you delete them.",
)
