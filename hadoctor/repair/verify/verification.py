"""Verifies a change: its findings must be gone, and the cluster must be no worse than before."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping

from hadoctor.collect.probe.local_cluster import LocalCluster
from hadoctor.engine import Report
from hadoctor.engine.fix import new_errors
from hadoctor.facts import Unknown
from hadoctor.facts.node.proxmox_ve import HaManager, HaService
from hadoctor.facts.node.requests import RequestResult, Requests
from hadoctor.facts.node.shell import Shell
from hadoctor.finding import Severity
from hadoctor.repair.apply.precautions import SavedCib, save_cibs
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.observe.dependent_units import running_dependents, stopped_units
from hadoctor.repair.observe.health import (
    SYNC_TIME,
    Approval,
    ClusterHealth,
    LiveLoss,
    LossKind,
    ResourceHealth,
    losses,
    read_health,
)
from hadoctor.repair.observe.interruptions import active_instances
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess, in_parallel, poll
from hadoctor.repair.observe.waiting import Notify, wait
from hadoctor.repair.plan.context import symptoms_of
from hadoctor.repair.verify.client_requests import ask_services, lost_answers
from hadoctor.repair.verify.outages import Outage, OutageFinder
from hadoctor.repair.verify.recorded_actions import ActionRecord
from hadoctor.repair.work.actions import COROSYNC, PACEMAKER
from hadoctor.repair.work.step import CuredSymptom
from hadoctor.scheduler.stopped import find_stopped

RECOVERY_TIMEOUT = 20.0
"""Seconds for an idle cluster to be as good as before, e.g. for links to connect again."""
_LOSSES_THAT_STAY = (LossKind.MOVE, LossKind.UNCHECKED)  # waiting does not end these losses
_NO_TIME = ("TIM007", "TIM005")
_REACTING = "the cluster is still reacting"


class Baseline:
    """Records the health of the cluster before a change, to judge the change and its rollback."""

    def __init__(self, access: NodeAccess, notify: Notify) -> None:
        self._access, self._notify = access, notify
        polled = self._status = poll(access, access.routes)
        self._saved: SavedCib | None = None
        self.shell = Shell.NONE
        """The cluster's shell, for the way back from an outage."""
        self.has_failing_service = False
        """Whether a service has failed soon after its start. Pacemaker may restart it forever, so a busy
        cluster is then no reason to wait longer."""
        self.outages: tuple[Outage, ...] = ()
        """After `losses`: what ran before and does not serve now, even if the user has accepted that."""
        self._health = read_health(access, polled)
        resources = self._health.resources
        self._record = ActionRecord(
            access, polled, resources if isinstance(resources, ResourceHealth) else None
        )
        self._units = in_parallel(
            lambda name: running_dependents(access.world(name)), polled.running(COROSYNC)
        )
        answer = polled.pacemaker()
        self._client = answer[0] if answer else ""
        """The node that makes the requests. Another one may lack the client, or be refused."""
        self._requests = Requests()
        if isinstance(resources, ResourceHealth):
            local = LocalCluster(resources.pacemaker, resources.cluster, polled.uname(self._client))
            self._requests = ask_services(access.world(self._client), local)

    def save_cibs(self, sessions: Sessions) -> None:
        """Prepares for a join. From now on, a resource that vanishes is a loss. Raises RefusedError."""
        self._saved = save_cibs(sessions, self._status)

    def losses(self, accepted: Approval) -> list[LiveLoss]:
        """Waits for the cluster to recover, and returns the losses that the user has not accepted: what is
        worse than before, and what the nodes have stopped or fenced meanwhile."""
        new_losses: list[LiveLoss] = []
        polled, health, start = ClusterStatus({}, {}), self._health, time.monotonic()

        def obstacle() -> str:
            nonlocal polled, health
            polled = poll(self._access, self._health.nodes)
            health = read_health(self._access, polled)
            new_losses[:] = [
                loss for loss in losses(self._health, health) if not accepted.covers(loss)
            ]
            return next(
                (loss.text for loss in new_losses if loss.kind not in _LOSSES_THAT_STAY),
                "the cluster is busy" if is_reacting() else "",
            )

        def is_reacting() -> bool:
            if _has_grown(self._health, health):
                return polled.in_transition or _is_joining(polled)
            return polled.in_transition and bool(accepted.disruption)

        def progressing() -> bool:
            if self.has_failing_service:
                return False
            catching_up = {loss.kind for loss in new_losses} - {LossKind.MOVE} == {LossKind.REPLICA}
            matters = bool(new_losses) or _has_grown(self._health, health)
            is_busy = polled.in_transition or catching_up
            return matters and is_busy and time.monotonic() < start + SYNC_TIME

        wait(obstacle, RECOVERY_TIMEOUT, self._notify, progressing=progressing)
        if _has_grown(self._health, health) and not new_losses:
            # The controller is idle for a moment between a join and the probes that follow it.
            wait(obstacle, RECOVERY_TIMEOUT, self._notify, times=3, progressing=progressing)
        units = {name: self._units[name] for name in self._units.keys() & polled.running(COROSYNC)}
        further = [*unit_losses(self._access, units)]
        if isinstance(health.resources, ResourceHealth):
            accepted = accepted.with_ids_from(health.resources.pacemaker)
            further += self._record.losses(polled, health.resources)
            further += self._service_losses(polled, health.resources)
        if self._saved:
            further += self._saved.losses(self._access, polled)
        return new_losses + [loss for loss in further if not accepted.covers(loss)]

    def _service_losses(self, polled: ClusterStatus, state: ResourceHealth) -> list[LiveLoss]:
        """Sets `outages`, and returns those that a comparison of the two states does not show."""
        earlier = self._health.resources
        ran = set(self._record.ran_unseen)
        for node in self._status.nodes.values():
            if node.cluster:
                instances = active_instances(node.cluster)
                ran.update(key for key, resource in instances.items() if not resource.failed)
        gone: dict[str, bool] = {}
        if isinstance(earlier, ResourceHealth):
            gone = find_stopped(earlier.cluster, state.cluster, earlier.pacemaker)
        finder = OutageFinder(ran, state, self.shell)
        outages = list(finder.stopped([id_ for id_, is_demoted in gone.items() if is_demoted]))
        outages += finder.blocked(self._access, polled)
        outages += self._refusing_after_move(finder, polled, state)
        unseen = [
            LiveLoss(LossKind.REQUEST_AFTER_MOVE, outage.resource, outage.text)
            for outage in outages
            if outage.resource not in gone
        ]
        requests = list(self._request_losses(polled, state))
        explained = {outage.resource for outage in outages}
        for loss in requests:
            if loss.kind is not LossKind.UNCHECKED and loss.subject not in explained:
                outages.append(finder.unusable(loss.subject, loss.text))
        self.outages = tuple(outages)
        return unseen + requests

    def _refusing_after_move(
        self, finder: OutageFinder, polled: ClusterStatus, state: ResourceHealth
    ) -> Iterator[Outage]:
        """Makes the requests for the services that came from a node where they could not be asked."""
        arrived = finder.moved.keys() - {
            result.resource for result in self._requests.results if result.node
        }
        answer = polled.pacemaker()
        if not (arrived and answer):
            return

        def refused(requests: Requests) -> list[RequestResult]:
            return [result for result in requests.refused if result.resource in arrived]

        local = LocalCluster(state.pacemaker, state.cluster, polled.uname(answer[0]))
        for result in refused(ask_services(self._access.world(answer[0]), local, refused)):
            yield finder.unusable(result.resource, result.description)

    def _request_losses(self, polled: ClusterStatus, state: ResourceHealth) -> Iterator[LiveLoss]:
        """Yields a loss for each request that was answered before, and fares worse now."""
        before, earlier = self._requests, self._health.resources
        if not (before.results and isinstance(earlier, ResourceHealth)):
            return
        client = self._client if self._client in polled.nodes else next(iter(polled.nodes))
        now = ask_services(
            self._access.world(client),
            LocalCluster(state.pacemaker, state.cluster, polled.uname(client)),
            lambda requests: any(worse.is_certain for worse in lost_answers(before, requests)),
        )
        old, new = (
            {(item.resource, item.node) for item in asked.of_clients} for asked in (before, now)
        )
        moved = {resource for resource, _ in new - old}
        # An outage is a loss of its own, which the user may have accepted.
        has_outage = bool(find_stopped(earlier.cluster, state.cluster, earlier.pacemaker))
        always_sent = {item.resource for item in before.results if item.is_site_request}
        for resource, text, is_certain in lost_answers(before, now):
            is_held_back = resource not in always_sent and _is_paused(resource, state)
            if is_certain:
                kind = LossKind.REQUEST_AFTER_MOVE if resource in moved else LossKind.REQUEST
                yield LiveLoss(kind, resource, text)
            elif not (has_outage or is_held_back):
                yield LiveLoss(LossKind.UNCHECKED, resource, text)


def _is_paused(name: str, state: ResourceHealth) -> bool:
    """A web server gets no request while the cluster does not manage it. Maintenance mode that nobody has
    accepted is a loss of its own."""
    resource = state.pacemaker.resources.get(name)
    return state.cluster.maintenance or bool(resource and resource.is_left_inactive)


def unit_losses(
    access: NodeAccess, units: Mapping[str, tuple[str, ...] | Unknown]
) -> Iterator[LiveLoss]:
    """Yields a loss for each of these units that is not active, and for each node where that is unknown."""
    for node, names in sorted(units.items()):
        stopped = names if isinstance(names, Unknown) else stopped_units(access.world(node), names)
        if isinstance(stopped, Unknown):
            text = f"the units that stop with the cluster on {node} were not checked: {stopped.why}"
            yield LiveLoss(LossKind.UNCHECKED, node, text)
        else:
            for unit in stopped:
                yield LiveLoss(LossKind.UNIT, unit, f"{unit} is not running on {node}")


def _has_grown(before: ClusterHealth, after: ClusterHealth) -> bool:
    """Returns whether a node with Pacemaker has gained a member, or has only started it meanwhile."""
    return any(
        PACEMAKER in node.daemons
        and (
            node.members > before.nodes[name].members or PACEMAKER not in before.nodes[name].daemons
        )
        for name, node in after.nodes.items()
    )


def _is_joining(polled: ClusterStatus) -> bool:
    """Returns whether Pacemaker has yet to admit a member of corosync. One that cannot be asked may not run
    Pacemaker at all, so the wait for it must have a limit."""
    answer = polled.pacemaker()
    if answer is None:
        return bool(polled.running(PACEMAKER))
    cluster, members = answer[1].cluster, polled.nodes[answer[0]].members
    without = {node.nodeid for node in polled.nodes.values() if PACEMAKER not in node.running}
    steady = {node.id for node in cluster.nodes if node.is_steady_member}
    return not cluster.dc or any(str(nodeid) not in steady for nodeid in members - without)


def why_unresolved(
    cures: Collection[CuredSymptom],
    before: Report,
    diagnose: Callable[[], Report],
    limit: float,
    reacting: Callable[[], bool] = lambda: False,
    notify: Notify = lambda _: None,
    *,
    is_hopeless: Callable[[], bool] = lambda: False,
    is_patient: bool = False,
) -> str:
    """Returns why a change has not helped, or nothing if the findings `cures` are gone and no error is new.

    Daemons need a while to react, so this diagnoses for up to `limit` seconds. All must be well twice in a
    row, as something may undo the change at once. A result while the cluster is `reacting` does not count.
    The wait ends early once the change `is_hopeless`. If it `is_patient`, it outlasts the reaction."""
    # Preparations are the findings that must be fixed before a planned upgrade.
    preparations = symptoms_of(before.upgrade.preparations) if before.upgrade else ()
    prepared = {symptom.key for symptom in cures if symptom in preparations}
    before, deadline = _with_future_findings(before, prepared), time.monotonic() + limit

    def obstacle() -> str:
        why = _remaining_problem(cures, before, _with_future_findings(diagnose(), prepared))
        if why:
            return why
        return _REACTING if reacting() and time.monotonic() < deadline else ""

    why = wait(
        obstacle,
        limit,
        notify,
        times=2,
        progressing=lambda: is_patient and reacting(),
        is_hopeless=lambda: is_hopeless() and not reacting(),
    )
    return "" if why == _REACTING else why


def added_errors(before: Report, after: Report) -> Iterable[str]:
    codes = new_errors(before, after)
    # The HA manager of Proxmox VE goes on with a node that it has lost, and an outsider did not see that.
    own = (
        item for item in after.findings if not isinstance(item.finding.data, HaService | HaManager)
    )
    return (f"new error: {finding}" for finding in own if finding.code in codes)


def _remaining_problem(cures: Collection[CuredSymptom], before: Report, after: Report) -> str:
    before, after = _without_lesser_infos(before, after)
    # Findings are counted, because an equal finding in another file may rightly remain.
    old, new = (
        Counter((reported.code, reported.finding.about) for reported in report.findings)
        for report in (before, after)
    )
    cured = Counter(symptom.key for symptom in cures)
    for finding in after.findings:
        key = finding.code, finding.finding.about
        if key in cured and new[key] > max(old[key] - cured[key], 0):
            return f"still found: {finding}"
    if any(symptom.code == _NO_TIME[0] for symptom in cures):
        # A time service that is down, silent or just restarted has not shown that it finds a source.
        for finding in (item for item in after.findings if item.code in _NO_TIME):
            return f"still found: {finding}"
        for gap in (item for item in after.skipped if item.code == _NO_TIME[0]):
            return f"{gap.code} could not be checked afterwards: {gap.why}"
    # A rule that could not run proves nothing.
    unchecked = {skipped.code: skipped.why for skipped in after.skipped if skipped.at is None}
    crashed = {broken.code: broken.error for broken in after.broken}
    for symptom in cures:
        if symptom.code in crashed:
            return f"{symptom.code} could not be checked afterwards: {crashed[symptom.code]}"
        if symptom.code in unchecked and symptom.code not in after.checked:
            return f"{symptom.code} could not be checked afterwards: {unchecked[symptom.code]}"
    return next(iter(added_errors(before, after)), "")


def _without_lesser_infos(before: Report, after: Report) -> list[Report]:
    """Returns both reports without the info findings of the rules that had a warning or an error. Such a
    remark does not mean that the fault is still there."""
    grave = {item.code for item in before.findings if item.severity > Severity.INFO}
    reports = []
    for report in (before, after):
        kept = [
            item
            for item in report.findings
            if item.severity > Severity.INFO or item.code not in grave
        ]
        reports.append(report._replace(findings=tuple(kept)))
    return reports


def _with_future_findings(report: Report, keys: Collection[object]) -> Report:
    """Replaces the findings with these keys by those for the release that an upgrade will install."""
    if not report.upgrade:
        return report
    future = (change.reported for change in report.upgrade.changes)
    findings = [item for item in report.findings if (item.code, item.finding.about) not in keys]
    findings += (new for new in future if (new.code, new.finding.about) in keys)
    return report._replace(findings=tuple(findings))
