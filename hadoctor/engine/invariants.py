"""Evaluates the invariants of a healthy cluster. A broken one, a breach, keeps its finding only if no other
finding explains it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from hadoctor.engine.registry import RuleSelection, rule_files, rule_of
from hadoctor.engine.run import Results, RuleRunner
from hadoctor.engine.settings import Settings
from hadoctor.facts import Facts
from hadoctor.facts.breaches.breach import Breach
from hadoctor.facts.groups import Group
from hadoctor.facts.invariants import Health
from hadoctor.facts.invariants_across_nodes import with_cross_node_observations
from hadoctor.facts.peers import Peers
from hadoctor.facts.subject import NODE, PEERS
from hadoctor.finding import Finding, Reported, Severity
from hadoctor.rule import Rule, When
from hadoctor.thing import related


def health_of(groups: Sequence[Group]) -> Health:
    """Returns the state of the invariants on all nodes, and between them."""
    health = Health(
        tuple(
            observation._replace(node=group.name)
            for group in groups
            if group.scope == NODE and isinstance(group.facts, Facts)
            if isinstance(own := group.facts.get(Health), Health)
            for observation in own.observations
        )
    )
    for group in groups:
        if isinstance(group.facts, Facts) and isinstance(peers := group.facts.get(Peers), Peers):
            health = with_cross_node_observations(health, peers)
    return health


def without_explained_breaches(
    results: Results, groups: Sequence[Group], settings: Settings, *, one_cluster: bool
) -> list[Reported]:
    """Returns the findings, except each breach that another finding reports or explains.

    The other finding may be one that the user ignores: an ignored problem must not come back as a breach. So
    the rules that may have been ignored are run here, without the user's settings."""
    clusters = [
        tuple(member.prefix for member in group.members)
        for group in groups
        if group.scope in (PEERS, NODE)
    ]

    def unexplained(
        breaches: Iterable[Reported], findings: Sequence[Reported]
    ) -> Iterator[Reported]:
        others = [
            (other.finding, rule)
            for other in findings
            if not isinstance(other.finding.data, Breach) and (rule := rule_of(other.code))
        ]
        for reported in breaches:
            finding, place = reported.finding, reported.finding.at.source.name
            own = max((nodes for nodes in clusters if place.startswith(nodes)), key=len, default=())
            if isinstance(finding.data, Breach) and not any(
                _explains_breach(other, rule, finding.data, finding.layer)
                and (one_cluster or other.at.source.name.startswith(own))
                for other, rule in others
            ):
                yield reported

    remaining = list(unexplained(results.findings, results.findings))
    if remaining:
        # With ignores by file or object, any rule may have lost findings, so all of them run again.
        ran = (
            set()
            if settings.per_file_ignores or settings.per_object_ignores
            else results.completed_codes
        )
        not_yet_run = RuleSelection(file for file in rule_files() if file.code not in ran)
        runner = RuleRunner(not_yet_run, Settings(), ())
        ignored = [reported for group in groups for reported in runner.run(group).findings]
        remaining = list(unexplained(remaining, ignored))
    kept = set(map(id, remaining))
    return [
        reported
        for reported in results.findings
        if id(reported) in kept or not isinstance(reported.finding.data, Breach)
    ]


def _explains_breach(finding: Finding, rule: Rule, breach: Breach, layer: str) -> bool:
    """Returns whether a finding of `rule` reports the same problem as a breach, or its cause. `layer` is the
    part of the stack that the breach is in, such as "quorum"."""
    if (finding.severity or rule.severity) < min(breach.severity, Severity.WARNING):
        return False
    if (rule.shows | rule.causes | finding.shows | finding.causes) & breach.explained_by:
        return related(finding.about, breach.about)
    # A rule that names no condition counts if it reports the present state of the same thing.
    same_state = rule.when is When.NOW and (finding.layer or rule.layer) == layer
    same_thing = set(finding.about) & set(breach.about) or not (finding.about or breach.about)
    return bool(breach.explained_by and same_state and same_thing and not rule.shows)
