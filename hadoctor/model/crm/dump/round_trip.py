"""Decides which objects are printed in the crm language. It prints an object and reads it back, as the
shell does."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.model.crm.dialect import Dialect, schema_values
from hadoctor.model.crm.dump.cluster import format_defaults, format_properties
from hadoctor.model.crm.dump.objects import PrintableObject
from hadoctor.model.crm.dump.printing import PrintContext, UnprintableError
from hadoctor.model.crm.dump.restored_ids import IdRestorer
from hadoctor.model.crm.dump.tree import TreeNode, from_element
from hadoctor.model.crm.reading import read_statement
from hadoctor.model.refusal import ConfigRefusal
from hadoctor.source import Source
from hadoctor.syntax.crm import parse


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
    state = _new_round_trip(objects, resources, context, schema)
    return [_survives_round_trip(item, state) for item in objects], state.references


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
    dialect = Dialect(
        context.crmsh, context.nodes, schema_values=schema_values(schema), keeps_roles=True
    )
    nodes = {item.identity: item.node for item in objects if item.node.tag == "node"}
    return RoundTripState(
        print_context=context,
        dialect=dialect,
        resources=resources,
        nodes=nodes,
        used_ids=set(),
        references={},
        first_list_ids={},
    )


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
