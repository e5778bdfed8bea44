"""# RES026 drbd-wiring

A DRBD resource is not a promotable clone, or the settings of its clone are wrong.

## Why

`ocf:linbit:drbd` requires `notify=true`, at most one instance and one promotion per node, and at most two
promoted instances. Otherwise it reports a configuration error and does not start. Outside a promotable clone
it is never promoted, so nobody can write. Two promoted sides need a file system for several nodes.

## When to ignore it

For `promoted-max=2`, if the layer above prevents two nodes from writing to the same place.

## Bad

```crm
node a
node b
primitive data ocf:linbit:drbd params drbd_resource=r0
clone data-clone data meta promotable=true clone-max=2
property no-quorum-policy=stop
```

## Good

```crm
node a
node b
primitive data ocf:linbit:drbd params drbd_resource=r0
clone data-clone data meta promotable=true promoted-max=1 clone-max=2 notify=true
property no-quorum-policy=stop
```

## Sources
* ocf:linbit:drbd of drbd-utils 9.22: what it checks before it starts
"""

from collections.abc import Iterator

from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.clone_requirements import set_meta, unmet_requirements
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting, setting_text
from hadoctor.phrase import AGENT_ERROR
from hadoctor.rule import Findings, Reach, rule

CLUSTER_FILE_SYSTEMS = {"gfs2", "ocfs2", "lustre"}
DUAL_PRIMARY_AGENTS = {
    "VirtualDomain",
    "Xen",
    "controld",
    "lvmlockd",
    "clvm",
    "o2cb",
    "iSCSILogicalUnit",
}
"""Agents that can use a device which is writable on two nodes."""


@rule("RES026", severity=Severity.ERROR)
def drbd_wiring(pacemaker: Pacemaker) -> Findings:
    for service in pacemaker.services:
        if not is_agent(service, "ocf:linbit:drbd"):
            continue
        clone = service.clone
        if service.promotable is False and (clone is not None or pacemaker.is_complete):
            yield _drbd_finding(
                service if clone is None else clone,
                None if clone is None else clone.own_meta.get("promotable"),
                f"DRBD resource '{service.id}' is not in a promotable clone",
                "the resource will never be promoted, so no node can write to the device",
                missing="promotable" if clone is not None and clone.kind == "clone" else "",
            )
        elif clone is not None and clone.kind in ("clone", "master"):
            yield from _check_clone(pacemaker, service, clone)


def _check_clone(pacemaker: Pacemaker, drbd: Resource, clone: Resource) -> Iterator[Finding]:
    """Yields findings for clone settings that the agent of drbd-utils 9.22 rejects, and for a needless dual
    primary."""
    for required, setting, _ in unmet_requirements(pacemaker, drbd):
        if setting is None or required.name == "notify":
            message = f"'{clone.id}': DRBD requires notify=true"
            yield _drbd_finding(clone, clone.own_meta.get("notify"), message, missing="notify")
            continue
        limit = f"{setting.name}={max(required.allowed_values)}"
        requirement = (
            f"allows {limit} at most" if required.allowed_values[1:] else f"requires {limit}"
        )
        message = f"'{clone.id}': DRBD {requirement}, not '{setting.value}'"
        yield _drbd_finding(clone, setting, message)._replace(reach=Reach.REPORTED_STATEMENTS)
    promoted_max = clone.meta("promoted-max") or clone.meta("master-max")
    count = values.integer(setting_text(promoted_max)) or 1
    if (
        promoted_max is not None
        and count == 2
        and pacemaker.is_complete
        and not _supports_dual_primary(pacemaker)
    ):
        yield _drbd_finding(
            clone,
            promoted_max,
            f"'{clone.id}': {promoted_max.name} is 2, but no resource here supports two writable nodes",
            "mounting an ordinary file system on two nodes corrupts it",
            Severity.WARNING,
        )


def _drbd_finding(
    owner: Resource,
    setting: Setting | None,
    message: str,
    why: str = AGENT_ERROR,
    severity: Severity | None = None,
    missing: str = "",
) -> Finding:
    """Returns a finding at the setting, or at its owner if it is not set.

    `missing` names the boolean meta attribute that the fix sets to true."""
    repair = set_meta(owner, missing, "true") if missing else None
    at = owner.id_at if setting is None else setting.at
    return Finding(message, at, why=why, severity=severity, fix=repair)


def _supports_dual_primary(pacemaker: Pacemaker) -> bool:
    """Returns whether some resource can use a device that two nodes write to."""
    for service in pacemaker.services:
        if service.agent is not None and (
            service.agent.type in DUAL_PRIMARY_AGENTS or service.agent.class_ != "ocf"
        ):
            return True
        if setting_text(service.param("fstype")).lower() in CLUSTER_FILE_SYSTEMS:
            return True
    return False
