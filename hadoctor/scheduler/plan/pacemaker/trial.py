"""Simulates how a cluster reacts to a series of commits, and finds the edits that cause each action."""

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
"""The time in seconds that the search for causes leaves for the remaining commits."""
_HOLDS = {"maintenance-mode": True, "maintenance": True, "is-managed": False}
"""The settings and values that keep the cluster from acting."""


class Trial:
    """A simulated cluster that takes one commit after the other, and collects their effects."""

    def __init__(self, scheduler: Scheduler, pacemaker: Pacemaker, status: Status) -> None:
        self._scheduler = scheduler
        self.pacemaker, self.status = pacemaker, status
        self._initial = pacemaker, status.copy()
        self._unheld = None if any(_holds(pacemaker.configuration)) else pacemaker
        """The last configuration without any maintenance."""
        self._edit_spans: dict[Part, Span] = {}
        self._unchanged = react(scheduler, status, pacemaker, pacemaker)
        self.pending = tuple(self._unchanged.actions)
        self.commits: list[Effects] = []
        self.rejected: list[Note] = []
        self.unknown: list[Note] = []
        self.warnings: list[Note] = []
        self.assumed: list[str] = []

    def state(self) -> ClusterState:
        """Returns the state of the cluster after its next transition."""
        return self._scheduler.run(self.status.cib(self.pacemaker)).state

    def commit(
        self,
        configuration: Element,
        edit_spans: Mapping[Part, Span],
        status_edit: Edit | None = None,
    ) -> None:
        """Simulates a new configuration, and appends its effects to `commits`.

        `edit_spans` maps each changed part to the command that changed it. `status_edit` describes a change
        that was made to the status instead."""
        old, new = self.pacemaker, self._build_model(with_unique_ids(configuration))
        reaction = react(self._scheduler, self.status, old, new)
        pending = () if self.commits else self.pending
        if repeated := self._also_caused(self._unchanged, old, new) if pending else None:
            self.status, reaction, pending = self._unchanged.status, repeated, ()
        self._edit_spans |= edit_spans
        base = old
        if not any(_holds(new.configuration)):
            # At the end of maintenance, the causes are among the edits that were made during it.
            base, self._unheld = self._unheld or old, new
        self.warnings += _renamed(old, new, reaction.actions)
        effects = self._explain_reaction(
            self.status,
            base,
            new,
            reaction,
            pending,
            edit_spans if base is old else self._edit_spans,
        )
        if status_edit is not None:
            cause = Cause((status_edit,), effects.actions, {})
            effects = (
                Effects(effects.actions, (cause,))
                if cause.actions
                else Effects((), (), (status_edit,))
            )
        self.commits.append(effects)
        self.pacemaker, self.status = new, reaction.status

    def after_maintenance(self) -> Effects:
        """Returns the actions that the change adds to the end of maintenance, and that have not run yet."""
        if not any(_holds(self.pacemaker.configuration)):
            return Effects()
        initial, status = self._initial
        old, new = (
            self._build_model(managed(model.configuration)) for model in (initial, self.pacemaker)
        )
        unchanged = react(self._scheduler, status, old, old)
        if repeated := self._also_caused(unchanged, old, new):
            return self._explain_reaction(
                unchanged.status, old, new, repeated, (), self._edit_spans
            )
        reaction = react(self._scheduler, self.status, old, new)
        pending = tuple(unchanged.actions)
        return self._explain_reaction(self.status, old, new, reaction, pending, self._edit_spans)

    def _also_caused(self, unchanged: Reaction, old: Pacemaker, new: Pacemaker) -> Reaction | None:
        """Returns the reaction to the change after the pending actions, if it repeats one of them.

        A pending restart must not hide a restart that the change causes: it may only come from names that a
        support bundle has replaced."""
        pending = {action for action in unchanged.actions if action.kind.disturbs}
        if not pending or not unchanged.settled:
            return None
        reaction = react(self._scheduler, unchanged.status, old, new)
        return reaction if pending.intersection(reaction.actions) else None

    def _build_model(self, configuration: Element) -> Pacemaker:
        return Pacemaker(configuration, self.pacemaker.target, notation="cib")

    def _explain_reaction(
        self,
        status: Status,
        old: Pacemaker,
        new: Pacemaker,
        reaction: Reaction,
        pending: tuple[Action, ...],
        edit_spans: Mapping[Part, Span],
    ) -> Effects:
        """Returns the actions of a reaction other than `pending`, with the edits that cause them."""
        self.assumed += reaction.assumed
        if not reaction.settled:
            self.unknown.append(Note("the cluster never settles: there are always new actions"))
        actions = tuple(action for action in reaction.actions if action not in pending)
        before, after = objects(old.configuration), objects(new.configuration)
        split = versions.split(before, after)
        described = [
            Edit(
                versions.describe(parts, before, after),
                versions.place(parts, before, after, edit_spans),
            )
            for parts in split
        ]
        transitions = 1 + max(reaction.actions.values(), default=0)

        def ask(chosen: Chosen) -> Mapping[Action, int]:
            if self._scheduler.seconds_left < RESERVE:
                raise LimitError
            parts = (part for number in sorted(chosen) for part in split[number])
            variant = self._build_model(mixed(before, after, parts, old.configuration))
            try:
                return react(self._scheduler, status, old, variant, transitions).actions
            except TooSlowError:
                raise LimitError from None
            except SchedulerError:  # These edits are not valid without others.
                return {}

        def cause(chosen: Chosen, caused: list[Action], *, minimal: bool = True) -> Cause:
            edited = {part.key.name for number in chosen for part in split[number]}
            return Cause(
                tuple(described[number] for number in sorted(chosen)),
                tuple(caused),
                links({action.resource for action in caused}, edited, new),
                frozenset(action for action in caused if reaction.actions[action]),
                minimal,
            )

        by_edits, harmless = blame(len(split), actions, ask)
        causes = [cause(chosen, by_edits[chosen]) for chosen in sorted(by_edits, key=sorted)]
        all_edits = frozenset(range(len(split)))
        unexplained = [
            action
            for action in actions
            if not any(action in caused for caused in by_edits.values())
        ]
        untried = all_edits.difference(harmless, *by_edits)
        if unexplained or untried:
            causes.append(cause(all_edits if unexplained else untried, unexplained, minimal=False))
        return Effects(
            actions, tuple(causes), tuple(described[number] for number in sorted(harmless))
        )


def _renamed(old: Pacemaker, new: Pacemaker, actions: Iterable[Action]) -> Iterator[Note]:
    """Yields a warning for each resource that seems to be renamed.

    To Pacemaker, a renamed resource is an orphan and an unrelated new one."""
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
    """Yields each setting that keeps the cluster from acting, as its set and its `nvpair`."""
    for nvset in configuration.walk():
        for pair in nvset.all("nvpair"):
            name = pair.get("name") or ""
            if name in _HOLDS and values.boolean(pair.get("value") or "") is _HOLDS[name]:
                yield nvset, pair


def managed(configuration: Element) -> Element:
    """Returns a copy of the configuration without maintenance and without unmanaged resources."""
    copy = deep(configuration)
    for nvset, pair in list(_holds(copy)):
        nvset.children.remove(pair)
    return copy


# What a cluster does with a new configuration, transition by transition, until it is idle.

READY = "1"
"""The promotion score of an instance that starts. It is low, so as not to take the role from a running
instance."""
_STARTS = (Kind.START, Kind.RESTART, Kind.MOVE, Kind.MIGRATE, Kind.RELOAD)


class Reaction(NamedTuple):
    """The actions that follow a commit, and the status after them."""

    actions: dict[Action, int]
    """Maps each action to the number of its transition, from 0."""
    status: Status
    settled: bool
    assumed: tuple[str, ...]


def react(
    scheduler: Scheduler, status: Status, old: Pacemaker, new: Pacemaker, transitions: int = STEPS
) -> Reaction:
    """Simulates up to `transitions` transitions after the configuration changes from `old` to `new`.

    `status` belongs to `old`. The returned status does not include the last permitted transition."""
    status = status.copy()
    status.compare_secrets(set(with_other_parameters(old, new)))
    actions: dict[Action, int] = {}
    assumed = list(_new_scores(scheduler, status, old, new))
    for number in range(transitions):
        cib = status.cib(new)
        planned_cib = cib if number or new is old else status.cib(new, validate=True)
        graph = read_graph(parsed(scheduler.plan(planned_cib)[1]))
        planned = read(graph, partial(_running, scheduler, cib))
        actions |= {action: number for action in planned.actions if action not in actions}
        if not planned.actions and not planned.cleared and (number or not planned.probes):
            return Reaction(actions, status, True, tuple(assumed))
        if number + 1 < transitions:
            status = status.after(scheduler.run(cib).cib)
            for resource, node in planned.cleared:
                status.clean_up({plain(resource)}, node)
            started = {
                plain(action.resource) for action in planned.actions if action.kind in _STARTS
            }
            status.record_agents(
                primitive for primitive in new.primitives if primitive.id in started
            )
            assumed += _as_agents(status, planned.actions, old, new)
    return Reaction(actions, status, False, tuple(assumed))


def _running(scheduler: Scheduler, cib: bytes) -> Places:
    return foresee(scheduler, cib).now


def with_other_parameters(old: Pacemaker, new: Pacemaker) -> Iterator[str]:
    """Yields the primitives that are new or whose parameters have changed."""
    for primitive in new.primitives:
        before = old.resources.get(primitive.id)
        if before is None or parameters(before, old) != parameters(primitive, new):
            yield primitive.id


def parameters(resource: Resource, pacemaker: Pacemaker) -> set[tuple[str | None, str | None]]:
    owners = filter(None, (resource.template, *(ancestor.element for ancestor in resource.lineage)))
    sets = (nvset for owner in owners for nvset in owner.all("instance_attributes"))
    resolved = (pacemaker.find(nvset.get("id-ref") or "") or nvset for nvset in sets)
    pairs = (
        pacemaker.find(pair.get("id-ref") or "") or pair
        for nvset in resolved
        for pair in nvset.all("nvpair")
    )
    return {(pair.get("name"), pair.get("value")) for pair in pairs}


def _new_scores(
    scheduler: Scheduler, status: Status, old: Pacemaker, new: Pacemaker
) -> Iterator[str]:
    """Sets promotion scores for running resources that become promotable, and yields what that assumes.

    In a real cluster, they get their scores from their next monitor."""
    previous = (
        old.resources.get(primitive.id) for primitive in new.primitives if primitive.promotable
    )
    names = {resource.id for resource in previous if resource and resource.promotable is False}
    for instance in scheduler.run(status.cib(old)).state.resources if names else ():
        for node in instance.nodes if plain(instance.id) in names else ():
            yield from _score(status, plain(instance.id), node)


def _score(status: Status, name: str, node: str) -> Iterator[str]:
    """Sets a promotion score unless the node has one, and yields that assumption."""
    if status.attribute(node, f"master-{name}") is None:
        status.set_attribute(node, f"master-{name}", READY)
        yield f"the agent of '{plain(name)}' lets each new copy be promoted, and prefers none"


def _as_agents(
    status: Status, actions: Iterable[Action], old: Pacemaker, new: Pacemaker
) -> Iterator[str]:
    """Updates the status as the agents would, and yields what that assumes."""
    stopped, started = (
        {writer.id: name for name, writer in writers(model).items()} for model in (old, new)
    )
    for kind, name, node, _ in actions:
        if kind in (Kind.STOP, Kind.MOVE):
            status.set_attribute(node, f"master-{name}", None)
        if kind in (Kind.STOP, Kind.MOVE, Kind.RESTART) and name in stopped:
            status.set_attribute(node, stopped[name], None)
    for kind, name, node, destination in actions:
        resource = new.resources.get(plain(name))
        if resource is None:
            continue
        if kind in _STARTS:
            status.record_restart_parameters([resource], destination or node)
        if kind in _STARTS and name in started:
            status.set_attribute(destination or node, started[name], str(reached_by(resource)))
            yield f"'{name}' reaches all its hosts"
        if kind in (Kind.START, Kind.MOVE) and resource.promotable:
            yield from _score(status, name, destination or node)
        elif kind is Kind.RESTART and resource.promotable:
            yield f"the agent of '{resource.id}' keeps its promotion scores after a restart"


# Which edits cause each action: the scheduler is asked about the old configuration with some of them.

TRIES = 100
"""The maximum number of sets of edits that are tried for one commit."""
ALONE = 16
"""Up to this many edits without an action are also tried one by one, as they may cancel each other."""
Chosen = frozenset[int]
"""A set of edits, by their numbers."""


class LimitError(Exception):
    """The search has no more runs or time."""


def blame(
    count: int, actions: Sequence[Action], ask: Callable[[Chosen], Collection[Action]]
) -> tuple[dict[Chosen, list[Action]], Chosen]:
    """Returns the smallest sets of edits with their actions, and the edits that were shown to cause none.

    `count` is the number of edits, and `ask` returns the actions that a set of them causes. If `ask` raises
    LimitError, some actions and edits are in neither result."""
    all_edits = frozenset(range(count))
    cache: dict[Chosen, Collection[Action]] = {all_edits: actions, frozenset(): ()}

    def caused(edits: Iterable[int]) -> list[Action]:
        if (chosen := frozenset(edits)) not in cache:
            if len(cache) > TRIES:
                raise LimitError
            cache[chosen] = ask(chosen)
        return [action for action in actions if action in cache[chosen]]

    by_edits: dict[Chosen, list[Action]] = {}

    def search(action: Action, candidates: Chosen) -> None:
        # One search usually explains all actions of a group, and the cache makes the others free.
        chosen = frozenset(smallest(sorted(candidates), lambda subset: action in caused(subset)))
        by_edits.setdefault(chosen, []).append(action)

    with suppress(LimitError):
        for action in actions if count else ():
            search(action, all_edits)
        # Of two edits that are each enough, only one has been found so far.
        while further_actions := caused(remaining := all_edits.difference(*by_edits)):
            for action in further_actions:
                search(action, remaining)
        for number in sorted(remaining) if actions and len(remaining) <= ALONE else ():
            if alone := caused([number]):
                by_edits[frozenset([number])] = alone
        return by_edits, all_edits.difference(*by_edits)
    return by_edits, frozenset()


def links(names: Collection[str], edited: Collection[str], pacemaker: Pacemaker) -> dict[str, str]:
    """Maps the unedited resources in `names` to the group or constraint that ties them to another one in
    `names`."""
    active = {ancestor.id for name in names for ancestor in _lineage(name, pacemaker)}
    ties = {}
    for name in names:
        lineage = _lineage(name, pacemaker)
        if not any(
            ancestor.id in edited
            for ancestor in lineage
            if ancestor.kind != "group" or name in edited
        ):
            ties[name] = next(_ties(lineage, active, pacemaker), "")
    return {name: text for name, text in ties.items() if text}


def _lineage(name: str, pacemaker: Pacemaker) -> tuple[Resource, ...]:
    resource = pacemaker.resources.get(plain(name))
    return resource.lineage if resource else ()


def _ties(lineage: Sequence[Resource], active: set[str], pacemaker: Pacemaker) -> Iterator[str]:
    """Yields a description of each group or constraint that makes a resource depend on one in `active`."""
    if lineage[1:] and (group := lineage[1]).kind == "group":
        earlier = group.children[: group.children.index(lineage[0])]
        if any(member.id in active for member in earlier):
            yield f"later in group '{group.id}'"
    lineage_ids = {ancestor.id for ancestor in lineage}
    constraints: list[Order | Colocation] = [*pacemaker.orders, *pacemaker.colocations]
    for constraint in constraints:
        for first, second in relations.pairs(constraint):
            is_order = isinstance(constraint, Order)
            needed, dependent = (first, second) if is_order else (second, first)
            if dependent.name in lineage_ids and needed.name in active - lineage_ids:
                yield f"{'order' if is_order else 'colocation'} '{constraint.id}'"


# Combines the actions of a transition graph into moves, restarts and the like.


class Graph(NamedTuple):
    """What a transition graph does. It has only the actions that can run."""

    actions: tuple[Action, ...]
    cleared: tuple[tuple[str, str], ...]
    """Resources and the nodes where their failures are forgotten, as after a change of a parameter."""
    probes: bool


def read(graph: Iterable[GraphAction], running: Callable[[], Places]) -> Graph:
    """Returns the summary of a graph.

    `running` returns where the resources run, because the graph does not say which of them fencing
    stops."""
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
    for name, active_nodes in running().items() if fenced else ():
        nodes[name]["stop"] += fenced.intersection(active_nodes)
    actions += (
        action
        for name, by_operation in nodes.items()
        for action in _of_resource(name, by_operation)
    )
    order = list(Kind)
    actions.sort(key=lambda action: order.index(action.kind))
    return Graph(tuple(dict.fromkeys(actions)), tuple(cleared), probes)


def _of_resource(name: str, nodes: dict[str, list[str]]) -> Iterator[Action]:
    """Yields the actions of one resource. `nodes` maps each operation to the nodes where it runs."""
    stops, starts = set(nodes["stop"]) - set(nodes["migrated"]), set(nodes["start"])
    sources, destinations = sorted(stops - starts), sorted(starts - stops)
    moves = list(zip(sources, destinations, strict=False))
    yield from (Action(Kind.MOVE, name, *route) for route in moves)
    for kind, action_nodes in (
        (Kind.RESTART, stops & starts),
        (Kind.STOP, sources[len(moves) :]),
        (Kind.START, destinations[len(moves) :]),
        *((kind, nodes[kind.value]) for kind in (Kind.DEMOTE, Kind.PROMOTE, Kind.RELOAD)),
    ):
        yield from (Action(kind, name, node) for node in sorted(action_nodes))
