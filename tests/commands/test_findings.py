"""The examples of the rules, with hostile names: bash must read each name in a command as one word,
and run nothing that is in it. `tests/repair/hostile.py` does the same for procedures."""

from __future__ import annotations

import json
import re
from functools import partial

import pytest

from hadoctor.engine.examples.run import run_example
from hadoctor.engine.registry import all_rules, selection_of
from hadoctor.facts.serialize import LoadError
from hadoctor.source import Evidence
from tests.commands.renamed import check_names
from tests.rules.cases import examples


def printed(rule, example, folder, rename):
    """All texts of its findings that may contain a command."""
    in_json = partial(rename, escape=lambda name: json.dumps(name)[1:-1])
    example = example._replace(
        text=rename(example.text),
        files={path: rename(text) for path, text in example.files.items()},
        facts=in_json(example.facts),
        peers=in_json(example.peers),
    )
    try:
        report = run_example(example, selection_of((rule,)), folder)
    except (LoadError, KeyError, ValueError):
        return  # The word was a number, or a field of the facts.
    # A command that the facts name as their origin is shown as it is.
    for found in (one.finding for one in report.findings):
        places = (found.at, *(note.at for note in found.notes))
        yield from (
            at.source.name
            for at in places
            if isinstance(at.source, Evidence) and json.dumps(at.source.name) not in example.facts
        )
        yield from [found.fix.title] if found.fix else []


@pytest.mark.real
@pytest.mark.parametrize("rule", all_rules(), ids=lambda rule: rule.code)
def test_names_stay_names(rule, tmp_path):
    for example in examples(rule, "Bad"):
        text = " ".join((example.text, example.facts, example.peers, *example.files.values()))
        names = {*re.findall(r"\w[\w.-]*\w", text), *re.findall(r"\w[\w-]+", text)}
        check_names(partial(printed, rule, example, tmp_path), names)
