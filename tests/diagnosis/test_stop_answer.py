"""How quorum, SBD and DLM decide the answer of `plan --stop`. The scheduler's prediction is given."""

from __future__ import annotations

import json

import pytest

from hadoctor.collect.inputs.pacemaker import from_crm
from hadoctor.condition import Condition
from hadoctor.defect import DifferingSettings, ShortStopTimeout
from hadoctor.diagnosis.examined_nodes import ExaminedNode
from hadoctor.diagnosis.stop import ExaminedCluster, ResourceChange, StopAnswer, StopPlan
from hadoctor.diagnosis.stop import plan as stop
from hadoctor.diagnosis.stop.plan import plan_stop
from hadoctor.facts import Facts
from hadoctor.facts.interfaces import read_interfaces
from hadoctor.facts.node.cluster import Failure, ResourceState
from hadoctor.facts.node.drbd_status import Drbd, DrbdPeer, DrbdResource
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.readiness import Readiness
from hadoctor.facts.node.replication import CopyState, ReplicaReport, ReplicaReports
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests
from hadoctor.facts.node.sbd import SbdDisk, SbdDisks
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.shell import Shell
from hadoctor.finding import Finding, Reported, Severity
from hadoctor.model.pacemaker.services import read_catalogue, set_site_services
from hadoctor.report.forecast.stop import document, lines
from hadoctor.scheduler.moves import ActiveNodes
from hadoctor.scheduler.plan import PlanOutcome
from hadoctor.scheduler.plan.stop import Handover
from hadoctor.scheduler.situation import Situation
from hadoctor.scheduler.stopped import DownResource
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS
from tests.scheduler.plan.votes import cluster, conf, device, running, table

YES, MOVES, UNKNOWN, NO = StopAnswer
IDLE = Handover({}, {}, {}, (), frozenset(), frozenset(), frozenset(), True, (), (), ())
FENCED = "primitive fence stonith:fence_virsh params ip=192.0.2.9\nproperty stonith-enabled=true\n"
IGNORE = "property no-quorum-policy=ignore\n"
WATCHDOG = "property have-watchdog=true\n"
SBD_DEVICE = "primitive sbd stonith:fence_sbd\n"
TWO_NODE = conf(2, "two_node: 1")
RUNNING_TWO_NODE = running([1, 1], 2, 1, "2Node", "WaitForAll")


def configuration(text):
    """Joins the properties, as crmsh reads only one statement for each set."""
    lines = text.splitlines()
    properties = [line.removeprefix("property ") for line in lines if line.startswith("property ")]
    others = [line for line in lines if not line.startswith("property ")]
    joined = "\n".join([*others, f"property {' '.join(properties)}", ""])
    return from_crm(Source("cib.crm", joined.encode()), DEFAULT_TARGETS)[1]


def facts_of(known):
    return Facts({type(fact): fact for fact in known})


def examined_node(name, known):
    findings = tuple(item for item in known if isinstance(item, Reported))
    return ExaminedNode(name, facts_of(item for item in known if item not in findings), findings)


@pytest.fixture
def ask(monkeypatch):
    """`on` has the facts and findings of nodes. `ask.quorate` is what the scheduler was told last."""

    def run(state, nodes, *known, crm="", on=None, live=False, handover=IDLE, in_corosync=""):
        def predict(scheduler, situation, predicted, leaving, *, quorate):
            assert (predicted.dc, leaving) == (state.dc, tuple(nodes.split()))
            run.quorate = quorate
            return handover

        monkeypatch.setattr(stop, "predict_handover", predict)
        pacemaker = configuration(FENCED + crm)
        states = "".join(
            f'<node_state uname="{name}" in_ccm="true" crmd="offline"/>'
            for name in in_corosync.split()
        )
        situation = Situation(pacemaker, f"<cib><status>{states}</status></cib>".encode())
        examined = {name: examined_node(name, own) for name, own in (on or {}).items()}
        facts = facts_of([state, *known])
        whole = ExaminedCluster(situation, state, facts, examined, Shell.CRM, live, ("--all",))
        return plan_stop(None, whole, nodes.split())

    return run


@table(
    {
        "a majority stays": (YES, True, cluster(3), "n1"),
        "a minority stays": (NO, False, cluster(3), "n1 n2"),
        "another node is offline": (NO, False, cluster(3, "n3"), "n1"),
        "nobody stays": (NO, False, cluster(2), "n1 n2"),
        "two_node": (YES, True, cluster(2), "n1", TWO_NODE),
        "no two_node": (NO, False, cluster(2), "n1", conf(2)),
        "two_node is unknown": (UNKNOWN, None, cluster(2), "n1"),
        "the device is unseen": (UNKNOWN, None, cluster(2), "n1", conf(2, device("ffsplit"))),
        "the device votes": (YES, True, cluster(2), "n1", running([1, 1], 3, 2, device_votes=1)),
        "exactly the votes needed": (YES, True, cluster(3), "n1", running([1, 1, 1], 3, 2)),
        "one vote too few": (NO, False, cluster(4), "n1 n2", running([1] * 4, 4, 3)),
    }
)
def test_quorum_decides(ask, row):
    answer, quorate, *question = row
    plan = ask(*question)
    assert (plan.answer, plan.quorum and plan.quorum.quorate) == (answer, quorate)
    assert plan.can_fence is quorate
    assert bool(plan.stop_commands) == (answer is YES)
    assert ask.quorate is (quorate is not False)


@pytest.mark.parametrize(("in_corosync", "answer"), [("n3", YES), ("", NO)])
def test_a_node_with_only_corosync_votes(ask, in_corosync, answer):
    assert ask(cluster(3, "n3"), "n1", in_corosync=in_corosync).answer is answer


def test_votes_are_not_enough_if_no_pacemaker_stays(ask):
    plan = ask(cluster(3, "n2 n3"), "n1", in_corosync="n2 n3")
    assert (plan.quorum.quorate, plan.answer, plan.can_fence) == (True, NO, False)


@pytest.mark.parametrize(
    ("policy", "answer"),
    [("ignore", YES), ("stop", NO), ("freeze", NO), ("demote", NO), ("suicide", NO)],
)
def test_only_ignore_allows_a_loss_of_quorum(ask, policy, answer):
    plan = ask(cluster(3), "n1 n2", crm=f"property no-quorum-policy={policy}\n")
    assert (plan.answer, plan.quorum.quorate, ask.quorate) == (answer, False, answer is YES)


def test_ignore_needs_a_node_that_stays(ask):
    assert ask(cluster(2), "n1 n2", crm=IGNORE).answer is NO


def test_with_ignore_an_unknown_quorum_is_only_mentioned(ask):
    plan = ask(cluster(2), "n1", crm=IGNORE)
    assert (plan.answer, plan.quorum, plan.can_fence) == (YES, None, True)
    assert "whether quorum holds" in plan.unchecked[0]


@pytest.mark.parametrize(
    ("known", "answer"), [([running([1, 1, 1], 3, 2)], YES), ([conf(3)], UNKNOWN)]
)
def test_a_live_cluster_needs_the_votes_of_the_running_corosync(ask, known, answer):
    assert ask(cluster(3), "n1", *known, live=True).answer is answer


@table(
    {
        "counted by nodes": (True, cluster(3), "n1"),
        "counted by corosync.conf": (False, cluster(3), "n1", conf(3)),
        "counted by corosync": (False, cluster(3), "n1", running([1, 1, 1], 3, 2)),
        "not counted": (False, cluster(2), "n1"),
    }
)
def test_one_vote_each_is_named_as_an_assumption(ask, row):
    assert ("one vote" in str(ask(*row[1:]).assumed)) is row[0]


@pytest.mark.parametrize(
    ("flags", "nodes", "warns"),
    [(["WaitForAll"], "n2 n3", True), (["WaitForAll"], "n3", False), ([], "n2 n3", False)],
    ids=["it is alone", "it is not alone", "no wait_for_all"],
)
def test_the_last_node_must_not_restart_with_wait_for_all(ask, flags, nodes, warns):
    plan = ask(cluster(3), nodes, running([3, 1, 1], 5, 3, *flags))
    assert ("do not restart n1" in str(plan.notes)) is warns


def with_node(state, name, **changes):
    nodes = (node._replace(**changes) if node.name == name else node for node in state.nodes)
    return state._replace(nodes=tuple(nodes))


FIVE = cluster(5)


@table(
    {
        "idle": (YES, FIVE),
        "a node is unclean": (NO, with_node(FIVE, "n5", unclean=True)),
        "a node joins": (UNKNOWN, with_node(FIVE, "n5", pending=True)),
        "a node leaves": (UNKNOWN, with_node(FIVE, "n5", leaving=True)),
        "a node has left": (YES, with_node(FIVE, "n5", leaving=True, online=False)),
        "no controller": (UNKNOWN, FIVE._replace(dc="")),
        "it starts": (UNKNOWN, FIVE._replace(starting=True)),
        "it is at work": (UNKNOWN, FIVE._replace(in_transition=True)),
        "it has changed": (UNKNOWN, FIVE._replace(changed_while_probing=True)),
        "an operation runs": (UNKNOWN, FIVE._replace(pending_resources=("web",))),
        "no quorum": (UNKNOWN, FIVE._replace(quorate=False)),
    }
)
def test_the_status_must_be_settled(ask, row):
    assert ask(row[1], "n1").answer is row[0]


@table(
    {
        "it agrees": (YES, FIVE, [FIVE]),
        "it is busy": (UNKNOWN, FIVE, [FIVE._replace(in_transition=True)]),
        "it is in another partition": (UNKNOWN, cluster(5, "n5"), [cluster(5, "n1 n2 n3 n4")]),
        "it is stopped": (YES, cluster(5, "n5"), []),
    }
)
def test_the_view_of_another_node(ask, row):
    assert ask(row[1], "n1", on={"n5": row[2]}).answer is row[0]


@table(
    {
        "a node is fenced": IDLE._replace(fenced=frozenset({"n1"})),
        "it never settles": IDLE._replace(settles=False),
        "a resource is down": IDLE._replace(down=(DownResource("web", "it is banned"),)),
    }
)
@pytest.mark.parametrize("size", [3, 2], ids=["quorum holds", "quorum is unknown"])
def test_a_harm_is_a_no(ask, row, size):
    assert ask(cluster(size), "n1", handover=row).answer is NO


@pytest.mark.parametrize(("banned", "answer"), [("n2", NO), ("n1", YES)])
def test_the_remaining_nodes_must_stay_fenceable(ask, banned, answer):
    crm = f"location nowhere fence -inf: {banned}\nlocation nor-here fence -inf: n3\n"
    plan = ask(cluster(3), "n1", crm=crm)
    assert plan.answer is answer


SBD, NO_SBD = Stack((Process("sbd", 9),)), Stack()


def disks(usable, broken=0):
    troubles = [""] * usable + ["cannot be read"] * broken
    return SbdDisks(tuple(SbdDisk(f"/dev/sd{n}", why) for n, why in enumerate(troubles)))


@table(
    {
        "no SBD": (YES, "", []),
        "diskless by the CIB": (NO, WATCHDOG, []),
        "have-watchdog is false": (YES, "property have-watchdog=false\n", []),
        "a disk by the CIB": (YES, WATCHDOG + SBD_DEVICE, []),
        "diskless on the node": (NO, "", [SBD, disks(0)]),
        "the daemon does not run": (YES, WATCHDOG, [NO_SBD]),
        "one disk": (YES, "", [SBD, disks(1)]),
        "a broken disk": (NO, SBD_DEVICE, [SBD, disks(0, 1)]),
        "two of three disks": (YES, "", [SBD, disks(2, 1)]),
        "one of two disks": (NO, "", [SBD, disks(1, 1)]),
    }
)
@pytest.mark.parametrize(
    ("votes", "policy"),
    [(RUNNING_TWO_NODE, ""), (TWO_NODE, ""), (conf(2), IGNORE)],
    ids=["two_node runs", "two_node in the file", "quorum is ignored"],
)
def test_sbd_needs_a_disk_on_the_last_node(ask, row, votes, policy):
    answer, crm, known = row
    plan = ask(cluster(2), "n1", votes, crm=crm + policy, on={"n2": known})
    assert plan.answer is answer
    assert ("the watchdog would reset n2" in str(plan.objections)) == (answer is NO)


@table(
    {
        "three nodes": (cluster(3), "n1"),
        "three nodes, by corosync.conf": (cluster(3), "n1", conf(3)),
        "a quorum device": (cluster(2), "n1", running([1, 1], 3, 2, device_votes=1)),
        "the tie breaker": (cluster(2), "n2", conf(2, "two_node: 1", "auto_tie_breaker: 1")),
        "two_node is only in the file": (cluster(2), "n2", running([2, 1], 3, 2), TWO_NODE),
    }
)
@pytest.mark.parametrize("policy", ["", IGNORE], ids=["stop", "ignore"])
def test_diskless_sbd_is_content_with_real_quorum(ask, row, policy):
    assert ask(*row, crm=WATCHDOG + policy).answer is YES


def test_the_disks_of_the_leaving_node_do_not_matter(ask):
    on = {"n1": [SBD, disks(0, 1)], "n2": [SBD, disks(1)]}
    assert ask(cluster(2), "n1", RUNNING_TWO_NODE, on=on).answer is YES


def test_diskless_sbd_makes_an_ignored_unknown_quorum_matter(ask):
    assert ask(cluster(2), "n1", crm=WATCHDOG + IGNORE).answer is UNKNOWN


def test_a_stop_cannot_take_away_a_quorum_that_is_missing(ask):
    state = cluster(5, "n3 n4 n5", quorate=False)._replace(no_quorum_policy="ignore")
    assert ask(state, "n2", crm=WATCHDOG + IGNORE).answer is YES


def dlm_unit(active="active"):
    return Services((Service("dlm", active_state=active),))


def with_resource(state, agent, node):
    return state._replace(resources=(ResourceState("locks", agent, "Started", (node,)),))


CONTROLD = "ocf:pacemaker:controld"


@table(
    {
        "outside Pacemaker": (NO, cluster(3), {"n1": [dlm_unit()]}),
        "stopped": (YES, cluster(3), {"n1": [dlm_unit("inactive")]}),
        "only on a node that stays": (YES, cluster(3), {"n2": [dlm_unit()]}),
        "as controld": (YES, with_resource(cluster(3), CONTROLD, "n1"), {"n1": [dlm_unit()]}),
        "as a unit": (YES, with_resource(cluster(3), "systemd:dlm", "n1"), {"n1": [dlm_unit()]}),
        "managed elsewhere": (NO, with_resource(cluster(3), CONTROLD, "n2"), {"n1": [dlm_unit()]}),
        "beside another resource": (
            NO,
            with_resource(cluster(3), "systemd:nginx", "n1"),
            {"n1": [dlm_unit()]},
        ),
    }
)
def test_dlm_must_stop_before_corosync(ask, row):
    assert ask(row[1], "n1", on=row[2]).answer is row[0]


@table(
    {
        "quorum is lost": (NO, conf(2)),
        "quorum holds": (YES, TWO_NODE),
        "quorum is unknown": (UNKNOWN,),
    }
)
@pytest.mark.parametrize("managed", [True, False], ids=["a resource", "a unit"])
def test_dlm_does_not_ignore_quorum(ask, row, managed):
    state = with_resource(cluster(2), CONTROLD, "n2") if managed else cluster(2)
    on = {} if managed else {"n2": [dlm_unit()]}
    assert ask(state, "n1", *row[1:], crm=IGNORE, on=on).answer is row[0]


@table(
    {
        "its own disk is good": (YES, "Primary", "UpToDate", "n1", "UpToDate"),
        "the good disk leaves": (NO, "Primary", "Diskless", "n1", "UpToDate"),
        "the good disk stays": (YES, "Primary", "Diskless", "n3", "UpToDate"),
        "only an old disk stays": (NO, "Primary", "Diskless", "n3", "Outdated"),
        "it is not in use": (YES, "Secondary", "Diskless", "n1", "UpToDate"),
    }
)
def test_drbd_needs_a_good_disk(ask, row):
    answer, role, own, peer, theirs = row
    peers = (DrbdPeer(name=peer, connection="Connected", disks=(theirs,)),)
    drbd = Drbd((DrbdResource(name="r0", role=role, disks=(own,), peers=peers),))
    assert ask(cluster(3), "n1", on={"n2": [drbd]}).answer is answer


@table(
    {
        "the target was not asked": (True, "n2", CopyState.UNKNOWN),
        "the target has answered": (False, "n2", CopyState.FOLLOWS),
        "another replica was not asked": (False, "n3", CopyState.UNKNOWN),
    }
)
def test_the_reason_for_not_asking_a_replica_is_shown(ask, row):
    shown, node, state = row
    handover = IDLE._replace(
        before={"db": ActiveNodes(("n1", "n2", "n3"), ("n1",))},
        after={"db": ActiveNodes(("n2", "n3"), ("n2",))},
    )
    reports = ReplicaReports((ReplicaReport("db", node, state, "a rule chooses the password"),))
    crm = "primitive db mysql\nclone dbs db meta promotable=true\n"
    plan = ask(cluster(3), "n1", reports, crm=crm, handover=handover)
    assert plan.answer is MOVES
    assert ("a rule chooses" in str(plan.unchecked)) is shown


def finding(severity=Severity.ERROR, **fields):
    return Reported("RUN440", "", severity, Finding("what was found", None, **fields))


@table(
    {
        "corosync hangs": (NO, Severity.ERROR, Condition.COROSYNC_HANGS),
        "Pacemaker fails": (NO, Severity.ERROR, Condition.PACEMAKER_FAILING),
        "Pacemaker hangs": (NO, Severity.ERROR, Condition.PACEMAKER_HANGS),
        "the ring is unstable": (NO, Severity.ERROR, Condition.RING_UNSTABLE),
        "only a warning": (YES, Severity.WARNING, Condition.RING_UNSTABLE),
        "an error outside the stack": (YES, Severity.ERROR, Condition.DIVERGING),
    }
)
@pytest.mark.parametrize("node", ["n1", "n2"], ids=["it leaves", "it stays"])
def test_a_failing_stack_is_a_no(ask, row, node):
    answer, severity, condition = row
    on = {node: [finding(severity, shows=condition)]}
    assert ask(cluster(3), "n1", on=on).answer is answer


@pytest.mark.parametrize(
    ("server", "leaving", "answer"),
    [
        ("10.0.9.1", "n1", NO),
        ("10.0.9.1", "n2", YES),
        ("10.0.9.9", "n1", YES),
        ("10.0.9.7", "n1", YES),
    ],
    ids=["its node leaves", "its node stays", "an arbiter", "a floating address"],
)
def test_where_the_connections_of_the_quorum_device_end(ask, server, leaving, answer):
    own = [{"local": address, "prefixlen": 24} for address in ("10.0.9.1", "10.0.9.7")]
    shown = json.dumps([{"ifname": "eth0", "addr_info": own}]).encode()
    on = {"n1": [read_interfaces(Source("ip", shown))], "n2": [Readiness(quorum_server=server)]}
    crm, votes = "primitive ip IPaddr2 params ip=10.0.9.7\n", running([1, 1], 3, 2, device_votes=1)
    assert ask(cluster(2), leaving, votes, crm=crm, on=on).answer is answer


WEB = "primitive web ocf:pacemaker:Dummy\n"
WEB_MOVES = IDLE._replace(before={"web": ActiveNodes(("n1",))}, after={"web": ActiveNodes(("n2",))})


def short_timeout(resource, is_cut_down):
    return finding(Severity.WARNING, data=ShortStopTimeout((resource,), is_cut_down))


@table(
    {
        "nothing": (MOVES, []),
        "a busy mount": (UNKNOWN, [Readiness(mount_users={"web": ("backup.service",)})]),
        "a stop timeout was cut down": (UNKNOWN, [short_timeout("web", True)]),
        "it is only short": (MOVES, [short_timeout("web", False)]),
        "that resource stays": (MOVES, [short_timeout("db", True)]),
        "one of two moves": (UNKNOWN, [short_timeout("db", True), short_timeout("web", True)]),
    }
)
def test_a_sign_that_a_stop_may_fail(ask, row):
    assert ask(cluster(3), "n1", crm=WEB, handover=WEB_MOVES, on={"n1": row[1]}).answer is row[0]


def test_a_move_begins_with_a_drill_on_the_node(ask):
    plan = ask(cluster(3), "n1", crm=WEB, handover=WEB_MOVES)
    assert plan.stop_commands == (
        ("hadoctor drill --keep-standby n1", "n1"),
        ("systemctl stop pacemaker corosync", "n1"),
    )
    assert document(plan)["drill"] == [
        {"command": "hadoctor drill --keep-standby --yes n1", "node": "n1"}
    ]
    assert plan.return_commands[:-1] == (("systemctl start pacemaker", "n1"),)
    assert "--wait" in plan.return_commands[-1].command


def test_the_start_after_the_work_has_its_condition(ask):
    plan = ask(cluster(3), "n1", crm=WEB, handover=WEB_MOVES)
    said = "".join(text for line in lines(plan, False) for _, text in line)
    assert "with 'hadoctor diagnose --fix'):  $ systemctl start pacemaker" in said


ANSWERED, REFUSED, NOT_TRIED = Outcome
DATABASE = """\
primitive db ocf:pacemaker:Stateful
clone dbs db meta promotable=true
primitive ip IPaddr2 params ip=192.0.2.7
colocation together inf: ip dbs:Master
"""
ON_N1, ON_N2 = ActiveNodes(("n1",)), ActiveNodes(("n2",))
PROMOTION = IDLE._replace(
    before={"db": ActiveNodes(("n1", "n2"), ("n1",)), "ip": ON_N1},
    after={"db": ActiveNodes(("n2",), ("n2",)), "ip": ON_N2},
)
AFTER_THE_STANDBY = IDLE._replace(before=PROMOTION.after, after=PROMOTION.after)


def asked(outcome, node="n2", is_standby=True):
    return Requests((RequestResult("db", outcome, "why", node, "192.0.2.7", True, is_standby),))


def printed(plan):
    return ["".join(text for _, text in row) for row in lines(plan, verbose=False)]


TRIED, UNTRIED = (
    "The health check passed for 'db'.",
    "No health check shows that the services will work without n1.",
)


@table(
    {
        "no request": (MOVES, UNTRIED, PROMOTION, Requests()),
        "the replica answers": (MOVES, UNTRIED, PROMOTION, asked(ANSWERED)),
        "it refuses": (NO, "no: ", PROMOTION, asked(REFUSED)),
        "it cannot be asked": (MOVES, UNTRIED, PROMOTION, asked(NOT_TRIED)),
        "only the primary answers": (MOVES, UNTRIED, PROMOTION, asked(ANSWERED, "n1", False)),
        "the primary refuses": (MOVES, UNTRIED, PROMOTION, asked(REFUSED, "n1", False)),
        "another replica refuses": (MOVES, UNTRIED, PROMOTION, asked(REFUSED, "n3")),
        "it answers after the standby": (
            YES,
            TRIED,
            AFTER_THE_STANDBY,
            asked(ANSWERED, "n2", False),
        ),
        "it refuses after the standby": (
            NO,
            "no: ",
            AFTER_THE_STANDBY,
            asked(REFUSED, "n2", False),
        ),
        "nothing moves or is asked": (YES, UNTRIED, AFTER_THE_STANDBY, Requests()),
    }
)
def test_the_first_line_says_what_was_shown(ask, row):
    answer, words, handover, requests = row
    plan = ask(cluster(3), "n1", crm=DATABASE, handover=handover, on={"n2": [requests]})
    assert (plan.answer, document(plan)["tried"]) == (answer, words == TRIED)
    first = printed(plan)[0]
    if answer is NO:
        assert first.startswith(words)
    else:
        assert first.startswith("yes: stopping n1 will ")
        assert first.split(". ", 1)[1].startswith(words)


@pytest.mark.parametrize("status", [200, 404])
def test_a_get_counts_if_it_got_a_page(ask, status):
    get = RequestResult("web", ANSWERED, "", "n1", "192.0.2.7", port=80, status=status)
    crm = "primitive web nginx\nprimitive ip IPaddr2 params ip=192.0.2.7\ngroup site ip web\n"
    agents = {"web": "ocf:heartbeat:nginx", "ip": "ocf:heartbeat:IPaddr2"}
    state = cluster(3)._replace(
        resources=tuple(ResourceState(id_, agents[id_], "Started", ("n1",)) for id_ in agents)
    )
    moves = IDLE._replace(before=dict.fromkeys(agents, ON_N1), after=dict.fromkeys(agents, ON_N2))
    plan = ask(state, "n1", Requests((get,)), crm=crm, handover=moves)
    assert not plan.is_tried
    stays = moves._replace(after=moves.before)
    plan = ask(state, "n2", Requests((get,)), crm=crm, handover=stays)
    assert (plan.answer, plan.is_tried) == (YES, status == 200)


@pytest.mark.parametrize("outcome", [ANSWERED, NOT_TRIED])
def test_a_clone_only_loses_an_instance_if_its_request_was_made(ask, outcome):
    shrinks = IDLE._replace(before={"db": ActiveNodes(("n1", "n2"))}, after={"db": ON_N2})
    requests = asked(outcome, "n2", False)
    crm = "primitive db Dummy\nclone dbs db\n"
    plan = ask(cluster(3), "n1", crm=crm, handover=shrinks, on={"n2": [requests]}, live=True)
    assert (requests.results[0].description in plan.unknown) is (outcome is NOT_TRIED)


def test_a_refusal_does_not_count_against_the_node_that_has_asked(ask):
    requests = asked(REFUSED, "n1", False)
    seen = finding(shows=Condition.RESOURCE_FAULTY, data=requests.results[0])
    plan = ask(cluster(3), "n1", crm=DATABASE, handover=PROMOTION, on={"n2": [requests, seen]})
    assert plan.answer is MOVES


def test_one_service_does_not_answer_for_another(ask):
    both = IDLE._replace(
        before=PROMOTION.after | WEB_MOVES.before, after=PROMOTION.after | WEB_MOVES.after
    )
    plan = ask(cluster(3), "n1", asked(ANSWERED), crm=DATABASE + WEB, handover=both)
    assert printed(plan)[0].split(". ")[1] == "No health check was run for 'web'."
    assert (document(plan)["tried"], document(plan)["not_tried"]) == (False, ("web",))


@table(
    {
        "nothing is known": (UNKNOWN, Requests(), {}),
        "a request has passed on the replica": (UNKNOWN, asked(ANSWERED), {}),
        "it has passed elsewhere": (UNKNOWN, asked(ANSWERED, "n1", False), {}),
        "it was not tried": (UNKNOWN, asked(NOT_TRIED), {}),
        "it is only tuning": (MOVES, Requests(), {"is_tuning": True}),
    }
)
def test_differing_settings_are_a_doubt_or_a_note(ask, row):
    answer, requests, fields = row
    difference = DifferingSettings(("db",), (frozenset({"n1"}), frozenset({"n2"})), **fields)
    on = {"n2": [requests, finding(Severity.WARNING, data=difference)]}
    plan = ask(cluster(3), "n1", crm=DATABASE, handover=PROMOTION, on=on)
    assert plan.answer is answer
    assert ("what was found" in str(plan.notes)) is (answer is MOVES)
    assert (plan.next_command == ("hadoctor drill --keep-standby n1", "n1")) is (answer is UNKNOWN)


def with_standby(*resources, failed_on="", standby=True):
    state = cluster(3)
    nodes = (state.nodes[0]._replace(standby=standby), *state.nodes[1:])
    failures = tuple(Failure("web", "start", node, 1) for node in failed_on.split())
    return state._replace(nodes=nodes, resources=resources, failures=failures)


NODES = "node 1: n1\nnode 2: n2\nnode 3: n3\n"
STOPPED = ResourceState("web", "ocf:heartbeat:Dummy", "Stopped")
REPLICA = ResourceState("db", "ocf:pacemaker:Stateful", "Unpromoted", ("n2",), parent_kind="clone")


@table(
    {
        "it is stopped": (NO, "web", with_standby(STOPPED)),
        "it has no primary": (NO, "db", with_standby(REPLICA)),
        "it has failed": (NO, "web", with_standby(STOPPED, failed_on="n2")),
        "no standby": (YES, "web", with_standby(STOPPED, failed_on="n2", standby=False)),
        "it is disabled": (YES, "", with_standby(STOPPED._replace(target_role="Stopped"))),
    }
)
def test_a_node_on_standby_is_the_way_back_for_what_is_down(ask, row):
    answer, down, state = row
    plan = ask(state, "n1", crm=WEB + DATABASE + NODES)
    assert (plan.answer, document(plan)["down_now"]) == (answer, tuple(down.split()))
    assert (f"  down now     '{down}'" in printed(plan)) is bool(down)
    assert ("crm_standby --node n1 --delete" in str(plan.next_command)) is (answer is NO)


@table(
    {
        "it answers": (YES, True, asked(ANSWERED, "n2", False)),
        "it cannot be asked": (UNKNOWN, True, asked(NOT_TRIED, "n2", False)),
        "it was not asked": (UNKNOWN, True, Requests()),
        "no standby": (YES, False, asked(NOT_TRIED, "n2", False)),
    }
)
def test_after_the_standby_the_sites_request_must_be_tried(ask, row):
    answer, standby, requests = row
    set_site_services(read_catalogue('[db]\nresources = ["db"]\nrequest = ["ask", "{address}"]\n'))
    address = ResourceState("ip", "ocf:heartbeat:IPaddr2", "Started", ("n2",))
    state = with_standby(
        REPLICA._replace(role="Promoted"), REPLICA._replace(nodes=("n3",)), address, standby=standby
    )
    known = requests, running([1, 1, 1], 3, 2)
    plan = ask(state, "n1", *known, crm=DATABASE, handover=AFTER_THE_STANDBY, live=True)
    assert plan.answer is answer


@pytest.mark.parametrize("standby", [True, False])
def test_the_answer_after_the_standby_ends_it_too(ask, standby):
    plan = ask(with_standby(standby=standby), "n1")
    assert (("crm_standby --node n1 --delete", "n2") in plan.return_commands) is standby


@pytest.mark.parametrize("findings", [[], [finding(Severity.WARNING)]])
def test_a_diagnosis_is_only_suggested_if_it_has_something_to_show(ask, findings):
    on = {"n3": [Readiness(), *findings]}
    plan = ask(cluster(3), "n1 n2", running([1, 1, 1], 3, 2), on=on, live=True)
    assert (plan.answer, bool(plan.next_command)) == (NO, bool(findings))


def test_a_doubt_is_listed_beside_a_no_and_says_nothing_about_the_reboot(ask):
    groups = frozenset({"n1"}), frozenset({"n2"})
    on = {"n2": [finding(Severity.WARNING, data=DifferingSettings(("db",), groups))]}
    plan = ask(cluster(3, "n3"), "n1", crm=DATABASE, handover=PROMOTION, on=on)
    assert (plan.answer, plan.reboots[0].doubts) == (NO, ())
    assert "  - in doubt: what was found" in "\n".join(printed(plan))


@pytest.mark.parametrize(("name", "start"), [("n1", "on n1, what"), ("was", "what")])
def test_a_quoted_finding_names_its_node_once(name, start):
    assert ExaminedNode(name, Facts({})).quote(finding()).startswith(start)


CONTINUES, MOVE = ResourceChange("a", "continue"), ResourceChange("b", "move")


@table(
    {
        "nothing": (YES, PlanOutcome.HARMLESS, {}),
        "a clone continues": (YES, PlanOutcome.HARMLESS, {"changes": (CONTINUES,)}),
        "a move": (MOVES, PlanOutcome.DISRUPTIVE, {"changes": (CONTINUES, MOVE)}),
        "a doubt": (UNKNOWN, PlanOutcome.INCOMPLETE, {"changes": (MOVE,), "unknown": ("why",)}),
        "an objection": (NO, PlanOutcome.DISRUPTIVE, {"objections": ("why",)}),
        "both": (NO, PlanOutcome.DISRUPTIVE, {"objections": ("why",), "unknown": ("why",)}),
    }
)
def test_the_worst_reason_decides(row):
    plan = StopPlan(("n1",), False, **row[2])
    assert (plan.answer, plan.outcome) == row[:2]
