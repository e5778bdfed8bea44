"""Which units systemd starts at boot, in which order and with which settings. Never starts or stops
a daemon of the cluster."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.defect import StaleUnit, UnitSetting
from hadoctor.facts import Unknown
from hadoctor.facts.node.firewall import FirewallUnits
from hadoctor.facts.node.host import BootMounts
from hadoctor.facts.node.services import Restarts, Services, UnitFiles
from hadoctor.finding import Reported
from hadoctor.model import host_files
from hadoctor.model.distributions import EDITOR
from hadoctor.model.host_files import BootMount
from hadoctor.model.pacemaker.agent_info import passive
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import Twice, beside, twice, units
from hadoctor.phrase import EVERY_NODE, IF_WANTED, INTENTIONAL, is_masked
from hadoctor.repair.planners.script import script, unmask
from hadoctor.repair.planners.site import Site
from hadoctor.repair.planners.systemd import RELOAD, disable, disabled_too, enable, framed, states
from hadoctor.repair.procedure import Context, Procedure, Repairs, repairs
from hadoctor.repair.rollout.actions import Execute
from hadoctor.repair.step import Disruption, Run, Step, WriteFile
from hadoctor.thing import Kind, resources
from hadoctor.thing import unit as unit_of

_DROP_IN = "/etc/systemd/system/corosync.service.d"
_WAIT = b"# hadoctor:SYS002\n[Unit]\nWants=network-online.target\nAfter=network-online.target\n"
_NO_RESTART = b"# hadoctor:RES016\n[Service]\nRestart=no\n"
_SETTINGS = {
    "KillMode": "KillMode",
    "SendSIGKILL": "SendSIGKILL",
    "TimeoutStopSec": "TimeoutStopSec|TimeoutSec",
    "MemoryMax": "MemoryMax|MemoryLimit",
}
"""Settings, each with the names that set it in a file."""
_TAG = "# hadoctor:SYS007 "


@repairs("SYS003")
def cluster_at_boot(context: Context, services: Services, site: Site) -> Repairs:
    forbidden = context.about(unit_of("corosync"))
    if forbidden:
        yield _unmasked(context, "corosync", forbidden, site, start=False)
    for name in ("pacemaker", "corosync-qdevice"):
        cures = context.about(unit_of(name))
        unit = services.get(name)
        if not services.systemd or not cures or unit is None:
            continue
        if unit.state == "disabled":
            yield context.repair(
                f"start {name} at boot",
                enable(name),
                cures=cures,
                risk=f"the node then rejoins the cluster after every reboot; {EVERY_NODE}",
            )
        elif unit.state.startswith("masked"):
            yield _unmasked(context, name, cures, site)


def _unmasked(
    context: Context, name: str, cures: tuple[Reported, ...], site: Site, *, start: bool = True
) -> Procedure:
    """`start`: whether it must also be enabled; Pacemaker's unit starts corosync."""
    enabled = Execute((site.own,), ("systemctl", "enable", name))
    return context.procedure(
        f"start {name} at boot",
        is_masked(name),
        IF_WANTED,
        script(site, unmask(site, name), *([enabled] if start else [])).after_a_check(),
        cures=cures,
    )


@repairs("SYS002")
def wait_for_the_network(context: Context, services: Services) -> Repairs:
    if not services.systemd:
        return
    for one in context.found:
        (about,) = one.finding.about
        if about == unit_of("corosync.service"):
            yield from _ordered(context, one)
        elif about.kind is Kind.UNIT:
            yield from _waits(context, about.name, one)
        else:
            yield _interface(context, one)


def _ordered(context: Context, one: Reported) -> Repairs:
    path = f"{_DROP_IN}/50-hadoctor-network.conf"
    if not context.exists(path):
        yield context.repair(
            "start corosync only after the network is up",
            *framed(RELOAD, *context.new_file(path, _WAIT)),
            cures=(one,),
        )


def _waits(context: Context, unit: str, one: Reported) -> Repairs:
    known = states(context.world, unit)
    if unit in known and known[unit].file == "disabled":
        yield context.repair(
            f"wait for the network at boot ({unit})",
            enable(known[unit].name or unit),
            cures=(one,),
            risk="if an interface stays down, the boot is delayed until this service times out",
        )
    elif unit in known and known[unit].masked:
        yield context.procedure(
            f"wait for the network at boot ({unit})",
            is_masked(unit),
            IF_WANTED,
            sh("  systemctl unmask -- {}", unit),
            sh("  systemctl enable -- {}", unit),
            cures=(one,),
        )


def _interface(context: Context, one: Reported) -> Procedure:
    place = one.finding.at
    change = one.finding.fix.title if one.finding.fix else ""
    return context.procedure(
        "wait for the cluster's network interface at boot",
        "a mistake in the network configuration makes the node unreachable after a reboot",
        sh("$ {} -- {}    # {}: {}", EDITOR, place.source.name, place.text.strip(), change),
        "This takes effect at the next reboot. Test it while the node is on standby.",
        cures=(one,),
    )


@repairs("FW005")
def firewall_at_boot(context: Context, firewall: FirewallUnits) -> Repairs:
    for unit in firewall.units:
        cures = context.about(unit_of(unit.name))
        if unit.active and unit.boots is False and cures:
            yield context.repair(f"start {unit.name} at boot", enable(unit.name), cures=cures)


@repairs("RES008")
def started_by_the_cluster(
    context: Context, pacemaker: Pacemaker, unit_files: UnitFiles
) -> Repairs:
    """Only disables the start at boot: the service keeps running now, managed by the cluster."""
    found: dict[tuple[str, ...], list[str]] = {}
    for resource in pacemaker.services:
        starters = tuple(s for unit in units(resource) for s in unit_files.at_boot(unit))
        if starters and not passive(resource):
            found.setdefault(starters, []).append(resource.id)
    for starters, names in found.items():
        cures = context.about(*resources(*names))
        if cures:
            more = ", ".join(dict.fromkeys(disabled_too(context.world, *starters)))
            yield context.repair(
                f"let only the cluster start {', '.join(starters)}",
                *(
                    disable(starter, runtime=unit_files.states[starter] == "enabled-runtime")
                    for starter in starters
                ),
                cures=cures,
                risk=(f"systemd also disables {more}; " if more else "") + EVERY_NODE,
            )


@repairs("RES016")
def restarted_by_the_cluster_alone(
    context: Context, pacemaker: Pacemaker, restarts: Restarts
) -> Repairs:
    """The service keeps running. A unit below /run is skipped, as a drop-in would outlive it."""
    for unit in dict.fromkeys(unit for _, unit in beside(pacemaker.services)):
        found = restarts.get(unit)
        folder = f"/etc/systemd/system/{unit}.d"
        path = f"{folder}/zz-hadoctor-cluster.conf"
        cures = context.about(unit_of(unit))
        if found is None or not cures or found.path.startswith("/run/"):
            continue
        if not context.exists(path):
            yield context.repair(
                f"let only the cluster restart {unit}",
                *framed(RELOAD, *context.new_file(path, _NO_RESTART)),
                cures=cures,
                disruption=Disruption.RELOAD,
                risk=f"{INTENTIONAL}; if not, {EVERY_NODE}",
            )


@repairs("SYS007")
def read_the_units_again(context: Context, services: Services) -> Repairs:
    cures = tuple(r for r in context.found if isinstance(r.finding.data, StaleUnit))
    if services.systemd and cures:
        yield context.repair("reload systemd's unit files", Run(RELOAD, limit=60.0), cures=cures)


@repairs("SYS007")
def settings_of_the_package(context: Context, services: Services) -> Repairs:
    """Comments the lines out in drop-ins. Does not change whole units in /etc."""
    for service in services.services:
        found = [
            (r, data.name)
            for r in context.found
            if isinstance(data := r.finding.data, UnitSetting) and data.unit == service.name
        ]
        if not found:
            continue
        cures, words = tuple(r for r, _ in found), [name for _, name in found]
        steps = list(_commented(context, service.drop_ins, words))
        title = f"restore the package's {' and '.join(words)} for {service.name}.service"
        if steps and not service.stale and not service.path.startswith("/etc/"):
            yield context.repair(
                title,
                *framed(RELOAD, *steps),
                cures=cures,
                disruption=Disruption.RELOAD,
                risk=INTENTIONAL,
            )
        elif not service.stale:
            yield context.procedure(
                title,
                "hadoctor does not change the file that sets it",
                sh("$ systemctl cat -- {}.service", service.name),
                *(
                    sh("$ {} -- {}    # {} as in the package", EDITOR, path, ", ".join(words))
                    for path in (service.path, *service.drop_ins)
                    if path in service.drop_ins or path.startswith(("/etc/", "/run/"))
                ),
                sh("$ {}", RELOAD),
                sh(
                    "$ systemctl show -p KillMode,SendSIGKILL,TimeoutStopUSec -- {}.service",
                    service.name,
                ),
                cures=cures,
            )


def _commented(context: Context, paths: tuple[str, ...], words: list[str]) -> Iterator[WriteFile]:
    names = "|".join(_SETTINGS[word] for word in words if word in _SETTINGS)
    line = re.compile(rf"(?m)^([ \t]*(?:{names})[ \t]*=.*)$")
    for path in paths:
        data = context.world.read(path) if path.startswith("/etc/systemd/system/") else Unknown("")
        if isinstance(data, Unknown) or not names:
            continue
        after = line.sub(rf"{_TAG}\1", data.decode("latin-1")).encode("latin-1")
        if after != data:
            yield WriteFile(path, data, after)


_RISK = f"{INTENTIONAL}; if not, {EVERY_NODE}"


@repairs("RES025")
def mounted_by_the_cluster(context: Context, pacemaker: Pacemaker, boot: BootMounts) -> Repairs:
    found: dict[BootMount, list[Twice]] = {}
    for one in twice(pacemaker, boot.mounts):
        found.setdefault(one.mount, []).append(one)
    # One repair for all lines, as each repair is planned from the current text.
    lines = {mount: theirs for mount, theirs in found.items() if mount.line}
    if lines and (step := _without(context, list(lines))):
        names = " and ".join(mount.directory for mount in lines)
        yield context.repair(
            f"let only the cluster mount {names} (noauto in {host_files.FSTAB})",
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
    data = context.world.read(host_files.FSTAB)
    if isinstance(data, Unknown):
        return None
    text = data.decode("utf-8", "surrogateescape")
    if not set(mounts) <= set(host_files.read(data.decode("utf-8", "replace"))):
        return None
    for mount in mounts:
        text = host_files.fstab_without(text, mount.line)
    after = text.encode("utf-8", "surrogateescape")
    return WriteFile(host_files.FSTAB, data, after) if after != data else None


def _read_by_systemd(context: Context, step: WriteFile) -> tuple[Step, ...]:
    """systemd generates its mount units from fstab."""
    runs = context.exists("/run/systemd/system")
    return framed(RELOAD, step) if runs else (step,)
