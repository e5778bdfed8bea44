"""Everything besides the text itself that affects how crm text is read."""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from hadoctor.target import CRMSHS, Target

_ROLES = ("Stopped", "Started", "Promoted", "Unpromoted", "Master", "Slave")
_OPERATION = (
    "id",
    "name",
    "interval",
    "description",
    "start-delay",
    "interval-origin",
    "timeout",
    "enabled",
    "record-pending",
    "role",
    "on-fail",
)


class Lists(NamedTuple):
    """Lists that the shell takes from the schema of the CIB; the defaults are those of 3.7 and
    later."""

    roles: tuple[str, ...] = _ROLES
    actions: tuple[str, ...] = ("start", "promote", "demote", "stop")
    kinds: tuple[str, ...] = ("Optional", "Mandatory", "Serialize")
    expression_types: tuple[str, ...] = ("string", "integer", "number", "version")
    operation: frozenset[str] = frozenset(_OPERATION)
    """Names that are attributes of an operation; any other name is a parameter."""
    promoted: bool = True
    """The schema knows the roles Promoted and Unpromoted."""
    permissions: bool = True
    """Roles have `acl_permission` elements instead of `read`, `write` and `deny`."""


def lists_of(schema: str) -> Lists:
    """The lists for a schema, given its version, e.g. `3.9`."""
    major, _, minor = schema.partition(".")
    if not (major.isdigit() and minor.isdigit()):
        return Lists()
    version = (int(major), int(minor))
    lists = Lists(permissions=version >= (2, 0))
    if version < (3, 7):
        roles = tuple(role for role in _ROLES if not role.lower().endswith("promoted"))
        lists = lists._replace(roles=roles, promoted=False)
    if version < (3, 5):
        lists = lists._replace(expression_types=("string", "number", "version"))
    if version < (3, 0):
        lists = lists._replace(operation=lists.operation | {"requires"})
    return lists


_NEWER = {"Master": "Promoted", "Slave": "Unpromoted"}
_OLDER = {"Promoted": "Master", "Unpromoted": "Slave"}


def container_types(crmsh: Target) -> tuple[str, ...]:
    """The kinds of containers that the shell knows."""
    if crmsh.since("5"):
        return ("docker", "podman")
    return ("docker", "podman", "rkt") if crmsh.since("4.6.1") else ("docker", "rkt")


def node_types(crmsh: Target) -> tuple[str, ...]:
    """The types of nodes that the shell knows, its default first."""
    if crmsh.since("5"):
        return ("member", "remote")
    return (
        ("member", "ping", "remote")
        if crmsh.since("4.6.2")
        else ("normal", "member", "ping", "remote")
    )


class Dialect(NamedTuple):
    crmsh: Target = CRMSHS["4.4"]
    nodes: tuple[str, ...] = ()
    """Names of the nodes in the CIB when the statement is read."""
    session: bool = False
    """The statement was typed or is in a script, rather than in a file to load."""
    lists: Lists = Lists()
    keeps_roles: bool = False
    """crmsh 5 keeps Master and Slave when it reads back its own output to compare it."""

    @property
    def five(self) -> bool:
        return self.crmsh.since("5")

    def role(self, text: str, name: str = "role") -> str:
        """A role as the shell stores it: with the names that the schema knows, and in crmsh 5 with
        those that it prefers. `name` is the attribute; values other than roles stay as they are."""
        if name not in ("role", "target-role"):
            return text
        if not self.lists.promoted:
            return _OLDER.get(text, text)
        return _NEWER.get(text, text) if self.five and not self.keeps_roles else text


@lru_cache(maxsize=256)
def provider(type: str) -> str:
    """The provider that the shell uses for an OCF agent written without one."""
    from hadoctor.model.pacemaker.agents import ocf_providers

    found = ocf_providers(type)
    if not found or "heartbeat" in found:
        return "heartbeat"
    return "pacemaker" if "pacemaker" in found else found[0]
