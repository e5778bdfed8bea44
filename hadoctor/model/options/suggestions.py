"""Explains an option or section that a release does not know: other releases have it, or it is
misspelt."""

from __future__ import annotations

from functools import cache

from hadoctor.model.option import Option
from hadoctor.model.options import OPTIONS, Schema
from hadoctor.spelling import suggest
from hadoctor.target import Target


@cache
def _options_by_path() -> dict[str, list[Option]]:
    """Returns the options by path. Each is listed under its own path and under the paths of its
    sections."""
    index: dict[str, list[Option]] = {}
    for option in OPTIONS:
        path = option.path
        while path:
            index.setdefault(path, []).append(option)
            path = path.rpartition(".")[0]
    return index


def describe_supporting_releases(path: str, target: Target) -> str:
    """Returns which other releases support this option or section, such as `requires corosync 3.1 or
    later`; empty if none does."""
    rows = _options_by_path().get(path, [])
    later = [row.since for row in rows if row.since and target.before(row.since)]
    if later:
        first = min(later, key=lambda text: tuple(map(int, text.split("."))))
        return f"requires corosync {first} or later"
    earlier = [row.until for row in rows if row.until and target.since(row.until)]
    if earlier:
        last = max(earlier, key=lambda text: tuple(map(int, text.split("."))))
        return "works only in corosync 2" if last == "3.0" else f"works only before corosync {last}"
    return ""


def suggest_key(schema: Schema, section: str, key: str) -> str | None:
    """Returns the key of the section that `key` is probably meant to be."""
    known: list[str] = []
    for name in schema.keys(section):
        if name == "ringX_addr":
            # Corosync has the links 0 to 7.
            known += [f"ring{number}_addr" for number in range(8)]
        elif not name.endswith("_NAME"):
            known.append(name)
    return suggest(key, known)


def suggest_section(schema: Schema, path: str) -> str | None:
    """Returns the section that the last part of the path is probably meant to be."""
    parent, _, name = path.rpartition(".")
    prefix = f"{parent}." if parent else ""
    known = [
        section.removeprefix(prefix)
        for section in schema.sections
        if section and section.startswith(prefix) and "." not in section.removeprefix(prefix)
    ]
    return suggest(name, sorted(known))
