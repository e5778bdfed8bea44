"""Timeouts below the time that an agent needs, grouped by where they are set."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from hadoctor.model.pacemaker.completeness import is_complete_configuration
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.timing import DEFAULT_OP_TIMEOUT, ActionTimeout, format_milliseconds
from hadoctor.phrase import quoted


class ShortTimeout(NamedTuple):
    """A timeout that is too short."""

    configured: ActionTimeout
    """The timeout that the configuration allows the action."""
    needed_milliseconds: int
    """The milliseconds that the action needs."""
    is_systemd_limit: bool = False
    """Whether `needed_milliseconds` is the time that systemd allows, not the agent's recommendation."""


def describe_short_timeouts(
    group: Sequence[ShortTimeout], worst: ShortTimeout, pacemaker: Pacemaker
) -> str:
    """Returns the message for a group of short timeouts, e.g. `'db' and 'fs': stop timeout is '10s', the
    agent recommends 120s`. The times in it are those of `worst`, so it names that resource if the others
    need a different time."""
    timeout = worst.configured
    ids = [*dict.fromkeys(short.configured.resource.id for short in (worst, *group))]
    authority = "systemd allows" if worst.is_systemd_limit else "the agent recommends"
    recommendation = f"{authority} {format_milliseconds(worst.needed_milliseconds)}"
    needs = {(short.needed_milliseconds, short.is_systemd_limit) for short in group}
    if len(ids) > 1 and len(needs) > 1:
        recommendation += f" for '{timeout.resource.id}'"
    if timeout.configured_text is None:
        return f"{describe_missing_timeout(ids, timeout.action, pacemaker)}, {recommendation}"
    where = " (op_defaults)" if timeout.source == "op_defaults" else ""
    return f"{quoted(ids)}: {timeout.action} timeout is '{timeout.configured_text}'{where}, {recommendation}"


def describe_missing_timeout(ids: Sequence[str], action: str, pacemaker: Pacemaker) -> str:
    """Returns the message for resources without a timeout, e.g. `'db' has no stop timeout: the default is
    20s`."""
    have = "have" if len(ids) > 1 else "has"
    unless = "" if is_complete_configuration(pacemaker) else " unless the cluster has op_defaults"
    return (
        f"{quoted(ids)} {have} no {action} timeout: the default is"
        f" {format_milliseconds(DEFAULT_OP_TIMEOUT)}{unless}"
    )


def group_by_origin(timeouts: Iterable[ShortTimeout]) -> list[list[ShortTimeout]]:
    """Returns the timeouts grouped by where they are set: on one resource, in op_defaults, or nowhere."""
    groups: dict[object, list[ShortTimeout]] = {}
    for short in timeouts:
        timeout = short.configured
        # The key is the resource for a timeout on an operation, the span for one in op_defaults, and
        # otherwise "default".
        key = (
            timeout.resource.id
            if timeout.source == "op"
            else timeout.at
            if timeout.configured_text
            else timeout.source
        )
        groups.setdefault(key, []).append(short)
    return list(groups.values())
