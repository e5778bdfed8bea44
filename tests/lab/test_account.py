"""`diagnose`, `why` and `history` name the same cause of a fault: on live nodes, in saved facts, and in
pasted text."""

import json
import re
import time
from collections.abc import Callable
from typing import NamedTuple

import pytest

from tests.diagnosis.history.test_corpus import seconds
from tests.tiers import by_tier, typical

from .cluster import Cluster
from .faults import CLUSTER, DAEMONS, FILES, HOSTS, NETWORK
from .fixtures import lab
from .node import Node
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab

LIMIT = 90.0
TOLERANCE = 2.0
"""Seconds by which two logs may differ about the start of an incident."""
JOURNAL = {"/etc/systemd/journald.conf": "[Journal]\nStorage=persistent\n"}
DUMMY = "/usr/lib/ocf/resource.d/heartbeat/Dummy"
STOP = "systemctl stop pacemaker corosync"
PASTE = "/tmp/pasted.txt"
PRIVATE = "/usr/bin/backup -x Tr0ub4dor"
"""A command whose arguments must not get into saved facts."""


class Loss(NamedTuple):
    """A fault that takes the node with the resources out of the cluster."""

    name: str
    strike: Callable[[Cluster, Node], object]
    trigger: str
    fenced: bool
    evidence: str = ""
    """Words from the log line that shows the cause."""
    in_journal: str = ""
    """The trigger that the pasted journals show, if only the log files show the true one."""
    typical: bool = False


def script(text):
    return lambda _, node: node.sh(text, timeout=LIMIT)


def in_background(text):
    return script(f"({text}) > /dev/null 2>&1 &")


def stop_and_switch_off(_, node):
    node.sh(STOP, timeout=LIMIT, check=True)
    node.power("off")


LOSSES = (
    typical(Loss("crash", script("kill -SEGV $(pidof corosync)"), "daemon-died", True, "SEGV")),
    Loss("stopped-and-off", stop_and_switch_off, "shut-down", False),
    Loss("stopped", script(STOP), "shut-down", False),
    Loss("pacemaker-stopped", script("systemctl stop pacemaker"), "shut-down", False),
    Loss(
        "failed-stop",
        script(
            f"sed -i '1a [ $1 = stop ] && exit 1' {DUMMY}; crm_resource -F -r app -N $(hostname)"
        ),
        "failure",
        True,
        "stop",
    ),
    Loss(
        "frozen",
        in_background("kill -STOP $(pidof corosync); while sleep 0.5; do logger alive; done"),
        "stood-still",
        True,
        in_journal="went-silent",
    ),
    Loss("power", lambda _, node: node.power("off"), "went-silent", True),
    Loss("cut-off", lambda cluster, node: cluster.switch.cut(node.name), "cut-off", True),
)


def report(node, *arguments):
    ran = node.hadoctor(*arguments, "--format", "json", timeout=LIMIT)
    assert ran.out, ran
    return json.loads(ran.out)


def identity(incident):
    return incident and (incident["trigger"], incident["node"], incident["fenced"])


def assert_same(one, other):
    assert identity(one) == identity(other), (one, other)
    assert abs(seconds(one["start"]) - seconds(other["start"])) < TOLERANCE, (one, other)


def paste(observer, nodes, since):
    """Writes what an administrator would copy from the nodes into a file on `observer`."""
    status = ("crm_mon -1 -r", "corosync-quorumtool -s")
    log = f"journalctl -q --no-pager --since @{int(since)}"
    if not observer.plan.full:
        clock = time.strftime("%H:%M:%S", time.gmtime(since))
        log = f"awk '$3 >= \"{clock}\"' /var/log/pacemaker/pacemaker.log"
    commands = [*((observer, command) for command in status), *((node, log) for node in nodes)]
    observer.write(
        PASTE,
        "".join(
            f"root@{node.name}:~# {command}\n{node.sh(f'timeout 8 {command} 2>&1', timeout=15).out}"
            for node, command in commands
        ),
    )


def agreed_cause(node, name, *source):
    """Returns the first finding of `diagnose`, whose incident `why` and `history` must name too."""
    first = report(node, "diagnose", *source)["findings"][0]
    assert "incident" in first, first
    assert_same(first["incident"], report(node, "why", name, *source)["incident"])
    assert_same(first["incident"], report(node, "history", *source)["incidents"][-1])
    return first


@pytest.fixture
def cluster(lab):
    """Its nodes stay out of the cluster after a reboot."""
    cluster = lab.shared(nodes=3, full=True, pacemaker=True, ssh=True, files=JOURNAL)
    for node in cluster.nodes:
        node.sh(f"systemctl disable -q pacemaker corosync; cp -an {DUMMY} /root", timeout=30)
    return cluster


def holder(node):
    return node.sh("crm_resource --locate --quiet --resource app").out.strip()


def take_down(cluster, loss):
    """Returns the lost node and another one, once the resources have moved."""
    node = cluster[holder(cluster["n1"])]
    observer, pid = next(one for one in cluster.nodes if one is not node), node.pid
    loss.strike(cluster, node)
    assert until(lambda: holder(observer), lambda name: name not in ("", node.name), LIMIT)
    if loss.fenced:
        assert until(lambda: node.pid not in (None, pid), bool, LIMIT)
        cluster.switch.heal()
        node.wait_booted()
    return node, observer


def bring_back(cluster, node):
    if node.pid is None:
        node.power("on")
        node.wait_booted()
    node.sh(f"cp -a /root/Dummy {DUMMY}; systemctl start pacemaker", timeout=LIMIT)
    cluster.wait_sound(LIMIT)


@pytest.mark.parametrize("loss", by_tier(LOSSES), ids=lambda loss: loss.name)
def test_the_loss_of_a_node(cluster, loss):
    began = time.time()
    node, observer = take_down(cluster, loss)
    try:
        observer.sh(f"logger -t sudo 'alice : PWD=/ ; USER=root ; COMMAND={PRIVATE}'", check=True)
        paste(observer, [one for one in cluster.nodes if one.pid], began)
        shown = observer.hadoctor(
            "show", "facts", "--all", "-o", f"/tmp/{loss.name}", timeout=LIMIT
        )
        saved = observer.sh(f"ls /tmp/{loss.name}/*.json").out.split()
        # Only the lost node's own log has the cause of some faults.
        assert not node.pid or f"/tmp/{loss.name}/{node.name}.json" in saved, shown
        facts = observer.read(f"/tmp/{loss.name}/{observer.name}.json")
        causes = [
            agreed_cause(observer, node.name, *source) for source in (["--all"], [PASTE], saved)
        ]
        # One node alone may know less, but all commands know the same.
        for alone in [observer, node] if node.pid else [observer]:
            told = report(alone, "diagnose").get("account", {}).get("incident")
            if told is None and alone is node:
                # A node that has lost power logged nothing about it.
                ran = alone.hadoctor("history", "--format", "json", timeout=LIMIT)
                logged = json.loads(ran.out)["incidents"]
                assert [found for found in logged if seconds(found["start"]) > began - 1] == []
            else:
                assert_same(told, report(alone, "history")["incidents"][-1])
    finally:
        bring_back(cluster, node)
    assert "/usr/bin/backup" in facts
    assert "Tr0ub4dor" not in facts
    for cause in causes[0], causes[2]:
        assert cause["incident"]["cause"] in cause["message"]
        assert cause["incident"]["trigger"] == loss.trigger, json.dumps(cause, indent=1)
    for cause in causes:
        trigger, *nodes = identity(cause["incident"])
        assert trigger in (loss.trigger, loss.in_journal)
        assert nodes == [node.name, [node.name] * loss.fenced]
        events = (event for event in cause["incident"]["events"] if event["decisive"])
        assert any(loss.evidence in line["text"] for event in events for line in event["lines"])


@pytest.mark.exhaustive
def test_the_first_line_of_a_failover(cluster):
    """The start of `app` hangs on the other nodes until the test lets it end."""
    node = cluster[holder(cluster["n1"])]
    others = [one for one in cluster.nodes if one is not node]
    for other in others:
        wait = "while [ $1 = start -a -e /run/hold ]; do sleep 0.2; done"
        other.sh(f"touch /run/hold; sed -i '1a {wait}' {DUMMY}", check=True)
    node.power("off")
    try:
        status = until(lambda: others[0].sh("crm_mon -1 -r").out, lambda out: "Starting" in out)
        account = report(others[0], "diagnose")["account"]
    finally:
        for other in others:
            other.sh(f"rm /run/hold; cp -a --remove-destination /root/Dummy {DUMMY}")
        assert until(lambda: node.pid, bool, LIMIT)
        node.wait_booted()
        bring_back(cluster, node)
    target = status.partition("Starting ")[2].split()[0]
    assert account["lost"] == [node.name]
    assert ("app", target) in [(move["resource"], move["node"]) for move in account["moves"]]
    assert account["headline"].startswith(f"{node.name} was lost and fenced; ")


@pytest.mark.exhaustive
def test_the_first_line_names_what_stays_down(cluster):
    node = cluster[holder(cluster["n1"])]
    others = [other for other in cluster.nodes if other is not node]
    for other in others:
        node.run("crm_resource", "--ban", "-r", "app", "-N", other.name, check=True)
    try:
        node.sh(STOP, timeout=LIMIT, check=True)
        others[0].run("crm_resource", "--wait", timeout=LIMIT, check=True)
        assert "NOT running" in others[0].sh("crm_resource --locate -r app 2>&1").out
        headline = report(others[0], "diagnose")["account"]["headline"]
    finally:
        others[0].run("crm_resource", "--clear", "-r", "app", check=True)
        bring_back(cluster, node)
    assert headline.startswith(f"{node.name} left in an orderly way; ")
    assert re.search(r"'app' (is|are) down", headline), headline


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    "fault",
    FILES + HOSTS + CLUSTER + DAEMONS + NETWORK,
    ids=lambda fault: fault.name,
)
def test_other_faults(lab, fault):
    """Most of them cause no incident, and then no command may name one."""
    cluster = lab.shared(links=2, pacemaker=True)
    node, began = cluster[fault.seen], time.time()
    cluster[fault.on].sh(fault.inject, timeout=30)
    try:
        node.sh("crm_resource --wait --timeout 8s", timeout=30)
        paste(node, cluster.nodes, began)
        for source in [], [PASTE]:
            findings = report(node, "diagnose", *source)["findings"]
            ran = node.hadoctor("history", *source, "--format", "json", timeout=LIMIT)
            logged = json.loads(ran.out)["incidents"] if ran.out else []
            new = [one for one in logged if seconds(one["start"]) > began - 1]
            told = [finding["incident"] for finding in findings if "incident" in finding]
            assert all(identity(one) in map(identity, logged) for one in told), (told, logged)
            for failure in (one for one in new if one["trigger"] == "failure"):
                assert identity(failure) in map(identity, told), (failure, findings)
                answer = report(node, "why", failure["resources"][0], *source)
                assert identity(answer["incident"]) in map(identity, told), answer
    finally:
        cluster[fault.on].sh(fault.clear, timeout=30)
