"""Carries out one draw: it builds the cluster, breaks it, and watches the repair and the undo."""

from __future__ import annotations

import time
from contextlib import ExitStack
from typing import NamedTuple

from ..cluster import Cluster
from ..inside import LabError
from ..judge import Observed, State, at_rest, fencing_failure, harm_of_repair, harm_of_undo, observe
from ..lab import Lab
from ..layout import built
from .draw import COLLEAGUES, COPY_FILES, ON_THE_NODE, Draw


class SetUpError(Exception):
    """The cluster did not get to the state that was drawn, so nothing is known about hadoctor."""


class Verdict(NamedTuple):
    """`repair` and `undo` say what hadoctor claims to have done."""

    repair: str
    undo: str
    violations: list[str]


def trial(lab: Lab, drawn: Draw) -> Verdict:
    """Prints the log of the draw while it runs."""
    print(f"seed {drawn.seed}: {drawn}", flush=True)
    with ExitStack() as stack:
        try:
            cluster = stack.enter_context(built(lab, drawn.layout))
            broken = _broken(cluster, drawn)
        except LabError as error:
            raise SetUpError(str(error)) from error
        verdict = _repair_and_undo(cluster, drawn, broken)
        if verdict.violations:
            print(cluster.logs(lines=150))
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
    # The nodes have no watchdog, and no time service, which saves processor time.
    options = ["--fix" if drawn.way == COPY_FILES else drawn.way, "--ignore", "TIM,FEN033"]
    options += ["--allow", drawn.allow] * (drawn.allow != "none")

    repaired = observe(cluster, machine, "diagnose", *options, *shared, before=broken)
    if repaired.ran.code == 2:
        raise SetUpError(f"hadoctor does not accept the options: {repaired.ran.err}")
    harm = harm_of_repair(repaired, failover=drawn.allow == "failover")
    violations = [f"repair: {what}" for what in harm]

    # No fault touches a fence device, so every node with quorum could fence before the repair.
    must_fence, last, undo = bool(broken.fencers), repaired.after, "no undo"
    repair = _claim_of_repair(repaired)
    if repair not in ("refused", "saw nothing") or repaired.after != broken:
        undone = observe(cluster, machine, "undo", *shared, before=repaired.after)
        violations += [f"undo: {what}" for what in harm_of_undo(undone)]
        last, undo = undone.after, _claim_of_undo(undone)
        if "cannot be fenced" in undone.said and undo != "undo refused":
            must_fence = False
    if must_fence:
        violations += [f"at the end: {what}" for what in fencing_failure(cluster, last)]
    return Verdict(repair, undo, violations)


def _claim_of_repair(repaired: Observed) -> str:
    if "FAILED" in repaired.said or "the cluster is not as before" in repaired.said:
        return "failed"
    if "and verified" in repaired.said:
        return "repaired" if repaired.ran.code == 0 else "partly repaired"
    return "refused" if repaired.ran.code else "saw nothing"


def _claim_of_undo(undone: Observed) -> str:
    if "no repair to undo" in undone.said:
        return "nothing to undo"
    if "nothing was undone" in undone.said:
        return "undo refused"
    return f"undo ended with {undone.ran.code}" if undone.ran.code else "undone"
