"""Finds what can be typed at the cursor in a corosync.conf."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.cli.lsp.cursor import Completion, CompletionKind, Slot, completions_of, word_at
from hadoctor.model.options import Schema, schema_for
from hadoctor.report.explain.corosync import corosync_text, find_corosync, section_pages
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.corosync_tree import Section
from hadoctor.target import Targets


def corosync_slot_at(source: Source, offset: int, targets: Targets) -> Slot | None:
    slot, options_schema = word_at(source.text, offset), schema_for(targets.corosync)
    line_start = source.text.rfind("\n", 0, offset) + 1
    key, colon, value = source.text[line_start : slot.start].strip().partition(":")
    if key.startswith("#") or (key and not colon):
        return None
    section = ".".join(_enclosing_sections(parse(source, targets.corosync).root, line_start))
    if not colon:
        return slot.with_choices(
            _corosync_names(options_schema, section), _corosync_page(section, slot.word)
        )
    option = options_schema.option(section, key.strip())
    words = option.words if option and not value else ()
    return slot.with_choices(completions_of(words), _corosync_page(section, key.strip()))


def _enclosing_sections(section: Section, line_start: int) -> Iterator[str]:
    """Yields the names of the sections around a line, from the outside in."""
    while above := [child for child in section.children if child.start < line_start]:
        last = above[-1]
        if not isinstance(last, Section) or (last.closed and last.close_start < line_start):
            return
        section = last
        yield section.name


def _corosync_page(section: str, name: str) -> str:
    if not name:
        return ""
    path = f"{section}.{name}"
    return corosync_text(find_corosync(path)) or "".join(section_pages(path))


def _corosync_names(options_schema: Schema, section: str) -> Iterator[Completion]:
    """Yields the options and subsections that have an effect in a section."""
    for option in options_schema.options.values():
        if option.section != section or option.why_ignored:
            continue
        keys = [option.key]
        if option.key == "ringX_addr":
            # corosync 3 supports eight links, and corosync 2 two rings.
            keys = [
                f"ring{link}_addr" for link in range(8 if options_schema.target.since("3.0") else 2)
            ]
        yield from (Completion(key, CompletionKind.OPTION, option.meaning, ": ") for key in keys)
    effective = [
        option.path for option in options_schema.options.values() if not option.why_ignored
    ]
    for path in sorted(options_schema.sections):
        parent, _, name = path.rpartition(".")
        if parent == section and any(
            option_path.startswith(f"{path}.") for option_path in effective
        ):
            yield Completion(name, CompletionKind.SECTION, separator=" {")
