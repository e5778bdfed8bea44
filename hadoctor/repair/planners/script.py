"""Turns actions into a rollout, and into the lines with which a human does the same.

New files get a line of their own, which only creates them next to the old ones. The line with the
changes fails without them: so it is safe to run both, even if the first one fails.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from difflib import SequenceMatcher
from hashlib import sha256
from typing import NamedTuple

from hadoctor.command import Command, as_word, is_plain, joined, sh
from hadoctor.engine.fix import difference
from hadoctor.facts.node.shell import Shell
from hadoctor.model.reload import Needs
from hadoctor.repair.planners.site import Site
from hadoctor.repair.procedure import Script
from hadoctor.repair.rollout.actions import (
    CONF,
    Action,
    Copied,
    Edited,
    Execute,
    Expect,
    InMaintenance,
    Install,
    Need,
    NewKey,
    OnStandby,
    Reload,
    Require,
    Rollout,
    SetProperty,
    Start,
    WhileStopped,
    flattened,
    nodes_of,
)
from hadoctor.repair.step import Argv, Disruption, for_file


def script(site: Site, *actions: Action, asking: str = "") -> Script:
    """`asking`: the node on which the cluster's tools run, if they may not work on this one."""
    return Script(
        tuple(_lines(Writer(site, asking).suiting(actions), actions)), rollout(site, *actions)
    )


def here(site: Site, do: Argv, undo: Argv = ()) -> Script:
    """One command on this node."""
    return script(site, Execute((site.own,), do, undo))


def while_stopped(site: Site, *commands: Argv) -> Script:
    """Runs commands while the cluster is stopped on this node. They are shown after a condition,
    and so without `$`. They do nothing if another node is missing."""
    restart = emptied(site, site.own, *(Execute((site.own,), command) for command in commands))
    return script(site, Require(Need.MEMBERS, site.nodes), restart).after_a_decision()


def rollout(site: Site, *actions: Action) -> Rollout | None:
    """None on Proxmox VE, which has its own watchdog and copies corosync.conf itself, if a node has
    no name, and if a command has an unusual name in it."""
    named = {node for one in flattened(actions) for node in nodes_of(one)}
    words = [word for one in flattened(actions) if isinstance(one, Execute) for word in one.do]
    unusual = not all(is_plain(word.lstrip("-")) for word in words)
    if site.proxmox or unusual or not site.nodes or not named <= {*site.nodes}:
        return None
    return Rollout(site.nodes, actions, max(_disruption(site, action) for action in actions))


def shown(path: str, edit: Edited) -> list[str]:
    changes = difference(edit.before or b"", edit.after, path, f"{path}.new", 1)
    return [f"  {line}" for line in changes]


def _disruption(site: Site, action: Action) -> Disruption:
    if isinstance(action, Require | Expect):
        return Disruption.NONE
    if isinstance(action, InMaintenance):
        return Disruption.RESTART
    if isinstance(action, OnStandby):
        return Disruption.FAILOVER
    if isinstance(action, Start | WhileStopped):
        moves = site.pacemaker and action.units != ("corosync-qdevice",)
        return Disruption.FAILOVER if moves else Disruption.RESTART
    return Disruption.RELOAD


def _lines(writer: Writer, actions: Sequence[Action]) -> Iterator[str]:
    every = list(flattened(actions))
    named = [one for one in every if isinstance(one, Install)]
    files = [one for one in named if not one.only_compares]
    required = [action for action in actions if isinstance(action, Require)]
    name = [THE_FILE] if any(one.path == CONF for one in named) else []
    for file in files:
        yield from shown(file.path, file.content) if isinstance(file.content, Edited) else ()
    if writer.by_pcsd:
        yield "pcsd must run on all nodes, and know them (pcs host auth)."
    if files:
        yield _preparation(files, required)
        yield "$ " + all_or_nothing(
            *name,
            sh("rm -f -- {}", [new_name(file) for file in files]),
            *map(writer.required, required),
            *(check for file in files for check in writer.unchanged(file)),
            *map(writer.created, files),
        )
    yield from _announcement(writer.site, every)
    yield "$ " + _line([*name, *writer.all_of(actions)])
    if any(isinstance(action, Reload) for action in actions):
        yield "$ corosync-quorumtool -s"


def _line(commands: list[Command]) -> Command:
    return all_or_nothing(*commands) if commands[1:] else commands[0]


def _preparation(files: list[Install], required: list[Require]) -> str:
    reasons = [STOPS_IF[condition.need] for condition in required]
    if any(isinstance(file.content, Edited) and file.nodes[1:] for file in files):
        reasons.append("the nodes have different files")
    text = f"Prepare the new {'files' if files[1:] else 'file'}"
    return f"{text}. This stops if {' or '.join(reasons)}:" if reasons else f"{text}:"


def _announcement(site: Site, every: list[Action]) -> Iterator[str]:
    """What the line with the changes does, and what it leaves behind if it stops halfway."""
    kinds = {type(one) for one in every}
    stops = [one for one in every if isinstance(one, WhileStopped) and "corosync" in one.units]
    whole = any(stop.nodes == site.nodes for stop in stops)
    if InMaintenance in kinds:
        yield "Services keep running, but Pacemaker does not monitor them in maintenance mode."
        if not site.maintenance:
            yield "If the next command stops halfway, end that mode once all nodes are back."
    elif OnStandby in kinds:
        yield "Services move away first. If the next command stops halfway, a node stays on standby."
        if site.primaries:
            yield "Before each standby, it waits until another node can take over every primary."
    elif whole and site.pacemaker:
        yield "This stops all services of the cluster."
    if whole:
        yield "Stop corosync on all nodes, and start it again:"
    elif stops[1:]:
        yield "Restart one node after the other:"
    elif any(isinstance(one, Install) and not one.only_compares for one in every):
        then = " and reload it" * (Reload in kinds) + " and start the cluster" * (Start in kinds)
        yield f"Install it{then}:"


# The ways to make a change take effect, each with as little disruption as the cluster allows.


def in_effect(site: Site, needs: Needs, *changes: Action) -> tuple[Action, ...]:
    """Changes of corosync's files, and what makes it use them. All nodes are members."""
    if needs <= Needs.DEVICE_RESTART:
        devices = site.nodes if needs is Needs.DEVICE_RESTART else ()
        restarts = (WhileStopped((node,), ("corosync-qdevice",)) for node in devices)
        return *changes, Reload(site.nodes[0]), *restarts
    if needs is Needs.ROLLING_RESTART and site.can_spare_a_node:
        return *changes, *in_turn(site, site.nodes)
    return all_stopped(site, *changes)


def in_turn(site: Site, nodes: tuple[str, ...]) -> tuple[Action, ...]:
    """Restarts the cluster on one node after the other."""
    if site.tied:
        return tuple(emptied(site, node) for node in nodes)
    return _unmanaged(site, *(WhileStopped((node,), site.units) for node in nodes))


def all_stopped(site: Site, *changes: Action) -> tuple[Action, ...]:
    return _unmanaged(site, WhileStopped(site.nodes, site.units, changes))


def emptied(site: Site, node: str, *changes: Action) -> Action:
    """Restarts the cluster on a node, after its resources have left."""
    restart = WhileStopped((node,), site.units, changes)
    return OnStandby(node, (restart,)) if site.pacemaker else restart


def started_with(site: Site, file: Install) -> tuple[Action, ...]:
    """For a node on which corosync cannot start without this file."""
    return Require(Need.DOWN, file.nodes), file, Start(file.nodes, site.units)


def unmask(site: Site, unit: str) -> Action:
    return Execute((site.own,), ("systemctl", "unmask", unit), ("systemctl", "mask", unit))


def _unmanaged(site: Site, *stops: Action) -> tuple[Action, ...]:
    """Resources keep running through the stops, if they can."""
    return (InMaintenance(stops),) if site.pacemaker and not site.tied else stops


# The commands for each action of a rollout, for a shell on this node that stops at an error.

THE_FILE = sh("f={}", CONF)
"""Must come first in a line that installs corosync.conf. It keeps the line short."""
STOPS_IF = {
    Need.MEMBERS: "a node is missing",
    Need.DOWN: "corosync runs",
    Need.OUTSIDE: "another node is a member",
}
_LIMIT = 300
"""Every wait ends after this many seconds."""
_RUNS = sh("pidof corosync")
_STATUS = sh("corosync-quorumtool -s")
_MONITOR = sh("crm_mon --one-shot --output-as=xml")
_SETTLED = sh("crm_resource --wait --timeout={}s", _LIMIT)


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
    by_pcsd: bool = False
    """Whether pcs reaches the other nodes, instead of ssh."""

    def suiting(self, actions: Sequence[Action]) -> Writer:
        """Uses pcs only if it can do every step on other nodes: a line that needs both pcsd and ssh
        could stop halfway. crmsh is never used, as it skips a node that does not answer a ping."""
        site, steps = self.site, list(flattened(actions))
        far = [step for step in steps if _is_far(step, site.own)]
        named = all(is_plain(node) and site.uname(node) == node for node in site.nodes)
        usable = site.shell is Shell.PCS and site.complete and named and not self.asking
        reloads = any(isinstance(step, Reload) for step in steps)
        able = all(_pcs_can(step, site, reloads) for step in far)
        return self._replace(by_pcsd=bool(far) and usable and able)

    def all_of(self, actions: Iterable[Action]) -> Iterator[Command]:
        """The new files exist on this node. Each is checked before anything stops: with ssh, on all
        nodes."""
        if self.by_pcsd:
            yield sh("pcs status pcsd {}", self.site.nodes)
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
        why = _otherwise(STOPS_IF[require.need])
        if require.need is Need.DOWN:
            # `set -e` ignores a command that begins with `!`.
            why = _otherwise("corosync runs, or ssh failed") if require.nodes[1:] else why
            return on_all(self.site.own, require.nodes, sh('test -z "$({})"', _RUNS), why)
        return sh("{}{}", self._members(require), why)

    def unchanged(self, file: Install) -> Iterator[Command]:
        """Fails if a node has a different file, or if this one has changed meanwhile."""
        if not isinstance(file.content, Edited):
            return
        text = file.content.before
        if text is None:
            yield self._on(file.nodes, sh("test ! -e {}", _name(file)))
        elif self.by_pcsd and _is_far(file, self.site.own):
            # pcs prints the file without blanks at its end.
            same = _has_digest(text.rstrip() + b"\n")
            yield on_each(file.nodes, sh("pcs cluster corosync $node | sha256sum{}", same))
        else:
            summed = sh("sha256sum {}", _name(file))
            yield on_all(self.site.own, file.nodes, summed, _has_digest(text))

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
        others = [node for node in file.nodes if node != self.site.own]
        if others and not self.by_pcsd:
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
            yield from self._installed(action)
        elif isinstance(action, Reload):
            yield sh("corosync-cfgtool -R")
        elif isinstance(action, Start) and self.by_pcsd and _is_far(action, self.site.own):
            # pcs gives up after a minute, which SBD_DELAY_START can exceed.
            patience = [f"--request-timeout={_LIMIT}"] * self.site.tied
            yield sh("pcs cluster start {}", [*action.nodes, *patience])
        elif isinstance(action, Start):
            yield self._on(action.nodes, sh("systemctl start -- {}", action.units))
        elif isinstance(action, SetProperty):
            name, value = action
            yield shell.set_property(name, value) if value else shell.delete_property(name)
        elif isinstance(action, Execute):
            yield self._on(action.nodes, sh("{}", action.do))
        elif isinstance(action, WhileStopped):
            yield from self._restarted(action)
            if "corosync" in action.units and self.site.complete:
                yield _until(self._members(Require(Need.MEMBERS, self.site.nodes)), "all members")
        else:
            yield from self._around(action)

    def _installed(self, file: Install) -> Iterator[Command]:
        move = sh("mv -- {} {}", new_name(file), _name(file))
        if not self.by_pcsd or not _is_far(file, self.site.own):
            yield self._on(file.nodes, move)
        elif file.path == CONF:
            yield from (move, sh("pcs cluster sync"))
        else:
            yield sh("pcs cluster authkey corosync {0}; rm {0}", new_name(file))

    def _around(self, action: InMaintenance | OnStandby) -> Iterator[Command]:
        shell = self.site.shell
        if isinstance(action, OnStandby):
            name = self.site.uname(action.node) or "NODE"
            begin, end = shell.standby(name), [shell.online(name)]
            yield from self._promotable_without(name) if self.site.primaries else ()
        else:
            begin = shell.set_property("maintenance-mode", "true")
            end = [] if self.site.maintenance else [shell.set_property("maintenance-mode", "false")]
        yield from map(self._asked, (begin, _SETTLED))
        for one in action.actions:
            if isinstance(one, WhileStopped):
                yield from self._restarted(one)
                yield from self._rejoined(one)
            else:
                yield from self._of(one)
        yield from map(self._asked, end)

    def _promotable_without(self, node: str) -> Iterator[Command]:
        """A replica starts long before its agent allows a promotion, so this asks the scheduler."""
        future = self._asked(sh("crm_simulate -LS --node-down {}", node))
        count = sh(r"{} | sed 1,/^Revised/d | grep -cE '\s(Promoted|Masters?)[: ]'", future)
        yield self._asked(_SETTLED)
        yield _until(sh('test "$({})" -ge {}', count, self.site.primaries), "a promotable replica")

    def _rejoined(self, action: WhileStopped) -> Iterator[Command]:
        """systemctl returns before Pacemaker has rejoined the cluster."""
        if self.site.complete:
            online = self._asked(sh("""{} | grep -c 'online="true".*type="member"'""", _MONITOR))
            yield _until(sh('test "$({})" = {}', online, len(self.site.nodes)), "all nodes")
            return
        elected = sh("{} | grep 'current_dc present=.true'", _MONITOR)
        yield from (_until(self._on((node,), elected), "a DC") for node in action.nodes)

    def _members(self, require: Require) -> Command:
        members = require.need is Need.MEMBERS
        status = self._asked(_STATUS) if members else self._on(require.nodes[:1], _STATUS)
        return sh("{} | grep '^Nodes: *{}$'", status, len(require.nodes))

    def _restarted(self, action: WhileStopped) -> Iterator[Command]:
        nodes, corosync = action.nodes, "corosync" in action.units
        units = [
            unit for unit in action.units[::-1] if not (corosync and unit == "corosync-qdevice")
        ]
        if self.by_pcsd and _is_far(action, self.site.own):
            # With --all, pcs would skip a member that the local corosync.conf lacks.
            yield sh("pcs cluster stop {}", nodes)
        else:
            # Pacemaker must have left all nodes before any of them loses quorum.
            for some in [[unit] for unit in units] if nodes[1:] else [units]:
                yield self._on(nodes, sh("systemctl stop -- {}", some))
        for one in action.actions:
            yield from self._of(one)
        yield from self._of(Start(nodes, action.units))

    def _on(self, nodes: tuple[str, ...], command: Command) -> Command:
        return on_all(self.site.own, nodes, command)

    def _asked(self, command: Command) -> Command:
        return remote(command, self.asking) if self.asking else command


def _is_far(step: Action, own: str) -> bool:
    """Returns whether the step itself has to reach another node."""
    if isinstance(step, Reload | SetProperty | InMaintenance | OnStandby):
        return False
    if isinstance(step, Require) and step.need is Need.MEMBERS:
        return False
    copied = isinstance(step, Install) and isinstance(step.content, Copied)
    return copied or step.nodes != (own,)


def _pcs_can(step: Action, site: Site, reloads: bool) -> bool:
    if isinstance(step, Start | WhileStopped):
        return step.units == site.units and site.pacemaker
    if not isinstance(step, Install) or step.nodes != site.nodes:
        return False
    if isinstance(step.content, Edited) and step.path == CONF:
        # pcs sends the file to the nodes that it names.
        names = re.findall(r"(?m)^\s*name:\s*(\S+)", step.content.after.decode("latin-1"))
        return tuple(sorted(names)) == site.nodes
    # pcs always reloads corosync after it has sent a key.
    return isinstance(step.content, NewKey) and step.path == "/etc/corosync/authkey" and reloads


def _has_digest(text: bytes) -> Command:
    return sh(" | grep ^{}{}", sha256(text).hexdigest()[:16], _otherwise("the file differs"))


def _otherwise(why: str) -> Command:
    return sh(" || (echo {}; false)", why)


def _until(condition: Command, what: str) -> Command:
    late = sh("((SECONDS<{})) || { echo {}; exit 1; }", _LIMIT, f"timed out waiting for {what}")
    return sh("(SECONDS=0; until {}; do {}; sleep 1; done)", condition, late)


# Commands that reach other nodes. Behind ssh, a second shell reads the command again.

EACH = sh("$node")
"""The node of `on_each`."""
_NOTHING = sh("")


def on_each(nodes: Sequence[str], *commands: Command) -> Command:
    """A loop over nodes."""
    loop = sh("for node in {}; do {}; done", nodes, joined("; ", commands))
    # Otherwise the shell would split and expand $node.
    return loop if all(map(is_plain, nodes)) else sh("(IFS=; set -f; {})", loop)


def on_all(own: str, nodes: Sequence[str], command: Command, then: Command = _NOTHING) -> Command:
    """Runs a command on nodes, without ssh on this one. `then` follows each run, outside of ssh."""
    others = [node for node in nodes if node != own]
    parts = [sh("{}{}", command, then)] if own in nodes else []
    if len(others) == 1:
        parts.append(sh("{}{}", remote(command, others[0]), then))
    elif others or not parts:
        parts.append(on_each(others, sh("{}{}", remote(command), then)))
    return joined("; ", parts)


def remote(command: Command, node: str = EACH, *, timeout: int = 0) -> Command:
    """Runs a command on another node. `$f`, the file of a procedure, is set only on this one."""
    simple = re.fullmatch(r"(?:[\w@%+=:,./ -]|\$f\b)*", command, re.ASCII)
    ssh = sh("ssh -o ConnectTimeout={}", timeout) if timeout else sh("ssh")
    return sh("{} root@{} {}", ssh, node, command if simple else as_word(command))


def send(nodes: Sequence[str], path: str, mode: str = "600") -> Command:
    """Copies a file to the node of a loop over `nodes`. Some releases of scp hand the path to a
    shell there and others don't, so no quoting suits all: a file with an unusual path goes through
    ssh, and gets `mode`."""
    if is_plain(path):
        return sh("scp -p {0} {1}:{0}", path, scp_host(nodes))
    return sh("{} < {}", remote(_written(path, mode)), path)


def fetch(
    nodes: Sequence[str], path: str, new: str, node: str = EACH, mode: str = "600"
) -> Command:
    """Copies a file from one of `nodes` to `new`, like `send`."""
    if is_plain(path):
        return sh("scp -p {}:{} {}", scp_host(nodes, node), path, new)
    exists, read = remote(sh("test -f {}", path), node), remote(sh("cat -- {}", path), node)
    return sh("{} && {} | {}", exists, read, _written(new, mode))


def scp_host(nodes: Sequence[str], node: str = EACH) -> Command:
    """One of `nodes`, as scp needs it: with brackets around an IPv6 address."""
    return sh(r"root@\[{}\]", node) if any(":" in node for node in nodes) else sh("root@{}", node)


def all_or_nothing(*commands: Command) -> Command:
    """One line for the shell, which stops at the first command that fails. The login shell continues."""
    return sh("(set -e; {})", joined("; ", commands))


def _written(path: str, mode: str) -> Command:
    return sh("install -m {} -- /dev/stdin {}", mode, path)


def sed(before: bytes, after: bytes, path: str) -> Command:
    """The command that prints a file with the change."""
    options = [
        word for one in _script(_split_lines(before), _split_lines(after)) for word in ("-e", one)
    ]
    return sh("sed {} {}", options, path) if options else sh("cat {}", path)


def _split_lines(text: bytes) -> list[str]:
    return text.decode("utf-8", "surrogateescape").removesuffix("\n").split("\n")


def _script(old: list[str], new: list[str]) -> Iterator[str]:
    for kind, start, end, first, last in SequenceMatcher(None, old, new, False).get_opcodes():
        added = new[first:last]
        if kind == "equal":
            continue
        if end - start == len(added) and all(added):
            yield from (f"{n}c\\{_text(line)}" for n, line in enumerate(added, start + 1))
        elif start == len(old) and all(added):
            yield from (f"$a\\{_text(line)}" for line in added)
        else:
            if start == len(old):
                start, added = start - 1, [old[-1], *added]
            # `i` does not accept an empty text, so the empty hold space is printed instead.
            for line in added:
                yield f"{start + 1}i\\{_text(line)}" if line else f"{start + 1}{{x;p;x}}"
            if end > start:
                yield f"{start + 1},{end}d"


def _text(line: str) -> str:
    return line.replace("\\", "\\\\").replace("\t", "\\t")
