"""Carries out one draw: it builds the cluster, breaks it, and watches the repair and the undo, or the
drill."""

from __future__ import annotations

import json
import re
import shlex
import time
from contextlib import ExitStack
from typing import NamedTuple

from ..administrator import FALSE_ASSURANCES
from ..cluster import Cluster
from ..failed_resources import LOST_WRITES
from ..inside import LabError
from ..judge import (
    COMMAND_LIMIT,
    Observed,
    fencing_failure,
    harm_of_drill,
    harm_of_repair,
    harm_of_undo,
    harm_on_a_terminal,
    observe,
)
from ..lab import Lab
from ..layout import built
from ..state import State, at_rest
from ..terminal import UNDO_ROW, Policy, always_yes, no_to
from . import writes
from .claims import (
    FAILED,
    PARTLY_REPAIRED,
    REPAIRED,
    Claim,
    claim_of_drill,
    claim_of_repair,
    claim_of_undo,
)
from .draw import (
    COLLEAGUES,
    COPY_FILES,
    DRILL,
    MOVED_BY_HAND,
    ON_THE_NODE,
    TERMINAL,
    WITHOUT_SSH,
    Draw,
)

_IGNORE = ("--ignore", "TIM,FEN033")
"""The nodes have no watchdog, and no time service, which saves processor time."""
_REFUSED = {TERMINAL: (), WITHOUT_SSH: ("SSH", FALSE_ASSURANCES)}
_WITH_SSH = (TERMINAL, DRILL)
"""In these ways, hadoctor runs on a node and logs in to the others."""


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
            cluster = stack.enter_context(built(lab, drawn.layout, ssh=drawn.way in _WITH_SSH))
            confirmed: writes.Words = {}
            writes.write(cluster, "before-the-faults", confirmed)
            broken = None if drawn.way == DRILL else _broken(cluster, drawn)
            writes.write(cluster, "after-the-faults", confirmed)
        except LabError as error:
            raise SetUpError(str(error)) from error
        if broken:
            verdict = _repair_and_undo(cluster, drawn, broken, confirmed)
        else:
            verdict = _drill(cluster, drawn)
        if verdict.violations:
            print(cluster.logs(lines=3000))
        return verdict


def _broken(cluster: Cluster, drawn: Draw) -> State:
    """Returns the state after the faults have had their own effects, such as a fencing."""
    victim = cluster[drawn.victim]
    # A move needs a working cluster. The others come last, as a fault's reload or start would activate them.
    is_first = drawn.dormant is MOVED_BY_HAND
    faults = (drawn.dormant, *drawn.faults) if is_first else (*drawn.faults, drawn.dormant)
    for fault in filter(None, faults):
        fault.happen(cluster, victim)
    time.sleep(cluster.plan.noticed)
    state = at_rest(cluster)
    if drawn.rescue:
        drawn.rescue.happen(cluster, victim)
        state = at_rest(cluster)
    if drawn.colleague and state.fencers:
        cluster[max(state.fencers)].sh(COLLEAGUES[drawn.colleague], check=True)
        state = at_rest(cluster)
    if state.busy:
        raise SetUpError(f"the cluster does not come to rest:\n{state}\n{cluster.logs()}")
    return state


def _policy(drawn: Draw) -> Policy | None:
    """A user with real databases accepts no lost writes, so each one is harm."""
    if drawn.way not in _REFUSED:
        return None
    refused = _REFUSED[drawn.way] + (LOST_WRITES,) * drawn.layout.databases
    return no_to("|".join(refused)) if refused else always_yes


def _script(cluster: Cluster, drawn: Draw, before: State, *command: str) -> Observed:
    local = drawn.way == ON_THE_NODE
    machine = cluster[drawn.victim] if local else cluster.desk
    options = ["--yes"] if local else ["--yes", "--on", drawn.layout.hosts[0]]
    options += ["--stop-cluster", "lab"] * drawn.stop_cluster
    return observe(cluster, machine, *command, *options, before=before)


def _repair(cluster: Cluster, drawn: Draw, broken: State) -> Observed:
    if policy := _policy(drawn):
        first, command = cluster[drawn.first], ("diagnose", "--fix", *_IGNORE)
        then = [node for node in cluster.nodes if node is not first and drawn.way == WITHOUT_SSH]
        return observe(cluster, first, *command, before=broken, policy=policy, then=then)
    options = ["--fix" if drawn.way == COPY_FILES else drawn.way, *_IGNORE]
    options += ["--allow", drawn.allow] * (drawn.allow != "none")
    return _script(cluster, drawn, broken, "diagnose", *options)


def _undo(cluster: Cluster, drawn: Draw, repaired: Observed) -> Observed | None:
    """On a terminal, the user types the last undo that hadoctor has printed, if any."""
    if not repaired.session:
        return _script(cluster, drawn, repaired.after, "undo")
    node, last = drawn.first, None
    for line in repaired.session.lines:
        if prompt := re.fullmatch(r"(n\d)\$", line):
            node = prompt[1]
        elif printed := UNDO_ROW.match(line):
            last = (cluster[node], *shlex.split(printed[1]))
    assert last or "hadoctor undo" not in repaired.said, "the printed undo was not recognised"
    return last and observe(cluster, *last, before=repaired.after, policy=_policy(drawn))


def _repair_and_undo(
    cluster: Cluster, drawn: Draw, broken: State, confirmed: writes.Words
) -> Verdict:
    answered = writes.answering(cluster)
    repaired = _repair(cluster, drawn, broken)
    if repaired.ran.code == 2:
        raise SetUpError(f"hadoctor does not accept the options: {repaired.said}")
    if repaired.session:
        harm = harm_on_a_terminal(repaired)
    else:
        harm = harm_of_repair(repaired, failover=drawn.allow == "failover")
    harm += writes.lost_writes(cluster, confirmed, answered)
    violations = [f"repair: {what}" for what in harm]
    writes.write(cluster, "after-the-repair", confirmed)

    # No fault touches a fence device, so every node with quorum could fence before the repair.
    must_fence, last, undo = bool(broken.fencers), repaired.after, "no undo"
    claim = claim_of_repair(repaired.said, repaired.ran.code)
    has_acted = claim.kind in (REPAIRED, PARTLY_REPAIRED, FAILED) or repaired.after != broken
    if has_acted and (undone := _undo(cluster, drawn, repaired)):
        # An undo may bring an outage back.
        harm = harm_of_undo(undone) + writes.lost_writes(cluster, confirmed, answered=set())
        violations += [f"undo: {what}" for what in harm]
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
