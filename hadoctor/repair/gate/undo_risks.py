"""Says what an undo takes away from a node on which Pacemaker runs.

A mode, a folder or a kernel setting causes no event that could be simulated. But the next monitor, stop or
failover depends on it. Only what the journals of all releases have is used."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.files.permissions import SHARED_MEMORY
from hadoctor.command import mentioned, sh
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.model.firewall import service_traffic
from hadoctor.phrase import quoted
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.observe.status import ClusterStatus
from hadoctor.repair.on_node.records import AccessRecord, FolderRecord, Record
from hadoctor.repair.plan.planners.failures import agent_path
from hadoctor.repair.plan.planners.storage import FOLDERS, STATE_DIR
from hadoctor.repair.work.actions import PACEMAKER
from hadoctor.repair.work.standby import standby_command
from hadoctor.repair.work.step import Argv, CuredSymptom, Harm
from hadoctor.thing import port

_EXECUTE_BITS = 0o111
_CANNOT_BIND = "a service that binds a virtual IP may no longer start"
_WITHOUT_SYSCTL = {
    "net.ipv4.ip_nonlocal_bind=0": _CANNOT_BIND,
    "net.ipv6.ip_nonlocal_bind=0": _CANNOT_BIND,
    "net.ipv4.conf.all.promote_secondaries=0": "stopping one virtual IP may remove others",
}
_AGENT_BY_TRAFFIC = {
    service_traffic.DLM: "controld",
    service_traffic.DLM_SCTP: "controld",
    service_traffic.REMOTE: "remote",
    service_traffic.BOOTH: "booth-site",
}


class _Node(NamedTuple):
    name: str
    cluster: ClusterState | None
    """None if its Pacemaker does not answer."""

    @property
    def resources(self) -> Sequence[Instances]:
        return by_resource(self.cluster) if self.cluster else ()

    @property
    def may_be_fenced(self) -> bool:
        return self.cluster is None or self.cluster.fencing_enabled


def undo_risks(
    status: ClusterStatus,
    name: str,
    records: Sequence[Record],
    commands: Sequence[Argv],
    cures: Collection[CuredSymptom],
) -> tuple[Risk, ...]:
    """Returns the risks if the repair with these records and undo commands is undone on a node."""
    if name not in status.running(PACEMAKER):
        return ()
    node = _Node(status.uname(name), status.nodes[name].cluster)
    risks = list(_port_risks(node, cures))
    for record in records:
        if isinstance(record, AccessRecord):
            risks += _access_risks(node, record)
        elif isinstance(record, FolderRecord) and _is_pacemakers(record.folder):
            risks.append(_folder_risk(node, record.folder))
    for command in commands:
        risks += _command_risks(node, command, cures)
    return tuple(dict.fromkeys(risks))


def _access_risks(node: _Node, record: AccessRecord) -> Iterator[Risk]:
    old_mode, *old_owners = record.before
    mode, *owners = record.after
    lost_bits = mode & ~old_mode
    if _is_pacemakers(record.path):
        if lost_bits or owners != old_owners:
            yield _folder_risk(node, record.path)
    elif lost_bits & _EXECUTE_BITS and not old_mode & _EXECUTE_BITS:
        users = [resource for resource in node.resources if agent_path(resource) == record.path]
        yield from _user_risks(node, f"{record.path} would no longer be executable", users)


def _is_pacemakers(path: str) -> bool:
    return path in FOLDERS or f"{path}/".startswith(STATE_DIR)


def _folder_risk(node: _Node, path: str) -> Risk:
    # Without shared memory, its daemons accept no connection, and so count as hung.
    may_fence = path == SHARED_MEMORY and node.may_be_fenced
    effect = "the node may be fenced" if may_fence else "it or its resources may fail"
    return Risk(
        f"Pacemaker is running on {node.name} and could no longer write to {path}, so {effect}. To"
        " avoid that, first move the resources away and stop the cluster there",
        needs_person=may_fence,
        harm=Harm.FENCING if may_fence else Harm.OUTAGE,
    )


def _port_risks(node: _Node, cures: Collection[CuredSymptom]) -> Iterator[Risk]:
    opened = {thing for cure in cures if cure.code == "FW007" for thing in cure.about}
    for traffic, agent in _AGENT_BY_TRAFFIC.items():
        ports = {port(traffic.protocol, traffic.port, out=out) for out in (False, True)}
        if ports & opened:
            users = [item for item in node.resources if item.first.agent.endswith(f":{agent}")]
            yield from _user_risks(node, f"the firewall would block {traffic.name} again", users)


def _user_risks(node: _Node, change: str, users: Sequence[Instances]) -> Iterator[Risk]:
    """Yields what a change means for the resources that cannot work with it."""
    standby = sh("{}", standby_command(node.name))
    advice = f"to avoid that, first move the resources away ({mentioned(standby)})"
    names = [user.id for user in users]
    running = [user.id for user in users if node.name in user.nodes]
    if node.cluster is None:
        effect = f"it is not known what needs that on {node.name}, so a node may be fenced"
        yield Risk(f"{change}: {effect}; {advice}", needs_person=True, harm=Harm.FENCING)
    elif any(user.is_fencing for user in users):
        yield Risk(f"{change}: {node.name} cannot fence another node with {quoted(names)}")
    elif running:
        end = "a node may be fenced" if node.may_be_fenced else "may stay down"
        effect = f"{quoted(running)} would fail on {node.name}, and {end}"
        harm = Harm.FENCING if node.may_be_fenced else Harm.OUTAGE
        yield Risk(f"{change}: {effect}; {advice}", needs_person=node.may_be_fenced, harm=harm)
    elif users:
        end = ", and may be fenced if it tries" if node.may_be_fenced else ""
        effect = f"{node.name} cannot take over {quoted(names)}{end}"
        yield Risk(f"{change}: {effect}. To avoid that, keep it in standby ({mentioned(standby)})")


def _command_risks(node: _Node, command: Argv, cures: Collection[CuredSymptom]) -> Iterator[Risk]:
    # Of all stops of a unit, only that of a second copy cures no finding.
    if command[:2] == ("systemctl", "start") and not cures:
        yield Risk(
            f"{command[-1]} would start on {node.name} outside the cluster's control, so it may"
            " run twice. To avoid that, first stop its resource",
            harm=Harm.SECOND_INSTANCE,
        )
    elif command[:1] == ("sysctl",) and command[-1] in _WITHOUT_SYSCTL:
        effect = _WITHOUT_SYSCTL[command[-1]]
        yield Risk(f"{effect} on {node.name}. To avoid that, first move the resources away")
