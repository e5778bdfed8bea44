"""A procedure is a list of instructions for a human. This module defines it, and writes one for a
repair."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.command import (
    Command,
    Instruction,
    Instructions,
    from_steps,
    in_order,
    instruction,
    plain_lines,
    sh,
)
from hadoctor.engine.diff import masked_diff
from hadoctor.repair.work import cib_patch
from hadoctor.repair.work.actions import COROSYNC, Action, Rollout, WhileStopped, flatten
from hadoctor.repair.work.refusal import Unmet
from hadoctor.repair.work.step import (
    NO_OP,
    ClusterEvent,
    Commit,
    CuredSymptom,
    MakeFolder,
    NftRule,
    Repair,
    Run,
    SetAccess,
    Step,
    WriteFile,
    check_command,
)

PROBE_AGAIN = in_order(
    "First, for each resource that was started or stopped manually",
    sh("crm_resource --refresh -r NAME"),
)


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
    steps: tuple[str, ...]
    """Sentences, `Instructions`, and commands. A command by itself is safe without a condition."""
    urgency: Urgency = Urgency.AFTER
    rollouts: tuple[Rollout, ...] = ()
    """The same steps as data, in alternatives. hadoctor carries out the first one whose requirements hold."""
    job_title: str = ""
    """The title when hadoctor carries it out, if `title` asks a human to decide."""
    repair: Repair | None = None
    """The same change as an ordinary repair, for changes that `--fix` leaves to a human."""
    steps_with_standby: tuple[str, ...] = ()
    """The steps to print instead, if the gate only allows the restarts with a standby of each node."""
    is_proposed: bool = False
    """Whether it rests on a choice to which a person must agree."""
    actions: tuple[Action, ...] = ()
    """What its commands do, for the gate, also if hadoctor must not carry them out."""
    unmet: tuple[Unmet, ...] = ()
    """The preconditions for which the gate has refused it."""
    way_forward: tuple[str, ...] = ()
    """If the gate objects: the first of `steps`, which say what to do instead of the refused steps."""
    evidence: tuple[str, ...] = ()
    """What speaks for a proposed change."""
    later_effect: str = ""
    """For its rollouts; see `Repair.later_effect`."""
    is_cleanup: bool = False
    """Whether it only clears failures, so that the advice of its findings must be followed first."""
    cleanup: Repair | None = None
    """The cleanup that it replaces, after a hard error or a failed retry. A person may still try it."""
    doubts: tuple[Unmet, ...] = ()
    """What a person must decide before hadoctor carries it out."""
    who: str = ""
    """A state that it ends, and that somebody may have set on purpose."""
    edit_commands: tuple[str, ...] = ()
    """If it edits the CIB: the commands among `steps` that do so."""
    has_manual_stop: bool = False
    """Whether a step stops corosync that is not among `actions`; see `stopping_corosync`."""

    @property
    def stops_corosync(self) -> bool:
        """Returns whether a person who follows the steps may stop corosync on a node."""
        stops = (action for action in flatten(self.actions) if isinstance(action, WhileStopped))
        return self.has_manual_stop or any(COROSYNC in stop.units for stop in stops)

    @property
    def lines(self) -> tuple[str, ...]:
        """Returns the steps as lines of text, for machine formats."""
        return plain_lines(self.steps)


def without_prompt(steps: Iterable[str]) -> list[str]:
    """Takes the `$` from commands, to show that a human must first check the condition above them."""
    return [instruction("", step) if isinstance(step, Command) else step for step in steps]


def repair_lines(repair: Repair) -> Iterator[str]:
    for step in repair.steps:
        if isinstance(step, Run) and ClusterEvent.END_OF_MAINTENANCE in step.events:
            yield PROBE_AGAIN
        elif isinstance(step, Run) and step.awaited_members > 1:
            yield "Wait until corosync sees all nodes. Pacemaker may fence the others."
        yield from _step_lines(step)


def _step_lines(step: Step) -> Iterator[str]:
    if isinstance(step, WriteFile):
        yield f"Change {step.path}:"
        before, after = step.before or b"", step.after or b""
        if _is_text(before + after):
            yield from masked_diff(before, after, step.path, step.path, 1, is_own_edit=True)
        if step.check:
            yield check_command(step.check, step.path)
    elif isinstance(step, SetAccess):
        path, access = step.path, step.after
        yield sh(
            "chown -- {0}:{1} -- {2}; chmod {3} {2}",
            access.owner,
            access.group,
            path,
            f"{access.mode:04o}",
        )
    elif isinstance(step, MakeFolder):
        yield sh("mkdir -- {}    # {}", step.path, str(step.access))
    elif isinstance(step, Run) and (changes := cib_patch.patch_diff(step)):
        yield "Change the CIB:"
        yield from (f"  {line}" for line in changes)
    elif isinstance(step, Commit):
        yield from step.differences
    elif isinstance(step, NftRule) or step.do != NO_OP:
        yield sh("{}", step.command if isinstance(step, NftRule) else step.do)


def _is_text(data: bytes) -> bool:
    """Returns whether data may be shown. A key is random bytes, and a secret."""
    try:
        return "\0" not in data.decode()
    except UnicodeDecodeError:
        return False


class Script(NamedTuple):
    """A part of a procedure: steps, and the rollout from which they were written."""

    steps: tuple[str, ...]
    rollout: Rollout | None
    """None if hadoctor must not carry it out."""
    steps_with_standby: tuple[str, ...] = ()
    """The steps for the same restarts with a standby of each node; empty if there is no such variant."""
    actions: tuple[Action, ...] = ()
    has_manual_stop: bool = False

    def after_human_check(self) -> Script:
        """Returns the script without the `$` that marks commands as safe to paste, as a human must check a
        condition first. The rollout stays, because hadoctor can check that condition itself."""
        return self._replace(
            steps=_after_condition(self.steps),
            steps_with_standby=_after_condition(self.steps_with_standby),
        )

    def for_human_only(self) -> Script:
        """Returns the script without its rollout, for a change that only a human can decide on."""
        return self.after_human_check()._replace(rollout=None)


def _after_condition(steps: Iterable[str]) -> tuple[str, ...]:
    """Makes the first step for a node refer to the condition above it."""
    result = without_prompt(steps)
    for position, step in enumerate(result):
        first = step.steps[0] if isinstance(step, Instructions) else None
        if isinstance(first, Instruction) and first.node:
            text = "" if first.text == "Then" else first.text[:1].lower() + first.text[1:]
            result[position] = from_steps([first._replace(text=text, condition="Only then")])
            break
    return tuple(result)


ProcedurePart = str | Script


def stopping_corosync(*steps: str) -> Script:
    """Declares that these steps stop corosync, so that HA on Proxmox VE is paused for them.

    This is for a stop that the gate cannot judge now, because the person decides whether, where or when it
    happens. Any other stop is a `WhileStopped`."""
    return Script(steps, None, has_manual_stop=True)
