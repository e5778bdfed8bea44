"""Recognises files that only contain a corosync.conf or crm text among the lines of another language, such
as a Dockerfile. If such a file were read as a whole, its other lines would be reported as errors."""

from __future__ import annotations

import os
import re

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.notations import TEMPLATE_SUFFIXES
from hadoctor.collect.inputs.unread_commands import describe_commands
from hadoctor.collect.inputs.unsupported import PROGRAM_SUFFIXES, without_comments
from hadoctor.source import Source, TooLargeError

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


def has_language_name(name: str) -> bool:
    """Returns whether the name of a file says that it is in another language."""
    name = os.path.splitext(name)[0] if name.endswith(TEMPLATE_SUFFIXES) else name
    return name.endswith(PROGRAM_SUFFIXES) or re.search(_LANGUAGE_NAME, name) is not None


def describe_contained(source: Source) -> str:
    """Returns why a configuration inside a file of another language is not read. Returns nothing if there is
    none, or if the file is left to the readers in `embedded`."""
    signs = (b"totem", b"nodelist", b"primitive", b"property ", b"colocation ", b"crm ")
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
        return "" if not why or embedded.parts(source) else why
    except TooLargeError:
        return why


def _without_docstrings(text: str) -> str:
    """A docstring only has examples, as on the page of a site rule."""
    strings = r'(?ms)(?P<docstring>^[ \t]*r?)?""".*?"""'
    return re.sub(strings, lambda match: "" if match["docstring"] is not None else match[0], text)
