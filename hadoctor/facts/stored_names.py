"""Keeps the names under which fields are stored, so that a field can be renamed without changing a format.
This module also runs under Python 3.6."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

Record = TypeVar("Record", bound=type)

_STORED_NAMES: dict[type, dict[str, str]] = {}


def stored_as(**stored_names: str) -> Callable[[Record], Record]:
    """Returns a decorator for a named tuple whose fields have other names in JSON, given as
    `field="name"`."""

    def declare(kind: Record) -> Record:
        _STORED_NAMES[kind] = stored_names
        return kind

    return declare


def stored_name(kind: type, field: str) -> str:
    """Returns the name of a field in JSON."""
    return _STORED_NAMES[kind].get(field, field) if kind in _STORED_NAMES else field


def fields_by_stored_name(kind: Any) -> dict[str, str]:
    """Returns the fields of a named tuple by their names in JSON; empty for any other type."""
    return {stored_name(kind, field): field for field in getattr(kind, "_fields", ())}


def stored_fields(record: Any) -> dict[str, Any]:
    """Returns the values of a named tuple by their names in JSON."""
    return {stored_name(type(record), field): value for field, value in record._asdict().items()}
