"""Which repairs act only at a later boot, monitor or failover, and who may accept that."""

import pytest

from hadoctor.facts.node.firewall import FirewallUnit, FirewallUnits
from hadoctor.facts.node.resource_units import UnitFiles
from hadoctor.facts.node.sbd import SbdDisk, SbdDisks, SbdSlot
from hadoctor.model.firewall.firewalld_zones import Zone
from hadoctor.repair.gate.jobs import repair_plan
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.permit.accepted_work import covers
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.plan.cib_prediction import CibPrediction
from hadoctor.repair.plan.planners import cib
from hadoctor.repair.work.actions import Execute, flatten
from hadoctor.repair.work.step import Disruption
from hadoctor.report.job_change import change_of
from hadoctor.report.repairs import repair_object

from . import planning
from .fake_cluster import Cluster
from .planned import only, planned
from .tables import table
from .test_firewall import CONF, NOTHING
from .test_rollouts import sbd_procedure

RULE = 'rule priority="-1" family="ipv4" source address="10.0.0.2" port port="5405" protocol="udp"'


def job_of(plans, *procedures):
    (job,) = repair_plan((), procedures, plans, {}, Cluster().gate, lambda _: Prediction()).jobs
    return job


def test_a_firewall_at_boot_needs_more_than_yes():
    units = FirewallUnits((FirewallUnit("nftables", True, False),))
    job = job_of({"n1": planned(NOTHING, units)})
    script = Consent(yes=True, allowed=Disruption.FAILOVER)
    assert "needs --select FW010; this needs your judgement" in script.refusal(job)
    assert script._replace(select=("FW010",)).refusal(job) == ""
    assert change_of(job, 1, with_node=False).risks[0].startswith("at the next boot")
    assert covers(job, job)
    assert not covers(job._replace(prediction=job.prediction._replace(risks=())), job)
    assert not repair_object(job.work)["automatic"]
    assert "clients or SSH" in repair_object(job.work)["risk"]


@table("entry, asks, needs_person", {
    "corosync's port": ({"ports": ("5405/udp",)}, False, False),
    "both of its ports": ({"ports": ("5404-5405/udp",)}, False, False),
    "a rule for a peer": ({"rich": (f"{RULE} accept",)}, False, False),
    "a rule against a peer": ({"rich": (f"{RULE} drop",)}, True, False),
    "a rate limit": ({"rich": (f'{RULE} accept limit value="1/m"',)}, True, False),
    "one port more": ({"ports": ("5404-5406/udp",)}, True, False),
    "another protocol": ({"ports": ("5405/tcp",)}, True, False),
    "firewalld's service": ({"services": ("high-availability",)}, True, False),
    "the high ports": ({"ports": ("1024-65535/tcp",)}, True, True),
    "all ports": ({"ports": ("1-65535/udp",)}, True, True),
})  # fmt: skip
def test_what_becomes_permanent_in_firewalld(entry, asks, needs_person):
    units = FirewallUnits(runtime=(Zone("dmz", **entry),), permanent=(Zone("dmz"),))
    job = job_of({"n1": planned(NOTHING, units, conf=CONF)})
    assert (bool(job.intent), job.is_proposed) == (asks, needs_person)


@table("agent, asks", {
    "the resource names it": ('class="systemd"', False),
    "an agent may run another instance": ('class="ocf" provider="heartbeat"', True),
})  # fmt: skip
def test_the_unit_of_a_managed_service(agent, asks):
    text = (
        '<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes/><resources>'
        f'<primitive id="web" {agent} type="nginx"/></resources><constraints/></configuration></cib>'
    )
    repair = only(planned(NOTHING, UnitFiles({"nginx.service": "enabled"}), cib=text.encode()))
    assert ("a different instance" in repair.later_effect) is asks


@table("old, new", {
    "a disabled monitor": ('<op id="svc-mon"', '<op id="svc-mon" enabled="false"'),
    "a misspelt option":
        ("</cluster_property_set>",
         '<nvpair id="x" name="batch-limt" value="9"/></cluster_property_set>'),
})  # fmt: skip
def test_an_edit_of_the_live_cib_that_moves_nothing(monkeypatch, old, new):
    monkeypatch.setattr(planning, "settled", str)
    monkeypatch.setattr(planning, "check_plan", lambda *_: None)  # It would start bash.
    monkeypatch.setattr(
        cib, "predict_cib", lambda *_: CibPrediction((), Disruption.NONE, frozenset())
    )
    plan = planning.planned(cib=lambda text: text.replace(old, new, 1))
    repairs = (*plan.repairs, *(item.repair for item in plan.procedures if item.repair))
    effects = {repair.title: repair.later_effect for repair in repairs}
    # The recorded cluster has a stopped resource. The question about that names its author instead.
    assert effects.pop("remove target-role (off)") == ""
    (effect,) = effects.values()
    assert "a later monitor or failover" in effect


@pytest.mark.real
@pytest.mark.parametrize(("allocate", "loop", "kept"), [(2, 1, ""), (4, 3, "-2 4 -3 3 ")])
def test_a_new_sbd_header_keeps_the_other_timeouts(allocate, loop, kept):
    disk = SbdDisk("/dev/sdb", "", "1234", 15, allocate, loop, 20, (SbdSlot("alpha", "clear"),))
    job = job_of({}, sbd_procedure("FEN029", b"SBD_DEVICE=/dev/sdb\n", SbdDisks((disk,))))
    (write,) = (action for action in flatten(job.work.actions) if isinstance(action, Execute))
    assert " ".join(write.do) == f"sbd -d /dev/sdb -1 15 -4 30 {kept}create"
    assert " ".join(write.undo) == f"sbd -d /dev/sdb -1 15 -4 20 {kept}create"
    assert "new UUID" in job.intent
