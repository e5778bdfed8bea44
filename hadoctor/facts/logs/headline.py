"""Chooses the one line that says why an action failed, for `diagnose`, `history` and `why`.

The headline is the first specific error, whether the catalogue knows it or not. A general message, such as
"MySQL server failed to start", is only a consequence of it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import islice
from typing import NamedTuple

from hadoctor.facts.logs.agent_output import informative_reason
from hadoctor.facts.logs.catalogue import match_line
from hadoctor.facts.logs.explanations import (
    NODE_PLACEHOLDER,
    MessageExplanation,
    explain_kind,
    explain_message,
)
from hadoctor.facts.logs.records import LINE_MAX
from hadoctor.facts.logs.remedies import advice_for_service_error, system_error_in
from hadoctor.facts.logs.service_errors import CONSEQUENCE, HARMLESS, SYSTEM_ERROR, has_error_words

_PACEMAKERS_REASON = re.compile(
    r"(?i)no such file or directory$|.{0,60}did not (?:complete|exit) within|process did not exit"
    r"|error performing operation|operation \S+ for \S+ \(\S+\) (?:returned|failed)[^(]*(?:\([^:]*\))?$"
)
"""Matches the exit reasons that Pacemaker itself gives for a missing agent or a timeout, and what its
tools say about any failure."""
_ACTION = "(?:start|stop|monitor|promote|demote|restart)"
_BARE_FAILURE = re.compile(
    rf"(?i)(?:\S+ ){{0,3}}(?:failed to|unable to|could not|couldn't|cannot|can't|did not) {_ACTION}"
    r"(?: [^\s:]+){0,3}$"
    rf"|(?:\S+ ){{0,3}}{_ACTION}(?: \S+)? failed\W*(?:\(?rc\W+\d+\)?)?$"
    r"|(?:retrying|trying again|(?:still )?waiting)\b|environment is invalid, resource considered"
    r"|(?:can't|cannot|could not|unable to) get [\w ]{0,40}status\W*(?:rc=\d+)?$"
    r"|(?:systemd: )?(?:\S+ ){0,2}(?:start operation timed out|entered failed state)"
    r"|command '[^']*' terminated with exit code"
    r"|(?:.{0,200} failed - )?command '.*' failed: (?:exit code|got signal) \d+\W*$"
    r"|connection error \(connection to the server went bad"
)
"""Matches a message that names the action and the service, but nothing else."""
_WITHOUT_REASON = re.compile(r"(?i)(?:failed|unable) to [\w. ]{1,60}")
"""Matches a message that says which step has failed, but not why."""


class Headline(NamedTuple):
    """The line that best says why an action failed."""

    line: str
    is_logged: bool
    """False if the line is the exit reason."""
    is_specific: bool
    """False if even the best line only says that something has failed."""
    meaning: MessageExplanation | None
    """The cause that the line names, if the catalogue knows it."""
    advice: str
    """What to do about this line; empty if it does not say."""


def choose_headline(
    logged: Sequence[str],
    exit_reason: str,
    resource: str,
    node: str,
    *,
    by_service: bool = False,
    ending: str = "",
) -> Headline | None:
    """Returns the headline of a failed action; None if nothing was said about it.

    `logged`, `by_service` and `ending` are what `failures.read_action` has found in the logs."""
    reason = informative_reason(exit_reason)
    specific = [line for line in logged if not is_general(line)]
    causes = [line for line in (*specific, reason) if _names_cause(line, resource)]
    if by_service and logged:
        line = (specific or logged)[0]
    elif causes and causes[0] in specific:
        # A warning that precedes the error is not the reason.
        line = next(line for line in specific if line in causes or has_error_words(line))
    elif causes:
        line = reason
    else:
        fallbacks = (*logged, reason) if is_general(reason) else (reason, *logged)
        telling = sorted(specific, key=lambda line: bool(_WITHOUT_REASON.fullmatch(line)))
        line = next(filter(None, (*telling, *fallbacks)), "")
    if not line:
        return None
    meaning = explain_message(line, resource, node)
    advice = advice_for_service_error(
        line, ending, node, _known_advice(line, meaning, resource, node)
    )
    is_logged = line in logged
    return Headline(
        line, is_logged, (by_service and is_logged) or not is_general(line), meaning, advice
    )


def is_general(line: str) -> bool:
    """Returns whether a line only says that something has failed, and not why."""
    line = line[:LINE_MAX]
    if system_error_in(line):
        return False
    if CONSEQUENCE.search(line) or HARMLESS.search(line) or _PACEMAKERS_REASON.match(line):
        return True
    kind, _ = next(match_line(line, "cause"), (None, None))
    is_bare = kind.is_general or kind.harmless if kind else _BARE_FAILURE.match(line)
    return bool(is_bare and not SYSTEM_ERROR.search(line))


def _names_cause(line: str, resource: str) -> bool:
    return bool(system_error_in(line) or (explain_message(line, resource) and not is_general(line)))


def _known_advice(line: str, meaning: MessageExplanation | None, resource: str, node: str) -> str:
    """Returns the advice of the catalogue for a line, unless the line says more than its entry knows."""
    for kind, values in islice(match_line(line[:LINE_MAX], "cause"), 1):
        if kind.is_general and SYSTEM_ERROR.search(line):
            return ""
        known = {"resource": resource, NODE_PLACEHOLDER: node, **values}
        meaning = meaning or explain_kind(kind.event, known)
    return meaning.next_step if meaning else ""
