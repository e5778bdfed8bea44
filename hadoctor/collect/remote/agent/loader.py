"""Loads modules from their source, in memory. This file is run as it is, so its annotations are quoted."""

import functools
import gc
import sys
import types
import typing

_TYPE_READING_MODULE = "hadoctor.facts.serialize"
"""The module that evaluates the types of fields at run time. That needs Python 3.10 for `X | Y`, so a
program with this module is rewritten for more versions of Python."""


def main(modules: "list[tuple[str, str]]") -> None:
    """Loads `modules`: pairs of a name and source code, each after the modules that it imports."""
    # Nearly all objects that are created at startup stay in use, so garbage collection would waste time.
    gc.set_threshold(100_000)
    # Python 3.6 has neither of these.
    vars(typing).setdefault("Protocol", object)
    vars(functools).setdefault("cache", functools.lru_cache(None))
    # The numbers are Python 3.10 and 3.7, which introduced `from __future__ import annotations`.
    is_old_python = sys.hexversion < (
        0x030A0000 if _TYPE_READING_MODULE in dict(modules) else 0x03070000
    )
    if is_old_python:
        # These substitutes understand the `_Generic` objects and the functions that `_rewritten` creates.
        vars(types).setdefault("UnionType", typing.Union)
        vars(typing).update(
            get_origin=lambda kind: kind.origin if isinstance(kind, _Generic) else None,
            get_args=lambda kind: kind.args,
            get_type_hints=lambda kind: {
                key: build() for key, build in kind.__annotations__.items()
            },
        )
    for name, source in modules:
        scope = vars(_module(name))
        exec(
            compile(_rewritten(name, source, scope) if is_old_python else source, name, "exec"),
            scope,
        )


def _module(name: str) -> types.ModuleType:
    """Returns a module, and creates it and its packages if needed. Packages stay empty unless their source
    is sent."""
    if name not in sys.modules:
        sys.modules[name] = types.ModuleType(name)
        package, _, last = name.rpartition(".")
        if package:
            setattr(_module(package), last, sys.modules[name])
    return sys.modules[name]


def _rewritten(name: str, source: str, scope: "dict[str, typing.Any]") -> "typing.Any":
    """Returns the syntax tree of a module, rewritten for a Python that can parse modern types but not
    evaluate them.

    The type of a field becomes a function that builds the type, and an alias becomes the result of such a
    function. All other annotations are dropped."""
    import ast

    builders = scope["__types__"] = []

    def defer(node: "typing.Any", template: str) -> "typing.Any":
        builders.append(functools.partial(_type, node, scope))
        return ast.parse(template.format(len(builders) - 1), mode="eval").body

    tree = ast.parse(source, name)
    tree.body = [
        statement for statement in tree.body if getattr(statement, "module", "") != "__future__"
    ]
    for statement in tree.body:
        if isinstance(statement, ast.Assign) and isinstance(
            statement.value, (ast.BinOp, ast.Subscript)
        ):
            alias = getattr(statement.targets[0], "id", "").lstrip("_")
            # A type alias is recognised by its name in CamelCase.
            if alias[:1].isupper() and not alias.isupper():
                statement.value = defer(statement.value, "__types__[{}]()")
    for node in ast.walk(tree):
        if isinstance(node, ast.AnnAssign):
            node.annotation = defer(node.annotation, "__types__[{}]")
        elif isinstance(node, ast.arg):
            node.annotation = None
        elif isinstance(node, ast.FunctionDef):
            node.returns = None
    return tree


class _Generic:
    """A substitute for a subscripted type or a union, such as `list[int]`."""

    def __init__(self, origin: object, args: "tuple[object, ...]") -> None:
        self.origin = origin
        self.args = args


def _type(node: "typing.Any", scope: "dict[str, typing.Any]") -> "typing.Any":
    """Evaluates the syntax tree of a type."""
    import ast

    if isinstance(node, ast.BinOp):
        args: tuple[object, ...] = ()
        for side in (_type(node.left, scope), _type(node.right, scope)):
            args += side.args if getattr(side, "origin", None) is typing.Union else (side,)
        return _Generic(typing.Union, args)
    if isinstance(node, ast.Subscript):
        inner: typing.Any = node.slice
        # Before Python 3.9, a subscript is wrapped in an `ast.Index`.
        parameters = _type(inner.value if type(inner).__name__ == "Index" else inner, scope)
        return _Generic(
            _type(node.value, scope), parameters if isinstance(parameters, tuple) else (parameters,)
        )
    if isinstance(node, (ast.Tuple, ast.List)):
        return tuple(_type(elt, scope) for elt in node.elts)
    value = eval(compile(ast.Expression(node), "a type", "eval"), scope)
    return type(None) if value is None else value
