"""Recognises resources that must all stay apart, which the scheduler cannot place in any useful time.

To place a resource, it adds up the preferences of all that depend on it, along every chain of
colocations. Where each must stay apart from all others, every further resource doubles the number of
chains: with 18, a run of Pacemaker 2.1.5 or 3.0.0 takes about half a second."""

from __future__ import annotations

from collections.abc import Iterator
from graphlib import CycleError, TopologicalSorter
from itertools import combinations, islice

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import Colocation
from hadoctor.model.pacemaker.pacemaker import Pacemaker

MAX_CHAINS = 2**18
"""With more chains, the runs of a verdict take longer than its time limit."""


def find_slow_colocation(pacemaker: Pacemaker) -> str:
    """Returns the id of a colocation that is part of too many negative chains; empty if there is none."""
    graph: dict[str, dict[str, str]] = {}
    for colocation in pacemaker.colocations:
        for dependent, avoided in _avoiding_pairs(colocation):
            graph.setdefault(dependent, {})[avoided] = colocation.id
    chains: dict[str, int] = {}
    try:
        for id_ in TopologicalSorter(graph).static_order():
            chains[id_] = 1 + sum(chains[other] for other in graph.get(id_, ()))
            if chains[id_] > MAX_CHAINS:
                return next(iter(graph[id_].values()))
    except CycleError:
        pass
    return ""


def _avoiding_pairs(colocation: Colocation) -> Iterator[tuple[str, str]]:
    """Yields the pairs of resources of which the first avoids the second.

    In a set with a negative score, each member avoids all earlier ones."""
    if (colocation.score or 0) < 0:
        yield from ((dependent.name, avoided.name) for dependent, avoided in colocation.pairs())
    for resource_set in colocation.sets:
        score = values.score(resource_set.element.get("score") or "") or colocation.score or 0
        if resource_set.sequential and score < 0:
            # A set of n members has 2**(n-1) chains, so these first members already exceed `MAX_CHAINS`.
            names = (
                member.name
                for member in islice(resource_set.members("role"), MAX_CHAINS.bit_length() + 1)
            )
            yield from ((later, earlier) for earlier, later in combinations(names, 2))
