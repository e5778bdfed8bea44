"""Prints a configuration as `crm configure show` does.

The shell prints an object in the crm language only if that text parses back to the same XML. Otherwise it
prints an `xml` block. This module does that round trip.

* `tree` holds the CIB as the shell sees it, and quotes values.
* `resources` formats nodes, resources and rules.
* `objects` formats all other objects, and puts the objects in order.
* `plain` recognises ordinary objects, which can skip the round trip."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.model.crm.dump.objects import Object, defaults, ordered_objects, properties
from hadoctor.model.crm.dump.plain import certain
from hadoctor.model.crm.dump.tree import (
    Look,
    Node,
    UnprintableError,
    block,
    from_element,
    gather_comments,
    sanitised,
)
from hadoctor.model.crm.ids import WITHOUT, proposal
from hadoctor.model.crm.objects import Dialect
from hadoctor.model.crm.reading import read
from hadoctor.model.refusal import Refusal
from hadoctor.source import Source
from hadoctor.syntax.crm import parse
from hadoctor.syntax.element import Element
from hadoctor.target import Target

COLOURS = re.compile(r"\$\{\w+\}")
"""`${NAME}`. The shell mistakes this pattern for the name of a colour and removes it from all output."""

BREAK = " \\\n\t"


def dump(configuration: Element, crmsh: Target, *, schema: str = "3.9") -> str:
    """Returns the output of `crm -D plain configure show`. It ends in a newline, or is empty for an empty
    configuration.

    `schema` is the version in the CIB's validate-with, which determines the known roles. An object on which
    the shell crashes is printed as an XML block."""
    objects, context = _objects(configuration, crmsh)
    printable, references = in_words(objects, context, schema)
    context = context._replace(references=references, masked=True)
    order = sorted(range(len(objects)), key=lambda i: (objects[i].rank, objects[i].identity))
    text = "\n".join(
        _printed(objects[i], context) if printable[i] else block(objects[i].node) for i in order
    )
    return COLOURS.sub("", text) + "\n" if text else ""


def _objects(configuration: Element, crmsh: Target) -> tuple[list[Object], Look]:
    """Returns the objects of a configuration in reading order, and the context for printing them."""
    objects = ordered_objects(sanitised(configuration, crmsh))
    for item in objects:
        gather_comments(item.node)
    names = sorted(item.node.get("uname") or "" for item in objects if item.node.tag == "node")
    return objects, Look(crmsh, tuple(names))


def _printed(item: Object, context: Look) -> str:
    """Returns an object in the crm language with its comments, or as XML if the language cannot express
    it."""
    try:
        lines = item.write(item.node, context)
    except UnprintableError:
        return block(item.node)
    text = BREAK.join(lines)
    remarks = item.node.remarks
    if remarks:
        return "\n".join([*(remark.text for remark in remarks), text])
    return text


# Decides which objects are printed in the crm language, and collects their references on the way.


def in_words(
    objects: list[Object], context: Look, schema: str
) -> tuple[list[bool], Mapping[str, str]]:
    """Returns for each object whether it is printed in the crm language rather than as XML, and the value
    for `PrintContext.references`.

    Only objects that read back unchanged are printed in the crm language. The shell processes objects by
    kind, and knows only the references in earlier objects."""
    resources: dict[str, Node] = {}
    for item in objects:
        if item.node.tag != "node":
            resources.setdefault(item.identity, item.node)
    printable: list[bool] = []
    state: World | None = None
    for item in objects:
        if certain(item.node, context, resources):
            printable.append(True)
            continue
        if state is None:
            state = _world(objects, resources, context, schema)
        printable.append(_tried(item, state))
    return printable, {} if state is None else state.references


def _tried(item: Object, state: World) -> bool:
    """Prints an object and returns whether the text reads back unchanged."""
    try:
        lines = item.write(item.node, state.look._replace(references=state.references))
        return reads_back(item, lines, state)
    except UnprintableError:
        return False


def _world(objects: list[Object], resources: dict[str, Node], context: Look, schema: str) -> World:
    from hadoctor.model.crm.objects import lists_of

    dialect = Dialect(context.crmsh, context.nodes, lists=lists_of(schema), keeps_roles=True)
    nodes = {item.identity: item.node for item in objects if item.node.tag == "node"}
    return World(context, dialect, resources, nodes, set(), {}, {})


# Prints an object and reads it back, as the shell does before it uses the crm language for it.

VALID_ID = re.compile(r"[A-Za-z_][\w._-]*$")
REFERABLE = frozenset({"utilization", "rule", "operations"})
"""The tags of the lists whose id is printed if it is referenced. The shell stores references to other lists
under a name that it never looks up."""


class World(NamedTuple):
    """The state that the round trips of all objects of a configuration share."""

    look: Look
    dialect: Dialect
    resources: dict[str, Node]
    """Objects other than nodes, by id."""
    nodes: dict[str, Node]
    used: set[str]
    """Ids that were assigned while reading back."""
    references: dict[str, str]
    """The referenced ids found so far; see `PrintContext.references`."""
    firsts: dict[tuple[int, str], str | None]
    """A cache of the id of an object's first list of each kind. The key is the `id()` of the object and the
    tag of the list."""


def reads_back(item: Object, lines: list[str], state: World) -> bool:
    """Returns whether the lines, joined into one statement, parse back to the object's element."""
    statement = " ".join(lines)
    comments = [comment.text for comment in item.node.remarks or ()]
    if "\n" in statement.replace("\\\n\t\t", "") or any("\n" in text for text in comments):
        return False
    node = _read("\n".join([*comments, statement]), state)
    if node is None:
        return False
    if node.tag not in ("fencing-topology", "node") and not VALID_ID.match(node.get("id") or ""):
        return False
    Ids(state.look.crmsh, state.used).give(node, _counterpart(item))
    _resolve(node, state)
    return equal(item.node, node)


def _counterpart(item: Object) -> Node:
    """Returns the original element from which the parsed copy takes its ids.

    The shell looks up a set of properties or defaults as a whole in its parent, and all other objects by
    their parts."""
    if item.write not in (properties, defaults):
        return item.node
    parent = Node("", {})
    parent.children = [item.node]
    return parent


def _read(text: str, state: World) -> Node | None:
    """Parses one printed statement and records its references. Returns None if the shell rejects it."""
    script = parse(Source("dump", text.encode("utf-8", "surrogateescape")))
    if not script.statements or script.lost:
        return None
    statement = script.statements[-1]
    if statement.fault is not None:
        return None
    element = read(statement, state.dialect)
    if isinstance(element, Refusal):
        return None
    node = from_element(element)
    for part in node.walk():
        if (reference := part.get("id-ref")) is not None and part.tag != "nvpair":
            state.references[reference] = part.tag if part.tag in REFERABLE else ""
    if node.tag in ("rsc_defaults", "op_defaults"):
        inner = node.children[0]
        inner.remarks = node.remarks or inner.remarks
        return inner
    return node


def _resolve(node: Node, state: World) -> None:
    """Replaces each reference to an object by a reference to its first list of the same kind, and each
    member name by the member itself."""
    for part in node.walk():
        reference = part.get("id-ref")
        if reference is not None:
            target = state.resources.get(reference) or state.nodes.get(reference)
            if target is not None and (identity := _first_id(target, part.tag, state)):
                part.attributes["id-ref"] = identity
    children = []
    for child in node.children:
        if child.tag != "crmsh-ref":
            children.append(child)
        elif (member := state.resources.get(child.get("id") or "")) is not None:
            children.append(member)
    node.children = children


def _first_id(target: Node, tag: str, state: World) -> str | None:
    """Returns the id of the first element with this tag inside an object."""
    key = (id(target), tag)
    if key not in state.firsts:
        descendants = (node for node in target.walk() if node is not target and node.tag == tag)
        first = next(descendants, None)
        state.firsts[key] = None if first is None else first.get("id")
    return state.firsts[key]


# Compares trees as the shell does: order matters only in resource sets and among primitives.


def equal(left: Node, right: Node) -> bool:
    todo = [(left, right)]
    while todo:
        left, right = todo.pop()
        if left is right:
            continue
        if left.tag != right.tag or left.attributes != right.attributes:
            return False
        if len(left.children) != len(right.children) or _remarks(left) != _remarks(right):
            return False
        left_children, right_children = left.children, right.children
        if left.tag != "resource_set" and len(left_children) > 1:
            left_children, right_children = (
                sorted(left_children, key=_key),
                sorted(right_children, key=_key),
            )
        todo.extend(zip(left_children, right_children, strict=True))
    return True


def _key(node: Node) -> str:
    """Returns the key for sorting children. All primitives have the same key, so they keep their order."""
    if node.tag == "primitive":
        return node.tag
    return node.tag + "".join(sorted([*node.attributes, *node.attributes.values()]))


def _remarks(node: Node) -> list[str]:
    return sorted(comment.text.strip() for comment in node.remarks or ())


# The ids of elements that were read back: taken over from the original object, or generated.
#
# The shell gives each element the id of the first similar element of the old object whose id is not
# taken yet. Only if there is none does it generate one.

ALIKE = {
    "node": ("uname",),
    "nvpair": ("name",),
    "op": ("name", "interval"),
    "rule": ("score", "score-attribute", "role"),
    "expression": ("attribute", "operation", "value"),
    "fencing-level": ("target", "devices"),
    "alert": ("path",),
    "recipient": ("value",),
}
"""For each tag, the attributes that must be equal for two elements to be similar. For other tags, an equal
tag is enough."""

_WITHOUT = WITHOUT | {"podman", "rkt"}
"""The tags of the elements that need no id."""

Looks = tuple[str | None, ...]
"""The tag of an element and the values that determine similarity."""


class Ids:
    """Assigns ids to the elements that were read back.

    `used` holds the ids of earlier objects. New ids are added to it."""

    def __init__(self, crmsh: Target, used: set[str]) -> None:
        self._crmsh = crmsh
        self._used = used
        self._taken: set[int] = set()
        self._indexes: dict[int, dict[Looks, deque[Node]]] = {}

    def give(self, node: Node, old: Node) -> None:
        """Assigns ids to `node` and its descendants, taking them from the similar elements in `old`."""
        todo = [(node, old, "")]
        while todo:
            node, old, prefix = todo.pop()
            similar = self._alike(node, old)
            if node.tag not in _WITHOUT and "id-ref" not in node.attributes:
                self._identify(node, similar, prefix)
            if node.tag == "node" and "uname" in node.attributes:
                prefix = node.attributes["uname"]
            elif "id" in node.attributes:
                prefix = node.attributes["id"]
            old_parent = old if similar is None else similar
            todo.extend((child, old_parent, prefix) for child in reversed(node.children))

    def _alike(self, node: Node, old: Node) -> Node | None:
        """Returns the first similar child of `old` whose id is not taken yet. If `node` has an id, the
        child must have the same id."""
        if not old.children:
            return None
        index = self._indexes.get(id(old))
        if index is None:
            index = self._indexes[id(old)] = _index(old)
        key = _looks(node)
        identity = node.attributes.get("id")
        candidates = index.get((*key, identity) if identity else key)
        while candidates and id(candidates[0]) in self._taken:
            candidates.popleft()
        return candidates[0] if candidates else None

    def _identify(self, node: Node, similar: Node | None, prefix: str) -> None:
        old_id = similar.get("id") if similar is not None else None
        identity = node.get("id") or old_id or node.get("uname") or self._make(node, prefix)
        self._used.add(identity)
        node.attributes["id"] = identity
        if similar is not None and identity == old_id:
            self._taken.add(id(similar))

    def _make(self, node: Node, prefix: str) -> str:
        """Generates an unused id. After 99 attempts it returns a used one, as the shell does."""
        identity = proposal(node, prefix)
        if self._crmsh.since("4.6.2"):
            identity = identity.replace("#", ".")
        if identity not in self._used:
            return identity
        free = (f"{identity}-{number}" for number in range(99))
        return next((name for name in free if name not in self._used), identity)


def _looks(node: Node) -> Looks:
    return (node.tag, *(node.attributes.get(name) for name in ALIKE.get(node.tag, ())))


def _index(old: Node) -> dict[Looks, deque[Node]]:
    """Returns the children of `old` by their similarity key, and also by that key plus their id. The two
    kinds of keys differ in length, so they cannot collide."""
    index: dict[Looks, deque[Node]] = {}
    for child in old.children:
        key = _looks(child)
        index.setdefault(key, deque()).append(child)
        if identity := child.attributes.get("id"):
            index.setdefault((*key, identity), deque()).append(child)
    return index
