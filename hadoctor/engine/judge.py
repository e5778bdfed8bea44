"""Applies the rules to one group of inputs, and puts each finding in the user's file."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import TYPE_CHECKING

from hadoctor.engine.apply import CUT_OFF, Answer, applies, apply
from hadoctor.engine.dedupe import place
from hadoctor.engine.discretion import Nearby, discreet
from hadoctor.engine.outcome import Broken, Skipped
from hadoctor.engine.registry import RuleSet
from hadoctor.engine.settings import Settings
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.groups import Group
from hadoctor.facts.node.gaps import Gaps
from hadoctor.facts.subject import Input, Subject
from hadoctor.finding import Finding, Reported, Severity, Unchecked, guided
from hadoctor.rule import Rule
from hadoctor.source import Span

if TYPE_CHECKING:
    from hadoctor.engine.cache import SharedAnswers


class Results:
    """What the rules have said about one or more groups."""

    def __init__(self) -> None:
        self.found: list[Reported] = []
        self.skipped: list[Skipped] = []
        self.broken: list[Broken] = []
        self.failed: dict[str, Input] = {}
        """The first error of each site rule."""
        self.passed = 0
        self.checked: set[str] = set()

    def add(self, other: Results) -> None:
        self.found += other.found
        self.skipped += other.skipped
        self.broken += other.broken
        for code, failure in other.failed.items():
            self.failed.setdefault(code, failure)
        self.passed += other.passed
        self.checked |= other.checked


class Judge:
    """Findings are moved to the files of `subjects`. Without any, they stay in the derived texts."""

    def __init__(self, rules: RuleSet, settings: Settings, subjects: Sequence[Subject]) -> None:
        self.rules = rules
        self.settings = settings
        self._derived = any(one.source and one.source.file is not one.source for one in subjects)
        self._allows = {one.input.path: one.allows for one in subjects if one.allows}
        self._by_input: dict[tuple[str, frozenset[type]], tuple[Rule, ...]] = {}

    @cached_property
    def nodes(self) -> SharedAnswers:
        """The shared results for saved nodes."""
        from hadoctor.engine.cache import SharedAnswers

        return SharedAnswers()

    def results(self, group: Group) -> Results:
        results, facts = Results(), group.facts
        if isinstance(facts, Unknown):
            names = self.rules.names(group.scope)
            results.skipped += [Skipped(code, rule, facts.why, group.name) for code, rule in names]
            return results
        name, prefix, gaps = group.name, group.prefix, facts.get(Gaps)
        ignored = [self.settings.ignored(member.input.path) for member in group.members]
        rules = self._applicable(group.scope, facts)
        if all(ignored):
            rules = tuple(rule for rule in rules if not all(map(rule.within, ignored)))
        for rule in rules:
            answers = self.nodes.ask(rule, facts, prefix) if prefix else apply(rule, facts)
            self._record(rule, answers, name, gaps, results)
        # The input itself comes before the files next to it.
        results.found.sort(key=lambda r: (r.finding.at.source.name != name, *place(r)))
        return results

    def _applicable(self, scope: str, facts: Facts) -> tuple[Rule, ...]:
        """The rules are the same for all inputs of one kind."""
        kind = scope, facts.foreign
        if kind not in self._by_input:
            self._by_input[kind] = tuple(one for one in self.rules.of(scope) if applies(one, facts))
        return self._by_input[kind]

    def _record(
        self, rule: Rule, answers: Iterator[Answer], name: str, gaps: Gaps | Unknown, into: Results
    ) -> None:
        before, looked = len(into.found), True
        gap = None if isinstance(gaps, Unknown) else gaps.of(rule.needs.values())
        for answer in answers:
            if isinstance(answer, Finding):
                into.found.append(self._reported(rule, answer))
            elif isinstance(answer, Unchecked):
                why = Nearby((answer.at,)).sentence(answer.why)
                into.skipped.append(Skipped(rule.code, rule.name, why, name, _in_file(answer)))
            elif isinstance(answer, Unknown):
                cut = _worst(into.found[before:], rule) if answer == CUT_OFF else None
                if answer != gap:
                    into.skipped.append(Skipped(rule.code, rule.name, answer.why, name, None, cut))
                looked = False
            elif site := self.rules.site.get(rule.code):
                why = f"site rule failed on {name}: {answer.error}"
                into.failed.setdefault(rule.code, Input(site.path, "rule", why))
                looked = False
            else:
                into.broken.append(Broken(rule.code, rule.name, answer.error, name))
        if gap:
            into.skipped.append(Skipped(rule.code, rule.name, gap.why, name, gap=gap.kind))
        into.passed += len(into.found) == before
        if looked:
            into.checked.add(rule.code)

    def _reported(self, rule: Rule, finding: Finding) -> Reported:
        severity = finding.severity or rule.severity
        finding = self.placed(finding._replace(reach=rule.reach), derived=self._derived)
        return self.settings.adjusted(
            Reported(rule.code, rule.name, severity, finding, group=rule.group)
        )

    def placed(self, finding: Finding, *, derived: bool) -> Finding:
        """The finding in the user's file, without secrets and without edits that could damage it."""
        if derived:
            from hadoctor.syntax.derived import relocated

            # A secret that a variable has supplied is near the finding only in the derived text.
            finding = relocated(discreet(finding))
        fix, allows = finding.fix, self._allows.get(finding.at.source.name)
        if fix and allows and not all(map(allows, fix.edits)):
            finding = finding._replace(fix=guided(fix.title))
        if finding.mirror:
            finding = finding._replace(mirror=discreet(finding.mirror))
        return discreet(finding)

    def kept(self, found: list[Reported], group: Group) -> list[Reported]:
        """Without the findings that the settings ignore, or that do not hold for such an input."""
        for keeps in filter(None, (member.keeps for member in group.members)):
            found = [one for one in found if keeps(one.code, one.finding)]
        return [one for one in found if not self.settings.ignores(one)]


def _worst(found: Sequence[Reported], rule: Rule) -> Severity:
    return max((one.severity for one in found), default=rule.severity)


def _in_file(unchecked: Unchecked) -> Span:
    if unchecked.at.source.file is unchecked.at.source:
        return unchecked.at
    from hadoctor.syntax.derived import origin

    return origin(unchecked.at)
