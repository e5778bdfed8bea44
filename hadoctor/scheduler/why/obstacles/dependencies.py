"""Obstacles in orders, colocations and tickets."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from xml.etree.ElementTree import Element, SubElement

from hadoctor.command import mentioned, sh
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.constraints import (
    INFINITY,
    Colocation,
    Constraint,
    ConstraintMember,
    Location,
    Order,
    Ticket,
)
from hadoctor.phrase import quoted
from hadoctor.scheduler.why.answer import Factor, FactorKind
from hadoctor.scheduler.why.obstacles import Obstacle, RemedyOption
from hadoctor.scheduler.why.obstacles.cib_draft import CibDraft
from hadoctor.scheduler.why.obstacles.cluster_view import ClusterView

_KINDS = {
    Order: FactorKind.ORDER,
    Colocation: FactorKind.COLOCATION,
    Ticket: FactorKind.NEEDS_TICKET,
}
_ACTION_PREDICATES = {
    "start": "starts",
    "stop": "stops",
    "promote": "is promoted",
    "demote": "is demoted",
}
_ACTION_NOUNS = {
    "stop": "the stop of ",
    "promote": "the promotion of ",
    "demote": "the demotion of ",
}


def dependency_obstacles(cluster: ClusterView) -> Iterator[Obstacle]:
    for constraint in cluster.pacemaker.constraints:
        if not isinstance(constraint, Location):
            yield Dependency(cluster, constraint)
    for name in dict.fromkeys(ticket.ticket for ticket in cluster.pacemaker.tickets):
        state = _ticket_state(cluster.cib, name)
        granted, standby = (values.boolean(state.get(key, "")) for key in ("granted", "standby"))
        if standby or not granted:
            yield UnavailableTicket(cluster, name, granted=bool(granted), standby=bool(standby))


def _ticket_state(draft: CibDraft, ticket: str) -> Element:
    tickets = draft.section("status/tickets")
    state = next((child for child in tickets if child.get("id") == ticket), None)
    return SubElement(tickets, "ticket_state", id=ticket) if state is None else state


def _role_prefix(member: ConstraintMember) -> str:
    """Returns the words for the role of a member, such as `the promoted `; empty for the default role."""
    role = (member.role or "").lower()
    if is_promoted(role):
        return "the promoted "
    return "" if role in ("", "started") else f"the {role} "


class Dependency(Obstacle):
    """An order, colocation or ticket constraint."""

    def __init__(self, cluster: ClusterView, constraint: Constraint) -> None:
        super().__init__(cluster)
        self.constraint, self.kind = constraint, _KINDS[type(constraint)]
        named = (cluster.pacemaker.resources_named(member.name) for member in constraint.members())
        self.resources = tuple(
            dict.fromkeys(resource.id for resources in named for resource in resources)
        )
        self.noun = constraint.kind.removeprefix("rsc_").replace("ticket", "ticket constraint")

    def lift(self, draft: CibDraft) -> None:
        draft.remove_constraint(self.constraint.id)

    def as_factor(self) -> Factor:
        constraint = self.constraint
        name = f"{self.noun} '{constraint.id}'"
        if self.kind is FactorKind.COLOCATION and abs(constraint.score or 0) < INFINITY:
            name += f" (score {constraint.score or 0})"
        if attribute := constraint.element.get("node-attribute"):
            name += f" (by the node attribute '{attribute}')"
        return self._factor(f"{name}: {self._clause()}", constraint.span, constraint.id)

    def _clause(self) -> str:
        constraint, describe = self.constraint, self.cluster.describe_resource
        # The text names at most six members.
        names = quoted([member.name for member in constraint.members()], 6)
        if isinstance(constraint, Ticket):
            return f"ticket '{constraint.ticket}' is required for {names}"
        if isinstance(constraint, Order):
            if not (constraint.first and constraint.then):
                return f"{names} depend on each other in this sequence"
            first_action = constraint.first.role or "start"
            predicate = _ACTION_PREDICATES.get(constraint.then.role or first_action, "acts")
            awaited = f"{_ACTION_NOUNS.get(first_action, '')}{describe(constraint.first.name)}"
            return f"'{constraint.then.name}' {predicate} after {awaited}"
        score = constraint.score or 0
        verb = "must" if abs(score) >= INFINITY else "should"
        verb += " not run" if score < 0 else " run"
        if not (isinstance(constraint, Colocation) and constraint.dependent and constraint.primary):
            return f"{names} {verb} together"
        dependent = f"{_role_prefix(constraint.dependent)}'{constraint.dependent.name}'"
        return (
            f"{dependent} {verb} with"
            f" {_role_prefix(constraint.primary)}{describe(constraint.primary.name)}"
        )

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        id_ = self.constraint.id
        text = f"if it is not needed, remove {self.noun} '{id_}'"
        yield self._lifting_option(text, self.cluster.shell.delete_constraint(id_))


class UnavailableTicket(Obstacle):
    """A ticket that is not granted, or is in standby."""

    kind = FactorKind.TICKET

    def __init__(self, cluster: ClusterView, ticket: str, *, granted: bool, standby: bool) -> None:
        super().__init__(cluster)
        self.ticket, self.granted, self.standby = ticket, granted, standby

    def lift(self, draft: CibDraft) -> None:
        _ticket_state(draft, self.ticket).attrib.update(granted="true", standby="false")

    def as_factor(self) -> Factor:
        state = "is in standby" if self.granted else "is not granted to this site"
        return self._factor(f"ticket '{self.ticket}' {state}", id_=self.ticket)

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        commands = []
        if self.standby:
            commands.append(sh("crm_ticket --ticket {} --activate", self.ticket))
        text = "activate the ticket"
        if not self.granted:
            commands.append(sh("crm_ticket --ticket {} --grant --force", self.ticket))
            booth = sh("booth grant -- {}", self.ticket)
            text = f"grant the ticket, but only if no other site has it (with booth: {mentioned(booth)})"
        yield self._lifting_option(text, *commands)
