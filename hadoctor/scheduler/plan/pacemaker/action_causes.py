"""Finds what causes each action: the edits, by simulating the old configuration with subsets of them,
and the constraints that pass their effect on."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import suppress

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.model.pacemaker import constraint_graphs
from hadoctor.model.pacemaker.constraints import Colocation, Order
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.scheduler.minimal_subset import minimal_subset
from hadoctor.scheduler.plan.pacemaker import PredictedAction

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
        for first, second in constraint_graphs.constraint_pairs(constraint):
            is_order = isinstance(constraint, Order)
            needed, dependent = (first, second) if is_order else (second, first)
            if dependent.name in lineage_ids and needed.name in active - lineage_ids:
                yield f"{'order' if is_order else 'colocation'} '{constraint.id}'"
