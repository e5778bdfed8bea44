"""Parses the items of a line of pcs output into names, free text and `name=value` pairs."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.output.outline import OutlineEntry
from hadoctor.source import Span
from hadoctor.syntax.pcs import PcsPair, Word
from hadoctor.syntax.pcs_config import Item, Parenthesized


def plain_words(items: Iterable[Item]) -> list[Word]:
    return [item for item in items if isinstance(item, Word)]


def entry_name(entry: OutlineEntry) -> Word:
    """Returns the only word after a label. Raises NotUnderstoodError if there is not exactly one."""
    names = plain_words(entry.items)
    if len(names) != 1:
        raise NotUnderstoodError("expected one name", entry.line.at)
    return names[0]


def trim_word(word: Word, characters: str) -> Word:
    """Returns a word without the given quotes or punctuation around it."""
    text = word.text.strip(characters)
    source, start, end = word.at
    start += len(word.text) - len(word.text.lstrip(characters))
    end -= len(word.text) - len(word.text.rstrip(characters))
    return Word(text, Span(source, start, max(start, end)))


def as_word(item: Item) -> Word:
    if isinstance(item, PcsPair):
        return Word(f"{item.name.text}={item.value.text}", item.at)
    return item if isinstance(item, Word) else Word(item.at.text, item.at)


def join_items(items: Sequence[Item], entry: OutlineEntry) -> Word:
    """Joins the items into one word of free text, such as a description."""
    if not items:
        raise NotUnderstoodError("the value is missing", entry.line.at)
    text = " ".join(as_word(item).text for item in items)
    return Word(text, items[0].at._replace(end=items[-1].at.end))


def parse_options(items: Iterable[Item]) -> dict[str, Word]:
    """Returns the values of `name=value`, `(name=value)` and `(name:value)` by name. A value in parentheses
    may contain spaces."""
    values: dict[str, Word] = {}
    for item in items:
        last_name = ""
        for part in item.items if isinstance(item, Parenthesized) else (item,):
            if isinstance(part, PcsPair) and part.value.text:
                last_name = part.name.text
                values[last_name] = part.value
            elif last_name and isinstance(part, Word):
                values[last_name] = _append_word(values[last_name], part)
    return values


def _append_word(value: Word, suffix: Word) -> Word:
    return Word(
        f"{value.text} {suffix.text}", value.at._replace(end=suffix.at.end), value.name_start
    )


def parse_item_pairs(items: Sequence[Item]) -> list[PcsPair]:
    """Returns the `name=value` pairs among the items.

    Some releases print values that contain spaces without quotes, so words after the last pair are appended
    to its value. If another pair follows such words, it could also be part of the value, and
    NotUnderstoodError is raised."""
    result: list[PcsPair] = []
    for number, item in enumerate(items):
        if isinstance(item, PcsPair):
            if item.value.text[:1] in ("'", '"') and item.value.text[-1] != item.value.text[0]:
                raise NotUnderstoodError("a quote is not closed", item.at)
            result.append(item)
        elif isinstance(item, Parenthesized) and parse_options([item]).keys() == {"id"}:
            continue
        elif not result or any(isinstance(later, PcsPair) for later in items[number:]):
            raise NotUnderstoodError("it is not clear where the value ends", item.at)
        else:
            tail = " ".join(as_word(part).text for part in items[number:])
            value = _append_word(result[-1].value, Word(tail, items[-1].at))
            result[-1] = PcsPair(result[-1].name, value, result[-1].at._replace(end=value.at.end))
            break
    return result
