"""From the facts of the nodes to the report on their cluster."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.diagnosis.causes import by_cause
from hadoctor.diagnosis.located import Located, compares, key, located
from hadoctor.diagnosis.members import Member, Roster
from hadoctor.engine.outcome import Report, Skipped
from hadoctor.engine.registry import RuleSet
from hadoctor.engine.run import run
from hadoctor.engine.settings import Settings
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.place import evidence
from hadoctor.facts.node.wording import listed
from hadoctor.facts.pacemaker import PacemakerFile
from hadoctor.facts.peers import cib_version
from hadoctor.facts.subject import Input, Subject
from hadoctor.facts.unreachable import Failure, Unreachable
from hadoctor.finding import Applicability, Fix, Note, Reported

OUTDATED = "this copy of the CIB is outdated, and will be replaced when the node joins"
ADVICE = {
    "RUN010": "give all nodes the same authkey and crypto settings",
    "RUN028": "on {}: journalctl -u corosync -n 50",
    "RUN029": "on {}: journalctl -u corosync -n 50",
    "RUN032": "on {}: journalctl -u pacemaker -n 50",
}
"""For the findings whose own advice is to look at the other nodes, which has just been done."""


class Diagnosis(NamedTuple):
    report: Report
    """The likeliest cause first, each followed by its consequences; see `Reported.on`."""
    members: tuple[Member, ...]
    unreachable: tuple[Unreachable, ...]


def diagnose(
    members: Sequence[Member],
    unreachable: Sequence[Unreachable],
    rules: RuleSet,
    settings: Settings,
    origin: str = "",
) -> Diagnosis:
    """Needs at least one member. An unreachable node is an input that could not be read.
    `origin`: the node from which the others were asked, if it was one."""
    roster = Roster(members, [one.name for one in unreachable])
    absent = [Input(one.name, "node", one.why) for one in unreachable]

    def judged(order: Sequence[Member]) -> tuple[Report, list[Located]]:
        inputs = [*(one for node in order for one in node.inputs), *absent]
        report = _without_outdated(run(inputs, rules, settings=settings, per_node=True), members)
        return report, located(report.findings, roster)

    report, found = judged(members)
    # Without a majority, comparisons point at the last node. Make that the one that is wrong.
    wrong = {
        name
        for one in found
        if one.giveaways and roster.owner(one.reported.finding.at) not in one.on
        for name in one.on
    }
    if wrong:
        report, found = judged(sorted(members, key=lambda node: node.name in wrong))
    alone = origin if roster.asked == (origin,) else ""
    findings = tuple(
        _with_ssh(_with_advice(one), unreachable, alone) for one in by_cause(found, roster)
    )
    subjects = tuple(one for node in members for one in node.inputs if isinstance(one, Subject))
    report = report._replace(findings=findings, subjects=subjects)
    return Diagnosis(report, tuple(members), tuple(unreachable))


def _without_outdated(report: Report, members: Sequence[Member]) -> Report:
    """A stopped node's CIB may have defects that the cluster has corrected since."""
    versions = [
        (node, cib_version(file))
        for node in members
        if isinstance(file := node.facts.get(PacemakerFile), PacemakerFile)
    ]
    newest = max((version for _, version in versions), default=())
    paths = {
        one.input.path
        for node, version in versions
        if version < newest and not isinstance(node.facts.get(ClusterState), ClusterState)
        for one in node.inputs
        if isinstance(one, Subject) and one.input.kind == "cib"
    }
    valid = {
        key(r) for r in report.findings if r.finding.at.source.name not in paths or compares(r.code)
    }
    skipped = (
        Skipped(r.code, r.name, OUTDATED, r.finding.at.source.name, r.finding.at)
        for r in report.findings
        if key(r) not in valid
    )
    kept = tuple(r for r in report.findings if key(r) in valid)
    return report._replace(findings=kept, skipped=(*report.skipped, *skipped))


def _with_advice(reported: Reported) -> Reported:
    if reported.code not in ADVICE:
        return reported
    fix = Fix(ADVICE[reported.code].format(listed(reported.on)), (), Applicability.GUIDED)
    # A consequence goes away with its cause.
    return reported._replace(
        finding=reported.finding._replace(fix=None if reported.follows_from else fix)
    )


def _with_ssh(reported: Reported, unreachable: Sequence[Unreachable], alone: str) -> Reported:
    """For a missing node that does not answer ssh either, nobody can read its log.
    `alone`: the node that asked, if it reached no other."""
    off = [one for one in unreachable if one.name in reported.on and one.kind is Failure.OFF]
    if not off or reported.code != "RUN029":
        return reported
    notes = (*reported.finding.notes, *(Note(evidence(f"ssh {one.name}"), one.why) for one in off))
    title = f"check the power, console and network of {', '.join(one.name for one in off)}"
    if alone and len(off) == len(unreachable):
        own = f"check the cables and switch ports of {alone}, which reaches no other node"
        title = f"{own}; then {title}" if len(off) > 1 else f"{title}; then {own}"
        if len(off) > 1:
            # One broken cable is likelier than several dead nodes.
            reported = reported._replace(on=(alone,), affects=reported.on)
    fix = Fix(title, (), Applicability.GUIDED)
    why = "ssh gets no answer either, so a host is down or cut off"
    return reported._replace(finding=reported.finding._replace(notes=notes, why=why, fix=fix))
