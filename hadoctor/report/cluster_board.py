"""The board of `diagnose --all`: a column for each node, then the causes as on the board of one
node. What the nodes have in common is shown once. The last line says where to look first."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping, Sequence
from os.path import commonprefix
from string import digits
from typing import TYPE_CHECKING

from hadoctor.collect.bundle.layouts import TOGETHER
from hadoctor.collect.bundle.tree import NOT_COLLECTED
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import current, layer_of, role
from hadoctor.engine import Cause
from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import ClusterState, by_resource
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.gaps import clustered, uses_pacemaker
from hadoctor.facts.node.running import QuorumState, RunningMap
from hadoctor.finding import Reported, Severity
from hadoctor.phrase import listed
from hadoctor.report.board import BOARD_SIGNS, NAME, UNKNOWN, Lines, Node, body, unknown
from hadoctor.report.fold import fold
from hadoctor.report.gaps import sentences
from hadoctor.report.history.words import dated
from hadoctor.report.summary import judged_for
from hadoctor.report.text import HANG, Piece, plural, printable, width
from hadoctor.rule import LAYERS
from hadoctor.thing import node

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Member, Origin
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.engine import Report

SUMMARY_MAX = 8
AFFECTED = ("warning", "~")
UNREACHABLE = ("error", "?")
LEGEND = {
    BOARD_SIGNS[Severity.ERROR]: "error",
    BOARD_SIGNS[Severity.WARNING]: "warning",
    AFFECTED: "consequence",
    UNKNOWN: "not checked",
    UNREACHABLE: "unreachable",
}


def document(
    diagnosis: Diagnosis, columns: int, *, verbose: bool = False, selected: bool = False
) -> Lines:
    """`selected`: whether only some rules were asked."""
    report, snapshots = diagnosis.report, diagnosis.snapshots
    members, unreachable = snapshots.members, snapshots.unreachable
    names = [*(member.name for member in members), *(one.name for one in unreachable)]
    count = (f"{len(members)} of " if unreachable else "") + plural(len(names), "node")
    gaps = [*_unseen(diagnosis, names), *_unreachable(diagnosis)]
    when, background = f"checked in {snapshots.seconds:.1f} s", []
    if snapshots.origins:
        when = collected(diagnosis)
        background = list(bundles_background(diagnosis, verbose=verbose))
        gaps += [[HANG, ("warning", printable(one))] for one in caveats(diagnosis)]
    yield [HANG, ("path", f"{count}: {judged_for(report)} ({when})")]
    yield from _layers(diagnosis, names, columns)
    yield []
    yield from background
    shown = report._replace(
        findings=tuple(_with_nodes(reported, names) for reported in report.findings),
        causes=tuple(with_nodes(cause, names, repeats=verbose) for cause in report.causes),
        inputs=tuple(one for one in report.inputs if one.path not in names),
        unseen=(),
    )
    summary = Node("", state(diagnosis.facts), selected=selected, incomplete=bool(gaps))
    yield from body(shown, summary._replace(recent=diagnosis.recent), verbose, columns)
    yield from gaps
    yield from _first_cause(report.causes, names)


def summary(diagnosis: Diagnosis) -> Lines:
    """Yields a line for each of the first causes, as an introduction to a repair plan."""
    snapshots = diagnosis.snapshots
    names = [node.name for node in snapshots.members]
    names += (node.name for node in snapshots.unreachable)
    causes = fold(
        with_nodes(cause, names, repeats=False).finding for cause in diagnosis.report.causes
    )
    yield [HANG, ("path", f"{plural(len(names), 'node')}: {judged_for(diagnosis.report)}")]
    for cause in causes[:SUMMARY_MAX]:
        word, text = cause.reported.severity.word, printable(cause.reported.finding.message)
        yield [HANG, (word, word), ("code", f" {cause.reported.code} "), ("plain", text)]
    yield from _unreachable(diagnosis)
    more = f"{len(causes) - SUMMARY_MAX} more problems, and " * (len(causes) > SUMMARY_MAX)
    yield [("dim", f"-v shows {more}the whole diagnosis")]
    yield []


def with_nodes(cause: Cause, names: Sequence[str], *, repeats: bool) -> Cause:
    """With messages that say where they are. `names`: all nodes."""
    follows = cause.follows if repeats else _without_repeats(cause.follows)
    first, *others = (_with_nodes(one, names) for one in (cause.finding, *follows))
    return cause._replace(finding=first, follows=tuple(others))


def _layers(diagnosis: Diagnosis, names: list[str], columns: int) -> Lines:
    report, members = diagnosis.report, diagnosis.snapshots.members
    own = {member.name: _of_node(report, member) for member in members}
    rows = {}
    for name in LAYERS:
        signs = [_sign(own[member.name], member.name, name) for member in members]
        gone = [
            _worst(report, one.name, name) or UNREACHABLE for one in diagnosis.snapshots.unreachable
        ]
        used = [name not in unused(member.facts) for member in members]
        signs = [
            s if u or s != BOARD_SIGNS[None] else UNKNOWN for s, u in zip(signs, used, strict=True)
        ]
        if any(used) or set(signs) != {UNKNOWN}:
            rows[name] = signs + gone
    yield from grid(names, rows, columns)
    legend = [f"{s[1]} {word}" for s, word in LEGEND.items() if any(s in r for r in rows.values())]
    if legend:
        yield [("plain", "  "), HANG, ("dim", "  ".join(legend))]


def _of_node(report: Report, member: Member) -> Report:
    """The report with only what was skipped or unknown on this node."""
    prefix = member.subject.prefix
    skipped = tuple(one for one in report.skipped if one.input.startswith(prefix))
    return report._replace(
        skipped=skipped,
        checked=report.checked - {one.code for one in skipped if one.at is None},
        unseen=tuple(one for one in report.unseen if one.node.startswith(prefix)),
    )


def _sign(report: Report, name: str, of: str) -> Piece:
    found = [
        reported
        for reported in report.findings
        if layer_of(reported) == of and reported.severity > Severity.INFO
    ]
    if worst := _worst(report, name, of):
        return worst
    if any(name in one.on or (name in one.affects and one.code.startswith("RUN")) for one in found):
        return AFFECTED
    return UNKNOWN if unknown(report, of) else BOARD_SIGNS[None]


def _worst(report: Report, name: str, of: str) -> Piece | None:
    """The sign for the causes on a node in a layer."""
    here = (r.severity for r, *_ in report.causes if name in r.on and layer_of(r) == of)
    return BOARD_SIGNS.get(max(here, default=Severity.INFO))


def _without_repeats(findings: Sequence[Reported]) -> Iterator[Reported]:
    """Consequences that differ only in each node's own details, such as its address, come once."""
    alike: dict[Hashable, list[Reported]] = {}
    for one in findings:
        alike.setdefault((one.code, one.finding.about), []).append(one)
    for first, *others in alike.values():
        more = [name for one in others for name in one.on]
        if more and len({*first.on, *more}) == len(first.on) + len(more):
            yield _reworded(first, f"{first.finding.message} (likewise on {listed(more)})")
        else:
            yield from (first, *others)


def _with_nodes(one: Reported, names: Sequence[str]) -> Reported:
    """Says where it is, unless the finding is about these very nodes."""
    if set(one.finding.about).issuperset(map(node, one.on)):
        return one
    return _reworded(one, f"on {_nodes(one.on, names)}: {one.finding.message}")


def _reworded(one: Reported, message: str) -> Reported:
    return one._replace(finding=one.finding._replace(message=message))


def _nodes(some: Sequence[str], names: Sequence[str]) -> str:
    others = [name for name in names if name not in some]
    if not others and len(names) > 1:
        return "all nodes" if len(names) > 2 else "both nodes"
    if others and len(some) > max(3, len(others)):
        return f"all nodes but {listed(others, len(others))}"
    return listed(some, len(some))


def _unseen(diagnosis: Diagnosis, names: Sequence[str]) -> Lines:
    nodes: dict[str, list[str]] = {}
    for member in diagnosis.snapshots.members:
        for sentence in sentences(_of_node(diagnosis.report, member).unseen):
            nodes.setdefault(sentence, []).append(member.name)
    for sentence, some in nodes.items():
        yield [HANG, ("warning", f"{printable(_nodes(some, names))}: {sentence}")]


def _unreachable(diagnosis: Diagnosis) -> Lines:
    nodes: dict[tuple[str, str], list[str]] = {}
    for one in diagnosis.snapshots.unreachable:
        nodes.setdefault((one.why, one.hint), []).append(one.name)
    for (why, hint), some in nodes.items():
        yield [HANG, ("error", printable(f"{', '.join(some)}: not checked: {why}"))]
        if hint:
            yield [("gutter", "  = "), ("plain", "fix: "), HANG, ("plain", printable(hint))]


def _first_cause(causes: Sequence[Cause], names: Sequence[str]) -> Lines:
    """By now the first finding may have scrolled off the screen."""
    for shown in fold(cause.finding for cause in causes)[:1]:
        first = shown.reported
        if first.affects or current((first,)):
            affects = f"; it affects {_nodes(first.affects, names)}" if first.affects else ""
            text = f"start with {first.code} {first.name} on {_nodes(first.on, names)}{affects}"
            yield [HANG, (first.severity.word, printable(text))]


# A table of signs with a column for each node, which fits the terminal however they are named.

MARGIN = NAME + 2


def grid(names: Sequence[str], rows: Mapping[str, Sequence[Piece]], columns: int) -> Lines:
    room = columns - MARGIN
    heads, key = _heads([printable(name) for name in names], room)
    widest = max(map(width, heads))
    cell = widest + (2 if (widest + 2) * len(heads) <= room else 1)
    step = max(1, room // cell)
    for start in range(0, len(heads), step):
        line = "".join(head + " " * (cell - width(head)) for head in heads[start : start + step])
        yield [("plain", " " * (MARGIN + 1)), ("path", line.rstrip())]
        for title, signs in rows.items():
            *first, last = signs[start : start + step]
            padded = [(style, sign.ljust(cell)) for style, sign in first]
            yield [("plain", f"  {title:<{NAME}} "), *padded, last]
    if key:
        yield [("plain", "  "), HANG, ("dim", key)]


def _common(names: list[str]) -> str:
    """The beginning that all have, without splitting a number."""
    return commonprefix(names).rstrip(digits)  # noqa: RUF071 not paths


def _heads(names: list[str], room: int) -> tuple[list[str], str]:
    """The names, the parts in which they differ, or numbers; and how to read them."""
    prefix = _common(names)
    rests = [name.removeprefix(prefix) for name in names]
    suffix = _common([rest[::-1] for rest in rests])[::-1]
    short = [rest.removesuffix(suffix) for rest in rests]
    for heads, key in ((names, ""), (short, f"nodes: {prefix}*{suffix}")):
        if all(heads) and (max(map(width, heads)) + 1) * len(heads) <= room:
            return heads, key
    numbered = {str(number): name for number, name in enumerate(names, 1)}
    return list(numbered), "nodes: " + ", ".join(f"{n}={name}" for n, name in numbered.items())


# The state of a cluster in a few words, for a node where nothing is wrong.


def state(facts: Facts) -> str:
    """`2 of 2 nodes online, quorate, 5 resources running`."""
    cluster, running = facts.get(ClusterState), facts.get(RunningMap)
    quorum = facts.get(QuorumState)
    words = []
    if isinstance(cluster, ClusterState):
        members = [node for node in cluster.nodes if node.type == "member"]
        online = sum(node.online for node in members)
        words.append(f"{online} of {plural(len(members), 'node')} online")
    elif isinstance(running, RunningMap):
        words.append(f"{len(running.joined)} of {plural(len(running.nodes), 'node')} online")
    if isinstance(quorum, QuorumState) and quorum.quorate:
        words.append("quorate")
    if isinstance(cluster, ClusterState):
        active = sum(resource.active for resource in cluster.resources)
        none = "no resources configured"
        words.append(f"{plural(active, 'resource')} running" if cluster.resources else none)
        if stopped := sum(not copies.nodes for copies in by_resource(cluster)):
            words.append(f"{stopped} stopped")
    return ", ".join(words)


def unused(facts: Facts) -> tuple[str, ...]:
    """The layers that this node does not have."""
    if not clustered(facts):
        return "quorum", "pacemaker", "resources", "fencing"
    return () if uses_pacemaker(facts) else ("pacemaker", "resources", "fencing")


# What the report on support bundles has in addition: where the facts are from, and their incident.

UNEXPLAINED = Condition.NODE_ABSENT | Condition.LINK_DOWN


def used(found: Diagnosis) -> list[Origin]:
    return [origin for origin in found.snapshots.origins if origin.used]


def collected(found: Diagnosis) -> str:
    return f"collected {date(max(one.taken for one in used(found)), used(found)[0].zone)}"


def bundles_background(found: Diagnosis, *, verbose: bool) -> Lines:
    zone = used(found)[0].zone
    bundles: dict[str, list[Origin]] = {}
    for origin in found.snapshots.origins:
        label, tool = (
            "from" if origin.used else "not used:",
            "cleaned " * origin.cleaned + origin.tool,
        )
        bundles.setdefault(f"{label} {origin.path}: {tool}", []).append(origin)
    for bundle, some in bundles.items():
        names, when = listed(one.node for one in some), date(some[0].taken, zone)
        yield [HANG, ("dim", printable(f"{bundle} of {names}, {when}"))]
    if any(one.tool == "supportconfig" for one in used(found)):
        yield [HANG, ("dim", "supportconfig drops comments, so line numbers differ on the node")]
    yield []
    if found.history:
        from hadoctor.report.history.terminal import lines

        yield from lines(found.history, found.snapshots, verbose=verbose)


def caveats(found: Diagnosis) -> Iterator[str]:
    """What limits the diagnosis of bundles, besides the facts that are unknown."""
    snapshots = found.snapshots
    if snapshots.absent:
        yield f"{', '.join(snapshots.absent)}: not checked: no bundle has its data"
    blind = [
        member.name for member in snapshots.members if member.facts.get(Firewall) is NOT_COLLECTED
    ]
    if blind and any(role(cause.finding).shows & UNEXPLAINED for cause in found.report.causes):
        yield (
            f"{listed(blind)}: not checked: the firewall, which may be the cause;"
            " 'hadoctor show facts' on the node saves its rules"
        )
    times = [one.taken for one in used(found)]
    if times and max(times) - min(times) > TOGETHER:
        yield "the nodes were collected at different times, so they may show different states"
    if any(origin.cleaned and not origin.used for origin in snapshots.origins):
        yield "reports that were cleaned separately have unrelated names: diagnose each alone"


def stamp(seconds: float, zone: int) -> str:
    return dated(seconds, zone).isoformat()


def date(seconds: float, zone: int) -> str:
    return f"{dated(seconds, zone):%Y-%m-%d %H:%M:%S %Z}" if seconds else "at an unknown time"
