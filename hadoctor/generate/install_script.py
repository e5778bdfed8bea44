"""Writes the install script of a node: the variables that depend on the node and the cluster, followed by
install.sh, which is always the same."""

from __future__ import annotations

import shlex
from pathlib import Path

from hadoctor.generate.description import Description, NodeSpec
from hadoctor.model.distributions import (
    BOOT_FILES,
    CHRONY_FILES,
    CHRONY_UNITS,
    DISTRIBUTIONS,
    FIREWALL_UNITS,
    BootFile,
    settings_files,
)
from hadoctor.util.package_files import read_text

INSTALL_SCRIPT = Path(__file__).with_name("install.sh")
_FIREWALL_PROGRAMS = {
    "none": (),
    "nftables": ("nft",),
    "iptables": ("iptables-restore", "ip6tables-restore"),
    "ufw": ("ufw",),
    "firewalld": ("firewall-cmd",),
}
_BOOT_FILE_TOOLS = {"nftables": ("nft",), "iptables": ("iptables", "ip6tables")}
"""The values of `BootFile.tool` for each firewall manager whose rules are loaded from files."""


def install_script(cluster: Description, node: NodeSpec) -> str:
    """Returns the install script of a node."""
    programs = (
        *_FIREWALL_PROGRAMS[cluster.firewall],
        *(("corosync-qdevice",) if cluster.quorum_device else ()),
    )
    boot_files = [
        boot_file
        for boot_file in BOOT_FILES
        if boot_file.tool in _BOOT_FILE_TOOLS.get(cluster.firewall, ())
    ]
    units = dict.fromkeys(service.unit for service in cluster.services if service.unit)
    variables = {
        "CLUSTER": cluster.name,
        "NODE": node.name,
        "ADDRESSES": " ".join(map(str, node.addresses)),
        "PROGRAMS": " ".join(programs),
        "COROSYNC": "2" if cluster.corosync_2 else "3",
        "ENCRYPTED": "yes" if cluster.encrypted else "",
        "CHRONY": "yes" if cluster.time_service == "chrony" else "",
        "FIREWALL": cluster.firewall,
        "BOOT_FILES": " ".join(
            f"{file.tool}:{file.unit}:{file.path}:{file.plugin}" for file in boot_files
        ),
        "BOOT_PACKAGES": _describe_packages(boot_files),
        "FIREWALL_UNITS": " ".join(FIREWALL_UNITS),
        "SETTINGS": " ".join(settings_files("corosync")),
        "CHRONY_FILES": " ".join(CHRONY_FILES),
        "CHRONY_UNITS": " ".join(CHRONY_UNITS),
        "OWN_UNITS": " ".join(
            dict.fromkeys([cluster.firewall, *(file.unit for file in boot_files)])
        ),
        "OPEN": " ".join(cluster.open_ports),
        "UNITS": " ".join(units),
        "DEVICE": cluster.quorum_device.host if cluster.quorum_device else "",
    }
    head = [
        "#!/bin/sh",
        f"# Node {node.name} of cluster {cluster.name}: sh install-{node.name}.sh --help",
        "set -eu",
        "",
        *(f"{name}={shlex.quote(value)}" for name, value in variables.items()),
    ]
    return "\n".join(head) + "\n" + read_text(str(INSTALL_SCRIPT))


def _describe_packages(boot_files: list[BootFile]) -> str:
    """Returns, in words, the package that loads these files on each distribution."""
    packages = {
        distribution.name: boot_file.package
        for distribution in DISTRIBUTIONS
        for boot_file in distribution.boot_files
        if boot_file in boot_files
    }
    return ", ".join(f"{package} on {name}" for name, package in packages.items())
