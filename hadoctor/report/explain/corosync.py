"""Builds the page of an option or section of corosync.conf, from its rows in the option table."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.model.option import Kind, Option
from hadoctor.model.options import OPTIONS
from hadoctor.model.reload import describe_needs
from hadoctor.target import COROSYNC_TARGETS, release_range

KEY_WIDTH = 27
"""The width of the key column on the page of a section. A few keys are longer."""
_PATH_INDEX = re.compile(r"\.\d+(?=\.|$)")
"""Matches the number of a node or link in a path, such as the `.0` in `nodelist.node.0.name`."""
# The paths of all sections: every proper prefix of an option's path.
_SECTIONS = tuple(
    dict.fromkeys(
        ".".join(parts[:depth])
        for parts in (option.path.split(".") for option in OPTIONS)
        for depth in range(1, len(parts))
    )
)


def find_corosync(text: str) -> list[Option]:
    """Returns the rows of the option table for a path, or for a key in any section.

    Numbers of links and nodes are ignored: nodelist.node.0.ring1_addr means nodelist.node.ringX_addr."""
    path = _PATH_INDEX.sub("", text.strip().strip("."))
    path = re.sub(r"\bring\d+_addr$", "ringX_addr", path)
    path = re.sub(r"\bexec_(?!NAME)\w+$", "exec_NAME", path)
    rows = [option for option in OPTIONS if option.path == path]
    return rows or [option for option in OPTIONS if option.key == path]


def section_pages(word: str) -> Iterator[str]:
    """Yields a page for each section with this path or name, listing its options and subsections."""
    path = _PATH_INDEX.sub("", word.strip().strip("."))
    for name in _SECTIONS:
        if path in (name, name.rpartition(".")[2]):
            yield "".join(line + "\n" for line in _section_page(name))


def _section_page(path: str) -> Iterator[str]:
    # Of an option with several rows, the last one is for the newest releases.
    rows = {option.key: option for option in OPTIONS if option.path.rpartition(".")[0] == path}
    inside = [name for name in _SECTIONS if name.startswith(f"{path}.")]
    yield f"section {path}"
    if inside:
        yield f"  subsections: {', '.join(inside)}"
    for key, row in rows.items():
        if not row.why_ignored:
            yield f"  {key:{KEY_WIDTH}}  {row.meaning}"
    ignored = [key for key, row in rows.items() if row.why_ignored]
    if ignored:
        yield f"  options that have no effect in the latest version: {', '.join(ignored)}"


def corosync_words() -> Iterator[str]:
    """Yields the corosync words that have a page: sections, paths, then keys."""
    yield from _SECTIONS
    yield from dict.fromkeys(option.path for option in OPTIONS)
    yield from sorted({option.key for option in OPTIONS})


def corosync_text(rows: list[Option]) -> str:
    paths = list(dict.fromkeys(row.path for row in rows))
    return "\n".join("".join(line + "\n" for line in _corosync_page(rows, path)) for path in paths)


def _corosync_page(rows: list[Option], path: str) -> Iterator[str]:
    versions = [row for row in rows if row.path == path]
    yield path
    meaning = ""
    for row in versions:
        if len(versions) > 1:
            yield f"  corosync {release_range(row.since, row.until)}{_describe_build(row)}:"
        margin = "    " if len(versions) > 1 else "  "
        if row.meaning != meaning:
            yield margin + row.meaning
            meaning = row.meaning
        if row.why_ignored:
            yield f"{margin}has no effect: {row.why_ignored}"
        yield f"{margin}allowed values: {_describe_values(row)}"
        if row.default:
            default = f"{row.default} {row.unit}" if row.default.isdigit() else row.default
            yield f"{margin}default: {default.strip()}"
        if row.transports:
            yield f"{margin}applies to transports: {row.transports.replace(' ', ', ')}"
        if not row.why_ignored:
            yield f"{margin}a change requires: {describe_needs(row)}"
    if len(versions) == 1 and (versions[0].since or versions[0].until):
        yield f"  available in: corosync {release_range(versions[0].since, versions[0].until)}"
    supported = [
        name
        for name, target in COROSYNC_TARGETS.items()
        if any(row.applies_to(target) for row in versions)
    ]
    if len(supported) < len(COROSYNC_TARGETS):
        yield f"  applies to --target corosync={'|'.join(supported)} (unknown and ignored on other targets)"
    yield f"  source: {versions[-1].source}"


def _describe_build(row: Option) -> str:
    if not row.build:
        return ""
    if row.build not in ("udpu", "unencrypted"):
        return ", by default"
    return f"{', or later' if row.until else ','} if built with --enable-{row.build}"


def _describe_values(row: Option) -> str:
    if row.words:
        words = ", ".join(row.words)
        other_values = {
            "load": "corosync rejects any other value",
            "start": "corosync will not start with any other value",
        }
        effect = other_values.get(
            row.rejection_stage, "corosync silently uses the default for any other value"
        )
        return f"{words} ({effect})"
    bounds = row.kind.bounds
    if bounds is None:
        labels = {Kind.ADDRESS: "an address or a host name", Kind.PATH: "a path"}
        return labels.get(
            row.kind,
            "a number from 0 to 63, or a symbolic name" if row.kind is Kind.DSCP else "text",
        )
    low = bounds[0] if row.low is None else row.low
    high = bounds[1] if row.high is None else row.high
    return f"a whole number from {low} to {high}" + (f", in {row.unit}" if row.unit else "")
