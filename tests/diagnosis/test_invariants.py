"""The invariants of a healthy cluster notice what no rule knows, and leave odd but sound clusters alone."""

import json

import pytest

from hadoctor.engine.examples import Example, load_base, merge_json, parse_examples
from hadoctor.engine.examples.run import run_example
from hadoctor.engine.registry import select_rules
from hadoctor.facts.invariants import Invariant, Status
from hadoctor.finding import Severity
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.thing import links, node, resources
from tests.diagnosis.recorded import causes, diagnosed, recorded
from tests.diagnosis.test_cause import found, tree

BASE = json.loads(parse_examples("```facts two-nodes\n{}\n```")[0].facts) | {
    "QuorumState": {"quorate": True, "expected": 2, "total": 2, "quorum": 2},
    "FenceHistory": {},
}
NODES = "node 1: node1\nnode 2: node2\n"
PROPERTIES = "\nproperty stack: cluster-infrastructure=corosync\n"
FENCE = "primitive pdu stonith:fence_apc params pcmk_host_list='node1 node2'\n"
CLONE = FENCE + "primitive web apache\nclone c web "
BOTH = {"role": "Started", "nodes": ["node1"]}, {"role": "Started", "nodes": ["node2"]}
ONE = BOTH[0], {"role": "Stopped"}
LEFT = {"keys": {"runtime.members.2.status": "left"}}
ALONE = {"expected": 1, "total": 1, "quorum": 1}


def examined(crm=FENCE, instances=(), rules=None, **changes):
    around = {"around": "clone", "parents": ["c"]} if "clone" in crm else {}
    web = [{"id": "web", "agent": "ocf:heartbeat:apache", **around, **one} for one in instances]
    facts = merge_json(merge_json(BASE, {"ClusterState": {"resources": web}}), changes)
    files = {"corosync.conf": load_base("two-nodes").text}
    example = Example(
        f"{NODES}{crm}{PROPERTIES}", "example.crm", DEFAULT_TARGETS, files, json.dumps(facts)
    )
    return example, rules or select_rules()


@pytest.fixture
def report_of(tmp_path):
    return lambda *arguments, **changes: run_example(*examined(*arguments, **changes), tmp_path)


def own_codes(report):
    return [one.code for one in report.findings if one.code.startswith("RUN41")]


def second_node(**state):
    first = {"name": "node1", "id": "1", "online": True}
    return {"nodes": [first, {"name": "node2", "id": "2", "online": True, **state}]}


@pytest.mark.parametrize(
    ("crm", "instances", "changes"),
    [
        (CLONE, BOTH, {}),
        (CLONE + "meta clone-max=1", ONE, {}),
        (CLONE + "\nlocation l c -5: node2", ONE, {}),
        (CLONE + "\nlocation l c rule -inf: site ne a", ONE, {}),
        (CLONE + "\nproperty symmetric-cluster=false", ONE, {}),
        (CLONE, ONE, {"ClusterState": second_node(standby=True)}),
        (CLONE, ONE, {"ClusterState": {"maintenance": True}}),
        (CLONE + "meta promotable=true target-role=Unpromoted", BOTH, {}),
        (FENCE + "primitive web apache", [{"role": "Stopped", "target_role": "Stopped"}], {}),
        (FENCE + "primitive web apache\nrsc_ticket t site: web", [{"role": "Stopped"}], {}),
        (
            "primitive web apache\nproperty have-watchdog=true stonith-watchdog-timeout=10",
            BOTH[:1],
            {},
        ),
        ("", (), {"ClusterState": {"fencing": False}}),
        (FENCE, (), {"QuorumState": {"expected": 3, "total": 3, "flags": ["Qdevice"]}}),
        (
            FENCE,
            (),
            {
                "RunningMap": {"keys": {"nodelist.node.0.quorum_votes": "3"}},
                "QuorumState": {"expected": 4, "total": 4},
            },
        ),
    ],
)
def test_an_odd_but_sound_cluster_is_healthy(report_of, crm, instances, changes):
    assert report_of(crm, instances, **changes).health.problems == ()


PROMOTED = [{**one, "role": "Promoted"} for one in BOTH]
REMOTE = {"id": "far", "agent": "ocf:pacemaker:remote", "role": "Started", "nodes": ["node1"]}


@pytest.mark.parametrize(
    ("crm", "instances", "changes", "invariant", "code"),
    [
        (CLONE, ONE, {}, Invariant.RESOURCES, "RUN415"),
        (CLONE + "meta promotable=true", PROMOTED, {}, Invariant.RESOURCES, "RUN415"),
        (CLONE + "meta promotable=true", BOTH, {}, Invariant.RESOURCES, "RUN415"),
        (
            "primitive web apache\nprimitive k stonith:fence_kdump",
            BOTH[:1],
            {},
            Invariant.FENCING,
            "RUN414",
        ),
        (FENCE, (), {"RunningMap": LEFT, "QuorumState": ALONE}, Invariant.QUORUM, "RUN411"),
        (
            FENCE.replace("node2", "node2 far") + "primitive far ocf:pacemaker:remote",
            (),
            {
                "ClusterState": {
                    "resources": [REMOTE],
                    "nodes": [
                        *second_node()["nodes"],
                        {"name": "far", "online": False, "type": "remote"},
                    ],
                }
            },
            Invariant.MEMBERS,
            "RUN410",
        ),
    ],
)
def test_a_fault_that_no_rule_knows_is_reported(
    report_of, crm, instances, changes, invariant, code
):
    report = report_of(crm, instances, **changes)
    assert report.health.status(invariant) is Status.BROKEN
    assert own_codes(report) == [code]


def test_last_man_standing_may_lower_the_votes(report_of):
    report = report_of(RunningMap=LEFT, QuorumState={**ALONE, "flags": ["LastManStanding"]})
    assert report.health.status(Invariant.QUORUM) is Status.NOT_SEEN


@pytest.mark.parametrize("ignored", [(), ("FEN009",)])
def test_what_a_rule_says_is_not_repeated_even_if_that_rule_is_ignored(report_of, ignored):
    report = report_of(FENCE.replace(" node2", ""), rules=select_rules(ignore=ignored))
    assert report.health.status(Invariant.FENCING) is Status.BROKEN
    assert ("FEN009" in [one.code for one in report.findings]) == (not ignored)
    assert own_codes(report) == []


@pytest.mark.parametrize(("now", "codes"), [(1300, ["RUN416"]), (3000, [])])
def test_a_loop_that_failure_timeout_hides(report_of, now, codes):
    event = {"kind": "fail-count", "line": "", "origin": "log"}
    events = [
        {**event, "time": time, "values": {"resource": "web", "value": "1"}}
        for time in (1000, 1100, 1200)
    ]
    crm = FENCE + "primitive web apache meta failure-timeout=30"
    assert own_codes(report_of(crm, BOTH[:1], Log={"now": now, "events": events})) == codes


def test_what_was_not_seen_is_named(report_of):
    health = report_of(FenceHistory=None).health
    assert [(one.invariant, one.status) for one in health.problems] == [
        (Invariant.FENCING, Status.NOT_SEEN)
    ]
    assert not health.holds


def test_only_all_nodes_together_show_that_there_is_one_quorate_partition():
    nodes = recorded("cut-off")
    assert diagnosed(nodes).report.health.of_node("n1:").status(Invariant.QUORUM) is Status.HOLDS
    without = diagnosed(nodes, off=("n3",)).report.health
    assert without.status(Invariant.QUORUM) is Status.NOT_SEEN


LOST = found("RUN029", node("b"), *links(0))
WAITING = found("RUN031", node("b")), found("RUN055", node("b")), found("RUN048", *resources("web"))


def test_fencing_that_cannot_work_is_the_cause_of_what_waits_for_it():
    (cause, consequences), other = tree(LOST, *WAITING, found("FEN009", node("b")))
    assert (cause, sorted(consequences)) == ("FEN009", ["RUN031", "RUN048", "RUN055"])
    assert other == ("RUN029", [])


def test_not_if_it_concerns_another_node():
    assert tree(LOST, *WAITING, found("FEN009", node("a")))[1] == ("FEN009", [])


def test_a_finding_by_exclusion_yields_to_a_measured_one():
    guess = found("CLU022", node("n1"), node("b"), *links(0))
    measured = found("RUN109", *links(0))._replace(severity=Severity.WARNING)
    marked = guess._replace(finding=guess.finding._replace(by_exclusion=True))
    other_link = found("RUN109", *links(1))._replace(severity=Severity.WARNING)
    assert tree(marked, measured)[0][0] == "RUN109"
    assert tree(marked, other_link)[0][0] == "CLU022"


def test_an_address_that_was_not_reloaded_explains_the_broken_path():
    nodes = json.loads(json.dumps(recorded("cut-off")))
    assert causes(diagnosed(nodes))[0] == "CLU022 n3"
    for name in ("n1", "n2"):
        for link in (0, 1):
            nodes[name]["facts"]["RunningMap"]["keys"][f"nodelist.node.2.ring{link}_addr"] += "0"
    diagnosis = diagnosed(nodes)
    assert causes(diagnosis) == ["RUN061 n1 n2"]
    assert not any("possibilities" in one.finding.why for one in diagnosis.report.findings)


def test_a_split_brain_is_a_consequence_of_what_split_the_cluster():
    nodes = json.loads(json.dumps(recorded("other-key")))
    before = causes(diagnosed(nodes))
    for facts in (one["facts"] for one in nodes.values()):
        facts["QuorumState"]["quorate"] = True
    diagnosis = diagnosed(nodes)
    assert causes(diagnosis) == before
    assert "RUN412" in [one.code for one in diagnosis.report.causes[0].consequences]
    assert diagnosis.report.health.of_node("n1:").status(Invariant.QUORUM) is Status.BROKEN


def test_a_daemon_that_systemd_keeps_restarting(report_of):
    event = {"kind": "killed", "line": "", "origin": "log", "values": {"daemon": "corosync"}}
    log = {
        "since": 1205,
        "now": 1230,
        "events": [{**event, "time": at} for at in (1000, 1100, 1200)],
    }
    assert own_codes(report_of(Log=log)) == ["RUN416"]
