"""The simulated reaction to a new configuration ends where the real cluster becomes idle."""

import pytest

from hadoctor.scheduler.plan.pacemaker.reaction import simulate_reaction
from hadoctor.scheduler.plan.pacemaker.simulated_status import SimulatedStatus, parse_xml
from hadoctor.scheduler.simulate import Scheduler
from tests.repair.tables import table

from .test_drift import model

PRIMITIVE = """<primitive id="app" class="ocf" provider="pacemaker" type="Dummy">
<instance_attributes id="set"><nvpair id="pair" name="state" value="/run/a"/></instance_attributes>
</primitive>"""
PROBE = """<lrm_rsc_op id="app_{}_0" operation_key="app_monitor_0" operation="monitor" interval="0"
crm_feature_set="3.16.1" transition-key="1:1:7:x" transition-magic="0:0;1:1:7:x" on_node="n1" call-id="5"
rc-code="0" op-status="0" op-digest="00000000000000000000000000000000"/>"""
CIB = f"""<cib validate-with="pacemaker-3.0" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1"
crm_feature_set="3.16.1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="options">
<nvpair id="fencing" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/></nodes><resources>{PRIMITIVE}</resources><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<lrm id="1"><lrm_resources><lrm_resource id="app" class="ocf" provider="pacemaker" type="Dummy">
{PROBE.format("last")}{PROBE.format("last_failure")}
</lrm_resource></lrm_resources></lrm></node_state></status></cib>"""
"""A probe has found the resource running, as after a refresh. Pacemaker records that as a failure too."""


def status():
    return SimulatedStatus(parse_xml(CIB.encode()), is_made_up=False)


@table("method, entries", {"the scheduler": ("clear_failures", 1), "a cleanup": ("clean_up", 2)})
def test_only_the_scheduler_clears_a_probe_that_has_found_a_resource(method, entries):
    simulated = status()
    getattr(simulated, method)("app" if method == "clear_failures" else ["app"], "n1")
    assert simulated.cib(model(CIB, "cib")).count(b"<lrm_rsc_op") == entries


@pytest.mark.real
@table(
    "old, new, action",
    {"a new parameter": ("/run/a", "/run/b", "restart"), "a removal": (PRIMITIVE, "", "stop")},
)
def test_a_change_after_a_refresh_settles(old, new, action):
    sides = model(CIB, "cib"), model(CIB.replace(old, new), "cib")
    reaction = simulate_reaction(Scheduler(60), status(), *sides)
    assert (reaction.settled, [item.kind.value for item in reaction.actions]) == (True, [action])
