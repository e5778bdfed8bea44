"""What is left out of a simulation does not change its result."""

from __future__ import annotations

import pytest

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.verdict import survive
from hadoctor.scheduler.without_monitors import without_monitors
from hadoctor.syntax.xml_output import render
from hadoctor.target import DEFAULT_TARGETS
from tests.scheduler.verdict import available
from tests.scheduler.verdict.clusters import DATABASE, FENCED, GROUP, THREE, judged


def _read(text: str, name: str = "a.crm") -> Pacemaker:
    subject = from_bytes(name, text.encode(), DEFAULT_TARGETS)
    assert isinstance(subject, Subject)
    pacemaker = subject.facts.get(Pacemaker)
    assert isinstance(pacemaker, Pacemaker)
    return pacemaker


def test_recurring_operations_go_and_what_was_read_stays() -> None:
    pacemaker = _read(THREE + "primitive a Dummy op monitor interval=10s op start timeout=7s\n")
    before = render(pacemaker.configuration)
    after = render(without_monitors(pacemaker.configuration, pacemaker.target))
    assert 'name="monitor"' not in after
    assert 'timeout="7s"' in after
    assert 'name="enable-startup-probes" value="false"' in after
    assert render(pacemaker.configuration) == before


def test_what_something_refers_to_stays() -> None:
    text = """<configuration><crm_config/><nodes/><resources>
      <primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><operations>
      <op id="a-m" name="monitor" interval="10s"><instance_attributes id="attrs">
      <nvpair id="p" name="x" value="y"/></instance_attributes></op></operations></primitive>
      <primitive id="b" class="ocf" provider="heartbeat" type="Dummy"><operations>
      <op id="b-m" name="monitor" interval="10s"><instance_attributes id-ref="attrs"/></op>
      </operations></primitive></resources><constraints/></configuration>"""
    pacemaker = _read(text, "cib.xml")
    after = render(without_monitors(pacemaker.configuration, pacemaker.target))
    assert 'id="a-m"' in after
    assert 'id="b-m"' not in after


@pytest.mark.real
def test_the_verdict_is_the_same_without_it(monkeypatch: pytest.MonkeyPatch) -> None:
    available.require()
    text = THREE + GROUP + DATABASE + FENCED + "location here site 50: bob\n"
    quick = judged(text)
    monkeypatch.setattr(survive, "without_monitors", lambda configuration, target: configuration)
    assert judged(text) == quick
