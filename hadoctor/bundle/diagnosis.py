"""Diagnoses the nodes in bundles like those of a live cluster."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import NamedTuple

from hadoctor.bundle.collected import NOT_COLLECTED
from hadoctor.bundle.nodes import Capture, chosen, combined
from hadoctor.diagnosis.diagnosis import Diagnosis, diagnose
from hadoctor.diagnosis.members import Member, member
from hadoctor.diagnosis.root_cause import layer
from hadoctor.engine.outcome import Report, Skipped
from hadoctor.engine.registry import RuleSet, rule_of
from hadoctor.engine.settings import Settings
from hadoctor.facts.hosts import Hosts
from hadoctor.facts.node.log import Log, timeline_of
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.peers import gather
from hadoctor.facts.subject import Input
from hadoctor.inputs.installed import installed
from hadoctor.logs.timeline import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.node_lists import lists
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.target import Targets


class UnrelatedError(Exception):
    """The bundles are from different clusters. The text is for the user."""


class BundleDiagnosis(NamedTuple):
    diagnosis: Diagnosis
    used: Sequence[Capture]
    unused: Sequence[Capture]
    absent: Sequence[str]
    """The nodes of the cluster that are in no bundle."""
    timeline: Sequence[Entry]


def diagnose_bundles(
    captures: Sequence[Capture],
    unreadable: Sequence[Input],
    rules: RuleSet,
    settings: Settings,
    targets: Callable[[Targets], Targets],
) -> BundleDiagnosis:
    """Needs at least one capture. `targets`: the releases to judge for, given the installed ones."""
    by_node = chosen(captures)
    nodes = {name: combined(some) for name, some in by_node.items()}
    members = [member(name, node, targets(installed(node))) for name, node in nodes.items()]
    _require_one_cluster(members)
    found = diagnose(members, (), rules, settings)
    report = found.report._replace(
        inputs=(*found.report.inputs, *unreadable),
        skipped=(*found.report.skipped, *_undecided(found.report, members, by_node)),
    )
    used = [one for some in by_node.values() for one in some]
    logs = [(one.name, log) for one in used if isinstance(log := one.node.facts.get(Log), Log)]
    return BundleDiagnosis(
        found._replace(report=report),
        used,
        [one for one in captures if not any(one is other for other in used)],
        _absent(members),
        timeline_of(logs),
    )


def _undecided(
    report: Report, members: Sequence[Member], by_node: Mapping[str, Sequence[Capture]]
) -> Iterator[Skipped]:
    ran = report.checked - {one.code for one in report.findings}
    for one in members:
        reasons = dict(by_node[one.name][0].undecided)
        if one.facts.get(Hosts) is NOT_COLLECTED:
            reasons.update({code: NOT_COLLECTED.why for code in ran if layer(code) == "names"})
        for code, why in sorted(reasons.items()):
            if code in ran and (rule := rule_of(code)):
                yield Skipped(code, rule.name, why, one.subject.input.path)


def _listed(node: Member) -> set[str]:
    """The nodes of its cluster, as Pacemaker or else corosync names them."""
    cib, conf = node.facts.get(Pacemaker), node.facts.get(Corosync)
    if isinstance(cib, Pacemaker) and cib.members:
        both = lists(conf, cib) if isinstance(conf, Corosync) else None
        gone = both.forgotten if both else []  # PCM032 reports them.
        return {one.name for one in cib.members if one.name and one not in gone}
    return (
        {one.name.text for one in conf.nodes if one.name} if isinstance(conf, Corosync) else set()
    )


def _short(name: str) -> str:
    return name.partition(".")[0].lower()


def _absent(members: Sequence[Member]) -> list[str]:
    clusters = gather(one.subject for one in members).clusters
    here = {one.name for one in members} | {peer.name for one in clusters for peer in one.members}
    for one in members:
        running = one.facts.get(RunningMap)
        here |= {running.own.name} if isinstance(running, RunningMap) and running.own else set()
    listed, known = {name for one in members for name in _listed(one)}, set(map(_short, here))
    if len(listed) <= len(members):
        return []
    return sorted(name for name in listed if _short(name) not in known)


def _require_one_cluster(members: Sequence[Member]) -> None:
    named = [
        (m.name, set(map(_short, {m.name, *_listed(m)}))) for m in members if len(_listed(m)) > 1
    ]
    for name, names in named[1:]:
        if names.isdisjoint(named[0][1]):
            raise UnrelatedError(
                f"{named[0][0]} and {name} are in different clusters: diagnose one cluster at a time"
            )
