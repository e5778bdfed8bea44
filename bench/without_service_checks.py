"""Runs hadoctor without the requests, the footprints and the second run of configuration tests."""

from __future__ import annotations

import runpy
from typing import Any

from hadoctor.collect.probe import outage, takeover
from hadoctor.collect.probe.tasks.sandbox import ConfigTest
from hadoctor.collect.probe.tasks.tester import run_config_test
from hadoctor.collect.remote.world import RemoteWorld
from hadoctor.facts.node.requests import Requests

_ON_NODE = RemoteWorld.on_node


def _without_second_run(world: RemoteWorld, task: Any, *arguments: Any) -> Any:
    """The last argument of a test has the invalid lines of its second run."""
    is_second_run = task is run_config_test and arguments[-1]
    return ConfigTest(1) if is_second_run else _ON_NODE(world, task, *arguments)


if __name__ == "__main__":
    vars(outage)["PROBES"] = tuple(probe for probe in outage.PROBES if probe.kind is not Requests)
    vars(takeover)["with_services_inspected"] = lambda _world, _pacemaker, readiness, *_: readiness
    RemoteWorld.on_node = _without_second_run  # type: ignore[assignment]
    runpy.run_module("hadoctor", run_name="__main__")
