"""Plans one start of Pacemaker on all nodes that were reached, while it runs on none.

With fencing, the first Pacemaker starts nothing until the others are there. Without, it does not see a copy
that runs on one of them."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.services import Service, Services
from hadoctor.finding import Reported
from hadoctor.phrase import listed
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.hosts import LiveHost, Observed, names_of
from hadoctor.repair.plan.activation import unmask_action
from hadoctor.repair.plan.cluster import blocked_nodes, findings_on, settled_cluster
from hadoctor.repair.plan.planners.daemons import can_start, is_masked
from hadoctor.repair.plan.script import rollout_procedure
from hadoctor.repair.work.actions import PACEMAKER, Action, Need, Require, Start
from hadoctor.repair.work.procedure import Procedure

_STOPPED_CODES = ("RUN017", "RUN018")  # corosync or Pacemaker is not running


def start_together(
    hosts: Sequence[LiveHost], findings: Sequence[Reported], selected: Collection[str]
) -> Iterator[Procedure]:
    """Yields the start, if corosync sees all nodes by then, and more than one of them can start."""
    if len(hosts) < 2 or any(host.runs_pacemaker for host in hosts):
        return
    observed = _with_all_members(hosts, findings)
    if observed is None or not observed.cluster.pacemaker:
        return
    stopped = {host.name: _startable_units(host, observed.cluster) for host in hosts}
    nodes = tuple(sorted(name for name in stopped if stopped[name]))
    cures = findings_on(findings, _STOPPED_CODES, nodes)
    is_requested = any(cure.code in selected for cure in cures)
    if len(nodes) < 2 or not is_requested or not set(nodes).issuperset(observed.down):
        return
    masked = [(name, unit) for name in nodes for unit in stopped[name] if is_masked(unit)]
    if not (observed.running or masked):
        return  # That is the start of the whole cluster, which `cluster_procedures` plans.
    cluster, down = observed.cluster, observed.down
    unmasks = (
        unmask_action(cluster._replace(local=name), unit.name, unit.unit_file_state)
        for name, unit in masked
    )
    actions: list[Action] = [
        Require(Need.DOWN, down) if down else Require(Need.MEMBERS, cluster.nodes),
        *unmasks,
        *([Start(down, cluster.units[:-1])] if down else []),
        Start(nodes, (PACEMAKER,)),
    ]
    is_everywhere = len(nodes) >= len(ClusterContext.derived(hosts[0].facts).nodes)
    place = "all nodes" if is_everywhere else listed(nodes)
    title = f"start {'the cluster' if down else PACEMAKER} on {place}"
    masks = _masks([(name, unit.name) for name, unit in masked])
    title = f"unmask {masks}, and {title}" if masks else title
    yield rollout_procedure(title, cures, cluster, *actions)._replace(
        is_proposed=bool(masked), who=f"somebody has masked {masks}" if masks else ""
    )


def _with_all_members(hosts: Sequence[LiveHost], findings: Sequence[Reported]) -> Observed | None:
    """Returns the cluster, if corosync sees all its nodes once it has started on the hosts that are down.
    Pacemaker would fence any other."""
    running = [host for host in hosts if not host.is_down]
    if len(running) == len(hosts):
        views = [ClusterContext.derived(host.facts) for host in hosts]
        cluster = views[0]._replace(local=hosts[0].name, peers=names_of(hosts[1:]))
        is_whole = all(view.all_are_members and len(view.nodes) >= len(hosts) for view in views)
        return Observed(cluster, tuple(hosts), tuple(hosts)) if is_whole else None
    settled = settled_cluster((), hosts)
    if settled is None:
        return None
    observed, conf = settled
    is_outdated = any(host.drift(conf) != () for host in running)
    is_split = any(len(host.running.member_ids) != len(running) for host in running)
    is_whole = observed.cluster.nodes == names_of(hosts)
    if is_outdated or is_split or not is_whole or blocked_nodes(observed, findings):
        return None
    return observed


def _startable_units(host: LiveHost, cluster: ClusterContext) -> list[Service]:
    """Returns the units that the start needs on a host; none if one of them would not start."""
    stack, services = host.facts.get(Stack), host.facts.get(Services)
    if not (isinstance(stack, Stack) and isinstance(services, Services) and services.systemd):
        return []
    names = cluster.units if host.is_down else (PACEMAKER,)
    units = [unit for name in names if (unit := services.get(name))]
    is_usable = len(units) == len(names) and not stack.conf_error
    return units if is_usable and can_start(stack, services, units) else []


def _masks(masked: Sequence[tuple[str, str]]) -> str:
    """Returns each masked unit with its nodes."""
    units = dict.fromkeys(unit for _, unit in masked)
    places = {unit: [node for node, name in masked if name == unit] for unit in units}
    return ", ".join(f"{unit} on {listed(nodes)}" for unit, nodes in places.items())
