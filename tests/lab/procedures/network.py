"""Procedures for addresses, names, firewalls and corosync's files."""

from ..faults import CONF, KEY
from .case import COROSYNC, Case

RESTART = "systemctl reset-failed; systemctl restart corosync"
_KEEP = f"cp -a {CONF} /tmp/kept; cp -a /etc/hosts /tmp/hosts"
_BACK = f"cp -a /tmp/kept {CONF}; cp -a /tmp/hosts /etc/hosts"
_INPUT = "table inet lab {{ chain i {{ type filter hook input priority 0; {}; }}; }}"
_FLUSH = "nft flush ruleset"
_SERVICE = "service=high-availability"
_FIREWALLD = f"firewall-offline-cmd --add-{_SERVICE}; systemctl enable --now firewalld"
_NO_FIREWALLD = f"systemctl disable --now firewalld; rm -f /etc/firewalld/zones/*; {_FLUSH}"
_LISTEN = (
    "import socket; s = socket.socket(type=2); s.bind(('', 5405)); import time; time.sleep(999)"
)
_SETTLING = ("corosync-cfgtool -s", "corosync-quorumtool -s")
"""They fail until the links are back."""
_JOINED = "until corosync-quorumtool -s | grep '^Nodes: *2$'; do sleep 0.2; done"
"""A procedure that was printed for a node on its own does nothing once the node is a member."""
CASES = (
    Case(
        "plan.planners.network.restore_link_address",
        "bring up eth1",
        "ip link set eth1 down",
        fails=_SETTLING,
    ),
    Case(
        "plan.planners.network.restore_link_address",
        f"make the addresses of this host and {CONF} match",
        "ip address del 10.10.1.1/24 dev eth1",
        told={"If the file is right": "ip address add 10.10.1.1/24 dev eth1"},
    ),
    Case(
        "plan.planners.network.make_addresses_static",
        "make 10.10.1.1 on eth1 a fixed address",
        "ip address change 10.10.1.1/24 dev eth1 valid_lft 900 preferred_lft 900",
        told={"set it manually": "ip address change 10.10.1.1/24 dev eth1"},
    ),
    Case(
        "plan.planners.network.correct_routes",
        "route packets to 10.10.1.2 over link 1",
        "ip route add 10.10.1.2/32 dev eth0",
        ("route del 10.10.1.2 dev eth0",),
        fails=_SETTLING,
    ),
    Case(
        "plan.planners.network.correct_routes",
        "route packets to 10.10.1.2 over link 1",
        "ip route add 10.10.1.0/25 dev eth0",
        ("route del NETWORK",),
        {"NETWORK": "10.10.1.0/25"},
        fails=_SETTLING,
    ),
    Case(
        "plan.planners.network.delete_static_neighbours",
        "let the kernel find the hardware address of 10.10.1.2",
        "ip neigh replace 10.10.1.2 lladdr 02:00:00:00:00:99 dev eth1 nud permanent",
        fails=_SETTLING,
    ),
    Case(
        "plan.planners.network.enable_arp",
        "switch ARP on for eth1",
        "ip link set eth1 arp off; ip neigh flush all",
        fails=_SETTLING,
    ),
    Case(
        "plan.planners.network.correct_routes",
        "route packets to 10.10.1.2 over link 1",
        "ip address del 10.10.1.1/24 dev eth1; ip address add 10.10.1.1/32 dev eth1",
        ("LENGTH",),
        {"LENGTH": "24"},
        fails=_SETTLING,
    ),
    Case(
        "plan.planners.network.correct_routes",
        "route packets to 10.10.1.2 over link 1",
        "ip rule add to 10.10.1.2 priority 7 prohibit",
        ("rule del",),
        {"NUMBER": "7"},
        fails=_SETTLING,
    ),
    Case(
        "plan.planners.network.free_port",
        "free udp port 5405 for corosync",
        f'systemctl stop corosync; systemd-run -u other /usr/bin/python3 -c "{_LISTEN}"',
        ("systemctl start",),
        told={"stop it": "systemctl stop other"},
    ),
    Case(
        "plan.planners.network.remove_duplicate_address",
        "find out which host 10.10.1.2 belongs to",
        "ip address add 10.10.1.2/32 dev eth1",
        ("address del",),
        fails=("arping",),
    ),
    Case(
        "plan.planners.network.match_nodelist",
        "make this host match an entry in the nodelist",
        f"sed -i 's/name: n1/name: n7/; s/\\.1$/.7/' {CONF}; {RESTART}",
        ("systemctl start",),
        told={"copy it from": f"scp root@n2:{CONF} {CONF}"},
    ),
    Case(
        "plan.planners.hosts_file.correct_hosts_file",
        "find out which address n2 has",
        f"{_KEEP}; systemctl stop corosync; sed -i 's/^.* n2$/10.10.0.99 n2/' /etc/hosts",
        told={"Correct the wrong one": f"{_BACK}; {RESTART}"},
        fails=("10.10.0.99",),
        options=("--select", "NET010"),
    ),
    Case(
        "plan.planners.hosts_file.correct_hosts_file",
        "add the addresses of the nodes to /etc/hosts",
        f"{_KEEP}; sed /n2/d /etc/hosts > /etc/names; ln -sf names /etc/hosts;"
        f" sed -i s/10.10.0.2$/n2/ {CONF}",
        told={
            "10.10.0.2 n2": "echo 10.10.0.2 n2 >> /etc/hosts",
            "getent": f"cp -a /tmp/kept {CONF}",
        },
        clear="mv /etc/names /etc/hosts",
    ),
    Case(
        "plan.planners.daemons.restart_corosync",
        "restart corosync on this node",
        f"{_KEEP}; sed -i 's/^.* n1$/127.0.1.1 n1/' /etc/hosts; sed -i 's/10.10.0.1$/n1/' {CONF};"
        f" {RESTART}; cp -a /tmp/hosts /etc/hosts; {_JOINED}",
        ("systemctl",),
        told={"First correct": _BACK},
        fails=_SETTLING,
    ),
    Case(
        "plan.planners.missing_nodes.find_missing_nodes",
        "find out why n2 is missing",
        "ssh root@n2 systemctl stop corosync",
        told={"status corosync": "ssh root@n2 systemctl start corosync"},
        fails=("status corosync", "tcpdump", "hadoctor"),
        peers=("processes",),
    ),
    Case(
        "plan.planners.missing_nodes.find_missing_nodes",
        "use the same key and crypto settings as n2",
        f"corosync-keygen; {RESTART}",
        told={"If they differ": f"scp root@n2:{KEY} {KEY}; {RESTART}"},
        fails=("sha256sum",),
    ),
    Case(
        "plan.planners.corosync_files._corrections",
        f"correct {CONF}",
        f"printf 'uidgid {{\\n    user: root\\n}}\\n' >> {CONF}",
    ),
    Case(
        "plan.planners.daemons.start_daemons",
        "copy the newer",
        f"sed -i '2a config_version: 4' {CONF};"
        f" ssh n2 \"sed -i '2a config_version: 5' {CONF}; systemctl restart corosync\"; {RESTART}",
        clear=f"for n in n1 n2; do ssh $n 'sed -i /config_version/d {CONF}; systemctl stop corosync';"
        " done; systemctl start corosync; ssh n2 systemctl start corosync",
    ),
    Case(
        "plan.planners.corosync_files._corrections",
        f"correct {CONF}",
        "printf 'totem {\nversion: 2\ncluster_name: debian\n}\nquorum {\nprovider: corosync_votequorum\n}\n"
        "nodelist {\nnode {\nname: node1\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\n'"
        f" > {CONF}; {RESTART}",
        ("scp",),
        {"NODE": "n2"},
    ),
    Case(
        "plan.planners.corosync_files._corrections",
        f"restore a valid {CONF}",
        f": > {CONF}; {RESTART}",
        ("scp",),
        {"NODE": "n2"},
    ),
    Case(
        "plan.planners.corosync_files.reload_conf",
        "reload corosync.conf on all nodes at once",
        f"sed -i 's/token: 1000/token: 1500/' {CONF}; scp {CONF} root@n2:{CONF}",
        check="ssh root@n2 corosync-cmapctl totem.token | grep 1500",
        peers=("cmap",),
        typical=True,
    ),
    Case(
        "plan.planners.corosync_files.reload_conf",
        f"decide which is right: {CONF} or the running configuration",
        f"sed -i 's/cluster_name: lab/cluster_name: new/' {CONF}",
        ("corosync.conf root@n2:",),
        check="ssh root@n2 corosync-cmapctl totem.cluster_name | grep new",
        peers=("processes", f"file {CONF}"),
    ),
    Case(
        "plan.planners.firewall_procedures.rule_procedure",
        "allow cluster traffic",
        f"{_FIREWALLD}; firewall-cmd --panic-on",
        fails=("hadoctor",),
        clear=_NO_FIREWALLD,
    ),
    Case(
        "plan.planners.firewall_procedures.review_permanent",
        "apply or remove firewalld's permanent port 5406/udp",
        f"{_FIREWALLD}; firewall-cmd --permanent --add-port=5406/udp",
        ("--add",),
        clear=_NO_FIREWALLD,
    ),
    Case(
        "plan.planners.firewall_procedures.keep_one_manager",
        "manage the firewall with only one program",
        "ufw allow from 10.10.0.0/16; ufw --force enable; systemctl enable ufw nftables",
        ("disable nftables",),
        clear=f"ufw disable; systemctl disable ufw; {_FLUSH}",
    ),
    Case(
        "plan.planners.firewall_procedures.check_uncertain_rules",
        "check whether the firewall drops udp/5406 from 10.10.1.2",
        f"nft '{_INPUT.format('udp dport 5406 meta length > 1 drop')}'",
        told={"must be accepted": "nft insert rule inet lab i ip saddr 10.10.1.2 accept"},
        clear=_FLUSH,
    ),
    Case(
        "plan.planners.firewall.open_at_boot",
        "allow cluster traffic after a reboot",
        f"echo '{_INPUT.format('udp dport 5405 drop')}' > /etc/lab.nft; mv /etc/nftables.conf /tmp/kept;"
        " echo 'include \"lab.nft\"' > /etc/nftables.conf; systemctl enable nftables",
        edit="$a insert rule inet lab i ip saddr 10.10.0.2 accept",
        clear="systemctl disable nftables; mv /tmp/kept /etc/nftables.conf",
    ),
    Case(
        "plan.planners.firewall_procedures.allow_neighbour_discovery",
        "allow IPv6 neighbour discovery",
        f"nft '{_INPUT.format('meta l4proto ipv6-icmp drop')}'; ip -6 neigh flush all",
        clear=_FLUSH,
        plan={"ip": 6},
    ),
    Case(
        "plan.planners.daemons.reset_votes",
        "expect 3 votes",
        "corosync-quorumtool -e 5",
        plan={**COROSYNC, "nodes": 3},
    ),
)
