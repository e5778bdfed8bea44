"""The formats for CI and monitoring, and the published ways to use them."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from hadoctor.collect.inputs import folder_search
from tests.cli.test_baseline import report
from tests.cli.test_check import BAD
from tests.cli.test_settings import CONF, put
from tests.cli.test_site_rules import FILE, RULE

ROOT = Path(__file__).parents[2]


def test_json_lines_hold_the_whole_report(cli):
    *findings, rest = map(json.loads, cli(f"check {BAD} --format json-lines").out.splitlines())
    assert {one.pop("type") for one in findings} == {"finding"}
    assert rest.pop("type") == "summary"
    assert {**rest, "findings": findings} == report(cli, f"check {BAD}")


def test_streamed_lines_are_those_of_the_report(cli):
    """With findings across files, suppressions, and saved nodes."""
    put("a/corosync.conf", "# hadoctor: ignore-file[SEC001] a lab\n" + CONF)
    put("b/corosync.conf", CONF.replace("version: 2", "version: 2\n token: 10"))
    check = f"check a b {ROOT}/fixtures/tutorial {ROOT}/fixtures/released/facts"
    *streamed, _ = cli(f"{check} --format json-lines").out.splitlines()
    whole = report(cli, check)
    assert whole["suppressed"]
    assert sorted(streamed) == sorted(
        json.dumps({"type": "finding", **one}) for one in whole["findings"]
    )


@pytest.mark.real
def test_json_lines_arrive_before_the_run_ends(cli):
    """A site rule ends the process at the second file."""
    end = "    if corosync.source.name.startswith('b'): __import__('os')._exit(9)\n"
    put(FILE, RULE + end)
    put("hadoctor.toml", 'rules = ["./ha-rules"]')
    for folder in "ab":
        put(f"{folder}/corosync.conf", CONF)
    check = "-m hadoctor check a b --config hadoctor.toml --format json-lines".split()
    done = subprocess.run([sys.executable, *check], capture_output=True)
    assert done.returncode == 9
    assert {json.loads(line)["path"] for line in done.stdout.splitlines()} == {"a/corosync.conf"}


def test_the_gitlab_job(cli, monkeypatch):
    monkeypatch.delenv("CI_PROJECT_DIR", raising=False)
    monkeypatch.setattr(folder_search, "tracked_files", folder_search.walk)
    manual = (ROOT / "docs/ci.md").read_text()
    job = yaml.safe_load(re.search(r"(?s)```yaml\nhadoctor:(.*?)```", manual)[1])
    marks = []
    for head in ("", "# moved\n"):
        put("a/corosync.conf", head + CONF.replace("nodeid", "nodid"))
        assert cli(job["script"][0].removeprefix("hadoctor")).code == 1
        issues = json.loads(Path(job["artifacts"]["reports"]["codequality"]).read_text())
        assert {one["location"]["path"] for one in issues} == {"a/corosync.conf"}
        marks.append({one["fingerprint"] for one in issues})
        assert len(marks[-1]) == len(issues)
    assert marks[0] == marks[1]


@pytest.mark.real
def test_the_github_action(cli, tmp_path):
    put("my cluster/corosync.conf", BAD.read_text())
    Path("hadoctor").symlink_to(sys.prefix)
    script = yaml.safe_load((ROOT / "action.yml").read_text())["runs"]["steps"][-1]["run"]
    given = {"RUNNER_TEMP": str(tmp_path), "PATHS": "my cluster\n", "ARGS": "--select COR006"}
    done = subprocess.run(["bash", "-ec", script], env=os.environ | given, capture_output=True)
    assert done.returncode == 1, done.stderr
    assert done.stdout.startswith(b"::error file=my cluster/corosync.conf,")


def test_prometheus(cli):
    text = cli(f"check {BAD} missing --select COR006 --format prometheus").out
    samples = dict(line.split() for line in text.splitlines() if not line.startswith("#"))
    assert samples['hadoctor_findings{severity="error"}'] == "1"
    assert samples['hadoctor_findings{severity="warning"}'] == "0"
    assert samples["hadoctor_complete"] == "0"


@pytest.mark.parametrize(
    ("arguments", "code", "word"),
    [
        (". --select QUO", 0, "OK"),
        (".", 1, "WARNING"),
        (BAD, 2, "CRITICAL"),
        (". a|b", 3, "UNKNOWN"),
    ],
)
def test_nagios(cli, arguments, code, word):
    put("corosync.conf", CONF)
    done = cli(f"check {arguments} --format nagios")
    assert done.code == code
    assert re.fullmatch(rf"HADOCTOR {word} - [^|\n]+ \|( \w+=\d+;;;0){{3}}\n", done.out)
