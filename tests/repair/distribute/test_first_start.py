"""While Pacemaker runs nowhere, a person gets one job that starts it on all nodes."""

from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Reported, Severity
from hadoctor.repair.plan.first_start import start_together
from hadoctor.repair.work.actions import COROSYNC, PACEMAKER, Execute, Start
from hadoctor.repair.work.allowlist import violations
from tests.repair.tables import table

from .hosts import GOOD, conf, host

RUNNING = Stack((Process(COROSYNC, 1),))
MASKED = {"unit_file_state": "masked"}


def finding(code, *nodes):
    return Reported(code, "", Severity.ERROR, Finding("", evidence("")), on=nodes)


STOPPED = finding("RUN018", "n1", "n2", "n3")


def node(number, *, is_down=False, members=(1, 2, 3), stack=RUNNING, runs=GOOD, **pacemaker):
    """corosync runs unless the node `is_down`. `pacemaker` has fields of that unit."""
    corosync = Service(COROSYNC, active_state="inactive" if is_down else "active")
    units = Services((corosync, Service(PACEMAKER, active_state="inactive")._replace(**pacemaker)))
    also = (units,) if is_down else (units, stack)
    return host(number, runs=None if is_down else runs, members=members, also=also)


def steps(hosts, findings=(STOPPED,), selected=("RUN018",)):
    procedures = list(start_together(hosts, findings, selected))
    for procedure in procedures:
        assert procedure.is_proposed is procedure.title.startswith("unmask")
        assert not list(violations(procedure.rollouts[0]))
    actions = (action for item in procedures for action in item.rollouts[0].actions)
    return [
        f"{action.units[0] if isinstance(action, Start) else action.do[1]} {' '.join(action.nodes)}"
        for action in actions
        if isinstance(action, (Start, Execute))
    ]


TWO = {"members": (1, 2)}
ON_ALL = "pacemaker n1 n2 n3"
WITH_PACEMAKER = Stack((*RUNNING.processes, Process("pacemakerd", 2)))


@table("hosts, expected", {
    "corosync runs on all": ([node(1), node(2), node(3)], [ON_ALL]),
    "Pacemaker runs on one": ([node(1), node(2), node(3, stack=WITH_PACEMAKER)], []),
    "ssh does not reach a member": ([node(1), node(2)], ["pacemaker n1 n2"]),
    "that node is missing, and would be fenced": ([node(1, **TWO), node(2, **TWO)], []),
    "corosync is down on one":
        ([node(1, **TWO), node(2, **TWO), node(3, is_down=True)], ["corosync n3", ON_ALL]),
    "and another was not reached": ([node(1, members=(1,)), node(3, is_down=True)], []),
    "and the others are apart": ([node(1, members=(1,)), node(2, members=(2,)), node(3, is_down=True)], []),
    "and one runs with old settings":
        ([node(1, **TWO, runs=conf(token=9000)), node(2, **TWO), node(3, is_down=True)], []),
    "all are down, which another job is for": ([node(n, is_down=True) for n in (1, 2, 3)], []),
    "unless a unit is masked": (
        [node(1, is_down=True, **MASKED), node(2, is_down=True), node(3, is_down=True)],
        ["unmask n1", "corosync n1 n2 n3", ON_ALL],
    ),
    "one would fail again": ([node(1), node(2), node(3, loader_error="no library")], ["pacemaker n1 n2"]),
    "its unit is broken": ([node(1), node(2), node(3, has_bad_setting=True)], ["pacemaker n1 n2"]),
    "only one can start": ([node(1), node(2, has_bad_setting=True), node(3, has_bad_setting=True)], []),
    "a node that is down cannot":
        ([node(1, **TWO), node(2, **TWO), node(3, is_down=True, has_bad_setting=True)], []),
})  # fmt: skip
def test_which_nodes_start(hosts, expected):
    assert steps(hosts) == expected


def test_a_node_that_could_not_join_is_repaired_first():
    hosts = [node(1, **TWO), node(2, **TWO), node(3, is_down=True)]
    assert steps(hosts, (STOPPED, finding("FW001", "n3"))) == []


def test_it_is_only_planned_for_a_selected_finding():
    assert steps([node(1), node(2), node(3)], selected=("SEC003",)) == []


def test_the_question_names_each_masked_unit():
    (procedure,) = start_together(
        [node(1, **MASKED), node(2), node(3, **MASKED)], (STOPPED,), ["RUN018"]
    )
    assert procedure.title == "unmask pacemaker on n1 and n3, and start pacemaker on all nodes"
    assert "masked pacemaker on n1 and n3" in procedure.who
