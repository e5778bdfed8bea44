"""The meta attributes that an agent requires of its clone, compared with those that the clone has."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.finding import Fix
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_traits import CloneRequirement
from hadoctor.model.pacemaker.edits import add_pair, fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting, setting_text


class UnmetRequirement(NamedTuple):
    """A meta attribute of a clone whose value the agent does not accept."""

    requirement: CloneRequirement
    """What the agent requires."""
    setting: Setting | None
    """The meta attribute as it is set; None if the default applies."""
    value: str
    """The effective value: the value of the setting, or the default."""


def unmet_requirements(
    pacemaker: Pacemaker, resource: Resource, *, with_parameters_of: Resource | None = None
) -> Iterator[UnmetRequirement]:
    """Yields the requirements of the resource's agent that its clone does not meet. With
    `with_parameters_of`, a waiver only counts if that version of the resource has it too."""
    clone, versions = resource.clone, (resource, with_parameters_of or resource)
    if clone is None or clone.kind == "bundle":
        return
    for requirement in resource.agent_traits.clone_requirements:
        if requirement.malfunction and not resource.promotable:
            continue
        # The current name and the old one, e.g. promoted-max and master-max.
        names = (requirement.name, requirement.name.replace("promoted", "master"))
        waivers = (setting_text(item.param(requirement.waiver_parameter)) for item in versions)
        waived = all(map(values.boolean, waivers))
        if (
            waived
            or resource.own_params.depends_on_rule(requirement.waiver_parameter)
            or any(map(clone.meta_depends_on_rule, names))
        ):
            continue
        setting = clone.meta(names[0]) or clone.meta(names[1])
        value = _effective_value(pacemaker, requirement.name, setting)
        if value is not None and value not in requirement.allowed_values:
            yield UnmetRequirement(requirement, setting, value)


def _effective_value(pacemaker: Pacemaker, name: str, setting: Setting | None) -> str | None:
    """Returns the value of a clone's meta attribute in normal form, or its default; None if that is
    unknown."""
    if name == "notify":
        return "true" if values.boolean(setting_text(setting)) else "false"
    if setting is not None:
        number = values.integer(setting_text(setting))
        return None if number is None else str(number)
    if name == "clone-max":
        # clone-max defaults to the number of nodes. But a list of fewer than two nodes is probably
        # incomplete.
        return str(len(pacemaker.nodes)) if len(pacemaker.nodes) > 1 else None
    # The default of clone-node-max, promoted-max and promoted-node-max.
    return "1"


def set_meta(clone: Resource, name: str, value: str) -> Fix:
    """Returns a fix that sets a meta attribute on the clone itself."""
    setting, sets = clone.own_meta.get(name), clone.own_meta.sets
    edit = add_pair(sets[0], name, value) if sets else None
    return fix(f"set {name}={value}", set_value(setting.pair, "value", value) if setting else edit)
