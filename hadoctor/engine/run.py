"""Runs rules on groups of inputs. A rule can report findings, pass, be skipped or fail; the run
always continues."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property
from typing import TYPE_CHECKING

from hadoctor.engine import suppress
from hadoctor.engine.apply import CUT_OFF, MOST, Answer, applies, apply, describe
from hadoctor.engine.dedupe import merged, place
from hadoctor.engine.discretion import Nearby, discreet
from hadoctor.engine.outcome import Broken, ClusterFiles, Report, Skipped
from hadoctor.engine.registry import RuleSet
from hadoctor.engine.settings import Settings
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.groups import Group, groups
from hadoctor.facts.kinds import AsCorosync3
from hadoctor.facts.node.gaps import Gaps
from hadoctor.facts.subject import COROSYNC, FLEET, NODE, PEERS, Input, Subject, with_parts
from hadoctor.facts.template import Template
from hadoctor.finding import Finding, Reported, Unchecked, guided
from hadoctor.inputs.language import CONF, NOTATIONS
from hadoctor.rule import Rule
from hadoctor.source import Span
from hadoctor.target import DEFAULTS, Target, Targets

if TYPE_CHECKING:
    from hadoctor.engine.cache import SharedAnswers
    from hadoctor.facts.node.unseen import Unseen

__all__ = ["MOST", "Report", "Settings", "Skipped", "describe", "run"]


def run(
    inputs: Iterable[Subject | Input],
    rules: RuleSet,
    targets: Targets = DEFAULTS,
    settings: Settings = Settings(),  # noqa: B008 an immutable value
    *,
    per_node: bool = False,
    early: Callable[[list[Reported]], None] | None = None,
) -> Report:
    """Checks all inputs. `targets`: the releases for inputs that do not bring their own.
    `per_node`: report a finding that several nodes share once for each of them. `early` gets
    findings as soon as they are final; the report has them too."""
    from hadoctor import __version__

    given = tuple(with_parts(inputs))
    subjects = tuple(one for one in given if isinstance(one, Subject))
    if not any(one.language == NODE and not one.saved for one in subjects):
        subjects = tuple(_for_its_corosync(one, targets) for one in subjects)
    seen = list(dict.fromkeys(one.input if isinstance(one, Subject) else one for one in given))
    judge = _Judge(rules, settings, subjects)
    clusters: tuple[ClusterFiles, ...] = ()
    nodes: list[tuple[str, ...]] = []
    comments = [one for subject in subjects for one in judge.comments(subject)]
    by_file: dict[str, list[suppress.Suppression]] = {}
    for comment in comments:
        by_file.setdefault(comment.at.source.name, []).append(comment)
    for group in groups(subjects, settings.platform):
        if isinstance(group, Input):
            seen.append(group)
            continue
        before = len(judge.found)
        judge.judge(group)
        judge.drop_untrue(group, before)
        # The findings of saved nodes may still be merged.
        if early and not any(member.saved for member in group.members):
            early(_unsuppressed(merged(judge.found[before:], ()), by_file))
        if group.scope == FLEET:
            clusters = _clusters(group)
        elif group.scope == PEERS and not per_node:
            nodes.append(tuple(member.prefix for member in group.members))
    kept, suppressed, unused = suppress.apply(merged(judge.found, nodes), comments, None)
    # A suppression in a template may be for the text that is rendered from it.
    templates = {s.input.path for s in subjects if isinstance(s.facts.get(Template), Template)}
    unused = [one for one in unused if not (one.codes and one.at.source.name in templates)]
    releases = tuple(sorted(set(_releases(subjects, targets))))
    return Report(
        __version__,
        _common(subjects, targets)._replace(**dict(releases)),
        (*seen, *rules.unloaded, *judge.failed.values()),
        tuple(kept),
        tuple(judge.skipped),
        tuple(judge.broken),
        judge.passed,
        suppressed,
        tuple(unused),
        frozenset(judge.checked),
        clusters,
        unseen=tuple(_unseen(subjects)),
        releases=releases,
    )


def _for_its_corosync(subject: Subject, targets: Targets = DEFAULTS) -> Subject:
    """A file for corosync 2 is read as one, unless it comes from a node, whose release counts."""
    data = subject.source.data if subject.source and subject.input.kind == CONF else b""
    # Almost every file for corosync 3 stops here, without an import.
    if subject.saved or not any(word in data for word in (b"ringn", b"rrp_", b"bindnet", b"udp")):
        return subject
    from hadoctor.engine.corosync_2 import as_corosync_2

    return as_corosync_2(subject, targets) or subject


def _unsuppressed(
    found: list[Reported], by_file: dict[str, list[suppress.Suppression]]
) -> list[Reported]:
    names = {one.finding.at.source.name for one in found}
    names |= {note.at.source.name for one in found for note in one.finding.notes}
    return suppress.apply(found, [one for name in names for one in by_file.get(name, ())], None)[0]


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
            from hadoctor.facts.node.unseen import unseen

            yield from unseen(subject.input.path, subject.facts)


def _clusters(fleet: Group) -> tuple[ClusterFiles, ...]:
    from hadoctor.facts.fleet import Fleet

    known = fleet.facts.get(Fleet) if isinstance(fleet.facts, Facts) else None
    clusters = known.clusters if isinstance(known, Fleet) else ()
    return tuple(ClusterFiles(cluster.name, cluster.paths) for cluster in clusters)


def _in_file(unchecked: Unchecked) -> Span:
    if unchecked.at.source.file is unchecked.at.source:
        return unchecked.at
    from hadoctor.syntax.derived import origin

    return origin(unchecked.at)


class _Judge:
    """Applies rules to groups, and collects the results."""

    def __init__(self, rules: RuleSet, settings: Settings, subjects: Sequence[Subject]) -> None:
        self.derived = any(one.source and one.source.file is not one.source for one in subjects)
        self.allows = {one.input.path: one.allows for one in subjects if one.allows}
        self.rules = rules
        self.settings = settings
        self.found: list[Reported] = []
        self.skipped: list[Skipped] = []
        self.broken: list[Broken] = []
        self.failed: dict[str, Input] = {}
        """The first error of each site rule."""
        self.passed = 0
        self.checked: set[str] = set()

    @cached_property
    def nodes(self) -> SharedAnswers:
        """The shared results for saved nodes."""
        from hadoctor.engine.cache import SharedAnswers

        return SharedAnswers()

    def judge(self, group: Group) -> None:
        first = group.members[0]
        template = first.facts.get(Template)
        if isinstance(template, Unknown):
            self._judge(group)
        elif group.scope == first.language:
            self._judge_template(group, template)

    def _judge_template(self, group: Group, template: Template) -> None:
        """The text itself gets the finding about its placeholders, its readings all others."""
        from hadoctor.engine.readings import Agreement

        own = self._apart([group])
        judges = [self._apart(self._groups(one.subject)) for one in template.readings]
        agreement = Agreement(template)
        if template.literal:
            literal = self._apart(self._groups(template.literal)).found
            own.found = [agreement.blocking(one, literal) for one in own.found]
        found = (*own.found, *agreement.findings([one.found for one in judges]))
        placed = (one._replace(finding=self._placed(one.finding, derived=True)) for one in found)
        self.found += (one for one in placed if not self.settings.ignores(one))
        self.skipped += (one for one in own.skipped if one.at)
        self.skipped += agreement.skipped([one.skipped for one in judges])
        self.broken += dict.fromkeys(one for judge in (own, *judges) for one in judge.broken)
        self.failed.update(one for judge in judges for one in judge.failed.items())
        self.passed += min((one.passed for one in judges), default=0)
        self.checked.update(own.checked, *(one.checked for one in judges))

    def _groups(self, subject: Subject) -> Iterator[Group | Input]:
        return groups((_for_its_corosync(subject), *subject.parts), self.settings.platform)

    def _apart(self, found: Iterable[Group | Input]) -> _Judge:
        """The results for some groups, with their places in the derived text."""
        judge = _Judge(self.rules, self.settings, ())
        for group in found:
            if isinstance(group, Group):
                before = len(judge.found)
                judge._judge(group)
                judge.drop_untrue(group, before)
        return judge

    def drop_untrue(self, group: Group, since: int) -> None:
        for keeps in filter(None, (member.keeps for member in group.members)):
            self.found[since:] = [r for r in self.found[since:] if keeps(r.code, r.finding)]

    def _judge(self, group: Group) -> None:
        facts, name, prefix = group.facts, group.name, group.prefix
        if isinstance(facts, Unknown):
            names = self.rules.names(group.scope)
            self.skipped += [Skipped(code, rule, facts.why, name) for code, rule in names]
            return
        ignored = [self.settings.ignored(member.input.path) for member in group.members]
        here: list[Reported] = []
        gaps = facts.get(Gaps)
        for rule in self.rules.of(group.scope):
            if not applies(rule, facts) or (all(ignored) and all(map(rule.within, ignored))):
                continue
            before, looked = len(here), True
            gap = None if isinstance(gaps, Unknown) else gaps.of(rule.needs.values())
            for answer in self._answers(rule, facts, prefix):
                if isinstance(answer, Finding):
                    here.append(self._reported(rule, answer))
                elif isinstance(answer, Unchecked):
                    why = Nearby((answer.at,)).sentence(answer.why)
                    self.skipped.append(Skipped(rule.code, rule.name, why, name, _in_file(answer)))
                elif isinstance(answer, Unknown):
                    listed = (one.severity for one in here[before:])
                    cut = max(listed, default=rule.severity) if answer == CUT_OFF else None
                    skipped = Skipped(rule.code, rule.name, answer.why, name, None, cut)
                    self.skipped += [] if answer == gap else [skipped]
                    looked = False
                elif site := self.rules.site.get(rule.code):
                    why = f"site rule failed on {name}: {answer.error}"
                    self.failed.setdefault(rule.code, Input(site.path, "rule", why))
                    looked = False
                else:
                    self.broken.append(Broken(rule.code, rule.name, answer.error, name))
            if gap:
                self.skipped.append(Skipped(rule.code, rule.name, gap.why, name, gap=gap.kind))
            self.passed += len(here) == before
            if looked:
                self.checked.add(rule.code)
        # The input itself comes before the files next to it.
        here.sort(key=lambda r: (r.finding.at.source.name != name, *place(r)))
        if group.scope == COROSYNC and isinstance(newer := facts.get(AsCorosync3), AsCorosync3):
            here = self._with_upgrade(here, group._replace(facts=newer.facts))
        self.found += (one for one in here if not self.settings.ignores(one))

    def _with_upgrade(self, own: list[Reported], newer: Group) -> list[Reported]:
        """The findings of a file for corosync 2, and what corosync 3 says about it."""
        from hadoctor.engine.corosync_2 import combined

        judge = _Judge(self.rules, self.settings, newer.members)
        judge.derived = self.derived
        judge._judge(newer)
        self.skipped += (one for one in judge.skipped if one.cut_off)
        self.broken += judge.broken
        self.checked |= judge.checked
        return list(combined(own, judge.found))

    def _answers(self, rule: Rule, facts: Facts, prefix: str) -> Iterator[Answer]:
        return self.nodes.ask(rule, facts, prefix) if prefix else apply(rule, facts)

    def comments(self, subject: Subject) -> list[suppress.Suppression]:
        """The suppressions in an input."""
        found, prefix = suppress.find(subject.remarks), subject.prefix
        if not prefix:
            return found
        return [one._replace(at=self.nodes.named(one.at, prefix)) for one in found]

    def _reported(self, rule: Rule, finding: Finding) -> Reported:
        severity = finding.severity or rule.severity
        finding = self._placed(finding, derived=self.derived)
        return self.settings.adjusted(
            Reported(rule.code, rule.name, severity, finding, group=rule.group)
        )

    def _placed(self, finding: Finding, *, derived: bool) -> Finding:
        """The finding in the user's file, without secrets and without edits that could damage it."""
        if derived:
            from hadoctor.syntax.derived import relocated

            # A secret that a variable has supplied is near the finding only in the derived text.
            finding = relocated(discreet(finding))
        fix, allows = finding.fix, self.allows.get(finding.at.source.name)
        if fix and allows and not all(map(allows, fix.edits)):
            finding = finding._replace(fix=guided(fix.title))
        if finding.mirror:
            finding = finding._replace(mirror=discreet(finding.mirror))
        return discreet(finding)
