"""The pcs commands for alerts and their recipients.

Each handler applies one command to a model of the CIB."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.model.pcs.arguments import (
    InvalidCommandError,
    parse_pairs,
    sorted_by_name,
    words_by_keyword,
)
from hadoctor.model.pcs.cib import Cib, remove_named, require_element
from hadoctor.model.pcs.commands import command
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, PcsPair, Word

_ALERT_LISTS = {"options": "instance_attributes", "meta": "meta_attributes"}


class _AlertSettings(NamedTuple):
    """The settings of an alert or recipient."""

    own: dict[str, Word | None]
    """The XML attributes of the element. None removes one."""
    lists: dict[str, list[PcsPair]]
    """The pairs, by the tag of their list."""

    def store(self, cib: Cib, element: Element) -> None:
        cib.update(element, self.own)
        for tag, settings in self.lists.items():
            cib.set_list(element, tag, sorted_by_name(settings), as_first_child=True)


def _parse_alert_settings(words: Sequence[Word]) -> _AlertSettings:
    parts = words_by_keyword(words, *_ALERT_LISTS)
    lists = {tag: parse_pairs(parts[keyword]) for keyword, tag in _ALERT_LISTS.items()}
    return _AlertSettings(
        {
            pair.name.text: pair.value if pair.value.text else None
            for pair in parse_pairs(parts[""])
        },
        lists,
    )


@command("alert create")
def create_alert(cib: Cib, invocation: Invocation) -> None:
    settings = _parse_alert_settings(invocation.words)
    if not settings.own.get("path"):
        raise InvalidCommandError("the path of the alert is missing", invocation.at)
    id_ = settings.own.pop("id", None) or cib.new_id("alert")
    settings.store(cib, cib.add(cib.section("alerts"), "alert", invocation.at, {"id": id_}))


@command("alert recipient add")
def add_recipient(cib: Cib, invocation: Invocation) -> None:
    settings = _parse_alert_settings(invocation.words[1:])
    if alert := require_element(cib, invocation.words[0], "alert", "alert"):
        id_ = settings.own.pop("id", None) or cib.new_id(f"{alert.id}-recipient")
        settings.store(cib, cib.add(alert, "recipient", invocation.at, {"id": id_}))


@command("alert update", "alert recipient update")
def update_alert_or_recipient(cib: Cib, invocation: Invocation) -> None:
    tag = invocation.name[-2].text
    settings = _parse_alert_settings(invocation.words[1:])
    if element := require_element(cib, invocation.words[0], tag, tag):
        settings.store(cib, element)


@command("alert delete", "alert remove", "alert recipient delete", "alert recipient remove")
def delete_alert_or_recipient(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, "alert", "recipient")
