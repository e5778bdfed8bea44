"""Facts: what is known about a node or an input. Each kind is a type; its value is either known or `Unknown`,
with the reason.

* `node` has the kinds that only a node can supply.
* `subject` is one input with its facts; `groups` decides which inputs are checked together, `fleet` and
  `peers` are facts about several of them.
* A kind with a function `derived` is computed from other facts, once for all rules that need it.
"""

from __future__ import annotations

from enum import Enum
from functools import cache
from typing import Any, NamedTuple, TypeVar, cast

T = TypeVar("T")

OF_NODES = "hadoctor.facts.node."
"""Where the kinds of facts are defined that only a node can supply."""
NEEDS_NODE = "needs the node: run 'hadoctor diagnose' there, or check its saved facts"


class Missing(Enum):
    """Why a fact is unknown. Code uses these kinds; the texts in `why` are for people."""

    NO_FILE = "no file"
    NOT_A_FILE = "not a file"
    """The path exists, but it is a folder, a socket or the like."""
    NO_PERMISSION = "no permission"
    NOT_INSTALLED = "not installed"
    NOT_EXECUTABLE = "not executable"
    """The program is installed but not executable."""
    NOT_SUPPORTED = "not supported"
    """The program is an older release without this option."""
    NOT_RUNNING = "not running"
    NO_ANSWER = "no answer"
    """The program or server exists, but did not answer in time or was not ready."""
    NOT_GIVEN = "not given"
    """Not among the inputs."""
    OTHER = "other"


class Unknown(NamedTuple):
    """A fact that cannot be determined, with the reason. Rules that need it are skipped and say why."""

    why: str
    kind: Missing = Missing.OTHER


class Facts:
    """An immutable set of facts by kind. A kind with a function `derived` is computed from the
    others, once, when it is first requested."""

    def __init__(self, known: dict[type, Any], foreign: frozenset[type] = frozenset()) -> None:
        self._known = known
        self.foreign = foreign
        """The kinds that this kind of input cannot have."""
        self._derived: dict[type, Any] = {}

    def get(self, kind: type[T]) -> T | Unknown:
        if kind in self._known:
            value: T | Unknown = self._known[kind]
            return value
        derived = getattr(kind, "derived", None)
        if derived is not None:
            if kind not in self._derived:
                self._derived[kind] = derived(self)
            made: T | Unknown = self._derived[kind]
            return made
        return _absent(cast(type, kind))

    def applies_to(self, kind: type) -> bool:
        """Returns whether this kind of input can have such a fact at all. If not, rules that need it do not
        apply and are not counted as skipped."""
        return kind not in self.foreign

    def with_(self, known: dict[type, Any]) -> Facts:
        return Facts({**self._known, **known}, self.foreign)

    def without(self, *kinds: type) -> Facts:
        """The same facts, for an input that cannot have those kinds."""
        return Facts(self._known, self.foreign | set(kinds))

    def merged(self, other: Facts) -> Facts:
        """Both sets of facts combined; a fact is known if either set knows it."""
        known = {**other._known, **self._known}
        known.update({k: v for k, v in other._known.items() if isinstance(known[k], Unknown)})
        return Facts(known, self.foreign & other.foreign)


@cache
def _absent(kind: type) -> Unknown:
    of_node = kind.__module__.startswith(OF_NODES)
    why = getattr(kind, "ABSENT", NEEDS_NODE if of_node else "not among the inputs")
    return Unknown(why, Missing.NOT_GIVEN)
