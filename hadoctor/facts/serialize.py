"""Converts facts to JSON and back: a NamedTuple becomes an object with its fields, a tuple a list.

The JSON may be untrusted, so values are built strictly by the types of the fields. Anything else is
rejected with its path in the JSON. Missing fields get their defaults, and unknown ones are ignored, as they
come from a newer release. This module also runs on remote nodes, under Python 3.6."""

from __future__ import annotations

import types
import typing
from collections.abc import Callable, Mapping
from enum import Enum
from functools import cache
from typing import Any

from hadoctor.facts import Unknown
from hadoctor.facts.stored_names import fields_by_stored_name, stored_fields
from hadoctor.facts.stored_unknown import dump_unknown, load_unknown

NUMBER_LIMIT = 1 << 63
"""The bound for numbers, larger than any count, size or time. NaN (not a number) fails the comparison with
it, too."""

Reader = Callable[[Any], Any]


class LoadError(ValueError):
    """A value that does not fit its type, and its path."""

    def __init__(self, why: str, at: str = "") -> None:
        super().__init__(f"{at or 'the fact'} {why}")
        self.why = why
        self.at = at

    def within(self, part: str) -> LoadError:
        """Returns the same error, with the path as seen from the enclosing value."""
        return type(self)(self.why, part + self.at)


class UnknownValueError(LoadError):
    """A word that a newer release may have added to an enumeration."""


def dump(value: Any) -> Any:
    """Returns a fact, or a part of one, as JSON data."""
    if isinstance(value, Unknown):
        return dump_unknown(value)
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, tuple):
        if hasattr(value, "_fields"):
            return {name: dump(item) for name, item in stored_fields(value).items()}
        return [dump(item) for item in value]
    if isinstance(value, dict):
        return {str(key): dump(item) for key, item in value.items()}
    if value is None or isinstance(value, (str, int, float, bool)):
        return value
    raise TypeError(f"a fact cannot hold {type(value).__name__}")


def load(kind: Any, data: Any, at: str = "") -> Any:
    """Rebuilds a value of type `kind` from the output of `dump`, or raises LoadError. `at` is the path of
    the data, for error messages."""
    # A whole fact can always be unknown; a part only if its type allows it.
    unknown = None if at else load_unknown(data)
    if unknown is not None:
        return unknown
    try:
        return _reader_for(kind)(data)
    except LoadError as error:
        raise error.within(at or (kind.__name__ if hasattr(kind, "_fields") else "")) from None


@cache
def _reader_for(kind: Any) -> Reader:
    """Returns the function that reads a type. Cached, because inspecting a type takes longer than reading a
    value."""
    origin = typing.get_origin(kind)
    if origin in (typing.Union, types.UnionType):
        return _union_reader(typing.get_args(kind))
    if origin is tuple:
        return _tuple_reader(*typing.get_args(kind))
    if origin in (dict, Mapping):
        return _dict_reader(_reader_for(typing.get_args(kind)[1]))
    if isinstance(kind, type) and issubclass(kind, tuple) and hasattr(kind, "_fields"):
        return _named_tuple_reader(kind)
    if isinstance(kind, type) and issubclass(kind, Enum):
        return _enum_reader(kind)
    return _scalar_reader(kind)


def _scalar_reader(kind: Any) -> Reader:
    if kind is Any:
        return lambda data: data
    accepted = (int, float) if kind is float else kind

    def read_exact(data: Any) -> Any:
        if isinstance(data, kind):
            return data
        raise LoadError(f"is not of type {kind.__name__}")

    def read(data: Any) -> Any:
        if isinstance(data, (int, float)) and not -NUMBER_LIMIT < data < NUMBER_LIMIT:
            raise LoadError("is not a number that a node would report")
        if not isinstance(data, accepted) or (isinstance(data, bool) and kind in (int, float)):
            raise LoadError(f"is not of type {kind.__name__}")
        return float(data) if kind is float else data

    return read if kind in (int, float) else read_exact


def _enum_reader(kind: type[Enum]) -> Reader:
    def read(data: Any) -> Any:
        try:
            return kind(data)
        except ValueError:
            error = UnknownValueError if isinstance(data, str) else LoadError
            raise error(f"has an unknown value: {data!r:.60}") from None

    return read


def _union_reader(kinds: tuple[Any, ...]) -> Reader:
    choices = [(frozenset(fields_by_stored_name(kind)), _reader_for(kind)) for kind in kinds]

    def read(data: Any) -> Any:
        ordered = choices
        if isinstance(data, dict):  # the type that has most of its fields is meant
            ordered = sorted(choices, key=lambda choice: len(data.keys() - choice[0]))
        for _, reader in ordered:
            try:
                return reader(data)
            except UnknownValueError:
                raise
            except LoadError:
                continue
        raise LoadError("fits none of its types")

    return read


def _dict_reader(reader: Reader) -> Reader:
    def read(data: Any) -> Any:
        if not isinstance(data, dict):
            raise LoadError("is not an object")
        values = {}
        try:
            for key, item in data.items():
                values[str(key)] = reader(item)
        except LoadError as error:
            raise error.within(f".{key}") from None
        return values

    return read


def _tuple_reader(*kinds: Any) -> Reader:
    # `tuple[X, ...]` has one type for all elements; any other tuple has one for each position.
    repeated = len(kinds) == 2 and kinds[1] is Ellipsis
    readers = tuple(_reader_for(kind) for kind in kinds if kind is not Ellipsis)

    def read(data: Any) -> Any:
        if not isinstance(data, list):
            raise LoadError("is not a list")
        if not repeated and len(readers) != len(data):
            raise LoadError(f"has {len(data)} parts, not {len(readers)}")
        values: list[Any] = []
        try:
            for item in data:
                values.append(readers[0 if repeated else len(values)](item))
        except LoadError as error:
            raise error.within(f"[{len(values)}]") from None
        return tuple(values)

    return read


def _named_tuple_reader(kind: Any) -> Reader:
    field_of = fields_by_stored_name(kind)
    readers: dict[str, Reader] = {}

    def read(data: Any) -> Any:
        unknown = load_unknown(data)
        if unknown is not None:
            if kind is not Unknown:
                raise LoadError("cannot be unknown")
            return unknown
        if not isinstance(data, dict):
            raise LoadError("is not an object")
        if not readers:  # built on first use, because a type can contain itself
            hints = typing.get_type_hints(kind)
            readers.update((name, _reader_for(hints[field])) for name, field in field_of.items())
        fields = {}
        try:
            for name, item in data.items():
                if name in readers:
                    fields[field_of[name]] = readers[name](item)
        except LoadError as error:
            raise error.within(f".{name}") from None
        if len(fields) < len(readers):
            for name, field in field_of.items():
                if field not in fields and field not in kind._field_defaults:
                    raise LoadError(f"lacks the field {name!r}")
        return kind(**fields)

    return read
