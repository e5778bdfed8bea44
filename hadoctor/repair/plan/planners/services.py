"""Repairs of systemd units: start at boot, order and settings. Never starts or stops a cluster daemon."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import partial

from hadoctor.command import instruction, sh
from hadoctor.defect import StaleUnit, UnitSetting
from hadoctor.facts import Unknown
from hadoctor.facts.node.firewall import FirewallUnits
from hadoctor.facts.node.resource_units import Restarts, UnitFiles
from hadoctor.facts.node.services import Services
from hadoctor.finding import Reported
from hadoctor.model.distributions import EDITOR
from hadoctor.model.pacemaker.agent_info import is_passive
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import (
    UNIT_CLASSES,
    competing_units,
    service_units,
    unit_name,
)
from hadoctor.phrase import EVERY_NODE, IF_WANTED, INTENTIONAL, listed, masked_reason
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.activation import unmask_action
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.healthy_peers import HealthyPeers, Peer
from hadoctor.repair.plan.planners.systemd import (
    RELOAD,
    also_units,
    and_reload,
    disable,
    enable,
    states,
)
from hadoctor.repair.plan.script import script
from hadoctor.repair.work.actions import UNITS, Execute
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import (
    NO_EVENT,
    Disruption,
    Run,
    WriteFile,
)
from hadoctor.thing import ThingKind, daemon, resources
from hadoctor.thing import unit as unit_thing

_DROP_IN_DIR = "/etc/systemd/system/corosync.service.d"
_ORDERING = b"# hadoctor:SYS002\n[Unit]\nWants=network-online.target\nAfter=network-online.target\n"
_NO_RESTART = b"# hadoctor:RES016\n[Service]\nRestart=no\n"
_SETTINGS = {
    "KillMode": "KillMode",
    "SendSIGKILL": "SendSIGKILL",
    "TimeoutStopSec": "TimeoutStopSec|TimeoutSec",
    "MemoryMax": "MemoryMax|MemoryLimit",
}
"""The systemd settings that can be restored, each with a regex for the names that set it in a file."""
_COMMENT_OUT = "# hadoctor:SYS007 "  # put before a line to comment it out


@repairs("SYS003")
def enable_cluster(context: Context, services: Services, cluster: ClusterContext) -> Repairs:
    masked = context.about(unit_thing("corosync"))
    if masked:
        yield _unmask(context, "corosync", masked, cluster, start=False)
    for name in ("pacemaker", "corosync-qdevice"):
        cures = context.about(unit_thing(name))
        unit = services.get(name)
        if not services.systemd or not cures or unit is None:
            continue
        if unit.unit_file_state == "disabled":
            yield context.repair(
                f"start {name} at boot",
                enable(name),
                cures=cures,
                risk=f"the node will then rejoin the cluster after every reboot; {EVERY_NODE}",
            )
        elif unit.unit_file_state.startswith("masked"):
            yield _unmask(context, name, cures, cluster)


@repairs("CLU020")
def start_at_boot_like_peers(context: Context, services: Services, peers: HealthyPeers) -> Repairs:
    for reported in context.findings:
        names = [name for name in UNITS if daemon(name) in reported.finding.about]
        disabled = tuple(
            name
            for name in names
            if (unit := services.get(name)) and unit.unit_file_state == "disabled"
        )
        agreed = peers.agreed(partial(_enabled_among, disabled))
        if agreed and agreed[0]:
            yield context.repair(
                f"start {listed(agreed[0])} at boot, like {listed(agreed[1])}",
                *map(enable, agreed[0]),
                cures=(reported,),
                risk="the node will then rejoin the cluster after every reboot",
                is_proposed=True,
            )


def _enabled_among(names: tuple[str, ...], peer: Peer) -> tuple[str, ...] | None:
    services = peer.facts.get(Services)
    if isinstance(services, Unknown):
        return None
    return tuple(name for name in names if (unit := services.get(name)) and unit.enabled)


def _unmask(
    context: Context,
    name: str,
    cures: tuple[Reported, ...],
    cluster: ClusterContext,
    *,
    start: bool = True,
) -> Procedure:
    """Plans to unmask a unit, and with `start` to enable it. corosync is pulled in by Pacemaker's unit."""
    enabled = Execute((cluster.local,), ("systemctl", "enable", name))
    return context.procedure(
        f"start {name} at boot",
        masked_reason(name),
        IF_WANTED,
        script(
            cluster, unmask_action(cluster, name), *([enabled] if start else [])
        ).after_human_check(),
        cures=cures,
    )


@repairs("SYS002")
def wait_for_the_network(context: Context, services: Services) -> Repairs:
    if not services.systemd:
        return
    for reported in context.findings:
        (about,) = reported.finding.about
        if about == unit_thing("corosync.service"):
            yield from _order_after_network(context, reported)
        elif about.kind is ThingKind.UNIT:
            yield from _enable_wait_online(context, about.name, reported)
        else:
            yield _interface_procedure(context, reported)


def _order_after_network(context: Context, reported: Reported) -> Repairs:
    path = f"{_DROP_IN_DIR}/50-hadoctor-network.conf"
    if not context.exists(path):
        yield context.repair(
            "start corosync only after the network is up",
            *and_reload(RELOAD, *context.new_file(path, _ORDERING), events=NO_EVENT),
            cures=(reported,),
        )


def _enable_wait_online(context: Context, unit: str, reported: Reported) -> Repairs:
    known = states(context.world, unit)
    if unit in known and known[unit].file_state == "disabled":
        yield context.repair(
            f"wait for the network at boot ({unit})",
            enable(known[unit].name or unit),
            cures=(reported,),
            risk="if an interface stays down, the boot will be delayed until this service times out",
        )
    elif unit in known and known[unit].masked:
        yield context.procedure(
            f"wait for the network at boot ({unit})",
            masked_reason(unit),
            IF_WANTED,
            instruction("", sh("systemctl unmask -- {}", unit)),
            instruction("", sh("systemctl enable -- {}", unit)),
            cures=(reported,),
        )


def _interface_procedure(context: Context, reported: Reported) -> Procedure:
    place = reported.finding.at
    change = reported.finding.fix.title if reported.finding.fix else ""
    return context.procedure(
        "wait for the cluster's network interface at boot",
        "a mistake in the network configuration makes the node unreachable after a reboot",
        sh("{} -- {}    # {}: {}", EDITOR, place.source.name, place.text.strip(), change),
        "This takes effect at the next reboot. Test it while the node is in standby.",
        cures=(reported,),
    )


@repairs("FW005")
def enable_firewall(context: Context, firewall: FirewallUnits) -> Repairs:
    for unit in firewall.units:
        cures = context.about(unit_thing(unit.name))
        if unit.active and unit.starts_at_boot is False and cures:  # running, but not enabled
            yield context.repair(
                f"start {unit.name} at boot",
                enable(unit.name),
                cures=cures,
                later_effect=f"at the next boot, {unit.name} loads its stored rules, which may differ from"
                " those in effect and block clients or SSH",
            )


@repairs("RES008")
def disable_managed_units(context: Context, pacemaker: Pacemaker, unit_files: UnitFiles) -> Repairs:
    """Disables the start at boot of a managed service. It keeps running, managed by the cluster."""
    by_starters: dict[tuple[str, ...], list[str]] = {}
    for resource in pacemaker.services:
        starters = tuple(
            name for unit in service_units(resource) for name in unit_files.at_boot(unit)
        )
        if starters and not is_passive(resource):
            by_starters.setdefault(starters, []).append(resource.id)
    for starters, names in by_starters.items():
        cures = context.about(*resources(*names))
        if cures:
            is_named = any(_names_its_unit(pacemaker.resources[name]) for name in names)
            others = ", ".join(dict.fromkeys(also_units(context.world, *starters)))
            yield context.repair(
                f"let only the cluster start {', '.join(starters)}",
                *(
                    disable(name, runtime=unit_files.states[name] == "enabled-runtime")
                    for name in starters
                ),
                cures=cures,
                risk=(f"systemd also disables {others}; " if others else "") + EVERY_NODE,
                is_proposed=any(_may_be_other_server(name, pacemaker) for name in starters),
                later_effect="" if is_named else _other_instance(starters[0], "the next boot"),
            )


def _names_its_unit(resource: Resource) -> bool:
    return resource.agent is not None and resource.agent.class_ in UNIT_CLASSES


def _other_instance(unit: str, event: str) -> str:
    return (
        f"if {unit} runs a different instance than the cluster does, that instance will stay down"
        f" after {event}"
    )


def _may_be_other_server(unit: str, pacemaker: Pacemaker) -> bool:
    """Returns whether a unit is Valkey's, and no resource names it. It may run next to Redis."""
    named = (service.agent.type for service in pacemaker.services if service.agent)
    return unit.startswith("valkey") and unit not in map(unit_name, named)


@repairs("RES016")
def disable_systemd_restarts(context: Context, pacemaker: Pacemaker, restarts: Restarts) -> Repairs:
    """Sets Restart=no without stopping the service. Skips a unit below /run: a drop-in would outlive it."""
    competing = list(competing_units(pacemaker.services))
    named = {unit for resource, unit in competing if _names_its_unit(resource)}
    for unit in dict.fromkeys(unit for _, unit in competing):
        restart = restarts.get(unit)
        folder = f"/etc/systemd/system/{unit}.d"
        path = f"{folder}/zz-hadoctor-cluster.conf"
        cures = context.about(unit_thing(unit))
        if restart is None or not cures or restart.path.startswith("/run/"):
            continue
        if not context.exists(path):
            yield context.repair(
                f"let only the cluster restart {unit}",
                *and_reload(RELOAD, *context.new_file(path, _NO_RESTART), events=NO_EVENT),
                cures=cures,
                disruption=Disruption.RELOAD,
                risk=f"{INTENTIONAL}; if not, {EVERY_NODE}",
                is_proposed=_may_be_other_server(unit, pacemaker),
                later_effect="" if unit in named else _other_instance(unit, "a crash"),
            )


@repairs("SYS007")
def reload_units(context: Context, services: Services) -> Repairs:
    cures = tuple(cure for cure in context.findings if isinstance(cure.finding.data, StaleUnit))
    if services.systemd and cures:
        yield context.repair(
            "reload systemd's unit files", Run(RELOAD, NO_EVENT, limit=60.0), cures=cures
        )


@repairs("SYS007")
def restore_unit_settings(context: Context, services: Services) -> Repairs:
    """Disables the lines in drop-ins that override the package. Does not change whole units in /etc."""
    for service in services.services:
        settings = [
            (cure, data.name)
            for cure in context.findings
            if isinstance(data := cure.finding.data, UnitSetting) and data.unit == service.name
        ]
        if not settings:
            continue
        cures, setting_names = tuple(cure for cure, _ in settings), [name for _, name in settings]
        steps = list(_comment_out(context, service.drop_ins, setting_names))
        title = f"restore the package's {' and '.join(setting_names)} for {service.name}.service"
        if steps and not service.needs_daemon_reload and not service.path.startswith("/etc/"):
            yield context.repair(
                title,
                *and_reload(RELOAD, *steps, events=NO_EVENT),
                cures=cures,
                disruption=Disruption.RELOAD,
                risk=INTENTIONAL,
            )
        elif not service.needs_daemon_reload:
            yield context.procedure(
                title,
                "hadoctor does not change the file that sets it",
                sh("systemctl cat -- {}.service", service.name),
                *(
                    sh(
                        "{} -- {}    # {} as in the package",
                        EDITOR,
                        path,
                        ", ".join(setting_names),
                    )
                    for path in (service.path, *service.drop_ins)
                    if path in service.drop_ins or path.startswith(("/etc/", "/run/"))
                ),
                sh("{}", RELOAD),
                sh(
                    "systemctl show -p KillMode,SendSIGKILL,TimeoutStopUSec -- {}.service",
                    service.name,
                ),
                cures=cures,
            )


def _comment_out(
    context: Context, paths: tuple[str, ...], setting_names: list[str]
) -> Iterator[WriteFile]:
    names = "|".join(_SETTINGS[word] for word in setting_names if word in _SETTINGS)
    line = re.compile(rf"(?m)^([ \t]*(?:{names})[ \t]*=.*)$")
    for path in paths:
        data = context.world.read(path) if path.startswith("/etc/systemd/system/") else Unknown("")
        if isinstance(data, Unknown) or not names:
            continue
        after = line.sub(rf"{_COMMENT_OUT}\1", data.decode("latin-1")).encode("latin-1")
        if after != data:
            yield WriteFile(path, data, after)
