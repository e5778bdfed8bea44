"""Declares the options that several commands share, and holds their parsed values."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, MutableMapping
from typing import Annotated, Any, NamedTuple

import typer

from hadoctor.cli.exit import Exit, fail
from hadoctor.collect.probe.local_releases import with_installed
from hadoctor.report import FORMATS
from hadoctor.target import DEFAULT_TARGETS, DISTRIBUTIONS, PROGRAMS, Targets

Completer = Callable[[str], list[str]]
_BASH_WORD_BREAKS = frozenset("=:")
"""Bash splits words here: it completes only the `2` of `corosync=2`."""


def join_bash_words(environ: MutableMapping[str, str]) -> str:
    """Joins the words in COMP_WORDS that bash has split. Returns the beginning of the last word, which bash
    keeps on the command line, so that completions must not repeat it."""
    words: list[str] = []
    after_break = False
    for word in environ["COMP_WORDS"].split("\n")[: int(environ["COMP_CWORD"]) + 1]:
        is_break = bool(word) and _BASH_WORD_BREAKS.issuperset(word)
        if words and (is_break or after_break):
            words[-1] += word
        else:
            words.append(word)
        after_break = is_break
    environ["COMP_WORDS"], environ["COMP_CWORD"] = "\n".join(words), str(len(words) - 1)
    last = words[-1]
    prefix = last[: 1 + max(last.rfind(sign) for sign in _BASH_WORD_BREAKS)]
    # In `--option=VALUE`, the completions are only for the value, so they never contain `--option=`.
    return prefix.partition("=")[2] if prefix.startswith("-") else prefix


def complete_from(words: Iterable[str]) -> Completer:
    """Returns a function that completes any of these words."""
    known = tuple(words)

    def complete(incomplete: str) -> list[str]:
        return [word for word in known if word.startswith(incomplete)]

    return complete


def complete_codes(incomplete: str) -> list[str]:
    """Completes the codes of rules and groups. In a comma-separated list, it completes the last one."""
    from hadoctor.engine.registry import rule_files

    before, comma, last = incomplete.rpartition(",")
    known = {code for file in rule_files() for code in (file.code, file.group and file.group.code)}
    matches = (code for code in sorted(filter(None, known)) if code.startswith(last.upper()))
    return [f"{before}{comma}{code}" for code in matches]


def complete_targets(incomplete: str) -> list[str]:
    """Completes a value of `--target`."""

    values = (f"{program}={name}" for program, names in PROGRAMS.items() for name in names)
    return complete_from((*values, *DISTRIBUTIONS))(incomplete)


def complete_outputs(incomplete: str) -> list[str]:
    """Completes the `FORMAT=` of a value of `--output`."""

    return complete_from(f"{name}=" for name in FORMATS)(incomplete)


def complete_explain_words(incomplete: str) -> list[str]:
    """Completes the options and agents that `hadoctor explain` has a page for."""
    from hadoctor.report.explain import known_words

    return sorted(set(complete_from(known_words())(incomplete)))


def complete_resources_and_nodes(incomplete: str) -> list[str]:
    resources = _find_in_cib(r'<(?:primitive|group|clone|master|bundle) [^>]*?\bid="([\w.-]+)"')
    return complete_from(resources)(incomplete) + complete_nodes(incomplete)


def complete_nodes(incomplete: str) -> list[str]:
    return complete_from(_find_in_cib(r'<node(?:_state)? [^>]*?\buname="([\w.-]+)"'))(incomplete)


def _find_in_cib(pattern: str) -> list[str]:
    """Returns the matches of `pattern` in the CIB file on disk. It does not ask Pacemaker, as completion
    must answer at once even if the cluster hangs."""
    import re

    from hadoctor.collect.inputs.language import read_bytes
    from hadoctor.collect.probe.configuration import CIB_PATH

    data = read_bytes(CIB_PATH)
    text = data.decode("utf-8", "replace") if isinstance(data, bytes) else ""
    return sorted(set(re.findall(pattern, text)))


FAIL_ON_CHOICES = ("error", "warning", "info")
COLOR_CHOICES = ("auto", "always", "never")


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
        help="The releases to check for: corosync=2.4|3.0|3.1|next, pacemaker=2.0|2.1|3.0,"
        " crmsh=4.4|4.5|4.6|5, pcs=0.9|0.10|0.11|0.12, or an exact one (pacemaker=3.0.1);"
        " repeatable. With a distribution (sles16, rhel10, debian13, ubuntu26.04, pve9, ...),"
        " check and diagnose say what blocks an upgrade to it."
        " Default: as in the input, or as installed.",
    ),
]
FailOn = Annotated[
    str, choice_option("--fail-on", FAIL_ON_CHOICES, "Lowest severity that makes the exit code 1.")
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
        help="Settings file (default: the nearest hadoctor.toml from this folder upwards, else"
        " from the input).",
    ),
]
NoConfig = Annotated[bool, typer.Option("--no-config", help="Read no settings file.")]
Verbose = Annotated[
    bool, typer.Option("-v", "--verbose", help="Also show info findings and skipped checks.")
]
StdinName = Annotated[
    str, typer.Option("--stdin-name", metavar="NAME", help="Name for standard input in messages.")
]
Yes = Annotated[bool, typer.Option("--yes", help="Don't ask for confirmation.")]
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

    @property
    def names(self) -> list[str]:
        """Returns the paths, with the value of --stdin-name in place of `-`."""
        return [self.stdin_name if path == "-" else path for path in self.paths]


DEFAULT_OPTIONS = Options()


def with_diagnosis_paths(options: Options, *, is_other_host: bool) -> Options:
    """Returns the options with the paths at which `diagnose` looks for a settings file. `is_other_host` says
    that another machine is diagnosed. There are no paths then, as the settings next to this node's
    corosync.conf do not apply to that machine."""
    return options._replace(paths=() if is_other_host else DEFAULT_PATHS)


def parse_targets(texts: Iterable[str], default: Targets = DEFAULT_TARGETS) -> Targets:
    """Returns the releases that the values of --target choose. The last value for each program wins. Ends
    the program if a release is unknown."""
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


def targets_for_node(texts: Iterable[str], installed: Targets) -> Targets:
    """Returns the releases to check a node for: those that --target names, or else the installed ones. A
    distribution in --target is a planned upgrade, so its releases do not apply to the node yet."""
    return parse_targets(texts, installed).until_upgrade(installed)


def targets_for_files(texts: Iterable[str], settings: Targets = DEFAULT_TARGETS) -> Targets:
    """Returns the releases to check files for: the chosen ones, and for the other programs those installed
    on this machine."""
    return with_installed(parse_targets(texts, settings))
