"""Files that were written for corosync 2 or Pacemaker 1. What only newer releases object to is true,
but would bury the other findings of a folder. Formats for machines keep all of it."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.defect import Dated
from hadoctor.finding import Reported, Severity
from hadoctor.phrase import listed
from hadoctor.report.text import plural, printable
from hadoctor.target import Targets

_NAMED = 3


class Older(NamedTuple):
    """The words for an older release and its successor."""

    old: str
    new: str
    details: str
    """The option that shows each finding."""
    intended: str = ""


_WORDS = {
    "corosync": Older(
        "corosync 2",
        "corosync 3",
        "--target corosync=3.1",
        "; if that is intended: --target corosync=2.4",
    ),
    "pacemaker": Older("Pacemaker 1", "Pacemaker 2", "-v"),
}


def older(one: Reported) -> Older:
    """For a finding with `upgrade`."""
    return _WORDS[_program(one)]


def _program(one: Reported) -> str:
    return one.finding.data.program if isinstance(one.finding.data, Dated) else "corosync"


def marked(findings: Sequence[Reported], targets: Targets, *, least: int) -> tuple[Reported, ...]:
    """With `upgrade` for what was right in the release that a file in its folder was evidently
    written for, unless the user has chosen one.
    `least`: so many findings are worth combining."""

    def key(one: Reported) -> tuple[str, str]:
        return os.path.dirname(one.finding.at.source.name), _program(one)

    proven = {
        key(one)
        for one in findings
        if one.upgrade or (isinstance(one.finding.data, Dated) and one.finding.data.proof)
    }

    def is_dated(one: Reported) -> bool:
        dated = isinstance(one.finding.data, Dated) and one.severity > Severity.INFO
        chosen = getattr(targets, _program(one)).origin == "chosen"
        return one.upgrade or (dated and key(one) in proven and not chosen)

    numbers = Counter(map(_program, filter(is_dated, findings)))
    return tuple(
        one._replace(upgrade=True) if is_dated(one) and numbers[_program(one)] >= least else one
        for one in findings
    )


def without_dated(
    findings: Sequence[Reported], targets: Targets
) -> tuple[tuple[Reported, ...], str]:
    """For files that do not count: their other findings, and one line instead of these, if any."""
    every = marked(findings, targets, least=1)
    dated = [one for one in every if one.upgrade and one.severity > Severity.INFO]
    if not dated:
        return every, ""
    paths = list(dict.fromkeys(printable(one.finding.at.source.name) for one in dated))
    releases = " or ".join(dict.fromkeys(older(one).old for one in dated))
    return tuple(one for one in every if not one.upgrade), (
        f"written for {releases}: {listed(paths, _NAMED)};"
        f" -v shows {plural(len(dated), 'finding')} for newer releases"
    )
