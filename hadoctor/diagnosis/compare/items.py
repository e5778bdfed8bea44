"""All facts of a node as one list of named values, as their records declare (`facts/compared.py`)."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from enum import Enum
from functools import cache
from typing import Any, NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.compared import DECLARED, Compared, Field, Nature, Topic
from hadoctor.facts.node.gaps import Gaps
from hadoctor.inputs.snapshot import NodeSnapshot
from hadoctor.probe.gather import Probe
from hadoctor.probe.node import probes


class Item(NamedTuple):
    what: str
    value: str | None = None
    """None if it only exists, like a route."""
    among: str = ""
    """The collection that it is in. An item without a name marks the collection as complete:
    anything that is not listed does not exist."""
    nature: Nature = Nature.SETTING
    topic: Topic = Topic.NONE
    moves: bool = False

    def below(self, field: Field) -> Item:
        """With the properties of a field of this item."""
        return self._replace(
            nature=max(self.nature, field.nature),
            topic=self.topic if field.topic is None else field.topic,
            moves=self.moves or field.moves,
        )


def of_facts(node: NodeSnapshot) -> Iterator[tuple[str, list[Item]]]:
    """The items of each fact, with its name. A fact with a gap is left out, as a field may have its
    default by mistake. So is that of a probe that measures, unless it says what to compare."""
    gaps = node.facts.get(Gaps)
    written = json.loads(node.written).get("facts", {}) if node.written else {}
    for kind, fact in node.facts.items():
        probe = _probes().get(kind)
        if isinstance(fact, Unknown) or (isinstance(gaps, Gaps) and gaps.of([kind])):
            continue
        if kind in DECLARED or not (probe and (probe.sends or probe.waits)):
            name = probe.name if probe else _words(kind)
            top = Item(DECLARED[kind].title if kind in DECLARED else name, among=kind.__name__)
            yield name, list(_record(fact, top, written.get(kind.__name__)))


@cache
def _probes() -> dict[type, Probe]:
    return {one.kind: one for one in probes(sending=True)}


def _words(kind: type) -> str:
    return re.sub(r"(?<=.)([A-Z])", r" \1", kind.__name__).lower()


def _declared(kind: Any) -> Compared:
    if kind in DECLARED:
        return DECLARED[kind]
    return Compared(f"{_words(kind)} {{{kind._fields[0]}}}", None, Nature.SETTING, {})


def _filled(title: str, record: Any) -> str:
    return title.format_map(record._asdict())


def _joined(*parts: str) -> str:
    return ", ".join(filter(None, parts))


def _record(record: Any, at: Item, written: Any) -> Iterator[Item]:
    """`written`: the record in a saved file. It lacks the fields that came with later releases."""
    kind = type(record)
    declared = _declared(kind)
    at = at.below(Field(topic=declared.topic))
    for name, value in {**dict.fromkeys(declared.fields, record), **record._asdict()}.items():
        field = declared.fields.get(name, Field(nature=declared.nature))
        here = at.below(field)._replace(among=f"{at.among}/{name}")
        saved = written.get(name) if isinstance(written, dict) else None
        identifies = f"{{{name}}}" in declared.title and f"{value}" in at.what
        if here.nature is Nature.VARYING or identifies or isinstance(value, Unknown):
            continue
        if isinstance(written, dict) and name in record._fields and name not in written:
            continue
        if field.read:
            value, saved = field.read(value), None
        if hasattr(value, "_fields"):
            title = _filled(_declared(type(value)).title, value)
            what = _joined(at.what, field.words, title)
            yield from _record(value, here._replace(what=what), saved)
        elif isinstance(value, (tuple, Mapping)):
            yield from collection(value, here, field, name.replace("_", " "), saved)
        elif value is not None and not _counts(value, kind):
            what = _joined(at.what, field.words or name.replace("_", " "))
            yield here._replace(what=what, value=_shown(value), among="")


def _counts(value: object, kind: type) -> bool:
    return isinstance(value, float) or (type(value) is int and kind not in DECLARED)


def collection(
    values: Mapping[str, Any] | tuple[Any, ...],
    at: Item,
    field: Field,
    name: str = "",
    written: Any = None,
) -> Iterator[Item]:
    if not field.partial:
        yield at._replace(what="")
    words = field.words or f"{name} {{}}"
    if isinstance(values, Mapping):
        for key, value in values.items():
            if value is not None and not isinstance(value, (float, tuple)):
                yield at._replace(what=_joined(at.what, words.format(key)), value=_shown(value))
        return
    saved = written if isinstance(written, list) else [None] * len(values)
    for one, as_written in zip(values, saved, strict=False):
        if not hasattr(one, "_fields"):
            if not isinstance(one, float):
                yield at._replace(what=_joined(at.what, words.format(_shown(one))))
        else:
            declared = _declared(type(one))
            what = _joined(at.what, field.words, _filled(declared.title, one))
            entry = at.below(Field(topic=declared.topic))._replace(what=what)
            yield entry
            yield from _record(one, entry._replace(among=f"{at.among}/{what}"), as_written)


def _shown(value: object) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    return str(value.value if isinstance(value, Enum) else value)
