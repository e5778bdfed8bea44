"""The options of `hadoctor check`, described once: for typer, which has the help and the error texts, and for
a quick look that does without it. To import typer takes a quarter of a run."""

from __future__ import annotations

from typing import Any, NamedTuple

from hadoctor.cli.parsed import DEFAULTS, Options
from hadoctor.report import FORMATS


class Option(NamedTuple):
    """An option; its type is that of its default in `Options`: a tuple can be given several times."""

    field: str
    names: tuple[str, ...]
    help: str
    metavar: str = ""
    """What its value looks like; empty for a switch."""


FORMAT = Option("format", ("--format",), "Output format.", "|".join(FORMATS))
OUTPUT = Option(
    "output",
    ("--output",),
    "Also write a report in this format to a file; repeatable.",
    "FORMAT=FILE",
)
SELECT = Option(
    "select", ("--select",), "Use only these rules: codes or prefixes, comma-separated.", "CODES"
)
IGNORE = Option(
    "ignore", ("--ignore",), "Do not use these rules: codes or prefixes, comma-separated.", "CODES"
)
TARGET = Option(
    "target",
    ("--target",),
    "The releases to check for: corosync=2.4|3.0|3.1|next, pacemaker=2.0|2.1|3.0, crmsh=4.4|4.5|4.6|5,"
    " pcs=0.9|0.10|0.11|0.12, or an exact one (pacemaker=3.0.1); repeatable."
    " With a distribution (sles16, rhel10, debian13, ubuntu26.04, pve9, ...), check and diagnose say"
    " what blocks an upgrade to it."
    " Default: as in the input, or as installed.",
    "PROGRAM=RELEASE",
)
FAIL_ON = Option(
    "fail_on", ("--fail-on",), "Lowest severity that makes the exit code 1.", "error|warning|info"
)
COLOR = Option("color", ("--color",), "Use colours.", "auto|always|never")
PLATFORM = Option(
    "platform",
    ("--platform",),
    "The cloud whose requirements apply (default: auto, from the fence agents).",
    "azure|aws|gcp|powervs|auto|none",
)
PROFILE = Option(
    "profile",
    ("--profile",),
    "Adjust the severities to the purpose of the cluster.",
    "lab|default|strict",
)
CONFIG = Option(
    "config",
    ("--config",),
    "Settings file (default: the nearest hadoctor.toml from this folder upwards, else from the input).",
    "FILE",
)
NO_CONFIG = Option("no_config", ("--no-config",), "Read no settings file.")
OPEN = Option(
    "open", ("--open",), "Also show the report in the browser, with a picture of the cluster."
)
OPTIONS = (
    FORMAT,
    OUTPUT,
    OPEN,
    SELECT,
    IGNORE,
    TARGET,
    PLATFORM,
    PROFILE,
    Option("pedantic", ("--pedantic",), "Show info findings, and fail on them."),
    Option("baseline", ("--baseline",), "Hide the findings recorded in this file.", "FILE"),
    Option("write_baseline", ("--write-baseline",), "Record all current findings.", "FILE"),
    Option("no_baseline", ("--no-baseline",), "Ignore the baseline that the settings name."),
    FAIL_ON,
    Option(
        "counted",
        ("--count",),
        "In folders, also let the findings in these files affect the exit code: scripts, playbooks,"
        " configurations, documents, templates or all; comma-separated.",
        "KINDS",
    ),
    Option("exit_zero", ("--exit-zero",), "Exit with 0 even if there are findings."),
    Option("statistics", ("--statistics",), "Also count the findings by rule."),
    Option("fix", ("--fix",), "Apply the safe fixes."),
    Option(
        "unsafe_fixes",
        ("--unsafe-fixes",),
        "With --fix or --diff: also fixes that change what the cluster does.",
    ),
    Option("fixable", ("--fixable",), "Apply only the fixes of these rules.", "CODES"),
    Option("unfixable", ("--unfixable",), "Never apply the fixes of these rules.", "CODES"),
    Option("diff", ("--diff",), "Show what --fix would change, and write nothing."),
    Option("ask", ("--ask",), "With --fix: ask for each fix."),
    Option(
        "verdict",
        ("--verdict",),
        "Ask Pacemaker's scheduler (crm_simulate) whether the cluster survives the loss of each node.",
    ),
    Option("stdin_name", ("--stdin-name",), "Name for standard input in the report.", "NAME"),
    CONFIG,
    NO_CONFIG,
    Option("show_files", ("--show-files",), "List the files that would be checked, and exit."),
    Option(
        "pre_commit",
        ("--pre-commit",),
        "Run as a hook: check the files that Git tracks (default: in this folder), skip those that"
        " do not count, and pass if there is nothing to check.",
    ),
    COLOR,
    Option("full", ("--full",), "Show every finding, also info ones, with its source lines."),
    Option("verbose", ("-v", "--verbose"), "Also show info findings and skipped checks."),
)
_BY_NAME = {name: option for option in OPTIONS for name in option.names}


OF_HISTORY = ("format", "output", "open", "color", "verbose")
"""The fields of the options that `history` has too."""
OF_DIAGNOSE = (
    *OF_HISTORY,
    *("select", "ignore", "target", "platform", "profile", "config", "no_config", "fail_on"),
)
"""The same for `diagnose`. Its `--fix` is a different option."""


def options_of(arguments: list[str], only: tuple[str, ...] = ()) -> Options | None:
    """The options of a command line; None for one that only typer can answer: with an error, a call for
    help, or a form that is rarely used. `only`: the fields that another command has, which has
    no default path."""
    given: dict[str, Any] = {}
    paths: list[str] = []
    rest = iter(arguments)
    for argument in rest:
        if argument == "-" or not argument.startswith("-"):
            paths.append(argument)
            continue
        name, equals, value = argument.partition("=")
        option = _BY_NAME.get(name)
        if option is None or (equals and not (option.metavar and name.startswith("--"))):
            return None
        if only and option.field not in only:
            return None
        if not option.metavar:
            given[option.field] = True
            continue
        if not equals:
            value = next(rest, "-")
            if value.startswith("-"):
                return None
        several = isinstance(getattr(DEFAULTS, option.field), tuple)
        given[option.field] = (*given.get(option.field, ()), value) if several else value
    return DEFAULTS._replace(paths=tuple(paths) or (() if only else DEFAULTS.paths), **given)
