"""Plans the rollout that gives all nodes the corosync.conf of a user's file, and makes them use it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.facts.node.processes import Stack
from hadoctor.model.corosync import Corosync
from hadoctor.model.versions.wanted_conf import conf_refusals, left_to_a_person, with_cluster_key
from hadoctor.model.versions.wanted_refusals import FileRefusal, Obstacle
from hadoctor.phrase import listed
from hadoctor.repair.choose.wanted import Wanted
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.conf_checks import needs_replacing, reads_conf, why_rejected
from hadoctor.repair.observe.hosts import LiveHost, are_one_cluster, observe
from hadoctor.repair.plan.activation import converge, installs, needs_of
from hadoctor.repair.plan.script import rollout_procedure
from hadoctor.repair.work.actions import CONF, TextEdit
from hadoctor.repair.work.procedure import Procedure
from hadoctor.source import Source

TITLE = "install and activate corosync.conf"


def outdated_hosts(file: Source, hosts: Sequence[LiveHost]) -> list[str]:
    """Returns the nodes whose file or running corosync differs from a file in its meaning."""
    return [host.name for host in hosts if _differs(file, host)]


def _differs(file: Source, host: LiveHost) -> bool:
    if not isinstance(host.conf, Corosync):
        return True
    wanted = with_cluster_key(file, host.conf)
    return needs_replacing(host.conf, wanted, host.release) or bool(host.required_action(wanted))


def conf_procedure(
    file: Source, hosts: Sequence[LiveHost], *, has_ssh: bool
) -> Procedure | FileRefusal:
    """Returns the procedure with the rollout, or why there is none."""
    known = [host.conf for host in hosts if isinstance(host.conf, Corosync)]
    if not known:
        return FileRefusal(Obstacle.NODE_MISSING, "no node has a corosync.conf that can be read")
    conf = with_cluster_key(file, known[0])
    if refusal := next(_refusals(conf, known, hosts, has_ssh=has_ssh), None):
        return refusal
    edits = {
        host.name: TextEdit(host.conf.source.data if host.conf else None, conf.source.data)
        for host in hosts
    }
    observed = observe(hosts, conf)
    actions = converge(observed, needs_of(hosts, conf), installs(observed, Wanted(conf, edits)))
    procedure = rollout_procedure(TITLE, (), observed.cluster, *actions)
    if not procedure.rollouts:
        return FileRefusal(Obstacle.UNSUPPORTED, "hadoctor cannot activate this corosync.conf")
    return procedure


def _refusals(
    conf: Corosync, known: Sequence[Corosync], hosts: Sequence[LiveHost], *, has_ssh: bool
) -> Iterator[FileRefusal]:
    for host in hosts:
        if why := why_rejected(conf.source.data, host.release):
            yield FileRefusal(Obstacle.INVALID, f"corosync would not start with the file: {why}")
    if any(ClusterContext.derived(host.facts).proxmox for host in hosts):
        text = "Proxmox VE distributes corosync.conf itself, and hadoctor never writes in /etc/pve"
        yield left_to_a_person(Obstacle.UNSUPPORTED, text)
    for old in known:
        yield from conf_refusals(old, conf)
    if not has_ssh and conf.nodes[1:]:
        text = "a new corosync.conf needs all nodes, so add --all or --on"
        yield FileRefusal(Obstacle.NODE_MISSING, text)
    members = {nodeid for host in hosts for nodeid in host.running.member_ids}
    if len(hosts) < max(len(conf.nodes), len(members)) or not are_one_cluster(hosts):
        absent = [node.label for node in conf.nodes if node.nodeid not in members]
        why = (
            f"{listed(absent)} is not a member now" if absent else "not all were reached as members"
        )
        yield FileRefusal(Obstacle.NODE_MISSING, f"a new corosync.conf needs all nodes, but {why}")
    for host in hosts:
        if not reads_conf(host.facts.get(Stack)):
            yield FileRefusal(Obstacle.UNSUPPORTED, f"corosync on {host.name} does not read {CONF}")
