"""# OPS007 operation-shape

Pacemaker cannot run this operation as configured.

## Why

Only monitors recur: Pacemaker ignores a start or stop with an interval, and its timeout too. With an
unreadable interval (`10x`, `1d`) the monitor never runs, and an unreadable timeout means 20 seconds. A time
without a unit is in seconds: `timeout=20000` waits five and a half hours. An action that the agent does not
have fails each time.

A parameter of the fence device after `op`, such as `pcmk_delay_max`, belongs to that operation and does not
affect fencing. The crm shell accepts it, so it is an info finding.

## When to ignore it

Never, except for an action that only your version of the agent has.

## Bad

```crm
primitive web apache op start interval=10s timeout=40s
```

## Good

```crm
primitive web apache op start interval=0 timeout=40s op monitor interval=10s timeout=20
```

## Sources
* Pacemaker 2.1.5, 2.1.10, 3.0.2: what each value was taken for; the agents' meta-data
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.pacemaker import options, values
from hadoctor.model.pacemaker.agent_info import agent_metadata
from hadoctor.model.pacemaker.configured_operations import ConfiguredOperation
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.option import OptionType, Place
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.timing import cached_interval
from hadoctor.phrase import did_you_mean, must_be, quoted
from hadoctor.rule import Findings, rule
from hadoctor.spelling import suggest
from hadoctor.target import Target

ACTIONS = (
    *("start", "stop", "monitor", "promote", "demote", "notify", "migrate_to", "migrate_from"),
    *("reload", "reload-agent", "validate-all", "meta-data", "status"),
)
NOT_RECURRING = ("start", "stop", "promote", "demote", "reload-agent", "migrate_to", "migrate_from")
NUMBER = re.compile(r"[0-9]{1,12}", re.ASCII)
SUSPICIOUS_SECONDS = 10_000
"""From this value on, a number without a unit (seconds) is probably meant as milliseconds."""


class Mistake(NamedTuple):
    """What is wrong with an operation. The same mistake in many resources is one finding."""

    message: str
    why: str
    severity: Severity
    attribute: str
    """The attribute of the operation that has the mistake."""
    replacement: str = ""
    """The value to write instead, if it is known."""
    kind: FindingKind = FindingKind.MISTAKE


@rule("OPS007", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT)
def operation_shape(pacemaker: PacemakerResources) -> Findings:
    """Reports misspelt operation names and unusable times.

    Tested on Pacemaker 2.1.5; 3.0.2 reads operations in the same way."""
    seen: set[int] = set()
    by_mistake: dict[Mistake, list[tuple[Resource, ConfiguredOperation]]] = {}
    for resource in pacemaker.primitives:
        for operation in resource.operations:
            if id(operation.element) not in seen and not operation.is_added_by_shell:
                seen.add(id(operation.element))
                for mistake in _find_mistakes(pacemaker, resource, operation):
                    by_mistake.setdefault(mistake, []).append((resource, operation))
    for mistake, places in by_mistake.items():
        name, replacement = mistake.attribute, mistake.replacement
        spans = [operation.place(name) for _, operation in places]
        edits = (set_value(operation.element, name, replacement) for _, operation in places)
        title = f"rename it to {replacement}" if name == "name" else f"set {name}={replacement}"
        yield Finding(
            f"{quoted([*dict.fromkeys(resource.id for resource, _ in places)])}: {mistake.message}",
            spans[0],
            repetition_notes(spans, "this one, too"),
            why=mistake.why,
            severity=mistake.severity,
            kind=mistake.kind,
            fix=fix(title, *edits) if replacement else None,
        )


def _find_mistakes(
    pacemaker: Pacemaker, resource: Resource, operation: ConfiguredOperation
) -> Iterator[Mistake]:
    if operation.name not in ACTIONS:
        yield from _check_name(resource, operation)
    timeout = operation.get("timeout")
    if not _has_valid_times(operation.name, operation.interval, timeout, pacemaker.target):
        yield from _check_times(pacemaker, operation)
    if resource.is_fencing:
        yield from _check_fence_parameters(pacemaker, operation)


def _check_fence_parameters(
    pacemaker: Pacemaker, operation: ConfiguredOperation
) -> Iterator[Mistake]:
    for setting in operation.params.all:
        if setting.name in options.names(Place.FENCE, pacemaker.target):
            yield Mistake(
                f"{setting.name} is set on the operation {operation.name}, not on the fence device",
                "fencing does not use it",
                Severity.INFO,
                "name",
                kind=FindingKind.ADVICE,
            )


@lru_cache(maxsize=1000)
def _has_valid_times(name: str, interval_text: str, timeout: str | None, target: Target) -> bool:
    """Returns whether Pacemaker reads the times of an operation as they are meant."""
    interval_ms = cached_interval(interval_text, target)
    if interval_ms is None or (
        interval_ms and (name in NOT_RECURRING or _looks_like_milliseconds(interval_text))
    ):
        return False
    return timeout is None or (
        values.milliseconds(timeout, target) is not None and not _looks_like_milliseconds(timeout)
    )


def _check_name(resource: Resource, operation: ConfiguredOperation) -> Iterator[Mistake]:
    name, agent = operation.name, agent_metadata(resource)
    if agent is not None and agent.declared_action(name) is not None:
        return
    is_script = resource.agent is not None and resource.agent.class_ in ("lsb", "service")
    if is_script and name in ("restart", "force-reload"):
        return  # Init scripts have these, and pcs adds them.
    normalized = name.lower().replace("_", "-")
    meant = next((action for action in ACTIONS if action.replace("_", "-") == normalized), None)
    meant = meant or suggest(name, ACTIONS)
    if meant is None and normalized.startswith("monitor"):
        meant = "monitor"
    # Without a similar name, the action is only reported if the actions of the agent are reliably known.
    if meant is None and (
        agent is None or agent.is_presumed_copy or agent.name.startswith("stonith:")
    ):
        return
    yield Mistake(
        f"unknown operation '{name}'{did_you_mean(meant)}",
        "the cluster does not run it, or it fails every time",
        Severity.ERROR,
        "name",
        meant or "",
    )


def _check_times(pacemaker: Pacemaker, operation: ConfiguredOperation) -> Iterator[Mistake]:
    target, name = pacemaker.target, operation.name
    interval_text, timeout = operation.interval, operation.get("timeout")
    interval_ms = cached_interval(interval_text, target)
    if interval_ms is None and name == "monitor":
        message = must_be(f"{name} interval", OptionType.INTERVAL.value, interval_text)
        yield Mistake(message, "the monitor will never run", Severity.ERROR, "interval")
    elif interval_ms and name in NOT_RECURRING:
        yield Mistake(
            f"{name} has interval '{interval_text}' but cannot recur",
            "Pacemaker ignores the operation, including its timeout",
            Severity.WARNING,
            "interval",
            "0",
        )
    elif interval_ms and _looks_like_milliseconds(interval_text):
        yield _missing_unit_mistake(
            name, "interval", interval_text, "a failure can go undetected for that long"
        )
    if timeout is None:
        return
    if values.milliseconds(timeout, target) is None:
        message = must_be(f"{name} timeout", OptionType.TIMEOUT.value, timeout)
        yield Mistake(message, "Pacemaker uses 20s instead", Severity.WARNING, "timeout")
    elif _looks_like_milliseconds(timeout):
        yield _missing_unit_mistake(
            name,
            "timeout",
            timeout,
            "the cluster will wait that long before the operation times out",
        )


def _looks_like_milliseconds(text: str) -> bool:
    """Returns whether a time without a unit is large and a multiple of 1000. Whole hours (multiples of
    3600) are probably meant as seconds."""
    if not NUMBER.fullmatch(text):
        return False
    number = int(text)
    return number >= SUSPICIOUS_SECONDS and number % 1000 == 0 and number % 3600 != 0


def _missing_unit_mistake(operation_name: str, attribute: str, text: str, why: str) -> Mistake:
    message = f"{operation_name} {attribute} '{text}' means seconds: {int(text) / 3600:.1f} hours"
    return Mistake(
        message=message,
        why=why,
        severity=Severity.WARNING,
        attribute=attribute,
        replacement=f"{text}ms",
        kind=FindingKind.ADVICE,
    )
