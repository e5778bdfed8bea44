"""Everything besides the text itself that affects how crm text is read: the release of the shell, and
the schema of the CIB."""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from hadoctor.target import CRMSH_TARGETS, Target

_ROLES = ("Stopped", "Started", "Promoted", "Unpromoted", "Master", "Slave")
_OPERATION_ATTRIBUTES = (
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


class SchemaValues(NamedTuple):
    """The allowed values that the shell takes from the schema of the CIB. The defaults are those of schema
    3.7 and later."""

    roles: tuple[str, ...] = _ROLES
    actions: tuple[str, ...] = ("start", "promote", "demote", "stop")
    kinds: tuple[str, ...] = ("Optional", "Mandatory", "Serialize")
    """The kinds of order constraints."""
    expression_types: tuple[str, ...] = ("string", "integer", "number", "version")
    operation_attributes: frozenset[str] = frozenset(_OPERATION_ATTRIBUTES)
    """Names that are attributes of an operation; any other name is a parameter."""
    knows_promoted_role: bool = True
    """Whether the schema knows the roles Promoted and Unpromoted."""
    has_acl_permission: bool = True
    """Whether ACL roles have `acl_permission` elements instead of `read`, `write` and `deny`."""


def schema_values(schema: str) -> SchemaValues:
    """Returns the allowed values for a schema version such as `3.9`."""
    major, _, minor = schema.partition(".")
    if not (major.isdigit() and minor.isdigit()):
        return SchemaValues()
    version = (int(major), int(minor))
    values = SchemaValues(has_acl_permission=version >= (2, 0))
    if version < (3, 7):
        roles = tuple(role for role in _ROLES if not role.lower().endswith("promoted"))
        values = values._replace(roles=roles, knows_promoted_role=False)
    if version < (3, 5):
        values = values._replace(expression_types=("string", "number", "version"))
    if version < (3, 0):
        values = values._replace(operation_attributes=values.operation_attributes | {"requires"})
    return values


_NEW_ROLE_NAMES = {"Master": "Promoted", "Slave": "Unpromoted"}
_OLD_ROLE_NAMES = {"Promoted": "Master", "Unpromoted": "Slave"}


def container_types(crmsh: Target) -> tuple[str, ...]:
    """Returns the container technologies that the shell supports in bundles."""
    if crmsh.since("5"):
        return ("docker", "podman")
    return ("docker", "podman", "rkt") if crmsh.since("4.6.1") else ("docker", "rkt")


def node_types(crmsh: Target) -> tuple[str, ...]:
    """Returns the node types that the shell knows, with its default first."""
    if crmsh.since("5"):
        return ("member", "remote")
    return (
        ("member", "ping", "remote")
        if crmsh.since("4.6.2")
        else ("normal", "member", "ping", "remote")
    )


class Dialect(NamedTuple):
    """The release of the shell and the circumstances in which it reads a statement."""

    crmsh: Target = CRMSH_TARGETS["4.4"]
    nodes: tuple[str, ...] = ()
    """Names of the nodes in the CIB when the statement is read."""
    session: bool = False
    """Whether the statement was typed or is in a script, rather than in a file for `crm configure load`."""
    schema_values: SchemaValues = SchemaValues()
    """The lists of allowed values in the schema of the CIB."""
    keeps_roles: bool = False
    """Whether Master and Slave stay unchanged. crmsh 5 keeps them when it reads back its own output."""
    in_cluster: bool = False
    """Whether the CIB has nodes even if `nodes` is empty, see `implied_levels.py`."""

    @property
    def is_crmsh_5_or_later(self) -> bool:
        """Returns whether the shell is crmsh 5 or later."""
        return self.crmsh.since("5")

    def role(self, text: str, name: str = "role") -> str:
        """Returns a role as the shell stores it: under the name that the schema knows, and in crmsh 5 under
        the newer name.

        `name` is the attribute. The values of attributes that are not roles stay as they are."""
        if name not in ("role", "target-role"):
            return text
        if not self.schema_values.knows_promoted_role:
            return _OLD_ROLE_NAMES.get(text, text)
        return (
            _NEW_ROLE_NAMES.get(text, text)
            if self.is_crmsh_5_or_later and not self.keeps_roles
            else text
        )


@lru_cache(maxsize=256)
def default_provider(type: str) -> str:
    """Returns the provider that the shell uses for an OCF agent that is written without one."""
    from hadoctor.model.pacemaker.agents import ocf_providers

    providers = ocf_providers(type)
    if not providers or "heartbeat" in providers:
        return "heartbeat"
    return "pacemaker" if "pacemaker" in providers else providers[0]
