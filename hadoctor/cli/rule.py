"""`hadoctor rule CODE`: the page of a rule; `--all`: every rule in a line."""

from __future__ import annotations

import re
import sys
from typing import Annotated

import typer

from hadoctor.cli.completion import codes
from hadoctor.cli.options import ConfigFile


def rule(
    code: Annotated[
        str | None,
        typer.Argument(
            metavar="[CODE]",
            help="A code or a name, such as QUO002. Or 'test': test the site rules"
            " against their pages; 'trust': allow them to run.",
            autocompletion=codes,
        ),
    ] = None,
    path: Annotated[
        str | None,
        typer.Argument(metavar="[PATH]", help="With test: a folder. With trust: a settings file."),
    ] = None,
    config: ConfigFile = None,
    every: Annotated[bool, typer.Option("--all", help="List all rules.")] = False,
) -> None:
    from hadoctor.cli.exit import Exit, fail
    from hadoctor.cli.ineffective import name_ineffective
    from hadoctor.cli.site_rules import run_tests, run_trust, site_rules
    from hadoctor.engine.registry import all_rules, find, find_group
    from hadoctor.phrase import did_you_mean
    from hadoctor.source import suggest

    name_ineffective({"CODE with --all": every and code is not None})
    if code == "test":
        run_tests(path, config)
    if code == "trust":
        run_trust(path or config)
    if path is not None:
        fail(f"rule takes one code, not also {path!r}", Exit.USAGE)
    if every or code is None:
        listed = (*all_rules(), *site_rules(config))
        wide = max(len(r.name) for r in listed)
        for one in listed:
            print(f"{one.code}  {one.name:<{wide}}  {one.severity.word}")
        return
    found, group = find(code), find_group(code)
    if found is None and group is not None:
        _print(group[0].page)
        print()
        for one in group[1]:
            print(f"{one.code}  {one.name}")
        return
    if found is None:
        for own in site_rules(config):
            if code.upper() == own.code or code.lower() == own.name:
                _print(own.page)
                print(f"\nseverity: {own.severity.word}, a site rule")
                return
        names = [text for r in all_rules() for text in (r.code, r.name)]
        near = suggest(code.upper(), names) or suggest(code.lower(), names)
        fail(f"unknown rule {code!r}{did_you_mean(near)}", Exit.USAGE)
    _print(found.page)
    print(f"\nseverity: {found.severity.word}, since hadoctor {found.since}")


def _print(page: str) -> None:
    if not sys.stdout.isatty():
        print(page.strip())
        return
    from rich.console import Console
    from rich.markdown import Markdown

    Console().print(Markdown(re.sub(r"(?m)^```\w+.*$", "```text", page.strip())))
