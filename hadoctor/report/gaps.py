"""Describes what a run did not check or count. Every format shows this, so that a gap never looks like a
pass."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.command import sh
from hadoctor.engine import Baselined
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.gaps import Part
from hadoctor.facts.node.services import CONF
from hadoctor.finding import Severity
from hadoctor.report.text import plural, printable

if TYPE_CHECKING:
    from hadoctor.collect.inputs.folders import Unread
    from hadoctor.engine import Report
    from hadoctor.facts.node.gaps import Unseen
    from hadoctor.finding import Reported

# Inputs and rules that could not be checked.

NOT_CHECKED = "not-checked"


class Gap(NamedTuple):
    """An input or a rule that could not be checked."""

    path: str
    check: str
    """The code of the rule, or NOT_CHECKED for a whole input."""
    text: str


def gaps(report: Report) -> Iterator[Gap]:
    for item in report.unreadable:
        yield Gap(item.path, NOT_CHECKED, f"not checked: {item.error}")
    for broken in report.broken:
        yield Gap(broken.input, broken.code, f"{broken.code} failed: {broken.error}")
    yield from cut_off(report)


def cut_off(report: Report) -> Iterator[Gap]:
    for skip in report.cut_off:
        yield Gap(skip.input, skip.code, f"{skip.code} was {skip.why}")


# Messages about unknown parts of a node's state. As long as there are any, it is not called healthy.


def sentences(unseen: Iterable[Unseen]) -> Iterator[str]:
    """Yields sentences with the parts grouped by reason: `not checked: quorum, fencing (permission denied;
    run as root)`."""
    parts: dict[str, list[str]] = {}
    for entry in unseen:
        if entry.part is Part.CONFIGURATION and entry.why.kind is Missing.NO_FILE:
            yield f"not a cluster node: no {CONF}"
        else:
            parts.setdefault(reason(entry.why), []).append(entry.part.value)
    if parts:
        yield "not checked: " + "; ".join(
            f"{', '.join(names)} ({why})" for why, names in parts.items()
        )


def by_node(unseen: Iterable[Unseen]) -> Iterator[str]:
    """Yields the sentences about unchecked parts, each prefixed with the name of its node."""
    nodes: dict[str, list[Unseen]] = {}
    for entry in unseen:
        # Over ssh and in bundles, the origin of the facts is the node itself.
        origin, _, name = entry.node.rpartition(":")
        nodes.setdefault(name if origin == name else entry.node, []).append(entry)
    for name, parts in nodes.items():
        yield from (f"{printable(name)}: {sentence}" for sentence in sentences(parts))


def reason(why: Unknown) -> str:
    if why.kind is Missing.NO_PERMISSION:
        return "permission denied; run as root"
    if why.kind is Missing.NOT_GIVEN:
        return "not among the facts"
    return printable(why.why)


# Findings that are shown but do not count towards the result.


def marked(reported: Reported) -> str:
    """Returns the message with a note that it does not count, for formats that must not show it as an error
    or warning."""
    return f"{reported.finding.message} ({reported.severity.word} that does not count)"


def as_infos(report: Report) -> Iterator[Reported]:
    """Yields the uncounted findings as infos, for formats that have only a severity and a message."""
    for uncounted_finding in report.uncounted_findings:
        finding = uncounted_finding.finding._replace(message=marked(uncounted_finding), blocks=None)
        yield uncounted_finding._replace(severity=Severity.INFO, finding=finding)


def lines(report: Report) -> Iterator[str]:
    for uncounted_finding in report.uncounted_findings:
        at = uncounted_finding.finding.at
        if uncounted_finding.severity > Severity.INFO:
            yield f"{at.source.name}:{at.line}: {uncounted_finding.code} {marked(uncounted_finding)}"


def total(report: Report) -> str:
    """Returns `N findings not counted` for the uncounted errors and warnings, or an empty string."""
    number = sum(
        uncounted_finding.severity > Severity.INFO
        for uncounted_finding in report.uncounted_findings
    )
    return f"{plural(number, 'finding')} not counted" if number else ""


# The files of a folder that look like configurations and were not read, a line for each reason.

SHOWN = 3
"""The maximum number of file names in a line, as a folder can have hundreds of old CIBs."""


def unread(files: tuple[Unread, ...], *, verbose: bool) -> Iterator[str]:
    by_reason: dict[str, list[str]] = {}
    for file in files:
        by_reason.setdefault(file.why, []).append(printable(file.path))
    for why, paths in by_reason.items():
        more = 0 if verbose else len(paths) - SHOWN
        names = ", ".join(paths[:SHOWN] if more > 0 else paths)
        yield f"not read: {names}{f' and {more} more' if more > 0 else ''}: {printable(why)}"


# Findings that a baseline hides, and those of its findings that no longer occur.

LISTED = 5


def baseline_lines(baseline: Baselined, *, verbose: bool) -> Iterator[str]:
    path, gone = printable(baseline.path), baseline.gone
    yield f"{plural(baseline.hidden, 'known finding')} hidden by {path}"
    if gone:
        yield f"{plural(len(gone), 'known finding')} gone; " + sh(
            "update with --write-baseline {}", path
        )
    for file, code, message in gone if verbose else gone[:LISTED]:
        yield printable(f"  {file}: {code} {message}")
    if len(gone) > LISTED and not verbose:
        yield f"  and {len(gone) - LISTED} more (-v)"
