"""The slips that people make in a corosync.conf, in crm text and in a pcs script.

They work on the text, and know nothing about hadoctor. Many are harmless; `judges.py` decides.
"""

from __future__ import annotations

import random
import re
import string
from collections.abc import Callable, Iterator
from itertools import combinations, pairwise

Mutation = Callable[[str, random.Random], Iterator[str]]
"""Yields the text with one slip, once for each place where that slip is possible."""

PREAMBLE = re.compile(r"(?:(?:#|set -e|pcs cluster setup|node \d).*\n)*")
"""Stays as it is, as it names the machines. Only they could show a mistake there."""
WORD = r"(?<!\S)(?!pcs )[^\s\\{}]+"
STATEMENT = r"(?m)^(?!.*[{}])(?:.*\\\n)*.+\n"
SETTING = r"(?m)([\w-]+)(=|(?<=\w): (?=\S+$))(\S+)"
LETTERS = r"[A-Za-z]{3,}"
ROLES = {
    "Promoted": ("Unpromoted", "Started"),
    "Unpromoted": ("Promoted",),
    "Started": ("Promoted", "Stopped"),
    "promote": ("start", "demote"),
    "start": ("promote", "stop"),
}


def mutate(text: str, dice: random.Random) -> tuple[str, str]:
    """Returns the kind of a slip, and the text with it. All kinds are equally likely."""
    preamble = PREAMBLE.match(text)[0]
    body = text.removeprefix(preamble)
    while True:
        mutation = dice.choice(MUTATIONS)
        mutants = [mutant for mutant in mutation(body, dice) if mutant != body]
        if mutants:
            return mutation.__name__.replace("_", " "), preamble + dice.choice(mutants)


def _replace(text: str, span: tuple[int, int], new: str) -> str:
    return text[: span[0]] + new + text[span[1] :]


def _swap(text: str, first: tuple[int, int], second: tuple[int, int]) -> str:
    return _replace(_replace(text, second, text[slice(*first)]), first, text[slice(*second)])


def _spans(pattern: str, text: str, within: tuple[int, int]) -> list[tuple[int, int]]:
    return [match.span() for match in re.compile(pattern).finditer(text, *within)]


def _drop(pattern: str, text: str) -> Iterator[str]:
    return (_replace(text, match.span(), "") for match in re.finditer(pattern, text))


def _misspell(text: str, places: list[tuple[int, int]], dice: random.Random) -> Iterator[str]:
    for place in places:
        if words := _spans(LETTERS, text, place):
            start, end = dice.choice(words)
            at = dice.randrange(start, end - 1)
            first, second = text[at : at + 2]
            other = dice.choice(string.ascii_lowercase)
            typos = (first, first + second * 2, second + first, first + other)
            yield _replace(text, (at, at + 2), dice.choice(typos))


def typo_in_a_key(text, dice):
    return _misspell(text, [match.span(1) for match in re.finditer(SETTING, text)], dice)


def typo_in_a_value(text, dice):
    return _misspell(text, [match.span(3) for match in re.finditer(SETTING, text)], dice)


def typo_in_a_keyword_or_name(text, dice):
    without_settings = re.sub(SETTING, lambda match: " " * len(match[0]), text)
    return _misspell(text, _spans(WORD, without_settings, (0, len(text))), dice)


def wrong_unit(text, dice):
    for match in re.finditer(SETTING, text):
        if number := re.fullmatch(r"(\d+)[a-z]*", match[3]):
            unit = dice.choice(("", "s", "ms", "m", " s", "secs"))
            yield _replace(text, match.span(3), number[1] + unit)


def wrong_type(text, dice):
    for match in re.finditer(SETTING, text):
        if re.fullmatch(r"\d+[a-z]*", match[3]):
            yield _replace(text, match.span(3), dice.choice(("yes", "none", "-1", "1.5")))
        elif match[3] in ("true", "false", "yes", "no", "on", "off"):
            yield _replace(text, match.span(3), dice.choice(("enabled", "disabled", "2")))


def dropped_word(text, _):
    return _drop(WORD + " ?", text)


def dropped_line(text, _):
    return _drop(r".+\n", text)


def dropped_brace_or_backslash(text, _):
    return _drop(r" ?[{}\\]", text)


def duplicated_statement(text, _):
    for pattern in (STATEMENT, r"(?m)^[ \t]*\w+ \{[^{}]*\}\n"):
        for match in re.finditer(pattern, text):
            yield _replace(text, match.span(), match[0] * 2)


def value_of_a_sibling(text, _):
    for first, second in combinations(re.finditer(SETTING, text), 2):
        if first[1] == second[1]:
            yield _replace(text, second.span(3), first[3])


def swapped_arguments(text, _):
    for statement in re.finditer(STATEMENT, text):
        for first, second in pairwise(_spans(WORD, text, statement.span())):
            yield _swap(text, first, second)


def sign_of_a_score(text, _):
    scores = (
        r"(?m)^(?:(?:co)?location .*? (?=-?\w+:)|pcs constraint .*[ =](?=-?(?:INFINITY|\d+)$))(-?)"
    )
    for match in re.finditer(scores, text):
        yield _replace(text, match.span(1), "" if match[1] else "-")
    for match in re.finditer("prefers|avoids", text):
        yield _replace(text, match.span(), "avoids" if match[0] == "prefers" else "prefers")


def order_in_a_group(text, _):
    groups = [
        _spans(WORD, text, match.span(1))
        for match in re.finditer(r"(?m)^(?:pcs resource group add|group) \S+ (.*)", text)
    ]
    groups.append([match.span() for match in re.finditer(STATEMENT, text) if "--group" in match[0]])
    for members in groups:
        for first, second in combinations(members, 2):
            yield _swap(text, first, second)


def reversed_constraint(text, _):
    for pattern in (
        r"(?m)^(?:order|colocation) \S+ \S+: (\S+) (\S+)",
        r"constraint order (.+) then (.+)",
        r"colocation add (.+) with (.+) INFINITY",
    ):
        for match in re.finditer(pattern, text):
            yield _swap(text, match.span(1), match.span(2))


def wrong_role(text, dice):
    for match in re.finditer(rf"(?<!op )(?<![\w-])(?:{'|'.join(ROLES)})(?![\w-])", text):
        yield _replace(text, match.span(), dice.choice(ROLES[match[0]]))
    yield from _drop(r":Promoted| Promoted(?= )", text)


MUTATIONS: tuple[Mutation, ...] = (
    typo_in_a_key,
    typo_in_a_value,
    typo_in_a_keyword_or_name,
    wrong_unit,
    wrong_type,
    dropped_word,
    dropped_line,
    dropped_brace_or_backslash,
    duplicated_statement,
    value_of_a_sibling,
    swapped_arguments,
    sign_of_a_score,
    order_in_a_group,
    reversed_constraint,
    wrong_role,
)
