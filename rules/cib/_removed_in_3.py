"""Configuration that Pacemaker 3.0 removed, and how it reads a CIB that still has it.

Pacemaker 3 translates a stored CIB with a schema before 4.0 each time it reads it: it renames some settings
and drops others, with a line on stderr at most. It rejects a CIB of schema 4.0 that contains them. Tested
with crm_verify, crm_simulate and cibadmin --upgrade of 2.1.5, 2.1.10, 3.0.0 and 3.0.2.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.finding import Applicability, Fix
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.edits import fix, remove_pair, rename, rename_attribute, set_value
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.options import definitions_in_all_releases, option, replacement_for
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.phrase import NOT_USED
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.target import PACEMAKER_TARGETS

SAFE = Applicability.SAFE
_PACEMAKER_2_1, _PACEMAKER_3_0 = PACEMAKER_TARGETS["2.1"], PACEMAKER_TARGETS["3.0"]
_CHECKED_TAGS = frozenset(
    "primitive template rkt docker podman lifetime date_spec node"
    " fencing-level instance_attributes meta_attributes".split()
)
"""The tags of the elements that `_check_element` checks."""
_MAX_FENCING_LEVEL = 9
"""The highest fencing level that the fencer accepts."""


class RemovedSetting(NamedTuple):
    """A setting or element of an older release. All with the same `kind` are reported in one finding."""

    kind: str
    """The name of the setting, or a word for a family of settings, such as `crmd` or `id-ref`."""
    message: str
    at: Span
    effect: str
    """What Pacemaker 3, or every release, does with the setting."""
    is_dropped: bool
    """Whether Pacemaker 3 drops or ignores the setting; otherwise it translates the setting."""
    fix: Fix | None = None


def find_removed_settings(pacemaker: Pacemaker, *, translated: bool) -> Iterator[RemovedSetting]:
    """Yields the properties, meta attributes and elements that Pacemaker 3 no longer has.

    `translated` says that the CIB has a schema before 3.0. Every release then translates the names that
    schema 3.0 removed."""
    for setting in pacemaker.properties.all:
        yield from _check_property(pacemaker, setting, translated=translated)
    for setting in _meta_attributes(pacemaker):
        yield from _check_meta_attribute(setting)
    for element in pacemaker.elements:
        if element.tag in _CHECKED_TAGS:
            yield from _check_element(element)


def _check_property(
    pacemaker: Pacemaker, setting: Setting, *, translated: bool
) -> Iterator[RemovedSetting]:
    name, new_name = setting.name, replacement_for(Place.PROPERTY, setting.name)
    old_option = option(Place.PROPERTY, name, _PACEMAKER_2_1)
    if new_name:
        effect = "Pacemaker translates it" if translated else "Pacemaker ignores the old name"
        cannot_rename = new_name in pacemaker.properties or not option(Place.PROPERTY, new_name)
        rename_fix = (
            None
            if translated or cannot_rename
            else fix(f"rename it to {new_name}", rename(setting, new_name))
        )
        message = f"'{name}' is called '{new_name}' since Pacemaker 2"
        yield RemovedSetting(
            kind=name,
            message=message,
            at=setting.name_at,
            effect=effect,
            is_dropped=not translated,
            fix=rename_fix,
        )
    elif old_option and old_option.name != name:
        # Pacemaker 2.1 still reads this older name, such as crmd-transition-delay, as `old_option`.
        change = rename(setting, old_option.name)
        yield RemovedSetting(
            "crmd",
            f"'{name}' is now called '{old_option.name}'",
            setting.name_at,
            "Pacemaker 3 ignores the old name until 'cibadmin --upgrade' translates it",
            is_dropped=pacemaker.target.since("3.0"),
            fix=None
            if old_option.name in pacemaker.properties
            else fix(
                f"rename it to {old_option.name}",
                change,
                # Pacemaker 3 ignores the old name, so the rename makes the value take effect.
                applicability=Applicability.UNSAFE if pacemaker.target.since("3.0") else SAFE,
            ),
        )
    elif name == "remove-after-stop":
        enabled = values.boolean(setting.value or "") is True
        change = remove_pair(setting)
        yield RemovedSetting(
            name,
            f"obsolete property '{name}'",
            setting.span,
            "Pacemaker 3 drops it"
            + ("" if enabled else f"; '{setting.value}' was the default anyway"),
            is_dropped=enabled,
            fix=fix(
                f"remove {name}",
                change,
                applicability=Applicability.UNSAFE if enabled else SAFE,
            ),
        )
    elif name == "stonith-action" and (setting.value or "").lower() == "poweroff":
        change = set_value(setting.pair, "value", "off")
        message = f"{name} is 'poweroff', the old name of 'off'"
        effect = "Pacemaker 3 translates it"
        yield RemovedSetting(
            name,
            message,
            setting.at,
            effect,
            is_dropped=False,
            fix=fix(f"set {name}=off", change, applicability=SAFE),
        )


def _meta_attributes(pacemaker: Pacemaker) -> Iterator[Setting]:
    for resource in pacemaker.resources.values():
        yield from resource.own_meta.all
    yield from pacemaker.rsc_defaults.all


def _check_meta_attribute(setting: Setting) -> Iterator[RemovedSetting]:
    name = setting.name
    # The table of options has one row for each range of releases in which an option is the same.
    definitions = definitions_in_all_releases(Place.RESOURCE, name)
    if definitions and all(row.until and _PACEMAKER_3_0.since(row.until) for row in definitions):
        message = f"obsolete meta attribute '{name}'"
        yield RemovedSetting(
            name, message, setting.name_at, "Pacemaker 3 drops it", is_dropped=True
        )


def _check_element(element: Element) -> Iterator[RemovedSetting]:
    if element.tag in ("primitive", "template"):
        agent_class = element.get("class")
        if agent_class in ("upstart", "nagios"):
            yield RemovedSetting(
                agent_class,
                f"'{element.id}' has the obsolete resource class '{agent_class}'",
                element.place("class"),
                "Pacemaker 3 drops it, with its constraints and any group or clone left empty",
                is_dropped=True,
            )
    elif element.tag == "rkt":
        effect = "Pacemaker 3 drops the whole bundle, with its constraints"
        yield RemovedSetting(
            "rkt", "obsolete bundle of rkt containers", element.span, effect, is_dropped=True
        )
    elif element.tag in ("docker", "podman") and element.get("masters") is not None:
        change = rename_attribute(element, "masters", "promoted-max")
        yield RemovedSetting(
            "masters",
            "'masters' of a bundle is now called 'promoted-max'",
            element.place("masters"),
            "Pacemaker 3 translates it",
            is_dropped=False,
            fix=fix("rename it to promoted-max", change, applicability=SAFE),
        )
    elif element.tag == "lifetime":
        effect = "Pacemaker 3 drops it, or the whole constraint if that has a node and a score"
        yield RemovedSetting(
            "lifetime", "obsolete lifetime of a constraint", element.span, effect, is_dropped=True
        )
    elif element.tag == "date_spec" and element.get("moon") is not None:
        effect = "Pacemaker 3 drops it; a date_spec with nothing else is then always true"
        yield RemovedSetting(
            "moon", "obsolete 'moon' in a date_spec", element.place("moon"), effect, is_dropped=True
        )
    elif element.tag == "node" and element.get("type") == "ping":
        effect = "Pacemaker 3 treats it as a cluster node that is lost, and fences it"
        message = f"'{element.get('uname') or element.id}' has the obsolete node type 'ping'"
        yield RemovedSetting("ping", message, element.place("type"), effect, is_dropped=True)
    elif element.tag == "fencing-level":
        index = values.integer(element.get("index") or "")
        if index is not None and index > _MAX_FENCING_LEVEL:
            message = f"fencing level {index} is above the maximum of {_MAX_FENCING_LEVEL}"
            effect = NOT_USED
            yield RemovedSetting("level", message, element.place("index"), effect, is_dropped=True)
    elif element.tag in ("instance_attributes", "meta_attributes") and element.get("id-ref"):
        message = f"the list '{element.get('id-ref')}' is used by reference"
        effect = "Pacemaker 3.0.2 does not find it: the resource runs without its values"
        yield RemovedSetting("id-ref", message, element.place("id-ref"), effect, is_dropped=True)
