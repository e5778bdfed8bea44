"""Asks systemd why a unit is not up, and follows the answer to its end: how its process ended, which
condition was not met, which unit it waits for or requires, and what each of them logged last."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.declarations import BundledCommand
from hadoctor.collect.probe.failed_queries import ignoring_failures
from hadoctor.collect.probe.systemd.cluster_units import read_service
from hadoctor.collect.probe.systemd.show import show_units
from hadoctor.collect.probe.tasks.recent_logs import LogExcerpt, read_journal
from hadoctor.collect.probe.world import World
from hadoctor.condition import Condition
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import CONTEXT_LINES, shorten_and_mask
from hadoctor.facts.logs.explanations import explain_message
from hadoctor.facts.logs.quoting import error_lines
from hadoctor.facts.logs.records import Record
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.gaps import timed_out
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.services import Blocker, Service, Services
from hadoctor.facts.node.votequorum import QdeviceState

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
    return service._replace(
        last_lines=lines_to_quote(last), log_age=max(0.0, world.now() - end), logged_at=end
    )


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
