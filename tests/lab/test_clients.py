"""`diagnose` only says that the cluster works if it has seen that clients are served."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterator
from typing import Any

import pytest

from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .node import Node
from .polling import until
from .services import LIMIT
from .silent_failures import DUMMY, configured

__all__ = ["lab"]
pytestmark = pytest.mark.lab
ADDRESS, PORT = "10.10.0.100", 7000
SERVER = f"""import select, socket, subprocess
addresses = subprocess.check_output(["hostname", "-I"], text=True).split()
servers = [socket.create_server((address, {PORT})) for address in addresses if "." in address]
while True:
    for server in select.select(servers, [], [])[0]:
        server.accept()[0].close()
"""
"""It binds to each address that exists when it starts, as some DNS servers do."""
START = "/usr/bin/python3 /usr/local/lib/echo.py"
UNIT = f"[Service]\nExecStart={START}\n"
WAIT = "crm_resource --wait"


@pytest.fixture(scope="module")
def cluster(lab: Lab) -> Iterator[Cluster]:
    with lab.cluster(pacemaker=True, full=True, ssh=True) as made:
        for node in made.nodes:
            node.write("/usr/local/lib/echo.py", SERVER)
            node.write("/etc/systemd/system/echo.service", UNIT)
            node.sh("systemctl daemon-reload", check=True)
        yield made


def sh(node: Node, *commands: str) -> str:
    return node.sh("; ".join(("set -e", *commands)), timeout=LIMIT, check=True).out


def active_and_passive(cluster: Cluster) -> tuple[Node, Node]:
    name = sh(cluster["n1"], WAIT, "crm_resource --locate --quiet -r vip").strip()
    return cluster[name], next(node for node in cluster.nodes if node.name != name)


def answers(client: Node) -> bool:
    code = f"import socket; socket.create_connection(({ADDRESS!r}, {PORT}), 2)"
    return client.run("/usr/bin/python3", "-c", code).code == 0


def summary(node: Node, *options: str) -> dict[str, Any]:
    return json.loads(node.hadoctor("diagnose", "--format", "json-summary", *options).out)


def remove(node: Node, name: str, *primitives: str) -> None:
    sh(
        node,
        f"crm resource stop {name}",
        WAIT,
        f"crm configure delete {name} {' '.join(primitives)}",
    )


def test_a_clone_that_no_constraint_ties_to_the_address(cluster: Cluster) -> None:
    passive, active = active_and_passive(cluster)
    sh(
        active,
        configured("primitive echo systemd:echo op monitor interval=10s", "clone echos echo"),
    )
    try:
        assert until(lambda: answers(active), bool)
        sh(active, WAIT)
        assert (summary(passive)["works"], summary(active)["works"]) == (True, None)

        move = f"crm_resource --move -r vip --node {active.name}"
        sh(active, move, WAIT, "crm_resource --clear -r vip", WAIT)
        assert active_and_passive(cluster)[0] is active
        assert not answers(passive)
        assert summary(passive)["works"] is None
        for found in summary(active), summary(passive, "--all"):
            assert (found["works"], found["causes"][0]["code"]) == (False, "RUN431")

        restart = re.search(r"crm_resource --restart .*", active.hadoctor("diagnose").out)
        assert restart
        sh(active, restart[0], WAIT)
        assert until(lambda: answers(passive), bool)
        assert summary(active)["works"] is True
    finally:
        remove(active, "echos", "echo")


def test_an_agent_that_hadoctor_does_not_know(cluster: Cluster) -> None:
    active, passive = active_and_passive(cluster)
    daemon = "--pidfile /run/echo.pid"
    program, script = START.split()
    start = f"start-stop-daemon -S -b -m {daemon} --startas {program} -- {script}"
    edits = f"s|^dummy_start() {{|& {start};|; s|^dummy_stop() {{|& start-stop-daemon -K {daemon};|"
    for node in cluster.nodes:
        sh(node, f"sed {shlex.quote(edits)} {DUMMY} > {DUMMY}2", f"chmod 755 {DUMMY}2")
    statements = "primitive shop ocf:heartbeat:Dummy2", "colocation with-address inf: shop vip"
    sh(active, configured(*statements), WAIT)
    try:
        assert until(lambda: answers(passive), bool)
        assert until(lambda: summary(active)["works"], bool) is True

        sh(active, f"iptables -I INPUT -p tcp --dport {PORT} -j DROP")
        assert not answers(passive)
        assert (summary(passive)["works"], summary(active)["works"]) == (None, False)
        shown = active.hadoctor("diagnose").out.replace("\\\n", "")
        command = re.search(r"iptables -w .*", shown)
        assert command
        sh(active, command[0])
        assert answers(passive)

        # The monitor of this agent does not notice that.
        sh(active, f"start-stop-daemon -K {daemon}")
        assert not until(lambda: answers(passive), lambda answered: not answered)
        assert summary(active)["works"] is None
    finally:
        sh(active, "iptables -F INPUT")
        remove(active, "shop")
