"""Loads modules from their source, in memory. This file is run as it is, so its annotations are quoted."""

import gc
import sys
import types
import typing


def main(modules: "list[tuple[str, str]]", program: str) -> None:
    """`modules`: names and sources, each after those that it imports."""
    # Nearly all that the start creates stays in use, so searching it for garbage is wasted time.
    gc.set_threshold(100_000)
    vars(typing).setdefault("Protocol", object)
    # Ours is only faster, and needs Python 3.7.
    sys.modules["hadoctor.util.record"] = typing
    for name, source in modules:
        exec(_compiled(name, source), vars(_module(name)))
    sys.modules["hadoctor.remote.agent.server"].serve(sys.modules[program])


def _module(name: str) -> types.ModuleType:
    """Packages stay empty unless their source is sent."""
    if name not in sys.modules:
        sys.modules[name] = types.ModuleType(name)
        package, _, last = name.rpartition(".")
        if package:
            setattr(_module(package), last, sys.modules[name])
    return sys.modules[name]


def _compiled(name: str, source: str) -> types.CodeType:
    if sys.hexversion >= 0x03070000:
        return compile(source, name, "exec")
    import ast

    # Python 3.6 parses today's annotations, but would evaluate them.
    tree = ast.parse(source, name)
    tree.body = [one for one in tree.body if getattr(one, "module", "") != "__future__"]
    for node in ast.walk(tree):
        for field in ("annotation", "returns"):
            if getattr(node, field, None) is not None:
                setattr(node, field, ast.copy_location(ast.Name("object", ast.Load()), node))
    return compile(tree, name, "exec")
