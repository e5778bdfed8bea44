"""Faults that the cluster's own tools do not name, and what the first finding has to say."""

from __future__ import annotations

import shlex
from collections.abc import Mapping
from typing import Any, NamedTuple

from tests.tiers import typical

from .cluster_files import corosync_conf
from .faults import CONF
from .plan import Plan

DUMMY = "/usr/lib/ocf/resource.d/heartbeat/Dummy"
RESTART = "timeout 8 lab-service restart corosync"
FULL = {"full": True, "chrony": True}
PACEMAKER = {"pacemaker": True}
NAMED = {"files": {CONF: corosync_conf(Plan()).replace("addr: 10.10.0.", "addr: n")}}


class Silent(NamedTuple):
    """`script` runs on n1, after `switch` has run in the switch."""

    name: str
    script: str
    code: str
    words: str
    plan: Mapping[str, Any] = {}
    switch: str = ""
    further: str = ""
    """A pattern for a second cause."""
    typical: bool = False


def _drop_in(text: str) -> str:
    folder = "/etc/systemd/system/corosync.service.d"
    return (
        f"systemctl stop corosync; mkdir {folder}; printf '{text}\n' > {folder}/lab.conf;"
        " systemctl daemon-reload; timeout 8 systemctl start corosync"
    )


def resource(agent: str) -> str:
    return f"cibadmin --create --scope resources --xml-text '<primitive id=\"x\" {agent}/>'"


def configured(*statements: str) -> str:
    return f"printf '%s\\n' {shlex.join(statements)} | crm -F configure load update -"


KINDS = (
    Silent(
        "nothing-promoted",
        configured(
            "primitive db ocf:pacemaker:Stateful",
            "clone dbs db meta promotable=true",
            "colocation with-db inf: web dbs:Promoted",
            "location fenced dbs rule role=Promoted -inf: #uname ne n9",
        ),
        "RUN104",
        "RUN048",
        PACEMAKER,
    ),
    Silent("no-carrier", "", "NET032", "eth0 has no carrier", switch="ip link set n1e0 down"),
    Silent(
        "stale-hosts",
        f"sed -i s/10.10.0.2/10.10.0.92/ /etc/hosts; {RESTART}",
        "RUN029",
        "│ 10.10.0.92 n2",
        NAMED,
    ),
    Silent(
        "multicast-filtered",
        RESTART,
        "RUN029",
        "a switch may filter the multicast address 239.192.10.1",
        {"transport": "udp"},
        "bridge link set dev n1e0 mcast_flood off; bridge link set dev n2e0 mcast_flood off",
    ),
    Silent(
        "address-taken",
        "ip addr del fd00:10::1/64 dev eth0; ip addr add fd00:10::1/64 dev eth0",
        "NET101",
        "fd00:10::1",
        {"ip": 6},
        "ip addr add fd00:10::1/64 dev br0 nodad",
    ),
    Silent(
        "agent-mode",
        f"crm_attribute -n maintenance-mode -v true; chmod 644 {DUMMY}",
        "RUN100",
        f"{DUMMY} has mode 0644",
        PACEMAKER,
    ),
    Silent(
        "ntp-blocked",
        "ufw deny out 123/udp",
        "FW100",
        "ufw, ip filter",
        {**FULL, "firewall": "ufw"},
    ),
    typical(
        Silent(
            "restart-loop",
            configured("primitive loop Dummy params state=/run/loop op monitor interval=1s")
            + "; for n in 1 2 3; do crm_resource --wait; crm_resource --fail -r loop"
            " -N $(crm_resource -QW -r loop); sleep 1; done",
            "RUN107",
            "'loop' has failed",
            PACEMAKER,
        )
    ),
)
MORE = (
    Silent(
        "ipsec-blocks",
        "ip xfrm policy add src 10.10.0.2 dst 10.10.0.0/24 dir in action block",
        "NET104",
        "blocks packets from 10.10.0.2",
    ),
    Silent(
        "tunnel-down",
        "ip xfrm policy add dst fd00:10::2 proto udp dir out tmpl proto esp mode transport",
        "NET104",
        "there is no tunnel",
        {"ip": 6},
    ),
    Silent(
        "arp-filtered",
        "nft 'table arp t { chain i { type filter hook input priority 0;"
        " arp saddr ip 10.10.0.2 drop; }; }'; ip neigh flush all",
        "NET100",
        "arp t i",
    ),
    Silent(
        "throttled",
        "tc qdisc add dev eth0 root tbf rate 1kbit burst 1600 limit 1600",
        "NET103",
        "tbf rate 1Kbit",
    ),
    Silent(
        "broadcast", f"sed -i s/10.10.0.2/10.10.0.255/ {CONF}; {RESTART}", "NET014", "consequences"
    ),
    Silent("loopback", f"sed -i s/10.10.0.1/127.0.0.1/ {CONF}; {RESTART}", "NET003", "RUN016"),
    Silent("renamed-host", "hostname web1", "SYS027", "back to n1", FULL),
    Silent("file-moved", f"mv {CONF} /root; systemctl restart corosync", "RUN027", "authkey", FULL),
    Silent("qdisc", "tc qdisc add dev eth0 root blackhole", "NET103", "RUN029"),
    Silent("tiny-mtu", "ip link set eth0 mtu 600", "NET022", "is 600", {"transport": "udpu"}),
    Silent(
        "typo-in-the-nodelist",
        f"sed -i s/10.10.0.2/10.10.0.202/ {CONF}; {RESTART}",
        "RUN029",
        "but 10.10.0.2 in the hosts file",
    ),
    Silent("votes-raised", "corosync-quorumtool -e 5", "RUN103", "-e 3", {"nodes": 3}),
    Silent("utf-16", f"iconv -t utf-16 {CONF} -o /run/c; cp /run/c {CONF}", "COR019", "UTF-16"),
    Silent(
        "source-rewritten",
        # Replies are not rewritten, so the other node's packets must not open the connection.
        "nft 'table ip t { chain i { type filter hook prerouting priority raw; notrack; }; }';"
        f"iptables -t nat -A POSTROUTING -o eth0 -j SNAT --to 10.10.0.77; {RESTART}",
        "FW001",
        "RUN029",
    ),
    Silent(
        "pacemaker-gives-up",
        "systemctl stop pacemaker; echo PCMK_cluster_type=heartbeat > /etc/default/pacemaker;"
        " systemctl start pacemaker",
        "RUN018",
        "'heartbeat'",
        FULL | PACEMAKER,
    ),
    Silent(
        "pacemaker-stops-corosync",
        "systemctl stop pacemaker; rm /usr/share/pacemaker/*.rng; systemctl start pacemaker",
        "RUN018",
        "RUN017",
        FULL | PACEMAKER,
    ),
    Silent(
        "split-brain",
        "",
        "RUN029",
        "RUN102",
        PACEMAKER | {"fencing": False},
        "ip link set n2e0 nomaster",
    ),
    Silent("key-unused", f"sed -i /crypto/d {CONF}; {RESTART}", "RUN351", "does not use it"),
    Silent(
        "no-two-node",
        f"sed -i /two_node/d {CONF}; {RESTART}",
        "QUO001",
        "neither two_node",
        switch="ip link set n2e0 down",
        further="also found:.*missing from the cluster: n2",
    ),
    Silent(
        "ring-is-forming",
        f"sed -i 's/token: 1000/token: 20000/' {CONF}; {RESTART}",
        "RUN029",
        "not certain yet",
        switch="ip link set n2e0 down",
    ),
    Silent(
        "file-corrected-since",
        f"sed -i s/version:.2/version:1/ {CONF}; systemctl restart corosync; sleep 2;"
        f" sed -i s/version:1/version:2/ {CONF}",
        "RUN017",
        "'corosync -t' passes now",
        FULL,
    ),
    Silent(
        "address-moved",
        "ip addr flush dev eth0; ip addr add 10.10.0.41/24 dev eth0",
        "NET031",
        "eth0 has 10.10.0.41",
    ),
    Silent(
        "time-sources-behind-a-dead-interface",
        "ip link set eth0 down; systemctl restart chrony",
        "NET032",
        "TIM007",
        FULL,
    ),
    Silent("dead-gateway", "ip route add 10.10.0.2 via 10.10.0.77", "NET102", "10.10.0.77"),
    Silent("cloned-host-name", "hostname n2", "NET031", "correct its host name 'n2'"),
    Silent("killed-by-a-node", "corosync-cfgtool -k 1", "RUN017", "Killed by node"),
    Silent(
        "banned-for-an-hour",
        "nft 'table inet t { set s { type ipv4_addr; timeout 1h; elements = { 10.10.0.2 }; };"
        " chain i { type filter hook input priority 0; ip saddr @s drop; }; }'",
        "FW001",
        "RUN029",
    ),
    Silent("condition", _drop_in("[Unit]\nConditionPathExists=/ready"), "RUN017", "=/ready", FULL),
    Silent(
        "unknown-user",
        "mkdir -p /etc/corosync/uidgid.d; printf 'uidgid {\nuid: monitor\n}\n' > /etc/corosync/uidgid.d/a;"
        " systemctl restart corosync",
        "RUN017",
        "monitor",
        FULL,
    ),
    Silent(
        "library-of-pacemaker",
        "systemctl stop pacemaker; rm /usr/lib/*/libcrmcluster.so.*; systemctl start pacemaker",
        "RUN018",
        "libcrmcluster",
        FULL | PACEMAKER,
    ),
    Silent(
        "another-file",
        f"sed s/aes256/aes128/ {CONF} > /root/t.conf;"
        " echo 'COROSYNC_OPTIONS=\"-c /root/t.conf\"' >> /etc/default/corosync; systemctl restart corosync",
        "RUN060",
        "RUN010",
        FULL,
    ),
    Silent("arp-off", "ip link set eth0 arp off; ip neigh flush all", "NET100", "arp on"),
    Silent(
        "port-of-a-bridge",
        "ip link add br0 up type bridge; ip link set eth0 master br0; ip neigh flush all",
        "NET100",
        "a port of br0",
    ),
    Silent(
        "overlapping-network",
        "ip link add docker0 up type bridge; ip addr add 10.10.0.9/25 dev docker0",
        "NET028",
        "RUN029",
    ),
    Silent(
        "blackhole",
        "ip route add blackhole 10.10.0.2",
        "NET027",
        "remove the route or rule that blocks it",
    ),
    Silent(
        "ipv6-off", "sysctl net.ipv6.conf.all.disable_ipv6=1", "NET031", "disable_ipv6", {"ip": 6}
    ),
    Silent(
        "hosts-file-unused",
        "echo hosts: dns > /etc/nsswitch.conf; echo nameserver 127.0.0.1 > /etc/resolv.conf",
        "NET009",
        "nsswitch.conf",
        NAMED,
    ),
    Silent(
        "ingress",
        "nft 'table netdev t { chain i { type filter hook ingress device eth0 priority 0;"
        " ip protocol udp drop; }; }'",
        "FW001",
        "RUN029",
    ),
    Silent(
        "library-missing",
        "rm /usr/lib/*/libknet.so.1*; systemctl restart corosync",
        "RUN017",
        "libknet.so.1",
        FULL,
    ),
    Silent(
        "private-network",
        _drop_in("[Service]\nPrivateNetwork=yes"),
        "RUN024",
        "PrivateNetwork=yes",
        FULL,
    ),
    Silent(
        "requirement-failed",
        "printf '[Service]\nType=oneshot\nExecStart=/bin/false\n' > /etc/systemd/system/san.service;"
        + _drop_in("[Unit]\nRequires=san.service\nAfter=san.service"),
        "RUN017",
        "requires san.service",
        FULL,
    ),
)
