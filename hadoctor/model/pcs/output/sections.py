"""Nodes, properties, defaults, fencing levels, tags, alerts and ACLs."""

from __future__ import annotations

import re

from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.cib import Attributes
from hadoctor.model.pcs.output.building import (
    Builder,
    add_list,
    add_pairs,
    add_setting,
    as_word,
    joined,
    name,
    options,
    pairs,
    trimmed,
    unexpected,
    words,
)
from hadoctor.model.pcs.output.outline import Entry, shape
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Pair, Word
from hadoctor.syntax.pcs_config import Aside

BOOTSTRAP = "cib-bootstrap-options"
_RARE = {"election-timeout", "pe-warn-series-max", "node-health-yellow"}
"""Nobody sets all of these, so the output is that of `pcs property --all`."""


def add_nodes(cib: Builder, parent: Element, entry: Entry) -> None:
    for one in words(entry.items):
        _node(cib, parent, one)


def _node(cib: Builder, parent: Element, called: Word) -> Element:
    if called.text not in cib.nodes:
        made: Attributes = {"id": called.text, "uname": called}
        cib.nodes[called.text] = cib.add(parent, "node", called.at, made)
    return cib.nodes[called.text]


def add_node_lists(cib: Builder, parent: Element, entry: Entry) -> None:
    """`NODE: a=1 b=2` in each line, or from 0.12.2 on an entry for each node."""
    if entry.kind == "Node":
        cib.each(_node(cib, parent, name(entry)), entry.children, add_setting)
        return
    tag = "utilization" if entry.kind == "Node Utilization" else "instance_attributes"
    for row in entry.rows[1:]:
        with cib.attempt(parent):
            if shape(row.items[:1]) != ":":
                raise NotUnderstoodError("the node is missing", row.at)
            given = pairs(row.items[1:])
            node = _node(cib, parent, trimmed(as_word(row.items[0]), ":"))
            add_pairs(cib, cib.add(node, tag, row.at), given)


def add_options(cib: Builder, parent: Element, entry: Entry) -> None:
    """Properties or defaults: `name: value` in each line, or lists of settings."""
    tag = "cluster_property_set" if parent.tag == "crm_config" else "meta_attributes"
    if entry.line.items or entry.kind == "Meta Attributes":
        entry.rows[1:] = [row for row in entry.rows[1:] if not row.at.text.endswith(" (default)")]
        add_list(cib, parent, entry, tag)
        return
    given: list[Pair] = []
    for row in entry.rows[1:]:
        first, *rest = row.items
        if not isinstance(first, Word):
            given += [] if row.at.text.endswith(" (default)") else pairs(row.items)
        elif rest:
            value = joined(rest, entry)._replace(name_start=first.at.start)
            given.append(Pair(trimmed(first, ":"), value, row.at))
    if {one.name.text for one in given} >= _RARE:
        raise NotUnderstoodError("it does not show which values are only defaults", entry.at)
    if given:
        add_pairs(cib, cib.put(parent, tag, entry, {}), given)
    cib.each(parent, entry.children, add_options)


def add_levels(cib: Builder, parent: Element, entry: Entry) -> None:
    if len(entry.items) != 1 or not entry.children:
        raise NotUnderstoodError("expected a target and its levels", entry.at)
    item, label = entry.items[0], entry.line.label
    target = {"target": as_word(item)}
    if isinstance(item, Pair) and "regexp" not in label:
        target = {"target-attribute": item.name, "target-value": item.value}
    elif "regexp" in label or ("(" not in label and re.search(r"[^\w.-]", target["target"].text)):
        target = {"target-pattern": as_word(item)}
    for level in entry.children:
        if level.kind != "Level":
            raise unexpected(level)
        devices = joined(level.items, level)
        number = level.line.label.removeprefix("Level ")
        start = level.at.start + len("Level ")
        index = Word(number, level.at._replace(start=start, end=start + len(number)))
        devices = devices.with_text(devices.text.replace(" ", ","))
        cib.put(parent, "fencing-level", level, {**target, "index": index, "devices": devices})


def add_tags(cib: Builder, parent: Element, entry: Entry) -> None:
    rows = entry.rows[1:]
    if rows and len({row.indent for row in rows}) != 2:
        raise NotUnderstoodError("without indentation, tags look like their members", entry.at)
    tag = parent
    for row in rows:
        if row.indent <= rows[0].indent:
            tag = cib.add(parent, "tag", row.at, {"id": as_word(row.items[0])})
        else:
            cib.add(tag, "obj_ref", row.at, {"id": as_word(row.items[0])})
            tag.end = row.at.end


def add_alert(cib: Builder, parent: Element, entry: Entry) -> None:
    """An alert or a recipient."""
    element = cib.put(
        parent, entry.kind.lower(), entry, {"id": name(entry), **options(entry.items)}
    )
    cib.each(element, entry.children, _add_to_alert)
    if not (element.get("path") or element.get("value")):
        raise NotUnderstoodError("its content is missing", entry.at)


def _add_to_alert(cib: Builder, owner: Element, entry: Entry) -> None:
    if entry.kind in ("Path", "Value"):
        cib.update(owner, {entry.kind.lower(): joined(entry.items, entry)})
    elif entry.kind == "Recipients":
        cib.each(owner, entry.children, add_alert)
    elif entry.kind == "Receives":
        select = cib.put(owner, "select", entry, {})
        for row in entry.rows[1:]:
            kind, *names = (trimmed(one, "':,") for one in words(row.items))
            chosen = cib.add(select, f"select_{kind.text}", row.at)
            for one in names:
                cib.add(chosen, "attribute", one.at, {"name": one})
    else:
        add_setting(cib, owner, entry)


def add_acl(cib: Builder, parent: Element, entry: Entry) -> None:
    tag = {"User": "acl_target", "Group": "acl_group", "Role": "acl_role"}[entry.kind]
    element = cib.put(parent, tag, entry, {"id": name(entry)})
    for child in entry.children:
        if child.kind == "Roles":
            for one in words(child.items):
                cib.add(element, "role", one.at, {"id": one})
        elif child.kind == "Permission":
            _add_permission(cib, element, child)
        else:
            add_setting(cib, element, child)


def _add_permission(cib: Builder, role: Element, entry: Entry) -> None:
    """`write xpath //nodes (ID)`"""
    items = entry.items
    if len(items) < 4 or not isinstance(items[-1], Aside):
        raise unexpected(entry)
    how = "reference" if as_word(items[1]).text == "id" else "xpath"
    given = {"kind": as_word(items[0]), how: joined(items[2:-1], entry)}
    cib.put(role, "acl_permission", entry, {"id": trimmed(as_word(items[-1]), "()"), **given})
