"""# COR003 not-a-directive

A line is not the head of a section, a key with its value, a `}` or a comment.

## Why

Corosync only accepts these kinds of lines. It rejects a file with any other line
(`Line is not opening or closing section or key value`). Typical causes: a `=` or nothing instead of the
colon, a section name with its `{` on the next line, a comment that begins with `;` or `//`, or pasted text.
Corosync 2 silently drops such a line: the setting has no effect.

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload.

## Bad

```corosync one-node
totem {
    version: 2
    token = 5000
}
```

## Good

```corosync
totem {
    version: 2
    token: 5000
}
nodelist {
    node {
        # the first node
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

import re
from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import AlteredConf
from hadoctor.finding import Applicability, Blocks, Edit, Reach, Severity
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.invalid_values import accepts_value, is_secret_key
from hadoctor.model.line_faults import LineFault, merge_faults
from hadoctor.model.outline import TreePosition, junk_lines
from hadoctor.model.stray_characters import find_template_tag, is_junk
from hadoctor.phrase import REJECTED
from hadoctor.rule import Findings, Trait, rule
from hadoctor.syntax.corosync_tree import Junk, Section, SyntaxProblemKind

_KEY_EQUALS_VALUE = r"([\w.-]+)([ \t]*=>?[ \t]*)(.*)"
_KEY_SPACE_VALUE = r"([\w.-]+)([ \t]+)(.+)"
_PROMPT = r"\[?[\w.-]+@[\w.-]+[^$#%]*[$#%]|[$%>] |(sudo|cat|vim?|nano|systemctl|corosync\S*|EOF)\b"
"""Matches the start of a pasted shell line: a prompt such as `[root@n1 ~]#` or `$ `, or a common
command."""
_CONFLICT_MARKERS = ("<<<<<<<", "|||||||", "=======", ">>>>>>>")


@rule(
    "COR003",
    severity=Severity.ERROR,
    depends_only_on=Reach.STATEMENT,
    traits=Trait.ALSO_IN_PROSE | Trait.BREAKS_PARSING,
)
def not_a_directive(corosync: CorosyncFile, altered: AlteredConf | Unknown) -> Findings:
    # The other rules check the text that hadoctor has restored, without the lines around the configuration.
    if isinstance(altered, AlteredConf) and altered.cause == "lines":
        yield altered.finding
    yield from merge_faults(_find_faults(corosync))


def _find_faults(corosync: CorosyncFile) -> Iterator[LineFault]:
    starts = {
        problem.at.start
        for problem in corosync.document.problems
        if problem.kind is SyntaxProblemKind.NOT_A_DIRECTIVE
    }
    if not starts:
        return
    strict = corosync.target.since("3.0")
    for place, line in junk_lines(corosync.document):
        if line.span.start in starts and _is_reported_here(line):
            fault = _classify_line(corosync, place, line)
            # corosync 2 ignores the line, so turning it into a comment changes nothing there.
            safe = strict or fault.kind == "comment"
            yield fault._replace(
                blocks=Blocks.LOAD if strict else None,
                applicability=Applicability.SAFE if safe else Applicability.UNSAFE,
                why=REJECTED
                if strict
                else f"corosync {corosync.target.name} silently ignores the line",
            )


def _is_reported_here(line: Junk) -> bool:
    """Returns whether this rule reports the line. COR019 reports the tail of a line that was too long, and
    a line that is invalid only because of unusual characters."""
    at_line_start = line.start == 0 or line.source.data[line.start - 1 : line.start] == b"\n"
    return at_line_start and is_junk(line.text)


def _classify_line(corosync: CorosyncFile, place: TreePosition, line: Junk) -> LineFault:
    """Returns the fault that best explains the line."""
    text, at, source = line.text, line.span, line.source
    below = place.next_sibling
    edit: Edit | None
    if text.startswith(_CONFLICT_MARKERS):
        return LineFault("merge", "unresolved merge conflict", at)
    if tag := find_template_tag(text):
        return LineFault("template", f"template placeholder left in the file: '{tag}'", at)
    if sign := next(
        (prefix for prefix in (";", "//", "-- ") if text.startswith(prefix)), ""
    ).strip():
        edit = Edit(source.span(at.start, at.start + len(sign)), "#")
        return LineFault("comment", f"comments start with #, not {sign}", at, edit, "change to #")
    # The next line is a `{` without a name, so this line is the name of that section.
    if isinstance(below, Section) and below.name_start == below.name_end:
        brace = below.start + source.text[below.start : below.end].index("{")
        edit = Edit(source.span(at.end, brace), " ")
        message = f"the '{{' of section '{at.text}' must be on the same line"
        return LineFault("brace", message, at, edit, "move the '{' up")
    if match := re.fullmatch(_KEY_EQUALS_VALUE, text):
        key, sign, value = match.groups()
        option = corosync.schema.option(place.path, key)
        gap = source.span(at.start + len(key), at.start + len(key) + len(sign))
        edit = Edit(gap, ": ") if option and accepts_value(option, value) else None
        return LineFault("equals", f"'=' instead of ':' after {key}", at, edit, "change to ':'")
    match = re.fullmatch(_KEY_SPACE_VALUE, text)
    if match and (option := corosync.schema.option(place.path, match[1])):
        gap = source.span(at.start + len(match[1]), at.start + len(match[1]) + len(match[2]))
        edit = Edit(gap, ": ") if accepts_value(option, match[3]) else None
        return LineFault("colon", f"missing ':' after {match[1]}", at, edit, "add ':'")
    if re.match(_PROMPT, text):
        return LineFault("prompt", "shell command or prompt in the file", at)
    if text in ("]", ")", ">"):
        return LineFault("bracket", f"'{text}' does not close a section; use '}}'", at)
    # A long text without spaces may be part of the secret key.
    hidden = is_secret_key(re.split(r"[^\w.-]", text)[0]) or (len(text) > 24 and " " not in text)
    shown = "" if hidden else f": '{_shorten(at.text)}'"
    return LineFault("other", f"neither a section nor a 'key: value' line{shown}", at)


def _shorten(text: str) -> str:
    return text if len(text) <= 40 else f"{text[:40]}…"
