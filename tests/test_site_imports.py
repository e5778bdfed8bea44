"""The names that the manual promises to site rules."""

import ast
import dis
import re
from importlib import import_module
from inspect import unwrap
from pathlib import Path

import pytest

ROOT = Path(__file__).parent.parent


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


def promised_rows():
    """Returns the module, the name and the members for each name in the table of the manual."""
    manual = (ROOT / "docs/site-rules.md").read_text()
    rows = re.findall(r"(?m)^\| `(hadoctor[\w.]+)` \|(.*?)\|(.*?)\|", manual)
    return [
        (module, name, set(re.findall(r"`(\w+)`", listed)))
        for module, names, listed in rows
        for name in re.findall(r"`(\w+)`", names)
    ]


@pytest.mark.parametrize(
    ("module", "name", "listed"), promised_rows(), ids=[name for _, name, _ in promised_rows()]
)
def test_the_manual_lists_present_names(module, name, listed):
    value = vars(import_module(module))[name]
    if listed:
        assert value.__module__ == module
        assert listed <= members(value)


def test_the_sample_rule_uses_only_listed_names():
    samples = re.findall(r"(?s)````python\n(.*?)````", (ROOT / "docs/site-rules.md").read_text())
    nodes = [node for sample in samples for node in ast.walk(ast.parse(sample))]
    rows = promised_rows()
    imported = {
        (node.module, alias.name)
        for node in nodes
        if isinstance(node, ast.ImportFrom)
        for alias in node.names
    }
    assert imported
    assert imported <= {(module, name) for module, name, _ in rows}
    attributes = {node.attr for node in nodes if isinstance(node, ast.Attribute)}
    assert attributes <= {member for _, _, listed in rows for member in listed}
