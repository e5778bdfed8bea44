"""The manual and the help name everything that the program has, and nothing else."""

from __future__ import annotations

import re

import pytest

from hadoctor.cli import COMMANDS
from hadoctor.cli.exit import Exit
from hadoctor.engine.registry import all_rules, find_group, find_rule
from hadoctor.model.pacemaker import agents
from hadoctor.report import FORMATS
from tests.cli.conftest import cli

from . import rule_list
from .pages import PAGES, ROOT, inline, text_of
from .words import options, parser

__all__ = ["cli"]
MANUAL = "\n".join(map(text_of, PAGES))
OPTION = re.compile(r"(?<![\w-])--[a-z][\w-]*")
OTHER_PROGRAM = re.compile(r"(pcs|crm|crm_\w+|cibadmin)\b")
OF_THE_READER = {"ACME001", "HADOCTOR_SOURCE"}
"""Names that the examples make up."""


def known(*commands: str) -> set[str]:
    return {name for command in commands for names in options(command) for name in names}


@pytest.mark.parametrize("command", ["", *COMMANDS])
def test_each_command_is_in_the_manual_and_each_option_has_a_help_text(command):
    assert f"hadoctor {command}" in MANUAL
    named = (one for one in parser(command).params if one.opts[0].startswith("-"))
    assert [one.opts for one in named if not one.help] == []


def test_formats_and_exit_codes_are_described():
    assert [name for name in FORMATS if f"`{name}`" not in MANUAL] == []
    codes = [code for name, code in vars(Exit).items() if name.isupper()]
    assert re.findall(r"(?m)^\| (\d) \|", MANUAL) == list(map(str, codes)), "one table has them"


@pytest.mark.parametrize("page", PAGES)
def test_options_in_the_text_exist(page):
    """Except in paragraphs and rows about the commands of other programs."""
    spans, unknown = list(inline(page, "code_inline")), []
    foreign = {line for line, span in spans if OTHER_PROGRAM.match(span.content)}
    for line, span in spans:
        first = span.content.partition(" ")[0]
        if line not in foreign and (first in COMMANDS or first.startswith("--")):
            allowed = known(first) if first in COMMANDS else known("", *COMMANDS)
            named = set(OPTION.findall(span.content))
            unknown += [(line, one) for one in named - allowed]
    assert unknown == []


@pytest.mark.parametrize("page", PAGES)
def test_rule_codes_exist(page):
    codes = set(re.findall(r"\b[A-Z]{2,4}\d{3}\b", text_of(page))) - OF_THE_READER
    assert [code for code in codes if not (find_rule(code) or find_group(code))] == []


def test_environment_variables():
    variable = re.compile(r"\bHADOCTOR_[A-Z_]+")
    files = (*ROOT.glob("hadoctor/**/*.py"), *ROOT.glob("packaging/scripts/*"))
    read = {name for file in files for name in variable.findall(file.read_text())}
    assert set(variable.findall(MANUAL)) - OF_THE_READER == read


@pytest.mark.parametrize("page", [*PAGES, "ARCHITECTURE.md", "CONTRIBUTING.md"])
def test_counts(page):
    """Numbers below 100 are about some of them."""
    counts = {"rules": len(all_rules()), "agents": len(list(agents.names()))}
    pattern = r"(?i)(more than )?\b(\d{3,})\s+(?:[a-z-]+\s+){0,3}?(rules|agents)\b"
    for at_least, number, what in re.findall(pattern, text_of(page)):
        assert int(number) < counts[what] if at_least else int(number) == counts[what]


def test_the_list_of_rules_is_current():
    if text_of(rule_list.PAGE) != rule_list.render():
        pytest.fail(f"{rule_list.PAGE} is out of date; run: {rule_list.COMMAND}", pytrace=False)
