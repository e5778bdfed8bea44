"""Judges a change by its outcome. It is verified if its findings are gone, there is no new error, and
nothing else is worse. It is rolled back if the cluster is as it was before."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable, Collection, Iterable

from hadoctor.engine.fix import new_errors
from hadoctor.engine.run import Report
from hadoctor.repair.health import CATCH_UP, Accepted, Loss, LossKind, health, losses
from hadoctor.repair.procedure import symptoms_of
from hadoctor.repair.status import NodeAccess, Tell, poll, wait
from hadoctor.repair.step import Symptom

RECOVERY = 20.0
"""Seconds for an idle cluster to be as good as before, e.g. for links to connect again."""
_FINAL = (LossKind.MOVE, LossKind.UNCHECKED)
"""No wait makes up for these."""
_REACTING = "the cluster is still reacting"


class Baseline:
    """Records the health of the cluster before a change."""

    def __init__(self, access: NodeAccess, tell: Tell) -> None:
        self._access, self._tell = access, tell
        self._health = health(access, poll(access, access.routes))

    def losses(self, accepted: Accepted) -> list[Loss]:
        """Returns what is worse than before and was not accepted, once the cluster has had its time."""
        worse: list[Loss] = []
        busy, start = False, time.monotonic()

        def obstacle() -> str:
            nonlocal busy
            status = poll(self._access, self._health.nodes)
            lost = losses(self._health, health(self._access, status))
            worse[:] = [loss for loss in lost if not accepted.covers(loss)]
            busy = status.in_transition
            reacting = "the cluster is busy" * (busy and bool(accepted.disruption))
            return next((loss.text for loss in worse if loss.kind not in _FINAL), reacting)

        def progressing() -> bool:
            catching_up = {loss.kind for loss in worse} - {LossKind.MOVE} == {LossKind.REPLICA}
            return bool(worse) and (busy or catching_up) and time.monotonic() < start + CATCH_UP

        wait(obstacle, RECOVERY, self._tell, progressing=progressing)
        return worse


def unresolved(
    cures: Collection[Symptom],
    before: Report,
    diagnose: Callable[[], Report],
    limit: float,
    reacting: Callable[[], bool] = lambda: False,
    tell: Tell = lambda _: None,
) -> str:
    """Returns why a change has not helped, or nothing.

    Daemons need a while to react, so this diagnoses until all is well or `limit` seconds are over. All
    must be well twice in a row, as something may undo the change at once. While the cluster is still
    `reacting`, a good result does not count yet.
    """
    early = symptoms_of(before.upgrade.preparations) if before.upgrade else ()
    prepared = {symptom.key for symptom in cures if symptom in early}
    before, deadline = _for_target(before, prepared), time.monotonic() + limit

    def obstacle() -> str:
        why = _still_wrong(cures, before, _for_target(diagnose(), prepared))
        return why or _REACTING * (reacting() and time.monotonic() < deadline)

    why = wait(obstacle, limit, tell, times=2)
    return "" if why == _REACTING else why


def added_errors(before: Report, after: Report) -> Iterable[str]:
    codes = new_errors(before, after)
    return (f"new error: {finding}" for finding in after.findings if finding.code in codes)


def _still_wrong(cures: Collection[Symptom], before: Report, after: Report) -> str:
    # Counted, because another file may have and keep the same finding.
    was, now = (Counter((f.code, f.finding.about) for f in r.findings) for r in (before, after))
    cured = Counter(symptom.key for symptom in cures)
    for finding in after.findings:
        key = finding.code, finding.finding.about
        if key in cured and now[key] > max(was[key] - cured[key], 0):
            return f"still found: {finding}"
    # A rule that could not run proves nothing.
    blind = {skipped.code: skipped.why for skipped in after.skipped if skipped.at is None}
    for symptom in cures:
        if symptom.code in blind and symptom.code not in after.checked:
            return f"{symptom.code} could not be checked afterwards: {blind[symptom.code]}"
    return next(iter(added_errors(before, after)), "")


def _for_target(report: Report, keys: Collection[object]) -> Report:
    """Returns the report with the findings of the next release for these symptoms, which today's
    release may not have."""
    if not report.upgrade:
        return report
    future = (change.reported for change in report.upgrade.changes)
    findings = [f for f in report.findings if (f.code, f.finding.about) not in keys]
    findings += (f for f in future if (f.code, f.finding.about) in keys)
    return report._replace(findings=tuple(findings))
