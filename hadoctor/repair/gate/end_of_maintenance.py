"""Judges an end of maintenance, before which nothing is probed.

Pacemaker then only resumes its monitors where it last saw each resource. So it misses a copy on another
node, and treats a stop or a switchover by hand as a failure. What a search shows of that is refused, and
so is a process that its agent cannot stop, or that systemd supervises too. What cannot be searched for
is named."""

from __future__ import annotations

import math
from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from hadoctor.collect.probe.replicas import runs_as_primary
from hadoctor.collect.probe.world import running_programs
from hadoctor.command import Command, in_order, instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.replication import replication_kind
from hadoctor.facts.node.shell import Shell
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import FIX_COMMAND, either, listed
from hadoctor.repair.gate.prediction import Concern, Risk, Unchecked
from hadoctor.repair.gate.second_copies import Copy, copies_among, keep_running, objections_to
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.repair.observe.interruptions import Instance, active_instances
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.observe.strays import examine, may_be_primary, ruled_out, single_services
from hadoctor.repair.observe.supervised_processes import SupervisedProcess, supervised_processes
from hadoctor.repair.observe.untracked_processes import UntrackedProcess, untracked_processes
from hadoctor.repair.observe.unwatched import strict_monitors, unwatched_places
from hadoctor.repair.work.cleanups import refresh_commands
from hadoctor.repair.work.refusal import WITH_SSH, Unmet
from hadoctor.repair.work.step import Harm
from hadoctor.scheduler.history import last_operations

_TYPE_FIRST = (
    "Pacemaker will not check again where services are running. If you have moved or stopped one"
    " manually, answer no and run this first"
)


class _Change(NamedTuple):
    """What somebody has done to a resource by hand."""

    resource: str
    why: str
    stale: tuple[Instance, ...] = ()
    """The places to probe, in order."""
    stop: Command | None = None
    """The command that ends a second copy, with its node."""
    unsure: tuple[Instance, ...] = ()
    """The place of that copy, if it may be another instance of the same program."""
    steps: tuple[str, ...] = ()
    """What to do instead of `stop`."""
    place: Instance | None = None
    """Where its steps stop a systemd unit."""


class EndOfMaintenance:
    """The search before one such end. `after` is the predicted state, and `starts` what starts on the way."""

    def __init__(
        self,
        access: NodeAccess,
        status: ClusterStatus,
        state: ResourceHealth,
        after: ClusterState,
        starts: Collection[Instance],
    ) -> None:
        self._access = access
        self._status = status
        self._state = state
        self._starts = starts
        self._places = released_places(state.cluster, after)
        self._not_to_probe: set[str] = set()
        self._recorded = active_instances(state.cluster)
        self._promoted = {
            place
            for place, instance in active_instances(after).items()
            if is_promoted(instance.role)
        }
        """The places of the primaries in the predicted state."""
        online = state.cluster.online_names
        self._hosts = {
            status.uname(name): name for name in status.nodes if status.uname(name) in online
        }
        """The names of the members that can be searched, by Pacemaker's names for them."""
        worlds = {node: access.world(name) for node, name in self._hosts.items()}
        self._sightings = {node: list(examine(worlds[node], state.pacemaker)) for node in worlds}
        self._running = {
            (item.resource, node) for node in worlds for item in self._sightings[node] if item.runs
        }
        self._empty = {
            (id_, node) for node in worlds for id_ in ruled_out(worlds[node], state.pacemaker)
        }
        self._history = last_operations(state.cib)
        self._untracked: dict[Instance, list[UntrackedProcess]] = {}
        for node, world in worlds.items():
            for process in untracked_processes(world, state.pacemaker):
                self._untracked.setdefault((process.resource, node), []).append(process)
        self._supervised: dict[Instance, list[SupervisedProcess]] = {}
        for node, world in worlds.items():
            for supervised in supervised_processes(world, state.pacemaker):
                self._supervised.setdefault((supervised.resource, node), []).append(supervised)
        # What counts is whether the monitor will find the service.
        self._running -= self._untracked.keys()
        self._empty |= self._untracked.keys()

    def concerns(self) -> Iterator[Concern]:
        changes: list[_Change] = []
        in_units = list(self._supervised_processes())
        # The stop of a unit would hide a manual switchover, so Pacemaker must record that first.
        is_switched = any(map(self._is_unrecorded_primary, self._places & self._supervised.keys()))
        concerns = [] if is_switched else in_units
        refused = {item.place for item in concerns if isinstance(item, _Change) and item.place}
        concerns += self._untracked_processes(refused)
        # The other checks would advise a probe, which cannot put such a process under its agent's control.
        if not any(isinstance(concern, _Change) for concern in concerns):
            concerns += (*self._second_copies(), *self._roles(), *self._strict_monitors())
        if is_switched and not any(isinstance(concern, _Change) for concern in concerns):
            concerns += in_units
        for concern in concerns:
            if isinstance(concern, _Change):
                changes.append(concern)
            else:
                yield concern
        if changes:
            yield _refusal(changes, self._state.cluster)
        yield from self._unsearched()
        if names := sorted({id_ for id_, _ in self._places} - self._not_to_probe):
            refresh = sh("crm_resource --refresh --resource={}", self._name_to_type(names))
            yield Unchecked(instruction(_TYPE_FIRST, refresh))

    def _name_to_type(self, names: list[str]) -> str:
        """Returns the only resource, or a placeholder. A unique clone is only known by its own name."""
        if len(names) > 1:
            return "NAME"
        state = next(item for item in by_resource(self._state.cluster) if item.id == names[0]).first
        return state.id if state.id == names[0] else state.parents[0]

    def _homes(self, resource: str) -> list[str]:
        """Returns where Pacemaker considers a resource running, or else where it will start it. Replicas
        belong in both places."""
        recorded = [node for id_, node in self._recorded if id_ == resource]
        starting = [node for id_, node in self._starts if id_ == resource]
        has_replicas = self._state.pacemaker.resources[resource].promotable
        return [*recorded, *starting] if has_replicas else recorded or starting

    def _exposed(self) -> list[Instance]:
        """Returns the places where a copy would be the second one."""
        single = single_services(self._state.pacemaker)
        homes = {id_: self._homes(id_) for id_, _ in self._places if id_ in single}
        return sorted(
            (id_, node) for id_, node in self._places if homes.get(id_) and node not in homes[id_]
        )

    def _exposed_offline(self) -> Iterator[Instance]:
        """Yields the places on offline nodes that may have a copy of a service which was not seen running.
        Pacemaker would start that service again."""
        pacemaker, status = self._state.pacemaker, self._status
        single = single_services(pacemaker)
        unseen = {id_ for id_, _ in self._places if id_ in single and self._homes(id_)}
        unseen -= {id_ for id_, _ in self._running}
        read = {status.uname(name): name for name in status.nodes}
        for node in (node.name for node in self._state.cluster.nodes if not node.online):
            absent = ruled_out(self._access.world(read[node]), pacemaker) if node in read else ()
            yield from ((id_, node) for id_ in unseen.difference(absent))

    def _supervised_processes(self) -> Iterator[_Change | Concern]:
        """Judges the services that are running in their own systemd units."""
        exposed = self._exposed()
        for place in sorted(self._places & self._supervised.keys()):
            is_home = place in self._recorded or place in self._starts
            if not (is_home or place in exposed):
                continue
            since = self._unrelated_before(place, is_home=is_home)
            processes = self._supervised[place]
            if own := [item for item in processes if item.is_in_pid_file or item.started > since]:
                yield self._hand_back(own, place[1], is_home=is_home)
            elif is_home and place not in self._untracked:
                resource, node = place
                fences = self._state.cluster.fencing_enabled
                yield Unchecked(
                    f"{processes[0].unit} is running on {node}. If that is {resource}, systemd may"
                    f" restart it when Pacemaker stops it, and {self._cost_of_failed_stop(place)}",
                    harm=Harm.FENCING if fences else Harm.OUTAGE,
                    subjects=(node if fences else resource,),
                )

    def _is_unrecorded_primary(self, place: Instance) -> bool | None:
        """Returns None if Pacemaker expects no primary there, and the real role cannot be read."""
        resource, node = place
        service, recorded = self._state.pacemaker.resources[resource], self._recorded.get(place)
        if not service.promotable or (recorded and is_promoted(recorded.role)):
            return False
        return runs_as_primary(service, self._access.world(self._hosts[node]))

    def _cost_of_failed_stop(self, place: Instance) -> str:
        resource, node = place
        if self._state.cluster.fencing_enabled:
            return f"a failed stop would get {node} fenced"
        return f"a failed stop would block {resource}"

    def _hand_back(
        self, processes: list[SupervisedProcess], node: str, *, is_home: bool
    ) -> _Change:
        """Returns a refusal with the steps after which the agent starts the service. A process cannot
        leave its unit, so even a primary must be stopped."""
        resource, place = processes[0].resource, (processes[0].resource, node)
        units = sorted({process.unit for process in processes})
        why = (
            f"{resource} was started outside the cluster: it is running in {listed(units)} on {node}."
            f" systemd may restart it when Pacemaker stops it, and {self._cost_of_failed_stop(place)}"
        )
        stops = [sh("systemctl stop {}    # on {}", unit, node) for unit in units]
        service = self._state.pacemaker.resources[resource]
        if may_be_primary(service):
            save = ", run SAVE in redis-cli," if replication_kind(service) == "redis" else ""
            text = (
                f"{resource} on {node} may be a primary with the only copy of recent writes. Pause its"
                f" clients{save} and back up its data. Only then stop the unit, so that Pacemaker"
                f" can start {resource} when maintenance ends"
            )
            if self._is_unrecorded_primary(place) is not False:
                text = (
                    f"If you have made {node} the primary, Pacemaker has not recorded that. It may promote"
                    f" another node, and you must then restore the writes from your backup. {text}"
                )
            # After a probe, Pacemaker would forget the primary, and might promote a stale replica.
            return _Change(resource, why, steps=(instruction(text, *stops),), place=place)
        text = f"Stop the unit. Pacemaker will start {resource} when maintenance ends"
        return _Change(
            resource,
            why,
            stale=(place,) if place in self._recorded else (),
            unsure=() if is_home or processes[0].is_in_pid_file else (place,),
            steps=(instruction(text, *stops),),
            place=place,
        )

    def _untracked_processes(self, refused: Collection[Instance]) -> Iterator[_Change | Concern]:
        """Judges the processes that were started outside the cluster, and that no monitor will find."""
        policies, exposed = strict_monitors(self._state.pacemaker), self._exposed()
        for place in sorted(self._places & self._untracked.keys()):
            resource, node = place
            is_home = place in self._recorded or place in self._starts
            if place in refused or not (is_home or place in exposed):
                continue
            since = self._unrelated_before(place, is_home=is_home)
            new = [process for process in self._untracked[place] if process.started > since]
            if not new:
                if is_home:
                    yield Unchecked(
                        f"{_describe(self._untracked[place][0], node)}. If that process is {resource},"
                        " Pacemaker cannot stop it, and will start a second instance",
                        harm=Harm.SECOND_INSTANCE,
                        subjects=(resource,),
                    )
            elif not (is_home and all(process.agent_can_stop for process in new)):
                yield self._remove(new, node, "so Pacemaker can neither monitor nor stop it")
            elif resource in policies:
                harm = f"so its monitor would fail, and that has on-fail={policies[resource]}"
                yield self._remove(new, node, harm)
            else:
                text = f"{_describe(new[0], node)}, so Pacemaker will restart {resource}"
                yield Unchecked(text, harm=Harm.RESTART, subjects=(resource,))

    def _unrelated_before(self, place: Instance, *, is_home: bool) -> float:
        """Returns the time before which a process may be another instance of the same program.

        That is the agent's last action. But a probe misses an untracked process, and a promotion follows
        the start, so neither excuses a process on the resource's own node."""
        last = self._history.get(place)
        if is_home and (last is None or last.task not in ("start", "stop")):
            daemons = running_programs(self._access.world(self._hosts[place[1]]), ["pacemakerd"])
            if not isinstance(daemons, Unknown) and daemons:
                return daemons["pacemakerd"].started or math.inf
        return last.time if last else math.inf

    def _remove(self, processes: list[UntrackedProcess], node: str, harm: str) -> _Change:
        """Returns a refusal with the steps after which no untracked process is left."""
        first = processes[0]
        resource, place = first.resource, (first.resource, node)
        why = f"{resource} was started outside the cluster: {_describe(first, node)}, {harm}"
        service = self._state.pacemaker.resources[resource]
        if not service.promotable:
            commands = dict.fromkeys(process.stop_command for process in processes)
            steps = (
                f"Stop that process. Pacemaker will start {resource} when maintenance ends:",
                *(instruction("", sh("{}    # on {}", command, node)) for command in commands),
            )
            if place in self._recorded:
                return _Change(resource, why, (place,), steps=steps)
            unsure = () if place in self._starts else (place,)
            return _Change(resource, why, unsure=unsure, steps=steps)
        world = self._access.world(self._hosts[node])
        if first.pid_file and not processes[1:] and runs_as_primary(service, world) is not None:
            # The agent can already reach the process, and only lacks its PID.
            steps = (
                instruction(
                    f"Do not stop {resource}, because it may have the only copy of recent writes. In a root"
                    " shell, hand the process over to its agent",
                    sh("echo {} > {}    # on {}", first.pid, first.pid_file, node),
                ),
            )
            return _Change(resource, why, steps=steps)
        return _Change(resource, why, steps=(keep_running(resource, node),))

    def _second_copies(self) -> Iterator[_Change | Concern]:
        exposed = self._exposed()
        for node, name in self._hosts.items():
            resources = {id_ for id_, place in exposed if place == node}
            copies = copies_among(self._sightings[node], name, self._status, self._state, resources)
            seen = [copy for copy in copies if copy.is_certain and not copy.sighting.is_hidden]
            yield from (self._copy_on(node, copy) for copy in seen)
            yield from objections_to(
                name, [copy for copy in copies if copy not in seen], self._status
            )

    def _copy_on(self, node: str, copy: Copy) -> _Change:
        resource = copy.sighting.resource
        homes = [(resource, home) for home in self._homes(resource)]
        if both := [home for _, home in self._running.intersection(homes)]:
            why = f"{resource} is running on {listed(sorted((*both, node)))} at once"
            unsure = () if copy.sighting.is_exact else ((resource, node),)
            if copy.sighting.may_be_primary:
                return _Change(resource, why, unsure=unsure, steps=(keep_running(resource, node),))
            stop = sh("{}    # on {}", copy.sighting.stop_command, node)
            return _Change(resource, why, stop=stop, unsure=unsure)
        # The old place comes last, so that the resource is never without one.
        stale = ((resource, node), *(home for home in homes if home in self._recorded))
        return _Change(
            resource, f"{resource} was started manually on {node}, and would run twice", stale
        )

    def _roles(self) -> Iterator[_Change | Concern]:
        crashed: dict[Resource, str] = {}
        for service in self._state.pacemaker.services:
            places = [place for place in self._recorded if place[0] == service.id]
            if not service.promotable or self._places.isdisjoint(places):
                continue
            expected = {node: is_promoted(self._recorded[id_, node].role) for id_, node in places}
            real = {
                node: runs_as_primary(service, self._access.world(self._hosts[node]))
                for node in expected.keys() & self._hosts.keys()
            }
            stopped = {node for id_, node in self._empty if id_ == service.id}
            yield from self._judge_roles(service.id, expected, real, stopped)
            lost = [node for node in stopped if expected.get(node) and real.get(node) is None]
            has_only_replicas = False in real.values() and True not in real.values()
            if has_only_replicas and replication_kind(service) == "redis":
                crashed.update(
                    (service, node) for node in lost if (service.id, node) in self._promoted
                )
        if crashed:
            yield self._restart_of_primaries(crashed)

    def _restart_of_primaries(self, crashed: Mapping[Resource, str]) -> Risk:
        """Pacemaker restarts a stopped primary in place. Redis then only has what it last saved, and its
        replicas discard their newer data."""
        # A second run would refuse this takeover, because the replica has lost its link to the primary.
        in_maintenance = self._state.cluster.maintenance
        end = [Shell.NONE.delete_property("maintenance-mode")] if in_maintenance else []
        way_out = in_order(
            "to keep the writes that a replica has received, let that replica take over",
            *(Shell.NONE.ban(service.outermost.id, node) for service, node in crashed.items()),
            instruction(
                "end the maintenance", *end, condition="only if you accept any other risk above"
            ),
        )
        places = listed(f"{service.id} on {node}" for service, node in crashed.items())
        return Risk(
            f"the primary of {places} has stopped. Pacemaker will promote it there again, so the"
            " replicas will lose the writes that it had not saved to disk",
            harm=Harm.WRITES,
            subjects=tuple(service.id for service in crashed),
            way_out=way_out,
        )

    def _judge_roles(
        self,
        resource: str,
        expected: Mapping[str, bool],
        real: Mapping[str, bool | None],
        stopped: Collection[str],
    ) -> Iterator[_Change | Concern]:
        """Judges the roles of replicas. The mappings say whether each node is the primary."""
        unknown = [node for node in expected if real.get(node) is None]
        wrong = [node for node in expected if node not in unknown and real[node] != expected[node]]
        primaries = [node for node in expected if expected[node]]
        if wrong and all(node in wrong or node in stopped for node in primaries):
            # The old primary comes last, so that the resource is never without one.
            nodes = sorted((*wrong, *unknown), key=expected.__getitem__)
            why = f"the role of {resource} on {listed(wrong)} was changed manually"
            stale = tuple((resource, node) for node in nodes)
            yield _Change(resource, f"{why}, and its monitor would fail", stale)
        elif wrong and (unread := [node for node in primaries if node not in self._hosts]):
            self._not_to_probe.add(resource)
            why = (
                f"{resource} reports that it is the primary on {listed(wrong)}, and its old primary"
                f" {listed(unread)} was not checked"
            )
            risk = (
                f"{why}. Pacemaker will undo that, and data that was only written on"
                f" {listed(wrong)} will be lost"
            )
            way = (*WITH_SSH, instruction(f"Or run this on {unread[0]}", FIX_COMMAND))
            yield Unmet(why, way, needs_ssh=True, risk=risk, harm=Harm.WRITES, subjects=(resource,))
        elif wrong:
            # After a probe, the agent would let the replicas follow that second primary.
            self._not_to_probe.add(resource)
            policy = strict_monitors(self._state.pacemaker).get(resource)
            result = (
                f"its monitor will fail, and has on-fail={policy}"
                if policy
                else "Pacemaker will restart it"
            )
            yield Unchecked(
                f"{resource} reports that it is the primary on {listed(wrong)}, where Pacemaker"
                f" expects a replica; {result}, and data that was only written there will be lost",
                harm=Harm.WRITES,
                subjects=(resource,),
            )
        elif len(unknown) > 1:
            # A switchover changes two roles, so one node may stay unknown.
            text = (
                f"hadoctor could not check the roles of {resource}. If they were swapped manually,"
                " Pacemaker will restart it, and may promote the old primary"
            )
            yield Unchecked(text, harm=Harm.SWITCHOVER, subjects=(resource,))

    def _strict_monitors(self) -> Iterator[_Change | Concern]:
        policies = strict_monitors(self._state.pacemaker)
        for place in sorted(self._places):
            resource, node = place
            # With is-managed=false the monitor goes on, and the status then shows the resource as stopped.
            was_started = place in self._recorded or (
                place in self._history and self._history[place].leaves_running
            )
            if resource not in policies or not was_started or place in self._running:
                continue
            fences = policies[resource] == "fence" and self._state.cluster.fencing_enabled
            setting = f"its monitor has on-fail={policies[resource]}"
            if place in self._empty or place not in self._recorded:
                yield _Change(
                    resource, f"{resource} has stopped on {node}, and {setting}", (place,)
                )
            else:
                harm = f"{node} will be fenced" if fences else "there will be an outage"
                yield Unchecked(
                    f"hadoctor has not seen {resource} running on {node}. If it was stopped"
                    f" manually, {harm}, because {setting}",
                    is_unread_node=self._could_search(resource, node),
                    harm=Harm.FENCING if fences else Harm.OUTAGE,
                    subjects=(node if fences else resource,),
                )

    def _unsearched(self) -> Iterator[Unchecked]:
        members = {node.name for node in self._state.cluster.nodes if node.type == "member"}
        searched = self._running | self._empty
        exposed = (*self._exposed(), *self._exposed_offline())
        places = [place for place in exposed if place not in searched and place[1] in members]
        if not places:
            return
        resources, nodes = (sorted(set(names)) for names in zip(*places, strict=True))
        yield Unchecked(
            f"hadoctor could not check for {listed(resources)} on {either(nodes)}. An instance"
            " that was started there manually would keep running alongside Pacemaker's",
            is_unread_node=any(self._could_search(*place) for place in places),
            harm=Harm.SECOND_INSTANCE,
            subjects=tuple(resources),
        )

    def _could_search(self, resource: str, node: str) -> bool:
        """Returns whether ssh would show if a resource runs on a node."""
        return node not in self._hosts and any(
            id_ == resource for id_, _ in self._running | self._empty
        )


def _describe(process: UntrackedProcess, node: str) -> str:
    if process.unit:
        return f"process {process.pid} on {node} is running outside {process.unit}"
    return f"process {process.pid} on {node} is not in the agent's PID file {process.pid_file}"


def released_places(before: ClusterState, after: ClusterState) -> set[Instance]:
    """Returns the places that Pacemaker gets back. A resource that it then blocks only seems unmanaged."""
    blocked = {item.id for item in before.resources if item.blocked}
    others = (item for item in after.resources if item.id in blocked or not item.blocked)
    return unwatched_places(before) - unwatched_places(after._replace(resources=tuple(others)))


def _refusal(changes: list[_Change], cluster: ClusterState) -> Unmet:
    """Returns one refusal for all changes. Its steps only touch their resources."""
    stops = [instruction("", change.stop) for change in changes if change.stop]
    stale = dict.fromkeys(place for change in changes for place in change.stale)
    steps = [line for change in changes for line in change.steps]
    if stops:
        steps += ("Stop the instance that is unknown to Pacemaker, or else the other one:", *stops)
    if unsure := [place for change in changes for place in change.unsure]:
        steps.append("If that process has nothing to do with the cluster, do this instead:")
        steps += (
            instruction("", sh("{}", command)) for command in refresh_commands(unsure, cluster)
        )
    if stale:
        steps.append("Let Pacemaker find out what has changed:")
        steps += (
            instruction("", sh("{}", command)) for command in refresh_commands(stale, cluster)
        )
    why = "; ".join(change.why for change in changes)
    resources = tuple(change.resource for change in changes)
    return Unmet(why, (*steps, "Then repair again."), resources=resources)
