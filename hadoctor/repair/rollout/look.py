"""A light look at all nodes: their daemons, their quorum, and what Pacemaker says."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.stack import DAEMONS
from hadoctor.probe.corosync import quorum
from hadoctor.probe.stack import daemons
from hadoctor.probe.world import World
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.drill.sight import Sight, sight
from hadoctor.repair.rollout.allowed import COROSYNC, DEVICE, PACEMAKER
from hadoctor.repair.rollout.crew import together

SBD, DLM = "sbd", "dlm_controld"
_UNITS = {"corosync-qdevic": DEVICE, **dict.fromkeys(("pacemakerd", *DAEMONS), PACEMAKER)}
_DOWN = Unknown("it is not running")
Worlds = Callable[[str], World]
"""By the name of a node. Raises RefusedError."""


class Node(NamedTuple):
    running: frozenset[str] = frozenset()
    """The units that have a process, and `SBD` and `DLM`."""
    quorum: QuorumState | Unknown = _DOWN
    sight: Sight | Unknown = _DOWN
    disks: tuple[str, ...] = ()
    """Those that SBD watches."""

    @property
    def members(self) -> frozenset[int]:
        voters = () if isinstance(self.quorum, Unknown) else self.quorum.voters
        return frozenset(one.nodeid for one in voters if one.nodeid)

    @property
    def quorate(self) -> bool:
        return not isinstance(self.quorum, Unknown) and self.quorum.quorate


class View(NamedTuple):
    nodes: Mapping[str, Node]
    lost: Mapping[str, str]
    """Why the other nodes cannot be asked."""

    def running(self, unit: str) -> tuple[str, ...]:
        return tuple(name for name, one in self.nodes.items() if unit in one.running)

    def partition(self, name: str) -> frozenset[str]:
        """The nodes that report the same membership as this one, which is among them."""
        own = self.nodes.get(name, Node())
        if isinstance(own.quorum, Unknown) or COROSYNC not in own.running:
            return frozenset()
        return frozenset(
            other
            for other, one in self.nodes.items()
            if not isinstance(one.quorum, Unknown)
            and (one.quorum.ring, one.members) == (own.quorum.ring, own.members)
        )

    def witness(self, avoid: Iterable[str] = ()) -> tuple[str, Sight] | None:
        """The node to ask about Pacemaker, with its answer: if possible one with quorum, and not one of
        `avoid`."""
        seen = [(n, one.sight) for n, one in self.nodes.items() if isinstance(one.sight, Sight)]
        return min(
            seen,
            key=lambda one: (
                not self.nodes[one[0]].quorate,
                one[0] in avoid,
                not one[1].cluster.dc,
            ),
            default=None,
        )

    def uname(self, name: str) -> str:
        """Pacemaker's name for a node."""
        found, state = self.witness(), self.nodes.get(name, Node()).quorum
        if found is None or isinstance(state, Unknown):
            return name
        return found[1].cluster.name_of(state.nodeid) or name


def look(worlds: Worlds, names: Iterable[str]) -> View:
    found = together(lambda name: _node(worlds, name), names)
    return View(
        {name: one for name, one in found.items() if isinstance(one, Node)},
        {name: one for name, one in found.items() if isinstance(one, str)},
    )


def _node(worlds: Worlds, name: str) -> Node | str:
    try:
        world = worlds(name)
    except RefusedError as error:
        return str(error)
    found = daemons(world)
    if isinstance(found, Unknown):
        return f"{name} cannot be reached: {found.why}"
    running = frozenset(_UNITS.get(one.name, one.name) for one in found)
    titles = (" ".join(one.arguments).split() for one in found if one.name == SBD)
    node = Node(
        running,
        quorum(world) if COROSYNC in running else _DOWN,
        sight(world) if PACEMAKER in running else _DOWN,
        tuple(word for words in titles if "watcher:" in words for word in words if word[0] == "/"),
    )
    # Last, so that a node that was lost meanwhile does not look like one whose daemons hang.
    locks = world.processes((DLM,))
    if isinstance(locks, Unknown):
        return f"{name} cannot be reached: {locks.why}"
    return node._replace(running=running | {one.name for one in locks})
