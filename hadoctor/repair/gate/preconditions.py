"""Checks the preconditions of each event in a cluster. Every kind of change uses the same functions.

An event activates all that was waiting on any node, and not only hadoctor's own edit. So each function
reads that, and a precondition that cannot be read is not met. A join is the one exception: see `_join`."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import NamedTuple

from hadoctor.collect.probe.clock.time_services import PROCESSES
from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.files.proxmox import is_installed
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.world import running_programs
from hadoctor.command import instruction, sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.dangerous_steps import ha_pause
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.host_name import short_name
from hadoctor.model.distributions import CHRONY_UNITS
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.storage import holds_data
from hadoctor.model.pacemaker.values import interval
from hadoctor.phrase import FIX_COMMAND, either, listed
from hadoctor.repair.gate.addresses_in_use import addresses_before_first_start
from hadoctor.repair.gate.cib_meeting import COMPARE_CIBS, CibMeeting
from hadoctor.repair.gate.handover import starts_without_others
from hadoctor.repair.gate.new_nodes import new_nodes, without_fence_device
from hadoctor.repair.gate.objections import (
    PACEMAKER_SILENT,
    proxmox_objections,
    proxmox_stop_objections,
    stop_objections,
    waiting_nodes,
)
from hadoctor.repair.gate.prediction import Concern, Join, Risk, Unchecked
from hadoctor.repair.gate.proxmox_join import lost_databases
from hadoctor.repair.gate.quorum_model import QuorumModel
from hadoctor.repair.gate.replication_ports import closed_replication_ports
from hadoctor.repair.gate.second_copies import (
    copies_after_join,
    copies_after_quorum,
    copies_outside,
    mounts_before_join,
    second_primaries,
    waiting_services,
)
from hadoctor.repair.observe.cib_choice import (
    PartitionCib,
    listed_nodes,
    read_cibs,
    right_cib,
    unread_nodes,
)
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.repair.observe.health import ResourceHealth, resource_health, second_copies
from hadoctor.repair.observe.status import (
    ClusterStatus,
    NodeAccess,
    PacemakerStatus,
    fences_with_quorum,
)
from hadoctor.repair.observe.strays import (
    OwnPartition,
    find_strays,
    name_on_joining,
    own_partition,
    single_services,
    unsearched_services,
)
from hadoctor.repair.plan.planners.clock import NO_STEP
from hadoctor.repair.plan.planners.time_sources import steps_at_start
from hadoctor.repair.work.actions import (
    CONF,
    COROSYNC,
    PACEMAKER,
    Action,
    Execute,
    Reload,
    Start,
    WhileStopped,
)
from hadoctor.repair.work.refusal import WITH_SSH, Unmet, or_from_a_workstation
from hadoctor.repair.work.step import Argv, ClusterEvent, Harm, Run, Step
from hadoctor.repair.work.step_events import step_events
from hadoctor.scheduler.cib_xml import expected_members, in_maintenance

_RESTART_IF_ALL_ARE_SILENT = (
    instruction(
        "If 'crm_mon -1' still fails on every node after a minute, no service can move. If you accept that"
        " they may stop, run this on all nodes at once",
        sh("systemctl restart pacemaker"),
    ),
)
_FIX = instruction("", FIX_COMMAND)
_FIND_CAUSE = (
    instruction("Find out why, as root", or_from_a_workstation(sh("hadoctor diagnose --all"))),
)


class EventContext(NamedTuple):
    """A step that can cause an event, and the cluster around it."""

    access: NodeAccess
    status: ClusterStatus
    """The cluster as it is now."""
    model: QuorumModel
    """Its members and files as they will be after the step."""
    step: Step | Action
    nodes: tuple[str, ...]
    """Where the step runs."""
    commands: tuple[Argv, ...] = ()
    """All commands of the repair that the step belongs to."""
    in_maintenance: bool = False
    """Whether an earlier step will have begun maintenance mode."""
    firewalled: frozenset[str] = frozenset()
    """The nodes whose firewall is known to block corosync."""

    @property
    def starts_pacemaker(self) -> bool:
        if isinstance(self.step, (Start, WhileStopped)):
            return PACEMAKER in self.step.units
        return isinstance(self.step, Run) and self.step.do == ("systemctl", "start", PACEMAKER)

    def all_nodes(self) -> tuple[str, ...]:
        return listed_nodes(self.access.world(self.nodes[0]), self.access.targets[self.nodes[0]])

    def unread_nodes(self) -> list[str]:
        return unread_nodes(self.access, self.status, self.nodes[0])

    @property
    def restarting(self) -> tuple[str, ...]:
        """Returns the nodes on which the step stops Pacemaker first."""
        is_restart = isinstance(self.step, WhileStopped) and self.starts_pacemaker
        return self.nodes if is_restart else ()

    def second_copies(self) -> Iterable[Concern]:
        if self.in_maintenance:
            return ()  # Nothing starts until its end, which probes again.
        return copies_after_join(self.access, self.status, self.restarting)


def _manually_with_ha_paused() -> tuple[str, ...]:
    pause = ha_pause()
    return pause.begin, "Then make the change manually.", pause.end


def _reload(context: EventContext) -> Iterator[Unmet]:
    """Each member reads its own corosync.conf and its own key, and leaves the others if they differ."""
    access = context.access
    model = context.model
    (node,) = context.nodes
    yield from _each(proxmox_objections(access, context.status), _manually_with_ha_paused())
    if COROSYNC not in model.nodes[node].daemons:
        return
    members = sorted(model.partitions[node])
    settings = running_map(access.world(node))
    if isinstance(settings, Unknown):
        yield Unmet(f"cannot check the membership of {node}: {settings.why}", _FIND_CAUSE)
        return
    if not members:
        yield Unmet(f"cannot check the membership of {node}", _FIND_CAUSE)
        return
    paths = _files_of_reload(context, settings)
    by_hand = (
        instruction(
            "Check manually that this prints the same on all nodes", sh("sha256sum -- {}", paths)
        ),
        instruction("Only then, on one node", sh("corosync-cfgtool -R")),
    )
    if len(members) != model.nodes[node].members:
        why = "a reload activates the files of all members, and not all of them could be read"
        yield Unmet(why, (*WITH_SSH, *by_hand), needs_ssh=True)
        return
    for path in paths:
        copy = (
            instruction(
                "Give all nodes the same file first",
                or_from_a_workstation(sh("hadoctor diagnose --all --fix")),
            ),
        )
        if unread := [name for name in members if model.file(name, path) is None]:
            yield Unmet(f"{path} cannot be read on {listed(unread)}", copy)
        elif len({model.file(name, path) for name in members}) > 1:
            yield Unmet(f"{path} is not the same on {listed(members)}", copy)


def _files_of_reload(context: EventContext, settings: RunningMap) -> tuple[str, ...]:
    """Returns corosync.conf, and the file of the key if corosync reads one."""
    (node,) = context.nodes
    text = context.model.file(node, CONF)
    conf = parse_conf(text, context.access.targets[node]) if isinstance(text, bytes) else None
    if conf is None:
        key_file = settings.keys.get("totem.keyfile")
        reads_key = settings.encrypts
    else:
        key_file = conf.text("totem.keyfile")
        will_encrypt = conf.crypto.is_enabled and conf.transport == "knet"
        reads_key = (settings.encrypts or will_encrypt) and not conf.entry("totem.key")
    if reads_key:
        return CONF, key_file or AUTHKEY
    return (CONF,)


def _join(context: EventContext) -> Iterator[Concern]:
    """The right CIB must win, and the first Pacemaker must see all nodes, as it fences the others.
    No service may get a second copy, and no two primaries may meet.

    A node must be able to join without ssh. So a CIB that cannot be compared is only in the way if it shows
    a sign of danger. Otherwise an unread node is a risk, which only a person can accept."""
    status = context.status
    unread = context.unread_nodes()
    conf = context.access.world(context.nodes[0]).read(CONF)
    if isinstance(conf, Unknown) and conf.kind is not Missing.NO_FILE:
        yield Unmet(f"the nodes of the cluster are not known: {conf.why}", _FIND_CAUSE)
    yield from lost_databases(context.access, status, context.nodes, unread)
    if context.starts_pacemaker:
        yield from _startup_fencing(context)
    joining = set(status.running(PACEMAKER))
    joining.update(waiting_nodes(context.access, status))
    if context.starts_pacemaker:
        joining.update(context.nodes)
    cluster_size = len(status.nodes) + len(unread)
    if not joining:
        if unread or len(status.nodes[context.nodes[0]].members) < cluster_size:
            # Its vote may let a Pacemaker on an unread node start the services.
            is_proxmox = is_installed(context.access.world(context.nodes[0]))
            yield Join(bool(unread), tuple(unread), is_proxmox=is_proxmox)
            stored = read_cibs(context.access, status, context.nodes)
            if not isinstance(stored, Unknown):
                pacemaker = _configuration(context, right_cib(stored))
                yield from _replication_ports(context, pacemaker)
                yield from _data_at_risk(pacemaker, unread)
        return
    # A corosync that cannot even reach itself goes on listing its former members.
    if not unread and _share_one_cib(status, joining, cluster_size):
        return
    if primaries := list(second_primaries(status)):
        # Only the person who chooses the primary can say which CIB to set aside.
        yield from primaries
        return
    yield from context.second_copies()
    cibs = read_cibs(context.access, status, joining)
    if isinstance(cibs, Unknown):
        yield Unmet(cibs.why, COMPARE_CIBS)
        return
    right = right_cib(cibs)
    pacemaker = _configuration(context, right)
    yield _unchecked_before_join(context, right, pacemaker, unread)
    yield from _replication_ports(context, pacemaker)
    yield from _data_at_risk(pacemaker, unread)
    if pacemaker:
        yield from mounts_before_join(context.access, status, pacemaker)
    if unread and context.starts_pacemaker and pacemaker is None:
        names = listed(context.nodes)
        text = f"not checked: whether the cluster has a fence device for {names}, whose own CIB is empty"
        yield Unchecked(text, is_unread_node=True)
    has_start = ("systemctl", "start", PACEMAKER) in context.commands
    if pacemaker and not has_start and (pending := sorted(set(context.nodes) - joining)):
        yield from _fencing_of_pending_nodes(pacemaker, pending, is_unread=False)
    if right and pacemaker:
        yield from _new_nodes(context, right, pacemaker)
        yield from _first_start(
            context, joining, ResourceHealth(ClusterState(""), right.xml, pacemaker)
        )
    is_restart = isinstance(context.step, WhileStopped)
    yield from CibMeeting(cibs, unread, cluster_size, is_restart).concerns()


def _first_start(
    context: EventContext, joining: set[str], stored: ResourceHealth
) -> Iterator[Concern]:
    """Yields what speaks against starting Pacemaker on only some nodes, while it runs on none."""
    status, unread = context.status, context.unread_nodes()
    is_first = context.starts_pacemaker and not status.running(PACEMAKER)
    if not is_first or in_maintenance(stored.cib):
        return
    # Otherwise Pacemaker waits for the missing nodes, whose own Pacemaker may be running the addresses.
    are_all_members = len(status.nodes[context.nodes[0]].members) >= len(status.nodes) + len(unread)
    if unread and are_all_members:
        yield from addresses_before_first_start(context.access, status, stored.pacemaker, unread)
    if not joining.issuperset(status.nodes):
        yield from copies_outside(context.access, status, joining, stored)
        yield from starts_without_others(stored.pacemaker, sorted(joining))
    if pending := sorted({*status.nodes, *unread} - joining):
        yield from _fencing_of_pending_nodes(stored.pacemaker, pending, bool(unread))


def _fencing_of_pending_nodes(
    pacemaker: Pacemaker, nodes: list[str], is_unread: bool
) -> Iterator[Risk]:
    """A member without Pacemaker normally stays pending. With `node-pending-timeout`, it is fenced."""
    timeout = setting_text(pacemaker.property("node-pending-timeout"))
    if (
        timeout
        and interval(timeout, pacemaker.target)
        and pacemaker.is_fencing_enabled is not False
    ):
        text = (
            f"node-pending-timeout is set, so the cluster will fence {listed(nodes)} unless"
            " Pacemaker also starts there in time"
        )
        yield Risk(
            text, is_failover=True, harm=Harm.FENCING, subjects=tuple(nodes), needs_ssh=is_unread
        )


def _new_nodes(context: EventContext, cib: PartitionCib, pacemaker: Pacemaker) -> Iterator[Concern]:
    """Judges the nodes that the step adds to the CIB: by letting them join, or by making a complete
    cluster use a longer nodelist. A waiting edit must not keep an old member from rejoining."""
    status, node = context.status, context.nodes[0]
    text = context.model.file(node, CONF)
    conf = parse_conf(text, context.access.targets[node]) if isinstance(text, bytes) else None
    if conf is None:
        return
    new = new_nodes(conf, pacemaker)
    is_complete = cib.serving_members >= len(pacemaker.members)
    if not (is_complete and isinstance(context.step, (Reload, WhileStopped))):
        # A node that opens its firewall may be the one that has kept a new node out.
        arriving = {short_name(name) for name in (*context.nodes, *status.running(PACEMAKER))}
        ids = {status.nodes[name].nodeid for name in status.running(PACEMAKER)}
        new = {name: id_ for name, id_ in new.items() if short_name(name) in arriving or id_ in ids}
    if in_maintenance(cib.xml):
        yield from without_fence_device(new, pacemaker, deadline="before you end maintenance mode")
    elif not (status.running(PACEMAKER) or context.unread_nodes()):
        yield from without_fence_device(
            new, pacemaker, deadline="as soon as the cluster is running"
        )
    else:
        yield from without_fence_device(new, pacemaker)


def _configuration(context: EventContext, cib: PartitionCib | None) -> Pacemaker | None:
    return cib.configuration(context.access) if cib and cib.resources else None


def _replication_ports(context: EventContext, pacemaker: Pacemaker | None) -> Iterator[Concern]:
    return closed_replication_ports(context.access, context.status.nodes, context.nodes, pacemaker)


def _data_at_risk(pacemaker: Pacemaker | None, unread: list[str]) -> Iterator[Risk]:
    """An unread node may have newer writes, a mount, or a constraint that promotes the other copy."""
    holders = [item for item in pacemaker.services if holds_data(item)] if pacemaker else []
    if holders and unread:
        text = (
            f"hadoctor has not checked {listed(unread)}, so rejoining may lose writes to"
            f" {listed(sorted(item.id for item in holders))}"
        )
        yield Risk(
            text,
            needs_person=True,
            harm=Harm.WRITES,
            subjects=tuple(sorted(item.id for item in holders)),
            needs_ssh=True,
        )


def _unchecked_before_join(
    context: EventContext, cib: PartitionCib | None, pacemaker: Pacemaker | None, unread: list[str]
) -> Join:
    if pacemaker is None or not pacemaker.services:
        is_in_service = cib is not None and cib.serving_members > 0
        return Join(has_services=bool(unread) and not is_in_service, unread_nodes=tuple(unread))
    unsearched: set[str] = set()
    for name, node in context.status.nodes.items():
        unsearched |= unsearched_services(
            context.access.world(name), pacemaker, own_partition(node)
        )
    unseen = single_services(pacemaker) if unread else unsearched
    # The end of maintenance mode probes again.
    waiting = () if context.in_maintenance else waiting_services(context.status, context.restarting)
    return Join(
        has_services=True,
        unread_nodes=tuple(unread),
        unsearched_services=tuple(sorted(unsearched)),
        unchecked_starts=tuple(sorted(unseen.intersection(waiting))),
    )


def _share_one_cib(status: ClusterStatus, joining: set[str], cluster_size: int) -> bool:
    first = min(joining)
    together = status.partition(first).intersection(status.running(PACEMAKER))
    return joining <= together and len(status.nodes[first].members) >= cluster_size


def _startup_fencing(context: EventContext) -> Iterator[Unmet]:
    status = context.status
    step = context.step
    if isinstance(step, Run):
        if step.awaited_members < len(context.all_nodes()):
            yield Unmet(
                "Pacemaker would not wait for all nodes, and could fence them",
                (*WITH_SSH, "Start corosync on all nodes first."),
            )
        return
    assert isinstance(step, (Start, WhileStopped))
    members = {name for name, node in context.model.nodes.items() if COROSYNC in node.daemons}
    if COROSYNC in step.units:
        members.update(step.nodes)
    # A rollout names all nodes, except a local one, whose Pacemaker waits for the others.
    missing = sorted({*status.nodes, *status.lost} - members)
    stay = set(status.running(PACEMAKER)).difference(step.nodes)
    if missing and not any(status.nodes[name].quorate for name in stay):
        why = f"Pacemaker would fence {listed(missing)}, where corosync is not running"
        yield Unmet(why, (f"First run this on {listed(missing)}:", _FIX))


def _quorum_gain(context: EventContext) -> Iterator[Concern]:
    """A partition that gains quorum starts the services, and fences the nodes that it does not see."""
    status = context.status
    model = context.model
    node = context.nodes[0]
    if status.nodes[node].quorate:
        return
    yield from context.second_copies()
    is_recounted = isinstance(context.step, (Reload, Execute)) and model.nodes[node].quorate
    if is_recounted:
        unread = context.unread_nodes()
        is_complete = model.nodes[node].members >= len(status.nodes) + len(unread)
        outside = sorted({*status.running(PACEMAKER), *unread} - model.partitions[node])
        if outside and not is_complete:
            why = f"{node} could get quorum while {listed(outside)} may run services"
            connect = (
                instruction(
                    "First connect the nodes",
                    or_from_a_workstation(sh("hadoctor diagnose --all --fix")),
                ),
            )
            yield Unmet(why, connect, needs_ssh=bool(unread))
    elif not any(other.quorate for other in status.nodes.values()):
        yield from _fencing_of_healthy_nodes(context)
        yield from _possible_fencing(context)
        if ClusterEvent.JOIN not in (step_events(context.step) or ()):
            # A node that is fenced first keeps no copy of a service.
            unread = context.unread_nodes()
            spared = sorted(set(unread) - _to_be_fenced(context, node, unread))
            yield from copies_after_quorum(context.access, status, node, spared)


def _possible_fencing(context: EventContext) -> Iterator[Risk]:
    doubtful = _nodes_that_may_stay_out(context)
    exposed: set[str] = set()
    for name in context.status.running(PACEMAKER):
        # After a restart, Pacemaker waits for all nodes.
        if name not in context.restarting:
            exposed |= _to_be_fenced(context, name, doubtful - {name})
    if exposed:
        danger = f"if {either(sorted(exposed))} stays cut off, it will be fenced when the others get quorum"
        text = f"{danger}; if no node has quorum, first stop Pacemaker on all nodes"
        # A quorum device is meant to let one node go on alone.
        sentence = "" if ClusterEvent.JOIN in (step_events(context.step) or ()) else danger
        yield Risk(
            text,
            is_failover=True,
            harm=Harm.FENCING,
            subjects=tuple(sorted(exposed)),
            needs_ssh=bool(context.unread_nodes()),
            needs_person=True,
            sentence=sentence,
        )
    elif _may_give_quorum_to_unread_nodes(context):
        unread = tuple(context.unread_nodes())
        text = (
            f"if Pacemaker waits for quorum on {either(unread)}, it may now get it,"
            " and fence the nodes that are still missing"
        )
        yield Risk(text, is_failover=True, harm=Harm.FENCING, subjects=unread, needs_ssh=True)


def _may_give_quorum_to_unread_nodes(context: EventContext) -> bool:
    """Returns whether this node's vote could let one unread node fence another."""
    status = context.status
    step = context.step
    still_running = set(status.running(PACEMAKER)) - set(context.restarting)
    if still_running or len(context.unread_nodes()) < 2:
        return False
    is_start = isinstance(step, Start) or context.starts_pacemaker
    if not (is_start or status.running(COROSYNC)):
        return False
    cibs = read_cibs(context.access, status, context.nodes)
    if isinstance(cibs, Unknown):
        return True
    configurations = (cib.configuration(context.access) for cib in cibs if cib.resources)
    return any(item is None or item.is_fencing_enabled is not False for item in configurations)


def _nodes_that_may_stay_out(context: EventContext) -> set[str]:
    """Returns the nodes without which a quorum may form.

    A step can only connect its own nodes. If the others are apart from each other, or were not read, a
    further fault may keep one out. A quorum device can also replace all of them."""
    status = context.status
    sides = {frozenset([name]) for name in context.unread_nodes()}
    for name in status.running(COROSYNC):
        side = status.partition(name) | {name}
        if side.isdisjoint(context.nodes):
            sides.add(side)
    if len(sides) > 1 or context.model.has_device(context.nodes[0]):
        return set().union(*sides)
    return set()


def _fencing_of_healthy_nodes(context: EventContext) -> Iterator[Unmet]:
    """Objects if a majority forms while another node, which answers, is still stopped or shut out."""
    status = context.status
    stopped = status.nodes.keys() - status.running(COROSYNC)
    absent = (stopped | context.firewalled).difference(context.nodes)
    for name in sorted(set(status.running(PACEMAKER)) - absent):
        exposed = absent | _expected_without_pacemaker(context, name)
        fenced = _to_be_fenced(context, name, exposed)
        if fenced and context.model.may_have_quorum(name, status.nodes.keys() - absent):
            way_forward = (
                instruction(
                    f"Run this on {listed(status.running(PACEMAKER))}, and then repair again."
                    " hadoctor will start Pacemaker when all nodes are members",
                    sh("systemctl stop pacemaker"),
                ),
            )
            yield Unmet(f"with quorum, {name} would fence {listed(sorted(fenced))}", way_forward)
            return


def _to_be_fenced(context: EventContext, node: str, candidates: Collection[str]) -> set[str]:
    """Returns the candidates that the Pacemaker on `node` may fence as soon as it has quorum."""
    polled = context.status.nodes[node].pacemaker
    if not isinstance(polled, PacemakerStatus):
        return set(candidates)
    states = polled.cluster.nodes
    if not fences_with_quorum(polled.cluster):
        return set()
    # An unclean node may be any candidate that Pacemaker does not know by its name.
    clean = {short_name(state.name) for state in states if not state.unclean}
    return {name for name in candidates if short_name(name) not in clean}


def _expected_without_pacemaker(context: EventContext, node: str) -> set[str]:
    """Returns the nodes that would join without the Pacemaker that `node` still expects there."""
    status = context.status
    idle = set(status.running(COROSYNC)) - set(status.running(PACEMAKER))
    if context.starts_pacemaker:
        idle -= set(context.nodes)
    if not idle:
        return set()
    cib = live_cib(context.access.world(node))
    polled = status.nodes[node].pacemaker
    if not (isinstance(cib, bytes) and isinstance(polled, PacemakerStatus)):
        return idle
    unames = {name: polled.cluster.name_of(status.nodes[name].nodeid) or name for name in idle}
    return {name for name in idle if unames[name] in expected_members(cib)}


def _end_of_maintenance(context: EventContext) -> Iterator[Unmet]:
    """The cluster must know where each resource runs. It cannot probe a node that is not a member."""
    access = context.access
    status = context.status
    state = resource_health(access, status)
    if not isinstance(state, ResourceHealth):
        if status.running(PACEMAKER):
            yield Unmet(state.why if state else PACEMAKER_SILENT, _FIND_CAUSE)
        return
    for loss in second_copies(state.cluster):
        way_forward = (
            instruction(
                "That record may be out of date. Have the cluster probe again",
                sh("crm_resource --refresh --force --resource={}", loss.subject),
            ),
            "If it is still running twice, stop one instance manually, and probe again.",
        )
        yield Unmet(loss.text, way_forward, resources=(loss.subject,))
    if all(item.managed for item in state.cluster.resources) and not state.cluster.maintenance:
        return
    yield from _services_on_absent_nodes(context, state)


def _services_on_absent_nodes(context: EventContext, state: ResourceHealth) -> Iterator[Unmet]:
    """Objects if a node outside the cluster runs a service, or may run one that would now start."""
    access = context.access
    status = context.status
    asked = {name_on_joining(status, name, state): name for name in status.nodes}
    services = {item.id for item in state.pacemaker.services if not item.clone}
    to_start = sorted(
        item.id
        for item in state.cluster.resources
        if item.id in services
        and not (item.nodes or item.disabled or item.target_role == "Stopped")
    )
    for node in state.cluster.nodes:
        if node.online or node.type != "member":
            continue
        first = (f"First let {node.name} join, so that the cluster can probe it. There:", _FIX)
        if name := asked.get(node.name):
            if PACEMAKER in context.model.nodes[name].daemons - status.nodes[name].running:
                continue  # An earlier step starts Pacemaker there.
            strays = find_strays(
                access.world(name), node.name, state, OwnPartition(), restarts=True
            )
            if running := sorted(services.intersection(strays)):
                yield Unmet(f"{listed(running)} is running on {name}, outside the cluster", first)
        elif to_start:
            why = f"{listed(to_start)} would start, but may still be running on {node.name}"
            off = f"If {node.name} is powered off, that reason does not apply."
            risk = f"{why}. Only answer yes if you know that it is not"
            yield Unmet(
                why,
                (*first, off),
                needs_ssh=True,
                risk=risk,
                harm=Harm.SECOND_INSTANCE,
                subjects=tuple(to_start),
            )


def _stop(context: EventContext) -> Iterator[Unmet]:
    """Nothing may be left behind that needs the daemons. The simulation judges quorum and the handover."""
    access = context.access
    status = context.status
    step = context.step
    if isinstance(step, Run):
        step = WhileStopped(context.nodes, step.do[-1:])
    assert isinstance(step, WhileStopped)
    objections: list[str] = []
    if COROSYNC in step.units:
        objections += proxmox_stop_objections(access, status, step.nodes)
    if objections:
        about_ha = list(proxmox_objections(access, status))
        yield from _each(about_ha, _manually_with_ha_paused())
        objections = [why for why in objections if why not in about_ha]
    objections += stop_objections(status, step, maintenance=context.in_maintenance)
    plan = instruction("", sh("hadoctor plan --stop {}", step.nodes[0]))
    is_silent = status.running(PACEMAKER) and status.pacemaker(step.nodes) is None
    if is_silent and PACEMAKER in step.units:
        yield from _each(
            objections, (*_RESTART_IF_ALL_ARE_SILENT, "Otherwise, where it works:", plan)
        )
    else:
        yield from _each(objections, ("See what the stop needs:", plan))


def _cib_change(context: EventContext) -> Iterator[Unmet]:
    """Pacemaker must answer, so that the scheduler can predict the effect."""
    status = context.status
    is_started_first = any(
        PACEMAKER in node.daemons - status.nodes[name].running
        for name, node in context.model.nodes.items()
    )
    if status.pacemaker() is None and not is_started_first:
        yield Unmet(PACEMAKER_SILENT, _FIND_CAUSE)


def _time_source(context: EventContext) -> Iterator[Unmet | Risk]:
    """The clock must not jump under corosync. A daemon that never had a source may still step it, and only
    chronyd can be told not to."""
    (node,) = context.nodes
    step = context.step
    if COROSYNC not in context.status.nodes[node].running:
        return
    world = context.access.world(node)
    if isinstance(step, Run) and step.do[0] == "systemctl":
        is_chrony = step.do[-1].removesuffix(".service") in CHRONY_UNITS
        can_forbid = is_chrony and not steps_at_start(world)
    else:
        daemons = running_programs(world, PROCESSES)
        if isinstance(daemons, Unknown):
            yield Unmet(f"the NTP service on {node} is not known: {daemons.why}", _FIND_CAUSE)
            return
        if not daemons:
            return
        can_forbid = list(daemons) == ["chronyd"]
    if not (can_forbid and NO_STEP.do in context.commands):
        yield Risk(
            f"if the clock of {node} is wrong, it may jump while the cluster runs", subjects=(node,)
        )


def _each(objections: Iterable[str], way_forward: tuple[str, ...]) -> Iterator[Unmet]:
    return (Unmet(why, way_forward) for why in objections)


PRECONDITIONS: Mapping[ClusterEvent, Callable[[EventContext], Iterable[Concern]]] = {
    ClusterEvent.RELOAD: _reload,
    ClusterEvent.JOIN: _join,
    ClusterEvent.QUORUM_GAIN: _quorum_gain,
    ClusterEvent.END_OF_MAINTENANCE: _end_of_maintenance,
    ClusterEvent.STOP: _stop,
    ClusterEvent.CIB_CHANGE: _cib_change,
    ClusterEvent.TIME_SOURCE: _time_source,
}
