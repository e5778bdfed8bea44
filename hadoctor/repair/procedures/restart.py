"""Restarts the cluster services on a node if some of its daemons are missing, while the other nodes
continue."""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.stack import Stack
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.procedures.actions import all_stopped, emptied, in_turn
from hadoctor.repair.procedures.on_nodes import remote
from hadoctor.repair.procedures.script import script
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import Action, Need, Require, WhileStopped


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
            "If they do:",
            script(site, WhileStopped((site.own,), site.units)).after_a_decision(),
            cures=cures,
        )
        return
    helper = helpers[0]
    members = [Require(Need.MEMBERS, site.nodes)] if site.complete else []
    yield context.procedure(
        title,
        why,
        f"{helper} must have a fence device for {name}:",
        "$ " + remote(sh("stonith_admin --list {}", name), helper),
        script(site, *members, emptied(site, site.own), asking=helper),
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
    """If no other node reaches this one, a restart affects none of them. But it may still be a
    member through another link."""
    own, member = (site.own,), site.complete and bool(site.peers)
    actions: tuple[Action, ...] = Require(Need.OUTSIDE, own), WhileStopped(own, site.units)
    if member:
        restart = in_turn(site, own) if site.can_spare_a_node else all_stopped(site)
        actions = Require(Need.MEMBERS, site.nodes), *restart
    stops = stack.pacemaker is not None and not member
    yield context.procedure(
        "restart corosync on this node",
        "it stops the services on this node" if stops else "it stops corosync",
        "First correct the addresses of this node in /etc/hosts or corosync.conf. Then:",
        script(site, *actions).after_a_check(),
        "$ corosync-cfgtool -s",
    )
