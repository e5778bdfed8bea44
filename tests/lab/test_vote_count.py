"""The count of votes agrees with the real corosync, for each quorum option.

Before each step, quorum is predicted from the running corosync and from corosync.conf alone. Afterwards,
corosync-quorumtool on each remaining node is the judge. With HADOCTOR_RECORD=1, its answers are saved for
`model/test_recorded_votes.py`."""

from __future__ import annotations

import json
import os
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from hadoctor.collect.probe.corosync import read_quorum
from tests.model.vote_predictions import RECORDINGS, after_loss, after_start, assert_agrees
from tests.required import require
from tests.scheduler.plan.votes import read
from tests.tiers import exhaustive

from . import qnetd
from .cluster_files import corosync_conf
from .faults import CONF
from .fixtures import lab
from .plan import DESK, Plan, four
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab

TIE_BREAKER, WAIT = "auto_tie_breaker: 1", "wait_for_all: 1"
LAST_MAN = "last_man_standing: 1\nlast_man_standing_window: 500"
START_DEVICE = """mkdir -p /run/corosync-qdevice
while pid=$(pidof corosync-qdevice); do kill -KILL $pid; sleep 0.1; done
until corosync-qdevice-tool -s 2>&1 | grep -q 'State:.*Connected'; do
    pidof corosync-qdevice || setsid -f corosync-qdevice -f >> /run/qdevice.log 2>&1
    sleep 0.5
done"""
"""A light node has no systemd to end the old daemon with corosync, or to start a failed one again."""
START_SERVER = "mkdir -p /run/corosync-qnetd; corosync-qnetd -s off"
STOP_SERVER = """pid=$(pidof corosync-qnetd) || exit 0
kill $pid; while pidof corosync-qnetd; do sleep 0.1; done"""


def breaker(choice):
    return f"{TIE_BREAKER}\nauto_tie_breaker_node: {choice}"


def device(algorithm, server=DESK):
    votes = "votes: 1\n" if algorithm == "ffsplit" else ""
    net = f"net {{\nhost: {four(server, 0)}\ntls: off\nalgorithm: {algorithm}\n}}"
    return f"device {{\nmodel: net\n{votes}{net}\n}}"


# The votes of each node, the options, and the steps. The nodes of one step go at the same time.
SCENARIOS = {
    "three": ("111", "", "stop n1, kill n2, start n1"),
    "four": ("1111", "", "stop n4, stop n1, start n1 n4, kill n3 n4"),
    "weights": ("311", "", "stop n2, stop n3, start n2 n3, stop n1"),
    "expected_votes above the nodes": ("1111", "expected_votes: 5", "stop n1, stop n2"),
    "expected_votes below the nodes": ("111", "expected_votes: 1", "stop n3, stop n2"),
    "two_node": ("11", "two_node: 1", "kill n1, stop n2, start n2, start n1, stop n2"),
    "two_node without waiting": ("11", "two_node: 1\nwait_for_all: 0", "stop n1 n2, start n2"),
    "two_node on three nodes": ("111", "two_node: 1", "kill n2 n3"),
    "wait_for_all": (
        "111",
        WAIT,
        "stop n3, stop n2, start n2, start n3, stop n1 n2 n3, start n1 n2, start n3",
    ),
    "lowest": (
        "1111",
        TIE_BREAKER,
        "kill n3 n4, start n3 n4, stop n4, stop n1, start n1 n4, stop n1, stop n4",
    ),
    "highest": ("11", breaker("highest"), "stop n1, start n1, stop n2"),
    "listed": ("1111", breaker("3 1"), "kill n3 n4, start n3 n4, stop n3, stop n4"),
    "odd": ("111", TIE_BREAKER, "stop n3, stop n2"),
    "odd with waiting": (
        "111",
        f"{TIE_BREAKER}\n{WAIT}",
        "kill n2 n3, start n2 n3, stop n3, stop n2",
    ),
    "last_man_standing": ("1111", LAST_MAN, "stop n4, stop n3, stop n2"),
    "last_man_standing to the end": (
        "1111",
        f"{LAST_MAN}\n{TIE_BREAKER}",
        "stop n4, stop n1, stop n3",
    ),
    "allow_downscale": ("1111", "allow_downscale: 1", "stop n4, stop n3"),
    "ffsplit": ("11", device("ffsplit"), "kill n1, start n1, lose server, stop n2"),
    "ffsplit on four": ("1111", device("ffsplit"), "kill n3 n4, expect 3, stop n2"),
    "ffsplit served by a node": ("11", device("ffsplit", "n1"), "stop n2, start n2, kill n1"),
    "lms": ("111", device("lms"), "stop n1, kill n2, start n1 n2, lose server, stop n3"),
}
TYPICAL = ("two_node", "ffsplit")


def conf_text(weights, options):
    text = corosync_conf(Plan(nodes=len(weights))).replace("    two_node: 1\n", "")
    for number, votes in enumerate(weights, 1):
        text = text.replace(f"nodeid: {number}\n", f"nodeid: {number}\nquorum_votes: {votes}\n")
    text = text.replace("totem {\n", "totem {\ntoken_coefficient: 0\n")
    return text.replace("corosync_votequorum\n", f"corosync_votequorum\n{options}\n")


def at_once(action, nodes):
    with ThreadPoolExecutor(4) as pool:
        assert all(result.code == 0 for result in pool.map(action, nodes))


def quorumtool(node):
    return node.run("corosync-quorumtool", "-s", "-i").out


def quorum_state(node):
    return read_quorum(quorumtool(node))


def recording_path(name):
    return RECORDINGS / f"{name.replace(' ', '-')}.json"


class Scenario:
    def __init__(self, cluster, weights, options):
        self.cluster, self.text = cluster, conf_text(weights, options)
        self.conf = read(self.text)
        self.names = {node.label for node in self.conf.nodes}
        self.members = set()
        self.states = []
        """What corosync-quorumtool says on each member."""
        self.server = None
        self.recorded = []

    def begin(self):
        at_once(lambda node: node.stop("corosync"), self.cluster.nodes)
        for name in self.names:
            self.cluster[name].write(CONF, self.text)
        if host := self.conf.text("quorum.device.net.host"):
            machines = (*self.cluster.nodes, self.cluster.desk)
            self.server = next(node for node in machines if node.address() == host)
            self.server.sh(START_SERVER, check=True)
        self.take(f"start {' '.join(sorted(self.names))}")

    def lose_server(self):
        if self.server:
            self.server.sh(STOP_SERVER, check=True)
        self.server = None

    def start(self, names):
        self.members |= names
        has_server = self.server is not None
        predicted = after_start(self.conf, self.members, self.states, has_server=has_server)
        nodes = [self.cluster[name] for name in names]
        at_once(lambda node: node.start("corosync"), nodes)
        if self.server:
            self.settle()
            at_once(lambda node: node.sh(START_DEVICE, timeout=60, check=True), nodes)
        self.compare(predicted)

    def remove(self, action, names):
        cmap = self.cluster[min(self.members)].run("corosync-cmapctl").out
        self.recorded[-1]["cmap_before"] = cmap
        predicted = after_loss(self.conf, self.members, names, self.states[0], cmap)
        if self.server and self.server.name in names:
            self.lose_server()
        at_once(lambda name: getattr(self.cluster[name], action)("corosync"), names)
        self.members -= names
        self.compare(predicted)

    def compare(self, predicted):
        self.settle(predicted.votes if predicted.quorate else None)
        assert_agrees(self.conf, predicted, self.states)

    def settle(self, total=None):
        """Waits for the new membership, for the votes of the device, and for last_man_standing."""

        def is_settled(state):
            if state is None or {f"n{v.nodeid}" for v in state.voters if v.nodeid} != self.members:
                return False
            if self.conf.votes.last_man_standing and state.quorate and len(self.members) > 1:
                return state.expected == len(self.members)
            return total in (None, state.total)

        nodes = [self.cluster[name] for name in sorted(self.members)]
        for node in nodes:
            assert is_settled(state := until(lambda n=node: quorum_state(n), is_settled)), str(
                state
            )
        if self.server:
            time.sleep(1)  # The server may still change its vote.
        outputs = [quorumtool(node) for node in nodes]
        self.recorded[-1]["quorumtool"] = outputs
        self.states = [read_quorum(output) for output in outputs]

    def take(self, step):
        self.recorded.append({"step": step, "has_server": self.server is not None})
        action, *names = step.split()
        if action == "start":
            self.start(set(names))
        elif action == "lose":
            self.lose_server()
            self.settle(self.conf.votes.node_votes)
        elif action == "expect":
            self.cluster[min(self.members)].run("corosync-quorumtool", "-e", *names, check=True)
            self.settle()
        else:
            self.remove(action, set(names))


@pytest.fixture(scope="module")
def cluster(lab):
    with lab.cluster(nodes=4, desk=True) as made:
        yield made


@pytest.mark.parametrize(
    "name", [name if name in TYPICAL else exhaustive(name) for name in SCENARIOS]
)
def test_the_count_agrees_with_corosync(cluster, name):
    weights, options, steps = SCENARIOS[name]
    scenario = Scenario(cluster, weights, options)
    if scenario.conf.votes.device:
        require(qnetd.why_not())
    try:
        scenario.begin()
        for step in steps.split(", "):
            print(step)  # A failure shows how far the scenario came.
            scenario.take(step)
    finally:
        scenario.lose_server()
    if os.environ.get("HADOCTOR_RECORD"):
        recording = {"conf": scenario.text, "steps": scenario.recorded}
        recording_path(name).write_text(json.dumps(recording, indent=1) + "\n")
