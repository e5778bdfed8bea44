"""What differs between Linux distributions: paths, units, packages and tools.

Probes and the install script try the entries of all distributions and take what the host has, so they
also work on derivatives. Advice uses only the host's own distribution: see `find_distribution`.

The comment above an entry is its source. Spec files and units are those of OpenELA (Enterprise Linux 8
and 9) and of openSUSE Factory."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import NamedTuple, TypeVar

from hadoctor.command import Command, sh

T = TypeVar("T")


class BootFile(NamedTuple):
    """A file from which a service loads firewall rules at boot."""

    tool: str
    """The format of the rules: nft, iptables or ip6tables."""
    unit: str
    """The systemd unit that loads the file, without `.service`."""
    path: str
    package: str
    """The package that provides the unit."""
    plugin: str = ""
    """The plugin script that the unit runs to load the file; empty if the unit loads the file directly."""


class Chrony(NamedTuple):
    """The systemd unit and the configuration files of chrony."""

    unit: str
    conf: str
    folders: tuple[str, ...] = ()
    """The folders whose files the packaged configuration includes."""


class Updater(NamedTuple):
    """A program that installs updates unattended."""

    program: str
    timers: tuple[str, ...] = ()
    """The systemd timers that start the program."""
    cron_jobs: tuple[str, ...] = ()
    """The paths of the cron jobs that start the program."""
    conf: str = ""
    """The path of its configuration file, if hadoctor reads one."""


class Distribution(NamedTuple):
    """The paths, units, packages and tools of a Linux distribution."""

    name: str
    ids: tuple[str, ...]
    """Values of ID or ID_LIKE in os-release(5)."""
    shell: str
    """The usual tool for managing Pacemaker: crm or pcs."""
    settings_folder: str
    """The folder with the environment files of corosync, pacemaker and sbd."""
    log_folder: str
    """The folder for corosync's log."""
    install: Command
    """The command that installs packages, without their names."""
    create_account: Command
    """The command that creates the user hacluster and the group haclient."""
    chrony: Chrony
    boot_files: tuple[BootFile, ...]
    updaters: tuple[Updater, ...]
    still_maintained: tuple[tuple[str, str], ...] = ()
    """Pairs of a major release and a program that the vendor still fixes in it after upstream support has
    ended."""


# apt: apt.systemd.daily
UNATTENDED_UPGRADES = Updater("unattended-upgrades", ("apt-daily-upgrade.timer",))
# dnf.spec; dnf-automatic(8)
DNF_AUTOMATIC = Updater(
    "dnf-automatic",
    ("dnf-automatic-install.timer", "dnf-automatic.timer", "dnf5-automatic.timer"),
    conf="/etc/dnf/automatic.conf",
)
# os-update(8)
OS_UPDATE = Updater("os-update", ("os-update.timer",), conf="/etc/os-update.conf")
# yast2-online-update-configuration: OnlineUpdateConfiguration.rb, bin/online_update
YAST_UPDATE = Updater(
    "YaST Online Update",
    cron_jobs=tuple(
        f"/etc/cron.{when}/opensuse.org-online_update" for when in ("daily", "weekly", "monthly")
    ),
    conf="/etc/sysconfig/automatic_online_update",
)

DEBIAN = Distribution(
    name="Debian",
    ids=("debian",),
    # Debian packages both crmsh and pcs; preferring crm is hadoctor's own choice.
    shell="crm",
    # EnvironmentFile in corosync.service, pacemaker.service and sbd.service
    settings_folder="/etc/default",
    # the packaged corosync.conf
    log_folder="/var/log/corosync",
    # apt-get(8)
    install=sh("apt-get install"),
    # The postinst of pacemaker-common. dpkg cannot reinstall it: its statoverride file names the user.
    create_account=sh(
        "addgroup --system haclient && adduser --system hacluster --ingroup haclient"
        " --home /var/lib/pacemaker --no-create-home"
    ),
    # the files of the package chrony
    chrony=Chrony("chrony", "/etc/chrony/chrony.conf", ("/etc/chrony/conf.d",)),
    # nftables.service; the two plugins of netfilter-persistent below
    boot_files=(
        BootFile("nft", "nftables", "/etc/nftables.conf", "nftables"),
        BootFile(
            "iptables",
            "netfilter-persistent",
            "/etc/iptables/rules.v4",
            "iptables-persistent",
            "/usr/share/netfilter-persistent/plugins.d/15-ip4tables",
        ),
        BootFile(
            "ip6tables",
            "netfilter-persistent",
            "/etc/iptables/rules.v6",
            "iptables-persistent",
            "/usr/share/netfilter-persistent/plugins.d/25-ip6tables",
        ),
    ),
    updaters=(UNATTENDED_UPGRADES,),
)
# Ubuntu Server documentation, "Migrate from crmsh to pcs": recommended since 23.04
UBUNTU = DEBIAN._replace(name="Ubuntu", ids=("ubuntu",), shell="pcs")
RHEL = Distribution(
    name="RHEL",
    ids=("rhel", "centos", "fedora", "rocky", "almalinux", "ol"),
    # the system role ha_cluster: vars/RedHat.yml
    shell="pcs",
    # corosync.spec, pacemaker.spec: %files
    settings_folder="/etc/sysconfig",
    log_folder="/var/log/cluster",
    # dnf(8)
    install=sh("dnf install"),
    # pacemaker.spec: %pre
    create_account=sh("dnf reinstall pacemaker pacemaker-libs"),
    # chrony.spec
    chrony=Chrony("chronyd", "/etc/chrony.conf"),
    # nftables.service; iptables.service, iptables.spec
    boot_files=(
        BootFile("nft", "nftables", "/etc/sysconfig/nftables.conf", "nftables"),
        BootFile("iptables", "iptables", "/etc/sysconfig/iptables", "iptables-services"),
        BootFile("ip6tables", "ip6tables", "/etc/sysconfig/ip6tables", "iptables-services"),
    ),
    updaters=(DNF_AUTOMATIC,),
)
SUSE = Distribution(
    name="SUSE",
    ids=("suse", "sles", "sles_sap", "opensuse-leap", "opensuse-tumbleweed"),
    # SLE High Availability 15 SP6, Administration Guide
    shell="crm",
    # corosync.spec, pacemaker.spec; the same guide for sbd
    settings_folder="/etc/sysconfig",
    # crmsh: the template in corosync.py
    log_folder="/var/log/cluster",
    # zypper(8)
    install=sh("zypper install"),
    # pacemaker.spec: %pre
    create_account=sh("zypper install --force pacemaker pacemaker-libs"),
    # chrony.spec
    chrony=Chrony("chronyd", "/etc/chrony.conf", ("/etc/chrony.d",)),
    # nftables.service(8), added in 2025
    boot_files=(BootFile("nft", "nftables", "/etc/nftables/rules/main.nft", "nftables"),),
    updaters=(OS_UPDATE, YAST_UPDATE),
    # the security update corosync-2.4.6-150300.12.13.1
    still_maintained=(("15", "corosync"),),
)
DISTRIBUTIONS = (DEBIAN, UBUNTU, RHEL, SUSE)
"""The known distributions. Proxmox VE counts as Debian; `facts/node/proxmox_ve.py` handles its
differences."""


def find_distribution(*ids: str) -> Distribution | None:
    """Returns the distribution for the first known ID. Pass ID from os-release(5), then the words of
    ID_LIKE."""
    return next((distro for name in ids for distro in DISTRIBUTIONS if name in distro.ids), None)


def from_all_distributions(select: Callable[[Distribution], Iterable[T]]) -> tuple[T, ...]:
    """Returns the entries that `select` gives for all distributions, without duplicates."""
    return tuple(dict.fromkeys(entry for distro in DISTRIBUTIONS for entry in select(distro)))


def settings_files(*services: str) -> tuple[str, ...]:
    """Returns the possible paths of the environment files of these services."""
    return from_all_distributions(
        lambda distro: (f"{distro.settings_folder}/{service}" for service in services)
    )


BOOT_FILES = from_all_distributions(lambda distro: distro.boot_files)
FIREWALL_UNITS = ("ufw", "firewalld", *dict.fromkeys(boot_file.unit for boot_file in BOOT_FILES))
"""The services that set firewall rules at boot."""
CHRONY_UNITS = from_all_distributions(lambda distro: [distro.chrony.unit])
CHRONY_FILES = from_all_distributions(lambda distro: [distro.chrony.conf])
LOG_FOLDERS = from_all_distributions(lambda distro: [distro.log_folder])
IFCFG_FOLDERS = (f"{RHEL.settings_folder}/network-scripts", f"{SUSE.settings_folder}/network")
"""The folders with an ifcfg file for each network interface."""
EDITOR = sh("${EDITOR:-vi}")
"""An editor command that works on all distributions; only Debian has `editor`."""
