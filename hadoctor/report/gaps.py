"""Describes what a run did not check. Every format shows this, so that a missing check never looks like
a passed one."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.command import sh
from hadoctor.engine import Baselined
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.gaps import ClusterPart, describe_reason
from hadoctor.facts.node.services import COROSYNC_CONF
from hadoctor.finding import Severity
from hadoctor.report.text import plural, printable

if TYPE_CHECKING:
    from hadoctor.collect.inputs.folders import Unread
    from hadoctor.engine import Report
    from hadoctor.facts.node.gaps import Unseen
    from hadoctor.finding import Reported


NOT_CHECKED = "not-checked"


class CheckGap(NamedTuple):
    """An input or a rule that could not be checked."""

    path: str
    check: str
    """The code of the rule, or NOT_CHECKED for a whole input."""
    text: str


def gaps(report: Report) -> Iterator[CheckGap]:
    for item in report.unreadable:
        yield CheckGap(item.path, NOT_CHECKED, f"not checked: {item.error}")
    for broken in report.broken:
        yield CheckGap(broken.input, broken.code, f"{broken.code} failed: {broken.error}")
    yield from truncated_rule_gaps(report)


def truncated_rule_gaps(report: Report) -> Iterator[CheckGap]:
    """Yields a gap for each rule that was stopped because it had too many findings to list."""
    for skip in report.cut_off:
        yield CheckGap(skip.input, skip.code, f"{skip.code} was {skip.why}")


def unchecked_sentences(unseen: Iterable[Unseen]) -> Iterator[str]:
    """Yields sentences with the parts grouped by reason: `not checked: quorum, fencing (permission denied;
    run as root)`."""
    parts: dict[str, list[str]] = {}
    for entry in unseen:
        if entry.part is ClusterPart.CONFIGURATION and entry.why.kind is Missing.NO_FILE:
            yield f"not a cluster node: no {COROSYNC_CONF}"
        else:
            parts.setdefault(format_reason(entry.why), []).append(entry.part.value)
    if parts:
        yield "not checked: " + "; ".join(
            f"{', '.join(names)} ({why})" for why, names in parts.items()
        )


def unchecked_by_node(unseen: Iterable[Unseen]) -> Iterator[str]:
    """Yields the sentences about unchecked parts, each prefixed with the name of its node."""
    nodes: dict[str, list[Unseen]] = {}
    for entry in unseen:
        # `entry.node` is `<origin of the facts>:<node>`. Over ssh and in bundles the origin is the node
        # itself, whose name is then shown only once.
        origin, _, name = entry.node.rpartition(":")
        nodes.setdefault(name if origin == name else entry.node, []).append(entry)
    for name, parts in nodes.items():
        yield from (f"{printable(name)}: {sentence}" for sentence in unchecked_sentences(parts))


def format_reason(why: Unknown) -> str:
    return printable(describe_reason(why))


def uncounted_message(reported: Reported) -> str:
    """Returns the message with a note that it does not count, for formats that must not show it as an error
    or warning."""
    return f"{reported.finding.message} ({reported.severity.word} that does not count)"


def uncounted_as_infos(report: Report) -> Iterator[Reported]:
    """Yields the uncounted findings as infos, for formats that have only a severity and a message."""
    for uncounted_finding in report.uncounted_findings:
        finding = uncounted_finding.finding._replace(
            message=uncounted_message(uncounted_finding), blocks=None
        )
        yield uncounted_finding._replace(severity=Severity.INFO, finding=finding)


def uncounted_lines(report: Report) -> Iterator[str]:
    for uncounted_finding in report.uncounted_findings:
        at = uncounted_finding.finding.at
        if uncounted_finding.severity > Severity.INFO:
            yield (
                f"{at.source.name}:{at.line}: {uncounted_finding.code}"
                f" {uncounted_message(uncounted_finding)}"
            )


def uncounted_total(report: Report) -> str:
    """Returns `N findings not counted` for the uncounted errors and warnings, or an empty string."""
    number = sum(
        uncounted_finding.severity > Severity.INFO
        for uncounted_finding in report.uncounted_findings
    )
    return f"{plural(number, 'finding')} not counted" if number else ""


MAX_UNREAD_NAMES = 3
"""The maximum number of file names in a line, as a folder can have hundreds of old CIBs."""


def unread_lines(files: tuple[Unread, ...], *, verbose: bool) -> Iterator[str]:
    by_reason: dict[str, list[str]] = {}
    for file in files:
        by_reason.setdefault(file.why, []).append(printable(file.path))
    for why, paths in by_reason.items():
        more = 0 if verbose else len(paths) - MAX_UNREAD_NAMES
        names = ", ".join(paths[:MAX_UNREAD_NAMES] if more > 0 else paths)
        yield f"not read: {names}{f' and {more} more' if more > 0 else ''}: {printable(why)}"


MAX_GONE_FINDINGS = 5


def baseline_lines(baseline: Baselined, *, verbose: bool) -> Iterator[str]:
    path, gone = printable(baseline.path), baseline.gone
    yield f"{plural(baseline.hidden, 'known finding')} hidden by {path}"
    if gone:
        yield f"{plural(len(gone), 'known finding')} gone; " + sh(
            "update with --write-baseline {}", path
        )
    for file, code, message in gone if verbose else gone[:MAX_GONE_FINDINGS]:
        yield printable(f"  {file}: {code} {message}")
    if len(gone) > MAX_GONE_FINDINGS and not verbose:
        yield f"  and {len(gone) - MAX_GONE_FINDINGS} more (-v)"
