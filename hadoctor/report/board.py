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
from hadoctor.util.secrets import mask_named_secrets

if TYPE_CHECKING:
    from hadoctor.engine import Cause, Report
    from hadoctor.repair.plan import Plan
    from hadoctor.repair.procedure import Procedure
    from hadoctor.repair.step import Repair

Lines = Iterator[list[Piece]]

# The style and sign of a layer, by the worst severity of its findings. None stands for a healthy layer.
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
SECTION_TITLES = {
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


def document(report: Report, node_info: BoardInfo, verbose: bool, columns: int = COLUMNS) -> Lines:
    """Yields the lines of the whole board."""
    node_info = node_info._replace(noted=tuple(_notable_infos(report, node_info)))
    yield [HANG, ("path", printable(node_info.head))]
    yield from _layers(report, node_info, columns)
    yield []
    yield from body(report, node_info, verbose, columns)


def body(report: Report, node_info: BoardInfo, verbose: bool, columns: int) -> Lines:
    """Yields the lines below the status lines of the layers."""
    causes = fold_causes(report.causes)
    repair_offer = ""
    if node_info.plan is not None and causes:
        repair_offer = describe_repairs(node_info.plan, causes[0].findings)
    causes = [_with_next_step(node_info.plan, cause) for cause in causes]
    yield from _problems(causes, verbose, columns)
    if node_info.noted and not verbose:
        yield [("plain", "for information:")]
        yield from (line for info in node_info.noted for line in short_lines(ShownFinding(info)))
        yield []
    if node_info.recent:
        yield [HANG, ("warning", printable(node_info.recent))]
    yield from remaining_lines(report, verbose, columns)
    severity_counts = Counter(reported.severity for cause in causes for reported in cause.findings)
    yield from _closing_lines(report, node_info, severity_counts, repair_offer, verbose)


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


def _layers(report: Report, node_info: BoardInfo, columns: int) -> Lines:
    """Yields the status line of each layer: its worst finding, why it is not verified, or that it is
    healthy."""
    causes = fold_causes(report.causes)
    for name in LAYERS:
        findings = _findings_of_layer(causes, name)
        worst = max((reported.severity for reported in findings), default=None)
        if worst is None:
            why = (
                "not used on this node"
                if name in node_info.unused
                else why_unverified(report, name)
            )
            if why:
                # The sign with its indentation, and the spaces around the name, take 5 columns.
                room = columns - LAYER_WIDTH - 5
                text = ("dim", shortened(printable(why), room))
                yield [_sign(UNKNOWN_SIGN), ("plain", f" {name:<{LAYER_WIDTH}} "), text]
            else:
                yield [_sign(BOARD_SIGNS[None]), *_healthy_layer(node_info, name, columns)]
            continue
        first, *others = [reported for reported in findings if reported.severity is worst]
        more = f" (+{len(others)} more)" if others else ""
        # As above, and one more column for the space after the code.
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
    """Returns the findings of a layer that the board lists. If all of them are folded into findings of
    other layers (see `fold.py`), it returns those instead, so that the layer does not look healthy."""
    findings = [
        reported for cause in causes for reported in cause.findings if layer_of(reported) == name
    ]
    return findings or [
        cause.shown.reported
        for cause in causes
        if any(layer_of(covered) == name for covered in cause.shown.covered)
    ]


def _notable_infos(report: Report, node_info: BoardInfo) -> Iterator[Reported]:
    """Yields at most one info finding for each healthy layer: the first whose rule has `noted` set, which
    marks a probable mistake."""
    done_layers = {
        layer_of(reported) for reported in report.findings if reported.severity > Severity.INFO
    }
    for reported in report.findings:
        name, rule = layer_of(reported), rule_of(reported.code)
        if (
            rule
            and rule.noted
            and name not in (*done_layers, *node_info.unused)
            and not why_unverified(report, name)
        ):
            done_layers.add(name)
            yield reported


def _healthy_layer(node_info: BoardInfo, name: str, columns: int) -> list[Piece]:
    for info in node_info.noted:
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
    skips = [skip for skip in report.skipped if layer_of_code(skip.code) == name]
    checked = any(layer_of_code(code) == name for code in report.checked)
    unseen = next(
        (entry.why for entry in report.unseen if entry.part in REQUIRED_PARTS.get(name, ())), None
    )
    if not checked:
        why = (
            format_reason(unseen)
            if unseen
            else next((skip.why for skip in skips), "no rule was selected")
        )
        return f"not checked: {why}"
    if unseen is not None:
        return f"configuration checked, live state unavailable: {format_reason(unseen)}"
    runtime_skip = next((skip for skip in skips if skip.code.startswith(RUNTIME_PREFIX)), None)
    if runtime_skip and not any(
        code.startswith(RUNTIME_PREFIX) and layer_of_code(code) == name for code in report.checked
    ):
        return f"configuration checked, live state unavailable: {runtime_skip.why}"
    for skip in skips:
        rule = rule_of(skip.code)
        # `Skipped.gap` is None if a check was skipped, which only matters for a decisive rule. It is set if
        # the rule ran on an incomplete fact, which only matters if something did not answer.
        decisive = rule is not None and rule.within(DECISIVE_RULES) and skip.gap is None
        if decisive or skip.gap is Missing.NO_ANSWER:
            return f"not certain: {skip.why}"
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
    for when, title in SECTION_TITLES.items():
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
        # The first cause gets a title, and all others share one.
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
    """The cause itself, with the findings that it makes redundant."""
    follows: tuple[Reported, ...]
    """The consequences that are listed below it."""
    leads: tuple[Hint, ...] = ()
    """The hints at what is behind it."""

    @property
    def findings(self) -> tuple[Reported, ...]:
        return self.shown.reported, *self.follows


def fold_causes(causes: Sequence[Cause]) -> list[FoldedCause]:
    """Returns the causes, with each cause that another one covers merged into that one."""
    by_finding = {id(cause.finding): cause for cause in causes}
    return [
        _with_consequences(shown_finding, by_finding)
        for shown_finding in fold(cause.finding for cause in causes)
    ]


def _with_consequences(shown_finding: ShownFinding, by_finding: dict[int, Cause]) -> FoldedCause:
    """Returns a folded finding as a cause, with the consequences and hints of all causes that were folded
    into it. `by_finding` has each cause under the `id()` of its finding."""
    causes = [
        by_finding[id(reported)]
        for reported in (shown_finding.reported, *shown_finding.covered)
        if id(reported) in by_finding
    ]
    consequences = [consequence for cause in causes for consequence in cause.follows]
    covered = tuple(
        reported for reported in consequences if covers(shown_finding.reported, reported)
    )
    uncovered = tuple(reported for reported in consequences if reported not in covered)
    hints = tuple(dict.fromkeys(hint for cause in causes for hint in cause.leads))
    return FoldedCause(
        shown_finding._replace(covered=(*shown_finding.covered, *covered)), uncovered, hints
    )


def _with_next_step(plan: Plan | None, cause: FoldedCause) -> FoldedCause:
    shown_finding = cause.shown
    return cause._replace(
        shown=shown_finding._replace(reported=with_next_step(plan, shown_finding.reported))
    )


def short_lines(shown_finding: ShownFinding) -> Lines:
    """Yields the short form of a finding, without a code frame."""
    finding, word = shown_finding.reported.finding, shown_finding.reported.severity.word
    yield [
        HANG,
        (word, word),
        ("plain", " "),
        ("code", shown_finding.reported.code),
        ("plain", f" {printable(finding.message)}"),
        ("dim", _location(shown_finding.reported)),
    ]
    yield from _reason(shown_finding.reported, "  ")
    if finding.fix:
        yield [
            ("gutter", "  = "),
            ("plain", "fix: "),
            HANG,
            ("plain", printable(finding.fix.title)),
        ]


def _reason(reported: Reported, indent: str) -> Lines:
    """Yields the scheduler's reason for a stopped resource, which even the short forms show."""
    finding = reported.finding
    if isinstance(finding.data, KeptFromRunning) and finding.data.explained:
        yield [
            ("gutter", f"{indent}= "),
            ("plain", "why: "),
            HANG,
            ("plain", printable(finding.why)),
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
    report: Report,
    node_info: BoardInfo,
    severity_counts: Counter[Severity],
    repair_offer: str,
    verbose: bool,
) -> Lines:
    """Yields the closing lines. The verdict comes last, so that it stays on the screen.

    `severity_counts` counts the listed findings, and `repair_offer` is the phrase from
    `describe_repairs`."""
    errors, warnings = severity_counts[Severity.ERROR], severity_counts[Severity.WARNING]
    infos = report.count(Severity.INFO) - len(node_info.noted)
    more = [f"hadoctor rule {report.findings[0].code}"] if errors or warnings else []
    hidden = [plural(infos, "info finding")] if infos else []
    hidden += [plural(len(report.skipped), "skipped check")] if report.skipped else []
    if hidden and not verbose:
        more.append(f"-v ({', '.join(hidden)})")
    if node_info.alone and not node_info.selected and not report.unseen and not errors:
        more.append("--all (the nodes were not compared)")
    if more:
        yield [HANG, ("dim", f"more: {', '.join(more)}")]
    # Without a corosync.conf, `unchecked_sentences` says "not a cluster node". That is wrong if RUN027 has
    # found that the node is a cluster node that has lost the file.
    conf_is_lost = any(reported.code == "RUN027" for reported in report.findings)
    unseen = list(
        unchecked_sentences(
            entry
            for entry in report.unseen
            if not conf_is_lost or entry.part is not ClusterPart.CONFIGURATION
        )
    )
    counts = (plural(n, word) for n, word in ((errors, "error"), (warnings, "warning")) if n)
    totals = ", ".join(counts)
    if totals:
        yield from ([HANG, ("warning", sentence)] for sentence in unseen)
        next_step = f"; {repair_offer}" if repair_offer else ""
        yield [HANG, ("error" if errors else "warning", totals), ("plain", next_step)]
        return
    if report.broken or report.unreadable or node_info.incomplete:
        yield [("warning", "no problems found, but not everything could be checked")]
    elif node_info.selected:
        yield [("good", "the selected rules found no problems")]
    elif not unseen:
        yield [HANG, ("good", f"healthy{f': {node_info.state}' if node_info.state else ''}")]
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
"""Two limits that apply without -v: the number of hints of each kind, and the number of lines for each
hint. `hint_lines` chooses between the pairs."""


def is_unexplained(reported: Reported) -> bool:
    """Returns whether the finding is only a symptom, so that the hints are the best explanation
    available."""
    role = causal_role(reported)
    return bool(role.shows) and not role.causes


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
    return shown(mask_named_secrets(text.encode(errors="backslashreplace")))


def format_hint(hint: Hint) -> str:
    return printable(f"on {hint.node}: {hint.text}" if hint.node else hint.text)


def style_detail(line: str) -> Piece:
    return DIFF_STYLES.get(line[:1], "dim"), printable(line.expandtabs(4))


def hint_lines(
    reported: Reported, hints: Sequence[Hint], *, verbose: bool
) -> Iterator[list[Piece]]:
    """Yields the lines for the hints of a cause. For a symptom each kind of hint gets a title; otherwise
    hints are as short as a `why` line."""
    for kind in dict.fromkeys(hint.kind for hint in hints):
        prominent = is_unexplained(reported) and kind is not HintKind.ORIGIN
        shows_many = prominent or kind is HintKind.ORIGIN
        max_hints, max_lines = (
            (None, None) if verbose else PROMINENT_LIMITS if shows_many else COMPACT_LIMITS
        )
        redacted = [redact_hint(hint) for hint in hints if hint.kind is kind]
        label: list[Piece] = [("gutter", "  = "), ("plain", f"{HINT_LABELS[kind]}: ")]
        if prominent:
            yield [("plain", "  "), ("path", HINT_TITLES[kind])]
            label = [("plain", " " * 6)]
        for number, hint in enumerate(visible := redacted[:max_hints], 1):
            omitted = len(redacted) - number if number == len(visible) else 0
            more = f" (+{omitted} more with -v)" if omitted else ""
            yield [*label, HANG, ("plain", format_hint(hint)), ("dim", more)]
            yield from _details(hint.details, max_lines)


def _details(details: Sequence[str], limit: int | None) -> Iterator[list[Piece]]:
    margin = ("plain", " " * 8)
    # A single line over the limit is shown, as the note "+1 lines" would take the same room.
    visible = details if limit is None or len(details) <= limit + 1 else details[:limit]
    yield from ([margin, HANG, style_detail(line)] for line in visible)
    if omitted := len(details) - len(visible):
        yield [margin, ("dim", f"(+{omitted} lines with -v)")]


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
    # A fix whose title is the rule's general advice is not specific to this finding.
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
