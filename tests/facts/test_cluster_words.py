"""Conclusions from the output of a running cluster: changed settings, missing nodes."""

from __future__ import annotations

import pytest

from hadoctor.facts.node.absent_nodes import absent_nodes
from hadoctor.facts.node.config_drift import differences
from hadoctor.facts.node.links import KnetLinks, LinkState, Ring
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.udp_sockets import Sockets, UdpSocket
from hadoctor.model.corosync import Corosync
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.target import DEFAULT_COROSYNC

NODES = """nodelist {
 node {
  name: a
  nodeid: 1
  ring0_addr: 10.0.0.1
 }
 node {
  name: b
  nodeid: 2
  ring0_addr: 10.0.0.2
 }
}
"""
RUNNING = {
    "totem.version": "2",
    "nodelist.local_node_pos": "0",
    "nodelist.node.0.name": "a",
    "nodelist.node.0.nodeid": "1",
    "nodelist.node.0.ring0_addr": "10.0.0.1",
    "nodelist.node.1.name": "b",
    "nodelist.node.1.nodeid": "2",
    "nodelist.node.1.ring0_addr": "10.0.0.2",
    "runtime.members.1.status": "joined",
    "runtime.members.2.status": "joined",
}


def changed(text: str, **keys: str | None) -> list[str]:
    """The changed keys; in arguments, `_` replaces `.`."""
    document = parse(Source("corosync.conf", text.encode()), DEFAULT_COROSYNC)
    running = dict(RUNNING)
    for key, value in keys.items():
        if value is None:
            del running[key.replace("_", ".")]
        else:
            running[key.replace("_", ".")] = value
    return [d.key for d in differences(Corosync(document, DEFAULT_COROSYNC), RunningMap(running))]


def test_differences() -> None:
    head = "totem {\n version: 2\n"
    assert changed(head + "}\n" + NODES) == []
    assert changed(head + " token: 5000\n}\n" + NODES) == ["totem.token"]
    assert changed(head + " token: 5000\n}\n" + NODES, totem_token="5000") == []
    assert changed(head + "}\n" + NODES, totem_token="5000") == ["totem.token"]
    assert changed(head + "}\n" + NODES, totem_transport="udpu") == ["totem.transport"]
    # What the daemon writes itself.
    bind = head + " interface {\n  linknumber: 0\n  bindnetaddr: 10.0.0.0\n }\n}\n" + NODES
    assert changed(bind, totem_interface_0_bindnetaddr="10.0.0.1") == []
    # A key that the daemon cannot store does not count as removed.
    assert changed(head + " token: 5s\n}\n" + NODES, totem_token="5000") == []
    # Secrets are not compared, because they are only known as stars.
    assert changed(head + " key: abc\n}\n" + NODES, totem_key="********") == []


def test_keys_of_a_link_that_only_the_daemon_has() -> None:
    knet = "totem {\n version: 2\n cluster_name: c\n}\n" + NODES
    udp = knet.replace("version: 2", "version: 2\n transport: udp")

    def only_running(text, **keys):
        corosync = Corosync(
            parse(Source("corosync.conf", text.encode()), DEFAULT_COROSYNC), DEFAULT_COROSYNC
        )
        link = {f"totem.interface.0.{key}": value for key, value in keys.items()}
        found = differences(corosync, RunningMap({**RUNNING, **link}))
        return [(d.key.rpartition(".")[2], d.reloadable) for d in found if d.written is None]

    assert only_running(knet, mcastport="5500") == [("mcastport", False)]
    assert only_running(knet, knet_link_priority="5") == [("knet_link_priority", True)]
    assert only_running(udp, mcastaddr="239.1.1.1") == [("mcastaddr", False)]
    # As corosync 3.1.7 stores them for this cluster name.
    assert only_running(udp, mcastaddr="239.192.0.99", mcastport="5405") == []


@pytest.mark.parametrize(
    ("written", "bound", "differs"),
    [("5600", 5405, True), ("", 5500, True), ("5600", 5600, False), ("", 5405, False)],
)
def test_a_reload_stores_a_port_without_using_it(written, bound, differs) -> None:
    section = f" interface {{\n linknumber: 0\n mcastport: {written}\n }}\n" if written else ""
    text = f"totem {{\n version: 2\n{section}}}\n{NODES}"
    corosync = Corosync(
        parse(Source("corosync.conf", text.encode()), DEFAULT_COROSYNC), DEFAULT_COROSYNC
    )
    stored = {"totem.interface.0.mcastport": written} if written else {}
    running = RunningMap({**RUNNING, **stored, "runtime.members.1.ip": "r(0) ip(10.0.0.1) "})
    sockets = Sockets((UdpSocket("10.0.0.1", bound, process="corosync"),))
    found = [(d.running, d.reloadable) for d in differences(corosync, running, sockets)]
    assert found == [(str(bound), False)] * differs


def test_the_order_of_nodes_means_nothing() -> None:
    first, second = NODES.split(" node {\n")[1:]
    swapped = "nodelist {\n node {\n" + second.replace("}\n}", "}") + " node {\n" + first + "}\n"
    assert changed("totem {\n version: 2\n}\n" + swapped) == []


def test_missing_nodes() -> None:
    running = RunningMap({**RUNNING, "runtime.members.2.status": "left"})
    links = KnetLinks((LinkState(2, 0, False), LinkState(2, 1, True)))
    (gone,) = absent_nodes(running, links)
    assert (gone.description, gone.details) == (
        "b has left",
        (("knet", "link 1 to b is connected"),),
    )
    assert not absent_nodes(RunningMap({}), None)
    there = Route(0, "10.0.0.1", "10.0.0.2", "eth0", neighbour_state="REACHABLE")
    named = RunningMap({**running.keys, "nodelist.node.1.ring0_addr": "10.0.0.2"})
    ends = [
        absent_nodes(named, None, Routes((there._replace(neighbour_state=state),)))[0].details[-1][
            1
        ]
        for state in ("REACHABLE", "FAILED")
    ]
    assert ends == [
        "10.0.0.2 answered on eth0 within the last minute",
        "nobody answers for 10.0.0.2 on eth0",
    ]


def test_a_ring_that_gets_no_token() -> None:
    timers = {"runtime.config.totem.token": "1000", "runtime.config.totem.consensus": "1200"}
    assert Ring(token_age=4000).stuck(RunningMap(timers))
    assert not Ring(token_age=3000).stuck(RunningMap(timers))
    assert not Ring(token_age=4000).stuck(RunningMap({}))
