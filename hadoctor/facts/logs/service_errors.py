"""Picks the real errors among the lines of a service, whatever their wording. This module also runs under
Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Iterable

from hadoctor.facts.logs.failed_actions import MAX_QUOTED_LINES, LoggedLine, LogRecords
from hadoctor.facts.logs.records import Record
from hadoctor.facts.logs.service_logs import message_of, without_program
from hadoctor.facts.logs.trouble import Trouble, states_level, trouble_in

SYSTEM_ERROR = re.compile(
    r"\w(?:Error|Exception): |no such (?:file|device)|permission denied|not permitted|already in use"
    r"|no space left|read-only file|too many open|connection refused|no route to|is unreachable"
    r"|cannot assign|cannot allocate|resource busy|is busy|input/output error|not found"
    r"|already exists",
    re.I,
)
"""Matches an exception or the text of an errno, which is closer to the cause than a program's own
message."""
HARMLESS = re.compile(
    r"Could not (?:set SCHED_RR|set priority|lock memory|increase RLIMIT_MEMLOCK)|Please use '-h'"
    r"|^tput: |^Error performing operation: No such device or address"
    r"|^ls: cannot access '[^']*\*|could not change directory to|AH00558|AH00557|io_uring|[Oo]vercommit"
    r"|the database system is (?:starting up|shutting down|not yet accepting)"
    r"|database system is ready to accept|aborting any active transactions"
    r"|terminating \w+ (?:process )?due to administrator command|invalid record length at"
    r"|is write-protected, mounting read-only|: Called drbd\w+ |: Exit code \d+$|: Command output:$"
    r"|^(?:raise |File \"|Traceback |at |\^+$)|\b(?:STATEMENT|QUERY|CONTEXT|statement): "
)
"""Messages that explain nothing. Healthy services log most of them; fence agents end every error with
"Please use '-h'"; and an SQL statement may contain any data."""
CONSEQUENCE = re.compile(
    r"(?i)^aborting$|errors?(?:\(s\))? found in configuration"
    r"|configuration file \S+ (?:test failed|contains err)"
    r"|main process exited|control process exited|failed with result|^failed to start \S+(?: - |\.$)"
    r"|^(?:systemd: )?dependency failed for "
    r"|exited with code|exit-on-failure|repeated too quickly|action '[\w-]+' failed|may have more information"
    r"|has no server available|could not start server|examine the log output|startup process.* exit"
)
"""Messages that only report the consequence of an earlier one."""
_ERROR_WORDS = re.compile(
    r"(?i)\b(?:unknown|unrecognized|syntax error|bad|wrong|illegal|not allowed|unexpected)\b"
)
CRASH = re.compile(
    r"(?i)code=(?:killed|dumped)|(?:got|by|on) signal|oom.kill|out of memory|segfault|segmentation fault"
)
SERVICE_LINE = re.compile(
    r"\[(?:emerg|alert|crit|ALERT|ERROR)\]|\b(?:LOG|FATAL|PANIC):  |\bAH\d{5}: |Syntax error on line"
)
"""Matches a line of a service in the output of its agent."""


def has_error_words(text: str) -> bool:
    """Returns whether a message without a level reads like an error."""
    return bool(trouble_in(text) or _ERROR_WORDS.search(text) or SYSTEM_ERROR.search(text))


def first_errors(lines: Iterable[str]) -> tuple[str, ...]:
    """Returns the errors in the output of a service, cleaned by `message_of`. Those that only report the
    consequence of another error come last."""
    errors = errors_in(LogRecords("", [Record(0, line) for line in lines]))
    ranked = sorted(errors, key=lambda line: bool(CONSEQUENCE.search(line.text)))
    return tuple(dict.fromkeys(line.text for line in ranked))[:MAX_QUOTED_LINES]


def errors_in(log: LogRecords, *, severe: bool = False) -> list[LoggedLine]:
    """Returns the errors of a log in their order. With `severe`, only those that can end a service."""
    texts = [without_program(record).strip() for record in log.records]
    errors, position = [], 0
    while position < len(texts):
        record, text, taken = log.records[position], texts[position], 1
        # Redis and Apache continue an error in configuration on the next lines.
        if "FATAL CONFIG FILE ERROR" in text:
            taken = 4
        elif text.endswith(":") and trouble_in(text):
            taken = 2
        message = " ".join(map(message_of, texts[position : position + taken]))
        position += taken
        trouble = trouble_in(text)
        is_error: object
        if severe:
            # In PostgreSQL, FATAL ends only one session.
            is_critical = trouble is Trouble.CRITICAL and "FATAL:  " not in text
            is_error = is_critical or CRASH.search(text) or _EXHAUSTED.search(text)
        elif states_level(text):
            is_error = trouble >= Trouble.ERROR or (
                trouble is Trouble.WARNING and SYSTEM_ERROR.search(text)
            )
        else:
            is_error = has_error_words(text)
        is_progress = record.program == "systemd" and not trouble
        if is_error and not is_progress and not HARMLESS.search(text):
            errors.append(LoggedLine(message, log.origin, record.time))
    return errors


_EXHAUSTED = re.compile(
    r"(?i)no space left|read-only file|too many open|input/output error|disk is full"
    r"|out of disk space|system error (?:number )?28\b"
)
