"""The graph of which condition leads to which, and the place of each finding in it.

The graph has only direct steps. For example, a blocked port explains a stopped resource only by way of
a finding that shows a missing node, because the cluster may be using another link."""

from __future__ import annotations

from functools import cache, reduce
from operator import or_
from typing import NamedTuple

from hadoctor.condition import Condition
from hadoctor.defect import DifferingSettings, NeedsNode
from hadoctor.engine.registry import rule_files, rule_of
from hadoctor.facts.node.votequorum import KeptVote
from hadoctor.facts.subject import FLEET, PEERS
from hadoctor.finding import Reported, Severity
from hadoctor.rule import Selector, When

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
    has_no_effect = isinstance(finding.data, KeptVote)
    certain_causes = Condition.NONE if has_no_effect else rule.causes | finding.causes
    causes = certain_causes | rule.may_cause
    # If the rule lowered the severity of this finding, none of its effects counts as certain.
    downgraded = (finding.severity or rule.severity) < rule.severity
    return CausalRole(
        evidence=COMPARED if compares_nodes(rule.code) else OBSERVED,
        shows=rule.shows,
        causes=causes,
        effects=causes | direct_effects(rule.shows | causes & UNOBSERVABLE),
        certain_effects=Condition.NONE
        if downgraded
        else certain_causes | direct_effects(certain_causes & UNOBSERVABLE),
        explains=rule.explains,
    )


def conditions_of(reported: Reported) -> Condition:
    """Returns all that a finding shows, causes or finds."""
    role, rule = causal_role(reported), rule_of(reported.code)
    return role.shows | role.causes | (rule.finds if rule else Condition.NONE)


def endangers_takeover(reported: Reported) -> bool:
    """Returns whether a finding says that a service may not work after a failover. `plan --stop` refers to
    `diagnose` for these, so only an outage may hide them."""
    return isinstance(reported.finding.data, DifferingSettings | NeedsNode) or bool(
        conditions_of(reported) & Condition.STANDBY_UNREACHABLE
    )


def prevents_fencing(reported: Reported, role: CausalRole) -> bool:
    """Returns whether a finding with this role says that fencing cannot work now."""
    fails = Condition.NO_FENCE_DEVICE | Condition.FENCING_FAILED
    return (
        bool((role.shows | role.certain_effects) & fails)
        # A cut network or a hung daemon makes fencing fail only as one of many consequences.
        and not role.causes & UNOBSERVABLE
        and reported.severity is Severity.ERROR
    )


@cache
def compares_nodes(code: str) -> bool:
    """Returns whether the rule looks at several nodes at once, as those of the scopes PEERS and FLEET do."""
    return any(file.code == code and file.scope in (PEERS, FLEET) for file in rule_files())
