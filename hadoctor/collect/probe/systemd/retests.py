"""Tests again what a daemon logged as the reason of its failed start, as that may be over.

It can test names, addresses, files, permissions, ports, free space and libraries.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from hadoctor.collect.probe.configuration import read_corosync_conf
from hadoctor.collect.probe.failed_queries import ignoring_failures
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.systemd.unit_failures import LOADER_EXIT_CODE, VERSION_COMMANDS
from hadoctor.collect.probe.tasks.paths import FILE, FOLDER, inspect_paths
from hadoctor.collect.probe.tasks.processes import listening_sockets
from hadoctor.collect.probe.world import FileStat, Mounts, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.start_needs import Lack, StartNeed, logged_need
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.processes import COROSYNC_CONF, Stack
from hadoctor.facts.node.services import Retest, Service, Services
from hadoctor.model.address import parse
from hadoctor.model.distributions import settings_files

MIN_FREE_BYTES = 1024 * 1024
CONFIG_BYTES_MAX = 1024 * 1024
ACCOUNTS = {"pacemaker": "hacluster", "corosync-qnetd": "coroqnetd"}
"""The users of the daemons that do not run as root."""
_COMMENT_OR_LABEL = re.compile(r"(?m)^[ \t]*(?:#|(?:cluster_)?name[ \t]*:).*")
"""Matches the lines that can have a name which the daemon does not need to resolve."""


class _FailedStart(NamedTuple):
    unit: Service
    need: StartNeed
    time: float
    """In seconds since the epoch; 0 if unknown."""
    facts: Mapping[type, Any]


def retest_failures(world: World, facts: Mapping[type, Any]) -> Services:
    """Returns the fact `Services`, with a `Retest` for each daemon whose reason can be read from its log."""
    known: Services = facts[Services]
    world = ignoring_failures(world)
    return known._replace(
        services=tuple(unit._replace(retest=_retest(world, unit, facts)) for unit in known.services)
    )


def _retest(world: World, unit: Service, facts: Mapping[type, Any]) -> Retest | None:
    if not unit.is_down or unit.signal or unit.blockers or unit.unmet_condition or unit.masked:
        return None
    if unit.exit_status == LOADER_EXIT_CODE and not unit.failed_command:
        return _retest_libraries(world, unit)
    lines, time, log = unit.last_lines, unit.logged_at, facts.get(Log)
    if not lines and unit.name == "corosync" and isinstance(log, Log) and log.failed_exit:
        # systemd forgets the last run after `systemctl reset-failed`.
        lines, time = log.failed_exit.lines, log.failed_exit.last or 0.0
    if (need := logged_need(lines)) is None:
        return None
    start = _FailedStart(unit, need, time, facts)
    result = _TESTS[need.lack](world, start)
    if result is None:
        return None
    if isinstance(result, Unknown):
        return Retest(None, result.why, need.line)
    if result.holds and (changed := _config_without_subject(world, start)):
        return Retest(None, f"{changed} has been changed since", need.line)
    return result._replace(line=need.line)


def _config_without_subject(world: World, start: _FailedStart) -> str:
    """Returns a file of the daemon that was changed after the failure, if none of its files uses the
    subject. The daemon may then no longer need it."""
    name = start.unit.name
    paths = [*settings_files(name), *start.unit.drop_ins]
    if name in ("corosync", "corosync-qdevice"):
        paths.insert(0, COROSYNC_CONF)
    texts = (text for text in world.reads(paths, CONFIG_BYTES_MAX) if isinstance(text, bytes))
    if any(_uses(text, start.need.subject) for text in texts):
        return ""
    if start.unit.needs_daemon_reload:
        return "its unit"
    states = zip(paths, world.stats(paths), strict=True)
    return next((path for path, state in states if _is_newer(state, start)), "")


def _uses(config: bytes, subject: str) -> bool:
    """Returns whether a setting has the whole name, address, path or port. An unknown one may be in use."""
    if not subject:
        return True
    settings = _COMMENT_OR_LABEL.sub("", config.decode(errors="replace"))
    # A path may directly follow an option, as in -c/etc/other.conf.
    start = "" if subject.startswith("/") else r"(?<![\w.-])"
    return bool(re.search(rf"{start}{re.escape(subject)}(?![\w.-])", settings))


def _is_newer(state: FileStat | Unknown, start: _FailedStart) -> bool:
    return isinstance(state, FileStat) and max(state.modified, state.changed) > start.time


def _retest_libraries(world: World, unit: Service) -> Retest | None:
    if unit.loader_error or unit.name not in VERSION_COMMANDS:
        return None
    result = world.run(*VERSION_COMMANDS[unit.name])
    if isinstance(result, Unknown):
        return Retest(None, result.why)
    return Retest(False, "its program and libraries can be loaded now") if result.ok else None


def _retest_name(world: World, start: _FailedStart) -> Retest | Unknown:
    name = start.need.subject
    answer = world.resolve(name)
    if not isinstance(answer, Unknown):
        return Retest(False, f"'{name}' resolves now")
    if answer.kind is Missing.NO_ANSWER:
        return answer
    return Retest(True, f"'{name}' still does not resolve")


def _retest_address(world: World, start: _FailedStart) -> Retest | Unknown:
    address, interfaces = start.need.subject, own_interfaces(world)
    if isinstance(interfaces, Unknown):
        return interfaces
    if local := interfaces.find_address(parse(address)):
        return Retest(False, f"{local.interface} has the address {address} now")
    return Retest(True, f"this host still lacks the address {address}")


def _retest_own_node(world: World, start: _FailedStart) -> Retest | Unknown:
    conf, interfaces = read_corosync_conf(world), own_interfaces(world)
    identity, names = start.facts.get(Identity), start.facts.get(Names)
    if isinstance(conf, Unknown):
        return conf
    if isinstance(interfaces, Unknown):
        return interfaces
    if not isinstance(identity, Identity) or not isinstance(names, Names):
        return Unknown("the names of this host are unknown")
    node = LocalNodeFinder(interfaces, identity, names).node(conf)
    if isinstance(node, Unknown):
        return node
    if node is None:
        return Retest(True, "the nodelist still has neither this host's name nor its address")
    return Retest(False, f"this host is '{node.label}' in the nodelist now")


def _retest_existence(world: World, path: str) -> Retest | Unknown:
    state = world.stat(world.real(path))
    if isinstance(state, FileStat):
        return Retest(False, f"{path} exists now")
    return Retest(True, f"{path} is still missing") if state.kind is Missing.NO_FILE else state


def _retest_writing(world: World, start: _FailedStart) -> Retest | Unknown:
    folder = posixpath.dirname(start.need.subject)
    existence = _retest_existence(world, folder)
    if isinstance(existence, Unknown) or existence.holds:
        return existence
    space = world.space(folder)
    if isinstance(space, Unknown):
        return space
    if space.read_only:
        return Retest(True, f"{folder} is still read-only")
    if space.free < MIN_FREE_BYTES or (space.inodes and not space.inodes_free):
        return Retest(True, f"the file system of {folder} is still full")
    return Retest(False, f"{folder} is writable and has free space now")


def _retest_access(world: World, start: _FailedStart) -> Retest | Unknown:
    path, user, mounts = start.need.subject, ACCOUNTS.get(start.unit.name), world.measure(Mounts)
    if user is None:
        return Unknown("only a start shows whether the daemon has access now")
    if isinstance(mounts, Unknown):
        return mounts
    states = world.on_node(inspect_paths, [(path, user)], mounts.shared_mount_points)
    if isinstance(states, Unknown):
        return states
    (state,) = states
    if state.kind in (FILE, FOLDER) and "r" not in state.access:
        return Retest(True, f"{user} still has no access: {state.detail}")
    if state.access.startswith("rw"):
        return Retest(False, f"{user} can read and write {path} now")
    return Unknown(f"the log does not say which access to {path} it needs")


def _retest_port(world: World, start: _FailedStart) -> Retest | Unknown:
    ports = {int(start.need.subject)} if start.need.subject else set()
    is_corosync = start.unit.name == "corosync"
    if is_corosync and not ports and not isinstance(conf := read_corosync_conf(world), Unknown):
        ports = {link.port for link in conf.links}
    if not ports:
        return Unknown("the log does not name the port")
    if isinstance(table := world.read("/proc/net/udp", CONFIG_BYTES_MAX), Unknown):
        return table
    for _, listener in listening_sockets(world):
        if listener.port in ports and (listener.protocol == "udp" or not is_corosync):
            return Retest(True, f"{listener.protocol}/{listener.port} is still in use")
    return Retest(False, f"port {min(ports)} is free now")


_DEPENDS_ON_MORE = r"(?i)famil|address|interface|[ ']/\w"
"""Matches the complaints about a file that also depend on name resolution, the network or another file."""


def _retest_conf(world: World, start: _FailedStart) -> Retest | Unknown | None:
    stack = start.facts.get(Stack)
    # The test opens no log file.
    if "logfile" in start.need.line:
        return None
    if not isinstance(stack, Stack) or stack.conf_error is None:
        # Without corosync's verdict, an unchanged file still keeps a script from a start that must fail.
        complaint = start.need.line.replace(start.need.subject, "")
        return None if re.search(_DEPENDS_ON_MORE, complaint) else _retest_content(world, start)
    if stack.conf_error:
        return Retest(True, "'corosync -t' still fails")
    return Retest(False, "'corosync -t' passes now")


def _retest_content(world: World, start: _FailedStart) -> Retest | Unknown:
    path = start.need.subject
    state = world.stat(world.real(path))
    if isinstance(state, Unknown):
        return state
    if not start.time:
        return Unknown("the log has no times")
    if _is_newer(state, start):
        return Unknown(f"{path} has been changed since")
    return Retest(True, f"{path} has not been changed since")


_TESTS: dict[Lack, Callable[[World, _FailedStart], Retest | Unknown | None]] = {
    Lack.NAME: _retest_name,
    Lack.ADDRESS: _retest_address,
    Lack.OWN_NODE: _retest_own_node,
    Lack.FILE: lambda world, start: _retest_existence(world, start.need.subject),
    Lack.WRITING: _retest_writing,
    Lack.ACCESS: _retest_access,
    Lack.PORT: _retest_port,
    Lack.CONF: _retest_conf,
    Lack.CONTENT: _retest_content,
}
