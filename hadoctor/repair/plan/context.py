"""Defines a planner: the decorator that registers it, and the context with which it builds repairs and
procedures."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple, TypeVar, get_type_hints

from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.finding import Reported
from hadoctor.repair.work.procedure import Procedure, ProcedurePart, Script
from hadoctor.repair.work.step import CuredSymptom, Disruption, MakeFolder, Repair, Step, WriteFile
from hadoctor.rule import fact_kinds
from hadoctor.target import Targets
from hadoctor.thing import Thing

Repairs = Iterator[Repair | Procedure]
T = TypeVar("T")


class Context(NamedTuple):
    """The first argument of a planner. `world` reads the state of the machine that a step expects."""

    findings: tuple[Reported, ...]
    """The findings to repair, with the codes that the planner is for; at least one."""
    related: tuple[Reported, ...]
    """All findings with these codes, even consequences and infos. Check them for reasons not to repair."""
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
        may_disconnect: bool = False,  # whether a mistake could cut the operator's connection
        settle_seconds: float = 8.0,  # seconds within which the findings must be gone
        affected: Iterable[
            str
        ] = (),  # the primitives that the preview stops, moves, demotes or reloads
        is_proposed: bool = False,
        later_effect: str = "",
        is_temporary: bool = False,
    ) -> Repair:
        symptoms = symptoms_of(self.findings if cures is None else cures)
        return Repair(
            title=title,
            cures=symptoms,
            steps=steps,
            disruption=disruption,
            risk=risk,
            preview=preview,
            may_disconnect=may_disconnect,
            settle_seconds=settle_seconds,
            affected=tuple(sorted(affected)),
            is_proposed=is_proposed,
            later_effect=later_effect,
            is_temporary=is_temporary,
        )

    def procedure(
        self, title: str, why: str, *parts: ProcedurePart, cures: tuple[Reported, ...] | None = None
    ) -> Procedure:
        scripts = [Script((part,), None) if isinstance(part, str) else part for part in parts]
        return Procedure(
            title,
            symptoms_of(self.findings if cures is None else cures),
            why,
            tuple(line for script in scripts for line in script.steps),
            rollouts=tuple(script.rollout for script in scripts if script.rollout),
            steps_with_standby=tuple(
                line for script in scripts for line in script.steps_with_standby or script.steps
            ),
            actions=tuple(action for script in scripts for action in script.actions),
            has_manual_stop=any(script.has_manual_stop for script in scripts),
        )

    def exists(self, path: str) -> bool:
        return not isinstance(self.world.stat(path), Unknown)

    def new_file(self, path: str, text: bytes) -> tuple[Step, ...]:
        folder, write = os.path.dirname(path), WriteFile(path, None, text)
        return (write,) if self.exists(folder) else (MakeFolder(folder), write)

    def about(self, *targets: Thing) -> tuple[Reported, ...]:
        return tuple(cure for cure in self.findings if {*targets} & {*cure.finding.about})

    def with_code(self, *codes: str) -> tuple[Reported, ...]:
        return tuple(cure for cure in self.findings if cure.code in codes)

    def with_data(self, kind: type[T]) -> list[tuple[T, tuple[Reported, ...]]]:
        """Returns each finding to repair whose data has this type: the data, and the finding as `cures`."""
        pairs = ((cure.finding.data, (cure,)) for cure in self.findings)
        return [(data, cures) for data, cures in pairs if isinstance(data, kind)]

    def by_data(self, kind: type[T]) -> list[tuple[T, tuple[Reported, ...]]]:
        """Returns the pairs of `with_data`, with the findings that have equal data merged."""
        groups: dict[T, tuple[Reported, ...]] = {}
        for data, cures in self.with_data(kind):
            groups[data] = groups.get(data, ()) + cures
        return list(groups.items())


def symptoms_of(findings: tuple[Reported, ...]) -> tuple[CuredSymptom, ...]:
    """Returns one symptom for each finding. Equal findings are not merged: they may be in different files."""
    once = {id(reported): reported for reported in findings}.values()
    return tuple(CuredSymptom(item.code, item.finding.message, item.finding.about) for item in once)


class Planner(NamedTuple):
    """A function that plans repairs, and the facts that it needs."""

    codes: tuple[str, ...]  # prefixes of the codes of rules or their groups
    make: Callable[..., Repairs]
    needs: dict[str, type]  # the type of the fact for each parameter
    optional: frozenset[str]  # the parameters that also accept Unknown
    upgrade: bool = False
    """Whether it gets the preparations for an upgrade instead of today's findings. It must only
    yield procedures, which `--fix` does not carry out."""


def repairs(*codes: str, upgrade: bool = False) -> Callable[[Callable[..., Repairs]], Planner]:
    """Registers a planner for some codes. Like a rule, it asks for facts by its parameters' types."""

    def register(make: Callable[..., Repairs]) -> Planner:
        hints = {name: kind for name, kind in get_type_hints(make).items() if name != "context"}
        needs, optional = fact_kinds(hints)
        return Planner(codes, make, needs, optional, upgrade)

    return register
