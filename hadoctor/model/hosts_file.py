"""Edits a hosts file, and changes only the names concerned."""

from __future__ import annotations

import re
from collections.abc import Iterable

_HOSTS_WORD = re.compile(r"[^ \t\v\f\r]+")
HostsPair = tuple[str, str]
"""An address as written in a hosts file, and a name."""


def host_name_forms(text: str, entry: HostsPair) -> tuple[str, ...]:
    """Returns all forms of a name on the hosts lines of its address: the name itself, with a domain, and
    without its domain."""
    address, name = entry
    forms: dict[str, None] = {}
    for line in text.split("\n"):
        words = [word[0] for word in _hosts_words(line)]
        if words and words[0] == address and name.lower() in map(str.lower, words[1:]):
            forms |= {word: None for word in words[1:] if _is_form_of(word.lower(), name.lower())}
    return tuple(forms)


def _is_form_of(word: str, name: str) -> bool:
    """Returns whether two host names are equal, except that one may have a domain appended."""
    return word == name or word.startswith(f"{name}.") or name.startswith(f"{word}.")


def remove_host_names(text: str, entries: Iterable[HostsPair], tag: str) -> str:
    """Returns the hosts file without these names on the lines of their addresses. A line that loses all its
    names is commented out, with the marker text `tag` at its beginning."""
    unwanted = {(address, name.lower()) for address, name in entries}
    return "\n".join(_remove_names_from_line(line, unwanted, tag) for line in text.split("\n"))


def _hosts_words(line: str) -> list[re.Match[str]]:
    """Returns the words of a hosts line, up to a comment or a NUL byte."""
    return list(_HOSTS_WORD.finditer(re.split(r"[#\0]", line, maxsplit=1)[0]))


def _remove_names_from_line(line: str, unwanted: set[HostsPair], tag: str) -> str:
    words = _hosts_words(line)
    if len(words) < 2:
        return line
    address, names = words[0][0], words[1:]
    removed = [name for name in names if (address, name[0].lower()) in unwanted]
    if not removed:
        return line
    if len(removed) == len(names):
        return f"# {tag} {line}"
    for word in reversed(removed):
        before = line[: word.start()].rstrip(" \t\v\f")
        line = before + line[word.end() :]
    return line


def add_hosts_lines(text: str, lines: Iterable[HostsPair], tag: str) -> str:
    """Returns the hosts file with lines added at the end. Each has the marker text `tag` as a comment, and
    the same line end as the rest of the file."""
    newline = "\r\n" if "\r\n" in text else "\n"
    added = "".join(f"{address}\t{name}\t# {tag}{newline}" for address, name in lines)
    if not added:
        return text
    separator = "" if not text or text.endswith("\n") else newline
    return f"{text}{separator}{added}"
