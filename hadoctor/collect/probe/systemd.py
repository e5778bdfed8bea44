"""Declares the probes for the units of the cluster and of its services.

* `show` reads the properties of units.
* `cluster_units` finds the state of the cluster's own services, and `unit_failures` why one is not up.
* `resource_units` finds which units of clustered services start at boot, run, or are restarted by systemd."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from hadoctor.collect.probe.configuration import CIB_PATH, decode_lines
from hadoctor.collect.probe.gather import (
    BundledCommand,
    Probe,
    best_effort,
    ignoring_failures,
    note_failure,
    tolerating,
)
from hadoctor.collect.probe.identity import runs_systemd
from hadoctor.collect.probe.query import run_checked
from hadoctor.collect.probe.tasks import LogExcerpt, possible_units, read_journal
from hadoctor.collect.probe.world import World
from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.catalogue import explain_message
from hadoctor.facts.logs.events import (
    CONTEXT_LINES,
    MAX_KEPT_LENGTH,
    error_lines,
    shorten_and_mask,
)
from hadoctor.facts.logs.records import Record
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.gaps import timed_out
from hadoctor.facts.node.running import QdeviceState, RunningMap
from hadoctor.facts.node.services import (
    UNIT_TYPES,
    Blocker,
    Override,
    Restarting,
    Restarts,
    Service,
    Services,
    Stack,
    UnitFiles,
)
from hadoctor.model.pacemaker.services import UNIT_CLASSES, UNITS_BY_AGENT

UNIT_FOLDERS = tuple(
    f"{folder}/systemd/system" for folder in ("/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib")
)
"""The folders with unit files, the most important first: systemd.unit(5)."""
_GENERATED_FOLDERS = (
    *(
        f"/run/systemd/{name}"
        for name in "generator generator.early generator.late transient".split()
    ),
    *(f"{folder}/systemd/system.attached" for folder in ("/etc", "/run")),
)


def show_units(
    world: World, units: Iterable[str], properties: Iterable[str]
) -> dict[str, dict[str, str]] | Unknown:
    """Returns the requested properties of each unit, by the name given in `units`. Units that are not
    installed are left out."""
    if not runs_systemd(world):
        return Unknown("systemd is not running", Missing.NOT_RUNNING)
    folders = [*UNIT_FOLDERS, *_GENERATED_FOLDERS]
    units = list(units)
    possible = tolerating(world, Missing.NO_PERMISSION).on_node(possible_units, units, folders)
    if not (units := units if isinstance(possible, Unknown) else list(possible)):
        return {}
    wanted = ",".join(("LoadState", *properties))
    result = run_checked(world, "systemctl", "show", "--no-pager", f"--property={wanted}", *units)
    if isinstance(result, Unknown):
        return result
    blocks = read_show(result.out)
    if len(blocks) != len(units):
        return note_failure(world, Unknown("unexpected output of 'systemctl show'"))
    pairs = zip(units, blocks, strict=True)
    return {unit: values for unit, values in pairs if values.get("LoadState") != "not-found"}


def read_show(output: str) -> list[dict[str, str]]:
    """Reads the output of `systemctl show`: a block of NAME=VALUE lines for each unit, separated by empty
    lines."""
    blocks = []
    for block in output.split("\n\n"):
        pairs = (line.partition("=") for line in block.splitlines())
        values: dict[str, str] = {}
        for name, value in ((name, value) for name, equals, value in pairs if equals):
            # A setting such as ExecStartPre has a line for each of its commands.
            repeated = name in values and name.startswith("ExecStartP")
            values[name] = f"{values[name]}\t{value}" if repeated else value
        if values:
            blocks.append(values)
    return blocks


def starts_at_boot(state: str) -> bool | None:
    """Returns whether a unit with this UnitFileState starts at boot."""
    if state in ("enabled", "enabled-runtime", "linked", "linked-runtime"):
        return state.startswith("enabled")
    return False if state in ("disabled", "masked", "masked-runtime") else None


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
        name,
        starts_at_boot(text("UnitFileState")),
        text("UnitFileState"),
        text("ActiveState"),
        text("SubState"),
        text("Result"),
        int(text("ExecMainStatus")) if text("ExecMainStatus").isdecimal() else 0,
        int(text("NRestarts")) if text("NRestarts").isdecimal() else 0,
        words("DropInPaths"),
        text("FragmentPath"),
        # systemd always reports NeedDaemonReload=yes for a unit that it rejects, so that says nothing.
        text("NeedDaemonReload") == "yes" and not refused,
        words("After"),
        words("Wants", "Requires"),
        text("KillMode"),
        {"yes": True, "no": False}.get(text("SendSIGKILL")),
        read_time_span(text("TimeoutStopUSec")),
        read_time_span(text("TimeoutStartUSec")),
        int(text("MemoryMax")) if text("MemoryMax").isdecimal() else None,
        sh("systemctl show {}.service", name),
        refused,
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


LOADER_EXIT_CODE = 127
"""The exit code of a program that lacks a library."""
VERSION_COMMANDS = {"corosync": ("corosync", "-v"), "pacemaker": ("pacemakerd", "--version")}
JOURNAL_LINES_MAX = 200
"""Maximum number of lines to read from the journal. Pacemaker logs dozens while it shuts down after an
error."""
LAST_LINES_SECONDS = 5.0
"""A daemon logs why it gives up within this time before its last line."""
RUNNING_SECONDS = 120.0
"""Replaces LAST_LINES_SECONDS for a daemon that still runs, and tries again from time to time."""
CHAIN_MAX, UNITS_PER_STEP_MAX = 6, 100
"""How many dependencies in a row are followed, and how many units are examined at each step."""
REQUIREMENTS = ("Requires", "Requisite", "BindsTo")
DETAILS = (
    *"ActiveState SubState Result Job FreezerState InvocationID ExecMainPID ExecMainCode".split(),
    *"ExecMainStatus ExecStartPre ExecStartPost ConditionResult ConditionTimestamp".split(),
    *"AssertResult AssertTimestamp After Before".split(),
    *REQUIREMENTS,
)
LIST_JOBS = BundledCommand(
    "systemctl list-jobs --no-legend --no-pager --full", "", ("systemctl_list-jobs",)
)
STATUS = "systemctl status --no-pager --full --lines=0".split()
UNMET_SETTING = re.compile(r"\b((?:Condition|Assert)\w+=\S{0,200}) was not met")
SIGNALS = dict(
    enumerate("HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM".split(), 1)
) | {24: "XCPU", 25: "XFSZ", 31: "SYS"}
"""The names of Linux's signals, by number."""
_NOT_UP = (
    Condition.COROSYNC_DOWN
    | Condition.PACEMAKER_DOWN
    | Condition.PACEMAKER_FAILING
    | Condition.SBD_DOWN
    | Condition.QDEVICE_LOST
)
"""A log message that causes one of these conditions explains why a daemon is not up."""
_ENDED_BY_SIGNAL = ("2", "3")
"""The values of ExecMainCode for CLD_KILLED and CLD_DUMPED."""
_FAILED_COMMAND = re.compile(
    r"path=(\S+) ;[^\t]* ignore_errors=no ;[^\t]* code=exited ; status=([1-9]\d{0,2})"
)
_JOB = re.compile(r"^ *\d+ +(\S+) +([a-z-]+) +(waiting|running) *$", re.M)
_ROUTINE_LINE = re.compile(
    r"systemd: (?:Start|Stop|Reload|Finished|Mount(?:ing|ed) |Failed to (?:start|mount)|Dependency"
    r"|\S+: (?:(?:Main|Control|Mount) process exited|Failed with result|Consumed|Scheduled restart"
    r"|Start request|Deactivated|Succeeded|Unit (?:process|entered)|Killing process|Found left-over))"
    r"|systemd: This usually indicates"
)
"""Matches the lines that systemd logs about every run of a unit. They add nothing to the unit's
properties."""


def explain_services(world: World, facts: Mapping[type, Any]) -> Services | Unknown:
    """Returns the fact `Services` with the reasons for each daemon that is down or does not work. On a
    healthy node, it makes no query."""
    known: Services | Unknown = facts[Services]
    if isinstance(known, Unknown) or not known.systemd:
        return known
    suspects = set(_troubled_daemons(facts, known))
    return known._replace(
        services=tuple(
            explain_unit(world, service) if service.name in suspects else service
            for service in known.services
        )
    )


def _troubled_daemons(facts: Mapping[type, Any], known: Services) -> Iterator[str]:
    for service in known.services:
        if service.exited_fatally or service.active_state in (
            "failed",
            "activating",
            "deactivating",
        ):
            yield service.name
    stack, cluster, device = facts.get(Stack), facts.get(ClusterState), facts.get(QdeviceState)
    if not isinstance(stack, Stack) or not stack.has_corosync_conf:
        return
    if stack.corosync is None or timed_out(cmap := facts.get(RunningMap)):
        yield "corosync"
        return
    answers = isinstance(cluster, ClusterState) and bool(cluster.dc)
    if stack.pacemaker_used and (stack.missing_daemons or not answers):
        yield "pacemaker"
    if stack.sbd is None and (sbd := known.get("sbd")) and sbd.enabled:
        yield "sbd"
    has_device = isinstance(cmap, RunningMap) and "quorum.device.model" in cmap.keys
    if device.out_of_reach if isinstance(device, QdeviceState) else has_device:
        yield "corosync-qdevice"


def explain_unit(world: World, service: Service) -> Service:
    """Returns a service with what systemd and its log say about it. These are only details, so a query that
    fails does not mark the fact as incomplete."""
    world = ignoring_failures(world)
    unit = f"{service.name}.service"
    values = _details(world, [unit]).get(unit, {})
    service = service._replace(frozen=values.get("FreezerState") in ("frozen", "freezing"))
    if service.active_state != "inactive" or service.exited_fatally:
        service = _with_last_run(world, service, values)
        service = service._replace(loader_error=_loader_error(world, service))
    if service.active_state not in ("inactive", "failed") or service.masked:
        return service
    if values.get("Job", "0") not in ("", "0") and (awaited := _awaited_jobs(world, unit)):
        return service._replace(queued=True, blockers=awaited)
    # The results are also "no" before the first start, but then there is no timestamp.
    if any(
        values.get(f"{check}Result") == "no" and values.get(f"{check}Timestamp")
        for check in ("Condition", "Assert")
    ):
        status = world.run(*STATUS, unit)
        setting = None if isinstance(status, Unknown) else UNMET_SETTING.search(status.out)
        return service._replace(unmet_condition=True, unmet_setting=setting[1] if setting else "")
    blockers = _broken_requirements(world, values) if service.active_state == "inactive" else ()
    failed = tuple(step.unit for step in blockers if step.state == "failed")
    return service._replace(blockers=blockers, failed_requirements=failed)


def _details(world: World, units: Sequence[str]) -> dict[str, dict[str, str]]:
    """Returns the DETAILS of each unit, or only a LoadState if it is not installed."""
    shown = show_units(world, units, DETAILS)
    if isinstance(shown, Unknown):
        return {}
    # A bundle records only services, so it does not show that any other unit is missing.
    absent = {unit: {"LoadState": "not-found"} for unit in units if unit.endswith(".service")}
    return absent | shown


def _unit_names(values: Mapping[str, str], *properties: str) -> list[str]:
    """Returns the units in these properties. systemctl quotes a name that contains a backslash."""
    words = (word for name in properties for word in values.get(name, "").split())
    names = (word.strip('"').replace("\\\\", "\\") for word in words)
    # systemctl would take the root file system, -.mount, for an option.
    return [name for name in names if name[:1].isalnum()]


def _with_last_run(world: World, service: Service, values: Mapping[str, str]) -> Service:
    """Returns a service with how its last run ended, and what it logged."""
    if service.active_state != "active":
        commands = f"{values.get('ExecStartPre', '')}\t{values.get('ExecStartPost', '')}"
        if service.result != "success" and (command := _FAILED_COMMAND.search(commands)):
            service = service._replace(failed_command=command[1], exit_status=int(command[2]))
        elif values.get("ExecMainCode") in _ENDED_BY_SIGNAL:
            service = service._replace(
                signal=SIGNALS.get(service.exit_status, str(service.exit_status))
            )
    invocation = values.get("InvocationID", "")
    if not invocation.isalnum():
        return service
    # The second match is for what systemd logs about the run. It needs _UID=0, as any user can set that ID.
    matches = [f"_SYSTEMD_INVOCATION_ID={invocation}", f"_UID=0 INVOCATION_ID={invocation}"]
    records = _journal(world, 0, 0, matches, "")
    informative = [record for record in records if not _ROUTINE_LINE.match(record.line)]
    if not records:
        return service
    end = records[-1].time
    if service.result in ("signal", "core-dump", "oom-kill"):
        # Only an error just before the signal, such as a failed assertion, can be its reason.
        informative = [record for record in informative if error_lines([record.line])]
        pid = values.get("ExecMainPID", "")
        kernel = _journal(
            world, int(end) - 60, int(end) + 5, ["_TRANSPORT=kernel"], f"[{pid}]", f"process {pid} "
        )
        service = service._replace(kernel_line=shorten_and_mask(kernel[-1].line) if kernel else "")
    elif informative:
        end = next((line.time for line in informative[::-1] if line.program != "systemd"), end)
    seconds = RUNNING_SECONDS if service.active_state == "active" else LAST_LINES_SECONDS
    last = [
        record.line.removeprefix("systemd: ")
        for record in informative
        if record.time >= end - seconds
    ]
    return service._replace(last_lines=lines_to_quote(last), log_age=max(0.0, world.now() - end))


def _journal(
    world: World, since: int, until: int, matches: list[str], *texts: str
) -> tuple[Record, ...]:
    """Returns the last lines that contain one of `texts`. `since` and `until` are 0 for no limit."""
    # Each search text is mapped to the number of lines to read before a match.
    search_texts = dict.fromkeys(texts, 0)
    excerpt = world.on_node(read_journal, since, until, matches, JOURNAL_LINES_MAX, search_texts)
    return excerpt.records if isinstance(excerpt, LogExcerpt) else ()


def lines_to_quote(last: list[str]) -> tuple[str, ...]:
    """Returns which of a daemon's last lines to quote: one that names a known cause, and its error messages;
    otherwise the final lines. Lines that differ only in numbers count as one."""
    latest = {re.sub(r"\d+", "", line): line for line in last}
    distinct = list(latest.values())
    meanings = {line: explain_message(line) for line in distinct}
    explained = [line for line, meaning in meanings.items() if meaning and meaning.causes & _NOT_UP]
    errors = list(dict.fromkeys((*explained[-1:], *error_lines(distinct))))[:CONTEXT_LINES]
    final = [line for line in dict.fromkeys(last[::-1]) if line in distinct][:CONTEXT_LINES]
    return tuple(map(shorten_and_mask, errors or final[::-1]))


def _loader_error(world: World, service: Service) -> str:
    """Returns the error of a daemon that lacks a library. The units discard standard error, so this runs
    the program to get it."""
    if service.exit_status != LOADER_EXIT_CODE or service.name not in VERSION_COMMANDS:
        return ""
    result = world.run(*VERSION_COMMANDS[service.name])
    return "" if isinstance(result, Unknown) or result.ok else shorten_and_mask(result.err.strip())


def _blocker(world: World, unit: str, state: str, values: dict[str, str]) -> Blocker:
    """Returns the `Blocker` for the last unit in a chain of units that keep a daemon from starting, with how
    that unit ended and what it logged."""
    service = _with_last_run(world, read_service(unit, values), values)
    return Blocker(unit, state, service.ending if state == "failed" else "", service.last_lines)


def _awaited_jobs(world: World, unit: str) -> tuple[Blocker, ...]:
    """Returns the shortest chain of jobs from the one that the unit's start waits for to one that runs."""
    listing = run_checked(world, *LIST_JOBS.line.split())
    rows = [] if isinstance(listing, Unknown) else _JOB.findall(listing.out)
    jobs = {name: (kind, state) for name, kind, state in rows}
    if jobs.get(unit, ("stop", ""))[0] == "stop":
        return ()
    chains: dict[str, tuple[Blocker, ...]] = {unit: ()}
    names = [unit]
    for _ in range(CHAIN_MAX + 1):
        shown, names = _details(world, names[:UNITS_PER_STEP_MAX]), []
        for name, values in shown.items():
            kind, state = jobs[name]
            if state == "running" and name != unit:
                return (*chains[name][:-1], _blocker(world, name, kind, values))
            # A start waits for the units before it, and every job for the stop of the units after it.
            earlier = [] if kind == "stop" else _unit_names(values, "After")
            later = _unit_names(values, "Before")
            for other in (name for name in jobs if name not in chains):
                if other in earlier or (other in later and jobs[other][0] == "stop"):
                    names.append(other)
            chains |= {
                other: (*chains[name], Blocker(other, jobs[other][0]))
                for other in names
                if other not in chains
            }
    return ()


def _broken_requirements(world: World, values: dict[str, str]) -> tuple[Blocker, ...]:
    """Returns the shortest chain of required units that ends in one that systemd cannot start."""
    chains: dict[str, tuple[Blocker, ...]] = {}
    inactive: list[tuple[tuple[Blocker, ...], dict[str, str]]] = [((), values)]
    for _ in range(CHAIN_MAX):
        required = {
            name: chain
            for chain, parent in inactive
            for name in _unit_names(parent, *REQUIREMENTS)
            if name not in chains
        }
        # systemd does not start a Requisite; it has to be active already.
        requisites = {name for _, parent in inactive for name in _unit_names(parent, "Requisite")}
        chains |= required
        inactive = []
        for name, shown in _details(world, list(required)[:UNITS_PER_STEP_MAX]).items():
            load, active = shown.get("LoadState", ""), shown.get("ActiveState", "")
            if active == "active":
                continue
            if load in ("masked", "not-found", "bad-setting", "error"):
                return (*chains[name], Blocker(name, load))
            if active == "failed":
                return (*chains[name], _blocker(world, name, active, shown))
            if active == "inactive" and (name in requisites or name.endswith(".device")):
                return (*chains[name], Blocker(name, active))
            if active == "inactive":
                inactive.append(((*chains[name], Blocker(name, active)), shown))
    return ()


LIST_UNIT_FILES = "systemctl list-unit-files --no-legend --no-pager --full".split()
LIST_ACTIVE_UNITS = (
    "systemctl list-units --no-legend --no-pager --full --plain --state=active".split()
)
UNITS_MAX = 500
"""Maximum number of names from the CIB to check."""
PRIMITIVE_TAG = re.compile(rb"<(?:primitive|template)\b[^<>]*>")
_CLASS = re.compile(rf'\bclass="(?:{"|".join(UNIT_CLASSES)})"'.encode())
# The name of a unit. The pattern excludes wildcards, which systemctl would expand.
_TYPE = re.compile(rb'\btype="([\w@:.\\-]+)"')


def unit_files(world: World) -> UnitFiles | Unknown:
    if isinstance(world.stat("/run/systemd/system"), Unknown):
        return Unknown("systemd is not running", Missing.NOT_RUNNING)
    names = {name for names in UNITS_BY_AGENT.values() for name in names.split()}
    stored = best_effort(world).read(CIB_PATH)
    clustered = [] if isinstance(stored, Unknown) else sorted(set(units_in_cib(stored)))[:UNITS_MAX]
    names.update(clustered)
    active = _active_units(world, clustered) if clustered else ()
    stems = sorted({name.removesuffix(".service") for name in names})
    patterns = [f"{stem}.{kind}" for stem in stems for kind in UNIT_TYPES]
    # Newer releases give exit code 1 if none of them exists.
    result = run_checked(
        world, *LIST_UNIT_FILES, "--", *patterns, exit_codes=(0, 1), required_text="."
    )
    if isinstance(result, Unknown):
        return result
    if result.code and result.err.strip():
        return Unknown(f"systemctl list-unit-files: {result.err.strip().splitlines()[-1]}")
    return read_unit_files(result.out)._replace(active=active)


def _active_units(world: World, names: list[str]) -> tuple[str, ...]:
    result = run_checked(
        world,
        *LIST_ACTIVE_UNITS,
        "--",
        *(f"{name.removesuffix('.service')}.service" for name in names),
    )
    return (
        () if isinstance(result, Unknown) else tuple(re.findall(r"^\S+", result.out, re.MULTILINE))
    )


def units_in_cib(stored: bytes) -> Iterator[str]:
    """Yields the unit of each resource that is a systemd unit or init script, from a CIB as Pacemaker
    stores it."""
    for tag in PRIMITIVE_TAG.finditer(stored):
        name = _TYPE.search(tag[0])
        if name and _CLASS.search(tag[0]):
            yield name[1].decode("ascii")


def read_unit_files(output: str) -> UnitFiles:
    """Reads the output of `systemctl list-unit-files`: lines with a unit, its state, and in newer releases
    the preset."""
    lines = (line.split() for line in output.splitlines())
    return UnitFiles({words[0]: words[1] for words in lines if len(words) >= 2})


_AGENT = re.compile(rb'<(?:primitive|template)\b[^<>]*\btype="([\w-]+)"')
_RESTART_PROPERTIES = ("Id", "ActiveState", "SubState", "Restart", "FragmentPath")


def restarts(world: World) -> Restarts | Unknown:
    stored = world.read(CIB_PATH)
    if isinstance(stored, Unknown):
        return stored
    names = sorted(set(_clustered_services(stored)))[:UNITS_MAX]
    if not names:
        return Restarts()
    shown = show_units(world, names, _RESTART_PROPERTIES)
    if isinstance(shown, Unknown):
        return shown
    restarting = []
    for name, values in shown.items():
        is_running = values.get("ActiveState") == "active" and values.get("SubState") == "running"
        if is_running and values.get("Restart", "no") != "no" and values.get("Id", name) == name:
            restarting.append(Restarting(name, values["Restart"], values.get("FragmentPath", "")))
    return Restarts(tuple(restarting))


def _clustered_services(stored: bytes) -> Iterator[str]:
    """Yields the service units that the CIB's resources are, or that belong to the programs their agents
    run."""
    for name in units_in_cib(stored):
        stem = name.removesuffix(".service")
        # A template without an instance name never runs. A name with a dot is taken for another type of
        # unit, and systemctl would take one with a leading dash for an option.
        if not stem.endswith("@") and "." not in stem and not stem.startswith("-"):
            yield f"{stem}.service"
    for agent in _AGENT.finditer(stored):
        yield from (f"{unit}.service" for unit in UNITS_BY_AGENT.get(agent[1].decode(), "").split())


PROBES = (
    Probe(Services, "services", services, runs_on_bundles=True),
    Probe(UnitFiles, "units at boot", unit_files, runs_on_bundles=True),
    Probe(Restarts, "restarts by systemd", restarts, runs_on_bundles=True),
)


READS = (
    "systemctl show --no-pager --property=.*",
    LIST_JOBS,
    rf"{' '.join(STATUS)} \S+",
    r"/systemd/system/(?:corosync|pacemaker|sbd)[^/]*\.d/.*",
    f"{' '.join(LIST_UNIT_FILES)} -- .*",
    f"{' '.join(LIST_ACTIVE_UNITS)} -- .*",
)
"""The commands and files that these probes may read: see `declarations`."""
