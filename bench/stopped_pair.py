"""The start of a stopped pair with fencing and nginx: typed, and with hadoctor.

The clock stops when a client gets its page, because the command may end earlier or later than that.
"""

from __future__ import annotations

import statistics
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from http import HTTPStatus

from bench.repair import FIX, compile_checkout
from tests.lab import available, service_layer
from tests.lab.client import SAMPLING, web_status
from tests.lab.cluster import Cluster
from tests.lab.layout import LIMIT, everywhere
from tests.lab.plan import Plan
from tests.lab.services import NGINX, options
from tests.lab.terminal import on_a_terminal

TYPED = "systemctl start pacemaker"
STATES = {
    "only Pacemaker": "systemctl stop pacemaker",
    "corosync and Pacemaker": "systemctl stop pacemaker; systemctl stop corosync",
}
"""The script for each node, by what it stops."""
Start = Callable[[Cluster], object]


def waits(rounds: int) -> dict[str, dict[str, float]] | str:
    """Returns the median seconds for each state and way, or the reason why no cluster can be created here."""
    if reason := available.why_not(full=True) or service_layer.why_not():
        return reason
    compile_checkout()
    with Cluster(Plan(**options(NGINX))) as cluster:
        return {state: _in_turn(cluster, stop, rounds) for state, stop in STATES.items()}


def _in_turn(cluster: Cluster, stop: str, rounds: int) -> dict[str, float]:
    starts: dict[str, Start] = {TYPED: _type, FIX: _fix}
    seconds: dict[str, list[float]] = {name: [] for name in starts}
    for _ in range(rounds):
        for name, start in starts.items():
            everywhere(cluster, stop)
            seconds[name].append(_measure(cluster, start))
    return {name: statistics.median(runs) for name, runs in seconds.items()}


def _type(cluster: Cluster) -> None:
    everywhere(cluster, TYPED)


def _fix(cluster: Cluster) -> None:
    session = on_a_terminal(cluster["n1"], "diagnose", "--fix")
    if session.code > 1:
        raise RuntimeError(f"the start has failed:\n{session}")


def _measure(cluster: Cluster, start: Start) -> float:
    """Returns how long a client waits. A start only counts if both nodes come back, and none is fenced."""
    if _answers(cluster):
        raise RuntimeError("the stopped pair still answers")
    boots = [node.pid for node in cluster.nodes]
    with ThreadPoolExecutor(1) as pool:
        began = ended = time.monotonic()
        command = pool.submit(start, cluster)
        while not _answers(cluster):
            if not command.done():
                ended = time.monotonic()
            elif command.exception() or time.monotonic() > ended + LIMIT:
                raise RuntimeError("the client gets no answer") from command.exception()
            time.sleep(SAMPLING)
        seconds = time.monotonic() - began
        command.result()
    cluster.wait_sound(LIMIT)
    if [node.pid for node in cluster.nodes] != boots:
        raise RuntimeError("a node was fenced")
    return seconds


def _answers(cluster: Cluster) -> bool:
    return web_status(cluster) == HTTPStatus.OK
