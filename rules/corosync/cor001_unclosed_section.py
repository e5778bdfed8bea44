"""# COR001 unclosed-section

A section is opened but never closed.

## Why

Corosync counts braces. A section without its `}` swallows everything that follows. Corosync notices the
mistake only at the end of the file: it rejects the file with `Missing closing brace` and reports the last line,
however far away the cause is. hadoctor finds the cause by the indentation. Often the brace exists, but on the
line of a value (`mode: disabled }`), where it is part of the value.

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload.

## Bad

```corosync
totem {
    version: 2

nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync
totem {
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

## Sources

* corosync.conf(5)
* the daemon, `corosync -t`
"""

from hadoctor.finding import (
    Applicability,
    Blocks,
    Edit,
    Finding,
    Fix,
    Note,
    Occurrence,
    Severity,
    proposed,
)
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.invalid_values import is_secret_key
from hadoctor.model.outline import outline
from hadoctor.model.stray_characters import find_template_tag
from hadoctor.phrase import REJECTED
from hadoctor.rule import Findings, Trait, rule
from hadoctor.source import Span
from hadoctor.syntax.corosync_tree import Pair, Problem, Section, SyntaxProblemKind


@rule("COR001", severity=Severity.ERROR, traits=Trait.BREAKS_PARSING)
def unclosed_section(corosync: CorosyncFile) -> Findings:
    problems = [
        problem
        for problem in corosync.document.problems
        if problem.kind is SyntaxProblemKind.UNCLOSED
    ]
    if not problems:
        return
    sections = {
        place.node.name_start: place.node
        for place in outline(corosync.document)
        if isinstance(place.node, Section)
    }
    # The lines of the sections without a name. `head` below is also empty for a name of invisible
    # characters, which corosync accepts, so only the parser's problems tell the two apart.
    kind = SyntaxProblemKind.NO_SECTION_NAME
    nameless_lines = {
        problem.at.line for problem in corosync.document.problems if problem.kind is kind
    }
    if find_template_tag(corosync.source.text):
        del problems[1:]  # One finding is enough; COR002 reports the tags of the template.
    last_start = max(sections, default=0)
    for problem in problems:
        swallowed = _braces_in_values(sections.get(problem.at.start))
        head = problem.at.text.partition("{")[0].strip()
        name, colon, _ = head.partition(":")
        if not head:
            if problem.at.line in nameless_lines and corosync.target.since("3.0"):
                continue  # COR036 reports the missing name, which has to be fixed first.
            message = "a section without a name is not closed"
        # A `key: value` line with a brace in its value, which corosync reads as the start of a section.
        elif colon and name != head.rstrip(":"):
            shown = name if is_secret_key(name) else problem.at.text
            message = f"the '{{' in '{shown}' opens a section that is not closed"
        else:
            message = f"section '{name}' is not closed"
        notes: list[Note] = [
            Occurrence(brace, "corosync reads this '}' as part of the value") for brace in swallowed
        ]
        if problem.cause_at:
            notes.append(_indentation_note(problem.cause_at))
        yield Finding(
            message,
            at=problem.at,
            notes=tuple(notes),
            why=REJECTED,
            blocks=Blocks.LOAD,
            fix=None
            if swallowed
            else _closing_fix(problem, is_last=problem.at.start == last_start),
        )


def _indentation_note(line: Span) -> Note:
    """Returns a note for the line whose indentation shows that a brace is missing."""
    text = line.source.text[line.start : line.end]
    at = line._replace(start=line.end - len(text.lstrip()))
    is_brace = at.text.startswith("}")
    return Note(
        at,
        "this '}' closes the outer section"
        if is_brace
        else "the missing '}' belongs above this line",
    )


def _braces_in_values(section: Section | None) -> list[Span]:
    """Returns the closing braces at the end of values in this section."""
    pairs = [child for child in section.children if isinstance(child, Pair)] if section else []
    return [
        Span(pair.source, pair.value_end - 1, pair.value_end)
        for pair in pairs
        if pair.value.endswith("}") and "{" not in pair.value
    ]


def _closing_fix(problem: Problem, *, is_last: bool) -> Fix:
    """Returns a fix that adds the brace before the line that shows it is missing, or at the end of the
    file."""
    source = problem.at.source
    line_start = source.line_starts[problem.at.line - 1]
    # The new brace gets the indentation of the section's first line, up to 80 characters.
    indent = source.text[line_start : min(problem.at.start, line_start + 80)]
    if indent.strip(" \t"):
        indent = ""
    end = len(source.data)
    at = source.line_starts[problem.cause_at.line - 1] if problem.cause_at else end
    line_break = "" if at < end or source.data.endswith(b"\n") else "\n"
    edit = Edit(source.span(at, at), f"{line_break}{indent}}}\n")
    where = f"before line {problem.cause_at.line}" if problem.cause_at else "at the end of the file"
    title = f"add '}}' {where}"
    if problem.cause_at:
        return proposed(title, (edit,), "the indentation shows where the section ends")
    if is_last:
        return proposed(title, (edit,), "no other section follows")
    return Fix(title, (edit,), Applicability.GUIDED)
