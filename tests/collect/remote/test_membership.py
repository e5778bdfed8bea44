"""Which hosts show that they belong to the cluster. All sites here have the same names."""

import json

import pytest

from hadoctor.collect.remote.membership import (
    describe_foreign_host,
    describe_wrong_host,
    read_membership,
)
from tests.collect.probe.worlds import world
from tests.collect.remote.standin import conf

OURS = conf(2)
THEIRS = OURS.replace("10.0.0.", "10.9.0.")
BY_NAME = OURS.replace("10.0.0.", "n")
RENAMED = OURS.replace("test", "other")
SAMPLE = conf(1).replace("10.0.0.1", "127.0.0.1").replace("n1", "node1").replace("test", "debian")
KEY = bytes(range(128))


def host(name, addresses, text="", *, names=None, key=KEY, running="", guessed=()):
    own = [{"family": "inet", "local": ip, "prefixlen": 24} for ip in addresses.split()]
    interface = {"ifindex": 2, "ifname": "eth0", "flags": ["UP"], "addr_info": own}
    files = {
        "/proc/sys/kernel/hostname": name,
        "/etc/corosync/corosync.conf": text,
        "/etc/corosync/authkey": key,
    }
    commands = {"ip -j addr": json.dumps([interface]), "corosync-cmapctl": running}
    return read_membership(world(files, commands, names=names or {}), guessed)


def belongs(reached, named):
    return not describe_foreign_host(reached, named)


@pytest.mark.parametrize(
    ("address", "text", "expected"),
    [
        ("10.0.0.2", OURS, True),
        ("10.0.0.2", "", True),
        ("10.0.0.2", SAMPLE, True),
        ("10.0.0.2", THEIRS, True),
        ("10.0.0.2", RENAMED, True),
        ("10.9.0.2", OURS, True),
        ("10.9.0.2", OURS.replace("10.0.0.2", "10.9.0.2"), True),
        ("10.9.0.2", THEIRS, False),
        ("10.9.0.2", RENAMED, False),
        ("10.9.0.2", BY_NAME, False),
        ("10.9.0.2", SAMPLE, False),
        ("10.9.0.2", "", False),
    ],
)
def test_an_address_or_the_nodelist_shows_it(address, text, expected):
    assert belongs(host("n2", address, text), host("n1", "10.0.0.1", OURS)) is expected


@pytest.mark.parametrize("text", ["", SAMPLE, BY_NAME, OURS.replace("10.0.0.", "192.0.2.")])
def test_the_named_node_has_no_usable_nodelist(text):
    named = host("n1", "10.0.0.1", text)
    assert belongs(host("n2", "10.0.0.2", OURS), named)
    assert not belongs(host("n2", "10.9.0.2", THEIRS), named)


@pytest.mark.parametrize(("network", "expected"), [("10.0.0", True), ("10.9.0", False)])
def test_each_host_resolves_the_names_and_loopback_does_not_count(network, expected):
    named = host("n1", "10.0.0.1", BY_NAME, names={"n1": ("127.0.1.1",), "n2": ("10.0.0.2",)})
    names = {"n1": (f"{network}.1",), "n2": ("127.0.1.1",)}
    assert belongs(host("n2", "10.9.0.2 127.0.1.1", BY_NAME, names=names), named) is expected


@pytest.mark.parametrize(("key", "expected"), [(KEY, True), (KEY[::-1], False), (b"", False)])
def test_the_key_decides_if_no_name_resolves(key, expected):
    named = host("n1", "10.0.0.1", BY_NAME, key=key and KEY)
    assert belongs(host("n2", "10.0.0.2", BY_NAME, key=key), named) is expected


@pytest.mark.parametrize(
    "knowledge",
    [
        {"running": "runtime.members.2.ip (str) = r(0) ip(10.0.0.2)"},
        {"guessed": ["n2"], "names": {"n2": ("10.0.0.2",)}},
    ],
)
def test_all_files_are_lost(knowledge):
    named = host("n1", "10.0.0.1", key=b"", **knowledge)
    assert belongs(host("n2", "10.0.0.2"), named)
    assert not belongs(host("n2", "10.9.0.2"), named)


def test_a_private_link_with_the_same_addresses_on_both_sites():
    def with_link(text):
        for number in (1, 2):
            line = f"nodeid: {number}"
            text = text.replace(line, f"{line}\nring1_addr: 10.5.0.{number}")
        return text

    named = host("n1", "10.0.0.1 10.5.0.1", with_link(OURS))
    assert belongs(host("n2", "10.9.0.2 10.5.0.2", with_link(OURS)), named)
    assert not belongs(host("n2", "10.9.0.2 10.5.0.2", with_link(THEIRS)), named)


def test_the_running_corosync_completes_a_nodelist():
    running = "runtime.members.2.ip (str) = r(0) ip(10.0.0.2)"
    named = host("n1", "10.0.0.1", OURS.replace("10.0.0.2", "n2"), running=running)
    assert belongs(host("n2", "10.0.0.2"), named)


def test_a_cluster_without_a_name_is_not_another_one():
    unnamed = OURS.replace("cluster_name: test", "")
    assert belongs(host("n2", "10.9.0.2", unnamed), host("n1", "10.0.0.1", OURS))


def test_a_node_with_the_listed_address_may_use_another_one_too():
    named = host("n1", "10.0.0.1 10.9.0.1", OURS)
    assert belongs(host("n2", "10.0.0.2 10.9.0.2", THEIRS), named)


@pytest.mark.parametrize(
    ("name", "address", "wrong"),
    [
        pytest.param("other", "10.0.0.2", "", id="the address that was meant"),
        pytest.param("n2", "10.0.0.3", "", id="the name that was meant"),
        pytest.param("n3", "10.0.0.3", "n3", id="another node"),
        pytest.param("n3", "10.9.0.3", "", id="only the name of another node"),
        pytest.param("other", "10.9.0.2", "", id="only the nodelist"),
    ],
)
def test_which_host_is_another_node(name, address, wrong):
    named = host("n1", "10.0.0.1", conf(3))
    assert describe_wrong_host(host(name, address, conf(3)), named.nodelist[1], named) == wrong


SWAPPED = OURS.replace("10.0.0.1", "x").replace("10.0.0.2", "10.0.0.1").replace(": x", ": 10.0.0.2")
NAMES = {"n1": ("10.0.0.1",), "n2": ("10.0.0.2",)}


@pytest.mark.parametrize(
    ("name", "text", "names"),
    [
        pytest.param("n2", OURS, NAMES, id="a correct nodelist"),
        pytest.param("n2", SWAPPED, NAMES, id="swapped addresses"),
        pytest.param("n2", SWAPPED, NAMES | {"n2": ("127.0.1.1",)}, id="its own name is loopback"),
        pytest.param(
            "n2", SWAPPED, {"n1": ("10.5.0.1",), "n2": ("10.5.0.2",)}, id="names of another network"
        ),
        pytest.param("n1", OURS, NAMES, id="a clone"),
        pytest.param("n1", OURS, {"n1": ("10.0.0.2",)}, id="a clone that only knows itself"),
        pytest.param("n1", OURS, NAMES | {"n1": ("10.0.0.2",)}, id="a clone with both names"),
        pytest.param("n1", OURS, {"n2": ("192.0.2.2",)}, id="a clone behind NAT"),
        pytest.param("other", OURS, {"n2": ("10.0.0.1",)}, id="a host of another name"),
    ],
)
def test_the_second_host_is_n2_and_looks_for_n1_at_the_other_address(name, text, names):
    second = host(name, "10.0.0.2 10.5.0.2", text, names=names)
    assert second.host.find_entry(second.nodelist).name == "n2"
    assert second.nodelist == [("n1", ("10.0.0.1",), ()), ("n2", ("10.0.0.2",), ())]
    assert describe_wrong_host(host("n1", "10.0.0.1", OURS), second.nodelist[0], second) == ""
