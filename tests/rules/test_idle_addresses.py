"""RUN431: a virtual IP at which nothing listens, although no constraint ties it to a service."""

import json
from types import SimpleNamespace

from hadoctor.command import commands_in
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import read_interfaces
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.facts.node.listeners import Listener
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.finding import Severity
from hadoctor.source import Source
from rules.runtime.run431_service_not_listening import service_not_listening
from tests.model.pacemaker.read import pacemaker
from tests.repair.tables import table

OWN, VIP = "10.0.0.11", "10.0.0.100"
CLONE = "clone dns-clone dns"
STATE = ClusterState(
    "n1", resources=(ResourceState("vip", "ocf:heartbeat:IPaddr2", "Started", ("n1",)),)
)


def bound(*sockets, name="dns"):
    listeners = tuple(Listener(*socket) for socket in sockets)
    return RunningService(name, "", "active", processes=1, age=60, listeners=listeners)


DNS = bound(("udp", OWN, 53), ("udp", "127.0.0.1", 53))


def findings(
    services=(DNS,), *, crm=CLONE, vip=VIP, held=True, nat="", forwards="0", outside=(), ipvs=False
):
    addresses = [{"local": text, "prefixlen": 24} for text in (OWN, *([vip] if held else []))]
    text = json.dumps([{"ifname": "eth0", "flags": ["UP"], "addr_info": addresses}])
    model = pacemaker(
        f"primitive vip IPaddr2 params ip={vip}\nprimitive dns systemd:named\n{crm}\n"
    )
    rules = Firewall(iptables=f"*nat\n:PREROUTING ACCEPT [0:0]\n{nat}\nCOMMIT\n").rules()
    listeners = (*(item for one in services for item in one.listeners), *outside)
    return [
        *service_not_listening.check(
            RunningServices(tuple(services), listeners, ipvs),
            STATE,
            Unknown("not sent"),
            model,
            read_interfaces(Source("ip-addr.json", text.encode())),
            SimpleNamespace(rules=rules),
            Sysctls({"net.ipv4.ip_forward": forwards}),
        )
    ]


def redirect(address):
    return f"-A PREROUTING -d {address} -p tcp -m tcp --dport 80 -j DNAT --to-destination 10.1.0.5"


@table(
    "state, is_reported",
    {
        "over UDP": ({}, True),
        "over TCP": ({"services": [bound(("tcp", OWN, 25))]}, True),
        "with a socket for replies": (
            {"services": [bound(("udp", OWN, 53), ("udp", "0.0.0.0", 45000))]},
            True,
        ),
        "next to sshd": ({"outside": [Listener("tcp", "0.0.0.0", 22)]}, True),
        "on a host of containers": ({"forwards": "1"}, True),
        "with NAT for another address": ({"nat": redirect("10.0.0.101")}, True),
        "it listens there too": ({"services": [bound(("udp", OWN, 53), ("udp", VIP, 53))]}, False),
        "it listens everywhere": ({"services": [bound(("udp", "0.0.0.0", 53))]}, False),
        "it only listens on loopback": ({"services": [bound(("udp", "127.0.0.1", 53))]}, False),
        "another service listens there": (
            {"services": [DNS, bound(("tcp", "::", 80), name="web")]},
            False,
        ),
        "a program outside the cluster has the address": (
            {"outside": [Listener("tcp", VIP, 8443)]},
            False,
        ),
        "the address is for a service that was not seen": (
            {"crm": f"{CLONE}\nprimitive app ocf:site:app\ngroup g vip app"},
            False,
        ),
        "the address is on another node": ({"held": False}, False),
        "NAT covers it": ({"nat": redirect(VIP)}, False),
        "IPVS may cover it": ({"ipvs": True}, False),
        "a gateway": ({"forwards": "1", "vip": "10.0.0.254"}, False),
    },
)
def test_an_address_without_a_constraint(state, is_reported):
    about = [{thing.name for thing in finding.about} for finding in findings(**state)]
    assert about == [{"dns", "vip"}] * is_reported


def test_it_is_only_information_if_a_web_server_outside_the_cluster_has_the_address():
    (finding,) = findings(outside=[Listener("tcp", "0.0.0.0", 443)])
    assert finding.severity is Severity.INFO


@table(
    "crm, expected",
    {
        "a clone": (CLONE, ["crm_resource --restart --resource dns-clone --node n1"]),
        "a promotable clone": (f"{CLONE} meta promotable=true", []),
        "a primitive": ("", []),
    },
)
def test_only_a_restart_that_moves_nothing_is_printed(crm, expected):
    (finding,) = findings(crm=crm)
    assert commands_in(finding.fix.title) == expected
