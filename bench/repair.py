"""The repair of a wrong key: typed, with this checkout, and with an earlier release.

hadoctor runs on a terminal of the first node, and each question is answered at once. Most of its work is
done by other processes, so the CPU time is that of the nodes' control groups.
"""

from __future__ import annotations

import compileall
import statistics
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

from tests.lab import available, places
from tests.lab.cluster import CHECKOUT, Cluster
from tests.lab.everyday import KNET
from tests.lab.faults import KEY
from tests.lab.from_outside import LIMIT, START, STOP
from tests.lab.node import Node
from tests.lab.plan import Plan
from tests.lab.released import LAST_RELEASE, on_lab_nodes
from tests.lab.terminal import on_a_terminal

TYPED = "scp, systemctl restart"
FIX = "hadoctor diagnose --fix"
RELEASED_FIX = f"the same with {LAST_RELEASE}"
"""Like the typed commands, it needs root's ssh between the nodes."""
_COMMANDS = f"""set -e
scp -p {KEY} n2:{KEY}
ssh n2 systemctl restart corosync
until crm_mon -1 | grep -qF 'Online: [ n1 n2 ]'; do sleep 0.5; done
"""


class Cost(NamedTuple):
    wall_seconds: float
    cpu_seconds: float
    logins: float


class _MeteredNode(Node):
    """Runs commands in the node's control group, which nsenter does not join. hadoctor comes from
    the folder `source`."""

    def __init__(self, node: Node, source: Path) -> None:
        super().__init__(node.cluster, node.plan, node.name)
        self._source = source

    def enter(self) -> list[str]:
        group = _control_group(self) / "benchmark"
        group.mkdir(exist_ok=True)
        join = ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(group / "cgroup.procs")]
        return [*join, *super().enter(), "env", f"PYTHONPATH={self._source}"]


def wrong_key(rounds: int) -> dict[str, Cost] | str:
    """Returns the medians for each way, or the reason why no cluster can be created here."""
    if reason := available.why_not(full=True):
        return reason
    compile_checkout()
    with on_lab_nodes(LAST_RELEASE) as released, Cluster(Plan(**KNET)) as cluster:
        first = _MeteredNode(cluster["n1"], CHECKOUT)
        # Like a new cluster from pcs, it then has an unrelated warning, which hadoctor plans for.
        first.sh("crm_resource -r fence-n1 -d pcmk_delay_base", check=True)
        repairs: dict[str, Callable[[], object]] = {
            TYPED: partial(first.sh, _COMMANDS, timeout=LIMIT, check=True),
            FIX: partial(_fix, first),
            RELEASED_FIX: partial(_fix, _MeteredNode(first, released)),
        }
        costs: dict[str, list[Cost]] = {name: [] for name in repairs}
        for _ in range(rounds):
            for name, repair in repairs.items():
                costs[name].append(_measure(cluster, repair))
    return {name: _medians(runs) for name, runs in costs.items()}


def compile_checkout() -> None:
    """Writes the bytecode. This replaces a round for warming up, which would take minutes."""
    for package in ("hadoctor", "rules"):
        compileall.compile_dir(CHECKOUT / package, quiet=1)


def _fix(node: Node) -> None:
    session = on_a_terminal(node, "diagnose", "--fix")
    # The unrelated warning remains, and gives the exit code 1.
    if session.code > 1:
        raise RuntimeError(f"the repair has failed:\n{session}")


def _measure(cluster: Cluster, repair: Callable[[], object]) -> Cost:
    cluster["n2"].sh(f"{STOP}; corosync-keygen; {START}; sleep 10", timeout=LIMIT, check=True)
    logins_before = _logins(cluster)
    cpu_before = _cpu_seconds(cluster)
    start = time.monotonic()
    repair()
    cost = Cost(
        wall_seconds=time.monotonic() - start,
        cpu_seconds=_cpu_seconds(cluster) - cpu_before,
        logins=_logins(cluster) - logins_before,
    )
    cluster.wait_sound(60)
    return cost


def _medians(costs: list[Cost]) -> Cost:
    return Cost(*map(statistics.median, zip(*costs, strict=True)))


def _control_group(node: Node) -> Path:
    group = places.group(node.cluster)
    assert group is not None
    return group / node.name


def _cpu_seconds(cluster: Cluster) -> float:
    microseconds = 0
    for node in cluster.nodes:
        lines = (_control_group(node) / "cpu.stat").read_text().splitlines()
        microseconds += int(dict(map(str.split, lines))["usage_usec"])
    return microseconds / 1e6


def _logins(cluster: Cluster) -> int:
    logs = (node.sh("journalctl --sync; journalctl -t sshd", check=True) for node in cluster.nodes)
    return sum(log.out.count("Accepted publickey") for log in logs)
