"""# COR019 odd-bytes

The file has characters that only look like plain ones, or lines that are too long.

## Why

Word processors, browsers and chats insert no-break spaces, typographic quotes and dashes, or a byte order
mark. Nobody sees them, but corosync reads every byte: the section has another name, the key cannot be stored,
or the value is not a number. A line can have at most 510 bytes, comments included. Corosync rejects the file
if a line is longer or contains a NUL byte (`Line too long`). Corosync 2 cuts a long line into pieces, and the
end of a comment can become a setting.

If the whole file is affected (UTF-16, CR as the line end, colours, line numbers), one finding shows the cause,
and the other rules check the restored text.

Corosync accepts non-ASCII letters in a value. They are reported as info, as other programs may read
the name of a node or cluster differently.

## When to ignore it

For non-ASCII letters in a value, if all programs that use the name can handle them.

## Bad

```corosync
\ufefftotem {
    version: 2
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync one-node
totem {
    version: 2
    cluster_name: web
}
```

## Sources

* the daemon, `corosync -t` and started
"""

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import AlteredConf
from hadoctor.finding import Applicability, Blocks, Edit, Reach, Severity
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.invalid_names import bad_names
from hadoctor.model.invalid_values import rejected_values
from hadoctor.model.line_faults import LineFault, merge_faults
from hadoctor.model.outline import outline
from hadoctor.model.stray_characters import (
    decode_utf8,
    has_unusual_characters,
    is_junk,
    is_valid_without_look_alikes,
    look_alikes,
    replace_look_alikes,
)
from hadoctor.phrase import REJECTED, too_long
from hadoctor.rule import Condition, Findings, Trait, rule
from hadoctor.source import Span
from hadoctor.syntax.corosync_lines import LINE_BUFFER_SIZE
from hadoctor.syntax.corosync_tree import Junk, Pair, Problem, Section, SyntaxProblemKind


class OddText(NamedTuple):
    """A name, value or line with unusual characters.

    `where` describes it for the message. `blocks` is set if corosync rejects the file because of the
    characters."""

    at: Span
    where: str
    blocks: Blocks | None
    is_value: bool = False
    """Whether it is the value of a key, rather than a name or a whole line."""


@rule(
    "COR019",
    severity=Severity.WARNING,
    explains=Condition.SECTION_INCOMPLETE,
    depends_only_on=Reach.STATEMENT,
    traits=Trait.ALSO_IN_PROSE | Trait.BREAKS_PARSING,
)
def odd_bytes(corosync: CorosyncFile, altered: AlteredConf | Unknown) -> Findings:
    # The other rules check the text that hadoctor has restored, without the damaged characters.
    if isinstance(altered, AlteredConf) and altered.cause == "bytes":
        yield altered.finding
    yield from merge_faults(_check_lines(corosync))
    if has_unusual_characters(corosync.source.text):
        yield from merge_faults(
            fault for part in _find_odd_texts(corosync) for fault in _check_characters(part)
        )


def _describe_nul(corosync: CorosyncFile) -> str:
    # A file on a node is not converted before it is checked.
    is_utf16 = corosync.source.encoding == "utf-16"
    return "the file is saved as UTF-16" if is_utf16 else "NUL byte in the line"


def _check_lines(corosync: CorosyncFile) -> Iterator[LineFault]:
    seen = set()
    for problem in corosync.document.problems:
        if (
            problem.kind in (SyntaxProblemKind.LINE_TOO_LONG, SyntaxProblemKind.NUL)
            and problem.at.start not in seen
        ):
            seen.add(problem.at.start)
            length = problem.at.end - problem.at.start
            is_long = problem.kind is SyntaxProblemKind.LINE_TOO_LONG
            yield LineFault(
                problem.kind.value,
                too_long("line", length, "bytes", LINE_BUFFER_SIZE - 1)
                if is_long
                else _describe_nul(corosync),
                problem.at,
                severity=Severity.ERROR,
                blocks=Blocks.LOAD if problem.rejects_file else None,
                why=_describe_effect(corosync, problem.rejects_file, is_long),
            )


def _describe_effect(corosync: CorosyncFile, refused: bool, is_long: bool) -> str:
    if refused:
        return REJECTED
    version = corosync.target.name
    split_effect = f"corosync {version} reads every {LINE_BUFFER_SIZE} bytes as a separate line"
    return split_effect if is_long else f"corosync {version} ignores the rest of the line"


def _check_characters(part: OddText) -> Iterator[LineFault]:
    replacements, raw = look_alikes(), part.at.source.text[part.at.start : part.at.end]
    chars, start, letter_reported = decode_utf8(raw), part.at.start, False
    # Typographic quotes around a whole value are not a part of it.
    is_quoted = (
        part.is_value
        and len(chars) > 1
        and replace_look_alikes(raw)[:1] in "\"'"
        and not raw[0].isascii()
    )
    for position, char in enumerate(chars):
        end = start + len(char.encode("utf-8", "surrogateescape"))
        at, start = Span(part.at.source, start, end), end
        if char in replacements:
            meant, name = replacements[char]
            is_outer_quote = is_quoted and position in (0, len(chars) - 1) and meant in ("'", '"')
            yield _look_alike_fault(part, at, name, "" if is_outer_quote else meant)
        elif not char.isascii() and part.is_value and not letter_reported:
            letter_reported = True
            yield LineFault(
                "letter",
                f"non-ASCII character in {part.where}",
                at,
                severity=Severity.INFO,
                why="corosync accepts it; other programs may not",
            )


def _look_alike_fault(part: OddText, at: Span, name: str, meant: str) -> LineFault:
    in_name = part.where.startswith(("section", "key"))
    return LineFault(
        kind=name,
        message=f"{name} in {part.where}",
        at=at,
        # A soft hyphen (U+00AD) in a value may stand for a real hyphen, so no edit removes it.
        edit=None if part.is_value and at.text == "\u00ad" else Edit(at, meant),
        title="use plain ASCII characters" if meant else "remove them",
        applicability=Applicability.SAFE if part.blocks else Applicability.UNSAFE,
        blocks=part.blocks,
        severity=Severity.ERROR if part.blocks or in_name else None,
        why=REJECTED
        if part.blocks
        else "corosync treats the character as part of the name or value",
    )


def _find_odd_texts(corosync: CorosyncFile) -> Iterator[OddText]:
    """Yields the parts of the file that have unusual characters. Spaces between these parts are skipped, as
    corosync skips them too."""
    rejected_names = {
        (bad_name.at.start, bad_name.at.end)
        for bad_name in bad_names(corosync)
        if bad_name.fault.rejects_file and is_valid_without_look_alikes(bad_name.text)
    }
    refused = rejected_values(corosync) if isinstance(corosync, Corosync) else {}
    problems = {problem.at.start: problem for problem in corosync.document.problems}
    rejected_head_lines = {
        problem.at.line
        for problem in problems.values()
        if problem.kind is SyntaxProblemKind.TEXT_AFTER_OPEN and problem.rejects_file
    }

    def make_part(at: Span, where: str) -> OddText:
        is_comment = replace_look_alikes(at.source.text[at.start : at.end]).strip().startswith("#")
        refused = (at.start, at.end) in rejected_names or (
            is_comment and at.line in rejected_head_lines
        )
        return OddText(at, where, Blocks.LOAD if refused else None)

    for place in outline(corosync.document):
        item = place.node
        if isinstance(item, Section) and has_unusual_characters(
            item.source.text[item.name_start : item.name_end]
        ):
            yield make_part(item.name_span, f"section name '{replace_look_alikes(item.name)}'")
        elif isinstance(item, Pair):
            if has_unusual_characters(item.key):
                yield make_part(item.key_span, f"key '{replace_look_alikes(item.key)}'")
            if has_unusual_characters(item.value):
                where = f"the value of {item.key_span.text}"
                value = make_part(item.value_span, where)._replace(is_value=True)
                yield value._replace(blocks=value.blocks or refused.get(item.start))
        elif isinstance(item, Junk) and not is_junk(item.text):
            yield from _odd_line(item, problems.get(item.span.start))
    for problem in corosync.document.problems:
        yield from _odd_text_beside_brace(problem)


def _odd_line(line: Junk, problem: Problem | None) -> Iterator[OddText]:
    if problem and problem.kind is SyntaxProblemKind.NOT_A_DIRECTIVE:
        yield OddText(_line_span(line.span), "this line", _blocked_stage(problem))


def _odd_text_beside_brace(problem: Problem) -> Iterator[OddText]:
    """Yields the text beside a brace if it only looks like blanks."""
    if problem.kind is SyntaxProblemKind.TEXT_AFTER_OPEN:
        at = problem.at
    elif problem.kind is SyntaxProblemKind.TEXT_AROUND_CLOSE:
        at = _line_span(problem.at)
    else:
        return
    text = problem.at.source.text[problem.at.start : problem.at.end]
    if replace_look_alikes(text).strip() in ("", "}"):
        yield OddText(at, "the line of this brace", _blocked_stage(problem))


def _blocked_stage(problem: Problem) -> Blocks | None:
    return Blocks.LOAD if problem.rejects_file else None


def _line_span(at: Span) -> Span:
    """Returns the span of the whole line without its line end (`\\n` or `\\r\\n`)."""
    start = at.source.line_starts[at.line - 1]
    end = at.source.text.find("\n", start)
    end = len(at.source.data) if end < 0 else end
    return at.source.span(start, end - at.source.text[start:end].endswith("\r"))
