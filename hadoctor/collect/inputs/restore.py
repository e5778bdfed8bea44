"""Undoes what editors, terminals, browsers and mail programs do to a text.

Every line keeps its number, so that findings in the restored text point at the right line of the file.
Texts are decoded as Latin-1, with one character per byte."""

from __future__ import annotations

import codecs
import re
from collections.abc import Callable, Iterable, Iterator
from enum import Enum
from functools import cache
from itertools import chain
from typing import NamedTuple

from hadoctor.model.invalid_text import look_alikes
from hadoctor.syntax.derived import Piece


class Alteration(Enum):
    """A way in which a text was altered. The value describes it to the user."""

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
    WRAPPED = "long lines were wrapped, and have been joined again"
    CUT = "long lines are cut off; write the output to a file, or use --no-pager --full"

    def harms(self, kind: str) -> bool:
        """Returns False if the real program reads a text of this `kind` despite the alteration."""
        if self is Alteration.CR:
            return kind == "corosync.conf"
        return kind != "cib" or self not in (Alteration.UTF16, Alteration.INDENTATION)


class Restored(NamedTuple):
    """A text, and the alterations that were undone to get it."""

    text: str
    alterations: tuple[Alteration, ...] = ()

    def then(self, alteration: Alteration, text: str) -> Restored:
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
_ESCAPES = r"\x1b\[\?2004l\r(?!\n)|\x1b(?:\[[0-9;?]*[A-Za-z]|\([A-Z0-9]|[=>]|\][^\x07\x1b\n]*\x07)"
"""The control sequences of a terminal. The first is what bash prints after a command has been entered."""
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
    restored = restored.then(Alteration.COLOURS, substitute(_ESCAPES, "", restored.text))
    restored = restored.then(Alteration.PAGER, substitute(_PAGER, "", restored.text))
    if "\n" not in restored.text.rstrip("\n"):
        restored = restored.then(Alteration.CR, substitute(r"\r(?!\n)", "\n", restored.text))
    if "\n" not in restored.text.rstrip("\n") and _has_separators(restored.text):
        restored = restored.then(Alteration.SEPARATORS, substitute(_SEPARATOR, "\n", restored.text))
    return restored


def restore(data: bytes) -> Restored:
    """Undoes the alterations that look the same in every language."""
    restored = _without_hosts(as_displayed(data))
    if saved := re.search(r'(?m)^\{\s*"format": ?"hadoctor-facts', restored.text[:_HEAD_SIZE]):
        # ssh and sudo add their warnings, and a login its banner.
        end = restored.text.rfind("}") + 1
        if restored.text[: saved.start()].strip() or restored.text[end:].strip():
            return restored.then(
                Alteration.SURROUNDED, _keep_range(restored.text, saved.start(), end)
            )
        return restored
    # In a whole CIB, what looks like a prompt or a code fence is part of a comment or a value.
    if re.match(r"\s*<(?:\?xml|cib\b)", restored.text) and restored.text[-99:].rstrip().endswith(
        "</cib>"
    ):
        return _restore_xml(restored)
    restored = restored.then(Alteration.HTML, _from_html(restored.text))
    # The commands of a session are needed, in whichever block they are.
    if not re.search(_SESSION, restored.text[:_HEAD_SIZE]):
        restored = restored.then(Alteration.FENCE, _unfenced(restored.text))
        # The prompts stay if the text is the output of `crm configure show` or pcs: their readers use the
        # command to tell where its output begins, and what that is.
        shown = re.search(r"\bcrm .{0,80}\bshow\b(?! xml)", restored.text[:_HEAD_SIZE])
        if not shown and not is_pcs_output(restored.text):
            restored = restored.then(Alteration.PROMPT, substitute(_PROMPT, "", restored.text))
    if _on_every_line(r"[^\n]*\$\r?$", restored.text):
        ends = substitute(r"(?m)\$(?=\r?$)", "", restored.text).replace("^M\n", "\r\n")
        restored = restored.then(Alteration.VISIBLE_ENDS, ends.replace("^I", "\t"))
    restored = restored.then(Alteration.QUOTED, _without_reply(restored.text))
    for alteration, prefix in _PREFIXES:
        if _on_every_line(prefix, restored.text):
            restored = restored.then(alteration, substitute(f"(?m)^{prefix}", "", restored.text))
    return _restore_xml(restored)


def restored_stream(chunks: Iterable[bytes]) -> tuple[Iterator[bytes], tuple[Alteration, ...]]:
    """Decodes a stream of any size if its head shows UTF-16 or UTF-32. Any other stream is unchanged."""
    rest, head = iter(chunks), b""
    while len(head) < 8 and (chunk := next(rest, None)) is not None:
        head += chunk
    stream = chain([head], rest)
    encoding = next((name for start, name in _ENCODINGS if re.match(start, head)), "")
    if not encoding:
        return stream, ()
    texts = codecs.iterdecode(stream, encoding, "replace")
    alteration = Alteration.UTF16 if "16" in encoding else Alteration.UTF32
    return (text.replace("\ufeff", "").encode() for text in texts), (alteration,)


def substitute(pattern: str, new: str | Callable[[re.Match[str]], str], text: str) -> str:
    """Returns the same as `re.sub`, but needs less memory: `re.sub` would keep millions of pieces at
    once."""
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
        f"(?m)^{prefix}([^\r\n]*)", lambda line: line[2] * (line[1] == hosts[0]), restored.text
    )
    return restored.then(Alteration.HOSTS if len(set(hosts)) > 1 else Alteration.HOST, text)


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
        restored = restored.then(Alteration.SURROUNDED, _keep_range(text, root.start(), end) + "\n")
    if "\xc2\xa0" in restored.text:
        plain = substitute(r"(?m)^[ \t\xc2\xa0]+(?=<)", _spaces, restored.text)
        restored = restored.then(Alteration.INDENTATION, plain)
        restored = restored.then(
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


# Undoes typesetting: the quotes, dashes, spaces and ligatures of word processors, web pages and PDFs.
# Only the syntax is restored. Comments and the inside of quoted values stay as they are, since they may
# be meant that way.

SOFT_HYPHEN = "\xc2\xad"
_CHARACTER = r"\xc2[\x80-\xbf]|[\xe2\xe3\xef][\x80-\xbf]{2}"
"""A character outside ASCII that may be a look-alike, in UTF-8."""
_SPACE = r"(?:\xc2\xa0|\xe2\x80[\x80-\x8a\xaf]|\xe3\x80\x80)"
_DASH = r"\xe2\x80[\x90-\x95]|\xe2\x88\x92"
_LIGATURE = r"\xef\xac[\x80-\x86]"
_DOUBLE_QUOTE = r"\xe2\x80[\x9c-\x9e\xb3]|\xc2[\xab\xbb]"
_SINGLE_QUOTE = r"\xe2\x80[\x98-\x9a\xb2]"


class LookAlikeReplacer:
    """Replaces look-alikes of ASCII characters, and records their names. `soft_hyphen` is the replacement
    for a soft hyphen."""

    def __init__(self, soft_hyphen: str = "-") -> None:
        self._soft_hyphen = soft_hyphen
        self._names: dict[str, None] = {}
        """The names of the replaced characters, as an ordered set."""

    @property
    def cause(self) -> str:
        """Returns what was replaced, for a message; empty if nothing."""
        return f"{' and '.join(self._names)} in the text" if self._names else ""

    def crm(self, text: str) -> str:
        return self._replace_outside_values(r"^[ \t]*#.*", r"\s|\Z|" + _SPACE, text)

    def xml(self, text: str) -> str:
        # Word processors make one dash of the two hyphens that begin and end a comment.
        dashes = rf"(?:{_DASH}){{1,2}}"
        plain = re.sub(rf"<!(?:--|{dashes})([^<>]*?)(?:--|{dashes})>", r"<!--\1-->", text)
        if plain != text:
            self._names["a typographic dash"] = None
        return self._replace_outside_values(
            r"\A\xef\xbb\xbf|<!--[\s\S]*?(?:-->|\Z)", r"[\s/>?]|" + _SPACE, plain
        )

    def corosync(self, text: str) -> str:
        """Replaces only the look-alikes that break whole lines. COR019 reports each of the others in its
        place."""
        if re.search(rf"(?m)^[ \t]*{_SPACE}", text):
            blanks = rf"(?:[ \t]|{_SPACE})"
            # The groups: the indentation, a comment, a key, and the blanks after the key.
            layout = rf"(?m)^({blanks}*)(?:(#.*)|([\w.]+:?)({blanks}+))?"
            text = re.sub(
                layout,
                lambda line: (
                    self._replace_all(line[1])
                    + (line[2] or line[3] or "")
                    + self._replace_all(line[4] or "")
                ),
                text,
            )
        if re.search(rf"(?m)^[ \t]*\w*{_LIGATURE}", text):
            text = re.sub(
                rf"(?m)^[ \t]*#.*|{_LIGATURE}",
                lambda match: self._replace_character(match[0]),
                text,
            )
        return text

    def _replace_outside_values(self, comment: str, after_value: str, text: str) -> str:
        """Returns the text with ASCII quotes around values, and ASCII characters between the values. Text
        that matches `comment` stays as it is. `after_value` matches what can follow a closing quote."""
        forms = [comment, rf"\"[^\"\n]*\"(?={after_value})"]
        forms += (
            rf"({ascii_quote}|{typographic})((?:(?!{ascii_quote}|{typographic}).)*)({ascii_quote}|{typographic})(?={after_value})"
            for ascii_quote, typographic in (('"', _DOUBLE_QUOTE), ("'", _SINGLE_QUOTE))
        )
        forms += r"\"[^\"\n]*\"|'[^'\n]*'", _CHARACTER
        # If no word has a plain hyphen and a name has a dash, the word processor has replaced all hyphens.
        # Those in values are then restored too.
        all_hyphens_lost = re.search(r"\w-\w", text) is None and re.search(
            rf"(?:{_DASH})\w+=", text
        )

        def inside(value: str) -> str:
            return (
                re.sub(rf"(?<=\w)(?:{_DASH})", lambda dash: self._replace_character(dash[0]), value)
                if all_hyphens_lost
                else value
            )

        def piece(match: re.Match[str]) -> str:
            if match.lastindex is None:
                return (
                    inside(match[0]) if match[0][0] in "\"'" else self._replace_character(match[0])
                )
            # Each of the two forms with typographic quotes has three groups. Take those of the form that
            # matched.
            first, value, last = match.groups()[match.lastindex - 3 : match.lastindex]
            return self._replace_character(first) + inside(value) + self._replace_character(last)

        return substitute("(?m)" + "|".join(forms), piece, text)

    def _replace_all(self, text: str) -> str:
        return re.sub(_CHARACTER, lambda match: self._replace_character(match[0]), text)

    def _replace_character(self, character: str) -> str:
        if character not in _replacements():
            return character
        meant, name = _replacements()[character]
        self._names[name] = None
        return self._soft_hyphen if character == SOFT_HYPHEN else meant


def plain_pieces(command: Piece) -> Iterator[Piece]:
    """Yields a command line with ASCII characters outside its quoted values."""
    text, position = command.text, 0
    for match in re.finditer(rf"""\"[^"\n\xe2]*"|'[^'\n\xe2]*'|({_CHARACTER})""", text):
        if match[1] in _replacements():
            start, end = match.span()
            # Word processors make one dash of the two hyphens of a long option. `-inf` is a score.
            long = re.match(rf"\s(?:{_DASH})(?!inf)[a-z]{{2}}", text[start - 1 : end + 3])
            yield Piece(text[position:start], command.start + position, command.start + start)
            yield Piece(
                "--" if long else _replacements()[match[1]][0],
                command.start + start,
                command.start + end,
            )
            position = end
    yield Piece(text[position:], command.start + position, command.end)


def invisible_in_value(text: str) -> bool:
    """Returns whether a quoted value has an odd space, or a character without width."""
    invisible = rf"{_SPACE}|{SOFT_HYPHEN}|\xe2\x80[\x8b-\x8d]|\xe2\x81\xa0"
    values = re.finditer(r"""(?m)^[ \t]*#.*|("[^"\n]*"|'[^'\n]*')""", text)
    return any(value[1] and re.search(invisible, value[1]) for value in values)


@cache
def _replacements() -> dict[str, tuple[str, str]]:
    """Returns the ASCII replacement and the name of each look-alike, by its UTF-8 bytes read as Latin-1."""
    return {
        character.encode().decode("latin-1"): meant
        for character, meant in look_alikes().items()
        # Surrogates cannot be encoded.
        if not character.isascii() and not "\ud800" <= character <= "\udfff"
    }


# Tells the output of `pcs config` and its parts from other texts.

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
    head = text[:_HEAD_SIZE].replace("\xc2\xa0", " ")

    def has(hint: str, sign: str) -> bool:
        return hint in head and bool(re.search(rf"(?m)^[ \t]*{sign}", head))

    return has(*_WHOLE_OUTPUT_SIGN) or (
        any(has(*part) for part in _PARTIAL_OUTPUT_SIGNS) and not re.search(_CHANGING_COMMAND, head)
    )
