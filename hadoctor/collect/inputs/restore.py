"""Undoes what editors, terminals, browsers and mail programs do to a configuration.

Every line keeps its number, so that findings in the restored text point at the right line of the file.
Texts are decoded as Latin-1, with one character per byte."""

from __future__ import annotations

import codecs
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from enum import Enum
from functools import cache
from itertools import chain, groupby, pairwise
from typing import NamedTuple

from hadoctor.facts.logs.records import MONTH, known_host, parse_record, parse_stamp
from hadoctor.model.invalid_text import look_alikes
from hadoctor.syntax.derived import Piece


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

    def after_undoing(self, alteration: Alteration, text: str) -> Restored:
        """Returns `text` as the new result, and records `alteration` if the text has changed."""
        return self if text == self.text else Restored(text, (*self.alterations, alteration))


_HEAD_SIZE = 262144
BOM = "\xef\xbb\xbf"
_ENCODINGS = (
    (rb"\xff\xfe\0\0|(?:[^\0]\0\0\0){2}", "utf-32-le"),
    (rb"\0\0\xfe\xff|(?:\0\0\0[^\0]){2}", "utf-32-be"),
    (rb"\xff\xfe|(?:[^\0]\0){4}", "utf-16-le"),
    (rb"\xfe\xff|(?:\0[^\0]){4}", "utf-16-be"),
)
"""How a text in each encoding begins: with a byte order mark, or with ASCII characters padded by NUL
bytes."""
TERMINAL_ESCAPES = (
    r"\x1b\[\?2004l\r(?!\n)|\x1b(?:\[[0-9;?]*[A-Za-z]|\([A-Z0-9]|[=>]|\][^\x07\x1b\n]*\x07)"
)
"""The control sequences of a terminal. The first is what bash prints after a command has been entered."""
_PAGER = (
    r"(?m)^(?: ?-- ?More ?--(?:\(\d+%\))?|(?:lines \d+-\d+\S* ?)?\(END\)|lines \d+-\d+(?=\r?$))"
    r"(?:[ \x08\r]{0,200}(?:\x08|\r(?!\n)))?"
)
SHELL_PROMPT = (
    r"(?m)^(?:\[[\w.-]+@[^\]\n]{1,80}\] ?[$#]|[\w.-]+@[\w.-]+(?:[: ][~/][^\s$#]*)? ?[$#%>]"
    r"|[\w.-]+:[~/][^\s$#]* ?[$#]|(?:ba)?sh-[\d.]+[$#]|PS [A-Z]:[^>\n]*>|\$)(?: [^\r\n]*|(?=\r?$))"
)
_SESSION = (
    r"(?m)^(?![ \t]*#).{0,200}\b(?:crm(?:\(| (?!.{0,80}\b(?:show|status)\b))"
    r"|pcs .{0,80}\b(?:create|set|setup|add|update|then|with|prefers|avoids)\b)"
)
"""A line with a crm or pcs command that does more than show something."""
_SEPARATOR = "\xe2\x80[\xa8\xa9]|\xc2\x85"
"""The Unicode line separator, paragraph separator and next line character, in UTF-8."""
_BOX = "\xe2\x94[\x80-\xbf]"
"""A box-drawing character, in UTF-8."""
_PREFIXES = (
    (Alteration.QUOTED, r">(?: ?>){0,9} ?"),
    (Alteration.NUMBERS, rf" *\d* {{0,9}}{_BOX}(?:\xe2[^\r\n]*| File: [^\r\n]*| )?"),  # bat
    (Alteration.GREP, r"(?:[\w./-]+\.(?:conf|crm|xml|txt):(?:\d+:)?|\d+[:-]|--(?=\r?$))"),
    (Alteration.NUMBERS, r" *\d+(?:\t| ?\| ?|\.? {1,2}|\.?(?=\r?$))"),
    (Alteration.DIFF, r"(?:\+|@@ -[^\r\n]*)"),
    (Alteration.DIFF, r"-"),
)
"""What an alteration puts in front of each line."""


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


def restore(data: bytes) -> Restored:
    """Undoes the alterations that look the same in every language."""
    restored = _without_hosts(as_displayed(data))
    if saved := re.search(r'(?m)^\{\s*"format": ?"hadoctor-facts', restored.text[:_HEAD_SIZE]):
        # ssh and sudo add their warnings, and a login its banner.
        end = restored.text.rfind("}") + 1
        if restored.text[: saved.start()].strip() or restored.text[end:].strip():
            return restored.after_undoing(
                Alteration.SURROUNDED, _keep_range(restored.text, saved.start(), end)
            )
        return restored
    # In a whole CIB, what looks like a prompt or a code fence is part of a comment or a value.
    if re.match(r"\s*<(?:\?xml|cib\b)", restored.text) and restored.text[-99:].rstrip().endswith(
        "</cib>"
    ):
        return _restore_xml(restored)
    restored = restored.after_undoing(Alteration.HTML, _from_html(restored.text))
    # The commands of a session are needed, in whichever block they are.
    if not re.search(_SESSION, restored.text[:_HEAD_SIZE]):
        restored = restored.after_undoing(Alteration.FENCE, _unfenced(restored.text))
        # The prompts stay if the text is the output of `crm configure show` or pcs: their readers use the
        # command to tell where its output begins, and what that is.
        shown = re.search(r"\bcrm .{0,80}\bshow\b(?! xml)", restored.text[:_HEAD_SIZE])
        if not shown and not is_pcs_output(restored.text):
            restored = restored.after_undoing(
                Alteration.PROMPT, substitute(SHELL_PROMPT, "", restored.text)
            )
    if _on_every_line(r"[^\n]*\$\r?$", restored.text):
        ends = substitute(r"(?m)\$(?=\r?$)", "", restored.text).replace("^M\n", "\r\n")
        restored = restored.after_undoing(Alteration.VISIBLE_ENDS, ends.replace("^I", "\t"))
    restored = restored.after_undoing(Alteration.QUOTED, _without_reply(restored.text))
    for alteration, prefix in _PREFIXES:
        if _on_every_line(prefix, restored.text):
            restored = restored.after_undoing(
                alteration, substitute(f"(?m)^{prefix}", "", restored.text)
            )
    lines = restored.text[:_HEAD_SIZE].splitlines()
    longest = max(
        (line for line in lines if not line.lstrip().startswith("#")), key=len, default=""
    )
    if has_pager_mark(longest) and not re.search(r"(?m)^[ \t]*<", restored.text):
        mark = rf"(?m)(?<=^.{{{len(longest) - 1}}})>(?=\r?$)"
        restored = restored.after_undoing(Alteration.CUT, substitute(mark, "", restored.text))
    return _restore_xml(restored)


def substitute(pattern: str, new: str | Callable[[re.Match[str]], str], text: str) -> str:
    """Returns the same as `re.sub`, but needs less memory: `re.sub` would keep millions of pieces at
    once."""
    result, at = bytearray(), 0
    for match in re.finditer(pattern, text):
        piece = text[at : match.start()] + (new if isinstance(new, str) else new(match))
        result += piece.encode("latin-1")
        at = match.end()
    return result.decode("latin-1") + text[at:] if at else text


def wide_encoding(head: bytes) -> str:
    """Returns the kind of UTF-16 or UTF-32 in which a text begins; empty for any other encoding."""
    return next((name for start, name in _ENCODINGS if re.match(start, head)), "")


def _decoded(data: bytes) -> Restored:
    encoding = wide_encoding(data)
    try:
        text = data.decode(encoding).removeprefix("\ufeff") if encoding else ""
    except UnicodeDecodeError:
        text = ""
    if not text:
        return Restored(data.decode("latin-1"))
    alteration = Alteration.UTF16 if "16" in encoding else Alteration.UTF32
    return Restored(text.encode().decode("latin-1"), (alteration,))


def _has_separators(text: str) -> bool:
    """Returns whether a text has Unicode line separators outside quotes. Between quotes, one is part of a
    value."""
    return bool(re.search(_SEPARATOR, re.sub(r"\"[^\"]*\"|'[^']*'", "", text[:_HEAD_SIZE])))


def _on_every_line(pattern: str, text: str) -> bool:
    """Returns whether a text has several lines, and each line that is not blank begins with `pattern`."""
    return "\n" in text.strip() and not re.search(rf"(?m)^(?!{pattern}|[ \t\r]*$)", text)


def _keep_range(text: str, start: int, end: int) -> str:
    """Returns a part of the text, padded with line ends so that its lines keep their numbers."""
    return "\n" * text.count("\n", 0, start) + text[start:end]


def _without_reply(text: str) -> str:
    """Returns only the quoted lines if the text is a mail: they follow a line like "… wrote:", or are most
    of the text."""
    head = text[:_HEAD_SIZE]
    # Seven `>` are the marker of a merge conflict.
    quoted, others = (
        len(re.findall(pattern, head)) for pattern in (r"(?m)^>(?!>{6})", r"(?m)^[^>\r\n]")
    )
    # The shell also shows '>' while it reads a command of several lines.
    typed = re.search(r"(?m)^[^>\n].{0,200}(?:\b(?:crm|pcs)[ (]|\\\r?$)", head)
    introduced = re.search(r":\s*\n>.*\n>", head[:4096])
    if not re.search(r"wrote:\s+>", head[:4096]) and (
        typed or not (introduced or quoted > others + 1)
    ):
        return text
    return substitute(r"(?m)^[^>\r\n][^\r\n]*", "", text)


def _without_hosts(restored: Restored) -> Restored:
    """Returns what the first host has printed, if the text is the output of a parallel shell."""
    prefix = r"([\w.-]{1,255}):(?: |(?=\r?$))"
    if not _on_every_line(prefix, restored.text):
        return restored
    hosts = re.findall(f"(?m)^{prefix}", restored.text[:_HEAD_SIZE])
    # Lines of the form 'key: value' look the same, but begin with different words. So each host must have
    # three lines on average. A number is a line number of grep.
    if len(hosts) < 3 * len(set(hosts)) or not hosts or hosts[0].isdigit():
        return restored
    # The lines of the other hosts become empty.
    text = substitute(
        f"(?m)^{prefix}([^\r\n]*)",
        lambda line: line[2] if line[1] == hosts[0] else "",
        restored.text,
    )
    return restored.after_undoing(
        Alteration.HOSTS if len(set(hosts)) > 1 else Alteration.HOST, text
    )


def _unfenced(text: str) -> str:
    """Returns the content of the code block if the text has exactly one; otherwise the text."""
    fences = re.finditer(r"(?m)^(?:```|~~~|\{code\b|\{noformat\}|\[/?(?i:code)\])[^\n]*", text)
    first, second, third = (next(fences, None) for _ in range(3))
    return (
        _keep_range(text, first.end(), second.start()) if first and second and not third else text
    )


def _from_html(text: str) -> str:
    """Returns the first block of preformatted text without its markup, if the text is HTML."""
    from html import unescape

    block = re.search(r"<(pre|code)\b[^<>]*>", text) if re.match(r"\s*<", text) else None
    if block and "<configuration" not in text[: block.start()]:
        end = text.find(f"</{block[1]}>", block.end())
        text = _keep_range(text, block.end(), end if end >= 0 else len(text))
    elif not re.search(r"\A\s*&lt;|\n&nbsp;|[{\\]<br ?/?>", text):
        return text
    text = substitute(r"<br ?/?>\r?\n?", "\n", text).replace("&nbsp;", " ")
    text = substitute(r"</?(?:span|code|b|i|em|strong|a|p|div)\b[^<>\n]*>", "", text)
    return substitute(
        r"&#?\w{2,8};", lambda entity: unescape(entity[0]).encode().decode("latin-1"), text
    )


def _restore_xml(restored: Restored) -> Restored:
    """Removes other text around a CIB, no-break spaces in its markup, and an XML declaration that no longer
    fits."""
    text = restored.text
    root = re.search(rf"(?m)^(?:{BOM})?[ \t]*<(cib|configuration)[\s>\xc2]", text)
    if root is None:
        return restored
    closing = f"</{root[1]}>"
    end = text.rfind(closing) + len(closing) if closing in text else len(text)
    outside = (text[: root.start()].removeprefix(BOM).strip(), text[end:].strip())
    if any(part and not part.startswith("<") for part in outside):
        restored = restored.after_undoing(
            Alteration.SURROUNDED, _keep_range(text, root.start(), end) + "\n"
        )
    if "\xc2\xa0" in restored.text:
        plain = substitute(r"(?m)^[ \t\xc2\xa0]+(?=<)", _spaces, restored.text)
        restored = restored.after_undoing(Alteration.INDENTATION, plain)
        restored = restored.after_undoing(
            Alteration.SPACES, substitute(r"\xc2\xa0(?=[\w-]+=\")", " ", plain)
        )
    if restored.alterations in ((), (Alteration.INDENTATION,)):
        return restored
    # A declaration must be on the first line and name the right encoding. The restoring may have broken
    # either, so such a declaration is removed.
    misplaced = r"\A(\s+)<\?xml[^>\n]*>|\A<\?xml[^>\n]*(?i:utf-?(?:16|32))[^>\n]*>"
    return restored._replace(text=re.sub(misplaced, r"\1", restored.text))


def _spaces(match: re.Match[str]) -> str:
    return match[0].replace("\xc2\xa0", " ")


_TIME = (
    rf"(?:(?:{MONTH})\.? {{1,5}}\d\d? |(?:[A-Z][a-z]{{2}} )?2\d{{3}}[-/]\d\d[-/]\d\d[ T_])"
    r"\d\d:\d\d:\d\d(?! 2\d{3}\b|$)|[12]\d{9}\.\d{6} "
)
"""The time with which a log line begins. A time with a year after it is part of a message."""
_LOG_LINE = re.compile(rf"(?:[\w.-]{{1,40}}\([\w.:-]{{1,200}}\)\[\d+\]:\s+)?(?:{_TIME})")
"""The beginning of a log line. Older agents write their name before the time."""
_STATUS_ITEM = re.compile(r" {0,12}\* ")
_OWN_LINE = re.compile(
    rf"{SHELL_PROMPT}|\s*$| {{16}}|-- |░░|```|~~~|\{{(?:code|noformat)|\[/?(?i:code)|[#$] |\.\.\.$|\[\.\.\."
    r"|[A-Z][A-Za-z ]{3,40}:$|\[ *\d+\.\d{6}\] "
)
"""A line that is never the rest of a wrapped one: a prompt, a blank line, a further line of a message in the
journal, a remark of journalctl, markup, a gap, a heading, or a line of dmesg."""
_QUOTE = re.compile(r" {0,3}>(?: ?>){0,9}(?: |(?!>))")
_NUMBERED = (
    (Alteration.NUMBERS, re.compile(r"(?=[ \d]{5,7}\d(?:\s|$)) *(\d{1,8})(?:\s|$)")),
    # The slots of sbd and the interfaces of `ip` have numbers of their own.
    (Alteration.NUMBERS, re.compile(r" {0,4}(\d{1,8})(?:\t(?!\S+\t[a-z]+\b)|$)")),
    (
        Alteration.GREP,
        re.compile(
            rf"(?!{_TIME}|\d\d:\d\d:\d\d )(?:[\w./-]{{1,120}}\.(?:txt|log|out)[:-])?"
            r"(\d{1,8})[:-](?! \S+ +(?:<|inet))"
        ),
    ),
)
"""The forms of line numbers. They only count as such if they rise from line to line."""
_BEFORE_TIME = (
    (Alteration.NUMBERS, re.compile(rf" {{0,9}}\d{{1,9}}(?:\s{{1,8}}|[:-])(?=<\d+>|{_TIME})")),
    (Alteration.GREP, re.compile(rf"[\w./-]{{1,120}}:(?:\d{{1,9}}:)?(?=<\d+>|(?! ){_TIME})")),
    (Alteration.PRIORITY, re.compile(rf"<\d{{1,3}}>(?:1 )?(?={_TIME})")),
)
"""What may precede the time in a single log line."""
_HOST_PREFIX = re.compile(
    r"(?![A-Z][A-Za-z]*:|(?:error|warning|notice|info|crit|debug|kernel|\d+):)([\w.-]{1,255}):(?: |$)"
)
_COMMAND_OUTPUT = re.compile(r"$|\t| *\* |-{5}|.{0,80}(?:\{|[a-z]:)$|\S{1,80}\[\d+\]: ")
"""A line that shows that the word before it is a host, and not the program that has logged it."""
_PARALLEL_SHELL = re.compile(r"\b(?:pdsh|clush)(?: -[wgxl] ?\S+| -\S+)* +['\"]?(?:sudo )?([^'\"]*)")
_PADDING = re.compile(r"(?<=.{69}[\w='-]) {20,}(?=[\w='-])")
"""The blanks with which a terminal has filled up a row, in the middle of a word."""
WRAP_WIDTHS = range(40, 301)
"""The widths of terminals and mails. A longer limit is that of a logger, which cuts only rare lines."""
_SAMPLE_SIZE = 65536
_BLOCK_SIZE = 262144


class RestoredLines(NamedTuple):
    """The lines of a text, and the alterations that were undone to get them."""

    lines: list[str]
    alterations: tuple[Alteration, ...]


def restore_output(lines: list[str], *, prompts: bool = False) -> RestoredLines:
    """Removes prefixes from the lines of logs and command output, joins wrapped lines, and detects cut ones.

    Every line keeps its number. The exception is the output of a parallel shell if `prompts` is set: it is
    sorted by host, and each host gets a prompt."""
    found: list[Alteration] = []

    def undo(alteration: Alteration, restored: list[str]) -> list[str]:
        if restored != lines:
            found.append(alteration)
        return restored

    widths = [len(line) for line in lines]
    hosts = [""] * len(lines)
    # Prefixes can be nested in any order. Two rounds cover what people do.
    for _ in range(2):
        before = len(found)
        if Alteration.QUOTED not in found:
            lines = undo(Alteration.QUOTED, _without_prefix(_QUOTE, lines))
        for alteration, number in _NUMBERED:
            if alteration not in found and _are_numbered(number, lines):
                lines = undo(alteration, _without_prefix(number, lines))
        if not any(hosts) and any(hosts := _hosts_of_lines(lines)):
            lines = undo(Alteration.HOST, list(map(_without_host, hosts, lines)))
        for alteration, prefix in _BEFORE_TIME:
            lines = undo(
                alteration,
                [
                    line if _LOG_LINE.match(line) else _without_prefix(prefix, [line])[0]
                    for line in lines
                ],
            )
        if len(found) == before:
            break
    lines = undo(Alteration.WRAPPED, _unwrapped(lines, widths))
    unpadded = [
        _PADDING.sub("", line) if " " * 20 in line and _is_entry(line) else line for line in lines
    ]
    lines = undo(Alteration.WRAPPED, unpadded)
    if _cut_lines(lines) or any(line.startswith("Hint: Some lines were ellip") for line in lines):
        found.append(Alteration.CUT)
    if prompts and any(hosts):
        lines = _with_prompts(lines, hosts)
    return RestoredLines(lines, tuple(dict.fromkeys(found)))


def restored_stream(chunks: Iterable[bytes]) -> tuple[Iterator[bytes], tuple[Alteration, ...]]:
    """Restores a log of any size. Returns its chunks, and the alterations that its head shows. If the head
    shows none, colour codes are still removed from all chunks, as journalctl colours only a few lines."""
    head, stream = peek(chunks)
    decoded: tuple[Alteration, ...] = ()
    if encoding := wide_encoding(head):
        decoded = (Alteration.UTF16 if "16" in encoding else Alteration.UTF32,)
        texts = codecs.iterdecode(stream, encoding, "replace")
        head, stream = peek(text.replace("\ufeff", "").encode() for text in texts)
    alterations = _restore_block(head)[1]
    if not alterations:
        escapes = TERMINAL_ESCAPES.encode()
        return (
            re.sub(escapes, b"", part) if b"\x1b" in part else part for part in stream
        ), decoded
    return (_restore_block(block)[0] for block in _blocks(stream)), (*decoded, *alterations)


def peek(chunks: Iterable[bytes]) -> tuple[bytes, Iterator[bytes]]:
    """Returns the head of a stream, and the whole stream. If the stream breaks off within its head, the
    error is raised only after the data before it."""
    rest, taken = iter(chunks), list[bytes]()

    def failing(error: Exception) -> Iterator[bytes]:
        yield from ()  # makes this a generator, so that the error is raised only when it is read
        raise error

    try:
        while sum(map(len, taken)) < _SAMPLE_SIZE and (chunk := next(rest, None)) is not None:
            taken.append(chunk)
    except Exception as error:
        if not any(taken):
            raise
        rest = failing(error)
    return b"".join(taken)[:_SAMPLE_SIZE], chain(taken, rest)


def count_log_lines(head: bytes) -> tuple[int, list[str]]:
    """Returns the number of lines with a readable time in a restored log, and the lines that should have
    one: those that look like a log line, or directly follow one."""
    timed, untimed, follows = 0, [], False
    for line in head.decode("utf-8", "replace").replace("\0", "").splitlines():
        start = _LOG_LINE.match(line)
        if readable := bool(start and (parse_stamp(line) or "]:" in start[0])):
            timed += 1
        elif start or (
            not _OWN_LINE.match(line)
            and (follows or re.match(r".{0,40}\d\d:\d\d:\d\d.{0,99}\[\d+\]", line))
        ):
            untimed.append(line)
        follows = readable
    return timed, untimed


def _blocks(chunks: Iterable[bytes]) -> Iterator[bytes]:
    """Yields a stream in blocks that end before a line with a time, so that wrapped lines stay together."""
    block = b""
    for chunk in chunks:
        if len(block) >= _BLOCK_SIZE:
            starts = re.finditer(rb"\n(?=.{0,80}\d\d:\d\d:\d\d)", block[-8192:])
            end = max((start.end() - 8192 for start in starts), default=len(block))
            yield block[:end]
            block = block[end:]
        block += chunk
    yield block


def _restore_block(data: bytes) -> tuple[bytes, tuple[Alteration, ...]]:
    """Restores some lines of a log. A cut line also loses its last word, which may be half a name."""
    displayed = as_displayed(data)
    text = displayed.text.removeprefix(BOM).encode("latin-1").decode("utf-8", "surrogateescape")
    spaced = text.replace("\u00a0", " ")
    lines, alterations = restore_output([line.rstrip("\r") for line in spaced.split("\n")])
    # In an intact log, a no-break space is part of a message.
    if re.search(r"\d\d:\d\d:\d\d\S*?\u00a0", text):
        alterations = (Alteration.SPACES, *alterations)
    if Alteration.CUT in alterations:
        for at in _cut_lines(lines):
            lines[at] = lines[at].rpartition(" ")[0]
    restored = "\n".join(lines).encode("utf-8", "surrogateescape")
    return restored, (*displayed.alterations, *alterations)


def _without_prefix(prefix: re.Pattern[str], lines: Sequence[str]) -> list[str]:
    return [line[match.end() :] if (match := prefix.match(line)) else line for line in lines]


def _are_numbered(number: re.Pattern[str], lines: Sequence[str]) -> bool:
    """Returns whether several lines that are close together begin with rising numbers."""
    numbered = [(at, int(match[1])) for at, match in enumerate(map(number.match, lines)) if match]
    rising = sum(old < new and at - before < 5 for (before, old), (at, new) in pairwise(numbered))
    return rising >= max(2, 0.75 * (len(numbered) - 1))


def _hosts_of_lines(lines: Sequence[str]) -> list[str]:
    """Returns for each line the host that a parallel shell has put in front of it, or an empty string."""
    hosts: list[str] = []
    for prefixed, group in groupby(map(_HOST_PREFIX.match, lines), bool):
        matches = list(group)
        names = [match[1] if match else "" for match in matches]
        rests = [match.string[match.end() :] for match in matches if match]
        # Lines of the form 'key: value' look the same, but begin with different words.
        is_output = prefixed and (
            (hosts and _PARALLEL_SHELL.search(lines[len(hosts) - 1][:400]))
            or 2 * sum(bool(_LOG_LINE.match(rest)) for rest in rests) >= len(rests)
            or (len(names) >= 3 * len(set(names)) and any(map(_COMMAND_OUTPUT.match, rests)))
        )
        hosts += names if is_output else [""] * len(names)
    return hosts


def _without_host(host: str, line: str) -> str:
    """Removes the prefix of a parallel shell. A log line that names no host gets this one."""
    line = line[len(host) + 2 :] if host else line
    if host and (stamp := parse_stamp(line)) and not known_host(parse_record(line, 0, 0).host):
        rest = re.sub(r"^ localhost\S*", "", line[stamp.end :])
        named = f"{line[: stamp.end]} {host}{rest}"
        return named if parse_record(named, 0, 0).host == host else line
    return line


def _with_prompts(lines: Sequence[str], hosts: Sequence[str]) -> list[str]:
    """Returns the lines with the output of each host of a parallel shell after a prompt of that host."""
    result: list[str] = []
    for prefixed, group in groupby(zip(hosts, lines, strict=True), lambda pair: bool(pair[0])):
        outputs: dict[str, list[str]] = {}
        for host, line in group:
            outputs.setdefault(host, []).append(line)
        typed = _PARALLEL_SHELL.search(result[-1][:400]) if prefixed and result else None
        if typed:
            result.pop()
        for host, output in outputs.items():
            # A log line names its host, so a prompt would only shift the line numbers.
            if typed or (len(outputs) > 1 and not _LOG_LINE.match(output[0])):
                result.append(f"[root@{host} ~]# {typed[1] if typed else ''}".rstrip())
            result += output
    return result


def _is_entry(line: str) -> bool:
    """Returns whether a line begins a message of a log or an item of a status."""
    return bool(_LOG_LINE.match(line) or _STATUS_ITEM.match(line))


def _unwrapped(lines: list[str], widths: Sequence[int]) -> list[str]:
    """Joins the lines that were wrapped at one width. `widths` are their lengths with all prefixes.

    To keep the line numbers, a blank line is inserted for each joined one, before the next log line or blank
    line."""
    entries = [at for at, line in enumerate(lines) if _is_entry(line)]
    width = max((widths[at] for at in entries), default=0)
    if width not in WRAP_WIDTHS:
        return lines

    def is_rest(at: int) -> bool:
        return at < len(lines) and not _is_entry(lines[at]) and not _OWN_LINE.match(lines[at])

    def is_full(at: int) -> bool:
        # A blank at the end of a row is often lost. A tab takes one column or several.
        columns = widths[at] + len(lines[at].expandtabs()) - len(lines[at])
        return width - 2 <= widths[at] <= width or columns == width

    def overflows(at: int) -> bool:
        # Quoting that was added later makes the width uncertain by a few columns.
        return widths[at] + len(lines[at + 1].lstrip().partition(" ")[0]) >= width - 4

    # An indented line after an item of a status is a part of its layout.
    continued_entries = [
        at
        for at in entries
        if is_rest(at + 1) and (_LOG_LINE.match(lines[at]) or not lines[at + 1].startswith(" "))
    ]
    # A terminal wraps a line at the exact width, even within a word. A mail program wraps it between words.
    exact = [at for at in continued_entries if widths[at] == width]
    # At the widths of mail programs (68 to 79), a few messages can fill their lines by chance, so four
    # different full lines are required there.
    folded = [
        re.sub(r"\d", "", line)
        for at, line in enumerate(lines)
        if widths[at] == width and is_rest(at + 1)
    ]
    enough = len(set(folded)) >= 4 if 68 <= width < 80 else len(folded) >= 2
    # At least 60% of the continued entries must have the exact width, and 90% must fill their row.
    wraps_within_words = (
        exact
        and enough
        and min(len(exact) / 0.6, sum(map(is_full, continued_entries)) / 0.9)
        >= len(continued_entries)
    )
    in_logs = [at for at in continued_entries if _LOG_LINE.match(lines[at])]
    # Wrapping between words is assumed if, in 80% of the continued log lines, the next word would not have
    # fitted.
    if not wraps_within_words and sum(map(overflows, in_logs)) < max(2, 0.8 * len(in_logs)):
        return lines
    rows: list[list[str]] = []
    padding = 0
    for at, line in enumerate(lines):
        if at and wraps_within_words and is_full(at - 1) and is_rest(at):
            lost = width - widths[at - 1] if widths[at - 1] >= width - 2 else 0
            rows[-1].append(" " * lost + line)
        elif (
            at
            and not wraps_within_words
            and _LOG_LINE.match(rows[-1][0])
            and is_rest(at)
            and overflows(at - 1)
        ):
            # Some programs also break a line after a hyphen.
            rows[-1].append(
                ("" if re.search(r"(?:\w-| )$", lines[at - 1][-2:]) else " ") + line.lstrip()
            )
        else:
            if not line or _LOG_LINE.match(line):
                rows += [[""]] * padding
                padding = 0
            rows.append([line])
            continue
        padding += 1
    return ["".join(row) for row in rows] + [""] * padding


def has_pager_mark(line: str) -> bool:
    """Returns whether a line ends in a '>' that is not part of a tag, an arrow or a prompt."""
    return (
        line.endswith(">")
        and len(line) in WRAP_WIDTHS
        and line.count(" ") > 2
        and line[-2] not in "-=/\"'>?"
        and line.rfind("<") <= line.rfind(">", 0, -1)
    )


def _cut_lines(lines: Sequence[str]) -> list[int]:
    """Returns the indexes of the lines whose end was cut off."""
    lengths = [len(line) if _is_entry(line) else 0 for line in lines]
    marked = {
        len(line)
        for at, line in enumerate(lines)
        if (has_pager_mark(line) or (lengths[at] and line.endswith("…")))
        and len(line) >= max(lengths[max(0, at - 3) : at + 4])
    }
    if marked:
        return [at for at, line in enumerate(lines) if len(line) in marked and line[-1] in ">…"]
    width = max(lengths, default=0)
    full = [at for at, length in enumerate(lengths) if length == width and width in WRAP_WIDTHS]
    # Repeated messages and the rows of a table also end in one column. Cut lines differ in the lengths of
    # their words, and in their last character.
    layouts = {tuple(map(len, lines[at].split())) for at in full}
    ends = {re.sub(r"\d", "0", lines[at][-1]) for at in full}
    many = len(layouts) >= 5 or (len(layouts) >= 3 and len(full) >= 0.3 * sum(map(bool, lengths)))
    nearly_all = len(layouts) >= 2 and len(full) >= max(3, 0.75 * sum(map(bool, lengths)))
    # A status has few long lines, but its heading is one of them.
    has_cut_heading = any(
        len(line) == width and "Current DC: " in line and not re.search("quorum|NONE", line)
        for line in lines
    )
    has_cut_item = any("Current DC: " not in lines[at] for at in full)
    if nearly_all or (has_cut_heading and has_cut_item):
        return full
    # systemd ends its own messages about what it is doing with three dots.
    dotted = {
        tuple(map(len, lines[at].split()))
        for at in full
        if re.search(r"…|\.\.\.", lines[at]) and not re.search(r"\]: [A-Z][a-z]+ing ", lines[at])
    }
    # At the usual width of a terminal, one line with dots is enough.
    has_dots = len(dotted) >= (1 if width == 80 else 2)
    return full if (many and len(ends) >= 3) or has_dots else []


LOOK_ALIKE = r"\xc2[\x80-\xbf]|[\xe2\xe3\xef][\x80-\xbf]{2}"
"""A character outside ASCII that may be a look-alike, in UTF-8."""
TYPOGRAPHIC_DASH = r"\xe2\x80[\x90-\x95]|\xe2\x88\x92"


def plain_pieces(command: Piece) -> Iterator[Piece]:
    """Yields a command line with ASCII characters outside its quoted values."""
    text, position = command.text, 0
    for match in re.finditer(rf"""\"[^"\n\xe2]*"|'[^'\n\xe2]*'|({LOOK_ALIKE})""", text):
        if match[1] in ascii_replacements():
            start, end = match.span()
            # Word processors make one dash of the two hyphens of a long option. `-inf` is a score.
            long = re.match(
                rf"\s(?:{TYPOGRAPHIC_DASH})(?!inf)[a-z]{{2}}", text[start - 1 : end + 3]
            )
            yield Piece(text[position:start], command.start + position, command.start + start)
            yield Piece(
                "--" if long else ascii_replacements()[match[1]][0],
                command.start + start,
                command.start + end,
            )
            position = end
    yield Piece(text[position:], command.start + position, command.end)


@cache
def ascii_replacements() -> dict[str, tuple[str, str]]:
    """Returns the ASCII replacement and the name of each look-alike, by its UTF-8 bytes read as Latin-1."""
    return {
        character.encode().decode("latin-1"): meant
        for character, meant in look_alikes().items()
        # Surrogates cannot be encoded.
        if not character.isascii() and not "\ud800" <= character <= "\udfff"
    }


_SEARCHED_SIZE = 262144
_CHANGING_COMMAND = (
    r"(?m)^(?![ \t]*(?:Description|Warning|ACLs)).{0,200}\b(?:crm conf\w* (?!show)"
    r"|pcs .{0,80} (?:create|set|setup|add|update|then|with|prefers|avoids) )"
)
"""A line with a crm or pcs command that changes the configuration."""
_WHOLE_OUTPUT_SIGN = ("Pacemaker Nodes:", r"Cluster Name:.*\n\s{0,999}Corosync Nodes:")
"""The sign of a complete output: a substring that is fast to search for, and a pattern for the beginning of
a line."""
_PARTIAL_OUTPUT_SIGNS = (
    ("(class=", r"Resource: \S{1,999}\s{1,999}\(class="),
    (" Constraints:", r"(?:Location|Order|Ordering|Colocation|Ticket)(?: Set)? Constraints:"),
    ("Cluster Properties:", "Cluster Properties:"),
    (" Defaults:", "(?:Resources|Operations) Defaults:"),
    ("Meta Attrs", r"Meta Attrs: (?:rsc[_-]|op[_-]|build-resource-defaults)"),
    ("Level ", r"(?:Target(?: \(\w+\))?|Node): \S+\s{1,999}Level \d+(?::| -) "),
    ("Alert: ", r"Alert: \S+(?: \(path=|\s{1,999}(?:Description: .*\s{1,999})?Path: )"),
    ("ACLs are ", "ACLs are (?:en|dis)abled"),
    ("Node ", r"Node (?:Attributes|Utilization):\s{1,999}[\w.-]+: \S{1,200}="),
    ("Bundle: ", r"Bundle: \S+\s{1,999}(?:Docker|Podman|Rkt): "),
    ("resource '", r"(?:\w+ )?resource '[^'\s]+' (?:prefers|avoids|then|with|depends on) "),
    (
        " defaults",
        r".{0,99}\bpcs resource (?:op )?defaults(?: config)? ?\r?\n\s{0,99}[\w-]+(?:: |=)\S+\r?\n",
    ),
    ("pcs tag", r".{0,99}\bpcs tag(?: config| list)?\r?\n[ \t]*[\w.-]+\r?\n[ \t]+\w"),
)
"""The signs of the parts of the output, in the same form as `_WHOLE_OUTPUT_SIGN`."""


def is_pcs_output(text: str) -> bool:
    """Returns whether a text is the output of `pcs config` or one of its parts. If the text also has
    commands that change the cluster, only a complete output counts."""
    head = text[:_SEARCHED_SIZE].replace("\xc2\xa0", " ")

    def has(hint: str, sign: str) -> bool:
        return hint in head and bool(re.search(rf"(?m)^[ \t]*{sign}", head))

    return has(*_WHOLE_OUTPUT_SIGN) or (
        any(has(*part) for part in _PARTIAL_OUTPUT_SIGNS) and not re.search(_CHANGING_COMMAND, head)
    )
