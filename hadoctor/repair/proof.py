"""Verifies a repair: diagnoses the node again."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable

from hadoctor.engine.fix import new_errors
from hadoctor.engine.run import Report
from hadoctor.repair.step import Repair
from hadoctor.thing import Thing

PAUSE = 0.7
"""Seconds between two checks."""


def proof(
    repair: Repair,
    before: Report,
    ask: Callable[[], Report],
    unsettled: Callable[[], bool] = lambda: False,
) -> str:
    """Why the repair has not helped; empty if it has. `ask` diagnoses again; `unsettled`: whether
    the cluster was still reacting to the repair at that moment.

    Daemons need a while to react, so this checks repeatedly until all is well or the time of the
    repair is over. All must be well twice in a row, as something may undo the repair at once. If
    the cluster reacts to the repair, the result counts only after it has settled, unless the time
    is over.
    """
    deadline = time.monotonic() + repair.settle
    was_well = False
    while True:
        after = ask()
        why = _why(repair, before, after)
        late = time.monotonic() >= deadline
        ended = late or not unsettled()
        if (not why and was_well and ended) or (why and late):
            return why
        was_well = not why
        time.sleep(PAUSE)


def _why(repair: Repair, before: Report, after: Report) -> str:
    # Counted, because another file may have and keep the same finding.
    was, found = _counted(before), _counted(after)
    cured = Counter(symptom.key for symptom in repair.cures)
    still = next(
        (
            r
            for r in after.findings
            if (key := (r.code, r.finding.about)) in cured
            and found[key] > max(was[key] - cured[key], 0)
        ),
        None,
    )
    if still is not None:
        return f"still found: {still}"
    # A rule that could not run proves nothing.
    blind = {s.code: s.why for s in after.skipped if s.at is None}
    for symptom in repair.cures:
        if symptom.code in blind and symptom.code not in after.checked:
            return f"{symptom.code} could not be checked afterwards: {blind[symptom.code]}"
    new = new_errors(before, after)
    if new:
        first = next(r for r in after.findings if r.code in new)
        return f"new error: {first}"
    return ""


def _counted(report: Report) -> Counter[tuple[str, tuple[Thing, ...]]]:
    return Counter((r.code, r.finding.about) for r in report.findings)
