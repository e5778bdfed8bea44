"""Rollouts of each shape, for a healthy cluster of the lab. No finding is needed to carry them out.

`python -m tests.lab.rollouts KIND [OBJECTION]`, `resume` or `undo` runs on the desk, and prints the outcome.
"""

from __future__ import annotations

import sys
from collections.abc import Callable

from hadoctor.inputs.snapshot import NodeSnapshot
from hadoctor.remote.survey import Visit, survey
from hadoctor.repair.procedures.new_conf import tested
from hadoctor.repair.rollout import run
from hadoctor.repair.rollout.actions import (
    Action,
    Edited,
    InMaintenance,
    Install,
    Need,
    NewKey,
    OnStandby,
    Reload,
    Require,
    Rollout,
    SetProperty,
    WhileStopped,
)
from hadoctor.repair.rollout.crew import Crew
from hadoctor.repair.rollout.preview import preview
from hadoctor.repair.step import FILE, Disruption
from hadoctor.target import DEFAULTS

from .cluster import CHECKOUT, Cluster
from .faults import CONF, KEY
from .inside import Result

UNITS = ("corosync", "pacemaker")
Nodes = tuple[str, ...]


def _edit(nodes: Nodes, conf: bytes, old: bytes, new: bytes) -> Install:
    edited = Edited(conf, conf.replace(old, new))
    return Install(nodes, CONF, edited, tested(FILE, DEFAULTS.corosync))


def _harmless(nodes: Nodes, conf: bytes) -> Install:
    return _edit(nodes, conf, b"version: 2\n", b"version: 2\n    max_messages: 16\n")


def _stop(nodes: Nodes, conf: bytes) -> Action:
    return WhileStopped(nodes, UNITS, (_edit(nodes, conf, b"aes256", b"aes128"),))


def _broken(nodes: Nodes, conf: bytes) -> Action:
    """Corosync does not start with this file."""
    return WhileStopped(nodes, UNITS, (Install(nodes, CONF, Edited(conf, conf + b"}\n")),))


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


def _rollout(kind: str, visits: tuple[Visit, ...], crew: Crew) -> Rollout:
    nodes = tuple(one.name for one in visits)
    conf = crew.world(nodes[0]).read(CONF)
    assert isinstance(conf, bytes)
    actions = (Require(Need.MEMBERS, nodes), *KINDS[kind](nodes, conf))
    return Rollout(nodes, actions, Disruption.FAILOVER)


def main(kind: str, objection: str = "") -> None:
    visits = survey(["n1"], look=lambda _: _EMPTY).visits
    with Crew(visits) as crew:
        if kind in ("resume", "undo"):
            latest = run.runs(crew)[-1]
            outcome = (run.resume if kind == "resume" else run.take_back)(latest, crew, print)
        else:
            rollout = _rollout(kind, visits, crew)
            print(*preview(rollout, visits).lines, sep="\n")
            outcome = run.carry_out(kind, rollout, crew, print, lambda: objection)
    print(f"{outcome.state.value}: {outcome.why}")


_EMPTY = NodeSnapshot("", 0, {}, {})

if __name__ == "__main__":
    main(*sys.argv[1:])
