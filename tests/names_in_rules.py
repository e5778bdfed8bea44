"""Prints the names of hadoctor that the built-in rules use. It runs with any release, and
fixtures/released/README.md has the commands."""

import ast
import dis
import sys
from collections import defaultdict
from importlib import import_module
from inspect import unwrap
from pathlib import Path


def imports(nodes):
    """Returns the names that are imported from each module of hadoctor."""
    by_module = defaultdict(set)
    for node in nodes:
        if (
            isinstance(node, ast.ImportFrom)
            and not node.level
            and node.module.startswith("hadoctor")
        ):
            by_module[node.module] |= {alias.name for alias in node.names}
    return by_module


def members(owner):
    """Returns the names that a class defines, and the attributes that its `__init__` sets."""
    names = set()
    for base in owner.__mro__:
        if base.__module__.startswith("hadoctor"):
            names |= {*vars(base), *getattr(base, "__members__", ())}
            if code := getattr(unwrap(vars(base).get("__init__")), "__code__", None):
                steps = dis.get_instructions(code)
                names |= {step.argval for step in steps if step.opname == "STORE_ATTR"}
    return names


def used_members(nodes):
    """Returns the members of each class that a rule may use, judging by their names. The classes are those of
    the modules that rules import."""
    words = {node.attr for node in nodes if isinstance(node, ast.Attribute)}
    words |= {node.arg for node in nodes if isinstance(node, ast.keyword)}
    by_class = {}
    for module in imports(nodes):
        for name, value in vars(import_module(module)).items():
            if isinstance(value, type) and value.__module__ == module and name[0] != "_":
                used = {member for member in members(value) & words if member[0] != "_"}
                by_class[f"{module}:{name}"] = used
    return by_class


if __name__ == "__main__":
    files = sorted(Path("rules").rglob("*.py"))
    nodes = [node for path in files for node in ast.walk(ast.parse(path.read_text()))]
    table = {"imports": imports, "members": used_members}[sys.argv[1]](nodes)
    for place, names in sorted(table.items()):
        if names:
            print(place, *sorted(names))
