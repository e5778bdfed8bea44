"""Every command and format names the same causes for the same facts."""

import html
import json
import re
from pathlib import Path

import pytest

from hadoctor.cli import main

from .recorded import FOLDER, recorded

FIXTURES = FOLDER.parent
BUNDLES = [
    *sorted(one.name for one in (FIXTURES / "bundles").glob("fenced-*[a-z5].tar.xz")),
    *("differs-*4.*", "differs-*5.*", "fenced-crmsh4.*", "fenced-live*", "fenced-sos*"),
    *("fenced-supportconfig*", "healthy-crmsh*", "healthy-sos.*", "healthy-sos4*", "partial-*"),
]


@pytest.fixture
def said(tmp_path, capsys):
    """What a command prints, with its JSON report and its HTML page."""

    def run(command, *files):
        paths = {name: tmp_path / f"{command}.{name}" for name in ("human", "json", "html")}
        outputs = [f"--output={name}={path}" for name, path in paths.items()]
        with pytest.raises(SystemExit) as ended:
            main([command, "--no-config", *outputs, *map(str, files)])
        text, report, page = (path.read_text() for path in paths.values())
        assert text == capsys.readouterr().out
        return ended.value.code, text, json.loads(report), page

    return run


@pytest.fixture(autouse=True)
def without_predictions(monkeypatch):
    monkeypatch.setattr("hadoctor.diagnosis.verdicts.verdicts", lambda files: ())


def saved(folder: Path, nodes) -> list[Path]:
    for name, facts in nodes.items():
        (folder / f"{name}.json").write_text(json.dumps(facts))
    return [folder / f"{name}.json" for name in nodes]


def tree(report):
    found = (one for one in report["findings"] if one["severity"] != "info")
    return [(f["code"], f["follows_from"], f["on"], f["affects"]) for f in found]


def agree(text, report, page):
    """The first cause and its consequences are the same for people and for programs."""
    first, *others = [one for one in report["findings"] if one["severity"] != "info"] or [None]
    follows = []
    while others and others[0]["follows_from"]:
        follows.append(others.pop(0)["code"])
    if not follows:
        return
    shown = text.partition("probable cause:\n")[2].partition("\n\n")[0]
    card = html.unescape(re.search(r"<article.*?</article>", page, re.DOTALL)[0])
    for words in (shown, card):
        cause, _, consequences = words.partition("onsequences:")
        assert re.search(r"\b[A-Z]{2,3}\d{3}\b", cause)[0] == first["code"]
        assert set(re.findall(r"\b[A-Z]{2,3}\d{3}\b", consequences)) == set(follows)


@pytest.mark.sweep
@pytest.mark.parametrize("name", sorted(one.stem for one in FOLDER.glob("*.json")))
def test_check_and_diagnose_on_a_saved_cluster(said, tmp_path, name):
    files = saved(tmp_path, recorded(name))
    (_, *checked), (_, *diagnosed) = said("check", *files), said("diagnose", *files)
    assert tree(checked[1]) == tree(diagnosed[1])
    agree(*checked)
    agree(*said("diagnose", "-v", *files)[1:])


@pytest.mark.parametrize("pattern", ["bundles/*.json", "released/facts/*.json"])
def test_check_and_diagnose_on_complete_facts(said, pattern):
    files = sorted(FIXTURES.glob(pattern))
    assert tree(said("check", *files)[2]) == tree(said("diagnose", *files)[2])


@pytest.mark.real
@pytest.mark.parametrize("pattern", BUNDLES)
def test_the_formats_of_a_bundle(said, pattern):
    _, text, report, page = said("diagnose", "-v", *(FIXTURES / "bundles").glob(pattern))
    agree(text, report, page)
    assert bool(report["timeline"]) == ("what happened" in text)
    events = [one for incident in report["incidents"] for one in incident["events"]]
    assert {one["message"] for one in report["timeline"]} == {
        f"{one['node']}: {one['message']}" for one in events
    }
    assert all(one["message"] in html.unescape(page) for one in events)


def test_other_files_stay_apart(said, tmp_path):
    conf = tmp_path / "other.conf"
    conf.write_text("totem {\n    version: 2\n    tokn: 1\n}\n")
    code, text, report, page = said("check", conf, *saved(tmp_path, recorded("other-key")))
    assert (code, report["findings"][0]["code"]) == (1, "CLU002")
    own = [one for one in report["findings"] if one["path"] == str(conf)]
    assert not any("on" in one or one["follows_from"] for one in own)
    assert "tokn" in text.partition("other findings:")[2]
    assert "tokn" in page


def test_a_defect_in_one_cluster_explains_nothing_in_another(said, tmp_path):
    other = json.dumps(recorded("cut-off"))
    other = re.sub(r"\bn(\d)\b", r"m\1", other).replace("10.10.", "10.20.")
    files = saved(tmp_path, recorded("firewall-and-stopped") | json.loads(other))
    apart = [one for some in (files[:3], files[3:]) for one in tree(said("check", *some)[2])]
    together = [one for one in tree(said("check", *files)[2]) if one[0] != "CLU016"]
    assert together == apart
