"""Loads crm text: the configuration that the shell stores for it, and the reasons why it would
reject it."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import islice
from typing import NamedTuple

from hadoctor.model.cib.schemas import newest, number_of
from hadoctor.model.crm.assemble import assemble
from hadoctor.model.crm.dialect import Dialect, lists_of
from hadoctor.model.crm.read import faults, read
from hadoctor.model.crm.session import Unwrapped, lost_words, unwrap
from hadoctor.model.refusal import MOST_REFUSALS, Refusal, Stage, Topic
from hadoctor.source import Source, Span, TooLargeError
from hadoctor.syntax.crm import Script, parse
from hadoctor.syntax.element import Budget, Element
from hadoctor.target import DEFAULTS, Targets


class Loaded(NamedTuple):
    """`configuration` contains everything that could be read, even if something was rejected."""

    source: Source
    script: Script
    configuration: Element
    refusals: tuple[Refusal, ...]
    session: Span | None = None
    """The first place which shows that the text is a pasted session rather than a file to load. It
    was then read as the commands of that session."""
    commented: bool = False
    """Whether the shell would treat the whole session as comments."""
    variables: tuple[Span, ...] = ()
    """Statements of a script that contain shell variables; they are not read."""
    batch: bool = False
    """Whether the session is input for `crm configure < FILE`."""
    elsewhere: tuple[Span, ...] = ()
    """Names that a session uses but does not define: they may exist in the cluster."""

    @property
    def accepted(self) -> bool:
        """Whether `crm -F configure load update` accepts the text for an empty CIB."""
        if self.session is not None:
            return self.commented
        return not any(refusal.refused for refusal in self.refusals)

    @property
    def understood(self) -> bool:
        """Whether every statement was read, so that nothing in the text is missing here."""
        return not self.variables and not any(
            r.stage in (Stage.SYNTAX, Stage.CRASH) for r in self.refusals
        )


def load(source: Source, targets: Targets = DEFAULTS) -> Loaded:
    from hadoctor.model.cib.schema import validate

    unwrapped = unwrap(source)
    script = parse(unwrapped.source)
    # An empty CIB has the newest schema.
    schema = number_of(newest(targets.pacemaker))
    dialect = Dialect(targets.crmsh, session=unwrapped.at is not None, lists=lists_of(schema))
    loose: list[Element] = []
    refusals = list(_text_faults(script, unwrapped))
    unread: list[str] = []
    variables: list[Span] = []
    budget, expanded = Budget(source), dict(unwrapped.expanded)
    for statement in script.statements:
        if statement.comments:
            budget.spend("", 10 * len(statement.comments))
        if (
            dialect.session
            and not unwrapped.batch
            and _VARIABLE.search(" ".join(w.text for w in statement.words))
        ):
            variables.append(statement.span)
            continue
        found = _lost_word(statement.span, expanded) or read(statement, dialect)
        if isinstance(found, Refusal):
            refusals.append(found)
            unread += [word.text for word in statement.words[1:2]]
            if len(refusals) > MOST_REFUSALS:
                raise TooLargeError(f"more than {MOST_REFUSALS:,} lines are not crm statements")
        else:
            _count(found, budget)
            loose.append(found)
    lost = _incomplete(loose) if dialect.session else set()
    assembly = assemble(
        loose, unwrapped.source, dialect, pacemaker=targets.pacemaker, unread=unread
    )
    refusals += assembly.refusals
    elsewhere = tuple(r.at for r in refusals if dialect.session and r.missing)
    if dialect.session:
        refusals = [r for r in refusals if r.topic not in _ELSEWHERE and not r.missing]
    told = {(r.at.start, r.at.end) for r in refusals}
    for refusal in islice(validate(assembly.configuration, schema), MOST_REFUSALS):
        # Do not report again what the shell has already rejected, nor a missing name whose
        # statement could not be read.
        if (refusal.at.start, refusal.at.end) in told or refusal.at.start in lost:
            continue
        if refusal.topic in _ELSEWHERE and (dialect.session or refusal.at.text in unread):
            continue
        refusals.append(refusal)
    refusals.sort(key=lambda r: (r.at.start, r.at.end))
    return Loaded(
        unwrapped.source,
        script,
        assembly.configuration,
        tuple(refusals),
        unwrapped.at,
        unwrapped.comments,
        tuple(variables),
        unwrapped.batch,
        elsewhere,
    )


def _count(statement: Element, budget: Budget) -> None:
    # Each element will get an id that begins with that of its statement.
    own_id = 1 + len(statement.id) // 64
    todo = [statement]
    for element in todo:
        budget.spend(element.tag, len(element.attributes) - ("id" in element.attributes) + own_id)
        todo += element.children


def _lost_word(statement: Span, expanded: dict[int, bool]) -> Refusal | None:
    if not expanded or statement.line not in expanded:
        return None
    return next(lost_words(statement, document=expanded[statement.line]), None)


# Names used in a session may exist in the cluster where it was typed.
_ELSEWHERE = (Topic.REFERENCE, Topic.CONSTRAINT, Topic.MEMBER)
_VARIABLE = re.compile(r"`|\$(?:[{(@*]|(?!(?:id|id-ref|role)=)\w)")


def _incomplete(loose: list[Element]) -> set[int]:
    """The containers whose members are not in the text, by their start."""
    known = {element.id for element in loose}
    return {
        element.start
        for element in loose
        if any(child.tag == "crmsh-ref" and child.id not in known for child in element.children)
    }


def _text_faults(script: Script, unwrapped: Unwrapped) -> Iterator[Refusal]:
    if unwrapped.colours is not None:
        yield Refusal(
            Stage.SYNTAX,
            "colour codes of a terminal in the text",
            unwrapped.colours,
            "the output of 'crm -D plain configure show'",
        )
    yield from faults(script)
