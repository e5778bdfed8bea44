"""Plans the undo of a commit, as a change of its own with the same invariants."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from hadoctor.collect.compared_cib import CibReader
from hadoctor.command import in_order
from hadoctor.diagnosis.finding_changes import Version, compare_pacemaker_findings
from hadoctor.engine.fingerprint import fingerprint
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.facts.node.instances import stopped_resources
from hadoctor.facts.serialize import LoadError, load
from hadoctor.finding import Reported
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.reversal import reverted
from hadoctor.model.versions.wanted_refusals import uncertain_states
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.file_jobs import separate_risks
from hadoctor.repair.gate.commit_job import commit_job
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.gate.later_harm import failover_risks, new_finding_risks
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.observe.live_cib import LiveCib, model_of, read_live_cib
from hadoctor.repair.observe.status import poll
from hadoctor.repair.observe.waiting import Notify
from hadoctor.repair.permit.accepted_work import exact_effects
from hadoctor.repair.plan.commit import commit_repair, differences, why_not_in_effect
from hadoctor.repair.undo_items import UndoItem
from hadoctor.repair.verify.commits import why_not_settled
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Harm, commit_of
from hadoctor.scheduler.verdict.survive import Configuration


class Reversal(NamedTuple):
    job: Job | None
    """None if the cluster no longer has anything of the change."""
    live: LiveCib
    result: Pacemaker

    def changes_since(self, shown: Reversal) -> Iterator[str]:
        """Yields why a yes to an earlier plan does not cover this one."""
        if differences(self.live.pacemaker, shown.live.pacemaker):
            yield "somebody has changed the CIB since the prompt"
        if (
            self.job is None
            or shown.job is None
            or exact_effects([self.job]) != exact_effects([shown.job])
        ):
            yield "the predicted effects have changed since the prompt"
        else:
            yield from self.job.prediction.refusals


class CommitUndo:
    """The undo of one commit in the journal of `node`. Its methods raise RefusedError."""

    def __init__(self, item: UndoItem, node: str, sessions: Sessions) -> None:
        self._item, self._node, self._sessions = item, node, sessions
        self.reader = CibReader()
        answer: Any = sessions.ask(node, "cibs_of_change", item.identity, self.reader.key)
        try:
            cibs = load(tuple[bytes, bytes], answer, "the answer")
        except LoadError as error:
            raise RefusedError(f"{node}: {error}") from error
        self._before, self._after = (model_of(cib, sessions.access.targets[node]) for cib in cibs)

    def plan(self, gate: Gate) -> Reversal:
        """The node of the journal commits the undo, because only it has the former secrets."""
        live = read_live_cib(self._sessions.access, gate.status, self.reader, self._node)
        undo = reverted(self._before, self._after, live.pacemaker, live.schema)
        for refusal in undo.refusals:
            raise RefusedError(in_order(f"{refusal.text}.", *refusal.way_forward))
        repair = commit_repair(
            f"undo {self._item.identity}", live, undo.result, self._item.identity
        )
        if repair is None:
            return Reversal(None, live, undo.result)
        risks = [risk for edit in undo.guesses for risk in separate_risks(edit)]
        texts = [] if undo.changes_state else list(uncertain_states(live.pacemaker, undo.result))
        if undo.changes_state:
            texts.append("this sets or ends a state on which somebody may rely by now")
        risks += (Risk(text, needs_person=True, harm=Harm.PLANNED_WORK) for text in texts)
        if differences(live.pacemaker, self._after):
            # With the later changes, the result is a configuration that the cluster has never had.
            old, new = (
                Configuration("", side, None, None, (live.schema,))
                for side in (live.pacemaker, undo.result)
            )
            risks += failover_risks(old, new, self._sessions.access.routes[live.node])
            risks += new_finding_risks(self._new_findings(live, undo.result), "")
        return Reversal(commit_job(repair, live, gate, risks), live, undo.result)

    def _new_findings(self, live: LiveCib, result: Pacemaker) -> list[Reported]:
        """Returns the findings that only the later changes and the undo have together. The user knows that
        those from before the change come back."""
        targets, rules = self._sessions.access.targets[live.node], select_rules()

        def added_to(old: Pacemaker) -> list[Reported]:
            versions = Version(old.configuration, None), Version(result.configuration, None)
            return compare_pacemaker_findings(
                *versions, (), lambda subjects: run(subjects, rules, targets).findings, targets
            )[0]

        added = added_to(live.pacemaker)
        unknown = set(map(fingerprint, added_to(self._before))) if added else ()
        return [item for item in added if fingerprint(item) in unknown]

    def failed_services(self) -> tuple[str, ...]:
        """Returns the resources that their failures keep down. The change may have caused those, and no
        configuration clears them."""
        status = poll(self._sessions.access, [self._node]).pacemaker()
        stopped = stopped_resources(status[1].cluster) if status else {}
        return tuple(
            name
            for name, item in stopped.items()
            if item.should_run and item.fail_counts_at_threshold
        )

    def why_not_verified(self, reversal: Reversal, notify: Notify) -> str:
        job, access = reversal.job, self._sessions.access
        assert job is not None
        commit = commit_of(job.work)
        assert commit is not None
        why = why_not_settled(job, reversal.live.cluster, self._sessions, notify)
        try:
            live = read_live_cib(access, poll(access, [self._node]), self.reader)
        except RefusedError as error:
            return str(error)
        return why_not_in_effect(commit, live, reversal.result) or why
