"""The file systems that the host mounts at boot, according to fstab and to systemd's enabled units."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import Field, compared
from hadoctor.model.fstab import BootMount


@compared(
    mounts=Field("mount {} at boot", read=lambda mounts: tuple(one.directory for one in mounts))
)
class BootMounts(NamedTuple):
    mounts: tuple[BootMount, ...] = ()
