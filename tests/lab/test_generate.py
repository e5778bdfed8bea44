"""A cluster from nothing but a description. The generated scripts install it on hosts that only
have the programs. It forms at the first start with the firewall on, its address moves and returns,
and diagnose finds nothing. The deployment from the well-known tutorial also becomes such a cluster.
"""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from hadoctor.collect.inputs.files import subjects_at_paths
from hadoctor.generate.files import generate
from hadoctor.generate.from_existing import ImportedCluster, describe_existing_cluster
from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.toml_text import to_toml
from hadoctor.target import DEFAULT_TARGETS
from tests.tiers import exhaustive

from . import persistent
from .cluster import Cluster
from .codes import group
from .fixtures import lab
from .inside import OF_THE_LAB, Result
from .lab import Lab
from .node import Node
from .plan import FLOATING, SERVERS
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab
TUTORIAL = Path(__file__).parents[2] / "fixtures" / "tutorial"
FOLDER = "/root/made"
KEY = bytes(range(1, 256)) + b"x"
LIMIT = 60.0


def described(cluster: Cluster, transport: str, firewall: str) -> dict[str, Any]:
    plan = cluster.plan
    floating = f"{plan.ring('n1', 0).rpartition(':')[0]}:100" if plan.ip == 6 else FLOATING
    second = f"{floating[:-1]}1"
    nodes = [
        {"name": name, "addresses": [plan.ring(name, link) for link in range(plan.links)]}
        for name in plan.names
    ]
    services = [{"name": "service", "agent": "ocf:heartbeat:Dummy"}]
    clock = {"time_servers": list(SERVERS)} if plan.chrony else {"time": "none"}
    return {
        "cluster": {"name": "made", "transport": transport},
        "nodes": nodes,
        "addresses": [
            {"name": "address", "ip": floating, "group": "both", "services": services},
            {"name": "second", "ip": second, "group": "both"},
        ],
        "fencing": {"agent": "fence_lab"},
        "host": {"firewall": firewall, **clock},
    }


def files(data: dict[str, Any]) -> Mapping[str, bytes]:
    generated = generate(read_description(to_toml(data)))
    assert generated.blocking_findings == ()
    return generated.files


def put(node: Node, made: Mapping[str, bytes]) -> None:
    node.sh(f"mkdir -p {FOLDER}", check=True)
    for name, data in made.items():
        node.write(f"{FOLDER}/{name}", data.decode())
    # Latin-1, because files are written to nodes as text.
    node.write(f"{FOLDER}/authkey", KEY.decode("latin-1"), 0o400)


def install(node: Node, *options: str) -> Result:
    # With firewalld, the script starts firewall-cmd several times for each peer. Each start takes most of a
    # second of CPU time.
    return node.run("sh", f"{FOLDER}/install-{node.name}.sh", *options, timeout=600)


def does_not_lock_out(node: Node) -> None:
    """Does not lock out users who are logged in by ssh on a port that would be closed; sudo hides
    them."""
    script = f"env -i sh {FOLDER}/install-{node.name}.sh --yes; exit $?"
    refused = node.run("env", "SSH_CONNECTION=10.0.0.9 5 10.0.0.1 2222", "sh", "-c", script)
    assert refused.code == 1
    assert "by ssh on port 2222" in refused.err


def set_up(node: Node, made: Mapping[str, bytes]) -> None:
    put(node, made)
    done = install(node, "--yes")
    assert done.code == 0, done
    if not node.plan.full:
        for name in ("corosync", "pacemaker"):
            assert node.start(name).code == 0


def installed(cluster: Cluster, made: Mapping[str, bytes]) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: set_up(node, made), cluster.nodes))
    online(cluster)
    load = ("crm", "-F", "configure", "load", "update", f"{FOLDER}/cluster.crm")
    cluster.nodes[0].run(*load, timeout=60, check=True)
    cluster.wait_sound(LIMIT)


def online(cluster: Cluster) -> None:
    def shown(node: Node) -> str:
        return node.run("crm_mon", "--one-shot", "--output-as=xml", timeout=10).out

    def all_there(seen: str) -> bool:
        return seen.count('online="true"') >= cluster.plan.nodes

    for node in cluster.nodes:
        seen = until(partial(shown, node), all_there, LIMIT)
        assert all_there(seen), seen + cluster.logs()


def holder(cluster: Cluster, resource: str) -> str:
    """The node that runs it."""
    locate = ("crm_resource", "--locate", "--resource", resource)
    return cluster.nodes[0].run(*locate, timeout=10).out.rpartition(":")[2].strip()


def until_moved(cluster: Cluster, resource: str, before: str) -> str:
    others = {*cluster.plan.names} - {before}
    found = until(lambda: holder(cluster, resource), lambda found: found in others, LIMIT)
    assert found in others
    return found


def moves(cluster: Cluster, address: str, service: str) -> None:
    """Moves it and back; the address is always where the service is."""
    first = until_moved(cluster, service, "")
    holders = [first]
    for _ in range(2):
        last = holders[-1]
        standby = ("crm_attribute", "--node", last, "--name", "standby", "--update")
        cluster[last].run(*standby, "on", check=True, timeout=30)
        holders.append(until_moved(cluster, service, last))
        cluster[last].run(*standby, "off", check=True, timeout=30)
        cluster.wait_sound(LIMIT)
        shown = cluster[holders[-1]].run("ip", "-o", "address", "show", "to", address)
        assert shown.out.strip(), holders
    if cluster.plan.nodes == 2:
        assert holders[2] == first


def nothing_found(cluster: Cluster, known: frozenset[str] = frozenset()) -> None:
    def unknown(node: Node) -> dict[str, str]:
        report = json.loads(node.hadoctor("diagnose", "--format", "json").out)
        assert not report["broken"]
        said = {group(one["code"]): one["message"] for one in report["findings"]}
        return {code: text for code, text in said.items() if code not in known | OF_THE_LAB}

    for node in cluster.nodes:
        assert until(partial(unknown, node), lambda found: not found, LIMIT) == {}


def as_planned(cluster: Cluster, transport: str) -> None:
    plan = cluster.plan
    for node in cluster.nodes:
        quorum = node.run("corosync-quorumtool", "-s").out
        assert "Quorate:          Yes" in quorum
        assert f"Nodes:            {plan.nodes}" in quorum
        assert ("2Node" in quorum) == ("WaitForAll" in quorum) == (plan.nodes == 2)
        cmap = node.run("corosync-cmapctl").out
        assert ("totem.crypto_cipher (str) = aes256" in cmap) == (transport == "knet")


def boots_again(cluster: Cluster) -> None:
    """Everything still works after a reboot: the rules, the clock, the cluster."""
    last = cluster.nodes[-1]
    before = rules(last)
    # Its fencing switches it on again. The lab's own reboot is shorter than the generated cluster takes
    # to notice the loss, so it would race with the fencing.
    last.power("off")
    cluster.wait_sound(LIMIT)
    assert rules(last) == before


def rules(node: Node) -> str:
    """Without their counters."""
    shown = node.run("nft", "list", "ruleset", check=True).out
    return re.sub(r"packets \d+ bytes \d+", "", shown)


MADE = (
    pytest.param(
        "knet",
        "nftables",
        {"nodes": 2, "links": 2, "full": True, "chrony": True},
        marks=pytest.mark.debian13(exhaustive=True),
    ),
    exhaustive("udpu", "iptables", {"nodes": 2, "full": True, "chrony": True}),
    exhaustive("udpu", "firewalld", {"nodes": 3, "ip": 6, "full": True}),
    exhaustive("knet", "iptables", {"nodes": 5, "links": 2, "ip": 6}),
)


@pytest.mark.parametrize(("transport", "firewall", "plan"), MADE)
def test_made(lab: Lab, transport: str, firewall: str, plan: dict[str, Any]) -> None:
    with lab.cluster(blank=True, pacemaker=True, wait=False, **plan) as cluster:
        if plan.get("full") and firewall == "iptables":
            for node in cluster.nodes:
                persistent.unpack(node)
        installed(cluster, files(described(cluster, transport, firewall)))
        as_planned(cluster, transport)
        moves(cluster, "10.10.0.100" if cluster.plan.ip == 4 else "fd00:10:0::100", "service")
        # The lab's nodes use the clock of the host.
        nothing_found(cluster, frozenset() if cluster.plan.chrony else frozenset(("TIM001",)))
        for node in cluster.nodes:
            again = install(node)
            assert again.code == 0, again
            assert "[y/N]" not in again.out, again.out
        does_not_lock_out(cluster.nodes[0])
        if plan.get("full") and firewall != "firewalld":
            boots_again(cluster)
            nothing_found(cluster)


def in_the_lab(folder: Path) -> None:
    """The tutorial's deployment, with the names and addresses of the lab."""
    changed = {"2.0.0.255": "10.10.0.255", "1.0.0.3": FLOATING, "primary": "n1", "secondary": "n2"}
    changed |= {"2.0.0.1": "10.10.0.1", "2.0.0.2": "10.10.0.2"}
    shutil.copytree(TUTORIAL, folder, ignore=shutil.ignore_patterns("cluster-2", "README.md"))
    for file in folder.rglob("*"):
        if file.is_file() and file.name != "authkey":
            text = file.read_text()
            for old, new in changed.items():
                text = text.replace(old, new)
            file.write_text(text)


def copied(cluster: Cluster, folder: Path) -> None:
    """Deployed as the tutorial describes."""
    for node in cluster.nodes:
        node.sh("mkdir -p /etc/corosync/service.d", check=True)
        for name in ("corosync.conf", "service.d/pcmk"):
            node.write(f"/etc/corosync/{name}", (folder / name).read_text())
        node.write("/etc/default/corosync", (folder / "default" / "corosync").read_text())
        for name in ("corosync", "pacemaker"):
            assert node.start(name).code == 0
    online(cluster)
    one = cluster.nodes[0]
    one.sh((folder / "crm.sh").read_text(), timeout=60, check=True)
    until_moved(cluster, "virtual_public_ip", "")


@pytest.mark.exhaustive
def test_the_tutorial_becomes_sound(lab: Lab, tmp_path: Path) -> None:
    folder = tmp_path / "tutorial"
    in_the_lab(folder)
    started = describe_existing_cluster(subjects_at_paths([str(folder)], DEFAULT_TARGETS))
    assert isinstance(started, ImportedCluster)
    data = started.data
    data["addresses"][0]["services"] = [{"name": "service", "agent": "ocf:heartbeat:Dummy"}]
    data["fencing"] = {"agent": "fence_lab"}
    data["host"] = {"firewall": "ufw", "time": "none"}
    with lab.cluster(nodes=2, blank=True, pacemaker=True, wait=False) as cluster:
        copied(cluster, folder)
        made = files(data)
        put(cluster.nodes[0], made)
        refused = install(cluster.nodes[0], "--yes")
        assert refused.code == 1
        assert "Stop it on all nodes" in refused.err
        for node in cluster.nodes:
            node.stop("pacemaker")
            node.stop("corosync")
        installed(cluster, made)
        as_planned(cluster, "knet")
        moves(cluster, FLOATING, "service")
        nothing_found(cluster, frozenset(("TIM001",)))
        drilled = cluster.nodes[0].hadoctor("drill", "--yes", timeout=120)
        assert drilled.code == 0, drilled
        nothing_found(cluster, frozenset(("TIM001",)))
