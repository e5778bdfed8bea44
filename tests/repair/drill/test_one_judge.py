"""For a node on standby, `plan --stop`, `diagnose --wait` and `drill --keep-standby` agree on whether the
services work. All rules run, and the scheduler is the real one."""

from __future__ import annotations

import json
from functools import cache
from itertools import combinations
from pathlib import Path

import pytest

from hadoctor.cli import plan_stop
from hadoctor.cli.options import DEFAULT_OPTIONS
from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.inputs.snapshot import ADDRESSES
from hadoctor.diagnosis.stop import StopAnswer
from hadoctor.diagnosis.wait_conditions import unmet_conditions
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.repair.drill.drill_permission import objections_to, preview_standby, read_examination
from hadoctor.repair.observe.status import PacemakerStatus
from hadoctor.repair.work.actions import CONF
from hadoctor.scheduler.objection import StopKind
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler
from tests.diagnosis.recorded import alone
from tests.repair.fake_cluster import Cluster, conf
from tests.repair.local_rollout.test_plan import tutorial
from tests.scheduler.plan.votes import running
from tests.scheduler.verdict.available import require

pytestmark = pytest.mark.real
SAVED = Path(__file__).parents[3] / "fixtures/planned-stop-standby/wrong-address.json"
ANSWER = RequestResult("shop-app", Outcome.ANSWERED, "", "n1", "10.40.7.130", is_site_request=True)
CLOSED = "*filter\n:INPUT DROP [0:0]\n-A INPUT -p udp -m udp --dport 5405 -j ACCEPT\nCOMMIT\n"
FAULTS = ("loopback", "closed port", "dead unit", "stopped", "refused", "not tried")


@cache
def at_rest(cib):
    with Scheduler(60.0) as scheduler:
        return settle(scheduler, cib).cib


@cache
def diagnosed(faults):
    text = SAVED.read_text()
    saved = json.loads(text if "loopback" in faults else text.replace("127.0.0.1", "0.0.0.0"))
    facts = saved["facts"]
    saved["texts"]["corosync.conf"] = {"origin": CONF, "text": conf().decode()}
    saved["texts"][ADDRESSES] = {
        "origin": "ip -j addr",
        "text": Cluster().nodes["n1"].run("ip", "-j").out.replace("10.0.0.1", ANSWER.address),
    }
    if "closed port" in faults:
        facts["Firewall"] = {"iptables": CLOSED}
    if "dead unit" in faults:
        facts["RunningServices"]["services"][0] |= {"unit": "shop.service", "unit_state": "failed"}
    if "stopped" in faults:
        facts["ClusterState"]["resources"][-1] |= {"role": "Stopped", "nodes": []}
    outcome = Outcome.NOT_TRIED if "not tried" in faults else Outcome.ANSWERED
    result = ANSWER._replace(outcome=Outcome.REFUSED if "refused" in faults else outcome)
    node = load_facts(json.dumps(saved).encode())
    more = {Requests: Requests((result,)), QuorumState: running([1, 1, 1], 3, 2)}
    more |= {Names: Names(()), Identity: tutorial().facts[Identity]._replace(hostname="n1")}
    return alone(node._replace(facts=node.facts | more)), saved["texts"]["cib.xml"]["text"].encode()


@pytest.mark.parametrize(
    "faults", [faults for count in range(3) for faults in combinations(FAULTS, count)], ids=str
)
def test_all_three_agree(monkeypatch, faults):
    require()
    diagnosis, cib = diagnosed(faults)
    facts = diagnosis.snapshots.members[0].facts
    monkeypatch.setattr(plan_stop, "_diagnose", lambda *_: diagnosis)
    plan = plan_stop.answer_stop(["n2"], DEFAULT_OPTIONS, (), (), ())
    status = PacemakerStatus(facts.get(ClusterState), "S_IDLE")
    examination = read_examination(
        diagnosis, status, at_rest(cib), (), lambda _: facts.get(Requests)
    )
    answer = preview_standby(examination.cluster, "n2", StopKind.DRAIN).answer
    drill = objections_to(answer, examination, StopKind.DRAIN, allow_down=False)
    # These facts do not show corosync, for which --wait would wait too.
    missing = {*unmet_conditions(diagnosis, 0)} - {*unmet_conditions(diagnosed(())[0], 0)}
    assert not drill.refusals
    works = not faults
    assert (plan.answer is StopAnswer.YES, not any(drill), not missing) == (works,) * 3, (
        plan,
        drill,
    )


def test_saved_facts_get_the_same_answer():
    require()
    plan = plan_stop.answer_stop(["n2"], DEFAULT_OPTIONS, [str(SAVED)], None, ())
    assert (plan.answer, "RUN431" in plan.objections[0].text) == (StopAnswer.UNSAFE, True)
