"""Timeouts below the time that an agent needs, grouped by where they are set."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.ties import complete
from hadoctor.model.pacemaker.timing import STANDARD, Allowed, seconds
from hadoctor.phrase import quoted


class Short(NamedTuple):
    """A timeout, and the milliseconds that are needed."""

    allowed: Allowed
    need: int
    unit: bool = False
    """Whether systemd sets the time that is needed, not the agent."""


def too_short(found: Sequence[Short], worst: Short, pacemaker: Pacemaker) -> str:
    """`'db' and 'fs': stop timeout is '10s', the agent recommends 120s`, for a group of timeouts"""
    one = worst.allowed
    ids = [*dict.fromkeys(short.allowed.resource.id for short in (worst, *found))]
    who = "systemd allows" if worst.unit else "the agent recommends"
    wanted = f"{who} {seconds(worst.need)}"
    if one.written is None:
        return f"{without(ids, one.action, pacemaker)}, {wanted}"
    where = " (op_defaults)" if one.source == "op_defaults" else ""
    return f"{quoted(ids)}: {one.action} timeout is '{one.written}'{where}, {wanted}"


def without(ids: Sequence[str], action: str, pacemaker: Pacemaker) -> str:
    """`'db' has no stop timeout: the default is 20s`"""
    have = "have" if len(ids) > 1 else "has"
    unless = "" if complete(pacemaker) else " unless the cluster has op_defaults"
    return f"{quoted(ids)} {have} no {action} timeout: the default is {seconds(STANDARD)}{unless}"


def by_place(found: Iterable[Short]) -> list[list[Short]]:
    """Groups of timeouts: those set for one resource, those that come from one value in op_defaults, and
    those that are not set."""
    groups: dict[object, list[Short]] = {}
    for short in found:
        one = short.allowed
        key = one.resource.id if one.source == "op" else one.at if one.written else one.source
        groups.setdefault(key, []).append(short)
    return list(groups.values())
