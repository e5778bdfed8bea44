"""Finds the names of this host, its platform and its installed releases."""

from __future__ import annotations

import re
from collections.abc import Collection

from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.target import build_features, leading_release

PACKAGES = ("corosync", "pacemaker", "crmsh")
OTHER_PACKAGES = (
    "booth booth-core corosync-qdevice fence-agents fence-agents-all fence-agents-common libknet1"
    " libknet1t64 resource-agents resource-agents-base sbd"
).split()
"""Other packages that should be the same on all nodes, under the names that the distributions use."""
CONTAINERS = frozenset(
    "container-other docker lxc lxc-libvirt openvz podman pouch proot rkt systemd-nspawn wsl".split()
)
"""The types in systemd-detect-virt(1) that share the kernel, and so the clock, with a host."""
AZURE_ASSET_TAG = "7783-7084-3265-9085-8269-3286-77"
"""The asset tag of Azure's virtual machines."""
PCS_KNOWN_HOSTS = "/var/lib/pcsd/known-hosts"
_VERSION = re.compile(r"(\d+(?:\.\d+)+)")


def identity(world: World) -> Identity | Unknown:
    hostname = world.read("/proc/sys/kernel/hostname", 256)
    if isinstance(hostname, Unknown):
        return hostname
    system = read_os_release(decode_lines(_os_release(world)))
    packages = package_versions(best_effort(world), (*PACKAGES, *OTHER_PACKAGES))
    kind = virtualization(world)
    paths = ("/proc/sys/kernel/osrelease", "/etc/hostname", "/etc/nvme/hostnqn")
    kernel, stored, nqn = map(decode_lines, best_effort(world).reads(paths, 1024))
    commands = (("corosync", "-v"), ("pacemakerd", "--version"))
    corosync, pacemaker = world.each(lambda command: _program_version(world, *command), commands)
    return Identity(
        hostname=hostname.decode("utf-8", "replace").strip(),
        stored_hostname=_first_value(stored),
        machine_id_hash=_machine_id_hash(best_effort(world)),
        os_id=system.get("ID", ""),
        os_version=system.get("VERSION_ID", ""),
        os_name=system.get("PRETTY_NAME", ""),
        support_end=system.get("SUPPORT_END"),
        kernel=kernel[0] if kernel else "",
        virtualization=kind,
        cloud=cloud(best_effort(world)),
        container=kind in CONTAINERS,
        systemd=runs_systemd(world),
        corosync=corosync or packages.get("corosync"),
        corosync_build=corosync_build(world) if leading_release(corosync or "") >= (3, 2) else (),
        pacemaker=pacemaker or packages.get("pacemaker"),
        crmsh=packages.get("crmsh"),
        packages={name: release for name, release in packages.items() if name in OTHER_PACKAGES},
        initiator=_iscsi_initiator(best_effort(world)),
        host_nqn=_first_value(nqn),
        probed_at=world.now(),
        os_like=tuple(system.get("ID_LIKE", "").split()),
        pcs=any(
            not isinstance(world.stat(f"/usr/{folder}/pcs"), Unknown) for folder in ("sbin", "bin")
        ),
        pcs_knows_hosts=not isinstance(best_effort(world).stat(PCS_KNOWN_HOSTS), Unknown),
    )


def runs_systemd(world: World) -> bool:
    """Returns whether the host was booted with systemd, by the method of sd_booted(3)."""
    return not isinstance(world.stat("/run/systemd/system"), Unknown)


def virtualization(world: World) -> str:
    """Returns the type of virtualization as systemd-detect-virt names it, or an empty string if it is
    unknown.

    The exit code is ignored, because the program exits with 1 if it finds none."""
    result = best_effort(world).run("systemd-detect-virt")
    if not isinstance(result, Unknown):
        return result.out.strip()
    if decode_lines(world.read("/run/systemd/container", 64)):
        return decode_lines(world.read("/run/systemd/container", 64))[0].strip()
    if not isinstance(world.stat("/.dockerenv"), Unknown):
        return "docker"
    flags = (
        line for line in decode_lines(world.read("/proc/cpuinfo", 65536)) if line[:5] == "flags"
    )
    return "vm-other" if " hypervisor" in next(flags, "") else ""


def cloud(world: World) -> str:
    """Returns `aws`, `gcp`, `azure` or an empty string, from the firmware data that each cloud
    documents."""
    names = ("sys_vendor", "product_name", "bios_version", "chassis_asset_tag")
    files = world.reads([f"/sys/class/dmi/id/{name}" for name in names], 256)
    vendor, product, bios, tag = (_first_value(decode_lines(data)) or "" for data in files)
    if vendor == "Amazon EC2" or "amazon" in bios.lower():
        return "aws"
    if vendor == "Google" and product == "Google Compute Engine":
        return "gcp"
    # Hyper-V has the same vendor everywhere, not only in Azure.
    return "azure" if vendor == "Microsoft Corporation" and tag == AZURE_ASSET_TAG else ""


def read_os_release(text: list[str]) -> dict[str, str]:
    """Reads os-release(5): shell assignments that use no shell features except quotes."""
    values = {}
    for line in text:
        name, equals, value = line.partition("=")
        if equals and not line.startswith("#"):
            values[name.strip()] = value.strip().strip("\"'")
    return values


def _os_release(world: World) -> bytes | Unknown:
    data = world.read("/etc/os-release", 16384)
    return world.read("/usr/lib/os-release", 16384) if isinstance(data, Unknown) else data


def _first_value(text: list[str]) -> str | None:
    """Returns the first line that is neither empty nor a comment."""
    return next(
        (value for line in text if (value := line.strip()) and not value.startswith("#")), None
    )


def _machine_id_hash(world: World) -> str | None:
    """Returns a hash of the machine ID. The ID itself should not leave the host; see machine-id(5)."""
    from hashlib import sha256

    data = world.read("/etc/machine-id", 64)
    if isinstance(data, Unknown) or len(data.strip()) != 32:
        return None
    return sha256(b"hadoctor machine " + data.strip()).hexdigest()[:16]


def _program_version(world: World, *command: str) -> str | None:
    result = best_effort(world).run(*command)
    number = None if isinstance(result, Unknown) or not result.ok else _VERSION.search(result.out)
    return number[1] if number else None


def corosync_build(world: World) -> tuple[str, ...]:
    """Returns whether the installed corosync was built with udpu and with unencrypted traffic, as its
    `BUILD_FEATURES`; empty if it cannot be asked."""
    result = best_effort(world).run("corosync", "-v")
    return () if isinstance(result, Unknown) else build_features(result.out)


def _iscsi_initiator(world: World) -> str | None:
    """Returns the iSCSI initiator name. The last line InitiatorName=... counts; see
    initiatorname.iscsi(5)."""
    initiator = None
    for line in decode_lines(world.read("/etc/iscsi/initiatorname.iscsi", 4096)):
        name, equals, value = line.strip().partition("=")
        if equals and name == "InitiatorName":
            initiator = value.strip()
    return initiator


def package_versions(world: World, names: Collection[str]) -> dict[str, str]:
    """Returns the upstream part of the version of each installed package in `names`, from dpkg or rpm."""
    result = world.run("dpkg-query", "-W", "-f", "${Package} ${Status} ${Version}\n", *names)
    if not isinstance(result, Unknown) and result.out.strip():
        return read_packages(result.out, names, installed=" ok installed ")
    result = world.run("rpm", "-q", "--qf", "%{NAME} %{VERSION}\n", *names)
    return {} if isinstance(result, Unknown) else read_packages(result.out, names)


def read_packages(
    output: str, names: Collection[str] = PACKAGES, installed: str = " "
) -> dict[str, str]:
    """Reads lines that begin with a package's name, contain `installed` and end with its version. Other
    lines are about missing packages."""
    versions = {}
    for line in output.splitlines():
        name, number = line.split(" ")[0], _VERSION.search(line.rpartition(" ")[2])
        if name in names and installed in line and number:
            versions[name] = number[1]
    return versions
