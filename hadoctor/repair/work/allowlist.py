"""Limits the files, units, properties and commands that a rollout may touch. The limits also apply to
the stored record of a run, as a node could forge that."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.command import is_host, mentioned, sh
from hadoctor.repair.work.actions import (
    TEXT_FILES,
    UNITS,
    Action,
    Execute,
    Expect,
    Install,
    NewKey,
    Rollout,
    SetProperty,
    Start,
    TextEdit,
    WhileStopped,
    flatten,
    nodes_of,
)
from hadoctor.repair.work.step import FILE_ARG, JOINS, NO_EVENT, Argv, ClusterEvent, Events
from hadoctor.util.masks import Masks

_KEY_FILE = r"/etc/corosync/[\w.-]*key[\w.-]*"
_KEY_PATH = re.compile(_KEY_FILE, re.ASCII)
_CHECKS = (
    (),
    ("corosync", "-t", "-c", FILE_ARG),
    ("env", f"COROSYNC_MAIN_CONFIG_FILE={FILE_ARG}", "corosync", "-t"),
)
_PROPERTY = r"(?:stonith|fencing)-(?:watchdog-)?timeout|dc-deadtime"
_VALUE = re.compile(r"[\w.+ -]{0,40}", re.ASCII)
_UNIT = re.compile(r"\w[\w@:.\\-]{0,240}\.[a-z]{4,9}", re.ASCII)
_DISK = r"/dev/[\w/:.+@#=-]{1,200}"
_ADDRESS = r"[\da-f.:]{2,45}"
_INTERFACE = r"dev \w[\w.-]{0,14}"
_QUERIES = (
    rf"sbd -d {_DISK} dump",
    rf"ip (-[46] route show|-oneline address show to) {_ADDRESS}",
    r"systemctl show --property=MainPID pacemaker",
    rf"sha256sum {_KEY_FILE}",
    r"iptables --version",
)
_COMMANDS: dict[str, Events] = {
    r"corosync-quorumtool -e \d{1,5}": (ClusterEvent.QUORUM_GAIN,),
    rf"sbd( -d {_DISK}){{1,3}}( -[1-4] \d{{1,5}}){{0,4}} create": NO_EVENT,
    rf"ip link set {_INTERFACE} (up|down|arp on|arp off)": JOINS,
    rf"ip address (del|replace) {_ADDRESS}/\d{{1,3}} {_INTERFACE}": JOINS,
    rf"ip route (del|replace) (blackhole {_ADDRESS}|{_ADDRESS} {_INTERFACE})": JOINS,
    rf"ip neigh (del|replace) {_ADDRESS} {_INTERFACE}( lladdr {_ADDRESS} nud permanent)?": JOINS,
    rf"ip6?tables -[ID] INPUT -s {_ADDRESS} -p udp --dport \d{{1,5}} -j DROP": JOINS,
    r"systemctl kill --signal=CONT pacemaker": JOINS,
    r"systemctl (mask|unmask) --runtime (corosync|corosync-qdevice|pacemaker)": NO_EVENT,
    r"systemctl (daemon-reload|(mask|unmask|enable) (corosync|corosync-qdevice|pacemaker))": NO_EVENT,
    r"mkdir -p /etc/systemd/system/sbd\.service\.d": NO_EVENT,
    r"env CIB_file=/var/lib/pacemaker/cib/cib\.xml"
    rf" crm_attribute --name ({_PROPERTY}) --update \d{{1,6}}s?": NO_EVENT,
}
"""The allowed commands, with the events that each can cause. A stored rollout is not trusted to say that."""


def violations(rollout: Rollout) -> Iterator[str]:
    """Yields each thing in a rollout that hadoctor must not do."""
    for name in rollout.nodes:
        if not is_host(name):
            yield f"{name!a:.80} is not a host name"
    for action in flatten(rollout.actions):
        for name in set(nodes_of(action)) - set(rollout.nodes):
            yield f"{name!a:.80} is not a node of the cluster"
        yield from _check_action(action)


def command_events(command: Argv) -> Events | None:
    """Returns the events that a command can cause; None if it is not allowed."""
    matches = (events for pattern, events in _COMMANDS.items() if _matches_any((pattern,), command))
    return next(matches, None)


def is_safe_value(text: str) -> bool:
    return _VALUE.fullmatch(text) is not None


def is_unit_name(text: str) -> bool:
    """Returns whether systemctl takes the text for one unit, and not for an option or a pattern."""
    return _UNIT.fullmatch(text) is not None


def _check_action(action: Action) -> Iterator[str]:
    if isinstance(action, Install):
        yield from _check_install(action)
    elif isinstance(action, (Start, WhileStopped)):
        if not action.nodes or action.units != tuple(
            unit for unit in UNITS if unit in action.units
        ):
            yield f"hadoctor does not start or stop {' '.join(action.units)!a:.80}"
    elif isinstance(action, SetProperty):
        if not re.fullmatch(_PROPERTY, action.name) or not is_safe_value(action.value):
            yield f"hadoctor does not set {action.name!a:.80} to {action.value!a:.80}"
    elif isinstance(action, Expect) and not _matches_any(_QUERIES, action.command):
        yield f"hadoctor does not run {mentioned(sh('{}', action.command))!a:.200}"
    elif isinstance(action, Execute):
        for command in (action.do, *filter(None, [action.undo])):
            if command_events(command) is None:
                yield f"hadoctor does not run {mentioned(sh('{}', command))!a:.200}"


def _check_install(action: Install) -> Iterator[str]:
    content, is_text = action.content, action.path in TEXT_FILES
    if isinstance(content, NewKey if is_text else TextEdit) or not (  # wrong kind of content
        is_text or _KEY_PATH.fullmatch(action.path)
    ):
        yield f"hadoctor does not write {action.path!a:.200}"
    if action.check not in _CHECKS:
        yield f"hadoctor does not run {mentioned(sh('{}', action.check))!a:.200}"
    if isinstance(content, TextEdit) and any(
        Masks(()).text(data) != data for data in content if data
    ):
        yield f"{action.path!a:.200} contains a secret, which must stay on its node"


def _matches_any(patterns: tuple[str, ...], command: Argv) -> bool:
    line = " ".join(command)
    no_blanks = tuple(line.split(" ")) == command
    return no_blanks and any(re.fullmatch(pattern, line, re.ASCII) for pattern in patterns)
