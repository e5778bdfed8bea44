"""Runs rules on groups of inputs. A rule can report findings, pass, be skipped or fail; the run
always continues."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cache
from typing import TYPE_CHECKING

from hadoctor import engine
from hadoctor.collect.inputs.language import CONF, NOTATIONS
from hadoctor.defect import Dated, Early
from hadoctor.engine import ClusterFiles, Report, Skipped, corosync_2
from hadoctor.engine.judge import MOST, Judge, Results, describe, merged
from hadoctor.engine.registry import RuleSet
from hadoctor.engine.settings import Settings
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.groups import Group, groups
from hadoctor.facts.kinds import Taken
from hadoctor.facts.node.cluster import ClusterState, by_resource, down, free_to_start
from hadoctor.facts.subject import FLEET, NODE, PEERS, Guess, Input, Subject, Template, with_parts
from hadoctor.finding import Reported, Severity
from hadoctor.target import DEFAULTS, Target, Targets

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import Route
    from hadoctor.facts.node.gaps import Unseen
    from hadoctor.facts.reasons import Question, Reasons
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

__all__ = ["MOST", "Report", "Settings", "Skipped", "describe", "run"]


def run(
    inputs: Iterable[Subject | Input],
    rules: RuleSet,
    targets: Targets = DEFAULTS,
    settings: Settings = Settings(),  # noqa: B008 an immutable value
    *,
    per_node: bool = False,
    early: Callable[[list[Reported]], None] | None = None,
    routes: Mapping[str, Route] | None = None,
    source: tuple[str, ...] | None = None,
) -> Report:
    """Checks all inputs. `targets`: the releases for inputs that do not bring their own.
    `per_node`: report a finding that several nodes share once for each of them. `early` gets
    findings as soon as they are final; the report has them too. `routes` and `source` are for
    `stopped.with_reasons`."""
    from hadoctor import __version__

    given = tuple(with_parts(inputs))
    subjects = tuple(one for one in given if isinstance(one, Subject))
    if not any(subject.language == NODE and not subject.saved for subject in subjects):
        subjects = tuple(corosync_2.for_its_release(subject, targets) for subject in subjects)
    if any(subject.language == NODE for subject in subjects):
        subjects = with_reasons(subjects, routes or {}, source)
    seen = list(dict.fromkeys(one.input if isinstance(one, Subject) else one for one in given))
    judge, total = Judge(rules, settings, subjects), Results()
    clusters: tuple[ClusterFiles, ...] = ()
    nodes: list[tuple[str, ...]] = []
    comments = [one for subject in subjects for one in _comments(judge, subject)]
    by_file: dict[str, list[engine.Suppression]] = {}
    for comment in comments:
        by_file.setdefault(comment.at.source.name, []).append(comment)
    guesses = {subject.input.path: subject.guesses for subject in subjects if subject.guesses}
    for group in groups(subjects, settings.platform):
        if isinstance(group, Input):
            seen.append(group)
            continue
        results = _results(judge, group)
        if guesses:
            weigh(results, guesses, targets, settings)
        total.add(results)
        # The findings of saved nodes may still be merged.
        if early and not any(member.saved for member in group.members):
            early(_unsuppressed(merged(results.found, ()), by_file))
        if group.scope == FLEET:
            clusters = _clusters(group)
        elif group.scope == PEERS and not per_node:
            nodes.append(tuple(member.prefix for member in group.members))
    kept, suppressed, unused = engine.apply(merged(total.found, nodes), comments, None)
    # A suppression in a template may be for the text that is rendered from it.
    templated = {
        subject.input.path
        for subject in subjects
        if isinstance(subject.facts.get(Template), Template)
    }
    unused = [one for one in unused if not (one.codes and one.at.source.name in templated)]
    releases = tuple(sorted(set(_releases(subjects, targets))))
    return Report(
        __version__,
        _common(subjects, targets)._replace(**dict(releases)),
        (*seen, *rules.unloaded, *total.failed.values()),
        tuple(kept),
        tuple(total.skipped),
        tuple(total.broken),
        total.passed,
        suppressed,
        tuple(unused),
        frozenset(total.checked),
        clusters,
        unseen=tuple(_unseen(subjects)),
        releases=releases,
    )


def _results(judge: Judge, group: Group) -> Results:
    first = group.members[0]
    template = first.facts.get(Template)
    if isinstance(template, Unknown):
        results = corosync_2.with_upgrade(judge, group, judge.results(group))
    elif group.scope == first.language:
        from hadoctor.engine import templates

        results = templates.results(judge, group, template)
    else:
        results = Results()  # A template is not compared with other files.
    results.found = judge.kept(results.found, group)
    return results


def _comments(judge: Judge, subject: Subject) -> list[engine.Suppression]:
    """The suppressions in an input."""
    found, prefix = engine.find(subject.remarks), subject.prefix
    if not prefix:
        return found
    return [one._replace(at=judge.nodes.named(one.at, prefix)) for one in found]


def _unsuppressed(
    found: list[Reported], by_file: dict[str, list[engine.Suppression]]
) -> list[Reported]:
    names = {one.finding.at.source.name for one in found}
    names |= {note.at.source.name for one in found for note in one.finding.notes}
    return engine.apply(found, [one for name in names for one in by_file.get(name, ())], None)[0]


def _releases(subjects: tuple[Subject, ...], targets: Targets) -> Iterator[tuple[str, Target]]:
    for subject in subjects:
        for program in NOTATIONS.get(subject.input.kind, NOTATIONS[CONF]).programs:
            yield program, getattr(subject.targets or targets, program)


def _common(subjects: tuple[Subject, ...], targets: Targets) -> Targets:
    own = {subject.targets or targets for subject in subjects}
    return own.pop() if len(own) == 1 else targets


def _unseen(subjects: tuple[Subject, ...]) -> Iterator[Unseen]:
    for subject in subjects:
        if subject.language == NODE:
            from hadoctor.facts.node.gaps import unseen

            yield from unseen(subject.input.path, subject.facts)


def _clusters(fleet: Group) -> tuple[ClusterFiles, ...]:
    from hadoctor.facts.kinds import Fleet

    known = fleet.facts.get(Fleet) if isinstance(fleet.facts, Facts) else None
    clusters = known.clusters if isinstance(known, Fleet) else ()
    return tuple(ClusterFiles(cluster.name, cluster.paths) for cluster in clusters)


# A finding is only as certain as the reading of its files: see `collect/inputs/heuristics.py`.


def weigh(
    results: Results, guesses: Mapping[str, Sequence[Guess]], targets: Targets, settings: Settings
) -> None:
    """What rests on a guess is at most a warning that names it, and is not checked if something
    speaks against the guess. `guesses`: those for each file."""
    found, results.found = results.found, []

    @cache
    def applying(file: str) -> list[Guess]:
        return [g for g in guesses.get(file, ()) if g.shown_by is None or g.shown_by(found)]

    for one in found:
        at = one.finding.at
        files = dict.fromkeys(
            (at.source.name, *(note.at.source.name for note in one.finding.notes))
        )
        needed = [g for file in files for g in applying(file) if g.affects(one.code, one.finding)]
        if not _assumes_release(one, targets):
            needed = [guess for guess in needed if not guess.of_release]
        if refuted := next((guess for guess in needed if guess.refuted), None):
            results.skipped.append(Skipped(one.code, one.name, refuted.words, at.source.name, at))
        elif needed and one.severity is Severity.ERROR:
            results.found.append(_as_warning(one, needed[0], settings))
        else:
            results.found.append(one)


def _assumes_release(one: Reported, targets: Targets) -> bool:
    """Returns whether another release would accept this, and the user has not ruled that out."""
    data = one.finding.data
    if not isinstance(data, Dated | Early):
        return one.upgrade
    deciding = (
        (targets.corosync,) if data.program == "corosync" else (targets.pacemaker, targets.pcs)
    )
    return all(target.origin != "chosen" for target in deciding)


def _as_warning(one: Reported, guess: Guess, settings: Settings) -> Reported:
    """A severity that the user has chosen stays."""
    chosen = one.code in settings.severity or one.group in settings.severity
    finding = one.finding._replace(message=f"{one.finding.message} ({guess.words})")
    severity = one.severity if chosen else Severity.WARNING
    return one._replace(severity=severity, finding=finding, guessed=True)


# Findings that are reported but do not count: see `collect/inputs/folders.py`.
#
# Their files get a run of their own, so that they cannot change the result for any other file.


def with_uncounted(
    report: Report, aside: Sequence[Subject], rules: RuleSet, targets: Targets, settings: Settings
) -> Report:
    if not aside:
        return report
    other = run(aside, rules, targets, settings)
    failed = (Skipped(b.code, b.name, f"the rule failed: {b.error}", b.input) for b in other.broken)
    # The parts of one file can be in both runs, with the same comments.
    places = {(one.at.source.name, one.at.line) for one in other.unused}
    both = {one.path for one in report.inputs} & {one.path for one in other.inputs}
    unused = (
        *(
            one
            for one in report.unused
            if one.at.source.name not in both or (one.at.source.name, one.at.line) in places
        ),
        *(one for one in other.unused if one.at.source.name not in both),
    )
    return report._replace(
        uncounted=other._replace(inputs=tuple(one for one in other.inputs if not one.error)),
        skipped=(*report.skipped, *(one._replace(cut_off=None) for one in other.skipped), *failed),
        suppressed=report.suppressed + other.suppressed,
        unused=unused,
    )


# Asks Pacemaker's scheduler why the resources of a node's cluster are down, before the rules run.
#
# Rules run no program, so they get the answers as a fact. If all resources run, nothing is asked or loaded.

LIMIT = 15.0
"""Seconds for all nodes together. A search usually reaches its limit on runs long before."""
LARGE, LARGE_LIMIT = 200_000, 3.0
"""Bytes of a CIB whose runs are slow, and the seconds for it."""


def with_reasons(
    subjects: Sequence[Subject], routes: Mapping[str, Route], source: tuple[str, ...] | None
) -> tuple[Subject, ...]:
    """`routes`: to the nodes whose own scheduler is to be used, by `Subject.saved`. `source`: see
    `Reasons`; None for files with saved facts."""
    asker = _Asker()
    return tuple(
        asker.explained(
            subject, routes.get(subject.saved), (subject.saved,) if source is None else source
        )
        for subject in subjects
    )


class _Asker:
    def __init__(self) -> None:
        self._until = time.monotonic() + LIMIT
        self._known: dict[object, Reasons] = {}

    def explained(self, subject: Subject, route: Route | None, source: tuple[str, ...]) -> Subject:
        cluster = subject.facts.get(ClusterState)
        if not (isinstance(cluster, ClusterState) and free_to_start(cluster)):
            return subject
        if not (down(cluster) or any(one.unpromoted for one in by_resource(cluster))):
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
        from hadoctor.scheduler.reasons import reasons
        from hadoctor.scheduler.simulate import Scheduler

        if not has_status(file):
            return subject
        cib, taken = file.source.data.lstrip(), subject.facts.get(Taken)
        # The copies of the nodes differ in their counters.
        key = cib.partition(b"<configuration")[2], cluster.quorate, questions
        if key not in self._known:
            limit = LARGE_LIMIT if len(cib) > LARGE else LIMIT
            left = round(max(0, self._until - time.monotonic()))
            then = Situation(pacemaker, cib, taken=taken.seconds if isinstance(taken, Taken) else 0)
            with Scheduler(min(limit, left), route) as scheduler:
                self._known[key] = reasons(scheduler, then, questions)._replace(source=source)
        return subject._replace(facts=subject.facts.with_({Reasons: self._known[key]}))


def _questions(cluster: ClusterState, pacemaker: Pacemaker) -> Iterator[Question]:
    """The most urgent first. Of resources that wait for each other, the first one has the reason."""
    from hadoctor.facts.reasons import Question, Waiting

    stopped = {id_: one for id_, one in down(cluster).items() if id_ in pacemaker.resources}
    firsts = Waiting(pacemaker, cluster).firsts(stopped)
    idle = [id_ for id_, one in stopped.items() if one.wanted]
    for one in by_resource(cluster):
        if one.unpromoted and one.wanted and one.id in pacemaker.resources:
            yield Question(one.id, promoted=True)
    own = [id_ for id_ in idle if firsts[id_] == id_]
    yield from map(Question, sorted(own, key=lambda id_: bool(stopped[id_].failures)))
    behind = {firsts[id_]: id_ for id_ in reversed(idle) if not stopped[firsts[id_]].wanted}
    yield from map(Question, behind.values())
    # Whoever starts one of these again should know if it is also banned.
    banning = (
        location for location in pacemaker.locations if location.rules or (location.score or 0) < 0
    )
    named = (r for one in banning for m in one.members() for r in pacemaker.named(m.name))
    banned = {one.id for resource in named for one in resource.walk()}
    yield from (Question(id_) for id_, one in stopped.items() if one.stopped and id_ in banned)
