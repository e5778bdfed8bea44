"""Recognises that a template uses one variable for two values that must differ. That is a mistake, whatever
the variable holds."""

from __future__ import annotations

import re

from hadoctor.facts.templates import Reading
from hadoctor.finding import Finding, guided
from hadoctor.syntax.derived import original_span

_OPTION_WITH_VARIABLE = re.compile(
    r"""(?: \w+ \s* : \s* )?
    (?P<placeholder>
        \{\{ \s* (?P<jinja>[\w.]+) \s* \}\}
      | <%= \s* @(?P<erb>\w+) \s* %>
      | \$ \{? (?!S?RANDOM\b) (?P<shell>\w+) \}?
    )""",
    re.VERBOSE,
)
"""Matches only plain variables, as a call or a filter may give another value each time."""
_LOGIC = re.compile(r"\{%|<%(?!=)|\{\{-?\s*(?:else|end|if|range|with)\b|\{\{[#/^]|\$\(\(|<<|>>")
"""A statement, or the start of another piece of output. After it, a variable may have another value."""


def about_repeated_variable(finding: Finding, reading: Reading) -> Finding | None:
    """Returns the finding with a message that names the variable, if it and its first note point at
    the same variable. Returns None otherwise."""
    if not finding.notes:
        return None
    note = finding.notes[0]
    earlier, later = reading.place(note.at), reading.place(finding.at)
    if earlier is None or later is None or earlier.end > later.start:
        return None
    first = _OPTION_WITH_VARIABLE.fullmatch(earlier.text.strip())
    second = _OPTION_WITH_VARIABLE.fullmatch(later.text.strip())
    if not first or not second or _variable(first) != _variable(second):
        return None
    # A script may write the file in several pieces, with commands between them.
    earlier, later = original_span(earlier), original_span(later)
    between = earlier._replace(start=earlier.end, end=later.start)
    if _LOGIC.search(between.text):
        return None
    message = f"two nodes get this value from the same variable: {second['placeholder']}"
    return finding._replace(
        message=message, notes=(note,), fix=guided("use another variable for one of them")
    )


def about_repeated_line(finding: Finding) -> Finding:
    """Returns the finding for a line that has the same value in each round of a loop."""
    at = original_span(finding.at)
    is_jinja_nodeid = b"nodeid" in at.source.line_bytes(at.line) and b"{%" in at.source.data
    variable = "loop.index" if is_jinja_nodeid else "the loop's variable"
    return finding._replace(
        message="the loop gives every node this same value",
        notes=(finding.notes[0]._replace(text="in each round"),),
        fix=guided(f"use {variable} in the value"),
    )


def _variable(option: re.Match[str]) -> str:
    return option["jinja"] or option["erb"] or option["shell"]
