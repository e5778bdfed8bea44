"""Asks Pacemaker for the state of the cluster, and whether it is idle."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.commands import command_failure, run_checked
from hadoctor.collect.probe.crm_mon_xml import read_cluster
from hadoctor.collect.probe.declarations import BundledCommand
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.world import World, running_programs
from hadoctor.collect.probe.xml_output import parse_xml_output, xml_error_message
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import (
    ClusterState,
)
from hadoctor.facts.node.instances import by_resource

CRM_MON = ("crm_mon", "-1", "-r", "--output-as=xml")
OLD_CRM_MON = ("crm_mon", "-1", "-r", "--as-xml")
"""The command for releases before 2.0.3."""
INITIAL_TIMEOUT = 2.0
"""Timeout in seconds of the first call of crm_mon. It is short, as no probe starts before that call has
ended."""
ELECTION_SECONDS = 30
"""Seconds after the start within which a first designated controller is elected: dc-deadtime, 20 s
by default, and then the election."""
_CONTROLLER_STATE = re.compile(r"\bS_[A-Z_]+")


def query_cluster(world: World) -> ClusterState | Unknown:
    state = _run_crm_mon(world)
    if isinstance(state, Unknown):
        return state
    return state._replace(
        in_transition=_is_in_transition(best_effort(world), state),
        starting=is_starting(world, state),
    )


def initial_state(world: World) -> ClusterState | Unknown:
    """Returns the state before any probe runs, for `recheck_state`."""
    return _run_crm_mon(world, INITIAL_TIMEOUT)


def recheck_state(
    world: World, state: ClusterState, before: ClusterState | Unknown
) -> ClusterState:
    """Reads the state again after the last probe, and returns `state` with a note if it has changed.

    Probes read at different moments. So if a resource has moved meanwhile, addresses, units and the CIB may
    contradict `state` although nothing is wrong."""
    changed = any(
        (reading.nodes, reading.resources) != (state.nodes, state.resources)
        for reading in (before, _run_crm_mon(world))
        if isinstance(reading, ClusterState)
    )
    return state._replace(
        in_transition=state.in_transition or changed, changed_while_probing=changed
    )


def _run_crm_mon(world: World, limit: float = 10.0) -> ClusterState | Unknown:
    result = world.run(*CRM_MON, limit=limit)
    if isinstance(result, Unknown):
        return result
    root = parse_xml_output(" ".join(CRM_MON), result.out)
    if root is None and not result.ok:
        older = world.run(*OLD_CRM_MON, limit=limit)
        root = (
            None
            if isinstance(older, Unknown)
            else parse_xml_output(" ".join(OLD_CRM_MON), older.out)
        )
    if root is None:
        return command_failure(world, CRM_MON, (result.err.strip().splitlines() or ["no XML"])[-1])
    return read_cluster(root) or command_failure(world, CRM_MON, xml_error_message(root))


def dc_state(world: World, cluster: ClusterState) -> str:
    """Returns the state of the designated controller, e.g. S_IDLE or S_TRANSITION_ENGINE, or an empty
    string if it is unknown."""
    if not cluster.dc:
        return ""
    result = world.run("crmadmin", "--status", cluster.dc, limit=3.0)
    # Releases before 2.1 print to standard error.
    match = (
        None if isinstance(result, Unknown) else _CONTROLLER_STATE.search(result.out + result.err)
    )
    return match[0] if match else ""


def live_cib(world: World) -> bytes | Unknown:
    """Returns the configuration and status that the cluster uses now."""
    result = run_checked(world, "cibadmin", "--query", limit=8.0)
    if isinstance(result, Unknown):
        return result
    if "<cib" not in result.out:
        return Unknown("unexpected output of cibadmin")
    return result.out.encode("utf-8", "replace")


def _is_in_transition(world: World, cluster: ClusterState) -> bool:
    """Returns whether the cluster is running a transition. The controller is only asked if a resource may
    not have its final role."""
    unpromoted = any(resource.unpromoted for resource in by_resource(cluster))
    settled = all(
        resource.active and not (resource.is_in_transition or resource.orphaned)
        for resource in cluster.resources
    )
    return (unpromoted or not settled) and dc_state(world, cluster) not in ("", IDLE)


def is_starting(world: World, cluster: ClusterState) -> bool:
    """Returns whether Pacemaker started so recently that the lack of a designated controller is normal."""
    processes = {} if cluster.dc else running_programs(world, ("pacemakerd",))
    if isinstance(processes, Unknown) or not processes:
        return False
    since = processes["pacemakerd"].started
    return since is not None and 0 <= world.now() - since < ELECTION_SECONDS


IDLE = "S_IDLE"


def reasons_not_ready(cluster: ClusterState, controller: str) -> Iterator[str]:
    """Yields the reasons why a drill or a repair must not change the cluster now.

    `controller` is the result of `dc_state`. The caller decides what to do if that is unknown."""
    if not cluster.dc:
        yield "there is no designated controller"
        return
    if not cluster.quorate:
        yield "the cluster is not quorate"
    for node in cluster.nodes:
        if node.unclean or node.pending:
            yield f"node '{node.name}' is {'unclean' if node.unclean else 'pending'}"
    if controller not in ("", IDLE):
        yield f"the cluster is busy ({controller})"


READS = (
    " ".join(CRM_MON),
    " ".join(OLD_CRM_MON),
    "crmadmin --status .+",
    BundledCommand("cibadmin --query", "</cib>", ("cibadmin_-Q",)),
)
"""The commands and files that these probes may read: see `declarations`."""
