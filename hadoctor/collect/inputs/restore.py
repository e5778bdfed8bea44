"""Undoes what editors, terminals, mail programs and tools such as grep do to a text.

`restore` is the one step for configurations, pasted output and logs. Every line keeps its number, so that
findings in the restored text point at the right line of the file. Texts are decoded as Latin-1, with one
character per byte."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.collect.inputs.terminal_marks import SHELL_PROMPT
from hadoctor.util.encoding import as_utf8, wide_encoding


class Alteration(Enum):
    """A way in which a text was altered. The value describes it to the user."""

    UTF16 = "the file is saved as UTF-16"
    UTF32 = "the file is saved as UTF-32"
    BOM = "the file begins with a byte order mark"
    COLOURS = "colour codes of a terminal in the text"
    PAGER = "prompts of a pager (--More--) in the text"
    CR = "the line ends are CR, not LF"
    SEPARATORS = "the line ends are Unicode separators, not LF"
    VISIBLE_ENDS = "each line ends with '$' (cat -A)"
    NUMBERS = "each line begins with its line number (cat -n)"
    GREP = "each line begins with its line number or file name (grep)"
    QUOTED = "each line begins with '>', as quoted in a mail"
    HOST = "each line begins with a host name (pdsh, clush)"
    HOSTS = (
        "the lines begin with the names of several hosts (pdsh, clush); only the first is checked"
    )
    PRIORITY = "each line begins with its syslog priority, such as <29>"
    PREFIX = "each line begins with a prefix, such as the time stamp of a terminal or a CI job"
    ANSIBLE = "the lines are strings in the output of Ansible"
    SSH = "a message of ssh was saved with the text"
    QUOTED_PRINTABLE = "the text is encoded as quoted-printable, as in the source of a mail"
    DIFF = "the lines begin with the '+' or '-' of a diff"
    HTML = "the text is HTML from a web page"
    FENCE = "a code fence of Markdown around the text"
    PROMPT = "a shell prompt was copied with the text"
    SURROUNDED = "other text before or after the XML"
    INDENTATION = "lines are indented with no-break spaces"
    SPACES = "no-break spaces instead of spaces"
    WRAPPED = "long lines were wrapped, and have been joined again"
    CUT = "long lines are cut off; write the output to a file, or use --no-pager --full"

    def breaks(self, kind: str) -> bool:
        """Returns False if the real program reads a text of this `kind` despite the alteration."""
        if self is Alteration.BOM:
            return False
        if self is Alteration.CR:
            return kind == "corosync.conf"
        return kind != "cib" or self not in (Alteration.UTF16, Alteration.INDENTATION)


class Restored(NamedTuple):
    """A text, and the alterations that were undone to get it."""

    text: str
    alterations: tuple[Alteration, ...] = ()
    hosts: tuple[str, ...] = ()
    """For each line, the host that has printed it, or an empty string. It is empty if no line names one."""

    def after_undoing(self, alteration: Alteration, text: str) -> Restored:
        """Returns `text` as the new result, and records `alteration` if the text has changed."""
        if text == self.text:
            return self
        return self._replace(text=text, alterations=(*self.alterations, alteration))


HEAD_SIZE = 262144
BOM = "\xef\xbb\xbf"
TERMINAL_ESCAPES = (
    r"\x1b\[\?2004l\r(?!\n)|\x1b(?:\[[0-9;?]*[A-Za-z]|\([A-Z0-9]|[=>]|\][^\x07\x1b\n]*\x07)"
)
"""The control sequences of a terminal. The first is what bash prints after a command has been entered."""
_PAGER = (
    r"(?m)^(?: ?-- ?More ?--(?:\(\d+%\))?|(?:lines \d+-\d+\S* ?)?\(END\)|lines \d+-\d+(?=\r?$))"
    r"(?:[ \x08\r]{0,200}(?:\x08|\r(?!\n)))?"
)
_SEPARATOR = "\xe2\x80[\xa8\xa9]|\xc2\x85"
"""The Unicode line separator, paragraph separator and next line character, in UTF-8."""
_SSH_MESSAGE = (
    r"(?m)^(?:Warning: Permanently added '|Pseudo-terminal will not be allocated"
    r"|(?:Shared c|C)onnection to \S+ closed\.\r?$|\S+@\S+'s password: *\r?$)[^\r\n]*"
)
_NAMES_OF_PREFIXES = (
    (Alteration.QUOTED, r"[ >]+"),
    (Alteration.DIFF, r"[+-]"),
    (Alteration.PRIORITY, r"<\d+>.{0,2}"),
    (Alteration.GREP, r"[\w./-]+[:-]"),
    (Alteration.NUMBERS, r"\s*\d+\W*"),
)
"""Only names a prefix for the user, once it has been found."""
_SAMPLE_SIZE = 65536


def as_displayed(data: bytes) -> Restored:
    """Returns the characters that a terminal or an editor shows for these bytes."""
    restored = _decoded(data)
    restored = restored.after_undoing(
        Alteration.COLOURS, substitute(TERMINAL_ESCAPES, "", restored.text)
    )
    restored = restored.after_undoing(Alteration.PAGER, substitute(_PAGER, "", restored.text))
    if "\n" not in restored.text.rstrip("\n"):
        restored = restored.after_undoing(
            Alteration.CR, substitute(r"\r(?!\n)", "\n", restored.text)
        )
    if "\n" not in restored.text.rstrip("\n") and _has_separators(restored.text):
        restored = restored.after_undoing(
            Alteration.SEPARATORS, substitute(_SEPARATOR, "\n", restored.text)
        )
    return restored


def restore(displayed: Restored, *, as_whole: bool = False) -> Restored:
    """Undoes what was done to the lines of a text: encodings, prefixes and wrapping. It also detects lines
    that were cut off. `displayed` comes from `as_displayed`.

    A paste or a log may be altered in some of its lines. `as_whole` says that the text is one file, which may
    quote such lines: a prefix is then only removed if most lines have one."""
    restored = displayed
    if as_whole and restored.text.startswith("#!"):
        return _without_visible_ends(restored)
    if "onnection to " in restored.text or re.search("added '|Pseudo-|'s password", restored.text):
        restored = restored.after_undoing(
            Alteration.SSH, substitute(_SSH_MESSAGE, "", restored.text)
        )
    restored = _without_visible_ends(restored)
    restored = restored.after_undoing(Alteration.QUOTED_PRINTABLE, _unquoted(restored.text))
    if len(restored.text) <= HEAD_SIZE:
        blocks = [_restore_lines(restored.text, as_whole)]
    elif _restore_lines(restored.text[:_SAMPLE_SIZE], as_whole).alterations:
        blocks = [_restore_lines(block, as_whole) for block in _blocks(restored.text)]
    else:
        return restored
    undone = dict.fromkeys(alteration for block in blocks for alteration in block.alterations)
    if not undone:
        return restored
    hosts: list[str] = []
    if any(block.hosts for block in blocks):
        for block in blocks:
            hosts += block.hosts or [""] * (block.text.count("\n") + 1)
    text = "\n".join(block.text for block in blocks)
    return Restored(text, (*restored.alterations, *undone), tuple(hosts))


def _blocks(text: str) -> Iterator[str]:
    """Yields a text in blocks without their last line end, so that its lines need little memory. A block ends
    before a line with a time if possible, so that wrapped lines stay together."""
    start = 0
    while (end := text.find("\n", start + HEAD_SIZE)) >= 0:
        timed = re.search(r"\n(?=.{0,80}\d\d:\d\d:\d\d)", text[end : end + 8192])
        end += timed.start() if timed else 0
        yield text[start:end]
        start = end + 1
    yield text[start:]


def _restore_lines(block: str, as_whole: bool) -> Restored:
    # These modules take long to load, and a plain file does not need them.
    from hadoctor.collect.inputs.ansible_output import printed_lines
    from hadoctor.collect.inputs.line_breaks import cut_lines, unwrapped
    from hadoctor.collect.inputs.line_prefixes import without_prefixes

    text = block.removeprefix(BOM).encode("latin-1").decode("utf-8", "surrogateescape")
    undone: list[Alteration] = []
    # In an intact log, a no-break space is part of a message.
    if not as_whole and "\u00a0" in text and re.search(r"\d\d:\d\d:\d\d\S{0,20}?\u00a0", text):
        text = text.replace("\u00a0", " ")
        undone.append(Alteration.SPACES)
    written = [line.rstrip("\r") for line in text.split("\n")]
    printed, ansible_hosts = printed_lines(written)
    if printed != written:
        undone.append(Alteration.ANSIBLE)
    lines, hosts, prefixes = without_prefixes(printed)
    if as_whole and 2 * _count_changed(printed, lines) < sum(
        bool(line.strip()) for line in printed
    ):
        lines, hosts, prefixes = printed, [""] * len(lines), []
    undone += map(_name_of_prefix, prefixes)
    if any(hosts):
        undone.append(Alteration.HOST)
    hosts = [host or other for host, other in zip(hosts, ansible_hosts, strict=True)]
    joined = unwrapped(lines, list(map(len, printed)), only_statements=as_whole)
    if joined != lines:
        undone.append(Alteration.WRAPPED)
    if not as_whole and (cut_lines(joined) or "Hint: Some lines were ellip" in text):
        undone.append(Alteration.CUT)
    if not undone:
        return Restored(block)
    restored = "\n".join(joined).encode("utf-8", "surrogateescape").decode("latin-1")
    return Restored(restored, tuple(dict.fromkeys(undone)), tuple(hosts) if any(hosts) else ())


def _count_changed(before: Iterable[str], after: Iterable[str]) -> int:
    return sum(old != new for old, new in zip(before, after, strict=True))


def _name_of_prefix(prefix: str) -> Alteration:
    names = (name for name, form in _NAMES_OF_PREFIXES if re.fullmatch(form, prefix))
    return next(names, Alteration.PREFIX)


def _without_visible_ends(restored: Restored) -> Restored:
    """Undoes `cat -A`. Only prompts and code fences may lack the `$`."""
    text = restored.text
    if text.count("$\n") + text.count("$\r\n") < 2 or re.search(
        rf"(?m)^(?![^\n]*\$\r?$|[ \t\r]*$|```|{SHELL_PROMPT.removeprefix('(?m)')})", text
    ):
        return restored
    ends = substitute(r"(?m)\$(?=\r?$)", "", text).replace("^M\n", "\r\n")
    return restored.after_undoing(Alteration.VISIBLE_ENDS, ends.replace("^I", "\t"))


def _unquoted(text: str) -> str:
    """Decodes a text if it is quoted-printable: it breaks lines with a `=` at one width, and has no other
    bare `=`. Blank lines take the place of the joined ones."""
    head = text[:HEAD_SIZE]
    if "=\n" not in head and "=\r\n" not in head:
        return text
    breaks = re.findall(r"(?m)^.{60,75}=\r?$", head)
    if re.search(r"=(?![0-9A-F]{2}|\r?\n|.?\Z)", head) or len(breaks) + ("=3D" in head) < 2:
        return text
    joined = substitute(
        r"(?m)^(?:.*=\r?\n)+.*",
        lambda line: re.sub(r"=\r?\n", "", line[0]) + "\n" * line[0].count("\n"),
        text,
    )
    return substitute(r"=(?!0A)([0-9A-F]{2})", lambda code: chr(int(code[1], 16)), joined)


def substitute(pattern: str, new: str | Callable[[re.Match[str]], str], text: str) -> str:
    """Returns the same as `re.sub`, but needs less memory: `re.sub` would keep millions of pieces at
    once."""
    result, at = bytearray(), 0
    for match in re.finditer(pattern, text):
        piece = text[at : match.start()] + (new if isinstance(new, str) else new(match))
        result += piece.encode("latin-1")
        at = match.end()
    return result.decode("latin-1") + text[at:] if at else text


def alteration_by(encoding: str) -> Alteration:
    """Returns the alteration for a codec of UTF-16 or UTF-32."""
    return Alteration.UTF16 if "16" in encoding else Alteration.UTF32


def _decoded(data: bytes) -> Restored:
    converted = as_utf8(data)
    alterations = () if converted == data else (alteration_by(wide_encoding(data)),)
    return Restored(converted.decode("latin-1"), alterations)


def _has_separators(text: str) -> bool:
    """Returns whether a text has Unicode line separators outside quotes. Between quotes, one is part of a
    value."""
    return bool(re.search(_SEPARATOR, re.sub(r"\"[^\"]*\"|'[^']*'", "", text[:HEAD_SIZE])))
