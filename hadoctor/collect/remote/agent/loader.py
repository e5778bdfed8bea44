"""Loads modules from their source, in memory. This file is run as it is, so its annotations are quoted."""

import functools
import gc
import sys
import types
import typing

_READS_TYPES = "hadoctor.facts.serialize"


def main(modules: "list[tuple[str, str]]") -> None:
    """`modules`: names and sources, each after those that it imports."""
    # Nearly all that the start creates stays in use, so searching it for garbage is wasted time.
    gc.set_threshold(100_000)
    vars(typing).setdefault("Protocol", object)
    vars(functools).setdefault("cache", functools.lru_cache(None))
    old = sys.hexversion < (0x030A0000 if _READS_TYPES in dict(modules) else 0x03070000)
    if old:
        vars(types).setdefault("UnionType", typing.Union)
        vars(typing).update(
            get_origin=lambda kind: kind.origin if isinstance(kind, _Generic) else None,
            get_args=lambda kind: kind.args,
            get_type_hints=lambda kind: {key: one() for key, one in kind.__annotations__.items()},
        )
    for name, source in modules:
        scope = vars(_module(name))
        exec(compile(_rewritten(name, source, scope) if old else source, name, "exec"), scope)


def _module(name: str) -> types.ModuleType:
    """Packages stay empty unless their source is sent."""
    if name not in sys.modules:
        sys.modules[name] = types.ModuleType(name)
        package, _, last = name.rpartition(".")
        if package:
            setattr(_module(package), last, sys.modules[name])
    return sys.modules[name]


def _rewritten(name: str, source: str, scope: "dict[str, typing.Any]") -> "typing.Any":
    """An older Python parses today's types, but cannot evaluate them. So the type of a field becomes
    a function that builds it, an alias the result of one, and all other annotations are dropped."""
    import ast

    builders = scope["__types__"] = []

    def replaced(node: "typing.Any", form: str) -> "typing.Any":
        builders.append(functools.partial(_type, node, scope))
        return ast.parse(form.format(len(builders) - 1), mode="eval").body

    tree = ast.parse(source, name)
    tree.body = [one for one in tree.body if getattr(one, "module", "") != "__future__"]
    for one in tree.body:
        if isinstance(one, ast.Assign) and isinstance(one.value, (ast.BinOp, ast.Subscript)):
            alias = getattr(one.targets[0], "id", "").lstrip("_")
            if alias[:1].isupper() and not alias.isupper():
                one.value = replaced(one.value, "__types__[{}]()")
    for node in ast.walk(tree):
        if isinstance(node, ast.AnnAssign):
            node.annotation = replaced(node.annotation, "__types__[{}]")
        elif isinstance(node, ast.arg):
            node.annotation = None
        elif isinstance(node, ast.FunctionDef):
            node.returns = None
    return tree


class _Generic:
    def __init__(self, origin: object, args: "tuple[object, ...]") -> None:
        self.origin = origin
        self.args = args


def _type(node: "typing.Any", scope: "dict[str, typing.Any]") -> "typing.Any":
    import ast

    if isinstance(node, ast.BinOp):
        args: tuple[object, ...] = ()
        for side in (_type(node.left, scope), _type(node.right, scope)):
            args += side.args if getattr(side, "origin", None) is typing.Union else (side,)
        return _Generic(typing.Union, args)
    if isinstance(node, ast.Subscript):
        inner: typing.Any = node.slice
        found = _type(inner.value if type(inner).__name__ == "Index" else inner, scope)
        return _Generic(_type(node.value, scope), found if isinstance(found, tuple) else (found,))
    if isinstance(node, (ast.Tuple, ast.List)):
        return tuple(_type(elt, scope) for elt in node.elts)
    found = eval(compile(ast.Expression(node), "a type", "eval"), scope)
    return type(None) if found is None else found
