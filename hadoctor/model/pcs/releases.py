"""The releases of pcs and Pacemaker that commands are read for."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import get_args

from hadoctor.model.pcs.cib import OldForm
from hadoctor.target import PACEMAKERS, PCSS, Origin, Target, Targets, release

_PACEMAKER_OF = {"0.9": "2.0", "0.10": "2.1", "0.11": "2.1", "0.12": "3.0"}
"""What distributions ship together. pcs 0.9 is for Pacemaker 1.1, which is treated as 2.0."""
_PCS_OF = {"2.0": "0.10", "2.1": "0.11", "3.0": "0.12"}


def paired(targets: Targets) -> Targets:
    """If more is known about one of the two programs, the other follows it."""
    pcs, pacemaker = targets.pcs, targets.pacemaker
    rank = get_args(Origin).index
    if pcs.assumed and rank(pacemaker.origin) < rank(pcs.origin):
        return targets._replace(pcs=PCSS[_PCS_OF[pacemaker.name]]._replace(origin="default"))
    if pacemaker.assumed and rank(pcs.origin) < rank(pacemaker.origin):
        series = PACEMAKERS[_PACEMAKER_OF[pcs.name]]
        return targets._replace(pacemaker=series._replace(origin="default"))
    return targets


def rejected(forms: Iterable[OldForm], pcs: Target) -> tuple[OldForm, ...]:
    return tuple(dict.fromkeys(one for one in forms if pcs.since(one.gone)))


def as_written(forms: Sequence[OldForm], targets: Targets) -> Targets | None:
    """The newest pcs that accepts these forms, unless the chosen releases rule it out."""
    if not forms or not targets.pcs.assumed:
        return None
    gone = min(release(one.gone) for one in forms)
    pcs = [one for one in PCSS.values() if one.series < gone][-1]
    if not targets.pacemaker.assumed and targets.pacemaker.name > _PACEMAKER_OF[pcs.name]:
        return None
    return paired(targets._replace(pcs=pcs._replace(origin="file")))
