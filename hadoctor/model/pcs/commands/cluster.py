"""The pcs commands about the whole cluster: properties, defaults, fencing levels, tags, alerts and
ACLs."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from hadoctor.finding import Unchecked
from hadoctor.model.pcs.arguments import (
    NotUnderstoodError,
    implied,
    in_order,
    needed,
    option,
    pairs,
    sections,
    spanning,
)
from hadoctor.model.pcs.catalogue import unexpected
from hadoctor.model.pcs.cib import (
    Attributes,
    Cib,
    OldForm,
    add_rule,
    defined,
    needs_scores,
    parsed,
    remove_named,
)
from hadoctor.model.pcs.commands import command
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Pair, Word

# Cluster properties, and the attributes of nodes.

_ID = "cib-bootstrap-options"


@command("property set")
def set_properties(cib: Cib, invocation: Invocation) -> None:
    needed(invocation, 0, "the property")
    _change(cib, invocation, pairs(invocation.words))


@command("property unset")
def unset_properties(cib: Cib, invocation: Invocation) -> None:
    _change(cib, invocation, [implied(word.text, "", word.at) for word in invocation.words])


@command("acl enable")
def enable_acls(cib: Cib, invocation: Invocation) -> None:
    _change(cib, invocation, [implied("enable-acl", "true", invocation.at)])


@command("acl disable")
def disable_acls(cib: Cib, invocation: Invocation) -> None:
    _change(cib, invocation, [implied("enable-acl", "false", invocation.at)])


def _change(cib: Cib, invocation: Invocation, settings: Sequence[Pair]) -> None:
    """Sets cluster properties, or node attributes if the command has the old option `--node`."""
    if node_name := option(invocation, "--node"):
        instead = f"node attribute {node_name.text} NAME=VALUE"
        at = invocation.options["--node"].at
        cib.notices.old_forms.append(OldForm(at, "a property with --node", "0.10", instead))
        set_for_node(cib, node_name, "instance_attributes", settings)
        return
    nvset = cib.find(_ID, "cluster_property_set")
    if nvset is None and any(pair.value.text for pair in settings):
        nvset = cib.add(
            cib.section("crm_config"), "cluster_property_set", invocation.at, {"id": _ID}
        )
    if nvset is not None:
        cib.set_pairs(nvset, settings)


@command("node attribute")
def node_attribute(cib: Cib, invocation: Invocation) -> None:
    if len(invocation.words) > 1:
        set_for_node(cib, invocation.words[0], "instance_attributes", pairs(invocation.words[1:]))


@command("node utilization")
def node_utilization(cib: Cib, invocation: Invocation) -> None:
    if len(invocation.words) > 1:
        set_for_node(cib, invocation.words[0], "utilization", in_order(pairs(invocation.words[1:])))


def set_for_node(cib: Cib, name: Word, tag: str, settings: Sequence[Pair]) -> None:
    owner = node(cib, name)
    nvset = owner.first(tag)
    if nvset is None:
        id_ = f"nodes-{owner.id}-utilization" if tag == "utilization" else f"nodes-{owner.id}"
        nvset = cib.add(owner, tag, settings[0].at, {"id": cib.new_id(id_)})
    cib.set_pairs(nvset, settings)


def node(cib: Cib, name: Word) -> Element:
    """Returns the node with this name, and adds it if it is missing. Only the cluster knows the id of a
    node, so the name serves as its id, as in crm text."""
    nodes = cib.section("nodes")
    existing = next(
        (child for child in cib.scanned(nodes) if child.get("uname") == name.text), None
    )
    return existing or cib.add(nodes, "node", name.at, {"id": name.text, "uname": name})


# The defaults for resources and operations.

_SET = "meta_attributes"
_NAME_IN_ID = 20
Change = Callable[[Cib, Invocation, str], None]


def _for_both(*names: str) -> Callable[[Change], Change]:
    """Registers a handler for both resource defaults and operation defaults. The handler also receives the
    tag of the section."""

    def register_for(change: Change, kind: str, tag: str) -> None:
        full_names = (
            f"{topic} {kind} {name}" for topic in ("resource", "stonith") for name in names
        )
        command(*full_names)(lambda cib, invocation: change(cib, invocation, tag))

    def register(change: Change) -> Change:
        register_for(change, "defaults", "rsc_defaults")
        register_for(change, "op defaults", "op_defaults")
        return change

    return register


@_for_both("")
def without_update(cib: Cib, invocation: Invocation, tag: str) -> None:
    """Handles the old form `defaults NAME=VALUE`, which lacks the word `update`."""
    if not invocation.words:
        return
    first = invocation.words[0]
    if not first.pair():
        raise unexpected(first, ("config", "set", "update"), "expected NAME=VALUE")
    update(cib, invocation, tag)
    instead = f"resource {'op ' if tag == 'op_defaults' else ''}defaults update NAME=VALUE"
    # The fix only inserts a word, so that the value may be anything.
    at = first.at._replace(end=first.at.source.data.index(b"=", first.at.start))
    old = OldForm(at, "'defaults' without 'update'", "0.12", instead, f"update {at.text}")
    cib.notices.old_forms.append(old)


@_for_both("update")
def update(cib: Cib, invocation: Invocation, tag: str) -> None:
    settings = pairs(invocation.words)
    section = cib.configuration.first(tag)
    sets = [] if section is None else section.children
    if len(sets) > 1:
        cib.refuse("there are several sets of defaults: name one with 'set update'", invocation.at)
    elif sets or any(pair.value.text for pair in settings):
        _fill(cib, sets[0] if sets else _add(cib, invocation, tag, {}), settings)


@_for_both("set create")
def create_set(cib: Cib, invocation: Invocation, tag: str) -> None:
    parts = {
        word and word.text: words for word, words in sections(invocation.words, "meta", "rule")
    }
    options = {pair.name.text: pair.value for pair in pairs(parts[None]) if pair.value.text}
    settings = pairs(parts.get("meta", ()))
    rule = parsed(parts["rule"]) if parts.get("rule") else None
    nvset = _add(cib, invocation, tag, options)
    if rule is not None:
        add_rule(cib, nvset, rule, {"score": "INFINITY" if needs_scores(cib) else None})
    _fill(cib, nvset, settings)


@_for_both("set update")
def update_set(cib: Cib, invocation: Invocation, _: str) -> None:
    if needed(invocation, 1, "'meta'").text != "meta":
        raise NotUnderstoodError("expected 'meta'", invocation.words[1].at)
    settings = pairs(invocation.words[2:])
    if nvset := defined(cib, invocation.words[0], "set of defaults", _SET):
        _fill(cib, nvset, settings)


@_for_both("set delete", "set remove")
def delete_set(cib: Cib, invocation: Invocation, _: str) -> None:
    remove_named(cib, invocation.words, _SET)


def _add(cib: Cib, invocation: Invocation, tag: str, options: Attributes) -> Element:
    id_ = cib.new_id(f"{tag}-options" if cib.targets.pcs.before("0.10") else f"{tag}-{_SET}")
    return cib.add(cib.section(tag), _SET, invocation.at, {"id": id_, **options})


def _fill(cib: Cib, nvset: Element, settings: Sequence[Pair]) -> None:
    cib.set_pairs(nvset, settings, name_in_id=_NAME_IN_ID)


# Fencing levels.

_TARGETS = {"node": "target", "": "target", "regexp": "target-pattern"}


@command("stonith level add")
def add_level(cib: Cib, invocation: Invocation) -> None:
    needed(invocation, 2, "the fence device")
    index, target_word, *arguments = invocation.words
    target = _target(target_word)
    devices = [word for word in arguments if "=" not in word.text]
    if not devices:
        raise NotUnderstoodError("the fence device is missing", invocation.at)
    options = {
        pair.name.text: pair.value for pair in pairs(word for word in arguments if "=" in word.text)
    }
    attributes: dict[str, Word | str] = {
        "id": cib.new_id(f"fl-{next(iter(target.values())).text}-{index.text}"),
        "index": index,
        "devices": _devices(cib, devices),
    }
    cib.add(
        cib.section("fencing-topology"),
        "fencing-level",
        invocation.at,
        attributes | target | options,
    )


@command("stonith level delete", "stonith level remove")
def delete_level(cib: Cib, invocation: Invocation) -> None:
    index = needed(invocation, 0, "the level")
    for wanted in _selections(cib, invocation.words[1:]):
        if _remove(cib, {"index": index, **wanted}):
            return


@command("stonith level clear")
def clear_levels(cib: Cib, invocation: Invocation) -> None:
    for wanted in _selections(cib, invocation.words):
        _remove(cib, wanted)


def _target(word: Word) -> dict[str, Word]:
    """Returns the attributes for the target of a fencing level."""
    kind, value = word.typed()
    if kind == "attrib" and (pair := value.pair()):
        return {"target-attribute": pair.name, "target-value": pair.value}
    if kind not in _TARGETS:
        raise NotUnderstoodError("expected NODE, regexp%PATTERN or attrib%NAME=VALUE", word.at)
    return {_TARGETS[kind]: value}


def _devices(cib: Cib, words: Sequence[Word]) -> Word:
    """Returns the devices as one comma-separated word, and records commas in the command as an old form."""
    for word in words:
        if "," in word.text:
            instead = word.text.replace(",", " ").strip()
            old = OldForm(word.at, "a comma between fence devices", "0.12", instead)
            cib.notices.old_forms.append(old)
    return Word(",".join(word.text for word in words), spanning(words[0], words))


def _selections(cib: Cib, words: Sequence[Word]) -> list[dict[str, Word]]:
    """Returns the alternative sets of attributes that select the levels to remove. In the old form, the
    first word may be a target or a device, so there are two alternatives."""
    (_, bare), *parts = sections(words, "target", "stonith")
    wanted: dict[str, Word] = {}
    for keyword, arguments in parts:
        if keyword and arguments:
            is_target = keyword.text == "target"
            wanted |= _target(arguments[0]) if is_target else {"devices": _devices(cib, arguments)}
    if not bare:
        return [wanted]
    what = "a target or device without a keyword"
    old = OldForm(spanning(bare[0], bare), what, "0.12", "target NODE stonith DEVICE")
    cib.notices.old_forms.append(old)
    devices = {"devices": _devices(cib, bare[1:])} if bare[1:] else {}
    return [
        _target(bare[0]) | devices,
        {"devices": Word(",".join(word.text for word in bare), old.at)},
    ]


def _remove(cib: Cib, wanted: Mapping[str, Word]) -> bool:
    """Removes the fencing levels that have these attributes. Returns whether there were any."""
    section = cib.configuration.first("fencing-topology")
    levels = [
        level
        for level in (() if section is None else cib.scanned(section))
        if all(level.get(name) == value.text for name, value in wanted.items())
    ]
    for level in levels:
        cib.remove(level)
    return bool(levels)


# Tags: names for several resources.


@command("tag create")
def create_tag(cib: Cib, invocation: Invocation) -> None:
    needed(invocation, 1, "a resource")
    tag = cib.add(cib.section("tags"), "tag", invocation.at, {"id": invocation.words[0]})
    for name in invocation.words[1:]:
        cib.named(name)
        cib.add(tag, "obj_ref", name.at, {"id": name})


@command("tag update")
def update_tag(cib: Cib, invocation: Invocation) -> None:
    (_, stray), *changes = sections(invocation.words[1:], "add", "remove")
    if stray or not changes:
        raise NotUnderstoodError("expected add or remove", invocation.at)
    before, after = option(invocation, "--before"), option(invocation, "--after")
    tag = defined(cib, invocation.words[0], "tag", "tag")
    if tag is None:
        return
    names = {name.text for _, part in changes for name in part}
    for old in [member for member in cib.scanned(tag) if member.id in names]:
        cib.remove(old)
    ids = [child.id for child in tag.children]
    neighbour = before or after
    index = (
        ids.index(neighbour.text) + (not before)
        if neighbour and neighbour.text in ids
        else len(ids)
    )
    added = (name for word, part in changes if word and word.text == "add" for name in part)
    for offset, name in enumerate(added):
        cib.named(name)
        cib.add(tag, "obj_ref", name.at, {"id": name}, index=index + offset)
    if not tag.children:
        cib.remove(tag)


@command("tag delete", "tag remove")
def delete_tags(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, "tag")


# Alerts and their recipients.

_LISTS = {"options": "instance_attributes", "meta": "meta_attributes"}


class _Settings(NamedTuple):
    """The settings of an alert or recipient: `own` holds its attributes, and `lists` its pairs by the tag
    of their list."""

    own: dict[str, Word | None]
    lists: dict[str, list[Pair]]

    def store(self, cib: Cib, element: Element) -> None:
        cib.update(element, self.own)
        for tag, settings in self.lists.items():
            cib.set_list(element, tag, in_order(settings), first=True)


def _settings(words: Sequence[Word]) -> _Settings:
    (_, attribute_words), *parts = sections(words, *_LISTS)
    lists: dict[str, list[Pair]] = {tag: [] for tag in _LISTS.values()}
    for keyword, part in parts:
        lists[_LISTS[keyword.text if keyword else "options"]] += pairs(part)
    return _Settings(
        {
            pair.name.text: pair.value if pair.value.text else None
            for pair in pairs(attribute_words)
        },
        lists,
    )


@command("alert create")
def create_alert(cib: Cib, invocation: Invocation) -> None:
    settings = _settings(invocation.words)
    if not settings.own.get("path"):
        raise NotUnderstoodError("path= is missing", invocation.at)
    id_ = settings.own.pop("id", None) or cib.new_id("alert")
    settings.store(cib, cib.add(cib.section("alerts"), "alert", invocation.at, {"id": id_}))


@command("alert recipient add")
def add_recipient(cib: Cib, invocation: Invocation) -> None:
    needed(invocation, 1, "value=")
    settings = _settings(invocation.words[1:])
    if alert := defined(cib, invocation.words[0], "alert", "alert"):
        id_ = settings.own.pop("id", None) or cib.new_id(f"{alert.id}-recipient")
        settings.store(cib, cib.add(alert, "recipient", invocation.at, {"id": id_}))


@command("alert update")
def update_alert(cib: Cib, invocation: Invocation) -> None:
    _update(cib, invocation, "alert")


@command("alert recipient update")
def update_recipient(cib: Cib, invocation: Invocation) -> None:
    _update(cib, invocation, "recipient")


def _update(cib: Cib, invocation: Invocation, tag: str) -> None:
    settings = _settings(invocation.words[1:])
    if element := defined(cib, needed(invocation, 0, f"the {tag}"), tag, tag):
        settings.store(cib, element)


@command("alert delete", "alert remove", "alert recipient delete", "alert recipient remove")
def delete(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, "alert", "recipient")


# Access control: roles with their permissions, users and groups.

_SCOPES = {"xpath": "xpath", "id": "reference"}
_HOLDERS = {"user": "acl_target", "group": "acl_group"}
Permission = tuple[Span, Word, Attributes]


@command("acl role create")
def create_role(cib: Cib, invocation: Invocation) -> None:
    attributes = {"id": needed(invocation, 0, "the role")}
    words = invocation.words[1:]
    if words and (pair := words[0].pair()) and pair.name.text == "description":
        attributes["description"], words = pair.value, words[1:]
    permissions = _permissions(words)
    _permit(cib, cib.add(cib.section("acls"), "acl_role", invocation.at, attributes), permissions)


@command("acl permission add")
def add_permission(cib: Cib, invocation: Invocation) -> None:
    name, permissions = needed(invocation, 0, "the role"), _permissions(invocation.words[1:])
    role = cib.find(name.text, "acl_role")
    _permit(
        cib,
        role or cib.add(cib.section("acls"), "acl_role", invocation.at, {"id": name}),
        permissions,
    )


def _permissions(words: Sequence[Word]) -> list[Permission]:
    permissions: list[Permission] = []
    for start in range(0, len(words), 3):
        kind, *scope_words = words[start : start + 3]
        if len(scope_words) < 2 or scope_words[0].text.lower() not in _SCOPES:
            raise NotUnderstoodError("expected read, write or deny with an xpath or id", kind.at)
        scope = {_SCOPES[scope_words[0].text.lower()]: scope_words[1]}
        permissions.append((spanning(kind, scope_words), kind.with_text(kind.text.lower()), scope))
    return permissions


def _permit(cib: Cib, role: Element, permissions: Sequence[Permission]) -> None:
    for at, kind, scope in permissions:
        attributes = {"id": cib.new_id(f"{role.id}-{kind.text}"), "kind": kind, **scope}
        cib.add(role, "acl_permission", at, attributes)


@command("acl permission delete", "acl permission remove")
def delete_permission(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, "acl_permission")


@command("acl role delete", "acl role remove")
def delete_role(cib: Cib, invocation: Invocation) -> None:
    name = needed(invocation, 0, "the role")
    remove_named(cib, [name], "acl_role")
    for assignee in _holders(cib, None, *_HOLDERS.values()):
        _unassign(cib, invocation, assignee, name)


@command("acl user create")
def create_user(cib: Cib, invocation: Invocation) -> None:
    _create_holder(cib, invocation, "acl_target")


@command("acl group create")
def create_group(cib: Cib, invocation: Invocation) -> None:
    _create_holder(cib, invocation, "acl_group")


def _create_holder(cib: Cib, invocation: Invocation, tag: str) -> None:
    attributes = {"id": needed(invocation, 0, "the name")}
    assignee = cib.add(cib.section("acls"), tag, invocation.at, attributes)
    for role in invocation.words[1:]:
        _assign(cib, assignee, role)


@command("acl user delete", "acl user remove")
def delete_user(cib: Cib, invocation: Invocation) -> None:
    for user in _holders(cib, needed(invocation, 0, "the user"), "acl_target"):
        cib.remove(user)


@command("acl group delete", "acl group remove")
def delete_group(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, "acl_group")


@command("acl role assign")
def assign_role(cib: Cib, invocation: Invocation) -> None:
    if assignee := _holder(cib, invocation):
        _assign(cib, assignee, invocation.words[0])


@command("acl role unassign")
def unassign_role(cib: Cib, invocation: Invocation) -> None:
    if assignee := _holder(cib, invocation):
        _unassign(cib, invocation, assignee, invocation.words[0])


def _holder(cib: Cib, invocation: Invocation) -> Element | None:
    """Returns the user or group that `ROLE [to|from] [user|group] NAME` names. Records an error and returns
    None if there is none."""
    needed(invocation, 1, "the user or group")
    _, *between, name = invocation.words
    tags = [_HOLDERS[word.text] for word in between if word.text in _HOLDERS]
    matches = [
        assignee for tag in tags or _HOLDERS.values() for assignee in _holders(cib, name, tag)
    ]
    if not matches:
        cib.missing(name, "user or group", ("acl_group",))
    return matches[0] if matches else None


def _holders(cib: Cib, name: Word | None, *tags: str) -> list[Element]:
    """Returns the ACL users or groups with one of these tags, and with this name if one is given."""
    section = cib.configuration.first("acls")
    children = () if section is None else cib.scanned(section)
    return [
        child for child in children if child.tag in tags and (name is None or child.id == name.text)
    ]


def _assign(cib: Cib, assignee: Element, role: Word) -> None:
    defined(cib, role, "role", "acl_role")
    cib.add(assignee, "role", role.at, {"id": role})


def _unassign(cib: Cib, invocation: Invocation, assignee: Element, role: Word) -> None:
    references = [child for child in cib.scanned(assignee) if child.id == role.text]
    for reference in references:
        cib.remove(reference)
    if references and not assignee.children and "--autodelete" in invocation.options:
        cib.remove(assignee)


# Commands that change a configuration, but are only listed as not checked.


@command("cluster edit", "config restore", "config checkpoint restore", "config import-cman")
def replace(_cib: Cib, invocation: Invocation) -> None:
    raise NotUnderstoodError("the configuration that it loads is not in this file", invocation.at)


@command(
    *("booth create", "booth delete", "booth remove", "cluster rename", "cluster localnode"),
    *("cluster node rename-cib", "cluster node rename-corosync"),
)
def change(_cib: Cib, invocation: Invocation) -> None:
    raise NotUnderstoodError("its effect is unknown", invocation.at)


@command(
    *("booth setup", "booth destroy", "booth pull", "booth enable-authfile"),
    *("booth clean-enable-authfile", "booth ticket add", "booth ticket delete"),
    *("booth ticket remove", "cib element description", "resource description"),
    *("stonith description", "cluster authkey", "cluster cib-upgrade", "cluster config uuid"),
    *("cluster node add-outside", "cluster node clear", "cluster uidgid add", "cluster uidgid rm"),
    *("cluster uidgid delete", "cluster uidgid remove", "dr destroy", "dr set-recovery-site"),
    *("qdevice setup", "qdevice destroy", "stonith sbd device setup"),
)
def change_something_else(cib: Cib, invocation: Invocation) -> None:
    """Records a command as not checked. No check of the other commands depends on its effect."""
    why = "a command whose settings hadoctor does not read"
    cib.notices.unchecked.append(Unchecked(why, invocation.at))
