"""A command that pcs rejects for its text is an error, and one that it accepts is none."""

import pytest

import hadoctor
from hadoctor.model.pcs.catalogue import _command_tree, _usages
from hadoctor.model.pcs.commands import HANDLERS

RESOURCES = [f"resource create {name} ocf:pacemaker:Dummy --no-default-ops" for name in "ab"]
REJECTED = [
    "resource create c Dummy",
    "resource create c ocf:pacemaker:Dummy fake 1",
    "resource create c ocf:pacemaker:Dummy op meta is-managed=false",
    "resource create c ocf:pacemaker:Dummy op monitor timeout=10 timeout=20",
    "resource create c ocf:pacemaker:Dummy --after a",
    "resource create c ocf:pacemaker:Dummy --gruop g",
    "resource update a op interval=5s",
    "resource group add g a a",
    "resource enable a --force",
    "property stonith-enabled=false",
    "constraint colocation a with b",
    "constraint colocation add a with b with a",
    "constraint order start a then",
    "constraint location a rule score=5 x eq",
    "stonith level add 1 n1",
    "stonith create f stonith:fence_xvm",
    "alert create id=x",
    "resource add g a b",
    "resource c ocf:pacemaker:Dummy fake=1",
    "defaults update resource-stickiness=1",
    "order start a then start b",
    "create resource c ocf:pacemaker:Dummy",
]
ACCEPTED = [
    "resource create c ocf:pacemaker:Dummy --forc",
    "resource create c ocf:pacemaker:Dummy meta priority=1 clone priority=2",
    "resource update a fake 1",
    "constraint order start a then b nonsymmetrical",
    "constraint colocation add started a with b 50 id=x",
    "constraint location regexp%a=b avoids n1=5 n2",
]


def errors(*commands, **targets):
    text = "".join(f"pcs {command}\n" for command in (*RESOURCES, *commands))
    report = hadoctor.check(text=f"#!/bin/sh\n{text}", name="setup.sh", **targets)
    assert not report.broken
    return [found.finding.message for found in report.findings if found.code == "PCM270"]


@pytest.mark.parametrize("command", REJECTED + ACCEPTED)
def test_only_rejected_commands_are_errors(command):
    assert len(errors(command, pcs="0.11")) == (command in REJECTED)


@pytest.mark.real
def test_pcs_agrees(host_pcs):
    before = host_pcs.run(RESOURCES).cib
    for command in REJECTED + ACCEPTED:
        ran = host_pcs.run([command], before)
        assert ran.accepted == (command in ACCEPTED), (command, ran.errors)


def test_a_missing_word_of_the_name_is_named_but_prose_is_left_alone():
    assert errors("resource add g a b") == ["unknown command; expected pcs resource group add ..."]
    assert errors("resource commands are", "set up the cluster") == []


@pytest.mark.parametrize(("setup", "may_be_early"), [("--name web", True), ("web", False)])
def test_the_setup_can_rule_out_early_pcs(setup, may_be_early):
    (message,) = errors(
        f"cluster setup {setup} n1 n2", "resource create c ocf:heartbeat:Dummy fake=1 stray"
    )
    assert ("early releases" in message) == may_be_early


def test_without_a_target_any_release_may_accept_it():
    assert errors("resource enable a --force") == []


@pytest.mark.parametrize(
    ("command", "was_ignored"),
    [
        ("resource create c ocf:pacemaker:Dummy params fake=1 op monitor interval=5", True),
        ("constraint order start a then start b option kind=Optional", True),
        ("constraint order a then b then c", False),
        ("resource create c ocf:pacemaker:Dummy op monitor interval 5", False),
    ],
)
def test_a_word_that_early_pcs_ignores_is_a_warning(command, was_ignored):
    def found(**targets):
        report = hadoctor.check(text=f"#!/bin/sh\npcs {command}\n", name="setup.sh", **targets)
        (item,) = (item for item in report.findings if item.code == "PCM270")
        return item.severity.word, bool(item.finding.blocks)

    assert found() == (("warning", False) if was_ignored else ("error", True))
    assert found(pcs="0.11") == ("error", True)


def test_of_a_long_form_only_the_next_words_are_shown():
    (message,) = errors("resource create c ocf:heartbeat:Dummy fake 1", pcs="0.11")
    assert message.endswith("; expected NAME=VALUE, op, meta, clone, promotable or bundle")


@pytest.mark.parametrize(
    "command",
    [
        "constraint order $FIRST",
        "constraint order a $THEN b",
        "resource create c ocf:heartbeat:Dummy $OPERATION monitor interval=5s",
        "resource create c ocf:heartbeat:Dummy {{ options }} start timeout=5s",
        "resource create c ocf:heartbeat:Dummy [options]",
        "resource create c ocf:heartbeat:Dummy ...",
    ],
)
def test_a_placeholder_may_be_the_cause(command):
    assert errors(command) == []


def test_the_rest_of_a_password_is_not_quoted():
    (message,) = errors("stonith create f fence_ipmilan password=two words")
    assert "words" not in message


def test_each_form_has_a_handler():
    _command_tree()
    assert _usages().keys() <= HANDLERS.keys()
