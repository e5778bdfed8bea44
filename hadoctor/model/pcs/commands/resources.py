"""The pcs commands that create and change primitives and fence devices.

Each handler applies one command to a model of the CIB."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from hadoctor.model.pacemaker import agents
from hadoctor.model.pcs import next_forms, resources
from hadoctor.model.pcs.arguments import (
    InvalidCommandError,
    NotUnderstoodError,
    implied_setting,
    option_value,
    parse_pairs,
    sorted_by_name,
    span_of_words,
    split_at_keywords,
)
from hadoctor.model.pcs.cib import RESOURCES, Attributes, Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.operations import (
    CHECK_LEVEL,
    OperationSpec,
    add_op_element,
    interval_seconds,
    operations_named,
    parse_operations,
)
from hadoctor.model.pcs.resources import CLONES, META, PARAMETERS
from hadoctor.model.pcs.roles import stored_role
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Word

_OLD_OPTIONS = ("--clone", "--master")
_WRAPPER_KEYWORDS = ("clone", "promotable", "master", "bundle", "group", *_OLD_OPTIONS)


@command("resource create")
def create_resource(cib: Cib, invocation: Invocation) -> None:
    _create_primitive(cib, invocation, resources.parse_agent(invocation.words[1]))
    resources.refuse_ambiguous_agent(cib, invocation.words[1])


@command("stonith create")
def create_device(cib: Cib, invocation: Invocation) -> None:
    if ":" in invocation.words[1].text:
        why = "the name of a fence agent cannot contain ':'"
        raise InvalidCommandError(
            why, invocation.words[1].at, expected="only its type, such as fence_ipmilan"
        ).in_any_command()
    _create_primitive(
        cib,
        invocation,
        {"class": "stonith", "type": invocation.words[1]},
    )


def _create_primitive(cib: Cib, invocation: Invocation, agent: Attributes) -> None:
    name, type_, *arguments = invocation.words
    # `--clone` and `--master` were parsed as options, but act as keywords. Put them back among the words.
    arguments += [invocation.options[old].name for old in _OLD_OPTIONS if old in invocation.options]
    arguments.sort(key=lambda word: word.at.start)
    (_, primitive_words), *wrappers = split_at_keywords(
        [*_expand_cloneopt(cib, arguments)], *_WRAPPER_KEYWORDS
    )
    settings = resources.parse_settings(primitive_words)
    keyword, words = wrappers[0] if wrappers else (None, [])
    group, before, after = (
        option_value(invocation, name) for name in ("--group", "--before", "--after")
    )
    kinds = {word.text.lstrip("-") for word, _ in wrappers if word} | (
        {"group"} if group else set()
    )
    if len(kinds) > 1:
        why = f"{' and '.join(sorted(kinds))} cannot be combined in one pcs command"
        raise InvalidCommandError(
            why,
            invocation.at,
            expected="only one of them; to clone a group, run 'pcs resource clone GROUP'",
        )
    if len(wrappers) + (group is not None) > 1:
        raise NotUnderstoodError("a keyword is repeated", invocation.at)
    if (before or after) and group is None:
        raise InvalidCommandError(
            "--before or --after without a group", invocation.at, expected="--group GROUP"
        )
    parent = clone = None
    if keyword is None:
        pass
    elif keyword.text == "group":
        group, before, after = _parse_group_arguments(keyword, words)
    else:
        wrapper_id, wrapper_settings = resources.parse_id_and_settings(words)
        settings.operations.extend(wrapper_settings.operations)
        if keyword.text in ("clone", "promotable"):
            next_forms.record_clone_settings(cib, words)
        # Until --future becomes the default, `meta` belongs to the primitive wherever it is.
        is_future = "--future" in invocation.options or cib.targets.pcs.since(next_forms.NEXT_PCS)
        (wrapper_settings.parameters if is_future else settings.meta).extend(wrapper_settings.meta)
        if keyword.text == "--master":
            # Older releases of pcs 0.9 give all meta attributes to the clone, and commands with --master
            # rely on that.
            wrapper_settings.parameters.extend(settings.meta)
            settings.meta.clear()
        if keyword.text != "bundle":
            clone = (
                keyword,
                wrapper_id,
                wrapper_settings.parameters,
                span_of_words(keyword, words),
            )
        elif wrapper_id is None:
            raise InvalidCommandError("the bundle is missing", keyword.at)
        else:
            parent = cib.resource_named(wrapper_id, "bundle")
    if group is not None:
        parent = resources.ensure_group(cib, group, group.at)
    resource = resources.new_primitive(cib, invocation, name, agent, settings, type_.at, parent)
    if parent is not None and group is not None and (before or after):
        resources.place_in_group(cib, parent, [resource], before, after)
    _record_old_forms(cib, invocation, resource, keyword, group)
    if clone is not None:
        resource = resources.new_clone(cib, resource, *clone)
    if "--disabled" in invocation.options:
        resources.set_meta(
            cib, resource, "target-role", "Stopped", invocation.options["--disabled"].at
        )


def _expand_cloneopt(cib: Cib, words: Iterable[Word]) -> Iterator[Word]:
    """Yields the words with each `--cloneopt` replaced by its option, after a single `clone`. pcs 0.9 reads
    each `--cloneopt` as `clone` and joins their options."""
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
        replacement = "" if cloned or pair else "clone"
        old = OldForm(name.at, "the option --cloneopt", "0.10", "clone NAME=VALUE...", replacement)
        cib.notices.old_forms.append(old)
        cloned = True


def _record_old_forms(
    cib: Cib, invocation: Invocation, primitive: Element, keyword: Word | None, group: Word | None
) -> None:
    record = cib.notices.old_forms.append
    if keyword is not None and keyword.text == "--clone":
        record(OldForm(keyword.at, "the option --clone", "0.10", "clone", "clone"))
    elif keyword is not None and keyword.text in ("master", "--master"):
        # The replacement keeps the old id, so that constraints on the clone stay valid.
        replacement = f"promotable {primitive.id}-master"
        record(
            OldForm(
                keyword.at,
                f"'{keyword.text}' in 'pcs resource create'",
                "0.10",
                replacement,
                replacement,
            )
        )
    if group is not None and invocation.name[0].text == "stonith":
        record(OldForm(group.at, "a fence device in a group", "0.12", "the device on its own"))
    else:
        next_forms.record_group_option(cib, invocation)


def _parse_group_arguments(
    keyword: Word, words: Sequence[Word]
) -> tuple[Word, Word | None, Word | None]:
    """Parses `group ID [before ID | after ID]`. Returns the group, and the ids for `before` and `after`."""
    if len(words) == 1:
        return words[0], None, None
    if len(words) != 3 or words[1].text not in ("before", "after"):
        raise NotUnderstoodError(
            "expected group ID [before|after ID]", span_of_words(keyword, words)
        )
    return (words[0], words[2], None) if words[1].text == "before" else (words[0], None, words[2])


@command("resource update", "stonith update")
def update(cib: Cib, invocation: Invocation) -> None:
    name = invocation.words[0]
    settings = resources.parse_settings(invocation.words[1:])
    resource = resources.require_resource(cib, invocation, name, "primitive", *CLONES)
    if resource is None:
        return
    if resource.tag in CLONES:
        if settings.operations:
            raise InvalidCommandError(
                "a clone has no operations",
                settings.operations[0].at,
                expected="the id of its resource",
            )
        cib.set_list(resource, META, sorted_by_name([*settings.parameters, *settings.meta]))
        return
    cib.set_list(resource, PARAMETERS, settings.parameters)
    cib.set_list(resource, META, settings.meta)
    for operation in settings.operations:
        if operation.settings:
            role = (
                stored_role(cib, operation.settings["role"].value).text
                if operation.get("role")
                else None
            )
            same_role_ops = (
                op
                for op in operations_named(resource, operation.name.text)
                if op.get("role") == role
            )
            _add_operation(cib, resource, operation, next(same_role_ops, None))


def _add_operation(
    cib: Cib, primitive: Element, operation: OperationSpec, replaced: Element | None
) -> None:
    index = None
    if replaced is not None:
        index = cib.parent(replaced).children.index(replaced)
        cib.remove(replaced)
    op = add_op_element(cib, primitive, operation, index)
    if level := operation.settings.get(CHECK_LEVEL):
        nvset = cib.add(op, PARAMETERS, level.at, {"id": cib.new_id(f"params-{op.id}")})
        id_ = cib.new_id(f"{op.id}-{CHECK_LEVEL}-{level.value.text}")
        cib.add(nvset, "nvpair", level.at, {"id": id_, "name": level.name, "value": level.value})


@command("resource op add", "stonith op add")
def add_operation(cib: Cib, invocation: Invocation) -> None:
    action = invocation.words[1]
    (operation,) = parse_operations(None, invocation.words[1:])
    primitive = resources.require_resource(cib, invocation, invocation.words[0], "primitive")
    if primitive is None:
        return
    interval = interval_seconds(operation.interval)
    # An operation whose name is not in the text is one that pcs took from the agent.
    duplicates = (
        op
        for op in operations_named(primitive, action.text)
        if not op.attributes["name"].is_in_text
        and interval_seconds(op.get("interval") or "") == interval
    )
    from_agent = next(duplicates, None)
    # pcs refuses a second operation with the same name and interval. hadoctor reports this only for the
    # interval 0, because the default interval of a monitor depends on the release of the agent.
    if from_agent is not None and not interval and _has_known_agent(primitive):
        message = f"pcs already gave '{primitive.id}' the agent's {action.text} operation"
        cib.refuse(f"{message}; change it with 'pcs resource update'", action.at)
    _add_operation(cib, primitive, operation, from_agent)


def _has_known_agent(primitive: Element) -> bool:
    """Returns whether the default operations of the primitive's agent are known."""
    cls, provider, type_ = (primitive.get(name) or "" for name in ("class", "provider", "type"))
    return cls == "systemd" or agents.packaged_agent(cls, provider, type_) is not None


@command("resource op remove", "resource op delete", "stonith op remove", "stonith op delete")
def remove_operation(cib: Cib, invocation: Invocation) -> None:
    """Handles `op remove ID` and `op remove RESOURCE ACTION [NAME=VALUE]...`. If attributes are given, they
    must be all the attributes of the operation."""
    name = invocation.words[0]
    if len(invocation.words) == 1:
        if op := cib.find(name.text, "op"):
            cib.remove(op)
        else:
            cib.notices.undefined_names.append(name.at)
        return
    (wanted,) = parse_operations(None, invocation.words[1:])
    primitive = resources.require_resource(cib, invocation, name, "primitive")
    if primitive is None:
        return
    for op in operations_named(primitive, wanted.name.text):
        attributes = {
            key: value.text for key, value in op.attributes.items() if key not in ("id", "name")
        }
        if not wanted.settings or attributes == {key: wanted.get(key) for key in wanted.settings}:
            cib.remove(op)


@command("resource meta", "stonith meta")
def set_meta(cib: Cib, invocation: Invocation) -> None:
    settings = parse_pairs(invocation.words[1:])
    if resource := resources.require_resource(cib, invocation, invocation.words[0]):
        cib.set_list(resource, META, settings)


@command("resource utilization")
def set_utilization(cib: Cib, invocation: Invocation) -> None:
    """Sets the utilization of a primitive. Without values, the command only shows it."""
    settings = sorted_by_name(parse_pairs(invocation.words[1:]))
    if settings and (
        primitive := resources.require_resource(cib, invocation, invocation.words[0], "primitive")
    ):
        cib.set_list(primitive, "utilization", settings)


@command("stonith update-scsi-devices")
def update_scsi_devices(cib: Cib, invocation: Invocation) -> None:
    first = invocation.words[2]
    _, *changes = split_at_keywords(invocation.words[1:], "set", "add", "remove", "delete")
    primitive = cib.resource_named(invocation.words[0], "primitive")
    if primitive is None:
        return
    devices = set((resources.setting_value(primitive, PARAMETERS, "devices") or "").split(","))
    for keyword, words in changes:
        paths, kind = {word.text for word in words}, keyword and keyword.text
        devices = paths if kind == "set" else devices | paths if kind == "add" else devices - paths
    value = ",".join(sorted(devices - {""}))
    at = span_of_words(first, invocation.words)
    cib.set_list(
        primitive, PARAMETERS, [implied_setting("devices", value, at)], as_first_child=True
    )


@command("resource delete", "resource remove", "stonith delete", "stonith remove")
def delete(cib: Cib, invocation: Invocation) -> None:
    for name in invocation.words:
        if resource := cib.find(name.text, *RESOURCES):
            resources.check_command_fits(cib, invocation, resource, name.at)
            resources.delete(cib, resource)
        else:
            # Scripts delete leftovers before they create resources. So the name is not reported as unknown,
            # even if it resembles a defined one.
            cib.notices.undefined_names.append(name.at)


def _selected_resources(cib: Cib, invocation: Invocation) -> Iterator[tuple[Element, Span]]:
    """Yields the resources that a command names directly or through a tag, each with the position of the
    name."""
    for name in invocation.words:
        if tag := cib.find(name.text, "tag"):
            tagged = (cib.find(child.id, *RESOURCES) for child in tag.children)
            yield from ((member, name.at) for member in tagged if member)
        elif resource := resources.require_resource(cib, invocation, name):
            yield resource, name.at


@command("resource disable", "resource safe-disable", "stonith disable")
def disable(cib: Cib, invocation: Invocation) -> None:
    if "--simulate" not in invocation.options:
        for resource, at in _selected_resources(cib, invocation):
            resources.set_meta(cib, resource, "target-role", "Stopped", at)


@command("resource enable", "stonith enable")
def enable(cib: Cib, invocation: Invocation) -> None:
    """Removes `target-role`. A clone or bundle is enabled together with the resource that it contains."""
    for resource, at in _selected_resources(cib, invocation):
        wrapper = resource if resource.tag in (*CLONES, "bundle") else cib.parent(resource)
        related = (
            [wrapper, *resources.members(wrapper)] if wrapper.tag in (*CLONES, "bundle") else []
        )
        for affected in related or [resource]:
            resources.set_meta(cib, affected, "target-role", "", at)


@command("resource unmanage")
def unmanage(cib: Cib, invocation: Invocation) -> None:
    for resource, at in _selected_resources(cib, invocation):
        for affected in resources.with_descendants(resource):
            if affected.tag in ("primitive", "bundle"):
                resources.set_meta(cib, affected, "is-managed", "false", at)
                _switch_monitors(cib, invocation, affected, "false")


@command("resource manage")
def manage(cib: Cib, invocation: Invocation) -> None:
    for resource, at in _selected_resources(cib, invocation):
        for affected in (
            *resources.enclosing_resources(cib, resource),
            *resources.with_descendants(resource),
        ):
            resources.set_meta(cib, affected, "is-managed", "", at)
            _switch_monitors(cib, invocation, affected, None)


def _switch_monitors(
    cib: Cib, invocation: Invocation, resource: Element, enabled: str | None
) -> None:
    """Sets `enabled` on the monitors of a resource if the command has `--monitor`. None removes the
    attribute."""
    if "--monitor" in invocation.options:
        for op in operations_named(resource, "monitor"):
            cib.update(op, {"enabled": enabled})
