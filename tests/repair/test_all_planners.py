"""The search for planners."""

from hadoctor.repair.plan.node_plan import all_planners
from hadoctor.repair.plan.planners import corosync_files


def test_a_module_may_gain_a_name_while_its_planners_run(monkeypatch):
    found = []
    for planner in all_planners():
        monkeypatch.setitem(vars(corosync_files), f"name_{len(found)}", None)
        found.append(planner)
    assert found == list(all_planners())
