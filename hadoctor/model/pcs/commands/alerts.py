"""Alerts and their recipients."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.model.pcs.arguments import NotUnderstoodError, in_order, needed, pairs, sections
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.names import defined, remove_named
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Pair, Word

_LISTS = {"options": "instance_attributes", "meta": "meta_attributes"}


class _Settings(NamedTuple):
    own: dict[str, Word | None]
    lists: dict[str, list[Pair]]

    def store(self, cib: Cib, element: Element) -> None:
        cib.update(element, self.own)
        for tag, new in self.lists.items():
            cib.set_list(element, tag, in_order(new), first=True)


def _settings(words: Sequence[Word]) -> _Settings:
    (_, own), *rest = sections(words, *_LISTS)
    lists: dict[str, list[Pair]] = {tag: [] for tag in _LISTS.values()}
    for keyword, part in rest:
        lists[_LISTS[keyword.text if keyword else "options"]] += pairs(part)
    return _Settings(
        {one.name.text: one.value if one.value.text else None for one in pairs(own)}, lists
    )


@command("alert create")
def create_alert(cib: Cib, given: Invocation) -> None:
    settings = _settings(given.words)
    if not settings.own.get("path"):
        raise NotUnderstoodError("path= is missing", given.at)
    id_ = settings.own.pop("id", None) or cib.new_id("alert")
    settings.store(cib, cib.add(cib.section("alerts"), "alert", given.at, {"id": id_}))


@command("alert recipient add")
def add_recipient(cib: Cib, given: Invocation) -> None:
    needed(given, 1, "value=")
    settings = _settings(given.words[1:])
    if alert := defined(cib, given.words[0], "alert", "alert"):
        id_ = settings.own.pop("id", None) or cib.new_id(f"{alert.id}-recipient")
        settings.store(cib, cib.add(alert, "recipient", given.at, {"id": id_}))


@command("alert update")
def update_alert(cib: Cib, given: Invocation) -> None:
    _update(cib, given, "alert")


@command("alert recipient update")
def update_recipient(cib: Cib, given: Invocation) -> None:
    _update(cib, given, "recipient")


def _update(cib: Cib, given: Invocation, tag: str) -> None:
    settings = _settings(given.words[1:])
    if element := defined(cib, needed(given, 0, f"the {tag}"), tag, tag):
        settings.store(cib, element)


@command("alert delete", "alert remove", "alert recipient delete", "alert recipient remove")
def delete(cib: Cib, given: Invocation) -> None:
    remove_named(cib, given.words, "alert", "recipient")
