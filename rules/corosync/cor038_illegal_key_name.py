"""# COR038 illegal-key-name

Corosync cannot store a key or section with this name.

## Why

Names can contain letters, digits, `.`, `_`, `-` and `/`. Corosync rejects the file for any other character,
including blanks, and for an empty name. Its message
(`Can't store key ..., returned error is CS_ERR_NAME_TOO_LONG`) does not explain that. Corosync reads any line
with a colon as a key: a remark that begins with `//`, a shell prompt, a line of a diff. Corosync 2 silently
drops such a key.

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload.

## Bad

```corosync one-node
totem {
    version: 2
    // milliseconds: 3000
}
```

## Good

```corosync one-node
totem {
    version: 2
    # milliseconds: 3000
    cluster_name: web
}
```

## Sources

* the daemon, `corosync -t`
"""

import re
from collections.abc import Iterator

from hadoctor.edit import rename
from hadoctor.finding import Applicability, Blocks, Edit, Reach, Severity
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.invalid_text import BadName, bad_names, illegal, only_odd, plain
from hadoctor.model.outline import LineFault, broken_heads, findings, pairs
from hadoctor.phrase import REJECTED
from hadoctor.rule import Findings, rule
from hadoctor.source import shown
from hadoctor.syntax.tree import Kind, Pair

_EQUALS = r"([\w.-]+)([ \t]*=[ \t]*)[^=]*"
_PROMPT = r"\[?[\w.-]+@[\w.-]+|[$%>] "
_MARKERS = ("<<<<<<<", "|||||||", ">>>>>>>")


@rule("COR038", severity=Severity.ERROR, reach=Reach.WORD)
def illegal_key_name(corosync: CorosyncFile) -> Findings:
    yield from findings(_faults(corosync))


def _faults(corosync: CorosyncFile) -> Iterator[LineFault]:
    version = corosync.target.name
    reported: set[int] = set()
    broken = broken_heads(corosync.document)
    for bad in bad_names(corosync):
        pair, refused = bad.fault.pair, bad.fault.refused
        assert pair is not None
        reported.add(pair.start)
        if bad.part == "short" or only_odd(bad.text):
            continue  # COR017, COR019
        if bad.part != "section" or bad.at.line not in broken:  # COR002
            cause = _cause(corosync, bad, pair)
            if cause:
                yield cause._replace(
                    blocks=Blocks.LOAD if refused else None,
                    applicability=cause.applicability if refused else Applicability.UNSAFE,
                    why=REJECTED if refused else f"corosync {version} silently ignores it",
                )
    empty = {
        problem.at.start for problem in corosync.document.problems if problem.kind is Kind.EMPTY_KEY
    }
    for _, pair in pairs(corosync.document):
        if not pair.key.strip(":") and (pair.start not in reported or pair.span.start in empty):
            refused = pair.span.start in empty
            yield LineFault(
                "empty",
                "missing key before ':'",
                pair.span,
                blocks=Blocks.LOAD if refused else None,
                severity=None if refused else Severity.WARNING,
                why=REJECTED if refused else "corosync accepts the value but ignores it",
            )


def _cause(corosync: CorosyncFile, bad: BadName, pair: Pair) -> LineFault | None:
    edit: Edit | None
    text, at, source = bad.text, bad.at, bad.at.source
    signs = " and ".join(f"'{c}'" for c in illegal(shown(text.encode("latin-1")))[:3])
    signs = signs.replace("' '", "a space")
    invalid = f"invalid character{'s' if ' and ' in signs else ''} {signs}"
    if bad.part == "section":
        return LineFault(f"section{at.start}", f"{invalid} in section name '{at.text}'", at)
    if bad.part == "value":
        key = source.text[: at.start].rpartition("\n")[2].partition(":")[0].strip()
        return LineFault(f"value{at.start}", f"{invalid} in {key} '{at.text}'", at)
    if not text.strip(":"):
        return LineFault("empty", "missing key before ':'", at)
    if text.startswith(_MARKERS):
        return None  # a merge conflict: COR003
    if sign := next((s for s in (";", "//", "--") if text.startswith(s)), ""):
        edit = Edit(source.span(at.start, at.start + len(sign)), "#")
        return LineFault("comment", f"comments start with #, not {sign}", at, edit, "change to #")
    if re.match(r"\+|-[ \t]", text):
        return LineFault("diff", f"leftover line of a diff: it starts with '{text[0]}'", at)
    found = re.fullmatch(_EQUALS, source.text[at.start : pair.value_start].rstrip(" \t:"))
    if found and corosync.schema.option(bad.path, found[1]):
        gap = source.span(at.start + found.end(1), at.start + found.end(2))
        message = f"'=' instead of ':' after {found[1]}"
        return LineFault("equals", message, at, Edit(gap, ": "), "change to ':'")
    if re.match(_PROMPT, text):
        return LineFault("prompt", "shell command or prompt in the file", at)
    meant = "".join(c for c in plain(text) if not illegal(c))
    edit = rename(pair, meant) if corosync.schema.option(bad.path, meant) else None
    # Other languages begin a comment with such a sign: the line may be meant to have no effect.
    safe = Applicability.UNSAFE if text[0] in "!%*/<>" else Applicability.SAFE
    message = f"{invalid} in key '{at.text}'"
    return LineFault(f"key{signs}", message, at, edit, f"change to {meant}", safe)
