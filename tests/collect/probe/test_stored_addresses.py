"""An address of the nodelist that the host has stored, but not set up, is traced to its interface."""

import pytest

from hadoctor.collect.probe.routes.stored_addresses import compare_stored_addresses
from hadoctor.facts.node.next_boot import UnappliedAddress
from hadoctor.facts.node.processes import COROSYNC_CONF

from .worlds import ADDRESSES, CONF, world

FILES = {
    "/etc/network/interfaces.d/a": (
        "iface eth0 inet dhcp\niface eth1 inet static\n address 10.0.0.1/24\niface eth2 inet dhcp\n",
        "networking.service",
    ),
    "/etc/systemd/network/a.network": (
        "[Match]\nName=eth1\n[Network]\nAddress=10.0.0.1/24\n",
        "systemd-networkd.service",
    ),
    "/etc/NetworkManager/system-connections/a": (
        "[connection]\ninterface-name=eth1\n[ipv4]\naddress1=10.0.0.1/24\n",
        "NetworkManager.service",
    ),
    "/etc/netplan/a.yaml": (
        "network:\n ethernets:\n  eth1:\n   addresses:\n   - 10.0.0.1/24\n",
        "",
    ),
}


@pytest.mark.parametrize("path", FILES)
def test_the_file_names_the_interface(path):
    text, unit = FILES[path]
    folder, _, name = path.rpartition("/")

    def compared(addresses):
        files = {COROSYNC_CONF: CONF, path: text}
        return compare_stored_addresses(world(files, {"ip -j addr": addresses}, {folder: (name,)}))

    lost = ADDRESSES.replace("10.0.0.1", "192.0.2.1")
    assert compared(lost) == (None, (UnappliedAddress("10.0.0.1", path, "eth1", unit),))
    assert compared(ADDRESSES) == ((), ())
