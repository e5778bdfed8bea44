"""Writes a patch of the CIB as commands that people can read and type."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Iterator

from hadoctor.command import Command, instruction, joined, sh
from hadoctor.facts.node.shell import Shell
from hadoctor.phrase import stop_question
from hadoctor.repair.work.cib_patch import changes_of, patch_diff
from hadoctor.repair.work.step import Argv, Run
from hadoctor.util.secrets import mask_named_secrets

MAX_COMMAND_LENGTH = 240
"""The maximum length of a printed command. A larger change is easier to make in an editor."""


def patch_instructions(patch: Run, before: bytes, after: bytes, shell: Shell) -> Iterator[str]:
    """Yields a patch as instructions. They have no `$` prompt, which marks commands as safe to paste."""
    forward = shell_commands(patch.do, before, shell)
    # The undo uses Pacemaker's own tools: crmsh and pcs reject an invalid old value, and choose other ids.
    backward = shell_commands(patch.undo, after, Shell.NONE)
    if not forward:
        yield instruction("", shell.edit)
        yield "Remove what is marked with -, and add what is marked with +:"
        yield from (f"  {line}" for line in patch_diff(patch))
        return
    yield from (instruction("", command) for command in forward)
    if backward:
        yield "To undo it:"
        yield from (instruction("", _after_check(command, after)) for command in backward)


def _after_check(command: Command, cib: bytes) -> Command:
    """Returns a command of an undo. A standby first needs a check, because the node may have services now."""
    for node in ET.fromstring(cib).iterfind("configuration/nodes/node"):
        if command == Shell.NONE.standby(name := node.get("uname", "")):
            return joined(" && ", (stop_question([name], ["--all"]), command))
    return command


def shell_commands(patch: Argv, cib: bytes, shell: Shell) -> list[Command]:
    """Returns one shell command for each change, or nothing if that is unsafe: the cluster would react to
    half of the change, or a password would be printed as stars."""
    root, changes = ET.fromstring(cib), changes_of(patch)
    text = patch[-1].encode()
    if len({change.get("operation") for change in changes}) > 1 or mask_named_secrets(text) != text:
        return []
    written = (_shell_command(change, root, shell) for change in changes)
    commands = [command for command in written if command and len(command) <= MAX_COMMAND_LENGTH]
    return commands if len(commands) == len(changes) else []


def _shell_command(change: ET.Element, root: ET.Element, shell: Shell) -> Command | None:
    path = "." + change.get("path", "").removeprefix("/cib")
    element = root.find(path)
    if element is None:
        return None
    if change.get("operation") == "create":
        return _create_command(change, element, root, path, shell)
    if change.get("operation") == "delete":
        return _delete_command(element, root, path, shell)
    values = {attr.get("name", ""): attr.get("value") for attr in change.iter("change-attr")}
    if element.tag == "nvpair" and list(values) == ["value"]:
        command = _set_nvpair(root, f"{path}/..", element.get("name", ""), values["value"], shell)
        if command:
            return command
    new = {name: value for name, value in values.items() if value is not None}
    if len(new) == len(values):
        return _cibadmin("--modify", ET.Element(element.tag, {"id": element.get("id", ""), **new}))
    # Only a replacement can remove an attribute.
    replacement = change.findall("change-result/*")[0]
    return None if len(element) else _cibadmin("--replace", replacement)


def _create_command(
    change: ET.Element, parent: ET.Element, root: ET.Element, path: str, shell: Shell
) -> Command | None:
    (new,) = change
    if new.tag == "nvpair" and (
        command := _set_nvpair(root, path, new.get("name", ""), new.get("value", ""), shell)
    ):
        return command
    # cibadmin appends, but the order of members and sets has a meaning.
    ordered = new.tag in ("primitive", "resource_ref", "resource_set")
    if ordered and int(change.get("position", "0")) < len(parent):
        return None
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


def _delete_command(
    element: ET.Element, root: ET.Element, path: str, shell: Shell
) -> Command | None:
    if element in root.findall("configuration/constraints/*"):
        return shell.delete_constraint(element.get("id", ""))
    if element.tag == "nvpair" and (
        command := _set_nvpair(root, f"{path}/..", element.get("name", ""), None, shell)
    ):
        return command
    return sh("cibadmin --delete --xpath {}", _short_xpath(path))


def _set_nvpair(
    root: ET.Element, path: str, name: str, value: str | None, shell: Shell
) -> Command | None:
    """Returns the command to set a value in the set at `path` (None deletes); None if it is ambiguous."""
    (pairs,), (owner,) = root.findall(path), root.findall(f"{path}/..")
    same = [pair for pair in pairs if pair.get("name") == name]
    simple = all(pair.tag == "nvpair" for pair in pairs) and len(same) <= 1
    if not simple or len(owner.findall(pairs.tag)) > 1 or value == "":
        return None
    if pairs.get("id") == "cib-bootstrap-options":
        return shell.delete_property(name) if value is None else shell.set_property(name, value)
    if owner.tag == "node" and name == "standby":
        node = owner.get("uname", "")
        return {None: shell.online(node), "on": shell.standby(node)}.get(value)
    if (
        pairs.tag == "instance_attributes"
        and owner.tag == "primitive"
        and owner.get("class") == "stonith"
    ):
        device = owner.get("id", "")
        if value is None:
            return shell.delete_fence_parameter(device, name)
        return shell.set_fence_parameter(device, name, value)
    if pairs.tag != "meta_attributes" or not _is_unshared(root, owner, name, same):
        return None
    # pcs has other commands for fence devices, which differ between its releases.
    shell = Shell.NONE if owner.get("class") == "stonith" else shell
    resource = owner.get("id", "")
    if value is None:
        return shell.delete_meta(resource, name)
    return shell.set_meta(resource, name, value)


def _is_unshared(root: ET.Element, owner: ET.Element, name: str, pairs: list[ET.Element]) -> bool:
    """Returns whether no parent or member has the attribute: crm_resource would change that one instead."""
    for top in root.iterfind("configuration/resources/*"):
        if owner.tag in ("primitive", "group") and owner in top.iter():
            return [pair for pair in top.iter("nvpair") if pair.get("name") == name] == pairs
    return False


def _short_xpath(path: str) -> str:
    """Shortens a path so that it starts at the last element that has an id."""
    last = path.rpartition("[@id=")[0].rfind("/")
    return "/" + path[max(last, 1) :].replace("'", '"')


def _cibadmin(action: str, element: ET.Element) -> Command:
    return sh("cibadmin {} --xml-text {}", action.split(), ET.tostring(element, encoding="unicode"))
