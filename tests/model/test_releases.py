"""Differences between releases that no rule page shows."""

import pytest

import hadoctor
from hadoctor.facts.node.action_failures import summarize_failure
from hadoctor.facts.node.cluster import Failure
from hadoctor.model.crm.load import load
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.options import Place, option
from hadoctor.source import Source
from hadoctor.syntax.xml_output import render
from hadoctor.target import DEFAULT_TARGETS


def codes(text, **targets):
    return {one.code for one in hadoctor.check(text=text, **targets).findings}


@pytest.mark.parametrize(
    ("text", "before", "since", "stored"),
    [
        ("primitive a Dummy op start timeout=9", "4.4.1", "4.4.2", 'interval="0s"'),
        ("primitive a fence_sbd", "4.6.0", "4.6.1", 'class="stonith"'),
        ("crm configure primitive a Dummy op start timeout=9", "4.6.0", "4.6.1", 'timeout="9s"'),
        ("bundle b podman image=i", "4.6.0", "4.6.1", '<podman image="i"/>'),
        ("primitive a Dummy op monitor interval=9 role=Master", "4.6", "5.0", 'role="Promoted"'),
    ],
)
def test_what_the_shell_stores(text, before, since, stored):
    source = Source("a.crm", f"{text}\n".encode())
    old, new = (load(source, DEFAULT_TARGETS.with_("crmsh", one)) for one in (before, since))
    assert stored not in render(old.configuration)
    assert stored in render(new.configuration)


@pytest.mark.parametrize(
    ("text", "before", "since"),
    [
        (b"primitive a Dummy op promote timeout=9\n", "4.6.1", "4.6.2"),
        (b"primitive r ocf:pacemaker:remote\ngroup g r\n", "5.0", "5.1"),
    ],
)
def test_what_the_shell_rejects(text, before, since):
    assert load(Source("a.crm", text), DEFAULT_TARGETS.with_("crmsh", before)).accepted
    assert not load(Source("a.crm", text), DEFAULT_TARGETS.with_("crmsh", since)).accepted


def test_ciphers_that_libknet_lists():
    text = "totem {\nversion: 2\ncrypto_cipher: %s\ncrypto_hash: sha256\n}\n"
    assert "COR018" in codes(text % "aes-256-cbc", target="3.1.10")
    assert codes(text % "aes-256-cbc", target="next") == codes(text % "aes256", target="next")


@pytest.mark.parametrize(("release", "new"), [("2.1.7", False), ("2.1.8", True)])
def test_what_came_with_2_1_8(release, new):
    target = DEFAULT_TARGETS.with_("pacemaker", release).pacemaker
    assert values.timeout("0", target) == (20_000 if new else 0)
    assert option(Place.CLONE, "master-max", target).warns_of_old_names == new


def test_the_newest_schema_came_with_2_1_8():
    text = '<cib validate-with="pacemaker-2.0"><configuration/></cib>'
    for release, schema in (("2.1.7", "3.9"), ("2.1.8", "3.10")):
        report = hadoctor.check(text=text, pacemaker=release, settings={"select": ["PCM008"]})
        assert f"has 'pacemaker-{schema}'" in report.findings[0].finding.message


@pytest.mark.parametrize(
    ("status", "result"), [("complete", "not installed"), ("Done", "Not installed")]
)
def test_a_failure_reads_the_same_in_pacemaker_2_and_3(status, result):
    assert (
        summarize_failure(Failure("web", "start", "n1", 5, result, "", status))
        == "start on n1: not installed"
    )
