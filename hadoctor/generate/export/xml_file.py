"""Writes a configuration as a whole CIB that `pcs -f` can edit, or updates the elements of an existing
file."""

from __future__ import annotations

from collections.abc import Collection, Hashable

from hadoctor.generate.export.layout import arranged, indent_at, line_end_of, matched, object_key
from hadoctor.model.cib.element_copies import copy_without_children
from hadoctor.model.crm.object_kinds import RESOURCES
from hadoctor.model.versions.parts import NVSET_TAGS, ObjectKey
from hadoctor.syntax.element import Element, Value
from hadoctor.syntax.xml_output import VALUE_ESCAPES, render

_LASTING_ATTRIBUTES = ("validate-with", "remote-tls-port", "remote-clear-port")
_FEATURE_SET = "3.0.9"
"""The oldest with the format of patches that pcs uses. A Pacemaker on a workstation rejects a feature set
that is newer than its own, as the cluster's could be."""
_VERSION_ATTRIBUTES = ("admin_epoch", "epoch", "num_updates")
"""The schema requires these. They are 0, so that they do not change with every export."""


def xml_text(cib: Element, configuration: Element) -> bytes:
    root = Element("cib", cib.source, 0, 0)
    root.attributes = {
        **{name: cib.attributes[name] for name in _LASTING_ATTRIBUTES if name in cib.attributes},
        "crm_feature_set": Value(_FEATURE_SET),
        **dict.fromkeys(_VERSION_ATTRIBUTES, Value("0")),
    }
    root.children = [configuration, Element("status", cib.source, 0, 0)]
    return render(root).encode()


def updated_xml_text(
    previous_cib: Element | None,
    previous: Element,
    cib: Element,
    configuration: Element,
    changed: Collection[ObjectKey],
) -> bytes:
    """Returns the text of `previous` in which the `changed` objects are as in `configuration`."""
    data = previous.source.data
    head = data[: previous.start]
    old_schema = previous_cib.attributes.get("validate-with") if previous_cib else None
    if old_schema and (schema := cib.get("validate-with")):
        name = schema.translate(VALUE_ESCAPES).encode()
        head = head[: old_schema.start] + name + head[old_schema.end :]
    return head + _Update(data, changed).text(previous, configuration, "") + data[previous.end :]


def _texts(element: Element) -> dict[str, str]:
    return {name: value.text for name, value in element.attributes.items()}


def _by_id(element: Element) -> Hashable:
    return element.tag, element.get("uname") or element.id


def _by_name(element: Element) -> Hashable:
    """The IDs within an object are generated, so they may differ between the file and the cluster."""
    return None if element.tag in RESOURCES else (element.tag, element.get("name"))


class _Update:
    def __init__(self, data: bytes, changed: Collection[ObjectKey]) -> None:
        self._data = data
        self._changed = changed
        self._sections = {key.section for key in changed}
        if self._sections & {"acl_targets", "acl_groups"}:
            self._sections.add("acls")

    def text(self, old: Element, new: Element, section: str) -> bytes:
        """Returns the new text of an element. `section` is the tag of the section that it is in."""
        data = self._data
        if not old.children or old.tag != new.tag:
            is_same = old.tag == new.tag and _texts(old) == _texts(new) and not new.children
            return data[old.start : old.end] if is_same else self._new(new, old)
        head = data[old.start : old.head_end]
        if _texts(old) != _texts(new):
            bare = copy_without_children(new)
            bare.comments = ()
            head = render(bare).rstrip().removesuffix("/>").encode() + b">"
        tail = data[old.children[-1].end : old.end]
        return b"".join((head, *self._children(old, new, section), tail))

    def _children(self, old: Element, new: Element, section: str) -> list[bytes]:
        """Returns the text of each child, with the blanks and comments before it."""
        data, olds, news = self._data, old.children, new.children
        has_objects = old.tag == section and bool(object_key(section, "", "name").name)
        matches = matched(olds, news, (_by_id,) if has_objects else (_by_id, _by_name))
        pairs = arranged(matches, len(olds), len(news))
        is_unordered = has_objects or not section or old.tag in (*NVSET_TAGS, "operations")
        if not is_unordered and list(map(matches.get, sorted(matches))) != sorted(matches.values()):
            pairs = [(matches.get(index), index) for index in range(len(news))]
        starts = [old.head_end, *(child.end for child in olds)]
        pieces = []
        for old_index, new_index in pairs:
            child = olds[old_index] if old_index is not None else news[new_index or 0]
            # A member may have moved to another group without changing itself.
            may_stay = not section or (has_objects and section != "resources")
            is_paired = old_index is not None and new_index is not None
            is_kept = (may_stay or is_paired) and self._is_unchanged(child, old, section)
            if old_index is None:
                if not is_kept:
                    margin = line_end_of(data) + indent_at(data, olds[0].start)
                    pieces.append(margin + self._new(child, olds[0]))
            elif is_kept:
                pieces.append(data[starts[old_index] : child.end])
            elif new_index is not None:
                text = self.text(child, news[new_index], section or child.tag)
                pieces.append(data[starts[old_index] : child.start] + text)
        return pieces

    def _is_unchanged(self, element: Element, parent: Element, section: str) -> bool:
        """Returns whether an element is a section or an object that already means what it should."""
        if not section:
            return element.tag not in self._sections
        if section == "resources":
            members = (part for part in element.walk() if part.tag in RESOURCES)
            keys = [ObjectKey(section, part.id) for part in members]
            return element.tag in RESOURCES and not any(key in self._changed for key in keys)
        key = object_key(section, element.tag, element.get("uname") or element.id)
        return parent.tag == section and key not in self._changed

    def _new(self, element: Element, beside: Element) -> bytes:
        """Returns the text of an element, indented like `beside`."""
        margin = line_end_of(self._data) + indent_at(self._data, beside.start)
        return margin.join(render(element).encode().splitlines())
