"""# RES004 unknown-meta-attribute

Pacemaker does not know this meta attribute, or not in this place.

## Why

Pacemaker stores it, but ignores it. So the intended attribute keeps its default. Only the shell warns, when
you enter it. Options of clones, such as `interleave` and `notify`, have no effect on the resource in the clone.
`allow-unhealthy-nodes` only counts on the outermost resource.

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

from hadoctor.finding import Finding, Reach, Severity
from hadoctor.model.outline import also
from hadoctor.model.pacemaker import options, values
from hadoctor.model.pacemaker.agent_history import takes
from hadoctor.model.pacemaker.agent_info import known, plain
from hadoctor.model.pacemaker.edits import fix, rename
from hadoctor.model.pacemaker.meta_attributes import DEFAULTS, PLACES, belongs_to_operations
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.pacemaker import EachResource, Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.phrase import NOT_USED, did_you_mean, quoted
from hadoctor.rule import Findings, rule

IGNORED = ("CRM_meta_", "hawk", "sap", "pcs", "trace_", "OCF_", "#")
"""Other programs keep notes under names that begin so."""
HARMLESS = frozenset({"description", "comment", "interval-origin"})
"""Names that shells write without an effect."""
OUTERMOST = "allow-unhealthy-nodes"
"""The scheduler does not look for it in the members of a group or clone."""


Owner = tuple[Resource | None, Setting]
"""A resource, or None for rsc_defaults, and its setting."""


@rule("RES004", severity=Severity.WARNING, reach=Reach.WORD)
def unknown_meta_attribute(pacemaker: EachResource) -> Findings:
    seen: set[int] = set()
    found: dict[tuple[str, str, str | None], list[Owner]] = {}
    for resource, setting in _metas(pacemaker):
        name = setting.name
        if id(setting.pair) in seen or name.startswith(IGNORED) or name in HARMLESS:
            continue
        seen.add(id(setting.pair))
        places = DEFAULTS if resource is None else (PLACES[resource.kind],)
        if any(_known(pacemaker, place, name) for place in places):
            continue
        if resource is not None and belongs_to_operations(name):
            continue  # RES012 says so.
        near = (options.near(place, name, pacemaker.target) for place in places)
        meant = next((n for n in near if n is not None), None)
        kind = "" if resource is None else resource.kind
        found.setdefault((kind, name, meant), []).append((resource, setting))
    for (_, name, meant), owners in found.items():
        yield _finding(name, meant, owners)
    for resource in pacemaker.resources.values():
        own, top = resource.own_meta.get(OUTERMOST) if resource.parent else None, resource.top
        if own is None or not values.boolean(plain(own)) or top.meta_depends(OUTERMOST):
            continue
        if not values.boolean(plain(top.meta(OUTERMOST))):
            yield Finding(
                f"'{resource.id}': meta attribute '{OUTERMOST}' works only on '{top.id}', which contains it",
                own.name_at,
                why="the resource is still stopped on an unhealthy node",
                fix=fix(f"move it to '{top.id}'"),
            )


def _finding(name: str, meant: str | None, owners: list[Owner]) -> Finding:
    """One mistake, in all resources that have it."""
    ids = [one.id or one.kind for one, _ in owners if one is not None]
    who, first = quoted(ids) if ids else "rsc_defaults", owners[0][1]
    notes = also([setting.name_at for _, setting in owners], "this one, too")
    others = _purpose(name)
    if meant is None and others:
        clones = [one.clone.id for one, _ in owners if one and one.clone and others == "clones"]
        return Finding(
            f"{who}: meta attribute '{name}' works only for {others}",
            first.name_at,
            notes,
            why=NOT_USED,
            fix=fix(f"move it to {quoted([*dict.fromkeys(clones)])}") if clones else None,
        )
    there = any(
        pair.get("name") == meant for _, setting in owners for pair in setting.set.all("nvpair")
    )
    return Finding(
        f"{who}: unknown meta attribute '{name}'{did_you_mean(meant)}",
        first.name_at,
        notes,
        why=NOT_USED,
        severity=None if meant else Severity.INFO,
        fix=fix(f"rename it to {meant}", *(rename(setting, meant) for _, setting in owners))
        if meant and not there
        else None,
    )


def _purpose(name: str) -> str:
    """The kind of resources that a meta attribute is for, if only one kind has it."""
    if options.rows(Place.CLONE, name):
        return "clones"
    return "groups" if options.rows(Place.GROUP, name) else ""


def _metas(pacemaker: Pacemaker) -> Iterator[tuple[Resource | None, Setting]]:
    for resource in pacemaker.resources.values():
        agent = known(resource)
        for setting in resource.own_meta.all:
            if agent is None or not takes(agent, setting.name):
                yield resource, setting
    for setting in pacemaker.rsc_defaults.all:
        yield None, setting


def _known(pacemaker: Pacemaker, place: Place, name: str) -> bool:
    """Returns whether any release reads it: other rules report what only other releases read."""
    if options.option(place, name, pacemaker.target) is not None or name == "container":
        return True
    if place is Place.BUNDLE and options.rows(Place.CLONE, name):
        return True  # The clone that Pacemaker makes in a bundle takes them from it.
    if options.instead(Place.RESOURCE, name) or options.rows(Place.RESOURCE, name):
        return True
    return bool(options.rows(place, name))
