"""The words for a file that `engine/releases.py` has found to be for corosync 2 or Pacemaker 1."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.defect import ForOlderRelease
from hadoctor.finding import Reported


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
    """Returns the release names for a finding that has `upgrade` set. Unless it names a program, it is
    about corosync."""
    data = reported.finding.data
    return _RELEASE_NAMES[data.program if isinstance(data, ForOlderRelease) else "corosync"]
