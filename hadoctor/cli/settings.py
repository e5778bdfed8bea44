"""Loads the settings and the rules of a command, from the settings file and the options."""

from __future__ import annotations

import os
import sys

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.options import DEFAULT_PATHS, Options
from hadoctor.engine.config import (
    FOUND_ABOVE_INPUT,
    Config,
    ConfigError,
    find_config,
    parse_count,
    parse_platform,
    parse_profile,
)
from hadoctor.engine.registry import RuleSelection, UnknownCodeError, select_rules, split_codes
from hadoctor.report.text import printable

ConfigAndRules = tuple[Config, RuleSelection]


def load_config_and_rules(options: Options) -> ConfigAndRules:
    """Returns the settings and the rules of a run. Ends the program if they are invalid."""
    try:
        config = _load_config(options)
        site_rules = []
        if config.has_site_additions:
            from hadoctor.engine.site_rules import load_site_rules

            site_rules = load_site_rules(config)
        # This call only validates the codes of --fixable and --unfixable: with a typo in one, a fix could be
        # applied that the user has meant to exclude.
        select_rules(config.fixable, config.unfixable, site_rules)
        return config, select_rules(
            options.select or config.select, options.ignore + config.ignore, site_rules
        )
    except (UnknownCodeError, ConfigError) as error:
        fail(str(error), Exit.USAGE)


def _load_config(options: Options) -> Config:
    """Returns the settings from the settings file, overridden by the command line."""
    config = Config()
    if not options.no_config:
        config = find_config(
            options.config, options.names, is_for_this_node=options.is_for_this_node
        )
    for path, why in config.unused_files:
        say(f"{path} is not used: {why}")
    for key in config.unknown_keys:
        say(f"{config.path}: unknown setting {key!r} is ignored; it may be for a newer hadoctor")
    if config.path and config.origin == FOUND_ABOVE_INPUT and options.paths != DEFAULT_PATHS:
        # Settings that came with the input must not hide findings unnoticed.
        say(f"using the settings in {config.path}")
    return config._replace(
        platform=parse_platform("--platform", options.platform or config.platform),
        profile=parse_profile("--profile", options.profile or config.profile),
        counted_kinds=parse_count("--count", options.counted) or config.counted_kinds,
        fixable=split_codes(options.fixable) or config.fixable,
        unfixable=split_codes(options.unfixable) + config.unfixable,
    )


def describe_origin(config: Config) -> str:
    return f"settings: {config.path} ({config.origin})" if config.path else "no settings file"


def describe_place(path: str | None) -> str:
    """Returns where a new setting belongs, given the settings file in use."""
    name = os.path.relpath(path) if path else "hadoctor.toml"
    is_shared = os.path.basename(name) == "pyproject.toml"
    return f"below [tool.hadoctor] in {name}" if is_shared else f"at the top of {name}"


def say_setting(purpose: str, key: str, value: object, config: Config) -> None:
    """Prints a line for the settings file. It is not wrapped, so that the user can copy it."""
    import json

    sys.stdout.flush()
    if key in config.raw_table:
        say(f"{purpose}, change {key} in {os.path.relpath(config.path)} to:")
    else:
        say(f"{purpose}, add this line {describe_place(config.path)}:")
    print(f"  {key} = {printable(json.dumps(value, ensure_ascii=False))}", file=sys.stderr)
