"""Finds on the node what the logs of a service have gained during an action, whatever their level. This
module also runs under Python 3.6.

A log is any that the catalogue, the parameters, the unit, the agent or the configuration names, and any
in /var/log that is named after the service. Access and query logs have the data of clients, and are left
out."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator
from typing import Any

from hadoctor.collect.probe.tasks.action_logs import (
    SERVICE_LOG_BYTES,
    UNIT_LINES_MAX,
    ServiceLogs,
    log_files,
    programs_of_agent,
    records_of_excerpt,
)
from hadoctor.collect.probe.tasks.local_files import LocalFiles
from hadoctor.collect.probe.tasks.recent_logs import read_journal
from hadoctor.collect.probe.tasks.service_sources import (
    UNIT_SOURCES,
    ServiceQuestion,
    ServiceSources,
)
from hadoctor.collect.probe.tasks.unit_arguments import unit_text
from hadoctor.collect.probe.tasks.units import show_properties
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.failed_actions import (
    MAX_QUOTED_LINES,
    FailedAction,
    LoggedLine,
    LogRecords,
)
from hadoctor.facts.logs.records import LINE_MAX, Record
from hadoctor.facts.logs.scan import JOURNAL
from hadoctor.facts.logs.service_logs import (
    message_of,
    message_shape,
    service_records,
    without_program,
)
from hadoctor.facts.logs.trouble import trouble_in

_UNSTAMPED_LINES = 10
"""How many of the last lines count, in a log without times that was written during the action."""
_LOG = re.compile(r"[/_]logs?/|[/._-]log$|\.(?:err|out)$")
_OTHER_LOG = re.compile(
    r"(?i)access|query|queries|slow|general|audit|request|transfer|xfer|binlog|-bin\.|relay|statement"
    r"|^/var/log/(?:pacemaker|corosync|cluster|journal|syslog|messages|auth|secure|daemon|kern|[bw]tmp)"
)
"""Matches the paths of the logs of clients' requests, and of those that many programs share."""
_CLIENT_LINE = re.compile(
    r"^\s|^\++ |\b(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) +\"?(?:/|https?:)|HTTP/\d"
    r"|(?i:\b(?:statement|query|parameters|duration|context|detail):|\bexecute \S+:|\d (?:Query|Execute)\b"
    r"|\bselect\b.*\bfrom\b|\binsert +into\b|\bupdate\b.*\bset\b|\bdelete +from\b"
    r"|\b(?:create|alter) +(?:user|role)\b)"
)
"""Matches a request or query in any other log. An indented line may continue one, and a shell's trace has
the values of its variables."""
_OUTPUT_FILE = re.compile(r"(?m)^Standard(?:Output|Error) *= *(?:file|append|truncate):(/\S+)")


def gained_lines(
    world: World,
    question: list[Any],
    places: dict[str, Any],
    hidden_folders: list[str],
    period: list[float],
) -> tuple[LoggedLine, ...]:
    """Returns the most telling lines of one log. `question` has the fields of a `ServiceQuestion`, `places`
    those of `ServiceLogs`, and `period` the times between which the action ran."""
    service = ServiceQuestion(*question)
    since, until = period
    logs = _with_named_logs(world, service, ServiceLogs(**places), hidden_folders)
    sources = [
        *(_file_records(world, path) for path in log_files(world, logs, since, _is_own_log)),
        _journal_records(world, service, since, until),
    ]
    candidates = [_telling_lines(log, since, until) for log in sources]
    with_errors = [lines for lines in candidates if any(trouble_in(line.text) for line in lines)]
    return next(filter(None, (*with_errors, *candidates)), ())


def _is_own_log(path: str) -> bool:
    return bool(_LOG.search(path)) and not _OTHER_LOG.search(path)


def _with_named_logs(
    world: World, service: ServiceQuestion, known: ServiceLogs, hidden_folders: list[str]
) -> ServiceLogs:
    """Adds the paths that may be logs of the service. `log_files` decides which of them may be quoted.

    Neither the CIB nor the service's user may choose a private file. So such a file must be named by the
    agent or the unit, or by a file of root that these name."""
    properties = f"{UNIT_SOURCES},FragmentPath,DropInPaths,User"
    unit = show_properties(world, [service.unit], properties).get(service.unit, [])
    settings, files = dict(unit), LocalFiles(hidden_folders)
    installed = ServiceSources(world, files, service._replace(parameters=(), config=""), unit)
    own_names = (
        os.path.basename(service.script),
        re.split(r"[.@]", service.unit)[0],
        *service.process_names,
        *settings.get("LogsDirectory", "").split(),
    )
    trusted = [
        *_OUTPUT_FILE.findall(unit_text(world, unit)),
        *(path for path, place in installed.paths.items() if _is_written_by_root(world, place)),
        *_in_log_directory(own_names),
    ]
    others = [*ServiceSources(world, files, service, unit).paths, *_in_log_directory([service.id])]
    return known._replace(
        paths_from_cib=(*known.paths_from_cib, *_log_patterns(others)),
        named_paths=tuple(_log_patterns(trusted)),
        users=(*known.users, settings.get("User", "")),
        shared_mounts=tuple(hidden_folders),
    )


def _is_written_by_root(world: World, place: str) -> bool:
    """`place` is a line of a file, or a setting of the unit."""
    if not place.startswith("/"):
        return True
    state = world.stat(re.sub(r":\d+$", "", place))
    return not isinstance(state, Unknown) and state.owner == "root" and not state.mode & 0o022


def _in_log_directory(names: Iterable[str]) -> Iterator[str]:
    for name in sorted({*names} - {""}):
        yield from (f"/var/log/{name}", f"/var/log/{name}.*")


def _log_patterns(paths: Iterable[str]) -> Iterator[str]:
    """Yields each path that looks like a log, and the files in it in case it is a directory."""
    for path in paths:
        if path != "/var/log" and (_LOG.search(path) or _LOG.search(f"{path}/")):
            yield from (path, f"{path}/*")


def _file_records(world: World, path: str) -> LogRecords:
    data, state = world.tail(path, SERVICE_LOG_BYTES), world.stat(path)
    if isinstance(data, Unknown) or isinstance(state, Unknown) or b"\0" in data:
        return LogRecords(path, ())
    text = data.decode("utf-8", "replace")
    last = text.splitlines()[-_UNSTAMPED_LINES:]
    unstamped = [Record(state.modified, line[:LINE_MAX]) for line in last if line.strip()]
    return LogRecords(path, service_records(text, world.now(), None) or unstamped)


def _journal_records(
    world: World, service: ServiceQuestion, since: float, until: float
) -> LogRecords:
    """Returns the lines of the programs that an agent starts. Those of a unit are quoted with its failure."""
    if service.unit or isinstance(world.stat("/run/systemd/system"), Unknown):
        return LogRecords(JOURNAL, ())
    files = tuple(line.split()[0].rpartition("/")[2] for line in service.parameters)
    action = FailedAction(service.id, "", script=service.script, parameters=files)
    names = {*service.process_names, *programs_of_agent(world, action, min(until, world.now()))}
    matches = [f"SYSLOG_IDENTIFIER={name}" for name in sorted(names) if re.fullmatch(r"\S+", name)]
    if not matches:
        return LogRecords(JOURNAL, ())
    excerpt = read_journal(world, int(since), int(until), matches, UNIT_LINES_MAX, {"": 0})
    return records_of_excerpt(JOURNAL, excerpt)


def _telling_lines(log: LogRecords, since: float, until: float) -> tuple[LoggedLine, ...]:
    """Returns the last lines of a period, without repetitions. An error is kept even if others follow it."""
    lines = [*_distinct_lines(log, since, until)]
    errors = [line.text for line in lines if trouble_in(line.text)][:1]
    ranked = sorted(lines, key=lambda line: line.text in errors)[-MAX_QUOTED_LINES:]
    return tuple(line for line in lines if line in ranked)


def _distinct_lines(log: LogRecords, since: float, until: float) -> Iterator[LoggedLine]:
    during = [record for record in log.records if since <= record.time <= until][-UNIT_LINES_MAX:]
    latest: dict[str, Record] = {}
    for record in during:
        line = without_program(record)
        if not _CLIENT_LINE.search(line):
            latest.pop(message_shape(line), None)
            latest[message_shape(line)] = record
    for record in latest.values():
        text = message_of(without_program(record))
        if text:
            yield LoggedLine(text, log.origin, record.time)
