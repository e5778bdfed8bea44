"""Stored files survive mixed releases, editors on Windows, and merges."""

import json
import shutil
from pathlib import Path
from typing import NamedTuple

import pytest

from hadoctor.cli.generate_questions import SavedAnswers
from hadoctor.collect.inputs import saved_facts
from hadoctor.collect.inputs.saved_facts import dump_facts, load_facts
from hadoctor.engine.site_trust import trust_list_path
from hadoctor.facts import Missing, stored_names
from tests.cli.test_settings import CONF, put
from tests.cli.test_site_rules import FILE, RULE
from tests.facts.test_released import lost
from tests.stored_fields import stored_fields

RELEASED = Path(__file__).parents[2] / "fixtures" / "released"
SECOND = RELEASED / "5dcbf26"
NEWER = "written by a newer hadoctor"


@pytest.fixture
def stored(cli, tmp_path, monkeypatch):
    shutil.copytree(SECOND, tmp_path, dirs_exist_ok=True)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    return cli


def edit(path, old, new):
    text = Path(path).read_text()
    assert old in text
    Path(path).write_text(text.replace(old, new))


def test_a_released_baseline_hides_its_findings(stored):
    assert stored("check corosync.conf").code == 1
    edit("baseline.json", '"places"', '"new": 1, "places"')
    done = stored("check corosync.conf --baseline baseline.json")
    assert (done.code, "4 known findings hidden" in done.out) == (0, True)


def keys(value, at=""):
    if isinstance(value, dict):
        return {at}.union(*(keys(one, f"{at}.{name}") for name, one in value.items()))
    return {at}.union(*(keys(one, at) for one in value)) if isinstance(value, list) else {at}


@pytest.mark.parametrize("folder", [RELEASED, SECOND], ids=["9e0c8af", "5dcbf26"])
def test_the_report_keeps_its_keys(stored, folder):
    now = json.loads(stored("check corosync.conf --format json").out)
    assert keys(json.loads((folder / "report.json").read_text())) - keys(now) == set()


def with_new_fields(kept, value):
    """Every record gets a further field."""
    if isinstance(value, list):
        return [with_new_fields(*pair) for pair in zip(kept, value, strict=True)]
    if hasattr(kept, "_fields") and isinstance(value, dict):
        fields = stored_names.stored_fields(kept)
        known = {name: with_new_fields(fields.get(name), v) for name, v in value.items()}
        return {**known, "added_later": {"x": 1}}
    return value


def test_unknown_fields_of_facts_are_ignored():
    node = load_facts((SECOND / "facts" / "n1.json").read_bytes())
    data = json.loads(dump_facts(node))
    facts = {
        k.__name__: with_new_fields(v, data["facts"][k.__name__]) for k, v in node.facts.items()
    }
    later = json.dumps({**data, "added_later": 1, "facts": {**facts, "AddedLater": {}}})
    assert later.count("added_later") > 100
    assert lost(data, json.loads(dump_facts(load_facts(later.encode())))) == []


def test_a_new_word_only_costs_its_fact():
    class Fact(NamedTuple):
        why: Missing | None

    assert "newer hadoctor" in saved_facts._load_fact(Fact, {"why": "added later"}).why


def test_an_unknown_setting_is_named_and_a_misspelt_one_refused(cli):
    put("corosync.conf", CONF)
    put("hadoctor.toml", 'added-later = 1\nselect = ["QUO"]')
    done = cli("check .")
    assert (done.code, "unknown setting 'added-later' is ignored" in done.err) == (0, True)
    put("hadoctor.toml", 'selct = ["QUO"]')
    assert cli("check .").code == 2


def test_newer_facts_and_baselines_are_named(stored):
    edit("facts/n1.json", "hadoctor-facts-1", "hadoctor-facts-2")
    edit("baseline.json", "hadoctor-baseline-1", "hadoctor-baseline-2")
    assert NEWER in stored("check facts/n1.json").out
    assert NEWER in stored("diagnose facts/n1.json").err
    for option in ("--baseline", "--write-baseline"):
        done = stored(f"check corosync.conf {option} baseline.json")
        assert (done.code, NEWER in done.err) == (2, True)


def test_newer_files_of_generate_are_named(stored):
    assert stored("generate --from generate/web --fencing none -o new").code == 0
    edit("new/SHA256SUMS", "hadoctor-folder-1", "hadoctor-folder-2")
    assert NEWER in stored("generate new/cluster.toml -o new").err
    edit("new/cluster.toml", "hadoctor-description-1", "hadoctor-description-2")
    assert NEWER in stored("generate new/cluster.toml").err


def test_newer_answers_are_named(tmp_path, capsys):
    path = str(tmp_path / "answers.toml")
    SavedAnswers(path)["name"] = "web"
    assert SavedAnswers(path) == {"name": "web"}
    edit(path, "hadoctor-answers-1", "hadoctor-answers-2")
    with pytest.raises(SystemExit):
        SavedAnswers(path)
    assert NEWER in capsys.readouterr().err


def test_newer_settings_and_site_rules_are_named(stored):
    put(FILE, "# format: hadoctor-rule-2\n" + RULE)
    put("hadoctor.toml", 'rules = ["./ha-rules"]')
    assert stored("rule trust hadoctor.toml").code == 0
    assert "hadoctor-rule-2" in stored("check corosync.conf").out
    edit(trust_list_path(), "hadoctor-trusted-1", "hadoctor-trusted-2")
    assert "hadoctor-trusted-2" in stored("check corosync.conf").out
    put("hadoctor.toml", "# format: hadoctor-settings-2\nselect = 1")
    assert NEWER in stored("check corosync.conf").err


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ("[\n", "[\n<<<<<<< HEAD\n", "baseline.json:2: unresolved merge conflict"),
        ('{"format"', '<<<<<<< HEAD\n{"format"', "baseline.json:1: unresolved merge conflict"),
        ("}\n]", "},\n]", "stray comma before ']'"),
        ('"places": ', '"place": ', "a finding lacks a field"),
    ],
)
def test_a_damaged_baseline_can_be_written_again(stored, old, new, said):
    edit("baseline.json", old, new)
    done = stored("check corosync.conf --baseline baseline.json")
    assert (done.code, said in done.err) == (2, True), done.err
    assert stored("check corosync.conf --write-baseline baseline.json").code == 0
    assert stored("check corosync.conf --baseline baseline.json").code == 0


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_description_from_windows(stored, encoding):
    text = Path("generate/web/cluster.toml").read_text()
    Path("windows.toml").write_text(text, encoding, newline="\r\n")
    assert stored("generate windows.toml -o new").code == 0
    assert stored("generate generate/web/cluster.toml --diff new").code == 0


@pytest.mark.parametrize("line", ["profile = “lab”", 'profile = "lab”', "profile = ‘lab’"])
@pytest.mark.parametrize("command", ["generate x.toml", "check . --config x.toml"])
def test_typographic_quotes_are_named(cli, command, line):
    put("x.toml", f"# “fine”\n{line}\n")
    done = cli(command)
    assert done.code == 2
    assert "x.toml:2:" in done.err or "at line 2," in done.err
    assert "typographic quotes" in done.err


def test_a_description_keeps_the_names(stored):
    edit("generate/web/corosync.conf", "name: n2", "name: münchen")
    assert 'name = "münchen"' in stored("generate --from generate/web --describe").out


@pytest.mark.parametrize(
    "release",
    ["e9fa5d6a", "v0.4.0", "v0.5.0", "v0.6.0", "v0.7.0", "v0.8.0", "v0.9.0", "v0.10.0", "v0.11.0"],
)
def test_stored_fields_keep_their_names(release):
    """A field that is renamed in the code needs `@stored_as`."""
    released = (RELEASED / release / "stored-fields.txt").read_text().splitlines()
    assert sorted(set(released) - stored_fields()) == []
