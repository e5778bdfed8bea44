"""The plan for a node with only a few known facts."""

from __future__ import annotations

import json
from typing import Any

from hadoctor.collect.inputs.snapshot import (
    ADDRESSES,
    CIB,
    CONF,
    DEFAULTS_FILE,
    HOSTS,
    SBD,
    NodeSnapshot,
    NodeText,
)
from hadoctor.collect.probe.world import World
from hadoctor.repair.plan.healthy_peers import HealthyPeers
from hadoctor.repair.plan.node_plan import Plan, plan_node
from hadoctor.repair.work.step import Argv, Repair, Run
from hadoctor.report.repairs import plan_object
from hadoctor.target import Targets
from tests.diagnosis.recorded import alone
from tests.repair.hostile import check_plan

ORIGINS = {
    CONF: "/etc/corosync/corosync.conf",
    DEFAULTS_FILE: "/etc/default/corosync",
    CIB: "cibadmin --query",
    HOSTS: "/etc/hosts",
    ADDRESSES: "ip -j addr",
    SBD: "/etc/default/sbd",
}


def planned(
    world: World,
    *facts: Any,
    conf: str = "",
    defaults: bytes = b"",
    cib: bytes = b"",
    hosts: bytes = b"",
    addresses: str = "",
    sbd: bytes = b"",
    peers: HealthyPeers | None = None,
) -> Plan:
    """Uses all rules that need one of the facts; one fact of each kind."""
    texts = {
        CONF: conf.encode(),
        DEFAULTS_FILE: defaults,
        CIB: cib,
        HOSTS: hosts,
        ADDRESSES: addresses.encode(),
        SBD: sbd,
    }
    given = {name: NodeText(ORIGINS[name], data) for name, data in texts.items() if data}
    node = NodeSnapshot("node", 0.0, given, {type(fact): fact for fact in facts})
    looked = alone(node)
    assert looked.report.broken == ()
    known = looked.facts.with_({HealthyPeers: peers}) if peers else looked.facts
    plans = plan_node(looked.report, known, world, Targets(), lambda _: True)
    assert plans.broken == ()
    assert json.loads(json.dumps(plan_object(plans))) == plan_object(plans)
    if peers is None:  # Peers add repairs, but no procedures.
        check_plan(plans, looked.report, known, world, Targets())
    return plans


def only(found: Plan) -> Repair:
    (one,) = found.repairs
    return one


def commands(repair: Repair) -> list[Argv]:
    return [step.do for step in repair.steps if isinstance(step, Run)]
