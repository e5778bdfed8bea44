"""Finds the commands that a shell script calls, and the modules that a Python script imports. This module
also runs under Python 3.6.

The patterns may mistake a word for a command. That does no harm: a command only counts if the node that
runs the service has a program of that name."""

from __future__ import annotations

import re
from typing import Any

_HERE_DOCUMENT = re.compile(r"""(?ms)(?<!<)<<-? *["'\\]?(\w+)["']?([^\n]*)\n.*?^\t*\1$""")
_DOCSTRING = re.compile(r"""(?s)\"\"\".*?\"\"\"|'''.*?'''""")
_QUOTATION = re.compile(r"""(?s)\\.|(?<![^\s;])#[^\n]*|'([^']*)'|"((?:\\.|[^"\\])*)\"""")
_WORD = r"(?:/[\w.@+-]+)+|[A-Za-z][\w.+-]{0,40}"
_ASSIGNMENT = re.compile(r"(?m)(?:^|[\s;])(\w+)=(\S*?)(?=[\s;]|$)")
_CASE_PATTERN = re.compile(r"(?m)(?:^|;;|\bin\b)[ \t]*\(?[\w|*?. \t\[\]-]+\)")
_PREFIX = (
    r"then|do|else|if|elif|while|until|!|\{|exec|nohup|setsid|env|time|sudo|ocf_run(?: +-\w+)*"
    r"|timeout +\d\w*|runuser +-u +\S+ +--|\w+=[^\s;&|(`]*"
)
_CALL = re.compile(
    rf"(?m)(?:^|[;&|(`])[ \t]*(?:(?:{_PREFIX})[ \t]+){{0,9}}(?!(?:{_PREFIX})[ \t])"
    rf"(?:(?:\.|source)[ \t]+(/[\w./@+-]+)|({_WORD}))(?=[\s;&|)`<>]|$)"
)
_OPTIONAL = re.compile(
    rf"(?:command +-v|have_binary|which|type(?: +-\w)?|hash|(?:\[|test|!) +-[efrsx]) +({_WORD})"
)
_TOLERATED = re.compile(r"(?m)^[^\n;]*\|\| *(?:true|:)[ \t]*$")
_FUNCTION = re.compile(r"([\w.-]+) *\(\)|function +([\w.-]+)")
_BUILT_IN = frozenset(
    "break case cd check_binary command continue declare do done echo else esac eval exec exit export"
    " false fi for function getopts hash have_binary kill let local printf pwd read readonly return set"
    " shift source test then trap true type typeset ulimit umask unset wait".split()
)
_IMPORT = re.compile(r"(?m)^(?:from +(\w+)[\w.]* +import\b|import +([\w., ]+))")


def without_prose(script: str) -> str:
    """Returns a script without its here-documents and docstrings. Its lines keep their numbers."""
    code = _HERE_DOCUMENT.sub(lambda match: match[2] + "\n" * match[0].count("\n"), script)
    return _DOCSTRING.sub(lambda match: "\n" * match[0].count("\n"), code)


def interpreter(script: str) -> str:
    """Returns the program that the first line of a script names, or an empty string."""
    match = re.match(r"#! *(?:/usr/bin/env +(?:-S +)?)?([\w./+-]+)", script)
    return match[1] if match else ""


def shell_calls(script: str) -> tuple[list[str], list[str]]:
    """Returns the commands that a shell script calls, and the files that it includes. Those that it tests
    for, or whose failure it ignores, are left out."""
    code = _QUOTATION.sub(_unquoted, without_prose(script))
    values: dict[str, set[str]] = {}
    for name, value in _ASSIGNMENT.findall(code):
        values.setdefault(name, set()).add(value)
    constants = {name: min(texts) for name, texts in values.items() if len(texts) == 1}
    # The value of a constant may use another one.
    for _ in range(2):
        code = re.sub(
            r"\$(\w+)|\$\{(\w+)\}",
            lambda match: _constant(constants.get(match[1] or match[2], "")) or match[0],
            code,
        )
    functions = {"".join(names) for names in _FUNCTION.findall(code)}
    skipped = {*_BUILT_IN, *functions, *_OPTIONAL.findall(code)}
    calls = _CALL.findall(_CASE_PATTERN.sub(";", _TOLERATED.sub("", code)))
    commands = (name for _, name in calls if name and not name.startswith(("ocf_", "ha_")))
    return (
        [name for name in dict.fromkeys(commands) if name not in skipped],
        [path for path, _ in dict.fromkeys(calls) if path and path not in skipped],
    )


def _constant(value: str) -> str:
    return value if re.fullmatch(r"[\w./@+${}-]{1,200}", value) else ""


def _unquoted(match: Any) -> str:
    """Returns what matters of an escaped character, a comment or a quoted text: a single word, or the
    commands that are substituted in it."""
    text = match[1] or match[2] or ""
    if match[0][0] in "\\#":
        return " "
    substituted = re.findall(rf"(?:\$\(|`) *({_WORD})", match[2] or "")
    return _constant(text) or "_" + "".join(f"$({name} )_" for name in substituted)


def python_imports(script: str) -> list[str]:
    """Returns the packages that a Python script always imports."""
    names = []
    for package, several in _IMPORT.findall(without_prose(script)):
        names += re.findall(r"(?:^|,) *(\w+)", package or several)
    return [*dict.fromkeys(names)]
