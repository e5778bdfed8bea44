"""The rules on the recorded answers of a real corosync 2.4."""

import base64
import json
from pathlib import Path

import pytest

from hadoctor.collect.inputs.node_subjects import node_subjects
from hadoctor.collect.inputs.snapshot import installed_targets
from hadoctor.collect.probe.corosync import ring_addresses
from hadoctor.collect.probe.node import probe_node
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Unknown
from hadoctor.facts.node.links import RingAddresses
from hadoctor.facts.node.pings import Ping, Pings
from tests.collect.probe.frozen import Frozen
from tests.collect.probe.worlds import world

FOLDER = Path(__file__).parents[2] / "fixtures" / "corosync-2.4"
HOST = ("SYS004", "TIM", "NET004", "NET011")
"""About the lab's hosts."""
MAC = ("02:00:00:00:00:03",)
CONF, LOG = "/etc/corosync/corosync.conf", "/var/log/corosync/corosync.log"


def answers(name):
    return json.loads((FOLDER / f"{name}.json").read_text())


def edit(recorded, question, path, change):
    text = base64.b64decode(recorded[question][path]).decode()
    recorded[question][path] = base64.b64encode(change(text).encode())


def found(recorded, *facts):
    node = probe_node(Frozen(recorded)).node
    node = node._replace(facts={**node.facts, **{type(one): one for one in facts}})
    targets = installed_targets(node)
    assert targets.corosync.name == "2.4"
    report = run(node_subjects(node, targets), select_rules((), HOST), targets)
    assert not report.broken
    return {one.code: one.finding.message for one in report.findings}


@pytest.mark.parametrize("name", ["healthy", "multicast", "ring-recovered"])
def test_no_fault(name):
    assert found(answers(name)) == {}


@pytest.mark.parametrize("name", ["ring-faulty", "one-way"])
def test_a_faulty_ring(name):
    """corosync-cfgtool exits with 1."""
    recorded = answers(name)
    assert [one.faulty for one in ring_addresses(Frozen(recorded)).links] == [False, True]
    assert found(recorded) == {"RUN073": "ring 1 is marked as faulty"}


def test_a_faulty_ring_from_the_map_alone():
    recorded = answers("ring-faulty")
    del recorded["run"]["corosync-cfgtool\0-s"]
    assert found(recorded) == {"RUN073": "ring 1 is marked as faulty"}


def test_another_failure_of_cfgtool_is_not_an_answer():
    said = (1, "Printing ring status.\nRING ID 0\n", "Could not get the ring status")
    assert isinstance(ring_addresses(world({}, {"corosync-cfgtool -s": said})), Unknown)


def n3_silent_on(*rings, macs=(), otherwise=MAC):
    def ping(ring):
        arp = macs if ring in rings else otherwise
        return Ping(ring, f"10.10.{ring}.3", 1500, ring not in rings, answering_macs=arp, node="n3")

    return Pings((ping(0), ping(1)))


@pytest.mark.parametrize(
    ("name", "pings", "message"),
    [
        ("ring-faulty", n3_silent_on(1), "ring 1 is marked as faulty: no answer from n3"),
        ("ring-faulty", n3_silent_on(0, 1), "ring 1 is marked as faulty"),
        ("healthy", n3_silent_on(1), "ring 1 to n3 is down"),
        ("healthy", n3_silent_on(1, macs=MAC), None),
        ("healthy", n3_silent_on(1, otherwise=None), None),
        ("healthy", n3_silent_on(1, macs=None), None),
        ("node-missing", n3_silent_on(1), None),
    ],
)
def test_pings_name_the_node(name, pings, message):
    assert found(answers(name), pings).get("RUN073") == message


def test_lost_tokens_while_no_ring_is_faulty():
    recorded = answers("interface-down")
    rings = ring_addresses(Frozen(recorded))
    assert isinstance(rings, RingAddresses)
    assert not any(one.faulty for one in rings.links)
    said = found(recorded)
    assert said["RUN400"] == "tokens from n3 get lost on ring 1 (10.10.1.1)"
    assert "NET032" in said


def test_a_ring_that_fails_again_and_again():
    recorded = answers("ring-recovered")
    edit(recorded, "tail", LOG, lambda log: log + 2 * "".join(log.splitlines(keepends=True)[-2:]))
    assert found(recorded)["RUN400"].startswith("ring 1 (10.10.1.1) was marked as faulty 3 times")


def test_a_missing_node():
    assert found(answers("node-missing")) == {
        "RUN029": "1 of 3 nodes is missing from the cluster: n3"
    }


def test_a_file_that_was_not_reloaded():
    recorded = answers("multicast")
    edit(recorded, "read", CONF, lambda conf: conf.replace("token: 5000", "token: 9000"))
    assert "9000" in found(recorded)["RUN061"]


def test_a_node_with_another_key():
    assert {"RUN010", "RUN029", "RUN002"} <= found(answers("other-key")).keys()
