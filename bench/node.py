"""`hadoctor diagnose` on a node of a running cluster, against the tools that people use there
instead. Measures wall time, most of which is spent waiting for answers."""

from __future__ import annotations

import re
import sys
import time
from collections.abc import Callable

from bench.measure import in_turn

OWN = "hadoctor diagnose"
PROBE = "hadoctor diagnose --probe"
FILTERED = "the same, pings filtered"
_HOUR_AGO = 'date -d "-1 hour" "+%Y-%m-%d %H:%M"'
PCS = "pcs status --full"
SLOW = {
    "crm report, this node": f'rm -f /run/report*; crm report -S -f "$({_HOUR_AGO})" /run/report',
    "crm cluster health": "crm cluster health",
}
_ASKED = re.compile(r"checked in (\d+\.\d+) s")


def beside_others(rounds: int) -> tuple[dict[str, float], float] | str:
    """The seconds for each tool, and for the slowest probe; or the reason why no cluster can be
    created here. The tools that take half a minute run only once."""
    from tests.lab import available
    from tests.lab.cluster import CHECKOUT, Cluster
    from tests.lab.plan import Plan

    reason = available.why_not(full=True)
    if reason is not None:
        return reason
    with Cluster(Plan(full=True, pacemaker=True, chrony=True, ssh=True)) as cluster:
        node = cluster.nodes[0]
        slowest: list[float] = []

        def wall(script: str) -> float:
            start = time.monotonic()
            # Bytecode is written to the node's own layer in the first round and used in the others.
            done = node.run("sh", "-c", script, timeout=180, env={"PYTHONPATH": str(CHECKOUT)})
            found = _ASKED.search(done.out)
            slowest.extend([float(found[1])] if found else [])
            return time.monotonic() - start

        def run(script: str) -> Callable[[], float]:
            return lambda: wall(script)

        found = in_turn({OWN: run(f"{sys.executable} -m hadoctor diagnose"), PCS: run(PCS)}, rounds)
        probe = run(f"{sys.executable} -m hadoctor diagnose --probe")
        plain = slowest[1:]
        found |= in_turn({PROBE: probe}, rounds)
        # The worst case: it waits for answers until its time is up.
        cluster.switch.drop("ip protocol icmp")
        found |= in_turn({FILTERED: probe}, 1)
        cluster.switch.heal()
        found |= {name: wall(script) for name, script in SLOW.items()}
    return found, sorted(plain)[len(plain) // 2]
