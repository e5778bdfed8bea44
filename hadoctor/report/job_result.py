"""Shows the result of a repair, of the copy of a file, or of a rollout."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from hadoctor.command import sh
from hadoctor.phrase import listed
from hadoctor.repair.observe.address_copies import Announcement
from hadoctor.repair.observe.run_record import RunState
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.undo_items import is_reversible
from hadoctor.repair.verify.job_result import JobResult
from hadoctor.repair.verify.outages import Outage

_FAILURE_TEXTS: dict[Status | RunState, str] = {
    Status.UNCHANGED: "FAILED, nothing was changed",
    Status.UNDONE: "FAILED and rolled back",
    Status.STUCK: "FAILED, and rollback failed too",
    Status.LOST: "FAILED; the node rolls the change back unless the confirmation has reached it",
    Status.KEPT: "applied, but not confirmed",
    RunState.REFUSED: "not started",
    RunState.UNDONE: "FAILED and rolled back",
    RunState.STUCK: "FAILED, and rollback failed too",
}
_INTERRUPTED_TEXT = (
    "INTERRUPTED; run this again to finish it, or 'hadoctor undo' with --all or --on"
)


def result_lines(result: JobResult) -> Iterator[str]:
    worse = "; ".join(result.worse)
    if result.resumed:
        # The line does not say "verified": the stored run does not name the findings that it should
        # cure, so they were not checked.
        yield result.state.value
    elif result.succeeded and result.awaited:
        yield f"done; this node waits for {listed(result.awaited)}"
        if result.can_start_without:
            nodes = listed(result.awaited)
            yield f"only if {nodes} is switched off, and may be fenced: systemctl start pacemaker"
    elif result.succeeded:
        yield "done" if worse else "done and verified"
    else:
        yield f"{failure_state(result)}: {result.why}"
    if worse:
        yield f"the cluster is not as before: {worse}"
        yield "hadoctor changes nothing more"


def failure_state(result: JobResult) -> str:
    """Returns what has become of a change that did not succeed."""
    if result.state in (Status.UNDONE, RunState.UNDONE) and result.worse:
        return "FAILED, and its steps were undone"
    if result.state is Status.STUCK and not is_reversible(result.job.work):
        return "FAILED and cannot be undone"
    return _FAILURE_TEXTS.get(result.state, _INTERRUPTED_TEXT)


def outage_lines(outages: Sequence[Outage], diagnose_command: str) -> Iterator[str]:
    """Yields the end of a report after which services are down. Its last lines are commands."""
    yield from (f"OUTAGE: {outage.text}" for outage in outages)
    commands = dict.fromkeys(command for outage in outages for command in outage.way_back)
    later = dict.fromkeys(command for outage in outages for command in outage.later)
    if not commands:
        yield "no way back is known; to find and repair the cause:"
        yield f"  {diagnose_command}"
        return
    if later:
        yield f"later, when you have corrected the cause: {' && '.join(later)}"
    yield "to bring the service back now, as root on a node:"
    yield from (f"  {command}" for command in commands)


def announcement_lines(announcement: Announcement) -> Iterator[str]:
    address, node = announcement.address, announcement.node or "any node that has it"
    if announcement.is_sent:
        yield f"announced to clients: {address} is on {node}"
        return
    if announcement.error:
        yield f"{address} could not be announced: {announcement.error}"
    yield (
        f"clients may still send to a copy of {address} that has gone; for a gratuitous ARP, run"
        f" this now as root on {node}:"
    )
    yield sh("  {}", announcement.command)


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
