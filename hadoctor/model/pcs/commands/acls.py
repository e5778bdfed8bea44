"""The pcs commands for access control: roles with their permissions, users and groups.

Each handler applies one command to a model of the CIB."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.model.pcs import next_forms
from hadoctor.model.pcs.arguments import InvalidCommandError, span_of_words
from hadoctor.model.pcs.cib import Attributes, Cib, remove_named, require_element
from hadoctor.model.pcs.commands import command
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Word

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
    if not tags:
        next_forms.record(cib, name.at, "a name without 'user' or 'group'", "user|group NAME")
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
