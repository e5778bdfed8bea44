"""A change of the CIB as commands that people can read and type. Repairs use a patch instead."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.facts.node.shell import Shell
from hadoctor.repair.planners.cib_elements import changes_of, difference
from hadoctor.repair.step import Argv, Run
from hadoctor.util.secret import masked

LONGEST = 240
"""Characters of a command. A larger change is easier to make in an editor."""


def instructions(patch: Run, before: bytes, after: bytes, shell: Shell) -> Iterator[str]:
    """The lines of a procedure. They follow a condition, and so have no `$`."""
    there = commands(patch.do, before, shell)
    # The shells reject an old value that is invalid, and choose their own ids.
    back = commands(patch.undo, after, Shell.NONE)
    if not there:
        yield f"  {shell.edit}"
        yield "Remove what is marked with -, and add what is marked with +:"
        yield from (f"  {line}" for line in difference(patch))
        return
    yield from (f"  {command}" for command in there)
    if back:
        yield "To undo it:"
        yield from (f"  {command}" for command in back)


def commands(patch: Argv, cib: bytes, shell: Shell) -> list[str]:
    """One command for each change. Empty if that is not safe: the cluster would react to half of
    the change, or a password would be printed as stars."""
    root, changes = ET.fromstring(cib), changes_of(patch)
    text = patch[-1].encode()
    if len({one.get("operation") for one in changes}) > 1 or masked(text) != text:
        return []
    found = [_command(change, root, shell) for change in changes]
    return found if all(0 < len(command) <= LONGEST for command in found) else []


def _command(change: ET.Element, root: ET.Element, shell: Shell) -> str:
    path = "." + change.get("path", "").removeprefix("/cib")
    element = root.find(path)
    if element is None:
        return ""
    if change.get("operation") == "create":
        return _created(change, element, root, path, shell)
    if change.get("operation") == "delete":
        return _deleted(element, root, path, shell)
    values = {one.get("name", ""): one.get("value") for one in change.iter("change-attr")}
    if element.tag == "nvpair" and list(values) == ["value"]:
        named = _pair(root, f"{path}/..", element.get("name", ""), values["value"], shell)
        if named:
            return named
    new = {name: value for name, value in values.items() if value is not None}
    if len(new) == len(values):
        return _cibadmin("--modify", ET.Element(element.tag, {"id": element.get("id", ""), **new}))
    # Only a replacement can remove an attribute.
    whole = change.findall("change-result/*")[0]
    return "" if len(element) else _cibadmin("--replace", whole)


def _created(
    change: ET.Element, parent: ET.Element, root: ET.Element, path: str, shell: Shell
) -> str:
    (new,) = change
    if new.tag == "nvpair" and (
        named := _pair(root, path, new.get("name", ""), new.get("value", ""), shell)
    ):
        return named
    # cibadmin appends, but the order of members and sets has a meaning.
    ordered = new.tag in ("primitive", "resource_ref", "resource_set")
    if ordered and int(change.get("position", "0")) < len(parent):
        return ""
    if parent.tag == "constraints":
        return _cibadmin("--create --scope constraints", new)
    # --create ignores --xpath, but --modify adds children to the element that it finds by its id.
    while True:
        (outer,) = root.findall(path)
        wrapped = ET.Element(outer.tag, {key: text for key, text in outer.items() if key == "id"})
        wrapped.append(new)
        if wrapped.attrib or outer.tag == "configuration":
            return _cibadmin("--modify", wrapped)
        new, path = wrapped, f"{path}/.."


def _deleted(element: ET.Element, root: ET.Element, path: str, shell: Shell) -> str:
    if element in root.findall("configuration/constraints/*"):
        return shell.delete_constraint(element.get("id", ""))
    if element.tag == "nvpair" and (
        named := _pair(root, f"{path}/..", element.get("name", ""), None, shell)
    ):
        return named
    return sh("cibadmin --delete --xpath {}", _xpath(path))


def _pair(root: ET.Element, path: str, name: str, value: str | None, shell: Shell) -> str:
    """Sets or deletes (None) a value by name, in the set at `path`. Empty if the tools could choose
    another set."""
    (pairs,), (owner,) = root.findall(path), root.findall(f"{path}/..")
    same = [one for one in pairs if one.get("name") == name]
    plain = all(one.tag == "nvpair" for one in pairs) and len(same) <= 1
    if not plain or len(owner.findall(pairs.tag)) > 1 or value == "":
        return ""
    if pairs.get("id") == "cib-bootstrap-options":
        return shell.delete_property(name) if value is None else shell.set_property(name, value)
    if owner.tag == "node" and name == "standby":
        node = owner.get("uname", "")
        return {None: shell.online(node), "on": shell.standby(node)}.get(value, "")
    if pairs.tag != "meta_attributes" or not _only_here(root, owner, name, same):
        return ""
    # pcs has other commands for fence devices, which differ between its releases.
    shell = Shell.NONE if owner.get("class") == "stonith" else shell
    resource = owner.get("id", "")
    if value is None:
        return shell.delete_meta(resource, name)
    return shell.set_meta(resource, name, value)


def _only_here(root: ET.Element, owner: ET.Element, name: str, own: list[ET.Element]) -> bool:
    """crm_resource changes the attribute of a parent or a member instead, if that has one."""
    for top in root.iterfind("configuration/resources/*"):
        if owner.tag in ("primitive", "group") and owner in top.iter():
            return [one for one in top.iter("nvpair") if one.get("name") == name] == own
    return False


def _xpath(path: str) -> str:
    """From the last element that has an id."""
    last = path.rpartition("[@id=")[0].rfind("/")
    return "/" + path[max(last, 1) :].replace("'", '"')


def _cibadmin(action: str, element: ET.Element) -> str:
    return sh("cibadmin {} --xml-text {}", action.split(), ET.tostring(element, encoding="unicode"))
