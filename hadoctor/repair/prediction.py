"""Simulates the steps of a change without making it, and predicts what the cluster would lose."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from functools import cached_property
from itertools import pairwise
from typing import NamedTuple

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeText
from hadoctor.collect.probe.configuration import read_corosync_conf
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.facts import Unknown
from hadoctor.facts.node.replication import score_attribute, why_not_rejoining
from hadoctor.model.address import parse
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.phrase import listed
from hadoctor.repair.health import (
    VETO,
    ClusterHealth,
    LiveLoss,
    LossKind,
    ResourceHealth,
    describe_losses,
    losses,
    resource_health,
    resource_losses,
)
from hadoctor.repair.quorum_model import QuorumModel
from hadoctor.repair.rollout.actions import (
    COROSYNC,
    PACEMAKER,
    Execute,
    InMaintenance,
    Install,
    OnStandby,
    PeerCopy,
    Reload,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.rollout.file_source import file_version, find_source
from hadoctor.repair.rollout.store import backup_of
from hadoctor.repair.rollout.tasks import Task
from hadoctor.repair.status import ClusterStatus, NodeAccess
from hadoctor.repair.step import Argv, Disruption
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.moves import active_nodes
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler, SchedulerError

_ATTRIBUTE_AGENTS = {
    "ocf:pacemaker:ping": ("name", "pingd"),
    "ocf:heartbeat:ethmonitor": ("name", "ethmonitor-{interface}"),
    "ocf:pacemaker:attribute": ("name", "opa-{id}"),
}
"""Agents that set a transient attribute when they start: the parameter with its name, and the default."""
_AGENT_FAILING_PROBE = "ocf:pacemaker:attribute"
"""An agent whose probe fails instead of setting its attribute again."""
_SCORES_IN_PROBE = ("drbd", "galera", "mysql", "pgsql", "redis", "SAPHana", "Stateful")
"""Name prefixes of the agents that are known to set their promotion score in a probe."""
_LOSSES_OF_ANY_STANDBY = (LossKind.PAUSE, LossKind.INSTANCE, LossKind.REPLICA)
"""The losses that every standby causes, so the plan does not list them."""


class Prediction(NamedTuple):
    lines: tuple[str, ...] = ()  # what will happen, for the user to read
    losses: frozenset[LiveLoss] = frozenset()
    """The losses at any time during the change."""
    lasting_losses: tuple[LiveLoss, ...] = ()
    """The losses that remain at its end."""
    objections: tuple[str, ...] = ()
    applies: bool = True
    """Whether the rollout's requirements hold. If not, another rollout of the procedure may apply."""
    isolated_nodes: frozenset[str] = frozenset()
    """The nodes that start corosync, but do not join the others."""
    joining: frozenset[str] = frozenset()
    """The nodes that gain members."""

    @property
    def interrupts(self) -> bool:
        return any(loss.kind not in (LossKind.LINK, LossKind.FENCING) for loss in self.losses)

    @property
    def disruption(self) -> Disruption:
        return Disruption.FAILOVER if self.interrupts else Disruption.NONE


class Simulation:
    """Simulates tasks with the scheduler. Its methods raise SchedulerError or SyntaxError if the scheduler
    cannot answer. `undoing` is the ID of the run that the tasks undo."""

    def __init__(
        self, access: NodeAccess, polled: ClusterStatus, scheduler: Scheduler, undoing: str = ""
    ) -> None:
        self._access, self._status, self._scheduler = access, polled, scheduler
        self._undoing = undoing
        self.membership = QuorumModel(access, polled)
        answer = polled.pacemaker()
        self._main_partition = polled.partition(answer[0]) | {answer[0]} if answer else frozenset()
        self._resources_stay = bool(answer and answer[1].cluster.maintenance)
        """Whether resources stay where they are when Pacemaker stops."""
        self._latest: ResourceHealth | None = None  # the simulated state
        self._lines: list[str] = []
        self._losses: set[LiveLoss] = set()
        self._objections: list[str] = []
        self._isolated: set[str] = set()

    def result(self) -> Prediction:
        old, nodes = self.membership.before, self.membership.nodes
        # `_state` sets `_baseline` together with `_latest`; both are missing if no resource was simulated.
        lasting = list(
            losses(
                ClusterHealth(old, self._latest and self._baseline),
                ClusterHealth(nodes, self._latest),
            )
        )
        unshown = describe_losses(loss for loss in lasting if loss not in self._losses)
        return Prediction(
            tuple(dict.fromkeys((*self._lines, *(f"afterwards: {text}" for text in unshown)))),
            frozenset({*self._losses, *lasting}),
            tuple(lasting),
            tuple(dict.fromkeys(self._objections)),
            isolated_nodes=frozenset(self._isolated),
            joining=frozenset(
                name for name, node in nodes.items() if node.members > old[name].members
            ),
        )

    def tasks(self, tasks: Iterable[Task]) -> None:
        for number, action, inner in tasks:
            if isinstance(action, Install):
                self._install(number, action)
            elif isinstance(action, Execute):
                for node in action.nodes:
                    self.command(node, action.undo if self._undoing else action.do)
            elif isinstance(action, Reload):
                self._objections += self.membership.reload(action.node)
            elif isinstance(action, Start):
                self._start(action)
            elif isinstance(action, WhileStopped):
                self._restart(action, inner)
            elif isinstance(action, OnStandby):
                self._leave((action.node,))
                self.tasks(inner)
                self._end_standby((action.node,))
            elif isinstance(action, InMaintenance):
                self._lines.append(
                    "in maintenance mode, services keep running, but nothing monitors or recovers them"
                )
                earlier, self._resources_stay = self._resources_stay, True
                self.tasks(inner)
                self._resources_stay = earlier

    def command(self, node: str, words: Argv) -> None:
        """Simulates one command. Those that are not named here change nothing in a running cluster."""
        options = dict(pairwise(words))
        sets_attribute = options.get("--lifetime") == "reboot" and "--update" in options
        if words[:2] == ("corosync-quorumtool", "-e"):
            self.membership.set_expected_votes(node, int(words[2]))
        elif words[:1] == ("ip",) and self._undoing:
            self.membership.cut_links(node, self._links_of(node, words))
        elif words[:2] == ("cibadmin", "--patch") and (state := self._state(managed=False)):
            cib = cib_xml.patched(state.cib, words[-1])
            model = pacemaker_of(NodeText("cib.xml", cib), self._access.targets[node])
            self._advance("", state._replace(cib=cib, pacemaker=model or state.pacemaker))
        elif sets_attribute and (state := self._state(managed=False)):
            named = (options[option] for option in ("--node", "--name", "--update"))
            self._advance("", state._replace(cib=cib_xml.with_attribute(state.cib, *named)))

    def join(self, node: str) -> None:
        """Simulates that a node on which Pacemaker already runs joins the main partition."""
        state = (
            self._state() if node not in self._main_partition and not self._resources_stay else None
        )
        name = state and state.cluster.name_of(self._status.nodes[node].nodeid)
        if state and name:
            self._advance(f"once {node} has joined", state, "--node-up", name)

    def end_maintenance(self) -> None:
        if self._live_state and (state := self._state()):
            self._record_losses("when maintenance mode ends", self._live_state, state)

    @cached_property
    def _live_state(self) -> ResourceHealth | None:
        state = resource_health(self._access, self._status)
        if isinstance(state, Unknown):
            raise SchedulerError(state.why)
        return state

    def _state(self, *, managed: bool = True) -> ResourceHealth | None:
        """Returns the latest simulated state. The first one is the state that the cluster would reach without
        any change. With `managed`, maintenance mode counts as ended, since it only postpones the damage."""
        if self._latest is None and self._live_state:
            cib = self._live_state.cib
            cib = cib_xml.without_maintenance(cib) if managed else cib
            self._latest = self._baseline = self._settle(self._live_state._replace(cib=cib))
        return self._latest

    def _settle(self, state: ResourceHealth, *event: str) -> ResourceHealth:
        transition = settle(self._scheduler, state.cib, *event)
        self._objections += (f"the scheduler would fence '{n}'" for n in sorted(transition.fenced))
        # The scheduler's output does not have the cluster's options.
        cluster = transition.state._replace(maintenance=cib_xml.in_maintenance(state.cib))
        return state._replace(cluster=cluster, cib=transition.cib)

    def _advance(self, when: str, changed: ResourceHealth, *event: str) -> None:
        before, self._latest = self._state(), self._settle(changed, *event)
        assert before is not None
        self._record_losses(when, before, self._latest)
        old, new = (
            active_nodes(state.cluster, before.pacemaker) for state in (before, self._latest)
        )
        for (id_, node), why in before.unfit_replicas.items():
            if id_ in old.keys() & new and node in {*new[id_].promoted} - {*old[id_].promoted}:
                self._objections.append(f"{id_} may lose data if promoted on {node}: {why}")

    def _record_losses(self, when: str, before: ResourceHealth, after: ResourceHealth) -> None:
        new_losses = [
            loss
            for loss in resource_losses(before, after)
            if not when or loss.kind not in _LOSSES_OF_ANY_STANDBY
        ]
        self._losses.update(new_losses)
        self._lines += (f"{when}: {text}" if when else text for text in describe_losses(new_losses))

    def _unames(self, nodes: Iterable[str]) -> list[str]:
        """Returns Pacemaker's names for those of the nodes that take part in running the resources."""
        active = self._main_partition.intersection(self._status.running(PACEMAKER), nodes)
        return [self._status.uname(node) for node in sorted(active)]

    def _leave(self, nodes: tuple[str, ...]) -> None:
        """Simulates a stop of nodes: they lose their resources as on standby."""
        names = self._unames(nodes)
        if names and not self._resources_stay:
            self.standby(
                names, listed(nodes), everywhere=names == self._unames(self._main_partition)
            )

    def standby(self, names: list[str], label: str, *, everywhere: bool = False) -> None:
        """Simulates a standby of the nodes with these Pacemaker names. `everywhere`: they are all nodes."""
        if state := self._state():
            cib = state.cib
            for name in names:
                cib = cib_xml.with_standby(cib, name)
            self._advance(f"without {label}", state._replace(cib=cib))
            if not everywhere:
                self._switch_over(state, names)

    def _switch_over(self, before: ResourceHealth, names: list[str]) -> None:
        assert self._latest is not None
        places = active_nodes(self._latest.cluster, before.pacemaker)
        for resource, old_place in active_nodes(before.cluster, before.pacemaker).items():
            for name in set(old_place.promoted).intersection(names):
                if resource not in places or not places[resource].promoted:
                    unfit = before.unfit_replicas
                    reasons = (why for key, why in unfit.items() if key[0] == resource)
                    self._objections.append(
                        f"{resource} is promoted on {name}, and no replica can take over"
                        + next((f": {why}" for why in reasons), "")
                    )
                elif why := why_not_rejoining(before.pacemaker.resources[resource]):
                    text = f"{resource} does not come back on {name} automatically: {why}"
                    self._lines.append(text)
                    self._losses.add(LiveLoss(LossKind.REPLICA, resource, text))
                    score = score_attribute(resource)
                    cib = cib_xml.with_attribute(self._latest.cib, name, score, VETO)
                    self._latest = self._latest._replace(cib=cib)

    def _end_standby(self, nodes: tuple[str, ...]) -> None:
        names = self._unames(nodes)
        if names and (state := self._state()):
            cib = cib_xml.without_attributes(state.cib, names, cib_xml.STANDBY.__eq__)
            when = (
                "when maintenance mode ends"
                if self._resources_stay
                else f"with {listed(nodes)} back"
            )
            self._advance(when, state._replace(cib=cib))

    def _restart(self, action: WhileStopped, inner: tuple[Task, ...]) -> None:
        with_pacemaker = PACEMAKER in action.units
        if with_pacemaker:
            self._leave(action.nodes)
        self._objections += self.membership.stop(action.nodes, action.units)
        self.tasks(inner)
        self._start(action)
        if with_pacemaker and (state := self._state()):
            self._latest = state._replace(cib=self._after_restart(state, action.nodes))
            self._end_standby(action.nodes)

    def _start(self, action: Start | WhileStopped) -> None:
        nodes = action.nodes
        self._objections += self.membership.start(nodes, action.units)
        if COROSYNC in action.units:
            self._isolated |= {node for node in nodes if not self.membership.joined(node)}
        outside = [node for node in nodes if not self._unames([node])]
        if PACEMAKER in action.units and outside and self._main_partition:
            self._lines.append(
                f"once {listed(outside)} has joined, resources may start or move there"
            )

    def _after_restart(self, state: ResourceHealth, nodes: tuple[str, ...]) -> bytes:
        """Returns the CIB without the parts of its status that Pacemaker only has in memory."""
        names, kept = self._unames(nodes), {*self._restored_attributes(state, self._unames(nodes))}
        cib = cib_xml.without_attributes(state.cib, names, lambda name: name not in kept)
        for node in set(self._status.running(PACEMAKER)).intersection(nodes) - self._main_partition:
            other = live_cib(self._access.world(node))
            newer = isinstance(other, bytes) and cib_xml.version(other) > cib_xml.version(cib)
            if newer and state.pacemaker.primitives:
                self._objections.append(
                    f"the CIB on {node} has a higher version, and would replace that of the cluster"
                )
        return cib_xml.without_tickets(cib) if names == self._unames(self._main_partition) else cib

    def _restored_attributes(self, state: ResourceHealth, names: Collection[str]) -> Iterator[str]:
        """Yields the transient attributes that agents set again at a start, or in a maintenance probe."""
        places = active_nodes(state.cluster, state.pacemaker)
        for resource in state.pacemaker.primitives:
            agent = resource.agent
            if agent is None:
                continue
            if not self._resources_stay or agent.type.startswith(_SCORES_IN_PROBE):
                yield score_attribute(resource.id)
            if agent.original_name in _ATTRIBUTE_AGENTS:
                parameter, default = _ATTRIBUTE_AGENTS[agent.original_name]
                interface = setting_text(resource.param("interface"))
                yield setting_text(resource.param(parameter)) or default.format(
                    id=resource.id, interface=interface
                )
            active = resource.id in places and {*places[resource.id].nodes} & {*names}
            if self._resources_stay and active and is_agent(resource, _AGENT_FAILING_PROBE):
                self._objections.append(
                    f"{resource.id} would fail, as a restart of Pacemaker clears its node attribute"
                )

    def _install(self, number: int, action: Install) -> None:
        content, path = action.content, action.path
        for node in action.nodes:
            new: object = content
            if isinstance(content, TextEdit):
                new = content.before if self._undoing else content.after
            elif self._undoing:
                new = file_version(self._access.world(node), path, backup_of(self._undoing, number))
            elif isinstance(content, PeerCopy):
                origin = find_source(action, content.sources, self._access, self._status) or node
                new = file_version(self._access.world(origin), path)
            self.membership.files[node, path] = new

    def _links_of(self, node: str, words: Argv) -> set[int]:
        """Returns the links that an `ip` command names by an address, or else by their interface."""
        world = self._access.world(node)
        conf, interfaces = read_corosync_conf(world), own_interfaces(world)
        if isinstance(conf, Unknown) or isinstance(interfaces, Unknown):
            return set()
        named = {parse(word.partition("/")[0]) for word in words}
        ends = [
            (link, parse(addr.text)) for peer in conf.nodes for link, addr in peer.addresses.items()
        ]
        local = ((link, interfaces.find_address(address)) for link, address in ends)
        by_interface = {link for link, ip in local if ip and ip.interface in words}
        return {link for link, address in ends if address in named} or by_interface
