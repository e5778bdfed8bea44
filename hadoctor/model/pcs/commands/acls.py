"""Access control: roles with their permissions, users and groups."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.model.pcs.arguments import NotUnderstoodError, needed, spanning
from hadoctor.model.pcs.cib import Attributes, Cib
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.names import defined, remove_named
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Word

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
