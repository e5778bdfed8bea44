"""Helps to update a file so that its order, comments and layout stay."""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Callable, Hashable, Iterable, Sequence
from typing import TypeVar

from hadoctor.model.versions.parts import SETTINGS_SECTIONS, ObjectKey

Item = TypeVar("Item")


def object_key(section: str, tag: str, name: str) -> ObjectKey:
    """Returns the key under which a comparison reports the differences of an object."""
    if section in (*SETTINGS_SECTIONS, "fencing-topology"):
        return ObjectKey(section)
    return ObjectKey(f"{tag}s" if tag in ("acl_target", "acl_group") else section, name)


def matched(
    old: Sequence[Item], new: Sequence[Item], identities: Iterable[Callable[[Item], Hashable]]
) -> dict[int, int]:
    """Returns the index in `old` for each index in `new` whose item has a counterpart. `identities` are the
    ways to recognise an item, the most reliable first. Each returns None if it does not apply."""
    matches: dict[int, int] = {}
    for identity in identities:
        taken = set(matches.values())
        free: dict[Hashable, deque[int]] = defaultdict(deque)
        for index, item in enumerate(old):
            if index not in taken and (name := identity(item)) is not None:
                free[name].append(index)
        for index, item in enumerate(new):
            if index not in matches and (candidates := free.get(identity(item))):
                matches[index] = candidates.popleft()
    return matches


def arranged(
    matches: dict[int, int], old_count: int, new_count: int
) -> list[tuple[int | None, int | None]]:
    """Returns the pairs of an old and a new index in the old order. An item that only the new side has
    follows its predecessor on that side."""
    added: dict[int, list[int]] = defaultdict(list)
    predecessor = -1
    for index in range(new_count):
        if index in matches:
            predecessor = matches[index]
        else:
            added[predecessor].append(index)
    new_by_old = {old: new for new, old in matches.items()}
    pairs: list[tuple[int | None, int | None]] = [(None, index) for index in added[-1]]
    for old in range(old_count):
        pairs += [(old, new_by_old.get(old)), *((None, index) for index in added[old])]
    return pairs


def line_end_of(data: bytes) -> bytes:
    return b"\r\n" if b"\r\n" in data else b"\n"


def indent_at(data: bytes, position: int) -> bytes:
    """Returns the blanks with which the line at a position begins."""
    line = data[data.rfind(b"\n", 0, position) + 1 : position]
    return line[: len(line) - len(line.lstrip(b" \t"))]
