"""The file systems that the host mounts at boot, according to fstab and to systemd's enabled units."""

from __future__ import annotations

from hadoctor.model.fstab import BootMount
from hadoctor.util.record import NamedTuple


class BootMounts(NamedTuple):
    mounts: tuple[BootMount, ...] = ()
