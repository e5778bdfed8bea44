"""The commands in the manual work, and print what it shows."""

from __future__ import annotations

import re
import sys
import tempfile
import webbrowser
from pathlib import Path

import pytest

from tests.scheduler.verdict import available

from .elsewhere import CANNOT_RUN, TESTED
from .examples import filled
from .failures import failures
from .pages import PAGES, ROOT, Command, blocks, shows, tokens
from .session import Session
from .sorting import for_the_lab, runnable
from .words import calls, needs_cluster, parsed


@pytest.fixture(autouse=True)
def _reader(tmp_path, monkeypatch):
    """Somebody with hadoctor and an empty home folder, whose browser does nothing."""
    for name in ("HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"):
        monkeypatch.setenv(name, str(tmp_path))
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=":")
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    monkeypatch.setattr(webbrowser, "open", lambda _: True)


@pytest.mark.real
@pytest.mark.parametrize("page", PAGES)
def test_commands_work(page, tmp_path):
    available.require()
    shared = Session(tmp_path)
    with failures() as noting:
        for block in runnable(page):
            if not for_the_lab(block):
                session = shared.copy() if block.kind == "inline" else shared
                for command in block.commands:
                    with noting(block, command):
                        session.type(command)


@pytest.mark.parametrize("page", PAGES)
def test_the_parser_knows_each_command_and_option(page):
    with failures() as noting:
        for block in blocks(page):
            for command in block.commands:
                with noting(block, command):
                    for arguments in calls(filled(command.text)):
                        parsed(arguments)


@pytest.mark.parametrize("page", PAGES)
def test_only_blocks_that_need_a_cluster_say_so(page):
    for block in runnable(page):
        if block.marked and all(any(calls(one.text)) for one in block.commands):
            assert any(needs_cluster(one.text) for one in block.commands), str(block)


@pytest.mark.parametrize("page", PAGES)
def test_all_output_comes_from_a_command(page):
    """A plain block that begins with a comment is a part of a file, not output."""
    plain = (one for one in tokens(page) if one.type == "fence" and one.info in ("", "text"))
    output = {one.map[0] + 1 for one in plain if not one.content.startswith("# ")}
    assert output - {block.line for block in blocks(page)} == set()


def test_the_exceptions_are_needed_and_their_tests_exist():
    written = [one.text for page in PAGES for block in blocks(page) for one in block.commands]
    for start in (*TESTED, *CANNOT_RUN):
        assert any(re.match(start, line) for line in written), start
    for test in TESTED.values():
        file, name = test.split("::")
        assert f"def {name}(" in (ROOT / "tests" / file).read_text()


@pytest.mark.parametrize(
    ("line", "shown", "complaint"),
    [
        ("hadoctor check missing.conf", "", "exit code 3"),
        ("hadoctor check corosync.conf --format wrong | head", "", "exit code 2"),
        ("hadoctor check corosync.conf", "no problems …", "it prints"),
        ("hadoctor diagnose --fix", "", "outside the lab"),
        ("hadoctor check corosync.conf > /var/report", "", "outside the lab"),
        ("date", "", "mark the block"),
    ],
)
def test_a_wrong_command_fails(line, shown, complaint, tmp_path):
    with pytest.raises(AssertionError, match=complaint):
        Session(tmp_path).type(Command(line, shown=shown))


def test_only_what_is_marked_may_be_left_out():
    assert shows("one\n  two\n…\nfive\n", "one two\nthree\nfour\nfive\n")
    assert not shows("one\nthree\n", "one\ntwo\nthree\n")
    assert not shows("one\n", "one\ntwo\n")
