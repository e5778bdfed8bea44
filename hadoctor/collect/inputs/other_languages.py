"""Recognises files that only contain a corosync.conf or crm text among the lines of another language, such
as a Dockerfile. Such a file is only read as a whole if its other lines cause no errors."""

from __future__ import annotations

import os
import re
from typing import TYPE_CHECKING

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.notations import (
    CONF,
    CONTINUATION,
    CRM,
    PCS,
    TEMPLATE_SUFFIXES,
    is_misnamed,
    recognise,
)
from hadoctor.collect.inputs.unread_commands import describe_commands, unread_commands
from hadoctor.collect.inputs.unsupported import PROGRAM_SUFFIXES, is_docbook, without_comments
from hadoctor.source import Source, TooLargeError
from hadoctor.target import DEFAULT_TARGETS

if TYPE_CHECKING:
    from hadoctor.facts.pacemaker_file import PacemakerFile
    from hadoctor.model.refusal import ConfigRefusal

_LANGUAGE_NAME = (
    r"(?i)(?:^|[._-])(?:docker|container|(?:gnu)?make|vagrant|jenkins|just|rake)file(?:$|[._-])"
    r"|\.(?:mk|ks|spec|nix|toml|hcl|groovy|ps1|pl)(?:\.in)?$"
)
_OPENS_TEXT = (
    r"(?m)(?<!<)<<[-~]? ?[\"']?[A-Za-z_]|^define \w|^%(?:post|install)\b"
    r"|(?:\"\"\"\\?|'{3}|[=(>] ?(?:''|@?[\"'`])|: [|>][-+]?)[ \t\r]*$"
)
"""The beginning of a here-document, a string of several lines, or a section with a script."""
_CONFIGURATION = (
    r"(?m)(?:^|[\"'])[ \t]*(?:(?P<conf>(?:totem|nodelist|quorum)[ \t]*\{(?:\s|\\n?)*[\w.]+[ \t]*[:{])"
    r"|primitive[ \t]+\S+[ \t]+(?:[\w-]+:\w|\w+ (?:params|op|meta) )"
    r"|(?:property|rsc_defaults|op_defaults) (?:[\w-]+: )?\w+-[\w-]+=|colocation \S+ -?\w+: )"
)
"""The beginning of a corosync.conf or of crm text."""
_ENCLOSED = r"""\{.*?\}|\$\(.*?\)|<\S.*?>|'.*?'|".*?\""""
"""A variable or a string within one line."""
_OPERATOR = r"""[;&|<>'"]|\\\\$"""
"""An operator, a quote, or two backslashes at the end, which Ruby and other languages turn into one."""


def has_language_name(name: str) -> bool:
    """Returns whether the name of a file says that it is in another language."""
    name = os.path.splitext(name)[0] if name.endswith(TEMPLATE_SUFFIXES) else name
    return name.endswith(PROGRAM_SUFFIXES) or re.search(_LANGUAGE_NAME, name) is not None


def describe_contained(source: Source) -> str:
    """Returns why a configuration inside a file of another language is not read. Returns nothing if there is
    none, or if a reader can follow the file."""
    signs = (b"totem", b"nodelist", b"primitive", b"property ", b"colocation ", b"crm ", b"pcs ")
    if not any(sign in source.data for sign in signs):
        return ""
    if embedded.is_script(source) or embedded.has_markup(source):
        return ""
    is_named = has_language_name(os.path.basename(source.name))
    code = without_comments(_without_docstrings(source.text))
    start = re.search(_CONFIGURATION, code)
    before = code[: start.start()] if start else ""
    if start and before.strip() and (is_named or re.search(_OPENS_TEXT, before)):
        what = "a corosync.conf" if start["conf"] else "crm text"
        why = f"{what} inside a file of another language; check the file that is generated from it"
    else:
        why = describe_commands(source) if is_named else ""
    try:
        is_unread = why and not embedded.parts(source) and _reader_fails(source, before)
    except TooLargeError:
        return why
    return why if is_unread else ""


def _reader_fails(source: Source, before: str) -> bool:
    """Returns whether the reader of the whole file finds nothing, or rejects a line of the other language.
    `before` is the text in front of the configuration."""
    kind = recognise(source.name, source.data).kind
    if kind == CONF:
        # corosync accepts any line with a colon, so its errors do not show another language.
        return not before.strip() or is_misnamed(CONF, before.encode("latin-1"))
    if kind not in (CRM, PCS):
        return True
    from hadoctor.collect.inputs.pacemaker import from_commands, from_crm

    file, pacemaker, _ = (from_crm if kind == CRM else from_commands)(source, DEFAULT_TARGETS)
    if any(map(_is_about_other_language, file.refusals)):
        return True
    if kind == PCS and _has_misread_command(file):
        return True
    has_settings = pacemaker and any(part.children for part in pacemaker.configuration.children)
    return not (has_settings or file.refusals or file.written_confs or file.conf_excerpt)


def _has_misread_command(file: PacemakerFile) -> bool:
    """Returns whether the reader of plain pcs commands has taken an operator or a quote for an argument."""
    from hadoctor.model.pcs.catalogue import is_ignored
    from hadoctor.syntax.pcs import parse_commands

    skipped_lines = {skipped.at.line for skipped in file.not_understood}
    for command in parse_commands(file.source):
        is_skipped = any(command.at.line <= line <= command.at.last.line for line in skipped_lines)
        words = [word.text for word in command.words]
        is_evaluated = command.program.text == PCS and not (is_skipped or is_ignored(words))
        if is_evaluated and re.search(_OPERATOR, re.sub(_ENCLOSED, "", command.at.text)):
            return True
    return False


def _is_about_other_language(refusal: ConfigRefusal) -> bool:
    """Returns whether a refusal is on a line that is neither a command, a statement nor a part of one."""
    from hadoctor.collect.inputs.embedded.script_text import CLUSTER_COMMAND, CRM_STATEMENT_START

    source, number = refusal.at.source, refusal.at.line
    line = source.line_bytes(number).decode("latin-1").strip()
    is_continued = number > 1 and source.line_bytes(number - 1).rstrip().endswith(b"\\")
    is_own = re.match(f"{CLUSTER_COMMAND}|{CRM_STATEMENT_START}|{CONTINUATION}", line)
    # A short word, such as Perl's `my`, resembles a keyword by chance.
    is_misspelt = refusal.suggestion and len(refusal.at.text) > 3
    return not (is_own or is_continued or is_misspelt)


def contains_crm_text(source: Source) -> bool:
    """Returns whether a file that is named for another language has crm text in it."""
    if not has_language_name(os.path.basename(source.name)):
        return False
    starts = re.finditer(_CONFIGURATION, without_comments(_without_docstrings(source.text)))
    return any(not start["conf"] for start in starts)


def describe_docbook(source: Source) -> str:
    """Returns why a DocBook guide with a configuration is not read; empty for any other file."""
    if not is_docbook(source.data):
        return ""
    # A prompt is an element or an entity, and the command begins behind it.
    text = re.sub(r"</?[a-z]+(?: [^<>]{0,200})?>|&[\w.-]{1,40};", "\n", source.text)
    has_commands = any(unread_commands(Source("", text.encode("latin-1"))))
    if has_commands or re.search(_CONFIGURATION, text):
        return "DocBook is not supported; check the guide as Markdown or AsciiDoc"
    return ""


def _without_docstrings(text: str) -> str:
    """A docstring only has examples, as on the page of a site rule."""
    strings = r'(?ms)(?P<docstring>^[ \t]*r?)?""".*?"""'
    return re.sub(strings, lambda match: "" if match["docstring"] is not None else match[0], text)
