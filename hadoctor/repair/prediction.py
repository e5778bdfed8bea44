"""Simulates the steps of a change without making it, and predicts what the cluster would lose."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from functools import cached_property
from itertools import pairwise
from typing import NamedTuple

from hadoctor.collect.inputs.snapshot import NodeText, pacemaker_of
from hadoctor.collect.probe.configuration import read_corosync_conf
from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.network import sockets
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.routes import own_interfaces
from hadoctor.collect.probe.tasks import KeySummary, key_summary
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.replication import score_attribute, why_not_rejoining
from hadoctor.facts.node.running import QuorumState, running_configuration
from hadoctor.model.address import parse
from hadoctor.model.corosync import Corosync, Crypto, count_votes
from hadoctor.model.pacemaker.agent_info import is_agent, setting_text
from hadoctor.model.reload import NODE_PATH, Requires, find_changes, intact_links
from hadoctor.phrase import listed
from hadoctor.repair.distribute import why_rejected
from hadoctor.repair.health import (
    VETO,
    ClusterHealth,
    LiveLoss,
    LossKind,
    ResourceHealth,
    describe_losses,
    losses,
    node_health,
    resource_health,
    resource_losses,
)
from hadoctor.repair.planners.conf_change import parse_conf
from hadoctor.repair.rollout.actions import (
    CONF,
    COROSYNC,
    DEVICE,
    PACEMAKER,
    TEXT_FILES,
    Execute,
    InMaintenance,
    Install,
    OnStandby,
    PeerCopy,
    Reload,
    Start,
    Task,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.rollout.store import backup_of
from hadoctor.repair.status import SBD, ClusterStatus, NodeAccess
from hadoctor.repair.step import Argv, Disruption
from hadoctor.scheduler import status
from hadoctor.scheduler.moves import active_nodes
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler, SchedulerError

TWO_NODE = "2Node"


class NodeVotes(NamedTuple):
    """The votes as one running corosync counts them: its own, the device's, and those needed for quorum."""

    local: int
    device: int
    needed: int
    waits_for: int = 0
    """With wait_for_all after a start: how many nodes it must see first."""


def file_version(world: World, path: str, copy: str = "") -> object:
    """Returns a value that is equal for equal files, or None. If given, `copy` is read instead of `path`."""
    if path in TEXT_FILES:
        text = world.read(copy or path)
        return None if isinstance(text, Unknown) else text
    key = world.on_node(key_summary, copy or path)
    return None if isinstance(key, Unknown) or key == KeySummary() else key


def find_source(
    action: Install, sources: Iterable[str], access: NodeAccess, polled: ClusterStatus
) -> str | None:
    """Returns the first source on which corosync runs, and whose file is different."""
    current = {file_version(access.world(name), action.path) for name in action.nodes}
    for name in (name for name in sources if name in polled.running(COROSYNC)):
        version = file_version(access.world(name), action.path)
        if version is not None and {version} != current:
            return name
    return None


class QuorumModel:
    """Predicts members and quorum as daemons stop, start or reload, or links fail; yields objections.

    last_man_standing and auto_tie_breaker are ignored: they can only keep quorum, never take it away."""

    def __init__(self, access: NodeAccess, polled: ClusterStatus) -> None:
        self._access, self._status = access, polled
        self.before = node_health(access, polled)
        self.nodes = dict(self.before)
        self.partitions = {name: polled.partition(name) for name in polled.nodes}
        self.files: dict[tuple[str, str], object] = {}
        """By node and path: the files that will have changed."""
        self._started_with: dict[str, Corosync] = {}
        self._crypto: dict[str, Crypto] = {}  # of the nodes that have started or reloaded
        self._votes = {
            name: _vote_count(node.quorum)
            for name, node in polled.nodes.items()
            if isinstance(node.quorum, QuorumState)
        }

    def stop(self, names: Collection[str], units: Collection[str]) -> Iterator[str]:
        staying = [name for name in self._status.running(COROSYNC) if name not in names]
        if COROSYNC not in units:
            if DEVICE not in units:
                return
            for name, votes in self._votes.items():
                if self.nodes[name].quorate and self._total(self.partitions[name]) < votes.needed:
                    yield f"without the quorum device, {name} would lose quorum"
            return
        for name in staying:
            node = self._status.nodes[name]
            if isinstance(node.quorum, Unknown) and name not in self._votes:
                yield f"cannot check quorum on {name}: {node.quorum.why}"
        for name, partition in self.partitions.items():
            remaining = frozenset() if name in names else partition.difference(names)
            # `members` also counts nodes whose corosync hangs, which `partition` lacks. They may stop too.
            if len(remaining) < self.nodes[name].members:
                had_quorum = self.nodes[name].quorate
                self._assign(name, remaining)
                if remaining and had_quorum:
                    yield from self._quorum_objections(listed(names), name)

    def start(self, names: Collection[str], units: Collection[str]) -> Iterator[str]:
        for name in names:
            self.nodes[name] = self.nodes[name]._replace(
                daemons=self.nodes[name].daemons | {*units}
            )
        starting = [name for name in names if COROSYNC in units and not self.partitions[name]]
        for name in starting:
            conf = self._conf(name)
            if isinstance(conf, str):
                yield conf
                return
            self._load(name, conf, started=True)
            self._assign(name, frozenset([name]))
        for name in starting:
            for other in [other for other, partition in self.partitions.items() if partition]:
                if other not in self.partitions[name] and self._can_join(name, other):
                    merged = self.partitions[name] | self.partitions[other]
                    if any(self.nodes[member].quorate for member in merged):
                        self._votes |= {
                            member: self._votes[member]._replace(waits_for=0) for member in merged
                        }
                    for member in merged:
                        self._assign(member, merged)
        for name in starting:
            for other in self.partitions[name] - {name}:
                self._connect(name, other)

    def joined(self, name: str) -> bool:
        """Returns whether a node is in a partition with all running nodes, or in one with quorum."""
        partition = self.partitions[name]
        everyone = all(other in partition for other, members in self.partitions.items() if members)
        return bool(partition) and (everyone or (len(partition) > 1 and self.nodes[name].quorate))

    def reload(self, first: str) -> Iterator[str]:
        partition = self.partitions[first]
        for name in partition:
            conf = self._conf(name)
            # Corosync keeps its settings if it rejects the file.
            if isinstance(conf, Corosync) and 0 < len(conf.nodes) < len(partition):
                yield f"{CONF} on {name} does not list all members"
            elif isinstance(conf, Corosync):
                self._load(name, conf, started=False)
        self._recount(partition)

    def set_expected_votes(self, name: str, votes: int) -> None:
        """Simulates `corosync-quorumtool -e`."""
        for member in self.partitions[name]:
            if votes > self._total(self.partitions[name]):
                self._votes[member] = self._votes[member]._replace(needed=votes // 2 + 1)
        self._recount(self.partitions[name])

    def lose_device(self, name: str) -> None:
        if name in self._votes:
            self._votes[name] = self._votes[name]._replace(device=0)
            self._recount(self.partitions[name])

    def cut_links(self, name: str, links: Collection[int]) -> None:
        """Takes these links of a node down; all if `links` is empty. A key below is (node ID, link)."""
        node, partition = self.nodes[name], self.partitions[name]
        states = {key: up and bool(links) and key[1] not in links for key, up in node.links.items()}
        self.nodes[name] = node._replace(links=states)
        if partition and not any(states.values()):
            for member in partition:
                self._assign(member, frozenset([name]) if member == name else partition - {name})

    def _quorum_objections(self, leaving: str, name: str) -> Iterator[str]:
        node, votes = self._status.nodes[name], self._votes[name]
        if not self.nodes[name].quorate:
            remaining = self._total(self.partitions[name]) + votes.device
            yield (
                f"without {leaving}, {name} would lose quorum: {remaining} of {votes.needed} required votes"
            )
        elif SBD in node.running and not node.sbd_disks and has_two_node(node.quorum):
            yield f"without {leaving}, the watchdog would reset {name}: its SBD has no disk"

    def _total(self, partition: Collection[str]) -> int:
        return sum(self._votes[member].local for member in partition)

    def _recount(self, partition: frozenset[str]) -> None:
        # The votes of members that were not asked are unknown.
        for name in partition:
            if len(partition) == self.nodes[name].members:
                self._assign(name, partition)

    def _assign(self, name: str, partition: frozenset[str]) -> None:
        votes = self._votes.get(name, NodeVotes(0, 0, 1))
        if len(partition) >= votes.waits_for:
            votes = self._votes[name] = votes._replace(waits_for=0)
        enough = bool(partition) and self._total(partition) + votes.device >= votes.needed
        self.partitions[name] = partition
        self.nodes[name] = self.nodes[name]._replace(
            members=len(partition), quorate=enough and not votes.waits_for
        )

    def _file(self, name: str, path: str) -> object:
        if (name, path) not in self.files:
            self.files[name, path] = file_version(self._access.world(name), path)
        return self.files[name, path]

    def _conf(self, name: str) -> Corosync | str:
        """Returns the file that corosync will read on a node, or why it cannot use it."""
        text, targets = self._file(name, CONF), self._access.targets[name]
        if not isinstance(text, bytes):
            return f"{CONF} cannot be read on {name}"
        why = why_rejected(text, targets.corosync)
        conf = None if why else parse_conf(text, targets)
        return conf or f"corosync on {name} would reject {CONF}: {why or 'its braces do not match'}"

    def _load(self, name: str, conf: Corosync, *, started: bool) -> None:
        votes = conf.votes
        self._votes[name] = NodeVotes(
            next((node.votes for node in conf.nodes if node.label == name), 1),
            self._votes[name].device if name in self._votes and votes.device else 0,
            count_votes(conf).needed if votes.uses_votequorum else 0,
            len(conf.nodes) if votes.wait_for_all and started else 0,
        )
        self._crypto[name] = conf.crypto
        if started:
            self._started_with[name] = conf

    def _can_join(self, name: str, other: str) -> bool:
        """Returns whether a node that starts and one that runs would form a cluster."""
        new, old = self._started_with[name], self._started_with.get(other)
        were_together = other in self._status.partition(name)
        if old is None:
            # If `name` had quorum apart from `other` and its settings stay, a restart does not unite them.
            if not were_together and self.before[name].quorate and self._runs_with(name, new):
                return False
            old = self._running_conf(other, new)
        # A reload changes the cipher on all members at once, but a restart only on one.
        if old is None or new.crypto != self._crypto.get(other, old.crypto):
            return False
        for edit in find_changes(old, new):
            affects_either = edit.key == NODE_PATH and edit.node in (name, other)
            needs_stop = edit.required_action is Requires.FULL_STOP
            if affects_either or (needs_stop and not edit.involves_host_name):
                return False
        key = new.text("totem.keyfile") or AUTHKEY
        if new.crypto.is_enabled and self._file(name, key) != self._file(other, key):
            return False
        links, peer = self.before[name].links, self._status.nodes[other].nodeid
        known = [links[peer, link] for link in intact_links(old, new) if (peer, link) in links]
        # They join, unless `other` keeps running and all links that they still share are known to be down.
        return any(known) or not (were_together and known) or other in self._started_with

    def _connect(self, name: str, other: str) -> None:
        """Reconnects the links that worked before, unless their ends now use other addresses or ports."""
        new = self._started_with[name]
        old = self._started_with.get(other) or self._running_conf(other, new)
        intact = intact_links(old, new) if old else set()
        for end, peer in ((name, other), (other, name)):
            nodeid, links = self._status.nodes[peer].nodeid, dict(self.nodes[end].links)
            for key, worked in self.before[end].links.items():
                if key[0] == nodeid:
                    links[key] = worked and key[1] in intact
            self.nodes[end] = self.nodes[end]._replace(links=links)

    def _runs_with(self, name: str, conf: Corosync) -> bool:
        old = self._running_conf(name, conf)
        return old is None or all(
            edit.required_action < Requires.ROLLING_RESTART for edit in find_changes(old, conf)
        )

    def _running_conf(self, name: str, template: Corosync) -> Corosync | None:
        """Returns the settings that a daemon runs with. `template` supplies those that it does not show."""
        world = self._access.world(name)
        keys = running_map(world)
        if isinstance(keys, Unknown):
            return None
        return running_configuration(
            template, keys, sockets(world), self._status.nodes[name].quorum
        )


def has_two_node(state: QuorumState | Unknown) -> bool:
    return isinstance(state, QuorumState) and TWO_NODE in state.flags


def _vote_count(state: QuorumState) -> NodeVotes:
    local = [voter for voter in state.voters if voter.nodeid == state.nodeid]
    device = state.device_votes_for(state.nodeid)
    return NodeVotes(sum(voter.votes for voter in local), device, state.quorum)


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
            cib = status.patched(state.cib, words[-1])
            model = pacemaker_of(NodeText("cib.xml", cib), self._access.targets[node])
            self._advance("", state._replace(cib=cib, pacemaker=model or state.pacemaker))
        elif sets_attribute and (state := self._state(managed=False)):
            named = (options[option] for option in ("--node", "--name", "--update"))
            self._advance("", state._replace(cib=status.with_attribute(state.cib, *named)))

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
            cib = status.without_maintenance(cib) if managed else cib
            self._latest = self._baseline = self._settle(self._live_state._replace(cib=cib))
        return self._latest

    def _settle(self, state: ResourceHealth, *event: str) -> ResourceHealth:
        transition = settle(self._scheduler, state.cib, *event)
        self._objections += (f"the scheduler would fence '{n}'" for n in sorted(transition.fenced))
        # The scheduler's output does not have the cluster's options.
        cluster = transition.state._replace(maintenance=status.in_maintenance(state.cib))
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
                cib = status.with_standby(cib, name)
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
                    cib = status.with_attribute(self._latest.cib, name, score, VETO)
                    self._latest = self._latest._replace(cib=cib)

    def _end_standby(self, nodes: tuple[str, ...]) -> None:
        names = self._unames(nodes)
        if names and (state := self._state()):
            cib = status.without_attributes(state.cib, names, status.STANDBY.__eq__)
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
        cib = status.without_attributes(state.cib, names, lambda name: name not in kept)
        for node in set(self._status.running(PACEMAKER)).intersection(nodes) - self._main_partition:
            other = live_cib(self._access.world(node))
            newer = isinstance(other, bytes) and status.version(other) > status.version(cib)
            if newer and state.pacemaker.primitives:
                self._objections.append(
                    f"the CIB on {node} has a higher version, and would replace that of the cluster"
                )
        return status.without_tickets(cib) if names == self._unames(self._main_partition) else cib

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
