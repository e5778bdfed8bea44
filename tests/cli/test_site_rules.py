"""The site rule of the manual: it runs only when it may, and its mistakes cost one line."""

from __future__ import annotations

import json
import os
import re
from pathlib import Path

import pytest

import hadoctor
from tests.cli.test_baseline import report
from tests.cli.test_settings import CONF, put, severities
from tests.required import require

ROOT = Path(__file__).parents[2]
MANUAL = (ROOT / "docs/site-rules.md").read_text()
RULE = re.search(r"(?s)````python\n(.*?)````", MANUAL)[1]
FILE = "ha-rules/acme001_token_below_policy.py"
CHECK = "check . --config hadoctor.toml"
TRACE = "open('ran', 'w').close()\n"


@pytest.fixture(autouse=True)
def site(cli, tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / ".config"))
    put("hadoctor.toml", 'rules = ["./ha-rules"]')
    put(FILE, RULE)
    put("corosync.conf", CONF.replace("version: 2", "version: 2\n token: 3000"))


def test_as_in_the_manual(cli):
    assert cli("rule trust").code == cli("rule test").code == 0
    assert "Our hypervisors" in cli("rule acme001").out
    assert severities(cli, "check . --select ACME") == {"ACME001": "warning"}
    assert "ACME001" not in severities(cli, "check . --ignore ACME001")
    sarif = json.loads(cli("check . --select ACME --format sarif").out)
    (described,) = sarif["runs"][0]["tool"]["driver"]["rules"]
    assert described["name"] == "token-below-policy"
    assert "helpUri" not in described
    assert hadoctor.check(".", settings={"rules": ["ha-rules"], "select": ["ACME"]}).findings
    assert os.listdir("ha-rules") == [os.path.basename(FILE)]


@pytest.mark.real
def test_the_services_of_a_site_count_only_for_the_call_that_names_them():
    put("ha-rules/services.toml", '[web]\nagents = ["nginx"]\nunits = ["frontend"]\n')
    saved = json.loads((ROOT / "fixtures/demo/before/n1.json").read_text())
    saved["facts"]["UnitFiles"] = {"states": {"frontend.service": "enabled"}}
    put("n1.json", json.dumps(saved))
    settings = {"select": ["RES008"]}
    assert hadoctor.check("n1.json", settings={**settings, "rules": ["ha-rules"]}).findings
    assert not hadoctor.check("n1.json", settings=settings).findings


def test_any_further_note_of_a_site_rule_makes_its_finding_new(cli):
    assert cli(f"{CHECK} --write-baseline known.json").code == 0
    assert cli(f"{CHECK} --baseline known.json").code == 0
    with_note = RULE.replace("at=entry.span", 'at=entry.span, notes=(Note(entry.span, "too"),)')
    put(FILE, with_note.replace("Finding, Severity", "Finding, Note, Severity"))
    assert severities(cli, f"{CHECK} --baseline known.json") == {"ACME001": "warning"}


def test_an_editor_accepts_their_codes_but_runs_nothing():
    put(FILE, TRACE)
    put("hadoctor.toml", 'rules = ["ha-rules"]\nselect = ["ACME", "SEC001"]')
    found = hadoctor.check_text(CONF, "corosync.conf")
    assert ([one.code for one in found.findings], len(found.inputs)) == (["SEC001"], 1)
    assert not Path("ran").exists()


def test_helpers(cli):
    put("ha-rules/_policy.py", "print('loaded')\nLOW = 5000")
    put(FILE, RULE.replace("< 5000", "< LOW") + "from ._policy import LOW\n")
    assert "ACME001" in severities(cli, CHECK)


def test_an_unpacked_archive_runs_nothing(cli, tmp_path, monkeypatch):
    put(FILE, TRACE)
    for line in ("check . --select ACME", "show config", "rule ACME001", "rule test"):
        done = cli(line)
        assert "hadoctor rule trust" in done.out + done.err
    assert not Path("ran").exists()
    cli("rule trust")
    put(f"bundle/{FILE}", TRACE)
    Path("bundle/hadoctor.toml").symlink_to(tmp_path / "hadoctor.toml")
    monkeypatch.chdir("bundle")
    assert cli("check ../corosync.conf").code == 3
    assert not Path("ran").exists()


@pytest.mark.parametrize("path", [".", "hadoctor.toml", "ha-rules", FILE, "elsewhere"])
@pytest.mark.parametrize("owned", [True, False])
@pytest.mark.real
def test_root_runs_nothing_that_others_can_change(cli, path, owned):
    require(None if os.geteuid() == 0 else "needs root")
    put(FILE, TRACE)
    put("elsewhere/x.py", "")
    Path("ha-rules/_x.py").symlink_to("../elsewhere/x.py")
    if owned:
        os.chown(path, 65534, 0)
    else:
        os.chmod(path, 0o775)
    assert "running as root" in cli(CHECK).out
    assert not Path("ran").exists()


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("def ", "deff "),
        ("@rule", "raise SystemExit\n@rule"),
        ("    entry =", "    raise SystemExit\n    entry ="),
        ("corosync.entry", "corosync.entri"),
        ("at=entry.span", "at=entry"),
        ("Severity.WARNING", "'warning'"),
        ('"ACME001"', '"TOT006"'),
    ],
)
def test_a_broken_rule_costs_one_line(cli, old, new):
    put(FILE, RULE.replace(old, new))
    put("b/corosync.conf", Path("corosync.conf").read_text())
    done = cli(CHECK)
    assert (done.code, done.out.count(FILE)) == (3, 1)
    assert "bug in hadoctor" not in done.out
    assert report(cli, CHECK)["findings"]


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("hadoctor.model.corosync", "hadoctor.model.symptoms"),
        ("import Corosync", "import Corosync, count_votes"),
        ("corosync.entry", "corosync.entri"),
        ("Severity.WARNING", "Severity.WARNING, reach=0"),
    ],
)
def test_a_removed_name_points_to_the_table_of_names(cli, old, new):
    put(FILE, RULE.replace(old, new))
    done = cli(CHECK)
    assert done.code == 3
    assert "'Names that you can rely on' in docs/site-rules.md" in " ".join(done.out.split())
    assert "\n## Names that you can rely on\n" in MANUAL


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ("< 5000", "< 10", "Bad example 1: no finding"),
        ("< 5000", "< 9000", "Good example 1: unexpected"),
        ("## Why", "## How", "missing from the page: Why"),
        ("two-nodes", "nine-nodes", "cannot read an example"),
        ("```", "", "no example under"),
    ],
)
def test_rule_test_fails(cli, old, new, said):
    put(FILE, RULE.replace(old, new))
    done = cli("rule test ha-rules")
    assert done.code == 1
    assert said in done.out
