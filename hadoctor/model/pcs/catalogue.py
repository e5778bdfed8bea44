"""Checks the form of a pcs command and runs its handler, and lists the commands that need none.

Source: the usage texts and the changelog of pcs 0.9.169 to 0.12.3."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from functools import cache
from importlib import import_module
from itertools import product
from pkgutil import iter_modules
from typing import NamedTuple

from hadoctor.model.pcs import commands
from hadoctor.model.pcs.arguments import (
    InvalidCommandError,
    NotUnderstoodError,
    foreign_option,
    span_of_words,
)
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.pcs.form_automaton import parse_form
from hadoctor.source import Span
from hadoctor.spelling import suggest
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.pcs import Invocation, Word
from hadoctor.target import Target, release
from hadoctor.util.package_files import read_text
from hadoctor.util.secret_names import mentions_secret

CommandName = tuple[str, ...]
_MAX_NAME_WORDS = 5
_MAX_DECIDING_WORDS = 8
_MAX_FORM_LENGTH = 60
"""The length of the longest form that a message shows in full."""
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
_COMMON_OPTIONS = ("--corosync_conf", "--debug", "--request-timeout")
_LONG_OPTIONS = tuple(
    f"--{name}"
    for name in """
    addr0 addr1 after agent-validation all async auto_tie_breaker autocorrect autodelete bcast0 bcast1
    before booth-conf booth-key brief broadcast0 broadcast1 clone cluster_conf config consensus corosync
    corosync_conf debug defaults device disabled enable encryption expired fail_recv_const force from full
    future group groups hide-inactive interactive ipv6 join last_man_standing last_man_standing_window
    last_node_standing last_node_standing_window local master mcast0 mcast1 mcastport0 mcastport1
    miss_count_const monitor name netmtu no-cluster-uuid no-default-ops no-expire-check no-keys-sync
    no-stop no-strict no-watchdog-validation node nodesc off output-format overwrite pacemaker promoted
    quiet remote request-timeout rrpmode safe show-secrets simulate skip-offline start strict to token
    token_coefficient transport ttl0 ttl1 wait wait_for_all watchdog yes
    """.split()
)
"""The options of any release. pcs 0.9 accepts all of its options with every command."""
_NOT_LITERAL = r"[$`<>\[\]{}|…]|\.\.\."
"""The signs of a variable, or of a synopsis such as `create <id> [options]...`."""
_MAX_LISTED_COMMANDS = 12
_UNCLEAR_END = (
    r"\\[ \t]+\r?\n|\\\r?\n[ \t]*(?:sudo )?pcs (?:-f|resource|stonith|constraint|property) "
)
"""A blank after a backslash, or a backslash before the next command. Each has a finding of its own."""


def unexpected_word(word: Word, known: Sequence[str], why: str) -> InvalidCommandError:
    """Returns the error for an unexpected word: a suggestion if it resembles a known word, otherwise the
    reason `why`."""
    if near := suggest(word.text, tuple(known)):
        return InvalidCommandError(f"unknown word '{word.text}' in a pcs command", word.at, near)
    return InvalidCommandError(why, word.at)


def run_command(cib: Cib, command: Invocation) -> None:
    """Applies a command to the CIB. Raises InvalidCommandError if pcs rejects its text, and
    NotUnderstoodError if its effect is unknown."""
    name = _name_of(command)
    usage = _usages().get(name)
    try:
        if handled := find_handler(command):
            handler, arguments = handled
            _check_options(command, usage, cib.targets.pcs)
            if usage:
                _check_arguments(arguments, name, usage, cib.targets.pcs)
            handler(cib, arguments)
    except InvalidCommandError as error:
        names = (word.text.partition("=")[0] for word in command.words)
        if not error.suggestion and any(re.search(_NOT_LITERAL, text) for text in names):
            raise NotUnderstoodError("it has a placeholder", error.at) from None
        if not error.suggestion and re.search(_UNCLEAR_END, original_span(command.at).text):
            raise NotUnderstoodError("it is not clear where it ends", error.at) from None
        # A `cluster setup` in the syntax of pcs 0.10 rules out the earlier releases.
        confs = cib.corosync_confs.files
        if confs and not any(conf.corosync_2 for conf in confs):
            error.is_valid_in_early_pcs = False
        if usage and not error.expected and len(usage.forms[0]) <= _MAX_FORM_LENGTH:
            error.expected = " ".join(("pcs", *name, usage.forms[0])).removesuffix(" []")
        raise


def find_handler(command: Invocation) -> tuple[commands.Handler, Invocation] | None:
    """Returns the handler of a command and the command without its name, or None if the command does not
    change the configuration."""
    if any(name in command.options for name in _HELP_OPTIONS):
        return None
    name = _name_of(command)
    arguments = command.words[len(name) :]
    if function := commands.HANDLERS.get(name):
        return (
            None
            if arguments and arguments[0].text == "help"
            else (function, command._replace(name=command.words[: len(name)], words=arguments))
        )
    if arguments and arguments[0].text != "help" and (known := _command_tree()[name]):
        error = unexpected_word(arguments[0], sorted(known), "unknown command")
        meant = _intended_name([word.text for word in command.words], len(name))
        # Only a topic with plain words after it may be prose, such as "pcs resource commands are".
        has_setting = any("=" in word.text[1:] for word in arguments)
        is_plain = len(name) < 2 and not has_setting
        if is_plain and not error.suggestion and not meant:
            raise NotUnderstoodError(error.why, error.at)
        error.expected = f"pcs {' '.join(meant or (*name, '|'.join(sorted(known))))} ..."
        if not meant and len(known) > _MAX_LISTED_COMMANDS:
            error.expected = f"one that '{' '.join(('pcs', *name))} --help' lists"
        raise error.in_any_command()
    return None


def _intended_name(words: list[str], unknown: int) -> CommandName | None:
    """Returns the name of the command that results if a word is added before the word at the index
    `unknown`, or if that word is swapped with the next."""
    before, word, after = words[:unknown], words[unknown], words[unknown + 1 :]
    swapped = [*before, *after[:1], word, *after[1:]]
    # The topics `resource` and `stonith` share most commands, and the first is more common.
    completed = ([*before, added, word, *after] for added in sorted(_command_tree()[tuple(before)]))
    for candidate in (swapped, *completed):
        name = _longest_known_name(candidate)
        arguments, usage = candidate[len(name) :], _usages().get(name)
        if usage and word in name and parse_form(usage.forms[0]).accepts(arguments):
            return name
    return None


def is_ignored(words: Sequence[str]) -> bool:
    """Returns whether the words after `pcs` begin a command that does not change the configuration."""
    name = _longest_known_name(words)
    return name not in commands.HANDLERS and not _command_tree()[name]


def _name_of(command: Invocation) -> CommandName:
    return _longest_known_name([word.text for word in command.words[:_MAX_NAME_WORDS]])


def _longest_known_name(words: Sequence[str]) -> CommandName:
    """Returns the longest prefix of the words that names a command or a group of commands."""
    name = tuple(words[:_MAX_NAME_WORDS])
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


class _Usage(NamedTuple):
    """An entry of forms.txt."""

    options: tuple[str, ...]
    forms: list[str]
    tolerated: list[tuple[str, str]]
    """The forms in which pcs ignores words, each after the last release series that accepts it."""
    early: list[str]
    """The forms with stray words that only early releases of pcs 0.9 accept."""

    def tolerated_by(self, pcs: Target) -> list[str]:
        """Returns those `tolerated` forms that the target release may accept."""
        is_open = pcs.origin != "chosen"
        # The main branch ignores the same words as the newest series.
        series = pcs.series or release("0.12")
        return [form for until, form in self.tolerated if is_open or series <= release(until)]


@cache
def _usages() -> dict[CommandName, _Usage]:
    usages: dict[CommandName, _Usage] = {}
    text = read_text(os.path.join(os.path.dirname(__file__), "forms.txt"))
    for names, options, lines in re.findall(r"(?m)^(\w.*?) \|(.*)((?:\n .*)+)", text):
        forms = re.findall(r"\n +(?! |early:)(?:until (\S+): ?)?(.*)", lines)
        usage = _Usage(
            (*options.split(), *_COMMON_OPTIONS),
            [form for until, form in forms if not until],
            [(until, form) for until, form in forms if until],
            re.findall(r"\n +early: (.*)", lines),
        )
        for name in names.split(", "):
            usages |= dict.fromkeys(product(*(word.split("/") for word in name.split())), usage)
    return usages


def _check_arguments(command: Invocation, name: CommandName, usage: _Usage, pcs: Target) -> None:
    """Raises an error unless the arguments fit one of the forms."""
    words = [word.text for word in command.words]
    form = parse_form(" | ".join(usage.forms))
    if form.accepts(words):
        return
    steps = list(form.trace(words))
    fitting = len(steps) - 1
    # A misspelt keyword can pass for a name, so that only the word after it does not fit.
    for index in range(max(0, fitting - 1), min(fitting + 1, len(words))):
        symbols = (form.symbols[state] for state in form.after(steps[index]))
        keywords = sorted(symbol for symbol in symbols if symbol.islower())
        near = suggest(words[index], keywords)
        if near and form.accepts([*words[:index], near, *words[index + 1 :]]):
            error = unexpected_word(command.words[index], [near], "")
            error.may_be_name = index < fitting and form.fits_with_other_word(words, fitting)
            raise error
    if any(parse_form(text).accepts(words) for text in usage.tolerated_by(pcs)):
        raise NotUnderstoodError("pcs may ignore some of its words", command.at)
    expected = _next_words(usage.forms[0], words[:fitting])
    if fitting == len(words):
        raise InvalidCommandError("the pcs command is incomplete", command.at, expected=expected)
    word = command.words[fitting]
    # A secret with a blank in it falls apart into several words.
    is_secret = fitting and mentions_secret(words[fitting - 1].encode(errors="replace"))
    label = "word" if is_secret else f"'{''.join(word.text.partition('=')[:2])}'"
    subcommands = () if fitting else sorted(_command_tree()[name])
    error = unexpected_word(word, subcommands, f"unexpected {label} in a pcs command")
    error.expected = expected
    error.deciding_words = _impossible_ending(command.words[: fitting + 1], name, pcs)
    if "=" in words[fitting : fitting + 2]:
        error.expected = "NAME=VALUE without blanks around '='"
    elif "pcs" in words[max(0, fitting - 1) : fitting + 1]:
        error.expected = "its end, but the next command is joined to it"
    if pcs.origin != "chosen" or pcs.before("0.10"):
        error.is_valid_in_early_pcs = any(parse_form(text).accepts(words) for text in usage.early)
    raise error


def _impossible_ending(words: Sequence[Word], name: CommandName, pcs: Target) -> Span | None:
    """Returns some last words that no valid command has in a row, such as `op monitor 30s`."""
    # A variable may have the rest of a longer name, such as `add` after `constraint location`.
    usages = (usage for other, usage in _usages().items() if other[: len(name)] == name)
    forms = [
        parse_form(text) for usage in usages for text in (*usage.forms, *usage.tolerated_by(pcs))
    ]
    has_agent = name[1:] == ("create",) and len(words) > 2 and ":" in words[1].text
    words = words[1:] if has_agent else words
    # One word is never enough, as it may be the value of an option in a variable.
    for length in range(2, min(len(words), _MAX_DECIDING_WORDS) + 1):
        ending = words[-length:]
        if not any(form.may_contain([word.text for word in ending]) for form in forms):
            return span_of_words(ending[0], ending)
    # The words after an agent are in their places, even if a variable before it has several.
    return span_of_words(words[0], words) if has_agent else None


def _next_words(text: str, words: Sequence[str]) -> str:
    """Returns what may follow these words in a form that is too long to show; otherwise nothing."""
    form = parse_form(text)
    steps = list(form.trace(words))
    if len(text) <= _MAX_FORM_LENGTH or len(steps) <= len(words):
        return ""
    symbols = list(dict.fromkeys(form.symbols[state] for state in sorted(form.after(steps[-1]))))
    return " or ".join(filter(None, (", ".join(symbols[:-1]), *symbols[-1:])))


def _check_options(command: Invocation, usage: _Usage | None, pcs: Target) -> None:
    """Raises an error for an option that pcs does not know, or does not allow for this command."""
    if "--before" in command.options and "--after" in command.options:
        error = InvalidCommandError("both --before and --after", command.at, expected="one of them")
        error.deciding_words = command.options["--after"].name.at
        raise error
    for name, option in command.options.items():
        if not name.startswith("--"):
            continue
        if name not in _LONG_OPTIONS:
            if any(known.startswith(name) for known in _LONG_OPTIONS):
                raise NotUnderstoodError("an option is abbreviated", option.at)
            why = f"unknown option {name} of pcs"
            raise unexpected_word(option.name, _LONG_OPTIONS, why).in_any_command()
        if usage and name not in usage.options and pcs.origin == "chosen" and pcs.since("0.10"):
            error = foreign_option(option.name, usage.options)
            # A variable may have the rest of a longer name, with other options.
            has_longer_names = _command_tree()[_name_of(command)]
            raise error if has_longer_names else error.in_any_command()
