"""Agents for a made-up cluster. They carry out the calls of a rollout on it, and log them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import NamedTuple

from hadoctor.repair.apply.sessions import CALL_LIMIT, Sessions
from hadoctor.repair.on_node.agent_result import Result, Status
from hadoctor.repair.on_node.store import backup_of, staged_path
from hadoctor.repair.work.actions import CONF, COROSYNC, PACEMAKER
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Repair
from hadoctor.repair.work.step_events import work_events
from tests.repair.fake_cluster import OTHER_KEY, Cluster, Node

_READ_ONLY = (
    "records",
    "save",
    "stage",
    "holds",
    "check",
    "untouched",
    "text",
    "expect_key",
    "seal_key",
    "receive_key",
)
_PREPARING = ("arm", "disarm", "make_key", "stage_key", "systemctl reset-failed", "save_cib")


class FakeSessions(Sessions):
    """A call is logged as a line such as `n1: systemctl stop corosync` or `n2: put /etc/…`. The methods
    that inject a fault take a part of such a line."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.access = cluster, cluster.access
        self.log: list[str] = []
        self.records: dict[str, dict[str, bytes]] = {name: {} for name in cluster.nodes}
        self.seconds: dict[str, float] = {}
        """How long the slow commands take."""
        self._nodes = dict(cluster.nodes)
        self._errors: list[tuple[str, Exception]] = []
        self.system_logs: dict[str, list[str]] = defaultdict(list)
        """The results that each node has logged."""
        self._changing: set[str] = set()
        self._received: dict[int, bytes] = {}
        self.waiting: Repair | None = None
        self.withdrawn: list[str] = []
        """Why each repair was rolled back."""
        self._ignored: list[str] = []
        self._effects: list[tuple[str, Callable[[], object]]] = []

    def __getitem__(self, name: str) -> _Session:
        return _Session(self, name)

    def failing(self, call: str, times: int = 1, error=RefusedError) -> FakeSessions:
        self._errors += [(call, error(f"{call} has failed"))] * times
        return self

    def ignoring(self, call: str) -> FakeSessions:
        """Lets a call succeed without any effect."""
        self._ignored.append(call)
        return self

    def after(self, call: str, effect: Callable[[], object]) -> FakeSessions:
        """Lets something happen after the next such call."""
        self._effects.append((call, effect))
        return self

    @property
    def changes(self) -> list[str]:
        """Returns the calls that have changed the cluster."""
        harmless = _READ_ONLY + _PREPARING
        return [line for line in self.log if not line.partition(": ")[2].startswith(harmless)]

    def made(self, call: str) -> bool:
        return any(call in line for line in self.log)

    @property
    def unreachable(self) -> dict[str, str]:
        return {name: "no route" for name, node in self._nodes.items() if not node.reachable}

    def ask(self, name: str, call: str, *arguments, limit: float = 0):
        node = self._nodes[name]
        if not node.reachable:
            raise RefusedError(f"{name} cannot be reached")
        if call in ("note_change", "log_result"):
            return self._log_change(name, call, arguments[0])
        words = arguments[0] if call == "execute" else (call, *_words(arguments))
        line = f"{name}: {' '.join(words)}"
        if error := _take(self._errors, line):
            raise error
        self.log.append(line)
        ignored = any(part in line for part in self._ignored)
        answer = None if ignored else self._carry_out(node, call, *arguments)
        while effect := _take(self._effects, line):
            effect()
        return answer

    def ask_all(self, names, call: str, *arguments) -> None:
        """Keeps the log in order. As with threads, an error on one node does not stop the others."""
        errors = []
        for name in names:
            try:
                self.ask(name, call, *arguments)
            except RefusedError as error:
                errors.append(error)
        if errors:
            raise errors[0]

    def execute(self, names, command, limit: float = CALL_LIMIT) -> None:
        if self.seconds.get(" ".join(command), 0) > limit:
            raise RefusedError(f"{command[0]} timed out")
        self.ask_all(names, "execute", command, limit)

    def _log_change(self, name: str, call: str, result: str) -> None:
        if call == "note_change":
            self._changing.add(name)
        elif name in self._changing:
            self._changing.remove(name)
            self.system_logs[name].append(result)

    def _carry_out(self, node: Node, call: str, *arguments):
        files, records = node.files, self.records[f"n{node.nodeid}"]
        match call, *arguments:
            case ["records"]:
                return records
            case "save", identity, record:
                records[identity] = record
            case "stage" | "stage_edit", identity, number, *_, data:
                files[staged_path(identity, number)] = data
            case "make_key", identity, number:
                files[staged_path(identity, number)] = OTHER_KEY
            case ["expect_key"]:
                return b"public number"
            case "seal_key", path, _, _:
                return {"sender": b"public number", "data": files[path]}
            case "receive_key", _, data:
                self._received[node.nodeid] = data
            case "stage_key", identity, number, _:
                files[staged_path(identity, number)] = self._received.pop(node.nodeid)
            case ["save_cib"]:
                return "/saved.xml"
            case "text", path:
                return files[path]
            case "holds", path, versions if files[path] not in versions:
                raise RefusedError(f"{path}: has changed since the plan")
            case "put", identity, number, path, _:
                files.setdefault(backup_of(identity, number), files[path])
                files[path] = files[staged_path(identity, number)]
            case "untouched", identity, number, path if backup_of(identity, number) in files:
                known = (backup_of(identity, number), staged_path(identity, number))
                if files[path] not in map(files.get, known):
                    raise RefusedError(f"{path}: changed since the repair")
            case "put_back", identity, number, path:
                files[path] = files.get(backup_of(identity, number), files[path])
            case "execute", command, _:
                self._execute(node, command)
        return None

    def _execute(self, node: Node, command: tuple[str, ...]) -> None:
        match command:
            case "systemctl", "stop", unit:
                node.daemons = " ".join(name for name in node.daemons.split() if name != unit)
                if unit == PACEMAKER:
                    self._move_resources(node)
            case "systemctl", "start", unit:
                node.daemons += f" {unit}"
                if unit == COROSYNC:
                    node.loaded = node.files[CONF]
            case "corosync-cfgtool", "-R":
                for member in node.members:
                    member.loaded = member.files[CONF]
            case "crm_attribute", "--type", "crm_config", "--name", name, "--delete":
                self.cluster.properties.pop(name, None)
            case "crm_attribute", "--type", "crm_config", "--name", name, update:
                self.cluster.properties[name] = update.removeprefix("--update=")
            case "crm_attribute", "--node", name, "--name", "standby", *_, "--update", "on":
                self._nodes[name].attributes["standby"] = "on"
                self._move_resources(self._nodes[name])
            case "crm_attribute", "--node", name, "--name", "standby", *_, "--delete":
                self._nodes[name].attributes.pop("standby", None)

    def _move_resources(self, node: Node) -> None:
        """Moves the node's managed resources to the next node."""
        origin, target = str(node.nodeid), str(node.nodeid % len(self._nodes) + 1)
        self.cluster.resources = tuple(
            resource._replace(on=target)
            if resource.on == origin and not resource.flags
            else resource
            for resource in self.cluster.resources
        )


class _Session(NamedTuple):
    """Runs the commands of a repair that is never kept."""

    sessions: FakeSessions
    name: str

    def begin(self, repair: Repair, prediction, _within: int) -> Result:
        assert prediction.permits(work_events(repair))
        for step in repair.steps:
            self.sessions.execute([self.name], step.do)
        self.sessions.waiting = repair
        return Result(Status.WAITING)

    def withdraw(self, why: str) -> Result:
        self.sessions.withdrawn.append(why)
        try:
            for step in reversed(self.sessions.waiting.steps):
                self.sessions.execute([self.name], step.undo)
        except RefusedError as error:
            return Result(Status.STUCK, str(error))
        return Result(Status.UNDONE)


def _words(arguments) -> Iterator[str]:
    """Yields the arguments of a call, without the contents of files."""
    for argument in arguments:
        if isinstance(argument, (tuple, list)):
            yield from _words(argument)
        elif isinstance(argument, (str, int)) and "-all-" not in str(argument):
            yield str(argument)


def _take(entries: list, line: str):
    """Removes and returns the first value whose key is a part of the line."""
    for entry in entries:
        if entry[0] in line:
            entries.remove(entry)
            return entry[1]
    return None
