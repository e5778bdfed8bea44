"""What `hadoctor plan` predicts is what a real cluster then does."""

from __future__ import annotations

import json
import re
from collections import Counter

import pytest

from tests.tiers import by_tier

from .changes import AGENT, AGENT_FOLDER, AGENT_NAMES, BASE, CHANGES, JOURNAL
from .fixtures import lab  # noqa: F401 a fixture
from .polling import until

pytestmark = pytest.mark.lab

CALLS = {
    "restart": lambda one: [("stop", one["node"]), ("start", one["node"])],
    "move": lambda one: [("stop", one["node"]), ("start", one["to"])],
    "migrate": lambda one: [("migrate_to", one["node"]), ("stop", one["node"])],
    "reload": lambda one: [("reload-agent", one["node"])],
}
AT_REST = """
! crm_simulate --live-check --run --output-as=xml | grep -q '<rsc_action' &&
crmadmin --status "$(crmadmin --quiet --dc_lookup 2>&1)" 2>&1 | grep -q S_IDLE
"""


def rest(node):
    """Asks twice, as a new attribute may be on its way between two transitions."""
    twice = f"({AT_REST}) && ({AT_REST})"
    assert until(lambda: node.sh(twice, timeout=30).code, lambda code: code == 0, 60) == 0


@pytest.fixture(scope="module")
def prepared(lab):  # noqa: F811 pytest passes fixtures by name
    cluster = lab.shared(pacemaker=True, ssh=True, fencing=False)
    for node in cluster.nodes:
        node.run("mkdir", "-p", AGENT_FOLDER, check=True)
        for name in AGENT_NAMES:
            node.write(f"{AGENT_FOLDER}/{name}", AGENT, 0o755)
    one = cluster.nodes[0]
    for section in ("constraints", "resources"):
        one.run(
            "cibadmin", "--replace", "--scope", section, "--xml-text", f"<{section}/>", check=True
        )
    one.run("crm", "-F", "configure", "load", "update", "-", stdin=BASE, check=True, timeout=60)
    one.sh("cibadmin --query --scope configuration > /run/base.xml", check=True)
    return cluster


def predicted(plan):
    """As calls of the agent. The agent ping keeps no journal."""
    return Counter(
        (call, one["resource"], node)
        for one in plan["pacemaker"]["actions"]
        for call, node in CALLS.get(one["action"], lambda a: [(a["action"], a["node"])])(one)
        if one["resource"] != "ping"
    )


@pytest.mark.parametrize("change", by_tier(CHANGES), ids=lambda one: f"{one.code}-{one.name}")
def test_the_cluster_does_what_was_predicted(prepared, change):
    one = prepared.nodes[0]
    if one.plan.stack == "debian13" and re.search(
        "-F configure delete|crm resource restart", change.text
    ):
        pytest.skip("crmsh 5 finds no DC to wait for on a light node")
    one.sh("cibadmin --replace --scope configuration --xml-file /run/base.xml", check=True)
    rest(one)
    for node in prepared.nodes:
        node.write(JOURNAL, "")
    text, commands = change.text.replace("\r", "\n"), change.text.split("\n")
    if change.xml:
        text = one.read("/run/base.xml").replace(change.old, text)
        commands = ["cibadmin --replace --scope configuration --xml-file /run/new"]
    elif change.old:
        # The shell would mask the password.
        shown = one.sh("crm configure show", check=True, timeout=60).out
        shown = re.sub(r'password="?\*+"?', "password=first-secret", shown)
        assert change.old in shown
        text, commands = shown.replace(change.old, text), ["crm -F configure load push /run/new"]
    one.write("/run/new", f"{text}\n")
    done = one.hadoctor("plan", "/run/new", "--format", "json", *["--on", "n2"] * change.remote)
    assert done.code in (0, 1), done.out + done.err
    failures = json.loads(done.out)["failures"]
    assert ("disruption" in failures, done.code) == (change.disturbs, bool(failures)), done.out
    assert "-secret" not in done.out
    assert [node.read(JOURNAL) for node in prepared.nodes] == ["", ""]

    for command in commands:
        one.sh(command.replace("\r", "\n"), check=True, timeout=90)
        rest(one)
    journals = ((node.name, node.read(JOURNAL).splitlines()) for node in prepared.nodes)
    real = Counter((*line.split(), name) for name, lines in journals for line in lines)
    assert predicted(json.loads(done.out)) == real
