"""Sets of name-value pairs, and the value that applies.

In Pacemaker 2.1 and 3.0, a set with a higher score has priority. Of sets with equal scores, the
**last** one has priority; within a set, the first pair with a name. For cluster properties, the set
`cib-bootstrap-options` has priority over all others. A set with a rule applies only while the rule is
true."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.source import Span
from hadoctor.syntax.element import Element

BOOTSTRAP_SET_ID = "cib-bootstrap-options"
FindById = Callable[[str], Element | None]


class Setting(NamedTuple):
    """A name-value pair of a set. If the pair refers to another one (`id-ref`), the value comes from
    there."""

    name: str
    value: str | None
    """None if the pair has no value; Pacemaker then treats it as not set."""
    pair: Element
    """The `<nvpair>` in this set, which can be a reference."""
    set: Element
    """The set that contains the pair, e.g. `<meta_attributes>`."""
    conditional: bool = False
    """Whether the set has a rule that decides when the pair applies."""

    @property
    def at(self) -> Span:
        """Returns the span of the value, or of the pair if it has no value."""
        return self.pair.place("value") if "value" in self.pair.attributes else self.pair.span

    @property
    def name_at(self) -> Span:
        return self.pair.place("name")

    @property
    def span(self) -> Span:
        return self.pair.span

    @property
    def secret(self) -> bool:
        """Returns whether the value is a secret such as a password, in plain text."""
        from hadoctor.util.secret_names import is_secret

        return is_secret(self.name, self.value or "")


class AttributeSets:
    """The sets of one kind that belong to one resource, node, operation or section, merged by priority."""

    __slots__ = ("_effective", "_rule_dependent", "all", "sets")

    def __init__(self, sets: Iterable[Element], find: FindById) -> None:
        self.sets = tuple(_resolve_references(sets, find))
        """The sets, with references replaced by their targets."""
        self.all: tuple[Setting, ...] = tuple(
            [setting for nvset in self.sets for setting in _read_pairs(nvset, find)]
        )
        """All pairs in the order of the text."""
        self._effective: dict[str, Setting] = {}
        """For each name, the pair with the highest priority among the sets without a rule."""
        conditional: set[str] = set()
        by_priority: Iterable[Setting] = self.all
        if len(self.sets) > 1:
            by_priority = (
                setting
                for nvset in _sort_by_priority(self.sets)
                for setting in _read_pairs(nvset, find)
            )
        for setting in by_priority:
            if setting.conditional:
                conditional.add(setting.name)
            else:
                self._effective.setdefault(setting.name, setting)
        self._rule_dependent: Collection[str] = conditional or ()
        """The names that occur in a set with a rule."""

    def get(self, name: str) -> Setting | None:
        """Returns the pair that applies unless a rule changes the value."""
        return self._effective.get(name)

    @property
    def has_rules(self) -> bool:
        """Returns whether a rule affects any value."""
        return bool(self._rule_dependent)

    def depends_on_rule(self, name: str) -> bool:
        """Returns whether a `<rule>` decides the value of `name`, so that it cannot be known from the
        text."""
        return name in self._rule_dependent

    def __iter__(self) -> Iterator[Setting]:
        return iter(self._effective.values())

    def __contains__(self, name: str) -> bool:
        return name in self._effective or name in self._rule_dependent

    def names(self) -> Iterator[str]:
        return iter({setting.name: None for setting in self.all})


def _resolve_references(sets: Iterable[Element], find: FindById) -> Iterator[Element]:
    for nvset in sets:
        reference = nvset.get("id-ref")
        if reference is None:
            yield nvset
        else:
            target = find(reference)
            if target is not None and target.get("id-ref") is None:
                yield target


def _read_pairs(nvset: Element, find: FindById) -> list[Setting]:
    conditional = nvset.first("rule") is not None
    settings = []
    for pair in nvset.children:
        if pair.tag != "nvpair":
            continue
        reference = pair.attributes.get("id-ref")
        target = pair if reference is None else find(reference.text)
        if target is None:
            continue
        name = pair.get("name") or target.get("name")
        if name is not None:
            value = target.attributes.get("value")
            text = None if value is None else value.text
            settings.append(Setting(name, text, pair, nvset, conditional))
    return settings


def _sort_by_priority(sets: tuple[Element, ...]) -> list[Element]:
    def rank(nvset: Element) -> tuple[bool, int]:
        score = values.score(nvset.get("score") or "0") or 0
        bootstrap = nvset.tag == "cluster_property_set" and nvset.id == BOOTSTRAP_SET_ID
        return bootstrap, score

    # The sort is stable even with `reverse`, so reversing the sets first puts the last of equal scores in
    # front.
    last_first = reversed(sets)
    return sorted(last_first, key=rank, reverse=True)


NO_SETTINGS = AttributeSets((), lambda _: None)
"""The settings of an owner without any set."""


def setting_text(setting: Setting | None) -> str:
    """Returns the value of a setting; empty if it is not set."""
    return (setting.value if setting is not None else None) or ""
