"""Defines what the gate predicts about a change, and what a user accepts with it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple, TypeVar

from hadoctor.command import commands_in, in_order, instruction, sh
from hadoctor.phrase import FIX_COMMAND, either, listed
from hadoctor.repair.observe.health import (
    Approval,
    LiveLoss,
    LossKind,
)
from hadoctor.repair.work.refusal import Unmet, or_from_a_workstation
from hadoctor.repair.work.step import ClusterEvent, Disruption, Harm
from hadoctor.scheduler.transition import ClusterAction

T = TypeVar("T")
_OUTAGES = (
    LossKind.OUTAGE,
    LossKind.PRIMARY,
    LossKind.MOVE,
    LossKind.INTERRUPTION,
    LossKind.FENCED,
)
_RESOLVE_FIRST = (
    instruction(
        "Resolve that first. This shows the state of all nodes",
        or_from_a_workstation(sh("hadoctor diagnose --all")),
    ),
)


_OUTDATED_PEERS = (
    instruction(
        "The other nodes may be running with older settings than their files. Run this there, and"
        " answer no to SSH",
        FIX_COMMAND,
    ),
    "Or check that corosync.conf and the key are the same everywhere. Then stop the cluster on all nodes,"
    " which stops its services, and repair again.",
)


def _beginning(way_forward: tuple[str, ...]) -> tuple[str, ...]:
    """Returns the first step if it has a command, and otherwise the first two."""
    return way_forward[: 1 if any(map(commands_in, way_forward[:1])) else 2]


class Risk(NamedTuple):
    """A possible effect that no precaution can prevent. The user must accept it in so many words."""

    text: str
    is_failover: bool = False
    """Whether services may stop or move."""
    needs_person: bool = False
    """Whether only an answer or an approved plan accepts it, even if its harm is at most an outage."""
    harm: Harm = Harm.OTHER
    subjects: tuple[str, ...] = ()
    """The resources, nodes or findings that it is about. With its harm, they identify it in a saved plan."""
    needs_ssh: bool = False
    """Whether it is due to a node that was not read."""
    excuses: str = ""
    """The code of the new finding that is accepted with it."""
    sentence: str = ""
    """What a person reads, if that is not `text`."""
    way_out: str = ""
    """What a person can do to avoid it."""


class Unchecked(NamedTuple):
    """What could not be checked before a change. It is only a note, unless it names the possible harm."""

    text: str
    is_unread_node: bool = False
    """Whether it only follows from a node that was not read."""
    harm: Harm | None = None
    subjects: tuple[str, ...] = ()
    """See `Risk.subjects`."""

    def risks(self) -> Iterator[Risk]:
        if self.harm is not None:
            yield Risk(
                self.text, harm=self.harm, subjects=self.subjects, needs_ssh=self.is_unread_node
            )


class Join(NamedTuple):
    """Nodes that are apart may meet. These are the things that hadoctor could not check before."""

    has_services: bool = False
    """Whether the cluster has a service, or an unread node may have one."""
    unread_nodes: tuple[str, ...] = ()
    unsearched_services: tuple[str, ...] = ()
    """The services of which an instance could run unnoticed on a node that was read."""
    unchecked_starts: tuple[str, ...] = ()
    """The services that a running Pacemaker waits to start, although they could be running unnoticed."""
    is_proxmox: bool = False

    def risks(self) -> Iterator[Risk]:
        unread = self.unread_nodes
        if unread:
            if self.is_proxmox:
                harm = "its /etc/pve may replace the cluster's; a node that was removed must not rejoin"
            else:
                harm = "its cluster configuration (CIB) may replace the one in use"
            harm = harm.replace("its", "their", 1) if unread[1:] else harm
            text = f"hadoctor has not checked {listed(unread)}, so {harm}"
            yield Risk(text, harm=Harm.CONFIGURATION, subjects=unread, needs_ssh=True)
        if services := self.unchecked_starts:
            text = (
                f"hadoctor cannot check whether {either(services)} was started manually. If it"
                " was, Pacemaker will start a second instance"
            )
            yield Risk(text, harm=Harm.SECOND_INSTANCE, subjects=services, needs_ssh=bool(unread))


Concern = Unmet | Risk | Unchecked | Join
"""What the check of an event can find."""


class NotPredicted(NamedTuple):
    """An effect that could not be predicted. It counts as a failover."""

    why: str
    is_postponed: bool = False
    """Whether it is predicted after earlier jobs, and before its own. It does not count until then."""


class Prediction(NamedTuple):
    lines: tuple[str, ...] = ()  # what will happen, for the user to read
    losses: frozenset[LiveLoss] = frozenset()
    """The losses at any time during the change."""
    lasting_losses: tuple[LiveLoss, ...] = ()
    """The losses that remain at its end."""
    objections: tuple[str, ...] = ()
    applies: bool = True
    """Whether the rollout's requirements hold. If not, another rollout of the procedure may apply."""
    isolated_nodes: frozenset[str] = frozenset()
    """The nodes that start corosync, but do not join the others."""
    joining: frozenset[str] = frozenset()
    """The nodes that gain members."""
    unsafe_stops: tuple[str, ...] = ()
    """Those objections that are about the stop or standby of a node."""
    affected: frozenset[str] = frozenset()
    """The primitives that are stopped, moved, demoted or reloaded at any time."""
    reactions: tuple[ClusterAction, ...] = ()
    """What Pacemaker does after an edit of the CIB, a cleanup, or the return of the quorum device."""
    risks: tuple[Risk, ...] = ()
    unmet: tuple[Unmet, ...] = ()
    """Those objections that are preconditions of an event."""
    unchecked: tuple[Unchecked, ...] = ()
    checked_events: frozenset[ClusterEvent] = frozenset()
    not_predicted: tuple[NotPredicted, ...] = ()
    already_down: frozenset[str] = frozenset()
    """The services for whose sake nothing is refused, as no client can use them anyway."""
    joins: tuple[Join, ...] = ()
    doubts: tuple[Unmet, ...] = ()
    """The preconditions that a person decides on. Each is also one of the `risks`."""
    programs: frozenset[str] = frozenset()
    """See `Approval.programs`."""
    other_effects: tuple[str, ...] = ()
    """The lines that describe neither the `reactions` nor the `losses`."""
    started: frozenset[str] = frozenset()
    """The primitives that a commit starts or moves, and that must be running afterwards."""
    promoted: frozenset[str] = frozenset()
    """Those that it promotes."""
    postponed: tuple[ClusterAction, ...] = ()
    """What a commit makes Pacemaker do once maintenance ends, or the resources are managed again."""

    @property
    def risk(self) -> str:
        """Returns the risks as one text, which is how JSON and saved plans have them."""
        return "; ".join(risk.text for risk in self.risks)

    @property
    def all_risks(self) -> tuple[Risk, ...]:
        """Returns the risks, together with those that follow from what was not checked."""
        gaps: tuple[Unchecked | Join, ...] = (*self.unchecked, *self.joins)
        return _united(self.risks, (risk for gap in gaps for risk in gap.risks()))

    @property
    def fenced_nodes(self) -> tuple[str, ...]:
        return tuple(sorted(loss.subject for loss in self.losses if loss.kind is LossKind.FENCED))

    @property
    def harms(self) -> frozenset[Harm]:
        """Returns the kinds of harm that may follow."""
        fencing = [Harm.FENCING] if self.fenced_nodes else []
        return frozenset((*(risk.harm for risk in self.all_risks), *fencing))

    def subjects_of(self, harm: Harm) -> tuple[str, ...]:
        """Returns the resources or nodes that may suffer this kind of harm."""
        risks = (risk for risk in self.all_risks if risk.harm is harm)
        return tuple(sorted({name for risk in risks for name in risk.subjects}))

    @property
    def is_dangerous(self) -> bool:
        """Returns whether anything worse than an outage may follow, such as lost data or a fencing."""
        return any(harm > Harm.OUTAGE for harm in self.harms)

    @property
    def needs_person(self) -> bool:
        return any(risk.needs_person for risk in self.risks)

    def with_doubts_as_risks(self) -> Prediction:
        """Turns the objections into a risk, if all of them only lack a fact."""
        doubts = tuple(item for item in self.unmet if item.risk)
        rest = self.without_answered(item.risk for item in doubts)
        return self if rest.objections else rest.with_doubts(doubts)

    def with_doubts(self, doubts: tuple[Unmet, ...]) -> Prediction:
        risks = (
            Risk(
                item.why,
                is_failover=True,
                needs_person=True,
                harm=item.harm,
                subjects=item.subjects,
                needs_ssh=item.needs_ssh,
                sentence=item.risk,
            )
            for item in doubts
        )
        return self.with_risks(risks).plus(Prediction(doubts=doubts))

    def without_answered(self, doubts: Iterable[str]) -> Prediction:
        answered = set(doubts)
        settled = {item.why for item in self.unmet if item.risk in answered}
        return self._replace(
            objections=tuple(why for why in self.objections if why not in settled),
            unmet=tuple(item for item in self.unmet if item.risk not in answered),
        )

    def with_risks(self, risks: Iterable[Risk]) -> Prediction:
        added = tuple(risks)
        return self.plus(Prediction(tuple(risk.text for risk in added), risks=added))

    def with_unpredictable(self, risk: Risk) -> Prediction:
        """Adds a risk that only the planner knows of, without adding it to `lines`."""
        return self._replace(risks=_united(self.risks, [risk]))

    def with_objections(self, objections: Iterable[str]) -> Prediction:
        return self._replace(objections=_united(self.objections, objections))

    def plus(self, other: Prediction) -> Prediction:
        """Returns a prediction with all that either of the two has."""
        return Prediction(
            lines=_united(self.lines, other.lines),
            losses=self.losses | other.losses,
            lasting_losses=_united(self.lasting_losses, other.lasting_losses),
            objections=_united(self.objections, other.objections),
            applies=self.applies and other.applies,
            isolated_nodes=self.isolated_nodes | other.isolated_nodes,
            joining=self.joining | other.joining,
            unsafe_stops=_united(self.unsafe_stops, other.unsafe_stops),
            affected=self.affected | other.affected,
            reactions=_united(self.reactions, other.reactions),
            risks=_united(self.risks, other.risks),
            unmet=_united(self.unmet, other.unmet),
            unchecked=_united(self.unchecked, other.unchecked),
            checked_events=self.checked_events | other.checked_events,
            not_predicted=_united(self.not_predicted, other.not_predicted),
            already_down=self.already_down | other.already_down,
            joins=_united(self.joins, other.joins),
            doubts=_united(self.doubts, other.doubts),
            programs=self.programs | other.programs,
            other_effects=_united(self.other_effects, other.other_effects),
            started=self.started | other.started,
            promoted=self.promoted | other.promoted,
            postponed=_united(self.postponed, other.postponed),
        )

    @property
    def effect_lines(self) -> tuple[str, ...]:
        """Returns the lines without those of the risks."""
        risks = {risk.text for risk in self.risks}
        return tuple(line for line in self.lines if line not in risks)

    @property
    def unknown_effects(self) -> tuple[str, ...]:
        """Returns why effects will still be unknown when the change is made."""
        return tuple(item.why for item in self.not_predicted if not item.is_postponed)

    def permits(self, events: frozenset[ClusterEvent]) -> bool:
        return not self.objections and events <= self.checked_events

    @property
    def way_forward(self) -> tuple[str, ...]:
        """Returns what the user can do about the objections."""
        if self.unmet:
            return self.unmet[0].way_forward
        return _OUTDATED_PEERS if self.isolated_nodes else _RESOLVE_FIRST

    @property
    def refusals(self) -> tuple[str, ...]:
        """Returns each objection on one line with the first way forward."""
        ways = {item.why: item.way_forward for item in self.unmet}
        return tuple(
            in_order(f"{why}.", *_beginning(ways.get(why, _RESOLVE_FIRST)))
            for why in self.objections
        )

    def approval(self, disruption: Disruption) -> Approval:
        """Returns what a user accepts with this prediction, for the time of the change."""
        doubts = frozenset(item.risk for item in self.doubts)
        return Approval(disruption, self.losses, self.affected, self.already_down, doubts)

    def final_approval(self, disruption: Disruption) -> Approval:
        """Returns what a user accepts with this prediction, for the verification at its end."""
        fencings = (loss for loss in self.losses if loss.kind is LossKind.FENCED)
        losses = frozenset((*self.lasting_losses, *fencings))
        return Approval(disruption, losses, self.affected, programs=self.programs)

    @property
    def outages(self) -> frozenset[LiveLoss]:
        """Returns the losses that clients notice, if only for the time of a move."""
        return frozenset(loss for loss in self.losses if loss.kind in _OUTAGES)

    @property
    def interrupts(self) -> bool:
        return any(loss.kind not in (LossKind.LINK, LossKind.FENCING) for loss in self.losses)

    @property
    def disruption(self) -> Disruption:
        risks_services = any(risk.is_failover for risk in self.risks)
        if self.interrupts or risks_services or self.unknown_effects:
            return Disruption.FAILOVER
        return Disruption.NONE


def not_predicted(why: str) -> Prediction:
    return Prediction(not_predicted=(NotPredicted(why),))


def _united(first: Iterable[T], second: Iterable[T]) -> tuple[T, ...]:
    return tuple(dict.fromkeys((*first, *second)))
