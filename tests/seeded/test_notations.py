"""A seeded mistake gets the same answer as a script, as a playbook, and as a playbook with guards."""

import json
import os
import random
import re
from pathlib import Path
from textwrap import indent

import pytest

from hadoctor.collect.inputs import folder_search
from tests.cli.conftest import cli  # noqa: F401 pytest finds fixtures by name
from tests.generated import rounds

from .mutations import mutate

SCRIPTS = sorted((Path(__file__).parents[2] / "fixtures/seeded").glob("*.sh"))
GUARDS = ("exists.rc != 0", "has_{}.rc != 0", "\"'item{}' not in status.stdout\"")


def as_playbook(script, guard=""):
    # An indented line stays in its task, even if the backslash before it is lost.
    commands = re.split(r"(?<!\\)\n(?=\S)", script.strip())
    # A task that is copied keeps its guard.
    tasks = (
        f"- shell: |\n{indent(command, '    ')}\n"
        + (guard and f"  when: {guard.format(commands.index(command))}\n")
        for command in commands
        if not command.startswith(("#!", "set "))
    )
    return f"- hosts: first\n  tasks:\n{indent(''.join(tasks), '    ')}"


@pytest.mark.slow
def test_a_mistake_gets_one_answer_in_every_notation(cli, monkeypatch):  # noqa: F811
    monkeypatch.setattr(folder_search, "tracked_files", folder_search.walk)
    dice = random.Random(os.environ.get("HADOCTOR_SEED", "1"))

    def stoppers(name, text):
        Path(name).write_text(text)
        report = json.loads(cli("check --pre-commit --format json").out)
        Path(name).unlink()
        return {finding["code"] for finding in report["findings"]}

    def answers(script):
        return (
            stoppers("setup.sh", script),
            stoppers("site.yml", as_playbook(script)),
            stoppers("site.yml", as_playbook(script, dice.choice(GUARDS))),
        )

    originals = [path.read_text() for path in SCRIPTS]
    assert not any(any(answers(original)) for original in originals)
    results, differences = [], []
    for _ in range(rounds(15)):
        original = dice.choice(originals)
        kind, text = mutate(original, dice)
        script, playbook, guarded = answers(text)
        results.append((script, playbook, guarded))
        if not script == playbook == guarded:
            changed = set(text.splitlines()) ^ set(original.splitlines())
            differences.append(f"{kind}: {script}, {playbook}, {guarded}: {changed}")
    stopped = [sum(map(bool, column)) for column in zip(*results, strict=True)]
    print(f"{len(results)} changes; stopped as script, playbook, with guards: {stopped}")
    assert not differences, "\n".join(differences)
    assert all(stopped)
