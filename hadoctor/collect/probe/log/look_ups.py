"""Looks up on a node what the logs of a failed or hanging action leave open, instead of telling the user to.

It only reads, and asks nothing unless an action has failed or hangs on this node."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Iterator
from functools import cached_property
from typing import TypeVar

from hadoctor.collect.inputs.snapshot_secrets import configuration_masks
from hadoctor.collect.probe.configuration import read_cib
from hadoctor.collect.probe.local_cluster import LocalCluster, local_cluster
from hadoctor.collect.probe.log.failed_actions import ACTIONS_MAX
from hadoctor.collect.probe.systemd.cluster_units import PROPERTIES, read_service
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.systemd.unit_failures import explain_unit
from hadoctor.collect.probe.takeover import agent_path, bound_ports, provided_folders, resource_unit
from hadoctor.collect.probe.tasks.config_settings import ConfigSetting, read_settings
from hadoctor.collect.probe.tasks.failure_traces import (
    awaited_command,
    folder_users,
    left_processes,
    masked_commands,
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
)
from hadoctor.collect.probe.tasks.units import REQUIRED_BY_UNIT, read_units
from hadoctor.collect.probe.world import PROCESS_NAME_MAX, Mounts, World
from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.logs.quoting import quote_best_line
from hadoctor.facts.logs.remedies import denied_path, missing_path
from hadoctor.facts.logs.start_needs import Lack, logged_need
from hadoctor.facts.node.action_failures import headline_of, lacks_agent, timed_out
from hadoctor.facts.node.cluster import (
    ClusterState,
    Failure,
    Observation,
    Operation,
    without_instance_number,
)
from hadoctor.facts.node.services import Service
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.phrase import listed
from hadoctor.util.masks import Masks

T = TypeVar("T")
Action = TypeVar("Action", Failure, Operation)
NAMED_MAX = 3
"""How many processes or settings a message names."""
_VOLATILE = ("/run", "/var/run")
"""An agent or a unit may create a folder there right before the start."""
_OUTPUT_PARAMETERS = ("errlogfile", "logfile")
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


def with_look_ups(world: World, state: ClusterState) -> ClusterState:
    """Returns the state with what this node shows about its failed and its pending actions."""
    queried, measured = local_cluster(world, b"<primitive "), world.measure(Mounts)
    if not isinstance(queried, LocalCluster) or isinstance(measured, Unknown):
        return state
    local, mounts = queried._replace(cluster=state), measured

    def inspectors(actions: tuple[Action, ...]) -> dict[Action, _Inspector]:
        own = [action for action in actions if action.node == local.node][:ACTIONS_MAX]
        named = (local.pacemaker.resources.get(without_instance_number(a.resource)) for a in own)
        return {
            action: _Inspector(world, local, mounts, resource)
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
            pending[action].explain(action) if action in pending else action
            for action in state.pending_operations
        ),
    )


class _Inspector:
    """Asks a node about one resource. A question without an answer shows nothing."""

    def __init__(
        self, world: World, local: LocalCluster, mounts: Mounts, resource: Resource
    ) -> None:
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
        return (*self._ask(inspect_paths, [(path, user)], self.hidden_folders), PathState(HIDDEN))[
            0
        ]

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

    def explain(self, action: Operation) -> Operation:
        unit = self._unit_state()
        if unit and unit.queued:
            return action._replace(awaited=unit.blockers[-1].unit)
        question = self.resource.id, self.script, self.unit, action.seconds
        for command in masked_commands(self._ask(awaited_command, *question), self._masks):
            return action._replace(awaited=f'"{command}"')
        is_silent = action.task == "start" and not action.logged
        return action._replace(observed=tuple(self._unwritable_logs())) if is_silent else action

    def observe(self, failure: Failure) -> tuple[Observation, ...]:
        """Returns what the node shows about a failure, the most telling first."""
        if lacks_agent(failure) and self.script:
            is_missing = self._path(self.script).kind == MISSING
            return (Observation(f"{self.script} is missing", "", True),) if is_missing else ()
        headline = headline_of(failure)
        line = headline.line if headline and headline.is_specific else ""
        if failure.task == "stop":
            seen = [*self._mount_users()]
        elif self.resource.id in self._working:
            # What the node shows now does not explain a failure from which the resource has recovered.
            seen = []
        else:
            seen = [*self._unit_obstacles(), *self._missing_program()]
            seen = seen or ([] if failure.by_service else [*self._unwritable_logs()])
            seen = seen or [*self._unit_settings(failure), *self._subject_of(line, failure)]
            seen += self._left_processes(failure)
        if seen or failure.ending or failure.by_service or (headline and headline.advice):
            return tuple(seen)
        # hadoctor has read the log of a service that it knows, so the agent's line is all there is.
        if line and self._is_known:
            return ()
        if self._output_advice and failure.task != "stop":
            text = "no log has an error of its program"
        elif self.script and not line and failure.task != "monitor":
            text = "neither its agent nor the logs give a reason"
        else:
            return ()
        return (Observation(text, self._advice_without_reason(failure), is_silence=True),)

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
            advice = f"{self.here} {unit.repair_advice}"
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
                is_needed = keyword in REQUIRED_BY_UNIT and not is_below(value, _VOLATILE)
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
        for names in (*meant, *(() if failure.by_service else [commands])):
            if self.unit and (settings := self._ask(unit_settings, self.unit, names.split())):
                settings = masked_settings(settings, self._masks)
                keys = listed(dict.fromkeys(setting.partition("=")[0] for setting in settings))
                advice = f"{self.here} find out why {self.unit} fails with this {keys}"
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
            if state.kind == MISSING and not is_below(folder, _VOLATILE):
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

    def _subject_of(self, line: str, failure: Failure) -> Iterator[Observation]:
        """Yields the present state of the file or port in a line. A file never counts as a lasting cause, as
        the service may have been given another one since."""
        need = logged_need([line])
        path = missing_path(line)
        # /run itself was never missing.
        if path and path not in _VOLATILE and self._path(path).kind not in (MISSING, HIDDEN):
            advice = f"unless that was the cause, {self._advice_without_reason(failure)}"
            yield Observation(f"{path} exists now", advice)
        elif (path := denied_path(line)) and (user := next(iter(self.service.user), "")):
            state = self._path(path, user)
            state = self._path(posixpath.dirname(path), user) if state.kind == MISSING else state
            if state.detail and not state.access.startswith("rw"):
                yield Observation(state.detail, f"{self.here} give {user} access to {path}")
        elif need and need.lack is Lack.PORT and need.subject:
            yield from self._port_users(need.subject)

    def _port_users(self, number: str) -> Iterator[Observation]:
        bound = [
            port for port in bound_ports(self.world) if str(port.port) == number and port.process
        ]
        if not bound:
            return
        users = listed(dict.fromkeys(port.user for port in bound), NAMED_MAX)
        # Pacemaker would adopt a copy of the service itself.
        own = {name[:PROCESS_NAME_MAX] for name in self.service.processes}
        is_taken = any(port.is_on_all_addresses and port.process not in own for port in bound)
        settings = self._settings() if is_taken else ()
        yield Observation(
            f"{users} listens on port {number}",
            f"{self.here} stop and disable {users}, or use another port",
            is_lasting=any((item.keyword, item.value) == ("port", number) for item in settings),
        )

    def _left_processes(self, failure: Failure) -> Iterator[Observation]:
        states = (state for state in self.local.cluster.resources if self.local.node in state.nodes)
        active = {without_instance_number(state.id) for state in states}
        if failure.task != "start" or self.unit or self.resource.id in active:
            return
        # A name shows nothing if another resource runs the same program.
        others = (item for item in self.local.pacemaker.primitives if item.id in active)
        names = {*self.service.processes}.difference(*(service_of(o).processes for o in others))
        short_names = sorted(name[:PROCESS_NAME_MAX] for name in names)
        if left := self._ask(left_processes, self.resource.id, short_names):
            remedy = "find out why its agent does not recognise it, e.g. by the pid file"
            if timed_out(failure):
                remedy = "raise the start timeout if the service only needs more time"
            yield Observation(
                f"Pacemaker counts it as stopped, but it has left {listed(left, NAMED_MAX)} running",
                f"{self.here} stop what it has left, and {remedy}",
            )

    def _mount_users(self) -> Iterator[Observation]:
        """Yields what keeps a file system busy that the resource should have unmounted."""
        folder = posixpath.normpath(setting_text(self.resource.param("directory")))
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

    def _advice_without_reason(self, failure: Failure) -> str:
        if self.unit:
            return f"{self.here} see how it starts: " + sh("systemctl cat -- {}", self.unit)
        advice = f"{self.here} read what {self.script} does for '{failure.task}'"
        if timed_out(failure):
            advice += ", or raise that timeout; during a retry, hadoctor shows what it waits for"
        return f"{self._output_advice}, or {advice}" if self._output_advice else advice
