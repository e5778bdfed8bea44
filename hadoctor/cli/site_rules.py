"""`hadoctor rule test` and `hadoctor rule trust`, and the site rules that `hadoctor rule` shows."""

from __future__ import annotations

import sys
from typing import NoReturn

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.parsed import DEFAULT_PATHS
from hadoctor.config import Config, ConfigError, discover, load
from hadoctor.facts.subject import Input
from hadoctor.report.text import printable
from hadoctor.rule import Rule
from hadoctor.site.load import in_folders, of_config
from hadoctor.site.trust import trust, trust_list, unsafe


def site_rules(settings: str | None) -> list[Rule]:
    """Broken settings must not keep anybody from reading the built-in rules."""
    try:
        config = _config(settings)
    except ConfigError as error:
        say(str(error))
        return []
    found = []
    for one in of_config(config) if config.rules else ():
        if isinstance(one, Input):
            say(f"{one.path}: {one.error}")
        else:
            found.append(one.rule)
    return found


def run_tests(folder: str | None, settings: str | None) -> NoReturn:
    from hadoctor.site.verify import failures

    found = in_folders([folder]) if folder else of_config(_with_rules(settings))
    failed = 0
    for one in found:
        reasons = [one.error] if isinstance(one, Input) else list(failures(one))
        failed += bool(reasons)
        for line in [f"FAILED {one.path}: {why}" for why in reasons] or [f"ok     {one.path}"]:
            print(printable(line))
    print(f"{len(found) - failed} passed, {failed} failed")
    sys.exit(Exit.FINDINGS if failed else Exit.CLEAN)


def run_trust(settings: str | None) -> NoReturn:
    path = _with_rules(settings).path
    if why := unsafe(path):
        fail(f"cannot trust {path}: {why}", Exit.USAGE)
    try:
        trust(path)
    except (OSError, ValueError) as error:
        fail(f"cannot trust {path}: {error}", Exit.USAGE)
    print(printable(f"trusted {path}; to undo this, remove its line from {trust_list()}"))
    sys.exit(Exit.CLEAN)


def _config(settings: str | None) -> Config:
    return load(settings) if settings else discover(DEFAULT_PATHS)


def _with_rules(settings: str | None) -> Config:
    try:
        config = _config(settings)
    except ConfigError as error:
        fail(str(error), Exit.USAGE)
    if not config.rules:
        fail(
            f'no site rules: add rules = ["FOLDER"] to {config.path or "hadoctor.toml"}', Exit.USAGE
        )
    return config
