"""Builds the actions that install files and make corosync use them, with the least disruption.

An old key is repaired by a reload where possible. The daemon with the old key is usually the one that runs
the services, as nobody dared to restart it. Since 3.1, knet reads the key again in a reload and loses no
member. The times of a file only choose between daemons that reject each other; corosync.conf is compared by
its content, which the daemon shows.

Restarts use maintenance mode where they can. They use a standby with SBD or DLM, if a node attribute
would be lost, or if a resource's unit would stop with corosync. So does a node with a guest node or a
bundle: their connection ends with Pacemaker, and they would be fenced. Other units that stop with
corosync, such as `corosync-notifyd`, are started again. A printed procedure takes the units of all nodes
to be like those of the node that printed it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.outdated_key import reload_reads_key
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Requires
from hadoctor.repair.choose.wanted import Wanted
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.conf_checks import conf_test
from hadoctor.repair.observe.hosts import LiveHost, Observed, names_of
from hadoctor.repair.work.actions import (
    CONF,
    DEVICE,
    Action,
    Execute,
    InMaintenance,
    Install,
    Need,
    NewKey,
    OnStandby,
    Reload,
    Require,
    Rollout,
    Start,
    WhileStopped,
)
from hadoctor.repair.work.step import FILE_ARG, Access, Disruption

KEY_MODE = Access(0o400)
Needs = Mapping[str, Requires]


def needs_of(
    hosts: Iterable[LiveHost], conf: Corosync, least: Requires = Requires.NOTHING
) -> dict[str, Requires]:
    """Returns what makes each running node use a file. One that does not show its settings must stop."""
    needs = {host.name: host.required_action(conf) for host in hosts if not host.is_down}
    return {
        name: Requires.FULL_STOP if need is None else max(need, least)
        for name, need in needs.items()
    }


def need_for_key(conf: Corosync) -> Requires:
    return Requires.RELOAD if reload_reads_key(conf) else Requires.FULL_STOP


def installs(observed: Observed, wanted: Wanted) -> Iterator[Install]:
    """Yields the key first, as corosync needs it to test its file."""
    nodes = observed.cluster.nodes
    if wanted.new_key:
        yield Install(nodes, key_path(wanted.conf), NewKey(nodes[0]), access=KEY_MODE)
    for edit in dict.fromkeys(wanted.edits.values()):
        names = tuple(sorted(name for name, own in wanted.edits.items() if own == edit))
        yield Install(names, CONF, edit, conf_test(FILE_ARG, wanted.conf.target))


def converge(
    observed: Observed, needs: Needs, changes: Iterable[Action] = (), start: tuple[str, ...] = ()
) -> tuple[Action, ...]:
    """Returns the changes with what each running node `needs`, and the start of other nodes. They begin
    with a check of the membership that they are planned for."""
    cluster, changes, members = observed.cluster, tuple(changes), names_of(observed.members)
    if changes[1:] and isinstance(changes[0], Install) and isinstance(changes[0].content, NewKey):
        # With its key in place, corosync can test the new file before anything stops.
        rest = converge(observed, needs, changes[1:], start)
        checks = [action for action in rest if isinstance(action, Require)]
        return *checks, changes[0], *rest[len(checks) :]
    restart = tuple(sorted(name for name, need in needs.items() if need > Requires.DEVICE_RESTART))
    nodes = tuple(sorted((*restart, *start)))
    if cluster.all_are_members and not observed.unreached:
        return Require(Need.MEMBERS, cluster.nodes), *activate(cluster, needs, *changes)
    reloads = _reloads({name: need for name, need in needs.items() if name in members})
    for name in sorted(needs.keys() - {*members}):
        reloads += _reloads({name: needs[name]})
    actions: tuple[Action, ...]
    if not restart:
        down = start or observed.down
        check = Require(Need.DOWN, down) if down else Require(Need.MEMBERS, members)
        actions = *changes, *reloads, *([Start(start, cluster.units)] if start else [])
    elif members and nodes == cluster.nodes:
        return restart_all(cluster, *changes)
    else:
        check = Require(Need.OUTSIDE, () if restart == cluster.nodes else restart)
        # The members must have the new settings before a node can join them.
        actions = (
            (*changes, *reloads, WhileStopped(nodes, cluster.units))
            if reloads
            else (WhileStopped(nodes, cluster.units, changes),)
        )
    return (check, *actions) if check.nodes and not observed.unreached else actions


def activate(cluster: ClusterContext, needs: Needs, *changes: Action) -> tuple[Action, ...]:
    """Returns the changes with what each node `needs`, if all are members."""
    restart = tuple(sorted(name for name, need in needs.items() if need > Requires.DEVICE_RESTART))
    if not restart:
        return *changes, *_reloads(needs)
    if {*needs.values()} == {Requires.FULL_STOP} or not cluster.can_spare_a_node:
        return restart_all(cluster, *changes)
    return *changes, *restart_each(cluster, restart), *_reloads(needs)


def _reloads(needs: Needs) -> list[Action]:
    """Returns the reload of one partition, if a node needs one and no restart of corosync."""
    if not any(Requires.NOTHING < need <= Requires.DEVICE_RESTART for need in needs.values()):
        return []
    devices = sorted(name for name, need in needs.items() if need is Requires.DEVICE_RESTART)
    return [Reload(min(needs)), *(WhileStopped((name,), (DEVICE,)) for name in devices)]


def key_path(corosync: Corosync) -> str:
    return corosync.text("totem.keyfile") or AUTHKEY


def restart_each(cluster: ClusterContext, nodes: tuple[str, ...]) -> tuple[Action, ...]:
    if cluster.needs_running_corosync:
        return tuple(drain_restart(cluster, node) for node in nodes)
    return _in_maintenance(cluster, *(WhileStopped((node,), cluster.units) for node in nodes))


def restart_all(cluster: ClusterContext, *changes: Action) -> tuple[Action, ...]:
    return _in_maintenance(cluster, WhileStopped(cluster.nodes, cluster.units, changes))


def drain_restart(cluster: ClusterContext, node: str, *changes: Action) -> Action:
    """Returns an action that restarts the cluster on a node after its resources have left."""
    restart = WhileStopped((node,), cluster.units, changes)
    return OnStandby(node, (restart,)) if cluster.pacemaker else restart


def with_standby(rollout: Rollout) -> Rollout | None:
    """Converts a rolling restart in maintenance mode to one with a standby of each node. The agents then
    restore the attributes that Pacemaker forgets, and connections to remote nodes and guests move first."""
    *leading, last = rollout.actions
    stops = last.actions if isinstance(last, InMaintenance) else ()
    single = [stop for stop in stops if isinstance(stop, WhileStopped) and not stop.nodes[1:]]
    if not stops or len(single) < len(stops):
        return None
    in_turn = (OnStandby(stop.nodes[0], (stop,)) for stop in single)
    return Rollout(rollout.nodes, (*leading, *in_turn), Disruption.FAILOVER)


def unmask_action(cluster: ClusterContext, unit: str, file_state: str = "masked") -> Action:
    words = ("--runtime", unit) if file_state == "masked-runtime" else (unit,)
    return Execute((cluster.local,), ("systemctl", "unmask", *words), ("systemctl", "mask", *words))


def _in_maintenance(cluster: ClusterContext, *stops: Action) -> tuple[Action, ...]:
    """Wraps stops in maintenance mode, if the resources can keep running through them."""
    can_run_on = cluster.pacemaker and not cluster.needs_running_corosync
    return (InMaintenance(stops),) if can_run_on else stops
