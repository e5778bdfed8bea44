"""Predicts whether a node rejoins its cluster by itself after a reboot.

A reboot replaces what is in effect by what is stored: units, firewall rules, addresses, mounts and the files
of corosync. Rules that find such a difference say so with a condition."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.tasks.paths import is_below
from hadoctor.condition import Condition
from hadoctor.diagnosis.examined_nodes import ExaminedNode, message_with_code
from hadoctor.diagnosis.graph import causal_role, conditions_of
from hadoctor.engine.registry import rule_of
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.config_drift import differences
from hadoctor.facts.node.firewall import BootFirewall, Firewall, FirewallUnits
from hadoctor.facts.node.next_boot import NextBoot
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.readiness import Readiness
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.facts.node.service_files import ServiceBinds
from hadoctor.facts.node.services import Services, unit_of
from hadoctor.facts.node.start_obstacles import start_obstacles
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.finding import Reported, Severity
from hadoctor.model.address import parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_paths import mount_points
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.reload import Requires

_DAEMON_DOWN = Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN | Condition.SBD_DOWN
_ISOLATED = Condition.CUT_OFF | Condition.PACKETS_REJECTED | Condition.CUT_OFF_AT_BOOT
_NEEDED_FACTS: dict[type, str] = {
    Services: "its units",
    Firewall: "its firewall",
    FirewallUnits: "its firewall",
    NextBoot: "its addresses and mounts",
    Corosync: "its corosync.conf",
}


class Reboot(NamedTuple):
    """What happens when a node boots again."""

    node: str
    obstacles: tuple[str, ...] = ()
    """Why the node, or a part of it, does not come back by itself."""
    doubts: tuple[str, ...] = ()
    """Why it may not."""
    unchecked: tuple[str, ...] = ()
    dangers: tuple[str, ...] = ()
    """How its boot would harm the services on the other nodes."""
    notes: tuple[str, ...] = ()

    @property
    def comes_back(self) -> bool | None:
        if self.obstacles or self.dangers:
            return False
        return None if self.doubts or self.unchecked else True


def predict_reboot(
    node: ExaminedNode, peers: Sequence[ExaminedNode], pacemaker: Pacemaker
) -> Reboot:
    """Returns what the next boot of a node brings. `peers` are the members that it must join."""
    if node.fact(Stack) is None:
        return Reboot(node.name, unchecked=(node.why_unexamined,))
    stopped, isolated, doubts, dangers = (
        [*_units_not_enabled(node)],
        [],
        [*dict.fromkeys(_doubts(node, pacemaker))],
        [],
    )
    for reported in node.findings:
        conditions, text = conditions_of(reported), message_with_code(reported)
        is_error = reported.severity is Severity.ERROR
        # A daemon that is merely stopped now starts at boot, so only the causes count.
        causes = causal_role(reported).causes if is_error else Condition.NONE
        if conditions & Condition.STARTS_OUTSIDE_CLUSTER and is_error:
            dangers.append(f"after a reboot a service would run twice: {node.quote(reported)}")
        elif (
            conditions & Condition.FAILS_AT_BOOT
            or causes & _DAEMON_DOWN
            or _stops_corosync(reported)
        ):
            stopped.append(text)
        elif conditions & Condition.CUT_OFF_AT_BOOT:
            isolated.append(text)
        elif causes & _ISOLATED or conditions & Condition.CHANGES_AT_BOOT:
            doubts.append(text)
    notes: list[str] = []
    for text, is_fatal in _pending_settings(node, peers):
        (isolated if is_fatal else notes).append(text)
    if isolated and not stopped and _acts_alone(node, pacemaker):
        dangers.append(
            f"{node.name} would boot into a partition of its own, and take over: {isolated[0]}"
        )
    obstacles = dict.fromkeys((*stopped, *isolated, *_host_obstacles(node)))
    unchecked = dict.fromkeys(_unchecked(node))
    return Reboot(node.name, *map(tuple, (obstacles, doubts, unchecked, dangers, notes)))


def _stops_corosync(reported: Reported) -> bool:
    """Returns whether corosync would reject its files. The CIB is already in effect."""
    rule = rule_of(reported.code)
    is_about_cib = rule is not None and rule.layer in ("pacemaker", "resources", "fencing")
    return reported.finding.blocks is not None and not is_about_cib


def _units_not_enabled(node: ExaminedNode) -> Iterator[str]:
    """Yields the daemons that nothing starts at boot. Pacemaker's unit also starts corosync."""
    services = node.facts.get(Services)
    for name in ("pacemaker", "sbd"):
        unit = unit_of(services, name)
        is_needed = unit is not None and (name == "pacemaker" or unit.active_state == "active")
        if (
            unit
            and is_needed
            and (unit.enabled is False or unit.unit_file_state == "enabled-runtime")
        ):
            yield f"{name} does not start at boot: its unit is {unit.unit_file_state or 'not enabled'}"


def _pending_settings(
    node: ExaminedNode, peers: Sequence[ExaminedNode]
) -> Iterator[tuple[str, bool]]:
    """Yields how a node's corosync.conf differs from the running cluster, and whether that keeps it out."""
    conf = node.fact(Corosync)
    member = next((other for other in (node, *peers) if other.fact(RunningMap)), node)
    running = member.fact(RunningMap)
    if conf is None or running is None:
        return
    version = parse_unsigned(conf.text("totem.config_version"))
    newest = max((entry.config_version for entry in running.members), default=0)
    if 0 < version < newest:
        yield f"its corosync.conf has config_version {version}, but the cluster has {newest}", True
    for difference in differences(conf, running, member.facts.get(Sockets)):
        # A reload could apply a new cipher or nodelist to all nodes, but a node cannot join with them.
        must_agree = difference.key.startswith(
            ("totem.crypto_cipher", "totem.crypto_hash", "totem.secauth")
        )
        is_fatal = must_agree or difference.required_action is Requires.FULL_STOP
        yield f"its corosync.conf is not in effect yet: {difference}", is_fatal


def _acts_alone(node: ExaminedNode, pacemaker: Pacemaker) -> bool:
    """Returns whether a node that boots without seeing the others would fence them or start resources."""
    conf = node.fact(Corosync)
    is_quorate = conf is not None and conf.votes.two_node and not conf.votes.wait_for_all
    return is_quorate or setting_text(pacemaker.property("no-quorum-policy")) == "ignore"


def _host_obstacles(node: ExaminedNode) -> Iterator[str]:
    boot, readiness = node.fact(NextBoot) or NextBoot(), node.fact(Readiness) or Readiness()
    if boot.joins_on_standby:
        yield "it will rejoin in standby (PCMK_node_start_state=standby)"
    for mount in boot.missing_devices:
        yield f"the boot will stop at {mount.directory} in /etc/fstab: {mount.device} does not exist"
    for id_ in readiness.needs:
        needs = (obstacle.need for obstacle in start_obstacles(id_, readiness, None))
        if need := next((need for need in needs if need.problem), None):
            yield f"'{id_}' cannot start there: {need.description}"


def _doubts(node: ExaminedNode, pacemaker: Pacemaker) -> Iterator[str]:
    boot, readiness = node.fact(NextBoot) or NextBoot(), node.fact(Readiness) or Readiness()
    for address in boot.unstored_addresses or ():
        yield f"corosync's address {address} is in no network configuration"
    for folder in sorted({*boot.manual_mounts} - {*mount_points(pacemaker)}):
        for id_, needs in readiness.needs.items():
            if any(is_below(need.name, [folder]) for need in needs):
                yield f"'{id_}' needs {folder}, which is mounted now, but not at boot"
    floating = {address.literal for address in floating_addresses(pacemaker)}
    for bind in (node.fact(ServiceBinds) or ServiceBinds()).binds:
        sysctl = f"net.ipv{6 if ':' in bind.address else 4}.ip_nonlocal_bind"
        if sysctl in boot.unstored_sysctls and parse(bind.address) in floating:
            yield f"{bind.program} binds {bind.address}, but {sysctl}=1 is not saved in sysctl.d"
    running = node.fact(RunningMap)
    if boot.new_key and running and running.encrypts:
        yield f"{boot.new_key} was written after corosync started, which may still use an older key"
    for name in ("corosync", "pacemaker"):
        unit = unit_of(node.facts.get(Services), name)
        if not unit or unit.name not in boot.edited_units:
            continue
        for override in unit.overrides:
            if override.line.startswith(("Exec", "Condition", "Assert", "Requi", "BindsTo")):
                yield f"{name} has not been started since {override.path} set {override.line}"


def _unchecked(node: ExaminedNode) -> Iterator[str]:
    for kind, part in _NEEDED_FACTS.items():
        if isinstance(fact := node.facts.get(kind), Unknown):
            yield f"{part}: {'not in the input' if fact.kind is Missing.NOT_GIVEN else fact.why}"
    rules, boot = node.facts.get(BootFirewall), node.fact(NextBoot)
    units = (node.fact(FirewallUnits) or FirewallUnits()).units
    # ufw and firewalld store their rules themselves, so those of the next boot are known while they run.
    if isinstance(rules, Unknown):
        for unit in units:
            if unit.starts_at_boot and not (
                unit.active and unit.name.startswith(("ufw", "firewalld"))
            ):
                yield f"the rules that {unit.name} loads at boot"
    if boot and boot.unstored_addresses is None:
        yield "its addresses: hadoctor found no network configuration"
    service = unit_of(node.facts.get(Services), "pacemaker")
    if node.fact(Services) and (service is None or service.enabled is None):
        yield "whether pacemaker starts at boot"
