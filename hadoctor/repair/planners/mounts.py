"""Stops the host from mounting the cluster's file systems at boot. Mounted file systems stay mounted."""

from hadoctor.facts import Unknown
from hadoctor.facts.node.boot_mounts import BootMounts
from hadoctor.finding import Reported
from hadoctor.model import fstab
from hadoctor.model.fstab import BootMount
from hadoctor.model.pacemaker.boot_mounts import Twice, twice
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import EVERY_NODE, INTENTIONAL
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.planners.systemd import RELOAD, disable, framed, states
from hadoctor.repair.step import Disruption, Step, WriteFile

_RISK = f"{INTENTIONAL}; if not, {EVERY_NODE}"


@repairs("RES025")
def left_to_the_cluster(context: Context, pacemaker: Pacemaker, boot: BootMounts) -> Repairs:
    found: dict[BootMount, list[Twice]] = {}
    for one in twice(pacemaker, boot.mounts):
        found.setdefault(one.mount, []).append(one)
    # One repair for all lines, as each repair is planned from the current text.
    lines = {mount: theirs for mount, theirs in found.items() if mount.line}
    if lines and (step := _without(context, list(lines))):
        names = " and ".join(mount.directory for mount in lines)
        yield context.repair(
            f"let only the cluster mount {names} (noauto in {fstab.FSTAB})",
            *_read_by_systemd(context, step),
            cures=_cured(context, lines),
            disruption=Disruption.RELOAD,
            risk=_RISK,
        )
    for mount, theirs in found.items():
        if mount.unit and states(context.world, mount.unit).get(mount.unit):
            yield context.repair(
                f"let only the cluster mount {mount.directory} (disable {mount.unit})",
                disable(mount.unit),
                cures=_cured(context, {mount: theirs}),
                disruption=Disruption.RELOAD,
                risk=_RISK,
            )


def _cured(context: Context, found: dict[BootMount, list[Twice]]) -> tuple[Reported, ...]:
    mounts = [one for theirs in found.values() for one in theirs]
    return tuple(r for r in context.found if r.finding.data in mounts)


def _without(context: Context, mounts: list[BootMount]) -> WriteFile | None:
    """None if the lines have changed since they were read."""
    data = context.world.read(fstab.FSTAB)
    if isinstance(data, Unknown):
        return None
    text = data.decode("utf-8", "surrogateescape")
    if not set(mounts) <= set(fstab.read(data.decode("utf-8", "replace"))):
        return None
    for mount in mounts:
        text = fstab.without(text, mount.line)
    after = text.encode("utf-8", "surrogateescape")
    return WriteFile(fstab.FSTAB, data, after) if after != data else None


def _read_by_systemd(context: Context, step: WriteFile) -> tuple[Step, ...]:
    """systemd generates its mount units from fstab."""
    runs = context.exists("/run/systemd/system")
    return framed(RELOAD, step) if runs else (step,)
