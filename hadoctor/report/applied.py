"""How things stand after `hadoctor apply`: what was changed, kept and refused, and what to do next."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from hadoctor.command import Command, from_steps, in_order, instruction, sh
from hadoctor.facts.node.shell import Shell
from hadoctor.model.versions.states import StateKind, describe_state
from hadoctor.model.versions.wanted_refusals import FileRefusal
from hadoctor.phrase import listed
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.next_steps import NextStep, step_after_outages
from hadoctor.repair.observe.kept_states import KeptState
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.outcome import RepairOutcome
from hadoctor.repair.work.step import commit_of
from hadoctor.report.ending import Ending, with_outages
from hadoctor.report.predicted import action_sentences, pending_lines
from hadoctor.report.text import Piece
from hadoctor.scheduler.plan.next_step import way_forward
from hadoctor.scheduler.transition import ClusterAction

_REPAIR_BY_MODE = {StateKind.STANDBY: "PCM005", StateKind.MAINTENANCE: "PCM004"}
"""The end of these can promote an outdated replica or start a service twice, so a repair checks it first."""
_REPAIR_OF_TEMPORARY_MODE = "RUN064"
_WITHOUT_STATE = {"target-role": "Started", "is-managed": "true", "maintenance": "false"}


class ApplyResult(NamedTuple):
    outcome: RepairOutcome
    remaining: tuple[Job, ...]
    """The changes that the files ask for, and that were not made."""
    refusals: tuple[FileRefusal, ...]
    kept: tuple[KeptState, ...]
    not_compared: tuple[str, ...]
    shell: Shell
    fence_devices: frozenset[str]
    undo_command: str
    """Empty if nothing was changed."""
    diagnose_command: Callable[..., Command]

    @property
    def postponed(self) -> list[ClusterAction]:
        """Returns what the changes will make Pacemaker do at the end of maintenance."""
        done = (result.job for result in self.outcome.results if result.succeeded)
        return [action for job in done for action in job.prediction.postponed]

    def way_around(self, refusal: FileRefusal) -> tuple[str, ...]:
        way = (*refusal.way_forward, *(from_steps([step]) for step in way_forward(refusal)))
        if refusal.state is None:
            return way
        command, node = self.command_to_end(KeptState(*refusal.state))
        return *way, instruction("To end it", command, node=node)

    def command_to_end(self, state: KeptState) -> tuple[Command, str]:
        """Returns the command that ends a state, and where to run it."""
        key, shell = state.key, self.shell
        if key.owner.section in ("nodes", "crm_config") and state.kind in _REPAIR_BY_MODE:
            code = _REPAIR_OF_TEMPORARY_MODE if state.is_temporary else _REPAIR_BY_MODE[state.kind]
            return self.diagnose_command("--fix", "--select", code), ""
        if state.kind is StateKind.MOVE:
            return shell.delete_constraint(key.owner.name), "a node"
        if key.owner.name in self.fence_devices:
            shell = Shell.NONE  # Since 0.12, `pcs resource` rejects a fence device.
        if state.is_inherited:
            return shell.set_meta(key.owner.name, key.name, _WITHOUT_STATE[key.name]), "a node"
        if key.owner.name:
            return shell.delete_meta(key.owner.name, key.name), "a node"
        return sh(
            "crm_attribute --type {} --name {} --delete", key.owner.section, key.name
        ), "a node"


def ending_of(result: ApplyResult) -> Ending:
    outcome = result.outcome
    undo = in_order("undo", result.undo_command) if result.undo_command else ""
    remarks = (
        *pending_lines(result.postponed),
        *_kept_lines(result),
        *(f"not compared: {text}" for text in result.not_compared),
        *(f"not applied: {job.title}" for job in result.remaining if outcome.results),
        *map(refusal_line, result.refusals),
        *_possible_stops(outcome),
    )
    ending = Ending(
        state=tuple(_state(result)), remarks=remarks, undo=undo, steps=tuple(_steps(result))
    )
    outages = [outage for item in outcome.results for outage in item.outages]
    return with_outages(ending, outages)._replace(later=()) if outages else ending


def _possible_stops(outcome: RepairOutcome) -> Iterator[str]:
    """Only the node that commits takes its temporary stop back, and it may have failed."""
    for item in outcome.results:
        commit = commit_of(item.job.work)
        if item.state is Status.LOST and commit and commit.stop_patch:
            yield (
                f"hadoctor's temporary stop may still keep {listed(commit.to_stop)} down. To end it, run"
                " the same command again, on another node if this one has failed"
            )


def refusal_line(refusal: FileRefusal) -> str:
    place = f"{refusal.at.source.name}:{refusal.at.line}: " if refusal.at else ""
    return f"refused: {place}{refusal.text}"


def _state(result: ApplyResult) -> Iterator[Piece]:
    outcome = result.outcome
    is_changed = any(item.has_changed for item in outcome.results)
    if outcome.failed and is_changed:
        yield "error", "The change has not gone as predicted."
    elif not (result.remaining or result.refusals or outcome.failed):
        rest = ", apart from what is kept below" if result.kept else ""
        yield "good", f"The cluster matches the files{rest}."
        if not is_changed:
            yield "plain", "There was nothing to do."
    elif is_changed:
        yield "warning", "Only a part of the change was made."
    else:
        why = (
            f": {outcome.why_no_changes}" if outcome.why_no_changes and not result.refusals else ""
        )
        yield "plain", f"Nothing was changed{why}."


def _kept_lines(result: ApplyResult) -> Iterator[str]:
    for state in result.kept:
        command, node = result.command_to_end(state)
        yield instruction(
            f"kept: {describe_state(state.kind, state.key)}. To end that", command, node=node
        )


def _steps(result: ApplyResult) -> Iterator[NextStep]:
    outcome = result.outcome
    for refusal in result.refusals[:1]:
        if way := result.way_around(refusal):
            yield NextStep(instructions=way)
    if outcome.has_left_maintenance:
        yield NextStep("next, when all nodes are back", "run the same command again")
    elif outcome.failed and result.undo_command:
        advice = "find the cause, or revert the change with the undo command above"
        yield NextStep("next", advice, (result.diagnose_command(),))
    elif outages := [outage for item in outcome.results for outage in item.outages]:
        yield step_after_outages(outages, result.diagnose_command("--fix"))


def apply_fields(result: ApplyResult) -> dict[str, Any]:
    """Returns the field `apply` of the JSON."""
    return {
        "complete": not (result.remaining or result.refusals or result.outcome.failed),
        "refused": [_refusal_object(item, result.way_around(item)) for item in result.refusals],
        "kept": [
            {
                "state": state.kind.value,
                "of": state.key.owner.name or None,
                "command": result.command_to_end(state)[0],
            }
            for state in result.kept
        ],
        "pending": list(action_sentences(result.postponed)),
        "not_compared": list(result.not_compared),
    }


def _refusal_object(refusal: FileRefusal, ways: Sequence[str]) -> dict[str, Any]:
    return {
        "reason": refusal.obstacle.value,
        "message": refusal.text,
        "path": refusal.at.source.name if refusal.at else None,
        "line": refusal.at.line if refusal.at else None,
        "advice": " ".join(ways) or None,
    }
