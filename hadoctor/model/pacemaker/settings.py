"""Sets of names and values, and the nodes and operations that have them."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.source import Span
from hadoctor.syntax.element import Element

# Sets of names and values, and the value that applies.
#
# In Pacemaker 2.1 and 3.0, a set with a higher score has priority. Of sets with equal scores, the **last**
# one has priority; within a set, the first pair with a name. For cluster properties, the set
# `cib-bootstrap-options` has priority over all others. A set with a rule applies only while the rule is
# true.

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
        """Returns whether the value is a secret such as a password, in plain text."""
        from hadoctor.util.secrets import is_secret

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
        """Returns whether a rule affects any value."""
        return bool(self._maybe)

    def depends(self, name: str) -> bool:
        """Returns whether a rule determines the value of a name, so that it is unknown here."""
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


# Nodes of the cluster in the CIB.


class Node:
    """One `<node>`."""

    def __init__(self, element: Element, find: Find) -> None:
        self.element = element
        self.attributes = Settings(element.all("instance_attributes"), find)
        self.utilization = Settings(element.all("utilization"), find)

    def __repr__(self) -> str:
        return f"Node({self.name})"

    @property
    def id(self) -> str:
        return self.element.id

    @property
    def name(self) -> str:
        return self.element.get("uname") or ""

    @property
    def name_at(self) -> Span:
        return self.element.place("uname")

    @property
    def type(self) -> str:
        """member, remote or ping; member by default."""
        return self.element.get("type") or "member"

    @property
    def is_member(self) -> bool:
        """Returns whether it runs corosync, or should."""
        return self.type in ("member", "normal")

    @property
    def span(self) -> Span:
        return self.element.span


# Operations of a primitive, with their intervals and timeouts.


class Operation:
    """An `op` element. Its attributes have priority over meta attributes of the same name."""

    __slots__ = ("element", "enabled", "interval", "meta", "name", "params", "role")

    def __init__(self, element: Element, meta: Settings, params: Settings) -> None:
        self.element = element
        self.meta = meta
        self.params = params
        self.name = element.get("name") or ""
        self.interval = self.get("interval") or "0"
        """As written; "0", which means once, if it is not set."""
        self.role = self.get("role")
        enabled = self.get("enabled")
        self.enabled = enabled is None or values.boolean(enabled or "true") is not False

    @property
    def span(self) -> Span:
        return self.element.span

    @property
    def added(self) -> bool:
        """Returns whether the shell took it from the agent: it has no words of its own."""
        return self.element.end <= self.element.start

    def get(self, name: str) -> str | None:
        """The value of an attribute: on the operation itself, or in its meta attributes."""
        own = self.element.attributes.get(name)
        if own is not None:
            return own.text
        if self.meta is NONE:
            return None
        setting = self.meta.get(name)
        return None if setting is None else setting.value

    def place(self, name: str) -> Span:
        """The place of an attribute; that of the operation if it is not set."""
        setting = self.meta.get(name)
        if setting is not None and self.element.get(name) is None:
            return setting.at
        return self.element.place(name)
