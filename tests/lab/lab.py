"""The clusters of a test run: some for a single test, some shared by many."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from typing import Any

import pytest

from tests import required
from tests.stacks.stack import HOST, Stack

from . import available, remoted, service_layer
from .cluster import Cluster
from .inside import LabError
from .plan import Plan

# Idle clusters cost memory and some CPU time; the least recently used one is stopped first.
MOST_SHARED = 3
# How many seconds a cluster damaged by a test gets to recover.
RECOVERY = 10.0


class Lab:
    """The factory behind the fixture. Options are those of `Plan`."""

    def __init__(self, stack: Stack = HOST) -> None:
        self.stack = stack
        self._shared: dict[str, Cluster] = {}

    def cluster(self, *, wait: bool = True, limit: float = 90, **options: Any) -> Cluster:
        """A new cluster, to be started with `with`. `wait`: wait until it is healthy."""
        return Cluster(self._plan(options), wait=wait, limit=limit)

    def _plan(self, options: dict[str, Any]) -> Plan:
        plan = Plan(stack=self.stack.name, **options)
        available.require(plan.full)
        if (plan.services or plan.remotes) and self.stack != HOST:
            pytest.skip("services and remote nodes only run on the machine's own stack")
        if plan.services:
            required.require(service_layer.why_not())
        if plan.remotes:
            required.require(remoted.why_not())
        return plan

    def shared(self, set_up: Callable[[Cluster], None] | None = None, **options: Any) -> Cluster:
        """A running, healthy cluster, possibly an existing one.

        Tests that change something in it should revert that. If it does not become healthy again,
        it is restarted; harmless leftovers stay. `set_up` makes a healthy cluster from blank nodes.
        """
        plan = self._plan(options)
        key = repr((plan, set_up))
        known = self._shared.pop(key, None)
        if known is not None:
            try:
                known.wait_sound(RECOVERY)
            except LabError:
                known.close()
                known = None
        if known is None:
            while len(self._shared) >= MOST_SHARED:
                self._shared.pop(next(iter(self._shared))).close()
            known = _started(plan, set_up)
        self._shared[key] = known
        return known

    def close(self) -> None:
        """End all shared clusters."""
        while self._shared:
            with suppress(LabError):
                self._shared.popitem()[1].close()


def _started(plan: Plan, set_up: Callable[[Cluster], None] | None) -> Cluster:
    cluster = Cluster(plan, wait=not set_up)
    cluster.start()
    try:
        if set_up:
            set_up(cluster)
    except BaseException:
        cluster.close()
        raise
    return cluster
