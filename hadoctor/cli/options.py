"""Options that several commands have, as typer takes them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, MutableMapping
from typing import Annotated, Any, NamedTuple

import typer

from hadoctor.cli.exit import Exit, fail
from hadoctor.collect.probe.local_releases import with_installed
from hadoctor.report import FORMATS
from hadoctor.target import DEFAULTS, DISTRIBUTIONS, PROGRAMS, Targets

# Completion of options and arguments in a shell.

Completer = Callable[[str], list[str]]
_BREAKS = frozenset("=:")
"""Bash splits words here: it completes only the `2` of `corosync=2`."""


def whole_words(environ: MutableMapping[str, str]) -> str:
    """Puts together the words that bash has split. Returns the beginning of the last one, which bash keeps on
    the command line, so that completions must not repeat it."""
    words: list[str] = []
    split = False
    for word in environ["COMP_WORDS"].split("\n")[: int(environ["COMP_CWORD"]) + 1]:
        breaks = bool(word) and _BREAKS.issuperset(word)
        if words and (breaks or split):
            words[-1] += word
        else:
            words.append(word)
        split = breaks
    environ["COMP_WORDS"], environ["COMP_CWORD"] = "\n".join(words), str(len(words) - 1)
    last = words[-1]
    kept = last[: 1 + max(last.rfind(sign) for sign in _BREAKS)]
    return kept.partition("=")[2] if kept.startswith("-") else kept


def one_of(words: Iterable[str]) -> Completer:
    known = tuple(words)

    def complete(incomplete: str) -> list[str]:
        return [word for word in known if word.startswith(incomplete)]

    return complete


def codes(incomplete: str) -> list[str]:
    """The codes of rules and groups; of several with commas the last one is completed."""
    from hadoctor.engine.registry import files

    before, comma, last = incomplete.rpartition(",")
    known = {code for file in files() for code in (file.code, file.group and file.group.code)}
    found = (code for code in sorted(filter(None, known)) if code.startswith(last.upper()))
    return [f"{before}{comma}{code}" for code in found]


def releases(incomplete: str) -> list[str]:
    """The values of `--target`."""

    every = (f"{program}={name}" for program, known in PROGRAMS.items() for name in known)
    return one_of((*every, *DISTRIBUTIONS))(incomplete)


def formats_of_files(incomplete: str) -> list[str]:
    """The first half of a value of `--output`."""

    return one_of(f"{name}=" for name in FORMATS)(incomplete)


def options(incomplete: str) -> list[str]:
    """Options and agents that have a page."""
    from hadoctor.report.explain import known

    return sorted(set(one_of(known())(incomplete)))


def resources_and_nodes(incomplete: str) -> list[str]:
    resources = _in_cib(r'<(?:primitive|group|clone|master|bundle) [^>]*?\bid="([\w.-]+)"')
    return one_of(resources)(incomplete) + nodes(incomplete)


def nodes(incomplete: str) -> list[str]:
    return one_of(_in_cib(r'<node(?:_state)? [^>]*?\buname="([\w.-]+)"'))(incomplete)


def _in_cib(pattern: str) -> list[str]:
    """The copy on disk answers at once, even if the cluster hangs."""
    import re

    from hadoctor.collect.inputs.language import read_bytes
    from hadoctor.collect.probe.configuration import CIB_PATH

    data = read_bytes(CIB_PATH)
    text = data.decode("utf-8", "replace") if isinstance(data, bytes) else ""
    return sorted(set(re.findall(pattern, text)))


# The options of `hadoctor check`, described once: for typer, which has the help and the error texts, and for
# a quick look that does without it. To import typer takes a quarter of a run.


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
        several = isinstance(getattr(PARSED_DEFAULTS, option.field), tuple)
        given[option.field] = (*given.get(option.field, ()), value) if several else value
    return PARSED_DEFAULTS._replace(
        paths=tuple(paths) or (() if only else PARSED_DEFAULTS.paths), **given
    )


_COMPLETERS = {
    "CODES": codes,
    "PROGRAM=RELEASE": releases,
    "FORMAT=FILE": formats_of_files,
}


def for_typer(option: Option) -> Any:
    complete: Completer | None = _COMPLETERS.get(option.metavar)
    if "|" in option.metavar:
        complete = one_of(option.metavar.split("|"))
    return typer.Option(
        *option.names,
        metavar=option.metavar or None,
        help=option.help,
        autocompletion=complete,
    )


def format_option(formats: Iterable[str]) -> Any:
    """For a command with other formats than those of `check`."""
    return for_typer(FORMAT._replace(metavar="|".join(formats)))


Format = Annotated[str, for_typer(FORMAT)]
Output = Annotated[list[str] | None, for_typer(OUTPUT)]
Open = Annotated[bool, for_typer(OPEN)]
Select = Annotated[list[str] | None, for_typer(SELECT)]
Ignore = Annotated[list[str] | None, for_typer(IGNORE)]
Target = Annotated[list[str] | None, for_typer(TARGET)]
FailOn = Annotated[str, for_typer(FAIL_ON)]
Color = Annotated[str, for_typer(COLOR)]
Platform = Annotated[str | None, for_typer(PLATFORM)]
Profile = Annotated[str | None, for_typer(PROFILE)]
ConfigFile = Annotated[str | None, for_typer(CONFIG)]
NoConfig = Annotated[bool, for_typer(NO_CONFIG)]
AllNodes = Annotated[
    bool, typer.Option("--all", help="Ask all nodes of this node's cluster, over ssh.")
]
On = Annotated[
    list[str] | None,
    typer.Option(
        "--on",
        metavar="[USER@]NODE,...",
        help="Like --all, from any computer. One node is enough: its nodelist names the others.",
    ),
]


# The parsed options that the commands share. Does not import typer.

DEFAULT_PATHS = ("/etc/corosync/corosync.conf",)


class Options(NamedTuple):
    """The options of `hadoctor check`, with their defaults."""

    paths: tuple[str, ...] = DEFAULT_PATHS
    format: str = "human"
    output: tuple[str, ...] = ()
    select: tuple[str, ...] = ()
    ignore: tuple[str, ...] = ()
    target: tuple[str, ...] = ()
    fail_on: str = "warning"
    exit_zero: bool = False
    statistics: bool = False
    fix: bool = False
    unsafe_fixes: bool = False
    diff: bool = False
    ask: bool = False
    verdict: bool = False
    stdin_name: str = "<stdin>"
    config: str | None = None
    no_config: bool = False
    color: str = "auto"
    verbose: bool = False
    full: bool = False
    open: bool = False
    platform: str | None = None
    profile: str | None = None
    pedantic: bool = False
    baseline: str | None = None
    write_baseline: str | None = None
    no_baseline: bool = False
    fixable: tuple[str, ...] = ()
    unfixable: tuple[str, ...] = ()
    show_files: bool = False
    pre_commit: bool = False
    counted: tuple[str, ...] = ()
    probe: bool = False
    """Only `diagnose` has this one."""

    @property
    def names(self) -> list[str]:
        """The paths, with its name for standard input."""
        return [self.stdin_name if path == "-" else path for path in self.paths]


PARSED_DEFAULTS = Options()


def for_diagnosis(options: Options, *, elsewhere: bool) -> Options:
    """Settings next to this node's corosync.conf say nothing about a cluster `elsewhere`."""
    return options._replace(paths=() if elsewhere else DEFAULT_PATHS)


# `--target corosync=3.1` or `--target sles16`: which releases to judge for.


def parse(texts: Iterable[str], default: Targets = DEFAULTS) -> Targets:
    """The last value for each program wins. Ends hadoctor if a release is unknown."""
    targets = default
    for text in texts:
        program, _, release = text.partition("=") if "=" in text else ("distribution", "", text)
        try:
            targets = targets.with_(program, release)
        except KeyError:
            forms = "; ".join(f"{name}={'|'.join(known)}" for name, known in PROGRAMS.items())
            fail(
                f"--target takes {'|'.join(DISTRIBUTIONS)}; {forms};"
                f" or an exact release, not {text!r}",
                Exit.USAGE,
            )
    return targets


def for_node(texts: Iterable[str], installed: Targets) -> Targets:
    """The chosen releases, but not those of a distribution that the node is yet to get."""
    return parse(texts, installed).until_upgrade(installed)


def for_files(texts: Iterable[str], settings: Targets = DEFAULTS) -> Targets:
    """The chosen releases; for the other programs, those installed on this machine."""
    return with_installed(parse(texts, settings))
