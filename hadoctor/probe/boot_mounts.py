"""Reads fstab, and the links that enable mount units."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.boot_mounts import BootMounts
from hadoctor.model import fstab
from hadoctor.probe.gather import Probe
from hadoctor.probe.watched import optional
from hadoctor.probe.world import World

UNITS = "/etc/systemd/system"
_WANTED = (".wants", ".requires")
_KINDS = (".mount", ".automount")


def boot_mounts(world: World) -> BootMounts | Unknown:
    data = world.read(fstab.FSTAB, 1 << 20)
    if isinstance(data, Unknown):
        return data
    lines = fstab.read(data.decode("utf-8", "replace"))
    units = dict.fromkeys(_units(optional(world)))
    return BootMounts((*lines, *map(fstab.of_unit, units)))


def _units(world: World) -> Iterator[str]:
    folders = world.names(UNITS)
    if isinstance(folders, Unknown):
        return
    for names in world.listings([f"{UNITS}/{f}" for f in folders if f.endswith(_WANTED)]):
        for name in () if isinstance(names, Unknown) else names:
            # The unit of / begins with a dash, like an option.
            if name.endswith(_KINDS) and not name.startswith("-"):
                yield name


READS = (fstab.FSTAB,)
PROBES = (Probe(BootMounts, "mounts at boot", boot_mounts, in_bundle=True),)
