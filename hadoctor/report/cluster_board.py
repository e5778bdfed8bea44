"""The terminal report of `diagnose --all`: the status of each node, then the causes as in `board`. Findings
that the nodes share are shown once."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping, Sequence
from os.path import commonprefix
from string import digits
from typing import TYPE_CHECKING

from hadoctor.collect.bundle.layouts import SAME_STATE_SECONDS
from hadoctor.collect.bundle.tree import NOT_COLLECTED
from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import causal_role, is_current_problem, layer_of
from hadoctor.engine import Cause
from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState, by_resource
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.gaps import is_clustered, uses_pacemaker
from hadoctor.facts.node.running import QuorumState, RunningMap
from hadoctor.finding import Reported, Severity
from hadoctor.phrase import listed
from hadoctor.report.board import (
    AFFECTED,
    BOARD_SIGNS,
    COLUMNS,
    LAYER_WIDTH,
    UNKNOWN_SIGN,
    BoardInfo,
    body_lines,
    broken_sign,
    fit_screen,
    status_line,
    why_broken,
    why_unverified,
)
from hadoctor.report.causes import Detail, fold_causes, with_remedy
from hadoctor.report.fold import fold
from hadoctor.report.gaps import unchecked_sentences
from hadoctor.report.history.words import to_datetime
from hadoctor.report.summary import describe_targets
from hadoctor.report.text import HANG, Lines, Piece, plural, printable, width
from hadoctor.rule import LAYERS
from hadoctor.thing import node

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import BundleOrigin, Member
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.engine import Report

MAX_SUMMARY_CAUSES = 8
"""The maximum number of causes that `short_diagnosis_lines` lists."""
UNREACHABLE = ("error", "?")
LEGEND = {
    BOARD_SIGNS[Severity.ERROR]: "error",
    BOARD_SIGNS[Severity.WARNING]: "warning",
    AFFECTED: "consequence",
    UNKNOWN_SIGN: "not checked",
    UNREACHABLE: "unreachable",
}


def document(
    diagnosis: Diagnosis,
    columns: int,
    *,
    verbose: bool = False,
    only_some_rules: bool = False,
    repairing: bool = False,
) -> Lines:
    """Yields the lines of the whole report. `only_some_rules` says whether only some rules were run, and
    `repairing` whether the user has asked for repairs already."""
    report, snapshots = diagnosis.report, diagnosis.snapshots
    members, unreachable = snapshots.members, snapshots.unreachable
    names = [*(member.name for member in members), *(peer.name for peer in unreachable)]
    count = (f"{len(members)} of " if unreachable else "") + plural(len(names), "node")
    gaps = [*_unchecked_lines(diagnosis, names), *_unreachable_lines(diagnosis)]
    when = f"checked in {snapshots.seconds:.1f} s"
    if snapshots.bundle_origins:
        when = describe_collection_time(diagnosis)
        gaps += [[HANG, ("warning", printable(caveat))] for caveat in caveats(diagnosis)]
    rows = _signs_by_layer(diagnosis)
    layers = list(_layer_table(names, rows, columns) if verbose else _layer_summary(names, rows))
    # The body leaves out the nodes that could not be checked and their unknown state: `gaps` has the lines
    # about those.
    shown = report._replace(
        findings=tuple(finding_with_nodes(reported, names) for reported in report.findings),
        causes=tuple(with_nodes(cause, names, repeats=True) for cause in report.causes),
        inputs=tuple(item for item in report.inputs if item.path not in names),
        unseen=(),
    )
    causes = [with_remedy(None, cause) for cause in fold_causes(shown.causes)]
    board_info = BoardInfo(
        f"{count}: {describe_targets(report)} ({when})",
        describe_state(diagnosis.facts),
        only_some_rules=only_some_rules,
        next_step="" if repairing else _repair_command(diagnosis),
        incomplete=bool(gaps),
    )

    def render(detail: Detail) -> Lines:
        yield [HANG, ("path", board_info.title)]
        yield from layers
        yield []
        background = bundle_lines(diagnosis, detail) if snapshots.bundle_origins else ()
        # Many nodes can have many gaps, which would push the cause off the screen.
        before, after = (gaps, []) if detail.cause_last else ([], gaps)
        yield from body_lines(shown, causes, board_info, detail, columns, (*background, *before))
        yield from after

    return fit_screen(report, causes, render, columns, verbose=verbose)


def _repair_command(diagnosis: Diagnosis) -> str:
    """Returns a phrase with the command that plans repairs, if live nodes have a current problem."""
    snapshots = diagnosis.snapshots
    if not snapshots.ssh_results or not any(
        is_current_problem(cause.findings) for cause in diagnosis.report.causes
    ):
        return ""
    nodes = (
        ["--all"]
        if snapshots.local_member_name
        else ["--on", snapshots.ssh_results[0].route.destination]
    )
    return printable(sh("look for repairs: hadoctor diagnose {} --fix-cluster --dry-run", nodes))


def short_diagnosis_lines(diagnosis: Diagnosis) -> Lines:
    """Yields a line for each of the first causes, as an introduction to a repair plan."""
    snapshots = diagnosis.snapshots
    names = [member.name for member in snapshots.members]
    names += (peer.name for peer in snapshots.unreachable)
    causes = fold(
        with_nodes(cause, names, repeats=False).finding for cause in diagnosis.report.causes
    )
    yield [HANG, ("path", f"{plural(len(names), 'node')}: {describe_targets(diagnosis.report)}")]
    for cause in causes[:MAX_SUMMARY_CAUSES]:
        word, text = cause.reported.severity.word, printable(cause.reported.finding.message)
        yield [HANG, (word, word), ("code", f" {cause.reported.code} "), ("plain", text)]
    yield from _unreachable_lines(diagnosis)
    unlisted = len(causes) - MAX_SUMMARY_CAUSES
    more = f"{unlisted} more problems, and " if unlisted > 0 else ""
    yield [("dim", f"-v shows {more}the whole diagnosis")]
    yield []


def with_nodes(cause: Cause, names: Sequence[str], *, repeats: bool) -> Cause:
    """Returns the cause with messages that name the nodes concerned. `names` lists all nodes. Unless
    `repeats` is set, a consequence that several nodes have is listed once."""
    follows = cause.consequences if repeats else _without_repeats(cause.consequences)
    first, *others = (finding_with_nodes(reported, names) for reported in (cause.finding, *follows))
    return cause._replace(finding=first, consequences=tuple(others))


def _signs_by_layer(diagnosis: Diagnosis) -> dict[str, list[Piece]]:
    """Returns the sign of each node in each layer that is in use. The unreachable nodes come last."""
    report, members = diagnosis.report, diagnosis.snapshots.members
    node_reports = {member.name: _report_for_node(report, member) for member in members}
    rows = {}
    for name in LAYERS:
        signs = [_sign(node_reports[member.name], member.name, name) for member in members]
        unreachable_signs = [
            _worst_sign(report, peer.name, name) or UNREACHABLE
            for peer in diagnosis.snapshots.unreachable
        ]
        used = [name not in unused_layers(member.facts) for member in members]
        # A node is not shown as healthy in a layer that it does not have.
        signs = [
            sign if in_use or sign != BOARD_SIGNS[None] else UNKNOWN_SIGN
            for sign, in_use in zip(signs, used, strict=True)
        ]
        if any(used) or set(signs) != {UNKNOWN_SIGN}:
            rows[name] = signs + unreachable_signs
    return rows


def _layer_summary(names: Sequence[str], rows: Mapping[str, Sequence[Piece]]) -> Lines:
    """Yields a line for each node with layers that are not fine. Nodes with the same signs share a line,
    and one line stands for all nodes if they are alike."""
    fine = BOARD_SIGNS[None]
    has_findings = any({*signs} - {fine, UNKNOWN_SIGN} for signs in rows.values())
    nodes: dict[tuple[Piece, ...], list[str]] = {}
    for name, *signs in zip(names, *rows.values(), strict=True):
        nodes.setdefault(tuple(signs), []).append(name)
    # A layer that was checked on no node is named once, below the nodes.
    unchecked = {
        layer: UNKNOWN_SIGN
        for layer, signs in rows.items()
        if len(nodes) > 1 and {*signs} - {UNREACHABLE} == {UNKNOWN_SIGN}
    }
    lines = {}
    for column, subset in nodes.items():
        shown = {
            layer: sign
            for layer, sign in zip(rows, column, strict=True)
            if layer not in unchecked and (sign != fine or not has_findings)
        }
        if shown:
            label = printable(describe_nodes(subset, names)) if len(nodes) > 1 else ""
            lines[label] = status_line(shown)
            if UNREACHABLE in column:
                lines[label] += [("plain", "  "), UNREACHABLE, ("plain", " unreachable")]
    widest = max(map(width, lines), default=0)
    for label, line in lines.items():
        yield [("path", f"  {label}{' ' * (widest - width(label))}" if label else ""), *line]
    if unchecked:
        yield status_line(unchecked)


def _layer_table(names: Sequence[str], rows: Mapping[str, Sequence[Piece]], columns: int) -> Lines:
    """Yields the status table, with a row for each layer and a column for each node, and its legend."""
    yield from grid(names, rows, columns or COLUMNS)
    legend = [
        f"{sign[1]} {word}"
        for sign, word in LEGEND.items()
        if any(sign in row for row in rows.values())
    ]
    if legend:
        yield [("plain", "  "), HANG, ("dim", "  ".join(legend))]


def _report_for_node(report: Report, member: Member) -> Report:
    """Returns the report with its skipped checks and unknown state limited to this node."""
    # The names of all inputs that come from this node begin with the prefix.
    prefix = member.subject.prefix
    skipped = tuple(skip for skip in report.skipped if skip.input.startswith(prefix))
    return report._replace(
        skipped=skipped,
        # A skip without a location concerns the whole rule, which then does not count as checked on this
        # node.
        checked=report.checked - {skip.code for skip in skipped if skip.at is None},
        unseen=tuple(entry for entry in report.unseen if entry.node.startswith(prefix)),
        health=report.health and report.health.of_node(prefix),
    )


def _sign(report: Report, node_name: str, layer_name: str) -> Piece:
    """Returns the sign for the node `node_name` in a layer."""
    findings = [
        reported
        for reported in report.findings
        if layer_of(reported) == layer_name and reported.severity > Severity.INFO
    ]
    if worst := _worst_sign(report, node_name, layer_name):
        return worst
    # The node has no cause in this layer, but may have a consequence. A finding that only affects it counts
    # if it is about the running cluster (the codes RUN...).
    if any(
        node_name in reported.on
        or (node_name in reported.affects and reported.code.startswith("RUN"))
        for reported in findings
    ):
        return AFFECTED
    if why_broken(report, layer_name):
        return broken_sign(report)
    return UNKNOWN_SIGN if why_unverified(report, layer_name) else BOARD_SIGNS[None]


def _worst_sign(report: Report, node_name: str, layer_name: str) -> Piece | None:
    """Returns the sign for the worst cause on a node in a layer, or None if there is no cause. A cause is as
    bad as its consequences in that layer."""
    severities = (
        reported.severity
        for cause in report.causes
        if node_name in cause.finding.on and layer_of(cause.finding) == layer_name
        for reported in cause.findings
        if layer_of(reported) == layer_name
    )
    # BOARD_SIGNS has no entry for INFO, so the default gives None.
    return BOARD_SIGNS.get(max(severities, default=Severity.INFO))


def _without_repeats(findings: Sequence[Reported]) -> Iterator[Reported]:
    """Yields the consequences, merging those that differ only in each node's own details, such as its
    address."""
    alike: dict[Hashable, list[Reported]] = {}
    for reported in findings:
        alike.setdefault((reported.code, reported.finding.about), []).append(reported)
    for first, *others in alike.values():
        other_nodes = [name for other in others for name in other.on]
        # They are merged only if no node occurs twice: two findings on one node are different problems.
        if other_nodes and len({*first.on, *other_nodes}) == len(first.on) + len(other_nodes):
            yield _with_message(
                first, f"{first.finding.message} (likewise on {listed(other_nodes)})"
            )
        else:
            yield from (first, *others)


def finding_with_nodes(reported: Reported, names: Sequence[str]) -> Reported:
    """Returns the finding with its nodes named in the message, unless it is about exactly these nodes."""
    if set(reported.finding.about).issuperset(map(node, reported.on)):
        return reported
    return _with_message(
        reported, f"on {describe_nodes(reported.on, names)}: {reported.finding.message}"
    )


def _with_message(reported: Reported, message: str) -> Reported:
    return reported._replace(finding=reported.finding._replace(message=message))


def describe_nodes(subset: Sequence[str], names: Sequence[str]) -> str:
    """Returns the nodes of `subset` in words. If they are all or most of `names`, the text says so instead
    of listing them."""
    others = [name for name in names if name not in subset]
    if not others and len(names) > 1:
        return "all nodes" if len(names) > 2 else "both nodes"
    if others and len(subset) > max(3, len(others)):
        return f"all nodes but {listed(others, len(others))}"
    return listed(subset, len(subset))


def _unchecked_lines(diagnosis: Diagnosis, names: Sequence[str]) -> Lines:
    nodes: dict[str, list[str]] = {}
    for member in diagnosis.snapshots.members:
        for sentence in unchecked_sentences(_report_for_node(diagnosis.report, member).unseen):
            nodes.setdefault(sentence, []).append(member.name)
    for sentence, subset in nodes.items():
        yield [HANG, ("warning", f"{printable(describe_nodes(subset, names))}: {sentence}")]


def _unreachable_lines(diagnosis: Diagnosis) -> Lines:
    nodes: dict[tuple[str, str], list[str]] = {}
    for peer in diagnosis.snapshots.unreachable:
        nodes.setdefault((peer.why, peer.hint), []).append(peer.name)
    for (why, hint), names in nodes.items():
        yield [HANG, ("error", printable(f"{', '.join(names)}: not checked: {why}"))]
        if hint:
            yield [("gutter", "  = "), ("plain", "fix: "), HANG, ("plain", printable(hint))]


MARGIN = LAYER_WIDTH + 2
"""The number of columns to the left of the signs, for the indented name of a layer."""


def grid(names: Sequence[str], rows: Mapping[str, Sequence[Piece]], columns: int) -> Lines:
    """Yields the table. `rows` has the signs of each layer, in the order of `names`. Nodes that do not fit
    in the width continue in another block below."""
    room = columns - MARGIN
    headings, legend = _column_headings([printable(name) for name in names], room)
    widest = max(map(width, headings))
    cell = widest + (2 if (widest + 2) * len(headings) <= room else 1)
    nodes_per_block = max(1, room // cell)
    for start in range(0, len(headings), nodes_per_block):
        line = "".join(
            head + " " * (cell - width(head)) for head in headings[start : start + nodes_per_block]
        )
        yield [("plain", " " * (MARGIN + 1)), ("path", line.rstrip())]
        for title, signs in rows.items():
            *first, last = signs[start : start + nodes_per_block]
            padded = [(style, sign.ljust(cell)) for style, sign in first]
            yield [("plain", f"  {title:<{LAYER_WIDTH}} "), *padded, last]
    if legend:
        yield [("plain", "  "), HANG, ("dim", legend)]


def _common_prefix(names: list[str]) -> str:
    """Returns the common prefix of the names, without splitting a number."""
    return commonprefix(names).rstrip(digits)  # noqa: RUF071 not paths


def _column_headings(names: list[str], room: int) -> tuple[list[str], str]:
    """Returns the column headings and a legend for them. The headings are the first that fit of: the names,
    the parts in which they differ, or numbers."""
    prefix = _common_prefix(names)
    tails = [name.removeprefix(prefix) for name in names]
    suffix = _common_prefix([tail[::-1] for tail in tails])[::-1]
    short = [tail.removesuffix(suffix) for tail in tails]
    for headings, legend in ((names, ""), (short, f"nodes: {prefix}*{suffix}")):
        if all(headings) and (max(map(width, headings)) + 1) * len(headings) <= room:
            return headings, legend
    numbered = {str(number): name for number, name in enumerate(names, 1)}
    return list(numbered), "nodes: " + ", ".join(f"{n}={name}" for n, name in numbered.items())


def describe_state(facts: Facts) -> str:
    """Returns a summary such as `2 of 2 nodes online, quorate, 5 resources running`."""
    cluster, running = facts.get(ClusterState), facts.get(RunningMap)
    quorum = facts.get(QuorumState)
    words = []
    if isinstance(cluster, ClusterState):
        members = [node_state for node_state in cluster.nodes if node_state.type == "member"]
        online = sum(node_state.online for node_state in members)
        words.append(f"{online} of {plural(len(members), 'node')} online")
    elif isinstance(running, RunningMap):
        words.append(f"{len(running.member_ids)} of {plural(len(running.nodes), 'node')} online")
    if isinstance(quorum, QuorumState) and quorum.quorate:
        words.append("quorate")
    if isinstance(cluster, ClusterState):
        active = sum(resource.active for resource in cluster.resources)
        none = "no resources configured"
        words.append(f"{plural(active, 'resource')} running" if cluster.resources else none)
        if stopped := sum(not copies.nodes for copies in by_resource(cluster)):
            words.append(f"{stopped} stopped")
    return ", ".join(words)


def unused_layers(facts: Facts) -> tuple[str, ...]:
    """Returns the layers that this node does not have."""
    if not is_clustered(facts):
        return "quorum", "pacemaker", "resources", "fencing"
    return () if uses_pacemaker(facts) else ("pacemaker", "resources", "fencing")


FIREWALL_SYMPTOMS = Condition.NODE_ABSENT | Condition.LINK_DOWN
"""The symptoms that a firewall can cause."""


def used_origins(diagnosis: Diagnosis) -> list[BundleOrigin]:
    return [origin for origin in diagnosis.snapshots.bundle_origins if origin.used]


def describe_collection_time(diagnosis: Diagnosis) -> str:
    origins = used_origins(diagnosis)
    return (
        f"collected {format_date(max(origin.collected_at for origin in origins), origins[0].zone)}"
    )


def bundle_lines(diagnosis: Diagnosis, detail: Detail) -> Lines:
    """Yields the incident in the logs of the bundles, and where the facts come from."""
    if diagnosis.history:
        from hadoctor.report.history import excerpt_lines

        yield from excerpt_lines(
            diagnosis.history, diagnosis, verbose=detail.verbose, brief=not detail.verbose
        )
    zone = used_origins(diagnosis)[0].zone
    bundles: dict[str, list[BundleOrigin]] = {}
    for origin in diagnosis.snapshots.bundle_origins:
        label = "from" if origin.used else "not used:"
        tool = f"cleaned {origin.tool}" if origin.is_obfuscated else origin.tool
        if not (origin.used and detail.short):
            bundles.setdefault(f"{label} {origin.path}: {tool}", []).append(origin)
    for bundle, origins in bundles.items():
        names, when = (
            listed(item.node for item in origins),
            format_date(origins[0].collected_at, zone),
        )
        yield [HANG, ("dim", printable(f"{bundle} of {names}, {when}"))]
    if any(item.tool == "supportconfig" for item in used_origins(diagnosis)):
        yield [HANG, ("dim", "supportconfig drops comments, so line numbers differ on the node")]


def caveats(diagnosis: Diagnosis) -> Iterator[str]:
    """Yields the limitations of a diagnosis from bundles, other than unknown facts."""
    snapshots = diagnosis.snapshots
    if snapshots.absent:
        yield f"{', '.join(snapshots.absent)}: not checked: no bundle has its data"
    no_firewall = [
        member.name for member in snapshots.members if member.facts.get(Firewall) is NOT_COLLECTED
    ]
    if no_firewall and any(
        causal_role(cause.finding).shows & FIREWALL_SYMPTOMS for cause in diagnosis.report.causes
    ):
        yield (
            f"{listed(no_firewall)}: not checked: the firewall, which may be the cause;"
            " 'hadoctor show facts' on the node saves its rules"
        )
    times = [origin.collected_at for origin in used_origins(diagnosis)]
    if times and max(times) - min(times) > SAME_STATE_SECONDS:
        yield "the nodes were collected at different times, so they may show different states"
    if any(origin.is_obfuscated and not origin.used for origin in snapshots.bundle_origins):
        yield "reports that were cleaned separately have unrelated names: diagnose each alone"


def iso_timestamp(seconds: float, zone: int) -> str:
    return to_datetime(seconds, zone).isoformat()


def format_date(seconds: float, zone: int) -> str:
    return f"{to_datetime(seconds, zone):%Y-%m-%d %H:%M:%S %Z}" if seconds else "at an unknown time"
