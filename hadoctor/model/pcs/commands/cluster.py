"""The pcs commands that set cluster properties and the attributes of nodes.

Each handler applies one command to a model of the CIB."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from hadoctor.finding import Unchecked
from hadoctor.model.pcs.arguments import (
    InvalidCommandError,
    NotUnderstoodError,
    implied_setting,
    option_value,
    parse_pairs,
    require_different,
    sorted_by_name,
    span_of_words,
    split_at_keywords,
    words_by_keyword,
)
from hadoctor.model.pcs.cib import (
    Attributes,
    Cib,
    OldForm,
    add_rule,
    needs_scores,
    parse_rule,
    remove_named,
    require_element,
)
from hadoctor.model.pcs.commands import Handler, command
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, PcsPair, Word

_PROPERTY_SET_ID = "cib-bootstrap-options"


@command("property set")
def set_properties(cib: Cib, invocation: Invocation) -> None:
    _change_properties(cib, invocation, parse_pairs(invocation.words))


@command("property unset")
def unset_properties(cib: Cib, invocation: Invocation) -> None:
    _change_properties(
        cib, invocation, [implied_setting(word.text, "", word.at) for word in invocation.words]
    )


@command("acl enable", "acl disable")
def switch_acls(cib: Cib, invocation: Invocation) -> None:
    value = "true" if invocation.name[1].text == "enable" else "false"
    _change_properties(cib, invocation, [implied_setting("enable-acl", value, invocation.at)])


def _change_properties(cib: Cib, invocation: Invocation, settings: Sequence[PcsPair]) -> None:
    """Sets cluster properties, or node attributes if the command has the old option `--node`."""
    if node_name := option_value(invocation, "--node"):
        instead = f"node attribute {node_name.text} NAME=VALUE"
        at = invocation.options["--node"].at
        cib.notices.old_forms.append(OldForm(at, "a property with --node", "0.10", instead))
        set_for_node(cib, node_name, "instance_attributes", settings)
        return
    nvset = cib.find(_PROPERTY_SET_ID, "cluster_property_set")
    if nvset is None and any(pair.value.text for pair in settings):
        nvset = cib.add(
            cib.section("crm_config"),
            "cluster_property_set",
            invocation.at,
            {"id": _PROPERTY_SET_ID},
        )
    if nvset is not None:
        cib.set_pairs(nvset, settings)


@command("node attribute")
def node_attribute(cib: Cib, invocation: Invocation) -> None:
    if len(invocation.words) > 1:
        set_for_node(
            cib, invocation.words[0], "instance_attributes", parse_pairs(invocation.words[1:])
        )


@command("node utilization")
def node_utilization(cib: Cib, invocation: Invocation) -> None:
    if len(invocation.words) > 1:
        set_for_node(
            cib,
            invocation.words[0],
            "utilization",
            sorted_by_name(parse_pairs(invocation.words[1:])),
        )


def set_for_node(cib: Cib, name: Word, tag: str, settings: Sequence[PcsPair]) -> None:
    owner = ensure_node(cib, name)
    nvset = owner.first(tag)
    if nvset is None:
        id_ = f"nodes-{owner.id}-utilization" if tag == "utilization" else f"nodes-{owner.id}"
        nvset = cib.add(owner, tag, settings[0].at, {"id": cib.new_id(id_)})
    cib.set_pairs(nvset, settings)


def ensure_node(cib: Cib, name: Word) -> Element:
    """Returns the node with this name, and adds it if it is missing. Only the cluster knows the id of a
    node, so the name serves as its id, as in crm text."""
    nodes = cib.section("nodes")
    existing = next(
        (child for child in cib.scan_children(nodes) if child.get("uname") == name.text), None
    )
    return existing or cib.add(nodes, "node", name.at, {"id": name.text, "uname": name})


_DEFAULTS_SET_TAG = "meta_attributes"
_MAX_NAME_LENGTH_IN_ID = 20
"""pcs uses only this many characters of a name in the id of a default's nvpair."""


def _defaults_command(*names: str) -> Callable[[Handler], Handler]:
    """Registers a handler for both resource defaults and operation defaults."""
    topics = ("resource", "resource op", "stonith", "stonith op")
    return command(*(f"{topic} defaults {name}" for topic in topics for name in names))


def _defaults_tag(invocation: Invocation) -> str:
    """Returns the tag of the section that a command changes."""
    return "op_defaults" if invocation.name[1].text == "op" else "rsc_defaults"


@_defaults_command("")
def update_defaults_old_form(cib: Cib, invocation: Invocation) -> None:
    """Handles the old form `defaults NAME=VALUE`, which lacks the word `update`."""
    if not invocation.words:
        return
    first = invocation.words[0]
    update_defaults(cib, invocation)
    topic = "resource op" if _defaults_tag(invocation) == "op_defaults" else "resource"
    instead = f"{topic} defaults update NAME=VALUE"
    # `at` ends before the `=`. A fix then only puts `update` before the name, and need not quote the value
    # again.
    at = first.at._replace(end=first.at.source.data.index(b"=", first.at.start))
    old = OldForm(at, "'defaults' without 'update'", "0.12", instead, f"update {at.text}")
    cib.notices.old_forms.append(old)


@_defaults_command("update")
def update_defaults(cib: Cib, invocation: Invocation) -> None:
    settings = parse_pairs(invocation.words)
    section = cib.configuration.first(_defaults_tag(invocation))
    sets = [] if section is None else section.children
    if len(sets) > 1:
        cib.refuse("there are several sets of defaults: name one with 'set update'", invocation.at)
    elif sets or any(pair.value.text for pair in settings):
        _set_defaults(cib, sets[0] if sets else _add_defaults_set(cib, invocation, {}), settings)


@_defaults_command("set create")
def create_defaults_set(cib: Cib, invocation: Invocation) -> None:
    parts = words_by_keyword(invocation.words, "meta", "rule")
    options = {pair.name.text: pair.value for pair in parse_pairs(parts[""]) if pair.value.text}
    settings = parse_pairs(parts["meta"])
    rule = parse_rule(parts["rule"]) if parts["rule"] else None
    nvset = _add_defaults_set(cib, invocation, options)
    if rule is not None:
        add_rule(cib, nvset, rule, {"score": "INFINITY" if needs_scores(cib) else None})
    _set_defaults(cib, nvset, settings)


@_defaults_command("set update")
def update_defaults_set(cib: Cib, invocation: Invocation) -> None:
    settings = parse_pairs(invocation.words[2:])
    if nvset := require_element(cib, invocation.words[0], "set of defaults", _DEFAULTS_SET_TAG):
        _set_defaults(cib, nvset, settings)


@_defaults_command("set delete", "set remove")
def delete_defaults_set(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, _DEFAULTS_SET_TAG)


def _add_defaults_set(cib: Cib, invocation: Invocation, options: Attributes) -> Element:
    tag = _defaults_tag(invocation)
    id_ = cib.new_id(
        f"{tag}-options" if cib.targets.pcs.before("0.10") else f"{tag}-{_DEFAULTS_SET_TAG}"
    )
    return cib.add(cib.section(tag), _DEFAULTS_SET_TAG, invocation.at, {"id": id_, **options})


def _set_defaults(cib: Cib, nvset: Element, settings: Sequence[PcsPair]) -> None:
    cib.set_pairs(nvset, settings, name_in_id=_MAX_NAME_LENGTH_IN_ID)


_TARGET_ATTRIBUTES = {"node": "target", "": "target", "regexp": "target-pattern"}
"""The CIB attribute for each prefix in `node%NAME`, `NAME` and `regexp%PATTERN`."""


@command("stonith level add")
def add_level(cib: Cib, invocation: Invocation) -> None:
    index, target_word, *arguments = invocation.words
    target = _parse_target(target_word)
    devices = [word for word in arguments if "=" not in word.text]
    options = {
        pair.name.text: pair.value
        for pair in parse_pairs(word for word in arguments if "=" in word.text)
    }
    attributes: dict[str, Word | str] = {
        "id": cib.new_id(f"fl-{next(iter(target.values())).text}-{index.text}"),
        "index": index,
        "devices": _join_devices(cib, devices),
    }
    cib.add(
        cib.section("fencing-topology"),
        "fencing-level",
        invocation.at,
        attributes | target | options,
    )


@command("stonith level delete", "stonith level remove")
def delete_level(cib: Cib, invocation: Invocation) -> None:
    index = invocation.words[0]
    for wanted in _level_selectors(cib, invocation.words[1:]):
        if _remove_levels(cib, {"index": index, **wanted}):
            return


@command("stonith level clear")
def clear_levels(cib: Cib, invocation: Invocation) -> None:
    for wanted in _level_selectors(cib, invocation.words):
        _remove_levels(cib, wanted)


def _parse_target(word: Word) -> dict[str, Word]:
    """Returns the attributes for the target of a fencing level."""
    kind, value = word.split_type()
    if kind == "attrib" and (pair := value.pair()):
        return {"target-attribute": pair.name, "target-value": pair.value}
    if kind not in _TARGET_ATTRIBUTES:
        raise InvalidCommandError(
            "invalid target of a fencing level",
            word.at,
            expected="NODE, regexp%PATTERN or attrib%NAME=VALUE",
        )
    return {_TARGET_ATTRIBUTES[kind]: value}


def _join_devices(cib: Cib, words: Sequence[Word]) -> Word:
    """Returns the devices as one comma-separated word, and records commas in the command as an old form."""
    for word in words:
        if "," in word.text:
            instead = word.text.replace(",", " ").strip()
            old = OldForm(word.at, "a comma between fence devices", "0.12", instead)
            cib.notices.old_forms.append(old)
    return Word(",".join(word.text for word in words), span_of_words(words[0], words))


def _level_selectors(cib: Cib, words: Sequence[Word]) -> list[dict[str, Word]]:
    """Returns the alternative sets of attributes that select the levels to remove. In the old form, the
    first word may be a target or a device, so there are two alternatives."""
    (_, words_without_keyword), *parts = split_at_keywords(words, "target", "stonith")
    wanted: dict[str, Word] = {}
    for keyword, arguments in parts:
        if keyword and arguments:
            is_target = keyword.text == "target"
            wanted |= (
                _parse_target(arguments[0])
                if is_target
                else {"devices": _join_devices(cib, arguments)}
            )
    if not words_without_keyword:
        return [wanted]
    what = "a target or device without a keyword"
    old = OldForm(
        span_of_words(words_without_keyword[0], words_without_keyword),
        what,
        "0.12",
        "target NODE stonith DEVICE",
    )
    cib.notices.old_forms.append(old)
    devices = (
        {"devices": _join_devices(cib, words_without_keyword[1:])}
        if words_without_keyword[1:]
        else {}
    )
    return [
        _parse_target(words_without_keyword[0]) | devices,
        {"devices": Word(",".join(word.text for word in words_without_keyword), old.at)},
    ]


def _remove_levels(cib: Cib, wanted: Mapping[str, Word]) -> bool:
    """Removes the fencing levels that have these attributes. Returns whether there were any."""
    section = cib.configuration.first("fencing-topology")
    if section is None:
        return False
    levels = [
        level
        for level in cib.scan_children(section)
        if all(level.get(name) == value.text for name, value in wanted.items())
    ]
    for level in levels:
        cib.remove(level)
    return bool(levels)


@command("tag create")
def create_tag(cib: Cib, invocation: Invocation) -> None:
    require_different(invocation.words)
    tag = cib.add(cib.section("tags"), "tag", invocation.at, {"id": invocation.words[0]})
    for name in invocation.words[1:]:
        cib.resource_named(name)
        cib.add(tag, "obj_ref", name.at, {"id": name})


@command("tag update")
def update_tag(cib: Cib, invocation: Invocation) -> None:
    _, *changes = split_at_keywords(invocation.words[1:], "add", "remove")
    require_different(name for _, part in changes for name in part)
    before, after = option_value(invocation, "--before"), option_value(invocation, "--after")
    tag = require_element(cib, invocation.words[0], "tag", "tag")
    if tag is None:
        return
    names = {name.text for _, part in changes for name in part}
    for old in [member for member in cib.scan_children(tag) if member.id in names]:
        cib.remove(old)
    ids = [child.id for child in tag.children]
    neighbour = before or after
    # Insert at the neighbour's index for --before, one further for --after, and otherwise at the end.
    index = (
        ids.index(neighbour.text) + (not before)
        if neighbour and neighbour.text in ids
        else len(ids)
    )
    added = (name for word, part in changes if word and word.text == "add" for name in part)
    for offset, name in enumerate(added):
        cib.resource_named(name)
        cib.add(tag, "obj_ref", name.at, {"id": name}, index=index + offset)
    if not tag.children:
        cib.remove(tag)


@command("tag delete", "tag remove")
def delete_tags(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, "tag")


_ALERT_LISTS = {"options": "instance_attributes", "meta": "meta_attributes"}


class _AlertSettings(NamedTuple):
    """The settings of an alert or recipient."""

    own: dict[str, Word | None]
    """The XML attributes of the element. None removes one."""
    lists: dict[str, list[PcsPair]]
    """The pairs, by the tag of their list."""

    def store(self, cib: Cib, element: Element) -> None:
        cib.update(element, self.own)
        for tag, settings in self.lists.items():
            cib.set_list(element, tag, sorted_by_name(settings), as_first_child=True)


def _parse_alert_settings(words: Sequence[Word]) -> _AlertSettings:
    parts = words_by_keyword(words, *_ALERT_LISTS)
    lists = {tag: parse_pairs(parts[keyword]) for keyword, tag in _ALERT_LISTS.items()}
    return _AlertSettings(
        {
            pair.name.text: pair.value if pair.value.text else None
            for pair in parse_pairs(parts[""])
        },
        lists,
    )


@command("alert create")
def create_alert(cib: Cib, invocation: Invocation) -> None:
    settings = _parse_alert_settings(invocation.words)
    if not settings.own.get("path"):
        raise InvalidCommandError("the path of the alert is missing", invocation.at)
    id_ = settings.own.pop("id", None) or cib.new_id("alert")
    settings.store(cib, cib.add(cib.section("alerts"), "alert", invocation.at, {"id": id_}))


@command("alert recipient add")
def add_recipient(cib: Cib, invocation: Invocation) -> None:
    settings = _parse_alert_settings(invocation.words[1:])
    if alert := require_element(cib, invocation.words[0], "alert", "alert"):
        id_ = settings.own.pop("id", None) or cib.new_id(f"{alert.id}-recipient")
        settings.store(cib, cib.add(alert, "recipient", invocation.at, {"id": id_}))


@command("alert update", "alert recipient update")
def update_alert_or_recipient(cib: Cib, invocation: Invocation) -> None:
    tag = invocation.name[-2].text
    settings = _parse_alert_settings(invocation.words[1:])
    if element := require_element(cib, invocation.words[0], tag, tag):
        settings.store(cib, element)


@command("alert delete", "alert remove", "alert recipient delete", "alert recipient remove")
def delete_alert_or_recipient(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, "alert", "recipient")


_SCOPES = {"xpath": "xpath", "id": "reference"}
_ASSIGNEE_TAGS = {"user": "acl_target", "group": "acl_group"}
Permission = tuple[Span, Word, Attributes]
"""The span of a permission, its kind (read, write or deny), and the attribute for its scope."""


@command("acl role create")
def create_role(cib: Cib, invocation: Invocation) -> None:
    attributes = {"id": invocation.words[0]}
    words = invocation.words[1:]
    if words and (pair := words[0].pair()) and pair.name.text == "description":
        attributes["description"], words = pair.value, words[1:]
    permissions = _parse_permissions(words)
    _add_permissions(
        cib, cib.add(cib.section("acls"), "acl_role", invocation.at, attributes), permissions
    )


@command("acl permission add")
def add_permission(cib: Cib, invocation: Invocation) -> None:
    name, permissions = (
        invocation.words[0],
        _parse_permissions(invocation.words[1:]),
    )
    role = cib.find(name.text, "acl_role")
    _add_permissions(
        cib,
        role or cib.add(cib.section("acls"), "acl_role", invocation.at, {"id": name}),
        permissions,
    )


def _parse_permissions(words: Sequence[Word]) -> list[Permission]:
    permissions: list[Permission] = []
    # A permission is three words: the kind, `xpath` or `id`, and the value.
    for start in range(0, len(words), 3):
        kind, *scope_words = words[start : start + 3]
        if scope_words[0].text.lower() not in _SCOPES:
            raise InvalidCommandError("invalid scope of a permission", scope_words[0].at)
        scope = {_SCOPES[scope_words[0].text.lower()]: scope_words[1]}
        permissions.append(
            (span_of_words(kind, scope_words), kind.with_text(kind.text.lower()), scope)
        )
    return permissions


def _add_permissions(cib: Cib, role: Element, permissions: Sequence[Permission]) -> None:
    for at, kind, scope in permissions:
        attributes = {"id": cib.new_id(f"{role.id}-{kind.text}"), "kind": kind, **scope}
        cib.add(role, "acl_permission", at, attributes)


@command("acl permission delete", "acl permission remove")
def delete_permission(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, "acl_permission")


@command("acl role delete", "acl role remove")
def delete_role(cib: Cib, invocation: Invocation) -> None:
    name = invocation.words[0]
    remove_named(cib, [name], "acl_role")
    for assignee in _find_assignees(cib, None, *_ASSIGNEE_TAGS.values()):
        _unassign(cib, invocation, assignee, name)


@command("acl user create", "acl group create")
def create_assignee(cib: Cib, invocation: Invocation) -> None:
    tag = _ASSIGNEE_TAGS[invocation.name[1].text]
    attributes = {"id": invocation.words[0]}
    assignee = cib.add(cib.section("acls"), tag, invocation.at, attributes)
    for role in invocation.words[1:]:
        _assign(cib, assignee, role)


@command("acl user delete", "acl user remove")
def delete_user(cib: Cib, invocation: Invocation) -> None:
    for user in _find_assignees(cib, invocation.words[0], "acl_target"):
        cib.remove(user)


@command("acl group delete", "acl group remove")
def delete_group(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, "acl_group")


@command("acl role assign")
def assign_role(cib: Cib, invocation: Invocation) -> None:
    if assignee := _require_assignee(cib, invocation):
        _assign(cib, assignee, invocation.words[0])


@command("acl role unassign")
def unassign_role(cib: Cib, invocation: Invocation) -> None:
    if assignee := _require_assignee(cib, invocation):
        _unassign(cib, invocation, assignee, invocation.words[0])


def _require_assignee(cib: Cib, invocation: Invocation) -> Element | None:
    """Returns the user or group that `ROLE [to|from] [user|group] NAME` names. Records an error and returns
    None if there is none."""
    _, *between, name = invocation.words
    tags = [_ASSIGNEE_TAGS[word.text] for word in between if word.text in _ASSIGNEE_TAGS]
    matches = [
        assignee
        for tag in tags or _ASSIGNEE_TAGS.values()
        for assignee in _find_assignees(cib, name, tag)
    ]
    if not matches:
        cib.report_undefined(name, "user or group", ("acl_group",))
    return matches[0] if matches else None


def _find_assignees(cib: Cib, name: Word | None, *tags: str) -> list[Element]:
    """Returns the ACL users or groups with one of these tags, and with this name if one is given."""
    section = cib.configuration.first("acls")
    children = () if section is None else cib.scan_children(section)
    return [
        child for child in children if child.tag in tags and (name is None or child.id == name.text)
    ]


def _assign(cib: Cib, assignee: Element, role: Word) -> None:
    require_element(cib, role, "role", "acl_role")
    cib.add(assignee, "role", role.at, {"id": role})


def _unassign(cib: Cib, invocation: Invocation, assignee: Element, role: Word) -> None:
    references = [child for child in cib.scan_children(assignee) if child.id == role.text]
    for reference in references:
        cib.remove(reference)
    if references and not assignee.children and "--autodelete" in invocation.options:
        cib.remove(assignee)


@command("cluster edit", "config restore", "config checkpoint restore", "config import-cman")
def skip_replacement(_cib: Cib, invocation: Invocation) -> None:
    raise NotUnderstoodError("the configuration that it loads is not in this file", invocation.at)


@command(
    *("booth create", "booth delete", "booth remove", "cluster rename", "cluster localnode"),
    *("cluster node rename-cib", "cluster node rename-corosync"),
)
def skip_unknown_effect(_cib: Cib, invocation: Invocation) -> None:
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
def record_unchecked(cib: Cib, invocation: Invocation) -> None:
    """Records a command as not checked. No check of the other commands depends on its effect."""
    why = "a command whose settings hadoctor does not read"
    cib.notices.unchecked.append(Unchecked(why, invocation.at))
