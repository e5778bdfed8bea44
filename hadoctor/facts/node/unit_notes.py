"""Turns the last log lines of a unit into notes for a finding."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.facts.node.services import Service
from hadoctor.facts.node.wording import ago, evidence
from hadoctor.finding import Finding, Note


def log_note(origin: str, line: str, otherwise: str = "before it exited") -> Note:
    """Returns a note with a log line of a daemon. The note's text is the meaning of the line if that is
    known, and else `otherwise`. `origin` is the command that shows the line."""
    from hadoctor.facts.logs.explanations import explain_message
    from hadoctor.facts.logs.quoting import strip_log_prefix

    meaning = explain_message(line)
    return Note(
        evidence(origin, strip_log_prefix(line)),
        f"{meaning.sentence}; {meaning.next_step}" if meaning else otherwise,
    )


def log_notes(unit: Service) -> Iterator[Note]:
    """Yields what the kernel, the unit that holds this one up, and its own daemon logged last."""
    if unit.kernel_line:
        yield Note(evidence("journalctl -k", unit.kernel_line), "from the kernel")
    for blocker in unit.blockers[-1:]:
        for line in blocker.last_lines:
            yield log_note(sh("journalctl -u {}", blocker.unit), line, f"from {blocker.unit}")
    age = "" if unit.log_age is None else f", {ago(unit.log_age)}"
    for line in dict.fromkeys(unit.last_lines):
        when = "before it exited" if unit.is_down else f"among its last lines{age}"
        yield log_note(sh("journalctl -u {}", unit.name), line, when)


def with_last_lines(finding: Finding, unit: Service | None) -> Finding:
    """Returns a finding about a daemon that runs but does not work, with its last log lines."""
    return finding._replace(notes=(*log_notes(unit), *finding.notes)) if unit else finding
