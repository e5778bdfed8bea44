"""Restarts the cluster services on a node if some of its daemons are missing, while the other nodes
continue."""

from collections.abc import Iterator

from hadoctor.command import Command, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.stack import Stack
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.procedures.new_conf import members
from hadoctor.repair.procedures.on_nodes import all_or_nothing, remote
from hadoctor.repair.procedures.site import Site


def while_stopped(site: Site, *commands: Command) -> Iterator[str]:
    """Runs commands while the cluster is stopped on this node. They are shown after a condition,
    and so without `$`. They do nothing if another node is missing."""
    own = site.uname(site.own) or "NODE"
    away = [site.shell.standby(own), sh("crm_resource --wait")] if site.pacemaker else []
    units = ["pacemaker"] * site.pacemaker + ["corosync"]
    # systemctl returns before Pacemaker has rejoined the cluster.
    rejoined = sh("until crmadmin --dc_lookup --quiet | grep .; do sleep 1; done")
    back = [rejoined, site.shell.online(own)] if site.pacemaker else []
    yield "  " + all_or_nothing(
        members(site), *away, sh("systemctl stop -- {}", units), *commands, site.start, *back
    )


@repairs("RUN001")
def one_node(
    context: Context,
    stack: Stack,
    running: RunningMap | Unknown,
    quorum: QuorumState | Unknown,
    site: Site,
) -> Repairs:
    """Corosync and pacemakerd run, but a part of them does not."""
    if stack.corosync is None or stack.pacemaker is None:
        return
    partly = ("RUN019", "RUN020", "RUN024", "RUN025")
    cures = tuple(r for r in context.found if r.code in partly)
    if not cures:
        return
    name = site.uname(site.own)
    title = f"restart the cluster services on {name or 'this node'}"
    why = "the services on this node move or stop; if that fails, the node is fenced"
    helpers = [peer for peer in site.peers if peer not in site.missing]
    if not name or not helpers or not _spared(running, quorum):
        yield context.procedure(
            title,
            why,
            "Only do this if the other nodes have quorum without this one. Otherwise all services stop:",
            *("$ " + remote(sh("corosync-quorumtool -s"), peer) for peer in helpers),
            "If they do, stop pacemaker, restart corosync, and start both again:",
            f"  systemctl stop pacemaker; systemctl restart corosync; {site.start}",
            cures=cures,
        )
        return
    helper = helpers[0]
    away = sh("{} && crm_resource --wait --timeout=300s", site.shell.standby(name))
    yield context.procedure(
        title,
        why,
        f"{helper} must have a fence device for {name}:",
        "$ " + remote(sh("stonith_admin --list {}", name), helper),
        "Move the services away, then restart. This stops if they do not move:",
        "$ "
        + all_or_nothing(
            *([members(site, helper)] if site.complete else []),
            remote(away, helper),
            sh("systemctl stop pacemaker"),
            sh("systemctl restart corosync"),
            site.start,
        ),
        sh("$ until {}; do sleep 1; done", members(site))
        if site.complete
        else "$ corosync-quorumtool -s",
        "$ " + remote(site.shell.online(name), helper),
        cures=cures,
    )


def _spared(running: RunningMap | Unknown, quorum: QuorumState | Unknown) -> bool:
    """Whether the other nodes keep quorum without this one, as far as is known."""
    if isinstance(running, Unknown) or isinstance(quorum, Unknown) or running.own is None:
        return False
    left = quorum.total - running.own.votes
    return left >= quorum.quorum or ("2Node" in quorum.flags and left > 0)


@repairs("RUN016")
def cut_off(context: Context, stack: Stack, site: Site) -> Repairs:
    """No other node reaches this one, so a restart affects none of them."""
    pacemaker = stack.pacemaker is not None
    yield context.procedure(
        "restart corosync on this node",
        "it stops the services on this node" if pacemaker else "hadoctor does not stop corosync",
        "First correct the addresses of this node in /etc/hosts or corosync.conf. Then:",
        "  " + "; ".join(["systemctl stop pacemaker"] * pacemaker + ["systemctl restart corosync"]),
        f"  {site.start}",
        "$ corosync-cfgtool -s",
    )
