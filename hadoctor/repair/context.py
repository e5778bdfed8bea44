"""Registers functions that plan repairs. Each is for some codes and asks for facts, like a rule.

    @repairs("SEC003")
    def key_access(context: Context, authkey: Authkey) -> Repairs: ...

The findings to repair are in `context.found`. `context.every` also has those that get no repair
now: look there for reasons against a repair. `context.world` gives access to the machine, to read
the state that a step expects. If nothing can be done, the function yields nothing.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from typing import NamedTuple, get_type_hints

from hadoctor.facts import Unknown
from hadoctor.finding import Reported
from hadoctor.probe.world import World
from hadoctor.repair.procedure import Procedure, conditional
from hadoctor.repair.rollout.actions import Rollout
from hadoctor.repair.step import Disruption, MakeFolder, Repair, Step, Symptom, WriteFile
from hadoctor.rule import fact_kinds
from hadoctor.target import Targets

Repairs = Iterator[Repair | Procedure]


class Script(NamedTuple):
    """A part of a procedure: lines, and the rollout from which they were written."""

    lines: tuple[str, ...]
    rollout: Rollout | None
    """None if hadoctor must not carry it out."""

    def after_a_check(self) -> Script:
        """A human must first check a condition that hadoctor can check itself."""
        return self._replace(lines=tuple(conditional(self.lines)))

    def after_a_decision(self) -> Script:
        """Only a human can say whether it is right."""
        return self.after_a_check()._replace(rollout=None)


Part = str | Script


class Context(NamedTuple):
    found: tuple[Reported, ...]
    """The findings to repair, of the codes that the function is for; at least one."""
    every: tuple[Reported, ...]
    """All findings of these codes, including consequences and info findings."""
    world: World
    targets: Targets

    def repair(
        self,
        title: str,
        *steps: Step,
        cures: tuple[Reported, ...] | None = None,
        disruption: Disruption = Disruption.NONE,
        risk: str = "",
        preview: tuple[str, ...] = (),
        cuts_off: bool = False,
        settle: float = 8.0,
    ) -> Repair:
        """A repair for all the findings, or for those in `cures`."""
        symptoms = symptoms_of(self.found if cures is None else cures)
        return Repair(title, symptoms, steps, disruption, risk, preview, cuts_off, settle)

    def procedure(
        self, title: str, why: str, *parts: Part, cures: tuple[Reported, ...] | None = None
    ) -> Procedure:
        scripts = [Script((one,), None) if isinstance(one, str) else one for one in parts]
        return Procedure(
            title,
            symptoms_of(self.found if cures is None else cures),
            why,
            tuple(line for one in scripts for line in one.lines),
            rollouts=tuple(one.rollout for one in scripts if one.rollout),
        )

    def exists(self, path: str) -> bool:
        return not isinstance(self.world.stat(path), Unknown)

    def new_file(self, path: str, text: bytes) -> tuple[Step, ...]:
        """Returns the steps that create a file, and its folder if that is missing."""
        folder, write = os.path.dirname(path), WriteFile(path, None, text)
        return (write,) if self.exists(folder) else (MakeFolder(folder), write)

    def by_data(self) -> Iterator[tuple[object, tuple[Reported, ...]]]:
        """The findings to repair, grouped by their data."""
        groups: dict[object, list[Reported]] = {}
        for one in self.found:
            groups.setdefault(one.finding.data, []).append(one)
        yield from ((data, tuple(found)) for data, found in groups.items())


def symptoms_of(found: tuple[Reported, ...]) -> tuple[Symptom, ...]:
    """One for each finding, as two files may have the same message."""
    once = {id(r): r for r in found}.values()
    return tuple(Symptom(r.code, r.finding.message, r.finding.about) for r in once)


class Maker(NamedTuple):
    """A function that plans repairs, and the facts that it needs."""

    codes: tuple[str, ...]
    """Codes of rules, or prefixes of them."""
    make: Callable[..., Repairs]
    needs: dict[str, type]
    optional: frozenset[str]
    upgrade: bool = False
    """Whether it gets the preparations for an upgrade instead of today's findings. It must only
    yield procedures, which `--fix` does not carry out."""


def repairs(*codes: str, upgrade: bool = False) -> Callable[[Callable[..., Repairs]], Maker]:
    def maker(make: Callable[..., Repairs]) -> Maker:
        asked = {name: kind for name, kind in get_type_hints(make).items() if name != "context"}
        needs, optional = fact_kinds(asked)
        return Maker(codes, make, needs, optional, upgrade)

    return maker
