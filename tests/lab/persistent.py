"""netfilter-persistent on a node: Debian's service that loads iptables rules at boot. Its packages
conflict with ufw, so they are not installed on this machine but only unpacked on the node."""

from __future__ import annotations

from tests.required import require

from .node import Node
from .remoted import PACKAGES


def unpack(node: Node) -> None:
    found = sorted(PACKAGES.glob("*-persistent_*.deb"))
    require(None if len(found) == 2 else f"no packages of netfilter-persistent in {PACKAGES}")
    for package in found:
        node.sh(f"dpkg --fsys-tarfile {package} | tar -xC / --keep-directory-symlink", check=True)
    node.run("systemctl", "daemon-reload", check=True)
