"""Simulates the steps of a change without making it, and predicts what the cluster would lose."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from itertools import product

from hadoctor.diagnosis.run import Diagnosis
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.replication import score_attribute, why_not_rejoining
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import have_joined, listed
from hadoctor.repair.gate import commits
from hadoctor.repair.gate.cib_effects import Attribute, Cleanup, Patch, after_edit, cib_effect
from hadoctor.repair.gate.connections import attribute_losses, connection_losses
from hadoctor.repair.gate.erased_history import (
    after_cleanups,
    after_restart,
    on_each_node,
)
from hadoctor.repair.gate.handover import (
    blind_promotions,
    handover_objections,
    predict_takeover,
    starts_without_primary,
)
from hadoctor.repair.gate.joining_attributes import with_attributes_of_peers
from hadoctor.repair.gate.named_links import named_links
from hadoctor.repair.gate.new_parameters import starts_with_new_parameters
from hadoctor.repair.gate.objections import waiting_nodes
from hadoctor.repair.gate.prediction import Prediction, not_predicted
from hadoctor.repair.gate.quorum_model import QuorumModel
from hadoctor.repair.gate.restored_attributes import failing_probes, restored_attributes
from hadoctor.repair.gate.second_copies import stop_of_possible_primary
from hadoctor.repair.gate.shared_holders import used_twice
from hadoctor.repair.gate.simulated_resources import SimulatedResources
from hadoctor.repair.gate.unseen_join import UnseenJoin
from hadoctor.repair.observe.cib_choice import unread_nodes
from hadoctor.repair.observe.dependent_units import managed_dependents, managed_units
from hadoctor.repair.observe.file_source import file_version, find_source
from hadoctor.repair.observe.health import (
    VETO,
    ClusterHealth,
    LiveLoss,
    LossKind,
    ResourceHealth,
    describe_losses,
    has_masked_parameters,
    losses,
    promotable_nodes,
)
from hadoctor.repair.observe.interruptions import (
    affected_resources,
    planned_stops,
)
from hadoctor.repair.observe.live_cib import LiveCib, model_of
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.observe.strays import (
    find_strays,
    may_be_primary,
    name_on_joining,
    own_partition,
    unseen_nodes,
)
from hadoctor.repair.on_node.store import backup_of
from hadoctor.repair.plan.cib_aside import STOP_PACEMAKER
from hadoctor.repair.plan.planners.quorum_device import RESTART_DEVICE
from hadoctor.repair.work.actions import (
    COROSYNC,
    PACEMAKER,
    Action,
    Execute,
    Expect,
    InMaintenance,
    Install,
    OnStandby,
    PeerCopy,
    Reload,
    Require,
    SetProperty,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.work.step import Argv, Commit, Harm
from hadoctor.repair.work.tasks import Task
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.history import with_probes
from hadoctor.scheduler.moves import active_nodes
from hadoctor.scheduler.objection import Objection, StopKind
from hadoctor.scheduler.plan.pacemaker.reaction import simulate_reaction
from hadoctor.scheduler.plan.pacemaker.simulated_status import SimulatedStatus, parse_xml
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.transition import ClusterAction


def starts_pacemaker(command: Argv) -> bool:
    return command[:2] == ("systemctl", "start") and PACEMAKER in command


class Simulation(SimulatedResources):
    """Simulates tasks with the scheduler. Its methods raise SchedulerError or SyntaxError if the scheduler
    cannot answer. `undoing` is the ID of the run that the tasks undo. `check` gets each action with the
    members after it, and whether maintenance mode is on."""

    def __init__(
        self,
        access: NodeAccess,
        polled: ClusterStatus,
        scheduler: Scheduler,
        undoing: str,
        diagnosis: Diagnosis | None,
        check: Callable[[Action, QuorumModel, bool], None],
    ) -> None:
        super().__init__(access, polled, scheduler)
        self._check = check
        self._undoing = undoing
        self._diagnosis = diagnosis
        self.is_recovery = bool(undoing)
        """Whether the tasks undo or complete a run, so that only a loss of data speaks against a handover."""
        self._unsafe_stops: list[str] = []
        self.handover_harm: list[Objection] = []
        """What speaks against the handovers. The gate knows which of the services are down anyway."""
        self.membership = QuorumModel(access, polled)
        answer = polled.pacemaker()
        self._main_partition = polled.partition(answer[0]) | {answer[0]} if answer else frozenset()
        self._resources_stay = bool(answer and answer[1].cluster.maintenance)
        """Whether resources stay where they are when Pacemaker stops."""
        self._stays_in_maintenance = self._resources_stay
        self._isolated: set[str] = set()
        self._joined: set[str] = set()
        self._reactions: list[ClusterAction] = []  # the actions that follow an edit of the CIB
        self._stopped_outside: set[str] = set()  # the resources that stop in another partition
        self._side_effects: list[LiveLoss] = []  # lasting losses that the scheduler cannot see

    def result(self) -> Prediction:
        old = self.membership.before
        nodes = self.membership.nodes
        # `_state` sets `_baseline` together with `_latest`; both are missing if no resource was simulated.
        lasting = list(
            losses(
                ClusterHealth(old, self._latest and self._baseline),
                ClusterHealth(nodes, self._latest),
            )
        )
        lasting += dict.fromkeys(self._side_effects)
        unshown = describe_losses(loss for loss in lasting if loss not in self._losses)
        return Prediction(
            tuple(dict.fromkeys((*self._lines, *(f"afterwards: {text}" for text in unshown)))),
            frozenset({*self._losses, *lasting}),
            tuple(lasting),
            tuple(dict.fromkeys((*self._unsafe_stops, *self._objections))),
            unsafe_stops=tuple(dict.fromkeys(self._unsafe_stops)),
            isolated_nodes=frozenset(self._isolated),
            joining=frozenset(
                name for name, node in nodes.items() if node.members > old[name].members
            ),
            affected=affected_resources(self._actions) | self._stopped_outside,
            reactions=tuple(dict.fromkeys(self._reactions)),
            other_effects=tuple(line for line in self._lines if line not in self._loss_lines),
        ).plus(self._further)

    def tasks(self, tasks: Iterable[Task]) -> None:
        for number, action, inner in tasks:
            if isinstance(action, Install):
                self._install(number, action)
            elif isinstance(action, Execute):
                for node in action.nodes:
                    if self._undoing:
                        self.undo_command(node, action.undo)
                    else:
                        self.command(node, action.do)
            elif isinstance(action, Reload):
                self._reload(action.node)
            elif isinstance(action, Start):
                self._start(action)
            elif isinstance(action, WhileStopped):
                self._restart(action, inner)
            elif isinstance(action, OnStandby):
                self._leave((action.node,), StopKind.STANDBY)
                self.tasks(inner)
                self._end_standby((action.node,))
            elif isinstance(action, InMaintenance):
                self._lines.append(
                    "in maintenance mode, services keep running, but nothing monitors or recovers them"
                )
                earlier = self._resources_stay
                self._resources_stay = True
                self.tasks(inner)
                self._resources_stay = earlier
            else:
                # mypy rejects a new kind of action here. The properties that may be set are timeouts.
                _: Require | Expect | SetProperty = action
            done = action
            if self._undoing and isinstance(action, Execute):
                done = action._replace(do=action.undo or action.do)
            self._check(done, self.membership, self._resources_stay)

    def command(self, node: str, words: Argv) -> None:
        """Simulates one command. The gate refuses one that acts on the CIB in an unknown way."""
        if words[:2] == ("corosync-quorumtool", "-e"):
            self.membership.set_expected_votes(node, int(words[2]))
        elif words[:1] == ("ip",):
            self.join_all()
        elif starts_pacemaker(words) and node not in self._status.running(PACEMAKER):
            self._refuse_fencing(self._join({node: self._strays(node, restarts=True)}))
            self._join_by_configuration([node])
        elif words == RESTART_DEVICE.do:
            self._gain_vote(node)
        elif words == STOP_PACEMAKER.do:
            self._stop_outside(node)
            self._side_effects.append(
                LiveLoss(LossKind.MEMBER, node, f"Pacemaker is stopped on {node}")
            )
            if self._status.running(PACEMAKER) == (node,):
                self._side_effects.append(self._side_effects[-1]._replace(subject=""))
        elif (effect := cib_effect(words)) and (state := self._state(managed=False)):
            self._edit(node, state, effect)
            self._check_takeover(state)

    def _edit(self, node: str, state: ResourceHealth, effect: Patch | Attribute | Cleanup) -> None:
        if isinstance(effect, Cleanup):
            # The scheduler's output does not list the failures.
            cleanups = on_each_node(effect, self._live_state or state)
            stops, changed = after_cleanups(self._scheduler, state, cleanups)
            self._record_actions("", stops, state, state)
            self._reactions += (stop._replace(task="restart") for stop in stops)
        else:
            changed = after_edit(state, effect, self._access.targets[node])
        self._reactions += self._advance("", changed)

    def commit(self, commit: Commit, live: LiveCib) -> None:
        """Simulates the temporary stop and the commit, on the very CIB for which they were planned."""
        if self._live_state:
            self._live_state = self._live_state._replace(cib=live.text, pacemaker=live.pacemaker)
        first = self._state(managed=False)
        if first is None:
            raise SchedulerError("Pacemaker does not show its state")
        cib = live.text
        for patch in filter(None, (commit.stop_patch, commit.patch)):
            cib = commits.patched_cib(cib, patch)
            self._react_to(model_of(cib, self._access.targets[live.node]))
            assert self._latest is not None
            if patch is commit.stop_patch:
                self._objections += commits.blocked_stops(commit, self._latest.cluster)
        assert self._latest is not None
        self._objections += used_twice(first, self._latest, commit.to_stop)
        if commit.stop_patch:
            self._check_handover_since(first)
        postponed = commits.postponed_actions(self._scheduler, first, self._latest.pacemaker)
        effects = commits.lasting_effects(first, self._latest, self.result(), postponed)
        actions = (*self._reactions, *effects.postponed)
        starts = starts_with_new_parameters(
            self._access, self._status, first.pacemaker, self._latest.pacemaker, actions
        )
        self._further = self._further.plus(effects).plus(starts)

    def _check_handover_since(self, before: ResourceHealth) -> None:
        """A resource that has stopped may start on another node, which neither stage shows as a move."""
        assert self._latest is not None
        self._check_takeover(before)
        for objection in handover_objections(before, self._latest, (), StopKind.RECOVERY, None):
            self._object(objection.text, Harm.WRITES, objection.subject)

    def _react_to(self, new: Pacemaker) -> None:
        """Lets the cluster react to a new configuration, with the same simulation as `plan`."""
        before = self._latest
        assert before is not None
        status = SimulatedStatus(parse_xml(before.cib), is_made_up=False)
        if any(resource.kind == "bundle" for resource in before.pacemaker.top_level_resources):
            self._objections += commits.running_orphans(self._scheduler, status.cib(new), new)
        reaction = simulate_reaction(self._scheduler, status, before.pacemaker, new)
        if not reaction.settled:
            about = f" for {listed(reaction.unsettled)}" if reaction.unsettled else ""
            why = f"the cluster would not settle, as the scheduler keeps planning actions{about}"
            self._objections.append(why)
        actions = commits.cluster_actions(reaction.actions)
        for node in (action.node for action in actions if action.task == "fence"):
            self._object(f"the scheduler would fence '{node}'", Harm.FENCING, node)
        after, _ = self._settle(before._replace(cib=reaction.status.cib(new), pacemaker=new))
        self._reactions += self._record("", before, after, actions)
        self._check_takeover(before)

    def undo_command(self, node: str, words: Argv) -> None:
        """Simulates a command of an undo. There, `ip` brings back a fault of the network."""
        if words[:1] == ("ip",):
            self.membership.cut_links(node, named_links(self._access.world(node), words))
        else:
            self.command(node, words)

    def _reload(self, node: str) -> None:
        had_quorum = self.membership.nodes[node].quorate
        self._objections += self.membership.reload(node)
        gains_quorum = self.membership.nodes[node].quorate and not had_quorum
        names = self._unames(self.membership.partitions[node]) if gains_quorum else []
        if names and not self._stays_in_maintenance and (state := self._state()):
            when = f"with quorum on {listed(names)}"
            self._lines.append(f"{when}, resources may start there")
            self._advance(when, state._replace(cib=cib_xml.with_quorum(state.cib)))
        self.join_all()

    def _gain_vote(self, node: str) -> None:
        """Simulates that the quorum device gives a partition quorum. The fencing of the lost nodes is not
        refused here, as the precondition of that event asks a person about it."""
        state = None if self._status.nodes[node].quorate else self._state()
        if state is None:
            return
        earlier = len(self._objections)
        actions = self._advance("", state._replace(cib=cib_xml.with_quorum(state.cib)))
        self._reactions += actions
        self._check_takeover(state)
        fenced = self._show_fencings("", actions)
        self._leave_to_a_person(earlier, but=Harm.FENCING if fenced else None)

    def join_all(self) -> None:
        """Simulates that the network no longer keeps out any node on which Pacemaker runs."""
        outside = sorted(set(self._status.running(PACEMAKER)) - self._main_partition - self._joined)
        joining = {node: self._strays(node, restarts=False) for node in outside}
        waiting = set(waiting_nodes(self._access, self._status)) - self._joined
        joining |= {node: self._strays(node, restarts=True) for node in sorted(waiting)}
        for node in outside:
            if self._status.nodes[node].cluster is None:
                why = f"Pacemaker on {node} does not answer"
                self._further = self._further.plus(not_predicted(why))
        self._join(joining)
        self._join_unseen_nodes()
        self._join_by_configuration(waiting)

    def _join_unseen_nodes(self) -> None:
        """Simulates that the nodes which cannot be asked join the partition that runs the services."""
        if not self._is_in_service() or not self._has_unread_nodes():
            return
        live = self._state_for_join()
        unseen = unseen_nodes(self._status, live) if live else {}
        for node, running in unseen.items():
            if promoted := sorted(id_ for id_ in running if running[id_]):
                text = (
                    f"{node} may have promoted {listed(promoted)} too; the join would then demote one"
                    " of the two, perhaps the one with the right data"
                )
                self._add_risk(text, Harm.WRITES, *promoted)
        self._join({node: unseen[node] for node in unseen if node not in self._joined})

    def _join_by_configuration(self, starting: Collection[str]) -> None:
        """Predicts the join if the live state does not show where the services run."""
        nodes = {*starting, *self._status.running(PACEMAKER)}
        if not nodes or self._is_in_service() or self._resources_stay:
            return
        join = UnseenJoin(self._access, self._status, nodes, self._diagnosis)
        self._further = self._further.plus(join.predict(self._scheduler))

    def _is_in_service(self) -> bool:
        """Returns whether a Pacemaker answers whose partition may run the services."""
        answer = self._status.pacemaker()
        if answer is None:
            return False
        name, (cluster, _) = answer
        if not cluster.dc:
            return False
        return self._status.nodes[name].quorate or cluster.no_quorum_policy == "ignore"

    def _has_unread_nodes(self) -> bool:
        return bool(unread_nodes(self._access, self._status, min(self._main_partition)))

    def _state_for_join(self) -> ResourceHealth | None:
        """Returns the live state, or records that the join cannot be predicted without it."""
        try:
            return self._live_state
        except SchedulerError as error:
            self._further = self._further.plus(not_predicted(f"cannot read the CIB: {error}"))
            return None

    def _check_takeover(self, before: ResourceHealth) -> None:
        assert self._latest is not None
        self._further = self._further.plus(predict_takeover(before, self._latest, self._diagnosis))
        # The simulated states have lost the history that says which replica was promoted last.
        live = self._live_state or before
        self._further = self._further.plus(starts_without_primary(before, self._latest, live))

    def _strays(self, node: str, *, restarts: bool) -> dict[str, bool]:
        state = self._state_for_join()
        own = own_partition(self._status.nodes[node])
        if state is None:
            return {}
        world = self._access.world(node)
        name = name_on_joining(self._status, node, state)
        return find_strays(world, name, state, own, restarts=restarts)

    def _join(self, strays: Mapping[str, Mapping[str, bool]], *, quorate: bool = True) -> list[str]:
        """Simulates that nodes join, each with the resources that run there and whether they are promoted.
        Returns the nodes that the cluster then fences.

        A join may be the only thing that saves a node from being fenced. So a person weighs the
        objections to it, and they do not refuse it."""
        live = self._state_for_join() if strays and not self._stays_in_maintenance else None
        if live is None:
            return []
        when = f"once {have_joined(list(strays))}"
        earlier = len(self._objections)
        named = {
            name_on_joining(self._status, node, live): running for node, running in strays.items()
        }
        instances = {(without_instance_number(id_), name) for name in named for id_ in named[name]}
        self._joined.update(strays)
        try:
            state = self._state() or live
            events = [word for name in named for word in ("--node-up", name)]
            cib = self._scheduler.plan(
                state.cib, *events, *(["--quorum", "true"] if quorate else [])
            )[0]
            for name, running in named.items():
                cib = with_probes(cib, name, running)
            actions = self._advance(when, state._replace(cib=cib), instances)
            actions += self._set_attributes_of_agents(when, named)
            self._check_takeover(state)
        except (SchedulerError, SyntaxError) as error:
            if live.pacemaker.primitives:
                why = f"cannot ask the scheduler about the join: {error}"
                self._further = self._further.plus(not_predicted(why))
            # By default, Pacemaker restarts what it finds on two nodes.
            actions = tuple(ClusterAction("stop", *instance) for instance in sorted(instances))
            self._record_actions(when, actions, live, live, instances)
        self._leave_to_a_person(earlier)
        for stop in dict.fromkeys(planned_stops(actions)):
            if stop[:2] in instances and not stop.is_demotion:
                resource = live.pacemaker.resources.get(stop.resource)
                line = f"{stop.resource} may already run on {stop.node}"
                if resource is None or may_be_primary(resource):
                    risk = stop_of_possible_primary(stop.resource, stop.node)
                    self._further = self._further.with_risks([risk])
                    self._lines.append(line)
                else:
                    self._lines.append(f"{line}; to avoid this, first stop it there")
        return self._show_fencings(when, actions)

    def _show_fencings(self, when: str, actions: Iterable[ClusterAction]) -> list[str]:
        fenced = [action.node for action in actions if action.task == "fence"]
        self._show(
            when, [LiveLoss(LossKind.FENCED, name, f"the cluster fences {name}") for name in fenced]
        )
        return fenced

    def _set_attributes_of_agents(
        self, when: str, joining: Collection[str]
    ) -> tuple[ClusterAction, ...]:
        """Simulates the second half of a join, after the agents have started on the new nodes."""
        state = self._latest
        assert state is not None
        cib = with_attributes_of_peers(state, joining)
        return () if cib == state.cib else self._advance(when, state._replace(cib=cib))

    def _refuse_fencing(self, fenced: Iterable[str]) -> None:
        """Objects to a start of daemons that gets other nodes fenced. Pacemaker may know a node that is down
        under another name, and the simulation then fences the very node that starts."""
        known = {*self._status.nodes, *self._status.lost}
        self._objections += (
            f"the scheduler would fence '{name}'" for name in fenced if name in known
        )

    def end_maintenance(self) -> None:
        if self._live_state and (state := self._state()):
            when = "when maintenance mode ends"
            self._record_losses(when, self._live_state, state)
            if has_masked_parameters(state):
                # The scheduler takes them for changed, so its restarts are not those of the cluster.
                self._actions += (action for action in self._pending if action.task != "restart")
            else:
                self._record_actions(when, self._pending, self._live_state, state)

    def _unames(self, nodes: Iterable[str]) -> list[str]:
        """Returns Pacemaker's names for those of the nodes that take part in running the resources."""
        active = self._main_partition.intersection(self._status.running(PACEMAKER), nodes)
        return [self._status.uname(node) for node in sorted(active)]

    def _leave(self, nodes: tuple[str, ...], kind: StopKind) -> None:
        """Simulates a stop of nodes: they lose their resources as on standby."""
        names = self._unames(nodes)
        if not names or self._resources_stay or not (before := self._state()):
            return
        earlier = len(self._actions)
        cib = before.cib
        for name in names:
            cib = cib_xml.with_standby(cib, name)
        self._advance(f"without {listed(nodes)}", before._replace(cib=cib))
        # A stop of all nodes hands nothing over, and needs a consent of its own.
        if names != self._unames(self._main_partition):
            self._hand_over(before, names, StopKind.RECOVERY if self.is_recovery else kind)
        restored = self._restored(before)
        stopped = {stop.resource for stop in planned_stops(self._actions[earlier:])}
        for node in before.cluster.nodes:
            if node.type == "remote" and node.name in stopped:
                cause = f"as its connection cannot migrate from {listed(nodes)}"
                self._side_effects += attribute_losses(before, node.name, restored, cause)

    def _hand_over(self, before: ResourceHealth, names: list[str], kind: StopKind) -> None:
        assert self._latest is not None
        self.handover_harm += handover_objections(
            before, self._latest, names, kind, self._diagnosis
        )
        places = active_nodes(self._latest.cluster, before.pacemaker)
        for resource, old_place in active_nodes(before.cluster, before.pacemaker).items():
            is_replaced = resource in places and places[resource].promoted
            for name in set(old_place.promoted).intersection(names):
                if is_replaced and (why := why_not_rejoining(before.pacemaker.resources[resource])):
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
            self._check_promotion_on_return(state._replace(cib=cib), names)

    def _check_promotion_on_return(self, before: ResourceHealth, names: list[str]) -> None:
        """The simulation keeps the score of a former primary, which its agent only sets again when it may
        be promoted. A constraint can promote it without waiting for that."""
        assert self._latest is not None
        if not any(blind_promotions(before, self._latest)):
            return
        cib = before.cib
        for resource, name in product(promotable_nodes(before), names):
            cib = cib_xml.with_attribute(cib, name, score_attribute(resource), "0")
        after = before._replace(cluster=settle(self._scheduler, cib).state)
        self._further = self._further.with_risks(blind_promotions(before, after))

    def _restart(self, action: WhileStopped, inner: tuple[Task, ...]) -> None:
        with_pacemaker = PACEMAKER in action.units
        if with_pacemaker:
            self._leave(action.nodes, StopKind.RESTART)
            self._stop_pacemaker(action)
        self._unsafe_stops += self.membership.stop(action.nodes, action.units)
        self.tasks(inner)
        self._start(action)
        if with_pacemaker and (state := self._state()):
            cleared = after_restart(state, self._unames(action.nodes))
            self._latest = state._replace(cib=self._after_restart(cleared, action.nodes))
            self._end_standby(action.nodes)
            if cleared is not state:
                # A failure may have been all that kept a resource from those nodes.
                self._check_takeover(state)

    def _stop_outside(self, node: str) -> None:
        own = own_partition(self._status.nodes[node])
        if not own.maintenance:
            self._stopped_outside.update(map(without_instance_number, own.running))
            for id_ in own.running:
                text = f"{id_} stops on {node}, which is outside the cluster"
                self._show("", [LiveLoss(LossKind.INTERRUPTION, id_, text)])

    def _stop_pacemaker(self, action: WhileStopped) -> None:
        """Records what ends with the daemons, because it has not left their nodes."""
        names = self._unames(action.nodes)
        for node in action.nodes:
            if not self._unames([node]):
                self._stop_outside(node)
        state = self._state() if names else None
        if state is None:
            return
        self._side_effects += connection_losses(state, names, self._restored(state))
        if not self._resources_stay:
            return
        for node in action.nodes:
            units = managed_units(state, self._status.uname(node)).values()
            stopping = managed_dependents(self._access.world(node), units, action.units)
            if isinstance(stopping, Unknown):
                self._unsafe_stops.append(
                    f"it is not known which resources stop with the cluster on {node}: {stopping.why}"
                )
                continue
            for unit in stopping:
                text = f"{unit} stops with the cluster on {node}, even in maintenance mode"
                self._side_effects.append(LiveLoss(LossKind.UNIT, unit, text))

    def _start(self, action: Start | WhileStopped) -> None:
        nodes = action.nodes
        self._objections += self.membership.start(nodes, action.units)
        if COROSYNC in action.units:
            self._isolated |= {node for node in nodes if not self.membership.joined(node)}
        outside = [node for node in nodes if not self._unames([node]) or self._is_unprobed(node)]
        if PACEMAKER in action.units and outside and self._main_partition:
            self._lines.append(f"once {have_joined(outside)}, resources may start or move there")
            # Pacemaker goes on running through a Start, and stays down on a node that does not join.
            restarts = isinstance(action, WhileStopped)
            joining = {
                node: self._strays(
                    node, restarts=restarts or node not in self._status.running(PACEMAKER)
                )
                for node in outside
                if node not in self._isolated
            }
            quorate = self.membership.nodes[outside[0]].quorate
            self._refuse_fencing(self._join(joining, quorate=quorate))
        if PACEMAKER in action.units:
            self._join_by_configuration(nodes)

    def _is_unprobed(self, node: str) -> bool:
        """Returns whether the node's Pacemaker runs, but the cluster has not admitted it."""
        answer = self._status.pacemaker([node])
        states = answer[1].cluster.nodes if answer and answer[1].cluster.dc else ()
        name = self._status.uname(node)
        return any(state.name == name and (state.pending or not state.online) for state in states)

    def _after_restart(self, state: ResourceHealth, nodes: tuple[str, ...]) -> bytes:
        """Returns the CIB without the parts of its status that Pacemaker only has in memory."""
        names = self._unames(nodes)
        kept = self._restored(state)
        if self._resources_stay:
            self._objections += (
                f"{id_} would fail, as a restart of Pacemaker clears its node attribute"
                for id_ in failing_probes(state, names)
            )
        cib = cib_xml.without_attributes(state.cib, names, lambda name: name not in kept)
        return cib_xml.without_tickets(cib) if names == self._unames(self._main_partition) else cib

    def _restored(self, state: ResourceHealth) -> set[str]:
        return restored_attributes(state.pacemaker, in_maintenance=self._resources_stay)

    def _install(self, number: int, action: Install) -> None:
        content = action.content
        path = action.path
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
