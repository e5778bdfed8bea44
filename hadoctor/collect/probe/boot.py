"""Probes for what a node has stored for its next boot, and how that differs from what is in effect."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.probe.config_files import drop_in_files
from hadoctor.collect.probe.configuration import pacemaker_variable, read_corosync_conf
from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.identity.host import runs_systemd
from hadoctor.collect.probe.routes.stored_addresses import compare_stored_addresses
from hadoctor.collect.probe.world import Mounts, World, is_absent
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.next_boot import BootMounts, NextBoot
from hadoctor.model.boot_mounts import FSTAB, is_same_directory, mount_of_unit, read_fstab

UNIT_FOLDER = "/etc/systemd/system"
_DEPENDENCY_SUFFIXES = (".wants", ".requires")
_MOUNT_SUFFIXES = (".mount", ".automount")


def boot_mounts(world: World) -> BootMounts | Unknown:
    data = world.read(FSTAB, 1 << 20)
    if isinstance(data, Unknown):
        return data
    lines = read_fstab(data.decode("utf-8", "replace"))
    units = dict.fromkeys(_enabled_mount_units(best_effort(world)))
    return BootMounts((*lines, *map(mount_of_unit, units)))


def _enabled_mount_units(world: World) -> Iterator[str]:
    folders = world.names(UNIT_FOLDER)
    if isinstance(folders, Unknown):
        return
    for names in world.listings(
        [f"{UNIT_FOLDER}/{folder}" for folder in folders if folder.endswith(_DEPENDENCY_SUFFIXES)]
    ):
        if isinstance(names, Unknown):
            continue
        for name in names:
            # The unit of / is `-.mount`. It is left out because it begins with a dash, and a command would
            # take it for an option.
            if name.endswith(_MOUNT_SUFFIXES) and not name.startswith("-"):
                yield name


_DATA_FILE_SYSTEMS = ("ext", "xfs", "nfs", "cifs", "tmpfs")
_SYSTEM_FOLDERS = re.compile(r"/|/(?:dev|proc|run|sys|tmp)(?:/.*)?")
_DAEMONS = {"corosync": "corosync", "pacemakerd": "pacemaker"}
"""The unit of each process."""


def next_boot(world: World) -> NextBoot | Unknown:
    stored, mounted = boot_mounts(world), world.measure(Mounts)
    if isinstance(stored, Unknown) and stored.kind is not Missing.NO_FILE:
        return stored
    if isinstance(mounted, Unknown):
        return mounted
    processes = world.processes(tuple(_DAEMONS))
    if isinstance(processes, Unknown):
        return processes
    mounts = () if isinstance(stored, Unknown) else stored.mounts
    started = {_DAEMONS[process.name]: process.started for process in processes}
    conf = read_corosync_conf(world)
    key = (None if isinstance(conf, Unknown) else conf.text("totem.keyfile")) or AUTHKEY
    unstored, unapplied = compare_stored_addresses(world)
    return NextBoot(
        unstored_addresses=unstored,
        missing_devices=tuple(
            mount
            for mount in mounts
            if mount.is_required and mount.device_path and is_absent(world, mount.device_path)
            # Without udev, a disk that is in use has no link for its UUID or label either.
            if mount.directory not in mounted.types or not is_absent(world, "/dev/disk")
        ),
        manual_mounts=tuple(
            folder
            for folder, kind in mounted.types.items()
            if kind.startswith(_DATA_FILE_SYSTEMS) and not _SYSTEM_FOLDERS.fullmatch(folder)
            if not any(is_same_directory(folder, mount.directory) for mount in mounts)
        ),
        new_key=key if _is_newer(world, [key], started.get("corosync")) else "",
        edited_units=tuple(
            unit for unit, at in started.items() if _is_newer(world, _drop_ins(world, unit), at)
        ),
        joins_on_standby=pacemaker_variable(world, "PCMK_node_start_state").lower() == "standby",
        unstored_sysctls=tuple(_unstored_sysctls(best_effort(world))),
        unapplied_addresses=unapplied,
    )


def stored_sysctl(world: World, name: str) -> dict[str, str]:
    """Returns the files that set a kernel parameter at boot, each with its value. The last one counts."""
    # systemd reads sysctl.conf only through a link in sysctl.d, which Debian 13 no longer has.
    old = () if runs_systemd(world) else ("/etc/sysctl.conf",)
    paths, values = [*old, *drop_in_files(world, "sysctl.d")], {}
    for path, data in zip(paths, world.reads(paths, 1 << 16), strict=True):
        if isinstance(data, Unknown):
            continue
        for line in data.decode("latin-1").splitlines():
            key, mark, value = line.strip().removeprefix("-").partition("=")
            if mark and key.strip().replace("/", ".") == name.replace("/", "."):
                values[path] = value.strip()
    return values


def _unstored_sysctls(world: World) -> Iterator[str]:
    """Yields the kernel parameters that let services bind a floating address now, but not after a boot."""
    for name in (f"net.ipv{family}.ip_nonlocal_bind" for family in (4, 6)):
        is_on = world.read(f"/proc/sys/{name.replace('.', '/')}", 8) == b"1\n"
        if is_on and next(reversed(stored_sysctl(world, name).values()), "0") != "1":
            yield name


def _drop_ins(world: World, unit: str) -> list[str]:
    folder = f"{UNIT_FOLDER}/{unit}.service.d"
    names = world.names(folder)
    return [] if isinstance(names, Unknown) else [f"{folder}/{name}" for name in names]


def _is_newer(world: World, paths: list[str], started: float | None) -> bool:
    """Returns whether a file was written after the start of a process, which is known to a second."""
    if not (paths and started):
        return False
    states = (state for state in world.stats(paths) if not isinstance(state, Unknown))
    return any(state.modified > started + 1 for state in states)


PROBES = (
    Probe(BootMounts, "mounts at boot", boot_mounts, runs_on_bundles=True),
    Probe(NextBoot, "next boot", next_boot),
)
READS = (FSTAB,)
