"""Says what a join can do whatever was predicted, and what was not looked at."""

from __future__ import annotations

from collections.abc import Iterable

from hadoctor.phrase import listed
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.gate.prediction import Join


def join_warning(jobs: Iterable[Job]) -> str:
    """Returns the sentence for whoever permits these jobs; empty if none joins a cluster with services."""
    joins = _with_services(jobs)
    if not joins:
        return ""
    effects = "move or stop a service, or run it twice"
    if any(join.has_replicas for join in joins):
        effects = "move or stop a service, run it twice, or promote a replica that lacks writes"
    if gaps := _gaps(joins):
        return f"A join can {effects}; hadoctor could not look {gaps}."
    return f"A join can {effects}; hadoctor has not looked at what the agents will do then."


def doubt_after_join(jobs: Iterable[Job]) -> str:
    """Returns a clause for the last line of a run; empty if all nodes and services were searched."""
    gaps = _gaps(_with_services(jobs))
    return gaps and f"a service may run twice unnoticed, as hadoctor could not look {gaps}"


def _with_services(jobs: Iterable[Job]) -> list[Join]:
    return [join for job in jobs for join in job.prediction.joins if join.has_services]


def _gaps(joins: list[Join]) -> str:
    gaps = []
    if nodes := {name for join in joins for name in join.unread_nodes}:
        gaps.append(f"at {listed(sorted(nodes))}")
    if services := {id_ for join in joins for id_ in join.unsearched_services}:
        gaps.append(f"for copies of {listed(sorted(services))}")
    return ", or ".join(gaps)
