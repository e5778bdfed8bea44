"""Builds every command that hadoctor prints. People paste these as root, and the names in them come
from files, CIBs and bundles that others may have written."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

HOST_PATTERN = r"[\w:][\w.:%-]{0,252}"
"""A host name or IP address: it cannot begin with `-`, has no character that a shell interprets, and has at
most the 253 characters of a DNS name."""
_PACEMAKER_OPTION = r"\b(?:crm_\w+|cibadmin|stonith_admin) (?:[^;&|]* )?--[\w-]+ $"
"""The text before a value that one of Pacemaker's tools gets for an option."""


class Command(str):
    """Text for the shell, in which every name is quoted. Only this module creates one."""

    __slots__ = ()


def sh(form: str, *values: str | int | Sequence[str]) -> Command:
    """Returns a shell command in which all values are quoted.

    `form` is a string literal, in which `{}` is replaced by the next value and `{0}` by the first:

        sh("ip link set {} up", name)
        sh("$ systemctl stop -- {}    # {}", units, reason)

    A value becomes one word, and a list one word for each item. A Command is inserted unchanged. Write `--`
    where a name could be read as an option: it is only printed if a value begins with `-`. Pacemaker's tools
    read such a value as options even after an option that needs a value, so they get `--option=-value`.
    Four spaces and `#` begin a comment, in which values are kept on one line but are not quoted."""
    word_lists = [
        [str(value)] if isinstance(value, int) else _as_sequence(value) for value in values
    ]
    # `--` is only needed if a value could be read as an option.
    if not any(_looks_like_option(word) for words in word_lists for word in words):
        form = form.replace(" -- ", " ")
    comment_start = len(form.partition("    # ")[0])
    remaining = iter(word_lists)

    def fill(placeholder: re.Match[str]) -> str:
        gap, number = placeholder.groups()
        words = word_lists[int(number)] if number else next(remaining)
        start = placeholder.end(1)
        if start >= comment_start:
            return gap + " ".join(map(_escape_unprintable, words))
        if words and _looks_like_option(words[0]) and re.search(_PACEMAKER_OPTION, form[:start]):
            gap = "="
        return gap + " ".join(map(_quote_word, words))

    return Command(re.sub(r"( ?)\{(\d?)\}", fill, form))


def joined(separator: str, commands: Iterable[Command]) -> Command:
    """Joins commands with a separator, e.g. `joined(" && ", commands)`."""
    return Command(separator.join(commands))


def as_word(command: Command) -> Command:
    """Quotes a whole command as one word, for a program that passes it to another shell, as ssh does."""
    return Command(_quote_word(str(command)))


def is_host(text: str) -> bool:
    """Returns whether a name is safe to give to ssh, which may pass it to a shell (ProxyCommand)."""
    return re.fullmatch(HOST_PATTERN, text, re.ASCII) is not None


def is_plain(name: str) -> bool:
    """Returns whether a name needs no quotes, and cannot be read as an option."""
    return _quote_word(name) == name and not name.startswith("-")


def _looks_like_option(word: str) -> bool:
    return word.startswith("-") and not isinstance(word, Command)


def _as_sequence(value: str | Sequence[str]) -> Sequence[str]:
    return [value] if isinstance(value, str) else value


def _quote_word(text: str) -> str:
    """Quotes a text as one shell word, unless it needs no quotes or is a Command."""
    if isinstance(text, Command) or re.fullmatch(r"[\w@%+=:,./-]+", text, re.ASCII):
        return text
    if text.isprintable():
        return "'" + text.replace("'", "'\"'\"'") + "'"
    # Reports don't print control characters, so these are written as escapes in the shell's $'…' notation.
    # A quote becomes \x27 rather than \', at which a shell that does not know $'…' would end the word.
    return "$'" + _escape_unprintable(text.replace("\\", "\\\\")).replace("'", "\\x27") + "'"


def _escape_unprintable(text: str) -> str:
    """Replaces unprintable characters, such as newlines, with hexadecimal escapes."""
    return "".join(char if char.isprintable() else _hex_escape(char) for char in text)


def _hex_escape(character: str) -> str:
    """Returns the UTF-8 bytes of a character as hexadecimal escapes."""
    # Python's `surrogateescape` represents a byte that is not valid UTF-8 by a character in this range.
    undecoded = "\udc80" <= character <= "\udcff"
    data = character.encode("utf-8", "surrogateescape" if undecoded else "surrogatepass")
    return "".join(f"\\x{byte:02x}" for byte in data)
