"""Builds the help page of each command as plain data, and makes typer print it for `--help`. The man
page and the completion scripts of the packages are made from the same data."""

from __future__ import annotations

import re
from collections.abc import Iterator
from textwrap import wrap
from typing import Any, NamedTuple

from typer.core import TyperCommand, TyperGroup

from hadoctor.cli.exit import Exit

UNGROUPED = "Help"
"""The heading of the options that are in no group of `GUIDES`. That should only be --help."""
COMMON = "Common options"
"""The heading of the options that most users need. A command with many options begins with it."""
VARIANTS = "Variants of other options"
"""The heading of the options whose job another option does too. Only the man page lists them."""
_HELP_COLUMN = 26
"""The column where the descriptions begin, unless all terms of a page are shorter."""


class HelpEntry(NamedTuple):
    """An option, an argument or a command."""

    names: tuple[str, ...]
    """The names of the option or command; empty for an argument."""
    value: str
    """The placeholder for the value; empty for a switch."""
    help: str

    @property
    def term(self) -> str:
        """Returns the text for the left column of the page, such as `-o, --into FOLDER`."""
        return f"{', '.join(self.names)} {self.value}".strip()


class HelpPage(NamedTuple):
    """The help of one command."""

    usage: str
    help: str
    sections: dict[str, list[HelpEntry]]
    """The entries by heading."""
    examples: dict[str, str]
    """The command lines by their purpose."""


def entry_of(parameter: Any) -> HelpEntry:
    """Returns the entry for one of typer's options or arguments."""
    text = parameter.help or ""
    if parameter.param_type_name != "option":
        return HelpEntry((), parameter.metavar, text)
    names = tuple(sorted(parameter.opts, key=len))
    if parameter.is_flag:
        return HelpEntry(names, "", text)
    default = f"{parameter.default:g}" if type(parameter.default) is float else parameter.default
    if default:
        text = f"{text.removesuffix('.')} (default: {default})."
    return HelpEntry(names, parameter.metavar or parameter.name.upper(), text)


def page_of(name: str, command: Any, context: Any) -> HelpPage:
    """Returns the page for a typer command and its context. `name` is empty for hadoctor itself."""
    guide = GUIDES[name]
    entries = [entry_of(parameter) for parameter in command.get_params(context)]
    entries += [
        HelpEntry((word,), "", subcommand.help)
        for word, subcommand in getattr(command, "commands", {}).items()
    ]
    arguments = [entry for entry in entries if not entry.names]
    ungrouped = {entry.names[-1]: entry for entry in entries if entry.names}
    sections = {"Arguments": arguments}
    for heading, names in guide.groups.items():
        sections[heading] = [ungrouped.pop(word) for word in names.split()]
    sections[UNGROUPED] = list(ungrouped.values())
    words = (
        [name, "[OPTIONS]", *(argument.value for argument in arguments)]
        if name
        else ["COMMAND ..."]
    )
    return HelpPage(
        " ".join(["hadoctor", *words]),
        command.help,
        {heading: members for heading, members in sections.items() if members},
        guide.examples,
    )


def page_lines(page: HelpPage, width: int) -> Iterator[str]:
    yield from (f"Usage: {page.usage}", "", *_wrap(page.help, 0, width))
    sections = {heading: group for heading, group in page.sections.items() if heading != VARIANTS}
    longest = max(len(entry.term) for entries in sections.values() for entry in entries)
    # A term has two blanks on each side.
    column = min(longest + 4, _HELP_COLUMN)
    for heading, entries in sections.items():
        yield from ("", f"{heading}:")
        for entry in entries:
            term, text = f"  {entry.term}  ", _wrap(entry.help, column, width)
            if len(term) > column:
                # The term gets lines of its own. A long list of choices is broken after a `|`, and
                # continues with an indent of 6.
                head, *tail = re.findall(rf".{{1,{width - 6}}}(?:\||$)|.+", entry.term)
                yield from (f"  {head}", *(f"      {choices}" for choices in tail), *text)
            else:
                yield from (term + text[0][len(term) :], *text[1:])
    yield from ("", "Examples:")
    for purpose, line in page.examples.items():
        yield from (f"  # {purpose}", f"  {line}")


def _wrap(text: str, indent: int, width: int) -> list[str]:
    """Wraps and indents a text, without splitting options or the names of agents."""
    pieces = wrap(text, width - indent, break_on_hyphens=False, break_long_words=False)
    return [" " * indent + piece for piece in pieces]


class Guide(NamedTuple):
    """The groups of options and the examples of one command."""

    groups: dict[str, str]
    """The long names of the options by heading, separated by blanks. For hadoctor itself, these include the
    commands."""
    examples: dict[str, str]
    """The command lines by their purpose."""


EXIT_MEANINGS = {
    Exit.CLEAN: "No findings, or only below the severity of --fail-on.",
    Exit.FINDINGS: "Findings, incidents, or a change that disturbs running resources.",
    Exit.USAGE: "A mistake in the command line or the settings.",
    Exit.INPUT: "An input or the state of a node could not be read or checked.",
    Exit.INTERNAL: "hadoctor itself failed.",
    Exit.CHANGE_FAILED: "A fix or repair failed or left the cluster worse, a repair cannot be undone, or a"
    " drill was aborted.",
}
_SETTINGS_GROUP = {"Settings": "--config --no-config"}

GUIDES = {
    "": Guide(
        {
            "When something is wrong": "diagnose why history undo",
            "Before you make a change": "check plan drill generate",
            "Look something up": "rule explain",
            "Tools": "show convert lsp",
            "Options": "--version --install-completion --show-completion",
        },
        {
            "What is wrong with the cluster? This changes nothing": "hadoctor diagnose --all",
            "Why does the resource web not run?": "hadoctor why web",
            "What happened last night?": "hadoctor history --since yesterday",
            "Is this configuration right?": "hadoctor check corosync.conf cluster.crm",
            "What will this change do?": "hadoctor plan new.crm",
            "The options and examples of a command": "hadoctor diagnose --help",
        },
    ),
    "check": Guide(
        {
            COMMON: "--verbose --fix --diff --ignore --format",
            "What to check": "--target --verdict --select --platform --profile",
            "Input": "--count --show-files --stdin-name --pre-commit",
            "Fixes": "--ask --unsafe-fixes --fixable --unfixable",
            "Report": "--open --output --statistics --color",
            "Exit code": "--fail-on --exit-zero",
            "Known findings": "--write-baseline --baseline --no-baseline",
            **_SETTINGS_GROUP,
            VARIANTS: "--full --pedantic",
        },
        {
            "Check this node's corosync.conf": "hadoctor check",
            "Check all configurations in a folder": "hadoctor check clusters/",
            "Check the resources of the running cluster": "cibadmin --query | hadoctor check -",
            "Preview the safe fixes": "hadoctor check --diff corosync.conf",
            "Find what blocks an upgrade": "hadoctor check --target debian13 corosync.conf cib.xml",
            "Write a report for CI": "hadoctor check --output sarif=hadoctor.sarif .",
        },
    ),
    "diagnose": Guide(
        {
            COMMON: "--all --on --verbose --fix --fix-cluster --dry-run",
            "Where to look": "--probe --compare --watch --wait --interval",
            "Repairs": "--yes --allow --stop-cluster",
            "What to check": "--select --ignore --target --platform --profile",
            "Report": "--format --output --open --color --fail-on",
            **_SETTINGS_GROUP,
        },
        {
            "Diagnose this node, as root. This changes nothing": "hadoctor diagnose",
            "Diagnose all nodes from another computer": "hadoctor diagnose --on root@node1",
            "Also measure the network paths to the other nodes": "hadoctor diagnose --probe",
            "Diagnose status output or log lines that you paste": "hadoctor diagnose -",
            "Diagnose a support bundle": "hadoctor diagnose report.tar.bz2",
            "List what has changed since a good day": "hadoctor diagnose --compare good.json",
            "Repair this node, after confirmation": "hadoctor diagnose --fix",
            "Preview the repairs for all nodes": "hadoctor diagnose --fix-cluster --dry-run",
        },
    ),
    "plan": Guide(
        {
            COMMON: "--stop --all --on --against --verbose",
            "The change": "--load --stdin-name --target",
            "Report": "--format --fail-on --color",
            **_SETTINGS_GROUP,
        },
        {
            "May I stop or reboot node2 now?": "hadoctor plan --stop node2 --all",
            "What would this configuration do to the running cluster?": "hadoctor plan new.crm",
            "What would this command do?": "hadoctor plan 'pcs resource move web node2'",
            "The same question without a cluster": "hadoctor plan change.sh --against cib.xml",
            "Does an edit of corosync.conf need a reload or a restart?": (
                "hadoctor plan new.conf --against /etc/corosync/corosync.conf"
            ),
        },
    ),
    "history": Guide(
        {
            COMMON: "--all --on --since --until --incident --verbose",
            "Report": "--format --output --open --color",
        },
        {
            "List the incidents in this node's logs": "hadoctor history",
            "Read the logs of all nodes": "hadoctor history --all --since yesterday",
            "Show the second incident in full": "hadoctor history --incident 2",
            "Read log files": "hadoctor history pacemaker.log corosync.log",
            "Show a support bundle in the browser": "hadoctor history report.tar.bz2 --open",
        },
    ),
    "why": Guide(
        {COMMON: "--not-on --all --on", "Report": "--format --color", "Releases": "--target"},
        {
            "Explain the state of the resource web": "hadoctor why web",
            "Why does it not run on node2?": "hadoctor why web --not-on node2",
            "Why does nothing run on node2?": "hadoctor why node2",
            "Ask about a saved CIB": "hadoctor why web cib.xml",
        },
    ),
    "undo": Guide(
        {"Options": "--list --yes", "Repairs made with --fix-cluster": "--all --on --stop-cluster"},
        {
            "List the repairs of this node": "hadoctor undo --list",
            "Undo the latest one": "hadoctor undo",
            "Undo the latest repair of the whole cluster": "hadoctor undo --all",
        },
    ),
    "drill": Guide(
        {
            "The test": "--dry-run --yes --limit",
            "Overriding a refusal": "--allow-down --ignore",
            "Report": "--format --color",
        },
        {
            "Predict the failover. This changes nothing": "hadoctor drill --dry-run",
            "Move everything off node1, after confirmation": "hadoctor drill node1",
        },
    ),
    "generate": Guide(
        {
            COMMON: "--into --authkey --from --describe --diff",
            "The cluster, without a description file": (
                "--name --node --transport --quorum-device --firewall --distribution"
            ),
            "Its resources": "--address --service --fencing --fence-option",
            "Overriding a refusal": "--allow",
        },
        {
            "Answer questions about a new cluster": "hadoctor generate",
            "Write the files for a description": "hadoctor generate web.toml -o web --authkey",
            "Describe the cluster of this node": "hadoctor generate --from node --describe",
            "Compare a description with this node": "hadoctor generate web.toml --diff /",
        },
    ),
    "show": Guide(
        {
            "With facts": "--all --on --output --probe",
            "With config": "--config --no-config --profile --select --ignore --target",
        },
        {
            "Save the state of this node, as root": "hadoctor show facts > good.json",
            "Save the state of all nodes": "hadoctor show facts --all -o facts",
            "Show the settings that apply to a folder": "hadoctor show config clusters/",
        },
    ),
    "convert": Guide(
        {"Output": "--to", "Input": "--target --stdin-name"},
        {
            "Show the keys and values that corosync reads": "hadoctor convert corosync.conf --to cmap",
            "Turn crm text into pcs commands": "hadoctor convert cluster.crm --to pcs",
            "Show a CIB as crm text": "cibadmin --query | hadoctor convert - --to crm",
        },
    ),
    "rule": Guide(
        {"Options": "--all --config"},
        {
            "Explain the code of a finding": "hadoctor rule QUO001",
            "List all rules": "hadoctor rule --all",
            "Test your own rules": "hadoctor rule test ha-rules/",
        },
    ),
    "explain": Guide(
        {},
        {
            "An option of corosync.conf": "hadoctor explain totem.token",
            "All options of a section": "hadoctor explain quorum",
            "A property of Pacemaker": "hadoctor explain no-quorum-policy",
            "An agent and its parameters": "hadoctor explain IPaddr2",
        },
    ),
    "lsp": Guide({"Options": "--stdio"}, {"The command to enter in your editor": "hadoctor lsp"}),
}
"""The guide of each command. The empty name stands for hadoctor itself."""


class GuidedCommand(TyperCommand):
    def format_help(self, ctx: Any, formatter: Any) -> None:
        _write_page(self.name or "", ctx, formatter)


class GuidedGroup(TyperGroup):
    def format_help(self, ctx: Any, formatter: Any) -> None:
        _write_page("", ctx, formatter)


def _write_page(name: str, context: Any, formatter: Any) -> None:

    formatter.write("\n".join(page_lines(page_of(name, context.command, context), formatter.width)))
