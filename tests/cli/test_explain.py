"""`hadoctor explain`: options of Corosync and Pacemaker, and agents."""

from __future__ import annotations

import pytest

from hadoctor.report.explain import explain_text, suggest_word
from hadoctor.report.explain.agents import agent_words
from hadoctor.report.explain.corosync import corosync_words
from hadoctor.report.explain.pacemaker import pacemaker_words


@pytest.mark.parametrize(
    ("word", "shown"),
    [
        ("totem.token", "totem.token\n"),
        ("totem", "subsections: totem.interface"),
        ("totem", "\n  token "),
        ("device", "section quorum.device\n"),
        ("nodelist.node.0", "\n  ringX_addr "),
        ("property", "\n  no-quorum-policy "),
        ("migration-threshold", "default: INFINITY"),
        ("meta.target-role", "meta.target-role\n"),
        ("op.timeout", "default: 20s"),
        ("stonith-enabled", "renamed to fencing-enabled in pacemaker 3.0.2, but the old name"),
        ("fencing-enabled", "available in: pacemaker 3.0.2 and later"),
        ("fencing-enabled", "old name (still accepted, with a warning): stonith-enabled"),
        ("default-resource-stickiness", "resource-stickiness in rsc_defaults"),
        ("master-max", "clone.promoted-max"),
        ("ocf:heartbeat:IPaddr2", "ip                        string, required, unique"),
        ("ocf:IPaddr2", "ocf:heartbeat:IPaddr2\n"),
        ("IPaddr2", "ocf:heartbeat:IPaddr2\n"),
        ("Stateful", "ocf:pacemaker:Stateful\n"),
        ("fence_ipmilan", "deprecated parameters:"),
    ],
)
def test_pages(word: str, shown: str) -> None:
    assert shown in explain_text(word)


def test_a_word_of_both_has_both_pages() -> None:
    shown = explain_text("interval")
    assert "quorum.device.heuristics.interval" in shown
    assert "op.interval" in shown


@pytest.mark.parametrize(
    ("word", "meant"),
    [
        ("tokn", "token"),
        ("migration-treshold", "migration-threshold"),
        ("meta.targt-role", "meta.target-role"),
        ("fence_ipmi", "fence_ipmilan"),
        ("ipadr2", "IPaddr2"),
        ("xyzzyxyzzy", None),
    ],
)
def test_near(word: str, meant: str | None) -> None:
    assert not explain_text(word)
    assert suggest_word(word) == meant


def test_every_word_has_a_page() -> None:
    for word in {*corosync_words(), *pacemaker_words()} | set(agent_words()):
        assert explain_text(word).endswith("\n"), word


@pytest.mark.parametrize(
    ("word", "needs"),
    [
        ("nodelist.node.ring0_addr", "a stop of corosync on all nodes, or a rolling restart"),
        ("nodelist.node.nodeid", "a stop of corosync on all nodes; a reload only adds"),
        ("totem.transport", "a stop of corosync on all nodes\n"),
        ("quorum.device.net.host", "corosync-cfgtool -R, then a restart of corosync-qdevice"),
        ("totem.link_mode", "a restart of corosync\n"),
        ("totem.token", "corosync-cfgtool -R, no restart"),
    ],
)
def test_what_a_change_needs(word: str, needs: str) -> None:
    assert f"a change requires: {needs}" in (explain_text(word) or "")


def test_a_renamed_option_is_not_called_unknown() -> None:
    page_of_old_name = (explain_text("stonith-enabled") or "").partition("\nfencing-enabled\n")[0]
    assert "allowed values" in page_of_old_name
    assert "unknown and ignored" not in page_of_old_name
