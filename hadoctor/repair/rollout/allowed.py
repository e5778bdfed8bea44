"""All that a rollout may touch. Its record comes from the nodes, and must not be a way to do more."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.model.distributions import settings_files
from hadoctor.remote.route import is_host
from hadoctor.repair.rollout.actions import (
    CONF,
    DROP_IN,
    Action,
    Copied,
    Edited,
    Execute,
    Expect,
    InMaintenance,
    Install,
    NewKey,
    OnStandby,
    Reload,
    Rollout,
    SetProperty,
    Start,
    WhileStopped,
    flattened,
)
from hadoctor.repair.step import FILE, Argv
from hadoctor.util.masking import Masks

COROSYNC, DEVICE, PACEMAKER = UNITS = ("corosync", "corosync-qdevice", "pacemaker")
"""In the order in which they start."""
TEXTS = (CONF, *settings_files("sbd"), DROP_IN)
_KEY = re.compile(r"/etc/corosync/[\w.-]*key[\w.-]*", re.ASCII)
_CHECKS = (
    (),
    ("corosync", "-t", "-c", FILE),
    ("env", f"COROSYNC_MAIN_CONFIG_FILE={FILE}", "corosync", "-t"),
)
_PROPERTY = r"(?:stonith|fencing)-(?:watchdog-)?timeout|dc-deadtime"
_VALUE = re.compile(r"[\w.+ -]{0,40}", re.ASCII)
_DISK = r"/dev/[\w/:.+@#=-]{1,200}"
_ADDRESS = r"[\da-f.:]{2,45}"
_DEVICE = r"dev \w[\w.-]{0,14}"
_QUESTIONS = (
    rf"sbd -d {_DISK} dump",
    rf"ip (-[46] route show|-oneline address show to) {_ADDRESS}",
    r"systemctl show --property=MainPID pacemaker",
)
_COMMANDS = (
    r"corosync-quorumtool -e \d{1,5}",
    rf"sbd( -d {_DISK}){{1,3}}( -[1-4] \d{{1,5}}){{0,4}} create",
    rf"ip link set {_DEVICE} (up|down|arp on|arp off)",
    rf"ip address (del|replace) {_ADDRESS}/\d{{1,3}} {_DEVICE}",
    rf"ip route (del|replace) (blackhole {_ADDRESS}|{_ADDRESS} {_DEVICE})",
    rf"ip neigh (del|replace) {_ADDRESS} {_DEVICE}( lladdr {_ADDRESS} nud permanent)?",
    r"systemctl kill --signal=CONT pacemaker",
    r"systemctl (daemon-reload|(mask|unmask|enable) (corosync|corosync-qdevice|pacemaker))",
    r"mkdir -p /etc/systemd/system/sbd\.service\.d",
    rf"env CIB_file=/var/lib/pacemaker/cib/cib\.xml crm_attribute --name ({_PROPERTY}) --update \d{{1,6}}s?",
)


def forbidden(rollout: Rollout) -> Iterator[str]:
    for name in rollout.nodes:
        if not is_host(name):
            yield f"{name!a:.80} is not a host name"
    for action in flattened(rollout.actions):
        for name in set(nodes_of(action)) - set(rollout.nodes):
            yield f"{name!a:.80} is not a node of the cluster"
        yield from _action(action)


def is_value(text: str) -> bool:
    """Of a property."""
    return _VALUE.fullmatch(text) is not None


def nodes_of(action: Action) -> tuple[str, ...]:
    if isinstance(action, (Reload, OnStandby)):
        return (action.node,)
    if isinstance(action, (SetProperty, InMaintenance)):
        return ()
    content = action.content if isinstance(action, Install) else None
    if isinstance(content, NewKey):
        return (*action.nodes, content.maker)
    return action.nodes + (content.sources if isinstance(content, Copied) else ())


def _action(action: Action) -> Iterator[str]:
    if isinstance(action, Install):
        yield from _install(action)
    elif isinstance(action, (Start, WhileStopped)):
        if not action.nodes or action.units != tuple(one for one in UNITS if one in action.units):
            yield f"hadoctor does not start or stop {' '.join(action.units)!a:.80}"
    elif isinstance(action, SetProperty):
        if not re.fullmatch(_PROPERTY, action.name) or not is_value(action.value):
            yield f"hadoctor does not set {action.name!a:.80} to {action.value!a:.80}"
    elif isinstance(action, Expect) and not _is_among(_QUESTIONS, action.command):
        yield f"hadoctor does not run {sh('{}', action.command)!a:.200}"
    elif isinstance(action, Execute):
        for command in (action.do, *filter(None, [action.undo])):
            if not _is_among(_COMMANDS, command):
                yield f"hadoctor does not run {sh('{}', command)!a:.200}"


def _install(action: Install) -> Iterator[str]:
    content, text = action.content, action.path in TEXTS
    if isinstance(content, NewKey if text else Edited) or not (text or _KEY.fullmatch(action.path)):
        yield f"hadoctor does not write {action.path!a:.200}"
    if action.check not in _CHECKS:
        yield f"hadoctor does not run {sh('{}', action.check)!a:.200}"
    if isinstance(content, Edited) and any(Masks(()).text(one) != one for one in content if one):
        yield f"{action.path!a:.200} contains a secret, which must stay on its node"


def _is_among(patterns: tuple[str, ...], command: Argv) -> bool:
    line = " ".join(command)
    plain = tuple(line.split(" ")) == command
    return plain and any(re.fullmatch(one, line, re.ASCII) for one in patterns)
