"""Reads the cluster-wide sections of `pcs config`: nodes, properties, defaults, fencing levels, tags,
alerts and ACLs."""

from __future__ import annotations

import re

from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.cib import Attributes
from hadoctor.model.pcs.output.builder import (
    CibBuilder,
    add_description_or_list,
    add_list,
    add_pairs,
    unexpected_entry,
)
from hadoctor.model.pcs.output.outline import OutlineEntry, starts_with_name_and_colon
from hadoctor.model.pcs.output.words import (
    as_word,
    entry_name,
    join_items,
    parse_item_pairs,
    parse_options,
    plain_words,
    trim_word,
)
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import PcsPair, Word
from hadoctor.syntax.pcs_config import Parenthesized

BOOTSTRAP = "cib-bootstrap-options"
_RARE_PROPERTIES = {"election-timeout", "pe-warn-series-max", "node-health-yellow"}
"""Rarely used properties. Nobody sets all of them, so an output that has them all comes from `pcs property
--all`."""


def add_nodes(cib: CibBuilder, parent: Element, entry: OutlineEntry) -> None:
    for word in plain_words(entry.items):
        _ensure_node(cib, parent, word)


def _ensure_node(cib: CibBuilder, parent: Element, uname: Word) -> Element:
    if uname.text not in cib.nodes:
        attributes: Attributes = {"id": uname.text, "uname": uname}
        cib.nodes[uname.text] = cib.add(parent, "node", uname.at, attributes)
    return cib.nodes[uname.text]


def add_node_lists(cib: CibBuilder, parent: Element, entry: OutlineEntry) -> None:
    """Adds node attributes or utilization, printed as `NODE: a=1 b=2` on each line, or from 0.12.2 on as an
    entry for each node."""
    if entry.kind == "Node":
        cib.read_each(
            _ensure_node(cib, parent, entry_name(entry)), entry.children, add_description_or_list
        )
        return
    tag = "utilization" if entry.kind == "Node Utilization" else "instance_attributes"
    for row in entry.rows[1:]:
        with cib.skipping_if_not_understood(parent):
            if not starts_with_name_and_colon(row.items):
                raise NotUnderstoodError("the node is missing", row.at)
            settings = parse_item_pairs(row.items[1:])
            node = _ensure_node(cib, parent, trim_word(as_word(row.items[0]), ":"))
            add_pairs(cib, cib.add(node, tag, row.at), settings)


def add_options(cib: CibBuilder, parent: Element, entry: OutlineEntry) -> None:
    """Adds properties or defaults, printed as `name: value` on each line or as lists of settings."""
    tag = "cluster_property_set" if parent.tag == "crm_config" else "meta_attributes"
    if entry.line.items or entry.kind == "Meta Attributes":
        entry.rows[1:] = [row for row in entry.rows[1:] if not row.at.text.endswith(" (default)")]
        add_list(cib, parent, entry, tag)
        return
    settings: list[PcsPair] = []
    for row in entry.rows[1:]:
        first, *value_items = row.items
        if not isinstance(first, Word):
            settings += [] if row.at.text.endswith(" (default)") else parse_item_pairs(row.items)
        elif value_items:
            value = join_items(value_items, entry)._replace(name_start=first.at.start)
            settings.append(PcsPair(trim_word(first, ":"), value, row.at))
    if {pair.name.text for pair in settings} >= _RARE_PROPERTIES:
        raise NotUnderstoodError("it does not show which values are only defaults", entry.at)
    if settings:
        add_pairs(cib, cib.add_for_entry(parent, tag, entry, {}), settings)
    cib.read_each(parent, entry.children, add_options)


def add_levels(cib: CibBuilder, parent: Element, entry: OutlineEntry) -> None:
    if len(entry.items) != 1 or not entry.children:
        raise NotUnderstoodError("expected a target and its levels", entry.at)
    item, label = entry.items[0], entry.line.label
    target = {"target": as_word(item)}
    if isinstance(item, PcsPair) and "regexp" not in label:
        target = {"target-attribute": item.name, "target-value": item.value}
    # If the label does not give the type of the target, characters that no node name has mean a pattern.
    elif "regexp" in label or ("(" not in label and re.search(r"[^\w.-]", target["target"].text)):
        target = {"target-pattern": as_word(item)}
    for level in entry.children:
        if level.kind != "Level":
            raise unexpected_entry(level)
        devices = join_items(level.items, level)
        number = level.line.label.removeprefix("Level ")
        start = level.at.start + len("Level ")
        index = Word(number, level.at._replace(start=start, end=start + len(number)))
        devices = devices.with_text(devices.text.replace(" ", ","))
        cib.add_for_entry(
            parent, "fencing-level", level, {**target, "index": index, "devices": devices}
        )


def add_tags(cib: CibBuilder, parent: Element, entry: OutlineEntry) -> None:
    rows = entry.rows[1:]
    # There must be exactly two indentations: one for the tags and one for their members.
    if rows and len({row.indent for row in rows}) != 2:
        raise NotUnderstoodError("without indentation, tags look like their members", entry.at)
    tag = parent
    for row in rows:
        if row.indent <= rows[0].indent:
            tag = cib.add(parent, "tag", row.at, {"id": as_word(row.items[0])})
        else:
            cib.add(tag, "obj_ref", row.at, {"id": as_word(row.items[0])})
            tag.end = row.at.end


def add_alert(cib: CibBuilder, parent: Element, entry: OutlineEntry) -> None:
    """Adds an alert or a recipient."""
    element = cib.add_for_entry(
        parent, entry.kind.lower(), entry, {"id": entry_name(entry), **parse_options(entry.items)}
    )
    cib.read_each(element, entry.children, _add_to_alert)
    if not (element.get("path") or element.get("value")):
        raise NotUnderstoodError("its content is missing", entry.at)


def _add_to_alert(cib: CibBuilder, owner: Element, entry: OutlineEntry) -> None:
    if entry.kind in ("Path", "Value"):
        cib.update(owner, {entry.kind.lower(): join_items(entry.items, entry)})
    elif entry.kind == "Recipients":
        cib.read_each(owner, entry.children, add_alert)
    elif entry.kind == "Receives":
        select = cib.add_for_entry(owner, "select", entry, {})
        for row in entry.rows[1:]:
            kind, *names = (trim_word(word, "':,") for word in plain_words(row.items))
            chosen = cib.add(select, f"select_{kind.text}", row.at)
            for word in names:
                cib.add(chosen, "attribute", word.at, {"name": word})
    else:
        add_description_or_list(cib, owner, entry)


def add_acl(cib: CibBuilder, parent: Element, entry: OutlineEntry) -> None:
    tag = {"User": "acl_target", "Group": "acl_group", "Role": "acl_role"}[entry.kind]
    element = cib.add_for_entry(parent, tag, entry, {"id": entry_name(entry)})
    for child in entry.children:
        if child.kind == "Roles":
            for word in plain_words(child.items):
                cib.add(element, "role", word.at, {"id": word})
        elif child.kind == "Permission":
            _add_permission(cib, element, child)
        else:
            add_description_or_list(cib, element, child)


def _add_permission(cib: CibBuilder, role: Element, entry: OutlineEntry) -> None:
    """Adds a permission, printed as `write xpath //nodes (ID)`."""
    items = entry.items
    if len(items) < 4 or not isinstance(items[-1], Parenthesized):
        raise unexpected_entry(entry)
    scope = "reference" if as_word(items[1]).text == "id" else "xpath"
    attributes = {"kind": as_word(items[0]), scope: join_items(items[2:-1], entry)}
    cib.add_for_entry(
        role, "acl_permission", entry, {"id": trim_word(as_word(items[-1]), "()"), **attributes}
    )
