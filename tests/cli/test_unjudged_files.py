"""A file that hadoctor has found but cannot judge does not pass: an empty export, or a secret in a repository
about which Git cannot be asked."""

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from hadoctor.collect.inputs import companions

EXPORT = Path(__file__).parents[2] / "fixtures/broken-files/empty-export"
DEVICE = "primitive f stonith:fence_ipmilan params ip=192.0.2.7 username=ha password={}\n"


def git(*arguments):
    subprocess.run(["git", *arguments], check=True, capture_output=True)


def unjudged(cli, options="."):
    done = cli(f"check --format json {options}")
    inputs = json.loads(done.out)["inputs"]
    return done.code, [os.path.normpath(item["path"]) for item in inputs if item["error"]]


@pytest.fixture
def repository(cli):
    shutil.copy(EXPORT / "corosync.conf", ".")
    git("init")


@pytest.fixture
def key(repository):
    Path("authkey").write_bytes(bytes(range(256)))
    Path("authkey").chmod(0o400)
    git("add", ".")


@pytest.fixture(params=["another owner", "no Git", "a lost worktree", "damaged settings"])
def _git_fails(request, key, monkeypatch, tmp_path):
    if request.param == "another owner":
        monkeypatch.setenv("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1")
        monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
        monkeypatch.setenv("GIT_CONFIG_NOSYSTEM", "1")
    elif request.param == "no Git":
        monkeypatch.setenv("PATH", str(tmp_path))
    elif request.param == "a lost worktree":
        shutil.rmtree(".git")
        Path(".git").write_text(f"gitdir: {tmp_path}/not-mounted\n")
    else:
        Path(".git/config").write_text("[core\n")


@pytest.mark.usefixtures("_git_fails")
def test_a_key_does_not_pass_if_git_cannot_be_asked(cli):
    assert unjudged(cli) == unjudged(cli, "corosync.conf") == (3, ["authkey"])
    done = cli("check .")
    assert "git: " in done.out
    assert "exclude" not in done.err


@pytest.mark.usefixtures("_git_fails")
def test_git_is_not_needed_for_a_key_that_could_not_be_reported(cli):
    assert unjudged(cli, "--ignore SEC004 .") == (0, [])
    Path("authkey").unlink()
    Path("authkey").write_text("$ANSIBLE_VAULT;1.1;AES256\n" + "6231" * 64)
    assert unjudged(cli) == (0, [])


@pytest.mark.usefixtures("_git_fails")
@pytest.mark.parametrize(
    ("text", "fails"),
    [
        (DEVICE.format("Tz4kq9Lw"), True),
        (DEVICE.format("changeme"), False),
        (DEVICE.format("******"), False),
        ("# hadoctor: ignore[SEC015]\n" + DEVICE.format("Tz4kq9Lw"), False),
    ],
)
def test_a_password_does_not_pass_if_git_cannot_be_asked(cli, text, fails):
    Path("cluster.crm").write_text(text)
    expected = (3, ["cluster.crm"]) if fails else (0, [])
    assert unjudged(cli, "--select SEC015 cluster.crm") == expected


def test_a_key_outside_any_repository_needs_no_git(cli, key, monkeypatch, tmp_path):
    shutil.rmtree(".git")
    monkeypatch.setenv("PATH", str(tmp_path))
    assert unjudged(cli) == (0, [])


def test_a_tracked_key_that_cannot_be_read_does_not_pass(cli, key, monkeypatch):
    def refuse(*_):
        raise PermissionError(13, "Permission denied")

    monkeypatch.setattr(companions, "open", refuse, raising=False)
    assert unjudged(cli) == (3, ["authkey"])
    git("rm", "--cached", "authkey")
    Path(".gitignore").write_text("authkey\n")
    assert unjudged(cli) == (0, [])


@pytest.mark.parametrize("options", [".", "--pre-commit"])
@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("cluster.crm", (EXPORT / "cluster.crm").read_text()),
        ("cluster.crm", "# exported on Monday\n\n"),
        ("cib.xml", '<?xml version="1.0"?>\n<!-- exported -->\n'),
        ("node1-corosync.conf", "\n"),
        ("cluster.cib", ""),
        ("cluster.pcs", ""),
    ],
)
def test_an_empty_export_does_not_pass(cli, repository, name, text, options):
    Path(name).write_text(text)
    git("add", ".")
    assert unjudged(cli, options) == (3, [name])


@pytest.mark.parametrize("name", ["tests/cluster.crm", "cib.xml.bak", "notes.txt", "site.conf"])
def test_other_empty_files_pass(cli, write, repository, name):
    write({name: ""})
    assert unjudged(cli) == (0, [])
