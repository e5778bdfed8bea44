"""Isolates the configuration in a file: it restores the text, and removes what was copied along with it, such
as prompts, a code fence or a mail.

Every line keeps its number. Texts are decoded as Latin-1, with one character per byte."""

from __future__ import annotations

import re

from hadoctor.collect.inputs.pcs_output import is_pcs_output
from hadoctor.collect.inputs.restore import (
    BOM,
    HEAD_SIZE,
    Alteration,
    Restored,
    as_displayed,
    restore,
    substitute,
)
from hadoctor.collect.inputs.terminal_marks import SHELL_PROMPT, has_pager_mark

_SESSION = (
    r"(?m)^(?![ \t]*#).{0,200}\b(?:crm(?:\(| (?!.{0,80}\b(?:show|status)\b))"
    r"|pcs .{0,80}\b(?:create|set|setup|add|update|then|with|prefers|avoids)\b)"
)
"""A line with a crm or pcs command that does more than show something."""


def restore_configuration(data: bytes) -> Restored:
    """Returns the configuration in a file as it was before it was copied."""
    displayed = as_displayed(data)
    # In a whole CIB, what looks like a prompt or a prefix is part of a comment or a value.
    if re.match(r"\s*<(?:\?xml|cib\b)", displayed.text) and displayed.text[-99:].rstrip().endswith(
        "</cib>"
    ):
        return _restore_xml(displayed)
    plain = _without_surroundings(displayed)
    restored = _of_first_host(restore(plain, as_whole=True))
    if saved := re.search(r'(?m)^\{\s*"format": ?"hadoctor-facts', restored.text[:HEAD_SIZE]):
        # ssh and sudo add their warnings, and a login its banner.
        end = restored.text.rfind("}") + 1
        if restored.text[: saved.start()].strip() or restored.text[end:].strip():
            return restored.after_undoing(
                Alteration.SURROUNDED, _keep_range(restored.text, saved.start(), end)
            )
        return restored
    if restored is not plain:
        restored = _without_surroundings(restored)
    lines = restored.text[:HEAD_SIZE].splitlines()
    longest = max(
        (line for line in lines if not line.lstrip().startswith("#")), key=len, default=""
    )
    if has_pager_mark(longest) and not re.search(r"(?m)^[ \t]*<", restored.text):
        mark = rf"(?m)(?<=^.{{{len(longest) - 1}}})>(?=\r?$)"
        restored = restored.after_undoing(Alteration.CUT, substitute(mark, "", restored.text))
    return _restore_xml(restored)


def _without_surroundings(restored: Restored) -> Restored:
    """Removes the web page, the code fence, the prompts or the mail around a configuration."""
    restored = restored.after_undoing(Alteration.HTML, _from_html(restored.text))
    # The commands of a session are needed, in whichever block they are.
    if not re.search(_SESSION, restored.text[:HEAD_SIZE]):
        restored = restored.after_undoing(Alteration.FENCE, _unfenced(restored.text))
        # The prompts stay if the text is the output of `crm configure show` or pcs: their readers use the
        # command to tell where its output begins, and what that is.
        shown = re.search(r"\bcrm .{0,80}\bshow\b(?! xml)", restored.text[:HEAD_SIZE])
        if not shown and not is_pcs_output(restored.text):
            restored = restored.after_undoing(
                Alteration.PROMPT, substitute(SHELL_PROMPT, "", restored.text)
            )
    return restored.after_undoing(Alteration.QUOTED, _without_reply(restored.text))


def _keep_range(text: str, start: int, end: int) -> str:
    """Returns a part of the text, padded with line ends so that its lines keep their numbers."""
    return "\n" * text.count("\n", 0, start) + text[start:end]


def _without_reply(text: str) -> str:
    """Returns only the quoted lines if the text is a mail: they follow a line like "… wrote:", or are most
    of the text."""
    head = text[:HEAD_SIZE]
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


def _of_first_host(restored: Restored) -> Restored:
    """Returns what the first host has printed, if the text is the output of a parallel shell."""
    first = next(filter(None, restored.hosts), "")
    if set(restored.hosts) <= {"", first}:
        return restored
    lines = zip(restored.text.split("\n"), restored.hosts, strict=True)
    others = (
        alteration for alteration in restored.alterations if alteration is not Alteration.HOST
    )
    text = "\n".join(line if host in ("", first) else "" for line, host in lines)
    return Restored(text, (*others, Alteration.HOSTS))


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
