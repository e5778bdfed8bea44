"""Conditions of single actions that a simulation does not show: watchdogs, DLM, and the files and
members that a rollout expects. Each function yields what speaks against the action."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.proxmox import PAUSE_HA
from hadoctor.phrase import listed
from hadoctor.probe.corosync import running
from hadoctor.probe.idle import unready
from hadoctor.probe.pacemaker import live_cib
from hadoctor.probe.pmxcfs import ha_status
from hadoctor.probe.query import ask
from hadoctor.repair import cib_status
from hadoctor.repair.membership import file_version, has_two_node, source
from hadoctor.repair.planners.site import TIED
from hadoctor.repair.rollout.actions import (
    CONF,
    COROSYNC,
    DEVICE,
    PACEMAKER,
    Action,
    Copied,
    Edited,
    Execute,
    Expect,
    InMaintenance,
    Install,
    Need,
    OnStandby,
    Reload,
    Require,
    SetProperty,
    Start,
    Task,
    WhileStopped,
    every,
)
from hadoctor.repair.status import DLM, SBD, ClusterStatus, NodeAccess, trouble


def unmet(
    conditions: Iterable[Action], tasks: Iterable[Task], access: NodeAccess, status: ClusterStatus
) -> Iterator[str]:
    """Yields why a rollout with these conditions and tasks does not apply to this cluster."""
    for action in conditions:
        if isinstance(action, Require):
            yield from required(status, action)
        elif isinstance(action, Expect):
            for name in action.nodes:
                ran = ask(access.world(name), *action.command)
                if isinstance(ran, Unknown):
                    yield f"{name}: {ran.why}"
                elif action.text not in ran.out:
                    yield f"{name}: {sh('{}', action.command)} does not show '{action.text}'"
    first: dict[tuple[tuple[str, ...], str], Install] = {}
    for task in every(tasks):
        if isinstance(task.action, Install):
            first.setdefault((task.action.nodes, task.action.path), task.action)
    for install in first.values():
        content, path = install.content, install.path
        if isinstance(content, Copied) and not source(install, content.sources, access, status):
            yield f"no node on which corosync runs has a different {path}"
        elif isinstance(content, Edited):
            texts = {name: file_version(access.world(name), path) for name in install.nodes}
            if others := [name for name, text in texts.items() if text != content.before]:
                yield f"{path} is different on {listed(others)}"


def required(status: ClusterStatus, action: Require) -> Iterator[str]:
    nodes = action.nodes
    if action.need is Need.DOWN:
        yield from (
            f"corosync runs on {name}" for name in status.running(COROSYNC) if name in nodes
        )
    elif action.need is Need.MEMBERS:
        if not all(status.partition(name) >= set(nodes) for name in nodes):
            yield f"{listed(nodes)} are not members of one cluster"
    else:
        for other in status.nodes.keys() - set(nodes):
            for name in sorted(status.partition(other).intersection(nodes)):
                yield f"{name} is in the cluster with {other}"


def dangers(tasks: tuple[Task, ...], access: NodeAccess, status: ClusterStatus) -> Iterator[str]:
    """Yields what the present state shows for a whole rollout. All its nodes must be in the status."""
    actions = [task.action for task in every(tasks)]
    asks = any(isinstance(action, (InMaintenance, OnStandby, SetProperty)) for action in actions)
    if asks and status.pacemaker() is None and not any(isinstance(a, Start) for a in actions):
        yield "Pacemaker does not answer on any node"
    starts = [action for action in actions if isinstance(action, (Start, WhileStopped))]
    for name in sorted({name for action in starts for name in action.nodes}):
        if isinstance(access.world(name).stat("/run/systemd/system"), Unknown):
            yield f"{name} does not run systemd"
    if any(isinstance(action, Reload) for action in actions):
        yield from _proxmox(access, status)
    for action in (action for action in actions if isinstance(action, WhileStopped)):
        yield from watchdogs(access, status, action)
        yield from _set_aside(action, access, status)
    frozen = [task for task in every(tasks) if isinstance(task.action, InMaintenance)]
    in_maintenance = {task.number for task in every(frozen)}
    for task in every(tasks):
        if isinstance(task.action, (Start, WhileStopped)):
            yield from starting(status, task.action)
        if isinstance(task.action, (Start, Reload, Execute)):
            return  # From here on, the members may be different.
        if isinstance(task.action, WhileStopped):
            yield from stopping(status, task.action, maintenance=task.number in in_maintenance)


def unsettled(status: ClusterStatus, nodes: Collection[str] = ()) -> Iterator[str]:
    """Yields why Pacemaker is not idle. `nodes`: those that may be stuck while joining, or not answer.
    Without quorum it fences nobody, unless it is told to ignore that."""
    excused = {status.uname(name) for name in nodes}
    for name in status.running(PACEMAKER):
        seen = status.nodes[name].pacemaker
        if isinstance(seen, Unknown):
            if name not in nodes:
                yield f"Pacemaker on {name} does not answer: {seen.why}"
            continue
        cluster = seen.cluster
        acts = status.nodes[name].quorate or cluster.no_quorum_policy == "ignore"
        stuck = not (cluster.starting or (cluster.dc and seen.controller))
        if not acts or (stuck and name in nodes):
            continue
        others = tuple(node for node in cluster.nodes if node.unclean or node.name not in excused)
        yield from unready(cluster._replace(nodes=others, quorate=True), seen.controller)
        if cluster.dc and not seen.controller:
            yield f"the controller on {cluster.dc} does not answer"


def stopping(
    status: ClusterStatus, action: WhileStopped, *, maintenance: bool = False
) -> Iterator[str]:
    """`maintenance`: whether it will be on by then."""
    nodes, units = action.nodes, action.units
    for unit in (DEVICE, PACEMAKER) if COROSYNC in units else ():
        for name in status.running(unit):
            if name in nodes and unit not in units:
                yield f"{unit} runs on {name}, and would not be stopped before corosync"
    answer = status.pacemaker(nodes)
    cluster = answer[1].cluster if answer else ClusterState("")
    for name in nodes:
        daemons, uname = status.nodes[name].running, status.uname(name)
        here = [resource for resource in cluster.resources if uname in resource.nodes]
        if COROSYNC in units and DLM in daemons and not any(map(_is_tied, here)):
            yield f"DLM runs on {name} outside Pacemaker: the node would be fenced without corosync"
        if PACEMAKER not in units or PACEMAKER not in daemons:
            continue
        if answer is None:
            yield f"cannot check which resources run on {name}: Pacemaker does not answer"
        frozen = any(node.maintenance for node in cluster.nodes if node.name == uname)
        for resource in here:
            stays = maintenance or cluster.maintenance or frozen or not resource.managed
            if resource.blocked:
                yield f"resource '{resource.id}' is blocked on {name}"
            elif stays and SBD in daemons:
                yield f"'{resource.id}' would run on without Pacemaker, so SBD might reset {name}"
            elif stays and COROSYNC in units and _is_tied(resource):
                yield f"'{resource.id}' needs corosync, but Pacemaker would not stop it on {name}"


def starting(status: ClusterStatus, action: Start | WhileStopped) -> Iterator[str]:
    """The first Pacemaker of a cluster fences the nodes that are not members."""
    if PACEMAKER not in action.units:
        return
    members = set(status.running(COROSYNC)).union(action.nodes if COROSYNC in action.units else ())
    stay = set(status.running(PACEMAKER)).difference(action.nodes)
    missing = sorted({*status.nodes, *status.lost} - members)
    if missing and not any(status.nodes[name].quorate for name in stay):
        yield f"Pacemaker would fence {listed(missing)}, where corosync is not running"


def watchdogs(access: NodeAccess, status: ClusterStatus, action: WhileStopped) -> Iterator[str]:
    if COROSYNC not in action.units:
        return
    yield from _proxmox(access, status)
    for name, node in status.nodes.items():
        if has_two_node(node.quorum) and node.disks and name not in action.nodes:
            dumps = [ask(access.world(name), "sbd", "-d", disk, "dump") for disk in node.disks]
            if 2 * sum(isinstance(dump, Unknown) for dump in dumps) >= len(dumps):
                yield f"the watchdog would reset {name} when it is alone: it cannot read its SBD disks"


def reloading(access: NodeAccess, status: ClusterStatus, node: str) -> Iterator[str]:
    """Each member reads its own files, and leaves the cluster if they differ."""
    yield from _proxmox(access, status)
    members = sorted(status.partition(node))
    if len(members) != len(status.nodes[node].members) or not members:
        yield f"cannot check the membership of {node}"
    settings = running(access.world(node))
    if isinstance(settings, Unknown):
        yield f"{node}: {settings.why}"
        return
    key = settings.keys.get("totem.keyfile", AUTHKEY)
    for path in (CONF, *[key] * settings.encrypts):
        versions = {file_version(access.world(name), path) for name in members}
        if len(versions) > 1 or None in versions:
            yield f"{path} is not the same on {listed(members)}"


def apart(status: ClusterStatus, nodes: Collection[str]) -> Iterator[str]:
    """Yields why these nodes have not joined the cluster."""
    together = status.partition(min(nodes))
    others = together.difference(nodes)
    missing = sorted(set(status.running(COROSYNC)) - together)
    if not together.issuperset(nodes):
        yield f"{listed(nodes)} did not form a cluster" if together else "corosync does not answer"
    elif missing and not any(status.nodes[name].quorate for name in others):
        yield f"{listed(nodes)} did not join {listed(missing)}"


def offline(status: ClusterStatus, nodes: Collection[str]) -> Iterator[str]:
    """Yields why Pacemaker has not taken these nodes back."""
    for name in nodes:
        seen = status.nodes[name].pacemaker
        if isinstance(seen, Unknown):
            yield f"Pacemaker on {name} does not answer: {seen.why}"
            continue
        states = [node for node in seen.cluster.nodes if node.name == status.uname(name)]
        if not (seen.cluster.dc and states and states[0].steady):
            yield f"node '{name}' is {(trouble(states[0]) if states else '') or 'not yet online'}"


def _is_tied(resource: ResourceState) -> bool:
    return resource.agent.lower().endswith(TIED)


def _proxmox(access: NodeAccess, status: ClusterStatus) -> Iterator[str]:
    for name in status.nodes:
        manager = ha_status(access.world(name))
        if isinstance(manager, Unknown):
            yield f"cannot check the HA manager of Proxmox VE on {name}: {manager.why}"
        elif manager.services or any(part.state == "active" for part in manager.managers):
            yield f"the HA manager of Proxmox VE is in use; do this by hand, and first {PAUSE_HA}"


def _set_aside(action: WhileStopped, access: NodeAccess, status: ClusterStatus) -> Iterator[str]:
    """A restart of Pacemaker would end a standby or maintenance that somebody else has begun."""
    answer = status.pacemaker(action.nodes)
    cib = live_cib(access.world(answer[0])) if answer and PACEMAKER in action.units else None
    for name in action.nodes:
        known = cib_status.attributes(cib, status.uname(name)) if isinstance(cib, bytes) else {}
        for attribute in known.keys() & {cib_status.STANDBY, "maintenance"}:
            yield f"{name} has a transient attribute '{attribute}', which a restart would remove"
