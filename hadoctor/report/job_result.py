"""Shows the result of a repair, of the copy of a file, or of a rollout."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from hadoctor.command import in_order, sh
from hadoctor.phrase import listed
from hadoctor.repair.observe.address_copies import Announcement
from hadoctor.repair.observe.run_record import RunState
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.undo_items import is_reversible
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.repair.verify.new_starts import MonitorResult
from hadoctor.repair.work.step import commit_of

_FAILURE_TEXTS: dict[Status | RunState, str] = {
    Status.UNCHANGED: "FAILED, nothing was changed",
    Status.UNDONE: "FAILED and rolled back",
    Status.STUCK: "FAILED, and rollback failed too",
    Status.LOST: "FAILED; the node will roll the change back unless it has received the confirmation",
    Status.KEPT: "applied, but not confirmed",
    RunState.REFUSED: "not started",
    RunState.UNDONE: "FAILED and rolled back",
    RunState.STUCK: "FAILED, and rollback failed too",
}
_COMMIT_TEXTS: dict[Status | RunState, str] = {
    Status.UNDONE: "FAILED before the commit, and any temporary stop was taken back",
    Status.STUCK: "FAILED before the commit, and its temporary stop could not be taken back",
    Status.LOST: "FAILED; it is not known whether the change was committed, so run this again",
    Status.KEPT: "committed, but NOT verified",
}
_INTERRUPTED_TEXT = "INTERRUPTED; run this again to finish it, or undo it on all nodes"


def result_lines(result: JobResult, *, with_reason: bool = True) -> Iterator[str]:
    """A person needs no reason for a resource that fails again: it is the cause above, or a new one below."""
    worse = "; ".join(result.worse)
    if result.resumed:
        # The line does not say "verified": the stored run does not name the findings that it should
        # cure, so they were not checked.
        yield result.state.value
    elif result.succeeded and result.awaited:
        yield f"done, but this node is still waiting for {listed(result.awaited)}"
        if result.can_start_without:
            nodes = listed(result.awaited)
            verb = "are" if result.awaited[1:] else "is"
            yield in_order(
                f"only if {nodes} {verb} powered off and may be fenced, run",
                sh("systemctl start pacemaker"),
            )
    elif result.succeeded and result.retry and (action := result.retry.unfinished):
        yield f"done, but the {action.task} of {result.retry.resource} has not finished yet"
    elif result.succeeded and (open_start := _unconfirmed_start(result)):
        yield open_start
    elif result.succeeded:
        yield "done" if worse else "done and verified"
    elif result.retry and result.retry.failures:
        nodes = listed(dict.fromkeys(failure.node for failure in result.retry.failures))
        error = "the same error" if result.retry.is_same_error else "a different error"
        yield f"it failed again on {nodes}, with {error}"
        if with_reason:
            yield result.why
    else:
        yield f"{failure_state(result)}: {result.why}"
    if worse:
        yield f"the cluster is not as before: {worse}"
        yield "hadoctor will not make any more changes"


def _unconfirmed_start(result: JobResult) -> str:
    """Returns the result of a job that has started a service which no monitor has confirmed, if it has."""
    failed = [start.resource for start in result.starts if start.monitor is MonitorResult.FAILED]
    if failed:
        return f"done, but {listed(failed)} failed soon after the start"
    unconfirmed = MonitorResult.PENDING, MonitorResult.NOT_SEEN
    start = next((item for item in result.starts if item.monitor in unconfirmed), None)
    if start is None:
        return ""
    if start.monitor is MonitorResult.NOT_SEEN:
        return f"done; {start.resource} has started, but no monitor has confirmed that yet"
    if not start.interval:
        return (
            f"done; {start.resource} has started, but hadoctor found no monitor that would check it"
        )
    return f"done; {start.resource} has started, but its next monitor is up to {start.interval:g} s away"


def failure_state(result: JobResult) -> str:
    """Returns what has become of a change that did not succeed."""
    if result.retry and result.state is Status.STUCK:
        return "FAILED again" if result.retry.failures else "FAILED to fix the problem"
    if commit_of(result.job.work) and result.state in _COMMIT_TEXTS:
        return _COMMIT_TEXTS[result.state]
    is_undone = result.state in (Status.UNDONE, RunState.UNDONE)
    if is_undone and not is_reversible(result.job.work):
        return "FAILED"
    if is_undone and result.worse:
        return "FAILED, and its steps were undone"
    if result.state is Status.STUCK and not is_reversible(result.job.work):
        return "FAILED and cannot be undone"
    return _FAILURE_TEXTS.get(result.state, _INTERRUPTED_TEXT)


def announcement_object(announcement: Announcement) -> dict[str, Any]:
    return {
        "address": announcement.address,
        "node": announcement.node or None,
        "command": sh("{}", announcement.command),
        "sent": announcement.is_sent,
    }


def result_object(result: JobResult, identity: str) -> dict[str, Any]:
    """Returns a result as a JSON object. `identity` is its ID as `hadoctor undo` takes it."""
    return {
        "title": result.job.title,
        "node": result.job.node or None,
        "id": identity or None,
        "state": result.state.value,
        "why": result.why or None,
        "worse": list(result.worse),
    }
