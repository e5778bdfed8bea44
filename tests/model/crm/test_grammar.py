"""The examples in grammars/crm.lark are valid and reach every rule, and no change to one crashes the
parser."""

from __future__ import annotations

import random
import re
from pathlib import Path

import pytest

from hadoctor.model.crm.dialect import schema_values
from hadoctor.model.crm.reading import KEYWORDS, CibTransformer
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.syntax import parser_for
from hadoctor.syntax.element import Element
from tests.model.crm.statements import FIVE, FOUR, made, refused, shown, taken

GRAMMAR = (Path(__file__).parents[3] / "grammars/crm.lark").read_text()
EXAMPLES = "\n".join(re.findall(r"(?m)^//     (.+)", GRAMMAR)).replace("\\\n", "").splitlines()
OLD_SCHEMA = FOUR._replace(schema_values=schema_values("1.2"))
DIALECTS = (FOUR, FIVE, OLD_SCHEMA, FOUR._replace(session=True), FIVE._replace(session=True))


def dialect_for(example):
    return OLD_SCHEMA if "attribute:" in example else FOUR


def name_of(rule):
    """The name in the grammar file: a template counts once, whatever its arguments."""
    return (rule.origin.name.partition("{")[0], rule.alias)


@pytest.mark.parametrize("example", EXAMPLES)
def test_example_is_accepted(example):
    assert isinstance(taken(example, dialect_for(example)), Element)


def test_examples_reach_every_rule(monkeypatch):
    callbacks = parser_for("crm").parse_interactive().parser_state.parse_conf.callbacks
    reached = set()
    for rule, build in list(callbacks.items()):

        def record(children, rule=rule, build=build):
            reached.add(name_of(rule))
            return build(children)

        monkeypatch.setitem(callbacks, rule, record)
    for example in EXAMPLES:
        made(example, dialect_for(example))
    written = {name_of(rule) for rule in callbacks if not rule.origin.name.startswith("__")}
    assert written - reached == set()


def test_transformer_has_a_method_for_every_rule():
    names = {alias or name for name, alias in map(name_of, parser_for("crm").rules)}
    missing = {name for name in names if name[0] != "_" and not hasattr(CibTransformer, name)}
    assert missing == {"start"}


def test_keywords_are_the_first_words_of_the_grammar():
    parser = parser_for("crm")
    first = parser.parse_interactive().accepts()
    assert {parser.get_terminal(name).pattern.value for name in first} == set(KEYWORDS)


def test_no_word_is_reserved():
    assert shown(made("group op rule primitive")) == (
        "<group id='op'><crmsh-ref id='rule'/><crmsh-ref id='primitive'/></group>"
    )
    assert made("primitive params meta").get("type") == "meta"


@pytest.mark.parametrize(
    ("text", "word", "stage"),
    [
        ("primitive p Dummy op monitor interval op", "interval", RefusalStage.CRASH),
        ("primitive p Dummy op monitor @x rule a", "@x", RefusalStage.CRASH),
        ("location l a 1x=2 nonsense", "1x=2", RefusalStage.CRASH),
        ("location l a rule x eq 1 or y eq 2 and z eq ''", "and", RefusalStage.SYNTAX),
        ("group g a a params rule x eq ''", "a", RefusalStage.SYNTAX),
        ("colocation c inf: ( a:b:c d", "a:b:c", RefusalStage.CRASH),
    ],
)
def test_first_error_of_a_statement_is_reported(text, word, stage):
    refusal = refused(text)
    assert (refusal.at.text, refusal.stage) == (word, stage)


@pytest.mark.parametrize("example", EXAMPLES)
def test_example_that_is_cut_short_is_accepted_or_refused_within_it(example):
    words = example.split()
    for count in range(1, len(words)):
        text = " ".join(words[:count])
        result = taken(text, dialect_for(example))
        assert isinstance(result, Element) or result.at.end <= len(text)


ODD_WORDS = ("''", "=", ":", "@", "$", "a:b:c:d", "(a", "b]", "((", "$ID-REF=", "é")
VOCABULARY = sorted({*ODD_WORDS, *" ".join(EXAMPLES).replace('"', "").split()})


def mutate(words, dice):
    at = dice.randrange(1, len(words))
    before, word, after = words[:at], words[at], words[at + 1 :]
    return dice.choice(
        [
            [*before, word],
            [*before, word, word, *after],
            [*before, *after, word],
            [*before, word.swapcase(), *after],
            [*before, dice.choice(VOCABULARY), *after],
            [*before, dice.choice(VOCABULARY), word, *after],
            [*before, dice.choice(ODD_WORDS), *after],
        ]
    )


@pytest.mark.parametrize("seed", range(4))
def test_changed_example_gives_an_element_or_a_refusal_in_its_place(seed):
    dice = random.Random(seed)
    outcomes = set()
    for example in EXAMPLES * 12:
        text = " ".join(mutate(mutate(example.split(), dice), dice))
        result = taken(text, dice.choice(DIALECTS))
        outcomes.add(type(result))
        at = result.at if isinstance(result, ConfigRefusal) else result.whole
        assert 0 <= at.start <= at.end <= len(text.encode()), text
    assert outcomes == {Element, ConfigRefusal}
