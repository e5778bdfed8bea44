"""# COR038 illegal-key-name

Corosync cannot store a key or section with this name.

## Why

Names can contain letters, digits, `.`, `_`, `-` and `/`. Corosync rejects the file for any other character,
including spaces, and for an empty name. Its message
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
from hadoctor.model.invalid_names import BadName, bad_names
from hadoctor.model.line_faults import LineFault, merge_faults
from hadoctor.model.outline import broken_head_lines, pairs
from hadoctor.model.stray_characters import (
    illegal_characters,
    is_valid_without_look_alikes,
    replace_look_alikes,
)
from hadoctor.phrase import REJECTED
from hadoctor.rule import Findings, Trait, rule
from hadoctor.source import decode_for_display
from hadoctor.syntax.corosync_tree import Pair, SyntaxProblemKind

_KEY_EQUALS_VALUE = r"([\w.-]+)([ \t]*=[ \t]*)[^=]*"
_PROMPT = r"\[?[\w.-]+@[\w.-]+|[$%>] "
"""Matches the start of a pasted shell prompt, such as `root@n1` or `$ `."""
_CONFLICT_MARKERS = ("<<<<<<<", "|||||||", ">>>>>>>")


@rule(
    "COR038",
    severity=Severity.ERROR,
    depends_only_on=Reach.WORD,
    traits=Trait.ALSO_IN_PROSE | Trait.BREAKS_PARSING,
)
def illegal_key_name(corosync: CorosyncFile) -> Findings:
    yield from merge_faults(_find_faults(corosync))


def _find_faults(corosync: CorosyncFile) -> Iterator[LineFault]:
    reported: set[int] = set()
    broken = broken_head_lines(corosync.document)
    for bad_name in bad_names(corosync):
        pair = bad_name.fault.pair
        assert pair is not None
        reported.add(pair.start)
        if bad_name.invalid_part == "short" or is_valid_without_look_alikes(bad_name.text):
            continue  # COR017 and COR019 report these.
        if bad_name.invalid_part == "section" and bad_name.at.line in broken:
            continue  # COR002 reports a broken section header.
        if fault := _classify_name(corosync, bad_name, pair):
            yield _with_effect(corosync, fault, refused=bad_name.fault.rejects_file)
    yield from _missing_keys(corosync, reported)


def _with_effect(corosync: CorosyncFile, fault: LineFault, *, refused: bool) -> LineFault:
    """Returns the fault with what corosync does about it."""
    if refused:
        return fault._replace(blocks=Blocks.LOAD, why=REJECTED)
    why = f"corosync {corosync.target.name} silently ignores it"
    return fault._replace(blocks=None, applicability=Applicability.UNSAFE, why=why)


def _missing_keys(corosync: CorosyncFile, reported: set[int]) -> Iterator[LineFault]:
    """Yields the values without a key. `reported` has the offsets of the pairs with a bad name."""
    empty_keys = {
        problem.at.start
        for problem in corosync.document.problems
        if problem.kind is SyntaxProblemKind.EMPTY_KEY
    }
    for _, pair in pairs(corosync.document):
        if pair.key.strip(":"):
            continue
        fault = LineFault("empty", "missing key before ':'", pair.span)
        if pair.span.start in empty_keys:
            yield fault._replace(blocks=Blocks.LOAD, why=REJECTED)
        elif pair.start not in reported:
            yield fault._replace(
                severity=Severity.WARNING, why="corosync accepts the value but ignores it"
            )


def _classify_name(corosync: CorosyncFile, bad_name: BadName, pair: Pair) -> LineFault | None:
    """Returns the fault that best explains the line."""
    edit: Edit | None
    text, at, source = bad_name.text, bad_name.at, bad_name.at.source
    chars = " and ".join(
        f"'{char}'" for char in illegal_characters(decode_for_display(text.encode("latin-1")))[:3]
    )
    chars = chars.replace("' '", "a space")
    invalid = f"invalid character{'s' if ' and ' in chars else ''} {chars}"
    if bad_name.invalid_part == "section":
        return LineFault(f"section{at.start}", f"{invalid} in section name '{at.text}'", at)
    if bad_name.invalid_part == "value":
        key = source.text[: at.start].rpartition("\n")[2].partition(":")[0].strip()
        return LineFault(f"value{at.start}", f"{invalid} in {key} '{at.text}'", at)
    if not text.strip(":"):
        return LineFault("empty", "missing key before ':'", at)
    if text.startswith(_CONFLICT_MARKERS):
        return None  # COR003 reports a merge conflict.
    if sign := next((prefix for prefix in (";", "//", "--") if text.startswith(prefix)), ""):
        edit = Edit(source.span(at.start, at.start + len(sign)), "#")
        return LineFault("comment", f"comments start with #, not {sign}", at, edit, "change to #")
    if re.match(r"\+|-[ \t]", text):
        return LineFault("diff", f"leftover line from a diff: it starts with '{text[0]}'", at)
    match = re.fullmatch(_KEY_EQUALS_VALUE, source.text[at.start : pair.value_start].rstrip(" \t:"))
    if match and corosync.schema.option(bad_name.path, match[1]):
        gap = source.span(at.start + match.end(1), at.start + match.end(2))
        message = f"'=' instead of ':' after {match[1]}"
        return LineFault("equals", message, at, Edit(gap, ": "), "change to ':'")
    if re.match(_PROMPT, text):
        return LineFault("prompt", "shell command or prompt in the file", at)
    meant = "".join(char for char in replace_look_alikes(text) if not illegal_characters(char))
    edit = rename(pair, meant) if corosync.schema.option(bad_name.path, meant) else None
    # Other languages start a comment with such a character, so the line may be meant to have no effect.
    applicability = Applicability.UNSAFE if text[0] in "!%*/<>" else Applicability.SAFE
    message = f"{invalid} in key '{at.text}'"
    return LineFault(
        kind=f"key{chars}",
        message=message,
        at=at,
        edit=edit,
        title=f"change to {meant}",
        applicability=applicability,
    )
