"""A simulated cluster, which takes a series of commits and collects the effects of each."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.model import versions
from hadoctor.model.crm.objects import deep_copy
from hadoctor.model.pacemaker import relations, values
from hadoctor.model.pacemaker.constraints import Colocation, Order
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.placement import marker_attributes, ping_resources
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.versions import ObjectPart, apply_parts, config_objects, with_unique_ids
from hadoctor.scheduler.graph import GraphAction, NodesByResource, predict_transition, read_graph
from hadoctor.scheduler.plan.pacemaker import (
    ActionCause,
    ActionKind,
    ConfigurationEdit,
    Effects,
    PredictedAction,
    PredictionNote,
)
from hadoctor.scheduler.plan.pacemaker.status import SimulatedStatus, parse_xml
from hadoctor.scheduler.preview import MAX_TRANSITIONS, minimal_subset
from hadoctor.scheduler.simulate import Scheduler, SchedulerError, TooSlowError
from hadoctor.scheduler.start import full_ping_score
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element

RESERVED_SECONDS = 20.0
"""The time in seconds that the search for causes leaves for the remaining commits."""
_MAINTENANCE_SETTINGS = {"maintenance-mode": True, "maintenance": True, "is-managed": False}
"""The settings and values that keep the cluster from acting."""


class SimulatedCluster:
    """A simulated cluster that takes one commit after the other, and collects their effects."""

    def __init__(self, scheduler: Scheduler, pacemaker: Pacemaker, status: SimulatedStatus) -> None:
        self._scheduler = scheduler
        self.pacemaker, self.status = pacemaker, status
        self._initial = pacemaker, status.copy()
        self._last_managed = None if any(_maintenance_pairs(pacemaker.configuration)) else pacemaker
        """The last configuration in which nothing was in maintenance or unmanaged; None if there was none
        yet."""
        self._edit_spans: dict[ObjectPart, Span] = {}
        """The command that changed each part, over all commits."""
        self._unchanged = simulate_reaction(scheduler, status, pacemaker, pacemaker)
        """What the cluster does without any change."""
        self.pending = tuple(self._unchanged.actions)
        """The actions that the cluster would take without any change."""
        self.commits: list[Effects] = []
        # The next four lists have what the real program would refuse, what cannot be predicted, the
        # warnings, and the assumptions that the prediction rests on.
        self.rejected: list[PredictionNote] = []
        self.unknown: list[PredictionNote] = []
        self.warnings: list[PredictionNote] = []
        self.assumed: list[str] = []

    def state(self) -> ClusterState:
        """Returns the state of the cluster after its next transition."""
        return self._scheduler.run(self.status.cib(self.pacemaker)).state

    def commit(
        self,
        configuration: Element,
        edit_spans: Mapping[ObjectPart, Span],
        status_edit: ConfigurationEdit | None = None,
    ) -> None:
        """Simulates a new configuration, and appends its effects to `commits`.

        `edit_spans` maps each changed part to the command that changed it. `status_edit` describes a change
        that was made to the status instead."""
        old, new = self.pacemaker, self._build_model(with_unique_ids(configuration))
        reaction = simulate_reaction(self._scheduler, self.status, old, new)
        # Actions that were pending before the change only overlap with the first commit.
        pending = () if self.commits else self.pending
        if repeated := self._repeated_reaction(self._unchanged, old, new) if pending else None:
            self.status, reaction, pending = self._unchanged.status, repeated, ()
        self._edit_spans |= edit_spans
        base = old
        if not any(_maintenance_pairs(new.configuration)):
            # At the end of maintenance, the causes are among the edits that were made during it.
            base, self._last_managed = self._last_managed or old, new
        self.warnings += _rename_warnings(old, new, reaction.actions)
        effects = self._explain_reaction(
            self.status,
            base,
            new,
            reaction,
            pending,
            edit_spans if base is old else self._edit_spans,
        )
        if status_edit is not None:
            cause = ActionCause((status_edit,), effects.actions, {})
            effects = (
                Effects(effects.actions, (cause,))
                if cause.actions
                else Effects((), (), (status_edit,))
            )
        self.commits.append(effects)
        self.pacemaker, self.status = new, reaction.status

    def after_maintenance(self) -> Effects:
        """Returns the actions that the change adds to the end of maintenance, and that have not run yet."""
        if not any(_maintenance_pairs(self.pacemaker.configuration)):
            return Effects()
        initial, status = self._initial
        old, new = (
            self._build_model(without_maintenance_settings(model.configuration))
            for model in (initial, self.pacemaker)
        )
        unchanged = simulate_reaction(self._scheduler, status, old, old)
        if repeated := self._repeated_reaction(unchanged, old, new):
            return self._explain_reaction(
                unchanged.status, old, new, repeated, (), self._edit_spans
            )
        reaction = simulate_reaction(self._scheduler, self.status, old, new)
        pending = tuple(unchanged.actions)
        return self._explain_reaction(self.status, old, new, reaction, pending, self._edit_spans)

    def _repeated_reaction(
        self, unchanged: Reaction, old: Pacemaker, new: Pacemaker
    ) -> Reaction | None:
        """Simulates the change after the pending actions have run, and returns that reaction if it repeats
        one of them; otherwise None.

        Pending actions are not blamed on the change, so a pending restart would hide a restart that the
        change causes too. The pending one may not even be real: if a support bundle has replaced names in
        the parameters, they no longer fit the digests in the status."""
        pending = {action for action in unchanged.actions if action.kind.interrupts_service}
        if not pending or not unchanged.settled:
            return None
        reaction = simulate_reaction(self._scheduler, unchanged.status, old, new)
        return reaction if pending.intersection(reaction.actions) else None

    def _build_model(self, configuration: Element) -> Pacemaker:
        return Pacemaker(configuration, self.pacemaker.target, notation="cib")

    def _explain_reaction(
        self,
        status: SimulatedStatus,
        old: Pacemaker,
        new: Pacemaker,
        reaction: Reaction,
        pending: tuple[PredictedAction, ...],
        edit_spans: Mapping[ObjectPart, Span],
    ) -> Effects:
        """Returns the actions of a reaction other than `pending`, with the edits that cause them."""
        self.assumed += reaction.assumed
        if not reaction.settled:
            self.unknown.append(
                PredictionNote("the cluster never settles: there are always new actions")
            )
        actions = tuple(action for action in reaction.actions if action not in pending)
        before, after = config_objects(old.configuration), config_objects(new.configuration)
        # An edit is one difference as the user sees it. It consists of the changed parts of objects.
        parts_by_edit = versions.split_into_edits(before, after)
        described = [
            ConfigurationEdit(
                versions.describe_edit(parts, before, after),
                versions.place_of_edit(parts, before, after, edit_spans),
            )
            for parts in parts_by_edit
        ]
        transitions = 1 + max(reaction.actions.values(), default=0)

        def actions_caused_by(chosen: EditSet) -> Mapping[PredictedAction, int]:
            """Returns the actions that follow if only the chosen edits are made."""
            if self._scheduler.seconds_left < RESERVED_SECONDS:
                raise SearchLimitError
            parts = (part for number in sorted(chosen) for part in parts_by_edit[number])
            variant = self._build_model(apply_parts(before, after, parts, old.configuration))
            try:
                return simulate_reaction(self._scheduler, status, old, variant, transitions).actions
            except TooSlowError:
                raise SearchLimitError from None
            except SchedulerError:  # These edits are not valid without others.
                return {}

        def cause(
            chosen: EditSet, caused: list[PredictedAction], *, minimal: bool = True
        ) -> ActionCause:
            edited = {part.key.name for number in chosen for part in parts_by_edit[number]}
            return ActionCause(
                tuple(described[number] for number in sorted(chosen)),
                tuple(caused),
                describe_dependencies({action.resource for action in caused}, edited, new),
                # `reaction.actions` has the number of each action's transition, and the first is 0.
                frozenset(action for action in caused if reaction.actions[action]),
                minimal,
            )

        by_edits, harmless = find_causes(len(parts_by_edit), actions, actions_caused_by)
        causes = [cause(chosen, by_edits[chosen]) for chosen in sorted(by_edits, key=sorted)]
        all_edits = frozenset(range(len(parts_by_edit)))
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


def _rename_warnings(
    old: Pacemaker, new: Pacemaker, actions: Iterable[PredictedAction]
) -> Iterator[PredictionNote]:
    """Yields a warning for each resource that seems to be renamed.

    To Pacemaker, a renamed resource is an orphan and an unrelated new one."""
    stopped = {
        action.resource for action in actions if action.kind is ActionKind.STOP
    } - new.resources.keys()
    started = {
        action.resource for action in actions if action.kind is ActionKind.START
    } - old.resources.keys()
    for before in (primitive for primitive in old.primitives if primitive.id in stopped):
        for after in (primitive for primitive in new.primitives if primitive.id in started):
            if (before.agent, instance_parameters(before, old)) == (
                after.agent,
                instance_parameters(after, new),
            ):
                text = f"'{after.id}' may start before '{before.id}' has stopped: stop that first"
                yield PredictionNote(text, original_span(after.span))


def _maintenance_pairs(
    configuration: Element,
) -> Iterator[tuple[Element, Element]]:
    """Yields each setting that keeps the cluster from acting, as its set and its `nvpair`."""
    for nvset in configuration.walk():
        for pair in nvset.all("nvpair"):
            name = pair.get("name") or ""
            if (
                name in _MAINTENANCE_SETTINGS
                and values.boolean(pair.get("value") or "") is _MAINTENANCE_SETTINGS[name]
            ):
                yield nvset, pair


def without_maintenance_settings(configuration: Element) -> Element:
    """Returns a copy of the configuration without maintenance and without unmanaged resources."""
    copy = deep_copy(configuration)
    for nvset, pair in list(_maintenance_pairs(copy)):
        nvset.children.remove(pair)
    return copy


NEW_PROMOTION_SCORE = "1"
"""The promotion score of an instance that starts. It is low, so as not to take the role from a running
instance."""
SMALL_CIB_SIZE = 100_000
"""Up to this many bytes, a transition is recorded before it is known whether that is needed. In a larger CIB,
recording actions in vain, such as many changed monitors, may cost far more than a second run."""
_STARTING_KINDS = (
    ActionKind.START,
    ActionKind.RESTART,
    ActionKind.MOVE,
    ActionKind.MIGRATE,
    ActionKind.RELOAD,
)
_STOPPING_KINDS = (ActionKind.STOP, ActionKind.RESTART, ActionKind.MOVE, ActionKind.MIGRATE)


class Reaction(NamedTuple):
    """The actions that follow a commit, and the status after them."""

    actions: dict[PredictedAction, int]
    """Maps each action to the number of its transition, from 0."""
    status: SimulatedStatus
    settled: bool
    """Whether the cluster became idle within the permitted number of transitions."""
    assumed: tuple[str, ...]


def simulate_reaction(
    scheduler: Scheduler,
    status: SimulatedStatus,
    old: Pacemaker,
    new: Pacemaker,
    transitions: int = MAX_TRANSITIONS,
) -> Reaction:
    """Simulates up to `transitions` transitions after the configuration changes from `old` to `new`.

    `status` belongs to `old`. The returned status does not include the last permitted transition."""
    status = status.copy()
    status.remove_secure_digests(set(changed_primitives(old, new)))
    actions: dict[PredictedAction, int] = {}
    assumed = list(_score_new_promotables(scheduler, status, old, new))
    for number in range(transitions):
        # A new configuration is validated once, in its first transition.
        is_new = not number and new is not old
        cib = status.cib(new, validate=is_new)
        # That transition is likely to have actions, so they are recorded in the same run.
        if is_new and transitions > 1 and len(cib) <= SMALL_CIB_SIZE:
            recorded, graph = scheduler.plan_and_record(cib)
        else:
            recorded, graph = None, scheduler.plan(cib)[1]
        planned = summarize_graph(
            read_graph(parse_xml(graph)), partial(_current_placement, scheduler, cib)
        )
        actions |= {action: number for action in planned.actions if action not in actions}
        # The cluster is idle if nothing is planned. Probes count as work only in the first transition.
        if not planned.actions and not planned.cleared and (number or not planned.probes):
            return Reaction(actions, status, True, tuple(assumed))
        if number + 1 < transitions:
            status = status.after(recorded or scheduler.run(status.cib(new)).cib)
            for resource, node in planned.cleared:
                status.clean_up({without_instance_number(resource)}, node)
            started = {
                without_instance_number(action.resource)
                for action in planned.actions
                if action.kind in _STARTING_KINDS
            }
            status.record_agents(
                primitive for primitive in new.primitives if primitive.id in started
            )
            assumed += _imitate_agents(status, planned.actions, old, new)
    return Reaction(actions, status, False, tuple(assumed))


def _current_placement(scheduler: Scheduler, cib: bytes) -> NodesByResource:
    return predict_transition(scheduler, cib).now


def changed_primitives(old: Pacemaker, new: Pacemaker) -> Iterator[str]:
    """Yields the primitives that are new or whose parameters have changed."""
    for primitive in new.primitives:
        before = old.resources.get(primitive.id)
        if before is None or instance_parameters(before, old) != instance_parameters(
            primitive, new
        ):
            yield primitive.id


def instance_parameters(
    resource: Resource, pacemaker: Pacemaker
) -> set[tuple[str | None, str | None]]:
    """Returns the names and values of the parameters of a resource, including those of its template and its
    parents."""
    owners = filter(
        None, (resource.template, *(ancestor.element for ancestor in resource.self_and_ancestors))
    )
    sets = (nvset for owner in owners for nvset in owner.all("instance_attributes"))
    resolved = (pacemaker.find(nvset.get("id-ref") or "") or nvset for nvset in sets)
    pairs = (
        pacemaker.find(pair.get("id-ref") or "") or pair
        for nvset in resolved
        for pair in nvset.all("nvpair")
    )
    return {(pair.get("name"), pair.get("value")) for pair in pairs}


def _score_new_promotables(
    scheduler: Scheduler, status: SimulatedStatus, old: Pacemaker, new: Pacemaker
) -> Iterator[str]:
    """Sets promotion scores for running resources that become promotable, and yields what that assumes.

    In a real cluster, they get their scores from their next monitor."""
    previous = (
        old.resources.get(primitive.id) for primitive in new.primitives if primitive.promotable
    )
    names = {resource.id for resource in previous if resource and resource.promotable is False}
    if not names:
        return
    for instance in scheduler.run(status.cib(old)).state.resources:
        if (name := without_instance_number(instance.id)) in names:
            for node in instance.nodes:
                yield from _assume_promotion_score(status, name, node)


def _assume_promotion_score(status: SimulatedStatus, name: str, node: str) -> Iterator[str]:
    """Sets a promotion score unless the node has one, and yields that assumption."""
    if status.attribute(node, f"master-{name}") is None:
        status.set_attribute(node, f"master-{name}", NEW_PROMOTION_SCORE)
        yield (
            f"the agent of '{without_instance_number(name)}' lets each new"
            " copy be promoted, and prefers none"
        )


def _imitate_agents(
    status: SimulatedStatus, actions: Iterable[PredictedAction], old: Pacemaker, new: Pacemaker
) -> Iterator[str]:
    """Updates the status as the agents would, and yields what that assumes."""
    # These map each ping resource to the attribute that it sets, in the old and the new configuration.
    old_pings, new_pings = (
        {writer.id: name for name, writer in ping_resources(model).items()} for model in (old, new)
    )
    old_markers, new_markers = marker_attributes(old), marker_attributes(new)
    for kind, name, node, _ in actions:
        marker = old_markers.get(without_instance_number(name))
        if marker and kind in _STOPPING_KINDS:
            status.set_attribute(node, marker.name, marker.inactive_value)
        if kind in (ActionKind.STOP, ActionKind.MOVE):
            status.set_attribute(node, f"master-{name}", None)
        if kind in (ActionKind.STOP, ActionKind.MOVE, ActionKind.RESTART) and name in old_pings:
            status.set_attribute(node, old_pings[name], None)
    for kind, name, node, destination in actions:
        resource = new.resources.get(without_instance_number(name))
        if resource is None:
            continue
        if kind in _STARTING_KINDS:
            status.record_restart_parameters([resource], destination or node)
        if kind in _STARTING_KINDS and (marker := new_markers.get(resource.id)):
            status.set_attribute(destination or node, marker.name, marker.active_value)
        if kind in _STARTING_KINDS and name in new_pings:
            status.set_attribute(
                destination or node, new_pings[name], str(full_ping_score(resource))
            )
            yield f"'{name}' reaches all its hosts"
        if kind in (ActionKind.START, ActionKind.MOVE) and resource.promotable:
            yield from _assume_promotion_score(status, name, destination or node)
        elif kind is ActionKind.RESTART and resource.promotable:
            yield f"the agent of '{resource.id}' keeps its promotion scores after a restart"


MAX_TRIES = 100
"""The maximum number of sets of edits that are tried for one commit."""
MAX_SINGLE_EDITS = 16
"""If at most this many edits cause no action together, each is also tried alone: they may cancel out."""
EditSet = frozenset[int]
"""A set of edits, by their numbers."""


class SearchLimitError(Exception):
    """The search has no more runs or time."""


def find_causes(
    edit_count: int,
    actions: Sequence[PredictedAction],
    actions_caused_by: Callable[[EditSet], Collection[PredictedAction]],
) -> tuple[dict[EditSet, list[PredictedAction]], EditSet]:
    """Returns the smallest sets of edits with their actions, and the edits that were shown to cause none.

    If `actions_caused_by` raises SearchLimitError, some actions and edits are in neither result."""
    all_edits = frozenset(range(edit_count))
    cache: dict[EditSet, Collection[PredictedAction]] = {all_edits: actions, frozenset(): ()}

    def caused(edits: Iterable[int]) -> list[PredictedAction]:
        if (chosen := frozenset(edits)) not in cache:
            if len(cache) > MAX_TRIES:
                raise SearchLimitError
            cache[chosen] = actions_caused_by(chosen)
        return [action for action in actions if action in cache[chosen]]

    by_edits: dict[EditSet, list[PredictedAction]] = {}

    def search(action: PredictedAction, candidates: EditSet) -> None:
        # The actions of a group usually have the same cause. The searches for them try the same sets of
        # edits, so all but the first are answered from the cache.
        chosen = frozenset(
            minimal_subset(sorted(candidates), lambda subset: action in caused(subset))
        )
        by_edits.setdefault(chosen, []).append(action)

    with suppress(SearchLimitError):
        if edit_count:
            for action in actions:
                search(action, all_edits)
        # If two edits each cause an action, the search has found only one of them. So search again among
        # the remaining edits, as long as they cause any action.
        while further_actions := caused(remaining := all_edits.difference(*by_edits)):
            for action in further_actions:
                search(action, remaining)
        if actions and len(remaining) <= MAX_SINGLE_EDITS:
            for number in sorted(remaining):
                if alone := caused([number]):
                    by_edits[frozenset([number])] = alone
        return by_edits, all_edits.difference(*by_edits)
    return by_edits, frozenset()


def describe_dependencies(
    names: Collection[str], edited: Collection[str], pacemaker: Pacemaker
) -> dict[str, str]:
    """Maps the unedited resources in `names` to the group or constraint that ties them to another one in
    `names`."""
    active = {ancestor.id for name in names for ancestor in _lineage(name, pacemaker)}
    ties = {}
    for name in names:
        lineage = _lineage(name, pacemaker)
        # A resource counts as edited if its clone or bundle was, but not if only its group was.
        if not any(
            ancestor.id in edited
            for ancestor in lineage
            if ancestor.kind != "group" or name in edited
        ):
            ties[name] = next(_dependencies(lineage, active, pacemaker), "")
    return {name: text for name, text in ties.items() if text}


def _lineage(name: str, pacemaker: Pacemaker) -> tuple[Resource, ...]:
    resource = pacemaker.resources.get(without_instance_number(name))
    return resource.self_and_ancestors if resource else ()


def _dependencies(
    lineage: Sequence[Resource], active: set[str], pacemaker: Pacemaker
) -> Iterator[str]:
    """Yields a description of each group or constraint that makes a resource depend on one in `active`."""
    if lineage[1:] and (group := lineage[1]).kind == "group":
        earlier = group.children[: group.children.index(lineage[0])]
        if any(member.id in active for member in earlier):
            yield f"later in group '{group.id}'"
    lineage_ids = {ancestor.id for ancestor in lineage}
    constraints: list[Order | Colocation] = [*pacemaker.orders, *pacemaker.colocations]
    for constraint in constraints:
        for first, second in relations.constraint_pairs(constraint):
            is_order = isinstance(constraint, Order)
            needed, dependent = (first, second) if is_order else (second, first)
            if dependent.name in lineage_ids and needed.name in active - lineage_ids:
                yield f"{'order' if is_order else 'colocation'} '{constraint.id}'"


class GraphSummary(NamedTuple):
    """What a transition graph does. It has only the actions that can run."""

    actions: tuple[PredictedAction, ...]
    cleared: tuple[tuple[str, str], ...]
    """Resources and the nodes where their failures are forgotten, as after a change of a parameter."""
    probes: bool
    """Whether the graph has any probe."""


def summarize_graph(
    graph: Iterable[GraphAction], current_placement: Callable[[], NodesByResource]
) -> GraphSummary:
    """Returns the summary of a graph.

    `current_placement` is needed because the graph does not say which resources fencing stops."""
    nodes: dict[str, dict[str, list[str]]] = defaultdict(lambda: defaultdict(list))
    actions, cleared, probes = [], [], False
    for action in graph:
        operation, name, node = action.operation, action.resource, action.node
        if action.tag == "crm_event" and action.is_fencing:
            actions.append(PredictedAction(ActionKind.FENCE, "", node))
        elif action.tag == "crm_event" and operation == "clear_failcount":
            cleared.append((name, node))
        elif action.tag == "rsc_op" and operation == "migrate_to":
            nodes[name]["migrated"].append(node)
            target = action.attributes.get("CRM_meta_migrate_target", "")
            actions.append(PredictedAction(ActionKind.MIGRATE, name, node, target))
        elif action.tag == "rsc_op":
            nodes[name][operation.removesuffix("-agent")].append(node)
            probes |= operation == "monitor" and action.key.endswith("_0")
    fenced = {action.node for action in actions if action.kind is ActionKind.FENCE}
    if fenced:
        for name, active_nodes in current_placement().items():
            nodes[name]["stop"] += fenced.intersection(active_nodes)
    actions += (
        action
        for name, by_operation in nodes.items()
        for action in _resource_actions(name, by_operation)
    )
    order = list(ActionKind)
    actions.sort(key=lambda action: order.index(action.kind))
    return GraphSummary(tuple(dict.fromkeys(actions)), tuple(cleared), probes)


def _resource_actions(name: str, nodes: dict[str, list[str]]) -> Iterator[PredictedAction]:
    """Yields the actions of one resource. `nodes` maps each operation to the nodes where it runs."""
    stops, starts = set(nodes["stop"]) - set(nodes["migrated"]), set(nodes["start"])
    sources, destinations = sorted(stops - starts), sorted(starts - stops)
    moves = list(zip(sources, destinations, strict=False))
    yield from (PredictedAction(ActionKind.MOVE, name, *route) for route in moves)
    for kind, action_nodes in (
        (ActionKind.RESTART, stops & starts),
        (ActionKind.STOP, sources[len(moves) :]),
        (ActionKind.START, destinations[len(moves) :]),
        *(
            (kind, nodes[kind.value])
            for kind in (ActionKind.DEMOTE, ActionKind.PROMOTE, ActionKind.RELOAD)
        ),
    ):
        yield from (PredictedAction(kind, name, node) for node in sorted(action_nodes))
