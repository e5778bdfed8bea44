"""`--help` groups all options, and ends with examples that the real parser accepts."""

from __future__ import annotations

import re
import shlex
from itertools import takewhile

import pytest
from typer.main import get_command

from hadoctor.cli import COMMANDS, COMPLETE_VARIABLE, _full_app
from hadoctor.cli.exit import Exit
from hadoctor.cli.help import UNGROUPED
from hadoctor.cli.help_guides import EXIT_MEANINGS, GUIDES, VARIANTS

EVERY_PAGE = pytest.mark.parametrize("name", ["", *COMMANDS])


@pytest.fixture(scope="module")
def parsers():
    group = get_command(_full_app())
    return {"": group, **group.commands}


def flags(parser) -> set[str]:
    return {flag for one in parser.params for flag in one.opts if flag.startswith("-")}


@EVERY_PAGE
def test_every_option_has_a_group_and_examples_come_last(name, cli, parsers, monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    code, shown, _ = cli(f"{name} --help")
    assert code == 0
    assert shown.startswith(f"Usage: hadoctor {name}")
    assert max(shown) < "\u2600", "ocf:heartbeat: has become an emoji"
    assert [line for line in shown.splitlines() if len(line) > 80] == []
    *groups, ungrouped, examples = shown.split("\n\n")
    assert re.fullmatch(rf"{UNGROUPED}:\n  -h, --help .*", ungrouped), "add it to GUIDES"
    terms = re.findall(r"(?m)^  (?:(-\w), )?(--[\w-]+)", "\n".join(groups))
    variants = set(GUIDES[name].groups.get(VARIANTS, "").split())
    assert {flag for term in terms for flag in term if flag} == flags(parsers[name]) - variants
    assert re.fullmatch(rf"Examples:\n(  # .+\n  .*hadoctor {name}.*\n)+", examples)


@pytest.mark.parametrize(
    ("name", "common"),
    [
        ("check", "--verbose --fix --format"),
        ("diagnose", "--all --verbose --fix"),
        ("plan", "--stop --all --against --verbose"),
        ("history", "--all --since"),
        ("why", "--not-on --all"),
        ("generate", "--into --authkey"),
    ],
)
def test_the_first_screen_has_the_common_options(name, common, cli, monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    screen = "\n".join(cli(f"{name} --help").out.splitlines()[:24])
    assert set(common.split()) <= set(re.findall(r"(?m)^  (?:-\w, )?(--[\w-]+)", screen))


@pytest.mark.parametrize("variant", ["--pedantic"])
def test_a_variant_is_accepted_but_not_shown(variant, cli, parsers):
    assert variant not in cli("check --help").out
    assert parsers["check"].make_context("check", [variant]).params[variant[2:]]


@EVERY_PAGE
def test_the_parser_accepts_the_examples(name, parsers):
    for line in GUIDES[name].examples.values():
        words = shlex.split(line)
        command, *rest = takewhile(lambda word: word != ">", words[words.index("hadoctor") + 1 :])
        context = parsers[command].make_context(command, [w for w in rest if w != "--help"])
        for one in parsers[command].params:
            offered = [item.value for item in one.shell_complete(context, "")]
            given = context.params[one.name] or ()
            # The names that `why` offers depend on the machine.
            if offered and given != one.default and not {"why", "test"} & {command, *rest}:
                for value in [given] if isinstance(given, str) else given:
                    assert re.sub("=.*", "=", value) in offered, line


def test_the_man_page_explains_every_exit_code():
    assert list(EXIT_MEANINGS) == [code for name, code in vars(Exit).items() if name.isupper()]


@pytest.mark.parametrize("shell", ["bash", "zsh", "fish"])
@pytest.mark.parametrize("name", ["", "diagnose"])
def test_installed_completion_offers_every_word(name, shell, cli, parsers, monkeypatch):
    """Asks like the scripts of --install-completion."""
    words = ["hadoctor", name, "-"] if name else ["hadoctor", ""]
    monkeypatch.setenv(COMPLETE_VARIABLE, f"complete_{shell}")
    monkeypatch.setenv("COMP_WORDS", "\n".join(words))
    monkeypatch.setenv("COMP_CWORD", str(len(words) - 1))
    monkeypatch.setenv("_TYPER_COMPLETE_ARGS", " ".join(words))
    monkeypatch.setenv("_TYPER_COMPLETE_FISH_ACTION", "get-args")
    offered = re.findall(r'(?m)(?:^"?|\(\(")([\w-]+)', cli("").out)
    assert set(offered) >= (flags(parsers[name]) if name else set(COMMANDS))
