"""Runs `hadoctor apply` on a `Site`, with the real dialogue."""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import NamedTuple

import pytest

from hadoctor.cli import apply_run, prompts
from hadoctor.engine.registry import select_rules
from tests.repair.decisions.fakes import run_command
from tests.repair.states.runs import RULES, Diagnoser

from .site import text_with


class Applied(NamedTuple):
    code: int
    out: str
    err: str
    prompts: list[str]

    @property
    def document(self):
        return json.loads(self.out)

    @property
    def refused(self):
        return [refusal["reason"] for refusal in self.document["apply"]["refused"]]


class _Collector(Diagnoser):
    rules = select_rules([*RULES, "OPS"])

    def poll(self, _earlier=None, **_):
        return super().poll()


def write_files(*edits, conf=None):
    """Writes the directory `git` with these edits of the cluster's configuration."""
    Path("git").mkdir(exist_ok=True)
    Path("git/cluster.crm").write_text(text_with(*edits))
    if conf:
        Path("git/corosync.conf").write_bytes(conf)


def apply(site, options="--all", answers=None, *, is_root=True):
    """With `answers`, there is a terminal. An answer is a text, or a function that returns one. Fails unless
    each was asked for."""
    asked, waiting, show_prompt = [], list(answers or ()), prompts.show_prompt

    def show_and_answer(prompt, stream):
        show_prompt(prompt, stream)
        asked.append(prompt)
        answer = waiting.pop(0) if waiting else pytest.fail(f"an unexpected prompt: {prompt}")
        sys.stdin.seek(0)
        sys.stdin.write(f"{answer() if callable(answer) else answer}\n")
        sys.stdin.seek(0)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(
            apply_run, "Collector", lambda _, on, **__: _Collector(site, "n1", is_local=on is None)
        )
        patch.setattr(apply_run, "REAL_OPERATIONS", site.operations)
        patch.setattr(prompts, "show_prompt", show_and_answer)
        typed = None if answers is None else ""
        line = f"apply git --no-config --color never {options}"
        done = run_command(line, typed, is_root=is_root, echo=True)
    print(done.stdout, done.stderr)
    assert waiting == []
    return Applied(done.returncode, done.stdout, done.stderr, asked)


def yes_after(event):
    """Returns the answer of a person who takes so long that something happens meanwhile."""

    def answer():
        event()
        return "y"

    return answer
