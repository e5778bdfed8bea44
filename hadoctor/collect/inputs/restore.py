"""Undoes what editors, terminals, browsers and mail programs do to a configuration.

Every line keeps its number, so that findings in the restored text point at the right line of the file.
Texts are decoded as Latin-1, with one character per byte."""

from __future__ import annotations

import re
from collections.abc import Callable
from enum import Enum
from typing import NamedTuple

from hadoctor.collect.inputs.pcs_output import is_pcs_output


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


WRAP_WIDTHS = range(40, 301)
"""The widths of terminals and mails. A longer limit is that of a logger, which cuts only rare lines."""


def has_pager_mark(line: str) -> bool:
    """Returns whether a line ends in a '>' that is not part of a tag, an arrow or a prompt."""
    return (
        line.endswith(">")
        and len(line) in WRAP_WIDTHS
        and line.count(" ") > 2
        and line[-2] not in "-=/\"'>?"
        and line.rfind("<") <= line.rfind(">", 0, -1)
    )
