"""Runs a rule only once on the texts and facts that the saved nodes of a cluster have in common. The findings
are reported for each node, with that node's file in their places."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.engine.apply_rule import Answer, apply_rule
from hadoctor.facts import Facts, Unknown
from hadoctor.finding import Finding, Unchecked
from hadoctor.model.corosync import CorosyncFile
from hadoctor.rule import Rule
from hadoctor.source import Source, Span


class AnswerCache:
    """A cache of the answers of rules, keyed by the facts that they used."""

    def __init__(self) -> None:
        self._first_answers: dict[tuple[object, ...], tuple[Facts, str, tuple[Answer, ...]]] = {}
        """By rule and facts: the facts, prefix and answers of the first node that the rule ran on."""
        self._renamed_sources: dict[tuple[str, Source], Source] = {}
        """By their new prefix and their original."""

    def ask(self, rule: Rule, facts: Facts, prefix: str) -> Iterator[Answer]:
        """Yields the answers of a rule for a node. The names of the node's sources begin with `prefix`."""
        key = (rule.code, *(_fact_key(facts.get(kind)) for kind in rule.needs.values()))
        if key not in self._first_answers:
            # The key contains the `id()` of facts. Storing the facts keeps them alive, so that Python
            # cannot give the same id to another one.
            self._first_answers[key] = facts, prefix, tuple(apply_rule(rule, facts))
        _, first_prefix, answers = self._first_answers[key]
        for answer in answers:
            if isinstance(answer, Finding):
                yield self._moved(answer, first_prefix, prefix)
            elif isinstance(answer, Unchecked):
                yield answer._replace(at=self.with_prefix(answer.at, prefix, first_prefix))
            else:
                yield answer

    def with_prefix(self, at: Span, prefix: str, old_prefix: str = "") -> Span:
        """Returns the span with `prefix` at the start of its source's name, instead of `old_prefix`."""
        source = at.source
        if source.name.startswith(prefix):
            return at
        renamed = self._renamed_sources.get((prefix, source))
        if renamed is None:
            renamed = source.renamed(prefix + source.name.removeprefix(old_prefix))
            self._renamed_sources[prefix, source] = renamed
        return Span(renamed, at.start, at.end)

    def _moved(self, finding: Finding, old_prefix: str, prefix: str) -> Finding:
        """Returns the finding with all its spans moved from one node to another."""
        notes = tuple(
            note._replace(at=self.with_prefix(note.at, prefix, old_prefix))
            for note in finding.notes
        )
        fix = finding.fix
        if fix is not None and fix.edits:
            edits = (
                edit._replace(span=self.with_prefix(edit.span, prefix, old_prefix))
                for edit in fix.edits
            )
            fix = fix._replace(edits=tuple(edits))
        return finding._replace(
            at=self.with_prefix(finding.at, prefix, old_prefix), notes=notes, fix=fix
        )


def _fact_key(fact: object) -> object:
    """Returns a key that is equal for facts that give the same results."""
    if isinstance(fact, CorosyncFile):
        return type(fact), fact.source.data, fact.target
    return fact if isinstance(fact, Unknown) else id(fact)
