"""Rollouts of each shape, for a healthy cluster of the lab. No finding is needed to carry them out.

`python -m tests.lab.rollouts KIND [OBJECTION]`, `resume` or `undo` runs on the desk, and prints the outcome.
"""

from __future__ import annotations

import sys
from collections.abc import Callable

from hadoctor.collect.probe.node import probe_configurations
from hadoctor.collect.remote.survey import NodeResult, survey
from hadoctor.repair.apply import run
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.conf_checks import conf_test
from hadoctor.repair.observe.health import Approval
from hadoctor.repair.observe.run_record import RunOutcome, RunState
from hadoctor.repair.work.actions import (
    Action,
    InMaintenance,
    Install,
    Need,
    NewKey,
    OnStandby,
    Reload,
    Require,
    Rollout,
    SetProperty,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.work.refusal import RefusedError, refuse_any
from hadoctor.repair.work.step import FILE_ARG, Disruption
from hadoctor.target import DEFAULT_TARGETS

from .cluster import CHECKOUT, Cluster
from .faults import CONF, KEY
from .inside import Result

UNITS = ("corosync", "pacemaker")
Nodes = tuple[str, ...]


def _edit(nodes: Nodes, conf: bytes, old: bytes, new: bytes) -> Install:
    edited = TextEdit(conf, conf.replace(old, new))
    return Install(nodes, CONF, edited, conf_test(FILE_ARG, DEFAULT_TARGETS.corosync))


def _harmless(nodes: Nodes, conf: bytes) -> Install:
    return _edit(nodes, conf, b"version: 2\n", b"version: 2\n    max_messages: 16\n")


def _stop(nodes: Nodes, conf: bytes) -> Action:
    return WhileStopped(nodes, UNITS, (_edit(nodes, conf, b"aes256", b"aes128"),))


def _broken(nodes: Nodes, conf: bytes) -> Action:
    """Corosync accepts this file, but does not start: it cannot open its log."""
    content = TextEdit(conf, conf.replace(b"/var/log/corosync/", b"/var/log/missing/"))
    return WhileStopped(nodes, UNITS, (Install(nodes, CONF, content),))


def _restarts(nodes: Nodes) -> tuple[WhileStopped, ...]:
    return tuple(WhileStopped((one,), UNITS) for one in nodes)


KINDS: dict[str, Callable[[Nodes, bytes], tuple[Action, ...]]] = {
    "reload": lambda nodes, conf: (
        _harmless(nodes, conf),
        Reload(nodes[0]),
        SetProperty("stonith-timeout", "90s"),
    ),
    "key": lambda nodes, _: (Install(nodes, KEY, NewKey(nodes[0])), Reload(nodes[0])),
    "rolling": lambda nodes, conf: (_harmless(nodes, conf), InMaintenance(_restarts(nodes))),
    "standby": lambda nodes, conf: (
        _harmless(nodes, conf),
        *(OnStandby(one.nodes[0], (one,)) for one in _restarts(nodes)),
    ),
    "frozen": lambda nodes, conf: (InMaintenance((_stop(nodes, conf),)),),
    "broken": lambda nodes, conf: (InMaintenance((_broken(nodes, conf),)),),
    "outage": lambda nodes, conf: (_stop(nodes, conf),),
}


def command(cluster: Cluster, *words: str) -> list[str]:
    return ["env", f"PYTHONPATH={CHECKOUT}", cluster.desk.python, "-Bum", __name__, *words]


def rolled_out(cluster: Cluster, *words: str) -> Result:
    result = cluster.desk.run(*command(cluster, *words), timeout=600)
    print(result.out, result.err, flush=True)
    return result


def _rollout(kind: str, visits: tuple[NodeResult, ...], sessions: Sessions) -> Rollout:
    nodes = tuple(one.name for one in visits)
    conf = sessions.access.world(nodes[0]).read(CONF)
    assert isinstance(conf, bytes)
    actions = (Require(Need.MEMBERS, nodes), *KINDS[kind](nodes, conf))
    return Rollout(nodes, actions, Disruption.FAILOVER)


def _outcome(
    kind: str, objection: str, visits: tuple[NodeResult, ...], sessions: Sessions
) -> RunOutcome:
    gate = Gate(sessions.access, sessions)
    if kind == "resume":
        latest = run.read_runs(sessions)[-1]
        return run.resume(latest, sessions, _accepted(gate.predict_remainder(latest)), print)
    if kind == "undo":
        latest = run.read_runs(sessions)[-1]
        prediction = run.predict_undo(latest, sessions)
        refuse_any(prediction.objections)
        return run.undo_run(latest, sessions, _accepted(prediction), print)
    rollout = _rollout(kind, visits, sessions)
    prediction = gate.rollout(rollout)
    print(*prediction.lines, sep="\n")
    refuse_any(prediction.objections)
    return run.run_rollout(kind, rollout, sessions, _accepted(prediction), print, lambda: objection)


def _accepted(prediction: Prediction) -> Approval:
    return Approval(Disruption.FAILOVER, prediction.losses)


def main(kind: str, objection: str = "") -> None:
    visits = survey(["n1"], collect_node=probe_configurations).node_results
    with Sessions(visits) as sessions:
        try:
            outcome = _outcome(kind, objection, visits, sessions)
        except RefusedError as error:
            outcome = RunOutcome("", RunState.REFUSED, str(error))
    print(f"{outcome.state.value}: {outcome.why}")


if __name__ == "__main__":
    main(*sys.argv[1:])
