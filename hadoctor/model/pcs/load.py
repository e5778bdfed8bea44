"""Loads pcs commands: the configuration that they leave behind."""

from __future__ import annotations

from functools import cache
from importlib import import_module
from itertools import islice
from pkgutil import iter_modules
from typing import NamedTuple

from hadoctor.finding import Unchecked
from hadoctor.model.cib.schema import validate
from hadoctor.model.cib.schemas import newest, number_of
from hadoctor.model.pcs import commands as topics
from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.model.pcs.conf import Conf
from hadoctor.model.refusal import MOST_REFUSALS, Refusal
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, commands
from hadoctor.target import DEFAULTS, Targets

_LONGEST_NAME = 5


class Loaded(NamedTuple):
    commands: tuple[Invocation, ...]
    configuration: Element
    refusals: tuple[Refusal, ...]
    old_forms: tuple[OldForm, ...]
    elsewhere: tuple[Span, ...]
    not_understood: tuple[Unchecked, ...]
    confs: tuple[Conf, ...]


def load(source: Source, targets: Targets = DEFAULTS) -> Loaded:
    cib = Cib(source, targets)
    given = tuple(one for one in commands(source) if one.program.text == "pcs")
    skipped = []
    for one in given:
        try:
            _run(cib, one)
        except NotUnderstoodError as error:
            skipped.append(Unchecked(f"a command was not understood: {error.why}", error.at))
    schema = number_of(newest(targets.pacemaker))
    refusals = [*cib.notices.refusals, *islice(validate(cib.configuration, schema), MOST_REFUSALS)]
    refusals.sort(key=lambda one: (one.at.start, one.at.end))
    return Loaded(
        given,
        cib.configuration,
        tuple(refusals),
        tuple(cib.notices.old_forms),
        tuple(cib.notices.elsewhere),
        tuple(skipped),
        tuple(cib.confs.written),
    )


def _run(cib: Cib, command: Invocation) -> None:
    words = tuple(word.text for word in command.words[:_LONGEST_NAME])
    for length in range(len(words), 0, -1):
        if handler := _handlers().get(words[:length]):
            return handler(cib, command._replace(words=command.words[length:]))
    raise NotUnderstoodError("unknown command", command.at)


@cache
def _handlers() -> dict[tuple[str, ...], topics.Handler]:
    for module in iter_modules(topics.__path__):
        import_module(f"{topics.__name__}.{module.name}")
    return topics.HANDLERS
