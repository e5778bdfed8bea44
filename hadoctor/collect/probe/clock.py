"""Declares the probe for the time services of this node, and for whether its clock is synchronised.

* `time_services` finds the daemons, and puts the fact together.
* `chrony`, `ntpd` and `timesyncd` read the status of each daemon.
* `steps` finds the settings and jobs that can make the clock jump."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence

from hadoctor.collect.probe.configuration import decode_lines
from hadoctor.collect.probe.gather import BundledCommand, Probe, best_effort, ignoring_failures
from hadoctor.collect.probe.identity import CONTAINERS, virtualization
from hadoctor.collect.probe.query import field_value, run_checked, running_programs
from hadoctor.collect.probe.systemd import (
    PROPERTIES,
    explain_unit,
    read_service,
    read_show,
    show_units,
    starts_at_boot,
)
from hadoctor.collect.probe.tasks import file_excerpts
from hadoctor.collect.probe.world import PlainOutput, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.host import Clock, ClockStep, Synchronization, TimeDaemon, TimeSource
from hadoctor.model.distributions import CHRONY_FILES, CHRONY_UNITS, from_all_distributions

UNITS = {
    "chrony": CHRONY_UNITS,
    "ntp": ("ntp", "ntpd", "ntpsec"),
    "timesyncd": ("systemd-timesyncd",),
    "openntpd": ("openntpd",),
}
"""The units of each time service, under the names that the distributions use."""
PROCESSES = {"chronyd": "chrony", "ntpd": "ntp", "systemd-timesyncd": "timesyncd"}
OTHER_CLOCK_SETTERS = ("ptp4l", "phc2sys", "vmtoolsd", "VBoxService", "qemu-ga")
"""Programs that can set the clock; whether they do is unknown."""
_PROPERTIES = ("UnitFileState", "ActiveState", "Conflicts")


def clock(world: World) -> Clock | Unknown:
    processes = running_programs(world, (*PROCESSES, *OTHER_CLOCK_SETTERS))
    if isinstance(processes, Unknown):
        return processes
    daemons = _time_daemons(
        world, {PROCESSES[process] for process in processes if process in PROCESSES}
    )
    state = _best_state(best_effort(world), [daemon.kind for daemon in daemons if daemon.running])
    # systemd is asked for details only if the clock does not follow a source.
    if not (
        isinstance(state, Synchronization) and state.follows_source and not state.unselected_sources
    ):
        daemons = tuple(_with_service(world, daemon, daemons) for daemon in daemons)
    platform = virtualization(world)
    starts = [process.started for name, process in processes.items() if name in PROCESSES]
    return Clock(
        daemons,
        tuple(sorted(process for process in processes if process in OTHER_CLOCK_SETTERS)),
        state if isinstance(state, Synchronization) else None,
        state.why if isinstance(state, Unknown) else "",
        find_clock_steps(
            best_effort(world),
            [daemon.kind for daemon in daemons if daemon.running or daemon.enabled],
        ),
        min((world.now() - start for start in starts if start is not None), default=None),
        container=platform in CONTAINERS,
        virtual=platform not in ("none", "") and platform not in CONTAINERS,
    )


def _with_service(world: World, daemon: TimeDaemon, daemons: Sequence[TimeDaemon]) -> TimeDaemon:
    """Returns a daemon with what systemd says about it, if it runs or should run."""
    should_run = (daemon.enabled or daemon.failed) and not any(other.running for other in daemons)
    if not daemon.unit or not (daemon.running or should_run):
        return daemon
    unit = f"{daemon.unit}.service"
    shown = show_units(best_effort(world), [unit], PROPERTIES)
    if isinstance(shown, Unknown) or unit not in shown:
        return daemon
    return daemon._replace(service=explain_unit(world, read_service(daemon.unit, shown[unit])))


def _time_daemons(world: World, processes: set[str]) -> tuple[TimeDaemon, ...]:
    shown = show_units(
        world, (f"{unit}.service" for units in UNITS.values() for unit in units), _PROPERTIES
    )
    properties = {} if isinstance(shown, Unknown) else shown
    daemons = []
    for kind, units in UNITS.items():
        # chronyd.service may be an alias of chrony.service: the first existing one counts.
        unit = next((unit for unit in units if _is_usable(properties, unit)), "")
        values = properties.get(f"{unit}.service", {})
        active = values.get("ActiveState") == "active"
        failed = values.get("ActiveState") == "failed"
        # OpenNTPD's process is also called ntpd; only systemd can tell them apart.
        is_running = active if kind == "openntpd" else kind in processes
        if kind == "ntp" and is_running and not active and _is_active(properties, "openntpd"):
            is_running = False
        if unit or is_running:
            daemons.append(
                TimeDaemon(
                    kind,
                    unit,
                    is_running,
                    starts_at_boot(values.get("UnitFileState", "")) if unit else None,
                    tuple(
                        conflict
                        for conflict in values.get("Conflicts", "").split()
                        if conflict != "shutdown.target"
                    ),
                    failed,
                    chrony_config_error(world) if failed and kind == "chrony" else "",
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


TRACKING = ("chronyc", "-n", "-c", "tracking")
_REFERENCE, _ADDRESS, _CHRONY_STRATUM, _TIME, _OFFSET = range(5)
"""Positions of the values in the output of `chronyc -c tracking`, as is `_LEAP`."""
_LEAP = 13
ALL_SOURCES = "chronyc -N -c sources -a"
"""Lists the sources by their configured names, also those that do not resolve (since chrony 4.0)."""
NTP_DATA = BundledCommand("chronyc -n ntpdata", "Remote address", ("chronyc_ntpdata",))
ACTIVITY = BundledCommand("chronyc activity", "sources online")
_FATAL = "Fatal error : "


def chrony_state(world: World) -> Synchronization | Unknown:
    result = run_checked(world, *TRACKING)
    if isinstance(result, Unknown):
        return result
    state = (
        read_plain_tracking(result.out)
        if isinstance(result, PlainOutput)
        else read_tracking(result.out)
    )
    sources = run_checked(world, "chronyc", "-n", "-c", "sources", required_text=",")
    if isinstance(state, Unknown) or isinstance(sources, Unknown):
        return state
    state = state.with_sources(read_sources(sources.out, plain=isinstance(sources, PlainOutput)))
    return (
        _with_chrony_reasons(world, state)
        if state.unselected_sources or not state.sources
        else state
    )


def _with_chrony_reasons(world: World, state: Synchronization) -> Synchronization:
    """Asks chronyd why it has selected no source. Only root gets all answers, and none is essential."""
    world = ignoring_failures(world)

    def ask(line: str) -> str:
        result = run_checked(world, *line.split())
        return "" if isinstance(result, Unknown) else result.out

    if not state.sources:
        names = (source.address for source in read_sources(ask(ALL_SOURCES)))
        return state._replace(unresolved_names=tuple(dict.fromkeys(names)))
    reports = {
        field_value(report, "Remote address").partition(" ")[0]: report
        for report in ask(NTP_DATA.line).split("\n\n")
    }
    sources = []
    for source in state.unselected_sources:
        report = reports.get(source.address, "")
        seconds = re.match(r"\d{1,9}\.\d+", field_value(report, "Root dispersion"))
        sources.append(
            source._replace(
                synchronized=field_value(report, "Leap status") != "Not synchronised",
                dispersion=float(seconds[0]) if seconds else 0.0,
            )
        )
    offline = re.search(r"(?m)^0 sources online\n[1-9]\d* sources offline", ask(ACTIVITY.line))
    return state._replace(unselected_sources=tuple(sources), offline=bool(offline))


def chrony_config_error(world: World) -> str:
    """Returns the error in chronyd's configuration. Returns an empty string if there is none, or if chronyd
    cannot check it (before 4.1)."""
    result = best_effort(world).run("chronyd", "-p")
    errors = "" if isinstance(result, Unknown) else result.err
    fatal = (line.partition(_FATAL)[2] for line in errors.splitlines())
    return next((why for why in fatal if " in file " in why), "")


def read_tracking(output: str) -> Synchronization | Unknown:
    """Reads the output of `chronyc -c tracking`."""
    line = next((row for row in output.splitlines() if row.count(",") >= _LEAP), "")
    return _tracking_state(line.split(","))


def read_plain_tracking(output: str) -> Synchronization | Unknown:
    """Reads the output of `chronyc tracking`."""
    reference, _, address = field_value(output, "Reference ID").partition(" ")
    seconds, _, direction = field_value(output, "System time").partition(" ")
    fields = [""] * (_LEAP + 1)
    fields[_REFERENCE] = reference
    fields[_ADDRESS] = address.strip("()")
    fields[_CHRONY_STRATUM] = field_value(output, "Stratum")
    fields[_OFFSET] = f"-{seconds}" if "fast" in direction else seconds
    fields[_LEAP] = field_value(output, "Leap status")
    return _tracking_state(fields)


def _tracking_state(fields: list[str]) -> Synchronization | Unknown:
    """Returns the state for the values of a tracking report, in the order of `chronyc -c`.

    Saved facts store these values with commas between them, whichever form they were read from.
    """
    try:
        stratum, offset = int(fields[_CHRONY_STRATUM]), float(fields[_OFFSET])
    except (ValueError, IndexError):
        return Unknown("unexpected output of 'chronyc tracking'")
    # chronyc's offset is positive if the system clock is behind the true time ("slow of NTP time" in the
    # plain output), so its sign is reversed here.
    return Synchronization(
        " ".join(TRACKING),
        ",".join(fields),
        fields[_LEAP].strip() != "Not synchronised",
        "" if fields[_REFERENCE] == "00000000" else fields[_ADDRESS],
        stratum,
        -offset,
    )


def read_sources(output: str, *, plain: bool = False) -> list[TimeSource]:
    """Reads the output of `chronyc -c sources`, or of `chronyc sources` if `plain` is set."""
    sources = []
    for line in output.splitlines():
        # The plain form has nothing between the characters for the mode and the state: `^*`.
        fields = [*line[:2], *line[2:].split()] if plain else line.split(",")
        # The fields are mode (`^` server, `=` peer, `#` reference clock), state, address, stratum, poll,
        # reach and the time of the last sample.
        if len(fields) >= 7 and fields[0] in ("^", "=", "#"):
            sources.append(TimeSource(fields[2], fields[5] not in ("0", ""), fields[1]))
    return sources


NTPQ_VARIABLES = ("ntpq", "-n", "-c", "rv 0 leap,stratum,offset,refid")
UNSYNCHRONIZED_STRATUM = 16
"""The stratum of a clock without a source."""
_PAIR = re.compile(r"(\w+)=([^,\s]+)")


def ntp_state(world: World) -> Synchronization | Unknown:
    result = run_checked(world, *NTPQ_VARIABLES)
    if isinstance(result, Unknown):
        return result
    state = read_ntp_variables(result.out)
    peers = run_checked(world, "ntpq", "-n", "-p")
    if isinstance(state, Unknown) or isinstance(peers, Unknown):
        return state
    sources = read_ntp_peers(peers.out)
    return state.with_sources(sources)


def read_ntp_variables(output: str) -> Synchronization | Unknown:
    values = dict(_PAIR.findall(output))
    try:
        stratum = int(values["stratum"])
        # In milliseconds: the correction that the clock needs.
        offset = float(values["offset"]) / 1000
    except (KeyError, ValueError):
        return Unknown("unexpected output of ntpq")
    leap = values.get("leap", "00")
    return Synchronization(
        " ".join(NTPQ_VARIABLES),
        " ".join(output.split()),
        # The leap indicator 3, in binary 11, means that the clock is not synchronised.
        leap not in ("3", "11") and stratum < UNSYNCHRONIZED_STRATUM,
        values.get("refid", ""),
        stratum,
        -offset,
    )


def read_ntp_peers(output: str) -> list[TimeSource]:
    """Returns the sources in the output of `ntpq -p`.

    The columns below the line of `=` are remote, refid, st, t, when, poll and reach (octal). The line of a
    pool is not a source."""
    body = output.partition("===")[2].partition("\n")[2]
    sources = []
    for line in body.splitlines():
        words = line[1:].split()
        if len(words) >= 7 and words[1] != ".POOL.":
            sources.append(TimeSource(words[0], words[6] not in ("0", "000"), line[0].strip()))
    return sources


SYNCHRONIZED_FILE = "/run/systemd/timesync/synchronized"
SHOW_TIMESYNC = ("timedatectl", "show-timesync", "--all")
_TIMESYNCD_STRATUM = re.compile(r"\bStratum=(\d+)")


def timesyncd_state(world: World) -> Synchronization | Unknown:
    marker = world.stat(SYNCHRONIZED_FILE)
    synchronized = not isinstance(marker, Unknown)
    if isinstance(marker, Unknown) and marker.kind is not Missing.NO_FILE:
        return marker
    result = world.run(*SHOW_TIMESYNC)
    if isinstance(result, Unknown) or not result.ok:
        line = SYNCHRONIZED_FILE if synchronized else ""
        return Synchronization(f"stat {SYNCHRONIZED_FILE}", line, synchronized)
    values = next(iter(read_show(result.out)), {})
    stratum = _TIMESYNCD_STRATUM.search(values.get("NTPMessage", ""))
    return Synchronization(
        " ".join(SHOW_TIMESYNC),
        f"ServerName={values.get('ServerName', '')}",
        synchronized,
        values.get("ServerName", ""),
        int(stratum[1]) if stratum else None,
        servers=tuple(values.get("ServerAddress", "").split()),
    )


CHRONY_FOLDERS = from_all_distributions(lambda row: row.chrony.folders)
NTP_FILES = ("/etc/ntp.conf", "/etc/ntpsec/ntp.conf", "/etc/ntp/ntp.conf")
CRONTABS = ("/etc/crontab", "/etc/anacrontab")
CRON_FOLDERS = (
    *(f"/etc/cron.{name}" for name in ("d", "hourly", "daily", "weekly")),
    "/var/spool/cron",
    "/var/spool/cron/crontabs",
)
FILES_MAX = 200
_FILE_SIZE_MAX = 256 * 1024
_MAKESTEP = re.compile(r"\s*makestep\s+\S+\s+-\d", re.I)
"""A `makestep` with a negative limit, which lets chronyd step the clock at any time instead of only at its
start."""
_PANIC = re.compile(r"\s*tinker\b.*\bpanic\s+0\b", re.I)
"""`tinker panic 0`, which lets ntpd step the clock by any amount."""
# A command that sets the time once. It may be at the start of a line, after the times of a crontab, or in a
# list of commands.
_JOB = re.compile(
    r"(?:^|[\s;&|(/])(?:ntpdate(?:-debian)?|rdate|ntpd\s+(?:-\w+\s+)*-\w*q|sntp\s+-\w*[sS]"
    r"|chronyd\s+(?:-\w+\s+)*-q|chronyc\s+(?:-\w+\s+)*makestep)\b"
)
_TIME_JOB_LINE = rb"^.*(?:ntp|rdate|chrony).*"
"""The lines of crontabs that may set the time. Other lines stay on the node, as they may contain
passwords."""
_FILE_TEST = re.compile(r"\s-[xefs]\s+\S+")
"""A test for a file, such as `test -x /usr/sbin/ntpdate`, which does not start the program."""


def find_clock_steps(world: World, kinds: Iterable[str]) -> tuple[ClockStep, ...]:
    """Returns the settings and cron jobs that can make the clock jump. `kinds` are the daemons whose
    settings matter."""
    kinds = set(kinds)
    clock_steps: list[ClockStep] = []
    if "chrony" in kinds:
        for path in (*CHRONY_FILES, *_files_in(world, CHRONY_FOLDERS, ".conf")):
            clock_steps += matching_steps(
                path, decode_lines(world.read(path, _FILE_SIZE_MAX)), _MAKESTEP, "makestep"
            )
    if "ntp" in kinds:
        for path in NTP_FILES:
            clock_steps += matching_steps(
                path, decode_lines(world.read(path, _FILE_SIZE_MAX)), _PANIC, "panic"
            )
    jobs = world.on_node(
        file_excerpts,
        [*CRONTABS, *_files_in(world, CRON_FOLDERS, "")],
        _FILE_SIZE_MAX,
        _TIME_JOB_LINE,
    )
    if not isinstance(jobs, Unknown):
        for path, data in jobs.items():
            clock_steps += matching_steps(path, decode_lines(data), _JOB, "job")
    return tuple(clock_steps)


def _files_in(world: World, folders: Sequence[str], ending: str) -> Iterator[str]:
    for folder, names in zip(folders, world.listings(folders), strict=True):
        if not isinstance(names, Unknown):
            matching = [name for name in names if name.endswith(ending) and name[0] != "."]
            yield from (f"{folder}/{name}" for name in matching[:FILES_MAX])


def matching_steps(
    path: str, text: list[str], pattern: re.Pattern[str], kind: str
) -> Iterator[ClockStep]:
    """Yields a step for each line that matches `pattern` and is not a comment."""
    for number, line in enumerate(text, 1):
        stripped = _FILE_TEST.sub("", line[:1000])
        if line.lstrip()[:1] not in ("#", "!", "%", ";") and pattern.search(stripped):
            yield ClockStep(path, number, line.strip()[:200], kind)


PROBES = (
    Probe(
        Clock,
        "clock",
        clock,
        runs_on_bundles=lambda world: show_units(world, ("ntpd.service",), ()),
    ),
)


READS = (
    BundledCommand(
        " ".join(TRACKING), "Leap status", ("chronyc_(-n_)?tracking",), is_plain_text=True
    ),
    BundledCommand(
        "chronyc -n -c sources",
        "Stratum",
        ("chronyc_-n_sources(_-v)?", "chronyc_sources(_-v)?"),
        is_plain_text=True,
    ),
    ALL_SOURCES,
    NTP_DATA,
    ACTIVITY,
    "chronyd -p",
    " ".join(NTPQ_VARIABLES),
    "ntpq -n -p",
    " ".join(SHOW_TIMESYNC),
    *CHRONY_FILES,
    *NTP_FILES,
    *(f"{folder}/.*" for folder in CHRONY_FOLDERS),
)
"""The commands and files that these probes may read: see `declarations`."""
