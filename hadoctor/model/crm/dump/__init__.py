"""Prints a configuration as `crm configure show` does.

The shell prints an object in the crm language only if that text parses back to the same XML. Otherwise
it prints an `xml` block. A "list" here is a list of name-value pairs, such as `params` or `meta`.

* `tree` holds the CIB as the shell sees it, and `objects` puts its objects in order.
* `resources`, `rules`, `constraints`, `cluster` and `acls` format them, with the helpers in
  `printing`.
* `round_trip` reads an object back, with `restored_ids`. `plain` recognises those that can skip it.
* `xml_blocks` formats the objects that do not read back."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.model.crm.dump.objects import (
    PrintableObject,
    format_defaults,
    format_properties,
    ordered_objects,
)
from hadoctor.model.crm.dump.plain import is_plain
from hadoctor.model.crm.dump.tree import (
    PrintContext,
    TreeNode,
    UnprintableError,
    format_xml_statement,
    from_element,
    gather_comments,
    sanitised_tree,
)
from hadoctor.model.crm.ids import TAGS_WITHOUT_ID, propose_id
from hadoctor.model.crm.objects import Dialect
from hadoctor.model.crm.reading import read_statement
from hadoctor.model.refusal import ConfigRefusal
from hadoctor.source import Source
from hadoctor.syntax.crm import parse
from hadoctor.syntax.element import Element
from hadoctor.target import Target

COLOUR_PLACEHOLDER = re.compile(r"\$\{\w+\}")
"""`${NAME}`. The shell mistakes this pattern for the name of a colour and removes it from all output."""

LINE_CONTINUATION = " \\\n\t"


def dump(configuration: Element, crmsh: Target, *, schema: str = "3.9") -> str:
    """Returns the output of `crm -D plain configure show`. It ends in a newline, or is empty for an empty
    configuration.

    `schema` is the version in the CIB's validate-with, which determines the known roles. An object on which
    the shell crashes is printed as an XML block."""
    objects, context = _collect_objects(configuration, crmsh)
    printable, references = find_printable(objects, context, schema)
    # Secrets are replaced by stars only in the final output, not during the round trip.
    context = context._replace(references=references, masked=True)
    order = sorted(range(len(objects)), key=lambda i: (objects[i].rank, objects[i].identity))
    text = "\n".join(
        _format_object(objects[i], context)
        if printable[i]
        else format_xml_statement(objects[i].node)
        for i in order
    )
    return COLOUR_PLACEHOLDER.sub("", text) + "\n" if text else ""


def _collect_objects(
    configuration: Element, crmsh: Target
) -> tuple[list[PrintableObject], PrintContext]:
    """Returns the objects of a configuration in reading order, and the context for printing them."""
    objects = ordered_objects(sanitised_tree(configuration, crmsh))
    for item in objects:
        gather_comments(item.node)
    names = sorted(item.node.get("uname") or "" for item in objects if item.node.tag == "node")
    return objects, PrintContext(crmsh, tuple(names))


def _format_object(item: PrintableObject, context: PrintContext) -> str:
    """Returns an object in the crm language with its comments, or as XML if the language cannot express
    it."""
    try:
        lines = item.write(item.node, context)
    except UnprintableError:
        return format_xml_statement(item.node)
    text = LINE_CONTINUATION.join(lines)
    remarks = item.node.comments
    if remarks:
        return "\n".join([*(remark.text for remark in remarks), text])
    return text


def find_printable(
    objects: list[PrintableObject], context: PrintContext, schema: str
) -> tuple[list[bool], Mapping[str, str]]:
    """Returns for each object whether it is printed in the crm language rather than as XML, and the value
    for `PrintContext.references`.

    Only objects that read back unchanged are printed in the crm language. The shell processes objects by
    kind, and knows only the references in earlier objects."""
    resources: dict[str, TreeNode] = {}
    for item in objects:
        if item.node.tag != "node":
            resources.setdefault(item.identity, item.node)
    printable: list[bool] = []
    state: RoundTripState | None = None
    for item in objects:
        if is_plain(item.node, context, resources):
            printable.append(True)
            continue
        if state is None:
            state = _new_round_trip(objects, resources, context, schema)
        printable.append(_survives_round_trip(item, state))
    return printable, {} if state is None else state.references


def _survives_round_trip(item: PrintableObject, state: RoundTripState) -> bool:
    """Prints an object and returns whether the text reads back unchanged."""
    try:
        lines = item.write(item.node, state.print_context._replace(references=state.references))
        return reads_back(item, lines, state)
    except UnprintableError:
        return False


def _new_round_trip(
    objects: list[PrintableObject],
    resources: dict[str, TreeNode],
    context: PrintContext,
    schema: str,
) -> RoundTripState:
    from hadoctor.model.crm.objects import schema_values

    dialect = Dialect(
        context.crmsh, context.nodes, schema_values=schema_values(schema), keeps_roles=True
    )
    nodes = {item.identity: item.node for item in objects if item.node.tag == "node"}
    return RoundTripState(context, dialect, resources, nodes, set(), {}, {})


VALID_ID = re.compile(r"[A-Za-z_][\w._-]*$")
REFERABLE_TAGS = frozenset({"utilization", "rule", "operations"})
"""The tags of the elements that the shell prints with `$id=` if something refers to them. A reference to any
other element has no effect on the shell's output, so `_parse_statement` records it with an empty tag."""


class RoundTripState(NamedTuple):
    """The state that the round trips of all objects of a configuration share."""

    print_context: PrintContext
    """The context for printing the objects."""
    dialect: Dialect
    resources: dict[str, TreeNode]
    """Objects other than nodes, by id."""
    nodes: dict[str, TreeNode]
    """The nodes, by id."""
    used_ids: set[str]
    """Ids that were assigned while reading back."""
    references: dict[str, str]
    """The referenced ids found so far, each with the tag of the element that refers to it."""
    first_list_ids: dict[tuple[int, str], str | None]
    """A cache of the id of an object's first list of each kind. The key is the `id()` of the object and the
    tag of the list."""


def reads_back(item: PrintableObject, lines: list[str], state: RoundTripState) -> bool:
    """Returns whether the lines, joined into one statement, parse back to the object's element."""
    statement = " ".join(lines)
    comments = [comment.text for comment in item.node.comments or ()]
    # A statement must fit on one line. The only exception is the continuation that is printed inside a bundle
    # (`resources.NESTED_LINE_BREAK`).
    if "\n" in statement.replace("\\\n\t\t", "") or any("\n" in text for text in comments):
        return False
    node = _parse_statement("\n".join([*comments, statement]), state)
    if node is None:
        return False
    if node.tag not in ("fencing-topology", "node") and not VALID_ID.match(node.get("id") or ""):
        return False
    IdRestorer(state.print_context.crmsh, state.used_ids).assign(node, _id_source(item))
    _resolve_references(node, state)
    return are_equal(item.node, node)


def _id_source(item: PrintableObject) -> TreeNode:
    """Returns the original element among whose children `IdRestorer` looks for ids.

    A set of properties or defaults also takes its own id from the original, so the original is wrapped in a
    parent. For all other objects, only the parts take their ids from there."""
    if item.write not in (format_properties, format_defaults):
        return item.node
    parent = TreeNode("", {})
    parent.children = [item.node]
    return parent


def _parse_statement(text: str, state: RoundTripState) -> TreeNode | None:
    """Parses one printed statement and records its references. Returns None if the shell rejects it."""
    script = parse(Source("dump", text.encode("utf-8", "surrogateescape")))
    if not script.statements or script.dropped_comments:
        return None
    statement = script.statements[-1]
    if statement.fault is not None:
        return None
    element = read_statement(statement, state.dialect)
    if isinstance(element, ConfigRefusal):
        return None
    node = from_element(element)
    for part in node.walk():
        if (reference := part.get("id-ref")) is not None and part.tag != "nvpair":
            state.references[reference] = part.tag if part.tag in REFERABLE_TAGS else ""
    if node.tag in ("rsc_defaults", "op_defaults"):
        inner = node.children[0]
        inner.comments = node.comments or inner.comments
        return inner
    return node


def _resolve_references(node: TreeNode, state: RoundTripState) -> None:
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
        # The statement reader puts a `<crmsh-ref>` in place of each member of a container.
        if child.tag != "crmsh-ref":
            children.append(child)
        elif (member := state.resources.get(child.get("id") or "")) is not None:
            children.append(member)
    node.children = children


def _first_id(target: TreeNode, tag: str, state: RoundTripState) -> str | None:
    """Returns the id of the first element with this tag inside an object."""
    key = (id(target), tag)
    if key not in state.first_list_ids:
        descendants = (node for node in target.walk() if node is not target and node.tag == tag)
        first = next(descendants, None)
        state.first_list_ids[key] = None if first is None else first.get("id")
    return state.first_list_ids[key]


def are_equal(left: TreeNode, right: TreeNode) -> bool:
    todo = [(left, right)]
    while todo:
        left, right = todo.pop()
        if left is right:
            continue
        if left.tag != right.tag or left.attributes != right.attributes:
            return False
        if len(left.children) != len(right.children) or _comment_texts(left) != _comment_texts(
            right
        ):
            return False
        left_children, right_children = left.children, right.children
        if left.tag != "resource_set" and len(left_children) > 1:
            left_children, right_children = (
                sorted(left_children, key=_sort_key),
                sorted(right_children, key=_sort_key),
            )
        todo.extend(zip(left_children, right_children, strict=True))
    return True


def _sort_key(node: TreeNode) -> str:
    """Returns the key for sorting children. All primitives have the same key, so they keep their order."""
    if node.tag == "primitive":
        return node.tag
    return node.tag + "".join(sorted([*node.attributes, *node.attributes.values()]))


def _comment_texts(node: TreeNode) -> list[str]:
    return sorted(comment.text.strip() for comment in node.comments or ())


SIMILARITY_ATTRIBUTES = {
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

_TAGS_NEEDING_NO_ID = TAGS_WITHOUT_ID | {"podman", "rkt"}
"""The tags of the elements that need no id."""

SimilarityKey = tuple[str | None, ...]
"""The tag of an element and the values that determine similarity."""


class IdRestorer:
    """Assigns ids to the elements that were read back.

    `used` holds the ids of earlier objects. New ids are added to it."""

    def __init__(self, crmsh: Target, used: set[str]) -> None:
        self._crmsh = crmsh
        self._used = used
        self._taken: set[int] = set()
        """The `id()` of each old element whose id was already given to a new element."""
        self._indexes: dict[int, dict[SimilarityKey, deque[TreeNode]]] = {}
        """A cache of `_index_children`, by the `id()` of the old parent."""

    def assign(self, node: TreeNode, old: TreeNode) -> None:
        """Assigns ids to `node` and its descendants, taking them from the similar elements in `old`."""
        todo = [(node, old, "")]
        while todo:
            node, old, prefix = todo.pop()
            similar = self._find_similar(node, old)
            if node.tag not in _TAGS_NEEDING_NO_ID and "id-ref" not in node.attributes:
                self._assign_id(node, similar, prefix)
            if node.tag == "node" and "uname" in node.attributes:
                prefix = node.attributes["uname"]
            elif "id" in node.attributes:
                prefix = node.attributes["id"]
            old_parent = old if similar is None else similar
            todo.extend((child, old_parent, prefix) for child in reversed(node.children))

    def _find_similar(self, node: TreeNode, old: TreeNode) -> TreeNode | None:
        """Returns the first similar child of `old` whose id is not taken yet. If `node` has an id, the
        child must have the same id."""
        if not old.children:
            return None
        index = self._indexes.get(id(old))
        if index is None:
            index = self._indexes[id(old)] = _index_children(old)
        key = _similarity_key(node)
        identity = node.attributes.get("id")
        candidates = index.get((*key, identity) if identity else key)
        while candidates and id(candidates[0]) in self._taken:
            candidates.popleft()
        return candidates[0] if candidates else None

    def _assign_id(self, node: TreeNode, similar: TreeNode | None, prefix: str) -> None:
        old_id = similar.get("id") if similar is not None else None
        identity = node.get("id") or old_id or node.get("uname") or self._make(node, prefix)
        self._used.add(identity)
        node.attributes["id"] = identity
        if similar is not None and identity == old_id:
            self._taken.add(id(similar))

    def _make(self, node: TreeNode, prefix: str) -> str:
        """Generates an unused id. After 99 attempts it returns a used one, as the shell does."""
        identity = propose_id(node, prefix)
        if self._crmsh.since("4.6.2"):
            identity = identity.replace("#", ".")
        if identity not in self._used:
            return identity
        free = (f"{identity}-{number}" for number in range(99))
        return next((name for name in free if name not in self._used), identity)


def _similarity_key(node: TreeNode) -> SimilarityKey:
    return (
        node.tag,
        *(node.attributes.get(name) for name in SIMILARITY_ATTRIBUTES.get(node.tag, ())),
    )


def _index_children(old: TreeNode) -> dict[SimilarityKey, deque[TreeNode]]:
    """Returns the children of `old` by their similarity key, and also by that key plus their id. The two
    kinds of keys differ in length, so they cannot collide."""
    index: dict[SimilarityKey, deque[TreeNode]] = {}
    for child in old.children:
        key = _similarity_key(child)
        index.setdefault(key, deque()).append(child)
        if identity := child.attributes.get("id"):
            index.setdefault((*key, identity), deque()).append(child)
    return index
