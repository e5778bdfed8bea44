"""The pcs commands that create and change primitives and fence devices."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from hadoctor.model.pacemaker import agents
from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import (
    NotUnderstoodError,
    implied,
    in_order,
    name_of,
    needed,
    option,
    pairs,
    sections,
    spanning,
)
from hadoctor.model.pcs.cib import RESOURCES, Attributes, Cib, OldForm, stored_role
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.resources import CHECK_LEVEL, CLONES, META, PARAMETERS, Operation
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Word

# New primitives and fence devices.

_OLD_OPTIONS = ("--clone", "--master")
_WRAPPERS = ("clone", "promotable", "master", "bundle", "group", *_OLD_OPTIONS)


@command("resource create")
def create_resource(cib: Cib, given: Invocation) -> None:
    _create(cib, given, resources.agent_named(needed(given, 1, "the agent")))


@command("stonith create")
def create_device(cib: Cib, given: Invocation) -> None:
    _create(cib, given, {"class": "stonith", "type": needed(given, 1, "the fence agent")})


def _create(cib: Cib, given: Invocation, agent: Attributes) -> None:
    name, type_, *rest = given.words
    if "=" in type_.text:
        raise NotUnderstoodError("the id or the agent is missing", given.at)
    rest += [given.options[old].name for old in _OLD_OPTIONS if old in given.options]
    rest.sort(key=lambda word: word.at.start)
    (_, own), *wrappers = sections([*_with_one_clone(cib, rest)], *_WRAPPERS)
    wanted = resources.settings(own)
    keyword, words = wrappers[0] if wrappers else (None, [])
    group, before, after = (option(given, name) for name in ("--group", "--before", "--after"))
    if len(wrappers) + (group is not None) > 1:
        raise NotUnderstoodError("expected only one of clone, bundle and group", given.at)
    parent = clone = None
    if keyword is None:
        pass
    elif keyword.text == "group":
        group, before, after = _group_arguments(keyword, words)
    else:
        inside, more = resources.id_and_settings(words)
        wanted.operations.extend(more.operations)
        # Without --future, `meta` belongs to the primitive wherever it is.
        (more.parameters if "--future" in given.options else wanted.meta).extend(more.meta)
        if keyword.text == "--master":
            # Older releases of pcs 0.9 give all of them to the clone, and such commands rely on it.
            more.parameters.extend(wanted.meta)
            wanted.meta.clear()
        if keyword.text != "bundle":
            clone = (keyword, inside, more.parameters, spanning(keyword, words))
        elif inside is None:
            raise NotUnderstoodError("the bundle is missing", keyword.at)
        else:
            parent = cib.named(inside, "bundle")
    if group is not None:
        parent = resources.group_named(cib, group, group.at)
    made = resources.new_primitive(cib, given, name, agent, wanted, type_.at, parent)
    if parent is not None and group is not None and (before or after):
        resources.arrange(cib, parent, [made], before, after)
    _note_old_forms(cib, given, made, keyword, group)
    if clone is not None:
        made = resources.new_clone(cib, made, *clone)
    if "--disabled" in given.options:
        resources.set_meta(cib, made, "target-role", "Stopped", given.options["--disabled"].at)


def _with_one_clone(cib: Cib, words: Iterable[Word]) -> Iterator[Word]:
    """pcs 0.9 reads each `--cloneopt` as `clone`, and joins the options of all of them."""
    cloned = False
    for word in words:
        pair = word.pair()
        name = pair.name if pair else word
        if name.text != "--cloneopt":
            cloned |= word.text in ("clone", "--clone")
            yield word
            continue
        if not cloned:
            yield name.with_text("clone")
        if pair and pair.value.text:
            yield pair.value
        new = "" if cloned or pair else "clone"
        old = OldForm(name.at, "the option --cloneopt", "0.10", "clone NAME=VALUE...", new)
        cib.notices.old_forms.append(old)
        cloned = True


def _note_old_forms(
    cib: Cib, given: Invocation, made: Element, keyword: Word | None, group: Word | None
) -> None:
    note = cib.notices.old_forms.append
    if keyword is not None and keyword.text == "--clone":
        note(OldForm(keyword.at, "the option --clone", "0.10", "clone", "clone"))
    elif keyword is not None and keyword.text in ("master", "--master"):
        # With its old id, the constraints on the clone still fit.
        new = f"promotable {made.id}-master"
        note(OldForm(keyword.at, f"'{keyword.text}' in 'pcs resource create'", "0.10", new, new))
    if group is not None and name_of(given)[0].text == "stonith":
        note(OldForm(group.at, "a fence device in a group", "0.12", "the device on its own"))


def _group_arguments(keyword: Word, words: Sequence[Word]) -> tuple[Word, Word | None, Word | None]:
    """`group ID [before ID | after ID]`"""
    if len(words) == 1:
        return words[0], None, None
    if len(words) != 3 or words[1].text not in ("before", "after"):
        raise NotUnderstoodError("expected group ID [before|after ID]", spanning(keyword, words))
    return (words[0], words[2], None) if words[1].text == "before" else (words[0], None, words[2])


# Changes to resources and fence devices that exist.


@command("resource update", "stonith update")
def update(cib: Cib, given: Invocation) -> None:
    name = needed(given, 0, "the resource")
    new = resources.settings(given.words[1:])
    found = resources.target(cib, given, name, "primitive", *CLONES)
    if found is None:
        return
    if found.tag in CLONES:
        cib.set_list(found, META, in_order([*new.parameters, *new.meta]))
        return
    cib.set_list(found, PARAMETERS, new.parameters)
    cib.set_list(found, META, new.meta)
    for operation in new.operations:
        if operation.settings:
            role = (
                stored_role(cib, operation.settings["role"].value).text
                if operation.get("role")
                else None
            )
            old = (op for op in resources.of(found, operation.name.text) if op.get("role") == role)
            _add_operation(cib, found, operation, next(old, None))


def _add_operation(cib: Cib, primitive: Element, new: Operation, replaced: Element | None) -> None:
    index = None
    if replaced is not None:
        index = cib.parent(replaced).children.index(replaced)
        cib.remove(replaced)
    op = resources.add(cib, primitive, new, index)
    if level := new.settings.get(CHECK_LEVEL):
        around = cib.add(op, PARAMETERS, level.at, {"id": cib.new_id(f"params-{op.id}")})
        id_ = cib.new_id(f"{op.id}-{CHECK_LEVEL}-{level.value.text}")
        cib.add(around, "nvpair", level.at, {"id": id_, "name": level.name, "value": level.value})


@command("resource op add", "stonith op add")
def add_operation(cib: Cib, given: Invocation) -> None:
    action = needed(given, 1, "the operation")
    new = _one_operation(given)
    found = resources.target(cib, given, given.words[0], "primitive")
    if found is None:
        return
    interval = resources.seconds(new.interval)
    same = (
        op
        for op in resources.of(found, action.text)
        if not op.attributes["name"].written
        and resources.seconds(op.get("interval") or "") == interval
    )
    added = next(same, None)
    # The interval of the agent's monitor differs between releases.
    if added is not None and not interval and _is_known(found):
        message = f"pcs already gave '{found.id}' the agent's {action.text} operation"
        cib.refuse(f"{message}; change it with 'pcs resource update'", action.at)
    _add_operation(cib, found, new, added)


def _is_known(primitive: Element) -> bool:
    cls, provider, type_ = (primitive.get(name) or "" for name in ("class", "provider", "type"))
    return cls == "systemd" or agents.packaged(cls, provider, type_) is not None


def _one_operation(given: Invocation) -> Operation:
    first, *more = resources.written(None, given.words[1:])
    if more:
        raise NotUnderstoodError("expected NAME=VALUE", more[0].name.at)
    return first


@command("resource op remove", "resource op delete", "stonith op remove", "stonith op delete")
def remove_operation(cib: Cib, given: Invocation) -> None:
    """`ID`, or `RESOURCE ACTION`, or that with all attributes of one operation."""
    name = needed(given, 0, "the operation")
    if len(given.words) == 1:
        if op := cib.find(name.text, "op"):
            cib.remove(op)
        else:
            cib.notices.elsewhere.append(name.at)
        return
    wanted = _one_operation(given)
    found = resources.target(cib, given, name, "primitive")
    for op in resources.of(found, wanted.name.text) if found else ():
        has = {key: one.text for key, one in op.attributes.items() if key not in ("id", "name")}
        if not wanted.settings or has == {key: wanted.get(key) for key in wanted.settings}:
            cib.remove(op)


@command("resource meta", "stonith meta")
def set_meta(cib: Cib, given: Invocation) -> None:
    new = pairs(given.words[1:])
    if found := resources.target(cib, given, needed(given, 0, "the resource")):
        cib.set_list(found, META, new)


@command("resource utilization")
def set_utilization(cib: Cib, given: Invocation) -> None:
    """Without values, the command only shows them."""
    new = in_order(pairs(given.words[1:]))
    if new and (found := resources.target(cib, given, given.words[0], "primitive")):
        cib.set_list(found, "utilization", new)


@command("stonith update-scsi-devices")
def update_scsi_devices(cib: Cib, given: Invocation) -> None:
    first = needed(given, 2, "the device")
    (_, stray), *changes = sections(given.words[1:], "set", "add", "remove", "delete")
    if stray:
        raise NotUnderstoodError("expected set, add or remove", stray[0].at)
    found = cib.named(given.words[0], "primitive")
    if found is None:
        return
    devices = set((resources.setting(found, PARAMETERS, "devices") or "").split(","))
    for keyword, words in changes:
        paths, kind = {word.text for word in words}, keyword and keyword.text
        devices = paths if kind == "set" else devices | paths if kind == "add" else devices - paths
    value = ",".join(sorted(devices - {""}))
    at = spanning(first, given.words)
    cib.set_list(found, PARAMETERS, [implied("devices", value, at)], first=True)


@command("resource delete", "resource remove", "stonith delete", "stonith remove")
def delete(cib: Cib, given: Invocation) -> None:
    needed(given, 0, "the resource")
    for name in given.words:
        if found := cib.find(name.text, *RESOURCES):
            resources.note_topic(cib, given, found, name.at)
            resources.delete(cib, found)
        else:
            # Scripts clean up before they create, so a similar name need not be a typo.
            cib.notices.elsewhere.append(name.at)


def _selected(cib: Cib, given: Invocation) -> Iterator[tuple[Element, Span]]:
    """The resources that a command names, directly or by a tag."""
    needed(given, 0, "the resource")
    for name in given.words:
        if tag := cib.find(name.text, "tag"):
            tagged = (cib.find(child.id, *RESOURCES) for child in tag.children)
            yield from ((one, name.at) for one in tagged if one)
        elif found := resources.target(cib, given, name):
            yield found, name.at


@command("resource disable", "resource safe-disable", "stonith disable")
def disable(cib: Cib, given: Invocation) -> None:
    if "--simulate" not in given.options:
        for found, at in _selected(cib, given):
            resources.set_meta(cib, found, "target-role", "Stopped", at)


@command("resource enable", "stonith enable")
def enable(cib: Cib, given: Invocation) -> None:
    """A clone or bundle and what it contains are enabled together."""
    for found, at in _selected(cib, given):
        wrapper = found if found.tag in (*CLONES, "bundle") else cib.parent(found)
        both = [wrapper, *resources.members(wrapper)] if wrapper.tag in (*CLONES, "bundle") else []
        for one in both or [found]:
            resources.set_meta(cib, one, "target-role", "", at)


@command("resource unmanage")
def unmanage(cib: Cib, given: Invocation) -> None:
    for found, at in _selected(cib, given):
        for one in resources.inside(found):
            if one.tag in ("primitive", "bundle"):
                resources.set_meta(cib, one, "is-managed", "false", at)
                _switch_monitors(cib, given, one, "false")


@command("resource manage")
def manage(cib: Cib, given: Invocation) -> None:
    for found, at in _selected(cib, given):
        for one in (*resources.around(cib, found), *resources.inside(found)):
            resources.set_meta(cib, one, "is-managed", "", at)
            _switch_monitors(cib, given, one, None)


def _switch_monitors(cib: Cib, given: Invocation, resource: Element, enabled: str | None) -> None:
    if "--monitor" in given.options:
        for op in resources.of(resource, "monitor"):
            cib.update(op, {"enabled": enabled})
