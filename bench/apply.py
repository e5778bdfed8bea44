"""`hadoctor apply` beside `hadoctor plan` followed by `pcs cluster cib-push --wait`, for a new timeout of the
monitor of the floating address. Measures wall time on a node, while a client pings that address."""

from __future__ import annotations

import itertools
import re
import time

from bench.measure import in_turn
from bench.repair import compile_checkout
from tests.lab import available
from tests.lab.cib_xml import primitive, unthrottled
from tests.lab.client import Client
from tests.lab.cluster import CHECKOUT, Cluster
from tests.lab.cluster_files import cib
from tests.lab.plan import Plan
from tests.lab.state import CIB

APPLY, PUSH = "hadoctor apply", "plan, pcs cluster cib-push"
LIMIT = 900.0
_FILE = "/root/cluster.xml"


def beside_push(resources: int, rounds: int) -> tuple[dict[str, float], float] | str:
    """Returns the seconds for each way, and the client's longest wait; or why there is no cluster."""
    if reason := available.why_not(full=True):
        return reason
    compile_checkout()
    plan = Plan(full=True, pacemaker=True, ssh=True, desk=True, token=10000)
    # Without monitors, the other resources leave the two processors to the measured commands.
    others = "".join(
        primitive(f"job{number}", "Dummy", {}, {"start": 60, "stop": 60}, {})
        for number in range(resources - 4)
    )
    text = unthrottled(cib(plan).replace("</resources>", f"{others}</resources>"))
    with Cluster(plan._replace(files={CIB: text}), limit=LIMIT) as cluster:
        node, timeouts = cluster.nodes[0], itertools.count(31)
        hadoctor = f"PYTHONPATH={CHECKOUT} {node.python} -m hadoctor"

        def wall(script: str) -> float:
            present = node.run("cibadmin", "--query", "--scope", "configuration", check=True).out
            timeout = rf'\g<1>{next(timeouts)}s"'
            edited, count = re.subn(r'(<op id="vip-monitor[^>]*timeout=")\d+s"', timeout, present)
            assert count == 1
            node.write(_FILE, f"<cib>{edited}</cib>")
            start = time.monotonic()
            node.sh(script, timeout=LIMIT, check=True)
            return time.monotonic() - start

        push = f"pcs cluster cib-push {_FILE} --config --wait"
        runs = {
            APPLY: lambda: wall(f"{hadoctor} apply {_FILE} --all --yes"),
            PUSH: lambda: wall(f"{hadoctor} plan {_FILE} --all && {push}"),
        }
        with Client(cluster) as client:
            seconds = in_turn(runs, rounds)
        return seconds, client.without_answer
