"""Builds the pages of `hadoctor explain`, for the options of `corosync` and `pacemaker` and for `agents`. The
texts about agents come from `agent_descriptions`."""

from __future__ import annotations

from hadoctor.report.explain.agents import agent_pages, agent_words
from hadoctor.report.explain.corosync import (
    corosync_text,
    corosync_words,
    find_corosync,
    section_pages,
)
from hadoctor.report.explain.pacemaker import pacemaker_pages, pacemaker_words
from hadoctor.spelling import suggest

_MIN_PREFIX = 5
"""The minimum length of a prefix from which a word is suggested."""


def explain_text(word: str) -> str:
    """Returns the pages for all meanings of the word, or an empty string if it is unknown."""
    word = word.strip()
    pages = [*section_pages(word), *pacemaker_pages(word), *agent_pages(word)]
    rows = find_corosync(word)
    if rows:
        pages.insert(0, corosync_text(rows))
    return "\n".join(pages)


def known_words() -> list[str]:
    """Returns all words that have a page."""
    return [*corosync_words(), *pacemaker_words(), *agent_words()]


def suggest_word(word: str) -> str | None:
    """Returns the known word that was probably meant, or None."""
    candidates = known_words()
    longer = [
        name
        for name in candidates
        if len(word) >= _MIN_PREFIX and name.lower().startswith(word.lower())
    ]
    if longer:
        return min(longer, key=len)
    return suggest(word, candidates) or suggest(word.rpartition(".")[2], candidates)
