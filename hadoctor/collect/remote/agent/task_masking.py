"""Says for each task how its result is masked before it leaves the node. The agent runs no other task."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from hadoctor.collect.probe.tasks.action_logs import read_failed_actions
from hadoctor.collect.probe.tasks.agent_processes import agent_processes
from hadoctor.collect.probe.tasks.change_times import changed_since, monotonic_origin
from hadoctor.collect.probe.tasks.changed_files import diff_with_copy, find_changed_files
from hadoctor.collect.probe.tasks.cib_backups import StoredCib, heads_since_split, stored_cibs
from hadoctor.collect.probe.tasks.cib_secrets import read_cib_with_stand_ins
from hadoctor.collect.probe.tasks.config_settings import read_settings
from hadoctor.collect.probe.tasks.digests import file_digests, key_summary
from hadoctor.collect.probe.tasks.drbd_config import drbd_links
from hadoctor.collect.probe.tasks.excerpts import file_excerpts
from hadoctor.collect.probe.tasks.failure_traces import (
    action_connections,
    awaited_command,
    epoch_times,
    folder_users,
    left_processes,
    main_processes,
    masked_awaited,
    masked_settings,
    unit_settings,
)
from hadoctor.collect.probe.tasks.gained_lines import gained_lines
from hadoctor.collect.probe.tasks.mysql import MysqlAnswer, mysql_replica_status
from hadoctor.collect.probe.tasks.old_logs import OldLogs, read_old_logs
from hadoctor.collect.probe.tasks.paths import (
    account_ids,
    foreign_users,
    inspect_paths,
    similar_paths,
)
from hadoctor.collect.probe.tasks.processes import service_processes
from hadoctor.collect.probe.tasks.recent_logs import (
    LogExcerpt,
    read_audit_log,
    read_journal,
    read_log_file,
)
from hadoctor.collect.probe.tasks.redis import redis_min_replicas, redis_replication
from hadoctor.collect.probe.tasks.refusals import read_refusal, redis_refusal
from hadoctor.collect.probe.tasks.replication_errors import read_replication_error
from hadoctor.collect.probe.tasks.request_entries import request_entries
from hadoctor.collect.probe.tasks.resolver import timed_resolve
from hadoctor.collect.probe.tasks.sandbox import ConfigTest
from hadoctor.collect.probe.tasks.service_needs import check_footprints, inspect_services
from hadoctor.collect.probe.tasks.setting_digests import digest_settings
from hadoctor.collect.probe.tasks.sudo import refused_by_sudo
from hadoctor.collect.probe.tasks.tester import run_config_test
from hadoctor.collect.probe.tasks.units import possible_units, read_units
from hadoctor.collect.probe.tasks.web_ports import web_ports
from hadoctor.facts.logs.failed_actions import ActionLog, LoggedLine
from hadoctor.util.masks import Masks


def _unchanged(result: Any, _masks: Masks) -> Any:
    return result


_NO_TEXT = _unchanged
"""For a result with only numbers, digests and hadoctor's own words."""
_ONLY_NAMES = _unchanged
"""For a result that also has paths, addresses, or the names of units, accounts and programs."""
_MASKS_ITSELF = _unchanged
"""For a task that reads text with secrets, and passes on only the parts that it knows to have none."""


def _files(files: dict[str, bytes], masks: Masks) -> dict[str, bytes]:
    return {path: masks.text(data) for path, data in files.items()}


def _lines(lines: Sequence[str], masks: Masks) -> tuple[str, ...]:
    return tuple(map(masks.line, lines))


def _logged_lines(lines: Sequence[LoggedLine], masks: Masks) -> tuple[LoggedLine, ...]:
    return tuple(line._replace(text=masks.line(line.text)) for line in lines)


def _action_logs(logs: Sequence[ActionLog], masks: Masks) -> tuple[ActionLog, ...]:
    return tuple(
        log._replace(lines=_logged_lines(log.lines, masks), last_line=masks.line(log.last_line))
        for log in logs
    )


def _log_excerpt(excerpt: LogExcerpt, masks: Masks) -> LogExcerpt:
    records = (record._replace(line=masks.line(record.line)) for record in excerpt.records)
    return excerpt._replace(records=tuple(records))


def _old_logs(logs: OldLogs, masks: Masks) -> OldLogs:
    scans = (scan._replace(text=masks.messages(scan.text)) for scan in logs.scans)
    return logs._replace(scans=tuple(scans))


def _stored_cibs(cibs: Sequence[StoredCib], masks: Masks) -> tuple[StoredCib, ...]:
    # Older versions of the CIB may have passwords that the latest ones no longer have.
    earlier = Masks(cib.text for cib in cibs)
    return tuple(cib._replace(text=masks.text(earlier.text(cib.text))) for cib in cibs)


def _config_test(test: ConfigTest, masks: Masks) -> ConfigTest:
    return test._replace(errors=_lines(test.errors, masks))


def _mysql_answer(answer: MysqlAnswer, masks: Masks) -> MysqlAnswer:
    fields = {name: masks.passwords(value) for name, value in answer.fields.items()}
    return answer._replace(fields=fields)


MASKING_BY_TASK: dict[Callable[..., Any], Callable[[Any, Masks], Any]] = {
    account_ids: _ONLY_NAMES,
    action_connections: _ONLY_NAMES,
    agent_processes: _ONLY_NAMES,
    awaited_command: masked_awaited,
    changed_since: _NO_TEXT,
    check_footprints: _ONLY_NAMES,
    diff_with_copy: _lines,
    digest_settings: _MASKS_ITSELF,
    drbd_links: _MASKS_ITSELF,
    epoch_times: _NO_TEXT,
    file_digests: _ONLY_NAMES,
    file_excerpts: _files,
    find_changed_files: _ONLY_NAMES,
    folder_users: _ONLY_NAMES,
    foreign_users: _ONLY_NAMES,
    gained_lines: _logged_lines,
    heads_since_split: _MASKS_ITSELF,
    inspect_paths: _ONLY_NAMES,
    inspect_services: _MASKS_ITSELF,
    key_summary: _NO_TEXT,
    left_processes: _ONLY_NAMES,
    main_processes: _ONLY_NAMES,
    monotonic_origin: _NO_TEXT,
    mysql_replica_status: _mysql_answer,
    possible_units: _ONLY_NAMES,
    read_audit_log: _log_excerpt,
    read_cib_with_stand_ins: _MASKS_ITSELF,
    read_failed_actions: _action_logs,
    read_journal: _log_excerpt,
    read_log_file: _log_excerpt,
    read_old_logs: _old_logs,
    read_refusal: _logged_lines,
    read_replication_error: _logged_lines,
    read_settings: _MASKS_ITSELF,
    read_units: _MASKS_ITSELF,
    redis_min_replicas: _NO_TEXT,
    redis_refusal: _NO_TEXT,
    redis_replication: _ONLY_NAMES,
    refused_by_sudo: _ONLY_NAMES,
    request_entries: _MASKS_ITSELF,
    run_config_test: _config_test,
    service_processes: _ONLY_NAMES,
    similar_paths: _ONLY_NAMES,
    stored_cibs: _stored_cibs,
    timed_resolve: _ONLY_NAMES,
    unit_settings: masked_settings,
    web_ports: _MASKS_ITSELF,
}
"""A masking gets every result but an `Unknown`."""
