"""The findings of all nodes as one list of causes, each with where it is and whom it affects."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Sequence

from hadoctor.diagnosis.across import SYMPTOMS, explanations
from hadoctor.diagnosis.located import Located
from hadoctor.diagnosis.members import Roster
from hadoctor.diagnosis.root_cause import Cause, causes, urgency
from hadoctor.finding import Reported, Severity

SHARED = ("RUN006", "RUN008", "RUN014", "RUN031", "RUN032")
"""About Pacemaker's state, which all nodes report alike."""
ELSEWHERE = (*SHARED, "RUN029", "RUN030", "PCM004", "PCM005")
"""The defect is on the nodes that these findings name, not on those that report them."""


def by_cause(found: Sequence[Located], roster: Roster) -> Iterator[Reported]:
    """Like `root_cause.by_cause`. What several nodes report alike comes once."""
    parents = _parents(found, roster)
    roots = [n for n, one in enumerate(found) if n not in parents and _matters(one)]
    follows: dict[Hashable, list[Located]] = {}
    for number in sorted(
        parents, key=lambda n: (-found[n].reported.severity, not found[n].compares, n)
    ):
        follows.setdefault(found[_root(number, parents)].key, []).append(found[number])
    made = [
        _cause(one, follows.pop(one.key, []), roster) for one in _merged(found[n] for n in roots)
    ]
    for cause in sorted(made, key=_order):
        yield cause.finding
        yield from cause.follows
    for one in _merged(one for one in found if not _matters(one)):
        yield one.reported._replace(on=roster.ordered(_where(one)))


def _where(one: Located) -> frozenset[str]:
    return one.named if one.named and one.reported.within(ELSEWHERE) else one.on


def _matters(one: Located) -> bool:
    return one.reported.severity > Severity.INFO


def _order(cause: Cause) -> tuple[object, ...]:
    """Of equally urgent findings, a defect comes before a symptom that nothing explains, and then
    the one with the worse consequences."""
    rank = urgency(cause)
    harm = max((one.severity for one in cause.follows), default=0)
    # Of two sides that miss each other, the smaller one has probably dropped out.
    vagueness = len(cause.finding.on) if cause.finding.within(SYMPTOMS) else 0
    # If they are equally large, it is the one without quorum.
    outvoted = cause.finding.code == "RUN029" and any(r.code == "RUN002" for r in cause.follows)
    return *rank[:2], vagueness, outvoted, -harm, *rank[2:]


def _parents(found: Sequence[Located], roster: Roster) -> dict[int, int]:
    """The position of each consequence, with that of what explains it."""
    parents: dict[int, int] = {}
    position = {id(one.reported): number for number, one in enumerate(found)}
    local = [one for one in found if _matters(one) and not one.compares]
    for name in roster.asked:
        for cause in causes(one.reported for one in local if name in one.on):
            parents.update({position[id(r)]: position[id(cause.finding)] for r in cause.follows})
    twins = {
        found[n].key: cause for n, cause in parents.items() if found[n].reported.within(SHARED)
    }
    for number, one in enumerate(found):
        if number not in parents and _matters(one):
            possible = [twins[one.key]] if one.key in twins else explanations(one, found)
            best = next((n for n in possible if _root(n, parents) != number), None)
            if best is not None:
                parents[number] = best
    return parents


def _root(number: int, parents: dict[int, int]) -> int:
    while number in parents:
        number = parents[number]
    return number


def _merged(found: Iterable[Located]) -> list[Located]:
    """What one node reports twice, for two lines of a file, stays apart."""
    alike: dict[Hashable, list[Located]] = {}
    for one in found:
        known = alike.setdefault(one.key, [])
        free = next((n for n, first in enumerate(known) if not first.on & one.on), None)
        if free is None:
            known.append(one)
        else:
            known[free] = known[free]._replace(on=known[free].on | one.on)
    return [one for known in alike.values() for one in known]


def _cause(root: Located, follows: list[Located], roster: Roster) -> Cause:
    # If a link fails to a node that ssh cannot reach either, that end is the suspect.
    dead_end = (
        root.reported.within(("RUN005",))
        and len(root.named) == 1
        and root.named.isdisjoint(roster.asked)
    )
    blamed = root.named if dead_end else _where(root)
    affected = root.on.union(*(one.on for one in follows)) - blamed
    return Cause(
        root.reported._replace(on=roster.ordered(blamed), affects=roster.ordered(affected)),
        tuple(
            one.reported._replace(on=roster.ordered(one.on), follows_from=root.reported.code)
            for one in _merged(follows)
        ),
    )
