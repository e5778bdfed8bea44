"""`plan --stop` answers, and then the node is really shut down and booted: what happens is what was said.

The judges are clients, crm_mon, corosync-quorumtool and the fencer."""

from __future__ import annotations

import json
import time
import xml.etree.ElementTree as ET
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, NamedTuple

import pytest

from tests.required import require
from tests.tiers import by_tier, typical

from . import by_hand, qnetd, service_faults, services
from .cluster import Cluster
from .faults import CONF
from .fingerprint import changes
from .fixtures import lab
from .lab import Lab
from .node import Node
from .plan import FLOATING
from .polling import until
from .services import (
    APACHE,
    HAPROXY,
    LIMIT,
    MARIADB,
    NGINX,
    PAF,
    PGSQL,
    REDIS,
    Database,
    options,
    settle,
)
from .soundness import status_of
from .test_generate import described, files, installed, put

__all__ = ["lab"]
pytestmark = pytest.mark.lab
TWO = {"full": True, "pacemaker": True, "ssh": True, "desk": True, "token": 3000}
THREE, FOUR = {**TWO, "nodes": 3}, {**TWO, "nodes": 4}
DEVICE = {**THREE, "blank": True, "chrony": True}


class State(NamedTuple):
    """In the scripts, $ACTIVE is the node with the service, and $STANDBY and $THIRD are the others."""

    name: str
    cluster: dict[str, Any]
    answer: str
    make: str | Callable[[Cluster], object] = ":"
    """A script that runs on the active node."""
    stop: str = "ACTIVE"
    comes_back: bool | None = None
    """None if the node is not booted again."""
    says: str = ""
    is_fenced: bool = False
    """Whether the stop fails, so that the node is fenced."""
    is_doubted: bool = False
    """Whether hadoctor only doubts that the node comes back."""
    loss_harms: bool = False
    """Whether a sudden loss of the node would do the same harm, so that the gauge must not say "survives"."""
    typical: bool = False


def fault(name):
    return lambda cluster: service_faults.make(cluster, service_faults.BY_NAME[name])


def reject_replica_between_monitors(cluster):
    primary = PAF.active(cluster)
    monitor = "//primitive[@id='pgsqld']//op[@role='Master' or @role='Promoted']"
    operation = ET.fromstring(primary.run("cibadmin", "-Q", "-A", monitor, check=True).out)
    primary.run(
        "cibadmin", "-M", "-X", f'<op id="{operation.get("id")}" interval="1h"/>', check=True
    )
    settle(cluster)
    service_faults.BY_NAME["paf-replica-rejected"].make(cluster, primary)
    assert not PAF.score(cluster, PAF.standby(cluster)).startswith("-")


def synchronous(names):
    def make(cluster):
        for node in cluster.nodes:
            PAF.as_postgres(node, f"ALTER SYSTEM SET synchronous_standby_names='{names}'", RELOAD)

    return make


def change_password_on_replica(cluster: Cluster) -> None:
    """The replica still follows, because its masterauth is right."""
    replica = REDIS.standby(cluster)
    REDIS.ask(cluster, "CONFIG SET requirepass old", replica)
    replica.sh(f"sed -i 's/^requirepass.*/requirepass old/' {REDIS.config}", check=True)


def lock_clients_out_of_replica(cluster):
    PAF.standby(cluster).run("sed", "-i", "/^host app/d", PAF.hba, check=True)
    PAF.as_postgres(PAF.standby(cluster), RELOAD)


def redis_needs_replica(cluster):
    assert REDIS.ask(cluster, "CONFIG SET min-replicas-to-write 1").code == 0


def serve_quorum_device_on_active_node(cluster):
    require(qnetd.why_not())
    active = roles_of(cluster)["ACTIVE"]
    device = f"model: net\nvotes: 1\nnet {{\nhost: {active.address(0)}\ntls: off\n}}"
    for node in cluster.nodes:
        node.run("systemctl", "stop", "pacemaker", "corosync", timeout=LIMIT, check=True)
        node.write(CONF, node.read(CONF).replace("two_node: 1", f"device {{\n{device}\n}}"))
    active.write("/etc/default/corosync-qnetd", 'COROSYNC_QNETD_OPTIONS="-s off"\n')
    active.sh("systemctl unmask corosync-qnetd; systemctl start corosync-qnetd", check=True)
    for node in cluster.nodes:
        units = "corosync corosync-qdevice pacemaker"
        node.sh(f"systemctl unmask corosync-qdevice; systemctl start {units}", check=True)
    assert until(lambda: active.sh("corosync-quorumtool | grep -c A,V").out == "2\n", bool)
    assert until(lambda: NGINX.answers(cluster), bool, LIMIT)
    active.sh(f"crm_resource --move -r nginx-group -N {active.name}; crm_resource --wait")
    active.sh("crm_resource --clear -r nginx-group", check=True)


def cut_service_network_of_standby(cluster):
    standby = NGINX.standby(cluster)
    cluster.switch.cut(standby.name, 0)
    assert until(lambda: "disconnected" in standby.run("corosync-cfgtool", "-s").out, bool)


def serve_backend_on_active_node(cluster):
    active = NGINX.active(cluster)
    active.sh("systemd-run /usr/bin/python3 -m http.server -d /var/www/html 9000", check=True)
    edit = f"s|^\\s*try_files .*|proxy_pass http://{active.address(0)}:9000;|"
    for node in cluster.nodes:
        node.run("sed", "-i", edit, "/etc/nginx/sites-available/default", check=True)
    active.sh("crm_resource --restart -r nginx", timeout=LIMIT, check=True)
    assert until(lambda: NGINX.answers(cluster), bool)


BUSY_MOUNT = (
    "crm_resource -r mariadb-fs -p force_unmount -v false; crm_resource --wait;"
    " systemd-run --unit=backup -p WorkingDirectory=/srv/db sleep 9999"
)
NOT_INTERLEAVED = (
    "for name in locks storage; do crm configure primitive $name ocf:pacemaker:Dummy;"
    " crm -F configure clone $name-clone $name meta interleave=false; done;"
    " crm configure order first Mandatory: locks-clone storage-clone;"
    " crm configure order second Mandatory: storage-clone web"
)
NONLOCAL_BIND = (
    "crm -w resource stop haproxy-group; for node in $ACTIVE $STANDBY; do ssh $node"
    " \"sysctl -w net.ipv4.ip_nonlocal_bind=1; sed -i 's/bind :443/bind 10.10.0.103:443/'"
    # A running HAProxy would send requests to the stopped node until its health checks have failed.
    " /etc/haproxy/haproxy.cfg; sed -i '/^ *server /{/ $node /!d}'"
    ' /etc/haproxy/haproxy.cfg"; done; crm -F configure delete haproxy-group;'
    " crm -F configure clone proxies haproxy meta interleave=true;"
    " crm configure colocation with-proxy inf: haproxy-ip proxies"
)
RELOAD = "SELECT pg_reload_conf()"
FLAG = (
    "crm configure primitive flag ocf:pacemaker:attribute params name=live;"
    " crm configure modgroup web add flag; crm configure primitive batch ocf:pacemaker:Dummy;"
    " crm configure location by-flag batch rule -inf:"
)
OCCUPIED_LINK = (
    "crm configure primitive link symlink params link=/etc/shop target=/etc/hosts;"
    " crm configure modgroup web add link; crm_resource --wait; ssh $STANDBY touch /etc/shop"
)
SLOW_STOP = (
    r"printf '[Service]\nExecStart=/bin/sleep 999\nExecStop=/bin/sleep 20\n' > /run/slow;"
    " for node in $ACTIVE $STANDBY; do ssh $node 'cat > /etc/systemd/system/slow.service' < /run/slow; done;"
    " crm -F configure primitive slow systemd:slow op stop timeout=5s meta target-role=Stopped;"
    " crm -F configure modgroup web add slow; crm resource start slow"
)
MISSING_MODULE = "sed -i '1i load_module modules/old.so;' /etc/nginx/nginx.conf"
DOWN = "ssh $THIRD systemctl stop pacemaker"
BAN = "crm_resource --ban -r web -N $STANDBY"
NO_SERVER = "iptables -I OUTPUT -p tcp --dport 5403 -j REJECT; systemctl restart corosync-qdevice"
FOLLOWER = (
    "crm configure primitive batch ocf:pacemaker:Dummy; crm configure location there batch inf: $STANDBY;"
    " crm configure order later Mandatory: web batch"
)
BOOT_RULES = (
    "echo 'table inet boot { chain i { type filter hook input priority 0; udp dport 5405 drop; }; }'"
    " > /etc/nftables.conf; systemctl enable nftables"
)
STATES = (
    State("sound-active", TWO, "moves", comes_back=True),
    State("sound-idle", TWO, "yes", stop="STANDBY", comes_back=True),
    State("three-nodes", THREE, "moves", comes_back=True),
    State("node-down", THREE, "unsafe", f"{DOWN} corosync", "STANDBY", says="lose quorum"),
    State("only-pacemaker-down", THREE, "moves", DOWN),
    State("two-of-three", THREE, "unsafe", stop="STANDBY THIRD", says="lose quorum"),
    State("one-of-four-down", FOUR, "unsafe", f"{DOWN} corosync", says="2 of 4 votes"),
    State("raised-votes", THREE, "unsafe", "corosync-quorumtool -e 5", "THIRD", says="2 of 5"),
    State("ban", TWO, "unsafe", BAN, says="cli-ban-web"),
    State("ban-with-third-node", THREE, "moves", BAN),
    State("peer-on-standby", TWO, "unsafe", "crm_standby -N $STANDBY -v on", says="standby"),
    State("already-on-standby", TWO, "yes", "crm_standby -N $ACTIVE -v on"),
    State(
        "maintenance",
        TWO,
        "unsafe",
        "crm_attribute -n maintenance-mode -v true",
        says="maintenance",
    ),
    State(
        "unmanaged",
        TWO,
        "unsafe",
        "crm_resource -r web -m -p is-managed -v false",
        says="unmanaged",
    ),
    State(
        "shutdown-lock",
        TWO,
        "unsafe",
        "crm_attribute -n shutdown-lock -v true",
        says="shutdown-lock",
    ),
    State("dependent-restarts", TWO, "moves", FOLLOWER, says='"restart"'),
    typical(
        State(
            "moves-back",
            TWO,
            "moves",
            "crm configure location home web 1000: $ACTIVE",
            comes_back=True,
        )
    ),
    State(
        "last-fencer",
        THREE,
        "unsafe",
        "crm_resource --ban -r fence-$ACTIVE -N $STANDBY",
        "THIRD",
        says="no longer be fenced",
    ),
    State(
        "no-agent-on-standby",
        TWO,
        "unsafe",
        "ssh $STANDBY rm /usr/lib/ocf/resource.d/heartbeat/IPaddr2",
        says="IPaddr2",
    ),
    State(
        "not-enabled",
        TWO,
        "moves",
        "systemctl disable pacemaker corosync",
        comes_back=False,
        says="disabled",
    ),
    State("firewall-at-boot", TWO, "moves", BOOT_RULES, comes_back=False, says="FW012"),
    State("broken-file", TWO, "moves", f"echo '}}' >> {CONF}", comes_back=False, says="COR013"),
    State(
        "other-cipher",
        TWO,
        "moves",
        f"sed -i s/aes256/aes128/ {CONF}",
        comes_back=False,
        says="aes128",
    ),
    State(
        "harmless-edit",
        TWO,
        "moves",
        f"sed -i 's/debug: off/debug: on/' {CONF}",
        comes_back=True,
        says="not in effect",
    ),
    State("follows-attribute", TWO, "moves", f"{FLAG} not_defined live or live ne 1"),
    State("avoids-attribute", TWO, "unsafe", f"{FLAG} live eq 1", says="by-flag"),
    State("occupied-link", TWO, "unsafe", OCCUPIED_LINK, says="not a link"),
    State(
        "joins-on-standby",
        TWO,
        "moves",
        "echo PCMK_node_start_state=standby >> /etc/default/pacemaker",
        comes_back=False,
    ),
    State("quorum-device", DEVICE, "moves", comes_back=True),
    State(
        "quorum-device-lost",
        DEVICE,
        "unsafe",
        f"{NO_SERVER}; ssh $STANDBY '{NO_SERVER}'",
        says="1 of 3 votes",
    ),
    State("nginx", options(NGINX), "moves", comes_back=True),
    State(
        "typo-on-standby", options(NGINX), "unsafe", fault("nginx-latent-typo"), says="sendfiles"
    ),
    State(
        "port-closed-on-standby",
        options(NGINX),
        "unsafe",
        "ssh $STANDBY iptables -I INPUT -i eth0 -p tcp --dport 80 -j DROP",
        says="tcp/80",
    ),
    State(
        "file-missing-on-standby",
        options(HAPROXY),
        "unsafe",
        fault("haproxy-no-certificate"),
        says=HAPROXY.certificate,
    ),
    State(
        "quorum-device-on-node",
        options(NGINX),
        "unsafe",
        serve_quorum_device_on_active_node,
        says="device stops too",
        loss_harms=True,
    ),
    State(
        "network-down-on-standby",
        options(NGINX),
        "unknown",
        cut_service_network_of_standby,
        says="link 0 is down",
        loss_harms=True,
    ),
    State(
        "backend-on-node",
        options(NGINX),
        "unknown",
        serve_backend_on_active_node,
        says="RUN445",
        loss_harms=True,
    ),
    State(
        "documents-closed-on-standby",
        options(APACHE),
        "unsafe",
        "ssh $STANDBY chmod 700 /var/www/html",
        says="www-data",
        loss_harms=True,
    ),
    State(
        "busy-mount", options(MARIADB), "unknown", BUSY_MOUNT, says="backup.service", is_fenced=True
    ),
    State("unforced-mount", options(MARIADB), "moves", BUSY_MOUNT.partition(" systemd-run")[0]),
    State("not-interleaved", TWO, "yes", NOT_INTERLEAVED, "STANDBY", comes_back=True),
    State(
        "nonlocal-bind-not-stored",
        options(HAPROXY),
        "moves",
        NONLOCAL_BIND,
        comes_back=False,
        is_doubted=True,
        says="ip_nonlocal_bind",
    ),
    State("slow-stop", TWO, "unknown", SLOW_STOP, says="OPS002", is_fenced=True),
    State(
        "module-missing-everywhere",
        options(NGINX),
        "unknown",
        f'{MISSING_MODULE}; ssh $STANDBY "{MISSING_MODULE}"',
        says="old.so",
    ),
    State(
        "page-unreadable-on-standby",
        options(NGINX),
        "unsafe",
        "ssh $STANDBY 'chmod 600 /var/www/html/*'",
        says="index.html",
    ),
    State(
        "fewer-clients-on-standby",
        options(NGINX),
        "unknown",
        "ssh $STANDBY iptables -I INPUT -i eth0 ! -s 10.10.1.0/24 -p tcp --dport 80 -j DROP",
        says="some sources",
    ),
    State(
        "paf-replay-paused",
        options(PAF),
        "moves",
        lambda cluster: PAF.as_postgres(PAF.standby(cluster), "SELECT pg_wal_replay_pause()"),
    ),
    State("redis-stale", options(REDIS), "unsafe", fault("redis-old-masterauth"), says="replica"),
    State(
        "redis-other-password",
        options(REDIS),
        "unknown",
        change_password_on_replica,
        says="requirepass",
        loss_harms=True,
    ),
    State("paf", options(PAF), "moves", comes_back=True, says='"replica_current": true'),
    State("paf-stale", options(PAF), "unsafe", fault("paf-replica-rejected"), says="replica"),
    State(
        "paf-stale-unnoticed",
        options(PAF),
        "unsafe",
        reject_replica_between_monitors,
        says="not connected",
    ),
    State(
        "paf-other-hba",
        options(PAF),
        "unknown",
        lock_clients_out_of_replica,
        says="pg_hba",
        loss_harms=True,
    ),
    State("paf-asynchronous-replica", options(PAF), "yes", stop="STANDBY"),
    State(
        "paf-synchronous-replica",
        options(PAF),
        "unsafe",
        synchronous("*"),
        "STANDBY",
        says="no writes",
    ),
    State(
        "paf-synchronous-primary", options(PAF), "unsafe", synchronous("n1,n2"), says="no writes"
    ),
    State(
        "paf-synchronous-spare",
        {**options(PAF), "nodes": 3},
        "yes",
        synchronous("ANY 1 (n1,n2,n3)"),
        "THIRD",
    ),
    State(
        "redis-needs-replica",
        options(REDIS),
        "unsafe",
        redis_needs_replica,
        "STANDBY",
        says="no writes",
        loss_harms=True,
    ),
    State("pgsql", options(PGSQL), "moves", comes_back=False, says="PGSQL.lock"),
)


@contextmanager
def started(lab: Lab, plan: dict[str, Any]) -> Iterator[Cluster]:
    with lab.cluster(wait=plan is not DEVICE, **plan) as hosts:
        cluster = with_quorum_device(hosts) if plan is DEVICE else hosts
        # The lab sets the addresses itself at each boot.
        for node in cluster.nodes:
            stanzas = (
                f"iface eth{link} inet static\n address {node.address(link)}/24\n"
                for link in range(cluster.plan.links)
            )
            node.sh("mkdir -p /etc/network", check=True)
            node.write("/etc/network/interfaces", "".join(stanzas))
        yield cluster


def with_quorum_device(hosts: Cluster) -> Cluster:
    require(qnetd.why_not())
    qnetd.serve(hosts["n3"])
    cluster = Cluster(hosts.plan._replace(nodes=2), hosts.name)
    description = described(cluster, "knet", "nftables")
    description["addresses"][0]["name"] = "vip"
    description["quorum"] = {"device": hosts.plan.ring("n3", 0)}
    texts = files(description)
    for node in cluster.nodes:
        put(node, texts)
    qnetd.certify(hosts["n3"], description["cluster"]["name"], cluster.nodes)
    installed(cluster, texts)
    assert until(lambda: cluster["n1"].sh("corosync-quorumtool | grep -c A,V").out == "2\n", bool)
    return cluster


def placement(node: Node) -> dict[str, set[str]]:
    """The nodes on which each resource is started or promoted."""
    places: dict[str, set[str]] = {}
    for resource in status_of(node).iterfind("resources//resource[@failed='false']"):
        is_up = resource.get("role") in ("Started", "Promoted", "Master")
        if is_up and not resource.attrib["resource_agent"].startswith("stonith"):
            names = (host.attrib["name"] for host in resource.iter("node"))
            places.setdefault(resource.attrib["id"], set()).update(names)
    return places


def starts(node: Node) -> dict[str, str]:
    """The number of the call that has started each resource which is running on a node."""
    cib = ET.fromstring(node.run("cibadmin", "-Q", check=True).out)
    return {
        history.attrib["id"]: operation.attrib["call-id"]
        for history in cib.iterfind(f"status/node_state[@uname='{node.name}']//lrm_resource")
        for operation in history.iterfind("lrm_rsc_op[@operation='start']")
    }


def roles_of(cluster: Cluster) -> dict[str, Node]:
    real = services.of(cluster.plan)
    active = real[0].active(cluster).name if real else min(placement(cluster["n1"])["vip"])
    nodes = sorted(cluster.nodes, key=lambda node: node.name != active)
    return dict(zip(("ACTIVE", "STANDBY", "THIRD"), nodes, strict=False))


def wait_idle(node: Node) -> None:
    idle = (
        "crmadmin -S $(crmadmin -qD 2>&1) | grep -q S_IDLE && ! crm_simulate -LR"
        " | grep -E '^  . (Start|Stop|Move|Promote|Recover) ' | grep -v blocked"
    )
    # A node whose stop has failed waits for ever if no other node can fence it.
    idle += " || crm_mon -1 | grep 'UNCLEAN (online)'"
    assert until(lambda: node.sh(idle).code == 0, bool, LIMIT), node.run("crm_simulate", "-LR")


def shut_down(nodes: list[Node], witness: Node, *, is_fenced: bool) -> None:
    for node in nodes:
        node.run("systemctl", "stop", "pacemaker", "corosync", timeout=LIMIT, check=not is_fenced)
        if is_fenced:
            wait_fenced(node, witness)
            return
        node.power("off")


def wait_fenced(node: Node, witness: Node) -> None:
    """Waits until the fencing of a node has succeeded. Until then, it is off but shown as online."""
    done = f".//fence_event[@target='{node.name}'][@status='success']"
    assert until(lambda: status_of(witness).findall(done), bool, LIMIT)


def wait_offline(nodes: list[Node], witness: Node) -> None:
    gone = " && ".join(f"crm_mon -1 | grep OFFLINE | grep -w {node.name}" for node in nodes)
    assert until(lambda: witness.sh(gone).code == 0, bool)


def is_quorate(node: Node) -> bool:
    return node.run("corosync-quorumtool", "-s").code == 0


def harms(cluster: Cluster, witness: Node) -> Iterator[str]:
    real, status = services.of(cluster.plan), status_of(witness)
    cluster.desk.run("ip", "neigh", "flush", "all", check=True)
    if not real and cluster.desk.run("ping", "-c1", "-w3", FLOATING).code:
        yield "the address does not answer"
    for service in real:
        if not service.answers(cluster):
            yield f"{service.name} does not answer"
        elif isinstance(service, Database) and "last" not in service.read(cluster):
            yield "a write is lost"
        elif isinstance(service, Database) and not service.write(cluster, f"at{time.time_ns()}"):
            yield "a write fails"
    if status.find("resources/resource[@id='batch'][@active='false']") is not None:
        yield "batch is stopped"
    # crm_mon shows a node on which only corosync runs as online and pending.
    members = status.iterfind("nodes/node[@online='true'][@pending='false']")
    online = [node.attrib["name"] for node in members]
    for target in online if online[1:] else ():
        fencers = (cluster[name] for name in online if name != target)
        if not any(
            f"fence-{target}" in node.run("stonith_admin", "-l", target).out for node in fencers
        ):
            yield f"{target} cannot be fenced"
    yield from (f"{failure.get('op_key')} has failed" for failure in status.iter("failure"))
    yield from (f"{event.get('target')} was fenced" for event in status.iter("fence_event"))


def comes_back(cluster: Cluster, node: Node, expected: bool) -> bool:
    """Boots a node. One that is not expected back gets several times as long as a boot takes."""
    node.power("on")
    if expected:
        return until(lambda: not cluster.sound(), bool, LIMIT)
    time.sleep(25)
    return not cluster.sound()


@pytest.mark.parametrize("state", by_tier(STATES), ids=lambda state: state.name)
def test_what_happens_is_what_was_said(lab: Lab, state: State) -> None:
    with started(lab, state.cluster) as cluster:
        roles = roles_of(cluster)
        leaving = [roles[role] for role in state.stop.split()]
        witness = next(node for node in roles.values() if node not in leaving)
        if callable(state.make):
            state.make(cluster)
        else:
            names = " ".join(f"{role}={node.name}" for role, node in roles.items())
            roles["ACTIVE"].sh(f"set -e; {names}; {state.make}", timeout=LIMIT, check=True)
        wait_idle(witness)
        for database in services.of(cluster.plan):
            assert not isinstance(database, Database) or database.write(cluster, "last")
        before = placement(witness)

        stops = [f"--stop={node.name}" for node in leaving]
        done = witness.hadoctor("plan", *stops, "--all", "--format=json", "--fail-on=unsafe")
        print(*done.out.split(), done.err)
        said = json.loads(done.out)["stop"]
        assert (said["answer"], done.code) == (
            state.answer,
            {"unsafe": 1, "unknown": 3}.get(state.answer, 0),
        )
        assert state.says in done.out
        if state.loss_harms:
            gauges = witness.hadoctor("diagnose", "--all", "--format=prometheus").out
            assert f'hadoctor_survives_node_loss{{node="{leaving[0].name}"}} 0' in gauges

        witness_pid = witness.pid
        shut_down(leaving, witness, is_fenced=state.is_fenced)
        if witness.pid != witness_pid:
            # The standby failed to start a resource and then to stop it, while the other node could still
            # fence it. That is the predicted harm, and no node is left to ask.
            assert state.answer == "unsafe"
            return
        if not state.is_fenced:
            wait_offline(leaving, witness)
        assert until(lambda: is_quorate(witness) == said["quorum"], bool)
        wait_idle(witness)
        if state.answer in ("unsafe", "unknown"):
            down = {
                change["resource"] for change in said["resources"] if change["action"] == "down"
            }
            assert until(lambda: down.isdisjoint(placement(witness)), bool)
            assert until(lambda: list(harms(cluster, witness)), bool)
            return
        moved = {
            change["resource"]: set(change["nodes"])
            for change in said["resources"]
            if change["action"] != "continue"
        }
        staying = {id_: nodes - {node.name for node in leaving} for id_, nodes in before.items()}
        assert placement(witness) == staying | moved
        assert list(harms(cluster, witness)) == []
        started_before = starts(witness)
        if state.comes_back is not None:
            assert said["reboot"][0]["comes_back"] is (
                None if state.is_doubted else state.comes_back
            )
            assert comes_back(cluster, leaving[0], state.comes_back) is state.comes_back
        if state.comes_back:
            wait_idle(witness)
            assert placement(witness) == (before if said["moves_back"] else before | moved)
            restarted = {
                id_
                for id_, call in starts(witness).items()
                if started_before.get(id_, call) != call
            }
            assert restarted == {*said["restarts_on_return"]}


@pytest.mark.exhaustive
@pytest.mark.parametrize("removed", ["pcs", "crmsh", "crmsh pcs"])
def test_the_printed_commands_work_and_the_question_changes_nothing(lab: Lab, removed: str) -> None:
    with started(lab, TWO) as cluster:
        active, standby = roles_of(cluster).values()
        for node in cluster.nodes:
            node.sh(f"dpkg --no-triggers --force-depends -r {removed}", timeout=LIMIT, check=True)
            by_hand.install(node)
        wait_idle(active)
        before = [node.fingerprint() for node in cluster.nodes]
        alone = active.hadoctor("plan", "reboot")
        assert alone.code == 3
        assert f"hadoctor plan --stop={active.name} --all" in alone.out
        said = json.loads(active.hadoctor("plan", "reboot", "--all", "--format=json").out)["stop"]
        for node, old in zip(cluster.nodes, before, strict=True):
            # Each login changes the list of units.
            assert {*changes(old, node.fingerprint())} <= {"list-units"}

        def type_in(commands):
            for step in commands:
                typed = cluster[step["node"] or standby.name].sh(step["command"], timeout=LIMIT)
                assert typed.code == 0, f"{step}\n{typed}\n{standby.run('crm_mon', '-1rf').out}"

        assert "hadoctor" not in str(said["commands"]["stop"])
        type_in(said["commands"]["stop"][:-1])
        type_in(said["if_refused"])
        wait_idle(active)
        assert [*roles_of(cluster).values()] == [active, standby]
        type_in(said["drill"])
        type_in(said["commands"]["stop"])
        assert active.run("pgrep", "corosync|pacemaker").out == ""
        assert list(harms(cluster, standby)) == []
        type_in(said["commands"]["return"])
        assert cluster.sound() == []
