"""A pair of nodes with nginx and its address, which goes through the states that a dialogue needs.

The findings come from the real rules. The jobs are made by hand, as no scheduler runs here."""

from __future__ import annotations

import json
from types import SimpleNamespace
from typing import NamedTuple

from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.survey import NodeResult
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import FailCount, Failure
from hadoctor.facts.node.readiness import Readiness
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.work.cleanups import forced_cleanup
from hadoctor.repair.work.step import EDITS_CIB, CuredSymptom, Disruption, Repair, Run
from hadoctor.scheduler.transition import ClusterAction
from hadoctor.thing import resources
from tests.cli.test_one_verdict import NODES, Case, diagnosed, state_of
from tests.repair.decisions.fakes import FakeCluster, Fault

ERROR = 'open() "/srv/www/site.conf" failed (2: No such file or directory)'
_OF_THE_HOSTS = ("FEN", "RUN007", "RUN050", "RUN444")
"""The rules that compare the status with the hosts, whose facts stay the same here."""
INFINITY = 1_000_000
_COULD_START = {Readiness: Unknown("not asked")}
"""On the saved n2, nginx fails its configuration test."""
SERVICES = ("nginx-ip", "nginx")

_LISTENS = {RunningServices: NODES["n1"].facts[RunningServices]}
"""The sockets of nginx, which only count on the node where it runs."""


def _after_move():
    """Returns the saved nodes with the virtual IP on n2 instead of n1."""
    texts = {name: node.texts["ip-addr.json"] for name, node in NODES.items()}
    interfaces = {name: json.loads(text.data) for name, text in texts.items()}
    for source, target in zip(interfaces["n1"], interfaces["n2"], strict=True):
        for address in [item for item in source["addr_info"] if item["local"] == "10.10.0.101"]:
            source["addr_info"].remove(address)
            target["addr_info"].append(address)
    moved = {
        name: text._replace(data=json.dumps(interfaces[name]).encode())
        for name, text in texts.items()
    }
    return {
        name: node._replace(texts={**node.texts, "ip-addr.json": moved[name]})
        for name, node in NODES.items()
    }


_AFTER_MOVE = _after_move()


def state(*, on="", failed=(), standby=False, minute=0):
    """nginx runs `on` a node or nowhere, and its start has `failed` on these. n2 may be on standby."""
    nginx = {"": "stopped", "n1": "running", "n2": "on n2"}[on]
    plain = state_of(Case(nginx, "standby" if standby else "online"))
    moved = (
        item._replace(nodes=(on,)) if on and item.id == "nginx-ip" else item
        for item in plain.resources
    )
    when = f"Sun Jan  3 03:{minute:02}:00 2027"
    return plain._replace(
        resources=tuple(moved),
        failures=tuple(
            Failure("nginx", "start", node, 1, "error", when=when, logged=(ERROR,), by_service=True)
            for node in failed
        ),
        fail_counts=tuple(FailCount("nginx", node, INFINITY) for node in failed),
    )


def moves(origin, node, names=SERVICES):
    return Prediction(
        lines=tuple(f"move {name} from {origin} to {node}" for name in names),
        losses=frozenset(LiveLoss(LossKind.MOVE, name, f"{name} moves") for name in names),
        affected=frozenset(names),
        reactions=tuple(ClusterAction("move", name, node, origin) for name in names),
    )


def starts(node, resource="nginx"):
    return Prediction(
        (f"start {resource} on {node}",), reactions=(ClusterAction("start", resource, node),)
    )


def job_of(title, code, steps, prediction, about=(), *, name="", **fields):
    cures = (CuredSymptom(code, "", tuple(about)),)
    disruption = Disruption.FAILOVER if prediction.outages else Disruption.NONE
    work = Repair(title, cures, steps, disruption, preview=prediction.effect_lines, name=name)
    return Job(title, work, "n1", cures, prediction, **fields)


def cleanup(node, prediction, **fields):
    steps = (Run(forced_cleanup("nginx", node), EDITS_CIB),)
    title = f"clear the failures of 'nginx' on {node}"
    return job_of(title, "RUN044", steps, prediction, resources("nginx"), **fields)


def end_of_standby(prediction):
    attribute = "crm_attribute", "--node", "n2", "--name", "standby"
    steps = (Run((*attribute, "--delete"), EDITS_CIB, (*attribute, "--update", "on")),)
    return job_of(
        "end the standby (n2)",
        "RUN064",
        steps,
        prediction,
        name="take n2 out of standby",
        who="root set it 5 min ago",
    )


class Stage(NamedTuple):
    state: object
    jobs: tuple[Job, ...] = ()


class Site(FakeCluster):
    """Each job that is applied leads to the next stage."""

    def __init__(self, *stages: Stage, **fields) -> None:
        jobs = dict.fromkeys(job for stage in stages for job in stage.jobs)
        lasting = {"roll back": Status.STUCK}
        faults = [Fault(job, answers=lasting if job.cleanups else {}) for job in jobs]
        super().__init__(faults, **fields)
        self._stages = stages

    @property
    def _stage(self) -> Stage:
        return self._stages[len(self.applied)]

    def open_jobs(self):
        return list(self._stage.jobs)

    def _poll(self, _access, _names):
        answer = "n1", SimpleNamespace(cluster=self._stage.state)
        return SimpleNamespace(in_transition=self.is_reacting, pacemaker=lambda: answer)

    def diagnosis(self, scope):
        case = Case(view="on n1" if scope.is_local else "all", ignore=_OF_THE_HOSTS)
        status = self._stage.state
        has_moved = any(item.id == "nginx-ip" and "n2" in item.nodes for item in status.resources)
        saved = _AFTER_MOVE if has_moved else NODES
        diagnosis = diagnosed(case, status, _COULD_START | _LISTENS, saved)
        if scope.is_local:
            return diagnosis
        results = [NodeResult(name, node, SshRoute(), (3, 11)) for name, node in NODES.items()]
        snapshots = diagnosis.snapshots._replace(local_member_name="n1", ssh_results=results)
        return diagnosis._replace(snapshots=snapshots)
