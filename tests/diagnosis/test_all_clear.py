"""The conditions that withhold an all-clear, with a row for each alternative."""

from types import SimpleNamespace

import pytest

from hadoctor.diagnosis import coverage, services
from hadoctor.diagnosis.stop import judge
from hadoctor.engine.dropped_input import NO_RULE_RAN, notable_gaps
from hadoctor.facts import Facts
from hadoctor.facts.node.replication import CopyState, Replications
from hadoctor.facts.subject import COROSYNC, SETUP, Input, Subject

BROKEN, CATCHING_UP = CopyState.BROKEN, CopyState.CATCHING_UP
OTHER_STATES = [state for state in CopyState if state not in (BROKEN, CATCHING_UP)]


@pytest.mark.parametrize(
    ("primaries", "states", "lacks_replica"),
    [
        (["n1"], [BROKEN], True),
        (["n1"], [CATCHING_UP], True),
        *((["n1"], [BROKEN, state], False) for state in OTHER_STATES),
        (["n1"], [], False),
        ([], [BROKEN], False),
    ],
)
def test_when_no_replica_can_take_over(monkeypatch, primaries, states, lacks_replica):
    replicas = [SimpleNamespace(report=SimpleNamespace(state=state)) for state in states]
    replication = SimpleNamespace(primaries=primaries, replicas=replicas)
    facts = {Replications: Replications({"db": replication})}
    monkeypatch.setattr(coverage, "best_member_view", lambda _: SimpleNamespace(facts=facts))
    assert any(coverage._without_fit_replica(None)) is lacks_replica


@pytest.mark.parametrize(
    ("has_fencing", "kind", "is_online", "answering", "may_run"),
    [
        (False, "member", False, [], True),
        (None, "member", False, [], True),
        (True, "member", False, [], False),
        (False, "remote", False, [], False),
        (False, "member", True, [], False),
        (False, "member", False, ["n2"], False),
    ],
)
def test_which_node_may_still_run_services(has_fencing, kind, is_online, answering, may_run):
    node = SimpleNamespace(name="n2", type=kind, online=is_online)
    state = SimpleNamespace(fencing_enabled=has_fencing, nodes=[node])
    assert bool(services._assumed_idle(state, answering)) is may_run


@pytest.mark.parametrize(
    ("condition", "is_seen", "action", "objects"),
    [
        ("requests", True, "stay", True),
        ("requests", True, "move", False),
        ("requests", True, "promote", False),
        ("requests", False, "continue", True),
        ("requests", False, "stay", False),
        ("replicas", True, "stay", False),
    ],
)
def test_which_fault_speaks_against_a_standby(monkeypatch, condition, is_seen, action, objects):
    fault = SimpleNamespace(condition=condition, resource="db")
    cluster = SimpleNamespace(service_faults=lambda: [fault])
    monkeypatch.setattr(judge, "on_standby", lambda *_: False)
    monkeypatch.setattr(judge, "is_seen", lambda _: is_seen)
    stop = SimpleNamespace(cluster=cluster, state=None, leaving=())
    changes = [SimpleNamespace(resource="db", action=action)]
    assert bool(judge._StopJudge._service_faults(stop, changes)) is objects


CONFIGURATION = Subject(Input("corosync.conf", "corosync.conf"), Facts({}), scope=COROSYNC)
STEPS = (Input("a.sh", SETUP),)


@pytest.mark.parametrize(
    ("subjects", "fields", "is_gap"),
    [
        ([CONFIGURATION], {}, True),
        ([], {"inputs": STEPS}, True),
        ([], {"uncounted": SimpleNamespace(checked=0, inputs=STEPS)}, True),
        ([], {}, False),
        ([CONFIGURATION], {"checked": 1}, False),
        ([CONFIGURATION], {"uncounted": SimpleNamespace(checked=1, inputs=())}, False),
        ([CONFIGURATION], {"findings": ["one"]}, False),
        ([CONFIGURATION], {"cut_off": ["one"]}, False),
    ],
)
def test_a_check_without_any_rule_says_so(subjects, fields, is_gap):
    empty = dict.fromkeys(("checked", "uncounted", "inputs", "findings", "cut_off", "skipped"), ())
    gaps = notable_gaps(SimpleNamespace(**empty | fields), subjects)
    assert (NO_RULE_RAN in str(gaps)) is is_gap
