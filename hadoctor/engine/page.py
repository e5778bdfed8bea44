"""The page of a rule: its title, introduction and sections by heading."""

from __future__ import annotations

import re
from typing import NamedTuple

SECTIONS = ("Why", "When to ignore it", "Bad", "Good", "Sources")


class Page(NamedTuple):
    title: str
    lead: str
    sections: dict[str, str]


def parse(text: str) -> Page:
    """A page from a module's docstring."""
    head, *parts = re.split(r"^## ", text.strip() + "\n", flags=re.MULTILINE)
    title, _, lead = head.removeprefix("# ").partition("\n")
    sections = {}
    for part in parts:
        name, _, body = part.partition("\n")
        sections[name.strip()] = body.strip("\n")
    return Page(title.strip(), lead.strip(), sections)
