"""The state of a resource on one node, from its operations in the status section of a CIB."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.node.cluster import RESULTS, Failure
from hadoctor.facts.node.running import number
from hadoctor.probe.pacemaker import UNFIT
from hadoctor.syntax.element import Element

OK, NOT_RUNNING, PROMOTED, FAILED_PROMOTED = 0, 7, 8, 9
_DEGRADED = {190: OK, 191: PROMOTED}
_STATUSES = {"0": "complete", "2": "Timed Out", "3": "NOT SUPPORTED", "7": "Not installed"}
_PENDING, _CANCELLED = "-1", "1"
_AFTER = {"stop": "Stopped", "migrate_to": "Stopped", "promote": "Promoted"}
_DURING = {"start": "Starting", "stop": "Stopping", "promote": "Promoting", "demote": "Demoting"}


class History(NamedTuple):
    role: str = "Stopped"
    failed: Failure | None = None
    """The failure that it has not recovered from."""
    failures: tuple[Failure, ...] = ()
    unfit: tuple[Failure, ...] = ()
    pending: bool = False


def replay(resource: Element, node: str) -> History:
    """`resource`: an lrm_resource."""
    state = History()
    for operation in sorted(resource.all("lrm_rsc_op"), key=_order):
        task, status = operation.get("operation") or "", operation.get("op-status") or "0"
        if status == _PENDING:
            state = state._replace(pending=True, role=_DURING.get(task, state.role))
        elif status != _CANCELLED and task != "notify":
            code = number(operation.get("rc-code"))
            result = Failure(
                resource.id,
                task,
                node,
                _DEGRADED.get(code, code),
                RESULTS.get(code, ""),
                operation.get("exit-reason") or "",
                _STATUSES.get(status, "Error"),
                number(operation.get("interval")),
            )
            expected = "".join((operation.get("transition-key") or "").split(":")[2:3])
            state = _after(state, result, number(expected))
    return state


def _order(operation: Element) -> tuple[bool, int, int, bool]:
    """A recurring monitor keeps its call ID when it fails."""
    call, changed = operation.get("call-id"), operation.get("last-rc-change")
    return call == "-1", number(call), number(changed), "_last_failure_" in operation.id


def _after(state: History, result: Failure, expected: int) -> History:
    monitor = result.task == "monitor"
    probe = monitor and not result.interval
    if probe and result.code in UNFIT:
        unfit = Failure(result.resource, "probe", result.node, result.code, result.meaning)
        return state._replace(role="Stopped", unfit=(unfit,))
    fine = (OK, NOT_RUNNING, PROMOTED) if probe else (expected,)
    if result.code not in fine or result.status != "complete":
        promoted = result.code in (PROMOTED, FAILED_PROMOTED) or result.task == "promote"
        role = "Promoted" if promoted else "Started" if state.role == "Stopped" else state.role
        if result.task in ("stop", "demote"):
            role = "Started"
        # The last failure is recorded twice.
        failures = tuple(dict.fromkeys((*state.failures[-9:], result)))
        return state._replace(role=role, failed=result, failures=failures)
    if not monitor:
        return state._replace(role=_AFTER.get(result.task, "Started"), failed=None)
    if result.code == NOT_RUNNING:
        return state._replace(role="Stopped", failed=None)
    role = "Started" if state.role == "Stopped" else state.role
    same = state.failed and (state.failed.task, state.failed.interval) == (
        "monitor",
        result.interval,
    )
    return state._replace(
        role="Promoted" if result.code == PROMOTED else role, failed=None if same else state.failed
    )
