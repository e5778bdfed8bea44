"""The repair of a wrong key on a terminal. Measures the CPU time of hadoctor and of the programs that it
starts on its own node."""

from __future__ import annotations

import os

from bench.measure import in_turn

FIX = "hadoctor diagnose --fix"


def wrong_key(rounds: int) -> dict[str, float] | str:
    """The seconds, or the reason why no cluster can be created here."""
    from tests.lab import available
    from tests.lab.cluster import Cluster
    from tests.lab.everyday import KNET
    from tests.lab.from_outside import LIMIT, START, STOP
    from tests.lab.plan import Plan
    from tests.lab.terminal import on_a_terminal

    if reason := available.why_not(full=True):
        return reason
    with Cluster(Plan(**KNET)) as cluster:

        def cpu() -> float:
            cluster["n2"].sh(
                f"{STOP}; corosync-keygen; {START}; sleep 10", timeout=LIMIT, check=True
            )
            before = sum(os.times()[2:4])
            on_a_terminal(cluster["n1"], "diagnose", "--fix")
            seconds = sum(os.times()[2:4]) - before
            cluster.wait_sound(60)
            return seconds

        return in_turn({FIX: cpu}, rounds)
