"""Declares the options that several commands share, and holds their parsed values."""

from __future__ import annotations

from collections.abc import Collection
from typing import Annotated, Any, NamedTuple

import typer

from hadoctor.cli.completion import (
    complete_codes,
    complete_from,
    complete_outputs,
    complete_targets,
)
from hadoctor.report import FORMATS
from hadoctor.target import PROGRAMS

FAIL_ON_CHOICES = ("error", "warning", "info")
COLOR_CHOICES = ("auto", "always", "never")
_SERIES = ", ".join(f"{program}={'|'.join(series)}" for program, series in PROGRAMS.items())


def choice_option(name: str, choices: Collection[str], help_text: str) -> Any:
    """Returns a typer option that lists and completes `choices`. The command validates the value."""
    return typer.Option(
        name, metavar="|".join(choices), help=help_text, autocompletion=complete_from(choices)
    )


def codes_option(name: str, help_text: str) -> Any:
    """Returns a typer option that takes and completes rule codes."""
    return typer.Option(name, metavar="CODES", help=help_text, autocompletion=complete_codes)


def format_option(formats: Collection[str]) -> Any:
    """Returns the `--format` option of a command that has these formats."""
    return choice_option("--format", formats, "Output format.")


Format = Annotated[str, format_option(FORMATS)]
Output = Annotated[
    list[str] | None,
    typer.Option(
        "--output",
        metavar="FORMAT=FILE",
        autocompletion=complete_outputs,
        help="Also write a report in this format to a file; repeatable.",
    ),
]
Open = Annotated[
    bool,
    typer.Option(
        "--open", help="Also show the report in the browser, with a picture of the cluster."
    ),
]
Select = Annotated[
    list[str] | None,
    codes_option("--select", "Use only these rules: codes or prefixes, comma-separated."),
]
Ignore = Annotated[
    list[str] | None,
    codes_option("--ignore", "Do not use these rules: codes or prefixes, comma-separated."),
]
Target = Annotated[
    list[str] | None,
    typer.Option(
        "--target",
        metavar="PROGRAM=RELEASE",
        autocompletion=complete_targets,
        help=f"The versions to check against: {_SERIES}, or an exact version (pacemaker=3.0.1);"
        " repeatable. With a distribution (sles16, rhel10, debian13, ubuntu26.04, pve9, ...),"
        " check and diagnose report what blocks an upgrade to it. Default: the versions in"
        " the input, or the installed ones.",
    ),
]
FailOn = Annotated[
    str, choice_option("--fail-on", FAIL_ON_CHOICES, "Lowest severity that causes exit code 1.")
]
Color = Annotated[str, choice_option("--color", COLOR_CHOICES, "Use colours.")]
Platform = Annotated[
    str | None,
    choice_option(
        "--platform",
        ("azure", "aws", "gcp", "powervs", "auto", "none"),
        "The cloud whose requirements apply (default: auto, from the fence agents).",
    ),
]
Profile = Annotated[
    str | None,
    choice_option(
        "--profile",
        ("lab", "default", "strict"),
        "Adjust the severities to the purpose of the cluster.",
    ),
]
ConfigFile = Annotated[
    str | None,
    typer.Option(
        "--config",
        metavar="FILE",
        help="Settings file (default: the nearest hadoctor.toml at or above this directory, or"
        " else the one nearest to the input).",
    ),
]
NoConfig = Annotated[bool, typer.Option("--no-config", help="Do not read any settings file.")]
Verbose = Annotated[
    bool, typer.Option("-v", "--verbose", help="Also show info findings, and what was not checked.")
]
StdinName = Annotated[
    str, typer.Option("--stdin-name", metavar="NAME", help="Name for standard input in messages.")
]
LOAD_CHOICES = ("replace", "update")
Load = Annotated[
    str | None,
    typer.Option(
        "--load",
        metavar="|".join(LOAD_CHOICES),
        autocompletion=complete_from(LOAD_CHOICES),
        help="Whether the new configuration replaces the current one or is added to it"
        " (default: detected from its content).",
    ),
]
Yes = Annotated[bool, typer.Option("--yes", help="Don't ask for confirmation.")]
ProbeFencing = Annotated[
    bool,
    typer.Option(
        "--probe-fencing",
        help="Also log in to the fence devices, and query each node's power status. Changes"
        " nothing. Don't schedule it, because failed logins can lock an account.",
    ),
]
AllNodes = Annotated[
    bool, typer.Option("--all", help="Include all nodes of this node's cluster, over SSH.")
]
On = Annotated[
    list[str] | None,
    typer.Option(
        "--on",
        metavar="[USER@]NODE,...",
        help="Like --all, from any computer. Use your SSH names: --on admin@n1,admin@n2. Any other"
        " nodes are taken from the nodelist.",
    ),
]


DEFAULT_PATHS = ("/etc/corosync/corosync.conf",)


class Options(NamedTuple):
    """The parsed options of `hadoctor check`, with their defaults. Other commands set only those that they
    have."""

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
    """Whether to show info findings and skipped checks (--verbose)."""
    full: bool = False
    """Whether to show every finding with its source lines (--full)."""
    open: bool = False
    """Whether to show the report in the browser (--open)."""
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
    """The values of --count: further kinds of files in folders whose findings affect the exit code."""
    probe: bool = False
    """The value of --probe, which only `diagnose` has."""
    probe_fencing: bool = False
    is_for_this_node: bool = False
    """Whether the command examines this node or its cluster, so that the node's settings apply."""

    @property
    def shows_infos(self) -> bool:
        return self.verbose or self.full or self.pedantic or self.fail_on == "info"

    @property
    def examines_host(self) -> bool:
        """Returns whether `check` also looks at this host, if it gets the host's own corosync.conf."""
        return not (self.pre_commit or self.fix or self.diff or self.target)

    @property
    def names(self) -> list[str]:
        """Returns the paths, with the value of --stdin-name in place of `-`."""
        return [self.stdin_name if path == "-" else path for path in self.paths]

    @property
    def formats(self) -> tuple[str, ...]:
        """Returns the formats of --format and --output."""
        return (self.format, *(text.partition("=")[0] for text in self.output))


DEFAULT_OPTIONS = Options()
