"""Finds the resources that Pacemaker would stop with their new parameters, and so would leave running.

A node's controller remembers the parameters of each start for the stop. It has none if a probe has found the
resource running, as after a refresh, or a restart of Pacemaker in maintenance mode. The agent would then
look for the new address or mount, find nothing to stop, and report success."""

from __future__ import annotations

from collections.abc import Iterator
from xml.etree.ElementTree import Element

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.versions.parts import comparable_content
from hadoctor.scheduler.history import is_failure_entry
from hadoctor.scheduler.plan.pacemaker.reaction import instance_parameters

_RUNNING_CODES = ("0", "8")


def to_restart_separately(cib: Element, old: Pacemaker, new: Pacemaker) -> tuple[str, ...]:
    """Returns the services that must stop before they get their new parameters. `cib` has the status."""
    names: dict[str, None] = {}
    for name, last in _found_by_probes(cib):
        before, after = old.resources.get(name), new.resources.get(name)
        if not (before and after) or after.kind != "primitive" or before.is_fencing:
            continue
        changed = instance_parameters(before, old) ^ instance_parameters(after, new)
        if _sets_with_rules(before) != _sets_with_rules(after):
            changed |= instance_parameters(before, old)
        # Without this list, the agent cannot reload any parameter.
        needs_restart = last.get("op-force-restart")
        if any(needs_restart is None or key in needs_restart.split() for key, _ in changed):
            names[name] = None
    return tuple(sorted(names))


def _sets_with_rules(resource: Resource) -> list[object]:
    """Returns its sets of parameters if a rule chooses among them. Values can then change places."""
    owners = filter(
        None, (resource.template, *(item.element for item in resource.self_and_ancestors))
    )
    sets = [nvset for owner in owners for nvset in owner.all("instance_attributes")]
    has_rules = any(nvset.first("rule") is not None for nvset in sets)
    return list(map(comparable_content, sets)) if has_rules else []


def _found_by_probes(cib: Element) -> Iterator[tuple[str, Element]]:
    """Yields each running instance that has not been started since a probe, with its last operation."""
    for history in cib.iterfind("status//lrm_resource"):
        last = next((op for op in history if op.get("id", "").endswith("_last_0")), None)
        if last is None or last.get("rc-code") not in _RUNNING_CODES:
            continue
        # A promotion replaces the last operation, but the probe's unexpected result stays on record.
        has_new_role = last.get("operation") in ("promote", "demote")
        operations = filter(is_failure_entry, history) if has_new_role else [last]
        if any(map(_has_found_running, operations)):
            yield without_instance_number(history.get("id", "")), last


def _has_found_running(op: Element) -> bool:
    is_probe = (op.get("operation"), op.get("interval")) == ("monitor", "0")
    return is_probe and op.get("rc-code") in _RUNNING_CODES
