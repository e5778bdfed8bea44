"""Builds every command that hadoctor prints. People paste these as root, and the names in them come
from files, CIBs and bundles that others may have written."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

HOST = r"[\w:][\w.:%-]{0,252}"


class Command(str):
    """Text for the shell, in which every name is quoted. Only this module creates one."""

    __slots__ = ()


def sh(form: str, *values: str | int | Sequence[str]) -> Command:
    """`form` is a literal, in which `{}` is replaced by the next value and `{0}` by the first.

        sh("ip link set {} up", name)
        sh("$ systemctl stop -- {}    # {}", units, reason)

    A value becomes one word, and a list one word for each item. A Command is inserted as it is.
    Write `--` where a name could be read as an option: it is only printed if a value begins with
    `-`. Four blanks and `#` begin a comment, in which values stay on the line but are not quoted.
    """
    items = [[str(one)] if isinstance(one, int) else _listed(one) for one in values]
    if not any(one[:1] == "-" and not isinstance(one, Command) for some in items for one in some):
        form = form.replace(" -- ", " ")
    comment = len(form.partition("    # ")[0])
    following = iter(items)

    def fill(place: re.Match[str]) -> str:
        some = items[int(place[1])] if place[1] else next(following)
        return " ".join(map(_word if place.start() < comment else _on_one_line, some))

    return Command(re.sub(r"\{(\d?)\}", fill, form))


def joined(separator: str, commands: Iterable[Command]) -> Command:
    """`joined(" && ", commands)`"""
    return Command(separator.join(commands))


def as_word(command: Command) -> Command:
    """For a program that hands its argument to another shell, as ssh does."""
    return Command(_word(str(command)))


def is_host(text: str) -> bool:
    """Returns whether a name is safe to give to ssh, which may pass it to a shell (ProxyCommand)."""
    return re.fullmatch(HOST, text, re.ASCII) is not None


def is_plain(name: str) -> bool:
    """Returns whether a name needs no quotes, and cannot be read as an option."""
    return _word(name) == name and not name.startswith("-")


def _listed(value: str | Sequence[str]) -> Sequence[str]:
    return [value] if isinstance(value, str) else value


def _word(text: str) -> str:
    if isinstance(text, Command) or re.fullmatch(r"[\w@%+=:,./-]+", text, re.ASCII):
        return text
    if text.isprintable():
        return "'" + text.replace("'", "'\"'\"'") + "'"
    # Reports don't print control characters. A quote is \x27 because a shell that does not know
    # $'…' would end the word at \'.
    return "$'" + _on_one_line(text.replace("\\", "\\\\")).replace("'", "\\x27") + "'"


def _on_one_line(text: str) -> str:
    return "".join(one if one.isprintable() else _escaped(one) for one in text)


def _escaped(character: str) -> str:
    undecoded = "\udc80" <= character <= "\udcff"
    data = character.encode("utf-8", "surrogateescape" if undecoded else "surrogatepass")
    return "".join(f"\\x{byte:02x}" for byte in data)
