"""Runs a command line on the model, with the real dialogue."""

from __future__ import annotations

import re
import sys
from typing import NamedTuple

import pytest

from hadoctor.cli import prompts
from hadoctor.cli import repair as repair_command
from hadoctor.repair.course import RepairCourse
from hadoctor.repair.outcome import RepairOutcome
from tests.repair.decisions.fakes import run_command

from .model import Model
from .runs import Agents, operations_of, planner

NO_SSH = r"\bSSH\b"


class CommandRun(NamedTuple):
    outcome: RepairOutcome
    screen: str


def diagnose(
    model: Model,
    here: str,
    options: str,
    *,
    declined: str | None = None,
    agents: type[Agents] = Agents,
    baseline=lambda *_: None,
) -> CommandRun:
    """With `declined`, there is a terminal, and the user says yes to each prompt that does not match it."""
    outcomes, show_prompt = [], prompts.show_prompt

    class ObservedCourse(RepairCourse):
        def run(self, scope):
            outcomes.append(super().run(scope))
            return outcomes[-1]

    def show_and_answer(prompt, stream):
        show_prompt(prompt, stream)
        answer = "n" if re.search(declined, prompt) else "y" if "[y/N]" in prompt else "test"
        sys.stdin.seek(0)
        sys.stdin.write(f"{answer}\n")
        sys.stdin.seek(0)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(
            repair_command, "make_planner", lambda _, scope, *__: planner(model, here, scope)
        )
        patch.setattr(repair_command, "REAL_OPERATIONS", operations_of(model, agents, baseline))
        patch.setattr(repair_command, "RepairCourse", ObservedCourse)
        patch.setattr(prompts, "show_prompt", show_and_answer)
        typed = None if declined is None else ""
        done = run_command(f"diagnose --no-config --color never {options}", typed, echo=True)
    assert outcomes, done.stderr
    return CommandRun(outcomes[0], done.stdout + done.stderr)


def on_a_terminal(model: Model, here: str, *, ssh: bool, **replacements) -> RepairOutcome:
    """Runs `diagnose --fix` on a terminal, and says yes to every change. With ssh, it adds --all."""
    options = "--fix --all" if ssh else "--fix"
    return diagnose(model, here, options, declined=NO_SSH, **replacements).outcome
