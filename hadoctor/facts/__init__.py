"""Facts: what is known about a node or an input. Each kind of fact is a type. Its value is either known,
or `Unknown` with the reason. A kind with a static method `derived` is computed from other facts, once for
all rules that need it.

* `node` has the kinds that only a node can supply. `input_facts`, `pacemaker_file`, `interfaces`,
  `hosts_file`, `host_setup` and `templates` have those that files supply. `understood` says which
  resources are known in full. `nodelist_corrections` has the addresses and names that rules propose,
  and `gratuitous_arp` the command that announces an address.
* `subject` is one input with its facts, and `subject_streams` filters the subjects of a run. `groups`
  decides which are checked together, with `pairing` for a CIB and its corosync.conf.
* `conf_fleet` combines all corosync.conf files of a run, and `peers` the nodes of one cluster. `compared`
  declares how their facts are compared, and `unreachable` describes a node that gave none.
  `file_versions` groups nodes by their corosync.conf or their key.
* `reasons` has the scheduler's answers on stopped resources. `down_explainer` words them, `waits` finds
  what a resource waits for, and `wanted_state` says where it should run. `simulation` has what the
  scheduler does with a configuration.
* `invariants` says whether a cluster is healthy, with the checks in `breaches`. `invariants_across_nodes`
  adds what only a comparison shows.
* `logs` reads logs.
* `serialize` and `wire` convert facts and messages to JSON and back, with `stored_names` and
  `stored_unknown`. `migrations` fills in what older saved facts lack."""

from __future__ import annotations

from enum import Enum
from functools import cache
from typing import Any, NamedTuple, TypeVar, cast

T = TypeVar("T")

NODE_FACTS_PREFIX = "hadoctor.facts.node."
"""The prefix of the modules that define the facts that only a node can supply."""
NEEDS_NODE = "needs the node: run 'hadoctor diagnose' there, or check its saved facts"


class Missing(Enum):
    """The reason why a fact is unknown, for code to test. `Unknown.why` has the text for people."""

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
    """An immutable set of facts, looked up by their type (their kind). A kind with a static method
    `derived` is computed from the others, once, when it is first requested."""

    def __init__(
        self, known: dict[type, Any], inapplicable_kinds: frozenset[type] = frozenset()
    ) -> None:
        self._known = known
        """The facts that an input supplied, by kind. A value may be `Unknown`."""
        self.inapplicable_kinds = inapplicable_kinds
        """The kinds of facts that do not apply to this type of input."""
        self._derived: dict[type, Any] = {}

    def get(self, kind: type[T]) -> T | Unknown:
        if kind in self._known:
            value: T | Unknown = self._known[kind]
            return value
        derived = getattr(kind, "derived", None)
        if derived is not None:
            if kind not in self._derived:
                self._derived[kind] = derived(self)
            computed: T | Unknown = self._derived[kind]
            return computed
        return _unknown_for(cast(type, kind))

    def applies_to(self, kind: type) -> bool:
        """Returns whether this type of input can have such a fact at all. If not, rules that need the fact
        do not apply and are not counted as skipped."""
        return kind not in self.inapplicable_kinds

    def with_(self, known: dict[type, Any]) -> Facts:
        """Returns a copy in which the facts in `known` are added or replaced."""
        return Facts({**self._known, **known}, self.inapplicable_kinds)

    def without(self, *kinds: type) -> Facts:
        """Returns a copy in which these kinds of facts do not apply to the input."""
        return Facts(self._known, self.inapplicable_kinds | set(kinds))

    def merged(self, other: Facts) -> Facts:
        """Returns both sets of facts combined. A fact is known if either set knows it."""
        known = {**other._known, **self._known}
        # Where both sets have a fact, this one wins, unless its value is Unknown.
        known.update(
            {kind: fact for kind, fact in other._known.items() if isinstance(known[kind], Unknown)}
        )
        return Facts(known, self.inapplicable_kinds & other.inapplicable_kinds)


@cache
def _unknown_for(kind: type) -> Unknown:
    """Returns the `Unknown` for a fact that no input supplied. A kind can give the reason in its attribute
    `ABSENT`."""
    needs_node = kind.__module__.startswith(NODE_FACTS_PREFIX)
    why = getattr(kind, "ABSENT", NEEDS_NODE if needs_node else "not among the inputs")
    return Unknown(why, Missing.NOT_GIVEN)
