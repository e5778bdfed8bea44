"""The changes that can come before an upgrade, as jobs of `--fix-cluster`."""

import json
from functools import partial

import pytest

from hadoctor.cli.targets import parse_targets
from hadoctor.collect.inputs.snapshot import installed_targets
from hadoctor.collect.probe import node
from hadoctor.collect.remote.survey import NodeResult
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.engine.upgrade import with_upgrade
from hadoctor.repair.plan.node_plan import plan_node
from hadoctor.repair.verify.verification import why_unresolved
from hadoctor.repair.work.step import Disruption
from tests.collect.probe.frozen import Frozen
from tests.diagnosis.recorded import alone
from tests.distributions import Constructed, differences
from tests.repair.planning import CONF, FOLDER, IDLE, settled

pytestmark = pytest.mark.real

SLES_16 = parse_targets(["sles16"])
PAIR = '<nvpair id="vip-m" name="cidr_netmask" value="24"/>'


def with_agent(agent, pair=PAIR):
    answers = json.loads((FOLDER / "cluster-sound.json").read_text(encoding="utf-8"))
    run = answers["run"]
    run["crmadmin\0--status\0n1"] = 0, IDLE, ""
    for key in [key for key in run if key.startswith("cibadmin")]:
        run[key][1] = settled(run[key][1].replace('"IPaddr2"', f'"{agent}"').replace(PAIR, pair))
    return Frozen(answers)


def look(world):
    asked = node.probe_node(world).node
    looked = alone(asked, targets=installed_targets(asked))
    return looked._replace(
        report=with_upgrade(looked.report, SLES_16, select_rules(), Settings()),
        snapshots=looked.snapshots._replace(
            ssh_results=(NodeResult(asked.name, asked, None, (3, 11)),)
        ),
    )


def added(world, looked):
    """The procedures that the target adds. It never adds a repair that `--fix` would apply."""
    planned = partial(
        plan_node, facts=looked.facts, world=world, targets=looked.snapshots[0][0].targets
    )
    today, both = planned(looked.report._replace(upgrade=None)), planned(looked.report)
    assert (both.repairs, both.broken) == (today.repairs, ())
    return [one for one in both.procedures if one not in today.procedures]


def test_a_new_agent_restarts_the_resource_and_is_verified_for_the_target():
    world = with_agent("IPaddr")
    before, after = look(world), look(with_agent("IPaddr2"))
    (procedure,) = added(world, before)
    repair = procedure.repair
    assert 'name="type" operation="set" value="IPaddr2"' in repair.steps[0].do[-1]
    assert (repair.disruption, "vip" in repair.preview[0]) == (Disruption.FAILOVER, True)

    assert "has dropped" in why_unresolved(repair.cures, before.report, lambda: before.report, 0)
    assert why_unresolved(repair.cures, before.report, lambda: after.report, 0) == ""


@pytest.mark.parametrize(
    ("agent", "name"), [("IPaddr", "ARP_REPEAT"), ("IPv6addr", "cidr_netmask")]
)
def test_no_edit_if_the_parameters_differ(agent, name):
    world = with_agent(agent, PAIR.replace("cidr_netmask", name))
    looked = look(world)
    assert "RES018" in [one.code for one in looked.report.upgrade.blockers]
    assert added(world, looked) == []


def with_two_rings(mode):
    text = differences("sles")["files"][CONF].replace("udpu", f"udpu\n    rrp_mode: {mode}")
    keys = f"totem.rrp_mode (str) = {mode}\n"
    for number in (1, 2, 3):
        address = f"ring0_addr: 10.0.0.{number}"
        text = text.replace(address, f"{address}\n        ring1_addr: 10.0.1.{number}")
        keys += f"nodelist.node.{number - 1}.ring1_addr (str) = 10.0.1.{number}\n"
    world = Constructed("sles", files={CONF: text})
    run = world._answers["run"]
    run["corosync-cmapctl"] = 0, run["corosync-cmapctl"][1] + keys, ""
    return world


def test_corosync_2_gets_node_names_but_keeps_its_transport():
    world = with_two_rings("passive")
    looked = look(world)
    assert "TOT005" in [one.code for one in looked.report.upgrade.blockers]
    (procedure,) = added(world, looked)
    assert [one.code for one in procedure.cures] == ["COR024"]
    (rollout,) = procedure.rollouts
    assert ("name: n3" in repr(rollout), "knet" in repr(rollout)) == (True, False)


def test_an_error_in_the_file_comes_first():
    world = with_two_rings("none")
    looked = look(world)
    assert [one.code for one in looked.report.upgrade.preparations] == ["COR024"]
    assert added(world, looked) == []
