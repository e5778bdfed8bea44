"""Fencing levels."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from hadoctor.model.pcs.arguments import NotUnderstoodError, needed, pairs, sections, spanning
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.syntax.pcs import Invocation, Word

_TARGETS = {"node": "target", "": "target", "regexp": "target-pattern"}


@command("stonith level add")
def add_level(cib: Cib, given: Invocation) -> None:
    needed(given, 2, "the fence device")
    index, where, *rest = given.words
    target = _target(where)
    devices = [word for word in rest if "=" not in word.text]
    if not devices:
        raise NotUnderstoodError("the fence device is missing", given.at)
    options = {one.name.text: one.value for one in pairs(w for w in rest if "=" in w.text)}
    made: dict[str, Word | str] = {
        "id": cib.new_id(f"fl-{next(iter(target.values())).text}-{index.text}"),
        "index": index,
        "devices": _devices(cib, devices),
    }
    cib.add(cib.section("fencing-topology"), "fencing-level", given.at, made | target | options)


@command("stonith level delete", "stonith level remove")
def delete_level(cib: Cib, given: Invocation) -> None:
    index = needed(given, 0, "the level")
    for wanted in _selections(cib, given.words[1:]):
        if _remove(cib, {"index": index, **wanted}):
            return


@command("stonith level clear")
def clear_levels(cib: Cib, given: Invocation) -> None:
    for wanted in _selections(cib, given.words):
        _remove(cib, wanted)


def _target(word: Word) -> dict[str, Word]:
    kind, rest = word.typed()
    if kind == "attrib" and (pair := rest.pair()):
        return {"target-attribute": pair.name, "target-value": pair.value}
    if kind not in _TARGETS:
        raise NotUnderstoodError("expected NODE, regexp%PATTERN or attrib%NAME=VALUE", word.at)
    return {_TARGETS[kind]: rest}


def _devices(cib: Cib, words: Sequence[Word]) -> Word:
    for word in words:
        if "," in word.text:
            new = word.text.replace(",", " ").strip()
            old = OldForm(word.at, "a comma between fence devices", "0.12", new)
            cib.notices.old_forms.append(old)
    return Word(",".join(word.text for word in words), spanning(words[0], words))


def _selections(cib: Cib, words: Sequence[Word]) -> list[dict[str, Word]]:
    """The attributes of the levels that are meant. In the old form, the first word may be a target
    or a device."""
    (_, bare), *named = sections(words, "target", "stonith")
    wanted: dict[str, Word] = {}
    for keyword, rest in named:
        if keyword and rest:
            is_target = keyword.text == "target"
            wanted |= _target(rest[0]) if is_target else {"devices": _devices(cib, rest)}
    if not bare:
        return [wanted]
    what = "a target or device without a keyword"
    old = OldForm(spanning(bare[0], bare), what, "0.12", "target NODE stonith DEVICE")
    cib.notices.old_forms.append(old)
    devices = {"devices": _devices(cib, bare[1:])} if bare[1:] else {}
    return [_target(bare[0]) | devices, {"devices": Word(",".join(w.text for w in bare), old.at)}]


def _remove(cib: Cib, wanted: Mapping[str, Word]) -> bool:
    section = cib.configuration.first("fencing-topology")
    found = [
        level
        for level in (() if section is None else cib.scanned(section))
        if all(level.get(name) == value.text for name, value in wanted.items())
    ]
    for level in found:
        cib.remove(level)
    return bool(found)
