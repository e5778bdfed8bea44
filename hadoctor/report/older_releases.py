"""Marks the findings that newer releases have about a file for corosync 2 or Pacemaker 1. They are
valid, but would hide the other findings of a folder. Machine-readable formats keep them all."""

from __future__ import annotations

import os
from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.defect import ForOlderRelease
from hadoctor.finding import Reported, Severity
from hadoctor.phrase import listed
from hadoctor.report.text import plural, printable
from hadoctor.target import Targets

_MAX_PATHS = 3


class ReleaseNames(NamedTuple):
    """The words for an older release and its successor."""

    old: str
    new: str
    details: str
    """The option that shows each finding."""
    target_hint: str = ""
    """A suffix for the message "is for corosync 2", with the option that checks the file for the
    newer release."""


_RELEASE_NAMES = {
    "corosync": ReleaseNames(
        "corosync 2",
        "corosync 3",
        "--target corosync=3.1",
        "; to check it for corosync 3: --target corosync=3.1",
    ),
    "pacemaker": ReleaseNames("Pacemaker 1", "Pacemaker 2", "-v"),
}


def release_names(reported: Reported) -> ReleaseNames:
    """Returns the release names for a finding that has `upgrade` set."""
    return _RELEASE_NAMES[_program(reported)]


def _program(reported: Reported) -> str:
    """Returns the program whose older release the finding is about. A finding that has `upgrade` set
    without naming a program is about corosync."""
    return (
        reported.finding.data.program
        if isinstance(reported.finding.data, ForOlderRelease)
        else "corosync"
    )


def _mark_upgrades(findings: Sequence[Reported], targets: Targets) -> tuple[Reported, ...]:
    """Returns the findings, with `upgrade` set on those that only apply to newer releases.

    A rule marks such a finding with `ForOlderRelease`. The flag is only set if some finding proves that a
    file in the same folder was written for the older release, and if the user has not chosen a release with
    --target."""

    def key(reported: Reported) -> tuple[str, str]:
        return os.path.dirname(reported.finding.at.source.name), _program(reported)

    proven = {
        key(reported)
        for reported in findings
        if reported.upgrade
        or (isinstance(reported.finding.data, ForOlderRelease) and reported.finding.data.proof)
    }

    def is_dated(reported: Reported) -> bool:
        is_for_older_release = (
            isinstance(reported.finding.data, ForOlderRelease) and reported.severity > Severity.INFO
        )
        chosen = getattr(targets, _program(reported)).origin == "chosen"
        return reported.upgrade or (is_for_older_release and key(reported) in proven and not chosen)

    return tuple(reported._replace(upgrade=is_dated(reported)) for reported in findings)


def omit_upgrade_findings(
    findings: Sequence[Reported], targets: Targets
) -> tuple[tuple[Reported, ...], str]:
    """Returns the findings without those for newer releases, and a line that summarises the omitted ones,
    if any. This is for files that do not affect the exit code."""
    flagged = _mark_upgrades(findings, targets)
    upgrades = [
        reported for reported in flagged if reported.upgrade and reported.severity > Severity.INFO
    ]
    if not upgrades:
        return flagged, ""
    paths = list(dict.fromkeys(printable(reported.finding.at.source.name) for reported in upgrades))
    releases = " or ".join(dict.fromkeys(release_names(reported).old for reported in upgrades))
    return tuple(reported for reported in flagged if not reported.upgrade), (
        f"written for {releases}: {listed(paths, _MAX_PATHS)};"
        f" -v shows {plural(len(upgrades), 'finding')} for newer releases"
    )
