"""Runs each folder in fixtures/guides, which are mistakes and notations from guides and repositories.

A folder is copied into a new Git repository. Its want.txt has these lines:

    Run: the command
    Exit: its exit code
    Finds: FILE:LINE SEVERITY CODE    one line for each error or warning; no others are allowed
    Says: words in the report         optional, any number
    Right: and Evidence:              the reasons, for the reader
"""

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest

FOLDERS = sorted((Path(__file__).parents[2] / "fixtures/guides").iterdir())


@pytest.mark.real
@pytest.mark.parametrize("folder", FOLDERS, ids=lambda folder: folder.name)
def test_a_folder_gives_what_it_wants(folder, cli, tmp_path):
    lines = [line.split(": ", 1) for line in (folder / "want.txt").read_text().splitlines()]

    def wanted(label):
        return [text for key, text in lines if key == label]

    shutil.copytree(folder, tmp_path, dirs_exist_ok=True, ignore=shutil.ignore_patterns("want.txt"))
    subprocess.run("git init --quiet && git add .", shell=True, check=True)
    (command,) = wanted("Run")
    code, out, err = cli(f"{command.removeprefix('hadoctor ')} --output json=.git/report.json")
    report = json.loads(Path(".git/report.json").read_text())
    findings = (*report["findings"], *report.get("uncounted", {}).get("findings", ()))
    found = [
        f"{os.path.normpath(item['path'])}:{item['line']} {item['severity']} {item['code']}"
        for item in findings
        if item["severity"] != "info"
    ]
    assert ([str(code)], sorted(found)) == (wanted("Exit"), sorted(wanted("Finds"))), out + err
    for words in wanted("Says"):
        assert words in " ".join((out + err).split())


def test_a_guide_that_repeats_a_mistake_gets_one_entry(cli):
    command = "pcs constraint order set A B sequentical=false set C D sequentical=false"
    Path("guide.md").write_text(f"```\n{command}\n```\n")
    _, out, _ = cli("check guide.md")
    assert out.count("unknown attribute 'sequentical'") == 1, out
    assert "also: the same (PCM022, line 2)" in out


@pytest.mark.real
def test_a_hook_does_not_repeat_a_part_of_an_error(cli):
    properties = "property stonith-enabled=false no-quorum-policy=ignore"
    Path("crm.config").write_text(f"{properties}\nprimitive web ocf:heartbeat:Dummy\n")
    subprocess.run("git init --quiet && git add .", shell=True, check=True)
    _, out, _ = cli("check --pre-commit -v")
    assert ("error FEN027" in out, "warning PCM010" in out) == (True, False), out
    assert "PCM010" in out.partition("also: ")[2]


@pytest.mark.real
def test_a_hook_shows_advice_only_for_the_files_of_the_commit(cli, monkeypatch):
    def git(command):
        subprocess.run(
            f"git -c user.name=a -c user.email=a@example.org {command}".split(), check=True
        )

    def hook(options=""):
        code, out, _ = cli(f"check --pre-commit {options}")
        return code, "FEN001" in out

    Path("lab").mkdir()
    script = Path("lab/läb 1.sh").absolute()
    script.write_text("#!/bin/sh\npcs property set stonith-enabled=false\n")
    for command in ("init --quiet", "add .", "commit --quiet -m lab"):
        git(command)
        assert hook() == (0, command != "init --quiet")

    Path("unrelated").touch()
    git("add .")
    line = "outside this commit: 1 piece of advice; see hadoctor check --pre-commit -v\n"
    assert cli("check --pre-commit")[:2] == (0, line)
    assert hook("-v") == hook("--format json") == (0, True)
    assert hook("--count all") == (1, True)

    monkeypatch.chdir("lab")
    assert hook() == (0, False)
    script.write_text(f"{script.read_text()}pcs property set no-quorom-policy=stop\n")
    code, out, _ = cli("check --pre-commit")
    assert (code, "PCM002" in out, "FEN001" in out, line in out) == (1, True, False, True), out
    git("add .")
    assert hook() == (1, True)


def _hook_on(cli, folder, options=""):
    shutil.copy(FOLDERS[0].parent / folder / "setup.sh", ".")
    for command in ("init", "add ."):
        subprocess.run(["git", *command.split()], check=True, capture_output=True)
    return cli(f"check --pre-commit {options}")


def test_a_passing_commit_prints_no_procedure(cli):
    done = _hook_on(cli, "advice-with-a-long-fix")
    assert (done.code, "FEN001" in done.out, "pcs stonith" in done.out) == (0, True, False)
    assert len(done.out.splitlines()) <= 12
    for options in ("--full", "-v", "--count all"):
        assert "pcs stonith" in _hook_on(cli, "advice-with-a-long-fix", options).out


def test_an_agent_of_two_providers_blocks_the_commit(cli):
    done = _hook_on(cli, "an-agent-of-two-providers")
    assert (done.code, "ocf:heartbeat:Dummy or ocf:pacemaker:Dummy" in done.out) == (1, True)


@pytest.mark.parametrize(
    ("command", "target", "is_refused"),
    [
        ("pcs resource create a dummy $OPTIONS", "rhel9", True),
        ("pcs resource create a Stateful promotable", "debian12", True),
        ("pcs resource create a ClusterMon", "rhel9", False),
        ("pcs resource create a ClusterMon", "pcs=0.11", False),
        ("pcs resource create a ocf:pacemaker:Dummy", "debian12", False),
        ("crm configure primitive a Dummy", "debian12", False),
    ],
)
def test_an_agent_is_ambiguous_only_where_pcs_finds_two(cli, command, target, is_refused):
    Path("setup.sh").write_text(f"#!/bin/sh\n{command}\n")
    report = json.loads(cli(f"check --format json --target {target} setup.sh").out)
    assert ("PCM270" in {finding["code"] for finding in report["findings"]}) is is_refused
