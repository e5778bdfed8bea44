"""Finds the handler for a pcs command, and lists the commands that need none.

Source: the usage texts and the changelog of pcs 0.9.169 to 0.12.3."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from importlib import import_module
from pkgutil import iter_modules

from hadoctor.model.pcs import commands
from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.source import suggest
from hadoctor.syntax.pcs import Invocation, Word

CommandName = tuple[str, ...]
_MAX_NAME_WORDS = 5
_IGNORED_COMMANDS = {
    "": "client pcsd status",
    "acl": "config show",
    "alert": "config get_all_alerts show",
    "booth": "config disable enable restart start status stop sync",
    "booth ticket": "cleanup grant revoke standby unstandby",
    "cluster": "auth certkey cib cib-push corosync destroy disable enable kill pcsd-status quorum"
    " reload remove_nodes_from_cib report standby start status stop sync token token-nodes"
    " unstandby verify",
    "cluster config": "show",
    "config": "backup export show",
    "config checkpoint": "diff list view",
    "constraint": "all config list ref show",
    "constraint colocation": "config show",
    "constraint location": "config show",
    "constraint order": "config show",
    "constraint ticket": "config show",
    "dr": "config status",
    "host": "deauth",
    "node": "maintenance pacemaker-status standby unmaintenance unstandby",
    "property": "config defaults describe get_cluster_properties_definition list show",
    "qdevice": "disable enable kill net-client sign-net-cert-request start status stop",
    "quorum": "config expected-votes status unblock",
    "quorum device": "check_local_qnetd_certs setup_local_qnetd_certs status",
    # The constraints that move and ban create are temporary, so they are not checked.
    "resource": "agents ban cleanup clear config debug-demote debug-monitor debug-promote"
    " debug-start debug-stop describe failcount get_resource_agent_info list move"
    " move-with-constraint providers refresh relations relocate restart show standards status",
    "resource defaults": "config",
    "resource group": "list",
    "resource op defaults": "config",
    "stonith": "cleanup config confirm describe failcount fence get_fence_agent_info"
    " history list refresh show status",
    "stonith defaults": "config",
    "stonith level": "config show verify",
    "stonith op defaults": "config",
    "stonith sbd": "config local_config_in_json status watchdog",
    "stonith sbd device": "message",
    "tag": "config list",
}
"""The commands that only show something or operate the cluster, so they need no handler. Each key is the
start of a command, and its value lists the words that can follow."""
_HELP_OPTIONS = ("--help", "-h", "--fullhelp", "--version")


class MisspeltError(NotUnderstoodError):
    """No release of pcs knows a word, but `suggestion` is a similar valid word."""

    def __init__(self, why: str, word: Word, suggestion: str) -> None:
        super().__init__(why, word.at)
        self.suggestion = suggestion


def unexpected_word(word: Word, known: Sequence[str], why: str) -> NotUnderstoodError:
    """Returns the error for an unexpected word: a MisspeltError if it resembles a known word, otherwise an
    error with the reason `why`."""
    near = suggest(word.text, tuple(known))
    if near is None:
        return NotUnderstoodError(why, word.at)
    return MisspeltError(f"unknown word '{word.text}' in a pcs command", word, near)


def find_handler(command: Invocation) -> tuple[commands.Handler, Invocation] | None:
    """Returns the handler of a command and the command without its name, or None if the command does not
    change the configuration."""
    if any(name in command.options for name in _HELP_OPTIONS):
        return None
    name = _longest_known_name(command)
    arguments = command.words[len(name) :]
    if function := commands.HANDLERS.get(name):
        return (
            None
            if arguments and arguments[0].text == "help"
            else (function, command._replace(words=arguments))
        )
    if arguments and arguments[0].text != "help" and (known := _command_tree()[name]):
        raise unexpected_word(arguments[0], sorted(known), "unknown command")
    return None


def _longest_known_name(command: Invocation) -> CommandName:
    """Returns the longest prefix of the words that names a command or a group of commands."""
    name = tuple(word.text for word in command.words[:_MAX_NAME_WORDS])
    while name not in _command_tree():
        name = name[:-1]
    return name


@cache
def _command_tree() -> dict[CommandName, set[str]]:
    """Returns, for each prefix of a command name, the words that can come next."""
    # Importing a module runs its `@command` decorators, which fill HANDLERS.
    for module in iter_modules(commands.__path__):
        import_module(f"{commands.__name__}.{module.name}")
    skipped = (
        (*head.split(), last) for head, words in _IGNORED_COMMANDS.items() for last in words.split()
    )
    next_words: dict[CommandName, set[str]] = {}
    for name in (*commands.HANDLERS, *skipped):
        next_words.setdefault(name, set())
        for length, word in enumerate(name):
            next_words.setdefault(name[:length], set()).add(word)
    return next_words
