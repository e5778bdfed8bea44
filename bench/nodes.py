"""The saved nodes of one large cluster. All have the same CIB and the same view of the cluster;
host names, addresses, hardware and measured values differ."""

from __future__ import annotations

import json
from pathlib import Path

from bench.measure import beside, cpu, in_turn
from hadoctor.collect.inputs.saved_facts import dump_facts
from hadoctor.collect.inputs.snapshot import ADDRESSES, CIB, CONF, HOSTS, NodeSnapshot, NodeText
from hadoctor.facts.node.capacity import Memory
from hadoctor.facts.node.cluster import ClusterState, NodeState, ResourceState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.installed_agents import InstalledAgents
from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.facts.node.resource_units import UnitFiles
from hadoctor.facts.node.routing import NetworkRoute, NetworkRoutes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.time_sync import Clock, Synchronization, TimeDaemon

NODES = 50
RESOURCES = 1000
PRIMITIVE = """\
<primitive id="vip{i}" class="ocf" provider="heartbeat" type="IPaddr2">
  <instance_attributes id="vip{i}-i">
    <nvpair id="vip{i}-ip" name="ip" value="10.2.{a}.{b}"/>
    <nvpair id="vip{i}-mask" name="cidr_netmask" value="16"/>
  </instance_attributes>
  <operations>
    <op id="vip{i}-monitor" name="monitor" interval="10s" timeout="20s"/>
    <op id="vip{i}-start" name="start" interval="0s" timeout="20s"/>
    <op id="vip{i}-stop" name="stop" interval="0s" timeout="20s"/>
  </operations>
</primitive>
"""


def one_and_many(folder: Path, rounds: int, command: str) -> tuple[dict[str, float], float]:
    """CPU seconds for one node and for all of them, and the ratio."""
    files = save(folder, NODES, NODES, RESOURCES)
    hadoctor = [*beside("hadoctor"), command, "--format", "brief"]
    runs = {
        "1 node": lambda: cpu([*hadoctor, str(files[0])]),
        f"{NODES} nodes": lambda: cpu([*hadoctor, *map(str, files)]),
    }
    found = in_turn(runs, rounds)
    one, many = found.values()
    return found, many / one


def save(folder: Path, saved: int, node_count: int, resource_count: int) -> list[Path]:
    """Writes the facts of the first `saved` nodes of a cluster."""
    files = [folder / f"node{number}.json" for number in range(1, saved + 1)]
    conf = corosync_conf(node_count)
    cib, state = _cib(node_count, resource_count), _state(node_count, resource_count)
    for number, file in enumerate(files, 1):
        file.write_text(dump_facts(_node(number, conf, cib, state)))
    return files


def _node(number: int, conf: str, cib: str, state: ClusterState) -> NodeSnapshot:
    name, own = f"node{number}", f"10.2.255.{number}"
    mac = f"52:54:00:00:00:{number:02x}"
    interface = {
        "ifindex": 2,
        "ifname": f"ens{number}",
        "flags": ["BROADCAST", "MULTICAST", "UP", "LOWER_UP"],
        "mtu": 1500,
        "address": mac,
        "addr_info": [{"family": "inet", "local": own, "prefixlen": 16, "scope": "global"}],
    }
    keys = {
        f"nodelist.node.{n}.{key}": value
        for n in range(len(state.nodes))
        for key, value in (("name", f"node{n + 1}"), ("ring0_addr", f"10.2.255.{n + 1}"))
    }
    clock = Synchronization("chronyc -n -c tracking", source="10.2.0.1", offset=number / 1e6)
    facts = (
        Identity(name, name, f"{number:016x}", "debian", "12", corosync="3.1.7", pacemaker="2.1.5"),
        InstalledAgents((*tuple(f"heartbeat:agent{n}" for n in range(100)), "heartbeat:IPaddr2")),
        Clock((TimeDaemon("chrony", "chrony", running=True, enabled=True),), state=clock),
        state,
        Sysctls({f"net.ipv4.conf.ens{number}.rp_filter": "0", "net.ipv4.ip_nonlocal_bind": "0"}),
        NetworkRoutes((NetworkRoute("10.2.0.0/16", f"ens{number}"),)),
        RunningMap({**keys, "nodelist.local_node_pos": str(number - 1)}),
        Memory(64 << 30, (20 << 30) + number, 0, 0),
        UnitFiles({f"unit{n}.service": "enabled" for n in range(200)}),
    )
    texts = {
        CONF: NodeText("/etc/corosync/corosync.conf", conf.encode()),
        HOSTS: NodeText("/etc/hosts", f"127.0.0.1 localhost\n{own} {name}\n".encode()),
        ADDRESSES: NodeText("ip -j addr", json.dumps([interface]).encode()),
        CIB: NodeText("cibadmin --query", cib.encode()),
    }
    return NodeSnapshot(name, 1.8e9 + number, texts, {type(fact): fact for fact in facts})


def corosync_conf(node_count: int) -> str:
    nodes = "".join(
        f"    node {{\n        ring0_addr: 10.2.255.{n}\n        name: node{n}\n        nodeid: {n}\n    }}\n"
        for n in range(1, node_count + 1)
    )
    return (
        "totem {\n    version: 2\n    cluster_name: large\n    crypto_cipher: aes256\n"
        f"    crypto_hash: sha256\n}}\nnodelist {{\n{nodes}}}\n"
        "quorum {\n    provider: corosync_votequorum\n}\n"
    )


def _cib(node_count: int, resource_count: int) -> str:
    nodes = "".join(f'<node id="{n}" uname="node{n}"/>\n' for n in range(1, node_count + 1))
    primitives = (PRIMITIVE.format(i=i, a=i // 250, b=i % 250 + 1) for i in range(resource_count))
    return (
        '<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="7" num_updates="0"'
        ' admin_epoch="0"><configuration><crm_config><cluster_property_set id="p">'
        '<nvpair id="p-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>'
        f"<nodes>\n{nodes}</nodes><resources>\n{''.join(primitives)}</resources><constraints/>"
        "</configuration><status/></cib>"
    )


def _state(node_count: int, resource_count: int) -> ClusterState:
    nodes = tuple(NodeState(f"node{n}", online=True, id=str(n)) for n in range(1, node_count + 1))
    resources = (
        ResourceState(f"vip{i}", "ocf:heartbeat:IPaddr2", "Started", (f"node{i % node_count + 1}",))
        for i in range(resource_count)
    )
    return ClusterState("node1", nodes=nodes, resources=tuple(resources))
