"""Plans to replace a missing, truncated or weak authkey."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.outdated_key import reload_reads_key
from hadoctor.facts.node.processes import Stack
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Requires
from hadoctor.repair.planners.cluster_context import ClusterContext
from hadoctor.repair.planners.context import Context, Repairs, repairs
from hadoctor.repair.planners.restarts import activate, start_with
from hadoctor.repair.planners.script import script
from hadoctor.repair.procedure import ProcedurePart
from hadoctor.repair.rollout.actions import Install, Need, NewKey, PeerCopy, Require, Start
from hadoctor.repair.step import Access

KEY_MODE = Access(0o400)


@repairs("SEC005", "SEC006")
def get_key(context: Context, corosync: Corosync, stack: Stack, cluster: ClusterContext) -> Repairs:
    """Replaces a missing or truncated key with that of a node on which corosync runs."""
    if cluster.peers and not key_path(corosync).endswith("/"):
        yield context.procedure(
            "copy the key from another node",
            "the key must come from another node",
            *_replace_key_parts(corosync, stack, cluster),
        )


def _replace_key_parts(
    corosync: Corosync, stack: Stack, cluster: ClusterContext
) -> Iterator[ProcedurePart]:
    copy = Install((cluster.local,), key_path(corosync), PeerCopy(cluster.peers), access=KEY_MODE)
    if stack.corosync is not None:
        yield script(cluster, copy)
        return
    yield script(cluster, *start_with(cluster, copy))
    yield "If no other node has a usable key, create one for all:"
    down, start = Require(Need.DOWN, cluster.nodes), Start(cluster.nodes, cluster.units)
    yield script(cluster, down, new_key(corosync, cluster), start)


@repairs("SEC007")
def replace_weak_key(context: Context, corosync: Corosync, cluster: ClusterContext) -> Repairs:
    """Creates a new key for all nodes. This can wait until all are online."""
    if not cluster.all_are_members:
        return
    needs = Requires.RELOAD if reload_reads_key(corosync) else Requires.FULL_STOP
    applied = activate(cluster, needs, new_key(corosync, cluster))
    yield context.procedure(
        "create a new key for all nodes",
        "all nodes need it at the same time",
        script(cluster, Require(Need.MEMBERS, cluster.nodes), *applied),
    )


def new_key(corosync: Corosync, cluster: ClusterContext) -> Install:
    return Install(cluster.nodes, key_path(corosync), NewKey(cluster.nodes[0]), access=KEY_MODE)


def key_path(corosync: Corosync) -> str:
    return corosync.text("totem.keyfile") or AUTHKEY
