"""Finds the actions that a commit sets off, and for which it also shortens the timeout.

The new timeout applies at once, and the scheduler assumes that each action ends in time."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.timing import timeout_of
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.work.step import Harm
from hadoctor.scheduler.transition import ClusterAction

_OPERATIONS = {
    "restart": ("stop", "start"),
    "move": ("stop", "start"),
    "migrate": ("migrate_to", "migrate_from", "stop"),
}


def shorter_timeouts(
    old: Pacemaker, new: Pacemaker, actions: Iterable[ClusterAction]
) -> Iterator[Risk]:
    operations = dict.fromkeys(
        (without_instance_number(action.resource), operation)
        for action in actions
        for operation in _OPERATIONS.get(action.task, (action.task,))
    )
    for name, operation in operations:
        before, after = (_timeout(side, name, operation) for side in (old, new))
        if before is None or after is None or after >= before:
            continue
        is_fenced = operation == "stop" and new.is_fencing_enabled is not False
        text = (
            f"the {operation} of {name} will already have the new timeout of {after / 1000:g}s instead"
            f" of {before / 1000:g}s. If it takes longer,"
            f" {'its node will be fenced' if is_fenced else 'it will fail'}"
        )
        harm = Harm.FENCING if is_fenced else Harm.OUTAGE
        yield Risk(text, needs_person=True, harm=harm, subjects=(name,))


def _timeout(pacemaker: Pacemaker, name: str, operation: str) -> int | None:
    """Returns the milliseconds; None if they are not known."""
    resource = pacemaker.resources.get(name)
    if resource is None or resource.kind != "primitive" or resource.is_fencing:
        return None
    timeout = timeout_of(pacemaker, resource, operation)
    return timeout.milliseconds if timeout else None
