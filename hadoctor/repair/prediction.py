"""Follows the cluster through the steps of a change, without making it. `membership` predicts corosync,
and Pacemaker's scheduler the resources, with the status as it will be by then."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from functools import cached_property
from itertools import pairwise
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.inputs.snapshot import Text, pacemaker_of
from hadoctor.model.address import parse
from hadoctor.model.pacemaker.agent_info import is_agent, plain
from hadoctor.phrase import listed
from hadoctor.probe.configuration import corosync
from hadoctor.probe.pacemaker import live_cib
from hadoctor.probe.replication import stays_down
from hadoctor.probe.routes import own_interfaces
from hadoctor.repair import cib_status
from hadoctor.repair.health import (
    VETO,
    Health,
    Loss,
    LossKind,
    Resources,
    described,
    losses,
    resource_losses,
    resources,
    score_attribute,
)
from hadoctor.repair.membership import Membership, file_version, source
from hadoctor.repair.rollout.actions import (
    COROSYNC,
    PACEMAKER,
    Copied,
    Edited,
    Execute,
    InMaintenance,
    Install,
    OnStandby,
    Reload,
    Start,
    Task,
    WhileStopped,
)
from hadoctor.repair.rollout.store import saved
from hadoctor.repair.status import ClusterStatus, NodeAccess
from hadoctor.repair.step import Argv, Disruption
from hadoctor.scheduler.moves import placed
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler, SchedulerError

_SETTERS = {
    "ocf:pacemaker:ping": ("name", "pingd"),
    "ocf:heartbeat:ethmonitor": ("name", "ethmonitor-{interface}"),
    "ocf:pacemaker:attribute": ("name", "opa-{id}"),
}
"""Agents that set a transient attribute when they start: the parameter with its name, and the default."""
_FAILS_PROBE = "ocf:pacemaker:attribute"
"""It does not set its attribute again in a probe, but fails."""
_SCORES_IN_PROBE = ("drbd", "galera", "mysql", "pgsql", "redis", "SAPHana", "Stateful")
"""The beginnings of the names of agents that are known to set their promotion score in a probe."""
_TEMPORARY = (LossKind.PAUSE, LossKind.INSTANCE, LossKind.REPLICA)
"""Every standby causes these, so the plan does not list them."""


class Prediction(NamedTuple):
    lines: tuple[str, ...] = ()
    """Every move, stop and outage, for people."""
    losses: frozenset[Loss] = frozenset()
    """Those at any time during the change."""
    lasting: tuple[Loss, ...] = ()
    """Those at its end."""
    objections: tuple[str, ...] = ()
    applies: bool = True
    """If not, another rollout of the procedure may."""
    alone: frozenset[str] = frozenset()
    """The nodes that start corosync, but do not join the others."""
    joining: frozenset[str] = frozenset()
    """The nodes that gain members."""

    @property
    def interrupts(self) -> bool:
        """Whether a service moves or stops."""
        return any(loss.kind not in (LossKind.LINK, LossKind.FENCING) for loss in self.losses)

    @property
    def disruption(self) -> Disruption:
        """Returns the least that the user must allow for these losses."""
        return Disruption.FAILOVER if self.interrupts else Disruption.NONE


class Simulation:
    """Its methods raise SchedulerError or SyntaxError if the scheduler cannot answer. `undoing`: the ID
    of the run whose tasks are taken backwards."""

    def __init__(
        self, access: NodeAccess, status: ClusterStatus, scheduler: Scheduler, undoing: str = ""
    ) -> None:
        self._access, self._status, self._scheduler = access, status, scheduler
        self._undoing = undoing
        self.membership = Membership(access, status)
        answer = status.pacemaker()
        self._main = status.partition(answer[0]) | {answer[0]} if answer else frozenset()
        self.frozen = bool(answer and answer[1].cluster.maintenance)
        """Whether resources stay where they are when Pacemaker stops."""
        self._now: Resources | None = None
        self._lines: list[str] = []
        self._losses: set[Loss] = set()
        self._objections: list[str] = []
        self._alone: set[str] = set()

    def result(self) -> Prediction:
        old, nodes = self.membership.before, self.membership.nodes
        lasting = list(losses(Health(old, self._now and self._baseline), Health(nodes, self._now)))
        unshown = described(loss for loss in lasting if loss not in self._losses)
        return Prediction(
            tuple(dict.fromkeys((*self._lines, *(f"afterwards: {text}" for text in unshown)))),
            frozenset({*self._losses, *lasting}),
            tuple(lasting),
            tuple(dict.fromkeys(self._objections)),
            alone=frozenset(self._alone),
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
                self._return((action.node,))
            elif isinstance(action, InMaintenance):
                self._lines.append(
                    "in maintenance mode, services keep running, but nothing monitors or recovers them"
                )
                earlier, self.frozen = self.frozen, True
                self.tasks(inner)
                self.frozen = earlier

    def command(self, node: str, words: Argv) -> None:
        """Follows one command. Those that are not named here change nothing in a running cluster."""
        options = dict(pairwise(words))
        sets_attribute = options.get("--lifetime") == "reboot" and "--update" in options
        if words[:2] == ("corosync-quorumtool", "-e"):
            self.membership.expect(node, int(words[2]))
        elif words[:1] == ("ip",) and self._undoing:
            self.membership.cut(node, self._links_of(node, words))
        elif words[:2] == ("cibadmin", "--patch") and (state := self._state(managed=False)):
            cib = cib_status.patched(state.cib, words[-1])
            model = pacemaker_of(Text("cib.xml", cib), self._access.targets[node])
            self._step("", state._replace(cib=cib, pacemaker=model or state.pacemaker))
        elif sets_attribute and (state := self._state(managed=False)):
            named = (options[option] for option in ("--node", "--name", "--update"))
            self._step("", state._replace(cib=cib_status.with_attribute(state.cib, *named)))

    def join(self, node: str) -> None:
        """Follows a node on which Pacemaker already runs into the main partition."""
        state = self._state() if node not in self._main and not self.frozen else None
        name = state and state.cluster.name_of(self._status.nodes[node].nodeid)
        if state and name:
            self._step(f"once {node} has joined", state, "--node-up", name)

    def end_maintenance(self) -> None:
        """Follows what the cluster does at once when it manages its resources again."""
        if self._actual and (state := self._state()):
            self._note("when maintenance mode ends", self._actual, state)

    @cached_property
    def _actual(self) -> Resources | None:
        state = resources(self._access, self._status)
        if isinstance(state, Unknown):
            raise SchedulerError(state.why)
        for resource, node in state.unfit if state else ():
            assert state is not None
            cib = cib_status.with_attribute(state.cib, node, score_attribute(resource), VETO)
            state = state._replace(cib=cib)
        return state

    def _state(self, *, managed: bool = True) -> Resources | None:
        """Returns the latest state. The first one is where the cluster comes to rest by itself.
        `managed`: as if maintenance mode had ended, since that only postpones the damage."""
        if self._now is None and self._actual:
            cib = self._actual.cib
            cib = cib_status.without_maintenance(cib) if managed else cib
            self._now = self._baseline = self._settled(self._actual._replace(cib=cib))
        return self._now

    def _settled(self, state: Resources, *event: str) -> Resources:
        transition = settle(self._scheduler, state.cib, *event)
        self._objections += (f"the scheduler would fence '{n}'" for n in sorted(transition.fenced))
        # The scheduler's output does not have the cluster's options.
        cluster = transition.state._replace(maintenance=cib_status.in_maintenance(state.cib))
        return state._replace(cluster=cluster, cib=transition.cib)

    def _step(self, when: str, changed: Resources, *event: str) -> None:
        before, self._now = self._state(), self._settled(changed, *event)
        assert before is not None
        self._note(when, before, self._now)

    def _note(self, when: str, before: Resources, after: Resources) -> None:
        news = [
            loss
            for loss in resource_losses(before, after)
            if not when or loss.kind not in _TEMPORARY
        ]
        self._losses.update(news)
        self._lines += (f"{when}: {text}" if when else text for text in described(news))

    def _unames(self, nodes: Iterable[str]) -> list[str]:
        """Returns Pacemaker's names for those of the nodes that take part in running the resources."""
        active = self._main.intersection(self._status.running(PACEMAKER), nodes)
        return [self._status.uname(node) for node in sorted(active)]

    def _leave(self, nodes: tuple[str, ...]) -> None:
        """A node that stops loses its resources like one on standby."""
        names = self._unames(nodes)
        if names and not self.frozen:
            self.standby(names, listed(nodes), everywhere=names == self._unames(self._main))

    def standby(self, names: list[str], label: str, *, everywhere: bool = False) -> None:
        """Follows the resources away from the nodes with these names in Pacemaker."""
        if state := self._state():
            cib = state.cib
            for name in names:
                cib = cib_status.with_standby(cib, name)
            self._step(f"without {label}", state._replace(cib=cib))
            if not everywhere:
                self._switch_over(state, names)

    def _switch_over(self, before: Resources, names: list[str]) -> None:
        assert self._now is not None
        places = placed(self._now.cluster, before.pacemaker)
        for resource, was in placed(before.cluster, before.pacemaker).items():
            for name in set(was.promoted).intersection(names):
                if resource not in places or not places[resource].promoted:
                    whys = (why for key, why in before.unfit.items() if key[0] == resource)
                    self._objections.append(
                        f"{resource} is promoted on {name}, and no replica can take over"
                        + next((f": {why}" for why in whys), "")
                    )
                elif why := stays_down(before.pacemaker.resources[resource]):
                    text = f"{resource} does not come back on {name} automatically: {why}"
                    self._lines.append(text)
                    self._losses.add(Loss(LossKind.REPLICA, resource, text))
                    score = score_attribute(resource)
                    cib = cib_status.with_attribute(self._now.cib, name, score, VETO)
                    self._now = self._now._replace(cib=cib)

    def _return(self, nodes: tuple[str, ...]) -> None:
        names = self._unames(nodes)
        if names and (state := self._state()):
            cib = cib_status.without_attributes(state.cib, names, cib_status.STANDBY.__eq__)
            when = "when maintenance mode ends" if self.frozen else f"with {listed(nodes)} back"
            self._step(when, state._replace(cib=cib))

    def _restart(self, action: WhileStopped, inner: tuple[Task, ...]) -> None:
        with_pacemaker = PACEMAKER in action.units
        if with_pacemaker:
            self._leave(action.nodes)
        self._objections += self.membership.stop(action.nodes, action.units)
        self.tasks(inner)
        self._start(action)
        if with_pacemaker and (state := self._state()):
            self._now = state._replace(cib=self._after_restart(state, action.nodes))
            self._return(action.nodes)

    def _start(self, action: Start | WhileStopped) -> None:
        nodes = action.nodes
        self._objections += self.membership.start(nodes, action.units)
        if COROSYNC in action.units:
            self._alone |= {node for node in nodes if not self.membership.joined(node)}
        outside = [node for node in nodes if not self._unames([node])]
        if PACEMAKER in action.units and outside and self._main:
            self._lines.append(
                f"once {listed(outside)} has joined, resources may start or move there"
            )

    def _after_restart(self, state: Resources, nodes: tuple[str, ...]) -> bytes:
        """Returns the CIB without the parts of its status that Pacemaker only has in memory."""
        names, kept = self._unames(nodes), {*self._restored(state, self._unames(nodes))}
        cib = cib_status.without_attributes(state.cib, names, lambda name: name not in kept)
        for node in set(self._status.running(PACEMAKER)).intersection(nodes) - self._main:
            other = live_cib(self._access.world(node))
            newer = isinstance(other, bytes) and cib_status.version(other) > cib_status.version(cib)
            if newer and state.pacemaker.primitives:
                self._objections.append(
                    f"the CIB on {node} has a higher version, and would replace that of the cluster"
                )
        return cib_status.without_tickets(cib) if names == self._unames(self._main) else cib

    def _restored(self, state: Resources, names: Collection[str]) -> Iterator[str]:
        """Yields the transient attributes that agents set again: when they start, or in maintenance
        mode in their probe."""
        places = placed(state.cluster, state.pacemaker)
        for resource in state.pacemaker.primitives:
            agent = resource.agent
            if agent is None:
                continue
            if not self.frozen or agent.type.startswith(_SCORES_IN_PROBE):
                yield score_attribute(resource.id)
            if agent.original in _SETTERS:
                parameter, default = _SETTERS[agent.original]
                interface = plain(resource.param("interface"))
                yield plain(resource.param(parameter)) or default.format(
                    id=resource.id, interface=interface
                )
            active = resource.id in places and {*places[resource.id].nodes} & {*names}
            if self.frozen and active and is_agent(resource, _FAILS_PROBE):
                self._objections.append(
                    f"{resource.id} would fail, as a restart of Pacemaker clears its node attribute"
                )

    def _install(self, number: int, action: Install) -> None:
        content, path = action.content, action.path
        for node in action.nodes:
            new: object = content
            if isinstance(content, Edited):
                new = content.before if self._undoing else content.after
            elif self._undoing:
                new = file_version(self._access.world(node), path, saved(self._undoing, number))
            elif isinstance(content, Copied):
                origin = source(action, content.sources, self._access, self._status) or node
                new = file_version(self._access.world(origin), path)
            self.membership.files[node, path] = new

    def _links_of(self, node: str, words: Argv) -> set[int]:
        """Returns the links that an `ip` command names by an address, or else by their interface."""
        world = self._access.world(node)
        conf, interfaces = corosync(world), own_interfaces(world)
        if isinstance(conf, Unknown) or isinstance(interfaces, Unknown):
            return set()
        named = {parse(word.partition("/")[0]) for word in words}
        ends = [
            (n, parse(entry.text)) for peer in conf.nodes for n, entry in peer.addresses.items()
        ]
        local = ((link, interfaces.own(address)) for link, address in ends)
        by_interface = {link for link, own in local if own and own.interface in words}
        return {link for link, address in ends if address in named} or by_interface
