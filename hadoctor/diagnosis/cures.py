"""Says what a person must do about a cause, on each node that has it."""

from __future__ import annotations

from functools import partial
from itertools import takewhile
from typing import NamedTuple

from hadoctor.command import Choice, Instruction, commands_in, from_steps, in_order, one_of, sh
from hadoctor.defect import DestructiveFix
from hadoctor.diagnosis.graph import causal_role, compares_nodes, prevents_fencing
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.troubled_resources import is_resource_trouble
from hadoctor.diagnosis.urgency import may_be_deliberate
from hadoctor.engine import Cause
from hadoctor.facts.node.action_failures import FailedOn, timed_out
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.files import Pmxcfs
from hadoctor.facts.node.proxmox_ve import HaManager
from hadoctor.finding import Fix, Reported, cure_and_cleanup, guided
from hadoctor.phrase import FIX_COMMAND, LIVE_CIB, listed
from hadoctor.source import Evidence
from hadoctor.thing import Thing, ThingKind

BY_HAND = "next, manually"


class Cure(NamedTuple):
    advice: str
    nodes: tuple[str, ...] = ()
    """Where, unless the advice says so."""
    then: str = ""
    """The command that follows it."""
    steps: tuple[str, ...] = ()
    """The lines of a procedure that carries it out."""

    @property
    def label(self) -> str:
        return f"{BY_HAND}, on {listed(self.nodes)}" if self.nodes else BY_HAND


def cure_of(root: Reported, diagnosis: Diagnosis, *, with_cleanup: bool = True) -> Cure | None:
    """Returns the fix of a cause, and of the same fault on the other nodes. Without its cleanup, nothing is
    left of the fix of a failure whose cause is gone."""
    is_local = diagnosis.snapshots.is_local_only
    advice = _advice(root, is_local=is_local, with_cleanup=with_cleanup)
    alike = [cause.finding for cause in diagnosis.report.causes if cause.finding.code == root.code]
    if is_resource_trouble(root) and _names_its_node(root):
        same = (item for item in alike if _resources(item) == _resources(root))
        texts = (_advice(item, is_local=is_local, with_cleanup=with_cleanup) for item in same)
        advice = in_order(*dict.fromkeys((advice, *texts)))
        return Cure(advice) if advice else None
    same = (
        item for item in alike if item.finding.fix and _advice(item, is_local=is_local) == advice
    )
    nodes = tuple(dict.fromkeys(node for item in same for node in item.on))
    needs_place = not is_local and _is_fault_of_its_node(root)
    return Cure(advice, nodes if needs_place else ()) if advice else None


def correction_of(root: Reported) -> Cure:
    """Returns the step for a mistake in a configuration that has no fix. Its message says what is right."""
    at = root.finding.at
    if at.source.name.endswith(LIVE_CIB):
        return Cure(f"in the cluster's configuration, correct the mistake that {root.code} reports")
    if at.source.data and not isinstance(at.source, Evidence):
        return Cure(f"correct line {at.line} of {at.source.name}, as {root.code} reports")
    return Cure(f"correct the mistake that {root.code} reports")


def without_repair(cure: Cure) -> Cure | None:
    """Returns the steps of a fix that follow its `diagnose --fix`; None if there are no such steps. Their
    condition is that the repair has not helped, so it is left out."""
    steps = in_order(cure.advice).steps
    for position, step in enumerate(steps[:-1]):
        if FIX_COMMAND in commands_in(from_steps([step])):
            first, *others = steps[position + 1 :]
            first = first._replace(condition="") if isinstance(first, Instruction) else first
            return cure._replace(advice=from_steps([first, *others]))
    return None


def before_repair(reported: Reported) -> Reported:
    """Returns a finding for the output of `diagnose --fix`, whose fix does not merely refer to that command.
    Whether another run will help is left to the last line."""
    fix = reported.finding.fix
    if fix is None or FIX_COMMAND not in commands_in(fix.title):
        return reported
    is_manual = partial(_is_manual, fix=fix)
    ways = (takewhile(is_manual, in_order(way).steps) for way in fix.alternatives)
    kept = [way for way in (from_steps(list(steps)) for steps in ways) if way]
    fix = fix._replace(title=one_of(*kept)) if kept else None
    return reported._replace(finding=reported.finding._replace(fix=fix))


def _is_manual(step: Instruction | Choice, fix: Fix) -> bool:
    """A step with that command may also ask for a correction, or be meant for another node. It then stays."""
    if isinstance(step, Choice) or FIX_COMMAND not in step.commands:
        return True
    return not (fix.is_repair or step.is_repair or step.heading in ("", "then"))


def cure_with_steps(cause: Cause) -> Cure | None:
    """Returns the procedure of a cause, if it has one. That says where each step is taken."""
    return Cure(cause.steps[0], steps=cause.steps[1:]) if cause.steps else None


def _names_its_node(root: Reported) -> bool:
    """Returns whether a finding about a resource names a node. If not, it is about the reporting one."""
    has_node = any(thing.kind is ThingKind.NODE for thing in root.finding.about)
    return has_node or root.finding.data is not None or not root.on


def _is_fault_of_its_node(root: Reported) -> bool:
    """Returns whether the fix belongs on the node that reports a finding.

    A node also reports what it sees of the others, and the settings that all of them share."""
    role = causal_role(root)
    if role.is_peer_symptom or compares_nodes(root.code) or prevents_fencing(root, role):
        return False
    if isinstance(root.finding.data, Pmxcfs | HaManager):
        return False
    return not (may_be_deliberate(root) or root.finding.at.source.name.endswith(LIVE_CIB))


def _advice(reported: Reported, *, is_local: bool, with_cleanup: bool = True) -> str:
    fix = reported.finding.fix
    if fix is None:
        # The message says what the value must be.
        names = (thing.name for thing in _resources(reported) if needs_no_cleanup(reported))
        return next((f"correct that setting of '{name}'" for name in names), "")
    if isinstance(reported.finding.data, DestructiveFix):
        return reported.finding.data.first_step
    if not with_cleanup and is_corrected(reported):
        return ""
    if not with_cleanup and fix.before_cleanup:
        return fix.before_cleanup
    return fix.title if is_local else fix.with_all_nodes or fix.title


def with_predicted_cleanups(diagnosis: Diagnosis) -> Diagnosis:
    """Returns a diagnosis of live nodes with `diagnose --fix` in the place of each cleanup.

    A cleanup can move a service that runs, and only that command predicts it."""
    snapshots = diagnosis.snapshots
    if snapshots.pasted or not (snapshots.is_local_only or snapshots.ssh_results):
        return diagnosis
    command = sh("hadoctor diagnose --fix {}", diagnosis.node_options)

    def replaced(reported: Reported) -> Reported:
        fix = reported.finding.fix
        if is_corrected(reported):
            fix = guided("try it again", command)
        elif fix and fix.before_cleanup and is_resource_trouble(reported):
            fix = cure_and_cleanup(fix.before_cleanup, command)
        return reported._replace(finding=reported.finding._replace(fix=fix))

    causes = tuple(
        cause._replace(
            finding=replaced(cause.finding), consequences=tuple(map(replaced, cause.consequences))
        )
        for cause in diagnosis.report.causes
    )
    return diagnosis._replace(report=diagnosis.report._replace(causes=causes))


def needs_no_cleanup(root: Reported) -> bool:
    """Returns whether the fix of a cause is an edit of a resource, after which Pacemaker tries it again."""
    is_setting = root.finding.at.source.name.endswith(LIVE_CIB) and root.within(("RES",))
    return is_setting and not isinstance(root.finding.data, FailedOn)


def is_corrected(reported: Reported) -> bool:
    """Returns whether a finding is about a failure whose cause is seen to be gone."""
    data = reported.finding.data
    return isinstance(data, FailedOn) and bool(data.corrected)


def _resources(reported: Reported) -> list[Thing]:
    return [thing for thing in reported.finding.about if thing.kind is ThingKind.RESOURCE][:1]


def likely_suspects(diagnosis: Diagnosis) -> list[Reported]:
    """Returns the settings of failed resources that may explain their failures. None does beside a cause
    that is in view, and a timeout only does if it has run out."""
    states = (member.facts.get(ClusterState) for member in diagnosis.snapshots.members)
    failures = [
        item for state in states if isinstance(state, ClusterState) for item in state.failures
    ]
    if any(seen.is_lasting for failure in failures for seen in failure.observed):
        return []
    has_timed_out = any(map(timed_out, failures))
    suspects = (cause.finding for cause in diagnosis.report.causes if cause.is_suspect)
    return [item for item in suspects if has_timed_out or not item.code.startswith("OPS")]
