"""Shows whether the cluster is ready for an upgrade, and what has to change for it."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.engine import Upgrade
from hadoctor.report.fold import fold
from hadoctor.report.short_entry import short_lines
from hadoctor.report.text import HANG, Piece, plural, printable
from hadoctor.target import DISTRIBUTIONS

_UPGRADE_HEADINGS = {
    True: "can be changed before the upgrade:",
    False: "to change during the upgrade, because the current version may not accept the result:",
}
_FULL_STOP_NOTE = "corosync 2 and 3 cannot form one cluster: stop it on all nodes for the upgrade"


def upgrade_verdict(upgrade: Upgrade) -> str:
    if upgrade.blockers:
        answer = f"not ready, {plural(len(upgrade.blockers), 'blocker')}"
        answer += f" ({', '.join(dict.fromkeys(blocker.code for blocker in upgrade.blockers))})"
    elif upgrade.missing:
        answer = f"cannot tell, because {upgrade.missing[0]}"
    elif upgrade.other_errors:
        answer = "nothing blocks it, but fix the current errors first"
    else:
        answer = "ready, as far as checked" if upgrade.unchecked else "ready"
    return printable(f"upgrade to {DISTRIBUTIONS[upgrade.distribution].title}: {answer}")


def upgrade_lines(upgrade: Upgrade, *, brief: bool, only_some_rules: bool) -> Iterator[list[Piece]]:
    """Yields the upgrade report. `brief` means that the findings were already shown."""
    yield []
    for before, heading in _UPGRADE_HEADINGS.items():
        findings = [
            change.reported for change in upgrade.changes if change.can_precede_upgrade is before
        ]
        if findings:
            yield [HANG, ("path", heading)]
        for entry in fold(findings):
            first, *more = short_lines(entry)
            if brief:
                at = entry.reported.finding.at
                first[-1], more = ("dim", f" ({printable(at.source.name)}:{at.line})"), []
            yield from ([("plain", "  "), *line] for line in (first, *more))
    if upgrade.needs_stop:
        yield [HANG, ("warning", _FULL_STOP_NOTE)]
    limits = [*upgrade.missing, *upgrade.unchecked]
    if only_some_rules:
        limits.append("rules that were not selected")
    for limit in limits:
        yield [("plain", "not checked: "), HANG, ("plain", printable(limit))]
    good = upgrade.ready and not upgrade.other_errors
    style = "error" if upgrade.blockers else "good" if good else "warning"
    yield [HANG, (style, upgrade_verdict(upgrade))]
