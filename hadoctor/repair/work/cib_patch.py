"""Turns the difference between two CIBs into the steps of a repair.

A patch is a single update of the CIB, so the cluster reacts only once. Pacemaker 1.1.12 and later
support patches, and reject one whose result violates the schema."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Iterator
from difflib import SequenceMatcher

from hadoctor.repair.work.step import (
    EDITS_CIB,
    NO_EVENT,
    Argv,
    Run,
)

PATCH_TIMEOUT = 15.0
SETTLE_TIMEOUT = 300
"""Seconds for the cluster to finish its reaction to a change."""
CONFIGURATION = "configuration"
STATUS = "status"


_PATCH = ("cibadmin", "--patch", "--xml-text")

_Key = tuple[str, str]
"""The tag and the ID of an element."""


class _NoPatchError(Exception):
    """Two CIBs differ in a way that no patch can express."""


def patch_steps(before: bytes, after: bytes, section: str = CONFIGURATION) -> tuple[Run, ...]:
    """Returns a step that patches a section and one that waits, or nothing if no patch can express it."""
    try:
        old, new, path = _section(before, section), _section(after, section), f"/cib/{section}"
        do, undo = list(_changes(old, new, path)), _changes(new, old, path)
        patch = Run(
            _patch_argv(do),
            EDITS_CIB,
            _patch_argv(undo),
            _done_query(old, new, path),
            limit=PATCH_TIMEOUT,
        )
    except (_NoPatchError, ET.ParseError):
        return ()
    return (patch, wait_step()) if do else ()


def configuration_patch(before: bytes, after: bytes) -> str | None:
    """Returns the XML that turns the configuration of one CIB into that of another; None if no patch can
    express it. An element that changes its place is deleted and created again."""
    try:
        old, new = _section(before, CONFIGURATION), _section(after, CONFIGURATION)
        _copy_comments(old, new)
        return _patch_argv(_changes(old, new, f"/cib/{CONFIGURATION}", may_reorder=True))[-1]
    except (_NoPatchError, ET.ParseError):
        return None


def _copy_comments(old: ET.Element, new: ET.Element) -> None:
    """Gives `new` the comments that stay in the CIB, because the position of a new element counts them."""
    new[:] = [child for child in new if isinstance(child.tag, str)]
    before, after = _children(old), _children(new)
    staying = _in_same_order(list(before), list(after))
    position = 0
    for child in old:
        if not isinstance(child.tag, str):
            new.insert(position, child)
            position += 1
        elif (key := (child.tag, child.get("id", ""))) in staying:
            position = list(new).index(after[key][1], position) + 1
            _copy_comments(child, after[key][1])


def _in_same_order(before: list[_Key], after: list[_Key]) -> dict[_Key, None]:
    """Returns as many of the common keys as can keep their order."""
    common = dict.fromkeys(filter(set(after).__contains__, before))
    if list(common) == [key for key in after if key in common]:
        return common
    blocks = SequenceMatcher(None, before, after, autojunk=False).get_matching_blocks()
    return dict.fromkeys(key for start, _, size in blocks for key in before[start : start + size])


def wait_step() -> Run:
    """Returns a step that waits for the cluster's actions, after a change and before its undo.

    Pacemaker 2.1.5 waits for a stop, but not for a start that is the last action. So this step is no
    evidence that the cluster is idle; only the state of the controller is."""
    wait = ("crm_resource", "--wait", f"--timeout={SETTLE_TIMEOUT}s")
    return Run(wait, NO_EVENT, wait, limit=SETTLE_TIMEOUT + 10.0)


def changes_of(patch: Argv) -> list[ET.Element]:
    return list(ET.fromstring(patch[-1]))


def patch_diff(run: Run) -> list[str]:
    """Returns the old (-) and new (+) elements of a patch as lines; nothing for other commands."""
    if run.do[: len(_PATCH)] != _PATCH:
        return []
    return [
        f"{sign}{ET.tostring(element, encoding='unicode')}"
        for sign, patch in (("-", run.undo), ("+", run.do))
        for element in _written_elements(patch)
    ]


def _written_elements(patch: Argv) -> Iterator[ET.Element]:
    for change in changes_of(patch):
        result = change if change.get("operation") == "create" else change.find("change-result")
        if result is not None:
            yield from result


def _section(cib: bytes, name: str) -> ET.Element:
    # The position of an element counts comments, too.
    parser = ET.XMLParser(target=ET.TreeBuilder(insert_comments=True))
    section = ET.fromstring(cib, parser).find(name)
    if section is None:
        raise _NoPatchError
    return section


def _changes(
    old: ET.Element, new: ET.Element, path: str, *, may_reorder: bool = False
) -> Iterator[ET.Element]:
    if old.attrib != new.attrib:
        yield _modify_change(old, new, path)
    if (old.text or "").strip() != (new.text or "").strip():
        raise _NoPatchError
    before, after = _children(old), _children(new)
    common = _in_same_order(list(before), list(after))
    if not may_reorder and len(common) < len(before.keys() & after.keys()):
        raise _NoPatchError
    for key, (_, child) in before.items():
        if key not in common:
            yield ET.Element("change", operation="delete", path=path + _xpath_step(child))
    for key in common:
        inner_path = path + _xpath_step(after[key][1])
        yield from _changes(before[key][1], after[key][1], inner_path, may_reorder=may_reorder)
    for key, (position, child) in after.items():
        if key not in common:
            change = ET.Element("change", operation="create", path=path, position=str(position))
            change.append(_copy_without_text(child))
            yield change


def _children(parent: ET.Element) -> dict[tuple[str, str], tuple[int, ET.Element]]:
    children: dict[tuple[str, str], tuple[int, ET.Element]] = {}
    for position, child in enumerate(parent):
        if isinstance(child.tag, str):
            key = child.tag, child.get("id", "")
            if key in children:
                raise _NoPatchError
            children[key] = position, child
    return children


def _xpath_step(element: ET.Element) -> str:
    identity = element.get("id")
    return f"/{element.tag}" + (f"[@id={_quote(identity)}]" if identity else "")


def _quote(text: str) -> str:
    """Quotes a text as an XPath string, which has no escapes."""
    if "'" not in text:
        return f"'{text}'"
    if '"' in text:
        raise _NoPatchError
    return f'"{text}"'


def _modify_change(old: ET.Element, new: ET.Element, path: str) -> ET.Element:
    change = ET.Element("change", operation="modify", path=path)
    change_list = ET.SubElement(change, "change-list")
    for name in dict.fromkeys((*old.attrib, *new.attrib)):
        value = new.get(name)
        if value is None:
            ET.SubElement(change_list, "change-attr", name=name, operation="unset")
        elif value != old.get(name):
            ET.SubElement(change_list, "change-attr", name=name, operation="set", value=value)
    ET.SubElement(ET.SubElement(change, "change-result"), new.tag, new.attrib)
    return change


def _copy_without_text(element: ET.Element) -> ET.Element:
    copy = ET.fromstring(ET.tostring(element))
    for descendant in copy.iter():
        descendant.text = descendant.tail = None
    return copy


def _patch_argv(changes: Iterator[ET.Element] | list[ET.Element]) -> Argv:
    patch = ET.Element("diff", format="2")
    patch.extend(changes)
    return (*_PATCH, ET.tostring(patch, encoding="unicode"))


def _done_query(old: ET.Element, new: ET.Element, path: str) -> Argv:
    """Returns a command that succeeds only if the CIB has all new elements and none of the old ones."""
    conditions = list(_conditions(old, new))
    query = f"{path}[{' and '.join(conditions)}]"
    return ("cibadmin", "--query", "--xpath", query)


def _conditions(old: ET.Element, new: ET.Element) -> Iterator[str]:
    """Yields XPath conditions for the change. Added and removed elements are only tested for existence."""
    before, after = _by_id(old), _by_id(new)
    for key, item in before.items():
        if key not in after:
            yield f"not(.//{item.tag}[@id={_quote(key[1])}])"
        elif item.attrib != after[key].attrib:
            pairs = " and ".join(
                f"@{attr}={_quote(text)}" for attr, text in after[key].attrib.items()
            )
            missing = "".join(
                f" and not(@{attr})" for attr in item.attrib if attr not in after[key].attrib
            )
            yield f".//{item.tag}[{pairs}{missing}]"
    for key, item in after.items():
        if key not in before:
            yield f".//{item.tag}[@id={_quote(key[1])}]"


def _by_id(root: ET.Element) -> dict[tuple[str, str], ET.Element]:
    return {
        (str(element.tag), element.get("id", "")): element
        for element in root.iter()
        if isinstance(element.tag, str) and element.get("id")
    }
