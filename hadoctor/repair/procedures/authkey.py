"""Corosync's key must be the same on all nodes: a node with a different key is not in the cluster."""

from collections.abc import Iterator

from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.stack import Stack
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Needs
from hadoctor.repair.context import Context, Part, Repairs, repairs
from hadoctor.repair.procedures.actions import in_effect, started_with
from hadoctor.repair.procedures.script import script
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import Copied, Install, Need, NewKey, Require, Start
from hadoctor.repair.step import Access

SECRET = Access(0o400)


@repairs("SEC005", "SEC006")
def broken_key(context: Context, corosync: Corosync, stack: Stack, site: Site) -> Repairs:
    """The key is missing or truncated on this node. Nodes on which corosync runs have it."""
    if site.peers and not _path(corosync).endswith("/"):
        yield context.procedure(
            "copy the key from another node",
            "the key must come from another node",
            *_replaced(corosync, stack, site),
        )


def _replaced(corosync: Corosync, stack: Stack, site: Site) -> Iterator[Part]:
    copy = Install((site.own,), _path(corosync), Copied(site.peers), access=SECRET)
    if stack.corosync is not None:
        yield script(site, copy)
        return
    yield script(site, *started_with(site, copy))
    yield "If no other node has a usable key, create one for all:"
    down, start = Require(Need.DOWN, site.nodes), Start(site.nodes, site.units)
    yield script(site, down, new_key(corosync, site), start)


@repairs("SEC007")
def weak_key(context: Context, corosync: Corosync, site: Site) -> Repairs:
    """This can wait until all nodes are online."""
    if not site.complete:
        return
    # Tested: corosync 3.1.7 reads the key again at a reload, without losing a member.
    reload = corosync.transport == "knet" and corosync.target.since("3.1")
    applied = in_effect(site, Needs.RELOAD if reload else Needs.FULL_STOP, new_key(corosync, site))
    yield context.procedure(
        "create a new key for all nodes",
        "all nodes need it at the same time",
        script(site, Require(Need.MEMBERS, site.nodes), *applied),
    )


def new_key(corosync: Corosync, site: Site) -> Install:
    return Install(site.nodes, _path(corosync), NewKey(site.nodes[0]), access=SECRET)


def _path(corosync: Corosync) -> str:
    return corosync.text("totem.keyfile") or AUTHKEY
