"""Plans to keep or correct the hostname, by which the cluster knows the node."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.correct_addresses import is_host_name
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.name_resolution import Names
from hadoctor.host_name import comparable_name
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import either
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.healthy_peers import HealthyPeers
from hadoctor.repair.work.procedure import stopping_corosync
from hadoctor.repair.work.step import (
    NO_EVENT,
    Run,
    Step,
    WriteFile,
)

HOSTNAME = "/etc/hostname"


@repairs("SYS006")
def keep_hostname(
    context: Context,
    identity: Identity,
    corosync: Corosync | Unknown,
    cluster: ClusterContext,
    interfaces: Interfaces | Unknown,
    resolver: Names | Unknown,
) -> Repairs:
    """Keeps the current name of the node, because a new name makes a new node."""
    names = [] if isinstance(corosync, Unknown) else [node.label for node in corosync.nodes]
    current, stored = identity.hostname, identity.stored_hostname
    data = context.world.read(HOSTNAME)
    is_right = _name_by_address(corosync, interfaces, identity, resolver) in ("", current)
    if current in names and is_right and stored and not isinstance(data, Unknown):
        lines = data.decode("latin-1").splitlines(keepends=True)
        after = "".join(_replace_hostname(lines, stored, current)).encode("latin-1")
        if after != data:
            yield context.repair(
                f"keep the hostname {current} after a reboot",
                WriteFile(HOSTNAME, data, after),
                risk="cloud-init may overwrite it, unless /etc/cloud/cloud.cfg has preserve_hostname: true",
            )
            return
    reboot = sh("hostnamectl set-hostname NAME && reboot    # this stops its guests")
    restart = sh(
        "systemctl stop pacemaker corosync && hostnamectl set-hostname NAME && {}", cluster.start
    )
    yield context.procedure(
        "correct the hostname",
        "Proxmox VE finds the guests of a node by its name"
        if cluster.proxmox
        else "Pacemaker must be stopped first: it treats a new name as a new node",
        "Use this node's name in corosync.conf" + (f" ({either(names)}):" if names else ":"),
        instruction("", reboot) if cluster.proxmox else stopping_corosync(instruction("", restart)),
    )


@repairs("SYS006", "NET013", "NET031")
def restore_hostname(
    context: Context,
    identity: Identity,
    corosync: Corosync,
    interfaces: Interfaces,
    resolver: Names | Unknown,
    cluster: ClusterContext,
    peers: HealthyPeers,
) -> Repairs:
    """Gives the host the name of the node whose addresses it has. Pacemaker takes that name from the
    nodelist, so it need not stop."""
    name = _name_by_address(corosync, interfaces, identity, resolver)
    current, stored = identity.hostname, identity.stored_hostname
    if not name or cluster.proxmox or comparable_name(current) == comparable_name(name):
        return
    # NET031 is only about the host name if that selects another node.
    is_mistaken = LocalNodeFinder(interfaces, identity, Names(())).by_name(corosync) is not None
    # The nodelist may as well have the wrong addresses, unless something else speaks against the name.
    others = (peer.facts.get(Identity) for peer in peers.peers)
    is_taken = any(isinstance(other, Identity) and other.hostname == current for other in others)
    if is_mistaken and not is_taken and comparable_name(stored or "") != comparable_name(name):
        return
    cures = context.findings if is_mistaken else context.with_code("SYS026", "SYS027", "NET013")
    wanted = stored if stored and comparable_name(stored) == comparable_name(name) else name
    steps: list[Step] = [
        Run(_set_hostname(wanted), NO_EVENT, _set_hostname(current), undo_is_harmless=True)
    ]
    data = context.world.read(HOSTNAME)
    if stored and stored != wanted and not isinstance(data, Unknown):
        lines = _replace_hostname(data.decode("latin-1").splitlines(keepends=True), stored, wanted)
        steps.append(WriteFile(HOSTNAME, data, "".join(lines).encode("latin-1")))
    if cures:
        yield context.repair(
            f"set the hostname to {wanted}, as in the nodelist",
            *steps,
            cures=cures,
            risk=f"programs that have started as {current} may keep that name",
            is_proposed=True,
        )


def _name_by_address(
    corosync: Corosync | Unknown,
    interfaces: Interfaces | Unknown,
    identity: Identity,
    resolver: Names | Unknown,
) -> str:
    """Returns the name of the only node that has an address of this host; empty if there is none."""
    if isinstance(corosync, Unknown) or isinstance(interfaces, Unknown):
        return ""
    host = LocalNodeFinder(
        interfaces, identity, Names(()) if isinstance(resolver, Unknown) else resolver
    )
    nodes = [
        node
        for node in corosync.nodes
        if any(
            interfaces.find_address(host.address(entry, corosync.families))
            for entry in node.addresses.values()
        )
    ]
    entry = (nodes[0].name or nodes[0].addresses.get(0)) if len(nodes) == 1 else None
    return entry.text if entry and is_host_name(entry) else ""


def _set_hostname(name: str) -> tuple[str, ...]:
    return "hostname", "--", name


def _replace_hostname(lines: list[str], stored: str, current: str) -> Iterator[str]:
    for line in lines:
        yield line.replace(stored, current, 1) if line.strip() == stored else line
