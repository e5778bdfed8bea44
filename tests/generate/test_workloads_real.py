"""crmsh and pcs load the generated workloads, and Pacemaker's scheduler performs the takeover."""

import os
import xml.etree.ElementTree as ET
from itertools import product

import pytest

from hadoctor.generate.crm_script import crm_script
from hadoctor.generate.pacemaker_config import primitives
from hadoctor.generate.pcs_script import pcs_commands
from hadoctor.model.pacemaker.agents import agent
from tests.pcs.oracle import CIB, Pcs
from tests.pcs.round_trip import commands_of
from tests.required import require
from tests.shell import available
from tests.shell.oracle import Shell
from tests.stacks.stack import Stack
from tests.vendors.clusters import Simulation

from .workloads import KINDS, PLATFORMS, described

pytestmark = pytest.mark.real
OCF = "/usr/lib/ocf/resource.d"
WITH_PCS = [
    ("hana-classic", "azure"),
    ("hana", "none"),
    ("s4hana", "gcp"),
    ("sqlserver", "aws"),
    ("drbd_postgresql", "none"),
]
"""pcs needs several seconds for each."""
SIMULATED = ("azure", "none", "aws", "gcp")
"""The platform only adds resources to the group of the address."""


class Offline(Stack):
    """The shells execute agents, and those of clouds would contact a metadata service."""

    def enter(self):
        return ["unshare", "--net", *super().enter()]


@pytest.fixture(scope="module")
def shell(each_stack):
    available.require()
    require("a network namespace needs root" if os.geteuid() else None)
    with Shell(stack=Offline(*each_stack), limit=60) as opened:
        yield opened


def write_cib(folder, stack, configuration):
    cib = folder / "cib.xml"
    versions = 'crm_feature_set="3.16.1" epoch="1" num_updates="0" admin_epoch="0"'
    cib.write_text(f'<cib validate-with="{stack.schema}" {versions}>{configuration}<status/></cib>')
    return cib


@pytest.mark.parametrize(("kind", "platform"), list(product(KINDS, PLATFORMS)))
def test_crmsh_loads_it(kind, platform, shell, tmp_path):
    loaded = shell.load(crm_script(described(kind, platform)).encode())
    assert loaded.accepted, loaded
    done = shell.stack.run("crm_verify", "-V", "-x", write_cib(tmp_path, shell.stack, loaded.cib))
    assert done.returncode == 0, done.stderr


def meaning(xml):
    """Settings, members and constraints; and the enabled operations."""
    facts, operations = set(), set()
    for one in ET.fromstring(xml).iter():
        name = one.get("id", one.tag)
        for pairs in one:
            facts |= {
                (name, pairs.tag, p.get("name"), p.get("value"))
                for p in pairs.findall("nvpair")
                if p.get("name") != "cluster-name"
            }
        if one.tag in ("primitive", "group", "clone", "rsc_colocation", "rsc_order"):
            members = [member.get("id") for member in one.findall("primitive")]
            facts.add((*sorted(set(one.items()) - {("rsc-role", "Started")}), *members))
        for op in one.findall("operations/op"):
            if op.get("enabled") != "false":
                operations.add((name, *map(op.get, ("name", "interval", "timeout", "role"))))
    return facts, operations


def write_metadata(cluster, folder):
    """The vendors' agents are not installed here. These only print the meta-data that pcs checks."""
    for name in {one.agent for one in primitives(cluster) if one.agent.startswith("ocf:")}:
        known = agent(*name.split(":"))
        root = ET.Element("resource-agent", name=known.type)
        ET.SubElement(root, "version").text = "1.0"
        parameters, actions = ET.SubElement(root, "parameters"), ET.SubElement(root, "actions")
        for one in known.parameters.values():
            ET.SubElement(parameters, "parameter", name=one.name, required=str(int(one.required)))
        for one in known.actions:
            given = {key: getattr(one, key) for key in ("name", "timeout", "interval", "role")}
            ET.SubElement(actions, "action", {key: text for key, text in given.items() if text})
        file = folder.joinpath(*name.split(":")[1:])
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"#!/bin/sh\necho '{ET.tostring(root, 'unicode')}'\n")
        file.chmod(0o755)
    return folder


def with_agents(stack, folder):
    """The stack, with the agents in this folder besides its own."""
    script = f'cp -a {OCF}/. {folder} && mount --bind {folder} {OCF} && exec "$@"'

    class WithAgents(Offline):
        def enter(self):
            return [*super().enter(), "unshare", "--mount", "sh", "-c", script, "sh"]

    return WithAgents(*stack)


@pytest.mark.parametrize(("kind", "platform"), WITH_PCS)
def test_pcs_makes_the_same(kind, platform, shell, tmp_path, each_stack):
    cluster = described(kind, platform)
    # Not every stack has the fence agents of the clouds.
    script = pcs_commands(cluster).replace("stonith create", "--force stonith create")
    agents = write_metadata(cluster, tmp_path / "agents")
    with Pcs(with_agents(each_stack, agents)) as pcs:
        ran = pcs.run(commands_of(script, "-f", CIB))
    assert ran.accepted, ran.errors
    facts, operations = meaning(shell.load(crm_script(cluster).encode()).cib)
    pcs_facts, pcs_operations = meaning(ran.cib)
    assert facts == pcs_facts
    assert operations <= pcs_operations
    assert [one for one in pcs_operations - operations if one[1] == "monitor"] == []


def simulation(kind, platform, folder, stack):
    cluster = described(kind, platform)
    nodes = "".join(f"node {node.id}: {node.name}\n" for node in cluster.nodes)
    return Simulation(nodes + crm_script(cluster), folder, stack)


def in_order(actions, *expected):
    return [action for action in actions if action in expected] == list(expected)


@pytest.mark.parametrize("platform", SIMULATED)
@pytest.mark.parametrize(
    ("kind", "resource", "before", "after"),
    [
        ("hana", "hana", (150, 100), (90, 100)),
        ("hana-classic", "hana", (150, 100), (90, 100)),
        ("sqlserver", "ag", (20, 10, 10), (10, 20, 10)),
    ],
)
def test_the_agents_scores_cause_a_takeover(
    kind, resource, before, after, platform, tmp_path, each_stack
):
    cluster = simulation(kind, platform, tmp_path, each_stack)
    assert f"{resource} promote on n1" in cluster.set(f"master-{resource}", *before).run()
    actions = cluster.set(f"master-{resource}", *after).run()
    assert in_order(actions, f"{resource} demote on n1", f"{resource} promote on n2")
    assert cluster.node_of(f"{resource}-ip") == "n2"


@pytest.mark.parametrize("platform", SIMULATED)
def test_postgresql_follows_drbd_when_its_node_is_lost(platform, tmp_path, each_stack):
    cluster = simulation("drbd_postgresql", platform, tmp_path, each_stack)
    assert "postgresql start on n1" in cluster.set("master-drbd", 10000, 1000).run()
    starts = (f"postgresql{part} start on n2" for part in ("-files", "-ip", ""))
    assert in_order(cluster.run("--node-fail", "n1"), "drbd promote on n2", *starts)


@pytest.mark.parametrize("platform", SIMULATED)
def test_ascs_joins_the_ers_which_leaves_when_it_can(platform, tmp_path, each_stack):
    cluster = simulation("s4hana", platform, tmp_path, each_stack)
    cluster.run()
    first, second = cluster.node_of("ascs"), cluster.node_of("ers")
    assert {first, second} == {"n1", "n2"}
    cluster.run("--node-fail", first)
    assert cluster.node_of("ascs") == cluster.node_of("ers") == second
    cluster.run("--node-up", first)
    assert (cluster.node_of("ascs"), cluster.node_of("ers")) == (second, first)
