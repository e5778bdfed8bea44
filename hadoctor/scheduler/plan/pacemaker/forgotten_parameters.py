"""Finds the resources that Pacemaker would stop with their new parameters, and so would leave running.

A node's controller remembers the parameters of each start for the stop. It has none if a probe has found the
resource running, as after a refresh, or a restart of Pacemaker in maintenance mode. The agent would then
look for the new address or mount, find nothing to stop, and report success."""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from xml.etree.ElementTree import Element

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.versions.normal_form import normalize, resolved_copy
from hadoctor.model.versions.parts import comparable_content, config_objects
from hadoctor.scheduler.history import is_failure_entry
from hadoctor.scheduler.plan.pacemaker.reaction import instance_parameters
from hadoctor.syntax.element import Element as ConfigElement

_RUNNING_CODES = ("0", "8")


def to_restart_separately(cib: Element, old: Pacemaker, new: Pacemaker) -> tuple[str, ...]:
    """Returns the services that must stop before they get their new parameters. `cib` has the status."""
    names: dict[str, None] = {}
    for name, last in _found_by_probes(cib):
        before, after = old.resources.get(name), new.resources.get(name)
        if not (before and after) or after.kind != "primitive" or before.is_fencing:
            continue
        pairs = instance_parameters(before, old) ^ instance_parameters(after, new)
        changed = {key for key, _ in (*pairs, *(_choices(before, old) ^ _choices(after, new)))}
        # Without this list, the agent cannot reload any parameter.
        needs_restart = last.get("op-force-restart")
        if any(needs_restart is None or key in needs_restart.split() for key in changed):
            names[name] = None
    return tuple(sorted(names))


def _choices(resource: Resource, pacemaker: Pacemaker) -> set[tuple[str | None, Hashable]]:
    """Returns each parameter whose value depends on a rule or on the precedence of sets, with all that
    decides it. Its value can change although all pairs stay the same."""
    elements = pacemaker.cached(_normal_elements)
    owners = (resource.template, *(item.element for item in resource.self_and_ancestors))
    candidates: dict[str | None, list[Hashable]] = {}
    with_rules: set[str | None] = set()
    for owner in filter(None, owners):
        for nvset in elements[owner.id].all("instance_attributes"):
            rules = tuple(map(comparable_content, nvset.all("rule")))
            for pair in nvset.all("nvpair"):
                name = pair.get("name")
                candidates.setdefault(name, []).append(
                    (pair.get("value"), nvset.get("score"), rules)
                )
                with_rules.update([name] if rules else [])
    return {
        (name, tuple(found))
        for name, found in candidates.items()
        if found[1:] or name in with_rules
    }


def _normal_elements(pacemaker: Pacemaker) -> dict[str, ConfigElement]:
    """Returns the resources and templates by ID, without references and differences in spelling."""
    configuration = resolved_copy(pacemaker.configuration, pacemaker.configuration)
    normalize(configuration, pacemaker.target)
    return {
        key.name: element
        for key, element in config_objects(configuration).items()
        if key.section == "resources"
    }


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
