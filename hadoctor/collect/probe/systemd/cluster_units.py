"""Finds the state of the cluster's services: from `systemctl show`, or from the links of old init scripts."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.identity.host import runs_systemd
from hadoctor.collect.probe.systemd.show import UNIT_FOLDERS, show_units, starts_at_boot
from hadoctor.collect.probe.world import World
from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import MAX_KEPT_LENGTH
from hadoctor.facts.node.services import Override, Service, Services

CLUSTER_SERVICES = (
    "corosync pacemaker sbd corosync-qdevice corosync-qnetd pcsd pacemaker_remote hawk booth dlm"
    " corosync-notifyd"
).split()
PROPERTIES = (
    "Id UnitFileState ActiveState SubState Result ExecMainStatus NRestarts DropInPaths FragmentPath"
    " NeedDaemonReload After Wants Requires KillMode SendSIGKILL TimeoutStopUSec"
    " TimeoutStartUSec MemoryMax"
).split()
RUNLEVELS = ("/etc/rc2.d", "/etc/rc3.d", "/etc/rc5.d", "/etc/rc.d/rc3.d", "/etc/rc.d/rc5.d")
"""The runlevels for normal operation."""
_SECONDS_PER_UNIT = {
    "s": 1.0,
    "ms": 1e-3,
    "us": 1e-6,
    "min": 60.0,
    "h": 3600.0,
    "d": 86400.0,
    "w": 604800.0,
}
_TIME_SPAN = re.compile(r"(\d+(?:\.\d+)?)(us|ms|s|min|h|d|w)\b")


def services(world: World) -> Services | Unknown:
    if not runs_systemd(world):
        return _sysv_services(world)
    names = [f"{name}.service" for name in CLUSTER_SERVICES]
    shown = show_units(world, names, PROPERTIES)
    if isinstance(shown, Unknown):
        return shown
    world = best_effort(world)
    states = [
        with_overrides(world, read_service(unit.removesuffix(".service"), values))
        for unit, values in shown.items()
    ]
    return Services(
        tuple(
            world.each(
                lambda service: service._replace(
                    needs_daemon_reload=service.needs_daemon_reload
                    or _has_unread_drop_in(world, service)
                ),
                states,
            )
        )
    )


def _has_unread_drop_in(world: World, service: Service) -> bool:
    """Returns whether a unit has a drop-in file that is not among the DropInPaths that systemd has read.
    systemd's own NeedDaemonReload misses that if the drop-in's folder is new (systemd 252)."""
    if service.masked:
        return False  # systemd reports no drop-ins for a masked unit.
    known = {path.rpartition("/")[2] for path in service.drop_ins}
    seen: dict[str, bool] = {}
    paths = [f"{folder}/{service.name}.service.d" for folder in UNIT_FOLDERS]
    for path, names in zip(paths, world.listings(paths), strict=True):
        if isinstance(names, Unknown):
            continue
        for name in names:
            if name.endswith(".conf") and name not in seen:
                # An empty drop-in, or a link to /dev/null, disables all others with its name.
                state = world.stat(f"{path}/{name}")
                is_file = not isinstance(state, Unknown) and state.kind == "file"
                seen[name] = is_file and not isinstance(state, Unknown) and state.size > 0
    return any(effective for name, effective in seen.items() if name not in known)


def read_service(name: str, properties: dict[str, str]) -> Service:
    def text(key: str) -> str:
        return properties.get(key, "")

    def words(*keys: str) -> tuple[str, ...]:
        return tuple(word for key in keys for word in text(key).split())

    refused = text("LoadState") in ("bad-setting", "error")
    return Service(
        name=name,
        enabled=starts_at_boot(text("UnitFileState")),
        unit_file_state=text("UnitFileState"),
        active_state=text("ActiveState"),
        sub_state=text("SubState"),
        result=text("Result"),
        exit_status=int(text("ExecMainStatus")) if text("ExecMainStatus").isdecimal() else 0,
        restarts=int(text("NRestarts")) if text("NRestarts").isdecimal() else 0,
        drop_ins=words("DropInPaths"),
        path=text("FragmentPath"),
        # systemd always reports NeedDaemonReload=yes for a unit that it rejects, so that says nothing.
        needs_daemon_reload=text("NeedDaemonReload") == "yes" and not refused,
        after=words("After"),
        wants=words("Wants", "Requires"),
        kill_mode=text("KillMode"),
        send_sigkill={"yes": True, "no": False}.get(text("SendSIGKILL")),
        stop_seconds=read_time_span(text("TimeoutStopUSec")),
        start_seconds=read_time_span(text("TimeoutStartUSec")),
        memory_max=int(text("MemoryMax")) if text("MemoryMax").isdecimal() else None,
        origin=sh("systemctl show {}.service", name),
        has_bad_setting=refused,
    )


def read_time_span(text: str) -> float | None:
    """Returns the seconds of a value like `1min 30s`, or None for `infinity` or an invalid value."""
    parts = _TIME_SPAN.findall(text)
    return sum(float(amount) * _SECONDS_PER_UNIT[unit] for amount, unit in parts) if parts else None


def _sysv_services(world: World) -> Services | Unknown:
    links: dict[str, str] = {}
    has_runlevels = False
    for folder in RUNLEVELS:
        names = world.names(folder)
        if isinstance(names, Unknown):
            continue
        has_runlevels = True
        for name in names:
            link = re.fullmatch(r"S\d\d(.+)", name)
            if link:
                links.setdefault(link[1], f"{folder}/{name}")
    if not has_runlevels:
        return Unknown("neither systemd nor init scripts found: unknown what starts services")
    states = []
    scripts = world.stats([f"/etc/init.d/{name}" for name in CLUSTER_SERVICES])
    for name, script in zip(CLUSTER_SERVICES, scripts, strict=True):
        if name in links:
            states.append(Service(name, True, origin=links[name]))
        elif not isinstance(script, Unknown):
            states.append(Service(name, False, origin=f"/etc/init.d/{name}"))
    return Services(tuple(states), systemd=False)


DAEMONS = ("corosync", "pacemaker", "sbd", "corosync-qdevice")
_SETTING = re.compile(r"\s*([A-Z]\w*)\s*=\s*(.*)")
_PRIVATE_SETTINGS = ("Environment=", "SetCredential", "StandardInput", "Exec")
"""Settings with free text, which may hold a password."""


def with_overrides(world: World, service: Service) -> Service:
    """Returns a daemon's service with the settings of its drop-ins."""
    if service.name not in DAEMONS:
        return service
    return service._replace(overrides=tuple(_overrides(world, service)))


def _overrides(world: World, service: Service) -> Iterator[Override]:
    for path in service.drop_ins:
        continued = False
        for line in decode_lines(world.read(path, 65536)):
            setting = None if continued else _SETTING.match(line)
            continued = line.endswith("\\")
            if setting and setting[2]:
                value = (
                    "…" if f"{setting[1]}=".startswith(_PRIVATE_SETTINGS) else setting[2].strip()
                )
                yield Override(path, f"{setting[1]}={value}"[:MAX_KEPT_LENGTH])
