"""Finds on the node whether a running service refuses its clients. This module also runs under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any, NamedTuple

from hadoctor.collect.probe.tasks.action_logs import (
    UNIT_LINES_MAX,
    ServiceLogs,
    read_service_logs,
    records_of_excerpt,
)
from hadoctor.collect.probe.tasks.recent_logs import read_journal
from hadoctor.collect.probe.tasks.redis import query_redis
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.failed_actions import MAX_QUOTED_LINES, LoggedLine, LogRecords
from hadoctor.facts.logs.scan import JOURNAL
from hadoctor.facts.logs.service_logs import message_of
from hadoctor.facts.node.redis_refusals import CANNOT_SAVE, NO_CONNECTION, OUT_OF_MEMORY

REFUSAL_SECONDS = 30.0
"""A service that never logs its recovery counts as refusing for this long after it last said so."""
REDIS_REFUSALS = {b"-MISCONF": CANNOT_SAVE, b"-ERR max number of clients": NO_CONNECTION}


class RefusalPatterns(NamedTuple):
    """The regular expressions of a service in the catalogue; see `ServiceEntry.refuses`."""

    refuses: Sequence[str]
    recovers: Sequence[str]
    reasons: Sequence[str]


def read_refusal(
    world: World, unit: str, age: float, places: dict[str, Any], patterns: list[Any]
) -> tuple[LoggedLine, ...]:
    """Returns the lines with which a service that started `age` seconds ago says that it still refuses
    clients. `places` and `patterns` have the fields of `ServiceLogs` and `RefusalPatterns`."""
    now, known = world.now(), RefusalPatterns(*patterns)
    since = int(now - (age if known.recovers else min(age, REFUSAL_SECONDS)))
    logs = list(read_service_logs(world, ServiceLogs(**places), since))
    if unit:
        # What the unit sends to syslog is left out, as a proxy logs every request there.
        matches = [f"_SYSTEMD_UNIT={unit} _TRANSPORT=stdout"]
        logs.append(
            records_of_excerpt(
                JOURNAL, read_journal(world, since, 0, matches, UNIT_LINES_MAX, {"": 0})
            )
        )
    return next(filter(None, (lasting_refusal(log, known, since) for log in logs)), ())


def lasting_refusal(
    log: LogRecords, patterns: RefusalPatterns, since: float
) -> tuple[LoggedLine, ...]:
    """Returns the latest refusal that no recovery has followed, and then the lines with its reasons."""

    def part_in(line: str, expressions: Sequence[str]) -> str | None:
        match = next(filter(None, (re.search(pattern, line) for pattern in expressions)), None)
        return "".join(match.groups("")) if match else None

    refusals: dict[str, LoggedLine] = {}
    reasons: dict[str, list[LoggedLine]] = {}
    for record in (record for record in log.records if record.time >= since):
        recovered, refused, explained = (
            part_in(record.line, expressions)
            for expressions in (patterns.recovers, patterns.refuses, patterns.reasons)
        )
        if recovered is not None:
            for name in [recovered] if recovered else [*refusals, *reasons]:
                refusals.pop(name, None)
                reasons.pop(name, None)
        elif refused is not None or explained is not None:
            text = record.line.partition(": ")[2] if record.is_from_shared_log else record.line
            line = LoggedLine(message_of(text), log.origin, record.time)
            if refused is not None:
                refusals[refused] = line
            else:
                reasons.setdefault(explained or "", []).insert(0, line)
    if not refusals:
        return ()
    part = max(refusals, key=lambda name: refusals[name].time)
    return (refusals[part], *reasons.get(part, ()))[:MAX_QUOTED_LINES]


def redis_refusal(world: World, path: str, config: str | None) -> str:
    """Returns why Redis refuses clients; empty if it does not, or cannot be asked. Redis refuses PING
    whenever it refuses writes because of its disk."""
    reply = query_redis(world, path, config, b"PING")
    if isinstance(reply, Unknown):
        return ""
    refusal = next((text for start, text in REDIS_REFUSALS.items() if reply.startswith(start)), "")
    info = query_redis(world, path, config, b"INFO") if reply.startswith(b"+") else b""
    return OUT_OF_MEMORY if isinstance(info, bytes) and is_out_of_memory(info) else refusal


def is_out_of_memory(info: bytes) -> bool:
    """Returns whether the reply to INFO is that of a primary which has no memory left for a write."""
    fields = dict(re.findall(rb"(?m)^(\w+):(\S*)", info))

    def number(name: bytes) -> int:
        return int(fields[name]) if re.fullmatch(rb"\d{1,19}", fields.get(name, b"")) else 0

    used = number(b"used_memory") - number(b"mem_not_counted_for_evict")
    may_evict = fields.get(b"maxmemory_policy") != b"noeviction"
    return fields.get(b"role") == b"master" and not may_evict and 0 < number(b"maxmemory") < used
