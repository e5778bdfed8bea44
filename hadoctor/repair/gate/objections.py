"""Finds the gate's objections that a simulation does not show: those about watchdogs, files and members."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.files.proxmox import ha_status, is_installed
from hadoctor.collect.probe.pacemaker import live_cib, reasons_not_ready
from hadoctor.collect.probe.world import is_absent
from hadoctor.command import mentioned, sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.phrase import listed
from hadoctor.repair.observe.cluster_context import needs_corosync
from hadoctor.repair.observe.file_source import file_version, find_source
from hadoctor.repair.observe.status import SBD, ClusterStatus, NodeAccess
from hadoctor.repair.on_node.fallback import START_UNIT
from hadoctor.repair.on_node.unmask import (
    has_stars_only_in_comments,
    is_same_but_for_comments,
    lines_with_stars,
)
from hadoctor.repair.work.actions import (
    COROSYNC,
    DEVICE,
    PACEMAKER,
    Action,
    Expect,
    Install,
    Need,
    PeerCopy,
    Require,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.work.tasks import Task, all_tasks
from hadoctor.scheduler import cib_xml

SYSTEMD_FOLDER = "/run/systemd/system"
PACEMAKER_SILENT = "Pacemaker does not answer on any node"


def unmet_conditions(
    conditions: Iterable[Action], tasks: Iterable[Task], access: NodeAccess, status: ClusterStatus
) -> Iterator[str]:
    """Yields why a rollout with these conditions and tasks does not apply to this cluster."""
    for action in conditions:
        if isinstance(action, Require):
            yield from unmet_requirement(status, action)
        elif isinstance(action, Expect):
            for name in action.nodes:
                result = run_checked(access.world(name), *action.command)
                if isinstance(result, Unknown):
                    yield f"{name}: {result.why}"
                elif action.text not in result.out:
                    yield f"{name}: {mentioned(sh('{}', action.command))} does not show '{action.text}'"
    first_installs: dict[tuple[tuple[str, ...], str], Install] = {}
    for task in all_tasks(tasks):
        if isinstance(task.action, Install):
            first_installs.setdefault((task.action.nodes, task.action.path), task.action)
    for step in first_installs.values():
        content = step.content
        path = step.path
        if isinstance(content, PeerCopy) and not find_source(step, content.sources, access, status):
            yield f"no node on which corosync runs has a different {path}"
        elif isinstance(content, TextEdit):
            texts = {name: file_version(access.world(name), path) for name in step.nodes}
            others = [
                name
                for name, text in texts.items()
                if not is_same_but_for_comments(content.before, text)
            ]
            if unread := [name for name in others if texts[name] is None]:
                yield f"{path} cannot be read on {listed(unread)}"
            elif number := _line_of_secret(content):
                yield f"line {number} of {path} may contain a secret, which does not leave the node"
            elif others:
                yield f"{path} is different on {listed(others)}"


def _line_of_secret(edit: TextEdit) -> int:
    """Returns the number of a masked line that the nodes could not restore; 0 if there is none."""
    kept = lines_with_stars(edit.after)
    for number, line in enumerate((edit.before or b"").split(b"\n"), 1):
        if b"***" in line and not (line in kept and has_stars_only_in_comments(line)):
            return number
    return 0


def state_objections(
    tasks: Iterable[Task], access: NodeAccess, status: ClusterStatus
) -> Iterator[str]:
    """Yields what only counts before a run begins. Later, a standby may be that of the run itself."""
    actions = (task.action for task in all_tasks(tasks))
    starts = [action for action in actions if isinstance(action, (Start, WhileStopped))]
    for name in sorted({name for action in starts for name in action.nodes}):
        folder = access.world(name).stat(SYSTEMD_FOLDER)
        if isinstance(folder, Unknown) and folder.kind is Missing.NO_FILE:
            yield f"{name} does not run systemd"
        elif isinstance(folder, Unknown):
            yield f"cannot check whether {name} runs systemd: {folder.why}"
    for action in starts:
        if isinstance(action, WhileStopped):
            yield from _transient_attribute_objections(action, access, status)


def unmet_requirement(status: ClusterStatus, action: Require) -> Iterator[str]:
    nodes = action.nodes
    if action.need is Need.DOWN:
        yield from (
            f"corosync is running on {name}" for name in status.running(COROSYNC) if name in nodes
        )
    elif action.need is Need.MEMBERS:
        running = (name for name in status.running(COROSYNC) if name in nodes)
        if silent := [name for name in running if isinstance(status.nodes[name].quorum, Unknown)]:
            yield f"cannot check the membership of {listed(silent)}: corosync does not answer"
        elif not all(status.partition(name) >= set(nodes) for name in nodes):
            yield f"{listed(nodes)} are not members of one cluster"
    else:
        for other in status.nodes.keys() - set(nodes):
            for name in sorted(status.partition(other).intersection(nodes)):
                yield f"{name} is in the cluster with {other}"


def why_not_idle(status: ClusterStatus, nodes: Collection[str] = ()) -> Iterator[str]:
    """Yields why Pacemaker is not idle. It is no obstacle if one of `nodes` is stuck joining or does not
    answer. A node without quorum is skipped, as it fences nobody, unless no-quorum-policy is ignore."""
    excused = {status.uname(name) for name in nodes}
    for name in status.running(PACEMAKER):
        state = status.nodes[name].pacemaker
        if isinstance(state, Unknown):
            if name not in nodes:
                yield f"Pacemaker on {name} does not answer: {state.why}"
            continue
        cluster = state.cluster
        acts = status.nodes[name].quorate or cluster.no_quorum_policy == "ignore"
        stuck = not (cluster.starting or (cluster.dc and state.controller))
        if not acts or (stuck and name in nodes):
            continue
        others = tuple(node for node in cluster.nodes if node.unclean or node.name not in excused)
        yield from reasons_not_ready(cluster._replace(nodes=others, quorate=True), state.controller)
        if cluster.dc and not state.controller:
            yield f"the controller on {cluster.dc} does not answer"


def stop_objections(
    status: ClusterStatus, action: WhileStopped, *, maintenance: bool = False
) -> Iterator[str]:
    """Yields objections to a stop. `maintenance` says whether maintenance mode will be on by then."""
    nodes = action.nodes
    units = action.units
    if COROSYNC in units:
        for unit in (DEVICE, PACEMAKER):
            for name in status.running(unit):
                if name in nodes and unit not in units:
                    yield f"{unit} is running on {name}, and would not be stopped before corosync"
    answer = status.pacemaker(nodes)
    cluster = answer[1].cluster if answer else ClusterState("")
    for name in nodes:
        daemons = status.nodes[name].running
        uname = status.uname(name)
        active = [resource for resource in cluster.resources if uname in resource.nodes]
        if PACEMAKER not in units or PACEMAKER not in daemons:
            continue
        if answer is None:
            yield f"cannot check which resources run on {name}: Pacemaker does not answer"
        node_maintenance = any(node.maintenance for node in cluster.nodes if node.name == uname)
        for resource in active:
            stays = maintenance or cluster.maintenance or node_maintenance or not resource.managed
            if resource.blocked:
                yield f"resource '{resource.id}' is blocked on {name}"
            elif stays and SBD in daemons:
                yield f"'{resource.id}' would keep running without Pacemaker, so SBD might reset {name}"
            elif stays and COROSYNC in units and needs_corosync(resource):
                yield f"'{resource.id}' needs corosync, but Pacemaker would not stop it on {name}"


def why_not_joined(status: ClusterStatus, nodes: Collection[str]) -> Iterator[str]:
    together = status.partition(min(nodes))
    others = together.difference(nodes)
    missing = sorted(set(status.running(COROSYNC)) - together)
    if not together.issuperset(nodes):
        yield f"{listed(nodes)} did not form a cluster" if together else "corosync does not answer"
    elif missing and not any(status.nodes[name].quorate for name in others):
        yield f"{listed(nodes)} did not join {listed(missing)}"


def why_offline(status: ClusterStatus, nodes: Collection[str]) -> Iterator[str]:
    for name in nodes:
        polled = status.nodes[name].pacemaker
        if isinstance(polled, Unknown):
            yield f"Pacemaker on {name} does not answer: {polled.why}"
            continue
        states = [node for node in polled.cluster.nodes if node.name == status.uname(name)]
        if not (polled.cluster.dc and states and states[0].is_steady_member):
            yield f"node '{name}' is {(states[0].fault if states else '') or 'not yet online'}"


def waiting_nodes(access: NodeAccess, status: ClusterStatus) -> Iterator[str]:
    """Yields the nodes that may start Pacemaker by themselves."""
    for name, node in status.nodes.items():
        world = access.world(name)
        if PACEMAKER in node.running or is_absent(world, SYSTEMD_FOLDER):
            continue
        state = world.run("systemctl", "is-active", START_UNIT)
        if isinstance(state, Unknown) or state.out.strip() not in ("inactive", "failed", "unknown"):
            yield name


def proxmox_objections(access: NodeAccess, status: ClusterStatus) -> Iterator[str]:
    """Objects to a change that can cost the quorum, while the HA watchdog would then reset nodes."""
    for name in status.nodes:
        manager = ha_status(access.world(name))
        if isinstance(manager, Unknown):
            yield f"cannot check the HA manager of Proxmox VE on {name}: {manager.why}"
        elif manager.is_in_use:
            yield "the HA manager of Proxmox VE is in use, so pause HA and do this manually"


def proxmox_stop_objections(
    access: NodeAccess, status: ClusterStatus, nodes: Sequence[str]
) -> Iterator[str]:
    """Objects to a stop of corosync on Proxmox VE, unless the nodes are known to have no quorum."""
    running = {name: status.nodes[name] for name in status.running(COROSYNC) if name in nodes}
    members = [
        name for name, node in running.items() if isinstance(node.quorum, Unknown) or node.quorate
    ]
    if members and any(is_installed(access.world(name)) for name in status.nodes):
        yield from proxmox_objections(access, status)
        yield f"on Proxmox VE, hadoctor stops corosync only without quorum, and {listed(members)} may have it"


def _transient_attribute_objections(
    action: WhileStopped, access: NodeAccess, status: ClusterStatus
) -> Iterator[str]:
    """Objects if a restart of Pacemaker would end a standby or maintenance that somebody else began."""
    answer = status.pacemaker(action.nodes)
    cib = live_cib(access.world(answer[0])) if answer and PACEMAKER in action.units else None
    for name in action.nodes:
        known = cib_xml.attributes(cib, status.uname(name)) if isinstance(cib, bytes) else {}
        for attribute in known.keys() & {cib_xml.STANDBY, "maintenance"}:
            yield f"{name} has a transient attribute '{attribute}', which a restart would remove"
