"""What `hadoctor rule`, `hadoctor explain` and SARIF show of a rule, and the hints after a wrong command."""

from __future__ import annotations

import sys

import pytest

from hadoctor.engine.registry import rule_of
from hadoctor.report.rule_page import readable_page
from hadoctor.report.sarif import _rule


def test_facts_are_shown_as_their_finding(cli):
    page = cli("rule RUN056").out
    assert "warning RUN056 the last fencing of 'node2' failed" in page
    assert "= fix: test its fence device" in page
    assert "FenceHistory" not in page
    assert "## Good" not in page
    assert _rule("RUN056")["help"]["markdown"] in page


def test_a_configuration_that_shows_nothing_is_left_out(cli):
    assert "```corosync" not in cli("rule RUN007").out + cli("rule RUN432").out
    assert "transport: udpu" in cli("rule FW012").out


def test_files_stay_with_their_names(cli):
    bad, _, good = cli("rule FEN033").out.partition("## Good")
    assert "`default/sbd`:\n\n```text\nSBD_WATCHDOG_DEV=/dev/null\n" in bad
    assert "\ndefault/sbd:1:18: warning FEN033" in bad
    assert "SBD_WATCHDOG_DEV=/dev/watchdog" in good


@pytest.mark.parametrize("facts", ["{", "[]", '{"Nothing": {}}', '{"FenceHistory": 1}', "{}"])
def test_a_page_is_shown_without_an_example_that_does_not_work(facts, monkeypatch):
    page = f"# X\n\nSummary.\n\n## Bad\n\n```facts\n{facts}\n```\n\n## Sources\n\nNone."
    rule = rule_of("RUN056")
    monkeypatch.setattr(sys.modules[rule.module], "__doc__", page)
    assert readable_page(rule) == "# X\n\nSummary.\n\n## Sources\n\nNone."


@pytest.mark.parametrize(
    ("command", "word", "other"),
    [
        ("explain", "FW001", "rule"),
        ("explain", "fencing-failed", "rule"),
        ("explain", "run008", "rule"),
        ("rule", "token", "explain"),
        ("rule", "IPaddr2", "explain"),
    ],
)
def test_rule_and_explain_point_to_each_other(cli, command, word, other):
    result = cli(f"{command} {word}")
    assert result.code == 2
    assert f"hadoctor {other} {word}" in result.err
    assert cli(f"{other} {word}").code == 0
    assert f"hadoctor {other}" not in cli(f"{command} nothing-like-it").err


@pytest.mark.parametrize(
    ("line", "hint"), [("status", "'hadoctor diagnose'"), ("help check", "'hadoctor --help'")]
)
def test_commands_of_other_tools_get_a_hint(cli, line, hint):
    result = cli(line)
    assert result.code == 2
    assert hint in result.err
    assert hint not in cli("chek").err


def test_check_without_a_path_says_that_it_leaves_out_the_repository(cli, write, monkeypatch):
    folder = write({"node/corosync.conf": "totem {\n    version: 2\n}\n"})
    monkeypatch.setattr("hadoctor.cli.check.DEFAULT_PATHS", (f"{folder}/node/corosync.conf",))
    hint = f"the default path is {folder}/node/corosync.conf; to check this repository"
    assert hint not in cli("check").err
    (folder / ".git").mkdir()
    monkeypatch.chdir(folder / "node")
    assert hint in cli("check").err
    assert hint not in cli("check .").err
