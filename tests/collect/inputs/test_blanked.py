"""Values that were blanked before a text was published are unknown, and an error in a file that is used."""

import json
from pathlib import Path

import pytest

import hadoctor
from hadoctor.cli import main
from hadoctor.collect.inputs.configuration import read_pasted
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.finding import Severity
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

CONF = (Path(__file__).parents[3] / "fixtures/blanked/addresses.txt").read_text()
BLANKS = (
    "x.x.x.x xxx.xxx.xxx.xxx 10.0.x.x 10.0.0.1XX *.*.*.* *** xxx <redacted> [REDACTED] fd00:xxxx::1"
).split()
TWO_ADDRESSES = {
    "corosync.conf": CONF.replace("x.x.x.x", "VALUE"),
    "crm": "".join(f"primitive {name} IPaddr2 params ip=VALUE\n" for name in "ab"),
    "pcs": "".join(f"pcs resource create {name} IPaddr2 ip=VALUE\n" for name in "ab"),
}


def serious(report):
    assert not report.broken
    assert not report.unreadable
    return {one.code for one in report.findings if one.severity > Severity.INFO}


def pasted(kind, value):
    text = TWO_ADDRESSES[kind].replace("VALUE", value)
    subject = read_pasted(Source("paste", text.encode()), kind, DEFAULT_TARGETS)
    return run([subject], select_rules(), DEFAULT_TARGETS)


@pytest.mark.parametrize("kind", TWO_ADDRESSES)
def test_blanked_addresses_are_not_the_same(kind):
    same = serious(pasted(kind, "10.0.0.1"))
    for value in BLANKS:
        report = pasted(kind, value)
        assert serious(report) < same, value
        assert any(value in skipped.why for skipped in report.skipped)


def test_the_output_of_pcs_config():
    text = b"Resources:\n Resource: a (class=ocf type=IPaddr2)\n  Attributes: ip=x.x.x.x\n"
    report = run(
        [read_pasted(Source("paste", text), "pcs-config", DEFAULT_TARGETS)],
        select_rules(),
        DEFAULT_TARGETS,
    )
    assert any("x.x.x.x" in skipped.why for skipped in report.skipped)


def test_diagnose_checks_the_rest(tmp_path, capsys):
    (path := tmp_path / "paste.txt").write_text(CONF.replace("nodeid: 2", "nodeid: 1"))
    with pytest.raises(SystemExit):
        main(["diagnose", str(path), "--format", "json"])
    messages = [one["message"] for one in json.loads(capsys.readouterr().out)["findings"]]
    assert not [message for message in messages if "x.x.x.x" in message]
    assert [message for message in messages if "nodeid" in message or "node ID" in message]


@pytest.mark.parametrize("value", BLANKS)
@pytest.mark.parametrize(("kind", "code"), [("corosync.conf", "COR270"), ("crm", "PCM275")])
def test_a_file_that_is_used_needs_the_real_value(kind, code, value):
    report = hadoctor.check(text=TWO_ADDRESSES[kind].replace("VALUE", value), name=f"a.{kind}")
    assert [one.code for one in report.findings if one.severity is Severity.ERROR] == [code]


@pytest.mark.parametrize(
    "pair", ["passwd=******", "fake=xxx", "state=/run/1.x.x.x", 'fake="a *** b"']
)
def test_other_values_in_a_file_are_literal(pair):
    report = hadoctor.check(text=f"primitive a ocf:pacemaker:Dummy params {pair}\n", name="a.crm")
    assert "PCM275" not in {one.code for one in (*report.findings, *report.skipped) if one.code}


def test_a_template_may_begin_with_a_condition():
    text = "{% if a %}\nprimitive a Dummy meta target-role=Stoped\n{% endif %}\n"
    assert serious(hadoctor.check(text=text, name="a.crm.j2"))
