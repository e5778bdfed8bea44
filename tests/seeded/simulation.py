"""What the real scheduler does with a configuration: a cold start, then the loss of each node.

It shares no code with hadoctor.
"""

from __future__ import annotations

import re
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from functools import cache
from itertools import combinations
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

from tests.patience import ENDLESS
from tests.stacks.stack import PATH

COLD_START = "after a cold start"
MOST_TRANSITIONS = 3
ACTION = re.compile(r"Resource action: +([^\s:]+)\S* +(start|stop|promote|demote) on (\S+)")

Step = tuple[str, str]
"""A resource, and `start` or `promote`."""
Placement = frozenset[tuple[Step, str]]
"""The steps that are in effect, each with its node."""


class Behaviour(NamedTuple):
    services: frozenset[str]
    """The primitives, without the fence devices."""
    placements: dict[str, Placement]
    steps: list[Step]
    """Those of the cold start, in the order of their execution."""
    dependencies: frozenset[tuple[Step, Step]]
    """The pairs of steps of which the second has to wait for the first."""


def _run(program: str, *arguments: str, **options) -> subprocess.CompletedProcess[str]:
    environment = {"PATH": PATH, "LC_ALL": "C"}
    return subprocess.run(
        [program, *arguments],
        capture_output=True,
        text=True,
        timeout=ENDLESS,
        env=environment,
        **options,
    )


@cache
def _empty_cib() -> str:
    return _run("cibadmin", "--empty", check=True).stdout


def build_cib(configuration: str, nodes: Sequence[str]) -> str:
    """Returns a CIB in which the nodes are online, nothing runs, and any clone can be promoted."""
    cib, section = ElementTree.fromstring(_empty_cib()), ElementTree.fromstring(configuration)
    cib.attrib.update({"have-quorum": "1", "dc-uuid": "1"})
    cib.remove(cib.find("configuration"))
    cib.insert(0, section)
    section.find("nodes").clear()
    cloned = [primitive.get("id") for primitive in section.iterfind(".//clone//primitive")]
    online = {"in_ccm": "true", "crmd": "online", "join": "member", "expected": "member"}
    add = ElementTree.SubElement
    for number, node in enumerate(nodes, 1):
        add(section.find("nodes"), "node", id=str(number), uname=node)
        state = add(cib.find("status"), "node_state", online, id=str(number), uname=node)
        transient = add(state, "transient_attributes", id=str(number))
        scores = add(transient, "instance_attributes", id=f"status-{number}")
        for name in cloned:
            # The last node is the best, as the scheduler puts other resources on the first.
            score = {"name": f"master-{name}", "value": str(100 + number)}
            add(scores, "nvpair", score, id=f"status-{number}-{name}")
    return ElementTree.tostring(cib, encoding="unicode")


def ask_crm_verify(cib: str) -> str | None:
    """Returns its objection, if it has one."""
    done = _run("crm_verify", "--verbose", "--xml-pipe", input=cib)
    return f"crm_verify: {done.stderr}" if done.returncode else None


def simulate(cib: str, nodes: Sequence[str]) -> Behaviour:
    primitives = ElementTree.fromstring(cib).iter("primitive")
    services = frozenset(p.get("id") for p in primitives if p.get("class") != "stonith")
    started, actions, graph = _settle(cib)
    placements = {COLD_START: _place(frozenset(), actions)}
    for node in nodes:
        remaining = frozenset(entry for entry in placements[COLD_START] if entry[1] != node)
        recovery = _settle(started, "--node-fail", node)[1]
        placements[f"after the loss of {node}"] = _place(remaining, recovery)
    steps = [(name, task) for name, task, _ in actions if task in ("start", "promote")]
    return Behaviour(services, placements, steps, frozenset(_dependencies(graph)))


def _settle(cib: str, *event: str) -> tuple[str, list[tuple[str, str, str]], str]:
    """Returns the CIB afterwards, the actions, and the graph of the first transition."""
    actions, graphs = [], []
    with tempfile.TemporaryDirectory() as folder:
        state, graph = Path(folder, "cib.xml"), Path(folder, "graph.xml")
        state.write_text(cib)
        for _ in range(MOST_TRANSITIONS):
            files = ("-x", str(state), "-O", str(state), "-G", str(graph))
            done = _run("crm_simulate", "--simulate", *files, *event, cwd=folder)
            assert "Transition Summary" in done.stdout, done.stderr
            graphs.append(graph.read_text())
            new, event = ACTION.findall(done.stdout), ()
            actions += new
            # Only what depends on a clone can need a further transition.
            if not new or "<clone" not in cib:
                break
        return state.read_text(), actions, graphs[0]


def _place(before: Placement, actions: list[tuple[str, str, str]]) -> Placement:
    placement = set(before)
    for name, task, node in actions:
        if task in ("start", "promote"):
            placement.add(((name, task), node))
        else:
            placement.discard(((name, "start" if task == "stop" else "promote"), node))
    return frozenset(placement)


def _dependencies(graph: str) -> Iterator[tuple[Step, Step]]:
    inputs, steps = {}, {}
    for synapse in ElementTree.fromstring(graph):
        action = synapse.find("action_set")[0]
        inputs[action.get("id")] = [event.get("id") for event in synapse.iterfind("inputs/*/*")]
        if action.tag == "rsc_op" and action.get("operation") in ("start", "promote"):
            name = action.find("primitive").get("id").partition(":")[0]
            steps[action.get("id")] = (name, action.get("operation"))

    @cache
    def earlier(action: str) -> frozenset[str]:
        direct = inputs.get(action, ())
        return frozenset(direct).union(*map(earlier, direct))

    for action, step in steps.items():
        yield from ((steps[other], step) for other in earlier(action) if other in steps)


def regressions(original: Behaviour, mutant: Behaviour) -> Iterator[str]:
    """Yields what the mutant does worse. A resource that only the original has is not compared, as a
    configuration without it can be meant."""
    services = original.services & mutant.services
    steps = sorted({step for step in original.steps if step[0] in services})

    def nodes(behaviour: Behaviour, case: str, step: Step) -> set[str]:
        return {node for placed, node in behaviour.placements[case] if placed == step}

    def are_together(behaviour: Behaviour, first: Step, second: Step) -> bool:
        cases = behaviour.placements
        return all(nodes(behaviour, c, first) == nodes(behaviour, c, second) for c in cases)

    for step in steps:
        for case in original.placements:
            if len(nodes(mutant, case, step)) < len(nodes(original, case, step)):
                yield f"{step[0]} does not {step[1]} {case}"
    for first, second in combinations(steps, 2):
        if are_together(original, first, second) and not are_together(mutant, first, second):
            yield f"{first[0]} and {second[0]} are apart"
    for first, second in sorted(original.dependencies):
        if {first, second} <= set(steps) & set(mutant.steps):
            was_first = original.steps.index(first) < original.steps.index(second)
            if was_first and mutant.steps.index(first) > mutant.steps.index(second):
                yield f"{' '.join(second)} comes before {' '.join(first)}"
