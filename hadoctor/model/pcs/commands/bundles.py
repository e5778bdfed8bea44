"""Bundles: containers that the cluster runs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import (
    NotUnderstoodError,
    in_order,
    needed,
    pairs,
    sections,
    spanning,
)
from hadoctor.model.pcs.cib import Attributes, Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.resources import META
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Pair, Word

_CONTAINERS = ("docker", "podman", "rkt")
_MAPS = {"port-map": ("network", "port-mapping"), "storage-map": ("storage", "storage-mapping")}


class _Part(NamedTuple):
    """A keyword with what follows it."""

    keyword: str
    words: list[Word]
    """The type of the container, or the ids of the mappings to remove."""
    values: list[Pair]
    at: Span


def _parts(words: Sequence[Word]) -> list[_Part]:
    found = []
    for keyword, rest in sections(words, "container", "network", *_MAPS, "meta"):
        if keyword is None:
            if rest:
                raise NotUnderstoodError("expected container, network or a map", rest[0].at)
            continue
        first = rest[0].text if rest else "="
        plain: list[Word] = []
        values = rest
        if keyword.text == "container" and "=" not in first:
            plain, values = rest[:1], rest[1:]
        elif keyword.text in _MAPS and first in ("delete", "remove"):
            plain, values = rest[1:], []
        elif keyword.text in _MAPS and first == "add":
            values = rest[1:]
        found.append(_Part(keyword.text, plain, pairs(values), spanning(keyword, rest)))
    # The order in which pcs creates their elements.
    return sorted(found, key=lambda one: (one.keyword == "storage-map", not one.words))


@command("resource bundle create")
def create(cib: Cib, given: Invocation) -> None:
    name = needed(given, 0, "the id")
    parts = _parts(given.words[1:])
    container = next((one for one in parts if one.keyword == "container"), None)
    if container is None:
        raise NotUnderstoodError("the container is missing", given.at)
    # Before pcs 0.9.159, the type could be left out.
    kind = container.words[0].text if container.words else "docker"
    if kind not in _CONTAINERS:
        raise NotUnderstoodError("expected docker, podman or rkt", container.words[0].at)
    if old := cib.find(name.text, "bundle"):
        cib.remove(old)
    bundle = cib.add(
        cib.section("resources"), "bundle", given.at, {"id": name}, head_end=name.at.end
    )
    cib.add(bundle, kind, container.at)
    _change(cib, given, bundle, parts, new=True)


@command("resource bundle update")
def update(cib: Cib, given: Invocation) -> None:
    parts = _parts(given.words[1:])
    if bundle := cib.named(needed(given, 0, "the id"), "bundle"):
        _change(cib, given, bundle, parts)


@command("resource bundle reset")
def reset(cib: Cib, given: Invocation) -> None:
    parts = _parts(given.words[1:])
    for kind in (word for one in parts if one.keyword == "container" for word in one.words):
        what = "the type of the container in 'pcs resource bundle reset'"
        cib.notices.old_forms.append(OldForm(kind.at, what, "0.10", "only its options"))
    bundle = cib.named(needed(given, 0, "the id"), "bundle")
    if bundle is None:
        return
    for part in bundle.all(*_CONTAINERS, "network", "storage", META):
        cib.update(part, dict.fromkeys(part.attributes.keys() - {"id", "image"}))
        for child in reversed(part.children):
            cib.remove(child)
    _change(cib, given, bundle, parts)


def _change(
    cib: Cib, given: Invocation, bundle: Element, parts: list[_Part], *, new: bool = False
) -> None:
    def child(tag: str, at: Span) -> Element:
        return bundle.first(tag) or cib.add(bundle, tag, at)

    for keyword, words, values, at in parts:
        attributes: Attributes = {
            name.text: value if value.text else None for name, value, _ in values
        }
        if keyword == "container":
            cib.update(next(bundle.all(*_CONTAINERS)), attributes)
        elif keyword == "network" and (any(attributes.values()) or bundle.first(keyword)):
            cib.update(child(keyword, at), attributes)
        elif keyword in _MAPS:
            outer, tag = _MAPS[keyword]
            for word in words:
                if old := cib.find(word.text, tag):
                    cib.remove(old)
            if values:
                ports = [one.value.text for one in values if one.name.text in ("port", "range")]
                id_ = cib.new_id("-".join((bundle.id, keyword, *ports[:1])))
                cib.add(child(outer, at), tag, at, {"id": id_, **attributes})
    meta = in_order(pair for one in parts if one.keyword == "meta" for pair in one.values)
    cib.set_list(bundle, META, meta, first=not new)
    if "--disabled" in given.options:
        resources.set_meta(cib, bundle, "target-role", "Stopped", given.options["--disabled"].at)
