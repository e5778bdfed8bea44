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
def set_properties(cib: Cib, given: Invocation) -> None:
    needed(given, 0, "the property")
    _change(cib, given, pairs(given.words))


@command("property unset")
def unset_properties(cib: Cib, given: Invocation) -> None:
    _change(cib, given, [implied(word.text, "", word.at) for word in given.words])


@command("acl enable")
def enable_acls(cib: Cib, given: Invocation) -> None:
    _change(cib, given, [implied("enable-acl", "true", given.at)])


@command("acl disable")
def disable_acls(cib: Cib, given: Invocation) -> None:
    _change(cib, given, [implied("enable-acl", "false", given.at)])


def _change(cib: Cib, given: Invocation, new: Sequence[Pair]) -> None:
    if node := option(given, "--node"):
        instead = f"node attribute {node.text} NAME=VALUE"
        at = given.options["--node"].at
        cib.notices.old_forms.append(OldForm(at, "a property with --node", "0.10", instead))
        set_for_node(cib, node, "instance_attributes", new)
        return
    around = cib.find(_ID, "cluster_property_set")
    if around is None and any(one.value.text for one in new):
        around = cib.add(cib.section("crm_config"), "cluster_property_set", given.at, {"id": _ID})
    if around is not None:
        cib.set_pairs(around, new)


@command("node attribute")
def node_attribute(cib: Cib, given: Invocation) -> None:
    if len(given.words) > 1:
        set_for_node(cib, given.words[0], "instance_attributes", pairs(given.words[1:]))


@command("node utilization")
def node_utilization(cib: Cib, given: Invocation) -> None:
    if len(given.words) > 1:
        set_for_node(cib, given.words[0], "utilization", in_order(pairs(given.words[1:])))


def set_for_node(cib: Cib, name: Word, tag: str, new: Sequence[Pair]) -> None:
    owner = node(cib, name)
    around = owner.first(tag)
    if around is None:
        id_ = f"nodes-{owner.id}-utilization" if tag == "utilization" else f"nodes-{owner.id}"
        around = cib.add(owner, tag, new[0].at, {"id": cib.new_id(id_)})
    cib.set_pairs(around, new)


def node(cib: Cib, name: Word) -> Element:
    """Only the cluster knows the id of a node, so its name is used instead, as in crm text."""
    nodes = cib.section("nodes")
    found = next((one for one in cib.scanned(nodes) if one.get("uname") == name.text), None)
    return found or cib.add(nodes, "node", name.at, {"id": name.text, "uname": name})


# The defaults for resources and operations.

_SET = "meta_attributes"
_NAME_IN_ID = 20
Change = Callable[[Cib, Invocation, str], None]


def _for_both(*names: str) -> Callable[[Change], Change]:
    """Declares a command for both kinds of defaults. It also gets the tag of the section."""

    def register_for(change: Change, kind: str, tag: str) -> None:
        whole = (f"{topic} {kind} {name}" for topic in ("resource", "stonith") for name in names)
        command(*whole)(lambda cib, given: change(cib, given, tag))

    def register(change: Change) -> Change:
        register_for(change, "defaults", "rsc_defaults")
        register_for(change, "op defaults", "op_defaults")
        return change

    return register


@_for_both("")
def without_update(cib: Cib, given: Invocation, tag: str) -> None:
    if not given.words:
        return
    first = given.words[0]
    if not first.pair():
        raise unexpected(first, ("config", "set", "update"), "expected NAME=VALUE")
    update(cib, given, tag)
    instead = f"resource {'op ' if tag == 'op_defaults' else ''}defaults update NAME=VALUE"
    # The fix only inserts a word, so that the value may be anything.
    at = first.at._replace(end=first.at.source.data.index(b"=", first.at.start))
    old = OldForm(at, "'defaults' without 'update'", "0.12", instead, f"update {at.text}")
    cib.notices.old_forms.append(old)


@_for_both("update")
def update(cib: Cib, given: Invocation, tag: str) -> None:
    new = pairs(given.words)
    section = cib.configuration.first(tag)
    sets = [] if section is None else section.children
    if len(sets) > 1:
        cib.refuse("there are several sets of defaults: name one with 'set update'", given.at)
    elif sets or any(one.value.text for one in new):
        _fill(cib, sets[0] if sets else _add(cib, given, tag, {}), new)


@_for_both("set create")
def create_set(cib: Cib, given: Invocation, tag: str) -> None:
    parts = {word and word.text: rest for word, rest in sections(given.words, "meta", "rule")}
    options = {one.name.text: one.value for one in pairs(parts[None]) if one.value.text}
    new = pairs(parts.get("meta", ()))
    rule = parsed(parts["rule"]) if parts.get("rule") else None
    around = _add(cib, given, tag, options)
    if rule is not None:
        add_rule(cib, around, rule, {"score": "INFINITY" if needs_scores(cib) else None})
    _fill(cib, around, new)


@_for_both("set update")
def update_set(cib: Cib, given: Invocation, _: str) -> None:
    if needed(given, 1, "'meta'").text != "meta":
        raise NotUnderstoodError("expected 'meta'", given.words[1].at)
    new = pairs(given.words[2:])
    if around := defined(cib, given.words[0], "set of defaults", _SET):
        _fill(cib, around, new)


@_for_both("set delete", "set remove")
def delete_set(cib: Cib, given: Invocation, _: str) -> None:
    remove_named(cib, given.words, _SET)


def _add(cib: Cib, given: Invocation, tag: str, options: Attributes) -> Element:
    id_ = cib.new_id(f"{tag}-options" if cib.targets.pcs.before("0.10") else f"{tag}-{_SET}")
    return cib.add(cib.section(tag), _SET, given.at, {"id": id_, **options})


def _fill(cib: Cib, around: Element, new: Sequence[Pair]) -> None:
    cib.set_pairs(around, new, name_in_id=_NAME_IN_ID)


# Fencing levels.

_TARGETS = {"node": "target", "": "target", "regexp": "target-pattern"}


@command("stonith level add")
def add_level(cib: Cib, given: Invocation) -> None:
    needed(given, 2, "the fence device")
    index, where, *rest = given.words
    target = _target(where)
    devices = [word for word in rest if "=" not in word.text]
    if not devices:
        raise NotUnderstoodError("the fence device is missing", given.at)
    options = {one.name.text: one.value for one in pairs(w for w in rest if "=" in w.text)}
    made: dict[str, Word | str] = {
        "id": cib.new_id(f"fl-{next(iter(target.values())).text}-{index.text}"),
        "index": index,
        "devices": _devices(cib, devices),
    }
    cib.add(cib.section("fencing-topology"), "fencing-level", given.at, made | target | options)


@command("stonith level delete", "stonith level remove")
def delete_level(cib: Cib, given: Invocation) -> None:
    index = needed(given, 0, "the level")
    for wanted in _selections(cib, given.words[1:]):
        if _remove(cib, {"index": index, **wanted}):
            return


@command("stonith level clear")
def clear_levels(cib: Cib, given: Invocation) -> None:
    for wanted in _selections(cib, given.words):
        _remove(cib, wanted)


def _target(word: Word) -> dict[str, Word]:
    kind, rest = word.typed()
    if kind == "attrib" and (pair := rest.pair()):
        return {"target-attribute": pair.name, "target-value": pair.value}
    if kind not in _TARGETS:
        raise NotUnderstoodError("expected NODE, regexp%PATTERN or attrib%NAME=VALUE", word.at)
    return {_TARGETS[kind]: rest}


def _devices(cib: Cib, words: Sequence[Word]) -> Word:
    for word in words:
        if "," in word.text:
            new = word.text.replace(",", " ").strip()
            old = OldForm(word.at, "a comma between fence devices", "0.12", new)
            cib.notices.old_forms.append(old)
    return Word(",".join(word.text for word in words), spanning(words[0], words))


def _selections(cib: Cib, words: Sequence[Word]) -> list[dict[str, Word]]:
    """The attributes of the levels that are meant. In the old form, the first word may be a target
    or a device."""
    (_, bare), *named = sections(words, "target", "stonith")
    wanted: dict[str, Word] = {}
    for keyword, rest in named:
        if keyword and rest:
            is_target = keyword.text == "target"
            wanted |= _target(rest[0]) if is_target else {"devices": _devices(cib, rest)}
    if not bare:
        return [wanted]
    what = "a target or device without a keyword"
    old = OldForm(spanning(bare[0], bare), what, "0.12", "target NODE stonith DEVICE")
    cib.notices.old_forms.append(old)
    devices = {"devices": _devices(cib, bare[1:])} if bare[1:] else {}
    return [_target(bare[0]) | devices, {"devices": Word(",".join(w.text for w in bare), old.at)}]


def _remove(cib: Cib, wanted: Mapping[str, Word]) -> bool:
    section = cib.configuration.first("fencing-topology")
    found = [
        level
        for level in (() if section is None else cib.scanned(section))
        if all(level.get(name) == value.text for name, value in wanted.items())
    ]
    for level in found:
        cib.remove(level)
    return bool(found)


# Tags: names for several resources.


@command("tag create")
def create_tag(cib: Cib, given: Invocation) -> None:
    needed(given, 1, "a resource")
    tag = cib.add(cib.section("tags"), "tag", given.at, {"id": given.words[0]})
    for name in given.words[1:]:
        cib.named(name)
        cib.add(tag, "obj_ref", name.at, {"id": name})


@command("tag update")
def update_tag(cib: Cib, given: Invocation) -> None:
    (_, first), *rest = sections(given.words[1:], "add", "remove")
    if first or not rest:
        raise NotUnderstoodError("expected add or remove", given.at)
    before, after = option(given, "--before"), option(given, "--after")
    tag = defined(cib, given.words[0], "tag", "tag")
    if tag is None:
        return
    names = {name.text for _, part in rest for name in part}
    for old in [one for one in cib.scanned(tag) if one.id in names]:
        cib.remove(old)
    ids = [child.id for child in tag.children]
    beside = before or after
    index = ids.index(beside.text) + (not before) if beside and beside.text in ids else len(ids)
    added = (name for word, part in rest if word and word.text == "add" for name in part)
    for offset, name in enumerate(added):
        cib.named(name)
        cib.add(tag, "obj_ref", name.at, {"id": name}, index=index + offset)
    if not tag.children:
        cib.remove(tag)


@command("tag delete", "tag remove")
def delete_tags(cib: Cib, given: Invocation) -> None:
    remove_named(cib, given.words, "tag")


# Alerts and their recipients.

_LISTS = {"options": "instance_attributes", "meta": "meta_attributes"}


class _Settings(NamedTuple):
    own: dict[str, Word | None]
    lists: dict[str, list[Pair]]

    def store(self, cib: Cib, element: Element) -> None:
        cib.update(element, self.own)
        for tag, new in self.lists.items():
            cib.set_list(element, tag, in_order(new), first=True)


def _settings(words: Sequence[Word]) -> _Settings:
    (_, own), *rest = sections(words, *_LISTS)
    lists: dict[str, list[Pair]] = {tag: [] for tag in _LISTS.values()}
    for keyword, part in rest:
        lists[_LISTS[keyword.text if keyword else "options"]] += pairs(part)
    return _Settings(
        {one.name.text: one.value if one.value.text else None for one in pairs(own)}, lists
    )


@command("alert create")
def create_alert(cib: Cib, given: Invocation) -> None:
    settings = _settings(given.words)
    if not settings.own.get("path"):
        raise NotUnderstoodError("path= is missing", given.at)
    id_ = settings.own.pop("id", None) or cib.new_id("alert")
    settings.store(cib, cib.add(cib.section("alerts"), "alert", given.at, {"id": id_}))


@command("alert recipient add")
def add_recipient(cib: Cib, given: Invocation) -> None:
    needed(given, 1, "value=")
    settings = _settings(given.words[1:])
    if alert := defined(cib, given.words[0], "alert", "alert"):
        id_ = settings.own.pop("id", None) or cib.new_id(f"{alert.id}-recipient")
        settings.store(cib, cib.add(alert, "recipient", given.at, {"id": id_}))


@command("alert update")
def update_alert(cib: Cib, given: Invocation) -> None:
    _update(cib, given, "alert")


@command("alert recipient update")
def update_recipient(cib: Cib, given: Invocation) -> None:
    _update(cib, given, "recipient")


def _update(cib: Cib, given: Invocation, tag: str) -> None:
    settings = _settings(given.words[1:])
    if element := defined(cib, needed(given, 0, f"the {tag}"), tag, tag):
        settings.store(cib, element)


@command("alert delete", "alert remove", "alert recipient delete", "alert recipient remove")
def delete(cib: Cib, given: Invocation) -> None:
    remove_named(cib, given.words, "alert", "recipient")


# Access control: roles with their permissions, users and groups.

_SCOPES = {"xpath": "xpath", "id": "reference"}
_HOLDERS = {"user": "acl_target", "group": "acl_group"}
Permission = tuple[Span, Word, Attributes]


@command("acl role create")
def create_role(cib: Cib, given: Invocation) -> None:
    made = {"id": needed(given, 0, "the role")}
    rest = given.words[1:]
    if rest and (pair := rest[0].pair()) and pair.name.text == "description":
        made["description"], rest = pair.value, rest[1:]
    permissions = _permissions(rest)
    _permit(cib, cib.add(cib.section("acls"), "acl_role", given.at, made), permissions)


@command("acl permission add")
def add_permission(cib: Cib, given: Invocation) -> None:
    name, permissions = needed(given, 0, "the role"), _permissions(given.words[1:])
    role = cib.find(name.text, "acl_role")
    _permit(
        cib, role or cib.add(cib.section("acls"), "acl_role", given.at, {"id": name}), permissions
    )


def _permissions(words: Sequence[Word]) -> list[Permission]:
    found: list[Permission] = []
    for start in range(0, len(words), 3):
        kind, *rest = words[start : start + 3]
        if len(rest) < 2 or rest[0].text.lower() not in _SCOPES:
            raise NotUnderstoodError("expected read, write or deny with an xpath or id", kind.at)
        scope = {_SCOPES[rest[0].text.lower()]: rest[1]}
        found.append((spanning(kind, rest), kind.with_text(kind.text.lower()), scope))
    return found


def _permit(cib: Cib, role: Element, permissions: Sequence[Permission]) -> None:
    for at, kind, scope in permissions:
        made = {"id": cib.new_id(f"{role.id}-{kind.text}"), "kind": kind, **scope}
        cib.add(role, "acl_permission", at, made)


@command("acl permission delete", "acl permission remove")
def delete_permission(cib: Cib, given: Invocation) -> None:
    remove_named(cib, given.words, "acl_permission")


@command("acl role delete", "acl role remove")
def delete_role(cib: Cib, given: Invocation) -> None:
    name = needed(given, 0, "the role")
    remove_named(cib, [name], "acl_role")
    for holder in _holders(cib, None, *_HOLDERS.values()):
        _unassign(cib, given, holder, name)


@command("acl user create")
def create_user(cib: Cib, given: Invocation) -> None:
    _create_holder(cib, given, "acl_target")


@command("acl group create")
def create_group(cib: Cib, given: Invocation) -> None:
    _create_holder(cib, given, "acl_group")


def _create_holder(cib: Cib, given: Invocation, tag: str) -> None:
    made = {"id": needed(given, 0, "the name")}
    holder = cib.add(cib.section("acls"), tag, given.at, made)
    for role in given.words[1:]:
        _assign(cib, holder, role)


@command("acl user delete", "acl user remove")
def delete_user(cib: Cib, given: Invocation) -> None:
    for user in _holders(cib, needed(given, 0, "the user"), "acl_target"):
        cib.remove(user)


@command("acl group delete", "acl group remove")
def delete_group(cib: Cib, given: Invocation) -> None:
    remove_named(cib, given.words, "acl_group")


@command("acl role assign")
def assign_role(cib: Cib, given: Invocation) -> None:
    if holder := _holder(cib, given):
        _assign(cib, holder, given.words[0])


@command("acl role unassign")
def unassign_role(cib: Cib, given: Invocation) -> None:
    if holder := _holder(cib, given):
        _unassign(cib, given, holder, given.words[0])


def _holder(cib: Cib, given: Invocation) -> Element | None:
    """The last word of `ROLE [to|from] [user|group] NAME`."""
    needed(given, 1, "the user or group")
    _, *between, name = given.words
    tags = [_HOLDERS[word.text] for word in between if word.text in _HOLDERS]
    found = [one for tag in tags or _HOLDERS.values() for one in _holders(cib, name, tag)]
    if not found:
        cib.missing(name, "user or group", ("acl_group",))
    return found[0] if found else None


def _holders(cib: Cib, name: Word | None, *tags: str) -> list[Element]:
    section = cib.configuration.first("acls")
    every = () if section is None else cib.scanned(section)
    return [one for one in every if one.tag in tags and (name is None or one.id == name.text)]


def _assign(cib: Cib, holder: Element, role: Word) -> None:
    defined(cib, role, "role", "acl_role")
    cib.add(holder, "role", role.at, {"id": role})


def _unassign(cib: Cib, given: Invocation, holder: Element, role: Word) -> None:
    found = [one for one in cib.scanned(holder) if one.id == role.text]
    for one in found:
        cib.remove(one)
    if found and not holder.children and "--autodelete" in given.options:
        cib.remove(holder)


# Commands that change a configuration, but are only listed as not checked.


@command("cluster edit", "config restore", "config checkpoint restore", "config import-cman")
def replace(_cib: Cib, given: Invocation) -> None:
    raise NotUnderstoodError("the configuration that it loads is not in this file", given.at)


@command(
    *("booth create", "booth delete", "booth remove", "cluster rename", "cluster localnode"),
    *("cluster node rename-cib", "cluster node rename-corosync"),
)
def change(_cib: Cib, given: Invocation) -> None:
    raise NotUnderstoodError("its effect is unknown", given.at)


@command(
    *("booth setup", "booth destroy", "booth pull", "booth enable-authfile"),
    *("booth clean-enable-authfile", "booth ticket add", "booth ticket delete"),
    *("booth ticket remove", "cib element description", "resource description"),
    *("stonith description", "cluster authkey", "cluster cib-upgrade", "cluster config uuid"),
    *("cluster node add-outside", "cluster node clear", "cluster uidgid add", "cluster uidgid rm"),
    *("cluster uidgid delete", "cluster uidgid remove", "dr destroy", "dr set-recovery-site"),
    *("qdevice setup", "qdevice destroy", "stonith sbd device setup"),
)
def change_something_else(cib: Cib, given: Invocation) -> None:
    """No check of the other commands depends on these."""
    why = "a command whose settings hadoctor does not read"
    cib.notices.unchecked.append(Unchecked(why, given.at))
