"""The tables of faults: which entries run, and the codes of their findings."""

from __future__ import annotations

from typing import Protocol, TypeVar

from hadoctor.engine.registry import rule_of
from tests.extent import EVERYTHING, only_with_all

__all__ = ["EVERYTHING", "group", "named", "only_with_all"]


class Named(Protocol):
    @property
    def name(self) -> str: ...


One = TypeVar("One", bound=Named)


def named(every: tuple[One, ...], names: str) -> tuple[One, ...]:
    """The first entry of a table for each of these names; with LAB=all, the whole table."""
    by_name = {one.name: one for one in reversed(every)}
    return every if EVERYTHING else tuple(by_name[name] for name in names.split())


def group(code: str) -> str:
    """The code of a rule's group, otherwise its own: the tables use groups."""
    rule = rule_of(code)
    return code if rule is None else rule.group or code
