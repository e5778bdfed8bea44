"""Turns actions into a rollout, which hadoctor runs, and into shell lines with which a human does the same.

A change of files is printed as two shell lines. The first only creates the new files next to the old ones.
The second makes the changes and fails without these files, so it is safe to run even if the first has failed.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from difflib import SequenceMatcher
from hashlib import sha256
from typing import NamedTuple

from hadoctor.command import Command, as_word, is_plain, joined, sh
from hadoctor.engine.diff import masked_diff
from hadoctor.facts.node.shell import Shell
from hadoctor.model.reload import Requires
from hadoctor.repair.planners.site import ClusterContext
from hadoctor.repair.procedure import Script
from hadoctor.repair.rollout.actions import (
    CONF,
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
    Rollout,
    SetProperty,
    Start,
    TextEdit,
    WhileStopped,
    flatten,
    nodes_of,
)
from hadoctor.repair.step import Argv, Disruption, check_command


def script(cluster: ClusterContext, *actions: Action, tool_node: str = "") -> Script:
    """Returns lines and rollout for actions. The cluster's tools run on the node `tool_node`, if given."""
    return Script(
        tuple(_all_lines(ShellWriter(cluster, tool_node).choose_transport(actions), actions)),
        make_rollout(cluster, *actions),
    )


def run_local(cluster: ClusterContext, do: Argv, undo: Argv = ()) -> Script:
    return script(cluster, Execute((cluster.local,), do, undo))


def while_stopped(cluster: ClusterContext, *commands: Argv) -> Script:
    """Returns a script that runs commands while the cluster is stopped on this node. Only a human may run
    it, after checking the condition printed above it. It does nothing if another node is missing."""
    restart = drain_restart(
        cluster, cluster.local, *(Execute((cluster.local,), command) for command in commands)
    )
    return script(cluster, Require(Need.MEMBERS, cluster.nodes), restart).for_human_only()


def make_rollout(cluster: ClusterContext, *actions: Action) -> Rollout | None:
    """Returns the rollout for actions, or None if a node is unknown or a word of a command needs quoting. It
    is also None on Proxmox VE, which has its own watchdog and copies corosync.conf itself."""
    named = {node for step in flatten(actions) for node in nodes_of(step)}
    words = [word for step in flatten(actions) if isinstance(step, Execute) for word in step.do]
    unusual = not all(is_plain(word.lstrip("-")) for word in words)
    if cluster.proxmox or unusual or not cluster.nodes or not named <= {*cluster.nodes}:
        return None
    return Rollout(cluster.nodes, actions, max(_disruption(cluster, step) for step in actions))


def diff_lines(path: str, edit: TextEdit) -> list[str]:
    changes = masked_diff(edit.before or b"", edit.after, path, f"{path}.new", 1)
    return [f"  {line}" for line in changes]


def _disruption(cluster: ClusterContext, action: Action) -> Disruption:
    if isinstance(action, Require | Expect):
        return Disruption.NONE
    if isinstance(action, InMaintenance):
        return Disruption.RESTART
    if isinstance(action, OnStandby):
        return Disruption.FAILOVER
    if isinstance(action, Start | WhileStopped):
        moves = cluster.pacemaker and action.units != ("corosync-qdevice",)
        return Disruption.FAILOVER if moves else Disruption.RESTART
    return Disruption.RELOAD


def _all_lines(writer: ShellWriter, actions: Sequence[Action]) -> Iterator[str]:
    flat = list(flatten(actions))
    installs = [action for action in flat if isinstance(action, Install)]
    files = [install for install in installs if not install.only_compares]
    required = [action for action in actions if isinstance(action, Require)]
    variable = [SET_PATH] if any(install.path == CONF for install in installs) else []
    for file in files:
        if isinstance(file.content, TextEdit):
            yield from diff_lines(file.path, file.content)
    if writer.by_pcsd:
        yield "pcsd must run on all nodes, and know them (pcs host auth)."
    if files:
        yield _preparation_heading(files, required)
        yield "$ " + fail_fast(
            *variable,
            sh("rm -f -- {}", [new_path(file) for file in files]),
            *map(writer.requirement_check, required),
            *(check for file in files for check in writer.unchanged_check(file)),
            *map(writer.create_file, files),
        )
    yield from _announcement(writer.cluster, flat)
    yield "$ " + _join_commands([*variable, *writer.commands(actions)])
    if any(isinstance(action, Reload) for action in actions):
        yield "$ corosync-quorumtool -s"


def _join_commands(commands: list[Command]) -> Command:
    return fail_fast(*commands) if commands[1:] else commands[0]


def _preparation_heading(files: list[Install], required: list[Require]) -> str:
    reasons = [STOPS_IF[condition.need] for condition in required]
    if any(isinstance(file.content, TextEdit) and file.nodes[1:] for file in files):
        reasons.append("the nodes have different files")
    text = f"Prepare the new {'files' if files[1:] else 'file'}"
    return f"{text}. This stops if {' or '.join(reasons)}:" if reasons else f"{text}:"


def _announcement(cluster: ClusterContext, steps: list[Action]) -> Iterator[str]:
    """Yields what the line with the changes does, and what it leaves behind if it stops halfway."""
    kinds = {type(action) for action in steps}
    stops = [step for step in steps if isinstance(step, WhileStopped) and "corosync" in step.units]
    full_stop = any(stop.nodes == cluster.nodes for stop in stops)
    if InMaintenance in kinds:
        yield "Services keep running, but Pacemaker does not monitor them in maintenance mode."
        if not cluster.maintenance:
            yield "If the next command stops halfway, end that mode once all nodes are back."
    elif OnStandby in kinds:
        yield "Services move away first. If the next command stops halfway, a node stays on standby."
        if cluster.primaries:
            yield "Before each standby, it waits until another node can take over every primary."
    elif full_stop and cluster.pacemaker:
        yield "This stops all services of the cluster."
    if full_stop:
        yield "Stop corosync on all nodes, and start it again:"
    elif stops[1:]:
        yield "Restart one node after the other:"
    elif any(isinstance(step, Install) and not step.only_compares for step in steps):
        reload = " and reload it" if Reload in kinds else ""
        start = " and start the cluster" if Start in kinds else ""
        yield f"Install it{reload}{start}:"


def activate(cluster: ClusterContext, needs: Requires, *changes: Action) -> tuple[Action, ...]:
    """Returns the changes with the reload or restarts that they need. All nodes must be members."""
    if needs <= Requires.DEVICE_RESTART:
        devices = cluster.nodes if needs is Requires.DEVICE_RESTART else ()
        restarts = (WhileStopped((node,), ("corosync-qdevice",)) for node in devices)
        return *changes, Reload(cluster.nodes[0]), *restarts
    if needs is Requires.ROLLING_RESTART and cluster.can_spare_a_node:
        return *changes, *restart_each(cluster, cluster.nodes)
    return restart_all(cluster, *changes)


def restart_each(cluster: ClusterContext, nodes: tuple[str, ...]) -> tuple[Action, ...]:
    if cluster.needs_running_corosync:
        return tuple(drain_restart(cluster, node) for node in nodes)
    return _in_maintenance(cluster, *(WhileStopped((node,), cluster.units) for node in nodes))


def restart_all(cluster: ClusterContext, *changes: Action) -> tuple[Action, ...]:
    return _in_maintenance(cluster, WhileStopped(cluster.nodes, cluster.units, changes))


def drain_restart(cluster: ClusterContext, node: str, *changes: Action) -> Action:
    """Returns an action that restarts the cluster on a node after its resources have left."""
    restart = WhileStopped((node,), cluster.units, changes)
    return OnStandby(node, (restart,)) if cluster.pacemaker else restart


def start_with(cluster: ClusterContext, file: Install) -> tuple[Action, ...]:
    """Returns actions that install a file without which corosync cannot start, and then start it."""
    return Require(Need.DOWN, file.nodes), file, Start(file.nodes, cluster.units)


def unmask(cluster: ClusterContext, unit: str) -> Action:
    return Execute((cluster.local,), ("systemctl", "unmask", unit), ("systemctl", "mask", unit))


def _in_maintenance(cluster: ClusterContext, *stops: Action) -> tuple[Action, ...]:
    """Wraps stops in maintenance mode, if the resources can keep running through them."""
    can_run_on = cluster.pacemaker and not cluster.needs_running_corosync
    return (InMaintenance(stops),) if can_run_on else stops


SET_PATH = sh("f={}", CONF)
"""Sets `$f` to the path of corosync.conf, to keep a line short. It must come first in that line."""
STOPS_IF = {
    Need.MEMBERS: "a node is missing",
    Need.DOWN: "corosync runs",
    Need.OUTSIDE: "another node is a member",
}
_TIMEOUT = 300
_PIDOF = sh("pidof corosync")
_QUORUM = sh("corosync-quorumtool -s")
_MONITOR = sh("crm_mon --one-shot --output-as=xml")
_WAIT_FOR_IDLE = sh("crm_resource --wait --timeout={}s", _TIMEOUT)


def new_path(file: Install) -> str:
    return sh("$f.new") if file.path == CONF else f"{file.path}.new"


def _shell_path(file: Install) -> str:
    return sh("$f") if file.path == CONF else file.path


def _octal_mode(file: Install) -> str:
    return f"{file.access.mode:o}"


class ShellWriter(NamedTuple):
    """Writes the commands for each action, for a shell on this node that stops at an error."""

    cluster: ClusterContext
    tool_node: str = ""
    """The node on which the cluster's tools run; empty for this one."""
    by_pcsd: bool = False
    """Whether pcs reaches the other nodes, instead of ssh."""

    def choose_transport(self, actions: Sequence[Action]) -> ShellWriter:
        """Chooses pcs over ssh only if pcs can do every remote step: a line that needs both pcsd and ssh
        could stop halfway. crmsh is never used, as it skips a node that does not answer a ping."""
        cluster, steps = self.cluster, list(flatten(actions))
        remote_steps = [step for step in steps if _is_remote(step, cluster.local)]
        named = all(is_plain(node) and cluster.uname(node) == node for node in cluster.nodes)
        usable = (
            cluster.shell is Shell.PCS and cluster.all_are_members and named and not self.tool_node
        )
        reloads = any(isinstance(step, Reload) for step in steps)
        supported = all(_pcs_supports(step, cluster, reloads) for step in remote_steps)
        return self._replace(by_pcsd=bool(remote_steps) and usable and supported)

    def commands(self, actions: Iterable[Action]) -> Iterator[Command]:
        """Yields the commands for actions whose new files exist on this node. Each file is checked before
        anything stops: with ssh, on all nodes."""
        if self.by_pcsd:
            yield sh("pcs status pcsd {}", self.cluster.nodes)
        for action in actions:
            for step in flatten([action]):
                if isinstance(step, Install) and not step.only_compares:
                    yield from self._send_file(step)
            yield from self._action_commands(action)

    def requirement_check(self, require: Require | Expect) -> Command:
        """Returns a command that fails unless the requirement holds, or if a node cannot be asked."""
        if isinstance(require, Expect):
            grep = sh(" | grep -F -e {}", require.text) if require.text else []
            return self._on(require.nodes, sh("{}{}", require.command, grep))
        why = _or_fail(STOPS_IF[require.need])
        if require.need is Need.DOWN:
            # `set -e` ignores a command that begins with `!`.
            why = _or_fail("corosync runs, or ssh failed") if require.nodes[1:] else why
            return on_all(self.cluster.local, require.nodes, sh('test -z "$({})"', _PIDOF), why)
        return sh("{}{}", self._has_members(require), why)

    def unchanged_check(self, file: Install) -> Iterator[Command]:
        """Yields a command that fails if any node has a different file by now."""
        if not isinstance(file.content, TextEdit):
            return
        text = file.content.before
        if text is None:
            yield self._on(file.nodes, sh("test ! -e {}", _shell_path(file)))
        elif self.by_pcsd and _is_remote(file, self.cluster.local):
            # pcs prints the file without blanks at its end.
            same = _grep_digest(text.rstrip() + b"\n")
            yield on_each(file.nodes, sh("pcs cluster corosync $node | sha256sum{}", same))
        else:
            summed = sh("sha256sum {}", _shell_path(file))
            yield on_all(self.cluster.local, file.nodes, summed, _grep_digest(text))

    def create_file(self, file: Install) -> Command:
        content, new = file.content, new_path(file)
        if isinstance(content, TextEdit):
            if content.before is None:
                lines = content.after.decode().splitlines()
                return sh(
                    r"printf '%s\n' {} | install -D -m {} /dev/stdin {}",
                    lines,
                    _octal_mode(file),
                    new,
                )
            return sh("{} > {}", sed(content.before, content.after, _shell_path(file)), new)
        if isinstance(content, PeerCopy):
            copy = fetch(content.sources, file.path, f"{file.path}.new", mode=_octal_mode(file))
            return on_each(content.sources, sh("{} && {} && break", remote(_PIDOF), copy))
        return sh("corosync-keygen -k {}", new)

    def _send_file(self, file: Install) -> Iterator[Command]:
        new = new_path(file)
        check = [check_command(file.check, new)] if file.check else []
        yield from check or [sh("test -s {}", new)]
        others = [node for node in file.nodes if node != self.cluster.local]
        if others and not self.by_pcsd:
            plain = sh("scp {0} {1}:{0}", new, scp_host(others))
            copy = plain if file.path == CONF else send(others, new, _octal_mode(file))
            yield on_each(others, copy, *map(remote, check))

    def _action_commands(self, action: Action) -> Iterator[Command]:
        shell = self.cluster.shell
        if isinstance(action, Require | Expect):
            yield self.requirement_check(action)
        elif isinstance(action, Install) and action.only_compares:
            yield from self.unchanged_check(action)
        elif isinstance(action, Install):
            yield from self._install_file(action)
        elif isinstance(action, Reload):
            yield sh("corosync-cfgtool -R")
        elif isinstance(action, Start) and self.by_pcsd and _is_remote(action, self.cluster.local):
            # pcs gives up after a minute, which SBD_DELAY_START can exceed.
            timeout = (
                [f"--request-timeout={_TIMEOUT}"] if self.cluster.needs_running_corosync else []
            )
            yield sh("pcs cluster start {}", [*action.nodes, *timeout])
        elif isinstance(action, Start):
            yield self._on(action.nodes, sh("systemctl start -- {}", action.units))
        elif isinstance(action, SetProperty):
            name, value = action
            yield shell.set_property(name, value) if value else shell.delete_property(name)
        elif isinstance(action, Execute):
            yield self._on(action.nodes, sh("{}", action.do))
        elif isinstance(action, WhileStopped):
            yield from self._restart(action)
            if "corosync" in action.units and self.cluster.all_are_members:
                yield _wait(
                    self._has_members(Require(Need.MEMBERS, self.cluster.nodes)), "all members"
                )
        else:
            yield from self._wrap_actions(action)

    def _install_file(self, file: Install) -> Iterator[Command]:
        move = sh("mv -- {} {}", new_path(file), _shell_path(file))
        if not self.by_pcsd or not _is_remote(file, self.cluster.local):
            yield self._on(file.nodes, move)
        elif file.path == CONF:
            yield from (move, sh("pcs cluster sync"))
        else:
            yield sh("pcs cluster authkey corosync {0}; rm {0}", new_path(file))

    def _wrap_actions(self, action: InMaintenance | OnStandby) -> Iterator[Command]:
        shell = self.cluster.shell
        if isinstance(action, OnStandby):
            name = self.cluster.uname(action.node) or "NODE"
            begin, end = shell.standby(name), [shell.online(name)]
            if self.cluster.primaries:
                yield from self._wait_for_replica(name)
        else:
            begin = shell.set_property("maintenance-mode", "true")
            end = (
                []
                if self.cluster.maintenance
                else [shell.set_property("maintenance-mode", "false")]
            )
        yield from map(self._run_tool, (begin, _WAIT_FOR_IDLE))
        for step in action.actions:
            if isinstance(step, WhileStopped):
                yield from self._restart(step)
                yield from self._wait_for_rejoin(step)
            else:
                yield from self._action_commands(step)
        yield from map(self._run_tool, end)

    def _wait_for_replica(self, node: str) -> Iterator[Command]:
        """Waits until the scheduler would promote a replica, which may be long after the replica's start."""
        future = self._run_tool(sh("crm_simulate -LS --node-down {}", node))
        # Counts the promoted instances in the part of the output that shows the resulting state.
        count = sh(r"{} | sed 1,/^Revised/d | grep -cE '\s(Promoted|Masters?)[: ]'", future)
        yield self._run_tool(_WAIT_FOR_IDLE)
        yield _wait(
            sh('test "$({})" -ge {}', count, self.cluster.primaries), "a promotable replica"
        )

    def _wait_for_rejoin(self, action: WhileStopped) -> Iterator[Command]:
        """Waits for Pacemaker to rejoin the cluster, as systemctl returns before that."""
        if self.cluster.all_are_members:
            online = self._run_tool(sh("""{} | grep -c 'online="true".*type="member"'""", _MONITOR))
            yield _wait(sh('test "$({})" = {}', online, len(self.cluster.nodes)), "all nodes")
            return
        elected = sh("{} | grep 'current_dc present=.true'", _MONITOR)
        yield from (_wait(self._on((node,), elected), "a DC") for node in action.nodes)

    def _has_members(self, require: Require) -> Command:
        members = require.need is Need.MEMBERS
        status = self._run_tool(_QUORUM) if members else self._on(require.nodes[:1], _QUORUM)
        return sh("{} | grep '^Nodes: *{}$'", status, len(require.nodes))

    def _restart(self, action: WhileStopped) -> Iterator[Command]:
        nodes, corosync = action.nodes, "corosync" in action.units
        units = [
            unit for unit in action.units[::-1] if not (corosync and unit == "corosync-qdevice")
        ]
        if self.by_pcsd and _is_remote(action, self.cluster.local):
            # With --all, pcs would skip a member that the local corosync.conf lacks.
            yield sh("pcs cluster stop {}", nodes)
        else:
            # Pacemaker must have left all nodes before any of them loses quorum.
            for batch in [[unit] for unit in units] if nodes[1:] else [units]:
                yield self._on(nodes, sh("systemctl stop -- {}", batch))
        for step in action.actions:
            yield from self._action_commands(step)
        yield from self._action_commands(Start(nodes, action.units))

    def _on(self, nodes: tuple[str, ...], command: Command) -> Command:
        return on_all(self.cluster.local, nodes, command)

    def _run_tool(self, command: Command) -> Command:
        return remote(command, self.tool_node) if self.tool_node else command


def _is_remote(step: Action, local: str) -> bool:
    if isinstance(step, Reload | SetProperty | InMaintenance | OnStandby):
        return False
    if isinstance(step, Require) and step.need is Need.MEMBERS:
        return False
    copied = isinstance(step, Install) and isinstance(step.content, PeerCopy)
    return copied or step.nodes != (local,)


def _pcs_supports(step: Action, cluster: ClusterContext, reloads: bool) -> bool:
    if isinstance(step, Start | WhileStopped):
        return step.units == cluster.units and cluster.pacemaker
    if not isinstance(step, Install) or step.nodes != cluster.nodes:
        return False
    if isinstance(step.content, TextEdit) and step.path == CONF:
        # pcs sends the file to the nodes that it names.
        names = re.findall(r"(?m)^\s*name:\s*(\S+)", step.content.after.decode("latin-1"))
        return tuple(sorted(names)) == cluster.nodes
    # pcs always reloads corosync after it has sent a key.
    return isinstance(step.content, NewKey) and step.path == "/etc/corosync/authkey" and reloads


def _grep_digest(text: bytes) -> Command:
    return sh(" | grep ^{}{}", sha256(text).hexdigest()[:16], _or_fail("the file differs"))


def _or_fail(why: str) -> Command:
    return sh(" || (echo {}; false)", why)


def _wait(condition: Command, goal: str) -> Command:
    fail_if_late = sh(
        "((SECONDS<{})) || { echo {}; exit 1; }", _TIMEOUT, f"timed out waiting for {goal}"
    )
    return sh("(SECONDS=0; until {}; do {}; sleep 1; done)", condition, fail_if_late)


LOOP_NODE = sh("$node")
_EMPTY = sh("")


def on_each(nodes: Sequence[str], *commands: Command) -> Command:
    loop = sh("for node in {}; do {}; done", nodes, joined("; ", commands))
    # Otherwise the shell would split and expand $node.
    return loop if all(map(is_plain, nodes)) else sh("(IFS=; set -f; {})", loop)


def on_all(local: str, nodes: Sequence[str], command: Command, suffix: Command = _EMPTY) -> Command:
    """Returns a command for all nodes, without ssh on this one. `suffix` follows each, outside of ssh."""
    others = [node for node in nodes if node != local]
    parts = [sh("{}{}", command, suffix)] if local in nodes else []
    if len(others) == 1:
        parts.append(sh("{}{}", remote(command, others[0]), suffix))
    elif others or not parts:
        parts.append(on_each(others, sh("{}{}", remote(command), suffix)))
    return joined("; ", parts)


def remote(command: Command, node: str = LOOP_NODE, *, timeout: int = 0) -> Command:
    """Wraps a command in ssh. `$f`, the file of a procedure, is set only on this node."""
    simple = re.fullmatch(r"(?:[\w@%+=:,./ -]|\$f\b)*", command, re.ASCII)
    ssh = sh("ssh -o ConnectTimeout={}", timeout) if timeout else sh("ssh")
    return sh("{} root@{} {}", ssh, node, command if simple else as_word(command))


def send(nodes: Sequence[str], path: str, mode: str = "600") -> Command:
    """Copies a file to the node of a loop over `nodes`. Some releases of scp hand the path to a
    shell there and others don't, so no quoting suits all: a file with an unusual path goes through
    ssh, and gets `mode`."""
    if is_plain(path):
        return sh("scp -p {0} {1}:{0}", path, scp_host(nodes))
    return sh("{} < {}", remote(_write_stdin(path, mode)), path)


def fetch(
    nodes: Sequence[str], path: str, new: str, node: str = LOOP_NODE, mode: str = "600"
) -> Command:
    """Copies a file from one of `nodes` to `new`, like `send`."""
    if is_plain(path):
        return sh("scp -p {}:{} {}", scp_host(nodes, node), path, new)
    exists, read = remote(sh("test -f {}", path), node), remote(sh("cat -- {}", path), node)
    return sh("{} && {} | {}", exists, read, _write_stdin(new, mode))


def scp_host(nodes: Sequence[str], node: str = LOOP_NODE) -> Command:
    """Returns one of `nodes` as scp needs it, with brackets around an IPv6 address."""
    return sh(r"root@\[{}\]", node) if any(":" in node for node in nodes) else sh("root@{}", node)


def fail_fast(*commands: Command) -> Command:
    """Joins commands into a line that stops at the first failure, without ending the login shell."""
    return sh("(set -e; {})", joined("; ", commands))


def _write_stdin(path: str, mode: str) -> Command:
    return sh("install -m {} -- /dev/stdin {}", mode, path)


def sed(before: bytes, after: bytes, path: str) -> Command:
    """Returns the command that prints a file with the change."""
    options = [
        word
        for part in _sed_args(_split_lines(before), _split_lines(after))
        for word in ("-e", part)
    ]
    return sh("sed {} {}", options, path) if options else sh("cat {}", path)


def _split_lines(text: bytes) -> list[str]:
    return text.decode("utf-8", "surrogateescape").removesuffix("\n").split("\n")


def _sed_args(old: list[str], new: list[str]) -> Iterator[str]:
    for kind, start, end, first, last in SequenceMatcher(None, old, new, False).get_opcodes():
        added = new[first:last]
        if kind == "equal":
            continue
        if end - start == len(added) and all(added):
            yield from (f"{n}c\\{_sed_escape(line)}" for n, line in enumerate(added, start + 1))
        elif start == len(old) and all(added):
            yield from (f"$a\\{_sed_escape(line)}" for line in added)
        else:
            if start == len(old):
                start, added = start - 1, [old[-1], *added]
            # `i` does not accept an empty text, so the empty hold space is printed instead.
            for line in added:
                yield f"{start + 1}i\\{_sed_escape(line)}" if line else f"{start + 1}{{x;p;x}}"
            if end > start:
                yield f"{start + 1},{end}d"


def _sed_escape(line: str) -> str:
    return line.replace("\\", "\\\\").replace("\t", "\\t")
