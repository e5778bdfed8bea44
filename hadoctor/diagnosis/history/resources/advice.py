"""Gives advice after a failure or a change, and lists the questions that the logs leave open."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise

from hadoctor.command import Command, in_order, instruction, sh
from hadoctor.diagnosis.history.resources.chains import CausalChain
from hadoctor.diagnosis.history.resources.change_index import ChangeIndex
from hadoctor.diagnosis.history.resources.changes import (
    LONG_DELAY,
    LoggedChange,
    LoggedChangeKind,
    moved_resource,
)
from hadoctor.diagnosis.history.resources.evidence import FailureEvidence
from hadoctor.diagnosis.history.resources.operations import NOT_RUNNING, TIMED_OUT, LoggedOperation
from hadoctor.diagnosis.history.resources.outages import may_have_hung
from hadoctor.diagnosis.history.resources.steps import find_threshold_ban

_STICKINESS_ADVICE = (
    "to keep resources where they are, set resource-stickiness above their location scores"
)
_ADVICE_BY_CHANGE_KIND = {
    LoggedChangeKind.JOIN: _STICKINESS_ADVICE,
    LoggedChangeKind.EXPIRED: _STICKINESS_ADVICE,
    LoggedChangeKind.CLEANUP: _STICKINESS_ADVICE,
    LoggedChangeKind.TIMER: "look for rules with dates, moves with a lifetime, and failure-timeout",
    LoggedChangeKind.TICKET: "read the log of booth, or find out who ran crm_ticket",
}


def standby_node(change: LoggedChange, chain: CausalChain) -> str:
    """Returns the node that the change put on standby, or an empty string."""
    return next(
        (action.source for action in chain.actions if action.source and change.begins_standby), ""
    )


@dataclass
class Adviser:
    """Says what to do after an incident, and what its logs cannot show."""

    changes: ChangeIndex
    failure_evidence: FailureEvidence
    shell: str
    """`pcs` or `crm`, if the logs show which one people use."""

    def advice(self, chain: CausalChain) -> Iterator[str]:
        """Yields the advice for a chain: on its first three distinct failures, on the fail counts, and on
        its changes."""
        latest_failures = {
            (failure.resource, failure.node, failure.task): failure for failure in chain.failures
        }
        for failure in list(latest_failures.values())[:3]:
            yield from self._advice_on_failure(failure)
        yield from self._advice_on_fail_counts(chain)
        for change in (chain.root, *chain.changes):
            # A change that preceded the chain's first failure has only let the resource start.
            if isinstance(change, LoggedChange) and not (
                isinstance(chain.root, LoggedOperation) and change.time <= chain.root.time
            ):
                yield from self._advice_on_change(change, chain)

    def open_questions(self, chain: CausalChain) -> Iterator[str]:
        """Yields what the logs cannot show about the trigger of a chain."""
        root = chain.root
        if isinstance(root, LoggedOperation):
            agent_message = root.reason or root.explaining_line or root.agent_messages
            if any(clue.cause_text for clue in self.failure_evidence.preceding_events(root)):
                yield "whether the preceding event caused the failure (only the timing suggests it)"
            elif root.stopped_by_hand:
                yield f"who stopped '{root.resource}' (the logs have no matching sudo command)"
            # The service itself has logged why it failed, so no question is open.
            elif root.explaining_line and root.explaining_line.get("by_service"):
                pass
            elif root.failure_text == TIMED_OUT:
                yield f"why '{root.resource}' did not respond"
            elif root.failure_text == NOT_RUNNING:
                yield (
                    f"why '{root.resource}' was not running"
                    " (it may have crashed, or someone stopped or removed it)"
                )
            elif not agent_message:
                yield f"why '{root.resource}' failed (these logs have no message from its agent)"
            if root.task == "monitor" and (not root.interval or may_have_hung(root)):
                setting = "timeout" if root.interval else "interval"
                yield f"the monitor's {setting} (the outage time assumes at most {LONG_DELAY:g} s)"
        elif isinstance(root, LoggedChange) and root.kind is LoggedChangeKind.COMMAND:
            yield "what the command changed (only pacemaker.log records changes to the CIB)"
        elif (
            isinstance(root, LoggedChange)
            and root.kind is LoggedChangeKind.CONFIGURATION
            and not root.command
        ):
            remark = "; pcs and crm also appear as cibadmin" if root.tool == "cibadmin" else ""
            yield f"who made the change (the logs have no matching sudo command{remark})"

    def _advice_on_failure(self, failure: LoggedOperation) -> Iterator[str]:
        headline = failure.headline
        if headline and headline.advice and not (failure.stopped_by_hand or failure.has_crashed):
            yield headline.advice
        elif any(
            clue.step.kind == "oom-kill" for clue in self.failure_evidence.preceding_events(failure)
        ):
            yield in_order(
                f"find out what used the memory of {failure.node}",
                sh("journalctl -k | grep -A 40 oom-killer"),
            )
        elif failure.stopped_by_hand or any(
            clue.by_person for clue in self.failure_evidence.preceding_events(failure)
        ):
            yield f"put '{failure.resource}' into maintenance before you stop or change it manually"
        elif headline and headline.advice:
            yield headline.advice
        elif headline and headline.is_specific and failure.best_reason:
            # The quoted line says more than any general advice could.
            return
        elif failure.failure_text == TIMED_OUT and failure.task != "monitor":
            limit = f" (now {failure.timeout:g} s)" if failure.timeout else ""
            warning = "; a failed stop gets the node fenced" if failure.task == "stop" else ""
            yield f"if '{failure.resource}' was only slow, raise its {failure.task} timeout{limit}{warning}"
        elif failure.failure_text == TIMED_OUT:
            yield (
                f"find out why '{failure.resource}' hung: "
                f"check its log, and load and storage on {failure.node}"
            )
        else:
            yield (
                f"find out why '{failure.resource}' failed: "
                f"read its own log and the system log of {failure.node}"
            )

    def _advice_on_fail_counts(self, chain: CausalChain) -> Iterator[str]:
        banned = find_threshold_ban(chain)
        # A node that leaves loses its fail counts, so those need no cleanup.
        lost_nodes = {loss.node for loss in chain.losses}
        latest_failures = {
            (failure.resource, failure.node): failure
            for failure in chain.failures
            if failure.node not in lost_nodes
        }
        for (resource, node), failure in list(latest_failures.items())[:3]:
            if self.changes.was_undone(resource, node, after=failure.end_time):
                continue
            cleanup = self._cleanup_command(resource, node)
            if failure.task == "stop":
                yield in_order(
                    f"without fencing, '{resource}' is blocked: stop it manually, then run", cleanup
                )
            elif (banned and banned.get("where") == node) or failure.fail_count == "INFINITY":
                yield in_order(
                    f"unless it has a failure-timeout, '{resource}' cannot run on {node} until you clear"
                    " its failure",
                    cleanup,
                )
            else:
                yield in_order("then reset the fail count", cleanup)

    def _advice_on_change(self, change: LoggedChange, chain: CausalChain) -> Iterator[str]:
        words = change.words
        # The resource is the word after the verb, as in `pcs resource move db`.
        moved = [after for word, after in pairwise(words) if word in ("move", "ban", "migrate")]
        if change.constraints:
            for name in change.constraints:
                if not self.changes.was_undone(name, after=change.time):
                    clear = self._clear_command(moved_resource(name))
                    yield in_order(
                        f"the constraint '{name}' is still in place; to remove it", clear
                    )
        elif moved:
            yield (
                in_order(
                    "a move or ban can leave a constraint behind; to remove it",
                    self._clear_command(moved[0]),
                )
            )
        elif any(action.due_to == "resource definition change" for action in chain.actions):
            yield "preview parameter changes with hadoctor plan, and make them in a maintenance window"
        elif node := standby_node(change, chain):
            yield instruction(
                "bring it back with:",
                self._online_command(node),
                condition=f"if {node} is still in standby",
            )
        elif "standby" in change.names or {"unstandby", "online"} & set(words):
            yield _STICKINESS_ADVICE
        elif "target-role" in change.names or {"disable", "stop"} & set(words):
            starts = any(operation.task == "start" for operation in chain.operations)
            if not (starts or self.changes.undoing_change(change)):
                yield "if it should run again, remove its target-role=Stopped"
        elif change.kind is LoggedChangeKind.ATTRIBUTE:
            # The only name in such a change is that of the attribute.
            yield f"find out why {min(change.names)} changed on {change.node}: read the log of its agent"
        elif change.kind in _ADVICE_BY_CHANGE_KIND:
            yield _ADVICE_BY_CHANGE_KIND[change.kind]

    def _cleanup_command(self, resource: str, node: str) -> Command:
        if self.shell == "crm":
            return sh("crm resource cleanup {} {}", resource, node)
        return sh("crm_resource --cleanup --resource={} --node={}", resource, node)

    def _clear_command(self, resource: str) -> Command:
        if self.shell:
            return sh("{} resource clear {}", self.shell, resource)
        return sh("crm_resource --clear --resource={}", resource)

    def _online_command(self, node: str) -> Command:
        if self.shell == "pcs":
            return sh("pcs node unstandby {}", node)
        return sh("crm_standby --delete --node={}", node)
