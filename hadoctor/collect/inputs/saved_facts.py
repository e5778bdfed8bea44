"""Saves the facts of a node to a file, without secrets, and loads them.

`hadoctor show facts > node1.json` writes such a file on the node, and `hadoctor check node1.json` reads
it anywhere."""

from __future__ import annotations

import json
import marshal
import re
from functools import cache, lru_cache
from importlib import import_module
from typing import Any

from hadoctor.collect.inputs.snapshot import CIB, CONF, NodeSnapshot, NodeText
from hadoctor.collect.inputs.snapshot_secrets import cib_masks
from hadoctor.collect.inputs.withheld_parts import file_parts
from hadoctor.facts import Unknown, serialize
from hadoctor.facts import node as node_facts
from hadoctor.facts.serialize import LoadError, UnknownValueError
from hadoctor.facts.stored_unknown import dump_unknown, load_unknown
from hadoctor.model.public import parts_of
from hadoctor.model.public.log_lines import withheld_line
from hadoctor.model.public.messages import WithheldValues
from hadoctor.model.public.parts import with_stars
from hadoctor.source import Source, decode_for_display
from hadoctor.util.formats import FACTS
from hadoctor.util.masks import Masks
from hadoctor.util.package_files import list_folder

_QUOTING_FIELDS = ("line", "cause", "reason", "logged", "logged_before", "before", "errors")
"""The stored names of the fields that quote a log or the error message of a program."""
_EXIT_REASON = re.compile(rb'(?<=exit-reason=")[^"]+')


def dump_facts(node: NodeSnapshot) -> str:
    """Returns the facts as JSON text, without passwords, keys and the values that reports withhold."""
    masks = cib_masks([node])
    files = {name: text for name, text in node.texts.items() if isinstance(text, NodeText)}
    values = WithheldValues(
        (text.data, (part for part in parts_of(text.data, name) if not part.is_prose))
        for name, text in files.items()
    )
    node = _without_attribute_values(node, files[CIB].data if CIB in files else b"")
    texts: dict[str, Any] = {}
    for name, text in node.texts.items():
        if isinstance(text, Unknown):
            texts[name] = dump_unknown(text)
        else:
            saved = _saved_text(name, masks.text(text.data), values)
            texts[name] = {"origin": text.origin, "text": decode_for_display(saved)}
    return json.dumps(
        {
            # The format comes first, because such a file is recognised by its beginning.
            "format": FACTS.mark,
            "node": node.name,
            "taken": node.collected_at,
            "texts": texts,
            "facts": dict(
                sorted(
                    (kind.__name__, _masked(serialize.dump(fact), masks, values))
                    for kind, fact in node.facts.items()
                )
            ),
        },
        indent=1,
    )


def _without_attribute_values(node: NodeSnapshot, cib: bytes) -> NodeSnapshot:
    """Returns the node with stars for the node attributes of its status that a CIB would withhold."""
    from hadoctor.facts.node.cluster import ClusterState
    from hadoctor.model.public.cib_xml import tested_attributes
    from hadoctor.model.public.parameters import attribute_parts

    if not isinstance(cluster := node.facts.get(ClusterState), ClusterState):
        return node
    tested, attributes = tested_attributes(cib), []
    for attribute in cluster.attributes:
        value = attribute.value.encode(errors="replace")
        if attribute.name.encode(errors="replace") not in tested:
            value = with_stars(value, attribute_parts(value, attribute.name, 0, len(value)))
        attributes.append(attribute._replace(value=decode_for_display(value)))
    cluster = cluster._replace(attributes=tuple(attributes))
    return node._replace(facts={**node.facts, ClusterState: cluster})


def _saved_text(name: str, data: bytes, values: WithheldValues) -> bytes:
    """Returns one of a node's texts without the values that reports withhold."""
    if name == CIB:
        from hadoctor.model.public.saved_cib import withheld_cib

        return _EXIT_REASON.sub(lambda reason: values.mask_bytes(reason[0]), withheld_cib(data))
    comments = (part for part in file_parts(Source(name, data)) if part.is_prose)
    # The values of corosync.conf get the same stars as those of the running corosync, or they would differ.
    return with_stars(values.mask_bytes(data) if name == CONF else data, comments)


def _masked(fact: Any, masks: Masks, values: WithheldValues, field: str = "") -> Any:
    """Returns a serialised fact with its secrets masked. Facts quote logs and error messages, in which an
    agent may have repeated its password."""
    if isinstance(fact, dict):
        return {name: _masked(value, masks, values, name) for name, value in fact.items()}
    if isinstance(fact, list):
        return [_masked(item, masks, values, field) for item in fact]
    if not isinstance(fact, str):
        return fact
    data = fact.encode("utf-8", "replace")
    if field in _QUOTING_FIELDS:
        masked = values.mask_bytes(masks.messages(withheld_line(fact).encode("utf-8", "replace")))
    # `Masks.words` also hides simple passwords, so it is not used for names and paths, which could match one
    # by coincidence.
    elif " " in fact or field == "text":
        masked = values.mask_bytes(masks.words(data))
    else:
        masked = masks.text(data)
        # A field with a dot is a key of the running corosync.
        masked = values.mask_bytes(masked) if "." in field else masked
    return fact if masked == data else decode_for_display(masked)


def load_facts(data: bytes) -> NodeSnapshot:
    """Loads saved facts. Raises LoadError if the data is not from `dump_facts`."""
    try:
        saved = json.loads(data)
    except (ValueError, RecursionError) as error:
        raise LoadError(f"is not JSON: {error}", "the file") from error
    mark = saved.get("format") if isinstance(saved, dict) else None
    if why := FACTS.refusal(mark):
        raise LoadError(f"was {why}", "the file")
    if mark != FACTS.mark:
        raise LoadError(f"is not '{FACTS.mark}'", "'format'")
    texts = {
        name: _load_text(name, entry)
        for name, entry in _require_object(saved.get("texts", {}), "texts").items()
    }
    kinds = {kind.__name__: kind for kind in saved_kinds()}
    facts: dict[type, Any] = {}
    for name, entry in _require_object(saved.get("facts", {}), "facts").items():
        # A newer hadoctor may know more kinds.
        if name in kinds:
            facts[kinds[name]] = _load_fact(kinds[name], entry)
    collected_at = serialize.load(float, saved.get("taken", 0), "taken")
    name = serialize.load(str, saved.get("node", "?"), "node")
    return NodeSnapshot(name, collected_at, texts, facts, data)


def _load_fact(kind: type, data: Any) -> Any:
    """Loads one fact. Raises LoadError with a path that begins with the name of the fact."""
    try:
        return _load_shared(kind, marshal.dumps(data, 2))
    except UnknownValueError as error:
        return Unknown(f"probably saved by a newer hadoctor: {error}")
    except LoadError as error:
        raise error.within("facts.") from None
    except ValueError as error:  # marshal has its own limit
        raise LoadError("is nested too deeply", f"facts.{kind.__name__}") from error


@lru_cache(maxsize=128)
def _load_shared(kind: type, packed: bytes) -> Any:
    """Loads a fact with a cache, so that nodes with equal facts share one object, and with it the results
    of the rules.

    `packed` is the JSON data as a key for the cache. It is in version 2 of marshal, which is fast and gives
    equal bytes for equal data."""
    return serialize.load(kind, marshal.loads(packed))


def _load_text(name: str, entry: Any) -> NodeText | Unknown:
    if (unknown := load_unknown(entry)) is not None:
        return unknown
    if not isinstance(entry, dict) or not all(
        isinstance(entry.get(key), str) for key in ("origin", "text")
    ):
        raise LoadError("has no origin and text", f"texts.{name}")
    return NodeText(entry["origin"], entry["text"].encode("utf-8", "replace"))


def _require_object(value: Any, at: str) -> dict[str, Any]:
    if not isinstance(value, dict):
        raise LoadError("is not an object", at)
    return value


@cache
def saved_kinds() -> tuple[type, ...]:
    """Returns the types of the facts that can be saved, and of their parts: the named tuples of
    `facts.node`, except those that are derived from others. Saved facts and the examples of rules refer to
    them by name."""
    kinds = []
    for file in list_folder(node_facts.__path__[0]):
        if file.endswith(".py") and file != "__init__.py":
            module = import_module(f"{node_facts.__name__}.{file[:-3]}")
            for value in vars(module).values():
                is_record = isinstance(value, type) and issubclass(value, tuple)
                if (
                    is_record
                    and value.__module__ == module.__name__
                    and not hasattr(value, "derived")
                ):
                    kinds.append(value)
    return tuple(dict.fromkeys(kinds))
