"""Works out the state of a resource on one node from its operations in the status section of a CIB."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.collect.probe.crm_mon_xml import FAILED_PROBE_CODES
from hadoctor.facts.node.action_failures import EXIT_CODE_NAMES
from hadoctor.facts.node.cluster import Failure
from hadoctor.facts.node.running_corosync import parse_unsigned
from hadoctor.syntax.element import Element

OK, NOT_RUNNING, PROMOTED, FAILED_PROMOTED = 0, 7, 8, 9
_DEGRADED = {190: OK, 191: PROMOTED}
"""The return codes for "running, but degraded", each with the code that Pacemaker treats it as."""
_STATUSES = {"0": "complete", "2": "Timed Out", "3": "NOT SUPPORTED", "7": "Not installed"}
"""The texts for the values of `op-status`."""
_PENDING, _CANCELLED = "-1", "1"
_ROLE_AFTER = {"stop": "Stopped", "migrate_to": "Stopped", "promote": "Promoted"}
_ROLE_DURING = {
    "start": "Starting",
    "stop": "Stopping",
    "promote": "Promoting",
    "demote": "Demoting",
}


class ResourceHistory(NamedTuple):
    """The state of a resource on one node after its recorded operations."""

    role: str = "Stopped"
    failed: Failure | None = None
    """The failure from which the resource has not recovered."""
    failures: tuple[Failure, ...] = ()
    """The latest failures, including those from which the resource has recovered."""
    failed_probes: tuple[Failure, ...] = ()
    """The failed probe that keeps the resource off this node, if there is one. Its return code is one of
    `FAILED_PROBE_CODES`: "invalid parameter" or "not installed"."""
    pending: bool = False
    """Whether an operation has no result yet."""


def replay_operations(resource: Element, node: str) -> ResourceHistory:
    """Returns the state that results from the operations of `resource`, an lrm_resource element."""
    state = ResourceHistory()
    for operation in sorted(resource.all("lrm_rsc_op"), key=_operation_order):
        task, status = operation.get("operation") or "", operation.get("op-status") or "0"
        if status == _PENDING:
            state = state._replace(pending=True, role=_ROLE_DURING.get(task, state.role))
        elif status != _CANCELLED and task != "notify":
            code = parse_unsigned(operation.get("rc-code"))
            result = Failure(
                resource=resource.id,
                task=task,
                node=node,
                code=_DEGRADED.get(code, code),
                meaning=EXIT_CODE_NAMES.get(code, ""),
                reason=operation.get("exit-reason") or "",
                status=_STATUSES.get(status, "Error"),
                interval=parse_unsigned(operation.get("interval")),
            )
            # A transition key is ACTION:TRANSITION:EXPECTED_CODE:UUID.
            expected = "".join((operation.get("transition-key") or "").split(":")[2:3])
            state = _apply_result(state, result, parse_unsigned(expected))
    return state


def _operation_order(operation: Element) -> tuple[bool, int, int, bool]:
    """Returns the key that sorts operations by time. The call ID is not enough, as a recurring monitor
    keeps it when it fails."""
    call, changed = operation.get("call-id"), operation.get("last-rc-change")
    # A pending operation has the call ID -1, and comes last.
    return (
        call == "-1",
        parse_unsigned(call),
        parse_unsigned(changed),
        "_last_failure_" in operation.id,
    )


def _apply_result(state: ResourceHistory, result: Failure, expected: int) -> ResourceHistory:
    """Returns the state after one more operation. `result` may be a success; `expected` is the return code
    that Pacemaker expected."""
    monitor = result.task == "monitor"
    probe = monitor and not result.interval
    if probe and result.code in FAILED_PROBE_CODES:
        failed_probe = Failure(result.resource, "probe", result.node, result.code, result.meaning)
        return state._replace(role="Stopped", failed_probes=(failed_probe,))
    good_codes = (OK, NOT_RUNNING, PROMOTED) if probe else (expected,)
    if result.code not in good_codes or result.status != "complete":
        promoted = result.code in (PROMOTED, FAILED_PROMOTED) or result.task == "promote"
        role = "Promoted" if promoted else "Started" if state.role == "Stopped" else state.role
        if result.task in ("stop", "demote"):
            role = "Started"
        # The CIB has the last failure twice, as the operation itself and as `…_last_failure_0`, so
        # duplicates are dropped. At most ten failures are kept.
        failures = tuple(dict.fromkeys((*state.failures[-9:], result)))
        return state._replace(role=role, failed=result, failures=failures)
    if not monitor:
        return state._replace(role=_ROLE_AFTER.get(result.task, "Started"), failed=None)
    if result.code == NOT_RUNNING:
        return state._replace(role="Stopped", failed=None)
    role = "Started" if state.role == "Stopped" else state.role
    recovered = state.failed and (state.failed.task, state.failed.interval) == (
        "monitor",
        result.interval,
    )
    return state._replace(
        role="Promoted" if result.code == PROMOTED else role,
        failed=None if recovered else state.failed,
    )
