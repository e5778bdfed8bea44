"""What a node knows about its cluster's addresses and routes."""

from __future__ import annotations

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.firewall_context import cluster_host, unresolved_names
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.name_resolution import Answer, Names
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.subject import Subject
from hadoctor.model.address import parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.corosync_traffic import Host, packets
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

CONF = b"""totem {
    version: 2
    transport: knet
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: alice
        nodeid: 1
    }
    node {
        ring0_addr: bob-ring
        name: bob
        nodeid: 2
    }
}
"""
NO_INTERFACES = Interfaces(Source("ip-addr.json", b"[]"), ())
ROUTES = Routes((Route(0, "10.0.0.1", "10.0.0.2", "eth0"),))


def corosync() -> Corosync:
    subject = from_bytes("corosync.conf", CONF, DEFAULT_TARGETS)
    assert isinstance(subject, Subject)
    found = subject.facts.get(Corosync)
    assert isinstance(found, Corosync)
    return found


def host(names: Names, hostname: str = "alice", routes: Routes | Unknown = ROUTES) -> Host:
    found = cluster_host(corosync(), NO_INTERFACES, Identity(hostname), names, routes)
    assert isinstance(found, Host)
    return found


def test_a_name_is_an_address() -> None:
    known = host(Names((Answer("bob-ring", ("10.0.0.2",)),)))
    assert known.names == {"bob-ring": parse("10.0.0.2")}
    assert list(known.interfaces_to_peers.values()) == ["eth0"]
    assert unresolved_names(corosync(), known) == ()
    assert {str(p.peer_address) for p in packets(corosync(), known)} == {"10.0.0.2"}


def test_a_name_that_nobody_knows() -> None:
    for names in (Names(()), Names((Answer("bob-ring", why="no such name"),))):
        known = host(names, routes=Unknown("no ip"))
        assert unresolved_names(corosync(), known) == ("bob-ring",)
        assert known.interfaces_to_peers == {}


def test_another_host() -> None:
    found = cluster_host(corosync(), NO_INTERFACES, Identity("carol"), Names(()), ROUTES)
    assert isinstance(found, Unknown)


def test_the_server_of_the_quorum_device() -> None:
    device = b"quorum {\n    device {\n        model: net\n        net {\n            host: qnetd\n"
    subject = from_bytes("corosync.conf", CONF + device + b"        }\n    }\n}\n", DEFAULT_TARGETS)
    assert isinstance(subject, Subject)
    conf = subject.facts.get(Corosync)
    assert isinstance(conf, Corosync)
    for answer, known in ((("fd00::9", "10.0.0.9"), "fd00::9"), ((), None)):
        names = Names((Answer("qnetd", answer), Answer("bob-ring", ("10.0.0.2",))))
        found = cluster_host(conf, NO_INTERFACES, Identity("alice"), names, ROUTES)
        assert isinstance(found, Host)
        assert found.names.get("qnetd") == (parse(known) if known else None)
        assert unresolved_names(conf, found) == ()
