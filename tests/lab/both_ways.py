"""`python -m tests.lab.both_ways CODE PYTHON`, on a node: plans its repairs directly and through the
agent under that Python. If the plans are equal, the agent applies those for CODE and rolls them back."""

from __future__ import annotations

import json
import sys
from pathlib import Path

from hadoctor.cli.collector import Collector
from hadoctor.cli.options import Options
from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.node import probe_node
from hadoctor.collect.remote import route
from hadoctor.collect.remote.agent_source import PROBE_AGENT
from hadoctor.collect.remote.connection import connect
from hadoctor.collect.remote.route import READY, SshRoute
from hadoctor.collect.remote.world import RemoteWorld
from hadoctor.collect.snapshots import local_snapshots
from hadoctor.diagnosis.run import diagnose
from hadoctor.facts.node.gaps import Gaps, timed_out
from hadoctor.repair.apply.sessions import NodeSession
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.on_node.reversibility import planned_reversibility
from hadoctor.repair.plan.node_plan import plan_node
from hadoctor.repair.work.step_events import work_events

from .codes import group

OWN = (*sys.path, str(Path(__file__).parents[2]), "/dev/null")


def watch(bypassed: list[str]) -> None:
    """Notes the files and programs that are reached from now on without the agent."""

    def hook(event, arguments):
        if event == "subprocess.Popen" and READY not in arguments[1][-1]:
            bypassed.append(str(arguments[1]))
        reads = event in ("open", "os.listdir", "os.scandir") and isinstance(arguments[0], str)
        if reads and not arguments[0].startswith(OWN):
            bypassed.append(arguments[0])

    sys.addaudithook(hook)


def described(repair):
    """The messages of findings contain numbers that change."""
    return repr(repair._replace(cures=tuple(one.key for one in repair.cures)))


def timeouts(facts):
    """Returns the queries that got no answer in time. A plan lacks the repairs that depend on them."""
    return [gap.why for gap in facts.get(Gaps).by_fact.values() if timed_out(gap)]


def main(code: str, python: str) -> None:
    route.PYTHONS = python
    looker = Collector(Options())
    here = looker.poll()
    (node,) = here.snapshots.members
    with connect(SshRoute(), PROBE_AGENT) as connection:
        world = RemoteWorld(connection)
        there = diagnose(
            local_snapshots(probe_node(world).node, node.targets), looker.rules, looker.settings
        )
    direct = plan_node(here.report, node.facts, Machine(), node.targets, lambda _: True)
    bypassed: list[str] = []
    watch(bypassed)
    with connect(SshRoute(), PROBE_AGENT) as connection:
        remote = plan_node(
            there.report, there.facts, RemoteWorld(connection), node.targets, lambda _: True
        )
    found = {
        "python": world.python,
        "bypassed": bypassed[:],
        "broken": [*direct.broken, *remote.broken],
        "direct": list(map(described, direct.repairs)),
        "remote": list(map(described, remote.repairs)),
        "timeouts": {"direct": timeouts(node.facts), "remote": timeouts(there.facts)},
        "by_hand": [one.why for one in remote.procedures],
        "results": [],
    }
    wanted = [one for one in remote.repairs if any(group(s.code) == code for s in one.cures)]
    if wanted and found["direct"] == found["remote"]:
        with NodeSession(SshRoute()) as session:
            for one in wanted:
                permission = Prediction(checked_events=work_events(one))
                begun, ended = session.begin(one, permission), session.decide("a test")
                expected = "undone" if planned_reversibility(one).is_possible else "stuck"
                found["results"].append(
                    [begun.status.value, ended.status.value, expected, begun.why, ended.why]
                )
    print(json.dumps(found))


if __name__ == "__main__":
    main(*sys.argv[1:])
