"""A procedure is a list of instructions for a human. This module defines it, and writes one for a
repair."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator
from enum import Enum
from typing import NamedTuple, TypeVar, get_type_hints

from hadoctor.collect.probe.world import World
from hadoctor.command import sh
from hadoctor.engine.diff import masked_diff
from hadoctor.facts import Facts, Unknown
from hadoctor.finding import Reported
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import SAME_FILE
from hadoctor.repair import cib_patch
from hadoctor.repair.rollout.actions import CONF, Rollout
from hadoctor.repair.step import (
    NO_OP,
    CuredSymptom,
    Disruption,
    MakeFolder,
    NftRule,
    Repair,
    Run,
    SetAccess,
    Step,
    WriteFile,
    check_command,
)
from hadoctor.rule import fact_kinds
from hadoctor.target import Targets
from hadoctor.thing import Thing


class Urgency(Enum):
    """When a human should follow a procedure."""

    FIRST = "before the repairs"
    AFTER = "after the repairs"
    LATER = "when nothing is broken"


class Procedure(NamedTuple):
    """Instructions for a human. Only `--fix-cluster` carries some of them out."""

    title: str
    cures: tuple[CuredSymptom, ...]  # the findings that it fixes
    why: str
    """Why it is not done automatically."""
    lines: tuple[str, ...]
    """The steps; a line that begins with `$ ` is a command."""
    urgency: Urgency = Urgency.AFTER
    rollouts: tuple[Rollout, ...] = ()
    """The same steps as data, in alternatives. hadoctor carries out the first one whose requirements hold."""
    job_title: str = ""
    """The title when hadoctor carries it out, if `title` asks a human to decide."""
    repair: Repair | None = None
    """The same change as an ordinary repair, for changes that `--fix` leaves to a human."""


def without_prompt(lines: Iterable[str]) -> list[str]:
    """Removes the `$` from commands, to show that a human must first check the condition above them."""
    return [f"  {line[2:]}" if line.startswith("$ ") else line for line in lines]


def repair_lines(repair: Repair) -> Iterator[str]:
    for step in repair.steps:
        yield from _step_lines(step)


def _step_lines(step: Step) -> Iterator[str]:
    if isinstance(step, WriteFile):
        yield f"Change {step.path}:"
        before, after = step.before or b"", step.after or b""
        if _is_text(before + after):
            yield from masked_diff(before, after, step.path, step.path, 1)
        if step.check:
            yield "$ " + check_command(step.check, step.path)
    elif isinstance(step, SetAccess):
        path, access = step.path, step.after
        yield sh(
            "$ chown -- {0}:{1} -- {2}; chmod {3} {2}",
            access.owner,
            access.group,
            path,
            f"{access.mode:04o}",
        )
    elif isinstance(step, MakeFolder):
        yield sh("$ mkdir -- {}    # {}", step.path, str(step.access))
    elif isinstance(step, Run) and (changes := cib_patch.patch_diff(step)):
        yield "Change the CIB:"
        yield from (f"  {line}" for line in changes)
    elif isinstance(step, NftRule) or step.do != NO_OP:
        yield sh("$ {}", step.command if isinstance(step, NftRule) else step.do)


def _is_text(data: bytes) -> bool:
    """Returns whether data may be shown. A key is random bytes, and a secret."""
    try:
        return "\0" not in data.decode()
    except UnicodeDecodeError:
        return False


KEYS = ("/etc/corosync/authkey", "/etc/pacemaker/authkey")
PROXMOX_FOLDER = "/etc/pve/"
"""The file system that Proxmox VE shares between its nodes."""


def shared_files(facts: Facts) -> frozenset[str]:
    """Returns the files that must be the same on all nodes. No repair writes them, as a node with a
    different version can lose the others at its next start."""
    corosync = facts.get(Corosync)
    key = corosync.text("totem.keyfile") if isinstance(corosync, Corosync) else None
    return frozenset((CONF, *KEYS, *([os.path.normpath(key)] if key else ())))


def manual_edit(repair: Repair, files: frozenset[str]) -> Procedure | None:
    """Returns a procedure in place of a repair that writes one of `files`; None if it writes none."""
    written = [path for step in repair.steps for path in _written_paths(step)]
    if not any(path in files or path.startswith(PROXMOX_FOLDER) for path in written):
        return None
    lines = (
        "On one node:",
        *repair_lines(repair),
        "Compare the file with those on the other nodes. Then copy it to all of them.",
    )
    return Procedure(repair.title, repair.cures, SAME_FILE, lines)


def _written_paths(step: Step) -> tuple[str, ...]:
    if isinstance(step, Run):
        return step.written_files
    return (os.path.normpath(step.path),) if isinstance(step, WriteFile) else ()


Repairs = Iterator[Repair | Procedure]


class Script(NamedTuple):
    """A part of a procedure: lines, and the rollout from which they were written."""

    lines: tuple[str, ...]
    rollout: Rollout | None
    """None if hadoctor must not carry it out."""

    def after_human_check(self) -> Script:
        """Returns the script without the `$` that marks commands as safe to paste, as a human must check a
        condition first. The rollout stays, because hadoctor can check that condition itself."""
        return self._replace(lines=tuple(without_prompt(self.lines)))

    def for_human_only(self) -> Script:
        """Returns the script without its rollout, for a change that only a human can decide on."""
        return self.after_human_check()._replace(rollout=None)


Part = str | Script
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
    ) -> Repair:
        symptoms = symptoms_of(self.findings if cures is None else cures)
        return Repair(
            title, symptoms, steps, disruption, risk, preview, may_disconnect, settle_seconds
        )

    def procedure(
        self, title: str, why: str, *parts: Part, cures: tuple[Reported, ...] | None = None
    ) -> Procedure:
        scripts = [Script((part,), None) if isinstance(part, str) else part for part in parts]
        return Procedure(
            title,
            symptoms_of(self.findings if cures is None else cures),
            why,
            tuple(line for script in scripts for line in script.lines),
            rollouts=tuple(script.rollout for script in scripts if script.rollout),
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
