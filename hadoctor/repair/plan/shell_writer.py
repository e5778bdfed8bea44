"""Writes the actions of a rollout as shell commands, which reach other nodes with ssh or pcs.

Procedures avoid `crm cluster stop --all`, which skips a silent node and still reports success, and
`crm corosync push`, which does not test the file.

The commands need systemd. Those for a standby do not notice a Redis replica whose link is down.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from hashlib import sha256
from typing import NamedTuple

from hadoctor.command import Command, is_plain, sh
from hadoctor.engine.sed import sed
from hadoctor.facts.node.shell import Shell
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.work.actions import (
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
    SetProperty,
    Start,
    TextEdit,
    WhileStopped,
    flatten,
)
from hadoctor.repair.work.remote_shell import fetch, on_all, on_each, remote, scp_host, send
from hadoctor.repair.work.step import check_command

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
_NOTED_UNITS = "/run/hadoctor-units"
"""The file in which a procedure notes the units to start again."""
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

    def needs_ssh(self, actions: Sequence[Action]) -> bool:
        if self.by_pcsd:
            return False
        steps = list(flatten(actions))
        compares_files = any(isinstance(step, Reload) for step in steps)
        is_remote = any(_is_remote(step, self.cluster.local) for step in steps)
        return is_remote or compares_files or bool(self.tool_node)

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
            yield from self._same_files_check()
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

    def _same_files_check(self) -> Iterator[Command]:
        """Yields a command that fails if a member would reload other files. pcsd cannot compare keys."""
        cluster = self.cluster
        members = [peer for peer in cluster.peers if peer not in cluster.missing]
        if members and not self.by_pcsd:
            sums = remote(sh("sha256sum -- {}", [*filter(None, (CONF, cluster.key_file))]))
            yield on_each(members, sh("{} | sha256sum -c", sums))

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
            # `set -e` would ignore a failure on the left of `&&`.
            begin, end = list(shell.standby_commands(name)), [shell.online(name)]
            if self.cluster.primaries:
                yield from self._wait_for_replica(name)
        else:
            begin = [shell.set_property("maintenance-mode", "true")]
            end = (
                []
                if self.cluster.maintenance
                else [shell.set_property("maintenance-mode", "false")]
            )
        yield from map(self._run_tool, (*begin, _WAIT_FOR_IDLE))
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
            # A node that is still joining is online too, but pending.
            count = sh("""{} | grep -c 'online="true".*pending="false".*type="member"'""", _MONITOR)
            joined = self._run_tool(count)
            yield _wait(sh('test "$({})" = {}', joined, len(self.cluster.nodes)), "all nodes")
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
        dependents = self.cluster.dependent_units
        if dependents:
            # Only those that are active on each node are started again.
            active = sh(
                "systemctl list-units --plain --no-legend --full --state=active -- {}", dependents
            )
            yield self._on(nodes, sh("{} | cut -d' ' -f1 > {}", active, _NOTED_UNITS))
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
        if dependents:
            again = sh(r"xargs -r -d '\n' -a {} systemctl start --no-block --", _NOTED_UNITS)
            yield self._on(nodes, again)
            yield self._on(nodes, sh("rm {}", _NOTED_UNITS))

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
    if isinstance(step, WhileStopped) and cluster.dependent_units:
        return False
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
