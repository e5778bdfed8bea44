"""A simulated cluster that takes one commit after the other."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, plain
from hadoctor.model import versions
from hadoctor.model.crm.objects import deep
from hadoctor.model.pacemaker import relations, values
from hadoctor.model.pacemaker.constraints import Colocation, Order
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.placement import writers
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.versions import Part, mixed, objects, with_unique_ids
from hadoctor.scheduler.graph import GraphAction, Places, foresee, read_graph
from hadoctor.scheduler.plan.pacemaker import Action, Cause, Edit, Effects, Kind, Note
from hadoctor.scheduler.plan.pacemaker.status import Status, parsed
from hadoctor.scheduler.preview import STEPS, smallest
from hadoctor.scheduler.simulate import Scheduler, SchedulerError, TooSlowError
from hadoctor.scheduler.start import reached_by
from hadoctor.source import Span
from hadoctor.syntax.derived import origin
from hadoctor.syntax.element import Element

RESERVE = 20.0
"""Seconds that the search for causes leaves to the remaining commits."""
_HOLDS = {"maintenance-mode": True, "maintenance": True, "is-managed": False}
"""The settings and values that keep the cluster from acting."""


class Trial:
    def __init__(self, scheduler: Scheduler, pacemaker: Pacemaker, status: Status) -> None:
        self._scheduler = scheduler
        self.pacemaker, self.status = pacemaker, status
        self._first = pacemaker, status.copy()
        self._unheld = None if any(_holds(pacemaker.configuration)) else pacemaker
        """The last configuration without any maintenance."""
        self._places: dict[Part, Span] = {}
        self._unchanged = react(scheduler, status, pacemaker, pacemaker)
        self.pending = tuple(self._unchanged.actions)
        self.commits: list[Effects] = []
        self.rejected: list[Note] = []
        self.unknown: list[Note] = []
        self.warnings: list[Note] = []
        self.assumed: list[str] = []

    def state(self) -> ClusterState:
        """Where the resources run once the cluster is at rest."""
        return self._scheduler.run(self.status.cib(self.pacemaker)).state

    def commit(
        self,
        configuration: Element,
        places: Mapping[Part, Span],
        other: Edit | None = None,
    ) -> None:
        """`places`: the commands that changed its parts. `other`: a change that was made to the status."""
        old, new = self.pacemaker, self._model(with_unique_ids(configuration))
        reaction = react(self._scheduler, self.status, old, new)
        anyway = () if self.commits else self.pending
        if own := self._also_caused(self._unchanged, old, new) if anyway else None:
            self.status, reaction, anyway = self._unchanged.status, own, ()
        self._places |= places
        base = old
        if not any(_holds(new.configuration)):
            # At the end of maintenance, the causes are among the edits that were made during it.
            base, self._unheld = self._unheld or old, new
        self.warnings += _renamed(old, new, reaction.actions)
        effects = self._effects(
            self.status, base, new, reaction, anyway, places if base is old else self._places
        )
        if other is not None:
            cause = Cause((other,), effects.actions, {})
            effects = (
                Effects(effects.actions, (cause,)) if cause.actions else Effects((), (), (other,))
            )
        self.commits.append(effects)
        self.pacemaker, self.status = new, reaction.status

    def after_maintenance(self) -> Effects:
        """Only what the change adds to the end of maintenance, and has not done yet."""
        if not any(_holds(self.pacemaker.configuration)):
            return Effects()
        first, status = self._first
        old, new = (self._model(managed(one.configuration)) for one in (first, self.pacemaker))
        unchanged = react(self._scheduler, status, old, old)
        if own := self._also_caused(unchanged, old, new):
            return self._effects(unchanged.status, old, new, own, (), self._places)
        reaction = react(self._scheduler, self.status, old, new)
        anyway = tuple(unchanged.actions)
        return self._effects(self.status, old, new, reaction, anyway, self._places)

    def _also_caused(self, unchanged: Reaction, old: Pacemaker, new: Pacemaker) -> Reaction | None:
        """The reaction after the pending actions, if it repeats one of them. A pending restart must
        not hide that of the change: it may only come from names that a bundle has replaced."""
        pending = {action for action in unchanged.actions if action.kind.disturbs}
        if not pending or not unchanged.at_rest:
            return None
        reaction = react(self._scheduler, unchanged.status, old, new)
        return reaction if pending.intersection(reaction.actions) else None

    def _model(self, configuration: Element) -> Pacemaker:
        return Pacemaker(configuration, self.pacemaker.target, notation="cib")

    def _effects(
        self,
        status: Status,
        old: Pacemaker,
        new: Pacemaker,
        reaction: Reaction,
        anyway: tuple[Action, ...],
        places: Mapping[Part, Span],
    ) -> Effects:
        self.assumed += reaction.assumed
        if not reaction.at_rest:
            self.unknown.append(Note("the cluster never settles: there are always new actions"))
        actions = tuple(action for action in reaction.actions if action not in anyway)
        before, after = objects(old.configuration), objects(new.configuration)
        split = versions.split(before, after)
        described = [
            Edit(
                versions.describe(parts, before, after),
                versions.place(parts, before, after, places),
            )
            for parts in split
        ]
        transitions = 1 + max(reaction.actions.values(), default=0)

        def ask(chosen: Chosen) -> Mapping[Action, int]:
            if self._scheduler.left < RESERVE:
                raise LimitError
            parts = (part for number in sorted(chosen) for part in split[number])
            some = self._model(mixed(before, after, parts, old.configuration))
            try:
                return react(self._scheduler, status, old, some, transitions).actions
            except TooSlowError:
                raise LimitError from None
            except SchedulerError:  # These edits are not valid without others.
                return {}

        def cause(chosen: Chosen, own: list[Action], *, minimal: bool = True) -> Cause:
            edited = {part.key.name for number in chosen for part in split[number]}
            return Cause(
                tuple(described[number] for number in sorted(chosen)),
                tuple(own),
                links({one.resource for one in own}, edited, new),
                frozenset(one for one in own if reaction.actions[one]),
                minimal,
            )

        found, harmless = blame(len(split), actions, ask)
        causes = [cause(chosen, found[chosen]) for chosen in sorted(found, key=sorted)]
        every = frozenset(range(len(split)))
        left = [action for action in actions if not any(action in own for own in found.values())]
        untried = every.difference(harmless, *found)
        if left or untried:
            causes.append(cause(every if left else untried, left, minimal=False))
        return Effects(actions, tuple(causes), tuple(described[n] for n in sorted(harmless)))


def _renamed(old: Pacemaker, new: Pacemaker, actions: Iterable[Action]) -> Iterator[Note]:
    """To Pacemaker, a renamed resource is an orphan and an unrelated new one."""
    stopped = {
        action.resource for action in actions if action.kind is Kind.STOP
    } - new.resources.keys()
    started = {
        action.resource for action in actions if action.kind is Kind.START
    } - old.resources.keys()
    for before in (primitive for primitive in old.primitives if primitive.id in stopped):
        for after in (primitive for primitive in new.primitives if primitive.id in started):
            if (before.agent, parameters(before, old)) == (after.agent, parameters(after, new)):
                text = f"'{after.id}' may start before '{before.id}' has stopped: stop that first"
                yield Note(text, origin(after.span))


def _holds(
    configuration: Element,
) -> Iterator[tuple[Element, Element]]:
    for around in configuration.walk():
        for pair in around.all("nvpair"):
            name = pair.get("name") or ""
            if name in _HOLDS and values.boolean(pair.get("value") or "") is _HOLDS[name]:
                yield around, pair


def managed(configuration: Element) -> Element:
    copy = deep(configuration)
    for around, pair in list(_holds(copy)):
        around.children.remove(pair)
    return copy


# What a cluster does with a new configuration, transition by transition, until it is at rest.

READY = "1"
"""The promotion score of a copy that starts. It must not take the role from a running copy."""
_STARTS = (Kind.START, Kind.RESTART, Kind.MOVE, Kind.MIGRATE, Kind.RELOAD)


class Reaction(NamedTuple):
    actions: dict[Action, int]
    """Each with the number of its transition, from 0."""
    status: Status
    at_rest: bool
    assumed: tuple[str, ...]


def react(
    scheduler: Scheduler, status: Status, old: Pacemaker, new: Pacemaker, transitions: int = STEPS
) -> Reaction:
    """`status` belongs to `old`. After the last of `transitions`, it is not brought up to date."""
    status = status.copy()
    status.compare_secrets(set(with_other_parameters(old, new)))
    actions: dict[Action, int] = {}
    assumed = list(_new_scores(scheduler, status, old, new))
    for number in range(transitions):
        cib = status.cib(new)
        first = cib if number or new is old else status.cib(new, validate=True)
        graph = read_graph(parsed(scheduler.plan(first)[1]))
        found = read(graph, partial(_running, scheduler, cib))
        actions |= {action: number for action in found.actions if action not in actions}
        if not found.actions and not found.cleared and (number or not found.probes):
            return Reaction(actions, status, True, tuple(assumed))
        if number + 1 < transitions:
            status = status.after(scheduler.run(cib).cib)
            for resource, node in found.cleared:
                status.clean_up({plain(resource)}, node)
            started = {plain(action.resource) for action in found.actions if action.kind in _STARTS}
            status.record_agents(
                primitive for primitive in new.primitives if primitive.id in started
            )
            assumed += _as_agents(status, found.actions, old, new)
    return Reaction(actions, status, False, tuple(assumed))


def _running(scheduler: Scheduler, cib: bytes) -> Places:
    return foresee(scheduler, cib).now


def with_other_parameters(old: Pacemaker, new: Pacemaker) -> Iterator[str]:
    for primitive in new.primitives:
        before = old.resources.get(primitive.id)
        if before is None or parameters(before, old) != parameters(primitive, new):
            yield primitive.id


def parameters(resource: Resource, pacemaker: Pacemaker) -> set[tuple[str | None, str | None]]:
    owners = filter(None, (resource.template, *(one.element for one in resource.lineage)))
    sets = (around for owner in owners for around in owner.all("instance_attributes"))
    named = (pacemaker.find(one.get("id-ref") or "") or one for one in sets)
    pairs = (
        pacemaker.find(one.get("id-ref") or "") or one for s in named for one in s.all("nvpair")
    )
    return {(pair.get("name"), pair.get("value")) for pair in pairs}


def _new_scores(
    scheduler: Scheduler, status: Status, old: Pacemaker, new: Pacemaker
) -> Iterator[str]:
    """A running resource that becomes promotable gets its scores from its next monitor."""
    known = (
        old.resources.get(primitive.id) for primitive in new.primitives if primitive.promotable
    )
    names = {one.id for one in known if one and one.promotable is False}
    for one in scheduler.run(status.cib(old)).state.resources if names else ():
        for node in one.nodes if plain(one.id) in names else ():
            yield from _score(status, plain(one.id), node)


def _score(status: Status, name: str, node: str) -> Iterator[str]:
    if status.attribute(node, f"master-{name}") is None:
        status.set_attribute(node, f"master-{name}", READY)
        yield f"the agent of '{plain(name)}' lets each new copy be promoted, and prefers none"


def _as_agents(
    status: Status, actions: Iterable[Action], old: Pacemaker, new: Pacemaker
) -> Iterator[str]:
    """Changes the status as the agents would, and yields what that assumes."""
    stopped, started = ({r.id: name for name, r in writers(one).items()} for one in (old, new))
    for kind, name, node, _ in actions:
        if kind in (Kind.STOP, Kind.MOVE):
            status.set_attribute(node, f"master-{name}", None)
        if kind in (Kind.STOP, Kind.MOVE, Kind.RESTART) and name in stopped:
            status.set_attribute(node, stopped[name], None)
    for kind, name, node, to in actions:
        resource = new.resources.get(plain(name))
        if resource is None:
            continue
        if kind in _STARTS:
            status.started_with([resource], to or node)
        if kind in _STARTS and name in started:
            status.set_attribute(to or node, started[name], str(reached_by(resource)))
            yield f"'{name}' reaches all its hosts"
        if kind in (Kind.START, Kind.MOVE) and resource.promotable:
            yield from _score(status, name, to or node)
        elif kind is Kind.RESTART and resource.promotable:
            yield f"the agent of '{resource.id}' keeps its promotion scores after a restart"


# Which edits cause each action: the scheduler is asked about the old configuration with some of them.

TRIES = 100
"""The most sets of edits that are tried for one commit."""
ALONE = 16
"""Up to so many edits without an action are also tried one by one, as they may cancel each other."""
Chosen = frozenset[int]
"""Edits, by their number."""


class LimitError(Exception):
    """The search has no more runs or time."""


def blame(
    count: int, actions: Sequence[Action], ask: Callable[[Chosen], Collection[Action]]
) -> tuple[dict[Chosen, list[Action]], Chosen]:
    """The smallest sets of edits with their actions, and the edits that were shown to cause none. `ask`
    may raise LimitError; some actions and edits are then in neither."""
    every = frozenset(range(count))
    known: dict[Chosen, Collection[Action]] = {every: actions, frozenset(): ()}

    def caused(edits: Iterable[int]) -> list[Action]:
        if (chosen := frozenset(edits)) not in known:
            if len(known) > TRIES:
                raise LimitError
            known[chosen] = ask(chosen)
        return [action for action in actions if action in known[chosen]]

    found: dict[Chosen, list[Action]] = {}

    def search(action: Action, among: Chosen) -> None:
        # One search usually explains all actions of a group, and the cache makes the others free.
        chosen = frozenset(smallest(sorted(among), lambda some: action in caused(some)))
        found.setdefault(chosen, []).append(action)

    with suppress(LimitError):
        for action in actions if count else ():
            search(action, every)
        # Of two edits that are each enough, only one has been found so far.
        while more := caused(rest := every.difference(*found)):
            for action in more:
                search(action, rest)
        for number in sorted(rest) if actions and len(rest) <= ALONE else ():
            if alone := caused([number]):
                found[frozenset([number])] = alone
        return found, every.difference(*found)
    return found, frozenset()


def links(names: Collection[str], edited: Collection[str], pacemaker: Pacemaker) -> dict[str, str]:
    """For the resources with an action: the group or constraint that ties them to another one."""
    active = {one.id for name in names for one in _lineage(name, pacemaker)}
    found = {}
    for name in names:
        lineage = _lineage(name, pacemaker)
        if not any(one.id in edited for one in lineage if one.kind != "group" or name in edited):
            found[name] = next(_ties(lineage, active, pacemaker), "")
    return {name: text for name, text in found.items() if text}


def _lineage(name: str, pacemaker: Pacemaker) -> tuple[Resource, ...]:
    resource = pacemaker.resources.get(plain(name))
    return resource.lineage if resource else ()


def _ties(lineage: Sequence[Resource], active: set[str], pacemaker: Pacemaker) -> Iterator[str]:
    if lineage[1:] and (group := lineage[1]).kind == "group":
        earlier = group.children[: group.children.index(lineage[0])]
        if any(one.id in active for one in earlier):
            yield f"later in group '{group.id}'"
    own = {one.id for one in lineage}
    constraints: list[Order | Colocation] = [*pacemaker.orders, *pacemaker.colocations]
    for constraint in constraints:
        for first, second in relations.pairs(constraint):
            is_order = isinstance(constraint, Order)
            needed, dependent = (first, second) if is_order else (second, first)
            if dependent.name in own and needed.name in active - own:
                yield f"{'order' if is_order else 'colocation'} '{constraint.id}'"


# The actions in a transition graph, which has only those that can run.


class Graph(NamedTuple):
    actions: tuple[Action, ...]
    cleared: tuple[tuple[str, str], ...]
    """Resources and the nodes where their failures are forgotten, as after a change of a parameter."""
    probes: bool


def read(graph: Iterable[GraphAction], running: Callable[[], Places]) -> Graph:
    """`running`: where the resources run. The graph does not say which of them fencing stops."""
    nodes: dict[str, dict[str, list[str]]] = defaultdict(lambda: defaultdict(list))
    actions, cleared, probes = [], [], False
    for action in graph:
        operation, name, node = action.operation, action.resource, action.node
        if action.tag == "crm_event" and action.is_fencing:
            actions.append(Action(Kind.FENCE, "", node))
        elif action.tag == "crm_event" and operation == "clear_failcount":
            cleared.append((name, node))
        elif action.tag == "rsc_op" and operation == "migrate_to":
            nodes[name]["migrated"].append(node)
            target = action.attributes.get("CRM_meta_migrate_target", "")
            actions.append(Action(Kind.MIGRATE, name, node, target))
        elif action.tag == "rsc_op":
            nodes[name][operation.removesuffix("-agent")].append(node)
            probes |= operation == "monitor" and action.key.endswith("_0")
    fenced = {action.node for action in actions if action.kind is Kind.FENCE}
    for name, places in running().items() if fenced else ():
        nodes[name]["stop"] += fenced.intersection(places)
    actions += (action for name, where in nodes.items() for action in _of_resource(name, where))
    order = list(Kind)
    actions.sort(key=lambda one: order.index(one.kind))
    return Graph(tuple(dict.fromkeys(actions)), tuple(cleared), probes)


def _of_resource(name: str, nodes: dict[str, list[str]]) -> Iterator[Action]:
    stops, starts = set(nodes["stop"]) - set(nodes["migrated"]), set(nodes["start"])
    left, reached = sorted(stops - starts), sorted(starts - stops)
    moves = list(zip(left, reached, strict=False))
    yield from (Action(Kind.MOVE, name, *both) for both in moves)
    for kind, where in (
        (Kind.RESTART, stops & starts),
        (Kind.STOP, left[len(moves) :]),
        (Kind.START, reached[len(moves) :]),
        *((kind, nodes[kind.value]) for kind in (Kind.DEMOTE, Kind.PROMOTE, Kind.RELOAD)),
    ):
        yield from (Action(kind, name, node) for node in sorted(where))
