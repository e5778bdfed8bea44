"""Orders the differences between two snapshots by their relevance to a symptom."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from hadoctor.condition import Condition
from hadoctor.diagnosis.comparison.differences import ItemDifference
from hadoctor.diagnosis.graph import causal_role
from hadoctor.engine import Cause
from hadoctor.facts import Facts
from hadoctor.facts.compared import Nature, SymptomTopic
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_paths import used_paths
from hadoctor.thing import ThingKind

_NETWORK_CONDITIONS = (
    Condition.CUT_OFF
    | Condition.LINK_DOWN
    | Condition.PACKETS_LOST
    | Condition.LARGE_PACKETS_LOST
    | Condition.PACKETS_REJECTED
    | Condition.QDEVICE_LOST
)
_MEMBERSHIP_CONDITIONS = Condition.NO_RING | Condition.RING_UNSTABLE | Condition.NODE_ABSENT
_RESOURCE_CONDITIONS = Condition.RESOURCE_DOWN | Condition.FENCING_BROKEN
_KEYWORD = re.compile(r"[\w/.:@+-]*\w")


class SymptomProfile(NamedTuple):
    """The topic and the keywords of a problem, by which differences are ranked."""

    topic: SymptomTopic
    keywords: frozenset[str]
    """The names and paths that the problem is about."""

    def is_named_in(self, difference: ItemDifference) -> bool:
        return not self.keywords.isdisjoint(_KEYWORD.findall(difference.item.label))

    def has_topic_of(self, difference: ItemDifference) -> bool:
        return bool(self.topic & difference.item.topic)


def symptom_profile(causes: Iterable[Cause], facts: Facts) -> SymptomProfile:
    """Returns the topics and keywords of these causes. For a resource, the keywords are its agent, its
    parameter values and the paths that it uses."""
    topic, words = SymptomTopic.NONE, set()
    pacemaker = facts.get(Pacemaker)
    for cause in causes:
        topic |= _topic_of(causal_role(cause.finding).shows)
        for component in cause.finding.finding.about:
            if component.kind is ThingKind.RESOURCE and isinstance(pacemaker, Pacemaker):
                for resource in pacemaker.resources_named(component.name):
                    words |= {
                        word
                        for primitive in resource.primitives()
                        for word in used_paths(primitive)
                    }
                    words |= {
                        primitive.agent.type
                        for primitive in resource.primitives()
                        if primitive.agent
                    }
                    values = (
                        parameter.value
                        for primitive in resource.primitives()
                        for parameter in primitive.own_params.all
                    )
                    words |= {value for value in values if value and not value.isdigit()}
            elif component.kind not in (ThingKind.NODE, ThingKind.LINK, ThingKind.LOG):
                words.add(component.name.removesuffix(".service"))
    return SymptomProfile(topic, frozenset(words))


def _topic_of(conditions: Condition) -> SymptomTopic:
    if conditions & _MEMBERSHIP_CONDITIONS:
        return SymptomTopic.NETWORK | SymptomTopic.DAEMONS
    if conditions & _NETWORK_CONDITIONS:
        return SymptomTopic.NETWORK
    if conditions & _RESOURCE_CONDITIONS:
        return SymptomTopic.RESOURCES
    return SymptomTopic.DAEMONS if conditions else SymptomTopic.NONE


def sort_by_relevance(
    differences: Sequence[ItemDifference], profile: SymptomProfile
) -> list[ItemDifference]:
    """Returns the differences, the most relevant first.

    Of two equally relevant ones, the one with fewer differences in its collection comes first: one
    differing package is a clue, but fifty are a pending update."""
    counts = Counter(
        difference.item.collection for difference in differences if difference.item.collection
    )
    return sorted(
        differences,
        key=lambda difference: (
            # In order: settings before states, which are effects; items that the symptom names; items of
            # its topic; items of any topic; network items for a network symptom; and small collections.
            difference.item.nature is Nature.STATE,
            not profile.is_named_in(difference),
            not profile.has_topic_of(difference),
            not difference.item.topic,
            not profile.topic & difference.item.topic & SymptomTopic.NETWORK,
            max(1, counts[difference.item.collection]),
        ),
    )
