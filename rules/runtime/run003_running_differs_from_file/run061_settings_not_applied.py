"""# RUN061 settings-not-applied

corosync.conf has other settings than the running corosync.

## Why

Somebody has changed the file without a reload, or has changed the running corosync alone (`corosync-cmapctl -s`).

`corosync-cfgtool -R` applies most settings. It makes *all* nodes read their files and keys, so make both the same
on every node first, and run it once. Some settings, such as `transport` and `ip_version`, change only when corosync is
stopped on all nodes and started again.

## When to ignore it

While you roll out a change.

## Bad

```corosync two-nodes
totem {
    version: 2
    token: 10000
}
```
```facts two-nodes
{"RunningMap": {"keys": {"totem.version": "2", "totem.token": "3000"}}}
```

## Good

```corosync two-nodes
totem {
    version: 2
    token: 10000
}
```
```facts two-nodes
{"RunningMap": {"keys": {"totem.version": "2", "totem.token": "10000"}}}
```

## Sources

* corosync-cfgtool(8), cmap_keys(7)
* the daemon, with a changed file and after a reload
"""

from hadoctor.command import in_order, instruction
from hadoctor.defect import Drift
from hadoctor.facts import Unknown
from hadoctor.facts.node.config_drift import Difference, differences
from hadoctor.facts.node.dangerous_steps import ha_pause
from hadoctor.facts.node.processes import COROSYNC_CONF, Stack
from hadoctor.facts.node.proxmox_ve import PROXMOX_CONF, HaStatus, Proxmox, may_use_ha
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Applicability, Finding, Fix, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Requires
from hadoctor.phrase import listed, repair_step
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.source import Span
from hadoctor.thing import node

from . import CMAPCTL, is_alone

MAX_DIFFERENCES = 20


@rule(
    "RUN061",
    severity=Severity.WARNING,
    when=When.NOW_WITHOUT_OUTAGE,
    layer="corosync",
    shows=Condition.STALE_SETTINGS,
)
def settings_not_applied(
    corosync: Corosync,
    running: RunningMap,
    stack: Stack | Unknown,
    proxmox: Proxmox,
    ha_status: HaStatus | Unknown,
    sockets: Sockets | Unknown,
) -> Findings:
    process = None if isinstance(stack, Unknown) else stack.corosync
    if process and process.config_path not in ("", COROSYNC_CONF):
        return
    # The changes that need a stop of the whole cluster come first.
    changes = sorted(
        differences(corosync, running, sockets),
        key=lambda change: change.required_action < Requires.FULL_STOP,
    )
    if changes:
        # If the other nodes run with what the file says, they cannot work with this one.
        is_isolated = is_alone(corosync, running) and any(
            change.required_action is Requires.FULL_STOP for change in changes
        )
        # Corosync drops the packets of a node that it does not know.
        added = () if is_isolated else _added_nodes(corosync, running)
        moved = () if is_isolated else _moved_nodes(corosync, running)
        causes = Condition.CUT_OFF | Condition.PACKETS_REJECTED if is_isolated else Condition.NONE
        why = "the cluster will behave differently after the next restart"
        if is_isolated:
            why = "this node is alone, and cannot work with nodes that run with the settings in the file"
        elif moved:
            why = f"{listed(moved)} is missing, and the running corosync uses another address for it than the file"
            causes = Condition.CUT_OFF
        elif added:
            why = f"the running corosync does not know {listed(added)}, which therefore cannot join"
            causes = Condition.NODE_ABSENT
        places = [_place_of(change, running) for change in changes]
        more = f" (and {len(changes) - 1} more)" if len(changes) > 1 else ""
        yield Finding(
            f"corosync is not using the settings in this file: {changes[0]}{more}",
            at=places[0],
            notes=tuple(Note(at, str(change)) for change, at in zip(changes, places, strict=True))[
                1:MAX_DIFFERENCES
            ],
            why=why,
            fix=Fix(
                _remedy(max(change.required_action for change in changes), proxmox, ha_status),
                (),
                Applicability.GUIDED,
            ),
            # Tells the repair that the running settings differ from the file.
            data=Drift(),
            about=tuple(map(node, moved or added)),
            causes=causes,
        )


def _added_nodes(corosync: Corosync, running: RunningMap) -> tuple[str, ...]:
    """Returns the names of the nodes that are in the file but unknown to the running corosync."""
    if corosync.transport == "udp" or not running.nodes:
        return ()
    ids, names = {known.nodeid for known in running.nodes}, {known.name for known in running.nodes}
    new = (
        configured
        for configured in corosync.nodes
        if configured.nodeid and configured.nodeid not in ids
    )
    return tuple(added.name.text for added in new if added.name and added.name.text not in names)


def _moved_nodes(corosync: Corosync, running: RunningMap) -> tuple[str, ...]:
    """Returns the names of the missing nodes that have none of their running addresses in the file."""
    written = {
        configured.nodeid: {entry.text for entry in configured.addresses.values()}
        for configured in corosync.nodes
    }
    return tuple(
        known.name
        for known in running.nodes
        if running.member_ids
        and known.nodeid not in running.member_ids
        and written.get(known.nodeid)
        if written[known.nodeid].isdisjoint(running.addresses(known).values())
    )


def _place_of(difference: Difference, running: RunningMap) -> Span:
    """Returns the line of the file that differs, or else the command output that shows the running value."""
    if difference.entry:
        return difference.entry.span
    if running.keys.get(difference.key) == difference.running:
        return evidence(CMAPCTL, running.line(difference.key))
    return evidence("ss -a -u -n -p", f"corosync: port {difference.running}")


def _remedy(required_action: Requires, proxmox: Proxmox, ha_status: HaStatus | Unknown) -> str:
    distribute = (
        f"save it as {PROXMOX_CONF} with a higher config_version"
        if proxmox.present
        else "copy it to all nodes"
    )
    condition = "if the file is right"
    first = instruction(distribute, condition=condition)
    reload = in_order(first, repair_step("then reload it with"))
    if required_action is Requires.DEVICE_RESTART:
        return in_order(reload, "and restart corosync-qdevice on each")
    if required_action < Requires.DEVICE_RESTART:
        return reload
    restart = (
        "restart the cluster software on one node at a time"
        if required_action is Requires.ROLLING_RESTART
        else "stop corosync on all nodes and start it again"
    )
    if not proxmox.present:
        return in_order(first, repair_step(f"then {restart} with"))
    step = f"{distribute}, then {restart}"
    if not may_use_ha(ha_status):
        return instruction(step, condition=condition)
    pause = ha_pause(condition=condition)
    return in_order(pause.begin, f"Then, {condition}, {step}.", pause.end)
