"""Runs rules on groups of inputs. A rule can report findings, pass, be skipped or fail; the run
always continues."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from hadoctor import engine
from hadoctor.collect.inputs.language import CONF, NOTATIONS
from hadoctor.defect import ForNewerRelease, ForOlderRelease
from hadoctor.engine import ClusterFiles, Report, Skipped, corosync_2
from hadoctor.engine.judge import MAX_FINDINGS, Judge, Results, deduplicate, describe_exception
from hadoctor.engine.registry import RuleSelection, rule_files, rule_of
from hadoctor.engine.settings import Settings
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.groups import Group, group_subjects
from hadoctor.facts.kinds import CollectionTime
from hadoctor.facts.subject import (
    COROSYNC,
    FLEET,
    NODE,
    PEERS,
    Certainty,
    Input,
    Subject,
    Template,
    with_parts,
)
from hadoctor.finding import Finding, Note, Reach, Reported, Severity, guided
from hadoctor.rule import Rule, When
from hadoctor.source import Span
from hadoctor.syntax.derived import origin
from hadoctor.target import DEFAULTS, Target, Targets
from hadoctor.thing import related

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import SshRoute
    from hadoctor.facts.invariants import Breach, Health
    from hadoctor.facts.node.cluster import ClusterState
    from hadoctor.facts.node.gaps import Unseen
    from hadoctor.facts.reasons import Reasons, WhyDownQuestion
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

__all__ = ["MAX_FINDINGS", "Report", "Settings", "Skipped", "describe_exception", "run"]


def run(
    inputs: Iterable[Subject | Input],
    rules: RuleSelection,
    targets: Targets = DEFAULTS,
    settings: Settings = Settings(),  # noqa: B008 an immutable value
    *,
    per_node: bool = False,
    on_final_findings: Callable[[list[Reported]], None] | None = None,
    routes: Mapping[str, SshRoute] | None = None,
    source: tuple[str, ...] | None = None,
) -> Report:
    """Checks all inputs.

    `targets` are the releases for inputs that do not bring their own. With `per_node`, a finding that
    several nodes share is reported once for each of them. `on_final_findings` is called with findings as
    soon as they are final; the report has them too. `routes` and `source` are passed to `with_reasons`."""
    from hadoctor import __version__

    all_inputs = tuple(with_parts(inputs))
    subjects = tuple(item for item in all_inputs if isinstance(item, Subject))
    # The configuration of the local node is checked against the release that the node has.
    if not any(subject.scope == NODE and not subject.saved_facts_path for subject in subjects):
        subjects = tuple(corosync_2.read_for_its_release(subject, targets) for subject in subjects)
    if any(subject.scope == NODE for subject in subjects):
        subjects = with_takeovers(with_reasons(subjects, routes or {}, source), routes or {})
    report_inputs = list(
        dict.fromkeys(item.input if isinstance(item, Subject) else item for item in all_inputs)
    )
    judge, total = Judge(rules, settings, subjects), Results()
    clusters: tuple[ClusterFiles, ...] = ()
    nodes: list[tuple[str, ...]] = []
    suppressions = [comment for subject in subjects for comment in _suppressions_in(judge, subject)]
    by_file: dict[str, list[engine.Suppression]] = {}
    for comment in suppressions:
        by_file.setdefault(comment.at.source.name, []).append(comment)
    weigher = _Weigher(judge, subjects, targets)
    groups: list[Group] = []
    for group in group_subjects(subjects, settings.platform):
        if isinstance(group, Input):
            report_inputs.append(group)
            continue
        groups.append(group)
        results = _judge_group(judge, group)
        results.found = weigher.weighed(results.found, group)
        total.add(results)
        # The findings of saved nodes are not final yet: `deduplicate` may merge them with those of other
        # nodes. Nor are the findings about a node itself: one about a broken invariant is dropped if another
        # finding explains it.
        if (
            on_final_findings
            and group.scope != NODE
            and not any(member.saved_facts_path for member in group.members)
        ):
            on_final_findings(_unsuppressed(deduplicate(results.found, ()), by_file))
        if group.scope == FLEET:
            clusters = _cluster_files(group)
        elif group.scope == PEERS and not per_node:
            nodes.append(tuple(member.prefix for member in group.members))
    total.found += weigher.release_findings()
    health = None
    if any(subject.scope == NODE for subject in subjects):
        health = _health(groups)
        total.found = _without_explained_breaches(total, groups, settings, one_cluster=per_node)
    kept, suppressed, unused = engine.apply_suppressions(
        deduplicate(total.found, nodes), suppressions, None
    )
    # A suppression in a template may be meant for the text that is rendered from it, and one in an example
    # for a certain release, so it is not reported as unused. Malformed and expired ones, which have no codes
    # here, still are.
    templated = {
        subject.input.path
        for subject in subjects
        if isinstance(subject.facts.get(Template), Template)
        or subject.input.path in weigher.for_other_release
    }
    unused = [
        comment for comment in unused if not (comment.codes and comment.at.source.name in templated)
    ]
    releases = tuple(sorted(set(_releases(subjects, targets))))
    return Report(
        __version__,
        _common_targets(subjects, targets)._replace(**dict(releases)),
        (*report_inputs, *rules.unloaded, *total.failed.values()),
        tuple(kept),
        tuple(total.skipped),
        tuple(total.broken),
        total.passed,
        suppressed,
        tuple(unused),
        frozenset(total.checked),
        clusters,
        unseen=tuple(_unknown_facts(subjects)),
        releases=releases,
        health=health,
    )


def _judge_group(judge: Judge, group: Group) -> Results:
    first = group.members[0]
    template = first.facts.get(Template)
    # A template is a file with placeholders. For an ordinary input, this fact is unknown.
    if isinstance(template, Unknown):
        results = corosync_2.with_upgrade(judge, group, judge.results(group))
    elif group.scope == first.scope:
        from hadoctor.engine import templates

        results = templates.judge_template(judge, group, template)
    else:
        results = Results()  # A template is not compared with other files.
    results.found = judge.without_ignored(results.found, group)
    return results


def _suppressions_in(judge: Judge, subject: Subject) -> list[engine.Suppression]:
    """Returns the suppressions in an input."""
    suppressions, prefix = engine.find_suppressions(subject.remarks), subject.prefix
    if not prefix:
        return suppressions
    return [
        comment._replace(at=judge.answer_cache.with_prefix(comment.at, prefix))
        for comment in suppressions
    ]


def _unsuppressed(
    findings: list[Reported], by_file: dict[str, list[engine.Suppression]]
) -> list[Reported]:
    names = {reported.finding.at.source.name for reported in findings}
    names |= {note.at.source.name for reported in findings for note in reported.finding.notes}
    return engine.apply_suppressions(
        findings, [comment for name in names for comment in by_file.get(name, ())], None
    )[0]


def _releases(subjects: tuple[Subject, ...], targets: Targets) -> Iterator[tuple[str, Target]]:
    for subject in subjects:
        for program in NOTATIONS.get(subject.input.kind, NOTATIONS[CONF]).programs:
            yield program, getattr(subject.targets or targets, program)


def _common_targets(subjects: tuple[Subject, ...], targets: Targets) -> Targets:
    """Returns the targets that all subjects share, otherwise `targets`."""
    distinct = {subject.targets or targets for subject in subjects}
    return distinct.pop() if len(distinct) == 1 else targets


def _unknown_facts(subjects: tuple[Subject, ...]) -> Iterator[Unseen]:
    for subject in subjects:
        if subject.scope == NODE:
            from hadoctor.facts.node.gaps import unexamined_parts

            yield from unexamined_parts(subject.input.path, subject.facts)


def _cluster_files(fleet: Group) -> tuple[ClusterFiles, ...]:
    from hadoctor.facts.kinds import Fleet

    known = fleet.facts.get(Fleet) if isinstance(fleet.facts, Facts) else None
    clusters = known.clusters if isinstance(known, Fleet) else ()
    return tuple(ClusterFiles(cluster.name, cluster.paths) for cluster in clusters)


# The invariants of a healthy cluster. A broken one gets a finding of its own only if no rule explains it.


def _health(groups: Sequence[Group]) -> Health:
    from hadoctor.facts.invariants import Health, with_comparison
    from hadoctor.facts.peers import Peers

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
            health = with_comparison(health, peers)
    return health


def _without_explained_breaches(
    results: Results, groups: Sequence[Group], settings: Settings, *, one_cluster: bool
) -> list[Reported]:
    """Returns the findings, except each breach (a broken invariant) that another finding reports or explains.

    The other finding may be one that the user ignores: an ignored problem must not come back as a breach. So
    the rules that may have been ignored are run here, without the user's settings."""
    from hadoctor.facts.invariants import Breach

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

    remaining = list(unexplained(results.found, results.found))
    if remaining:
        # With ignores by file or object, any rule may have lost findings, so all of them run again.
        ran = set() if settings.per_file_ignores or settings.per_object_ignores else results.checked
        not_yet_run = RuleSelection(file for file in rule_files() if file.code not in ran)
        judge = Judge(not_yet_run, Settings(), ())
        ignored = [reported for group in groups for reported in judge.results(group).found]
        remaining = list(unexplained(remaining, ignored))
    kept = set(map(id, remaining))
    return [
        reported
        for reported in results.found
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


# A finding is only as certain as its input: see `Certainty`.

_TRANSIENT_STATE_RULES = frozenset({"CON002", "PCM004", "PCM005", "RES007", "RES022"})
"""The rules about leftovers and unfinished work. A guide shows such states on purpose, and so does a script
that only operates a cluster."""
_UNDEFINED_ID_RULES = frozenset({"CON001", "PCM012"})
_SYNTAX_RULES = frozenset({"COR002", "COR003", "COR004", "COR019", "COR038", "PCM001"})
_RELEASES = (
    "corosync=2.4 pacemaker=2.0 crmsh=4.4 pcs=0.9",
    "corosync=3.0 pacemaker=2.1 crmsh=4.6 pcs=0.10",
    "corosync=3.1.10 pacemaker=2.1.11 crmsh=4.6 pcs=0.11",
    "corosync=3.1.10 pacemaker=3.0 crmsh=5 pcs=0.12",
)
"""The generations of the cluster stack that a text may have been written for."""
_IF_USED_AS_IS = "if this text is complete and used as it is"
_UNLESS_OTHER_RELEASE = "unless it is for another release"


class _Weigher:
    """Weighs findings by the certainty of their inputs."""

    def __init__(self, judge: Judge, subjects: Sequence[Subject], targets: Targets) -> None:
        self._judge, self._targets = judge, targets
        self._uncertain = {
            subject.input.path: subject
            for subject in subjects
            if subject.certainty is not Certainty.WHOLE
        }
        self._by_release: dict[tuple[str, Targets], list[Reported] | None] = {}
        """The findings in a file for other releases; None if it cannot be read for them."""
        self.for_other_release: dict[str, list[Reported]] = {}
        """By file, the findings that were left out because another release accepts the text."""

    def weighed(self, findings: list[Reported], group: Group) -> list[Reported]:
        if not self._uncertain:
            return findings
        return [kept for reported in findings if (kept := self._weigh(reported, findings, group))]

    def _weigh(self, reported: Reported, findings: list[Reported], group: Group) -> Reported | None:
        """Returns one of the `findings` of a group as it is to be reported, if at all."""
        paths = {at.source.name for at in _places(reported.finding)}
        subjects = [self._uncertain[path] for path in sorted(paths) if path in self._uncertain]
        if not subjects:
            return reported
        subject = min(subjects, key=lambda subject: subject.certainty)
        is_example, at = subject.certainty is Certainty.EXAMPLE, reported.finding.at
        if reported.code in _TRANSIENT_STATE_RULES and (
            is_example or not re.search(r"\bprimitive |\bresource create ", at.source.text)
        ):
            return None
        # CON008 has a note if the clone comes after the constraint. A guide then shows a later step, in which
        # the crm shell updates the constraint, or an independent example.
        if is_example and reported.code == "CON008" and reported.finding.notes:
            return None
        # The syntax of pcs 0.9 proves that a fragment is for Pacemaker 1.
        is_known_as_old = isinstance(reported.finding.data, ForOlderRelease) and (
            subject.targets is not None and subject.targets.pcs.before("0.10")
        )
        is_checked_for_releases = (
            (is_example or is_known_as_old)
            and reported.severity > Severity.INFO
            and len(paths) == 1
        )
        if is_checked_for_releases and self._is_accepted_elsewhere(
            reported, findings, subject, group
        ):
            self.for_other_release.setdefault(subject.input.path, []).append(reported)
            return None
        if reported.severity is not Severity.ERROR:
            return reported
        if len(paths) > 1 or not _is_certain(reported, subject.certainty):
            return self._as_warning(reported, _IF_USED_AS_IS)
        if not is_example and self._is_accepted_elsewhere(reported, findings, subject, group):
            return self._as_warning(reported, _UNLESS_OTHER_RELEASE)
        return reported

    def _as_warning(self, reported: Reported, assumption: str) -> Reported:
        """Returns the finding as a warning that names the assumption. A severity that the user has chosen
        stays."""
        chosen = not {reported.code, reported.group}.isdisjoint(self._judge.settings.severity)
        finding = reported.finding._replace(message=f"{reported.finding.message} ({assumption})")
        severity = reported.severity if chosen else Severity.WARNING
        return reported._replace(severity=severity, finding=finding, guessed=True)

    def _is_accepted_elsewhere(
        self, reported: Reported, findings: list[Reported], subject: Subject, group: Group
    ) -> bool:
        """Returns whether the user has not chosen a release, and a known one has neither this finding nor a
        further error in the same command or corosync.conf."""
        first, targets = group.members[0], self._targets
        is_conf = first.scope == COROSYNC
        programs = ("corosync",) if is_conf else ("pacemaker", "crmsh", "pcs")
        if any(getattr(targets, program).origin == "chosen" for program in programs):
            return False
        # This also covers corosync 1 and Pacemaker 1, which cannot be chosen as targets.
        if reported.upgrade or isinstance(reported.finding.data, ForOlderRelease | ForNewerRelease):
            return True
        # The other releases are only tried on this one file.
        if any(member.input.path != subject.input.path for member in group.members):
            return False
        at = reported.finding.at
        source = first.source if is_conf else None
        block = origin(source.span(0, len(source.data))) if source else _logical_line(at)
        known = {other.finding.at.start for other in findings if other.severity is Severity.ERROR}

        def objects(other: Reported) -> bool:
            start = other.finding.at.start
            if start == at.start:
                return other.severity is Severity.ERROR or (
                    other.code == reported.code and other.severity > Severity.INFO
                )
            is_new_error = other.severity is Severity.ERROR and start not in known
            return is_new_error and block.start <= start <= block.end

        for releases in _RELEASES:
            for program, _, release in (word.partition("=") for word in releases.split()):
                targets = targets.with_(program, release)
            others = self._findings_for(subject, targets)
            if others is not None and not any(map(objects, others)):
                return True
        return False

    def _findings_for(self, subject: Subject, targets: Targets) -> list[Reported] | None:
        key = subject.input.path, targets
        if key not in self._by_release:
            again = subject.reread(targets) if subject.reread else None
            self._by_release[key] = None
            if isinstance(again, Subject):
                parts = (again, *again.parts)
                judge = Judge(self._judge.rules, self._judge.settings, parts)
                self._by_release[key] = [
                    reported
                    for group in group_subjects(parts, judge.settings.platform)
                    if isinstance(group, Group)
                    for reported in _judge_group(judge, group).found
                ]
        return self._by_release[key]

    def release_findings(self) -> Iterator[Reported]:
        """Yields one info finding for each file with text that only some releases accept."""
        for findings in self.for_other_release.values():
            first, *others = deduplicate(findings, ())
            finding = first.finding._replace(
                message=f"{first.finding.message} ({_UNLESS_OTHER_RELEASE})",
                notes=tuple(Note(other.finding.at, other.finding.message) for other in others),
                fix=guided("to check the text for one release, give --target"),
                blocks=None,
                data=None,
            )
            yield first._replace(severity=Severity.INFO, finding=finding, upgrade=False)


def _is_certain(reported: Reported, certainty: Certainty) -> bool:
    """Returns whether an error holds whatever else is added to a fragment or left out of an example."""
    finding = reported.finding
    if finding.reach is Reach.FILE or reported.code in _UNDEFINED_ID_RULES:
        return False
    if certainty is Certainty.FRAGMENT:
        return finding.reach is Reach.WORD or not _spans_commands(finding)
    # An example may be abridged and have values to replace. That explains neither a wrong word with a known
    # correction, nor statements in one block that contradict each other.
    if finding.reach is Reach.WORD:
        return finding.fix is not None and reported.code not in _SYNTAX_RULES
    is_conflict = finding.reach is Reach.REPORTED_STATEMENTS and bool(finding.notes)
    return is_conflict and not _spans_commands(finding)


def _places(finding: Finding) -> tuple[Span, ...]:
    return finding.at, *(note.at for note in finding.notes)


def _spans_commands(finding: Finding) -> bool:
    """Returns whether another command or block begins between the places of a finding."""
    starts = [at.start for at in _places(finding)]
    # The text extends far enough to include a command at the last place. Its first character is skipped, so
    # that the command at the first place does not match.
    between = finding.at.source.text[min(starts) : max(starts) + len("pcs ")]
    return re.search(r"\b(?:pcs|crm)[ \t(]|```", between[1:]) is not None


def _logical_line(at: Span) -> Span:
    """Returns the line of a place, with the lines that backslashes join to it."""
    source, first, last = at.source, at.line, at.line
    while first > 1 and source.line_bytes(first - 1).rstrip().endswith(b"\\"):
        first -= 1
    while last < len(source.line_starts) and source.line_bytes(last).rstrip().endswith(b"\\"):
        last += 1
    end = source.line_starts[last - 1] + len(source.line_bytes(last))
    return source.span(source.line_starts[first - 1], end)


# Findings that are reported but do not affect the exit code: see `collect/inputs/folders.py`.
#
# Their files get a run of their own, so that they cannot change the result for any other file.


def with_uncounted(
    report: Report,
    aside: Sequence[Subject],
    rules: RuleSelection,
    targets: Targets,
    settings: Settings,
) -> Report:
    """Returns the report with the results for the subjects `aside`, whose findings do not affect the exit
    code."""
    if not aside:
        return report
    uncounted = run(aside, rules, targets, settings)
    failed = (
        Skipped(broken.code, broken.name, f"the rule failed: {broken.error}", broken.input)
        for broken in uncounted.broken
    )
    # The configurations in one file can be split between both runs, which then see the same comments. Such
    # a comment is only unused if it is unused in both.
    places = {(comment.at.source.name, comment.at.line) for comment in uncounted.unused}
    shared_paths = {item.path for item in report.inputs} & {item.path for item in uncounted.inputs}
    unused = (
        *(
            comment
            for comment in report.unused
            if comment.at.source.name not in shared_paths
            or (comment.at.source.name, comment.at.line) in places
        ),
        *(comment for comment in uncounted.unused if comment.at.source.name not in shared_paths),
    )
    return report._replace(
        uncounted=uncounted._replace(
            inputs=tuple(item for item in uncounted.inputs if not item.error)
        ),
        skipped=(
            *report.skipped,
            # `cut_off` marks a rule that had too many findings to list them all. That can fail a run,
            # so the mark is removed for files that do not affect the exit code.
            *(skipped._replace(cut_off=None) for skipped in uncounted.skipped),
            *failed,
        ),
        suppressed=report.suppressed + uncounted.suppressed,
        unused=unused,
    )


# Asks Pacemaker's scheduler why the resources of a node's cluster are down, before the rules run.
#
# Rules run no program, so they get the answers as a fact. If all resources run, nothing is asked or loaded.

SCHEDULER_TIMEOUT = 15.0
"""The timeout in seconds for all nodes together. The search for a reason runs crm_simulate repeatedly, and
usually reaches its limit of runs long before this one."""
LARGE_CIB_SIZE, LARGE_CIB_TIMEOUT = 200_000, 3.0
"""The size in bytes above which the runs on a CIB are slow, and the timeout in seconds for such a CIB."""


def with_reasons(
    subjects: Sequence[Subject], routes: Mapping[str, SshRoute], source: tuple[str, ...] | None
) -> tuple[Subject, ...]:
    """Returns the subjects with the scheduler's reasons for their stopped resources.

    `routes` lead to the nodes whose own scheduler is to be used, by `Subject.saved_facts_path`. `source`
    has the arguments with which `hadoctor why` reads the same cluster, or is None for files with saved
    facts."""
    finder = _ReasonFinder()
    return tuple(
        finder.explained(
            subject,
            routes.get(subject.saved_facts_path),
            (subject.saved_facts_path,) if source is None else source,
        )
        for subject in subjects
    )


class _ReasonFinder:
    """Asks the scheduler within one overall timeout, and only once for nodes with the same CIB."""

    def __init__(self) -> None:
        self._until = time.monotonic() + SCHEDULER_TIMEOUT
        """The deadline for all searches, on the monotonic clock."""
        self._known: dict[object, Reasons] = {}
        """The reasons that were found, by CIB, quorum and questions."""

    def explained(
        self, subject: Subject, route: SshRoute | None, source: tuple[str, ...]
    ) -> Subject:
        """Returns the subject with a `Reasons` fact, if resources are down and the scheduler can be asked
        why."""
        from hadoctor.facts.node.cluster import (
            ClusterState,
            by_resource,
            can_start_resources,
            stopped_resources,
        )

        cluster = subject.facts.get(ClusterState)
        if not (isinstance(cluster, ClusterState) and can_start_resources(cluster)):
            return subject
        if not (
            stopped_resources(cluster)
            or any(resource.unpromoted for resource in by_resource(cluster))
        ):
            return subject
        from hadoctor.facts.kinds import PacemakerFile
        from hadoctor.facts.reasons import Reasons
        from hadoctor.model.pacemaker.pacemaker import Pacemaker

        pacemaker, file = subject.facts.get(Pacemaker), subject.facts.get(PacemakerFile)
        if not (isinstance(pacemaker, Pacemaker) and isinstance(file, PacemakerFile)):
            return subject
        questions = tuple(dict.fromkeys(_questions(cluster, pacemaker)))
        if not questions:
            return subject
        from hadoctor.scheduler.preview import Situation, has_status
        from hadoctor.scheduler.simulate import Scheduler
        from hadoctor.scheduler.why.search import find_reasons

        if not has_status(file):
            return subject
        cib, taken = file.source.data.lstrip(), subject.facts.get(CollectionTime)
        # Each node's copy of the CIB has its own counters in the `<cib>` tag, so the key begins after that
        # tag.
        key = cib.partition(b"<configuration")[2], cluster.quorate, questions
        if key not in self._known:
            limit = LARGE_CIB_TIMEOUT if len(cib) > LARGE_CIB_SIZE else SCHEDULER_TIMEOUT
            remaining = round(max(0, self._until - time.monotonic()))
            situation = Situation(
                pacemaker,
                cib,
                collected_at=taken.seconds if isinstance(taken, CollectionTime) else 0,
            )
            with Scheduler(min(limit, remaining), route) as scheduler:
                self._known[key] = find_reasons(scheduler, situation, questions)._replace(
                    source=source
                )
        return subject._replace(facts=subject.facts.with_({Reasons: self._known[key]}))


def _questions(cluster: ClusterState, pacemaker: Pacemaker) -> Iterator[WhyDownQuestion]:
    """Yields the questions for the scheduler, the most urgent first.

    If stopped resources wait for each other, the reason lies with the one at the start of the chain, which
    `WaitFinder.root_blockers` finds. So only that one is asked about."""
    from hadoctor.facts.node.cluster import by_resource, stopped_resources
    from hadoctor.facts.reasons import WaitFinder, WhyDownQuestion

    stopped = {
        id_: state
        for id_, state in stopped_resources(cluster).items()
        if id_ in pacemaker.resources
    }
    firsts = WaitFinder(pacemaker, cluster).root_blockers(stopped)
    idle = [id_ for id_, state in stopped.items() if state.should_run]
    for state in by_resource(cluster):
        if state.unpromoted and state.should_run and state.id in pacemaker.resources:
            yield WhyDownQuestion(state.id, promoted=True)
    # Resources without failures come first.
    independent = [id_ for id_ in idle if firsts[id_] == id_]
    yield from map(
        WhyDownQuestion, sorted(independent, key=lambda id_: bool(stopped[id_].failures))
    )
    # If the start of a chain is not meant to run, one of the resources that wait for it is asked about.
    waiting = {firsts[id_]: id_ for id_ in reversed(idle) if not stopped[firsts[id_]].should_run}
    yield from map(WhyDownQuestion, waiting.values())
    # Finally, the resources that somebody has stopped and that a constraint may ban. A user who starts one
    # of them again should know that it is also banned.
    banning = (
        location for location in pacemaker.locations if location.rules or (location.score or 0) < 0
    )
    named = (resource for location in banning for resource in pacemaker.resources_in(location))
    banned = {descendant.id for resource in named for descendant in resource.walk()}
    yield from (
        WhyDownQuestion(id_) for id_, state in stopped.items() if state.stopped and id_ in banned
    )


# Combines what the nodes of a cluster have found out about its services, before the rules run.

TAKEOVER_TIMEOUT = 5.0
"""The timeout in seconds for simulating the loss of all nodes of a cluster."""
_NOT_EXAMINED = Unknown("needs --all, --on or --probe", Missing.NOT_GIVEN)


def with_takeovers(
    subjects: Sequence[Subject], routes: Mapping[str, SshRoute]
) -> tuple[Subject, ...]:
    """Returns the subjects with the facts that need all nodes of their cluster."""
    from hadoctor.facts.node.cluster import ClusterState

    clusters: dict[object, list[Subject]] = {}
    for subject in (subject for subject in subjects if subject.scope == NODE):
        if isinstance(state := subject.facts.get(ClusterState), ClusterState):
            nodes, resources = (
                (node.name for node in state.nodes),
                (resource.id for resource in state.resources),
            )
            clusters.setdefault((state.dc, *nodes, *resources), []).append(subject)
    replaced = {
        id(member): member._replace(facts=facts)
        for members in clusters.values()
        for member, facts in zip(
            members,
            _combined_facts(
                [member.facts for member in members], routes.get(members[0].saved_facts_path)
            ),
            strict=True,
        )
    }
    return tuple(replaced.get(id(subject), subject) for subject in subjects)


def _combined_facts(nodes: list[Facts], route: SshRoute | None) -> Iterator[Facts]:
    """Yields the facts of each node with `Takeovers` added: whether the other nodes could take over the
    resources of a lost node. That requires `Readiness`, the probe of what each resource needs in order to
    start there. All nodes also get each other's `ReplicaReports`, so that they judge a replica alike."""
    from hadoctor.facts.node.applications import Readiness, Takeovers
    from hadoctor.facts.node.replication import ReplicaReports

    asked = [
        reports
        for facts in nodes
        if isinstance(reports := facts.get(ReplicaReports), ReplicaReports)
    ]
    nodes = [
        facts.with_({ReplicaReports: answer.combined(asked)})
        if isinstance(answer := facts.get(ReplicaReports), ReplicaReports) and answer.node
        else facts
        for facts in nodes
    ]
    examined = [facts.get(Readiness) for facts in nodes]
    readiness = {fact.node: fact for fact in examined if isinstance(fact, Readiness) and fact.needs}
    takeovers: Takeovers | Unknown = Takeovers()
    if readiness:
        from hadoctor.scheduler.simulate import Scheduler
        from hadoctor.scheduler.verdict.survive import check_takeovers

        with Scheduler(TAKEOVER_TIMEOUT, route) as scheduler:
            takeovers = check_takeovers(scheduler, nodes[0], readiness)
    for facts, own in zip(nodes, examined, strict=True):
        if isinstance(own, Unknown) and own.kind is Missing.NOT_GIVEN:
            known = facts.get(Takeovers)
            result = known if isinstance(known, Takeovers) else _NOT_EXAMINED
        elif isinstance(own, Readiness) and isinstance(takeovers, Takeovers):
            result = takeovers._replace(node=own.node)
        else:
            result = own if isinstance(own, Unknown) else takeovers
        yield facts.with_({Takeovers: result})
