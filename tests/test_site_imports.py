"""The names that site rules may use: those in the manual, and those of the built-in rules of each release."""

import ast
import re
from importlib import import_module
from pathlib import Path

import pytest

from hadoctor.engine.old_names import install_old_names, read_renames
from tests.model.pacemaker.read import pacemaker as pacemaker_of
from tests.names_in_rules import imports, members

ROOT = Path(__file__).parent.parent
DROPPED = "hadoctor.model.firewall.managers:Ufw"
"""A class that 0.2 no longer had. No rule used it, but its field `active` shares its name with others."""


def released_rows(file_name):
    """Returns the first word and the further words of each line, from the files of all releases."""
    paths = (ROOT / "fixtures" / "released").rglob(file_name)
    lines = {line for path in paths for line in path.read_text().splitlines()}
    rows = sorted(line.split() for line in lines if not line.startswith("#"))
    assert len(rows) > 100
    return [(first, names) for first, *names in rows]


def test_what_released_rules_import_is_still_there():
    install_old_names()
    missing = [
        f"{module}:{name}"
        for module, names in released_rows("rule-imports.txt")
        for name in names
        if not hasattr(__import__(module, fromlist=names), name)
    ]
    assert missing == []


def test_the_members_that_released_rules_use_are_still_there():
    """Their examples do not reach every line of the rules."""
    install_old_names()
    missing = []
    for place, names in released_rows("rule-members.txt"):
        module, _, class_name = place.partition(":")
        if owner := getattr(import_module(module), class_name, None):
            missing += [f"{place}.{name}" for name in sorted(set(names) - members(owner))]
        else:
            missing.append(place)
    assert missing == [DROPPED]


def test_a_parameter_keeps_its_old_name():
    install_old_names()
    from hadoctor.model.pacemaker.relations import dependencies

    text = "primitive a Dummy\nprimitive b Dummy\ncolocation c 10: a b\n"
    pacemaker = pacemaker_of(text)
    assert any(dependencies(pacemaker, least=10).edges.values())
    assert not any(dependencies(pacemaker, least=11).edges.values())


def test_an_attribute_keeps_its_old_name():
    install_old_names()
    pacemaker = pacemaker_of("primitive a Dummy\nprimitive b Dummy\ngroup g a b\n")
    assert [resource.id for resource in pacemaker.top] == ["g"]
    assert pacemaker.translated is False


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
        old = {row.old.member for row in read_renames() if row.new[:2] == (module, name)}
        assert listed <= members(value) - old


def test_the_sample_rule_uses_only_listed_names():
    samples = re.findall(r"(?s)````python\n(.*?)````", (ROOT / "docs/site-rules.md").read_text())
    nodes = [node for sample in samples for node in ast.walk(ast.parse(sample))]
    rows = promised_rows()
    imported = {(module, name) for module, names in imports(nodes).items() for name in names}
    assert imported
    assert imported <= {(module, name) for module, name, _ in rows}
    attributes = {node.attr for node in nodes if isinstance(node, ast.Attribute)}
    assert attributes <= {member for _, _, listed in rows for member in listed}
