"""Corosync's key must be the same on all nodes: a node with a different key is not in the cluster."""

from hadoctor.command import Command, sh
from hadoctor.facts.node.stack import Stack
from hadoctor.model.corosync import Corosync
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.procedures.new_conf import RELOAD, down, fetched, members, restarted
from hadoctor.repair.procedures.on_nodes import all_or_nothing, on_each, remote, send
from hadoctor.repair.procedures.site import Site

KEY = "/etc/corosync/authkey"


@repairs("SEC005", "SEC006")
def broken_key(context: Context, corosync: Corosync, stack: Stack, site: Site) -> Repairs:
    """The key is missing or truncated on this node. Nodes on which corosync runs have it."""
    path = corosync.text("totem.keyfile") or KEY
    if path.endswith("/"):
        return
    new = f"{path}.new"
    runs = stack.corosync is not None
    take = sh("chown -- root:root {0} && chmod -- 0400 {0} && mv -- {0} {1}", new, path)
    if site.peers:
        yield context.procedure(
            "copy the key from another node",
            "hadoctor does not read or send the key",
            sh("$ {}", fetched(site, path, new)),
            sh("$ {}", take) if runs else sh("$ {} && {}", take, site.start),
            "$ corosync-quorumtool -s",
            *(() if runs else _for_all(site, path, new)),
        )


def _for_all(site: Site, key: str, new: str) -> tuple[str, str]:
    return (
        "If no other node has a usable key, create one for all. This stops if corosync runs on a node:",
        "$ "
        + all_or_nothing(
            down(site),
            *_made(site, new),
            _placed(site, key, new),
            on_each(site.every, remote(site.start)),
        ),
    )


@repairs("SEC007")
def weak_key(context: Context, corosync: Corosync, site: Site) -> Repairs:
    """This can wait until all nodes are online."""
    if not site.complete:
        return
    key = corosync.text("totem.keyfile") or KEY
    new = f"{key}.new"
    made, placed = [members(site), *_made(site, new)], _placed(site, key, new)
    # Tested: corosync 3.1.7 reads the key again at a reload, without losing a member.
    reload = corosync.transport == "knet" and corosync.target.since("3.1")
    lines = (
        ["$ " + all_or_nothing(*made, placed, RELOAD), "$ corosync-quorumtool -s"]
        if reload
        else restarted(site, made, placed)
    )
    yield context.procedure(
        "create a new key for all nodes",
        "all nodes need it at the same time",
        *lines,
    )


def _made(site: Site, new: str) -> list[Command]:
    copy = [on_each(site.peers, send(site.peers, new, "400"))] if site.peers else []
    return [sh("corosync-keygen -k {}", new), *copy]


def _placed(site: Site, key: str, new: str) -> Command:
    return on_each(site.every, remote(sh("mv -- {} {}", new, key)))
