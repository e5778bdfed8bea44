"""Says how a person finds and promotes the newest copy of a database, if its agent offers none."""

from __future__ import annotations

from hadoctor.command import Command, sh
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.replication import PAF_PRIMARY, Replication, score_attribute
from hadoctor.phrase import listed

_WAL_POSITION = (
    "as postgres: psql -Atc"
    " \"SELECT greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0'\""
)
_POSITIONS = {
    "paf": _WAL_POSITION,
    "pgsql": _WAL_POSITION,
    "redis": "master_repl_offset in: redis-cli info replication",
    "mysql": "SELECT @@gtid_current_pos, or in MySQL @@gtid_executed",
}
"""How to read the position of a copy, by `Replication.kind`."""


def how_to_find_newest(replication: Replication, cluster: ClusterState) -> str:
    """Returns how to compare the copies. That is empty unless a person has to choose: the agent offers no
    copy, and does not know which one is current."""
    is_offered = any((copy.score or 0) > 0 for copy in replication.copies)
    if is_offered or replication.current or replication.kind not in _POSITIONS:
        return ""
    running = [copy.node for copy in replication.replicas]
    members = (node.name for node in cluster.nodes if node.type == "member")
    others = [name for name in members if name not in running]
    if others and any(copy.why_not_promotable for copy in replication.replicas):
        # The agent has seen these replicas fall behind a primary that is now missing.
        return ""
    compare = f"compare the position on {listed(running)} ({_POSITIONS[replication.kind]})"
    if others:
        return f"first start any instance on {listed(others)}, which may be newer; {compare}"
    return compare


def promotion_command(replication: Replication, node: str) -> Command:
    """Returns the command after which the cluster promotes the copy on a node."""
    name, value = score_attribute(replication.resource), str(PAF_PRIMARY)
    if replication.kind == "pgsql":
        name, value = f"{replication.resource}-data-status", "LATEST"
    # It must be the lifetime that the agent uses, or the value would outlast the agent's next one.
    lifetime = "reboot" if replication.kind in ("redis", "mysql") else "forever"
    return sh(
        "crm_attribute --node={} --lifetime={} --name={} --update={}", node, lifetime, name, value
    )
