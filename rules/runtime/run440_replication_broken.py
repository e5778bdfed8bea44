"""# RUN440 replication-broken

A replica runs, but does not follow its primary.

## Why

Pacemaker shows such a replica as healthy. But new data is only on the primary. If that fails, either nothing is
promoted, or a replica with old data is, and the latest writes are lost.

hadoctor reads the promotion scores and attributes of the agents for PostgreSQL, MySQL and HANA, and asks DRBD, and
Redis on its socket. It asks MySQL and MariaDB only before planned work, as with `plan --stop`.
Of any other agent it only knows whether it forbids the promotion of every replica.

A replica that is catching up is only mentioned, unless its log shows that its replication fails, or its agent
forbids the promotion of every replica.

If the agent offers no copy for promotion, `diagnose` and `why` say how to find the newest one, and print the command that
promotes it. They never run it. **Promoting a stale replica loses data.** So `why` offers no remedy that would do so,
`plan` warns, and drills and repairs refuse.

The agent's information can be one monitor interval old. With a bundle or pasted text, `plan` has nothing else.
After a start or a failover, hadoctor gives a replica 15 s to connect, plus one monitor interval if it relies on the
agent.

This rule also reports a fence constraint of DRBD (`drbd-fence-by-handler-…`) that is left over. That needs DRBD to be
connected to all its peers, with all disks up to date. In any other state, removing the constraint can lose writes,
so `why` and `plan` warn of that.

The query of DRBD was tested with DRBD 8.4. For DRBD 9, it was only read against the source of drbd-utils.

## When to ignore it

While you rebuild the replica.

## Bad

```crm
primitive db pgsql params rep_mode=sync
clone dbs db meta promotable=true
```
```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "db", "agent": "ocf:heartbeat:pgsql", "role": "Promoted", "nodes": ["node1"]},
                {"id": "db", "agent": "ocf:heartbeat:pgsql", "role": "Unpromoted", "nodes": ["node2"]}],
  "attributes": [{"node": "node2", "name": "db-data-status", "value": "DISCONNECT"}]
}}
```

## Good

```crm
primitive db pgsql params rep_mode=sync
clone dbs db meta promotable=true
```
```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "db", "agent": "ocf:heartbeat:pgsql", "role": "Promoted", "nodes": ["node1"]},
                {"id": "db", "agent": "ocf:heartbeat:pgsql", "role": "Unpromoted", "nodes": ["node2"]}],
  "attributes": [{"node": "node2", "name": "db-data-status", "value": "STREAMING|SYNC"}]
}}
```

## Sources

* the agents pgsql, mysql and redis of resource-agents 4.12, pgsqlms of PAF 2.3, and drbd of drbd-utils
* SAPHanaSR-showAttr(8)
"""

import re

from hadoctor.command import in_order, prefixed, sh
from hadoctor.facts import Unknown
from hadoctor.facts.logs.service_errors import first_errors
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.replication import (
    CopyState,
    DataCopy,
    ReplicaReport,
    ReplicaReports,
    Replication,
    Replications,
)
from hadoctor.facts.node.shell import shell_of
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, Unchecked, guided
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node, resources

_LACKS_HISTORY = re.compile(
    r"has already been removed|system identifier differs|not a child of this server|forked off current"
    r"|not in this server's history|is behind recovery timeline|ahead of the WAL flush position"
)
"""Matches the errors of a replica that cannot catch up any more. A rebuild cures no other error, and discards
a copy of the data."""
_NO_PRIMARY_KNOWN = "no-such-master"
"""The agent of Redis points a replica to this host until it is notified of a promotion."""


@rule(
    "RUN440",
    severity=Severity.WARNING,
    since="0.3",
    layer="resources",
    when=When.NOW,
    always_in_overview=True,
    shows=Condition.DIVERGING,
)
def replication_broken(
    replications: Replications,
    cluster: ClusterState,
    reports: ReplicaReports | Unknown,
    drbd: Drbd | Unknown,
    identity: Identity | Unknown,
) -> Findings:
    clones = {item.id: (*item.first.parents, item.id)[0] for item in by_resource(cluster)}
    failed = {
        (without_instance_number(instance.id), name)
        for instance in cluster.resources
        if instance.failed and not instance.ignored
        for name in instance.nodes
    }
    unmanaged = {without_instance_number(item.id) for item in cluster.resources if not item.managed}
    knows_drbd = isinstance(drbd, Drbd) and bool(drbd.resources)
    for replication in replications.by_id.values():
        if replication.leftover_fence:
            yield _leftover_fence(replication, identity)
        # Other rules report DRBD if its own state is known, and HANA in a pasted status.
        has_own_rule = {
            "drbd": knows_drbd and not _has_only_bad_peer(replication, drbd, reports),
            "hana": cluster.is_pasted,
        }
        if replication.primaries and not has_own_rule.get(replication.kind):
            for copy in replication.replicas:
                if (replication.resource, copy.node) in failed:
                    continue  # RUN006 reports the failure, and the log may be that of a dead process.
                # If the replica's node was examined too, the finding is left to that node, as only it has
                # the log.
                if isinstance(reports, Unknown) or copy.node not in reports.other_nodes:
                    clone = clones[replication.resource]
                    yield from _judge_replica(replication, copy, reports, clone, unmanaged)


def _leftover_fence(replication: Replication, identity: Identity | Unknown) -> Finding:
    fence, primaries = replication.leftover_fence, listed(replication.primaries)
    removal = shell_of(identity).delete_constraint(fence)
    return Finding(
        f"location '{fence}' is left over, although DRBD is connected and all disks are up to date",
        evidence("cibadmin --query", f'id="{fence}"'),
        why=f"if {primaries} fails, no node that the constraint bans will be promoted"
        if primaries
        else "",
        fix=guided("check DRBD's unfence handler, and remove the constraint", removal),
        about=resources(replication.resource),
    )


def _has_only_bad_peer(
    replication: Replication, drbd: Drbd | Unknown, reports: ReplicaReports | Unknown
) -> bool:
    """Returns whether this node is the primary, and DRBD says that a connected secondary is not current. The
    rules for DRBD only judge the connections and the local disks."""
    if isinstance(drbd, Unknown) or isinstance(reports, Unknown):
        return False
    if reports.node not in replication.primaries:
        return False
    peers = (peer for resource in drbd.resources for peer in resource.peers)
    return all(peer.is_connected for peer in peers) and any(
        copy.report in reports.reports and not copy.is_current for copy in replication.replicas
    )


def _judge_replica(
    replication: Replication,
    copy: DataCopy,
    reports: ReplicaReports | Unknown,
    clone: str,
    unmanaged: set[str],
) -> Findings:
    report, name = copy.report, replication.resource
    at = evidence(report.source, report.line)
    about = (*resources(name), node(copy.node))
    # Some agents forbid the promotion of single replicas by design. An empty `kind` means that only
    # promotion scores are known; then a veto only counts if no replica may be promoted.
    all_vetoed = not replication.kind and all(
        other.why_not_promotable for other in replication.replicas
    )
    is_catching_up = report.state is CopyState.CATCHING_UP
    if is_catching_up and all((other.score or 0) < 0 for other in replication.replicas):
        # Only its own log shows whether it ever will, and until then a failover is an outage.
        is_catching_up, all_vetoed = False, True
    if is_catching_up and not replication.roles_just_changed:
        yield Finding(
            f"the replica of '{name}' on {copy.node} is catching up: {report.text}",
            at,
            why="it cannot take over until it is up to date",
            severity=Severity.INFO,
            about=about,
        )
    elif report.state is CopyState.UNKNOWN and replication.kind:
        yield Unchecked(f"'{name}' on {copy.node}: {report.text or 'its agent shows no state'}", at)
    elif (
        (all_vetoed or not copy.is_current)
        and copy.why_not_promotable
        and replication.roles_just_changed
    ):
        yield Unchecked(f"'{name}' has just started or failed over; try again in a minute", at)
    elif report.state is CopyState.BROKEN or all_vetoed:
        primaries = listed(replication.primaries)
        problem = "cannot be promoted" if all_vetoed else "does not follow the primary"
        correct = f"see why in the service's log on {copy.node}"
        meanwhile = f"until then keep '{name}' promoted on {primaries}"
        if name in unmanaged:
            meanwhile = (
                f"'{name}' is unmanaged, so first check whether {primaries} is still the primary"
            )
        finding = Finding(
            f"the replica of '{name}' on {copy.node} {problem}: {copy.why_not_promotable}",
            at,
            why=_consequence(replication, copy),
            fix=guided(f"{correct}; {meanwhile}"),
            about=about,
        )
        errors = () if isinstance(reports, Unknown) else reports.errors
        # The first two fields are the resource and the node.
        for error in (error for error in errors if error[:2] == report[:2]):
            cause = (*first_errors([error.line]), error.line)[0]
            finding = finding._replace(
                message=f"the replica of '{name}' on {copy.node} {problem}: {cause}",
                at=evidence(error.source, error.line),
                notes=() if report.line == error.line else (Note(at, "its state"),),
            )
            if cure := _cure(replication, error, clone):
                finding = finding._replace(fix=guided(cure))
        yield finding


def _cure(replication: Replication, error: ReplicaReport, clone: str) -> str:
    """Returns the steps for an error that lasts even after its cause is gone; empty for any other."""
    instance = sh("--resource={} --node={}", clone, error.node)
    if _NO_PRIMARY_KNOWN in error.line:
        restart = sh("crm_resource --restart {}", instance)
        return in_order(
            f"make sure that '{clone}' has notify=true",
            prefixed("then restart the replica: ", restart),
        )
    if _LACKS_HISTORY.search(error.line):
        stop, start = sh("crm_resource --ban {}", instance), sh("crm_resource --clear {}", instance)
        return in_order(
            "rebuild the replica",
            stop,
            "then, when it has stopped, move its data directory aside, because it may have writes"
            " of its own, and copy the data directory from"
            f" {listed(replication.primaries)} (pg_basebackup); then",
            start,
        )
    return ""


def _consequence(replication: Replication, copy: DataCopy) -> str:
    primaries = listed(replication.primaries)
    if (copy.score or 0) > 0:
        return f"if {primaries} fails, the cluster may still promote {copy.node}, and lose the latest writes"
    if all(other.why_not_promotable for other in replication.replicas):
        return f"if {primaries} fails, no replica will be promoted"
    return f"{copy.node} cannot take over"
