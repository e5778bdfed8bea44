"""Plans to stop the host from mounting a file system at boot that the cluster manages."""

from __future__ import annotations

from hadoctor.facts import Unknown
from hadoctor.facts.node.next_boot import BootMounts
from hadoctor.finding import Reported
from hadoctor.model import boot_mounts
from hadoctor.model.boot_mounts import BootMount
from hadoctor.model.pacemaker.double_mounts import DoubleMount, double_mounts
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import EVERY_NODE, INTENTIONAL
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.planners.systemd import RELOAD, and_reload, disable, states
from hadoctor.repair.work.step import NO_EVENT, Disruption, Step, WriteFile

_MOUNT_RISK = f"{INTENTIONAL}; if not, {EVERY_NODE}"


@repairs("RES025")
def disable_boot_mounts(context: Context, pacemaker: Pacemaker, boot: BootMounts) -> Repairs:
    by_mount: dict[BootMount, list[DoubleMount]] = {}
    for conflict in double_mounts(pacemaker, boot.mounts):
        by_mount.setdefault(conflict.mount, []).append(conflict)
    # One repair for all lines, as each repair is planned from the current text.
    lines = {mount: conflicts for mount, conflicts in by_mount.items() if mount.line}
    if lines and (step := _noauto_step(context, list(lines))):
        names = " and ".join(mount.directory for mount in lines)
        yield context.repair(
            f"let only the cluster mount {names} (noauto in {boot_mounts.FSTAB})",
            *_with_reload(context, step),
            cures=_cures(context, lines),
            disruption=Disruption.RELOAD,
            risk=_MOUNT_RISK,
        )
    for mount, conflicts in by_mount.items():
        if mount.unit and states(context.world, mount.unit).get(mount.unit):
            yield context.repair(
                f"let only the cluster mount {mount.directory} (disable {mount.unit})",
                disable(mount.unit),
                cures=_cures(context, {mount: conflicts}),
                disruption=Disruption.RELOAD,
                risk=_MOUNT_RISK,
            )


def _cures(context: Context, by_mount: dict[BootMount, list[DoubleMount]]) -> tuple[Reported, ...]:
    mounts = [conflict for conflicts in by_mount.values() for conflict in conflicts]
    return tuple(cure for cure in context.findings if cure.finding.data in mounts)


def _noauto_step(context: Context, mounts: list[BootMount]) -> WriteFile | None:
    """Returns the step that sets noauto in fstab; None if the lines have changed since they were read."""
    data = context.world.read(boot_mounts.FSTAB)
    if isinstance(data, Unknown):
        return None
    text = data.decode("utf-8", "surrogateescape")
    if not set(mounts) <= set(boot_mounts.read_fstab(data.decode("utf-8", "replace"))):
        return None
    for mount in mounts:
        text = boot_mounts.add_noauto(text, mount.line)
    after = text.encode("utf-8", "surrogateescape")
    return WriteFile(boot_mounts.FSTAB, data, after) if after != data else None


def _with_reload(context: Context, step: WriteFile) -> tuple[Step, ...]:
    """Adds a reload of systemd, which generates its mount units from fstab."""
    runs = context.exists("/run/systemd/system")
    return and_reload(RELOAD, step, events=NO_EVENT) if runs else (step,)
