"""How likely a difference has a part in a symptom."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from hadoctor.condition import Condition
from hadoctor.diagnosis.compare.contrast import Difference
from hadoctor.diagnosis.located import role
from hadoctor.engine.outcome import Cause
from hadoctor.facts import Facts
from hadoctor.facts.compared import Nature, Topic
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.used_paths import used_paths
from hadoctor.thing import Kind

_PATHS = (
    Condition.CUT_OFF
    | Condition.LINK_DOWN
    | Condition.PACKETS_LOST
    | Condition.LARGE_PACKETS_LOST
    | Condition.PACKETS_REJECTED
    | Condition.QDEVICE_LOST
)
_MEMBERSHIP = Condition.NO_RING | Condition.RING_UNSTABLE | Condition.NODE_ABSENT
_RESOURCES = Condition.RESOURCE_DOWN | Condition.FENCING_BROKEN
_WORD = re.compile(r"[\w/.:@+-]*\w")


class Symptom(NamedTuple):
    topic: Topic
    words: frozenset[str]
    """The names and paths of what it is about."""

    def named_in(self, one: Difference) -> bool:
        return not self.words.isdisjoint(_WORD.findall(one.item.what))

    def fits(self, one: Difference) -> bool:
        return bool(self.topic & one.item.topic)


def symptom(causes: Iterable[Cause], facts: Facts) -> Symptom:
    topic, words = Topic.NONE, set()
    pacemaker = facts.get(Pacemaker)
    for cause in causes:
        topic |= _topic(role(cause.finding).shows)
        for thing in cause.finding.finding.about:
            if thing.kind is Kind.RESOURCE and isinstance(pacemaker, Pacemaker):
                for one in pacemaker.named(thing.name):
                    words |= {word for p in one.primitives() for word in used_paths(p)}
                    words |= {p.agent.type for p in one.primitives() if p.agent}
                    values = (s.value for p in one.primitives() for s in p.own_params.all)
                    words |= {value for value in values if value and not value.isdigit()}
            elif thing.kind not in (Kind.NODE, Kind.LINK, Kind.LOG):
                words.add(thing.name.removesuffix(".service"))
    return Symptom(topic, frozenset(words))


def _topic(shown: Condition) -> Topic:
    if shown & _MEMBERSHIP:
        return Topic.NETWORK | Topic.DAEMONS
    if shown & _PATHS:
        return Topic.NETWORK
    if shown & _RESOURCES:
        return Topic.RESOURCES
    return Topic.DAEMONS if shown else Topic.NONE


def ordered(found: Sequence[Difference], seen: Symptom) -> list[Difference]:
    """Of two that fit equally, the one with fewer of its kind says more: one package out of line
    is a clue, fifty are a pending update."""
    alike = Counter(one.item.among for one in found if one.item.among)
    return sorted(
        found,
        key=lambda one: (
            one.item.nature is Nature.STATE,
            not seen.named_in(one),
            not seen.fits(one),
            not one.item.topic,
            not seen.topic & one.item.topic & Topic.NETWORK,
            max(1, alike[one.item.among]),
        ),
    )
