"""Judges the starts of services whose parameters a commit changes. The scheduler assumes that every start
succeeds."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.versions.removal import removed_resources
from hadoctor.phrase import listed
from hadoctor.repair.gate.prediction import Prediction, Risk, Unchecked
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.work.step import Harm
from hadoctor.scheduler.transition import ClusterAction

_PROVIDED_FOLDERS = ("/dev/", "/etc/", "/opt/", "/usr/")
"""A service reads from these, and creates nothing there. Elsewhere, a path may be its PID file or log."""


def starts_with_new_parameters(
    access: NodeAccess,
    status: ClusterStatus,
    old: Pacemaker,
    new: Pacemaker,
    actions: Sequence[ClusterAction],
) -> Prediction:
    """Returns a risk for each new path that its node lacks, and says that the rest was not checked."""
    machines = {status.uname(name): name for name in status.nodes}
    # A new resource, such as a volume group, may provide the path.
    added = {resource.id for resource in removed_resources(new, old)}
    with_added = {item.node for item in actions if without_instance_number(item.resource) in added}
    risks: list[Risk] = []
    untried: dict[str, None] = {}
    for action in actions:
        name = without_instance_number(action.resource)
        before, after = old.resources.get(name), new.resources.get(name)
        if not (before and after and action.task in ("start", "restart", "move")):
            continue
        for parameter, old_value, new_value in _changed_values(before, after):
            untried[name] = None
            is_mount_point = parameter == "directory" and is_agent(
                after, "ocf:heartbeat:Filesystem"
            )
            must_exist = new_value.startswith(_PROVIDED_FOLDERS) and not is_mount_point
            if not must_exist or action.node in with_added or action.node not in machines:
                continue
            world = access.world(machines[action.node])
            # On another node, the path may only appear with a volume that moves there too.
            has_its_volumes = action.task == "restart" or (
                old_value.startswith("/") and not _is_missing(world, old_value)
            )
            if has_its_volumes and _is_missing(world, new_value):
                text = (
                    f"{action.node} has no {new_value}, the new {parameter} of {name},"
                    f" so {name} may not start"
                )
                risks.append(Risk(text, True, True, Harm.OUTAGE, (name,)))
    if not untried:
        return Prediction()
    note = f"not checked: whether {listed(untried)} can start with the new parameters"
    return Prediction(unchecked=(Unchecked(note, subjects=tuple(untried)),)).with_risks(risks)


def _changed_values(before: Resource, after: Resource) -> Iterator[tuple[str, str, str]]:
    """Yields the name, the old value and the new value. Those of a secret are left empty, as is a value
    with arguments."""
    owners = (*before.self_and_ancestors, *after.self_and_ancestors)
    for name in dict.fromkeys(name for owner in owners for name in owner.own_params.names()):
        settings = before.param(name), after.param(name)
        old, new = map(setting_text, settings)
        if old != new:
            is_secret = any(setting.secret for setting in settings if setting)
            yield (name, "", "") if is_secret or " " in new else (name, old, new)


def _is_missing(world: World, path: str) -> bool:
    found = world.stat(path)
    return isinstance(found, Unknown) and found.kind is Missing.NO_FILE
