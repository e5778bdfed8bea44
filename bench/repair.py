"""The repair of a wrong key on a terminal. Measures how long the user waits, with each question answered
at once."""

from __future__ import annotations

import time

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

        def wall_time() -> float:
            cluster["n2"].sh(
                f"{STOP}; corosync-keygen; {START}; sleep 10", timeout=LIMIT, check=True
            )
            before = time.monotonic()
            on_a_terminal(cluster["n1"], "diagnose", "--fix")
            seconds = time.monotonic() - before
            cluster.wait_sound(60)
            return seconds

        return in_turn({FIX: wall_time}, rounds)
