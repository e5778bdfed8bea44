"""Finds the other nodes through the running corosync, if the only known node has lost its nodelist.

This is not part of every survey, as `--all --fix` would then change nodes that it used to leave alone.
"""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.command import is_host
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.unreachable import Unreachable
from hadoctor.remote.nodelist import NODES_MAX
from hadoctor.remote.survey import OTHERS, Visit


def running_nodes(visits: Sequence[Visit], unreachable: Sequence[Unreachable]) -> list[str]:
    """The destinations for another survey; none if this one has had a nodelist."""
    first, *others = visits
    running, route = first.node.facts.get(RunningMap), first.route
    unnamed = any(one.name == OTHERS for one in unreachable)
    if others or not unnamed or not isinstance(running, RunningMap):
        return []
    user = route.destination.removesuffix(route.host)
    peers = (one.name for one in running.nodes[:NODES_MAX] if one != running.own)
    return [route.destination or first.name, *(user + one for one in peers if is_host(one))]
