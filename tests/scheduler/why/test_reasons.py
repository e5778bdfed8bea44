"""The reasons that the search finds, with the scheduler of each release."""

import pytest

from hadoctor.diagnosis.next_command import NextCommand
from hadoctor.report.why import cause_lines, remedy_lines
from tests.scheduler.verdict.available import each_scheduler  # noqa: F401 a fixture
from tests.scheduler.why.clusters import FENCED, FIXTURES, WEB, ask, cib, commands, facts

pytestmark = pytest.mark.real

DB = "primitive db ocf:pacemaker:Dummy op monitor interval=10s"
PG = (
    "primitive pg ocf:pacemaker:Stateful op monitor interval=10s role=Promoted"
    " op monitor interval=11s role=Unpromoted; clone pgs pg meta promotable=true"
)
SAVED = {
    "ban-and-standby web": [["leftover cli-ban-web-on-alpha", "standby standby"]],
    "chain-to-attribute app": [["order o-app", "order o-db", "ban needs-san"]],
    "ticket vip": [["colocation c-vip", "needs_ticket t-store", "ticket site-east"]],
    "capacity report": [["capacity alpha", "capacity beta"]],
    "ping mail": [["ban needs-uplink"]],
    "not-promoted pg": [["promotion_score master-pg", "ban no-primary-on-alpha"]],
    "threshold-in-opt-in-group portal": [
        ["group g-portal", "failure alpha", "opt_in symmetric-cluster"]
    ],
    "stopped-by-default queue": [["setting target-role"]],
    "date-rule batch": [["ban change-freeze"]],
    "remote-connection sensor": [
        ["ban only-edge", "connection edge1", "failure alpha", "failure beta"]
    ],
    "pulled-away db alpha": [["colocation c-backup", "leftover cli-prefer-backup"]],
    "two-reasons shop": [["setting target-role"], ["ban keep-off"]],
}
WORDS = {
    "ban-and-standby": "bans 'web' from alpha  (ban-and-standby.xml:39)",
    "chain-to-attribute": "san_path is not set on alpha and beta",
    "capacity": "memory: has 16; used: 12 by 'vm-big'; needed: 8 for 'report'",
    "ping": "pingd is 0 on alpha and beta",
    "threshold-in-opt-in-group": "has reached migration-threshold=1",
    "stopped-by-default": "inherits target-role=Stopped from rsc_defaults",
    "date-rule": "before 2099-01-01",
    "two-reasons": "through tag 'retired'",
}


def text(answer):
    lines = (*cause_lines(answer), *remedy_lines(answer, NextCommand("hadoctor diagnose")))
    return "\n".join("".join(piece for _, piece in line) for line in lines)


@pytest.mark.parametrize("question", SAVED)
def test_saved_clusters(question, monkeypatch):
    file, *asked = question.split()
    monkeypatch.chdir(FIXTURES)
    answer = ask(f"{file}.xml", *asked)
    assert facts(answer) == SAVED[question]
    assert answer.topics[0].explanation.remedies
    assert WORDS.get(file, "") in text(answer)
    assert not answer.well


def failed(node, task="monitor_10000", code=1, name="web"):
    return f"--op-inject={name}_{task}@{node}={code}"


CASES = {
    "sticky": (
        f"{WEB} meta resource-stickiness=100; location l web 50: alice",
        [failed("alice", "stop_0", 0), failed("bob", "start_0", 0)],
        "web",
        "running",
        [["stickiness resource-stickiness"]],
    ),
    "spread": (WEB, [], "web bob", "elsewhere", [["no_preference bob"]]),
    "unmanaged": (
        f"{WEB}; property maintenance-mode=true",
        [failed("alice", "start_0", 0)],
        "web",
        "unmanaged",
        [["property maintenance-mode"]],
    ),
    "blocked": (WEB, [failed("alice", "stop_0")], "web", "blocked", [["failure alice"]]),
    "no fence device": (
        f"{WEB}; property stonith-enabled=true",
        [],
        "web",
        "stopped",
        [["no_fence_device"]],
    ),
    "about to move": (
        f"{WEB} meta migration-threshold=1",
        [failed("alice")],
        "web",
        "starting",
        [],
    ),
    "restarts with another": (
        f"{WEB}; {DB}; order o db web; location l db inf: bob",
        [failed("bob", name="db")],
        "web",
        "restarting",
        [["order o", "failure bob"]],
    ),
    "loop of orders": (
        f"{WEB}; {DB}; order a db web; order b web db",
        [],
        "web",
        "stopped",
        [["order a", "order b"]],
    ),
    "waits for a promotion": (
        f"{WEB}; {PG} target-role=Stopped; order o pgs:promote web:start",
        [],
        "web",
        "stopped",
        [["order o", "setting target-role"]],
    ),
    "missing instance": (
        f"{WEB}; clone c web; location l c -inf: bob",
        [],
        "c",
        "running",
        [["ban l"]],
    ),
    "standby": (
        f"node 1: alice attributes standby=on; node 2: bob; {WEB}",
        [],
        "alice",
        "standby",
        [["standby standby"]],
    ),
    "lost": (f"{WEB}; {FENCED}", ["--node-fail=bob"], "bob", "fencing", [["absent bob"]]),
    "fenced for a stop": (
        f"{WEB}; {FENCED}; location l web 9: bob",
        [failed("bob", "stop_0")],
        "bob",
        "fencing",
        [["failure bob"]],
    ),
    "idle": (f"{WEB}; location l web -inf: bob", [], "bob", "idle", [["ban l"]]),
}


@pytest.mark.parametrize("case", CASES)
def test_states(case, tmp_path):
    configuration, event, asked, state, reasons = CASES[case]
    answer = ask(cib(tmp_path, configuration, *event, settled=False), *asked.split())
    assert (answer.state, facts(answer)) == (state, reasons), text(answer)


def test_a_changed_parameter_is_in_the_words_of_the_scheduler(tmp_path):
    path = cib(tmp_path, "primitive web ocf:pacemaker:Dummy params state=/old")
    path.write_text(path.read_text().replace("/old", "/new"))
    assert "its parameters have changed" in text(ask(path, "web"))


def test_a_bundle(tmp_path):
    bundle = (
        '<bundle id="box"><podman image="i"/><network control-port="3121"/>'
        '<primitive id="app" class="ocf" provider="pacemaker" type="Dummy"/></bundle></resources>'
    )
    path = cib(tmp_path, f"{WEB}; location l web rule -inf: #kind eq cluster")
    path.write_text(
        path.read_text().replace("</resources>", bundle).replace('rsc="web', 'rsc="box')
    )
    for name in ("box", "app"):
        answer = ask(path, name)
        assert facts(answer) == [["ban l"]]
        assert answer.topics[0].explanation.remedies[0].result.endswith(("on alice", "on bob"))


def test_an_unhealthy_node(tmp_path):
    nodes = "node 1: alice attributes disk=red; node 2: bob"
    path = cib(tmp_path, f"{nodes}; {WEB}; property node-health-strategy=migrate-on-red")
    path.write_text(path.read_text().replace('name="disk"', 'name="#health-disk"'))
    answer = ask(path, "alice")
    assert (answer.state, facts(answer)) == ("unhealthy", [["health #health-disk"]])
    assert facts(ask(path, "web")) == [["health #health-disk"]]


def test_unfencing_is_not_called_fencing(tmp_path):
    device = "primitive fence stonith:fence_scsi params devices=/dev/a meta provides=unfencing"
    path = cib(tmp_path, f"{device}; property stonith-enabled=true")
    path.write_text(path.read_text().replace("/dev/a", "/dev/b"))
    answer = ask(path, "alice")
    assert answer.well
    assert "plans to unfence alice" in text(answer)


def test_what_only_tips_the_balance_is_not_a_reason():
    answer = ask(FIXTURES / "remote-connection.xml", "fence", "beta")
    assert facts(answer) == [["no_preference beta"]]


def test_a_start_that_is_only_delayed(tmp_path):
    configuration = f"{WEB}; property transition-delay=10min"
    answer = ask(cib(tmp_path, configuration, failed("alice", "stop_0", 0), settled=False), "web")
    assert answer.state == "starting"
    assert "will wait for transition-delay=10min" in text(answer)


def test_without_quorum(tmp_path):
    path = cib(tmp_path, WEB)
    path.write_text(path.read_text().replace('have-quorum="1"', 'have-quorum="0"'))
    answer = ask(path, "web")
    assert (answer.state, facts(answer)) == ("stopping", [["quorum"]])


def test_no_reason_is_invented(tmp_path):
    """No obstacle stands for the obsolete type of node that runs nothing."""
    path = cib(tmp_path, f"{WEB}; location l web -inf: bob")
    path.write_text(path.read_text().replace("<node ", '<node type="ping" '))
    answer = ask(path, "web")
    assert facts(answer) == []
    assert "no reason found" in text(answer)


def test_the_limit_is_reported():
    answer = ask(FIXTURES / "two-reasons.xml", "shop", runs=4)
    assert answer.runs == 4
    assert "the search is incomplete: the limit of 4 simulations was reached" in text(answer)
    assert not answer.topics[0].explanation.remedies


def test_a_dependency_is_not_the_remedy_if_there_is_another():
    answer = ask(FIXTURES / "chain-to-attribute.xml", "app")
    assert commands(answer) == ["crm node attribute alpha set san_path VALUE"]
    assert "'fs' will run on alpha and 'app' will run on" in text(answer)
    assert "delete o-" not in text(answer)


def test_passwords_stay_secret(tmp_path):
    web = "primitive web ocf:pacemaker:Dummy params passwd=hunter2-x"
    path = cib(tmp_path, web, failed("alice", "start_0", 6))
    path.write_text(path.read_text().replace("Simulated action result", "rejected hunter2-x"))
    said = text(ask(path, "web"))
    assert "rejected ****" in said
    assert "hunter2" not in said
