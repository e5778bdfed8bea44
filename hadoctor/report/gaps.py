"""Describes what a run did not check. Every format shows this, so that a missing check never looks like
a passed one."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.command import instruction, sh
from hadoctor.engine.registry import HOST_TOPICS
from hadoctor.engine.results import HostCheck
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.gaps import ClusterPart, describe_reason
from hadoctor.facts.node.processes import COROSYNC_CONF
from hadoctor.phrase import listed
from hadoctor.report.text import HANG, Piece, printable

if TYPE_CHECKING:
    from hadoctor.collect.inputs.classify import Unread
    from hadoctor.dropped import Dropped
    from hadoctor.engine import Report
    from hadoctor.facts.node.gaps import Unseen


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


def gap_sentences(report: Report) -> list[str]:
    """Returns a sentence for each input, rule or part of a node's state that could not be checked."""
    return [*(f"{gap.path}: {gap.text}" for gap in gaps(report)), *unchecked_by_node(report.unseen)]


def truncated_rule_gaps(report: Report) -> Iterator[CheckGap]:
    """Yields a gap for each rule that was stopped because it had too many findings to list."""
    for skip in report.cut_off:
        yield CheckGap(skip.input, skip.code, f"{skip.code} was {skip.why}")


MAX_DROPPED = 5
"""The maximum number of sentences about dropped input, and of ranges of lines in each, without -v."""


def dropped_sentences(entries: Sequence[Dropped], *, verbose: bool = False) -> Iterator[str]:
    """Yields sentences such as `setup.sh: not checked: lines 2 and 7-9 (not understood)`."""
    shown = entries if verbose or len(entries) <= MAX_DROPPED else entries[: MAX_DROPPED - 1]
    for path, why, lines in shown:
        what = why
        if lines:
            ranges = listed(_ranges(lines), len(lines) if verbose else MAX_DROPPED)
            what = f"{'line' if len(lines) == 1 else 'lines'} {ranges} ({why})"
        yield printable(f"{path}: not checked: {what}" if path else f"not checked: {what}")
    if len(shown) < len(entries):
        yield f"not checked: {len(entries) - len(shown)} more parts of the input (-v)"


def _ranges(numbers: Sequence[int]) -> Iterator[str]:
    """Yields the runs of consecutive numbers, such as `2` and `7-9`."""
    for _, run in groupby(enumerate(numbers), lambda pair: pair[1] - pair[0]):
        first, *others = (number for _, number in run)
        yield f"{first}-{others[-1]}" if others else str(first)


def dropped_lines(report: Report, *, verbose: bool) -> Iterator[list[Piece]]:
    for sentence in dropped_sentences(report.dropped, verbose=verbose):
        yield [HANG, ("warning", sentence)]


def host_gap_lines(host: HostCheck, *, root_sees_more: bool) -> Iterator[list[Piece]]:
    """Yields one line that names what a check of files does not know about their host."""
    reasons: dict[str, str] = {}
    for skip in host.skipped:
        reasons.setdefault(HOST_TOPICS[skip.code], skip.why)
    if not reasons:
        return
    where = "as root" if root_sees_more or host.is_examined else "on a node"
    command = sh("hadoctor check") if root_sees_more else sh("hadoctor diagnose")
    style, topics = "dim", ", ".join(reasons)
    if host.is_examined:
        style, topics = "plain", ", ".join(f"{topic} ({why})" for topic, why in reasons.items())
    yield [HANG, (style, printable(instruction(f"not checked: {topics}; {where}", command)))]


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
    """Yields the sentences about unchecked parts, each once, prefixed with the names of its nodes."""
    nodes: dict[str, list[Unseen]] = {}
    for entry in unseen:
        # `entry.node` is `<origin of the facts>:<node>`. Over ssh and in bundles the origin is the node
        # itself, whose name is then shown only once.
        origin, _, name = entry.node.rpartition(":")
        nodes.setdefault(name if origin == name else entry.node, []).append(entry)
    names_by_sentence: dict[str, list[str]] = {}
    for name, parts in nodes.items():
        for sentence in unchecked_sentences(parts):
            names_by_sentence.setdefault(sentence, []).append(printable(name))
    for sentence, names in names_by_sentence.items():
        yield f"{listed(names)}: {sentence}"


def format_reason(why: Unknown) -> str:
    return printable(describe_reason(why))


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


def skipped_lines(report: Report) -> Iterator[list[Piece]]:
    """Yields the skipped checks. Those with the same reason share a line, as a daemon that does not answer
    affects many rules."""
    if not report.skipped:
        return
    by_reason: dict[tuple[str, str], dict[str, str]] = {}
    for skip in report.skipped:
        place = skip.input if skip.at is None else f"{skip.at.source.name}:{skip.at.line}"
        # The input of a node is `<origin of its facts>:<node>`, and the origin may be the node itself.
        place = ":".join(dict.fromkeys(place.split(":"))) if skip.at is None else place
        by_reason.setdefault((skip.why, place), {})[skip.code] = skip.name
    yield [("plain", "not checked:")]
    for (why, place), rules in by_reason.items():
        code, name = next(iter(rules.items()))
        yield [
            ("plain", "  "),
            *([("code", code), ("plain", f" {name}: ")] if len(rules) == 1 else []),
            HANG,
            ("plain", printable(why)),
            ("dim", f" ({printable(place)})"),
            ("plain", f": {', '.join(rules)}" if len(rules) > 1 else ""),
        ]
    yield []
