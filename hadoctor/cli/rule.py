"""`hadoctor rule`: shows the page of a rule, lists all rules, and tests or trusts site rules, which are the
rules that users write themselves."""

from __future__ import annotations

import re
import sys
from collections.abc import Sequence
from typing import Annotated, NoReturn

import typer

from hadoctor.cli.completion import complete_codes
from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.options import ConfigFile
from hadoctor.command import instruction
from hadoctor.engine.config import Config, ConfigError, find_config
from hadoctor.engine.registry import SiteRule
from hadoctor.engine.site_rules import load_rule_folders, load_site_rules
from hadoctor.engine.site_trust import trust, trust_list_path, why_unsafe
from hadoctor.facts.subject import Input
from hadoctor.report.text import printable
from hadoctor.rule import Rule

_SEVERITY_STYLES = {"error": "red", "warning": "yellow", "info": "blue"}


def rule(
    code: Annotated[
        str | None,
        typer.Argument(
            metavar="[CODE]",
            help="A rule's code or name, such as QUO002. 'test' tests the site rules against their"
            " pages, and 'trust' allows them to run.",
            autocompletion=complete_codes,
        ),
    ] = None,
    path: Annotated[
        str | None,
        typer.Argument(
            metavar="[PATH]", help="With test: a directory. With trust: a settings file."
        ),
    ] = None,
    config: ConfigFile = None,
    all_: Annotated[bool, typer.Option("--all", help="List all rules.")] = False,
) -> None:
    from hadoctor.cli.exit import warn_ineffective
    from hadoctor.engine.registry import RuleSelection, all_rules, find_group, find_rule
    from hadoctor.report.rule_page import readable_page

    warn_ineffective({"CODE with --all": all_ and code is not None})
    if code == "test":
        run_tests(path, config)
    if code == "trust":
        run_trust(path or config)
    if path is not None:
        fail(f"rule takes one code, not also {path!r}", Exit.USAGE)
    if all_ or code is None:
        _print_rules((*all_rules(), *(loaded.rule for loaded in site_rules(config))))
        return
    # `find_group` returns a pair: the group of rules, and its members.
    built_in, group = find_rule(code), find_group(code)
    if built_in is None and group is not None:
        _print_page(group[0].page)
        print()
        for member in group[1]:
            print(f"{member.code}  {member.name}")
        return
    if built_in is None:
        for loaded in site_rules(config):
            site_rule = loaded.rule
            if code.upper() == site_rule.code or code.lower() == site_rule.name:
                _print_page(readable_page(site_rule, RuleSelection((), site=[loaded])))
                print(f"\nreports: {site_rule.reports.value}")
                print(f"severity: {site_rule.severity.word}, a site rule")
                return
        _fail_unknown(code)
    _print_page(readable_page(built_in))
    print(f"\nreports: {built_in.reports.value}")
    print(f"severity: {built_in.severity.word}, since hadoctor {built_in.since}")


def _fail_unknown(word: str) -> NoReturn:
    from hadoctor.command import sh
    from hadoctor.engine.registry import all_rules
    from hadoctor.phrase import did_you_mean
    from hadoctor.report.explain import explain_text
    from hadoctor.spelling import suggest

    if explain_text(word):
        fail(
            instruction(f"{word!r} is not a rule; run", sh("hadoctor explain {}", word)), Exit.USAGE
        )
    names = [text for known in all_rules() for text in (known.code, known.name)]
    near = suggest(word.upper(), names) or suggest(word.lower(), names)
    fail(f"unknown rule {word!r}{did_you_mean(near)}", Exit.USAGE)


def _print_rules(rules: Sequence[Rule]) -> None:
    """Prints a line for each rule; on a terminal, as a table with headings and colours."""
    name_width = max(len(listed.name) for listed in rules)
    if not sys.stdout.isatty():
        for listed in rules:
            kind, severity = listed.reports.value, listed.severity.word
            print(f"{listed.code}  {listed.name:<{name_width}}  {severity:7}  {kind}")
        return
    from rich.console import Console
    from rich.table import Table
    from rich.text import Text

    table = Table("Code", "Name", "Severity", "Reports", box=None, pad_edge=False)
    for listed in rules:
        severity = listed.severity.word
        table.add_row(
            Text(listed.code, "bold"),
            Text(printable(listed.name)),
            Text(severity, _SEVERITY_STYLES[severity]),
            Text(listed.reports.value),
        )
    # The table takes only the width that it needs. With less, rich would cut off codes and names.
    Console(width=name_width + 80, markup=False, emoji=False, highlight=False).print(table)


def _print_page(page: str) -> None:
    if not sys.stdout.isatty():
        print(page.strip())
        return
    from rich.console import Console
    from rich.markdown import Markdown

    # Every code block is marked as plain text, so that rich does not highlight it as some language.
    Console().print(Markdown(re.sub(r"(?m)^```\w+.*$", "```text", page.strip())))


def site_rules(settings: str | None) -> list[SiteRule]:
    """Returns the site rules. Errors are only printed: broken settings must not keep anybody from reading
    the built-in rules."""
    try:
        config = find_config(settings, is_for_this_node=True)
    except ConfigError as error:
        say(str(error))
        return []
    if not config.rules:
        return []
    rules = []
    for loaded in load_site_rules(config):
        if isinstance(loaded, Input):
            say(f"{loaded.path}: {loaded.error}")
        else:
            rules.append(loaded)
    return rules


def run_tests(folder: str | None, settings: str | None) -> NoReturn:
    """Tests the site rules in a folder, or else those of the settings file, against their pages, and
    exits."""
    from hadoctor.engine.site_pages import page_failures

    rules = (
        load_rule_folders([folder])
        if folder
        else load_site_rules(_load_config_with_rules(settings))
    )
    failed = 0
    for loaded in rules:
        reasons = [loaded.error] if isinstance(loaded, Input) else list(page_failures(loaded))
        failed += bool(reasons)
        for line in [f"FAILED {loaded.path}: {why}" for why in reasons] or [
            f"ok     {loaded.path}"
        ]:
            print(printable(line))
    print(f"{len(rules) - failed} passed, {failed} failed")
    sys.exit(Exit.FINDINGS if failed else Exit.CLEAN)


def run_trust(settings: str | None) -> NoReturn:
    """Allows the site rules of a settings file to run, and exits."""
    path = _load_config_with_rules(settings).path
    if why := why_unsafe(path):
        fail(f"cannot trust {path}: {why}", Exit.USAGE)
    try:
        trust(path)
    except (OSError, ValueError) as error:
        fail(f"cannot trust {path}: {error}", Exit.USAGE)
    print(printable(f"trusted {path}; to undo this, remove its line from {trust_list_path()}"))
    sys.exit(Exit.CLEAN)


def _load_config_with_rules(settings: str | None) -> Config:
    """Returns the settings. Ends the program if they have neither site rules nor services."""
    try:
        config = find_config(settings, is_for_this_node=True)
    except ConfigError as error:
        fail(str(error), Exit.USAGE)
    if not (config.rules or config.services):
        fail(f'no site rules: add rules = ["DIR"] to {config.path or "hadoctor.toml"}', Exit.USAGE)
    return config
