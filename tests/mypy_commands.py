"""A plugin with which mypy rejects code that turns a command into plain text, such as an f-string.

Such a command would lose its own row and its sudo. The check needs no test that reaches the line, and
cannot fail on a user's machine. It does not see a command whose declared type is only `str`."""

from __future__ import annotations

from collections.abc import Callable

from mypy.errorcodes import ErrorCode
from mypy.plugin import MethodContext, Plugin
from mypy.types import Instance, TupleType, Type, UnionType, get_proper_type

LOST_COMMAND = ErrorCode("lost-command", "A command must not become plain text", "General")
_COMMAND_TYPES = ("hadoctor.command.Command", "hadoctor.command.Instructions")
_METHODS = {
    f"{owner}.{method}"
    for owner in ("builtins.str", *_COMMAND_TYPES)
    # mypy checks an f-string as calls of `format`. ruff already rejects `%`.
    for method in ("format", "join", "__add__")
}


def _has_command(kind: Type) -> bool:
    kind = get_proper_type(kind)
    # The fields of a NamedTuple are left out, because its type may be recursive.
    is_tuple = (
        isinstance(kind, TupleType) and kind.partial_fallback.type.fullname == "builtins.tuple"
    )
    if is_tuple or isinstance(kind, UnionType):
        return any(map(_has_command, kind.items))
    return isinstance(kind, Instance) and (
        kind.type.fullname in _COMMAND_TYPES or any(map(_has_command, kind.args))
    )


def _check(call: MethodContext) -> Type:
    arguments = (kind for kinds in call.arg_types for kind in kinds)
    if any(map(_has_command, (call.type, *arguments))):
        message = "This makes a command plain text: use in_order() or sh(), or else mentioned()"
        call.api.fail(message, call.context, code=LOST_COMMAND)
    return call.default_return_type


class CommandPlugin(Plugin):
    def get_method_hook(self, fullname: str) -> Callable[[MethodContext], Type] | None:
        return _check if fullname in _METHODS else None


def plugin(_version: str) -> type[Plugin]:
    return CommandPlugin
