"""Runs rules only once on texts and facts that the saved nodes of a cluster have in common. The
findings are reported for each node, with that node's file in their places."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.engine.apply import Answer, apply
from hadoctor.facts import Facts, Unknown
from hadoctor.finding import Finding, Unchecked
from hadoctor.model.corosync import CorosyncFile
from hadoctor.rule import Rule
from hadoctor.source import Source, Span


class SharedAnswers:
    """The results of rules, by the facts that they used."""

    def __init__(self) -> None:
        self._known: dict[tuple[object, ...], tuple[Facts, str, tuple[Answer, ...]]] = {}
        self._sources: dict[tuple[str, Source], Source] = {}

    def ask(self, rule: Rule, facts: Facts, prefix: str) -> Iterator[Answer]:
        """The results of a rule for a node. `prefix`: the beginning of the names of its places."""
        key = (rule.code, *(_same(facts.get(kind)) for kind in rule.needs.values()))
        if key not in self._known:
            # Keeping the facts ensures that no other fact gets the same id.
            self._known[key] = facts, prefix, tuple(apply(rule, facts))
        _, first, answers = self._known[key]
        for answer in answers:
            if isinstance(answer, Finding):
                yield self._finding(answer, first, prefix)
            elif isinstance(answer, Unchecked):
                yield answer._replace(at=self.named(answer.at, prefix, first))
            else:
                yield answer

    def named(self, at: Span, prefix: str, first: str = "") -> Span:
        """The place with this node's prefix in its name, instead of the first node's or none."""
        source = at.source
        if source.name.startswith(prefix):
            return at
        known = self._sources.get((prefix, source))
        if known is None:
            known = source.renamed(prefix + source.name.removeprefix(first))
            self._sources[prefix, source] = known
        return Span(known, at.start, at.end)

    def _finding(self, found: Finding, first: str, prefix: str) -> Finding:
        notes = tuple(n._replace(at=self.named(n.at, prefix, first)) for n in found.notes)
        fix = found.fix
        if fix is not None and fix.edits:
            edits = (e._replace(span=self.named(e.span, prefix, first)) for e in fix.edits)
            fix = fix._replace(edits=tuple(edits))
        return found._replace(at=self.named(found.at, prefix, first), notes=notes, fix=fix)


def _same(fact: object) -> object:
    """Equal for facts that give the same results."""
    if isinstance(fact, CorosyncFile):
        return type(fact), fact.source.data, fact.target
    return fact if isinstance(fact, Unknown) else id(fact)
