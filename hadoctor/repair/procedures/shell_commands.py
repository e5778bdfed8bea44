"""The commands for each action of a rollout, for a shell on this node that stops at an error."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from hashlib import sha256
from typing import NamedTuple

from hadoctor.command import Command, sh
from hadoctor.repair.procedures.on_nodes import fetch, on_each, remote, scp_host, send
from hadoctor.repair.procedures.sed import sed
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import (
    Action,
    Copied,
    Edited,
    Execute,
    Expect,
    InMaintenance,
    Install,
    Need,
    OnStandby,
    Reload,
    Require,
    SetProperty,
    Start,
    WhileStopped,
    flattened,
)
from hadoctor.repair.shared_files import CONF
from hadoctor.repair.step import for_file

THE_FILE = sh("f={}", CONF)
"""Must come first in a line that installs corosync.conf. It keeps the line short."""
_RUNS = sh("pidof corosync")
_STATUS = sh("corosync-quorumtool -s")
_MONITOR = sh("crm_mon --one-shot --output-as=xml")
_SETTLED = sh("crm_resource --wait --timeout=300s")


def new_name(file: Install) -> str:
    return sh("$f.new") if file.path == CONF else f"{file.path}.new"


def _name(file: Install) -> str:
    return sh("$f") if file.path == CONF else file.path


def _mode(file: Install) -> str:
    return f"{file.access.mode:o}"


class Writer(NamedTuple):
    site: Site
    asking: str = ""
    """The node on which the cluster's tools run; empty for this one."""

    def all_of(self, actions: Iterable[Action]) -> Iterator[Command]:
        """The new files exist on this node. Each is checked on all nodes before anything stops."""
        for action in actions:
            for one in flattened([action]):
                if isinstance(one, Install) and not one.only_compares:
                    yield from self._sent(one)
            yield from self._of(action)

    def required(self, require: Require | Expect) -> Command:
        """Also fails if a node cannot be asked."""
        if isinstance(require, Expect):
            found = sh(" | grep -F -e {}", require.text) if require.text else []
            return self._on(require.nodes, sh("{}{}", require.command, found))
        if require.need is Need.DOWN:
            # `set -e` ignores a command that begins with `!`.
            local = require.nodes == (self.site.own,)
            return (
                sh('test -z "$({})"', _RUNS)
                if local
                else self._on(require.nodes, sh("! {}", _RUNS))
            )
        members = require.need is Need.MEMBERS
        status = self._asked(_STATUS) if members else self._on(require.nodes[:1], _STATUS)
        return sh("{} | grep '^Nodes: *{}$'", status, len(require.nodes))

    def unchanged(self, file: Install) -> Iterator[Command]:
        """Fails if a node has a different file, or if this one has changed meanwhile."""
        if not isinstance(file.content, Edited):
            return
        if file.content.before is None:
            yield self._on(file.nodes, sh("test ! -e {}", _name(file)))
            return
        digest = sha256(file.content.before).hexdigest()[:16]
        same = sh("{} | grep ^{}", remote(sh("sha256sum {}", _name(file))), digest)
        yield on_each(file.nodes, same)

    def created(self, file: Install) -> Command:
        """Writes the new file on this node, next to the old one."""
        content, new = file.content, new_name(file)
        if isinstance(content, Edited):
            if content.before is None:
                lines = content.after.decode().splitlines()
                return sh(
                    r"printf '%s\n' {} | install -D -m {} /dev/stdin {}", lines, _mode(file), new
                )
            return sh("{} > {}", sed(content.before, content.after, _name(file)), new)
        if isinstance(content, Copied):
            copy = fetch(content.sources, file.path, f"{file.path}.new", mode=_mode(file))
            return on_each(content.sources, sh("{} && {} && break", remote(_RUNS), copy))
        return sh("corosync-keygen -k {}", new)

    def _sent(self, file: Install) -> Iterator[Command]:
        new = new_name(file)
        check = [for_file(file.check, new)] if file.check else []
        yield from check or [sh("test -s {}", new)]
        if others := [node for node in file.nodes if node != self.site.own]:
            plain = sh("scp {0} {1}:{0}", new, scp_host(others))
            copy = plain if file.path == CONF else send(others, new, _mode(file))
            yield on_each(others, copy, *map(remote, check))

    def _of(self, action: Action) -> Iterator[Command]:
        shell = self.site.shell
        if isinstance(action, Require | Expect):
            yield self.required(action)
        elif isinstance(action, Install) and action.only_compares:
            yield from self.unchanged(action)
        elif isinstance(action, Install):
            yield self._on(action.nodes, sh("mv -- {} {}", new_name(action), _name(action)))
        elif isinstance(action, Reload):
            yield sh("corosync-cfgtool -R")
        elif isinstance(action, Start):
            yield self._on(action.nodes, sh("systemctl start -- {}", action.units))
        elif isinstance(action, SetProperty):
            name, value = action
            yield shell.set_property(name, value) if value else shell.delete_property(name)
        elif isinstance(action, Execute):
            yield self._on(action.nodes, sh("{}", action.do))
        elif isinstance(action, WhileStopped):
            yield from self._restarted(action)
        else:
            yield from self._around(action)

    def _around(self, action: InMaintenance | OnStandby) -> Iterator[Command]:
        shell = self.site.shell
        if isinstance(action, OnStandby):
            name = self.site.uname(action.node) or "NODE"
            begin, end = shell.standby(name), [shell.online(name)]
        else:
            begin = shell.set_property("maintenance-mode", "true")
            end = [] if self.site.maintenance else [shell.set_property("maintenance-mode", "false")]
        yield from map(self._asked, (begin, _SETTLED))
        for one in action.actions:
            yield from self._of(one)
            if isinstance(one, WhileStopped):
                # systemctl returns before Pacemaker has rejoined the cluster.
                yield self._rejoined(one)
        yield from map(self._asked, end)

    def _rejoined(self, action: WhileStopped) -> Command:
        if not self.site.complete:
            return self._on(
                action.nodes, _until(sh("{} | grep 'current_dc present=.true'", _MONITOR))
            )
        online = self._asked(sh("""{} | grep -c 'online="true".*type="member"'""", _MONITOR))
        return _until(sh('test "$({})" = {}', online, len(self.site.nodes)))

    def _restarted(self, action: WhileStopped) -> Iterator[Command]:
        nodes, corosync = action.nodes, "corosync" in action.units
        units = [one for one in action.units[::-1] if not (corosync and one == "corosync-qdevice")]
        # Pacemaker must have left all nodes before any of them loses quorum.
        for some in [[one] for one in units] if nodes[1:] else [units]:
            yield self._on(nodes, sh("systemctl stop -- {}", some))
        for one in action.actions:
            yield from self._of(one)
        yield from self._of(Start(nodes, action.units))
        if corosync and self.site.complete:
            yield _until(self.required(Require(Need.MEMBERS, self.site.nodes)))

    def _on(self, nodes: tuple[str, ...], command: Command) -> Command:
        if nodes == (self.site.own,):
            return command
        return remote(command, nodes[0]) if len(nodes) == 1 else on_each(nodes, remote(command))

    def _asked(self, command: Command) -> Command:
        return remote(command, self.asking) if self.asking else command


def _until(condition: Command) -> Command:
    return sh("until {}; do sleep 1; done", condition)
