"""What differs between nodes, and between days, on real clusters."""

from __future__ import annotations

import json
from functools import partial

import pytest

from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.snapshots import make_member
from hadoctor.diagnosis.comparison.differences import differences_between_nodes, make_anonymizer
from hadoctor.diagnosis.comparison.items import flatten
from hadoctor.target import DEFAULT_TARGETS
from tests.lab.fixtures import lab
from tests.lab.polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab

LIMIT = 90
GOOD = "/root/good"
AGENT = "/usr/lib/ocf/resource.d/heartbeat/Dummy"
CLONE = "primitive x ocf:heartbeat:Dummy params state=/srv/app/state op monitor interval=2s\nclone xc x\n"


def report(node, *options):
    return json.loads(node.hadoctor("diagnose", "--format", "json", *options, timeout=120).out)


def leads(found):
    every = (lead for one in found["findings"] for lead in one.get("leads", ()))
    return [lead["text"] for lead in every if lead["kind"] == "difference"]


def differences(found):
    return {one["node"]: [d["text"] for d in one["differences"]] for one in found["compared"]}


def save(node):
    assert node.hadoctor("show", "facts", "--all", "-o", GOOD, timeout=120).code == 0


def between(node):
    """All that differs between the saved facts of n1 and n2."""
    nodes = [load_facts(node.read(f"{GOOD}/{name}.json").encode()) for name in ("n1", "n2")]
    facts = [make_member(one.name, one, DEFAULT_TARGETS).facts for one in nodes]
    return differences_between_nodes(*map(flatten, facts), make_anonymizer(facts))


def unchanged(cluster):
    """A new fact that fails here has to say what varies in it: see hadoctor/facts/compared.py."""
    one = cluster.nodes[0]

    def look():
        save(one)
        return between(one), differences(report(one, "--all", "--compare", GOOD))

    nothing = [], {node.name: [] for node in cluster.nodes}
    assert until(look, nothing.__eq__, LIMIT) == nothing


@pytest.mark.exhaustive
def test_a_difference_that_no_rule_looks_at(lab):
    with lab.cluster(pacemaker=True, ssh=True, token=5000, files={"/srv/app/keep": ""}) as cluster:
        one, two = cluster.nodes
        one.run("crm", "configure", "load", "update", "-", stdin=CLONE, timeout=60, check=True)
        until(
            lambda: [n.sh("test -e /srv/app/state").code for n in cluster.nodes],
            [0, 0].__eq__,
            LIMIT,
        )
        unchanged(cluster)
        compared = partial(report, one, "--all", "--compare", GOOD)

        two.sh("sysctl -w net.ipv4.tcp_keepalive_time=60", check=True)
        harmless = "sysctl net.ipv4.tcp_keepalive_time: 60 (was 7200)"
        expected = {"n1": [], "n2": [harmless]}
        found = until(compared, lambda found: differences(found) == expected, LIMIT)
        assert differences(found) == expected
        # On a loaded machine, the log may show a real symptom.
        assert not leads(found) or any(one["code"].startswith("RUN") for one in found["findings"])

        two.sh("mount -t tmpfs -o ro,mode=755 none /srv/app", check=True)
        told = "mount /srv/app: tmpfs, ro on n2, but none on n1"
        assert told in until(
            lambda: leads(report(one, "--all")), lambda found: told in found, LIMIT
        )
        expected = ["mount /srv/app: tmpfs, ro (was none)", harmless]
        assert until(lambda: differences(compared())["n2"][:2], expected.__eq__, LIMIT) == expected


@pytest.mark.exhaustive
def test_a_reboot_and_a_failover_change_nothing(lab):
    options = {"full": True, "chrony": True, "firewall": "firewalld", "links": 2}
    with lab.cluster(pacemaker=True, ssh=True, **options) as cluster:
        one, two = cluster.nodes
        unchanged(cluster)
        two.sh(f"mkdir {GOOD}", check=True)
        for name in ("n1", "n2"):
            two.write(f"{GOOD}/{name}.json", one.read(f"{GOOD}/{name}.json"))
        one.stop("corosync")
        one.power("off")
        one.power("on")
        cluster.wait_sound(120)
        nothing = {"n1": [], "n2": []}
        found = until(lambda: differences(report(two, "--all", "--compare", GOOD)), nothing.__eq__)
        assert found == nothing


@pytest.mark.exhaustive
def test_an_edited_agent_and_not_what_healthy_nodes_differ_in(lab):
    with lab.cluster(nodes=3, pacemaker=True, ssh=True, files={"/srv/app/keep": ""}) as cluster:
        one, _, three = cluster.nodes
        for number, node in enumerate(cluster.nodes):
            node.sh(f"sysctl -w net.ipv4.tcp_keepalive_time=6{number}", check=True)
        three.sh(f"sed -i 's/^dummy_start() {{/&\\n  return 1/' {AGENT}", check=True)
        one.run("crm", "configure", "load", "update", "-", stdin=CLONE, timeout=60, check=True)
        (lead,) = until(lambda: leads(report(one, "--all")), bool)
        assert lead.startswith(f"{AGENT}, checksum: ")
        assert " on n3, but " in lead
