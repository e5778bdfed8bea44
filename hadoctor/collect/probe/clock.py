"""The time services of this node, and whether its clock is synchronised."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence

from hadoctor.collect.probe.configuration import lines
from hadoctor.collect.probe.gather import Probe, Recorded, optional
from hadoctor.collect.probe.identity import CONTAINERS, virtualization
from hadoctor.collect.probe.query import ask, field, running
from hadoctor.collect.probe.systemd import enabled, read_show, show
from hadoctor.collect.probe.tasks import excerpts
from hadoctor.collect.probe.world import PlainOutput, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.host import Clock, ClockStep, Synchronization, TimeDaemon
from hadoctor.model.distributions import CHRONY_FILES, CHRONY_UNITS, anywhere

UNITS = {
    "chrony": CHRONY_UNITS,
    "ntp": ("ntp", "ntpd", "ntpsec"),
    "timesyncd": ("systemd-timesyncd",),
    "openntpd": ("openntpd",),
}
"""The units of each service, with the names in the distributions."""
PROCESSES = {"chronyd": "chrony", "ntpd": "ntp", "systemd-timesyncd": "timesyncd"}
HELPERS = ("ptp4l", "phc2sys", "vmtoolsd", "VBoxService", "qemu-ga")
"""Programs that can set the clock; whether they do is unknown."""
_PROPERTIES = ("UnitFileState", "ActiveState", "Conflicts")


def clock(world: World) -> Clock | Unknown:
    processes = running(world, (*PROCESSES, *HELPERS))
    if isinstance(processes, Unknown):
        return processes
    daemons = _daemons(world, {PROCESSES[process] for process in processes if process in PROCESSES})
    state = _state(optional(world), [daemon.kind for daemon in daemons if daemon.running])
    kind = virtualization(world)
    starts = [one.started for name, one in processes.items() if name in PROCESSES]
    return Clock(
        daemons,
        tuple(sorted(process for process in processes if process in HELPERS)),
        state if isinstance(state, Synchronization) else None,
        state.why if isinstance(state, Unknown) else "",
        steps(
            optional(world), [daemon.kind for daemon in daemons if daemon.running or daemon.enabled]
        ),
        min((world.now() - start for start in starts if start is not None), default=None),
        kind in CONTAINERS,
        kind not in ("none", "") and kind not in CONTAINERS,
    )


def _daemons(world: World, processes: set[str]) -> tuple[TimeDaemon, ...]:
    shown = show(
        world, (f"{unit}.service" for units in UNITS.values() for unit in units), _PROPERTIES
    )
    properties = {} if isinstance(shown, Unknown) else shown
    found = []
    for kind, units in UNITS.items():
        # chronyd.service may be an alias of chrony.service: the first existing one counts.
        unit = next((unit for unit in units if _usable(properties, unit)), "")
        own = properties.get(f"{unit}.service", {})
        active = own.get("ActiveState") == "active"
        failed = own.get("ActiveState") == "failed"
        # OpenNTPD's process is also called ntpd; only systemd can tell them apart.
        runs = active if kind == "openntpd" else kind in processes
        if kind == "ntp" and runs and not active and _active(properties, "openntpd"):
            runs = False
        if unit or runs:
            found.append(
                TimeDaemon(
                    kind,
                    unit,
                    runs,
                    enabled(own.get("UnitFileState", "")) if unit else None,
                    tuple(c for c in own.get("Conflicts", "").split() if c != "shutdown.target"),
                    failed,
                    refusal(world) if failed and kind == "chrony" else "",
                )
            )
    return tuple(found)


def _usable(properties: dict[str, dict[str, str]], unit: str) -> bool:
    """Returns whether a unit is installed and not masked."""
    # systemd does not report an alias of a masked unit as masked: its LoadState is `error`.
    own = properties.get(f"{unit}.service", {})
    masked = own.get("UnitFileState", "").startswith("masked")
    return own.get("LoadState") in ("loaded", "merged") and not masked


def _active(properties: dict[str, dict[str, str]], unit: str) -> bool:
    return properties.get(f"{unit}.service", {}).get("ActiveState") == "active"


def _state(world: World, kinds: list[str]) -> Synchronization | Unknown:
    """The status of the running daemon; if there are several, the best status."""
    asked = {"chrony": chrony_state, "ntp": ntp_state, "timesyncd": timesyncd_state}
    found: Synchronization | Unknown = Unknown("no time service is running", Missing.NOT_RUNNING)
    for kind in kinds:
        if kind not in asked:
            found = Unknown(f"{kind} gives no status")
            continue
        said = asked[kind](world)
        if (
            isinstance(said, Synchronization)
            and (isinstance(found, Unknown) or not found.synchronized)
        ) or isinstance(found, Unknown):
            found = said
    return found


# Reads chronyd's status: `chronyc -c` prints values between commas, chronyc(1). Support
# bundles have the plain output instead.

TRACKING = ("chronyc", "-n", "-c", "tracking")
_REFERENCE, _ADDRESS, _CHRONY_STRATUM, _TIME, _OFFSET = range(5)
_LEAP = 13
_FATAL = "Fatal error : "


def chrony_state(world: World) -> Synchronization | Unknown:
    ran = ask(world, *TRACKING)
    if isinstance(ran, Unknown):
        return ran
    state = read_plain_tracking(ran.out) if isinstance(ran, PlainOutput) else read_tracking(ran.out)
    sources = ask(world, "chronyc", "-n", "-c", "sources", having=",")
    if isinstance(state, Unknown) or isinstance(sources, Unknown):
        return state
    return state.with_sources(read_sources(sources.out, plain=isinstance(sources, PlainOutput)))


def refusal(world: World) -> str:
    """The error in chronyd's configuration; empty if there is none, or if chronyd cannot check it
    (before 4.1)."""
    ran = optional(world).run("chronyd", "-p")
    said = "" if isinstance(ran, Unknown) else ran.err
    fatal = (line.partition(_FATAL)[2] for line in said.splitlines())
    return next((why for why in fatal if " in file " in why), "")


def read_tracking(output: str) -> Synchronization | Unknown:
    """Reads the output of `chronyc -c tracking`."""
    line = next((row for row in output.splitlines() if row.count(",") >= _LEAP), "")
    return _tracking_state(line.split(","))


def read_plain_tracking(output: str) -> Synchronization | Unknown:
    """Reads the output of `chronyc tracking`."""
    reference, _, address = field(output, "Reference ID").partition(" ")
    seconds, _, direction = field(output, "System time").partition(" ")
    fields = [""] * (_LEAP + 1)
    fields[_REFERENCE] = reference
    fields[_ADDRESS] = address.strip("()")
    fields[_CHRONY_STRATUM] = field(output, "Stratum")
    fields[_OFFSET] = f"-{seconds}" if "fast" in direction else seconds
    fields[_LEAP] = field(output, "Leap status")
    return _tracking_state(fields)


def _tracking_state(fields: list[str]) -> Synchronization | Unknown:
    """Returns the state for the values of a tracking report, in the order of `chronyc -c`.

    Saved facts store these values with commas between them, whichever form they were read from.
    """
    try:
        stratum, offset = int(fields[_CHRONY_STRATUM]), float(fields[_OFFSET])
    except (ValueError, IndexError):
        return Unknown("unexpected output of 'chronyc tracking'")
    # The offset of the system clock from the time that chronyd considers true: positive if the
    # clock is behind ("slow of NTP time" in the plain output).
    return Synchronization(
        " ".join(TRACKING),
        ",".join(fields),
        fields[_LEAP].strip() != "Not synchronised",
        "" if fields[_REFERENCE] == "00000000" else fields[_ADDRESS],
        stratum,
        -offset,
    )


def read_sources(output: str, *, plain: bool = False) -> list[tuple[str, bool]]:
    """Returns the address of each source, and whether it answered one of the last eight requests.

    `output` is from `chronyc -c sources`, or from `chronyc sources` if `plain` is set.
    """
    found = []
    for line in output.splitlines():
        # The plain form has nothing between the characters for the mode and the state: `^*`.
        fields = [*line[:2], *line[2:].split()] if plain else line.split(",")
        if len(fields) >= 7 and fields[0] in ("^", "=", "#"):
            found.append((fields[2], fields[5] not in ("0", "")))
    return found


# Reads the status of ntpd (ntp and ntpsec) from the variables that `ntpq` prints.

VARIABLES = ("ntpq", "-n", "-c", "rv 0 leap,stratum,offset,refid")
UNSYNCHRONIZED = 16
"""The stratum of a clock without a source."""
_PAIR = re.compile(r"(\w+)=([^,\s]+)")


def ntp_state(world: World) -> Synchronization | Unknown:
    ran = ask(world, *VARIABLES)
    if isinstance(ran, Unknown):
        return ran
    found = read_variables(ran.out)
    peers = ask(world, "ntpq", "-n", "-p")
    if isinstance(found, Unknown) or isinstance(peers, Unknown):
        return found
    counted = read_peers(peers.out)
    return found.with_sources(counted)


def read_variables(said: str) -> Synchronization | Unknown:
    values = dict(_PAIR.findall(said))
    try:
        stratum = int(values["stratum"])
        # In milliseconds: the correction that the clock needs.
        offset = float(values["offset"]) / 1000
    except (KeyError, ValueError):
        return Unknown("unexpected output of ntpq")
    leap = values.get("leap", "00")
    return Synchronization(
        " ".join(VARIABLES),
        " ".join(said.split()),
        leap not in ("3", "11") and stratum < UNSYNCHRONIZED,
        values.get("refid", ""),
        stratum,
        -offset,
    )


def read_peers(said: str) -> list[tuple[str, bool]]:
    """Below the line of `=`: remote, refid, st, t, when, poll, reach (octal) …; the line of a pool
    is not a source."""
    body = said.partition("===")[2].partition("\n")[2]
    found = []
    for line in body.splitlines():
        words = line[1:].split()
        if len(words) >= 7 and words[1] != ".POOL.":
            found.append((words[0], words[6] not in ("0", "000")))
    return found


# Reads the status of systemd-timesyncd: `timedatectl show-timesync`, and the file that exists while the
# clock is synchronised, systemd-timesyncd.service(8).

SYNCHRONIZED = "/run/systemd/timesync/synchronized"
COMMAND = ("timedatectl", "show-timesync", "--all")
_TIMESYNCD_STRATUM = re.compile(r"\bStratum=(\d+)")


def timesyncd_state(world: World) -> Synchronization | Unknown:
    marked = world.stat(SYNCHRONIZED)
    synchronized = not isinstance(marked, Unknown)
    if isinstance(marked, Unknown) and marked.kind is not Missing.NO_FILE:
        return marked
    ran = world.run(*COMMAND)
    if isinstance(ran, Unknown) or not ran.ok:
        line = SYNCHRONIZED if synchronized else ""
        return Synchronization(f"stat {SYNCHRONIZED}", line, synchronized)
    found = next(iter(read_show(ran.out)), {})
    stratum = _TIMESYNCD_STRATUM.search(found.get("NTPMessage", ""))
    return Synchronization(
        " ".join(COMMAND),
        f"ServerName={found.get('ServerName', '')}",
        synchronized,
        found.get("ServerName", ""),
        int(stratum[1]) if stratum else None,
        servers=tuple(found.get("ServerAddress", "").split()),
    )


# Settings and jobs that can make the clock jump.

CHRONY_FOLDERS = anywhere(lambda row: row.chrony.folders)
NTP = ("/etc/ntp.conf", "/etc/ntpsec/ntp.conf", "/etc/ntp/ntp.conf")
CRONTABS = ("/etc/crontab", "/etc/anacrontab")
CRON_FOLDERS = (
    *(f"/etc/cron.{name}" for name in ("d", "hourly", "daily", "weekly")),
    "/var/spool/cron",
    "/var/spool/cron/crontabs",
)
FILES_MAX = 200
_SIZE = 256 * 1024
_MAKESTEP = re.compile(r"\s*makestep\s+\S+\s+-\d", re.I)
_PANIC = re.compile(r"\s*tinker\b.*\bpanic\s+0\b", re.I)
# As a job's command: at the beginning, after the times, or in a list of commands.
_JOB = re.compile(
    r"(?:^|[\s;&|(/])(?:ntpdate(?:-debian)?|rdate|ntpd\s+(?:-\w+\s+)*-\w*q|sntp\s+-\w*[sS]"
    r"|chronyd\s+(?:-\w+\s+)*-q|chronyc\s+(?:-\w+\s+)*makestep)\b"
)
_OF_TIME = rb"^.*(?:ntp|rdate|chrony).*"
"""Other jobs stay on the node: they may have passwords."""
_TEST = re.compile(r"\s-[xefs]\s+\S+")
"""`test -x /usr/sbin/ntpdate` starts nothing."""


def steps(world: World, kinds: Iterable[str]) -> tuple[ClockStep, ...]:
    """`kinds`: the daemons whose settings matter."""
    kinds = set(kinds)
    found: list[ClockStep] = []
    if "chrony" in kinds:
        for path in (*CHRONY_FILES, *_below(world, CHRONY_FOLDERS, ".conf")):
            found += read(path, lines(world.read(path, _SIZE)), _MAKESTEP, "makestep")
    if "ntp" in kinds:
        for path in NTP:
            found += read(path, lines(world.read(path, _SIZE)), _PANIC, "panic")
    jobs = world.on_node(excerpts, [*CRONTABS, *_below(world, CRON_FOLDERS, "")], _SIZE, _OF_TIME)
    for path, data in () if isinstance(jobs, Unknown) else jobs.items():
        found += read(path, lines(data), _JOB, "job")
    return tuple(found)


def _below(world: World, folders: Sequence[str], ending: str) -> Iterator[str]:
    for folder, names in zip(folders, world.listings(folders), strict=True):
        if not isinstance(names, Unknown):
            fits = [name for name in names if name.endswith(ending) and name[0] != "."]
            yield from (f"{folder}/{name}" for name in fits[:FILES_MAX])


def read(path: str, text: list[str], pattern: re.Pattern[str], kind: str) -> Iterator[ClockStep]:
    """The matching lines, without comments."""
    for number, line in enumerate(text, 1):
        said = _TEST.sub("", line[:1000])
        if line.lstrip()[:1] not in ("#", "!", "%", ";") and pattern.search(said):
            yield ClockStep(path, number, line.strip()[:200], kind)


PROBES = (Probe(Clock, "clock", clock, in_bundle=lambda world: show(world, ("ntpd.service",), ())),)


READS = (
    Recorded(" ".join(TRACKING), "Leap status", ("chronyc_(-n_)?tracking",), plain=True),
    Recorded(
        "chronyc -n -c sources",
        "Stratum",
        ("chronyc_-n_sources(_-v)?", "chronyc_sources(_-v)?"),
        plain=True,
    ),
    "chronyd -p",
    " ".join(VARIABLES),
    "ntpq -n -p",
    " ".join(COMMAND),
    *CHRONY_FILES,
    *NTP,
    *(f"{folder}/.*" for folder in CHRONY_FOLDERS),
)
