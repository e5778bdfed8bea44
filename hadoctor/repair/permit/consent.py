"""What the user allows a repair to do: by options, or by answers to questions."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.command import mentioned, sh
from hadoctor.engine.registry import rule_of, split_codes
from hadoctor.facts import Facts
from hadoctor.model.corosync import CorosyncFile
from hadoctor.phrase import INTENTIONAL
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.permit.operator import DialogueOperator, Operator, RepairOperator, UsageError
from hadoctor.repair.permit.saved_plan import SavedPlan
from hadoctor.repair.work.step import Disruption


class Consent(NamedTuple):
    """The options that say what may be repaired."""

    dry_run: bool = False
    yes: bool = False
    allowed: Disruption = Disruption.NONE
    """The highest disruption that --allow permits."""
    select: tuple[str, ...] = ()
    stop_cluster: str | None = None
    """The name of the cluster, if it may be stopped on all nodes at once."""
    prints_json: bool = False
    plan_file: str = ""
    """Where a dry run saves its plan."""
    approved: SavedPlan | None = None

    @property
    def is_given_in_advance(self) -> bool:
        return self.yes or self.approved is not None

    def is_reviewed(self, operator: RepairOperator) -> bool:
        """Returns whether a person reads the plan, on a terminal or in a file."""
        return bool(self.plan_file or self.approved or self.dialogue_with(operator))

    def dialogue_with(self, operator: RepairOperator) -> DialogueOperator | None:
        """Returns the operator if its answers decide what the run does; None if the options do."""
        if self.is_given_in_advance or self.plan_file or self.prints_json:
            return None
        if isinstance(operator, DialogueOperator) and operator.can_be_asked():
            return operator
        return None

    def why_no_changes(self, operator: Operator, *, is_root: bool) -> str:
        """Returns why nothing may be changed, or an empty string."""
        if self.dry_run:
            return "this is a dry run"
        if not is_root:
            return "repairs need root"
        if self.is_given_in_advance:
            return ""
        if self.prints_json:
            return "a run that prints JSON shows no prompts (add --yes, or --approve with a saved plan)"
        if not operator.can_be_asked():
            return "there is no terminal for the prompt (--yes applies repairs with no predicted disruption)"
        return ""

    def refusal(self, job: Job, *, ssh_may_help: bool = False) -> str:
        """Returns why --yes does not cover a job; empty if it does. `ssh_may_help` says that the run has
        only read this node."""
        if not job.needs_person:
            missing = " and ".join(self._missing_options(job))
        elif ssh_may_help and job.needs_other_nodes:
            missing = (
                "SSH to all nodes (--fix-cluster), a terminal without --yes, or an approved plan"
            )
        else:
            missing = "a terminal without --yes, or an approved plan"
        return f"not applied: needs {missing}{intent_clause(job)}" if missing else ""

    def _missing_options(self, job: Job) -> list[str]:
        missing = []
        if job.required_allowance > self.allowed:
            missing.append(f"--allow {job.required_allowance.word}")
        # --yes alone accepts no risk, and ends nothing that a person may have set on purpose.
        if job.intent and not self._selects(job):
            codes = job.selection
            missing.append(f"--select {codes}" if codes else "a confirmation without --yes")
        return missing

    def _selects(self, job: Job) -> bool:
        """Returns whether --select names a rule whose finding the job cures, or the group of that rule. A
        prefix such as PCM is not specific enough."""
        rules = filter(None, (rule_of(symptom.code) for symptom in job.cures))
        return any({rule.code, rule.group} & {*split_codes(self.select)} for rule in rules)


def intent_clause(job: Job) -> str:
    """Returns the end of a refusal, for a reader who has not seen the plan."""
    risks = [risk.text for risk in job.prediction.all_risks]
    reason = "this needs your judgement" if risks else INTENTIONAL
    details = "; ".join(filter(None, (*risks, job.who)))
    return f"; {reason}: {details}" if details else ""


class StopConsent:
    """The consent to stop all nodes at once, which the user gives with the name of the cluster.

    `nodes` has the facts of each node by name. `cluster_name` is the value of --stop-cluster; a wrong one
    raises UsageError."""

    def __init__(self, nodes: Mapping[str, Facts], cluster_name: str | None) -> None:
        confs = (facts.get(CorosyncFile) for facts in nodes.values())
        names = (
            conf.text("totem.cluster_name") for conf in confs if isinstance(conf, CorosyncFile)
        )
        # If the cluster has no name, the name of any of its nodes is accepted.
        self._names = list(dict.fromkeys(filter(None, names))) or list(nodes)
        self._confirmed_by_option = cluster_name is not None
        if cluster_name is not None and cluster_name not in self._names:
            known = " or ".join(map(repr, self._names))
            raise UsageError(
                f"--stop-cluster specifies {cluster_name!r}, but this cluster is {known}"
            )

    def refusal(self, operator: Operator, *, yes: bool) -> str:
        """Returns why the cluster must not be stopped; empty if it may be. With `yes`, nobody is asked."""
        name = self._names[0]
        if self._confirmed_by_option:
            return ""
        if yes:
            return f"it stops all nodes, which needs {mentioned(sh('--stop-cluster {}', name))}"
        return (
            ""
            if operator.ask_cluster_name(name) in self._names
            else "you did not enter the cluster's name"
        )
