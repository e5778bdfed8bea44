"""Finds the commands that configure a cluster in any text, so that a report can name those that no reader
has followed.

The search only matches patterns and parses nothing, so it never leads to a finding."""

from __future__ import annotations

import re
from collections.abc import Container, Iterator
from itertools import islice
from typing import NamedTuple

from hadoctor.collect.inputs.embedded import DOCUMENTS, YAML, is_script
from hadoctor.collect.inputs.unsupported import PROGRAM_SUFFIXES, without_comments
from hadoctor.source import Source

_SIGN = r"cibadmin|crm_[ar]|(?:pcs|PCS|crm|CRM)(?! status)\w{0,21}[()}\"', \t\\\xc2]"
_GAP = r"(?:[\"']?,\s{0,80}[\"']|[\"']?(?:[ \t]|\xc2\xa0|\\\r?\n){1,80}[\"']?)"
"""What separates two words, in a shell or in a list such as `["pcs", "resource"]`."""
_CALL = r"\(\s{0,80}(?:[\w.]{1,40},\s{0,80}){0,2}(?:\[\s{0,80})?[fr]?[\"'`]"
"""What follows the name of a helper function, as in `pcs("resource", …)` or `run_pcs(node, "resource …")`."""
_NO_BREAK_SPACE = "\xc2\xa0"
_BARE_NO_BREAK_SPACE = rf"""(?:\\\r?\n|"[^"\n]*"|'[^'\n]*'|[^"'#\n]){{0,2000}}?{_NO_BREAK_SPACE}"""
"""A command up to a no-break space outside quotes, at which a shell does not split it."""
_OPTIONS = r"(?:(?:-[fc]~[^\s,]{1,200}|-[\w=-]{1,40}|\$\S{1,40})~){0,5}"
_PCS_CHANGE = (
    r"(?:resource|stonith)~(?:create|update|clone|promotable|master|meta|(?:group|level|op)~add"
    r"|(?:op~)?defaults~(?:update|set~create|[\w-]{1,80}=))"
    r"|constraint~(?:location|order|colocation|ticket)~(?!show|config|list)[\w${%]"
    r"|property~set|cluster~(?:setup|cib-push|node~add)|quorum~(?:update|device~add)"
    r"|(?:alert|tag)~create"
)
_CRM_CHANGE = (
    r"configure(?:~(?:primitive|group|clone|ms|master|location|colocation|order|property|load"
    r"|rsc_\w+|op_defaults|fencing_topology)(?a:\b)|[ \t]*<)|cluster~(?:init|join)(?a:\b)"
)
_COMMAND = (
    rf"(?:(?P<pcs>pcs|PCS)(?:_\w{{1,20}})?(?:[)}}]?~|{_CALL}){_OPTIONS}(?:{_PCS_CHANGE})"
    rf"|(?P<crm>crm|CRM)(?:_\w{{1,20}})?(?:[)}}]?~|{_CALL}){_OPTIONS}(?:{_CRM_CHANGE})"
    r"|(?P<tool>cibadmin(?=[^\n|;&]{0,200}?[ \"'](?:-[CMRP]|--(?:create|modify|replace|patch))\b)"
    r"|crm_attribute(?=[^\n|;&]{0,200}?[ \"'](?:-v|--update)\b)"
    r"(?![^\n|;&]{0,200}?(?:reboot|status|node|--promotion| -[NUz]\b))"
    r"|crm_resource(?=[^\n|;&]{0,200}?[ \"'](?:-p|--set-parameter)\b)))(?! failed)"
).replace("~", _GAP)
"""A command that changes the configuration. The attributes of a node do not count, as agents set them while
they run. In the patterns above, `~` is a `_GAP`."""
_PRINTS = (
    r"(?i:(?:[a-z]{1,20}[_.]){0,2}(?:echo|f?print(?:f|ln)?|puts|say|die|fail|fatal|abort|raise|throw"
    r"|assert[a-z]*|e?grep|sed|log(?:ger|ging)?|info|notice|warn(?:ing)?|err(?:or)?|debug|msg|message"
    r"|usage|help|hint)(?:[_.](?!run|exec|cmd|and)[a-z]{1,20})?)"
)
_NOT_RUN = (
    r"(?m)(?<!\S)(?:#|//|/\*).*"
    r"|^[ \t]*(?:- )?(?:name|description|summary|Description)[:=].*"
    r'|^[ \t]*r?"""[\s\S]{0,5000}?"""'
    r"|\bcat(?: >&2)? <<-? ?[\"']?(\w+)[\"']?(?: >&2)?\n(?:.*\n){0,200}?[ \t]*\1$"
    rf"|(?<![\w/$.-]){_PRINTS}(?:\(\s*|:? )"
    r"""(?:"(?:[^"\\]|\\[\s\S]){0,2000}"|'[^'\n]{0,2000}'|\\[\s\S]|[^\n;|&]){0,2000}"""
)
"""Text that may quote a command: a comment, a title, a docstring, a help text or a message."""
_PROSE_NAME = r"(?i)(?:\.(?:txt|html?|xml|org|wiki|\d)|readme|news|changes|changelog|todo)$"
_SENTENCE = r"[\s*-]*[A-Z][a-z]* [\w ,'\"]*$|.*[^=]`$"
"""The text before a command that is only mentioned."""
_FIRST_WORD = (
    r"(?:.*(?:[;&|]|\$\()|\s*(?:- )?[\w.]+:(?= ))?\s*"
    r"(?:(?:if|then|else|do|sudo|[!{$]|\w+=\S*)\s+)*(?:\S*/)?([A-Za-z_][\w.-]{0,39})\s"
)
"""Finds the program in the text before a command."""
_WORDS = r"\S+ +(?:-f \S+ +|-\S+ +)*(?:configure +)?([\w-]+(?: +[\w.=-]+){0,2})"
_MODULE = r"[\s{.]((?:pcs|pacemaker)_(?:resource|stonith|constraint|property)\w{0,20}):\s"
"""The name of an Ansible module. A site's own module may have the same name as a public one."""
_CONTEXT_SIZE = 300
_SETUP_TOOL = (
    r"(?<![\w.-])(?:ha-cluster-(?:init|join)(?![\w.-])"
    r"|pvecm(?= (?:create|add|qdevice setup)\b)|corosync-keygen(?![\w.-]))"
)
"""A program that sets up a cluster or its key."""
_CONF_PATH = r"[\"']?\S{0,200}corosync\.conf(?![\w.-])"
_CONF_EDIT = (
    r"(?m)^[^#\n]{0,200}?\b(?:sed|perl) (?:-\w{1,9} ){0,3}(?:-[A-Za-z]{0,3}i|--in-place)"
    rf"(?:.|\\\n){{0,1000}}? {_CONF_PATH}"
    rf"|(?:>>|\btee -a) ?{_CONF_PATH}"
    rf"|\b(?:lineinfile|blockinfile|replace):(?:.{{0,200}}\n(?![ \t]*- )){{0,6}}?"
    rf".{{0,200}}?\b(?:path|dest)[:=] ?{_CONF_PATH}"
)
"""A command or an Ansible task that changes lines of an existing corosync.conf."""


class UnreadCommand(NamedTuple):
    """A command that configures a cluster."""

    line: int
    why: str
    """The reason to give if it was not read."""
    indirect_words: str = ""
    """The first words after the program, if a variable, a loop or a function of the same file may run it. A
    reader has the command in that other place."""
    is_load: bool = False
    """Whether it only loads a file, which the other commands of a script may have written."""


def unread_commands(source: Source, read_lines: Container[int] = ()) -> Iterator[UnreadCommand]:
    """Yields the commands of a file that configure a cluster, except those in `read_lines`."""
    # Most files end here, which saves compiling the long patterns.
    lines = (source.line_number(sign.start()) for sign in re.finditer(_SIGN, source.text))
    may_be_misread = _may_hide_no_break_spaces(source)
    is_read = not may_be_misread and all(line in read_lines for line in lines)
    if is_read or re.search(_PROSE_NAME, source.name):
        return
    code = _code_of(source) if re.search(_COMMAND, source.text) else ""
    for command in re.finditer(_COMMAND, code):
        start = command.start()
        before = _line_before(code, start)
        if _is_mentioned(before):
            continue
        line = source.line_number(start)
        if may_be_misread and re.compile(_BARE_NO_BREAK_SPACE).match(code, start):
            yield UnreadCommand(line, "a no-break space in a command; a shell needs a plain space")
        elif line not in read_lines:
            yield _unread_command(source, command, before)


def _may_hide_no_break_spaces(source: Source) -> bool:
    """Returns whether a file has no-break spaces for which, unlike in a script, no reader has a finding."""
    return _NO_BREAK_SPACE in source.text and not is_script(source)


def describe_commands(source: Source) -> str:
    """Returns why a file that configures a cluster was not read; empty if it configures none."""
    commands = sorted(islice(unread_commands(source), 2), key=lambda command: command.is_load)
    return commands[0].why if commands else describe_corosync_steps(source)


def describe_modules(source: Source) -> str:
    """Returns why Ansible tasks with a module for pcs gave no command; empty if there is no such task."""
    task = source.name.endswith(YAML) and re.search(_MODULE, without_comments(source.text))
    if not task:
        return ""
    return f"{task[1]} tasks that only delete, or have unknown parameters"


def describe_corosync_steps(source: Source) -> str:
    """Returns why a file that sets up corosync without pcs or crm was not read; empty if it does not."""
    if not _runs_steps(source):
        return ""
    if "corosync.conf" in source.text and re.search(_CONF_EDIT, without_comments(source.text)):
        return "edits of corosync.conf are not supported; check the file that results"
    if not re.search(_SETUP_TOOL, source.text):
        return ""
    # `host_setup` reads a file that also sets the mode of the new key.
    sets_mode = re.search(r"\bchmod |\bmode[:=]", source.text)
    code = _code_of(source)
    for tool in re.finditer(_SETUP_TOOL, code):
        is_read = sets_mode and tool[0] == "corosync-keygen"
        if not is_read and not _is_mentioned(_line_before(code, tool.start())):
            return f"{tool[0]} commands are not supported"
    return ""


def _runs_steps(source: Source) -> bool:
    """Other files only name such a program, as a report or the file list of a package does."""
    name = source.name.lower().removesuffix(".j2")
    if name.endswith(DOCUMENTS):
        return False
    is_build_file = re.search(r"(?:docker|container|make)file", name) is not None
    return is_build_file or name.endswith(YAML) or _may_be_shell(source)


def _line_before(code: str, start: int) -> str:
    return code[max(0, start - _CONTEXT_SIZE) : start].rpartition("\n")[2]


def _is_mentioned(before: str) -> bool:
    return before[-1:].isalnum() or re.match(_SENTENCE, before) is not None


def _code_of(source: Source) -> str:
    """Returns the text with blanks instead of everything that is not run."""

    def blank(match: re.Match[str]) -> str:
        return re.sub(r".+", lambda line: " " * len(line[0]), match[0])

    text = source.text
    if source.name.lower().endswith(DOCUMENTS):
        # Every second part is between two fences.
        parts = re.split(r"(?m)(?<=^```)", text)
        text = "".join(
            part if number % 2 else re.sub(r"(?s).+", blank, part)
            for number, part in enumerate(parts)
        )
    return re.sub(_NOT_RUN, blank, text)


def _unread_command(source: Source, command: re.Match[str], before: str) -> UnreadCommand:
    start = command.start()
    line = source.line_number(start)
    if command["tool"]:
        return UnreadCommand(line, f"{command['tool']} commands are not supported")
    commands = f"{(command['pcs'] or command['crm']).lower()} commands"
    named = re.match(r"((?:pcs|crm)_\w+)", command[0]) or re.match(_FIRST_WORD, before)
    helper, is_load = named[1] if named else "", False
    if not _may_be_shell(source):
        why, helper = f"{commands} in this kind of file are not supported", ""
    elif helper:
        why = f"{commands} behind the unknown helper '{helper}'"
    elif re.match(r"\w+ \"?\$", command[0]):
        why = f"{commands} whose options come from a variable"
    elif command[0].endswith(("load", "cib-push")):
        why, is_load = f"{commands} that load a configuration from another file", True
    else:
        why = f"{commands} in a string, a list or another place that hadoctor does not follow"
    if helper and not any(
        form in source.text for form in (f"{helper}()", f"{helper} ()", f"function {helper}")
    ):
        return UnreadCommand(line, why)
    words = re.match(_WORDS, command.string[start : start + _CONTEXT_SIZE])
    return UnreadCommand(line, why, " ".join(words[1].split()) if words else "", is_load)


def _may_be_shell(source: Source) -> bool:
    name = source.name.lower().removesuffix(".j2")
    if name.endswith(PROGRAM_SUFFIXES) or re.match(r"#!(?!.*sh\b)", source.text):
        return False
    if name.endswith(YAML):
        return re.search(r"[\s.](?:shell|command|raw): ", source.text) is not None
    return is_script(source) or name.endswith((".sh", ".ksh", ".zsh", *DOCUMENTS))
