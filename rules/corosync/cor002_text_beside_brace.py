"""# COR002 text-beside-brace

There is text after a `{`, or before or after a `}`.

## Why

Each line of the file is one thing: the head of a section, a key with its value, or a single `}`. Corosync
rejects a section on one line, and a comment or comma next to a brace (`Extra characters after opening
bracket`). On the line of a value there is no error: the brace becomes part of the value, and the section stays
open. Corosync 2 accepts such lines, but usually reads them differently than intended.

A `{` counts anywhere on a line. So this rule also reports the variables and tags of a template that was not
filled in (`{{ address }}`, `${ADDRESS}`).

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload. Fill in a template before you check
it.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: {{ address }}
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync one-node
totem {
    # the main cluster
    version: 2
}
```

## Sources

* corosync.conf(5)
* the daemon, `corosync -t`
"""

import re
from collections.abc import Iterator

from hadoctor.edit import newline
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import AlteredConf
from hadoctor.finding import Applicability, Blocks, Edit, Finding, Fix, Reach, Severity
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.invalid_values import is_secret_key
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.outline import pairs
from hadoctor.model.stray_characters import ends_with_brace, find_template_tag, replace_look_alikes
from hadoctor.phrase import REJECTED
from hadoctor.rule import Findings, Trait, rule
from hadoctor.source import Span
from hadoctor.syntax.corosync_tree import Pair, Problem, SyntaxProblemKind

_KEY = re.compile(r"[\w.-]+[ \t]*:")
"""Matches a key with its colon."""


@rule(
    "COR002",
    severity=Severity.ERROR,
    depends_only_on=Reach.STATEMENT,
    traits=Trait.ALSO_IN_PROSE | Trait.BREAKS_PARSING,
)
def text_beside_brace(corosync: CorosyncFile | Unknown, altered: AlteredConf | Unknown) -> Findings:
    # The other rules check the text that hadoctor has restored from the template.
    if isinstance(altered, AlteredConf) and altered.cause == "template":
        yield altered.finding
    if isinstance(corosync, Unknown):
        return
    kinds = (SyntaxProblemKind.TEXT_AFTER_OPEN, SyntaxProblemKind.TEXT_AROUND_CLOSE)
    problems = [problem for problem in corosync.document.problems if problem.kind in kinds]
    tagged: list[Problem] = []
    others: list[Problem] = []
    for problem in problems:
        (tagged if find_template_tag(_line_text(problem.at)) else others).append(problem)
    if tagged:
        tags = [_template_tag(problem.at) for problem in tagged]
        first_tag = "" if _has_secret(tagged[0].at) else f": '{tags[0].text}'"
        yield Finding(
            f"template placeholder left in the file{first_tag}",
            at=tags[0],
            notes=repetition_notes(tags, "another one"),
            why="corosync reads the '{' as the start of a section",
            blocks=Blocks.LOAD if any(problem.rejects_file for problem in tagged) else None,
        )
    for problem in others:
        yield from _check_text_beside_brace(problem)
    braces_balanced = corosync.document.has_balanced_braces
    for _, pair in pairs(corosync.document):
        # Without a space before it, the brace may belong to the value, unless a brace is missing.
        if ends_with_brace(pair.value) or (not braces_balanced and pair.value.endswith("}")):
            yield _brace_in_value_finding(pair, braces_balanced)


def _template_tag(at: Span) -> Span:
    start = at.source.line_starts[at.line - 1]
    line = _line_text(at)
    tag = find_template_tag(line) or ""
    return at.source.span(start + line.index(tag), start + line.index(tag) + len(tag))


def _check_text_beside_brace(problem: Problem) -> Iterator[Finding]:
    opens = problem.kind is SyntaxProblemKind.TEXT_AFTER_OPEN
    text = problem.at.source.text[problem.at.start : problem.at.end]
    if replace_look_alikes(text).strip() in ("", "}") or replace_look_alikes(
        _line_text(problem.at)
    ).lstrip().startswith("#"):
        return  # COR019 reports unusual spaces, and comments after unusual characters.
    if not problem.rejects_file and not text.strip("{ \t"):
        return  # corosync 2 accepts `totem {{`.
    shown = "'key: …'" if _has_secret(problem.at) else f"'{problem.at.text}'"
    message = "unexpected text after '{'" if opens else "'}' must be on a line of its own"
    effect = (
        "reads a wrong section name, so the section is lost" if opens else "closes only one section"
    )
    edits = _split_after_opening(problem) if opens else _split_around_closing(problem)
    applicability = Applicability.SAFE if problem.rejects_file else Applicability.UNSAFE
    yield Finding(
        f"{message}: {shown}",
        at=problem.at,
        why=REJECTED if problem.rejects_file else f"corosync 2 {effect}",
        blocks=Blocks.LOAD if problem.rejects_file else None,
        severity=None if problem.rejects_file or opens else Severity.WARNING,
        fix=Fix("use separate lines", edits, applicability) if edits else None,
    )


def _has_secret(at: Span) -> bool:
    """Returns whether the line sets a secret, such as `totem.key`."""
    return is_secret_key(_line_text(at).partition(":")[0].rpartition("{")[2].strip())


def _brace_in_value_finding(pair: Pair, braces_balanced: bool) -> Finding:
    source, end = pair.source, pair.value_end
    brace = source.span(end - 1, end)
    value = pair.value[:-1].rstrip(" \t")
    cut = source.span(pair.value_start + len(value), end)
    edit = Edit(cut, f"{newline(source)}{_outer_indent(pair)}}}")
    # If no brace is missing, moving this one out of the value leaves one too many.
    applicability = Applicability.UNSAFE if braces_balanced else Applicability.SAFE
    return Finding(
        f"this '}}' does not close the section: it is part of the value of {pair.key_span.text}",
        at=brace,
        why="corosync reads everything after ':' as the value",
        fix=Fix("move it to its own line", (edit,), applicability),
    )


def _outer_indent(pair: Pair) -> str:
    """Returns the indentation of the pair less one level: a tab or four spaces."""
    indent = pair.source.text[pair.start : pair.key_start]
    return indent[:-1] if indent.endswith("\t") else indent[:-4]


def _split_after_opening(problem: Problem) -> tuple[Edit, ...]:
    """Returns edits that move the comment, or the only key and the closing brace, to lines of their own.
    The edits do not contain the text itself, which may be a secret."""
    source, end = problem.at.source, problem.at.end
    text = source.text[problem.at.start : end]
    outer, name = _indent_of(problem.at), _line_text(problem.at).partition("{")[0]
    body = text.strip("{ \t") if text.startswith("{") else text.rstrip(" \t")
    is_comment = body.startswith("#")
    closes = not is_comment and body.endswith("}")
    body = body[:-1].rstrip(" \t") if closes else body
    is_single = is_comment or not body or (len(_KEY.findall(body)) == 1 and bool(_KEY.match(body)))
    # There is no edit if the section has no name, or the text has several keys or further braces.
    if not name.strip() or not is_single or (not is_comment and ("{" in body or "}" in body)):
        return ()
    brace = source.text.rindex("{", 0, problem.at.start) + 1
    start = problem.at.start + text.index(body) if body else end
    inner = outer + ("\t" if "\t" in outer else "    ")
    before = newline(source) + inner if body else ""
    after = f"{newline(source)}{outer}}}" if closes else ""
    if not body:
        return (Edit(source.span(brace, end), after),)
    first = Edit(source.span(brace, start), before)
    last = Edit(source.span(start + len(body), end), after)
    return (first, last) if after or last.span.text else (first,)


def _split_around_closing(problem: Problem) -> tuple[Edit, ...]:
    """Returns edits that put each closing brace, and a comment after them, on a line of its own."""
    source = problem.at.source
    text = source.text[problem.at.start : problem.at.end]
    trailing = text.lstrip("} \t")
    braces = text[: len(text) - len(trailing)].count("}")
    if trailing.strip(",; \t") == "":
        trailing = ""
    if not braces or (trailing and not trailing.startswith("#")):
        return ()
    lines = ["}"] * braces + ([trailing] if trailing else [])
    return (Edit(problem.at, (newline(source) + _indent_of(problem.at)).join(lines)),)


def _indent_of(at: Span) -> str:
    line = _line_text(at)
    return line[: len(line) - len(line.lstrip(" \t"))]


def _line_text(at: Span) -> str:
    """Returns as much of the line as corosync could read. A line of a hostile file can be a megabyte
    long."""
    start = at.source.line_starts[at.line - 1]
    return at.source.text[start : start + 1024].partition("\n")[0]
