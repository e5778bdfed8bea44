"""Carries out one draw: it builds the cluster, breaks it, and watches the repair and the undo, or the
drill."""

from __future__ import annotations

import json
import time
from contextlib import ExitStack
from typing import NamedTuple

from ..cluster import Cluster
from ..inside import LabError
from ..judge import (
    COMMAND_LIMIT,
    fencing_failure,
    harm_of_drill,
    harm_of_repair,
    harm_of_undo,
    observe,
)
from ..lab import Lab
from ..layout import built
from ..state import State, at_rest
from .claims import (
    FAILED,
    PARTLY_REPAIRED,
    REPAIRED,
    Claim,
    claim_of_drill,
    claim_of_repair,
    claim_of_undo,
)
from .draw import COLLEAGUES, COPY_FILES, DRILL, ON_THE_NODE, Draw

_IGNORE = ("--ignore", "TIM,FEN033")
"""The nodes have no watchdog, and no time service, which saves processor time."""


class SetUpError(Exception):
    """The cluster did not get to the state that was drawn, so nothing is known about hadoctor."""


class Verdict(NamedTuple):
    """`claim` is hadoctor's about the repair or the drill. `other_claim` is that about the undo, or the
    answer of `plan --stop`."""

    claim: Claim
    other_claim: str
    violations: list[str]


def trial(lab: Lab, drawn: Draw) -> Verdict:
    """Prints the log of the draw while it runs."""
    print(f"seed {drawn.seed}: {drawn}", flush=True)
    with ExitStack() as stack:
        try:
            cluster = stack.enter_context(built(lab, drawn.layout))
            broken = None if drawn.way == DRILL else _broken(cluster, drawn)
        except LabError as error:
            raise SetUpError(str(error)) from error
        verdict = _repair_and_undo(cluster, drawn, broken) if broken else _drill(cluster, drawn)
        if verdict.violations:
            print(cluster.logs(lines=3000))
        return verdict


def _broken(cluster: Cluster, drawn: Draw) -> State:
    """Returns the state after the faults have had their own effects, such as a fencing."""
    victim = cluster[drawn.victim]
    for fault in drawn.faults:
        fault.happen(cluster, victim)
    time.sleep(cluster.plan.noticed)
    state = at_rest(cluster)
    if drawn.colleague and state.fencers:
        cluster[max(state.fencers)].sh(COLLEAGUES[drawn.colleague], check=True)
        state = at_rest(cluster)
    if state.busy:
        raise SetUpError(f"the cluster does not come to rest:\n{state}\n{cluster.logs()}")
    return state


def _repair_and_undo(cluster: Cluster, drawn: Draw, broken: State) -> Verdict:
    local = drawn.way == ON_THE_NODE
    machine = cluster[drawn.victim] if local else cluster.desk
    shared = ["--yes"] if local else ["--yes", "--on", drawn.layout.hosts[0]]
    shared += ["--stop-cluster", "lab"] * drawn.stop_cluster
    options = ["--fix" if drawn.way == COPY_FILES else drawn.way, *_IGNORE]
    options += ["--allow", drawn.allow] * (drawn.allow != "none")

    repaired = observe(cluster, machine, "diagnose", *options, *shared, before=broken)
    if repaired.ran.code == 2:
        raise SetUpError(f"hadoctor does not accept the options: {repaired.ran.err}")
    harm = harm_of_repair(repaired, failover=drawn.allow == "failover")
    violations = [f"repair: {what}" for what in harm]

    # No fault touches a fence device, so every node with quorum could fence before the repair.
    must_fence, last, undo = bool(broken.fencers), repaired.after, "no undo"
    claim = claim_of_repair(repaired.ran)
    if claim.kind in (REPAIRED, PARTLY_REPAIRED, FAILED) or repaired.after != broken:
        undone = observe(cluster, machine, "undo", *shared, before=repaired.after)
        violations += [f"undo: {what}" for what in harm_of_undo(undone)]
        last, undo = undone.after, claim_of_undo(undone.ran)
        if "cannot be fenced" in undone.said and undo != "undo refused":
            must_fence = False
    if must_fence:
        violations += [f"at the end: {what}" for what in fencing_failure(cluster, last)]
    return Verdict(claim, undo, violations)


def _drill(cluster: Cluster, drawn: Draw) -> Verdict:
    """The drill runs on the tested node, as the manual recommends."""
    before = at_rest(cluster)
    tested = cluster[dict(before.places)["vip"]]
    for fault in drawn.faults:
        for node in cluster.nodes:
            if node is not tested:
                fault.happen(cluster, node)
    if drawn.faults:
        before = at_rest(cluster)
    question = ("plan", "--stop", tested.name, "--all", "--format", "json")
    answered = tested.hadoctor(*question, timeout=COMMAND_LIMIT)
    answer = json.loads(answered.out)["stop"]["answer"]
    print(f"{tested.name}$ hadoctor {' '.join(question)}\n{answered.out}{answered.err}")
    drilled = observe(cluster, tested, "drill", tested.name, "--yes", *_IGNORE, before=before)
    violations = [f"drill: {what}" for what in harm_of_drill(drilled, tested.name)]
    if answer == "unsafe" and drilled.interruptions:
        violations.append("drill: it did what plan --stop calls unsafe")
    return Verdict(claim_of_drill(drilled.ran), f"plan --stop: {answer}", violations)
