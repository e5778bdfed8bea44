"""Converted output means the same as what the real programs print when asked directly."""

import json
import os
import re
import shutil
import subprocess
import time

import pytest

from hadoctor.collect.bundle.collected_node import CollectedNode
from hadoctor.collect.bundle.firewall import recorded_firewall
from hadoctor.collect.bundle.load import load
from hadoctor.collect.bundle.logs import logged_events
from hadoctor.collect.bundle.network import addresses_json, answer_route_get
from hadoctor.collect.bundle.tree import FileTree
from hadoctor.collect.probe.crm_mon_xml import read_cluster
from hadoctor.collect.probe.pacemaker import CRM_MON
from hadoctor.collect.probe.routes.ip_route import read_table_entry
from hadoctor.collect.probe.xml_output import parse_xml_output
from hadoctor.diagnosis.bundle_facts import snapshot_of_bundle
from hadoctor.facts import interfaces
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.firewall import Firewall
from hadoctor.model.firewall.ruleset import FieldCondition
from hadoctor.source import Source
from tests.collect.bundle.test_diagnose import FOLDER, bundle
from tests.required import require

RULES = FOLDER.parent / "firewall"


def node(outputs):
    return CollectedNode("n1", "sos report", 1797614902, 3600, FileTree({}), outputs)


def isolated(setup, *commands):
    """The output of each command, in a new network namespace."""
    program = setup.split()[0]
    require(None if os.geteuid() == 0 and shutil.which(program) else f"needs root and {program}")
    script = " && echo @@ && ".join((setup, *commands))
    return subprocess.check_output(["unshare", "-n", "sh", "-c", script], text=True).split("@@\n")[
        1:
    ]


def meaning(found):
    return {
        (table.label, name): (
            chain[2:],
            [
                (
                    {repr(t) if isinstance(t, FieldCondition) else None for t in r.conditions},
                    r.action,
                )
                for r in chain.rules
            ],
        )
        for table in found.rules().tables
        for name, chain in table.chains.items()
    }


@pytest.mark.real
@pytest.mark.parametrize(
    "name", ["nft-maps.txt", "nft-peers.txt", "nft-only-ssh.json", "firewalld-service.json"]
)
def test_nft(name):
    text, real = isolated(f"nft -j -f {RULES / name}", "nft -a list ruleset", "nft -j list ruleset")
    assert (
        meaning(recorded_firewall(node({"nft_-a_list_ruleset": text})))
        == meaning(Firewall(real))
        != {}
    )


@pytest.mark.real
@pytest.mark.parametrize(
    ("tool", "name"), [("iptables", "ufw-denied"), ("ip6tables", "ufw6-closed")]
)
def test_iptables(tool, name):
    text, real = isolated(
        f"{tool}-restore {RULES / name}.txt", f"{tool} -vnxL", f"{tool}-save -t filter"
    )
    assert (
        meaning(recorded_firewall(node({f"{tool}_-vnxL": text})))
        == meaning(Firewall(**{tool: real}))
        != {}
    )


@pytest.mark.real
def test_ip():
    peers = ("10.0.0.2", "10.1.0.2", "10.2.0.2")
    addresses, routes, rules, real, *answers = isolated(
        "ip link add a0 up type veth peer b0 && ip a add 10.0.0.1/24 dev a0"
        " && ip a add 10.0.0.9/24 dev a0 && ip r add default via 10.0.0.254"
        " && ip r add 10.1.0.0/16 via 10.0.0.253 && ip r add blackhole 10.3.0.0/16",
        *("ip -d address", "ip route show table all", "ip rule", "ip -j addr"),
        *(f"ip -j route get {peer}" for peer in peers),
    )
    one = node({"ip_-d_address": addresses, "ip_route_show_table_all": routes, "ip_rule": rules})
    ours, theirs = (
        interfaces.read_interfaces(Source("", text.encode()))
        for text in (addresses_json(one), real)
    )
    assert ours.interfaces == theirs.interfaces
    for peer, (answer,) in zip(peers, map(json.loads, answers), strict=True):
        entry = read_table_entry(answer_route_get(one, peer).out)
        assert (entry.interface, entry.gateway) == (answer["dev"], answer.get("gateway", ""))
    assert not answer_route_get(one, "10.3.0.1").ok


@pytest.mark.real
@pytest.mark.parametrize(
    "change",
    [
        "--run",
        "--node-fail=node2",
        "--node-fail=node2 --simulate",
        "--node-down=node2",
        "--op-inject=WebSite_monitor_5000@node2=7",
        "--op-inject=WebSite_monitor_5000@node2=7 --simulate",
        "--op-inject=WebSite_start_0@node1=5",
        "--op-inject=WebSite_stop_0@node2=1",
        "--op-inject=WebSite_start_0@node1=0",
    ],
)
def test_status(change, tmp_path):
    require(None if shutil.which("crm_simulate") else "needs Pacemaker")
    cib = load(str(bundle("healthy-crmsh4")))[0].text("crm_report-sound/node1/cib.xml")
    file = tmp_path / "cib.xml"
    save = "--save-output" if "--simulate" in change else "--save-input"
    subprocess.run(
        ["crm_simulate", "-p", *change.split(), save, file], input=cib, text=True, check=True
    )
    said = subprocess.check_output(CRM_MON, env={**os.environ, "CIB_file": str(file)}, text=True)
    real = read_cluster(parse_xml_output("crm_mon", said))
    now = time.mktime(time.strptime(re.search('last_update time="(.*?)"', said)[1]))
    collected = node({"cibadmin_-Q": file.read_text()})._replace(collected_at=now)
    ours = snapshot_of_bundle(collected, ()).facts[ClusterState]
    assert [one[:6] for one in ours.nodes] == [one[:6] for one in real.nodes]
    assert (ours.dc, ours.resources, ours.fail_counts) == (
        real.dc,
        real.resources,
        real.fail_counts,
    )
    assert [one[:5] for one in ours.failures] == [one[:5] for one in real.failures]


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("Result of start operation for db on n1: error", ["failed"]),
        ("Result of start operation for db on n1: 0 (ok)", ["started"]),
        ("Result of monitor operation for db on n1: Cancelled", []),
        ("Operation reboot of n2 by n1 for crmd.1@n1.ab: OK", ["fenced"]),
        (
            "Operation 'off' targeting n2 by unknown node for x@n1: Error",
            ["not fenced"],
        ),
    ],
)
def test_events(line, expected):
    text = "Dec 18 18:28:21 n1 crmd[1]: A processor failed, forming new configuration\n"
    text += f"Dec 18 18:28:22 n1 crmd[1]: notice: {line}"
    _, *found = logged_events(node({})._replace(journal=text))
    assert [(one.time, one.kind) for one in found] == [(1797614902, kind) for kind in expected]
