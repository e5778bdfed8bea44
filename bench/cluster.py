"""`hadoctor diagnose --all` against `diagnose` on one node, and over a slow network. Measures wall time.
The nodes of the lab share this machine's processors, which real nodes do not."""

from __future__ import annotations

import time

from bench.measure import in_turn

ONE = "diagnose"
ALL = "diagnose --all, 3 nodes"
ON = "diagnose --on, 3 nodes"
SLOW = ", 100 ms"
"""Added to the names for that round trip."""


def one_and_all(rounds: int) -> dict[str, float] | str:
    """The seconds for each, or the reason why no cluster can be created here."""
    from tests.lab import available
    from tests.lab.cluster import CHECKOUT, Cluster
    from tests.lab.plan import Plan

    reason = available.why_not(full=True)
    if reason is not None:
        return reason
    with Cluster(
        Plan(nodes=3, full=True, pacemaker=True, chrony=True, ssh=True, token=5000)
    ) as cluster:

        def wall(*options: str) -> float:
            command = (cluster.nodes[0].python, "-m", "hadoctor", "diagnose", *options)
            start = time.monotonic()
            done = cluster.nodes[0].run(*command, timeout=120, env={"PYTHONPATH": str(CHECKOUT)})
            if done.code > 1:
                raise RuntimeError(f"not all nodes were checked:\n{done.out}{done.err}")
            return time.monotonic() - start

        runs = {ALL: lambda: wall("--all"), ON: lambda: wall("--on", "n2")}
        found = in_turn({ONE: wall, **runs}, rounds)
        for node in cluster.nodes:
            # The delay passes on raw frames, so TCP needs real checksums.
            node.run("ethtool", "-K", "eth0", "tx", "off", check=True)
        with cluster.switch.delay("n1", 50):
            return found | in_turn({name + SLOW: run for name, run in runs.items()}, 3)


WITH_TAKEOVER, WITHOUT_TAKEOVER = "diagnose --all", "the same, no standby checked"
PLAN_STOP = "plan --stop --all"
_WITHOUT_PROBE = (
    "from hadoctor.collect.probe import takeover; takeover.PROBES = ();"
    " import runpy; runpy.run_module('hadoctor', run_name='__main__')"
)


def takeover(rounds: int) -> dict[str, float] | str:
    """The seconds on two healthy nodes with real services, with and without the checks of the standby, and
    those of `plan --stop` for the node with the web server."""
    from tests.lab import available, service_layer, services
    from tests.lab.cluster import CHECKOUT, Cluster
    from tests.lab.plan import Plan

    reason = available.why_not(full=True) or service_layer.why_not()
    if reason is not None:
        return reason
    with Cluster(Plan(**services.options(services.NGINX, services.MARIADB))) as cluster:
        node = cluster.nodes[0]

        def wall(*start: str) -> float:
            began, environment = time.monotonic(), {"PYTHONPATH": str(CHECKOUT)}
            node.run(node.python, *start, "--all", timeout=120, env=environment, check=True)
            return time.monotonic() - began

        stop = "plan", "--stop", services.NGINX.active(cluster).name, "--fail-on=unsafe"
        runs = {
            WITH_TAKEOVER: lambda: wall("-m", "hadoctor", "diagnose"),
            WITHOUT_TAKEOVER: lambda: wall("-c", _WITHOUT_PROBE, "diagnose"),
            PLAN_STOP: lambda: wall("-m", "hadoctor", *stop),
        }
        return in_turn(runs, rounds)
