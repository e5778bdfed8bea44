"""# CLU020 boot-differs

Some nodes rejoin the cluster after a reboot, others do not.

## Why

After a power failure, or after it has been fenced, a node without corosync at boot stays away until somebody starts it.
As long as nobody notices, the cluster has one node less. Either way can be right, but rarely both in one cluster.

The same goes for pacemaker, and for sbd and corosync-qdevice if they run on any node.

## When to ignore it

While a node is under repair.

## Bad

```peers n1-n2
{
  "n1": {"Services": {"services": [{"name": "corosync", "enabled": true}]}},
  "n2": {"Services": {"services": [{"name": "corosync", "enabled": false}]}}
}
```

## Good

```peers n1-n2
{
  "n1": {"Services": {"services": [{"name": "corosync", "enabled": false}]}},
  "n2": {"Services": {"services": [{"name": "corosync", "enabled": false}]}}
}
```

## Sources

* systemctl(1): enable
"""

from hadoctor.command import instruction, sh
from hadoctor.facts.node.services import Services
from hadoctor.facts.peers import Peers
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import daemon

from ._sides import ValueGroup, group_by_value, group_locations, node_things

EFFECT_IF_NOT_STARTED = {
    "corosync": "stays out of the cluster",
    "pacemaker": "runs no resources",
    "sbd": "cannot fence itself",
    "corosync-qdevice": "gets no vote from the quorum device",
}
OPTIONAL_SERVICES = ("sbd", "corosync-qdevice")
"""Services that are often installed but not used."""


@rule("CLU020", severity=Severity.WARNING, layer="host", clues=Condition.NOT_STARTED_AT_BOOT)
def boot_differs(peers: Peers) -> Findings:
    known = peers.with_fact(Services)
    differing: dict[tuple[ValueGroup, ...], list[str]] = {}
    for name in EFFECT_IF_NOT_STARTED:
        units = (services.get(name) for _, services in known)
        if name in OPTIONAL_SERVICES and not any(
            unit and unit.active_state == "active" for unit in units
        ):
            continue
        answers = ((peer, _starts_at_boot(services, name)) for peer, services in known)
        if groups := group_by_value(
            (peer, starts) for peer, starts in answers if starts is not None
        ):
            differing.setdefault(groups, []).append(name)
    for groups, names in differing.items():
        yield _boot_finding(groups, names)


def _boot_finding(groups: tuple[ValueGroup, ...], names: list[str]) -> Finding:
    disabled, enabled = sorted(groups, key=lambda group: bool(group.value))
    command = sh("systemctl is-enabled -- {}", names[0])
    return Finding(
        f"{listed(names)} start{'s' if len(names) == 1 else ''} at boot on {enabled.names},"
        f" but not on {disabled.names}",
        *group_locations(
            groups,
            lambda peer: peer.evidence(command, "enabled" if peer in enabled.peers else "disabled"),
        ),
        why=f"after a reboot, the node {EFFECT_IF_NOT_STARTED[names[0]]} until somebody starts"
        f" {listed(names)}",
        fix=guided(instruction("", sh("systemctl enable -- {}", names), node=disabled.names)),
        about=(*node_things(disabled.peers), *map(daemon, names)),
    )


def _starts_at_boot(services: Services, name: str) -> bool | None:
    """Returns whether the service starts at boot, or None if that is unknown. Pacemaker's unit also starts
    corosync."""
    service = services.get(name)
    if service is None or service.enabled is None:
        return None
    pulled_in = name == "corosync" and services.systemd and _starts_at_boot(services, "pacemaker")
    return service.enabled or bool(pulled_in)
