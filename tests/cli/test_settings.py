"""Profiles, the search for settings, and the commands that show them."""

from __future__ import annotations

import json
import re
from pathlib import Path

import jsonschema
import pytest

from hadoctor.cli.show_config import schema_text
from hadoctor.engine.config import KEYS, PROFILES, ConfigError, load, parse_config
from hadoctor.engine.registry import rule_files
from hadoctor.engine.settings import USUAL_IN_A_LAB
from hadoctor.target import PROGRAMS
from tests.cli.test_baseline import report, resource
from tests.cli.test_check import BAD
from tests.rules.cases import load_base

SCHEMA = json.loads(schema_text())
MANUAL = (Path(__file__).parents[2] / "docs/commands.md").read_text()
CONF = load_base("two-nodes").text + "quorum {\n provider: corosync_votequorum\n two_node: 1\n}\n"


def put(name, text):
    Path(name).parent.mkdir(0o755, parents=True, exist_ok=True)
    Path(name).write_text(text)
    Path(name).chmod(0o644)


def severities(cli, line):
    return {one["code"]: one["severity"] for one in report(cli, line)["findings"]}


def test_schema_and_manual_follow_the_code(cli):
    jsonschema.Draft7Validator.check_schema(SCHEMA)
    assert json.loads(cli("show schema").out) == SCHEMA
    described = SCHEMA["properties"]
    assert set(described) == set(KEYS), "update hadoctor/hadoctor.schema.json"
    assert [key for key in KEYS if f"`{key}`" not in MANUAL] == []
    assert described["profile"]["enum"] == list(PROFILES)
    releases = {name: one["examples"] for name, one in described["target"]["properties"].items()}
    assert releases == {name: list(known) for name, known in PROGRAMS.items()}
    put("hadoctor.toml", re.search(r"(?s)```toml\n(.*?)```", MANUAL)[1])
    jsonschema.validate(load("hadoctor.toml").raw_table, SCHEMA)


@pytest.mark.parametrize("key", KEYS)
def test_schema_accepts_what_the_code_accepts(key):
    values = [1, True, "x", [], ["COR"], [1], {}, {"A": "info"}, {"A": ["B"]}, {"crmsh": "5"}]
    for value in values + SCHEMA["properties"][key].get("enum", []):
        if jsonschema.Draft7Validator(SCHEMA).is_valid({key: value}):
            parse_config("x", {key: value})
        else:
            with pytest.raises(ConfigError):
                parse_config("x", {key: value})


def test_profiles(cli):
    assert set(USUAL_IN_A_LAB) <= {file.code for file in rule_files()}
    put("corosync.conf", CONF)
    found = [severities(cli, f"check . --profile {name}") for name in PROFILES]
    assert [one["SEC001"] for one in found] == ["info", "warning", "error"]
    assert [one["TOT015"] for one in found] == ["info", "info", "warning"]
    put("hadoctor.toml", 'profile = "lab"\nselect = ["SEC001"]')
    assert cli("check .").code == 0
    done = cli("check . --pedantic")
    assert (done.code, "info SEC001" in done.out) == (1, True)
    put("hadoctor.toml", 'profile = "lab"\nseverity = { SEC001 = "error" }')
    assert severities(cli, "check .")["SEC001"] == "error"
    assert cli("check . --profile labs").code == 2


def test_settings_above_the_input(cli):
    put("repo/a/corosync.conf", CONF)
    put("other/corosync.conf", CONF)
    put("repo/hadoctor.toml", 'ignore = ["SEC"]')
    line = "check repo/a/corosync.conf"
    assert "SEC001" not in severities(cli, line)
    assert "using the settings in" in cli(line).err
    assert "not above all inputs" in cli(f"{line} other").err
    Path("repo").chmod(0o777)
    assert "SEC001" in severities(cli, line)
    assert "other users can write" in cli(line).err
    Path("repo").chmod(0o755)
    put("hadoctor.toml", "")
    assert "SEC001" in severities(cli, line)
    assert "takes precedence" in cli(line).err


@pytest.mark.parametrize("text", ["a = " + "[" * 5000, "#" * 2_000_000, "tool = 1"], ids=len)
def test_hostile_settings(cli, text):
    put("pyproject.toml", f"# [tool.hadoctor]\n{text}")
    assert cli("check .").code == 2


def test_show_config(cli):
    put("hadoctor.toml", 'ignore = ["SEC"]\ntarget.corosync = "3.0"\nseverity.TOT015 = "error"')
    shown = cli("show config --profile lab --ignore FEN").out
    assert 'profile = "lab"  # command line' in shown
    assert 'target.corosync = "3.0"  # settings file' in shown
    assert "select = []  # default" in shown
    put("copy.toml", shown)
    assert load("copy.toml").ignore == ("SEC", "FEN")


def test_show_files(cli):
    put("a/corosync.conf", CONF)
    put("a/corosync.conf.bak", CONF)
    done = cli("check a --show-files")
    assert done[:2] == (0, "a/corosync.conf\n")
    assert "corosync.conf.bak: not read" in done.err


def test_ignored_by_id(cli):
    put("a.crm", resource(1) + resource(2))
    put("hadoctor.toml", 'per-object-ignores = { "*1" = ["RES"] }')
    found = report(cli, "check . --select RES")["findings"]
    assert [one["line"] for one in found if "netmsk" in one["message"]] == [2]


def test_chosen_fixes(cli):
    put("corosync.conf", BAD.read_text())
    assert cli("check . --fix --unfixable COR0066").code == 2
    assert "COR006" in severities(cli, "check . --fix --unfixable cor006")
    assert "COR006" in severities(cli, "check . --fix --fixable TOT")
    assert "COR006" not in severities(cli, "check . --fix --fixable TOT,COR")


@pytest.mark.parametrize(
    ("name", "text", "form", "unused", "needed"),
    [
        ("corosync.conf", CONF, "# {}\n", "COR006", "NET009"),
        ("a.crm", resource(1), "# {}\n", "PCM011", "QUO005"),
        ("cib.xml", "<configuration/></cib>\n", "<!-- {} -->\n", "PCM011", "QUO005"),
    ],
    ids=["corosync", "crm", "cib"],
)
def test_unused_suppressions_are_removed(cli, name, text, form, unused, needed):
    gone, kept = (form.format(f"hadoctor: ignore-file[{code}] x") for code in (unused, needed))
    head = "<cib>\n" if name == "cib.xml" else ""
    put(name, head + gone + kept + text)
    cli(f"check {name} --select {unused},{needed} --fix")
    assert Path(name).read_text() == head + gone + kept + text
    cli(f"check {name} --select {unused},{needed} --fix --unsafe-fixes")
    assert Path(name).read_text() == head + kept + text


def test_the_manual_lists_the_shortcuts_of_a_lab():
    from hadoctor.engine.settings import USUAL_IN_A_LAB

    manual = (Path(__file__).parents[2] / "docs" / "commands.md").read_text()
    row = next(line for line in manual.splitlines() if line.startswith("| `lab` |"))
    assert re.findall(r"[A-Z]{3}\d{3}", row) == list(USUAL_IN_A_LAB)
