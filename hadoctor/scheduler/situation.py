"""Builds the input for questions to the scheduler: a configuration, and a CIB with a status."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Facts
from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.replication import ReplicaReport, ReplicaReports
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.model.cib.releases import SHIPPED_SCHEMAS, first_release_with_schema, newest_schema
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.scheduler.initial_cib import build_initial_cib
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.without_monitors import without_monitors
from hadoctor.target import leading_release


class Situation(NamedTuple):
    """A cluster at one moment: its configuration, and a CIB with a status."""

    pacemaker: Pacemaker
    """The configuration, with the positions in the user's text."""
    cib: bytes
    assumed: tuple[str, ...] = ()
    """The assumptions of a synthetic status; empty if the status is real."""
    collected_at: float = 0.0
    """When the status was saved, in seconds since the epoch; 0 for now."""
    replicas: tuple[ReplicaReport, ...] = ()
    """What the services themselves say about their replicas."""
    failed_fencing: frozenset[str] = frozenset()
    """The nodes whose last fencing has failed. The CIB does not show that."""
    drbd: Drbd | None = None


def has_status(file: PacemakerFile) -> bool:
    return file.cib is not None and b"<node_state" in file.source.data


def build_situation(
    scheduler: Scheduler,
    pacemaker: Pacemaker,
    file: PacemakerFile,
    facts: Facts,
    collected_at: float = 0,
    *,
    skip_monitors: bool = False,
) -> Situation:
    """Returns the configuration with its status, or else with the status of a healthy, idle cluster.

    With `skip_monitors`, the simulation that builds a status leaves out monitors and probes, which take
    nearly all of the time."""
    if has_status(file):
        asked = facts.get(ReplicaReports)
        replicas = asked.reports if isinstance(asked, ReplicaReports) else ()
        history = facts.get(FenceHistory)
        failed = frozenset(history.last_failures if isinstance(history, FenceHistory) else ())
        return Situation(
            pacemaker=pacemaker,
            cib=file.source.data.lstrip(),
            assumed=(),
            collected_at=collected_at,
            replicas=replicas,
            failed_fencing=failed,
            drbd=drbd if isinstance(drbd := facts.get(Drbd), Drbd) else None,
        )
    corosync = facts.get(Corosync)
    simplified = (
        without_monitors(pacemaker.configuration, pacemaker.target) if skip_monitors else None
    )
    initial = build_initial_cib(
        pacemaker, corosync if isinstance(corosync, Corosync) else None, file.cib, simplified
    )
    if not initial.nodes:
        raise SchedulerError("the configuration has no nodes")
    settled = settle(
        scheduler, initial.cib(_choose_schema(scheduler, file)), record_from_graph=True
    )
    assumed = "a healthy, idle cluster, as the input has no status", *initial.assumed
    return Situation(pacemaker, settled.cib, assumed, collected_at)


def _choose_schema(scheduler: Scheduler, file: PacemakerFile) -> str:
    """Returns the schema that the file names, or else the newest one that the scheduler supports.

    A configuration for one release may be simulated by an older one."""
    if named := file.cib and file.cib.get("validate-with"):
        return named
    # The series is the major and the minor number of the release.
    series = leading_release(scheduler.version())[:2]
    wanted = newest_schema(file.targets.pacemaker)
    return next(
        (
            schema
            for schema in (wanted, *SHIPPED_SCHEMAS)
            if first_release_with_schema(schema)[:2] <= series
        ),
        wanted,
    )
