"""The graph of which condition leads to which, and the place of each finding in it.

The graph has only direct steps. For example, a blocked port explains a stopped resource only by way of
a finding that shows a missing node, because the cluster may be using another link."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Sequence
from functools import cache, reduce
from operator import or_
from typing import NamedTuple

from hadoctor.collect.snapshots import Roster
from hadoctor.condition import Condition
from hadoctor.engine import Cause
from hadoctor.engine.registry import is_selected, rule_files, rule_of
from hadoctor.facts.node.cluster import FailedOn
from hadoctor.facts.node.packet_paths import OnPath
from hadoctor.facts.peers import BrokenPaths
from hadoctor.facts.subject import FLEET, PEERS
from hadoctor.finding import Note, Reported, Severity
from hadoctor.rule import FAMILIES, LAYERS, Selector, When
from hadoctor.thing import Thing, ThingKind

UNOBSERVABLE = Condition.CUT_OFF | Condition.COROSYNC_HANGS | Condition.PACEMAKER_HANGS
"""The conditions that hardly any finding can show. A finding that causes one of them therefore directly
explains the conditions that follow from it."""

_NO_COROSYNC = Condition.COROSYNC_DOWN | Condition.COROSYNC_HANGS
_NO_PACEMAKER = Condition.PACEMAKER_DOWN | Condition.PACEMAKER_FAILING | Condition.PACEMAKER_HANGS
_NO_STACK = _NO_COROSYNC | _NO_PACEMAKER
_PARTITIONED = Condition.NO_RING | Condition.NODE_ABSENT

EDGES: tuple[tuple[Condition, Condition], ...] = (
    (
        Condition.CUT_OFF | _NO_COROSYNC,
        Condition.MEMBER_LOST | Condition.LINK_DOWN | Condition.PACKETS_LOST | Condition.NO_QUORUM,
    ),
    (
        Condition.CUT_OFF,
        Condition.COROSYNC_SILENT
        | Condition.DIVERGING
        | Condition.FENCING_FAILED
        | Condition.FENCED,
    ),
    (
        Condition.LINK_DOWN | Condition.LARGE_PACKETS_LOST | _PARTITIONED | Condition.FENCED,
        Condition.PACKETS_LOST,
    ),
    (_NO_COROSYNC, Condition.COROSYNC_LOST | Condition.STALE_SETTINGS),
    (_NO_PACEMAKER, Condition.NO_DC | Condition.NOT_JOINED | Condition.NODE_UNCLEAN),
    (_NO_STACK, Condition.RESOURCE_DOWN | Condition.DIVERGING),
    (_NO_STACK | Condition.SBD_DOWN, Condition.FENCING_BROKEN | Condition.FENCED),
    (Condition.SBD_DOWN, Condition.PACEMAKER_DOWN),
    (Condition.NO_RING, Condition.MEMBER_LOST),
    (_PARTITIONED, Condition.NO_QUORUM | Condition.NODE_UNCLEAN),
    (Condition.FENCED, Condition.NODE_ABSENT | Condition.NOT_JOINED | Condition.NODE_UNCLEAN),
    (
        _PARTITIONED | Condition.NO_DC | Condition.NODE_UNCLEAN | Condition.FENCED,
        Condition.DIVERGING | Condition.FENCING_PENDING | Condition.RESOURCE_STOPPED,
    ),
    (Condition.NO_FENCE_DEVICE | Condition.FENCE_DEVICE_FAILED, Condition.FENCING_FAILED),
    (Condition.FENCING_FAILED, Condition.NODE_UNCLEAN),
    (
        Condition.NO_QUORUM | Condition.NOT_JOINED | Condition.FENCING_FAILED | Condition.STANDBY,
        Condition.RESOURCE_STOPPED,
    ),
)
"""Pairs of causes and effects: each of the causes can lead to each of the effects."""

PEER_SYMPTOMS = (
    Condition.LINK_DOWN
    | Condition.PACKETS_LOST
    | Condition.LARGE_PACKETS_LOST
    | Condition.PACKETS_REJECTED
    | Condition.RING_UNSTABLE
    | Condition.MEMBER_LOST
    | Condition.NO_QUORUM
    | Condition.DIVERGING
    | Condition.FENCING_PENDING
    | Condition.FENCED
)
"""The conditions that may be caused by a defect on another node, or in the network. All other conditions
have their cause on the node that shows them."""
CLUSTER_WIDE = (
    Condition.NOT_JOINED
    | Condition.NODE_UNCLEAN
    | Condition.FENCING_BROKEN
    | Condition.FENCED
    | Condition.RESOURCE_DOWN
    | Condition.STANDBY
)
"""The conditions of Pacemaker's state, which all nodes report alike. A finding that explains one of them on
one node explains it on all nodes."""
DEFECT_ON_NAMED_NODES = (
    CLUSTER_WIDE | Condition.NODE_ABSENT | Condition.QDEVICE_LOST | Condition.MAINTENANCE
)
"""The conditions whose defect is on the nodes that the finding names, not on the node that reports it."""


@cache
def direct_effects(conditions: Condition) -> Condition:
    """Returns the conditions that follow directly from any of `conditions`."""
    return reduce(
        or_, (effects for causes, effects in EDGES if causes & conditions), Condition.NONE
    )


WHEN_BY_URGENCY = (When.NOW, When.NOW_WITHOUT_OUTAGE, When.SETUP, When.PAST)
"""The times that a finding can be about, the most urgent first."""


def layer_of_code(code: str) -> str:
    """Returns the layer of the rule with this code: the level of the cluster's stack that it checks, such as
    the network. LAYERS lists them from the lowest up."""
    rule = rule_of(code)
    # FAMILIES has a default layer for each prefix of a code, such as NET.
    return rule.layer if rule is not None else FAMILIES.get(code.rstrip("0123456789"), LAYERS[0])


def layer_of(reported: Reported) -> str:
    return reported.finding.layer or layer_of_code(reported.code)


def when_of(reported: Reported) -> When:
    """Returns the time that a finding is about: the present, the setup or the past, for example."""
    rule = rule_of(reported.code)
    return When.SETUP if rule is None else rule.when


def may_be_deliberate(reported: Reported) -> bool:
    """Returns whether a finding is about a state that people usually choose on purpose."""
    rule = rule_of(reported.code)
    return rule is not None and rule.is_often_intentional


def is_current_problem(findings: Iterable[Reported]) -> bool:
    """Returns whether any of the findings is a current problem: something is down, or would not start
    again."""
    return any(
        reported.finding.blocks is not None or when_of(reported) is When.NOW
        for reported in findings
    )


def report_section(findings: Sequence[Reported]) -> When:
    """Returns the section of the report for a cause. `findings` is the root finding followed by its
    consequences."""
    return When.NOW if is_current_problem(findings) else when_of(findings[0])


def count_urgent(causes: Sequence[Sequence[Reported]]) -> int:
    """Returns the number of ranked causes up to and including the last current problem."""
    return max(
        (n for n, findings in enumerate(causes, 1) if is_current_problem(findings)), default=0
    )


def cause_sort_key(cause: Cause, indirectness: tuple[int, bool]) -> tuple[object, ...]:
    """Returns the sort key of a cause. `indirectness` is higher if the real defect is probably
    elsewhere."""
    root = cause.finding
    # An error in the configuration is only as urgent as its current effects.
    current_severity = max(
        (reported.severity for reported in cause.findings if is_current_problem((reported,))),
        default=0,
    )
    goes_last = not current_severity and (may_be_deliberate(root) or when_of(root) is When.PAST)
    worst_consequence = max((consequence.severity for consequence in cause.consequences), default=0)
    return (
        # Lower values come first, and False is lower than True.
        not current_severity,
        goes_last,
        indirectness,
        -current_severity,
        -root.severity,
        -worst_consequence,
        finding_sort_key(root),
    )


def finding_sort_key(reported: Reported) -> tuple[int, int, int, bool, str]:
    """Returns the sort key of a finding, without regard to its consequences."""
    return (
        -reported.severity,
        WHEN_BY_URGENCY.index(when_of(reported)),
        LAYERS.index(layer_of(reported)),
        # A failed action is more informative than the move that revealed it.
        not isinstance(reported.finding.data, FailedOn),
        reported.code,
    )


LOGGED, OBSERVED, COMPARED = range(3)
"""The levels of evidence for a finding: a log message, the state of one node, or a comparison of several
nodes. If two findings show the same condition, the one with the higher level explains the other."""


class CausalRole(NamedTuple):
    """The place of a finding in the graph: the conditions that it shows, and those that it causes."""

    evidence: int = OBSERVED
    """LOGGED, OBSERVED or COMPARED."""
    shows: Condition = Condition.NONE
    causes: Condition = Condition.NONE
    """The conditions that the finding causes or may cause."""
    effects: Condition = Condition.NONE
    """`causes`, plus the conditions that follow according to the graph."""
    certain_effects: Condition = Condition.NONE
    """The effects that are certain. Only these can explain a finding that is more severe than this one."""
    explains: Selector = ()
    """The findings that this finding explains, regardless of the graph."""

    @property
    def compares_nodes(self) -> bool:
        """Returns whether the finding comes from a comparison of several nodes."""
        return self.evidence == COMPARED

    @property
    def is_peer_symptom(self) -> bool:
        """Returns whether the finding is only one node's view of a defect that may be anywhere in the
        cluster."""
        return not self.compares_nodes and bool(self.shows & PEER_SYMPTOMS)


def causal_role(reported: Reported) -> CausalRole:
    """Returns the conditions that a finding shows and causes, according to its rule and its own fields."""
    rule, finding = rule_of(reported.code), reported.finding
    if rule is None:
        return CausalRole()
    # The finding comes from a log message, and states itself what it shows. A condition that it also causes
    # is not a symptom, as the message gives the reason.
    if finding.shows:
        effects = finding.causes | direct_effects(finding.shows)
        certain = effects if finding.causes else Condition.NONE
        return CausalRole(LOGGED, finding.shows & ~finding.causes, finding.causes, effects, certain)
    # A past event causes nothing in the present.
    if rule.when is When.PAST:
        return CausalRole(LOGGED, rule.shows, explains=rule.explains)
    certain_causes = rule.causes | finding.causes
    causes = certain_causes | rule.may_cause
    # If the rule lowered the severity of this finding, none of its effects counts as certain.
    downgraded = (finding.severity or rule.severity) < rule.severity
    return CausalRole(
        COMPARED if compares_nodes(rule.code) else OBSERVED,
        rule.shows,
        causes,
        causes | direct_effects(rule.shows | causes & UNOBSERVABLE),
        Condition.NONE
        if downgraded
        else certain_causes | direct_effects(certain_causes & UNOBSERVABLE),
        rule.explains,
    )


class LocatedFinding(NamedTuple):
    """A finding with its place in the graph, and the nodes that it concerns."""

    reported: Reported
    role: CausalRole
    on_nodes: frozenset[str]
    """The node that reports the finding; for a comparison, the nodes that it blames."""
    named_nodes: frozenset[str]
    """The nodes that the finding is about."""
    paths: BrokenPaths | None
    """The failing network paths, if the finding names any."""
    supporting_findings: tuple[int, ...] = ()
    """For a comparison: the positions of the findings that show the defect on the blamed nodes."""

    @property
    def key(self) -> Hashable:
        return finding_key(self.reported)

    @property
    def is_warning_or_error(self) -> bool:
        """Returns whether this is a warning or an error. An info finding is neither a cause nor a
        consequence."""
        return self.reported.severity > Severity.INFO


def finding_key(reported: Reported) -> Hashable:
    """Returns a key that is equal for the same finding on different nodes."""
    finding = reported.finding
    return reported.code, reported.severity, finding.common or finding.message, finding.about


@cache
def compares_nodes(code: str) -> bool:
    """Returns whether the rule looks at several nodes at once, as those of the scopes PEERS and FLEET do."""
    return any(file.code == code and file.scope in (PEERS, FLEET) for file in rule_files())


def locate_findings(findings: Iterable[Reported], roster: Roster) -> list[LocatedFinding]:
    """Returns the findings with their nodes and conditions.

    A finding that several nodes share appears once for each of them. Measurements of the same network fault
    are merged."""
    located, measured = [], []
    for reported in findings:
        # Measurements are only merged if there are several nodes.
        if is_measured(reported) and roster.names[1:]:
            measured.append(reported)
            continue
        finding_role, named, paths = (
            causal_role(reported),
            roster.nodes_about(reported),
            roster.failing_paths(reported),
        )
        for at in (reported.finding.at, *reported.copies):
            located.append(
                LocatedFinding(
                    reported, finding_role, frozenset({roster.node_of(at)}), named, paths
                )
            )
    comparisons = [finding.reported for finding in located if finding.role.compares_nodes]
    for reported, blamed, paths in merge_measurements(measured, comparisons, roster):
        located.append(
            LocatedFinding(
                reported, causal_role(reported), blamed, roster.nodes_about(reported), paths
            )
        )
    reporters: dict[Hashable, set[str]] = {}
    for finding in located:
        reporters.setdefault(finding.key, set()).update(finding.on_nodes)
    examined_nodes = frozenset(roster.examined_names)
    not_on_all = [
        (number, finding)
        for number, finding in enumerate(located)
        if not finding.role.compares_nodes
        and finding.is_warning_or_error
        and reporters[finding.key] != examined_nodes
    ]
    for number, finding in enumerate(located):
        if finding.role.compares_nodes:
            # A comparison blames the nodes that it names. If it names none, it blames the nodes that report
            # it if they are a minority, and otherwise all.
            minority = 2 * len(reporters[finding.key]) < len(examined_nodes)
            blamed = finding.named_nodes or (finding.on_nodes if minority else examined_nodes)
            located[number] = _narrow_blame(finding._replace(on_nodes=blamed), not_on_all, roster)
    return located


def _narrow_blame(
    comparison: LocatedFinding, not_on_all: Sequence[tuple[int, LocatedFinding]], roster: Roster
) -> LocatedFinding:
    """Returns a comparison with its blame narrowed to the nodes that have a related finding of their own.

    Such a finding is called a clue, and the comparison's rule declares which findings can be clues. This
    matters with two nodes, where there is no majority. `not_on_all` has the findings that only some nodes
    report, with their positions."""
    reported, rule = comparison.reported, rule_of(comparison.reported.code)
    selector = rule.clues if rule else ()
    clues = {
        n: clue
        for n, clue in not_on_all
        if is_selected(clue.reported, selector) and clue.on_nodes <= comparison.on_nodes
    }
    # A file that changed under a running daemon is the best clue. The edit may already have fixed what the
    # other nodes still report.
    best = [clue for clue in clues.values() if clue.role.shows & Condition.STALE_SETTINGS]
    blamed = (
        frozenset(name for clue in best or clues.values() for name in clue.on_nodes)
        or comparison.on_nodes
    )
    if not clues and comparison.role.causes == Condition.COROSYNC_DOWN:
        # The difference keeps corosync from starting, and a file can only stop the daemon that reads it. So
        # the node with that file is blamed.
        blamed = frozenset({roster.node_of(reported.finding.at)})
    # If the finding points at the file of a node that is not blamed, use the same difference as seen from
    # the other file.
    mirror = reported.finding.mirror
    if mirror and roster.node_of(reported.finding.at) not in blamed:
        reported = reported._replace(finding=mirror)
    positions = tuple(number for number, clue in clues.items() if clue.on_nodes <= blamed)
    return comparison._replace(reported=reported, on_nodes=blamed, supporting_findings=positions)


class _PathFinding(NamedTuple):
    """A finding about network paths, with the node that reports it and the nodes that it names."""

    reported: Reported
    on_nodes: frozenset[str]
    named_nodes: frozenset[str]


def is_measured(reported: Reported) -> bool:
    """Returns whether a finding is the result of measuring the paths to other nodes."""
    return isinstance(reported.finding.data, OnPath)


def merge_measurements(
    measured: Sequence[Reported], comparisons: Sequence[Reported], roster: Roster
) -> Iterator[tuple[Reported, frozenset[str], BrokenPaths]]:
    """Yields one finding for each rule and link, with the nodes that it blames and the faulty paths.

    A measurement is left out if a comparison of both ends reports the same fault."""

    def with_nodes(reported: Reported) -> _PathFinding:
        return _PathFinding(
            reported, frozenset({roster.node_of(reported.finding.at)}), roster.nodes_about(reported)
        )

    groups: dict[tuple[str, tuple[Thing, ...]], list[_PathFinding]] = {}
    for measurement in map(with_nodes, measured):
        # If a second host seems to use the address of a node that was examined, that node has checked this
        # itself, which is more reliable.
        refuted = measurement.reported.finding.data == OnPath(
            is_about_address_owner=True
        ) and measurement.named_nodes <= set(roster.examined_names)
        if not refuted and not any(
            _is_covered_by(measurement, with_nodes(comparison)) for comparison in comparisons
        ):
            groups.setdefault(
                (measurement.reported.code, _links_and_addresses(measurement)), []
            ).append(measurement)
    return (_merge_group(group, roster) for group in groups.values())


def _links_and_addresses(measurement: _PathFinding) -> tuple[Thing, ...]:
    return tuple(
        component
        for component in measurement.reported.finding.about
        if component.kind in (ThingKind.LINK, ThingKind.ADDRESS)
    )


def _is_covered_by(measurement: _PathFinding, comparison: _PathFinding) -> bool:
    """Returns whether `comparison` already reports the fault that `measurement` has found."""
    rule = rule_of(comparison.reported.code)
    return (
        is_selected(measurement.reported, rule.explains if rule else ())
        and _links_and_addresses(measurement) == _links_and_addresses(comparison)
        and not comparison.named_nodes.isdisjoint(measurement.on_nodes | measurement.named_nodes)
    )


def _node_pairs(measurement: _PathFinding, roster: Roster) -> Iterator[frozenset[str]]:
    """Yields the pairs of nodes that a measurement is about. A finding about the node's own address names
    no other node, and concerns the paths to all of them."""
    return (
        measurement.on_nodes | {name}
        for name in measurement.named_nodes or set(roster.names) - measurement.on_nodes
    )


def _merge_group(
    group: Sequence[_PathFinding], roster: Roster
) -> tuple[Reported, frozenset[str], BrokenPaths]:
    """Returns one finding for a group of measurements, with the nodes that it blames and the faulty
    paths."""
    pairs = frozenset(pair for measurement in group for pair in _node_pairs(measurement, roster))
    # The node that all faulty paths have in common; both ends if there is only one path.
    blamed = frozenset.intersection(*pairs) or frozenset().union(*pairs)
    # A fault of an address is with the node that has the address.
    if any(component.kind is ThingKind.ADDRESS for component in _links_and_addresses(group[0])):
        blamed = group[0].named_nodes or group[0].on_nodes
    # The most severe measurement leads, preferably one from a blamed node.
    first, *others = sorted(
        group,
        key=lambda measurement: (
            -measurement.reported.severity,
            not measurement.on_nodes <= blamed,
        ),
    )
    finding = first.reported.finding
    # The opposite direction of a path adds nothing.
    reported_pairs = set(_node_pairs(first, roster))
    additional = (
        measurement.reported.finding
        for measurement in others
        if not reported_pairs.issuperset(_node_pairs(measurement, roster))
    )
    finding = finding._replace(
        notes=(*finding.notes, *(Note(extra.at, extra.message) for extra in additional)),
        about=tuple(
            dict.fromkeys(
                component
                for measurement in group
                for component in measurement.reported.finding.about
            )
        ),
    )
    # A ring needs all paths, so a blamed node may also lose the nodes that it can still reach.
    separated = frozenset(
        frozenset((node, name)) for node in blamed for name in roster.names if node != name
    )
    return (
        first.reported._replace(finding=finding),
        blamed,
        BrokenPaths(pairs, separated_pairs=separated),
    )
