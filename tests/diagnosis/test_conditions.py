"""Rules, conditions and the graph fit together, and a warning is only blamed if it is guilty."""

import re
from pathlib import Path

import pytest

import hadoctor.diagnosis
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import UNOBSERVABLE
from hadoctor.engine.registry import rule_files, rule_of
from hadoctor.finding import Severity
from hadoctor.thing import daemon, links, node, port, resources
from tests.diagnosis.test_cause import found, tree


def test_the_diagnosis_names_no_rule():
    """The module that prepares bundles knows which rules those cannot answer."""
    modules = Path(hadoctor.diagnosis.__file__).parent.rglob("*.py")
    sources = (path for path in modules if path.stem != "bundle_facts")
    assert [
        code for one in sources for code in re.findall(r"[A-Z]{2,}\d{3}", one.read_text())
    ] == []


def test_a_rule_shows_each_condition_that_can_be_seen():
    shown = Condition.NONE
    for file in rule_files():
        shown |= rule_of(file.code).shows | rule_of(file.code).finds
    assert ~shown == UNOBSERVABLE & ~Condition.CUT_OFF


def test_no_rule_names_another_by_its_code():
    named = [
        (one.code, selector)
        for one in (rule_of(file.code) for file in rule_files())
        for selector in (one.explains, one.covers, one.clues)
        if not isinstance(selector, Condition) and set(selector) - {one.code}
    ]
    assert named == []


MISSING, NO_QUORUM = found("RUN029", node("b"), *links(0)), found("RUN002", *links(0))
STOPPED = found("RUN048", *resources("web"))


def test_a_missing_two_node_is_why_the_survivor_stops():
    assert tree(STOPPED, NO_QUORUM, MISSING, found("QUO001")) == [
        ("QUO001", ["RUN002", "RUN048"]),
        ("RUN029", []),
    ]


def test_what_may_cut_the_node_off_comes_before_the_unexplained_symptom():
    assert tree(MISSING, found("SYS010"), found("NET103", *links(0))) == [
        ("NET103", []),
        ("RUN029", []),
        ("SYS010", []),
    ]
    assert tree(MISSING, found("NET103", *links(1)))[0] == ("RUN029", [])


def test_another_symptom_of_the_same_outage_does_not():
    assert tree(MISSING, NO_QUORUM, found("RUN030"))[0] == ("RUN029", [])


def test_a_missing_two_node_does_not_hide_why_the_node_is_lost():
    blocked = found("FW001", port("udp", 5405), *links(0))
    assert tree(found("QUO001"), NO_QUORUM, MISSING, blocked) == [
        ("FW001", ["RUN029"]),
        ("QUO001", ["RUN002"]),
    ]


@pytest.mark.parametrize("code", ["QUO001", "RUN030"])
def test_missing_votes_explain_nothing_while_there_is_quorum(code):
    assert tree(found(code), STOPPED) == [("RUN048", []), (code, [])]


@pytest.mark.parametrize("code", ["SYS010", "SYS013", "NET103", "RUN057", "RUN071", "QUO017"])
def test_a_warning_that_is_often_harmless_explains_no_error(code):
    errors = MISSING, NO_QUORUM, STOPPED, found("RUN017", daemon("corosync"))
    assert [one.code for one in errors if (code, [one.code]) in tree(found(code), one)] == []


def test_an_error_that_its_rule_has_lowered_explains_no_error():
    blocked = found("FW001", severity=Severity.WARNING)
    harmless = blocked._replace(finding=blocked.finding._replace(severity=Severity.WARNING))
    assert tree(harmless, MISSING) == [("RUN029", []), ("FW001", [])]
    # The user's setting changes how much it counts, not what it does.
    assert tree(blocked, MISSING) == [("FW001", ["RUN029"])]


def test_an_info_finding_explains_nothing():
    assert tree(found("QUO001", severity=Severity.INFO), NO_QUORUM) == [("RUN002", [])]


def test_a_start_problem_explains_nothing_while_the_daemon_runs():
    assert ("SEC005", []) in tree(found("SEC005"), MISSING, STOPPED)


def test_a_log_line_explains_nothing_that_is_wrong_now():
    assert len(tree(found("RUN038", severity=Severity.ERROR), STOPPED)) == 2


def test_the_example_from_the_package_keeps_a_node_out():
    assert tree(MISSING, found("COR032")) == [("COR032", ["RUN029"])]
