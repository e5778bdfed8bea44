"""Codes of findings as used in the tables of faults."""

from __future__ import annotations

from typing import Protocol, TypeVar

from hadoctor.engine.registry import rule_of
from tests.extent import EVERYTHING, only_with_all

__all__ = ["EVERYTHING", "group", "named", "one_of_each", "one_of_each_family", "only_with_all"]


class Coded(Protocol):
    @property
    def code(self) -> str: ...

    @property
    def name(self) -> str: ...


One = TypeVar("One", bound=Coded)


def one_of_each(every: tuple[One, ...]) -> tuple[One, ...]:
    """The first entry of a table for each code."""
    first = {one.code: one for one in reversed(every)}
    return every if EVERYTHING else tuple(reversed(first.values()))


def one_of_each_family(every: tuple[One, ...]) -> tuple[One, ...]:
    """The first entry of a table for each family of rules."""
    first = {one.code.rstrip("0123456789"): one for one in reversed(every)}
    return every if EVERYTHING else tuple(reversed(first.values()))


def named(every: tuple[One, ...], names: str) -> tuple[One, ...]:
    """The entries of a table with these names."""
    by_name = {one.name: one for one in every}
    return every if EVERYTHING else tuple(by_name[name] for name in names.split())


def group(code: str) -> str:
    """The code of a rule's group, otherwise its own: the tables use groups."""
    rule = rule_of(code)
    return code if rule is None else rule.group or code
