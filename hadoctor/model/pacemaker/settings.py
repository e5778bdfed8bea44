"""Sets of names and values, and the value that applies.

In Pacemaker 2.1 and 3.0, a set with a higher score has priority. Of sets with equal scores, the **last**
one has priority; within a set, the first pair with a name. For cluster properties, the set
`cib-bootstrap-options` has priority over all others. A set with a rule applies only while the rule is
true.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.source import Span
from hadoctor.syntax.element import Element

BOOTSTRAP = "cib-bootstrap-options"
Find = Callable[[str], Element | None]


class Setting(NamedTuple):
    """A pair of a set. If it refers to another one (`id-ref`), that one."""

    name: str
    value: str | None
    """None if the pair has no value; then Pacemaker has none either."""
    pair: Element
    """The pair at this place, which can be a reference."""
    set: Element
    conditional: bool = False
    """Whether it applies depends on a rule."""

    @property
    def at(self) -> Span:
        """The place of the value; that of the pair if it has none."""
        return self.pair.place("value") if "value" in self.pair.attributes else self.pair.span

    @property
    def name_at(self) -> Span:
        return self.pair.place("name")

    @property
    def span(self) -> Span:
        return self.pair.span

    @property
    def secret(self) -> bool:
        """Whether the value is a secret such as a password, in plain text."""
        from hadoctor.util.secret import is_secret

        return is_secret(self.name, self.value or "")


class Settings:
    """The sets of one owner by priority."""

    __slots__ = ("_first", "_maybe", "all", "sets")

    def __init__(self, sets: Iterable[Element], find: Find) -> None:
        self.sets = tuple(_resolved(sets, find))
        """The sets, with references replaced by their targets."""
        self.all: tuple[Setting, ...] = tuple(
            [setting for one in self.sets for setting in _pairs(one, find)]
        )
        """All pairs in the order of the text."""
        self._first: dict[str, Setting] = {}
        maybe: set[str] = set()
        counting: Iterable[Setting] = self.all
        if len(self.sets) > 1:
            counting = (setting for one in _in_order(self.sets) for setting in _pairs(one, find))
        for setting in counting:
            if setting.conditional:
                maybe.add(setting.name)
            else:
                self._first.setdefault(setting.name, setting)
        self._maybe: Collection[str] = maybe or ()

    def get(self, name: str) -> Setting | None:
        """The pair that applies unless a rule changes it."""
        return self._first.get(name)

    @property
    def conditional(self) -> bool:
        """Whether a rule affects any value."""
        return bool(self._maybe)

    def depends(self, name: str) -> bool:
        """Whether a rule determines the value of a name, so that it is unknown here."""
        return name in self._maybe

    def __iter__(self) -> Iterator[Setting]:
        return iter(self._first.values())

    def __contains__(self, name: str) -> bool:
        return name in self._first or name in self._maybe

    def names(self) -> Iterator[str]:
        return iter({setting.name: None for setting in self.all})


def _resolved(sets: Iterable[Element], find: Find) -> Iterator[Element]:
    for one in sets:
        reference = one.get("id-ref")
        if reference is None:
            yield one
        else:
            other = find(reference)
            if other is not None and other.get("id-ref") is None:
                yield other


def _pairs(one: Element, find: Find) -> list[Setting]:
    conditional = one.first("rule") is not None
    found = []
    for pair in one.children:
        if pair.tag != "nvpair":
            continue
        reference = pair.attributes.get("id-ref")
        meant = pair if reference is None else find(reference.text)
        if meant is None:
            continue
        name = pair.get("name") or meant.get("name")
        if name is not None:
            value = meant.attributes.get("value")
            text = None if value is None else value.text
            found.append(Setting(name, text, pair, one, conditional))
    return found


def _in_order(sets: tuple[Element, ...]) -> list[Element]:
    def rank(one: Element) -> tuple[bool, int]:
        score = values.score(one.get("score") or "0") or 0
        bootstrap = one.tag == "cluster_property_set" and one.id == BOOTSTRAP
        return bootstrap, score

    # Sorting keeps the order of equals; of these the last one counts first.
    last_first = reversed(sets)
    return sorted(last_first, key=rank, reverse=True)


NONE = Settings((), lambda _: None)
"""The settings of an owner without any set."""
