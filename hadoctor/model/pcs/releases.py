"""Chooses the releases of pcs and Pacemaker that commands are read for."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import get_args

from hadoctor.model.pcs.cib import OldForm
from hadoctor.target import PACEMAKER_TARGETS, PCS_TARGETS, Origin, Target, Targets, release

_PACEMAKER_FOR_PCS = {"0.9": "2.0", "0.10": "2.1", "0.11": "2.1", "0.12": "3.0"}
"""The Pacemaker series that distributions ship with each pcs series. pcs 0.9 is for Pacemaker 1.1, which is
treated as 2.0."""
_PCS_FOR_PACEMAKER = {"2.0": "0.10", "2.1": "0.11", "3.0": "0.12"}


def match_releases(targets: Targets) -> Targets:
    """Returns the releases to check against (`targets`), with a pcs and a Pacemaker that ship together.

    A release is `assumed` if neither the user nor the input names it. Such a release is derived from the
    other one, if that comes from a more reliable source."""
    pcs, pacemaker = targets.pcs, targets.pacemaker
    # `Origin` lists the most reliable origin first, so a lower rank means better known.
    rank = get_args(Origin).index
    if pcs.assumed and rank(pacemaker.origin) < rank(pcs.origin):
        return targets._replace(
            pcs=PCS_TARGETS[_PCS_FOR_PACEMAKER[pacemaker.name]]._replace(origin="default")
        )
    if pacemaker.assumed and rank(pcs.origin) < rank(pacemaker.origin):
        series = PACEMAKER_TARGETS[_PACEMAKER_FOR_PCS[pcs.name]]
        return targets._replace(pacemaker=series._replace(origin="default"))
    return targets


def rejected_forms(forms: Iterable[OldForm], pcs: Target) -> tuple[OldForm, ...]:
    """Returns the forms that this release of pcs rejects, without duplicates."""
    return tuple(dict.fromkeys(form for form in forms if pcs.since(form.removed_in)))


def targets_accepting(forms: Sequence[OldForm], targets: Targets) -> Targets | None:
    """Returns targets with the newest pcs that accepts these forms. Returns None if there are no forms, if
    the release of pcs is not just assumed, or if the known Pacemaker is newer than the one that ships with
    that pcs."""
    if not forms or not targets.pcs.assumed:
        return None
    first_rejecting = min(release(form.removed_in) for form in forms)
    pcs = [target for target in PCS_TARGETS.values() if target.series < first_rejecting][-1]
    if not targets.pacemaker.assumed and targets.pacemaker.name > _PACEMAKER_FOR_PCS[pcs.name]:
        return None
    return match_releases(targets._replace(pcs=pcs._replace(origin="file")))
