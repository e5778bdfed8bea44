"""Runs all probes, and returns all facts about this node.

The probes run in parallel, so the state of the resources is read before and after them. If it has changed,
rules that compare it with addresses or units are reported as not checked.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator, Mapping
from functools import partial
from typing import Any, NamedTuple, cast

from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, NodeText
from hadoctor.collect.inputs.snapshot_secrets import mask_messages
from hadoctor.collect.probe import configuration, identity
from hadoctor.collect.probe.conf_test import with_conf_test
from hadoctor.collect.probe.configuration import Texts
from hadoctor.collect.probe.declarations import Probe, declared
from hadoctor.collect.probe.failed_queries import (
    FailureRecordingWorld,
    SharedAnswers,
    best_effort,
    ignoring_failures,
)
from hadoctor.collect.probe.gather import call_or_unknown, gather
from hadoctor.collect.probe.log.failed_actions import cluster_state
from hadoctor.collect.probe.pacemaker import initial_state, recheck_state
from hadoctor.collect.probe.trouble import has_hidden_setting, may_have_reloaded_key, shows_trouble
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.gaps import Gaps, timed_out
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.readiness import Readiness
from hadoctor.facts.node.services import Services

HEAD_START = 0.2
"""The probes that pause between two readings start first. The others are held back for at most this many
seconds."""
CHANGES_TIMEOUT = 10.0
"""Seconds for finding the changes, and for each other step after the probes."""
HANG_SECONDS = 4
"""After this long, a pending action is asked what it waits for. Its timeout destroys that evidence."""


class ProbedNode(NamedTuple):
    """The facts about a node, and how long it took to find them."""

    node: NodeSnapshot
    seconds: dict[str, float]
    """The duration of each probe, by name."""


def all_probes(*, intrusive: bool = False) -> Iterator[Probe]:
    """Returns the declared probes; the intrusive ones only on request. If two probes find the same
    kind of fact, the later one replaces the other."""
    return iter(
        {
            probe.kind: probe for probe in declared("PROBES") if intrusive or not probe.is_intrusive
        }.values()
    )


def probe_node(
    world: World,
    progress: Callable[[str, int], None] = lambda name, total: None,
    *,
    intrusive: bool = False,
    also_intrusive: Collection[type] = (),
    while_waiting: Callable[[], object] = lambda: None,
) -> ProbedNode:
    """Runs all probes, and returns the current state of the node.

    `progress` is called as by `gather`. `while_waiting` is called once, to use the time that the probes
    wait. `also_intrusive` has the facts whose intrusive probes run even without `intrusive`."""
    # The modules of the probes are imported while crm_mon runs.
    initial = gather(
        world,
        [Probe(ClusterState, "glance", initial_state)],
        while_waiting=partial(declared, "PROBES"),
    )
    before = initial.facts[ClusterState]
    shared = SharedAnswers()
    probes = {probe.kind: probe for probe in all_probes(intrusive=intrusive)}
    probes |= {
        item.kind: item for item in all_probes(intrusive=True) if item.kind in also_intrusive
    }
    in_order = sorted(probes.values(), key=lambda probe: not probe.pauses)
    world_by_probe = {
        probe: FailureRecordingWorld(world, shared, is_intrusive=probe.is_intrusive)
        for probe in in_order
    }
    gathered = gather(
        world, _with_head_start(world_by_probe), progress, while_waiting=while_waiting
    )
    facts = {**gathered.facts, Gaps: _collect_gaps(world_by_probe, gathered.facts)}
    if isinstance(state := facts.get(ClusterState), ClusterState):
        facts[ClusterState] = call_or_unknown(lambda: _final_state(world, state, before))
        facts[ClusterState] = _with_look_ups(
            FailureRecordingWorld(world, shared), facts[ClusterState], facts
        )
    facts[Stack] = _tested_stack(world, facts)
    facts[Services] = _explained_services(world, facts)
    texts = facts.pop(Texts)
    by_name = {} if isinstance(texts, Unknown) else texts.by_name
    node = mask_messages(NodeSnapshot(_host_name(world), world.now(), by_name, facts))
    cib, trouble = by_name.get(CIB), shows_trouble(facts) or may_have_reloaded_key(facts)
    if trouble or (isinstance(cib, NodeText) and has_hidden_setting(cib.data)):
        node = _with_changes(world, node, trouble=trouble)
    return ProbedNode(node, dict(gathered.seconds))


def _with_look_ups(
    world: FailureRecordingWorld,
    state: ClusterState | Unknown,
    facts: Mapping[type, Any],
) -> Any:
    """Returns the state with what the node shows about failed and hanging actions."""
    if isinstance(state, Unknown):
        return state
    hangs = any(action.seconds >= HANG_SECONDS for action in state.pending_operations)
    if not (world.root and (hangs or state.failures or state.failed_probes)):
        return state
    from hadoctor.collect.probe.log.look_ups import with_look_ups

    readiness, firewall = facts.get(Readiness), facts.get(Firewall)
    needs = readiness.needs if isinstance(readiness, Readiness) else {}
    return _refined(
        world, lambda asked: with_look_ups(ignoring_failures(asked), state, needs, firewall), state
    )


def _tested_stack(world: World, facts: Mapping[type, Any]) -> Any:
    """Returns the fact `Stack`. If corosync is down, that says whether it accepts its configuration."""
    stack = facts[Stack]
    if isinstance(stack, Unknown) or stack.corosync or not (stack.has_corosync_conf and world.root):
        return stack
    return _refined(FailureRecordingWorld(world), partial(with_conf_test, facts=facts), stack)


def _refined(world: FailureRecordingWorld, step: Callable[[World], Any], known: Any) -> Any:
    """Returns the fact as a step refines it; unchanged if the step fails or takes too long."""
    probe = Probe(type(known), "reasons", partial(world.run_probe, step))
    result = gather(cast("World", world), [probe], timeout=CHANGES_TIMEOUT).facts[probe.kind]
    return known if isinstance(result, Unknown) else result


def _explained_services(world: World, facts: Mapping[type, Any]) -> Any:
    """Returns the fact `Services`, with the reasons why daemons are not up, and whether these still hold. A
    step that takes too long is left out."""
    from hadoctor.collect.probe.systemd.unit_failures import explain_services

    def after(step: Callable[..., Any], known: Any) -> Any:
        ask = partial(step, facts={**facts, Services: known})
        return _refined(FailureRecordingWorld(world), ask, known)

    explained = after(explain_services, facts[Services])
    if isinstance(explained, Unknown) or not shows_trouble(facts):
        return explained
    from hadoctor.collect.probe.systemd.retests import retest_failures

    return after(retest_failures, explained)


def _with_changes(world: World, node: NodeSnapshot, *, trouble: bool) -> NodeSnapshot:
    from hadoctor.collect.probe.changes.search import find_changes, find_setting_origins
    from hadoctor.facts.node.changes import Changes

    def ask_for_changes(recording: World) -> Changes:
        return (find_changes if trouble else find_setting_origins)(best_effort(recording), node)

    probe = Probe(
        Changes, "changes", partial(FailureRecordingWorld(world).run_probe, ask_for_changes)
    )
    return node._replace(
        facts={**node.facts, **gather(world, [probe], timeout=CHANGES_TIMEOUT).facts}
    )


def probe_configurations(world: World, *others: Probe) -> NodeSnapshot:
    """Returns only the configuration texts and releases of a node, which takes a fraction of the time that
    all probes need. The facts of the probes `others` are added."""
    facts = gather(world, (*configuration.TEXTS_PROBES, *identity.IDENTITY_PROBES, *others)).facts
    texts = facts.pop(Texts)
    by_name = {} if isinstance(texts, Unknown) else texts.by_name
    return NodeSnapshot(_host_name(world), world.now(), by_name, facts)


def _with_head_start(world_by_probe: dict[Probe, FailureRecordingWorld]) -> Iterator[Probe]:
    """Yields the probes, each bound to its own world. The probes that pause must come first. They
    get a head start: the others are held back until those have made their first reading, for at most
    HEAD_START.

    Otherwise that reading would compete with all other probes, and the pause after it would fall into a
    time when the processors are idle."""
    ahead = [world for probe, world in world_by_probe.items() if probe.pauses]
    deadline = time.monotonic() + HEAD_START
    for probe, world in world_by_probe.items():
        while ahead and not probe.pauses:
            ahead.pop().idle.wait(deadline - time.monotonic())
        yield probe._replace(ask=partial(world.run_probe, probe.ask))


def _collect_gaps(
    world_by_probe: dict[Probe, FailureRecordingWorld], facts: dict[type, Any]
) -> Gaps:
    """Returns the fact `Gaps`, which names a failed query for each fact that is incomplete."""
    by_fact = {}
    for probe, world in world_by_probe.items():
        fact = facts[probe.kind]
        timeouts = [
            gap
            for gap in (fact, *world.fatal_failures, *world.tolerated_failures)
            if timed_out(gap)
        ]
        # A rule skips an Unknown fact anyway, so that needs no gap. But a timeout is always recorded, and
        # before any other failure.
        if gaps := timeouts or ([] if isinstance(fact, Unknown) else world.tolerated_failures):
            by_fact[probe.kind.__name__] = gaps[0]
    return Gaps(by_fact)


def _host_name(world: World) -> str:
    data = world.read("/proc/sys/kernel/hostname", 256)
    return "this node" if isinstance(data, Unknown) else data.decode("utf-8", "replace").strip()


def _final_state(world: World, state: ClusterState, before: ClusterState | Unknown) -> ClusterState:
    """Returns the state after the last probe. If an action has failed meanwhile, the state is read anew, as
    other nodes may report that failure, but only this one has its logs."""
    state = recheck_state(world, state, before)
    latest = cluster_state(world) if state.changed_while_probing else state
    if isinstance(latest, Unknown) or latest.failures in ((), state.failures):
        return state
    return latest._replace(in_transition=True, changed_while_probing=True)
