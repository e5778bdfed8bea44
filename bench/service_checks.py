"""What the requests, the footprints and the second run of configuration tests add to `diagnose --all`, and
how that grows. Measures wall time. The nodes of the lab share this machine's processors, so the time grows
with their number, which it need not on real nodes."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from bench.measure import in_turn

if TYPE_CHECKING:
    from tests.lab.cluster import Cluster

WITH_CHECKS, WITHOUT_CHECKS = "diagnose --all", "the same without these checks"
FEW_NODES, MANY_NODES = 2, 4
FEW_UNITS, MANY_UNITS = 5, 20
"""The number of a site's own services, besides nginx and HAProxy."""
_UNIT = "[Service]\nUser=www-data\nExecStart=/usr/local/bin/worker\n"
_WORKER = "#!/bin/sh\nBACKEND={address}:9000\ndate | sed 1q\nexec sleep infinity\n"


def at_three_sizes(rounds: int) -> dict[tuple[int, int], dict[str, float]] | str:
    """The seconds with and without the checks, by the numbers of nodes and units; or the reason why no
    cluster can be created here."""
    from tests.lab import available, service_layer, services
    from tests.lab.cluster import Cluster
    from tests.lab.plan import Plan

    reason = available.why_not(full=True) or service_layer.why_not()
    if reason is not None:
        return reason
    seconds = {}
    for nodes, sizes in ((FEW_NODES, (FEW_UNITS, MANY_UNITS)), (MANY_NODES, (FEW_UNITS,))):
        plan = Plan(nodes=nodes, **services.options(services.NGINX, services.HAPROXY))
        with Cluster(plan) as cluster:
            for units in sizes:
                _run_units(cluster, units)
                seconds[nodes, units] = _with_and_without(cluster, rounds)
    return seconds


def _run_units(cluster: Cluster, count: int) -> None:
    """Adds the resources that are missing. Each has a script that calls commands and names a server."""
    from tests.lab import cib_xml, services

    first = cluster.nodes[0]
    for node in cluster.nodes:
        node.write("/etc/systemd/system/worker@.service", _UNIT)
        node.write("/usr/local/bin/worker", _WORKER.format(address=first.address()), 0o755)
    timeouts = {"start": 100, "stop": 100}
    primitives = "".join(
        cib_xml.primitive(f"worker{number}", f"systemd:worker@{number}", {}, timeouts, {})
        for number in range(count)
    )
    first.run("cibadmin", "-M", "-c", "-X", f"<resources>{primitives}</resources>", check=True)
    services.settle(cluster)


def _with_and_without(cluster: Cluster, rounds: int) -> dict[str, float]:
    from tests.lab.cluster import CHECKOUT

    node = cluster.nodes[0]

    def wall(module: str) -> float:
        start, command = time.monotonic(), (node.python, "-m", module, "diagnose", "--all")
        done = node.run(*command, timeout=120, env={"PYTHONPATH": str(CHECKOUT)})
        if done.code > 1 or "Traceback" in done.err:
            raise RuntimeError(f"not all nodes were checked:\n{done.out}{done.err}")
        return time.monotonic() - start

    runs = {
        WITH_CHECKS: lambda: wall("hadoctor"),
        WITHOUT_CHECKS: lambda: wall("bench.without_service_checks"),
    }
    return in_turn(runs, rounds)
