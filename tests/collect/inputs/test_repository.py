"""Whether Git has a file or would add it, and that a repository cannot make Git run a program."""

import subprocess
from pathlib import Path

import pytest

from hadoctor.collect.inputs.files import subjects_at_paths
from hadoctor.collect.inputs.folder_search import tracked_files
from hadoctor.collect.inputs.git_index import git_answer, is_in_git, untouched_by_commit
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SecretsFile
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.target import DEFAULT_TARGETS

KEY = "etc/corosync/authkey"


def git(*arguments):
    identity = ("-c", "user.name=test", "-c", "user.email=test@example.org")
    done = subprocess.run(["git", *identity, *arguments], check=True, capture_output=True)
    return done.stdout.decode().strip()


@pytest.fixture(autouse=True)
def repository(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    git("init")
    Path(KEY).parent.mkdir(parents=True)
    Path(KEY).write_text("not a real key")


@pytest.mark.parametrize(
    ("file", "patterns", "expected"),
    [
        (".gitignore", "", True),
        (".gitignore", "authkey", False),
        (".gitignore", "auth\\key", False),
        (".gitignore", "authkey\n!authkey", True),
        (".git/info/exclude", "corosync/", False),
        (".gitattributes", "authkey filter=git-crypt", None),
        (".gitattributes", "*.iso filter=lfs", True),
    ],
)
def test_a_key_that_is_not_committed(file, patterns, expected):
    Path(file).write_text(patterns + "\n")
    assert is_in_git(KEY) is expected


def test_a_committed_key_is_in_git_even_if_it_is_ignored():
    git("add", KEY)
    git("commit", "-m", "add the key")
    Path(".gitignore").write_text("authkey\netc/\n")
    assert is_in_git(KEY) is True


def test_a_key_outside_a_working_tree():
    Path(".git").rename("former")
    assert is_in_git(KEY) is False


def test_a_link_to_a_key():
    Path("authkey").symlink_to(KEY)
    assert is_in_git("authkey") is False


def test_without_git_the_answer_is_unknown(monkeypatch, tmp_path):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert git_answer(KEY) == (None, "git: No such file or directory")


def test_a_hook_asks_the_repository_that_has_the_file(monkeypatch, tmp_path):
    git("init", "etc")
    Path("etc/.git/info/exclude").write_text("authkey\n")
    monkeypatch.setenv("GIT_DIR", str(tmp_path / ".git"))
    assert is_in_git(KEY) is False


def test_the_settings_of_a_repository_run_no_program(tmp_path, monkeypatch):
    monkeypatch.delenv("GIT_NO_LAZY_FETCH", raising=False)
    program, trace = tmp_path / "program", tmp_path / "ran"
    program.write_text(f"#!/bin/sh\ntouch '{trace}'\nexit 1\n")
    program.chmod(0o755)
    git("add", KEY)
    git("commit", "-m", "add the key")
    Path(KEY).write_text("another key")
    git("add", KEY)
    tree = git("rev-parse", "HEAD^{tree}")
    Path(".gitattributes").write_text("* filter=own diff=own\n")
    Path(".git/hooks/post-index-change").symlink_to(program)
    git("config", "remote.origin.url", str(tmp_path))
    git("config", "remote.origin.promisor", "true")
    for setting in (
        "core.fsmonitor core.pager diff.external diff.own.textconv filter.own.clean"
        " filter.own.process remote.origin.uploadpack"
    ).split():
        git("config", setting, str(program))
    assert is_in_git(KEY) is None
    assert list(tracked_files(".")) == [KEY]
    assert untouched_by_commit([KEY, "program"]) == {"program"}
    # Git would now fetch the missing tree from the remote.
    Path(".git/objects", tree[:2], tree[2:]).unlink()
    assert untouched_by_commit([KEY, "program"]) == frozenset()
    assert not trace.exists()


@pytest.mark.parametrize(
    ("text", "found"),
    [
        ("primitive f stonith:fence_x params password=geheim\n", [True]),
        ("primitive f stonith:fence_x params password=/etc/x\n", [False]),
        ("primitive f stonith:fence_x params password=lrm://\n", [False]),
        ("primitive f stonith:fence_x params passwd='{{ it }}'\n", [False]),
        ("primitive f stonith:fence_x params port=geheim\n", []),
    ],
)
def test_a_password_in_a_work_tree(tmp_path: Path, text: str, found: list[bool]) -> None:
    """Git is only considered if the text mentions secrets."""
    (tmp_path / "web.crm").write_text(text)
    for ignored in ("", "web.crm\n"):
        (tmp_path / ".gitignore").write_text(ignored)
        (subject,) = subjects_at_paths([str(tmp_path)], DEFAULT_TARGETS)
        assert isinstance(subject, Subject)
        pacemaker, file = subject.facts.get(Pacemaker), subject.facts.get(SecretsFile)
        assert isinstance(pacemaker, Pacemaker)
        settings = [s.secret for r in pacemaker.primitives for s in r.own_params]
        assert (found == settings) if found else isinstance(file, Unknown)
        if found:
            assert isinstance(file, SecretsFile)
            assert file.in_git is not bool(ignored)
