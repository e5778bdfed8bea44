"""A seeded slip gets the same answer whether the values are literal, in `defaults/`, in `group_vars/`, or in
the variables of the role ha_cluster."""

import json
import os
import random
import re
import shlex
import shutil
from pathlib import Path

import pytest
import yaml

from hadoctor.collect.inputs import folder_search
from tests.cli.conftest import cli, write  # noqa: F401 pytest finds fixtures by name
from tests.generated import rounds

from .mutations import mutate, typo_in_a_key, typo_in_a_value, wrong_type, wrong_unit
from .test_notations import SCRIPTS

TASKS = "roles/ha/tasks/main.yml"
SEED = os.environ.get("HADOCTOR_SEED", "1")


def commands_of(script):
    lines = script.replace("\\\n", " ").splitlines()
    return [" ".join(line.split()) for line in lines if not line.startswith(("#!", "set "))]


def as_tasks(commands):
    return yaml.safe_dump([{"shell": command} for command in commands], width=1000)


def with_defaults(commands):
    """Each value after a `=` becomes a variable."""
    values = {}

    def as_variable(value):
        values[name := f"value_{len(values)}"] = value[0]
        return f"{{{{ {name} }}}}"

    tasks = as_tasks([re.sub(r"(?<==)\S+", as_variable, command) for command in commands])
    return {TASKS: tasks, "roles/ha/defaults/main.yml": yaml.safe_dump(values)}


def with_group_vars(commands):
    """Each run of commands that create resources becomes a loop over a list."""
    tasks, lists = [], {}
    for command in commands:
        if not (match := re.fullmatch(r"pcs resource create (\S+) (.+)", command)):
            tasks.append({"shell": command})
            continue
        if not tasks or "loop" not in tasks[-1]:
            lists[name := f"resources_{len(lists)}"] = []
            create = "pcs resource create {{ item.id }} {{ item.settings }}"
            tasks.append({"shell": create, "loop": f"{{{{ {name} }}}}"})
        lists[name].append({"id": match[1], "settings": match[2]})
    return {TASKS: yaml.safe_dump(tasks), "group_vars/all.yml": yaml.safe_dump(lists, width=1000)}


def pairs(words):
    return [dict(zip(("name", "value"), word.split("=", 1), strict=True)) for word in words]


def as_primitive(command):
    """Returns the role's variable for a command that creates a resource with only `name=value` pairs."""
    _, topic, _, name, agent, *words = shlex.split(command)
    agent = f"stonith:{agent}" if topic == "stonith" else agent
    return {"id": name, "agent": agent, "instance_attrs": [{"attrs": pairs(words)}]}


@pytest.fixture
def stoppers(cli, write, monkeypatch):  # noqa: F811
    monkeypatch.setattr(folder_search, "tracked_files", folder_search.walk)

    def codes(files):
        write(files)
        report = json.loads(cli("check --pre-commit --format json").out)
        for folder in {Path(name).parts[0] for name in files}:
            shutil.rmtree(folder)
        return {finding["code"] for finding in report["findings"]}

    return codes


@pytest.mark.slow
def test_a_slip_gets_one_answer_wherever_the_values_are(stoppers):
    dice, differences, stopped = random.Random(SEED), [], 0
    for _ in range(rounds(15)):
        original = dice.choice(SCRIPTS).read_text()
        kind, text = mutate(original, dice)
        commands = commands_of(text)
        answers = [
            stoppers(files)
            for files in (
                {TASKS: as_tasks(commands)},
                with_defaults(commands),
                with_group_vars(commands),
            )
        ]
        stopped += bool(answers[0])
        if answers != answers[:1] * 3:
            differences.append(f"{kind}: {answers}: {set(commands) ^ set(commands_of(original))}")
    assert not differences, "\n".join(differences)
    assert stopped


@pytest.mark.slow
def test_a_slip_gets_the_same_answer_in_the_variables_of_the_role(stoppers):
    dice, differences, stopped = random.Random(SEED), [], 0
    creation = r"pcs \w+ create \S+ \S+(?: \S+=\S+)+"
    for _ in range(rounds(15)):
        original = "\n".join(
            re.findall(creation, "\n".join(commands_of(dice.choice(SCRIPTS).read_text())))
        )
        slips = (typo_in_a_key, typo_in_a_value, wrong_type, wrong_unit)
        texts = (text for slip in slips for text in slip(original, dice))
        # A blank splits a word of a command, but not a value of the role.
        mutants = [text for text in texts if text.count(" ") == original.count(" ")]
        commands = dice.choice(mutants).splitlines()
        variables = {"ha_cluster_resource_primitives": list(map(as_primitive, commands))}
        literal = stoppers({TASKS: as_tasks(commands)})
        stopped += bool(literal)
        if literal != (in_role := stoppers({"group_vars/all.yml": yaml.safe_dump(variables)})):
            differences.append(
                f"{literal}, {in_role}: {set(commands) - set(original.splitlines())}"
            )
    assert not differences, "\n".join(differences)
    assert stopped
