"""Writes the actions of a rollout as plain steps for a person who goes from node to node.

A check is a command whose comment says what it must show. The next change gets a heading of its own, so
that nobody pastes it together with the check. Each new file is created and tested next to the old one,
before anything stops."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from hashlib import sha256
from typing import NoReturn

from hadoctor.command import Command, Instruction, Instructions, from_steps, instruction, sh
from hadoctor.engine.diff import masked_diff
from hadoctor.engine.sed import sed
from hadoctor.phrase import either, listed, stop_question
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.work.actions import (
    CONF,
    COROSYNC,
    DEVICE,
    PACEMAKER,
    Action,
    Execute,
    Expect,
    InMaintenance,
    Install,
    Need,
    NewKey,
    OnStandby,
    PeerCopy,
    Reload,
    Require,
    SetProperty,
    Start,
    TextEdit,
    WhileStopped,
    flatten,
)
from hadoctor.repair.work.file_copy import fetch, over_ssh, send
from hadoctor.repair.work.step import check_command

IF_CHECKED = "only if each check has passed"
_WHEN_ENDED = "when that has ended everywhere"
_WHEN_MEMBERS = "when 'corosync-quorumtool' lists all nodes"
_WHEN_REACHED = f"{_WHEN_MEMBERS} that are running, as Pacemaker may fence the others"
WHEN_ONLINE = "when 'crm_mon -1' shows all nodes as online"
_WHEN_BACK = f"{WHEN_ONLINE} or in standby"
_WHEN_ELECTED = "when 'crm_mon -1' shows a DC"
_NO_OBSTACLE = "must only object to the fault that you repair; check what it cannot tell"
_WAIT_FOR_IDLE = sh("crm_resource --wait --timeout=300s    # must show no error")


def on_nodes(
    nodes: Sequence[str], text: str, *commands: Command, condition: str = ""
) -> Instructions:
    """Returns a step whose commands run on each of these nodes."""
    return instruction(text, *commands, condition=condition, node=_names(nodes))


def local_commands(actions: Iterable[Action]) -> Iterator[Command]:
    """Yields the commands of actions that concern only one node, and need no check."""
    for action in actions:
        match action:
            case Execute(_, command):
                yield sh("{}", command)
            case Reload():
                yield sh("corosync-cfgtool -R")
            case Start(_, units):
                yield sh("systemctl start -- {}", units)
            case WhileStopped(nodes, units, inner):
                yield sh("systemctl stop -- {}", _in_stop_order(units))
                yield from local_commands((*inner, Start(nodes, units)))
            case _:
                raise ValueError(f"{type(action).__name__} needs a check or another node")


def diff_lines(path: str, edit: TextEdit) -> list[str]:
    changes = masked_diff(edit.before or b"", edit.after, path, f"{path}.new", 1)
    return [f"  {line}" for line in changes]


def steps_on_each_node(
    cluster: ClusterContext, actions: Sequence[Action], tool_node: str = ""
) -> tuple[str, ...]:
    """Returns the steps for these actions. Pacemaker's tools run on `tool_node`, or else on this node."""
    steps = NodeSteps(cluster, tool_node)
    steps.add(*actions)
    return steps.finished()


class NodeSteps:
    """Collects steps. Consecutive commands for the same nodes share a heading, unless one must wait."""

    def __init__(self, cluster: ClusterContext, tool_node: str = "") -> None:
        self._cluster = cluster
        self._here = (cluster.local,)
        self._tool_node = (tool_node or cluster.local,)
        self._notes: list[str] = []
        self._steps: list[Instruction] = []
        self._awaited = ""
        self._has_open_check = False

    def finished(self) -> tuple[str, ...]:
        """Returns the steps. Commands for this node that have no condition stand by themselves."""
        only = self._steps[0] if len(self._steps) == 1 else None
        if only and only.node == _names(self._here) and not self._has_open_check:
            return *self._notes, *only.commands
        return *self._notes, *(from_steps([step]) for step in self._steps)

    def check(self, nodes: Sequence[str], *commands: Command) -> None:
        """Adds commands that change nothing in use. The next change depends on their result."""
        self._append(nodes, commands, self._awaited)
        self._has_open_check = True

    def run(self, nodes: Sequence[str], *commands: Command) -> None:
        """Adds commands that change something."""
        checked = IF_CHECKED if self._has_open_check else ""
        self._append(nodes, commands, ", and ".join(filter(None, (checked, self._awaited))))
        self._has_open_check = False

    def _append(
        self, nodes: Sequence[str], commands: tuple[Command, ...], condition: str, text: str = ""
    ) -> None:
        last, names, self._awaited = self._steps[-1] if self._steps else None, _names(nodes), ""
        if last and last.commands and last.node == names and not (condition or text):
            self._steps[-1] = last._replace(commands=last.commands + commands)
            return
        text = text or ("" if condition else "then" if last else "run this")
        if condition:
            condition = _capitalized(condition)
        else:
            text = _capitalized(text)
        self._steps.append(Instruction(text, commands, condition, names))

    def add(self, *actions: Action) -> None:
        """Adds the steps of a rollout. Its requirements and the comparison of its files come first."""
        self._notes += _announcement(self._cluster, actions)
        rest = list(actions)
        while rest and isinstance(rest[0], Require | Expect):
            self._add_action(rest.pop(0))
        self.prepare(*_files(rest))
        for action in rest:
            # A test may need a file that an earlier action installs, such as the key.
            self.test(*_files([action]))
            self._add_action(action)

    def prepare(self, *files: Install) -> None:
        """Compares the old files with those that hadoctor has read, and creates the new ones."""
        for file in files:
            match file.content:
                case TextEdit() as edit:
                    self._notes += diff_lines(file.path, edit)
                    self.check(file.nodes, _comparison(file.path, edit.before))
                    if not file.keeps_text:
                        self.check(file.nodes, _creation(file, edit))
                case PeerCopy(sources):
                    self._copy_from_peer(file, sources)
                case NewKey(maker):
                    self._create_key(file, self._cluster.local or maker)

    def test(self, *files: Install) -> None:
        """Lets each node test the new files."""
        for file in files:
            if file.check:
                test = check_command(file.check, file.path if file.keeps_text else _new(file))
                self.check(file.nodes, sh("{}    # must show no error", test))

    def _copy_from_peer(self, file: Install, sources: Sequence[str]) -> None:
        source = min(sources, key=self._cluster.missing.__contains__)
        origin = f"{either(sources)}, where corosync must be running"
        if self._cluster.has_ssh:
            # A node without corosync may be down because of this very file.
            copy = sh(
                "{} && {}    # must show a number, and no error",
                over_ssh(source, sh("pidof corosync")),
                fetch(source, file.path, _new(file), _mode(file)),
            )
            others = f" If {source} fails, use another name in the command." if sources[1:] else ""
            self._append(file.nodes, (copy,), "", f"copy it from {origin}.{others}")
        else:
            self._copy_manually(file, f"{file.path} from {origin},", file.nodes)
        if not file.check:
            self.check(file.nodes, success_check(sh("test -s {}", _new(file))))

    def _create_key(self, file: Install, maker: str) -> None:
        others = [node for node in file.nodes if node != maker]
        self.check([maker], sh("corosync-keygen -k {}", _new(file)))
        if self._cluster.has_ssh:
            self.check([maker], *(send(node, _new(file), _mode(file)) for node in others))
        elif others:
            self._copy_manually(file, "that file", others)
        self.check(file.nodes, _same_everywhere([_new(file)]))

    def _copy_manually(self, file: Install, what: str, nodes: Sequence[str]) -> None:
        access = f"with owner {file.access.owner} and mode {_mode(file)}"
        self._steps.append(
            Instruction(f"Copy {what} to {_new(file)} on {_names(nodes)}, {access}.")
        )

    def _add_action(self, action: Action) -> None:
        shell = self._cluster.shell
        match action:
            case Require(Need.DOWN, nodes):
                self.check(nodes, sh("pidof corosync    # must show nothing"))
            case Require(need, nodes):
                place = self._tool_node if need is Need.MEMBERS else nodes[:1]
                self.check(
                    place, sh("corosync-quorumtool -s    # must show: Nodes: {}", len(nodes))
                )
            case Expect(nodes, command, ""):
                self.check(nodes, success_check(sh("{}", command)))
            case Expect(nodes, command, text):
                self.check(nodes, sh("{}    # must show: {}", command, text))
            case Install():
                if not action.keeps_text:
                    self.run(action.nodes, sh("mv -- {} {}", _new(action), action.path))
            case Reload(node):
                self._compare_members()
                self.run([node], *local_commands([action]))
            case Start(nodes, units):
                self._start(nodes, units)
            case Execute(nodes):
                self.run(nodes, *local_commands([action]))
            case SetProperty(name, value):
                change = shell.set_property(name, value) if value else shell.delete_property(name)
                self.run(self._tool_node, change)
            case WhileStopped():
                self._restart(action)
            case InMaintenance(inner):
                self.run(self._tool_node, shell.set_property("maintenance-mode", "true"))
                self._when_idle(inner, WHEN_ONLINE)
                if not self._cluster.maintenance:
                    self.run(self._tool_node, shell.set_property("maintenance-mode", "false"))
            case OnStandby(node, inner):
                name = self._cluster.uname(node) or "NODE"
                question = stop_question([name], ["--all"] if self._cluster.has_ssh else [])
                self.check(self._tool_node, sh("{}    # {}", question, _NO_OBSTACLE))
                self.run(self._tool_node, *shell.standby_commands(name))
                self._when_idle(inner, _WHEN_BACK)
                self.run(self._tool_node, shell.online(name))
            case _:
                # mypy rejects a kind of action that is missing above.
                _: NoReturn = action

    def _when_idle(self, actions: Iterable[Action], when_joined: str) -> None:
        self.check(self._tool_node, _WAIT_FOR_IDLE)
        for action in actions:
            self._add_action(action)
            if isinstance(action, WhileStopped):
                # systemctl returns before Pacemaker has joined.
                self._awaited = when_joined if self._cluster.all_are_members else _WHEN_ELECTED

    def _compare_members(self) -> None:
        """Each member reloads its own files, and leaves the cluster if they differ."""
        cluster = self._cluster
        members = [node for node in cluster.nodes if node not in cluster.missing]
        if members[1:]:
            self.check(members, _same_everywhere([*filter(None, (CONF, cluster.key_file))]))

    def _restart(self, action: WhileStopped) -> None:
        nodes, units = action.nodes, _in_stop_order(action.units)
        if dependents := self._cluster.dependent_units:
            self.run(nodes, sh("systemctl is-active -- {}    # note which are active", dependents))
        # Pacemaker must have left all nodes before any of them loses quorum.
        for batch in [[unit] for unit in units] if nodes[1:] else [units]:
            self.run(nodes, sh("systemctl stop -- {}", batch))
            self._awaited = _WHEN_ENDED if nodes[1:] else ""
        for inner in action.actions:
            self._add_action(inner)
        self._start(nodes, action.units)
        if dependents:
            start = "systemctl start -- {}    # leave out those that were not active on that node"
            self.run(nodes, sh(start, dependents))
        if COROSYNC in action.units and self._cluster.all_are_members:
            self._awaited = _WHEN_MEMBERS

    def _start(self, nodes: Sequence[str], units: Sequence[str]) -> None:
        if PACEMAKER in units and COROSYNC in units and self._cluster.peers:
            self.run(nodes, sh("systemctl start -- {}", [u for u in units if u != PACEMAKER]))
            # Pacemaker may fence the nodes that it does not see.
            are_all_up = self._cluster.all_are_members or {*nodes} >= {*self._cluster.nodes}
            self._awaited, units = _WHEN_MEMBERS if are_all_up else _WHEN_REACHED, [PACEMAKER]
        self.run(nodes, sh("systemctl start -- {}", units))


def _names(nodes: Sequence[str]) -> str:
    return listed([node or "this node" for node in nodes], len(nodes)) if nodes else "this node"


def _capitalized(text: str) -> str:
    return text[:1].upper() + text[1:]


def _files(actions: Iterable[Action]) -> list[Install]:
    return [action for action in flatten(actions) if isinstance(action, Install)]


def _new(file: Install) -> str:
    return f"{file.path}.new"


def _mode(file: Install) -> str:
    return f"{file.access.mode:o}"


def _in_stop_order(units: Sequence[str]) -> list[str]:
    """The daemon of the quorum device stops with corosync. Before that, its vote may be needed."""
    return [unit for unit in reversed(units) if not (unit == DEVICE and COROSYNC in units)]


def success_check(command: Command) -> Command:
    """Returns a check whose result is visible, although its command may print nothing."""
    return sh("{} && echo ok    # must show: ok", command)


def _same_everywhere(paths: Sequence[str]) -> Command:
    return sh("sha256sum -- {}    # must show the same on each node", paths)


def _comparison(path: str, text: bytes | None) -> Command:
    if text is None:
        return success_check(sh("test ! -e {}", path))
    return sh("sha256sum {}    # must begin with: {}", path, sha256(text).hexdigest()[:16])


def _creation(file: Install, edit: TextEdit) -> Command:
    if edit.before is None:
        lines = edit.after.decode().splitlines()
        return sh(
            r"printf '%s\n' {} | install -D -m {} /dev/stdin {}", lines, _mode(file), _new(file)
        )
    copy = sh("cp -p {} {}", file.path, _new(file))
    return sh("{} && {}", copy, sed(edit.before, edit.after, _new(file), in_place=True))


def _announcement(cluster: ClusterContext, actions: Sequence[Action]) -> Iterator[str]:
    """Yields what the steps do to the services, and what they leave behind if the person stops halfway."""
    steps = list(flatten(actions))
    kinds = {type(step) for step in steps}
    stops = [step for step in steps if isinstance(step, WhileStopped) and COROSYNC in step.units]
    if InMaintenance in kinds:
        yield "Services keep running, but Pacemaker does not monitor them until maintenance mode ends."
    elif OnStandby in kinds:
        yield "Services move away first. If you stop halfway, a node will stay in standby."
    elif cluster.pacemaker and any(stop.nodes == cluster.nodes for stop in stops):
        yield "This will stop all of the cluster's services."
