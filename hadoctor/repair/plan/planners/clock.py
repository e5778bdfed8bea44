"""Ensures that exactly one time service runs, and that the clock does not jump. Never sets the clock."""

import re
from collections.abc import Iterable, Iterator

from hadoctor.collect.probe.clock.files import main_files
from hadoctor.collect.probe.world import World, running_programs
from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.time_sync import Clock, ClockStep, Synchronization, TimeDaemon
from hadoctor.finding import Reported
from hadoctor.model.distributions import EDITOR
from hadoctor.model.time_services import CHRONY, TIME_SERVICES, path_to_edit, respelt_source
from hadoctor.phrase import IF_WANTED, INTENTIONAL, masked_reason
from hadoctor.repair.observe.cluster_context import ClusterContext, distribution_lines
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.node_steps import on_nodes
from hadoctor.repair.plan.planners.systemd import (
    UnitState,
    disable,
    enable,
    reset_failed,
    start,
    states,
    stop,
    unmask,
)
from hadoctor.repair.plan.script import while_stopped
from hadoctor.repair.work.procedure import Procedure, ProcedurePart, stopping_corosync
from hadoctor.repair.work.step import (
    FINDS_TIME,
    NO_EVENT,
    Disruption,
    Repair,
    Run,
    Step,
    WriteFile,
)

_PREFERENCE = ("chrony", "ntp", "openntpd", "timesyncd")
_ONLY_STARTED = "diagnose again in a minute, to see whether it has found a source"
_JUMP_RISK = "if the clock is wrong, it may jump when the service starts"
_VMWARE_RISK = "it may have been disabled so that VMware Tools can set the clock"
SLEW_RISK = "if the clock is wrong, it will be corrected slowly because the cluster is running"
NO_STEP = Run(
    ("chronyc", "makestep", "1", "0"), NO_EVENT, ("chronyc", "--version"), undo_is_harmless=True
)
"""Forbids clock jumps until chronyd restarts. It runs before a time source answers. Its undo is a no-op."""
_MAKESTEP = re.compile(r"^(\s*makestep\s+(\S+)\s+)-\d+", re.I)


def forbidding_steps(world: World) -> tuple[Run, ...]:
    """Returns what must precede the return of a time source, if chronyd runs beside corosync."""
    running = running_programs(world, ("chronyd", "corosync"))
    return (NO_STEP,) if not isinstance(running, Unknown) and len(running) == 2 else ()


def _rank(daemon: TimeDaemon) -> int:
    return _PREFERENCE.index(daemon.kind) if daemon.kind in _PREFERENCE else len(_PREFERENCE)


@repairs("TIM001")
def start_time_service(
    context: Context,
    clock: Clock,
    identity: Identity | Unknown,
    stack: Stack | Unknown,
) -> Repairs:
    """Starts a time service. The clock must not jump in a running cluster; only chronyd can ensure that."""
    cluster_runs = isinstance(stack, Unknown) or stack.corosync is not None
    usable = sorted(
        # systemd never starts timesyncd in a container.
        (
            item
            for item in clock.daemons
            if item.unit and not (clock.container and item.kind == "timesyncd")
        ),
        key=lambda daemon: (not daemon.enabled, _rank(daemon)),
    )
    if clock.running:
        first = clock.running[0]
        if first.unit and first.enabled is False:
            unit = _real_unit_name(first, states(context.world, first.unit))
            yield context.repair(f"start {unit} at boot", enable(unit))
    elif usable and usable[0].config_error:
        unit = usable[0].unit
        if edit := _without_rejected_line(context.world, usable[0].config_error):
            started = _start_repair(context, usable[0], edit, cluster_runs=cluster_runs)
            title = f"{started.title}, without the line that it rejects"
            yield started._replace(title=title, is_proposed=True)
        yield context.procedure(
            f"start {unit} to synchronize the clock",
            f"it rejects its configuration: {usable[0].config_error}",
            sh("{} -- {}", EDITOR, _config_path(context.world, usable[0].kind)),
            sh("chronyd -p    # must show no error"),
            sh("systemctl reset-failed -- {}", unit),
            sh("systemctl enable --now -- {}", unit),
        )
    elif usable:
        if not _is_skipped_on_this_host(usable[0]):
            started = _start_repair(context, usable[0], cluster_runs=cluster_runs)
            if "vmtoolsd" in clock.other_setters and not usable[0].enabled:
                started = started._replace(risk=f"{_VMWARE_RISK}; {started.risk}", is_proposed=True)
            yield started
    elif clock.masked_units:
        masked = clock.masked_units[0]
        yield _unmask_repair(context, masked, cluster_runs=cluster_runs)
        yield context.procedure(
            "start an NTP service",
            masked_reason(masked),
            IF_WANTED,
            instruction("", sh("systemctl unmask -- {}", masked)),
            instruction("", sh("systemctl enable --now -- {}", masked)),
        )
    elif not clock.container:  # a container uses its host's clock
        yield context.procedure(
            "install an NTP service on every node",
            "hadoctor does not install packages",
            *distribution_lines(
                identity,
                lambda row: sh(
                    "{} chrony && systemctl enable --now -- {}", row.install, row.chrony.unit
                ),
            ),
            sh("chronyc tracking    # after a minute it must show a source"),
        )


def _is_skipped_on_this_host(daemon: TimeDaemon) -> bool:
    """Returns whether systemd skips the start for good, as in a container that may not set the clock."""
    setting = daemon.service.unmet_setting if daemon.service else ""
    return setting.startswith(("ConditionCapability=", "ConditionVirtualization="))


def _start_repair(
    context: Context, daemon: TimeDaemon, *preparation: Step, cluster_runs: bool
) -> Repair:
    unit_states = states(context.world, daemon.unit)
    unit = _real_unit_name(daemon, unit_states)
    slowly = cluster_runs and TIME_SERVICES[daemon.kind].can_forbid_steps
    return context.repair(
        f"start {unit} to synchronize the clock",
        *preparation,
        *([enable(unit)] if daemon.enabled is False else []),
        *reset_failed(unit, unit_states.get(daemon.unit, UnitState())),
        start(unit, FINDS_TIME),
        *([NO_STEP] if slowly else []),
        disruption=Disruption.RESTART if cluster_runs and not slowly else Disruption.NONE,
        risk=f"{SLEW_RISK if slowly else _JUMP_RISK}; {_ONLY_STARTED}",
        settle_seconds=15.0,
    )


def _unmask_repair(context: Context, unit: str, *, cluster_runs: bool) -> Repair:
    kind = next(kind for kind, service in TIME_SERVICES.items() if unit in service.units)
    state = states(context.world, unit).get(unit, UnitState())
    # A masked unit does not show whether it is enabled, and an enabled one must not fail this step.
    at_boot = enable(unit)._replace(done_query=())
    started = _start_repair(
        context, TimeDaemon(kind, unit), unmask(unit, state), at_boot, cluster_runs=cluster_runs
    )
    return started._replace(
        title=f"unmask and {started.title}",
        risk=f"{INTENTIONAL}; {started.risk}",
        is_proposed=True,
    )


def _without_rejected_line(world: World, error: str) -> WriteFile | None:
    """Returns the step that corrects or comments out the line that chronyd names in an error."""
    place = re.search(CHRONY.rejection, error)
    data = world.read(place["path"]) if place else None
    if place is None or not isinstance(data, bytes):
        return None
    lines, index = data.split(b"\n"), int(place["line"]) - 1
    if not 0 <= index < len(lines):
        return None
    respelt = respelt_source(CHRONY, lines[index].decode("latin-1")).encode("latin-1")
    lines[index] = respelt or b"# hadoctor: " + lines[index]
    return WriteFile(place["path"], data, b"\n".join(lines))


@repairs("TIM002")
def disable_other_time_services(context: Context, clock: Clock) -> Repairs:
    competing = clock.running if len(clock.running) > 1 else _enabled_daemons(clock)
    client = clock.state.command.split()[0] if clock.state and clock.state.synchronized else None
    keep, *others = sorted(
        competing,
        key=lambda daemon: (
            TIME_SERVICES[daemon.kind].client != client,
            not daemon.running,
            _rank(daemon),
        ),
    )
    known = states(context.world, *(daemon.unit for daemon in others if daemon.unit))
    foreign = [daemon for daemon in others if daemon.running and not _is_active(daemon, known)]
    if foreign:  # running, but not started by systemd
        yield _manual_stop(context, keep, foreign)
        return
    others = [other._replace(unit=_real_unit_name(other, known)) for other in others]
    steps = list(_stop_steps(others))
    if steps:
        names = ", ".join(daemon.unit for daemon in others)
        yield context.repair(
            f"disable {names}, so that only {keep.unit or keep.kind} sets the clock", *steps
        )


def _real_unit_name(daemon: TimeDaemon, known: dict[str, UnitState]) -> str:
    return known.get(daemon.unit, UnitState()).name or daemon.unit


def _is_active(daemon: TimeDaemon, known: dict[str, UnitState]) -> bool:
    return daemon.unit in known and known[daemon.unit].active_state == "active"


def _manual_stop(context: Context, keep: TimeDaemon, foreign: Iterable[TimeDaemon]) -> Procedure:
    names = [TIME_SERVICES[daemon.kind].process for daemon in foreign]
    patterns = [sh("-e {}", name) for name in names]
    return context.procedure(
        f"let only {keep.unit or keep.kind} set the clock",
        "systemd did not start the other NTP service and cannot stop it",
        "Find out what starts it, and disable it there:",
        sh("ps -o pid,ppid,lstart,args -C {}", ",".join(names)),
        sh("grep -rIls {} /etc/cron* /etc/rc.local /etc/systemd/system", patterns),
    )


def _enabled_daemons(clock: Clock) -> tuple[TimeDaemon, ...]:
    return tuple(daemon for daemon in clock.daemons if daemon.enabled)


def _stop_steps(daemons: Iterable[TimeDaemon]) -> Iterator[Run]:
    for daemon in daemons:
        if daemon.enabled:
            yield disable(daemon.unit)
        if daemon.running:
            yield stop(daemon.unit)


@repairs("TIM003")
def correct_clock(
    context: Context, clock: Clock, stack: Stack | Unknown, cluster: ClusterContext
) -> Repairs:
    """Plans to correct the clock. It may be stepped only while the cluster is stopped on the node."""
    if not clock.running:
        return
    daemon = clock.running[0]
    kind = daemon.kind
    lines: list[ProcedurePart] = [
        f"Set time sources that this node can reach in {_config_path(context.world, kind)}. Then:"
    ]
    lines += [_restart_line(daemon)]
    if kind == "chrony" and daemon.uses_nts:
        lines = [
            "See which of its sources answer (UDP port 123), and which have NTS keys (TCP port 4460):",
            sh("chronyc -n sources -v"),
            sh("chronyc -N authdata"),
            "By default, chronyd selects no plain server while all NTS sources are silent.",
            "Open both ports, or replace all lines with 'nts', also in the included files:",
            *_edit_sources_lines(context.world),
            "If the clock is wrong, it may jump at the restart.",
            _restart_line(daemon),
        ]
    elif kind == "chrony":
        lines = ["See which of its sources answer (UDP port 123):"]
        lines += [
            sh("chronyc -n sources -v"),
            "If none does, add another one, now and permanently:",
        ]
        lines += [instruction("", sh("chronyc add server ADDRESS iburst"))]
        lines += _edit_sources_lines(context.world)
        lines += [sh("chronyc -n waitsync 60 0.5    # corrects the clock slowly")]
    if mistakes := daemon.obstacles:
        lines = [sh("{} -- {}    # line {}", EDITOR, item.path, item.line) for item in mistakes]
        lines += [_restart_line(daemon)]
    if all(isinstance(reported.finding.data, Synchronization) for reported in context.findings):
        # The source answers, but the clock differs from it.
        lines = [on_nodes(cluster.nodes, "Compare the time", sh("date -u"))]
        if kind == "chrony":
            slowly = "If the others are right, correct this clock slowly:"
            lines += [slowly, sh("chronyc -n waitsync 60 0.5")]
        else:
            lines += ["If the others are right, correct this clock."]
        if kind == "chrony" or not daemon.runs_outside_unit:
            lines += _step_clock_lines(kind, daemon.label, stack, cluster)
    yield context.procedure(
        "correct the clock",
        "hadoctor cannot know which time source is right, and a clock that jumps disturbs a running"
        " cluster",
        *lines,
    )


def _restart_line(daemon: TimeDaemon) -> str:
    if daemon.runs_outside_unit:
        return f"Restart {TIME_SERVICES[daemon.kind].process} in the way that it was started."
    return sh("systemctl restart -- {}", daemon.label)


def _step_clock_lines(
    kind: str, unit: str, stack: Stack | Unknown, cluster: ClusterContext
) -> Iterator[ProcedurePart]:
    step = ("chronyc", "makestep") if kind == "chrony" else ("systemctl", "restart", unit)
    if isinstance(stack, Unknown) or stack.corosync is not None:
        yield "If that takes too long, set the clock while the cluster is stopped on this node:"
        yield stopping_corosync(*while_stopped(cluster, step).steps)
    else:
        yield sh("{}", step)


def _config_path(world: World, kind: str) -> str:
    service = TIME_SERVICES[kind]
    files = main_files(world, service)
    existing = [path for path in files if not isinstance(world.stat(path), Unknown)]
    return next(iter((*existing, *service.files)), "its configuration")


def _edit_sources_lines(world: World) -> Iterator[str]:
    path = _config_path(world, "chrony")
    target = path_to_edit(CHRONY, path)
    if target != path:
        yield sh("cp -n -- {} {}", path, target)
    yield sh("{} -- {}    # server ADDRESS iburst", EDITOR, target)


@repairs("TIM004")
def prevent_jumps(context: Context, clock: Clock) -> Repairs:
    """Limits `makestep` in the file and in the running daemon, without a restart."""
    for path in dict.fromkeys(step.path for step in clock.steps):
        steps = [step for step in clock.steps if step.path == path]
        cures = tuple(cure for cure in context.findings if cure.finding.at.source.name == path)
        if not cures:
            continue
        if all(step.kind == "makestep" for step in steps) and _is_usual_chrony_file(path):
            yield from _fix_makestep(context, path, steps, cures, clock)
        else:
            yield context.procedure(
                "prevent clock jumps while the cluster runs",
                INTENTIONAL,
                *(
                    sh("{} -- {}    # line {}: {}", EDITOR, path, step.line, step.text)
                    for step in steps
                ),
                cures=cures,
            )


def _is_usual_chrony_file(path: str) -> bool:
    """Returns False for a file that is included from elsewhere, and so may belong to another program."""
    folder = path.rpartition("/")[0]
    is_drop_in = path.endswith(".conf") and (folder, ".conf") in CHRONY.drop_ins
    return is_drop_in or path in CHRONY.files


def _fix_makestep(
    context: Context, path: str, steps: list[ClockStep], cures: tuple[Reported, ...], clock: Clock
) -> Repairs:
    data = context.world.read(path)
    if isinstance(data, Unknown):
        return
    lines = data.decode("latin-1").split("\n")
    matches = [_MAKESTEP.match(lines[step.line - 1]) for step in steps if step.line <= len(lines)]
    if len(matches) != len(steps) or not all(matches):
        return
    # The last argument of makestep is how many updates may step the clock; a negative one means all.
    for step in steps:
        lines[step.line - 1] = _MAKESTEP.sub(r"\g<1>3", lines[step.line - 1])
    changes: list[Step] = [WriteFile(path, data, "\n".join(lines).encode("latin-1"))]
    threshold = matches[-1][2] if matches[-1] else "1"
    if any(daemon.kind == "chrony" and daemon.running for daemon in clock.daemons):
        never, always = (("chronyc", "makestep", threshold, limit) for limit in ("0", "-1"))
        changes.append(Run(never, NO_EVENT, always))
    yield context.repair(
        f"let chronyd step the clock only right after it starts ({path})",
        *changes,
        cures=cures,
        disruption=Disruption.RELOAD,
        risk=f"{INTENTIONAL}. From then on, a wrong clock will be corrected slowly",
    )
