"""# RES004 unknown-meta-attribute

Pacemaker does not support this meta attribute, or not in this place.

## Why

Pacemaker stores it, but ignores it. So the intended attribute keeps its default. Only the shell warns, when
you enter it. Options of clones, such as `interleave` and `notify`, have no effect on the resource in the clone.
`allow-unhealthy-nodes` only takes effect on the outermost resource.

## When to ignore it

If something else reads it: an agent sees all meta attributes of its resource.

## Bad

```crm
primitive web apache meta migration_threshold=2
```

## Good

```crm
primitive web apache meta migration-threshold=2
rsc_defaults resource-stickiness=100 interleave=true
clone c web meta clone-max=2 allow-unhealthy-nodes=true priority=5
```

## Sources
* Pacemaker 2.1.5 and 3.0.2: what they read
* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from collections.abc import Iterator

from hadoctor.defect import MisplacedMeta
from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.pacemaker import options, values
from hadoctor.model.pacemaker.agent_history import accepts_parameter
from hadoctor.model.pacemaker.agent_info import agent_metadata
from hadoctor.model.pacemaker.edits import fix, rename
from hadoctor.model.pacemaker.meta_attributes import (
    PLACE_BY_KIND,
    RSC_DEFAULTS_PLACES,
    belongs_to_operations,
)
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.settings import Setting, setting_text
from hadoctor.phrase import NOT_USED, did_you_mean, quoted
from hadoctor.rule import Findings, rule

IGNORED_PREFIXES = ("CRM_meta_", "hawk", "sap", "pcs", "trace_", "OCF_", "#")
"""Other programs store their own data under names with these prefixes."""
HARMLESS_NAMES = frozenset({"description", "comment", "interval-origin"})
"""Names that the shells write and that have no effect."""
TOP_LEVEL_ONLY = "allow-unhealthy-nodes"
"""A meta attribute that the scheduler does not read from the members of a group or clone."""


OwnedSetting = tuple[Resource | None, Setting]
"""A resource, or None for rsc_defaults, and its setting."""


@rule("RES004", severity=Severity.WARNING, reports=FindingKind.MISTAKE, depends_only_on=Reach.WORD)
def unknown_meta_attribute(pacemaker: PacemakerResources) -> Findings:
    seen: set[int] = set()
    # The unknown attributes, by the kind of resource, their name, and the name that was probably meant.
    unknown: dict[tuple[str, str, str | None], list[OwnedSetting]] = {}
    for resource, setting in _meta_attributes(pacemaker):
        name = setting.name
        if id(setting.pair) in seen or name.startswith(IGNORED_PREFIXES) or name in HARMLESS_NAMES:
            continue
        seen.add(id(setting.pair))
        places = RSC_DEFAULTS_PLACES if resource is None else (PLACE_BY_KIND[resource.kind],)
        if any(_is_known(pacemaker, place, name) for place in places):
            continue
        if resource is not None and belongs_to_operations(name):
            continue  # RES012 reports it.
        suggestions = (options.suggest_option(place, name, pacemaker.target) for place in places)
        meant = next((suggestion for suggestion in suggestions if suggestion is not None), None)
        kind = "" if resource is None else resource.kind
        unknown.setdefault((kind, name, meant), []).append((resource, setting))
    for (_, name, meant), owners in unknown.items():
        yield _attribute_finding(name, meant, owners)
    for resource in pacemaker.resources.values():
        own_setting, top = (
            resource.own_meta.get(TOP_LEVEL_ONLY) if resource.parent else None,
            resource.outermost,
        )
        if (
            own_setting is None
            or not values.boolean(setting_text(own_setting))
            or top.meta_depends_on_rule(TOP_LEVEL_ONLY)
        ):
            continue
        if not values.boolean(setting_text(top.meta(TOP_LEVEL_ONLY))):
            yield Finding(
                f"'{resource.id}': meta attribute '{TOP_LEVEL_ONLY}' works only on '{top.id}', which contains it",
                own_setting.name_at,
                why="the resource is still stopped on an unhealthy node",
                fix=fix(f"move it to '{top.id}'"),
            )


def _attribute_finding(name: str, meant: str | None, owners: list[OwnedSetting]) -> Finding:
    """Returns one finding for all resources that have the same unknown attribute."""
    ids = [resource.id or resource.kind for resource, _ in owners if resource is not None]
    subject, first_setting = quoted(ids) if ids else "rsc_defaults", owners[0][1]
    notes = repetition_notes([setting.name_at for _, setting in owners], "this one, too")
    valid_for = _only_valid_for(name)
    if meant is None and valid_for:
        clones = [
            resource.clone.id
            for resource, _ in owners
            if resource and resource.clone and valid_for == "clones"
        ]
        is_redundant = all(_clone_has_same(resource, setting) for resource, setting in owners)
        return Finding(
            f"{subject}: meta attribute '{name}' works only for {valid_for}",
            first_setting.name_at,
            notes,
            why=NOT_USED,
            fix=fix(f"move it to {quoted([*dict.fromkeys(clones)])}") if clones else None,
            kind=FindingKind.ADVICE if is_redundant else None,
            data=MisplacedMeta(name, tuple(ids)) if clones else None,
        )
    already_set = any(
        pair.get("name") == meant for _, setting in owners for pair in setting.set.all("nvpair")
    )
    return Finding(
        f"{subject}: unknown meta attribute '{name}'{did_you_mean(meant)}",
        first_setting.name_at,
        notes,
        why=NOT_USED,
        severity=None if meant else Severity.INFO,
        fix=fix(f"rename it to {meant}", *(rename(setting, meant) for _, setting in owners))
        if meant and not already_set
        else None,
    )


def _clone_has_same(resource: Resource | None, setting: Setting) -> bool:
    """Returns whether the clone of the resource has the setting too, so that nothing is lost."""
    clone = resource.clone if resource else None
    return clone is not None and setting_text(clone.meta(setting.name)) == setting.value


def _only_valid_for(name: str) -> str:
    """Returns "clones" or "groups" if only that kind of resource has the meta attribute, otherwise an empty
    string."""
    if options.definitions_in_all_releases(Place.CLONE, name):
        return "clones"
    return "groups" if options.definitions_in_all_releases(Place.GROUP, name) else ""


def _meta_attributes(pacemaker: Pacemaker) -> Iterator[tuple[Resource | None, Setting]]:
    """Yields the meta attributes of all resources and of rsc_defaults, except those that are parameters of
    the agent."""
    for resource in pacemaker.resources.values():
        agent = agent_metadata(resource)
        for setting in resource.own_meta.all:
            if agent is None or not accepts_parameter(agent, setting.name):
                yield resource, setting
    for setting in pacemaker.rsc_defaults.all:
        yield None, setting


def _is_known(pacemaker: Pacemaker, place: Place, name: str) -> bool:
    """Returns whether any release reads the attribute. Other rules report attributes that only other
    releases read."""
    if options.option(place, name, pacemaker.target) is not None or name == "container":
        return True
    if place is Place.BUNDLE and options.definitions_in_all_releases(Place.CLONE, name):
        return True  # The implicit clone in a bundle inherits the bundle's attributes.
    if options.replacement_for(Place.RESOURCE, name) or options.definitions_in_all_releases(
        Place.RESOURCE, name
    ):
        return True
    return bool(options.definitions_in_all_releases(place, name))
