"""Finds the time services of this node, and whether its clock is synchronised."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.clock.chrony import chrony_config_error, chrony_state
from hadoctor.collect.probe.clock.configuration import with_mistakes
from hadoctor.collect.probe.clock.ntpd import ntp_state
from hadoctor.collect.probe.clock.steps import find_clock_steps
from hadoctor.collect.probe.clock.timesyncd import timesyncd_state
from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.failed_queries import best_effort, ignoring_failures
from hadoctor.collect.probe.identity.host import CONTAINERS, virtualization
from hadoctor.collect.probe.systemd.cluster_units import PROPERTIES, read_service
from hadoctor.collect.probe.systemd.show import UNIT_FOLDERS, show_units, starts_at_boot
from hadoctor.collect.probe.systemd.unit_failures import explain_unit
from hadoctor.collect.probe.world import World, running_programs
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.time_sync import Clock, Synchronization, TimeDaemon
from hadoctor.model.time_services import TIME_SERVICES

UNITS = {kind: service.units for kind, service in TIME_SERVICES.items()}
PROCESSES = {service.process: kind for kind, service in TIME_SERVICES.items() if service.client}
OTHER_CLOCK_SETTERS = ("ptp4l", "phc2sys", "vmtoolsd", "VBoxService", "qemu-ga")
"""Programs that can set the clock; whether they do is unknown."""
_PROPERTIES = ("UnitFileState", "ActiveState", "Conflicts")
_NEEDS_CLOCK = "ConditionCapability=CAP_SYS_TIME"
_CAP_SYS_TIME = 1 << 25
_BOUNDING_SET = re.compile(r"CapBnd:\s*([0-9a-f]+)")
_NO_CONDITIONS = re.compile(r"Condition\w+\s*=")
"""An empty value removes all earlier conditions of the unit."""


def clock(world: World) -> Clock | Unknown:
    processes = running_programs(world, (*PROCESSES, *OTHER_CLOCK_SETTERS))
    if isinstance(processes, Unknown):
        return processes
    shown = show_units(
        world, (f"{unit}.service" for units in UNITS.values() for unit in units), _PROPERTIES
    )
    properties = {} if isinstance(shown, Unknown) else shown
    kinds = {PROCESSES[process] for process in processes if process in PROCESSES}
    daemons = _time_daemons(world, properties, kinds)
    state = _best_state(best_effort(world), [daemon.kind for daemon in daemons if daemon.running])
    # systemd is asked for details only if the clock does not follow a source.
    if not (
        isinstance(state, Synchronization) and state.follows_source and not state.unselected_sources
    ):
        daemons = tuple(_with_service(world, daemon, daemons) for daemon in daemons)
        if isinstance(state, Synchronization):
            daemons = tuple(
                with_mistakes(ignoring_failures(world), item, state) for item in daemons
            )
    platform = virtualization(world)
    if platform in CONTAINERS and not kinds and _may_not_set_clock(world):
        daemons = tuple(_with_skipped_start(ignoring_failures(world), item) for item in daemons)
    starts = [process.started for name, process in processes.items() if name in PROCESSES]
    return Clock(
        daemons=daemons,
        other_setters=tuple(
            sorted(process for process in processes if process in OTHER_CLOCK_SETTERS)
        ),
        state=state if isinstance(state, Synchronization) else None,
        why_no_state=state.why if isinstance(state, Unknown) else "",
        steps=find_clock_steps(
            best_effort(world),
            [daemon.kind for daemon in daemons if daemon.running or daemon.enabled],
        ),
        daemon_age=min(
            (world.now() - start for start in starts if start is not None), default=None
        ),
        container=platform in CONTAINERS,
        virtual=platform not in ("none", "") and platform not in CONTAINERS,
        masked_units=() if kinds else tuple(_masked_units(best_effort(world), properties)),
    )


def _masked_units(world: World, properties: dict[str, dict[str, str]]) -> Iterator[str]:
    """Yields the masked units that are installed. A mask can outlive its package."""
    for unit, values in properties.items():
        files = (world.stat(f"{folder}/{unit}") for folder in UNIT_FOLDERS)
        if values.get("LoadState") == "masked" and any(
            not isinstance(file, Unknown) and file.kind == "file" and file.size for file in files
        ):
            yield unit.removesuffix(".service")


def _with_service(world: World, daemon: TimeDaemon, daemons: Sequence[TimeDaemon]) -> TimeDaemon:
    """Returns a daemon with what systemd says about it, if it runs or should run."""
    should_run = (daemon.enabled or daemon.failed) and not any(other.running for other in daemons)
    if not daemon.unit or daemon.runs_outside_unit or not (daemon.running or should_run):
        return daemon
    unit = f"{daemon.unit}.service"
    shown = show_units(best_effort(world), [unit], PROPERTIES)
    if isinstance(shown, Unknown) or unit not in shown:
        return daemon
    return daemon._replace(service=explain_unit(world, read_service(daemon.unit, shown[unit])))


def _may_not_set_clock(world: World) -> bool:
    """Returns whether systemd is known to lack the capability to set the clock."""
    status = decode_lines(ignoring_failures(world).read("/proc/1/status"))
    masks = (int(line[1], 16) for line in map(_BOUNDING_SET.fullmatch, status) if line)
    return any(not mask & _CAP_SYS_TIME for mask in masks)


def _with_skipped_start(world: World, daemon: TimeDaemon) -> TimeDaemon:
    """Returns a daemon with an unmet condition, if its unit only starts where it may set the clock. systemd
    reports that only after a start, which `systemctl start` calls a success."""
    unit = f"{daemon.unit}.service"
    shown = show_units(world, [unit], PROPERTIES) if daemon.unit else {}
    if isinstance(shown, Unknown) or unit not in shown:
        return daemon
    service, is_skipped = daemon.service or read_service(daemon.unit, shown[unit]), False
    for path in filter(None, (shown[unit].get("FragmentPath"), *service.drop_ins)):
        data = world.read(path)
        if isinstance(data, Unknown):
            return daemon
        for line in map(str.strip, decode_lines(data)):
            is_skipped = line == _NEEDS_CLOCK or (is_skipped and not _NO_CONDITIONS.fullmatch(line))
    skipped = service._replace(unmet_condition=True, unmet_setting=_NEEDS_CLOCK)
    return daemon._replace(service=skipped) if is_skipped else daemon


def _time_daemons(
    world: World, properties: dict[str, dict[str, str]], processes: set[str]
) -> tuple[TimeDaemon, ...]:
    daemons = []
    for kind, units in UNITS.items():
        # chronyd.service may be an alias of chrony.service: the first existing one counts.
        unit = next((unit for unit in units if _is_usable(properties, unit)), "")
        values = properties.get(f"{unit}.service", {})
        active = values.get("ActiveState") == "active"
        failed = values.get("ActiveState") == "failed"
        stopped = failed or values.get("ActiveState") == "inactive"
        # OpenNTPD's process is also called ntpd; only systemd can tell them apart.
        is_running = active if kind == "openntpd" else kind in processes
        if kind == "ntp" and is_running and not active and _is_active(properties, "openntpd"):
            is_running = False
        if unit or is_running:
            daemons.append(
                TimeDaemon(
                    kind=kind,
                    unit=unit,
                    running=is_running,
                    enabled=starts_at_boot(values.get("UnitFileState", "")) if unit else None,
                    conflicts=tuple(
                        conflict
                        for conflict in values.get("Conflicts", "").split()
                        if conflict != "shutdown.target"
                    ),
                    failed=failed,
                    config_error=chrony_config_error(world) if failed and kind == "chrony" else "",
                    runs_outside_unit=is_running and stopped,
                )
            )
    return tuple(daemons)


def _is_usable(properties: dict[str, dict[str, str]], unit: str) -> bool:
    """Returns whether a unit is installed and not masked."""
    # systemd does not report an alias of a masked unit as masked: its LoadState is `error`.
    values = properties.get(f"{unit}.service", {})
    masked = values.get("UnitFileState", "").startswith("masked")
    return values.get("LoadState") in ("loaded", "merged") and not masked


def _is_active(properties: dict[str, dict[str, str]], unit: str) -> bool:
    return properties.get(f"{unit}.service", {}).get("ActiveState") == "active"


def _best_state(world: World, kinds: list[str]) -> Synchronization | Unknown:
    """Returns the status of the running time daemon. If several run, a synchronised one is preferred."""
    readers = {"chrony": chrony_state, "ntp": ntp_state, "timesyncd": timesyncd_state}
    best: Synchronization | Unknown = Unknown("no time service is running", Missing.NOT_RUNNING)
    for kind in kinds:
        if kind not in readers:
            best = Unknown(f"{kind} gives no status")
            continue
        state = readers[kind](world)
        if (
            isinstance(state, Synchronization)
            and (isinstance(best, Unknown) or not best.synchronized)
        ) or isinstance(best, Unknown):
            best = state
    return best
