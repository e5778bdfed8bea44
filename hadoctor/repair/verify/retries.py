"""Says what a cleanup has shown: whether its resource has failed again, and what is still open."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor import thing
from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.member_view import best_member_view
from hadoctor.facts.node.cluster import ClusterState, Failure, Operation, without_instance_number
from hadoctor.finding import Reported
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.failures import instances_in, instances_of
from hadoctor.repair.plan.planners.failures import FAILURE_CODES

_PID = re.compile(r"\bpid\W*\d+", re.IGNORECASE)


class RetryResult(NamedTuple):
    resource: str
    failures: tuple[Failure, ...] = ()
    """The new ones."""
    is_same_error: bool = False
    untried_nodes: tuple[str, ...] = ()
    """The nodes whose failures are gone, although the resource has not run there since."""
    unfinished: Operation | None = None
    """An action of the resource that is still running, and may yet fail."""

    @property
    def has_failed_as_before(self) -> bool:
        return bool(self.failures) and self.is_same_error

    def still_untried(self, now: Snapshots) -> list[str]:
        """Returns the untried nodes without those on which a later job has let the resource start or fail."""
        instances = instances_of(self.resource, now)
        failed = (failure.node for failure in instances.failures) if instances else ()
        tried = {*failed, *(instances.nodes if instances else ())}
        return [node for node in self.untried_nodes if node not in tried]


class Retry:
    """Compares the failures after a job with those that it clears. A job that clears none has no new ones."""

    def __init__(self, job: Job, before: Snapshots) -> None:
        self._nodes = [cleanup.node for cleanup in job.cleanups]
        self.resource = job.cleanups[0].resource if job.cleanups else ""
        instances = instances_of(self.resource, before) if job.cleanups else None
        self._old = instances.failures if instances else ()
        self._ran_on = instances.nodes if instances else ()

    @property
    def was_down(self) -> bool:
        return not self._ran_on

    def _failures_in(self, state: ClusterState) -> tuple[Failure, ...]:
        old = set(map(_event, self._old))
        instances = instances_in(self.resource, state)
        failures = instances.failures if instances else ()
        return tuple(failure for failure in failures if _event(failure) not in old)

    def new_failures(self, now: Snapshots) -> tuple[Failure, ...]:
        view = best_member_view(now) if self.resource else None
        return self._failures_in(view.state) if view else ()

    def _started_on(self, now: Snapshots) -> set[str]:
        instances = instances_of(self.resource, now) if self.resource else None
        return set(instances.nodes if instances else ()) - set(self._ran_on)

    def excuses(self, finding: Reported, now: Snapshots) -> bool:
        """Returns whether a finding can only be about the failures that a retry leaves on other nodes."""
        is_about_it = not set(thing.resources(self.resource)).isdisjoint(finding.finding.about)
        instances = instances_of(self.resource, now)
        if not (finding.within(FAILURE_CODES) and is_about_it and instances):
            return False
        failed_on = {item.node for item in instances.failures}
        failed_on.update(count.node for count in instances.fail_counts)
        has_recovered = failed_on.isdisjoint(self._nodes) and not self.new_failures(now)
        # A node that is not needed now gets no start.
        return has_recovered and bool(instances.nodes) and not instances.unpromoted

    def _unfinished(self, now: Snapshots) -> Operation | None:
        view = best_member_view(now)
        pending = view.state.pending_operations if view else ()
        own = (item for item in pending if without_instance_number(item.resource) == self.resource)
        return next(own, None)

    def result(self, now: Snapshots) -> RetryResult:
        failures = self.new_failures(now)
        tried = {*self._ran_on, *self._started_on(now), *(failure.node for failure in failures)}
        return RetryResult(
            self.resource,
            failures,
            is_same_error=set(map(_error, failures)) <= set(map(_error, self._old)),
            untried_nodes=tuple(node for node in self._nodes if node not in tried),
            unfinished=self._unfinished(now),
        )


def _event(failure: Failure) -> tuple[str, str, str]:
    return failure.task, failure.node, failure.when


def _error(failure: Failure) -> tuple[str, int, str]:
    return failure.task, failure.code, _PID.sub("", failure.reason)
