"""Plans the steps after which the nodes that were reached are one cluster with the wanted files.

Another cluster's packets can freeze the ring. Pacemaker cannot stop then. So the repair drops them with
`iptables` until the multicast address has changed. It needs that program, and cannot be undone.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.command import in_order, instruction, joined
from hadoctor.diagnosis.graph import causal_role
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.dangerous_steps import ha_pause
from hadoctor.facts.node.outdated_key import nodes_with_old_key, reload_reads_key
from hadoctor.facts.node.proxmox_ve import may_use_ha_on
from hadoctor.finding import Reported, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Requires
from hadoctor.phrase import listed
from hadoctor.repair.choose.copies import Proposal, proposals, why_unverified
from hadoctor.repair.choose.correction import is_drift
from hadoctor.repair.choose.proxmox import nodes_that_may_rejoin
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.choose.versions import conf_versions, key_versions
from hadoctor.repair.choose.wanted import Wanted, choose
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.conf_checks import may_differ
from hadoctor.repair.observe.hosts import LiveHost, Observed, encrypts, names_of, observe
from hadoctor.repair.observe.status import fences_with_quorum
from hadoctor.repair.plan.activation import (
    KEY_MODE,
    Needs,
    converge,
    installs,
    need_for_key,
    needs_of,
)
from hadoctor.repair.plan.node_steps import local_commands
from hadoctor.repair.plan.planners.across_nodes import plan_netmasks, plan_upgrade, plan_watchdogs
from hadoctor.repair.plan.script import make_rollout, rollout_procedure
from hadoctor.repair.work.actions import (
    COROSYNC,
    Action,
    Execute,
    Expect,
    Install,
    Need,
    PeerCopy,
    Reload,
    Require,
    Start,
    WhileStopped,
)
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import Argv
from hadoctor.rule import Condition

DOWN_CODES = ("RUN017", "RUN018", "RUN020", "RUN021")  # a daemon is not running
_REJECTED_CODES = ("CLU025", "CLU029")  # a node uses another port or key than its peers
DEAD_ADDRESS = "RUN016"
STALE_BINDING_CODES = (DEAD_ADDRESS, "RUN294")
_OUTDATED_CODES = (*STALE_BINDING_CODES, "RUN061", "RUN062", *_REJECTED_CODES)  # outdated settings
RUNS_SAMPLE = ", where corosync still runs with the package's sample file"
_CHECK_FIRST = (
    "First check that the other nodes are running, and that its CIB is not newer than theirs."
)
_SEPARATES = Condition.CUT_OFF | Condition.COROSYNC_DOWN


class ManualStep(NamedTuple):
    """What must still happen before a node uses its new files, with the command to run there."""

    node: str
    text: str
    command: str = ""


def cluster_procedures(
    transfers: Sequence[Transfer],
    hosts: Sequence[LiveHost],
    findings: Sequence[Reported],
    selected: Collection[str],
) -> list[Procedure]:
    """Returns procedures that have a rollout but no manual instructions, in the order in which they run.

    `transfers` are the copies of files between nodes, made or planned. `findings` are those of the whole
    cluster, except those that a harmless repair removes first. `selected` are the codes to repair."""
    problems = [finding for finding in findings if finding.severity > Severity.INFO]
    causes = [cause for cause in problems if not cause.follows_from and cause.code in selected]
    planned = [*plan_netmasks(causes, hosts)]
    if not any(copy.is_key for copy in transfers):
        planned += _key_of_quorate_node(causes, hosts)
    pending = [copy for copy in transfers if why_unverified(copy, hosts)]
    if all(copy.is_key for copy in pending) and (wanted := choose(hosts, findings, selected)):
        planned += _reach(observe(hosts, wanted.conf), wanted, problems)
    if settled := settled_cluster(transfers, hosts):
        observed, conf = settled
        if observed.cluster.proxmox:
            cluster = observed.cluster._replace(may_rejoin=nodes_that_may_rejoin(hosts))
            observed = observed._replace(cluster=cluster)
        planned += _Activation(observed, conf, transfers, problems, selected).procedures()
    planned += (*plan_upgrade(causes, hosts), *plan_watchdogs(causes, hosts))
    return [procedure for procedure in planned if procedure.rollouts]


def _reach(observed: Observed, wanted: Wanted, problems: Sequence[Reported]) -> Iterator[Procedure]:
    """Yields the proposal that installs the wanted files, and makes the nodes use them."""
    if not any(map(separates, wanted.cures)) and any(
        _has_waiting_edit(host, wanted.conf) for host in observed.members
    ):
        return
    least = need_for_key(wanted.conf) if wanted.new_key else Requires.NOTHING
    needs = needs_of(observed.hosts, wanted.conf, least)
    for cure in filter(is_bound_wrongly, wanted.cures):
        needs |= dict.fromkeys(needs.keys() & cure.on & wanted.edits.keys(), Requires.FULL_STOP)
    restarts = any(need > Requires.DEVICE_RESTART for need in needs.values())
    # A node that is down for another reason may have been stopped on purpose.
    is_needed = restarts or not needs or any(map(separates, wanted.cures))
    start = observed.down if is_needed else ()
    cured = {cure.code for cure in wanted.cures}
    others = [item for item in problems if cured.isdisjoint((item.code, item.follows_from))]
    if blocked_nodes(observed, others) or (not wanted.new_key and _keys_differ(observed.hosts)):
        if restarts:
            return
        start = ()
    if (
        observed.down
        and not restarts
        and any(needs[host.name] and _would_fence(host) for host in observed.running)
    ):
        return
    cures = (
        *wanted.cures,
        *findings_on(problems, DOWN_CODES, start),
        *findings_on(problems, _OUTDATED_CODES, needs if restarts else ()),
    )
    actions = converge(observed, needs, installs(observed, wanted), start)
    variants = [actions]
    if wanted.strangers:
        # As long as the ring works, nodes without iptables can do without the filter.
        is_disrupted = any(cure.severity is Severity.ERROR for cure in wanted.cures)
        filtered = _without_strangers(observed, wanted.strangers, actions)
        variants = [filtered] if is_disrupted else [filtered, actions]
    rollouts = (make_rollout(observed.cluster, *variant) for variant in variants)
    yield rollout_procedure(wanted.title, cures, observed.cluster, *actions)._replace(
        rollouts=tuple(filter(None, rollouts)), evidence=wanted.evidence, is_proposed=True
    )


def _has_waiting_edit(host: LiveHost, conf: Corosync) -> bool:
    """Returns whether the new file would also activate a grave edit that somebody else has made."""
    waiting = {str(item) for item in host.drift(host.conf) or () if not may_differ(item)}
    return any(str(item) in waiting for item in host.drift(conf) or ())


class _Activation(NamedTuple):
    """Makes the daemons use the files that all nodes have, or are about to get."""

    observed: Observed
    conf: Corosync
    transfers: Sequence[Transfer]
    problems: Sequence[Reported]
    selected: Collection[str]

    def procedures(self) -> Iterator[Procedure]:
        observed, needs = self.observed, self._needs(self.observed.members)
        copied = {copy.node for copy in self.transfers}
        rejected = {host.name for host in observed.hosts if host.has_rejected_conf}
        blocked = blocked_nodes(observed, self.problems, copied)
        blocked |= (self._with_right_key() | rejected) - copied
        yield from self._new_key()
        is_outdated = bool(observed.outside or observed.down) and any(
            self._is_requested(_OUTDATED_CODES, name) for name in needs
        )
        if {*needs.values()} == {Requires.FULL_STOP} and (copied or is_outdated):
            if not blocked:
                cures = findings_on(
                    self.problems, (*_OUTDATED_CODES, *DOWN_CODES), observed.cluster.nodes
                )
                yield self._procedure(
                    "restart the cluster on all nodes",
                    cures,
                    dict.fromkeys(observed.cluster.nodes, Requires.FULL_STOP),
                )
            return
        if is_outdated and not (copied or blocked) and self._members_keep_others_out():
            # The members have the old settings, so a restart of another node would not help.
            title = f"make corosync on {listed(sorted(needs))} use its file"
            cures = [item for item in self.problems if is_drift(item)]
            yield self._procedure(title, cures, needs, is_proposed=True)
            return
        yield from self._outsiders(blocked)
        if observed.cluster.all_are_members and any(
            needs.get(copy.node) for copy in self.transfers if not copy.is_key
        ):
            yield self._procedure("make all nodes use the new corosync.conf", [], needs)

    def _new_key(self) -> Iterator[Procedure]:
        """Makes the members read their key again. Only rejected packets prove that they run with another
        one, and justify a restart."""
        observed, members = self.observed, names_of(self.observed.members)
        receivers = {copy.node for copy in self.transfers if copy.is_key}
        rejections, unloaded = (
            [item for item in self.problems if item.code == code and code in self.selected]
            for code in ("CLU029", "RUN462")
        )
        is_proven = bool(rejections) and not self._with_old_key().isdisjoint(members)
        is_possible = all(host.has_newer_key or host.name in receivers for host in observed.members)
        matters = receivers or observed.outside or observed.down
        # A reload would also apply any other edit of corosync.conf.
        can_reload = reload_reads_key(self.conf) and all(
            host.drift(self.conf) == () for host in observed.members
        )
        if members and (
            is_proven
            or (can_reload and ((is_possible and matters) or (unloaded and not receivers)))
        ):
            needs = dict.fromkeys(members, Requires.RELOAD if can_reload else Requires.FULL_STOP)
            title = f"make corosync on {listed(members)} use the new key"
            yield self._procedure(title, rejections if is_proven else [], needs, is_proposed=True)

    def _outsiders(self, blocked: set[str]) -> Iterator[Procedure]:
        """Restarts or starts the nodes outside the main partition."""
        observed, cluster, needs = (
            self.observed,
            self.observed.cluster,
            self._needs(self.observed.outside),
        )
        copied = {copy.node for copy in self.transfers}
        stack = "corosync" if cluster.proxmox else "the cluster"
        # If several nodes run with an address that they do not have, none can join after its restart alone.
        deaf = {name for name in needs if findings_on(self.problems, (DEAD_ADDRESS,), [name])}
        deaf = deaf if len(deaf) > 1 else set()
        restart = [
            host
            for host in observed.outside
            if host.name not in blocked and self._is_requested(_OUTDATED_CODES, host.name)
            if host.name in copied | deaf
            or needs[host.name] >= Requires.ROLLING_RESTART
            or findings_on(self.problems, _REJECTED_CODES, [host.name])
        ]
        # Without a main partition the nodes start together: one alone has no quorum, or fences the others.
        together = not observed.members and not blocked and (restart or not observed.outside)
        start = tuple(
            name
            for name in observed.down
            if name not in blocked
            if name in copied or (together and self._is_requested(DOWN_CODES, name))
        )
        if restart:
            along: tuple[str, ...] = ()
            if together:
                along = start
                start = ()
            nodes = sorted((*names_of(restart), *along))
            is_sample = not along and all(host.running.is_package_sample for host in restart)
            # The members must read their key first, or the node may not join, and stay without Pacemaker.
            is_doubtful = (
                bool(observed.members)
                and reload_reads_key(self.conf)
                and all(host.has_newer_key for host in observed.members)
            )
            yield self._procedure(
                f"restart {stack} on {listed(nodes)}{RUNS_SAMPLE if is_sample else ''}",
                findings_on(self.problems, (*_OUTDATED_CODES, *DOWN_CODES), nodes),
                dict.fromkeys(names_of(restart), Requires.FULL_STOP),
                along,
                is_proposed=is_doubtful
                or any(needs[name] < Requires.ROLLING_RESTART for name in deaf - copied)
                or any(host.quorate and not needs[host.name] for host in restart),
            )
        if start and cluster.peers:
            place = "all nodes" if start == cluster.nodes else listed(start)
            yield self._procedure(
                f"start {stack} on {place}",
                findings_on(self.problems, DOWN_CODES, start),
                {},
                start,
            )

    def _procedure(
        self,
        title: str,
        cures: Sequence[Reported],
        needs: Needs,
        start: tuple[str, ...] = (),
        *,
        is_proposed: bool = False,
    ) -> Procedure:
        actions = converge(self.observed, needs, start=start)
        return rollout_procedure(title, cures, self.observed.cluster, *actions)._replace(
            is_proposed=is_proposed or self.observed.cluster.proxmox
        )

    def _needs(self, hosts: Iterable[LiveHost]) -> Needs:
        """A daemon that does not answer is left alone here, as no file is known to be new to it."""
        return {host.name: host.required_action(self.conf) or Requires.NOTHING for host in hosts}

    def _is_requested(self, codes: tuple[str, ...], name: str) -> bool:
        is_copied = any(copy.node == name for copy in self.transfers)
        return is_copied or any(
            item.code in self.selected for item in findings_on(self.problems, codes, [name])
        )

    def _members_keep_others_out(self) -> bool:
        drift = (item for host in self.observed.members for item in host.drift(self.conf) or ())
        return (
            bool(self.observed.outside)
            and not any(self._needs(self.observed.outside).values())
            and not all(map(may_differ, drift))
        )

    def _with_old_key(self) -> set[str]:
        return {
            *nodes_with_old_key(
                {host.name: host.facts for host in self.observed.running if host.running.encrypts}
            )
        }

    def _with_right_key(self) -> set[str]:
        """Returns the outsiders whose packets are rejected, although they run with the files."""
        pending = (copy for copy in self.transfers if why_unverified(copy, self.observed.hosts))
        old = self._with_old_key() | {copy.node for copy in pending if copy.is_key}
        if not (old and findings_on(self.problems, ("CLU029",), self.observed.cluster.nodes)):
            return set()
        return {name for name, need in self._needs(self.observed.outside).items() if not need} - old


def manual_steps(transfers: Sequence[Transfer], hosts: Sequence[LiveHost]) -> Iterator[ManualStep]:
    if not (settled := settled_cluster(transfers, hosts) if transfers else None):
        return
    receivers = dict.fromkeys(copy.node for copy in transfers)
    for host in (host for name in receivers for host in hosts if host.name == name):
        text, action = _step_by_hand(*settled, host)
        command = joined(" && ", local_commands([action] if action else []))
        if isinstance(action, (Reload, WhileStopped)) and may_use_ha_on(host.facts):
            # By itself, the command would count as safe without the pause.
            pause = ha_pause(condition="before you begin")
            step = instruction(f"Then, on {host.name}, {text}", command)
            yield ManualStep(host.name, in_order(pause.begin, step, pause.end))
        else:
            yield ManualStep(host.name, text, command)


def _step_by_hand(observed: Observed, conf: Corosync, host: LiveHost) -> tuple[str, Action | None]:
    need, is_member, units = (
        host.required_action(conf),
        host in observed.members,
        observed.cluster.units,
    )
    if host.is_down:
        return f"corosync is not running. {_CHECK_FIRST} Start it there:", Start(
            (host.name,), units
        )
    if need is None:
        return "corosync does not answer, so it may still use the old file.", None
    if is_member and need is Requires.NOTHING:
        return "nothing is left to do, because corosync is already running with these files.", None
    if is_member and need is Requires.RELOAD:
        return (
            "corosync is still running with other settings. When all nodes have the same file and key:",
            Reload(host.name),
        )
    if is_member and {*needs_of(observed.members, conf).values()} == {Requires.FULL_STOP}:
        return "corosync must be stopped on all nodes at once to use the new file.", None
    risk = ", and the other nodes must have quorum without it" if is_member else ""
    text = f"corosync must be restarted there. {_CHECK_FIRST} Services on this node will move or stop{risk}:"
    return text, WhileStopped((host.name,), units)


def settled_cluster(
    transfers: Sequence[Transfer], hosts: Sequence[LiveHost]
) -> tuple[Observed, Corosync] | None:
    """Returns the cluster with the file that all nodes have after the transfers; None if they differ."""
    if not transfers:
        versions = [(len(version.nodes), version.defect) for version in conf_versions(hosts)]
        if versions != [(len(hosts), "")] or _keys_differ(hosts):
            return None
    receivers = {copy.node for copy in transfers if not copy.is_key}
    origins = {copy.order.origin.node for copy in transfers}
    for host in sorted(hosts, key=lambda host: (host.name not in origins, not host.quorate)):
        if host.name not in receivers and isinstance(host.conf, Corosync):
            return observe(hosts, host.conf, origins), host.conf
    return None


def findings_on(
    problems: Iterable[Reported], codes: tuple[str, ...], nodes: Collection[str]
) -> list[Reported]:
    return [item for item in problems if item.code in codes and {*item.on}.intersection(nodes)]


def blocked_nodes(
    observed: Observed, problems: Iterable[Reported], repaired: Collection[str] = ()
) -> set[str]:
    """Returns the nodes that would not start or join. A restart would only stop their services."""
    units = {host.name: host.unit(COROSYNC) for host in observed.hosts if host.is_down}
    separated = {name for item in problems if separates(item) for name in item.on}
    return separated.difference(repaired).union(
        name for name, unit in units.items() if unit and unit.loader_error
    )


def separates(finding: Reported) -> bool:
    """Returns whether a fault of a host or its files keeps corosync from starting or joining."""
    lasting = finding.severity is Severity.ERROR and not finding.code.startswith(("RUN", "CLU"))
    return lasting and bool(finding.finding.blocks or causal_role(finding).causes & _SEPARATES)


def _keys_differ(hosts: Sequence[LiveHost]) -> bool:
    used = any(encrypts(host.conf) for host in hosts)
    return used and (len(key_versions(hosts)) > 1 or any(host.key is None for host in hosts))


def is_bound_wrongly(reported: Reported) -> bool:
    # A bindnetaddr that the nodelist overrides is not an error.
    return reported.code in STALE_BINDING_CODES or (
        reported.code == "NET006" and reported.severity is Severity.ERROR
    )


def _would_fence(host: LiveHost) -> bool:
    """Returns whether a node would fence another one as soon as it has quorum."""
    state = host.facts.get(ClusterState)
    if not isinstance(state, ClusterState):
        return host.runs_pacemaker
    return fences_with_quorum(state)


def without_separate_key_copy(
    files: Sequence[Proposal], hosts: Sequence[LiveHost], findings: Sequence[Reported]
) -> tuple[Proposal, ...]:
    """Leaves out a proposed transfer of the key, if one rollout copies the same key and restarts the node.
    The gate can predict that rollout as a whole."""
    causes = [item for item in findings if item.severity > Severity.INFO and not item.follows_from]
    has_rollout = any(procedure.rollouts for procedure in _key_of_quorate_node(causes, hosts))
    is_proven = any(not copy.is_proposed for file in proposals(hosts) for copy in file.transfers)
    if is_proven or not has_rollout:
        return tuple(files)
    quorate = {host.name for host in hosts if host.quorate}
    remaining = []
    for file in files:
        others = [copy for copy in file.transfers if copy.order.origin.node not in quorate]
        remaining.append(file._replace(transfers=tuple(others)))
    return tuple(remaining)


def _key_of_quorate_node(causes: list[Reported], hosts: Sequence[LiveHost]) -> Iterator[Procedure]:
    """Plans to copy the key from the quorate node of two, as the other one has nothing to lose."""
    cures = [cause for cause in causes if cause.code == "CLU002"]
    quorate = [host for host in hosts if host.quorate]
    if not cures or len(hosts) != 2 or len(quorate) != 1 or len(conf_versions(hosts)) != 1:
        return
    usable = all(not version.defect for version in key_versions(hosts))
    cluster, key = ClusterContext.derived(quorate[0].facts), quorate[0].key
    if usable and key is not None and len(cluster.peers) == 1 and cluster.missing:
        copy = Install(cluster.peers, key.path, PeerCopy((cluster.local,)), access=KEY_MODE)
        actions = (
            Require(Need.OUTSIDE, cluster.peers),
            WhileStopped(cluster.peers, cluster.units, (copy,)),
        )
        yield rollout_procedure(
            f"copy the authkey from {cluster.local} to {cluster.peers[0]}", cures, cluster, *actions
        )._replace(evidence=(f"{cluster.local} has quorum, and {cluster.peers[0]} does not",))


def _without_strangers(
    observed: Observed, addresses: Sequence[str], actions: Sequence[Action]
) -> tuple[Action, ...]:
    """Drops the packets of another cluster for the time of the actions. They can freeze the ring, and
    Pacemaker cannot stop without it."""
    nodes, port = observed.cluster.nodes, observed.hosts[0].running.port(0)

    def rule(verb: str, address: str) -> Argv:
        match = "-s", address, "-p", "udp", "--dport", str(port)
        return "ip6tables" if ":" in address else "iptables", verb, "INPUT", *match, "-j", "DROP"

    return (
        Expect(nodes, ("iptables", "--version")),
        *(Execute(nodes, rule("-I", address), rule("-D", address)) for address in addresses),
        *actions,
        *(Execute(nodes, rule("-D", address), rule("-I", address)) for address in addresses),
    )
