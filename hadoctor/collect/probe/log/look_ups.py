"""Looks up on a node what the logs of a failed or hanging action leave open, instead of telling the user to.

It only reads, and asks nothing unless an action has failed or hangs on this node."""

from __future__ import annotations

import math
import posixpath
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cached_property
from typing import NamedTuple, TypeVar

from hadoctor.collect.inputs.snapshot_secrets import configuration_masks
from hadoctor.collect.probe.bound_ports import bound_ports
from hadoctor.collect.probe.config_tests import is_only_about_text
from hadoctor.collect.probe.configuration import read_cib
from hadoctor.collect.probe.local_cluster import LocalCluster, local_cluster
from hadoctor.collect.probe.log.awaited_connections import observe_connections
from hadoctor.collect.probe.log.failed_actions import ACTIONS_MAX, local_stamp
from hadoctor.collect.probe.log.gained_logs import observe_gained_lines
from hadoctor.collect.probe.log.missing_paths import (
    VOLATILE,
    advice_for_missing,
    lacks_only_its_server,
)
from hadoctor.collect.probe.log.port_holders import PortHolders, describe_processes, keep_running
from hadoctor.collect.probe.log.unmet_needs import observe_needs
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.systemd.cluster_units import PROPERTIES, read_service
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.systemd.unit_failures import explain_unit
from hadoctor.collect.probe.takeover import (
    agent_path,
    needs_without_test,
    provided_folders,
    resource_unit,
)
from hadoctor.collect.probe.tasks.config_settings import ConfigSetting, read_settings
from hadoctor.collect.probe.tasks.failure_traces import (
    action_connections,
    awaited_command,
    epoch_times,
    folder_users,
    left_processes,
    main_processes,
    masked_awaited,
    masked_settings,
    unit_settings,
)
from hadoctor.collect.probe.tasks.paths import (
    FILE,
    FOLDER,
    HIDDEN,
    MISSING,
    PathState,
    account_ids,
    inspect_paths,
    is_below,
    similar_paths,
)
from hadoctor.collect.probe.tasks.units import REQUIRED_BY_UNIT, read_units
from hadoctor.collect.probe.world import PROCESS_NAME_MAX, Mounts, World
from hadoctor.command import in_order, instruction, prefixed, sh
from hadoctor.facts import Unknown
from hadoctor.facts.logs.failed_actions import FINAL_SECONDS, MAX_FAILURE_DELAY, SLACK_SECONDS
from hadoctor.facts.logs.headline import Headline
from hadoctor.facts.logs.quoting import quote_best_line, quote_line
from hadoctor.facts.logs.remedies import (
    advice_for_service_error,
    denied_path,
    missing_path,
    named_setting,
)
from hadoctor.facts.logs.start_needs import Lack, logged_need
from hadoctor.facts.logs.timestamps import wall_time
from hadoctor.facts.node.action_failures import headline_of, lacks_agent, timed_out
from hadoctor.facts.node.cluster import (
    ClusterState,
    Failure,
    Observation,
    Operation,
    without_instance_number,
)
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.readiness import Need, NeedKind
from hadoctor.facts.node.services import Service
from hadoctor.facts.node.wording import ago
from hadoctor.model.pacemaker.agent_info import is_address, is_agent
from hadoctor.model.pacemaker.dependencies import prerequisites
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of, service_units
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.timing import timeout_of
from hadoctor.phrase import listed
from hadoctor.util.masks import Masks

T = TypeVar("T")
Action = TypeVar("Action", Failure, Operation)
NAMED_MAX = 3
"""How many processes or settings a message names."""
_RECENT_SECONDS = 60
"""An error that is younger than this describes the present."""
_OUTPUT_PARAMETERS = ("errlogfile", "logfile")
_JOB_REFUSED = "Unable to invoke systemd"
"""The beginning of Pacemaker's exit reason if systemd does not accept a job."""
_SETTINGS_BY_LINE = {
    r"Control process exited|start-p\w+ operation timed out": "ExecStartPre ExecStartPost",
    r"CHDIR": "WorkingDirectory",
    r"(?:step |/)(?:USER|GROUP)\b": "User Group",
    r"NAMESPACE": "ReadWritePaths ReadOnlyPaths InaccessiblePaths BindPaths",
    r"environment files": "EnvironmentFiles",
    r"(?i)oom.kill": "MemoryMax",
    r"PID file|result 'protocol'": "Type PIDFile",
}
"""The settings that systemd means by a line, which names neither them nor their values."""


class _Error(NamedTuple):
    """The reason that a failed action has given."""

    headline: Headline
    task: str
    time: float
    """In seconds since the epoch; 0 if it is not known."""

    @property
    def line(self) -> str:
        return self.headline.line

    def precedes(self, time: float) -> bool:
        return 0 < self.time <= time


def with_look_ups(
    world: World,
    state: ClusterState,
    needs: Mapping[str, Sequence[Need]] | None = None,
    firewall: Firewall | Unknown | None = None,
) -> ClusterState:
    """Returns the state with what this node shows about its failed and its pending actions. `needs` are
    those of `Readiness`, if they were checked."""
    queried, measured = local_cluster(world, b"<primitive "), world.measure(Mounts)
    if not isinstance(queried, LocalCluster) or isinstance(measured, Unknown):
        return state
    local, mounts = queried._replace(cluster=state), measured

    def inspectors(actions: tuple[Action, ...]) -> dict[Action, _Inspector]:
        own = [action for action in actions if action.node == local.node][:ACTIONS_MAX]
        named = (local.pacemaker.resources.get(without_instance_number(a.resource)) for a in own)
        return {
            action: _Inspector(world, local, mounts, resource, (needs or {}).get(resource.id))
            for action, resource in zip(own, named, strict=True)
            if resource and resource.agent and not resource.is_fencing
        }

    failed = inspectors((*state.failures, *state.failed_probes))
    pending = inspectors(state.pending_operations)

    def observed(failure: Failure) -> Failure:
        seen = failed[failure].observe(failure) if failure in failed else ()
        return failure._replace(observed=seen)

    return state._replace(
        failures=tuple(map(observed, state.failures)),
        failed_probes=tuple(map(observed, state.failed_probes)),
        pending_operations=tuple(
            pending[action].explain(action, firewall) if action in pending else action
            for action in state.pending_operations
        ),
    )


class _Inspector:
    """Asks a node about one resource. A question without an answer shows nothing."""

    def __init__(
        self,
        world: World,
        local: LocalCluster,
        mounts: Mounts,
        resource: Resource,
        needs: Sequence[Need] | None,
    ) -> None:
        self._checked_needs = needs
        self.world, self.local, self.mounts, self.resource = world, local, mounts, resource
        self.service = service_of(resource)
        self.unit, self.script = resource_unit(resource), agent_path(resource)
        self.here = f"on {local.node},"
        elsewhere = {*provided_folders(local.pacemaker)} - {*mounts.types}
        self.hidden_folders = sorted({*elsewhere, *mounts.shared_mount_points})

    def _ask(self, task: Callable[..., tuple[T, ...]], *arguments: object) -> tuple[T, ...]:
        answer = self.world.on_node(task, *arguments)
        return () if isinstance(answer, Unknown) else answer

    @cached_property
    def _masks(self) -> Masks:
        cib = read_cib(self.world)
        return configuration_masks([] if isinstance(cib, Unknown) else [cib.data])

    def _path(self, path: str, user: str = "") -> PathState:
        # A mount point is needed before the mount, so it can be looked at while nothing is mounted there.
        is_mount_point = path == self._directory and path not in self.mounts.types
        hidden = [
            folder for folder in self.hidden_folders if not (is_mount_point and folder == path)
        ]
        return next(iter(self._ask(inspect_paths, [(path, user)], hidden)), PathState(HIDDEN))

    @property
    def _directory(self) -> str:
        return posixpath.normpath(setting_text(self.resource.param("directory")))

    def _settings(self) -> Iterator[ConfigSetting]:
        """Yields the settings of the service's configuration file, and of the files that it includes."""
        existing = (path for path in self.service.config if self._path(path).kind == FILE)
        if config := next(existing, ""):
            for settings in self._ask(read_settings, [config], self.hidden_folders):
                yield from settings

    def _unit_state(self) -> Service | None:
        # `explain_unit` only knows services.
        name = self.unit.removesuffix(".service")
        shown = show_units(self.world, [self.unit], PROPERTIES) if name != self.unit else {}
        if isinstance(shown, Unknown) or self.unit not in shown:
            return None
        return explain_unit(self.world, read_service(name, shown[self.unit]))

    def explain(self, action: Operation, firewall: Firewall | Unknown | None) -> Operation:
        """Returns a pending action with what it waits for, and with what its service has logged so far."""
        action, now = self._with_awaited(action, firewall), self.world.now()
        gained = () if action.logged else self._gained_lines(now - action.seconds, now)
        return action._replace(observed=(*action.observed, *gained))

    def _with_awaited(self, action: Operation, firewall: Firewall | Unknown | None) -> Operation:
        unit = self._unit_state()
        if unit and unit.queued:
            return action._replace(awaited=unit.blockers[-1].unit)
        question = self.resource.id, self.script, self.unit
        if connections := self._ask(action_connections, *question):
            interfaces = own_interfaces(self.world)
            seen = observe_connections(self.local.node, connections, firewall, interfaces)
            action = action._replace(observed=tuple(seen))
        if answer := masked_awaited(
            self._ask(awaited_command, *question, action.seconds), self._masks
        ):
            command, *servers = answer
            # What follows the program and its script is mostly masked.
            program = re.sub(r" [^/].*", "", command)
            asks = f"{program}, whose command names {listed(dict.fromkeys(servers), NAMED_MAX)}"
            return action._replace(awaited=asks if servers else f'"{command}"')
        if action.task != "start" or action.logged:
            return action
        obstacles = [*self._unwritable_logs()] or self._unmet_needs()
        return action._replace(observed=(*obstacles, *action.observed))

    def _gained_lines(self, since: float, until: float) -> Iterator[Observation]:
        period = since - SLACK_SECONDS, until + SLACK_SECONDS
        return observe_gained_lines(
            self.world, self.local.node, self.resource, self.hidden_folders, period
        )

    def _gained_during(self, failure: Failure) -> Iterator[Observation]:
        """The time of a failure may be the beginning or the end of its action."""
        timeout = timeout_of(self.local.pacemaker, self.resource, failure.task)
        longest = timeout.milliseconds / 1000 if timeout else MAX_FAILURE_DELAY
        # A monitor only notices what has happened since the previous one.
        before = longest if timed_out(failure) else FINAL_SECONDS + failure.interval / 1000
        if moment := self._time_of(failure):
            yield from self._gained_lines(moment - before, moment + longest)

    def _unmet_needs(self) -> list[Observation]:
        """Returns what the node lacks, by the checks of a node that would take the service over."""
        needs = self._checked_needs
        if needs is None:
            needs = needs_without_test(self.world, self.local, self.resource)
        is_ready = self._has_all_prerequisites
        return [*observe_needs(self.local.node, needs if is_ready else ())][:NAMED_MAX]

    def observe(self, failure: Failure) -> tuple[Observation, ...]:
        """Returns what the node shows about a failure, the most telling first."""
        test = next(
            (need for need in self._checked_needs or () if need.kind is NeedKind.TEST), None
        )
        if lacks_agent(failure) and self.script:
            state = self._path(self.script)
            if state.kind == FILE:
                return (Observation(f"{self.script} exists now", is_gone=True),)
            return (
                (Observation(f"{self.script} is missing", "", True),)
                if state.kind == MISSING
                else ()
            )
        changed: list[Observation] = []
        age: list[Observation] = []
        if failure.task == "stop":
            seen = [*self._mount_users()]
        elif self.resource.id in self._working:
            # What the node shows now does not explain a failure from which the resource has recovered.
            seen = []
        else:
            seen = [*self._unit_obstacles(), *self._missing_program(), *self._replica_in_unit()]
            seen = seen or ([] if failure.by_service else [*self._unwritable_logs()])
            seen = seen or self._retested(failure, test)
            if not seen and failure.task == "start" and self._is_silent(failure):
                seen = self._unmet_needs()
            if not seen:
                changed = [*self._changed_since(failure)]
                age = [] if changed else [*self._age(failure)]
                gained = self._gained_during(failure) if self._is_silent(failure) else ()
                seen = [*gained] or [*self._unit_settings(failure)]
            if not any(item.is_lasting for item in seen):
                seen += self._left_processes(failure)
        if any(item.is_lasting or item.is_gone for item in seen):
            return tuple(seen)
        seen += self._earlier_failures(failure)
        return (*changed, *(seen or self._silence(failure)), *age)

    def _changed_since(self, failure: Failure) -> Iterator[Observation]:
        """Yields that an error is old, if the files of its service have changed since."""
        error = self._error(failure)
        # Next to the data, a folder changes without an edit.
        places = (item.place for item in self._all_settings if item.keyword == "changed")
        is_with_data = any(is_below(place, ["/var"]) for place in places)
        if error and error.time and not is_with_data and self._is_reconfigured(error):
            text = "that error is old: its configuration has changed since"
            yield Observation(text, is_outdated=True)

    def _age(self, failure: Failure) -> Iterator[Observation]:
        """Yields the age of an error whose cause the node was not asked about."""
        error = self._error(failure)
        age = self.world.now() - error.time if error and error.time else 0
        if error and error.headline.is_specific and age >= _RECENT_SECONDS:
            yield Observation(
                f"that was {ago(age)}, and has not been tested again", is_untested=True
            )

    def _time_of(self, failure: Failure) -> float:
        return sum(self._ask(epoch_times, [local_stamp(failure.when)]))

    def _error(self, failure: Failure) -> _Error | None:
        headline = headline_of(failure)
        if headline is None:
            return None
        failed_at = self._time_of(failure)
        # The status has whole seconds.
        return _Error(headline, failure.task, failed_at and failed_at + 1)

    def _is_silent(self, failure: Failure) -> bool:
        """Returns whether nothing that was logged says why an action has failed."""
        headline = headline_of(failure)
        if failure.ending or failure.by_service or (headline and headline.advice):
            return False
        # hadoctor has read the log of a service that it knows, so the agent's line is all there is.
        return not (headline and headline.is_specific and self._is_known)

    def _silence(self, failure: Failure) -> Iterator[Observation]:
        """Yields that no reason was found, if that is so."""
        if not self._is_silent(failure):
            return
        headline = headline_of(failure)
        has_line = bool(headline and headline.is_specific) or failure.last_line
        if self._output_advice and failure.task != "stop":
            advice = f"the cause is not known; {self._output_advice}"
            yield Observation("no log has an error of its program", advice, is_silence=True)
        elif self.script and not has_line and failure.task != "monitor":
            advice = (
                "the cause is not known; raise that timeout if the service only needs more time"
            )
            yield Observation(
                "neither its agent nor the logs give a reason",
                advice if timed_out(failure) else "",
                is_silence=True,
            )

    def _earlier_failures(self, failure: Failure) -> Iterator[Observation]:
        """Yields what has failed here just before, in the resource's group or among the resources that it
        needs. The cluster may have recovered that, so no warning shows it."""
        needed = {item.id for item in prerequisites(self.local.pacemaker, self.resource)}
        related = needed | {item.id for item in self.resource.outermost.primitives()}
        moment = wall_time(failure.when) or 0
        for other in self.local.cluster.failures:
            name = without_instance_number(other.resource)
            age = moment - (wall_time(other.when) or math.inf)
            # Within one second, only a resource that is needed can have come first.
            is_earlier = (age > 0 or (age == 0 and name in needed)) and age <= MAX_FAILURE_DELAY
            if name in related - {self.resource.id} and other.node == failure.node and is_earlier:
                relation = "which it needs" if name in needed else "in its group"
                headline = headline_of(other)
                quote = f" ({quote_line(headline.line)})" if headline else ""
                yield Observation(
                    f"just before, the {other.task} of '{name}', {relation}, failed{quote}"
                )

    @property
    def _is_known(self) -> bool:
        """Returns whether the catalogue of services has the resource's agent or unit."""
        return bool(self.service.agents or self.service.units)

    @property
    def _working(self) -> set[str]:
        """Returns the resources that run on this node."""
        states = (state for state in self.local.cluster.resources if self.local.node in state.nodes)
        return {
            without_instance_number(state.id)
            for state in states
            if not (state.failed or state.is_in_transition)
        }

    def _unit_obstacles(self) -> Iterator[Observation]:
        """Yields what keeps systemd from starting the unit."""
        unit = self._unit_state()
        if unit is None:
            return
        if unit.masked:
            yield Observation("its unit is masked", f"{self.here} unmask {self.unit}", True)
        elif unit.has_bad_setting:
            advice = prefixed(f"{self.here} ", unit.repair_advice)
            yield Observation("systemd rejects its unit file", advice, True)
        elif unit.blockers:
            last = unit.blockers[-1]
            logged = quote_best_line(last.last_lines)
            yield Observation(
                f"it {unit.blocker_phrase}" + (logged and f" and logged {logged}"),
                f"{self.here} get {last.unit} to start",
                # A unit stays failed after its cause has been corrected.
                is_lasting=last.state in ("masked", "not-found", "bad-setting"),
            )
        elif unit.unmet_condition:
            text = f"systemd skipped it, as {unit.unmet_setting or 'a condition'} was not met"
            yield Observation(text, f"{self.here} meet that condition of {self.unit}, or remove it")
        else:
            yield from self._unit_needs()

    def _replica_in_unit(self) -> Iterator[Observation]:
        """Yields that systemd is running a replicated service, which its agent must start with its own
        options."""
        if self.unit or not (self.resource.promotable and self.service.processes):
            return
        shown = show_units(self.world, service_units(self.resource), ("ActiveState", "Id"))
        units = () if isinstance(shown, Unknown) else shown.values()
        if name := next((unit["Id"] for unit in units if unit.get("ActiveState") == "active"), ""):
            advice = in_order(
                f"{self.here} back up its data, because it may have the only copy of recent writes",
                "only then",
                sh("systemctl stop {}", name),
            )
            yield Observation(f"{name} is running it outside the cluster", advice, is_lasting=True)

    def _unit_needs(self) -> Iterator[Observation]:
        shown = self.world.on_node(read_units, [self.unit], self.hidden_folders)
        if isinstance(shown, Unknown):
            return
        for keyword, value, place in shown.get(self.unit, ()):
            if keyword in ("user", "group"):
                accounts = self._ask(account_ids, [value], [value])
                is_missing = bool(accounts) and value not in accounts[keyword == "group"]
                subject = f"the {keyword} {value}"
            else:
                is_needed = keyword in REQUIRED_BY_UNIT and not is_below(value, VOLATILE)
                is_missing = is_needed and value[0] == "/" and self._path(value).kind == MISSING
                subject = value
            if is_missing:
                advice = f"{self.here} provide {subject}, or correct that setting"
                yield Observation(f"{subject} is missing, but {place} names it", advice, True)

    def _unit_settings(self, failure: Failure) -> Iterator[Observation]:
        """Yields the settings that systemd's lines refer to, or else the command of a silent unit."""
        logged = "\n".join(failure.logged)
        meant = [names for words, names in _SETTINGS_BY_LINE.items() if re.search(words, logged)]
        commands = "ExecStartPre Type ExecStart" if timed_out(failure) else "Type ExecStart"
        has_run = _JOB_REFUSED not in failure.reason
        for names in (*meant, *([commands] if has_run and not failure.by_service else ())):
            if self.unit and (settings := self._ask(unit_settings, self.unit, names.split())):
                settings = masked_settings(settings, self._masks)
                keys = listed(dict.fromkeys(setting.partition("=")[0] for setting in settings))
                log = sh("journalctl -u {} -n 20", self.unit)
                advice = instruction(
                    f"{self.here} check this {keys} of {self.unit}; to see more", log
                )
                yield Observation(f"its unit has {listed(settings, NAMED_MAX)}", advice)
                return

    def _missing_program(self) -> Iterator[Observation]:
        for path in self.service.binary:
            is_path = path in self.service.from_cib and re.fullmatch(r"/\S+", path)
            if is_path and self._path(path).kind == MISSING:
                advice = f"{self.here} install {path}, or correct the parameter that names it"
                yield Observation(f"its program {path} is missing", advice, True)

    def _unwritable_logs(self) -> Iterator[Observation]:
        """Yields the logs that the service's user cannot write. It then has no place to say so."""
        service, user = self.service, next(iter(self.service.user), "")
        if self.unit:
            user = "".join(self._ask(unit_settings, self.unit, ["User"])).partition("=")[2]
        paths = [path for path in service.logs if path in service.from_cib and "*" not in path]
        if service.log_setting:
            keyword = re.compile(service.log_setting, re.IGNORECASE)
            paths += (item.value for item in self._settings() if keyword.fullmatch(item.keyword))
        for path in dict.fromkeys(path for path in paths if path.startswith("/")):
            state, folder = self._path(path, user), posixpath.dirname(path)
            if state.kind == MISSING and not is_below(folder, VOLATILE):
                state = self._path(folder, user)
                if state.kind == MISSING:
                    text = f"the folder of its log {path} is missing"
                    yield Observation(text, f"{self.here} create {folder} for {user or 'root'}")
            if state.kind in (FILE, FOLDER) and "w" not in state.access:
                yield Observation(
                    f"{user} cannot write its log: {state.detail}",
                    f"{self.here} let {user} write {path}",
                    # An unknown agent may open the log before it changes the user.
                    is_lasting=self._is_known,
                )

    def _retested(self, failure: Failure, test: Need | None) -> list[Observation]:
        """Returns the present state of what the error names: a port, a line of a file, or a path."""
        error = self._error(failure)
        if not (error and error.headline.is_specific):
            return []
        need = logged_need([error.line])
        if need and need.lack is Lack.PORT:
            return [*self._port(need.subject, error)] if need.subject else []
        seen = [*self._tested(error, test)] or [
            *self._missing_path(error),
            *self._denied_path(error),
            *([] if test and not test.why_unchecked else self._rejected_line(error)),
        ]
        repeated = test.lines if test and test.problem and not test.why_unchecked else ()
        if not seen and any(error.line in line for line in repeated):
            return [Observation("its configuration test still has that error", is_lasting=True)]
        return seen

    @cached_property
    def _all_settings(self) -> list[ConfigSetting]:
        """Returns the settings of the service's configuration and of its unit."""
        shown = (
            self.world.on_node(read_units, [self.unit], self.hidden_folders) if self.unit else {}
        )
        return [
            *self._settings(),
            *(() if isinstance(shown, Unknown) else shown.get(self.unit, ())),
        ]

    def _is_reconfigured(self, error: _Error) -> bool:
        """Returns whether the configuration, the unit or the agent has changed since the failure."""
        settings, named = self._all_settings, named_setting(error.line)
        paths = [item.place for item in settings if item.keyword == "unitfile"]
        paths += filter(None, (self.script, named and named["path"]))
        times = [float(item.value) for item in settings if item.keyword == "changed"]
        return any(map(error.precedes, (*times, *(self._path(path).changed for path in paths))))

    @cached_property
    def _has_all_prerequisites(self) -> bool:
        """Returns whether the node is as a start would find it. A resource that starts earlier may create a
        path or take a port, but an address does not, and the folder of a file system is hidden."""
        return all(
            other.id in self._working
            or is_address(other)
            or is_agent(other, "ocf:heartbeat:Filesystem")
            for other in prerequisites(self.local.pacemaker, self.resource)[1:]
        )

    def _obstacle(self, error: _Error, text: str, advice: str, *, is_named: bool) -> Observation:
        """Returns a state that is as the error has found it. It only does no harm any more if the service
        was told to use something else. `is_named` says that its settings still name the port or path."""
        if not is_named and self._is_reconfigured(error):
            advice = advice and prefixed("unless that change was the correction, ", advice)
            return Observation(f"{text}, but its configuration has changed since", advice)
        # A start may create what a monitor has missed.
        return Observation(text, advice, is_lasting=error.task != "monitor")

    def _tested(self, error: _Error, test: Need | None) -> Iterator[Observation]:
        """Yields the result of the service's own test, if the error was about a line that it reads."""
        if not test or test.why_unchecked or not named_setting(error.line):
            return
        if test.prevents_start:
            advice = advice_for_service_error("".join(test.lines[:1]), "", self.local.node)
            yield Observation("its configuration test still fails", advice, is_lasting=True)
        # Without a change, the test passes only because it does not reach the error.
        elif not test.problem and self._is_reconfigured(error):
            yield Observation("its configuration test passes now", is_gone=True)

    def _rejected_line(self, error: _Error) -> Iterator[Observation]:
        """Yields whether a file has changed whose line was rejected, for a service that was not tested."""
        named = named_setting(error.line)
        if not (named and error.time and is_only_about_text(error.line)):
            return
        state = self._path(named["path"])
        if error.precedes(state.changed):
            advice = prefixed("unless that change was the correction, ", error.headline.advice)
            yield Observation(f"{named['path']} has changed since", advice)
        elif state.kind == FILE and not self._is_reconfigured(error):
            yield Observation(f"{named['path']} has not changed since", is_lasting=True)

    def _missing_path(self, error: _Error) -> Iterator[Observation]:
        path = missing_path(error.line)
        # /run itself was never missing.
        if not path or path in VOLATILE:
            return
        state = self._path(path)
        if state.kind == MISSING and self._has_all_prerequisites:
            text = f"{path} is still missing"
            similar = (
                ()
                if is_below(path, VOLATILE)
                else self._ask(similar_paths, path, self.hidden_folders)
            )
            if similar:
                text += f", but {listed(similar)} {'exist' if similar[1:] else 'exists'}"
            advice = advice_for_missing(
                path, error.headline, self.resource, self.local.node, has_similar=bool(similar)
            )
            is_named = any(is_below(item.value, [path]) for item in self._all_settings)
            yield self._obstacle(error, text, advice, is_named=is_named)
        elif state.kind not in (MISSING, HIDDEN) and not lacks_only_its_server(error.line, path):
            if error.precedes(state.changed):
                yield Observation(f"{path} exists now", is_gone=True)
            else:
                # It may have come with a folder above it, or the service cannot see it.
                advice = f"unless that was the cause, check that the service can see {path}"
                yield Observation(f"{path} exists now", advice)

    def _denied_path(self, error: _Error) -> Iterator[Observation]:
        path, user = denied_path(error.line), next(iter(self.service.user), "")
        if not (path and user):
            return
        state = self._path(path, user)
        state = self._path(posixpath.dirname(path), user) if state.kind == MISSING else state
        if state.access.startswith("rw"):
            if state.kind == FILE and error.precedes(state.changed):
                yield Observation(f"{user} has access to {path} now", is_gone=True)
        elif state.detail:
            advice = f"{self.here} give {user} access to {path}"
            # It is not known whether the service only wants to read.
            is_kept_out = "r" not in state.access and not self._is_reconfigured(error)
            yield Observation(state.detail, advice, is_lasting=is_kept_out and self._is_known)

    def _port(self, number: str, error: _Error) -> Iterator[Observation]:
        ports = bound_ports(self.world)
        named = re.search(rf"(?<![\w.])(\d+(?:\.\d+){{3}}):{number}\b", error.line)
        bound = [port for port in ports if port.blocks(named[1] if named else "*", number)]
        pids = [pid for port in bound for pid in (port.pid, *port.other_pids)]
        holders = self._ask(main_processes, pids)
        # A node without any listener has not answered, and only TCP ports are listed.
        is_listed = ports and not re.search(r"(?i)udp", error.line)
        if (
            is_listed
            and self._has_all_prerequisites
            and number not in (str(port.port) for port in ports)
        ):
            yield Observation(f"port {number} is free now", is_gone=True)
        if not holders:
            return
        judge = PortHolders(self.resource, self.local.pacemaker, self._active_resources)
        verb = "listen" if len(holders) > 1 else "listens"
        text = f"{describe_processes(holders)} {verb} on port {number}"
        advice = prefixed(f"{self.here} ", judge.advice(holders))
        may_be_adopted = all(
            judge.may_be_adopted(holder, is_new=error.precedes(holder.started))
            for holder in holders
        )
        if may_be_adopted or not (named or any(port.is_on_all_addresses for port in bound)):
            yield Observation(text, advice)
        else:
            is_named = any(item[:2] == ("port", number) for item in self._all_settings)
            yield self._obstacle(error, text, advice, is_named=is_named)

    @cached_property
    def _active_resources(self) -> list[Resource]:
        states = (state for state in self.local.cluster.resources if self.local.node in state.nodes)
        active = {without_instance_number(state.id) for state in states}
        return [item for item in self.local.pacemaker.primitives if item.id in active]

    def _left_processes(self, failure: Failure) -> Iterator[Observation]:
        others = self._active_resources
        if failure.task != "start" or self.unit or any(o.id == self.resource.id for o in others):
            return
        # A name shows nothing if another resource runs the same program.
        names = {*self.service.processes}.difference(*(service_of(o).processes for o in others))
        short_names = sorted(name[:PROCESS_NAME_MAX] for name in names)
        if left := self._ask(left_processes, self.resource.id, short_names):
            remedy = "check that its agent looks for the right pid file"
            if timed_out(failure):
                remedy = "raise the start timeout if the service only needs more time"
            action = "stop what it has left"
            if self.resource.promotable is not False:
                action = keep_running(listed(left, NAMED_MAX))
            yield Observation(
                f"Pacemaker counts it as stopped, but it has left {listed(left, NAMED_MAX)} running",
                f"{self.here} {action}, and {remedy}",
            )

    def _mount_users(self) -> Iterator[Observation]:
        """Yields what keeps a file system busy that the resource should have unmounted."""
        folder = self._directory
        if folder not in {*provided_folders(self.local.pacemaker)} & {*self.mounts.types}:
            return
        inner = [f"the mount {path}" for path in self.mounts.types if path.startswith(f"{folder}/")]
        if users := [*self._ask(folder_users, folder), *inner]:
            advice = f"{self.here} end that use of {folder}"
            yield Observation(f"{folder} is in use by {listed(users, NAMED_MAX)}", advice, True)

    @property
    def _output_advice(self) -> str:
        """Returns where the output of the program is, if the agent has a parameter for that."""
        metadata = self.resource.agent_metadata
        known = [name for name in _OUTPUT_PARAMETERS if metadata and name in metadata.parameters]
        for path in filter(None, (setting_text(self.resource.param(name)) for name in known)):
            return f"{self.here} read the output of its program in {path}"
        return f"set its parameter {known[-1]} to keep the output of its program" if known else ""
