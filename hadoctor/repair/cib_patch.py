"""Turns the difference between two CIBs into the steps of a repair.

A patch is a single update of the CIB, so the cluster reacts only once. Pacemaker 1.1.12 and later
support patches, and reject one whose result violates the schema."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.command import sh
from hadoctor.facts.node.shell import Shell
from hadoctor.repair.step import Argv, Disruption, Repair, Run
from hadoctor.scheduler.preview import preview
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.status import STANDBY
from hadoctor.scheduler.transition import ClusterAction
from hadoctor.util.secrets import mask_named_secrets

PATCH_TIMEOUT = 15.0
SETTLE_TIMEOUT = 300
"""Seconds for the cluster to finish its reaction to a change."""
CONFIGURATION = "configuration"
STATUS = "status"


_PATCH = ("cibadmin", "--patch", "--xml-text")


class _NoPatchError(Exception):
    """Two CIBs differ in a way that no patch can express."""


def patch_steps(before: bytes, after: bytes, section: str = CONFIGURATION) -> tuple[Run, ...]:
    """Returns a step that patches a section and one that waits, or nothing if no patch can express it."""
    try:
        old, new, path = _section(before, section), _section(after, section), f"/cib/{section}"
        do, undo = list(_changes(old, new, path)), _changes(new, old, path)
        patch = Run(
            _patch_argv(do), _patch_argv(undo), _done_query(old, new, path), limit=PATCH_TIMEOUT
        )
    except (_NoPatchError, ET.ParseError):
        return ()
    return (patch, wait_step()) if do else ()


def wait_step() -> Run:
    """Returns a step that waits until the cluster is idle, after a change and before its undo."""
    wait = ("crm_resource", "--wait", f"--timeout={SETTLE_TIMEOUT}s")
    return Run(wait, wait, limit=SETTLE_TIMEOUT + 10.0)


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


def _changes(old: ET.Element, new: ET.Element, path: str) -> Iterator[ET.Element]:
    if old.attrib != new.attrib:
        yield _modify_change(old, new, path)
    if (old.text or "").strip() != (new.text or "").strip():
        raise _NoPatchError
    before, after = _children(old), _children(new)
    common = [key for key in before if key in after]
    if common != [key for key in after if key in before]:
        raise _NoPatchError
    for key, (_, child) in before.items():
        if key not in after:
            yield ET.Element("change", operation="delete", path=path + _xpath_step(child))
    for key in common:
        yield from _changes(before[key][1], after[key][1], path + _xpath_step(after[key][1]))
    for key, (position, child) in after.items():
        if key not in before:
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


MAX_COMMAND_LENGTH = 240
"""The maximum length of a printed command. A larger change is easier to make in an editor."""


def patch_instructions(patch: Run, before: bytes, after: bytes, shell: Shell) -> Iterator[str]:
    """Yields a patch as instructions. They have no `$ ` prompt, which marks commands as safe to paste."""
    forward = shell_commands(patch.do, before, shell)
    # The undo uses Pacemaker's own tools: crmsh and pcs reject an invalid old value, and choose other ids.
    backward = shell_commands(patch.undo, after, Shell.NONE)
    if not forward:
        yield f"  {shell.edit}"
        yield "Remove what is marked with -, and add what is marked with +:"
        yield from (f"  {line}" for line in patch_diff(patch))
        return
    yield from (f"  {command}" for command in forward)
    if backward:
        yield "To undo it:"
        yield from (f"  {command}" for command in backward)


def shell_commands(patch: Argv, cib: bytes, shell: Shell) -> list[str]:
    """Returns one shell command for each change, or nothing if that is unsafe: the cluster would react to
    half of the change, or a password would be printed as stars."""
    root, changes = ET.fromstring(cib), changes_of(patch)
    text = patch[-1].encode()
    if len({change.get("operation") for change in changes}) > 1 or mask_named_secrets(text) != text:
        return []
    lines = [_shell_command(change, root, shell) for change in changes]
    return lines if all(0 < len(command) <= MAX_COMMAND_LENGTH for command in lines) else []


def _shell_command(change: ET.Element, root: ET.Element, shell: Shell) -> str:
    path = "." + change.get("path", "").removeprefix("/cib")
    element = root.find(path)
    if element is None:
        return ""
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
    return "" if len(element) else _cibadmin("--replace", replacement)


def _create_command(
    change: ET.Element, parent: ET.Element, root: ET.Element, path: str, shell: Shell
) -> str:
    (new,) = change
    if new.tag == "nvpair" and (
        command := _set_nvpair(root, path, new.get("name", ""), new.get("value", ""), shell)
    ):
        return command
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


def _delete_command(element: ET.Element, root: ET.Element, path: str, shell: Shell) -> str:
    if element in root.findall("configuration/constraints/*"):
        return shell.delete_constraint(element.get("id", ""))
    if element.tag == "nvpair" and (
        command := _set_nvpair(root, f"{path}/..", element.get("name", ""), None, shell)
    ):
        return command
    return sh("cibadmin --delete --xpath {}", _short_xpath(path))


def _set_nvpair(root: ET.Element, path: str, name: str, value: str | None, shell: Shell) -> str:
    """Returns the command to set a value in the set at `path` (None deletes); empty if it is ambiguous."""
    (pairs,), (owner,) = root.findall(path), root.findall(f"{path}/..")
    same = [pair for pair in pairs if pair.get("name") == name]
    simple = all(pair.tag == "nvpair" for pair in pairs) and len(same) <= 1
    if not simple or len(owner.findall(pairs.tag)) > 1 or value == "":
        return ""
    if pairs.get("id") == "cib-bootstrap-options":
        return shell.delete_property(name) if value is None else shell.set_property(name, value)
    if owner.tag == "node" and name == "standby":
        node = owner.get("uname", "")
        return {None: shell.online(node), "on": shell.standby(node)}.get(value, "")
    if pairs.tag != "meta_attributes" or not _is_unshared(root, owner, name, same):
        return ""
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


def _cibadmin(action: str, element: ET.Element) -> str:
    return sh("cibadmin {} --xml-text {}", action.split(), ET.tostring(element, encoding="unicode"))


SCHEDULER_TIMEOUT = 20.0
_TASKS_WITHOUT_STOP = ("start", "promote", "monitor", "probe", "notify", "cancel", "reload")


class CibPrediction(NamedTuple):
    lines: tuple[str, ...]
    """One line for each action; empty if nothing happens."""
    disruption: Disruption
    touched: frozenset[str] = frozenset()  # the resources that have an action


def predict_cib(before: bytes, after: bytes, world: World | None = None) -> CibPrediction | str:
    """Returns the actions after a change, or why they are unknown. The scheduler runs on `world`'s node."""
    try:
        with Scheduler(SCHEDULER_TIMEOUT, world.route if world else None) as scheduler:
            _, transition = preview(scheduler, before, after, max_transitions=1)
    except SchedulerError as error:
        return str(error)
    return CibPrediction(
        tuple(dict.fromkeys(map(str, transition.actions))),
        max(map(_disruption, transition.actions), default=Disruption.NONE),
        frozenset(action.resource for action in transition.actions),
    )


def _disruption(action: ClusterAction) -> Disruption:
    if not action.resource:  # an action on a node, such as fencing
        return Disruption.FENCE_RISK
    return (
        Disruption.RESTART
        if action.task.lower().split()[0] in _TASKS_WITHOUT_STOP
        else Disruption.FAILOVER
    )


STANDBY_TIMEOUT = 20.0


def _standby_attribute(node: str, *options: str) -> Argv:
    return ("crm_attribute", "--node", node, "--name", STANDBY, "--lifetime", "reboot", *options)


def standby_command(node: str) -> Argv:
    return _standby_attribute(node, "--update", "on")


def online_command(node: str) -> Argv:
    """Returns the command that ends a standby; it does nothing if the node is not on standby."""
    return _standby_attribute(node, "--delete")


def standby_repair(node: str) -> Repair:
    step = Run(
        standby_command(node),
        online_command(node),
        _standby_attribute(node, "--query"),
        limit=STANDBY_TIMEOUT,
        undo_is_harmless=True,
    )
    return Repair(
        f"put '{node}' on standby for a drill",
        (),
        (step,),
        disruption=Disruption.FAILOVER,
        may_disconnect=True,  # starts the rollback timer, which ends the standby if hadoctor is gone
    )
