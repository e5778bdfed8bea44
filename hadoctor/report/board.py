"""The board: the terminal report of `hadoctor diagnose` for one node.

It has a status line for each layer (corosync, quorum, fencing and so on), then the current problems with
the likeliest cause first, then the less urgent findings. The last line says whether the node is healthy."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.defect import KeptFromRunning
from hadoctor.diagnosis.graph import (
    causal_role,
    count_urgent,
    layer_of,
    layer_of_code,
    report_section,
)
from hadoctor.engine.registry import rule_of
from hadoctor.facts import Missing
from hadoctor.facts.node.gaps import ClusterPart
from hadoctor.finding import Hint, HintKind, Reported, Severity, guided
from hadoctor.report.entry import finding_lines, full_entry_lines
from hadoctor.report.fold import ShownFinding, covers, fold
from hadoctor.report.gaps import format_reason, unchecked_sentences
from hadoctor.report.summary import skipped_lines
from hadoctor.report.text import HANG, Piece, plural, printable, shortened
from hadoctor.rule import LAYERS, When
from hadoctor.source import shown
from hadoctor.util.secrets import mask_secrets

if TYPE_CHECKING:
    from hadoctor.engine import Cause, Report
    from hadoctor.repair.plan import Plan
    from hadoctor.repair.procedure import Procedure
    from hadoctor.repair.step import Repair

Lines = Iterator[list[Piece]]

BOARD_SIGNS = {
    None: ("good", "✓"),
    Severity.WARNING: ("warning", "!"),
    Severity.ERROR: ("error", "✗"),
}
UNKNOWN_SIGN = ("dim", "–")
RUNTIME_PREFIX = "RUN"
"""The code prefix of the rules that check the running cluster."""
DECISIVE_RULES = ("FW001", "TIM001", "TIM003")
"""The rules without which a layer cannot be called healthy: they check that cluster traffic passes and that
the clock is right. The other rules of those layers check how the firewall and the clock are managed."""
REQUIRED_PARTS = {
    "corosync": (ClusterPart.CONFIGURATION, ClusterPart.MEMBERSHIP),
    "quorum": (ClusterPart.QUORUM,),
    "pacemaker": (ClusterPart.CIB, ClusterPart.RESOURCES),
    "resources": (ClusterPart.RESOURCES,),
    "fencing": (ClusterPart.FENCING,),
}
"""The parts of a node's state that must be known before each layer is called healthy."""
SECTIONS = {
    When.STATE: "in the current state:",
    When.SETUP: "in the configuration:",
    When.PAST: "in the logs:",
}
"""The section titles for findings that do not disrupt the cluster now."""
LAYER_WIDTH = 10
"""The width of the column with the layer names."""
COLUMNS = 110
"""The width of the board if the output is not a terminal."""


class BoardInfo(NamedTuple):
    """The information that the board shows about a node besides the findings."""

    head: str
    """The first line, which describes the node."""
    state: str = ""
    """A summary of the cluster's state, for the last line of a healthy node."""
    unused: tuple[str, ...] = ()
    """The layers that the node does not have: a cluster can do without Pacemaker."""
    selected: bool = False
    """Whether only some rules were run."""
    plan: Plan | None = None
    """What `diagnose --fix` could do about the findings."""
    incomplete: bool = False
    """Whether some checks were not possible. The caller reports which."""
    alone: bool = False
    """Whether only this node was diagnosed."""
    recent: str = ""
    """A line about the latest incident."""
    noted: tuple[Reported, ...] = ()
    """The info findings that the board names."""


def document(report: Report, node: BoardInfo, verbose: bool, columns: int = COLUMNS) -> Lines:
    """Yields the lines of the whole board."""
    node = node._replace(noted=tuple(_notable_infos(report, node)))
    yield [HANG, ("path", printable(node.head))]
    yield from _layers(report, node, columns)
    yield []
    yield from body(report, node, verbose, columns)


def body(report: Report, node: BoardInfo, verbose: bool, columns: int) -> Lines:
    """Yields the lines below the status lines of the layers."""
    causes = fold_causes(report.causes)
    offered = ""
    if node.plan is not None and causes:
        offered = describe_repairs(node.plan, causes[0].findings)
    causes = [_with_next_step(node.plan, cause) for cause in causes]
    yield from _problems(causes, verbose, columns)
    if node.noted and not verbose:
        yield [("plain", "for information:")]
        yield from (line for info in node.noted for line in short_lines(ShownFinding(info)))
        yield []
    if node.recent:
        yield [HANG, ("warning", printable(node.recent))]
    yield from remaining_lines(report, verbose, columns)
    shown = Counter(reported.severity for cause in causes for reported in cause.findings)
    yield from _closing_lines(report, node, shown, offered, verbose)


def remaining_lines(report: Report, verbose: bool, columns: int) -> Lines:
    """Yields lines for failed rules and unreadable inputs, and with `verbose` for info findings and skipped
    checks."""
    for reported in report.findings if verbose else ():
        if reported.severity is Severity.INFO:
            yield from finding_lines(reported, columns)
            yield []
    for broken in report.broken:
        yield [HANG, ("error", f"{broken.code} {broken.name} failed: {printable(broken.error)}")]
        yield [("dim", "this is a bug in hadoctor; please report it")]
    for item in report.unreadable:
        yield [HANG, ("error", f"{printable(item.path)}: {printable(item.error)}")]
    if verbose:
        yield from skipped_lines(report)


def _layers(report: Report, node: BoardInfo, columns: int) -> Lines:
    causes = fold_causes(report.causes)
    for name in LAYERS:
        findings = _findings_of_layer(causes, name)
        worst = max((reported.severity for reported in findings), default=None)
        if worst is None:
            why = "not used on this node" if name in node.unused else why_unverified(report, name)
            if why:
                room = columns - LAYER_WIDTH - 5
                text = ("dim", shortened(printable(why), room))
                yield [_sign(UNKNOWN_SIGN), ("plain", f" {name:<{LAYER_WIDTH}} "), text]
            else:
                yield [_sign(BOARD_SIGNS[None]), *_healthy_layer(node, name, columns)]
            continue
        first, *others = [reported for reported in findings if reported.severity is worst]
        more = f" (+{len(others)} more)" if others else ""
        room = columns - LAYER_WIDTH - 6 - len(first.code) - len(more)
        message = shortened(printable(first.finding.message), room)
        yield [
            _sign(BOARD_SIGNS[worst]),
            ("plain", f" {name:<{LAYER_WIDTH}} "),
            ("code", first.code),
            ("plain", f" {message}"),
            ("dim", more),
        ]


def _findings_of_layer(causes: Sequence[FoldedCause], name: str) -> list[Reported]:
    """Returns the listed findings of a layer or, if it has none, the listed findings that cover its
    findings."""
    findings = [
        reported for cause in causes for reported in cause.findings if layer_of(reported) == name
    ]
    return findings or [
        cause.shown.reported
        for cause in causes
        if any(layer_of(covered) == name for covered in cause.shown.covered)
    ]


def _notable_infos(report: Report, node: BoardInfo) -> Iterator[Reported]:
    """Yields the first info finding of each healthy layer that probably points to a mistake."""
    taken = {
        layer_of(reported) for reported in report.findings if reported.severity > Severity.INFO
    }
    for reported in report.findings:
        name, rule = layer_of(reported), rule_of(reported.code)
        if (
            rule
            and rule.noted
            and name not in (*taken, *node.unused)
            and not why_unverified(report, name)
        ):
            taken.add(name)
            yield reported


def _healthy_layer(node: BoardInfo, name: str, columns: int) -> list[Piece]:
    for info in node.noted:
        if layer_of(info) == name:
            text = printable(f"info {info.code} {info.finding.message}")
            return [
                ("plain", f" {name:<{LAYER_WIDTH}} "),
                ("dim", shortened(text, columns - LAYER_WIDTH - 5)),
            ]
    return [("plain", f" {name}")]


def why_unverified(report: Report, name: str) -> str:
    """Returns why a layer cannot be called healthy, or an empty string. A correct configuration is not
    enough: the live state must be known too."""
    gaps = [skip for skip in report.skipped if layer_of_code(skip.code) == name]
    checked = any(layer_of_code(code) == name for code in report.checked)
    unseen = next(
        (entry.why for entry in report.unseen if entry.part in REQUIRED_PARTS.get(name, ())), None
    )
    if not checked:
        why = (
            format_reason(unseen)
            if unseen
            else next((gap.why for gap in gaps), "no rule was selected")
        )
        return f"not checked: {why}"
    if unseen is not None:
        return f"configuration checked, live state unavailable: {format_reason(unseen)}"
    live = next((gap for gap in gaps if gap.code.startswith(RUNTIME_PREFIX)), None)
    if live and not any(
        code.startswith(RUNTIME_PREFIX) and layer_of_code(code) == name for code in report.checked
    ):
        return f"configuration checked, live state unavailable: {live.why}"
    for gap in gaps:
        rule = rule_of(gap.code)
        decisive = rule is not None and rule.within(DECISIVE_RULES) and gap.gap is None
        if decisive or gap.gap is Missing.NO_ANSWER:
            return f"not certain: {gap.why}"
    return ""


def _sign(sign: tuple[str, str]) -> Piece:
    return sign[0], f"  {sign[1]}"


def _problems(causes: Sequence[FoldedCause], verbose: bool, columns: int) -> Lines:
    """Yields the current problems in full, then the other findings by section.

    Without `verbose`, those others are shortened if they are only warnings or if there is a current
    problem."""
    count = count_urgent([cause.findings for cause in causes])
    problems, causes = causes[:count], causes[count:]
    yield from full_cause_lines(problems, columns, verbose=verbose)
    for when, title in SECTIONS.items():
        brief = False
        for number, cause in enumerate(
            cause for cause in causes if report_section(cause.findings) is when
        ):
            if not number:
                yield [("plain", title)]
            urgent = not problems and cause.shown.reported.severity is Severity.ERROR
            brief = not verbose and not urgent
            yield from (
                short_lines(cause.shown) if brief else full_entry_lines([cause.shown], columns)
            )
            yield from cause_hint_lines(cause, verbose=verbose)
            yield from _consequences(cause.follows)
            if not brief:
                yield []
        if brief:
            yield []


def full_cause_lines(causes: Sequence[FoldedCause], columns: int, *, verbose: bool) -> Lines:
    """Yields each cause with its code frame, hints and consequences."""
    for number, cause in enumerate(causes):
        if number < 2:
            first = "probable cause" if cause.follows else "found"
            yield [("plain", "also found:" if number else f"{first}:")]
        yield from full_entry_lines([cause.shown], columns)
        yield from cause_hint_lines(cause, verbose=verbose)
        yield from _consequences(cause.follows)
        yield []


def cause_hint_lines(cause: FoldedCause, *, verbose: bool) -> Lines:
    if cause.leads:
        yield from hint_lines(cause.shown.reported, cause.leads, verbose=verbose)


class FoldedCause(NamedTuple):
    """A cause with the findings that it covers, its consequences and its hints."""

    shown: ShownFinding
    follows: tuple[Reported, ...]
    leads: tuple[Hint, ...] = ()

    @property
    def findings(self) -> tuple[Reported, ...]:
        return self.shown.reported, *self.follows


def fold_causes(causes: Sequence[Cause]) -> list[FoldedCause]:
    """Returns the causes, with each cause that another one covers merged into that one."""
    by_finding = {id(cause.finding): cause for cause in causes}
    return [
        _with_consequences(shown, by_finding) for shown in fold(cause.finding for cause in causes)
    ]


def _with_consequences(shown: ShownFinding, by_finding: dict[int, Cause]) -> FoldedCause:
    heads = [
        by_finding[id(reported)]
        for reported in (shown.reported, *shown.covered)
        if id(reported) in by_finding
    ]
    consequences = [follow for head in heads for follow in head.follows]
    covered = tuple(reported for reported in consequences if covers(shown.reported, reported))
    uncovered = tuple(reported for reported in consequences if reported not in covered)
    hints = tuple(dict.fromkeys(lead for head in heads for lead in head.leads))
    return FoldedCause(shown._replace(covered=(*shown.covered, *covered)), uncovered, hints)


def _with_next_step(plan: Plan | None, cause: FoldedCause) -> FoldedCause:
    shown = cause.shown
    return cause._replace(shown=shown._replace(reported=with_next_step(plan, shown.reported)))


def short_lines(shown: ShownFinding) -> Lines:
    """Yields the short form of a finding, without a code frame."""
    details, word = shown.reported.finding, shown.reported.severity.word
    yield [
        HANG,
        (word, word),
        ("plain", " "),
        ("code", shown.reported.code),
        ("plain", f" {printable(details.message)}"),
        ("dim", _location(shown.reported)),
    ]
    yield from _reason(shown.reported, "  ")
    if details.fix:
        yield [
            ("gutter", "  = "),
            ("plain", "fix: "),
            HANG,
            ("plain", printable(details.fix.title)),
        ]


def _reason(reported: Reported, indent: str) -> Lines:
    """Yields the scheduler's reason for a stopped resource, which even the short forms show."""
    details = reported.finding
    if isinstance(details.data, KeptFromRunning) and details.data.explained:
        yield [
            ("gutter", f"{indent}= "),
            ("plain", "why: "),
            HANG,
            ("plain", printable(details.why)),
        ]


def _location(reported: Reported) -> str:
    """Returns the file and line of a finding. A command's output or a single line needs no location."""
    at = reported.finding.at
    in_file = at.source.name.startswith("/") and len(at.source.line_starts) > 2
    return f" ({printable(at.source.name)}:{at.line})" if in_file else ""


def _consequences(findings: Iterable[Reported]) -> Lines:
    for number, reported in enumerate(findings):
        if not number:
            yield [("plain", "  consequences:")]
        yield [
            ("plain", "      "),
            (reported.severity.word, reported.severity.word),
            ("plain", " "),
            ("code", reported.code),
            ("plain", " "),
            HANG,
            ("plain", printable(reported.finding.message)),
        ]
        yield from _reason(reported, "        ")


def _closing_lines(
    report: Report, node: BoardInfo, shown: Counter[Severity], offered: str, verbose: bool
) -> Lines:
    """Yields the closing lines. The verdict comes last, so that it stays on the screen."""
    errors, warnings = shown[Severity.ERROR], shown[Severity.WARNING]
    infos = report.count(Severity.INFO) - len(node.noted)
    more = [f"hadoctor rule {report.findings[0].code}"] if errors or warnings else []
    hidden = [plural(infos, "info finding")] if infos else []
    hidden += [plural(len(report.skipped), "skipped check")] if report.skipped else []
    if hidden and not verbose:
        more.append(f"-v ({', '.join(hidden)})")
    if node.alone and not node.selected and not report.unseen and not errors:
        more.append("--all (the nodes were not compared)")
    if more:
        yield [HANG, ("dim", f"more: {', '.join(more)}")]
    # A node that has lost its corosync.conf is still a cluster node.
    lost = any(reported.code == "RUN027" for reported in report.findings)
    unseen = list(
        unchecked_sentences(
            entry
            for entry in report.unseen
            if not lost or entry.part is not ClusterPart.CONFIGURATION
        )
    )
    counts = (plural(n, word) for n, word in ((errors, "error"), (warnings, "warning")) if n)
    totals = ", ".join(counts)
    if totals:
        yield from ([HANG, ("warning", sentence)] for sentence in unseen)
        next_step = f"; {offered}" if offered else ""
        yield [HANG, ("error" if errors else "warning", totals), ("plain", next_step)]
        return
    if report.broken or report.unreadable or node.incomplete:
        yield [("warning", "no problems found, but not everything could be checked")]
    elif node.selected:
        yield [("good", "the selected rules found no problems")]
    elif not unseen:
        yield [HANG, ("good", f"healthy{f': {node.state}' if node.state else ''}")]
    elif any(entry.part is not ClusterPart.CONFIGURATION for entry in report.unseen):
        yield [("warning", "no problems found, but the cluster was not seen completely")]
    for sentence in unseen:
        yield [HANG, ("warning", sentence)]


# Hints below a cause: what changed before the problem, and what differs between the nodes.

HINT_TITLES = {
    HintKind.CHANGE: "what changed:",
    HintKind.DIFFERENCE: "what differs:",
    HintKind.ORIGIN: "origin:",
}
HINT_LABELS = {
    HintKind.CHANGE: "changed",
    HintKind.DIFFERENCE: "differs",
    HintKind.ORIGIN: "origin",
}
DIFF_STYLES = {"+": "fixed", "-": "mark"}
"""The styles of the lines of a diff."""
PROMINENT_LIMITS, COMPACT_LIMITS = (3, 6), (1, 2)
"""The maximum number of hints of each kind without -v, and of lines for each hint."""


def is_unexplained(cause: Reported) -> bool:
    """Returns whether the finding is only a symptom, so that the hints are the best explanation
    available."""
    meaning = causal_role(cause)
    return bool(meaning.shows) and not meaning.causes


def redact_hint(hint: Hint) -> Hint:
    """Returns the hint with its secrets replaced by asterisks.

    Secrets are recognised in the lines of a file, so the leading + and - of a diff are removed first and
    restored afterwards."""
    signs = [line[:1] if line[:1] in DIFF_STYLES else "" for line in hint.details]
    lines = (line[len(sign) :] for sign, line in zip(signs, hint.details, strict=True))
    hidden = _mask_secrets("\n".join(line.replace("\n", "\\n") for line in lines)).split("\n")
    details = tuple(sign + line for sign, line in zip(signs, hidden, strict=False))
    return hint._replace(text=_mask_secrets(hint.text), details=details)


def _mask_secrets(text: str) -> str:
    return shown(mask_secrets(text.encode(errors="backslashreplace")))


def format_hint(hint: Hint) -> str:
    return printable(f"on {hint.node}: {hint.text}" if hint.node else hint.text)


def style_detail(line: str) -> Piece:
    return DIFF_STYLES.get(line[:1], "dim"), printable(line.expandtabs(4))


def hint_lines(cause: Reported, hints: Sequence[Hint], *, verbose: bool) -> Iterator[list[Piece]]:
    """Yields the lines for the hints of a cause. For a symptom each kind of hint gets a title; otherwise
    hints are as short as a `why` line."""
    for kind in dict.fromkeys(hint.kind for hint in hints):
        prominent = is_unexplained(cause) and kind is not HintKind.ORIGIN
        many = prominent or kind is HintKind.ORIGIN
        max_hints, max_lines = (
            (None, None) if verbose else PROMINENT_LIMITS if many else COMPACT_LIMITS
        )
        redacted = [redact_hint(hint) for hint in hints if hint.kind is kind]
        label: list[Piece] = [("gutter", "  = "), ("plain", f"{HINT_LABELS[kind]}: ")]
        if prominent:
            yield [("plain", "  "), ("path", HINT_TITLES[kind])]
            label = [("plain", " " * 6)]
        for number, entry in enumerate(listed := redacted[:max_hints], 1):
            left = len(redacted) - number if number == len(listed) else 0
            more = f" (+{left} more with -v)" if left else ""
            yield [*label, HANG, ("plain", format_hint(entry)), ("dim", more)]
            yield from _details(entry.details, max_lines)


def _details(details: Sequence[str], limit: int | None) -> Iterator[list[Piece]]:
    margin = ("plain", " " * 8)
    # A line that counts one hidden line would save nothing.
    listed = details if limit is None or len(details) <= limit + 1 else details[:limit]
    yield from ([margin, HANG, style_detail(line)] for line in listed)
    if left := len(details) - len(listed):
        yield [margin, ("dim", f"(+{left} lines with -v)")]


# What `diagnose --fix` could do about the findings: the last line of the board, and the next step
# of a finding that has none of its own.

FIX_COMMAND = "hadoctor diagnose --fix"


def describe_repairs(plan: Plan, first: Iterable[Reported]) -> str:
    """Returns a phrase that says what `diagnose --fix` offers, or an empty string. `first` is the likeliest
    cause with its consequences."""
    from hadoctor.repair.procedure import Urgency

    cause = tuple(first)
    repairs = plural(len(plan.repairs), "repair") if plan.repairs else ""
    if any(_cures(repair, cause) for repair in plan.repairs):
        return f"{FIX_COMMAND} has {repairs} for this"
    codes = ", ".join(
        dict.fromkeys(repair.cures[0].code for repair in plan.repairs if repair.cures)
    )
    has_steps = any(procedure.turn is not Urgency.LATER for procedure in plan.procedures)
    parts = (
        "shows what to do" if has_steps else "",
        f"has {repairs} for {codes}" if repairs else "",
    )
    phrase = " and ".join(part for part in parts if part)
    return f"{FIX_COMMAND} {phrase}" if phrase else ""


def with_next_step(plan: Plan | None, reported: Reported) -> Reported:
    """Returns the finding with the most specific advice available: its own fix, a repair or procedure, the
    advice of its rule, or the rule's page."""
    fix, rule = reported.finding.fix, rule_of(reported.code)
    if fix is not None and (rule is None or fix.title != rule.advice):
        return reported
    offered: list[Repair | Procedure] = [*plan.repairs, *plan.procedures] if plan else []
    planned = (
        f"{remedy.title}: {FIX_COMMAND}" for remedy in offered if _cures(remedy, (reported,))
    )
    general = fix.title if fix else f"see the corrected example: hadoctor rule {reported.code}"
    step = guided(next(planned, general))
    return reported._replace(finding=reported.finding._replace(fix=step))


def _cures(remedy: Repair | Procedure, findings: Iterable[Reported]) -> bool:
    keys = {symptom.key for symptom in remedy.cures}
    return any((reported.code, reported.finding.about) in keys for reported in findings)
