"""The output of `crm configure show` for a configuration."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Mapping
from typing import TYPE_CHECKING, NamedTuple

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
"""The shell mistakes this for the name of a colour and prints nothing in its place, wherever it is."""

BREAK = " \\\n\t"


def dump(configuration: Element, crmsh: Target, *, schema: str = "3.9") -> str:
    """The output of `crm -D plain configure show`, ending in a newline; empty for an empty
    configuration.

    `schema` is the version in the CIB's validate-with, which determines the known roles. An object
    on which the shell crashes is printed as an XML block.
    """
    found, look = _objects(configuration, crmsh)
    trusted, references = in_words(found, look, schema)
    look = look._replace(references=references, masked=True)
    order = sorted(range(len(found)), key=lambda i: (found[i].rank, found[i].identity))
    text = "\n".join(
        _printed(found[i], look) if trusted[i] else block(found[i].node) for i in order
    )
    return COLOURS.sub("", text) + "\n" if text else ""


def _objects(configuration: Element, crmsh: Target) -> tuple[list[Object], Look]:
    found = ordered_objects(sanitised(configuration, crmsh))
    for item in found:
        gather_comments(item.node)
    names = sorted(item.node.get("uname") or "" for item in found if item.node.tag == "node")
    return found, Look(crmsh, tuple(names))


def _printed(item: Object, look: Look) -> str:
    try:
        lines = item.write(item.node, look)
    except UnprintableError:
        return block(item.node)
    text = BREAK.join(lines)
    remarks = item.node.remarks
    if remarks:
        return "\n".join([*(remark.text for remark in remarks), text])
    return text


# Which objects are printed in the crm language, and the references found while testing that.


def in_words(found: list[Object], look: Look, schema: str) -> tuple[list[bool], Mapping[str, str]]:
    """Whether each object is printed in the crm language, not as XML; and `Look.references`.

    Only objects that read back unchanged are. The shell processes objects by kind,
    and knows only the references in earlier ones.
    """
    resources: dict[str, Node] = {}
    for item in found:
        if item.node.tag != "node":
            resources.setdefault(item.identity, item.node)
    good: list[bool] = []
    world: World | None = None
    for item in found:
        if certain(item.node, look, resources):
            good.append(True)
            continue
        if world is None:
            world = _world(found, resources, look, schema)
        good.append(_tried(item, world))
    return good, {} if world is None else world.references


def _tried(item: Object, world: World) -> bool:

    try:
        lines = item.write(item.node, world.look._replace(references=world.references))
        return reads_back(item, lines, world)
    except UnprintableError:
        return False


def _world(found: list[Object], resources: dict[str, Node], look: Look, schema: str) -> World:
    from hadoctor.model.crm.objects import lists_of

    dialect = Dialect(look.crmsh, look.nodes, lists=lists_of(schema), keeps_roles=True)
    nodes = {item.identity: item.node for item in found if item.node.tag == "node"}
    return World(look, dialect, resources, nodes, set(), {}, {})


# Prints an object and reads it back, as the shell does before it uses the crm language for it.

VALID_ID = re.compile(r"[A-Za-z_][\w._-]*$")
REFERABLE = frozenset({"utilization", "rule", "operations"})
"""Lists whose id is shown if it is referenced. References to other lists are stored under a name
that the shell never looks up."""


class World(NamedTuple):
    """What the objects of a configuration need to know about each other."""

    look: Look
    dialect: Dialect
    resources: dict[str, Node]
    """Objects other than nodes, by id."""
    nodes: dict[str, Node]
    used: set[str]
    """Ids that were assigned while reading back."""
    references: dict[str, str]
    """The references found, see `Look.references`."""
    firsts: dict[tuple[int, str], str | None]
    """A cache of the first list of each kind in an object."""


def reads_back(item: Object, lines: list[str], world: World) -> bool:
    """True if the lines, joined to one, read back to the same element."""
    statement = " ".join(lines)
    remarks = [remark.text for remark in item.node.remarks or ()]
    if "\n" in statement.replace("\\\n\t\t", "") or any("\n" in text for text in remarks):
        return False
    node = _read("\n".join([*remarks, statement]), world)
    if node is None:
        return False
    if node.tag not in ("fencing-topology", "node") and not VALID_ID.match(node.get("id") or ""):
        return False
    Ids(world.look.crmsh, world.used).give(node, _counterpart(item))
    _resolve(node, world)
    return equal(item.node, node)


def _counterpart(item: Object) -> Node:
    """The element to take ids from. Settings are looked up as a whole in their parent, all other
    objects by their parts."""
    if item.write not in (properties, defaults):
        return item.node
    top = Node("", {})
    top.children = [item.node]
    return top


def _read(text: str, world: World) -> Node | None:
    script = parse(Source("dump", text.encode("utf-8", "surrogateescape")))
    if not script.statements or script.lost:
        return None
    statement = script.statements[-1]
    if statement.fault is not None:
        return None
    element = read(statement, world.dialect)
    if isinstance(element, Refusal):
        return None
    node = from_element(element)
    for part in node.walk():
        if (reference := part.get("id-ref")) is not None and part.tag != "nvpair":
            world.references[reference] = part.tag if part.tag in REFERABLE else ""
    if node.tag in ("rsc_defaults", "op_defaults"):
        inner = node.children[0]
        inner.remarks = node.remarks or inner.remarks
        return inner
    return node


def _resolve(node: Node, world: World) -> None:
    """Resolves references to an object to its first list of the same kind, and inserts members."""
    for part in node.walk():
        reference = part.get("id-ref")
        if reference is not None:
            target = world.resources.get(reference) or world.nodes.get(reference)
            if target is not None and (identity := _first_id(target, part.tag, world)):
                part.attributes["id-ref"] = identity
    children = []
    for child in node.children:
        if child.tag != "crmsh-ref":
            children.append(child)
        elif (member := world.resources.get(child.get("id") or "")) is not None:
            children.append(member)
    node.children = children


def _first_id(target: Node, tag: str, world: World) -> str | None:
    """The id of the first element of a kind inside an object."""
    key = (id(target), tag)
    if key not in world.firsts:
        inside = (node for node in target.walk() if node is not target and node.tag == tag)
        first = next(inside, None)
        world.firsts[key] = None if first is None else first.get("id")
    return world.firsts[key]


# Whether the shell considers two trees equal: order matters only in resource sets.


def equal(one: Node, other: Node) -> bool:
    todo = [(one, other)]
    while todo:
        one, other = todo.pop()
        if one is other:
            continue
        if one.tag != other.tag or one.attributes != other.attributes:
            return False
        if len(one.children) != len(other.children) or _remarks(one) != _remarks(other):
            return False
        ones, others = one.children, other.children
        if one.tag != "resource_set" and len(ones) > 1:
            ones, others = sorted(ones, key=_key), sorted(others, key=_key)
        todo.extend(zip(ones, others, strict=True))
    return True


def _key(node: Node) -> str:
    """Primitives keep their order."""
    if node.tag == "primitive":
        return node.tag
    return node.tag + "".join(sorted([*node.attributes, *node.attributes.values()]))


def _remarks(node: Node) -> list[str]:
    return sorted(remark.text.strip() for remark in node.remarks or ())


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
"""The attributes that must be equal for two elements to be similar. For other tags, the tag is
enough."""

_WITHOUT = WITHOUT | {"podman", "rkt"}
"""Elements that need no id."""

Looks = tuple[str | None, ...]
"""The tag of an element and the values that determine similarity."""


class Ids:
    """Gives ids to what was read back. `used` are the ids of earlier objects; new ones are added."""

    def __init__(self, crmsh: Target, used: set[str]) -> None:
        self._crmsh = crmsh
        self._used = used
        self._taken: set[int] = set()
        self._indexes: dict[int, dict[Looks, deque[Node]]] = {}

    def give(self, node: Node, old: Node) -> None:
        """Takes ids for `node` and its content from the similar elements in `old`."""
        todo = [(node, old, "")]
        while todo:
            node, old, prefix = todo.pop()
            found = self._alike(node, old)
            if node.tag not in _WITHOUT and "id-ref" not in node.attributes:
                self._identify(node, found, prefix)
            if node.tag == "node" and "uname" in node.attributes:
                prefix = node.attributes["uname"]
            elif "id" in node.attributes:
                prefix = node.attributes["id"]
            below = old if found is None else found
            todo.extend((child, below, prefix) for child in reversed(node.children))

    def _alike(self, node: Node, old: Node) -> Node | None:
        """The first similar child of `old`; if the node has an id, the one with the same id."""
        if not old.children:
            return None
        index = self._indexes.get(id(old))
        if index is None:
            index = self._indexes[id(old)] = _index(old)
        looks = _looks(node)
        identity = node.attributes.get("id")
        alike = index.get((*looks, identity) if identity else looks)
        while alike and id(alike[0]) in self._taken:
            alike.popleft()
        return alike[0] if alike else None

    def _identify(self, node: Node, found: Node | None, prefix: str) -> None:
        old_id = found.get("id") if found is not None else None
        identity = node.get("id") or old_id or node.get("uname") or self._make(node, prefix)
        self._used.add(identity)
        node.attributes["id"] = identity
        if found is not None and identity == old_id:
            self._taken.add(id(found))

    def _make(self, node: Node, prefix: str) -> str:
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
    """The children by similarity, and by similarity and id. The keys differ in length."""
    index: dict[Looks, deque[Node]] = {}
    for child in old.children:
        looks = _looks(child)
        index.setdefault(looks, deque()).append(child)
        if identity := child.attributes.get("id"):
            index.setdefault((*looks, identity), deque()).append(child)
    return index
