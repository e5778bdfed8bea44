"""What Pacemaker's scheduler does with a configuration, as far as rules need it. Only `check --verdict`
supplies this fact."""

from __future__ import annotations

from typing import NamedTuple


class NeverStarted(NamedTuple):
    """A resource that is down with all nodes online, and does not just wait for another one that is down."""

    resource: str
    why: str
    promoted: bool = False
    """If true, the resource runs, but no instance is promoted."""
    doubt: str = ""
    """Why the real cluster may start it nevertheless; empty if the configuration alone decides."""
    banned_member: str = ""
    """If a whole group is down because one of its members is banned: that member."""


class Outage(NamedTuple):
    """Resources that are down for the same reason after the loss of a node. It is also the `Finding.data`
    by which the report for people gives that reason only once."""

    lost_node: str
    """Empty if they are down with all nodes online."""
    resources: tuple[str, ...]
    why: str


class Unsettled(NamedTuple):
    """A state in which the scheduler always has actions left."""

    lost_node: str = ""
    """Empty if all nodes are online."""
    resource: str = ""
    """A resource that is down or has to move in that state, if there is one."""
    doubt: str = ""
    """Why the real cluster may settle nevertheless."""


class Simulation(NamedTuple):
    """The result of starting a cluster with all nodes online, and then losing each node in turn."""

    never_started: tuple[NeverStarted, ...] = ()
    """It leaves out the resources that are switched off on purpose."""
    unsettled: tuple[Unsettled, ...] = ()
    outages: tuple[Outage, ...] = ()
    single_instances: tuple[tuple[str, str], ...] = ()
    """Each clone that runs on only one of several nodes, with that node."""
