"""Parses the page of a rule, which is the docstring of its module."""

from __future__ import annotations

import re
from typing import NamedTuple

SECTIONS = ("Why", "When to ignore it", "Bad", "Good", "Sources")


class RulePage(NamedTuple):
    """The documentation of a rule, with its sections by heading."""

    title: str
    introduction: str
    sections: dict[str, str]


def parse_page(text: str) -> RulePage:
    head, *parts = re.split(r"^## ", text.strip() + "\n", flags=re.MULTILINE)
    title, _, introduction = head.removeprefix("# ").partition("\n")
    sections = {}
    for part in parts:
        name, _, body = part.partition("\n")
        sections[name.strip()] = body.strip("\n")
    return RulePage(title.strip(), introduction.strip(), sections)
