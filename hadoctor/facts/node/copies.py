"""All instances of each primitive, with their failures."""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from hadoctor.facts.node.cluster import ClusterState, FailCount, Failure, ResourceState
from hadoctor.facts.node.cluster import plain as plain

INFINITY = 1_000_000


class FailedOn(NamedTuple):
    """The data of a finding about a resource: where it has failed or hangs, whichever node reports it."""

    nodes: tuple[str, ...]


class Instances(NamedTuple):
    """The instances of one primitive."""

    id: str
    instances: tuple[ResourceState, ...]
    failures: tuple[Failure, ...]
    counts: tuple[FailCount, ...]

    @property
    def first(self) -> ResourceState:
        return self.instances[0]

    @property
    def is_fencing(self) -> bool:
        return self.first.agent.startswith("stonith:")

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes on which it is active."""
        return tuple(dict.fromkeys(n for one in self.instances for n in one.nodes))

    @property
    def unpromoted(self) -> bool:
        """Whether it is promotable and runs, but only in the lower role."""
        roles = {one.role for one in self.instances if one.active}
        return bool(roles) and roles <= {"Unpromoted", "Slave"}

    @property
    def banned(self) -> tuple[FailCount, ...]:
        """The nodes on which it may not run any more because it failed there too often."""
        return tuple(
            c
            for c in self.counts
            if c.failures >= INFINITY or (0 < c.threshold <= c.failures and c.threshold < INFINITY)
        )

    @property
    def stopped(self) -> bool:
        """Whether somebody has stopped it, or its group or clone."""
        return any(one.target_role.lower() == "stopped" or one.disabled for one in self.instances)

    @property
    def wanted(self) -> bool:
        """Whether it should run, according to its own settings."""
        return not self.stopped and all(one.managed and not one.orphaned for one in self.instances)


@lru_cache(maxsize=4)
def by_resource(cluster: ClusterState) -> tuple[Instances, ...]:
    """The primitives in crm_mon's order, without the numbers of instances: `ping:1` becomes `ping`."""
    instances: dict[str, list[ResourceState]] = {}
    for one in cluster.resources:
        instances.setdefault(plain(one.id), []).append(one)
    failures: dict[str, list[Failure]] = {}
    for failure in cluster.failures:
        failures.setdefault(plain(failure.resource), []).append(failure)
    counts: dict[str, list[FailCount]] = {}
    for count in cluster.fail_counts:
        counts.setdefault(plain(count.resource), []).append(count)
    return tuple(
        Instances(name, tuple(found), tuple(failures.get(name, ())), tuple(counts.get(name, ())))
        for name, found in instances.items()
    )


Copies = Instances
"""The name that site rules may use."""
