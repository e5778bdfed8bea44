"""Which file on a node `--diff /` compares with: the one that is in use there."""

from __future__ import annotations

import pytest

from hadoctor.generate.installed import install_path

from .host import UNITS
from .test_install import SYSTEMS

NOTHING: dict[str, str] = {}
SYSTEMD = "usr/lib/systemd/system"
PLUGIN = "usr/share/netfilter-persistent/plugins.d/15-ip4tables"


@pytest.mark.parametrize("name", SYSTEMS)
def test_the_file_that_the_boot_loads(name: str) -> None:
    system = SYSTEMS[name]
    files = {path.replace(str(UNITS), SYSTEMD): text for path, text in system.files.items()}
    files[PLUGIN] = "iptables-restore < /etc/iptables/rules.v4"
    # A file that nothing loads does not count, even if it exists.
    files["etc/nftables.conf"] = files["etc/iptables/rules.v4"] = ""
    made = "nftables.conf" if system.firewall == "nftables" else "rules.v4"
    assert install_path(made, files.get) == system.places[0]


def test_without_a_service_the_file_that_is_there() -> None:
    there = {"etc/sysconfig/nftables.conf": ""}
    assert install_path("nftables.conf", there.get) == "etc/sysconfig/nftables.conf"
    assert install_path("nftables.conf", NOTHING.get) == "etc/nftables.conf"


def test_proxmox_has_its_own_corosync_conf() -> None:
    both = {"etc/pve/corosync.conf": "", "etc/corosync/corosync.conf": ""}
    assert install_path("corosync.conf", both.get) == "etc/pve/corosync.conf"
    assert install_path("corosync.conf", NOTHING.get) == "etc/corosync/corosync.conf"


def test_what_is_not_installed_as_it_is() -> None:
    assert install_path("README.md", NOTHING.get) is None
