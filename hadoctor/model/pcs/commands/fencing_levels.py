"""The pcs commands for fencing levels.

Each handler applies one command to a model of the CIB."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from hadoctor.model.pcs.arguments import (
    InvalidCommandError,
    parse_pairs,
    span_of_words,
    split_at_keywords,
)
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.syntax.pcs import Invocation, Word

_TARGET_ATTRIBUTES = {"node": "target", "": "target", "regexp": "target-pattern"}
"""The CIB attribute for each prefix in `node%NAME`, `NAME` and `regexp%PATTERN`."""


@command("stonith level add")
def add_level(cib: Cib, invocation: Invocation) -> None:
    index, target_word, *arguments = invocation.words
    target = _parse_target(target_word)
    devices = [word for word in arguments if "=" not in word.text]
    options = {
        pair.name.text: pair.value
        for pair in parse_pairs(word for word in arguments if "=" in word.text)
    }
    attributes: dict[str, Word | str] = {
        "id": cib.new_id(f"fl-{next(iter(target.values())).text}-{index.text}"),
        "index": index,
        "devices": _join_devices(cib, devices),
    }
    cib.add(
        cib.section("fencing-topology"),
        "fencing-level",
        invocation.at,
        attributes | target | options,
    )


@command("stonith level delete", "stonith level remove")
def delete_level(cib: Cib, invocation: Invocation) -> None:
    index = invocation.words[0]
    for wanted in _level_selectors(cib, invocation.words[1:]):
        if _remove_levels(cib, {"index": index, **wanted}):
            return


@command("stonith level clear")
def clear_levels(cib: Cib, invocation: Invocation) -> None:
    for wanted in _level_selectors(cib, invocation.words):
        _remove_levels(cib, wanted)


def _parse_target(word: Word) -> dict[str, Word]:
    """Returns the attributes for the target of a fencing level."""
    kind, value = word.split_type()
    if kind == "attrib" and (pair := value.pair()):
        return {"target-attribute": pair.name, "target-value": pair.value}
    if kind not in _TARGET_ATTRIBUTES:
        raise InvalidCommandError(
            "invalid target of a fencing level",
            word.at,
            expected="NODE, regexp%PATTERN or attrib%NAME=VALUE",
        )
    return {_TARGET_ATTRIBUTES[kind]: value}


def _join_devices(cib: Cib, words: Sequence[Word]) -> Word:
    """Returns the devices as one comma-separated word, and records commas in the command as an old form."""
    for word in words:
        if "," in word.text:
            instead = word.text.replace(",", " ").strip()
            old = OldForm(word.at, "a comma between fence devices", "0.12", instead)
            cib.notices.old_forms.append(old)
    return Word(",".join(word.text for word in words), span_of_words(words[0], words))


def _level_selectors(cib: Cib, words: Sequence[Word]) -> list[dict[str, Word]]:
    """Returns the alternative sets of attributes that select the levels to remove. In the old form, the
    first word may be a target or a device, so there are two alternatives."""
    (_, words_without_keyword), *parts = split_at_keywords(words, "target", "stonith")
    wanted: dict[str, Word] = {}
    for keyword, arguments in parts:
        if keyword and arguments:
            is_target = keyword.text == "target"
            wanted |= (
                _parse_target(arguments[0])
                if is_target
                else {"devices": _join_devices(cib, arguments)}
            )
    if not words_without_keyword:
        return [wanted]
    what = "a target or device without a keyword"
    old = OldForm(
        span_of_words(words_without_keyword[0], words_without_keyword),
        what,
        "0.12",
        "target NODE stonith DEVICE",
    )
    cib.notices.old_forms.append(old)
    devices = (
        {"devices": _join_devices(cib, words_without_keyword[1:])}
        if words_without_keyword[1:]
        else {}
    )
    return [
        _parse_target(words_without_keyword[0]) | devices,
        {"devices": Word(",".join(word.text for word in words_without_keyword), old.at)},
    ]


def _remove_levels(cib: Cib, wanted: Mapping[str, Word]) -> bool:
    """Removes the fencing levels that have these attributes. Returns whether there were any."""
    section = cib.configuration.first("fencing-topology")
    if section is None:
        return False
    levels = [
        level
        for level in cib.scan_children(section)
        if all(level.get(name) == value.text for name, value in wanted.items())
    ]
    for level in levels:
        cib.remove(level)
    return bool(levels)
