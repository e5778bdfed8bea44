"""Lists what the command lines of scripts may apply in a state."""

from __future__ import annotations

from hashlib import sha256

from hadoctor.repair.permit.permissions import PERMISSIONS, Scope, without_guesses
from hadoctor.repair.work.actions import Install, Reload, Start, WhileStopped, flatten

from .runs import planner

COMMAND_LINES = {"--fix": Scope.NODE, "--all --fix": Scope.FILES, "--fix-cluster": Scope.CLUSTER}


def permitted_changes(model) -> dict[str, dict[str, int]]:
    """Returns for each command line on n2 the changes of its first plan, each with the lowest --allow that
    applies it. --stop-cluster adds 10."""
    found = {}
    for options, scope in COMMAND_LINES.items():
        repairs = planner(model, "n2", scope)
        with repairs.access() as access:
            jobs = PERMISSIONS[scope].jobs(without_guesses(repairs.plan(access))).jobs
        for job in jobs:
            level = job.disruption + 10 * job.stops_cluster
            for change in _changes(job):
                levels = found.setdefault(options, {})
                levels[change] = min(levels.get(change, level), level)
    return found


def _changes(job):
    if order := getattr(job.work, "order", None):
        yield f"{job.node}: copy {order.path} from {order.origin.node}"
    for step in getattr(job.work, "steps", ()):
        yield "reload" if "-R" in step.do else f"{job.node}: {' '.join(step.do[1:])}"
    for action in flatten(getattr(job.work, "actions", ())):
        if isinstance(action, Install) and not action.keeps_text:
            text = getattr(action.content, "after", None)
            content = sha256(text).hexdigest()[:8] if text else type(action.content).__name__
            yield f"{' '.join(action.nodes)}: write {action.path} {content}"
        elif isinstance(action, Reload):
            yield "reload"
        elif isinstance(action, (Start, WhileStopped)):
            verb = "start" if isinstance(action, Start) else "restart"
            yield from (f"{node}: {verb} {unit}" for node in action.nodes for unit in action.units)
