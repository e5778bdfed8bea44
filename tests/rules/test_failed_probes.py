"""A probe that has failed with any code is reported, and gives a script nothing more to change."""

import pytest

from hadoctor.collect.inputs.pacemaker import pacemaker_subject
from hadoctor.collect.probe.crm_mon_xml import read_cluster
from hadoctor.collect.probe.xml_output import parse_xml_output
from hadoctor.finding import Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.plan.context import Context
from hadoctor.repair.plan.planners import failures
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

from .test_runtime import found

STATUS = """<pacemaker-result>
<summary><current_dc present="true" name="a" with_quorum="true"/></summary>
<nodes><node name="a" online="true"/><node name="b" online="true"/></nodes>
<resources>
  <resource id="web" resource_agent="ocf:x:y" role="Started"><node name="{runs_on}"/></resource>
</resources>
<node_history><node name="b"><resource_history id="web">
  <operation_history call="53" task="probe" rc="{code}"/>
</resource_history></node></node_history>
<failures>{failure}</failures>
</pacemaker-result>"""
FAILURE = '<failure op_key="web_monitor_0" node="b" exitcode="{}" interval="0" task="monitor"/>'


def status(code, runs_on="a"):
    """Pacemaker 2.1.5 lists a probe among the failures unless it has returned 2 or 5."""
    failure = "" if code in (2, 5, 7) else FAILURE.format(code)
    text = STATUS.format(code=code, failure=failure, runs_on=runs_on)
    return read_cluster(parse_xml_output("crm_mon", text))


def warnings(state, constraint=""):
    source = Source("a.crm", f"node 1: a\nnode 2: b\nprimitive web ocf:x:y\n{constraint}".encode())
    pacemaker = pacemaker_subject(source, "crm", DEFAULT_TARGETS).facts.get(Pacemaker)
    return [entry for entry in found(state, pacemaker) if entry.severity > Severity.INFO]


@pytest.mark.parametrize("code", [1, 2, 3, 4, 5])
def test_any_error_is_a_warning_but_only_two_mean_stopped(code):
    state = status(code)
    (warning,) = warnings(state)
    assert warning.code == "RUN049"
    assert warning.finding.message.startswith("resource 'web' cannot run on b: its probe failed")
    assert bool(state.failed_probes) is (code in (2, 5))
    assert bool(state.failures) is (code not in (2, 5))


HARMLESS = {
    "the probe has found it stopped": (status(7), ""),
    "it runs there now": (status(1, runs_on="b"), ""),
    "it is kept off that node": (status(1), "location never web -inf: b\n"),
}


@pytest.mark.parametrize(("state", "constraint"), HARMLESS.values(), ids=HARMLESS)
def test_a_probe_that_prevents_no_failover_is_no_warning(state, constraint):
    assert warnings(state, constraint) == []


@pytest.mark.parametrize("code", [1, 3, 4])
def test_the_warning_plans_no_cleanup(monkeypatch, code):
    monkeypatch.setattr(failures, "live_cib", lambda _: b"<cib/>")
    monkeypatch.setattr(failures, "why_busy", lambda *_: "")
    state = status(code)
    shown = tuple(warnings(state))
    assert shown
    context = Context(shown, shown, None, DEFAULT_TARGETS)
    assert list(failures.clear_failures.make(context, state, None)) == []
