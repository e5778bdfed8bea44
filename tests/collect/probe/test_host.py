"""Facts about the host: names, releases, cluster node names, routes, sockets."""

from __future__ import annotations

from hadoctor.collect.probe.bound_ports import bound_ports
from hadoctor.collect.probe.identity.host import identity, read_packages
from hadoctor.collect.probe.network.udp import read_ss, sockets
from hadoctor.collect.probe.routes.ip_route import routes
from hadoctor.collect.probe.routes.names import resolve_names
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.readiness import BoundPort
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.udp_sockets import Sockets, UdpSocket
from tests.collect.probe.worlds import ADDRESSES, CONF, world

HOST = {"/proc/sys/kernel/hostname": "alpha\n", "/etc/corosync/corosync.conf": CONF}


def test_identity() -> None:
    found = identity(
        world(
            {
                **HOST,
                "/etc/hostname": "# the name\nalpha\n",
                "/etc/os-release": 'ID=debian\nVERSION_ID="12"\nPRETTY_NAME="Debian 12"\n',
                "/etc/machine-id": "0123456789abcdef0123456789abcdef\n",
            },
            {
                "corosync -v": "Corosync Cluster Engine, version '3.1.7'\n",
                "pacemakerd --version": "Pacemaker 2.1.5\nWritten by Andrew Beekhof\n",
                "systemd-detect-virt": (1, "none\n", ""),
            },
            stats={"/run/systemd/system": ("folder", 0o755, "root", "root", 0, 0.0)},
        )
    )
    assert isinstance(found, Identity)
    assert (found.hostname, found.stored_hostname) == ("alpha", "alpha")
    assert (found.corosync, found.pacemaker, found.crmsh) == ("3.1.7", "2.1.5", None)
    assert (found.os_id, found.os_version, found.systemd) == ("debian", "12", True)
    assert found.virtualization == "none"
    assert not found.container
    assert found.machine_id_hash is not None
    assert "0123" not in found.machine_id_hash


def test_packages_of_dpkg_and_rpm() -> None:
    dpkg = (
        "corosync install ok installed 3.1.7-1+deb12u1\ncrmsh deinstall ok config-files 4.4.1-1\n"
    )
    assert read_packages(dpkg, installed=" ok installed ") == {"corosync": "3.1.7"}
    rpm = "corosync 3.1.8\npackage pacemaker is not installed\ncrmsh 4.6.0+20240913\n"
    assert read_packages(rpm) == {"corosync": "3.1.8", "crmsh": "4.6.0"}


def test_names_are_those_of_the_nodelist_and_the_own() -> None:
    found = resolve_names(world(HOST, names={"alpha": ("10.0.0.1",)}))
    assert isinstance(found, Names)
    assert {a.name for a in found.answers} == {"alpha", "beta"}
    alpha, beta = found.of("Alpha"), found.of("beta")
    assert alpha is not None
    assert alpha.addresses == ("10.0.0.1",)
    assert beta is not None
    assert not beta.addresses


def test_routes_from_each_own_address() -> None:
    asked = "ip -j route get 10.0.0.2 from 10.0.0.1"
    found = routes(
        world(HOST, {"ip -j addr": ADDRESSES, asked: '[{"dst":"10.0.0.2","dev":"docker0"}]'})
    )
    assert isinstance(found, Routes)
    (route,) = found.routes
    assert (route.interface, route.expected_interface, route.why_unreachable) == (
        "docker0",
        "eth1",
        "",
    )
    refused = (2, "", "RTNETLINK answers: Network is unreachable\n")
    found = routes(world(HOST, {"ip -j addr": ADDRESSES, asked: refused}))
    assert isinstance(found, Routes)
    assert found.routes[0].why_unreachable == "network is unreachable"


def test_routes_to_names() -> None:
    """The nodelist has host names, which the resolver translates."""
    conf = CONF.replace("10.0.0.1", "alpha").replace("10.0.0.2", "beta")
    found = routes(
        world(
            {**HOST, "/etc/corosync/corosync.conf": conf},
            {"ip -j addr": ADDRESSES, "ip -j route get 10.0.0.2 from 10.0.0.1": '[{"dev":"eth1"}]'},
            names={"alpha": ("10.0.0.1",), "beta": ("10.0.0.2",)},
        )
    )
    assert isinstance(found, Routes)
    (route,) = found.routes
    assert (route.peer, route.peer_in_nodelist, route.interface) == ("10.0.0.2", "beta", "eth1")


def test_routes_answers_that_make_no_sense() -> None:
    asked = "ip -j route get 10.0.0.2 from 10.0.0.1"
    for said in ("", "[]", "[1]", "{}", "[" * 10000):
        found = routes(world(HOST, {"ip -j addr": ADDRESSES, asked: said}))
        assert found == Unknown("unexpected output of ip")


def test_a_listening_port_has_all_its_processes() -> None:
    said = (
        'LISTEN 0 511 0.0.0.0:80 0.0.0.0:* users:(("apache2",pid=812,fd=4),("apache2",pid=7,fd=4))\n'
        "LISTEN 0 128 [::1]%lo:22 [::]:*\n"
    )
    assert bound_ports(world(commands={"ss -H -l -t -n -p": said})) == (
        BoundPort("0.0.0.0", 80, "apache2", 812, (7,)),
        BoundPort("::1", 22),
    )


def test_sockets_by_ss_and_by_the_kernel() -> None:
    said = (
        'UNCONN 0 0 10.0.0.1%eth1:5405 0.0.0.0:* users:(("corosync",pid=31,fd=26))\n'
        "UNCONN 0 0 [::1]:323 [::]:*\n"
        "UNCONN 0 0 *:5353 *:*\nrubbish\n"
    )
    assert list(read_ss(said)) == [
        UdpSocket("10.0.0.1", 5405, "eth1", "corosync", 31),
        UdpSocket("::1", 323),
        UdpSocket("0.0.0.0", 5353),
    ]
    known = Sockets((UdpSocket("10.0.0.1", 5405), UdpSocket("::1", 323)))
    assert sockets(world(measures=[known])) == known
    assert isinstance(sockets(world()), Unknown)


def test_the_build_of_corosync_3_2() -> None:
    output = "Corosync Cluster Engine, version '3.2.0'\n\nBuilt-in features: unencrypted without_udpu pie\n"
    found = identity(world(HOST, {"corosync -v": output}))
    assert isinstance(found, Identity)
    assert found.corosync_build == ("unencrypted", "without_udpu")
