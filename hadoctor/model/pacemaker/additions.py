"""Edits that add something new to a Pacemaker configuration."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import NamedTuple

from hadoctor.finding import Edit
from hadoctor.model.pacemaker.edits import is_pcs, is_xml, is_xml_file
from hadoctor.model.pacemaker.operations import Operation
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.timing import Allowed
from hadoctor.source import Span
from hadoctor.syntax.element import Element

_PLAIN = re.compile(r"[\w.:/@%+-]+", re.ASCII)
_SETS = {"rsc_defaults": "rsc-options", "op_defaults": "op-options"}
"""The ids that the shells use."""


class New(NamedTuple):
    """An operation to add."""

    name: str
    interval: str
    timeout: str


def add_operations(resource: Element, *new: New) -> Edit | None:
    """Adds operations to a primitive, after its existing ones: they must be next to each other."""
    blocks = list(resource.all("operations"))
    ops = [op for one in blocks for op in one.all("op")]
    if (
        len(blocks) > 1
        or (blocks and not ops)
        or not all(_PLAIN.fullmatch("".join(n)) for n in new)
    ):
        return None
    source, last = resource.source, ops[-1] if ops else resource
    if is_pcs(resource):
        # Others are from the agent, or from a command that takes only one.
        given = [op for op in ops if resource.start <= op.start < op.end <= resource.end]
        if not given:
            return None
        last = max(given, key=lambda op: op.end)
    if last.end <= last.start:
        return None
    if is_xml(resource):
        if not is_xml_file(resource.source) or not _PLAIN.fullmatch(resource.id):
            return None
        between = _indent(ops[-1]) if ops else ""
        text = "".join(between + _op(resource, one) for one in new)
        if not ops:  # Two fixes at once would make two blocks, so only that of a monitor makes one.
            block = f"<operations>{text}</operations>"
            return _inside(resource, block) if new[0].name == "monitor" else None
    else:
        text = "".join(f" op {n.name} interval={n.interval}" + _timeout(n, "") for n in new)
        if source.text[last.end - 1 : last.end] in ("\\", "\n"):
            return None
    at = last.head_end if source.text.startswith("/>", last.head_end - 2) else last.end
    return Edit(Span(source, at, at), text)


def _op(resource: Element, new: New) -> str:
    head = f'<op id="{resource.id}-{new.name}-{new.interval}" name="{new.name}"'
    return head + f' interval="{new.interval}"' + _timeout(new, '"') + "/>"


def _timeout(new: New, quote: str) -> str:
    return f" timeout={quote}{new.timeout}{quote}" if new.timeout else ""


def add_default(pacemaker: Pacemaker, section: str, name: str, value: str) -> Edit | None:
    """Adds a value to rsc_defaults or op_defaults: to the existing set, or in a new statement."""
    from hadoctor.model.pacemaker.edits import add_pair

    for one in pacemaker.configuration.all(section):
        for around in one.all("meta_attributes"):
            if around.first("rule") is None and around.get("id-ref") is None:
                return add_pair(around, name, value)
    source = pacemaker.source
    if not _PLAIN.fullmatch(value):
        return None
    if pacemaker.notation != "crm":
        id_ = _SETS[section]
        if pacemaker.find(id_) is not None or any(
            True for _ in pacemaker.configuration.all(section)
        ):
            return None
        pair = f'<nvpair id="{id_}-{name}" name="{name}" value="{value}"/>'
        text = f'<{section}><meta_attributes id="{id_}">{pair}</meta_attributes></{section}>'
        return _inside(pacemaker.configuration, text)
    end = len(source.data)
    line = source.text.rstrip("\r\n \t")
    if line.endswith("\\"):
        return None
    before = "" if source.text.endswith("\n") or not source.text else "\n"
    return Edit(Span(source, end, end), f"{before}{section} {name}={value}\n")


def _inside(element: Element, text: str) -> Edit | None:
    """Adds a child after all others of an XML element."""
    closing = f"</{element.tag}>"
    at = element.end - len(closing)
    if element.source.span(at, element.end).text != closing:
        return None
    last = element.children[-1] if element.children else None
    between = "" if last is None else _indent(last)
    at = at if last is None or not between else last.end
    return Edit(Span(element.source, at, at), between + text)


def _indent(element: Element) -> str:
    data = element.source.data
    line = data.rfind(b"\n", max(0, element.start - 200), element.start) + 1
    blank = data[line : element.start].decode("latin-1") if line else ""
    return "\n" + blank if line and not blank.strip() else ""


def give_timeouts(wanted: Iterable[tuple[Allowed, str]]) -> list[Edit | None]:
    """Sets other timeouts for actions, on the operation itself: a value in op_defaults would affect all."""
    edits: list[Edit | None] = []
    missing: dict[str, list[tuple[Allowed, str]]] = {}
    for allowed, timeout in wanted:
        if allowed.operation is None:
            missing.setdefault(allowed.resource.id, []).append((allowed, timeout))
        else:
            edits.append(_give(allowed.operation, timeout))
    for pairs in missing.values():
        resource = pairs[0][0].resource
        new = (New(allowed.action, "0", timeout) for allowed, timeout in pairs)
        edits.append(None if resource.template else add_operations(resource.element, *new))
    return edits


def _give(operation: Operation, timeout: str) -> Edit | None:
    from hadoctor.model.pacemaker.edits import add_attribute, set_value

    if operation.element.get("timeout") is not None:
        return set_value(operation.element, "timeout", timeout)
    if operation.get("timeout") is not None:
        return None
    return add_attribute(operation.element, "timeout", timeout)
