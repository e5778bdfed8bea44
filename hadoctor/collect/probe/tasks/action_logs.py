"""Reads on the node what the logs say about failed actions. Only the lines that explain them leave the
node. This module also runs under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from fnmatch import fnmatchcase
from typing import Any, NamedTuple

from hadoctor.collect.probe.tasks.recent_logs import (
    LogExcerpt,
    read_audit_log,
    read_journal,
    read_log_file,
)
from hadoctor.collect.probe.tasks.script_calls import without_prose
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.denials import AUDIT_LOG, DENIAL_CLUES
from hadoctor.facts.logs.executions import result_time
from hadoctor.facts.logs.failed_actions import (
    FINAL_SECONDS,
    MAX_FAILURE_DELAY,
    ActionLog,
    FailedAction,
    LogRecords,
)
from hadoctor.facts.logs.failures import read_action
from hadoctor.facts.logs.records import HOST_PROGRAM
from hadoctor.facts.logs.scan import JOURNAL
from hadoctor.facts.logs.service_logs import service_records
from hadoctor.facts.logs.timestamps import line_time

PACEMAKER_LOG = "/var/log/pacemaker/pacemaker.log"
UNIT_LINES_MAX, PACEMAKER_LINES_MAX = 300, 3000
"""Maximum numbers of journal entries to read for an action."""
SERVICE_LOG_BYTES = 256 * 1024
"""Maximum number of bytes to read from the end of a service's log."""
SERVICE_LOGS_MAX = 4
_CLUSTER = re.compile(r"pacemaker|corosync|crm|sbd$")
_LOG_NAME = re.compile(r"(?!/(?:etc|proc|sys|dev|root)/).*(?:[/_]logs?/|log[^/]*$|\.(?:err|out)$)")


class ServiceLogs(NamedTuple):
    """Where a service logs. Paths can have a `*` in their last part."""

    usual_paths: tuple[str, ...] = ()
    """The usual paths, from hadoctor's catalogue of services."""
    paths_from_cib: tuple[str, ...] = ()
    """The paths that come from the resource's parameters in the CIB."""
    configs: tuple[str, ...] = ()
    setting: str = ""
    """The setting in `configs` that names a log."""
    users: tuple[str, ...] = ()
    shared_mounts: tuple[str, ...] = ()
    """The mount points that may hang, and so are not touched."""
    named_paths: tuple[str, ...] = ()
    """The paths that the agent or unit names. Others cannot read the logs that an agent creates."""


def read_failed_actions(world: World, requests: list[Any]) -> tuple[ActionLog, ...]:
    """Returns what the logs say about each action. A request has the fields of a `FailedAction`, its time as
    a log would print it, and the fields of `ServiceLogs`."""
    now, has_journal = world.now(), not isinstance(world.stat("/run/systemd/system"), Unknown)
    # These texts select the log lines to read. The 0 asks for no lines of context before a match.
    search_texts = dict.fromkeys(
        ["fence_", *(fields["resource"].lower() for fields, _, _ in requests)], 0
    )
    file = records_of_excerpt(PACEMAKER_LOG, read_log_file(world, PACEMAKER_LOG, 0, search_texts))
    audit_log = records_of_excerpt(AUDIT_LOG, read_audit_log(world, 0))
    logs = []
    for fields, stamp, places in requests:
        action = FailedAction(**fields)._replace(time=line_time(stamp, now, None))
        cluster, journal = file, LogRecords(JOURNAL, ())
        if has_journal and action.has_result and not result_time(action, file.records):
            # pacemaker.log is switched off, or the action is no longer in its last part.
            moment, delay = int(action.time or now), int(MAX_FAILURE_DELAY)
            matches = ["_SYSTEMD_UNIT=pacemaker.service"]
            older = read_journal(
                world, moment - delay, moment + delay, matches, PACEMAKER_LINES_MAX, search_texts
            )
            older_records = records_of_excerpt(JOURNAL, older)
            cluster = older_records if result_time(action, older_records.records) else file
        ended = result_time(action, cluster.records) or action.time
        if has_journal and action.script and ended:
            started = programs_of_agent(world, action, ended)
            action = action._replace(processes=tuple({*action.processes, *started}))
        matches = [f"SYSLOG_IDENTIFIER={name}" for name in action.processes]
        if action.unit:
            # Any user can log with UNIT=, but not with _UID=0.
            matches += [f"_SYSTEMD_UNIT={action.unit}", f"_UID=0 UNIT={action.unit}"]
        # `read_journal` splits its command line at white space, so a name with any would become several
        # arguments.
        if (
            has_journal
            and matches
            and not re.search(r"\s", action.unit + "".join(action.processes))
        ):
            since = 0 if action.unit else int(max(ended - 86400, 0))
            until = int(ended) + 2 if ended else 0
            journal = records_of_excerpt(
                JOURNAL, read_journal(world, since, until, matches, UNIT_LINES_MAX, {"": 0})
            )
        files = list(read_service_logs(world, ServiceLogs(**places), ended - MAX_FAILURE_DELAY))
        audit = [audit_log, _denials_in_journal(world, ended)] if has_journal else [audit_log]
        logs.append(read_action(action, cluster, journal, files, audit))
    return tuple(logs)


def programs_of_agent(world: World, action: FailedAction, ended: float) -> list[str]:
    """Returns the programs that have logged before the end of an action, and that its agent or parameters
    name. Their unit would not tell, as all agents run in Pacemaker's."""
    script = world.read(action.script, SERVICE_LOG_BYTES)
    text = "" if isinstance(script, Unknown) else script.decode("utf-8", "replace")
    code = re.sub(r"(?m)(?:^|\s)#.*", "", without_prose(text))
    words = {*re.findall(r"[\w.-]+", code), *action.parameters, action.resource}
    since, until = int(ended - MAX_FAILURE_DELAY), int(ended) + 2
    matches = ["_TRANSPORT=syslog", "_TRANSPORT=journal", "_TRANSPORT=stdout"]
    excerpt = read_journal(world, since, until, matches, PACEMAKER_LINES_MAX, {"": 0})
    programs = {record.program for record in records_of_excerpt(JOURNAL, excerpt).records} & words
    return [name for name in programs if not (HOST_PROGRAM.match(name) or _CLUSTER.match(name))]


def _denials_in_journal(world: World, ended: float) -> LogRecords:
    """Returns the denials around the end of an action that the journal has, as it does without auditd."""
    if not ended or isinstance(world.stat("/sys/fs/selinux/enforce"), Unknown):
        return LogRecords(JOURNAL, ())
    since, until = int(ended - MAX_FAILURE_DELAY), int(ended + 2 * FINAL_SECONDS)
    matches = ["_TRANSPORT=audit", "_TRANSPORT=kernel"]
    excerpt = read_journal(world, since, until, matches, PACEMAKER_LINES_MAX, DENIAL_CLUES)
    return records_of_excerpt(JOURNAL, excerpt)


def records_of_excerpt(origin: str, excerpt: LogExcerpt | Unknown) -> LogRecords:
    return LogRecords(origin, () if isinstance(excerpt, Unknown) else excerpt.records)


def read_service_logs(world: World, logs: ServiceLogs, since: float) -> Iterator[LogRecords]:
    for path in log_files(world, logs, since):
        data = world.tail(path, SERVICE_LOG_BYTES)
        if not isinstance(data, Unknown):
            text = data.decode("utf-8", "replace")
            yield LogRecords(path, service_records(text, world.now(), None))


def log_files(
    world: World, logs: ServiceLogs, since: float, is_wanted: Callable[[str], bool] = bool
) -> list[str]:
    """Returns the logs of a service that were written to since a time, and that root may quote.

    The CIB, or the service's user by way of a link, can name any file, such as /etc/shadow or a key. So
    unless it is a plain file that the catalogue names in /var/log, it must be named like a log, and belong
    to the service's user or be world-readable. One of the `named_paths` may instead be a plain file."""

    def may_hang(path: str) -> bool:
        return any(f"{path}/".startswith(f"{mount}/") for mount in logs.shared_mounts)

    configured: list[str] = []
    setting = rf"""(?mi)^[ \t]*(?:{logs.setting})[ \t=]+["']?(/[^\s"';#]+)""".encode()
    for config in logs.configs:
        if not logs.setting or may_hang(config):
            continue
        text = world.read(config, SERVICE_LOG_BYTES)
        paths = [] if isinstance(text, Unknown) else re.findall(setting, text)[:SERVICE_LOGS_MAX]
        configured += (path.decode("utf-8", "replace") for path in paths)
    chosen: dict[str, float] = {}
    for pattern in (*logs.paths_from_cib, *logs.usual_paths, *configured, *logs.named_paths):
        if may_hang(pattern) or not pattern.startswith("/"):
            continue
        for path in _expand(world, pattern):
            real = world.real(path)
            state = Unknown("") if may_hang(real) else world.stat(real)
            if isinstance(state, Unknown) or state.kind != "file" or state.modified < since:
                continue
            if not (is_wanted(path) and is_wanted(real)):
                continue
            is_known = pattern in logs.usual_paths and real == path and path.startswith("/var/log/")
            is_own = state.owner != "root" and state.owner in logs.users
            is_named = pattern in logs.named_paths and real == path
            if is_known or (_LOG_NAME.match(real) and (is_own or is_named or state.mode & 0o004)):
                chosen[real] = state.modified
    return sorted(chosen, key=chosen.__getitem__, reverse=True)[:SERVICE_LOGS_MAX]


def _expand(world: World, pattern: str) -> list[str]:
    folder, _, name = pattern.rpartition("/")
    names = world.names(folder) if "*" in name else (name,)
    if isinstance(names, Unknown):
        return []
    # Logs with a date in their name are sorted by it.
    return [f"{folder}/{entry}" for entry in names if fnmatchcase(entry, name)][-100:]
