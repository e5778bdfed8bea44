"""# CON006 colocation-without-order

A resource is not ordered after the disk, file system or other resource that it needs, or not colocated with it.

## Why

A colocation defines where, an order defines when; neither implies the other. Without an order, the file
system is mounted before DRBD is promoted or the volume group is active. The start fails, and often bans the
node. With only an order, both may run on different nodes. Groups, sets and chains of constraints count.

A resource needs a disk (DRBD or a volume) or a file system if one of its paths is on it. A file system on
`/dev/...`, a volume or a virtual machine also needs the disk that a constraint ties it to.

The pairs of agents that CON180 lists count too. A service that listens on an address of the cluster, and the
probe of Azure's load balancer, need only a colocation with the address. A colocation of -INFINITY that
keeps such a pair apart is reported in any part of a configuration.

## When to ignore it

If the two are on different disks and are colocated for other reasons.

## Bad

```crm
primitive disk ocf:linbit:drbd params drbd_resource=r0
ms disks disk meta notify=true
primitive fs Filesystem params device=/dev/drbd0 directory=/srv fstype=xfs
colocation fs-with-disk inf: fs disks:Master
property stonith-enabled=true
```

## Good

```crm
primitive disk ocf:linbit:drbd params drbd_resource=r0
ms disks disk meta notify=true
primitive vg LVM-activate params vgname=vg1 vg_access_mode=system_id
primitive fs Filesystem params device=/dev/vg1/data directory=/srv fstype=xfs
group storage vg fs
colocation storage-with-disk inf: storage disks:Master
order disk-then-storage Mandatory: disks:promote storage:start
property stonith-enabled=true
```

## Sources
* Pacemaker Explained, "Constraints"
* DRBD user's guide, "Integrating DRBD with Pacemaker clusters"
"""

from hadoctor.finding import Finding, FindingKind, Note, Reach, Severity
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.completeness import has_all_constraints
from hadoctor.model.pacemaker.constraint_graphs import is_ordered_before
from hadoctor.model.pacemaker.constraints import INFINITY, Location
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.needs import STORAGE, Need, needs
from hadoctor.model.pacemaker.node_attributes import placed_by_service_state
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import (
    ColocatedResources,
    ConstraintPair,
    colocation_pairs,
    constrained_resources,
)
from hadoctor.model.pacemaker.resources import PROMOTED_ROLES
from hadoctor.rule import Findings, rule


@rule("CON006", severity=Severity.WARNING, depends_only_on=Reach.REPORTED_STATEMENTS)
def colocation_without_order(pacemaker: Pacemaker) -> Findings:
    is_complete = has_all_constraints(pacemaker)
    bans = {
        frozenset((pair.follower.outermost, pair.leader.outermost)): pair
        for pair in pacemaker.cached(colocation_pairs)
        if _keeps_apart(pair)
    }
    if not is_complete and not bans:
        return
    reported = set()
    for need in pacemaker.cached(needs):
        user, provider = need.user, need.provider
        outer_ids = (user.outermost.id, provider.outermost.id)
        if outer_ids in reported:
            continue
        roles = pacemaker.cached(ColocatedResources).roles(user, provider)
        if is_complete and not roles and _mounts_drbd(need):
            continue  # RES037 reports this.
        ban = bans.get(frozenset((user.outermost, provider.outermost)))
        # CON005 reports a pair that is also kept together.
        if ban and need.is_shown_by_settings and roles <= {"unpromoted"}:
            reported.add(outer_ids)
            yield _ban_finding(need, ban)
        elif is_complete and (
            finding := _check_constraints(pacemaker, need, is_colocated=bool(roles))
        ):
            reported.add(outer_ids)
            yield finding


def _mounts_drbd(need: Need) -> bool:
    return need.path.startswith("/dev/drbd") and is_agent(need.user, "ocf:heartbeat:Filesystem")


def _check_constraints(pacemaker: Pacemaker, need: Need, *, is_colocated: bool) -> Finding | None:
    """Returns a finding if the colocation or the order of the two resources is missing."""
    is_unordered = _lacks_order(pacemaker, need)
    is_apart = not is_colocated and _needs_colocation(pacemaker, need)
    if not (is_unordered or is_apart):
        return None
    user = need.user.id
    provider = need.provider.outermost.id
    missing = "disk" if need.what == STORAGE else need.what
    why = f"'{user}' can start before its {missing} is available, and fail"
    remedies = []
    if is_apart:
        why = f"'{user}' can start on a node without its {missing}"
        remedies.append(f"a colocation of '{user}' with '{provider}'")
    if is_unordered:
        remedies.append(f"an order constraint: '{provider}', then '{user}'")
    return Finding(
        f"'{user}' {_describe_fault(need, is_unordered=is_unordered, is_apart=is_apart)}",
        need.constraint.span if need.constraint else need.user.id_at,
        why=why,
        fix=fix(f"add {', and '.join(remedies)}"),
        kind=FindingKind.MISTAKE if pacemaker.is_complete else FindingKind.ADVICE,
    )


def _lacks_order(pacemaker: Pacemaker, need: Need) -> bool:
    # If the two are ordered the wrong way round, CON180 reports that.
    return (
        need.needs_order
        and is_ordered_before(pacemaker, need.provider, need.user) is False
        and is_ordered_before(pacemaker, need.user, need.provider) is False
    )


def _needs_colocation(pacemaker: Pacemaker, need: Need) -> bool:
    """Returns False if either resource runs everywhere, or if locations place them."""
    user, provider = need.user, need.provider
    runs_everywhere = user.clone or (provider.clone and not provider.promotable)
    if runs_everywhere or len(pacemaker.nodes) == 1:
        return False
    if need.constraint:
        return True
    if pacemaker.cached(_located).issuperset((user.outermost.id, provider.outermost.id)):
        return False
    return user.outermost.id not in pacemaker.cached(placed_by_service_state)


def _located(pacemaker: Pacemaker) -> set[str]:
    return constrained_resources(pacemaker, Location)


def _describe_fault(need: Need, *, is_unordered: bool, is_apart: bool) -> str:
    provider = need.provider.outermost.id
    if is_unordered and is_apart:
        return f"needs '{provider}' but is neither colocated with it nor ordered after it"
    if not need.needs_order:
        return f"needs '{provider}' but is not colocated with it"
    if is_apart:
        return f"is ordered after '{provider}' but not colocated with it"
    if need.constraint:
        return f"is colocated with '{provider}' but not ordered after it"
    purpose = f"for '{need.path}'" if need.path else f"as its {need.what}"
    return f"needs '{provider}' {purpose} but is not ordered after it"


def _keeps_apart(pair: ConstraintPair) -> bool:
    """Returns whether a colocation forbids two resources to be active on one node. To avoid an unpromoted
    instance is to run with the promoted one."""
    roles = {
        (member.role or "started").lower() for member in (pair.follower_member, pair.leader_member)
    }
    is_ban = pair.score == -INFINITY and not pair.constraint.sets
    return is_ban and roles <= {"started", *PROMOTED_ROLES}


def _ban_finding(need: Need, ban: ConstraintPair) -> Finding:
    user, provider = need.user, need.provider.outermost
    return Finding(
        f"'{user.id}' needs '{provider.id}' on its node, but a colocation keeps them apart",
        need.constraint.span if need.constraint else user.id_at,
        (Note(ban.constraint.span, "its score is -INFINITY"),),
        why=f"'{user.id}' can only run on a node without its {need.what}",
        fix=fix("change the score of the colocation to INFINITY"),
        kind=FindingKind.MISTAKE,
    )
