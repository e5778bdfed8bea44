"""The variables of the Ansible role `ha_cluster`, as the pcs commands that the role runs for them.

The nodes come from the inventory, so there is no `pcs cluster setup`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.inputs.embedded import Part
from hadoctor.inputs.language import PCS
from hadoctor.source import Source
from hadoctor.syntax.derived import Derived, Piece, added
from hadoctor.syntax.yaml import Mapping, Node, Scalar, Sequence

PREFIX = "ha_cluster_"
Word = list[Piece]
Words = Iterable[Word | str]
"""A text is a keyword of pcs."""
Command = tuple[Node, Words]
"""The item that a command is for, and the words after `pcs`."""


def parts(source: Source, roots: Iterable[Node]) -> Iterator[Part]:
    """One for each set of variables: in a file of their own, a play, a task or an inventory."""
    todo, seen = list(roots)[::-1], set()
    while todo:
        node = todo.pop()
        if isinstance(node, Scalar) or id(node) in seen:
            continue
        seen.add(id(node))
        if isinstance(node, Sequence):
            todo += node.items[::-1]
        elif any(key.startswith(PREFIX) for key in node.entries) and (pieces := _script(node)):
            yield Part(Derived(source, pieces), PCS)
        else:
            todo += [value for _, value in node.entries.values()][::-1]


def _script(variables: Mapping) -> list[Piece]:
    found: list[Piece] = []
    for item, words in _commands(variables):
        at = item.at.start
        found.append(added("pcs", at))
        for word in filter(None, words):
            pieces = [added(word, at)] if isinstance(word, str) else word
            found += added(" ", at), *pieces
            at = pieces[-1].end
        found.append(added("\n", at))
    return found


def _get(node: Node | None, *path: str) -> Node | None:
    for key in path:
        node = node.get(key) if isinstance(node, Mapping) else None
    return node


def _items(node: Node | None, *path: str) -> tuple[Node, ...]:
    found = _get(node, *path)
    return found.items if isinstance(found, Sequence) else ()


def _text(node: Node | None, *path: str) -> str:
    found = _get(node, *path)
    return found.text if isinstance(found, Scalar) else ""


def _word(node: Node | None, *path: str, prefix: str = "") -> Word:
    """A value as one word of a shell; empty if there is none."""
    found = _get(node, *path)
    if not isinstance(found, Scalar) or not found.text:
        return []
    pieces = found.pieces
    start, end = pieces[0].start, pieces[-1].end
    if not re.fullmatch(r"[\w.:/,+-]+", found.text, re.ASCII):
        inner = (one._replace(text=one.text.replace("'", "'\\''")) for one in pieces)
        pieces = [added("'", start), *inner, added("'", end)]
    return [added(prefix, start), *pieces]


def _pairs(items: Iterable[Node]) -> Iterator[Word]:
    for one in items:
        if name := _word(one, "name"):
            yield [*name, added("=", name[-1].end), *_word(one, "value")]


def _attrs(node: Node, key: str, keyword: str = "") -> Words:
    """The role uses only the first set."""
    pairs = [pair for one in _items(node, key)[:1] for pair in _pairs(_items(one, "attrs"))]
    return (keyword, *pairs) if pairs else ()


def _options(node: Node) -> Words:
    return _word(node, "id", prefix="id="), *_pairs(_items(node, "options"))


def _ids(node: Node) -> Words:
    return map(_word, _items(node, "resource_ids"))


def _commands(variables: Mapping) -> Iterator[Command]:
    def each(name: str, *path: str) -> tuple[Node, ...]:
        return _items(variables, PREFIX + name, *path)

    for one in each("cluster_properties")[:1]:
        if settings := list(_pairs(_items(one, "attrs"))):
            yield one, ("property set", *settings)
    for one in each("node_options"):
        for key, command in (("attributes", "attribute"), ("utilization", "utilization")):
            if pairs := _attrs(one, key):
                yield one, ("node", command, _word(one, "node_name"), *pairs)
    for name, command in (("", "resource"), ("_operation", "resource op")):
        for one in each(f"resource{name}_defaults", "meta_attrs"):
            named = (_word(one, key, prefix=f"{key}=") for key in ("id", "score"))
            settings = list(_pairs(_items(one, "attrs")))
            yield (
                one,
                (command, "defaults set create", *named, "meta", *settings, *_rule(one, "rule")),
            )
    bundles = {_text(one, "resource_id"): one for one in each("resource_bundles")}
    yield from ((one, _bundle(one)) for one in each("resource_bundles"))
    for one in each("resource_primitives"):
        yield one, _primitive(one, bundles.get(_text(one, "id")))
        if pairs := _attrs(one, "utilization"):
            yield one, ("resource utilization", _word(one, "id"), *pairs)
    for one in each("resource_groups"):
        yield one, ("resource group add", _word(one, "id"), *_ids(one))
        if pairs := _attrs(one, "meta_attrs"):
            yield one, ("resource meta", _word(one, "id"), *pairs)
    for one in each("resource_clones"):
        kind = "promotable" if _text(one, "promotable").lower() in ("true", "yes") else "clone"
        names = _word(one, "resource_id"), _word(one, "id")
        yield one, ("resource", kind, *names, *_attrs(one, "meta_attrs", "meta"))
    for one in each("stonith_levels"):
        yield one, ("stonith level add", _word(one, "level"), _target(one), *_ids(one))
    yield from ((one, _location(one)) for one in each("constraints_location"))
    for kind in ("colocation", "order", "ticket"):
        for one in each(f"constraints_{kind}"):
            words = _sets(one) if _items(one, "resource_sets") else _plain(kind, one)
            yield one, ("constraint", kind, *words)
    for one in each("alerts"):
        yield one, ("alert create", _word(one, "path", prefix="path="), *_alert(one))
        for recipient in _items(one, "recipients"):
            value = _word(recipient, "value", prefix="value=")
            yield recipient, ("alert recipient add", _word(one, "id"), value, *_alert(recipient))


def _primitive(one: Node, bundle: Node | None) -> Iterator[Word | str]:
    agent, fence = _word(one, "agent"), "stonith:"
    if is_fence := _text(one, "agent").startswith(fence):
        agent = [
            Piece(text[len(fence) :], start + len(fence), end)
            if text.startswith(fence)
            else Piece(text, start, end)
            for text, start, end in agent
        ]
    yield from ("stonith" if is_fence else "resource", "create", _word(one, "id"), agent)
    yield from (*_attrs(one, "instance_attrs"), *_attrs(one, "meta_attrs", "meta"))
    for operation in _items(one, "operations"):
        yield from ("op", _word(operation, "action"))
        yield from _pairs(_items(operation, "attrs"))
    if bundle:
        yield from ("bundle", _word(bundle, "id"))
    if not is_fence and _text(one, "copy_operations_from_agent").lower() in ("false", "no"):
        yield "--no-default-ops"


def _bundle(one: Node) -> Iterator[Word | str]:
    yield from ("resource bundle create", _word(one, "id"), "container")
    yield from (_word(one, "container", "type"), *_pairs(_items(one, "container", "options")))
    if network := _items(one, "network_options"):
        yield "network"
        yield from _pairs(x for x in network if _text(x, "name") != "add-host")
    for kind in ("port", "storage"):
        for options in _items(one, f"{kind}_map"):
            yield f"{kind}-map"
            yield from _pairs(_items(options))
    yield from _attrs(one, "meta_attrs", "meta")


def _target(level: Node) -> Word:
    if name := _word(level, "target_attribute", prefix="attrib%"):
        return [*name, added("=", name[-1].end), *_word(level, "target_value")]
    return _word(level, "target") or _word(level, "target_pattern", prefix="regexp%")


def _rule(node: Node, keyword: str = "") -> Words:
    return (keyword, rule) if (rule := _word(node, "rule")) else ()


def _scored(one: Node) -> tuple[Word | str, Words]:
    """The score of a constraint, and its other options."""
    options = _items(one, "options")
    scores = [_word(x, "value") for x in options if _text(x, "name") == "score"]
    others = list(_pairs(x for x in options if _text(x, "name") != "score"))
    return scores[0] if scores else "INFINITY", others


def _location(one: Node) -> Words:
    resource = _word(one, "resource", "pattern", prefix="regexp%") or _word(one, "resource", "id")
    if _text(one, "rule"):
        id_ = _word(one, "id", prefix="constraint-id=")
        options = (
            id_,
            _word(one, "resource", "role", prefix="role="),
            *_pairs(_items(one, "options")),
        )
        return "constraint location", resource, "rule", *options, *_rule(one)
    score, others = _scored(one)
    name = _word(one, "id") or f"location-{one.at.line}"
    return "constraint location add", name, resource, _word(one, "node"), score, *others


def _plain(kind: str, one: Node) -> Words:
    def side(key: str, first: str) -> Words:
        return _word(one, key, first), _word(one, key, "id")

    if kind == "ticket":
        return "add", _word(one, "ticket"), *side("resource", "role"), *_options(one)
    if kind == "order":
        first, then = side("resource_first", "action"), side("resource_then", "action")
        return *first, "then", *then, *_options(one)
    follower, leader = side("resource_follower", "role"), side("resource_leader", "role")
    score, others = _scored(one)
    return "add", *follower, "with", *leader, score, _word(one, "id", prefix="id="), *others


def _sets(one: Node) -> Iterator[Word | str]:
    for members in _items(one, "resource_sets"):
        yield from ("set", *_ids(members), *_pairs(_items(members, "options")))
    if any(options := (_word(one, "ticket", prefix="ticket="), *_options(one))):
        yield from ("setoptions", *options)


def _alert(one: Node) -> Words:
    settings = *_attrs(one, "instance_attrs", "options"), *_attrs(one, "meta_attrs", "meta")
    return _word(one, "id", prefix="id="), *settings
