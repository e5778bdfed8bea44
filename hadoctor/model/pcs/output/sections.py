"""Reads the cluster-wide sections of `pcs config`: nodes, properties, defaults, fencing levels, tags,
alerts and ACLs."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import partial
from itertools import pairwise

from hadoctor.finding import Unchecked
from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.cib import Attributes
from hadoctor.model.pcs.output.outline import (
    CONTAINERS,
    RESOURCES,
    STATEMENT,
    CibBuilder,
    OutlineEntry,
    add_list,
    add_pairs,
    add_rule,
    add_setting,
    as_word,
    entry_name,
    join_items,
    line_shape,
    parse_item_pairs,
    parse_options,
    plain_words,
    trim_word,
    unexpected_entry,
)
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Item, Parenthesized, PcsPair, Word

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
        cib.read_each(_ensure_node(cib, parent, entry_name(entry)), entry.children, add_setting)
        return
    tag = "utilization" if entry.kind == "Node Utilization" else "instance_attributes"
    for row in entry.rows[1:]:
        with cib.attempt(parent):
            if line_shape(row.items[:1]) != ":":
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
        add_setting(cib, owner, entry)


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
            add_setting(cib, element, child)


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


_OPERATION_ATTRIBUTES = frozenset(
    "interval timeout role on-fail enabled record-pending start-delay interval-origin description"
    " requires".split()
)
_MAPPINGS = {
    "Port Mapping": ("network", "port-mapping"),
    "Storage Mapping": ("storage", "storage-mapping"),
}


def add_resource(cib: CibBuilder, parent: Element, entry: OutlineEntry) -> None:
    attributes = {"id": entry_name(entry), **parse_options(entry.line.items)}
    if len(entry.rows) > 1:
        cib.skip("a line was not understood: its label is missing", entry.rows[1].at)
    if entry.kind == "primitive" and not ({"class", "type"} <= attributes.keys()):
        raise NotUnderstoodError("the output does not show the agent", entry.line.at)
    if entry.has_unclear_parent:  # the paste has lost its indentation
        why = "without indentation, it is not clear whether this is in the group above"
        cib.skip(why, entry.line.at)
    element = cib.add_for_entry(parent, entry.kind.lower(), entry, attributes)
    cib.read_each(element, entry.children, _add_to_resource)
    needed = CONTAINERS if entry.kind == "Bundle" else RESOURCES
    if entry.kind != "primitive" and not any(element.all(*map(str.lower, needed))):
        raise NotUnderstoodError("its content is missing", entry.line.at)


def _add_to_resource(cib: CibBuilder, owner: Element, entry: OutlineEntry) -> None:
    if entry.kind in RESOURCES:
        add_resource(cib, owner, entry)
    elif entry.kind == "Operations":
        _add_operations(cib, cib.add_for_entry(owner, "operations", entry, {}), entry)
    elif entry.kind in (*CONTAINERS, "Network"):
        attributes = {pair.name.text: pair.value for pair in parse_item_pairs(entry.items)}
        cib.add_for_entry(owner, entry.kind.lower(), entry, attributes)
    elif entry.kind in _MAPPINGS:
        parent_tag, tag = _MAPPINGS[entry.kind]
        parent = owner.first(parent_tag) or cib.add_for_entry(owner, parent_tag, entry, {})
        for row in entry.rows[1:]:
            id_, items = _split_off_id(row.items)
            cib.add(
                parent,
                tag,
                row.at,
                {"id": id_} | {pair.name.text: pair.value for pair in parse_item_pairs(items)},
            )
    else:
        add_setting(cib, owner, entry)


def _split_off_id(items: Sequence[Item]) -> tuple[Word | None, Sequence[Item]]:
    """Returns the id in parentheses at the end of the items, or None, and the items before it."""
    if items and isinstance(items[-1], Parenthesized) and len(items[-1].items) == 1:
        at = items[-1].at
        inner = items[-1].items[0]
        text = inner.text if isinstance(inner, Word) else at.text[1:-1]
        return Word(text, inner.at), items[:-1]
    return None, items


def _add_operations(cib: CibBuilder, parent: Element, entry: OutlineEntry) -> None:
    """Adds operations, each printed as `monitor interval=10s (ID)` or as `monitor: ID` with its pairs on
    the following lines."""
    if not entry.items:
        raise NotUnderstoodError("its content is missing", entry.at)
    for action, *items in _split_operations(entry):
        with cib.attempt(parent):
            if not isinstance(action, Word):
                raise unexpected_entry(entry)
            at = action.at._replace(end=(items or [action])[-1].at.end)
            id_, others = _split_off_id(items)
            if action.text.endswith(":") and line_shape(others[:1]) == "w":
                id_, others = plain_words(others)[0], others[1:]
            settings = parse_item_pairs(others)
            if not any(pair.name.text == "interval" for pair in settings):
                raise NotUnderstoodError("the operation has no interval", at)
            attributes = {
                pair.name.text: pair.value
                for pair in settings
                if pair.name.text in _OPERATION_ATTRIBUTES
            }
            operation = cib.add(
                parent, "op", at, {"id": id_, "name": trim_word(action, ":"), **attributes}
            )
            _add_operation_parameters(
                cib,
                operation,
                [pair for pair in settings if pair.name.text not in _OPERATION_ATTRIBUTES],
            )


def _split_operations(entry: OutlineEntry) -> Iterator[list[Item]]:
    """Yields the items of each operation."""
    current: list[Item] = []
    for row in entry.rows:
        # A row that starts with a word or with `name:` begins the next operation.
        if current and line_shape(row.items[:1]) in "w:":
            yield current
            current = []
        current += row.items
    yield current


def _add_operation_parameters(
    cib: CibBuilder, operation: Element, settings: Sequence[PcsPair]
) -> None:
    """Adds the settings that are not attributes of the operation as its instance attributes, as pcs stores
    them."""
    if settings:
        at = settings[0].at._replace(end=settings[-1].at.end)
        add_pairs(cib, cib.add(operation, "instance_attributes", at), settings)


CONSTRAINT_SECTIONS = {
    "Location Constraints": "rsc_location",
    "Order Constraints": "rsc_order",
    "Colocation Constraints": "rsc_colocation",
    "Ticket Constraints": "rsc_ticket",
}
_ROLE = "Started|Stopped|Master|Slave|Promoted|Unpromoted"
_ACTION = "start|stop|promote|demote"
_SCORE = r"(?P<verb>prefers|avoids) node (?P<node>\S+) with score (?P<score>\S+)"
_SENTENCES = (
    # Each regex group is named after the attribute that it captures.
    (
        "rsc_order",
        rf"(?:(?P<first_action>{_ACTION}) )?(?:resource )?(?P<first>\S+) then"
        rf" (?:(?P<then_action>{_ACTION}) )?(?:resource )?(?P<then>\S+)",
    ),
    (
        "rsc_colocation",
        rf"(?:(?P<rsc_role>{_ROLE}) )?(?:resource )?(?P<rsc>\S+) with"
        rf" (?:(?P<with_rsc_role>{_ROLE}) )?(?:resource )?(?P<with_rsc>\S+)",
    ),
    (
        "rsc_location",
        rf"(?:(?P<role>{_ROLE}) )?resource (?:pattern (?P<rsc_pattern>'\S+')|(?P<rsc>'\S+'))"
        rf"(?: {_SCORE})?",
    ),
    (
        "rsc_ticket",
        rf"(?:(?P<rsc_role>{_ROLE}) )?(?:resource )?(?P<rsc>\S+)"
        r"(?: depends on ticket (?P<ticket>\S+))?",
    ),
)
_MAX_SENTENCE_WORDS = 12
_REQUIRED_ATTRIBUTES = {"rsc_ticket": "ticket", "rsc_colocation": "score"}


def add_constraint(cib: CibBuilder, parent: Element, entry: OutlineEntry, tag: str = "") -> None:
    """Adds the constraints of an entry. `tag` comes from the heading, which an excerpt may lack. Only
    constraints with resource sets need it."""
    if entry.kind == "Resource" and not entry.items:
        cib.incomplete_constraints.append(
            Unchecked("pcs prints a location without its set of resources", entry.at)
        )
    elif entry.kind == "Resource":
        subject = {
            "rsc-pattern" if "pattern" in entry.line.label else "rsc": _location_resource(entry)
        }
        cib.read_each(parent, entry.children, partial(_add_locations, subject=subject))
    elif entry.kind == "Resource Sets":
        cib.read_each(parent, entry.children, partial(add_constraint, tag=tag))
    elif tag and entry.kind == "Set Constraint":
        _add_set_constraint(cib, parent, entry, tag)
    elif tag and entry.kind == STATEMENT and _is_old_set(entry):
        _add_old_sets(cib, cib.add_for_entry(parent, tag, entry, {}), entry)
    elif entry.kind == STATEMENT:
        _add_sentence(cib, parent, entry, tag)
    else:
        raise unexpected_entry(entry)


def _location_resource(entry: OutlineEntry) -> Word:
    if len(entry.items) != 1:
        raise NotUnderstoodError("expected one name", entry.line.at)
    return as_word(entry.items[0])


def _match_words(pattern: str, tokens: Sequence[Word]) -> dict[str, Word] | None:
    """Matches the words against a pattern. Returns the word for each named group by attribute name, or
    None."""
    match = re.fullmatch(pattern, " ".join(word.text for word in tokens), re.ASCII)
    if match is None or any(" " in word.text for word in tokens):
        return None
    return {
        group.replace("_", "-"): trim_word(
            # The number of spaces before a group is the index of its word.
            tokens[match.string.count(" ", 0, match.start(group))],
            "'",
        )
        for group, text in match.groupdict().items()
        if text
    }


def _add_sentence(cib: CibBuilder, parent: Element, entry: OutlineEntry, section: str) -> None:
    """Adds a constraint that is printed as a sentence, such as `start a then start b`."""
    tokens = plain_words(entry.items)
    if len(tokens) > _MAX_SENTENCE_WORDS:
        raise unexpected_entry(entry)
    for tag, pattern in _SENTENCES:
        captured = _match_words(pattern, tokens)
        if captured is None or section not in ("", tag):
            continue
        attributes = _apply_verb(captured) | parse_options(entry.items)
        # A constraint of a kind that requires no particular attribute is always complete.
        complete = _REQUIRED_ATTRIBUTES.get(tag, next(iter(captured))) in attributes
        # Without a heading, options or quoted names, a line such as "this then that" could be ordinary
        # prose.
        is_ambiguous = (
            not section and len(tokens) == len(entry.items) and "'" not in tokens[-1].text
        )
        if (
            not complete
            or is_ambiguous
            or (tag == "rsc_location" and not ("node" in captured or entry.children))
        ):
            break
        element = cib.add_for_entry(parent, tag, entry, attributes)
        for aside in entry.items:
            if isinstance(aside, Parenthesized) and [
                word.text for word in plain_words(aside.items)
            ] == ["non-symmetrical"]:
                cib.update(element, {"symmetrical": Word("false", aside.at)})
        _add_rules(cib, element, entry.children)
        return
    raise unexpected_entry(entry)


def _apply_verb(captured: dict[str, Word]) -> dict[str, Word]:
    """Removes the verb from the captured words, and negates the score if the verb is `avoids`."""
    verb = captured.pop("verb", None)
    if verb and verb.text.lower() == "avoids":
        captured["score"] = captured["score"].with_text(f"-{captured['score'].text}")
    return captured


def _add_rules(cib: CibBuilder, constraint: Element, entries: Sequence[OutlineEntry]) -> None:
    for entry in entries:
        parent = (
            cib.add_for_entry(constraint, "lifetime", entry, {})
            if entry.kind == "Lifetime"
            else constraint
        )
        for rule in [entry] if entry.kind == "Rule" else entry.children or [entry]:
            add_rule(cib, parent, rule)


def _add_locations(
    cib: CibBuilder, parent: Element, entry: OutlineEntry, subject: Attributes
) -> None:
    """Adds the location constraints on the lines below `Resource: NAME`."""
    if entry.kind == "Constraint":
        id_ = next(iter(plain_words(entry.items)), None)
        element = cib.add_for_entry(
            parent, "rsc_location", entry, {"id": id_, **subject, **parse_options(entry.items)}
        )
        _add_rules(cib, element, entry.children or [entry])
        return
    for child in entry.children or [entry]:
        if child.kind == STATEMENT:
            verb = Word(entry.kind.lower(), entry.line.at)
            attributes = _apply_verb(_match_words(_SCORE, [verb, *plain_words(child.items)]) or {})
        else:
            attributes = {"node": entry_name(child)}
        attributes |= parse_options(child.items)
        if "score" not in attributes:
            raise NotUnderstoodError("the score is missing", child.at)
        cib.add_for_entry(parent, "rsc_location", child, {**subject, **attributes})


def _add_set_constraint(cib: CibBuilder, parent: Element, entry: OutlineEntry, tag: str) -> None:
    def put(owner: Element, tag: str, source: OutlineEntry) -> Element:
        id_ = next(iter(plain_words(source.line.items)), None)
        return cib.add_for_entry(owner, tag, source, {"id": id_, **parse_options(source.items)})

    constraint = put(parent, tag, entry)
    for child in entry.children:
        if child.kind == "Resource Set":
            members = [
                trim_word(word, "',")
                for members_entry in child.children
                for word in plain_words(members_entry.items)
            ]
            _add_members(cib, put(constraint, "resource_set", child), members)
    _add_rules(cib, constraint, [child for child in entry.children if child.kind != "Resource Set"])
    if constraint.first("resource_set") is None:
        raise NotUnderstoodError("its content is missing", entry.at)
    if tag == "rsc_location" and constraint.first("rule") is None:
        why = "pcs prints the location of a set without its node and score"
    elif tag in ("rsc_order", "rsc_colocation") and any(map(_has_lost_order, constraint.children)):
        why = (
            "pcs prints a set in alphabetical order; for all checks, give the CIB: pcs cluster cib"
        )
    else:
        return
    cib.remove(constraint)
    cib.incomplete_constraints.append(Unchecked(why, entry.line.at))


def _has_lost_order(resource_set: Element) -> bool:
    """Returns whether the order of a sequential set may be lost. pcs sorts the members by name when it
    prints this form, so members in that order may have another order in the CIB. It prints `sequential=0`
    for a set whose order does not matter."""
    names = [member.id for member in resource_set.all("resource_ref")]
    return len(names) > 1 and names == sorted(names) and resource_set.get("sequential") != "0"


def _is_old_set(entry: OutlineEntry) -> bool:
    return [word.text for word in plain_words(entry.items[:1])] == ["set"]


def _add_old_sets(cib: CibBuilder, constraint: Element, entry: OutlineEntry) -> None:
    """Adds resource sets in the wording of older releases: `set a b sequential=false (id:one) set c
    (id:two) setoptions kind=Optional (id:all)`."""
    items = entry.items
    starts = [
        index for index, item in enumerate(items) if as_word(item).text in ("set", "setoptions")
    ]
    for start, end in pairwise([*starts, len(items)]):
        part: list[Item] = items[start + 1 : end]
        if as_word(items[start]).text == "setoptions":
            cib.update(constraint, parse_options(part))
            continue
        # Without `setoptions`, the last set ends in two parentheses: its own id, and the id of the
        # constraint.
        if len(part) > 1 and all(isinstance(item, Parenthesized) for item in part[-2:]):
            cib.update(constraint, parse_options([part.pop()]))
        at = items[start].at._replace(end=items[end - 1].at.end)
        _add_members(
            cib, cib.add(constraint, "resource_set", at, parse_options(part)), plain_words(part)
        )


def _add_members(cib: CibBuilder, resource_set: Element, members: Sequence[Word]) -> None:
    if not members:
        raise NotUnderstoodError("the set has no resources", resource_set.span)
    for member in members:
        cib.add(resource_set, "resource_ref", member.at, {"id": member})
