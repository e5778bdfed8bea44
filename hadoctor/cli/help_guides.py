"""Has what `--help` and the man page add to the options: their groups, examples and the exit codes."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.cli.exit import Exit

COMMON = "Common options"
"""The heading of the options that most users need. A command with many options begins with it."""
VARIANTS = "Variants of other options"
"""The heading of the options whose job another option does too. Only the man page lists them."""


class Guide(NamedTuple):
    """The groups of options and the examples of one command."""

    groups: dict[str, str]
    """The long names of the options by heading, separated by blanks. For hadoctor itself, these include the
    commands."""
    examples: dict[str, str]
    """The command lines by their purpose."""


EXIT_MEANINGS = {
    Exit.CLEAN: "No findings, or only below the severity of --fail-on. For apply, the change was made,"
    " or there was nothing to do.",
    Exit.FINDINGS: "Findings, incidents, a change that disrupts running resources, or differences that"
    " apply has left.",
    Exit.USAGE: "A mistake in the command line or the settings.",
    Exit.INPUT: "An input or the state of a node could not be read or checked, or apply refused the files"
    " before it changed anything.",
    Exit.INTERNAL: "hadoctor itself failed.",
    Exit.CHANGE_FAILED: "A fix, repair or applied change failed or left the cluster worse, a saved plan no"
    " longer matches, a change cannot be undone, or a drill was aborted.",
}
_SETTINGS_GROUP = {"Settings": "--config --no-config"}

GUIDES = {
    "": Guide(
        {
            "When something is wrong": "diagnose why history undo",
            "Before you make a change": "check plan apply drill generate",
            "Look something up": "rule explain",
            "Tools": "show convert lsp",
            "Options": "--version --install-completion --show-completion",
        },
        {
            "Check your files, even without a cluster": "hadoctor check corosync.conf cluster.crm",
            "Check a Git repository, as the pre-commit hook does": "hadoctor check --pre-commit",
            "Find the cause of an outage and repair it (as root on a node)": "hadoctor diagnose --fix",
            "What is wrong with the cluster? This changes nothing": "hadoctor diagnose --all",
            "Why is the resource web not running?": "hadoctor why web",
            "What happened last night?": "hadoctor history --since yesterday",
            "What will this change do?": "hadoctor plan new.crm",
            "Make that change, after confirmation": "hadoctor apply new.crm",
            "Show a command's options and examples": "hadoctor diagnose --help",
        },
    ),
    "check": Guide(
        {
            COMMON: "--verbose --fix --diff --ignore --format",
            "What to check": "--target --verdict --select --platform --profile",
            "Input": "--count --show-files --stdin-name --pre-commit",
            "Fixes": "--ask --unsafe-fixes --fixable --unfixable",
            "Report": "--full --open --output --statistics --color",
            "Exit code": "--fail-on --exit-zero",
            "Known findings": "--write-baseline --baseline --no-baseline",
            **_SETTINGS_GROUP,
            VARIANTS: "--pedantic",
        },
        {
            "Check this node's corosync.conf": "hadoctor check",
            "Check all configurations in a directory": "hadoctor check clusters/",
            "Check a Git repository, as the pre-commit hook does": "hadoctor check --pre-commit",
            "Check the resources of the running cluster": "cibadmin --query | hadoctor check -",
            "Preview the safe fixes": "hadoctor check --diff corosync.conf",
            "Find what blocks an upgrade": "hadoctor check --target debian13 corosync.conf cib.xml",
            "Write a report for CI": "hadoctor check --output sarif=hadoctor.sarif .",
        },
    ),
    "diagnose": Guide(
        {
            COMMON: "--all --on --verbose --fix --dry-run",
            "Where to look": "--probe --probe-fencing --compare --watch --wait --interval",
            "Repairs in scripts": "--approve --yes --allow --fix-cluster --stop-cluster",
            "What to check": "--select --ignore --target --platform --profile",
            "Report": "--format --output --open --color --fail-on",
            **_SETTINGS_GROUP,
        },
        {
            "Diagnose this node, as root. This changes nothing": "hadoctor diagnose",
            "Diagnose all nodes from another computer": "hadoctor diagnose --on admin@n1,admin@n2",
            "Also measure the network paths to the other nodes": "hadoctor diagnose --probe",
            "Diagnose status output or log lines that you paste": "hadoctor diagnose -",
            "Diagnose a support bundle": "hadoctor diagnose report.tar.bz2",
            "List what has changed since a known good state": "hadoctor diagnose --compare good.json",
            "Repair the cluster, after confirmation": "hadoctor diagnose --fix",
            "Only show the plan": "hadoctor diagnose --fix --dry-run",
            "Apply a saved plan, without prompts": "hadoctor diagnose --fix --approve repair.json",
        },
    ),
    "plan": Guide(
        {
            COMMON: "--stop --all --on --probe-fencing --against --verbose",
            "The change": "--load --stdin-name --target",
            "Report": "--format --fail-on --color",
            **_SETTINGS_GROUP,
        },
        {
            "Is it safe to stop or reboot node2 now?": "hadoctor plan --stop node2 --all",
            "What would this configuration do to the running cluster?": "hadoctor plan new.crm",
            "What would this command do?": "hadoctor plan 'pcs resource move web node2'",
            "The same question without a cluster": "hadoctor plan change.sh --against cib.xml",
            "Does the cluster still match its files?": (
                "hadoctor plan cluster/ --all --fail-on change"
            ),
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
        {
            COMMON: "--not-on --all --on",
            "Report": "--verbose --format --color",
            "Versions": "--target",
        },
        {
            "Explain the state of the resource web": "hadoctor why web",
            "Why is web not running on node2?": "hadoctor why web --not-on node2",
            "Why is nothing running on node2?": "hadoctor why node2",
            "Ask about a saved CIB": "hadoctor why web cib.xml",
        },
    ),
    "apply": Guide(
        {
            COMMON: "--all --on --dry-run --verbose",
            "Without a terminal": "--yes --allow --stop-cluster --approve",
            "Input": "--load",
            "Report": "--format --output --color",
            **_SETTINGS_GROUP,
        },
        {
            "Apply this directory, from a workstation": "hadoctor apply . --on admin@n1,admin@n2",
            "The same as root on a node": "hadoctor apply . --all",
            "Save a plan for a review": "hadoctor apply . --all --dry-run --output plan=change.json",
            "Apply the reviewed plan": "hadoctor apply . --all --approve change.json",
        },
    ),
    "undo": Guide(
        {"Options": "--list --yes", "Repairs made over SSH": "--all --on --stop-cluster"},
        {
            "List the repairs made on this node": "hadoctor undo --list",
            "Undo the latest repair": "hadoctor undo",
            "Undo the latest repair of the whole cluster": "hadoctor undo --all",
        },
    ),
    "drill": Guide(
        {
            "The test": "--on --dry-run --keep-standby --yes --limit --config",
            "Overriding a refusal": "--allow-down --ignore",
            "Report": "--format --color",
        },
        {
            "Predict the failover. This changes nothing": "hadoctor drill --dry-run",
            "Test a failover of node1, and bring it back online": "hadoctor drill node1",
            "Move all resources off this node before you patch it": "hadoctor drill --keep-standby",
            "The same from a workstation": "hadoctor drill n1 --keep-standby --on admin@n1,admin@n2",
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
            "Describe this node's cluster": "hadoctor generate --from node --describe",
            "Compare a description with this node": "hadoctor generate web.toml --diff /",
        },
    ),
    "show": Guide(
        {
            "With facts or files": "--all --on --output",
            "With facts": "--probe --probe-fencing",
            "With config": "--config --no-config --profile --select --ignore --target",
        },
        {
            "Save the state of this node, as root": "hadoctor show facts > good.json",
            "Save the state of all nodes": "hadoctor show facts --all -o facts",
            "Export the cluster for Git": "hadoctor show files --on admin@n1 -o cluster",
            "Export it as XML, as root": "hadoctor show files cluster.xml --all -o cluster",
            "Show the settings that apply to a directory": "hadoctor show config clusters/",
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
            "Explain a finding's code": "hadoctor rule QUO001",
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
