"""Undoes what editors, terminals, browsers and mail programs do to a text.

Every line keeps its number, so that findings in the restored text point at the right line of the
file. Texts have one character per byte, as everywhere.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from enum import Enum
from typing import NamedTuple

from hadoctor.inputs.pcs_signs import is_pcs_output


class Alteration(Enum):
    """The value names the cause."""

    UTF16 = "the file is saved as UTF-16"
    UTF32 = "the file is saved as UTF-32"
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
    DIFF = "the lines begin with the '+' or '-' of a diff"
    HTML = "the text is HTML from a web page"
    FENCE = "a code fence of Markdown around the text"
    PROMPT = "a shell prompt was copied with the text"
    SURROUNDED = "other text before or after the XML"
    INDENTATION = "lines are indented with no-break spaces"
    SPACES = "no-break spaces instead of spaces"

    def harms(self, kind: str) -> bool:
        """False if the real program reads such a text without complaint."""
        if self is Alteration.CR:
            return kind == "corosync.conf"
        return kind != "cib" or self not in (Alteration.UTF16, Alteration.INDENTATION)


class Restored(NamedTuple):
    text: str
    alterations: tuple[Alteration, ...] = ()

    def then(self, alteration: Alteration, text: str) -> Restored:
        return self if text == self.text else Restored(text, (*self.alterations, alteration))


_HEAD = 262144
BOM = "\xef\xbb\xbf"
_ENCODINGS = (
    (rb"\xff\xfe\0\0|(?:[^\0]\0\0\0){2}", "utf-32-le"),
    (rb"\0\0\xfe\xff|(?:\0\0\0[^\0]){2}", "utf-32-be"),
    (rb"\xff\xfe|(?:[^\0]\0){4}", "utf-16-le"),
    (rb"\xfe\xff|(?:\0[^\0]){4}", "utf-16-be"),
)
_ESCAPES = r"\x1b\[\?2004l\r(?!\n)|\x1b(?:\[[0-9;?]*[A-Za-z]|\([A-Z0-9]|[=>]|\][^\x07\x1b\n]*\x07)"
_PAGER = (
    r"(?m)^(?: ?-- ?More ?--(?:\(\d+%\))?|(?:lines \d+-\d+\S* ?)?\(END\)|lines \d+-\d+(?=\r?$))"
    r"(?:[ \x08\r]{0,200}(?:\x08|\r(?!\n)))?"
)
_PROMPT = (
    r"(?m)^(?:\[[\w.-]+@[^\]\n]{1,80}\] ?[$#]|[\w.-]+@[\w.-]+(?:[: ][~/][^\s$#]*)? ?[$#%>]"
    r"|[\w.-]+:[~/][^\s$#]* ?[$#]|(?:ba)?sh-[\d.]+[$#]|PS [A-Z]:[^>\n]*>|\$)(?: [^\r\n]*|(?=\r?$))"
)
_SESSION = (
    r"(?m)^(?![ \t]*#).{0,200}\b(?:crm(?:\(| (?!.{0,80}\b(?:show|status)\b))"
    r"|pcs .{0,80}\b(?:create|set|setup|add|update|then|with|prefers|avoids)\b)"
)
_SEPARATOR = "\xe2\x80[\xa8\xa9]|\xc2\x85"
_BOX = "\xe2\x94[\x80-\xbf]"
_PREFIXES = (
    (Alteration.QUOTED, r">(?: ?>){0,9} ?"),
    (Alteration.NUMBERS, rf" *\d* {{0,9}}{_BOX}(?:\xe2[^\r\n]*| File: [^\r\n]*| )?"),  # bat
    (Alteration.GREP, r"(?:[\w./-]+\.(?:conf|crm|xml|txt):(?:\d+:)?|\d+[:-]|--(?=\r?$))"),
    (Alteration.NUMBERS, r" *\d+(?:\t| ?\| ?|\.? {1,2}|\.?(?=\r?$))"),
    (Alteration.DIFF, r"(?:\+|@@ -[^\r\n]*)"),
    (Alteration.DIFF, r"-"),
)


def as_displayed(data: bytes) -> Restored:
    """The characters that a terminal or an editor shows."""
    found = _decoded(data)
    found = found.then(Alteration.COLOURS, replaced(_ESCAPES, "", found.text))
    found = found.then(Alteration.PAGER, replaced(_PAGER, "", found.text))
    if "\n" not in found.text.rstrip("\n"):
        found = found.then(Alteration.CR, replaced(r"\r(?!\n)", "\n", found.text))
    if "\n" not in found.text.rstrip("\n") and _has_separators(found.text):
        found = found.then(Alteration.SEPARATORS, replaced(_SEPARATOR, "\n", found.text))
    return found


def restore(data: bytes) -> Restored:
    """Undoes the alterations that look the same in every language."""
    found = _without_hosts(as_displayed(data))
    if saved := re.search(r'(?m)^\{\s*"format": ?"hadoctor-facts', found.text[:_HEAD]):
        # ssh and sudo add their warnings, and a login its banner.
        end = found.text.rfind("}") + 1
        if found.text[: saved.start()].strip() or found.text[end:].strip():
            return found.then(Alteration.SURROUNDED, _only(found.text, saved.start(), end))
        return found
    # In a whole CIB, what looks like a prompt or a code fence is part of a comment or a value.
    if re.match(r"\s*<(?:\?xml|cib\b)", found.text) and found.text[-99:].rstrip().endswith(
        "</cib>"
    ):
        return _xml(found)
    found = found.then(Alteration.HTML, _from_html(found.text))
    # The commands of a session are needed, in whichever block they are.
    if not re.search(_SESSION, found.text[:_HEAD]):
        found = found.then(Alteration.FENCE, _unfenced(found.text))
        # A command tells where its output begins, and what that is.
        shown = re.search(r"\bcrm .{0,80}\bshow\b(?! xml)", found.text[:_HEAD])
        if not shown and not is_pcs_output(found.text):
            found = found.then(Alteration.PROMPT, replaced(_PROMPT, "", found.text))
    if _on_every_line(r"[^\n]*\$\r?$", found.text):
        ends = replaced(r"(?m)\$(?=\r?$)", "", found.text).replace("^M\n", "\r\n")
        found = found.then(Alteration.VISIBLE_ENDS, ends.replace("^I", "\t"))
    found = found.then(Alteration.QUOTED, _without_reply(found.text))
    for alteration, prefix in _PREFIXES:
        if _on_every_line(prefix, found.text):
            found = found.then(alteration, replaced(f"(?m)^{prefix}", "", found.text))
    return _xml(found)


def replaced(pattern: str, new: str | Callable[[re.Match[str]], str], text: str) -> str:
    """Like `re.sub`, which would keep millions of pieces in memory at once."""
    result, at = bytearray(), 0
    for match in re.finditer(pattern, text):
        piece = text[at : match.start()] + (new if isinstance(new, str) else new(match))
        result += piece.encode("latin-1")
        at = match.end()
    return result.decode("latin-1") + text[at:] if at else text


def _decoded(data: bytes) -> Restored:
    encoding = next((name for start, name in _ENCODINGS if re.match(start, data)), "")
    try:
        text = data.decode(encoding).removeprefix("\ufeff") if encoding else ""
    except UnicodeDecodeError:
        text = ""
    if not text:
        return Restored(data.decode("latin-1"))
    alteration = Alteration.UTF16 if "16" in encoding else Alteration.UTF32
    return Restored(text.encode().decode("latin-1"), (alteration,))


def _has_separators(text: str) -> bool:
    """Between quotes, a separator is part of a value."""
    return bool(re.search(_SEPARATOR, re.sub(r"\"[^\"]*\"|'[^']*'", "", text[:_HEAD])))


def _on_every_line(pattern: str, text: str) -> bool:
    return "\n" in text.strip() and not re.search(rf"(?m)^(?!{pattern}|[ \t\r]*$)", text)


def _only(text: str, start: int, end: int) -> str:
    """A part of the text, on the lines where it is."""
    return "\n" * text.count("\n", 0, start) + text[start:end]


def _without_reply(text: str) -> str:
    """Only the quotation of a mail: it follows a line like "… wrote:", or is most of the text."""
    head = text[:_HEAD]
    quoted, others = (len(re.findall(one, head)) for one in (r"(?m)^>(?!>{6})", r"(?m)^[^>\r\n]"))
    # The shell also shows '>' while it reads a command of several lines.
    typed = re.search(r"(?m)^[^>\n].{0,200}(?:\b(?:crm|pcs)[ (]|\\\r?$)", head)
    introduced = re.search(r":\s*\n>.*\n>", head[:4096])
    if not re.search(r"wrote:\s+>", head[:4096]) and (
        typed or not (introduced or quoted > others + 1)
    ):
        return text
    return replaced(r"(?m)^[^>\r\n][^\r\n]*", "", text)


def _without_hosts(found: Restored) -> Restored:
    """What the first host has printed, from the output of a parallel shell."""
    prefix = r"([\w.-]{1,255}):(?: |(?=\r?$))"
    if not _on_every_line(prefix, found.text):
        return found
    hosts = re.findall(f"(?m)^{prefix}", found.text[:_HEAD])
    # Lines of the form 'key: value' begin with different words.
    if len(hosts) < 3 * len(set(hosts)) or not hosts or hosts[0].isdigit():
        return found
    text = replaced(f"(?m)^{prefix}([^\r\n]*)", lambda m: m[2] * (m[1] == hosts[0]), found.text)
    return found.then(Alteration.HOSTS if len(set(hosts)) > 1 else Alteration.HOST, text)


def _unfenced(text: str) -> str:
    """The content of the only code block."""
    fences = re.finditer(r"(?m)^(?:```|~~~|\{code\b|\{noformat\}|\[/?(?i:code)\])[^\n]*", text)
    first, second, third = (next(fences, None) for _ in range(3))
    return _only(text, first.end(), second.start()) if first and second and not third else text


def _from_html(text: str) -> str:
    """The first block of preformatted text."""
    from html import unescape

    block = re.search(r"<(pre|code)\b[^<>]*>", text) if re.match(r"\s*<", text) else None
    if block and "<configuration" not in text[: block.start()]:
        end = text.find(f"</{block[1]}>", block.end())
        text = _only(text, block.end(), end if end >= 0 else len(text))
    elif not re.search(r"\A\s*&lt;|\n&nbsp;|[{\\]<br ?/?>", text):
        return text
    text = replaced(r"<br ?/?>\r?\n?", "\n", text).replace("&nbsp;", " ")
    text = replaced(r"</?(?:span|code|b|i|em|strong|a|p|div)\b[^<>\n]*>", "", text)
    return replaced(r"&#?\w{2,8};", lambda m: unescape(m[0]).encode().decode("latin-1"), text)


def _xml(found: Restored) -> Restored:
    text = found.text
    root = re.search(rf"(?m)^(?:{BOM})?[ \t]*<(cib|configuration)[\s>\xc2]", text)
    if root is None:
        return found
    closing = f"</{root[1]}>"
    end = text.rfind(closing) + len(closing) if closing in text else len(text)
    outside = (text[: root.start()].removeprefix(BOM).strip(), text[end:].strip())
    if any(part and not part.startswith("<") for part in outside):
        found = found.then(Alteration.SURROUNDED, _only(text, root.start(), end) + "\n")
    if "\xc2\xa0" in found.text:
        plain = replaced(r"(?m)^[ \t\xc2\xa0]+(?=<)", _spaces, found.text)
        found = found.then(Alteration.INDENTATION, plain)
        found = found.then(Alteration.SPACES, replaced(r"\xc2\xa0(?=[\w-]+=\")", " ", plain))
    if found.alterations in ((), (Alteration.INDENTATION,)):
        return found
    # A declaration must be on the first line, and name the right encoding.
    misplaced = r"\A(\s+)<\?xml[^>\n]*>|\A<\?xml[^>\n]*(?i:utf-?(?:16|32))[^>\n]*>"
    return found._replace(text=re.sub(misplaced, r"\1", found.text))


def _spaces(match: re.Match[str]) -> str:
    return match[0].replace("\xc2\xa0", " ")
