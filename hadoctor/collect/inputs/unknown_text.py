"""Finds the text in a fragment or example that the real program never gets as it is, although it has none
of the usual forms of a placeholder.

`templates` treats such text like any placeholder."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from glob import escape

from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.local_files import is_local_file
from hadoctor.collect.inputs.notations import CIB, CONF, CRM, NOTATIONS, PCS, is_template
from hadoctor.collect.inputs.other_scripts import other_scripts
from hadoctor.collect.inputs.unsupported import without_comments
from hadoctor.facts.subject import Certainty
from hadoctor.source import Source, Span, decode_for_display
from hadoctor.spelling import suggest
from hadoctor.syntax.derived import original_span

Range = tuple[int, int]
LOGICAL_LINE = r"(?m)^[ \t]*([^\s#](?:\\[ \t\r]*\n|[^\r\n])*)"
"""Group 1 is a line that is no comment, with its continuation lines."""
_MAX_LINE_LENGTH = 2000
_SETTING = r"""(?<![\w-])([\w-]{1,80})(?:=|:[ \t]+)["']?([\w./|-]{1,80})(?![^\s"'])"""
_SAMPLE = (
    r"(?i:your[\w.-]+)|(?:[A-Z\d]+_)*(?:V?IP|ADDRESS)(?:_[A-Z\d]+)*"
    r"|(?=.*[A-Za-z])(?:(?:\d{1,3}|([A-Za-z])\1{0,2})\.){3}(?:\d{1,3}|([A-Za-z])\2{0,2})(?:/\w+)?"
)
"""A value for the reader to replace: `your_ip`, `VIRTUAL_IP`, `10.0.n.n`."""
_TYPED_SAMPLE = (
    r"(?!(?i:INFINITY|INF|TRUE|FALSE|YES|NO|ON|OFF)$)[A-Z][A-Z_]+[A-Z\d_]*"
    r"|[A-Za-z]+(?:[/|][A-Za-z]+)+|(?i:score|interval|value)"
)
"""The same for an option that takes a number, an address or a keyword: `TIMEOUT`, `yes/no`."""
_MARKUP = (
    r"&(?:quot|amp|lt|gt|nbsp);|</?(?:b|br|code|em|p|pre|span|strong)\b|\*\*\w|\w\\_|%\{|\$\$\w"
    r"|(?i:\b(?:class|standard):provider:)"
)
"""Remains of HTML or Markdown, the variables of other languages, and an agent as the manual writes it."""
_QUOTED = r""""[^"]*"|'[^']*'|\{\{.*?\}\}|\{%.*?%\}|<[\w<][^<>]*>|(?:^|\s)#.*"""
"""Quoted strings, placeholders and comments, which may contain anything."""
_ANNOTATION = r"\s(?://|<-+|<=+|-+>)\s*\w|\s\(\w+ [^()=]*\)|[^\W\0-\x7f]|[←-⇿　-〿！-￯]"
"""An annotation in a line: after `//` or an arrow, in parentheses, or in letters or symbols outside ASCII."""
_HASH_PLACEHOLDER = r"\S[ \t]+#(?!TODO|FIXME|NOTE)[A-Z][A-Z\d_]+\b"
"""A word such as `#NAME` in a template, which is replaced before a shell can take it for a comment."""
_ERROR_OUTPUT = r"\s*(?:Error|ERROR|usage): "
_LABELLED_AS_WRONG = r"(?i)\W*(?:wrong|bad|incorrect|don't|do not)\b|\W*❌"
_CONTINUATION = r"\s*(?:[\w-]+=|(?:op|params|meta|-?inf:) |--\w)"
"""The beginning of a line that can only continue a command."""
_SESSION_WORD = r"(?:[A-Z_]+|configure|verify|commit|up|end|exit|quit|bye)\s*"
"""A line that only controls the crm shell, or ends its here-document."""
_SUBSTITUTION = (
    r"""(?:\bs[/|#@,!%~:]|\b(?:replace|g?sub!?)\( ?["']|\bregexp[:=] ?["']?)[\\<%@_{\[]{0,4}"""
    r"([A-Z][A-Z\d_]{2,80})(?![a-z])"
)
"""A replacement by sed, Python, Ruby or Ansible. Group 1 is the word in capitals that is replaced."""
_ENABLES_FENCING = (
    r"""stonith-enabled=["']?(?:(?i:true|yes|on)\b|[{$<])|property unset stonith-enabled"""
    r"""|name[:=] ?["']?stonith-enabled["']?\s+(?:value[:=] ?["']?(?i:true|yes)|state[:=] ?absent)"""
)


def unknown_text(
    source: Source, kind: str, certainty: Certainty, search_root: str | None
) -> list[Range]:
    """Returns the ranges of a configuration that the real program never gets as they are, in order."""
    if kind not in (CONF, CRM, PCS, CIB):
        return []
    ranges = [] if search_root is None else list(_replaced_words(source, search_root))
    if certainty is not Certainty.WHOLE and kind != CIB:
        ranges += _sample_values(source, kind)
        ranges += _foreign_lines(source, kind, certainty)
        ranges += _temporarily_disabled_fencing(source, certainty, search_root)
    if kind in (CRM, PCS) and is_template(source.name):
        ranges += _lines_with_hash_placeholders(source)
    separate: list[Range] = []
    for start, end in sorted(ranges, key=lambda bounds: (bounds[0], -bounds[1])):
        if not separate or start >= separate[-1][1]:
            separate.append((start, end))
    return separate


def _lines_with_hash_placeholders(source: Source) -> Iterator[Range]:
    for line in re.finditer(LOGICAL_LINE, source.text):
        at = original_span(source.span(*line.span(1)))
        if re.search(_HASH_PLACEHOLDER, _line(at, at.last.line - at.line)):
            yield line.span(1)


def _sample_values(source: Source, kind: str) -> Iterator[Range]:
    for setting in re.finditer(_SETTING, source.text):
        key, value = setting.groups()
        if re.fullmatch(_SAMPLE, value) or value == key.upper():
            yield setting.span(2)
        elif re.fullmatch(_TYPED_SAMPLE, value) and key != "subsys":
            from hadoctor.collect.inputs.templates.stand_ins import sample_values

            samples = sample_values(re.sub(r"^ring\d_", "ringX_", key), kind)
            if samples and value.lower() not in samples:
                yield setting.span(2)


def _foreign_lines(source: Source, kind: str, certainty: Certainty) -> Iterator[Range]:
    """Yields the statements that have something else in them, or that were never meant to be run. They are
    judged by their lines in the file, since a shell may have removed the signs."""
    blank_variables = re.findall(
        rf"""(?m)^[ \t]*(?:export )?(\w+)=(["']?)(?:{_TYPED_SAMPLE})?\2[ \t]*$""", source.file.text
    )
    blank = "|".join(("(?!)", *(rf"\$\{{?{name}\b" for name, _ in blank_variables[:100])))
    is_document = source.name.lower().endswith(embedded.DOCUMENTS)
    is_example = certainty is Certainty.EXAMPLE
    for line in re.finditer(LOGICAL_LINE, source.text):
        at = original_span(source.span(*line.span(1)))
        written = " ".join(_line(at, n) for n in range(min(at.last.line - at.line + 1, 50)))
        # The reader of a document has removed the markup that belongs to it.
        code = re.sub(r"\s#(?! *(?:pcs|crm|sudo) ).*", "", line[1] if is_document else written)
        if kind == CONF:
            # Only the rest of the line is unknown, as a brace before it still opens or closes a section.
            rest = re.search(rf"{_MARKUP}|\s(?://|<-|<=|->|\(\w+ |[\x80-\xff])", line[1])
            if rest and is_example and "#" not in line[1][: rest.start()]:
                yield line.start(1) + rest.start() + rest[0][0].isspace(), line.end()
        elif (
            re.search(_MARKUP, code)
            or re.search(blank, written)
            or (is_example and _is_not_for_running(line[1], written, at, kind))
        ):
            yield line.span(1)


def _is_not_for_running(statement: str, written: str, at: Span, kind: str) -> object:
    """Returns whether a line of an example is prose, has an annotation, is shown as a mistake, or was
    wrapped without a backslash. `written` is the line in the file, and `at` its place there."""
    following = _line(at, at.last.line - at.line + 1)
    is_command = re.search(r"\b(?:pcs|crm)[ (]", statement)
    return (
        has_annotation(written)
        or re.match(_ERROR_OUTPUT, following)
        or re.match(_LABELLED_AS_WRONG, _line(at, -1))
        or (kind == PCS and re.match(_CONTINUATION, following))
        or (kind == CRM and not is_command and not _is_crm_statement(statement, at))
    )


def has_annotation(line: str) -> object:
    command = re.search(r"\b(?:crm\(.*?#|pcs |crm )(.*)", line)
    return re.search(_ANNOTATION, re.sub(_QUOTED, "", command[1] if command else line))


def begins_like_crm(line: str) -> bool:
    """Returns whether a line begins like a statement or a command of the crm shell, perhaps misspelt."""
    from hadoctor.model.crm.session import COMMANDS, KEYWORDS

    first, *others = line.split() or [""]
    if first in KEYWORDS or first in COMMANDS or not others or re.match(_CONTINUATION, line):
        return True
    return bool(
        re.match(r"(?:sudo )?crm\b|configure\b|[{<]", line) or suggest(first, sorted(KEYWORDS))
    )


def _is_crm_statement(statement: str, at: Span) -> bool:
    """Returns whether a line without `crm` is crm text. A keyword is not enough: haproxy also has `group`,
    and many programs print `node`. So the rest of its paragraph has to agree."""
    if re.fullmatch(_SESSION_WORD, statement):
        return True
    if not begins_like_crm(statement):
        return False
    lines = [_line(at)]
    for step in (-1, 1):
        for offset in range(step, 30 * step, step):
            if not re.search(r"\w", line := _line(at, offset)) or line.lstrip().startswith("```"):
                break
            lines.insert(len(lines) if step > 0 else 0, line)
    text = "\n".join(lines)
    if NOTATIONS[CRM].detect(text) or re.search(r"\bcrm\b|\bocf:|\binf:", text):
        return True
    return all(
        " " in line and begins_like_crm(line) and not re.search(r"\w[,.](?:\s|$)", line)
        for line in re.findall(LOGICAL_LINE, text)
        if not re.fullmatch(_SESSION_WORD, line)
    )


def _line(at: Span, offset: int = 0) -> str:
    """Returns the line of a place, or the one `offset` lines from it; empty if there is none."""
    number = at.line + offset
    exists = 0 < number <= len(at.source.line_starts)
    return decode_for_display(at.source.line_bytes(number)[:_MAX_LINE_LENGTH]) if exists else ""


def _replaced_words(source: Source, search_root: str) -> Iterator[Range]:
    """Yields the words in capitals that a script replaces, as with `sed s/NODES/…/`. That is the file itself,
    or a script up to two folders above it that names it."""
    file, code = source.file, without_comments(source.text)
    if not re.search(r"[A-Z]{2}[A-Z\d_]", re.sub(r"INFINITY|subsys:.*", "", code)):
        return
    scripts, folder = [file.text], os.path.abspath(file.name)
    for _ in range(0 if embedded.container_kind(file) or is_local_file(file.name) else 3):
        folder = os.path.dirname(folder)
        if os.path.join(folder, "").startswith(os.path.join(os.path.abspath(search_root), "")):
            places = (os.path.join(folder, name) for name in ("", "bin", "scripts", "tasks"))
            nearby = (
                text for place in places for text in other_scripts(f"{escape(place)}/*", file)
            )
            scripts += (text for text in nearby if os.path.basename(file.name) in text)
    words = {word for script in scripts for word in re.findall(_SUBSTITUTION, script)}
    if words := {word for word in sorted(words)[:200] if word in code}:
        pattern = rf"(?m)^[ \t]*#.*|({'|'.join(sorted(words, key=len, reverse=True))})"
        yield from (match.span() for match in re.finditer(pattern, source.text) if match[1])


def _temporarily_disabled_fencing(
    source: Source, certainty: Certainty, search_root: str | None
) -> Iterator[Range]:
    """Yields the value with which the commands leave fencing off, if other steps turn it on. Setups turn it
    off until they have created the devices, and guides show both."""
    off = list(re.finditer(r"""stonith-enabled=["']?((?i:false|no|off)\b)""", source.text))
    if not off or re.search(_ENABLES_FENCING, source.text[off[-1].end() :]):
        return
    file = source.file
    later = original_span(source.span(*off[-1].span())).end
    others = [file.text if certainty is Certainty.EXAMPLE else file.text[later:]]
    if search_root is not None:
        folder = os.path.dirname(os.path.abspath(file.name))
        roles = os.path.dirname(os.path.dirname(folder))
        pattern = f"{escape(roles)}/*/*/*" if roles.endswith("/roles") else f"{escape(folder)}/*"
        # A script with `cluster setup` builds another cluster, and is not a later step.
        others += (text for text in other_scripts(pattern, file) if "cluster setup" not in text)
    has_devices = certainty is Certainty.EXAMPLE and "stonith create " in file.text
    if has_devices or any(re.search(_ENABLES_FENCING, text) for text in others):
        yield off[-1].span(1)
