"""Says for whom a node waits after its start, and which findings are to be expected meanwhile."""

from __future__ import annotations

from hadoctor.diagnosis.urgency import when_of
from hadoctor.facts import Facts
from hadoctor.facts.node.processes import Stack
from hadoctor.finding import Reported
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.work.actions import PACEMAKER, Rollout
from hadoctor.repair.work.step import Repair
from hadoctor.repair.work.step_events import started_units, starts_corosync
from hadoctor.rule import When
from hadoctor.thing import daemon


def awaited_nodes(
    work: Transfer | Repair | Rollout, facts: Facts, *, is_local_rollout: bool
) -> tuple[str, ...]:
    """Returns the nodes that this one waits for, if `work` has started its daemons. After a local rollout,
    the user will go on to those nodes."""
    cluster, stack = ClusterContext.derived(facts), facts.get(Stack)
    if isinstance(work, Repair) and PACEMAKER in started_units(work):
        waits = isinstance(stack, Stack) and stack.pacemaker is None
    else:
        lacks_quorum = cluster.quorum is not None and not cluster.quorum.quorate
        waits = (
            is_local_rollout
            and starts_corosync(work)
            and (isinstance(work, Rollout) or lacks_quorum)
        )
    return cluster.missing if waits else ()


def is_due_to_waiting(reported: Reported, *, is_new: bool) -> bool:
    """Returns whether a finding is to be expected on a node that waits for the others."""
    is_about_pacemaker = daemon(PACEMAKER) in reported.finding.about
    return when_of(reported) is not When.SETUP and (is_new or is_about_pacemaker)
