"""The basics of printing an object in the crm language: its context, and how values and pairs are
quoted."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.model.crm.dump.tree import TreeNode
from hadoctor.target import Target


class UnprintableError(Exception):
    """The crm language cannot express an object, or the shell crashes while printing it."""


class PrintContext(NamedTuple):
    """Everything besides the object itself that affects how it is printed."""

    crmsh: Target
    nodes: tuple[str, ...] = ()
    """The names of the cluster's nodes, sorted."""
    references: Mapping[str, str] = {}
    """The ids that the shell has seen referenced, each with the tag of the referring list."""
    masked: bool = False
    """Whether secrets are replaced by stars, as in output for people."""

    def is_referenced(self, kind: str, identity: str | None) -> bool:
        return identity is not None and self.references.get(identity) == kind


def require_value(value: str | None) -> str:
    """Returns a value that the crm syntax requires. Raises UnprintableError if it is missing."""
    if value is None:
        raise UnprintableError
    return value


UNQUOTED_VALUE = re.compile(r"^[\w.-]+$")
"""A value that needs no quotes. Letters of any alphabet are allowed."""

SECRET_PREFIX = "passw"
"""Values of names with this prefix are replaced by stars (the shell's default pattern is `passw*`)."""

STARS = "******"


def quote(value: str) -> str:
    """Returns the value, in double quotes if it needs them.

    Only the double quote is escaped. A backslash is printed as it is, so it cannot be read back."""
    if UNQUOTED_VALUE.match(value):
        return value
    return '"' + value.replace('"', '\\"') + '"'


def format_pair(name: str, value: str | None) -> str:
    """Returns `name=value`, or only the name if there is no value."""
    if value is None:
        return name
    if UNQUOTED_VALUE.match(value):
        return f"{name}={value}"
    return f"{name}={quote(value)}"


def format_nvpair(node: TreeNode, context: PrintContext) -> str:
    """Returns an `<nvpair>` as a pair, as a pair with its id, or as a reference to another pair."""
    attributes = node.attributes
    name = attributes.get("name")
    value = attributes.get("value")
    if context.masked and name is not None and value is not None and name.startswith(SECRET_PREFIX):
        value = STARS
    reference = attributes.get("id-ref")
    if reference is not None:
        return f"@{reference}" if name is None else f"@{reference}:{name}"
    if name is None:
        raise UnprintableError
    identity = attributes.get("id")
    if context.references and context.is_referenced("nvpair", identity):
        return f"${identity}:{format_pair(name, value)}"
    return format_pair(name, value)


def format_set_id(identity: str) -> str:
    """Returns the id of a property set as it is written at the start of its statement."""
    return f"{identity}:" if UNQUOTED_VALUE.match(identity) else f'$id="{identity}"'
