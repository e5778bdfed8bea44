"""Turns inputs into a report: the steps before and after the rules, in their order."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor import __version__
from hadoctor.collect.inputs.notations import CONF, NOTATIONS
from hadoctor.collect.inputs.read_once import shared_reads
from hadoctor.engine.dropped_input import dropped_from
from hadoctor.engine.duplicates import deduplicate
from hadoctor.engine.hook import as_optional
from hadoctor.engine.readings import run_on_readings
from hadoctor.engine.registry import HOST_TOPICS, RuleSelection
from hadoctor.engine.releases import read_for_their_releases
from hadoctor.engine.results import ClusterFiles, Report, Skipped
from hadoctor.engine.run import Results, RuleRunner
from hadoctor.engine.settings import Settings
from hadoctor.engine.suppressions import Suppressions
from hadoctor.engine.uncertain_inputs import Weigher, release_notices
from hadoctor.facts import Facts
from hadoctor.facts.groups import Group, group_subjects
from hadoctor.facts.node.gaps import Unseen
from hadoctor.facts.subject import FLEET, NODE, PEERS, UNJUDGED, VERDICT, Input, Subject
from hadoctor.facts.subject_streams import with_parts
from hadoctor.facts.templates import Template
from hadoctor.finding import Finding, Reported, Severity
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS, Targets

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import SshRoute

FindingsListener = Callable[[list[Reported]], None]


def run(
    inputs: Iterable[Subject | Input],
    rules: RuleSelection,
    targets: Targets = DEFAULT_TARGETS,
    settings: Settings = Settings(),  # noqa: B008 an immutable value
    *,
    per_node: bool = False,
    optional: Sequence[Subject] = (),
    hosts: Sequence[Subject] = (),
    unread_additions: Sequence[Source] = (),
    on_final_findings: FindingsListener | None = None,
    routes: Mapping[str, SshRoute] | None = None,
) -> Report:
    """Checks all inputs.

    `targets` are the releases for inputs that do not bring their own. With `per_node`, a finding that
    several nodes share is reported once for each of them. `optional` are the inputs that are checked
    apart. Their findings are marked, and `uncounted` has the rest of their report: see `hook.divided`.
    `on_final_findings` is called with the other findings as soon as they are final; the report has them too.
    `hosts` are the subjects of the scopes HOST, SETUP, KEY and SYNTAX. `Inputs` explains `unread_additions`.
    For `routes`, see `with_reasons`."""
    items = tuple(with_parts(inputs))
    subjects = tuple(item for item in items if isinstance(item, Subject))
    has_nodes = any(subject.scope == NODE for subject in subjects)

    subjects = read_for_their_releases(subjects, targets)
    if has_nodes:
        from hadoctor.engine.running_keys import with_running_keys
        from hadoctor.engine.scheduler_reasons import with_reasons
        from hadoctor.engine.takeovers import with_takeovers
        from hadoctor.facts.own_status import with_status_of_others

        subjects = with_running_keys(subjects)
        subjects = with_status_of_others(subjects)
        subjects = with_reasons(subjects, routes or {})
        subjects = with_takeovers(subjects, routes or {})

    optional = tuple(part for subject in optional for part in (subject, *subject.parts))
    optional = read_for_their_releases(optional, targets)
    everything = (*subjects, *optional)
    runner = RuleRunner(rules, settings, everything)
    suppressions = Suppressions((*everything, *hosts), runner.answer_cache)
    weigher = Weigher(everything, rules, settings, unread_additions)
    # The weigher reads files again, for other releases.
    with shared_reads():
        checked = _check_groups(subjects, runner, weigher, suppressions, on_final_findings)
        # They are grouped apart, as a comparison with them must not fail a file that counts.
        further = _check_groups(optional, runner, weigher, suppressions, None)
    groups, results = checked.groups, checked.results
    if hosts:
        from hadoctor.engine.host_findings import add_host_results

        add_host_results(results, hosts, runner)

    findings, health = results.findings, None
    if has_nodes:
        from hadoctor.engine.invariants import health_of, without_explained_breaches

        health = health_of(groups)
        findings = without_explained_breaches(results, groups, settings, one_cluster=per_node)
    findings = [*findings, *map(as_optional, further.results.findings)]
    findings = deduplicate(findings, () if per_node else _node_prefixes_by_cluster(groups))
    for_other_release = checked.paths_for_other_release | further.paths_for_other_release
    filtered = suppressions.apply(findings, _template_paths(everything) | for_other_release)
    # A suppression that is needed with `--verdict` or on the node is not unused in another run.
    completed = results.completed_codes | further.results.completed_codes
    not_run = {*dict(rules.names(VERDICT)), *HOST_TOPICS} - completed
    unused = (comment for comment in filtered.unused if not_run.isdisjoint(comment.codes))

    return _report_on(subjects, checked, targets, filtered.remaining)._replace(
        inputs=(
            *dict.fromkeys(item.input if isinstance(item, Subject) else item for item in items),
            *checked.duplicate_inputs,
            *rules.unloadable_site_rules,
            *results.first_error_by_site_rule.values(),
            *dict.fromkeys(_unjudged_files(results, settings, suppressions)),
        ),
        findings=tuple(filtered.remaining),
        skipped=(*results.skipped, *_as_harmless_gaps(further.results)),
        suppressed=filtered.suppressed_count,
        # The counted and the optional part of a file both have all its comments.
        unused=tuple(
            {(item.at.source.name, item.at.line, item.why): item for item in unused}.values()
        ),
        health=health,
        uncounted=_report_on(optional, further, targets, filtered.remaining) if optional else None,
    )


def _report_on(
    subjects: tuple[Subject, ...],
    checked: _CheckedGroups,
    targets: Targets,
    findings: list[Reported],
) -> Report:
    """Returns a report that says what was checked, without any finding."""
    results = checked.results
    input_releases = tuple(
        (program, getattr(subject.targets or targets, program), subject.input.path)
        for subject in subjects
        for program in NOTATIONS.get(subject.input.kind, NOTATIONS[CONF]).programs
    )
    releases = tuple(sorted({(program, target) for program, target, _ in input_releases}))
    return Report(
        version=__version__,
        targets=_common_targets(subjects, targets)._replace(**dict(releases)),
        inputs=tuple(dict.fromkeys(subject.input for subject in subjects)),
        findings=(),
        skipped=tuple(results.skipped),
        broken=tuple(results.broken),
        passed=results.passed_count,
        suppressed=0,
        unused=(),
        checked=frozenset(results.completed_codes),
        clusters=_cluster_files(checked.groups),
        unseen=tuple(_unexamined_parts(subjects)),
        releases=releases,
        input_releases=input_releases,
        dropped=dropped_from(subjects, findings),
    )


def _unjudged_files(
    results: Results, settings: Settings, suppressions: Suppressions
) -> Iterator[Input]:
    """Yields the files that must not pass because a check was skipped, unless the user has chosen to ignore
    what that check could find."""
    for skipped in results.skipped:
        if skipped.fails_run and skipped.at:
            finding = Finding(skipped.why, skipped.at)
            possible = Reported(skipped.code, skipped.name, Severity.ERROR, finding)
            if not settings.ignores(possible) and suppressions.remaining([possible]):
                yield Input(skipped.at.source.name, UNJUDGED, f"{skipped.code} {skipped.why}")


def _as_harmless_gaps(results: Results) -> Iterator[Skipped]:
    """Yields the skipped, cut off and crashed checks in a form that does not fail the run."""
    yield from (skipped._replace(cut_off=None) for skipped in results.skipped)
    for code, name, error, input_name in results.broken:
        yield Skipped(code, name, f"the rule failed: {error}", input_name)


class _CheckedGroups(NamedTuple):
    groups: list[Group]
    results: Results
    duplicate_inputs: list[Input]
    paths_for_other_release: set[str]


def _check_groups(
    subjects: Sequence[Subject],
    runner: RuleRunner,
    weigher: Weigher,
    suppressions: Suppressions,
    on_final_findings: FindingsListener | None,
) -> _CheckedGroups:
    """Runs the rules and weighs their findings group by group, so that the first ones can be printed
    early."""
    total, groups, duplicate_inputs, for_other_release = Results(), [], [], []
    for group in group_subjects(subjects, runner.settings.platform):
        if isinstance(group, Input):
            duplicate_inputs.append(group)
            continue
        results = run_on_readings(runner, group)
        if results.findings and group.members and group.members[0].commands:
            from hadoctor.engine.idle_commands import without_idle_commands

            results.findings = without_idle_commands(results.findings, group.members[0])
        results.findings, accepted = weigher.weigh(results.findings, group)
        if on_final_findings and _has_final_findings(group):
            from hadoctor.engine.variable_values import at_values

            on_final_findings(at_values(suppressions.remaining(deduplicate(results.findings, ()))))
        groups.append(group)
        total.add(results)
        for_other_release += accepted
    total.findings += release_notices(for_other_release)
    paths = {reported.finding.at.source.name for reported in for_other_release}
    return _CheckedGroups(groups, total, duplicate_inputs, paths)


def _has_final_findings(group: Group) -> bool:
    """Returns whether no later step merges or drops the findings of a group. Those of a saved node may be
    merged with those of others, and a node's broken invariant may be explained by a later finding."""
    return group.scope != NODE and not any(member.saved_facts_path for member in group.members)


def _node_prefixes_by_cluster(groups: Iterable[Group]) -> list[list[str]]:
    return [[member.prefix for member in group.members] for group in groups if group.scope == PEERS]


def _template_paths(subjects: Iterable[Subject]) -> set[str]:
    return {
        subject.input.path
        for subject in subjects
        if isinstance(subject.facts.get(Template), Template)
    }


def _common_targets(subjects: tuple[Subject, ...], targets: Targets) -> Targets:
    """Returns the targets that all subjects share, otherwise `targets`."""
    distinct = {subject.targets or targets for subject in subjects}
    return distinct.pop() if len(distinct) == 1 else targets


def _unexamined_parts(subjects: tuple[Subject, ...]) -> Iterator[Unseen]:
    for subject in subjects:
        if subject.scope == NODE:
            from hadoctor.facts.node.unexamined import unexamined_parts

            yield from unexamined_parts(subject.input.path, subject.facts)


def _cluster_files(groups: Iterable[Group]) -> tuple[ClusterFiles, ...]:
    for group in groups:
        if group.scope == FLEET and isinstance(group.facts, Facts):
            from hadoctor.facts.conf_fleet import Fleet

            fleet = group.facts.get(Fleet)
            if isinstance(fleet, Fleet):
                return tuple(
                    ClusterFiles(cluster.name, cluster.paths) for cluster in fleet.clusters
                )
    return ()
