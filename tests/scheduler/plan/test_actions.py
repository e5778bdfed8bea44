"""The predicted actions and their causes, with the scheduler of each stack."""

from __future__ import annotations

from pathlib import Path

import pytest

from hadoctor.model.pacemaker.digests import parameter_digest
from hadoctor.scheduler.recording import TRANSITION_KEY
from tests.scheduler.plan.planning import CLUSTER, plan, words  # noqa: F401 a fixture
from tests.scheduler.verdict.available import each_scheduler  # noqa: F401 a fixture

pytestmark = pytest.mark.real

# ruff: noqa: F811 pytest passes fixtures by name
FAILED = Path(__file__).parents[3] / "fixtures/nodes/cib-with-failures.xml"
SITE = ["restart app n2", "restart ip n1", "restart web n1"]
DATABASE = """\
node 1: n1
node 2: n2
node 3: n3
primitive books pgsql params rep_mode=sync node_list="n1 n2" \\
    op monitor interval=15s role=Promoted op monitor interval=16s role=Unpromoted
clone books-clone books meta promotable=true notify=true
location home books-clone role=Promoted 50: n1
property have-watchdog=true stonith-watchdog-timeout=20
"""


def test_a_parameter_of_a_database_restarts_every_copy(plan):
    done = plan('pcs resource update books node_list="n1 n2 n3"\n', DATABASE)
    restarts = [f"restart books n{number}" for number in (1, 2, 3)]
    assert (done.code, done.actions) == (1, ["demote books n1", "promote books n1", *restarts])


def test_the_headline_counts_a_resource_once(plan):
    done = plan('pcs resource update books node_list="n1 n2 n3"\n', DATABASE, form="human")
    assert "1 edit: 1 resource will be demoted, restart and be promoted" in done.out


def test_each_action_has_the_line_that_causes_it(plan):
    new = CLUSTER.replace("2.10", "2.11").replace("10s", "20s") + "location off fence -inf: n2\n"
    done = plan(new)
    assert done.causes == [([3], SITE), ([13], ["move fence n2 n1"])]
    (harmless,) = done.pacemaker["commits"][0]["harmless"]
    assert harmless["message"] == "'ip': the monitor's interval changes from 10s to 20s"


def test_a_reloadable_parameter_disturbs_nothing(plan):
    done = plan("crm resource param app set fake two\n")
    assert (done.code, done.actions) == (0, ["reload app n2"])


def test_maintenance_only_delays_a_restart(plan):
    done = plan("pcs property set maintenance-mode=true\npcs resource update ip ip=192.0.2.11\n")
    (cause,) = done.pacemaker["after_maintenance"]["causes"]
    assert (done.code, done.actions) == (1, [])
    assert ([one["line"] for one in cause["edits"]], words(cause["actions"])) == ([2], SITE)


def test_a_removed_resource_that_keeps_running_is_a_disruption(plan):
    old = CLUSTER.replace("property ", "property stop-orphan-resources=false ")
    new = "".join(line for line in old.splitlines(keepends=True) if "app" not in line)
    done = plan(new, old)
    assert (done.code, done.actions) == (1, [])
    assert done.pacemaker["orphans"] == [{"resource": "app", "nodes": ["n2"]}]


def test_a_removed_resource_that_stops_after_maintenance_is_no_orphan(plan):
    old = CLUSTER.replace("property ", "property maintenance-mode=true ")
    new = "".join(line for line in old.splitlines(keepends=True) if "app" not in line)
    done = plan(new, old)
    assert words(done.pacemaker["after_maintenance"]["actions"]) == ["stop app n2"]
    assert done.pacemaker["orphans"] == []


def test_the_end_of_maintenance_is_not_blamed_for_an_edit_during_it(plan):
    switch = "pcs property set maintenance-mode={}\n".format
    done = plan(f"{switch('true')}pcs resource update ip ip=192.0.2.11\n{switch('false')}")
    assert done.causes == [([2], SITE)]


def test_a_new_ping_rule_stops_a_resource_until_the_agent_answers(plan):
    ping = "primitive ping ocf:pacemaker:ping params host_list=192.0.2.1\nclone pings ping\n"
    done = plan(f"{ping}location up app rule -inf: not_defined pingd\n")
    assert done.actions == ["start app n2", "start ping n1", "start ping n2", "stop app n2"]


def test_a_resource_follows_the_attribute_of_one_that_moves(plan):
    marked = (
        "primitive flag ocf:pacemaker:attribute params name=live\nlocation flag-home flag 50: n2\n"
        "location by-flag app rule -inf: not_defined live or live ne 1\n"
    )
    done = plan("crm resource ban flag n2\n", CLUSTER + marked)
    assert done.actions == ["move app n2 n1", "move flag n2 n1"]


def with_status(password, port="1"):
    """A resource that was started with the port 1 and the password `first-secret`."""
    return f"""\
<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.2" epoch="1" num_updates="0" admin_epoch="0"
  have-quorum="1"><configuration>
<crm_config><cluster_property_set id="o">
  <nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/></nodes>
<resources><primitive id="db" class="ocf" provider="site" type="db"><instance_attributes id="p">
  <nvpair id="p1" name="password" value="{password}"/><nvpair id="p2" name="port" value="{port}"/>
</instance_attributes></primitive></resources><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<lrm id="1"><lrm_resources><lrm_resource id="db" class="ocf" provider="site" type="db">
<lrm_rsc_op id="db_last_0" operation="start" operation_key="db_start_0" crm_feature_set="3.16.2"
  transition-key="{TRANSITION_KEY.format(0)}" transition-magic="0:0;{TRANSITION_KEY.format(0)}"
  call-id="2" rc-code="0" op-status="0" interval="0"
  op-digest="{parameter_digest({"password": "first-secret", "port": "1"})}"
  op-secure-params=" password " op-secure-digest="{parameter_digest({"port": "1"})}"/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>
"""


@pytest.mark.parametrize(
    ("current", "change", "actions"),
    [
        ("first-secret", "password=other-secret", ["restart db n1"]),
        ("first-secret", "password=lrm://", ["restart db n1"]),
        ("****", "password=other-secret", ["restart db n1"]),
        ("****", "password=first-secret", []),
        ("****", "meta priority=1", []),
    ],
)
def test_a_new_password_restarts_even_if_the_old_one_is_masked(plan, current, change, actions):
    done = plan(f"pcs resource update db {change}\n", with_status(current))
    assert (done.actions, done.pacemaker["pending"]) == (actions, [])
    assert "-secret" not in done.out


def test_pending_actions_are_not_blamed_on_the_change(plan):
    done = plan("pcs resource meta db priority=1\n", with_status("first-secret", port="2"))
    assert (done.code, words(done.pacemaker["pending"])) == (0, ["restart db n1"])


def test_a_pending_restart_does_not_hide_that_of_the_change(plan):
    done = plan("pcs resource update db port=3\n", with_status("first-secret", port="2"))
    assert (done.code, done.causes) == (1, [([1], ["restart db n1"])])


def test_a_cleanup_starts_what_had_failed(plan):
    done = plan("crm resource cleanup letters\n", FAILED.read_text())
    assert done.code == 0
    assert [one.split()[:2] for one in done.actions] == [["start", "letters"]]


def test_a_lost_ticket_fences(plan):
    done = plan("rsc_ticket needs site-a: site loss-policy=fence\n")
    assert {"fence n1", "stop ip n1"} <= set(done.actions)


def test_a_cluster_settles_after_its_nodes_are_unfenced(plan):
    device = "primitive disk stonith:fence_scsi params devices=/dev/sdb meta provides=unfencing\n"
    planned = plan(CLUSTER + device)
    assert planned.pacemaker["unknown"] == []
    assert any(action.startswith("start disk") for action in planned.actions)
    assert not any(action.startswith("fence") for action in planned.actions)
