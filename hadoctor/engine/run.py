"""Runs the rules once on one group of inputs, and locates each finding in the user's file. A rule that
crashes does not stop the others."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.defect import Minor
from hadoctor.engine.answer_cache import AnswerCache
from hadoctor.engine.apply_rule import CUT_OFF, Answer, applies, apply_rule
from hadoctor.engine.duplicates import sort_key
from hadoctor.engine.registry import RuleSelection
from hadoctor.engine.results import Broken, Skipped
from hadoctor.engine.settings import Settings
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.groups import Group
from hadoctor.facts.node.gaps import Gaps
from hadoctor.facts.node.inapplicable import NOTHING_TO_CHECK
from hadoctor.facts.subject import Input, Subject
from hadoctor.finding import Finding, Reported, Severity, Unchecked, guided
from hadoctor.model.redaction import NearbySecrets, redact_finding
from hadoctor.rule import Rule
from hadoctor.source import Span


class Results:
    """What the rules have said about one or more groups."""

    def __init__(self) -> None:
        self.findings: list[Reported] = []
        self.skipped: list[Skipped] = []
        self.broken: list[Broken] = []
        self.first_error_by_site_rule: dict[str, Input] = {}
        self.passed_count = 0
        self.completed_codes: set[str] = set()

    def add(self, other: Results) -> None:
        self.findings += other.findings
        self.skipped += other.skipped
        self.broken += other.broken
        for code, failure in other.first_error_by_site_rule.items():
            self.first_error_by_site_rule.setdefault(code, failure)
        self.passed_count += other.passed_count
        self.completed_codes |= other.completed_codes


class RuleRunner:
    """Applies rules to groups of inputs.

    A finding in a derived text, such as a rendered template, is moved to its place in the file of one of
    `subjects`. Without subjects, findings stay in the derived texts."""

    def __init__(
        self, rules: RuleSelection, settings: Settings, subjects: Sequence[Subject]
    ) -> None:
        self.rules = rules
        self.settings = settings
        self._has_derived_texts = any(
            subject.source and subject.source.file is not subject.source for subject in subjects
        )
        self._allows_edit_by_path = {
            subject.input.path: subject.allows_edit for subject in subjects if subject.allows_edit
        }
        self._applicable_cache: dict[tuple[str, frozenset[type]], tuple[Rule, ...]] = {}
        self.answer_cache = AnswerCache()

    def run(self, group: Group) -> Results:
        """Applies the rules of a group's scope to its facts."""
        results, facts = Results(), group.facts
        if isinstance(facts, Unknown):
            names = self.rules.names(group.scope)
            results.skipped += [Skipped(code, rule, facts.why, group.name) for code, rule in names]
            return results
        name, node_prefix, gaps = group.name, group.prefix, facts.get(Gaps)
        ignored = [self.settings.ignored_codes(member.input.path) for member in group.members]
        rules = self._applicable(group.scope, facts)
        # A rule is not run at all if the settings ignore it for every file of the group.
        if all(ignored):
            rules = tuple(rule for rule in rules if not all(map(rule.within, ignored)))
        for rule in rules:
            answers = (
                self.answer_cache.ask(rule, facts, node_prefix)
                if node_prefix
                else apply_rule(rule, facts)
            )
            self._record(rule, answers, name, gaps, results)
        # The input itself comes before the files next to it.
        results.findings.sort(
            key=lambda reported: (reported.finding.at.source.name != name, *sort_key(reported))
        )
        return results

    def _applicable(self, scope: str, facts: Facts) -> tuple[Rule, ...]:
        """Returns the rules that apply to these facts. They are the same for all inputs of one kind."""
        kind = scope, facts.inapplicable_kinds
        if kind not in self._applicable_cache:
            self._applicable_cache[kind] = tuple(
                rule for rule in self.rules.of(scope) if applies(rule, facts)
            )
        return self._applicable_cache[kind]

    def _record(
        self, rule: Rule, answers: Iterator[Answer], name: str, gaps: Gaps | Unknown, into: Results
    ) -> None:
        """Adds the answers of one rule to the results `into`."""
        old_count, completed = len(into.findings), True
        gap = None if isinstance(gaps, Unknown) else gaps.why_incomplete(rule.needs.values())
        for answer in answers:
            if isinstance(answer, Finding):
                into.findings.append(self._reported(rule, answer))
            elif isinstance(answer, Unchecked):
                # Masks the secrets from the text around that place, in case the reason quotes one.
                why = NearbySecrets((answer.at,)).sentence(answer.why)
                skipped = Skipped(rule.code, rule.name, why, name, _span_in_file(answer))
                into.skipped.append(skipped._replace(fails_run=answer.fails_run))
            elif isinstance(answer, Unknown):
                cut_off = (
                    _highest_severity(into.findings[old_count:], rule)
                    if answer == CUT_OFF
                    else None
                )
                # The gap is recorded after the loop.
                if answer != gap:
                    skipped = Skipped(rule.code, rule.name, answer.why, name, None, cut_off)
                    into.skipped.append(
                        skipped._replace(is_inapplicable=answer in NOTHING_TO_CHECK)
                    )
                completed = False
            elif site_rule := self.rules.site_rules.get(rule.code):
                why = f"site rule failed on {name}: {answer.error}"
                into.first_error_by_site_rule.setdefault(
                    rule.code, Input(site_rule.path, "rule", why)
                )
                completed = False
            else:
                into.broken.append(Broken(rule.code, rule.name, answer.error, name))
        if gap:
            into.skipped.append(Skipped(rule.code, rule.name, gap.why, name, gap=gap.kind))
        if len(into.findings) == old_count:
            into.passed_count += 1
        if completed:
            into.completed_codes.add(rule.code)

    def _reported(self, rule: Rule, finding: Finding) -> Reported:
        severity = finding.severity or rule.severity
        finding = self.at_original_place(
            finding._replace(reach=min(finding.reach, rule.reach), kind=rule.kind_of(finding)),
            derived=self._has_derived_texts,
        )
        reported = Reported(rule.code, rule.name, severity, finding, group=rule.group)
        if isinstance(finding.data, Minor):
            reported = reported.with_severity(Severity.INFO)
        return self.settings.apply_to(reported)

    def at_original_place(self, finding: Finding, *, derived: bool) -> Finding:
        """Returns the finding at its place in the user's file, without secrets and without edits that could
        damage the file."""
        if derived:
            from hadoctor.syntax.derived import relocate_finding

            # A secret that a variable has supplied is next to the finding only in the derived text. So the
            # finding is redacted there, before it is moved to the user's file.
            finding = relocate_finding(redact_finding(finding))
        fix, allows = finding.fix, self._allows_edit_by_path.get(finding.at.source.name)
        if fix and allows and not all(map(allows, fix.edits)):
            finding = finding._replace(fix=guided(fix.title))
        if finding.mirror:
            finding = finding._replace(mirror=redact_finding(finding.mirror))
        return redact_finding(finding)


def _highest_severity(findings: Sequence[Reported], rule: Rule) -> Severity:
    return max((reported.severity for reported in findings), default=rule.severity)


def _span_in_file(unchecked: Unchecked) -> Span:
    if unchecked.at.source.file is unchecked.at.source:
        return unchecked.at
    from hadoctor.syntax.derived import original_span

    return original_span(unchecked.at)
