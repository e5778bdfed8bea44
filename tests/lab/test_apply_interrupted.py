"""`hadoctor apply` is killed, or loses its connection, while it removes a resource. The next run finishes
the work, and no temporary stop is left."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from . import executed
from .administrator import in_a_script, sh
from .cluster import CHECKOUT, Cluster
from .fixtures import lab
from .inside import ENVIRONMENT
from .lab import Lab
from .layout import LIMIT, Layout, built
from .node import Node

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm(alternates=True)]
FILE, ON = "/root/files/cluster.crm", "--on=n1,n2"
APPLY = ("apply", FILE, ON, "--yes", "--allow=failover")
STOP_SECONDS = 8
SLOW = (
    f"slow ocf:heartbeat:Delay params startdelay=0 mondelay=0 stopdelay={STOP_SECONDS}"
    " op stop interval=0s timeout=30s"
)
STOP = "hadoctor-stop-slow"
MOMENTS = {
    "during the stop": f"cibadmin --query | grep -q {STOP}",
    "after the commit": "cibadmin --query --scope resources | grep -c 'id=.slow' | grep -qx 0",
}
"""The node itself watches for these, because a poll from outside can miss the stop on a busy machine."""
_AGENTS = "pgrep -f -- '-[I]SB -c'"
"""Lists hadoctor's agents on a node."""
_SSH = "INPUT -p tcp --dport 22 -j REJECT --reject-with tcp-reset"


@pytest.fixture(scope="module")
def cluster(lab: Lab) -> Iterator[Cluster]:
    with built(lab, Layout()) as site:
        assert site.desk.hadoctor("show", "files", "cluster.crm", ON, "-o", "/root/files").code == 0
        yield site


def configuration(node: Node) -> str:
    return node.run("cibadmin", "--query", "--scope", "configuration", check=True).out


def interrupt(cluster: Cluster, process: subprocess.Popen, how: str) -> None:
    if how == "connection":
        for node in cluster.nodes:
            sh(node, f"iptables -I {_SSH}")
        process.wait(LIMIT)
        for node in cluster.nodes:
            sh(node, f"iptables -D {_SSH}")
    elif how == "agents":
        killed = [node.sh(f"kill -9 $({_AGENTS})").code == 0 for node in cluster.nodes]
        assert any(killed)
    else:
        sh(cluster.desk, "kill -9 $(cat /root/hadoctor.pid)")


def test_a_resource_without_a_monitor_leaves_only_after_its_stop(cluster: Cluster) -> None:
    first = cluster.nodes[0]
    sh(first, f"crm --force configure primitive {SLOW}", "crm_resource --wait")
    with ThreadPoolExecutor() as pool:
        applied = pool.submit(in_a_script, cluster.desk, *APPLY)
        moments = [f"until {test}; do sleep 0.2; done; date +%s" for test in MOMENTS.values()]
        stopped, removed = first.sh("; ".join(moments), timeout=LIMIT, check=True).out.split()
    assert applied.result().code == 0
    assert int(removed) - int(stopped) >= STOP_SECONDS / 2


@pytest.mark.parametrize(
    ("killed", "moment"),
    [
        ("agents", "during the stop"),
        ("client", "during the stop"),
        ("client", "after the commit"),
        ("connection", "during the stop"),
        ("agents", "after the commit"),
    ],
)
def test_the_next_run_finishes_the_removal(cluster: Cluster, killed: str, moment: str) -> None:
    first, desk = cluster.nodes[0], cluster.desk
    sh(first, f"crm --force configure primitive {SLOW}", "crm_resource --wait")
    logs = executed.logs(cluster)
    start = ["sh", "-c", 'echo $$ > /root/hadoctor.pid; exec "$@"', "sh", desk.python, "-Bm"]
    with subprocess.Popen(
        [*desk.enter(), *start, "hadoctor", *APPLY],
        env=ENVIRONMENT | {"PYTHONPATH": str(CHECKOUT)},
        stdin=subprocess.DEVNULL,
    ) as process:
        first.sh(f"until {MOMENTS[moment]}; do sleep 0.2; done", timeout=LIMIT, check=True)
        interrupt(cluster, process, killed)
        assert process.wait(LIMIT) != 0

    # An agent that has survived holds the node's lock until the stop has ended.
    sh(first, "crm_resource --wait")
    assert in_a_script(desk, *APPLY).code == 0
    assert "slow" not in configuration(first)
    assert first.sh("crm_mon -1 -r | grep slow").out == ""
    actions = executed.actions_between(logs, executed.logs(cluster))
    assert {action.subject for action in actions} == {"slow"}
    assert cluster.sound() == []
