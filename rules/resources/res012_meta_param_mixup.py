"""# RES012 meta-param-mixup

A meta attribute is among the parameters, a parameter among the meta attributes, or one of them in an
operation.

## Why

Pacemaker reads `target-role`, `clone-max` and similar options only among the meta attributes, and agents see
only their parameters. In the other list they have no effect. In crm text, a pair without `meta` before it is
a parameter: `clone c A clone-max=2` does not limit the clone.

## When to ignore it

If one of your own agents has a parameter of that name.

## Bad

```crm
primitive web apache
clone c web clone-max=2
```

## Good

```crm
primitive web apache params configfile=/etc/apache2/httpd.conf meta migration-threshold=3 op monitor interval=10s
clone c web meta clone-max=2
```

## Sources
* Pacemaker 2.1.5: what it reads, and from where
* crmsh 4.4.1 and 5.1.0
"""

from collections.abc import Iterator

from hadoctor.defect import EffectiveInPacemaker1
from hadoctor.finding import Edit, Finding, FindingKind, Reach, Severity
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.pacemaker import options
from hadoctor.model.pacemaker.agent_history import accepts_parameter, has_complete_history
from hadoctor.model.pacemaker.agent_info import agent_metadata
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.meta_attributes import (
    PLACE_BY_KIND,
    as_meta_attribute,
    belongs_to_operations,
)
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.phrase import quoted
from hadoctor.rule import Findings, rule
from hadoctor.source import Span

NOUNS = {"meta": "meta attribute", "params": "parameter", "op": "operation option"}
"""The name of an entry in each list of a resource, by the crm shell's keyword for the list."""
Misplaced = tuple[Setting, str, str, str]
"""A setting, its correct name, the list that it is in, and the list where it belongs."""


@rule("RES012", severity=Severity.WARNING, reports=FindingKind.MISTAKE, depends_only_on=Reach.WORD)
def meta_param_mixup(pacemaker: PacemakerResources) -> Findings:
    seen: set[int] = set()
    for resource in pacemaker.resources.values():
        by_move: dict[tuple[str, str], dict[str, Setting]] = {}
        misplaced = (
            *_misplaced_in_params(resource),
            *_misplaced_in_meta(resource),
            *_misplaced_in_operations(resource),
        )
        for setting, name, source, target in misplaced:
            if id(setting.pair) not in seen:
                seen.add(id(setting.pair))
                by_move.setdefault((source, target), {}).setdefault(name, setting)
        for (source, target), settings in by_move.items():
            yield _mixup_finding(resource, source, target, settings)


def _mixup_finding(
    resource: Resource, source: str, target: str, settings: dict[str, Setting]
) -> Finding:
    """Returns one finding for the settings of a resource that are in the list `source` but belong in
    `target`.

    `settings` is keyed by the correct names."""
    names, places = quoted([*settings]), [setting.name_at for setting in settings.values()]
    if len(settings) > 1:
        message, title = (
            f"{names} are {NOUNS[target]}s, not {NOUNS[source]}s",
            f"move them to {target}",
        )
        why = "they have no effect here"
    else:
        message, title = (
            f"{names} is {_with_article(NOUNS[target])}, not {_with_article(NOUNS[source])}",
            f"move it to {target}",
        )
        why = "it has no effect here"
    edits = (
        _convert_to_meta(resource, setting) if target == "meta" else None
        for setting in settings.values()
    )
    return Finding(
        f"'{resource.id}': {message}",
        places[0],
        repetition_notes(places, "this one, too"),
        why=why,
        fix=fix(title, *dict.fromkeys(edits)),
        data=EffectiveInPacemaker1() if (source, target) == ("params", "meta") else None,
    )


def _with_article(noun: str) -> str:
    return f"an {noun}" if noun[0] in "aeiou" else f"a {noun}"


def _misplaced_in_params(resource: Resource) -> Iterator[Misplaced]:
    if not resource.own_params.sets:
        return
    agents = [agent_metadata(primitive) for primitive in resource.primitives()]
    # Only if the parameters of all releases of the agents are known is it certain that a name such as
    # `priority` is not a real parameter.
    certain = all(agent is not None and has_complete_history(agent) for agent in agents)
    for setting in resource.own_params.all:
        meant = as_meta_attribute(setting.name, certain=certain)
        if meant is not None and not any(
            agent is not None and accepts_parameter(agent, setting.name) for agent in agents
        ):
            yield setting, meant, "params", "meta"


def _misplaced_in_meta(resource: Resource) -> Iterator[Misplaced]:
    agent = agent_metadata(resource)
    for setting in resource.own_meta.all:
        name = setting.name
        if options.option(PLACE_BY_KIND[resource.kind], name) is not None:
            continue
        if agent is not None and name in agent.parameters:
            yield setting, name, "meta", "params"
        elif belongs_to_operations(name):
            yield setting, name, "meta", "op"


def _misplaced_in_operations(resource: Resource) -> Iterator[Misplaced]:
    agent = agent_metadata(resource)
    for operation in resource.operations:
        for setting in (*operation.params.all, *operation.meta.all):
            meant = as_meta_attribute(setting.name)
            if meant is not None and not (
                agent is not None and accepts_parameter(agent, setting.name)
            ):
                yield setting, meant, "op", "meta"


def _convert_to_meta(resource: Resource, setting: Setting) -> Edit | None:
    """Returns an edit that turns a list of parameters in crm text or a pcs command into meta attributes.

    Returns None unless the list has only meta attributes and the resource has no others yet."""
    nvset = setting.set
    pairs = list(nvset.all("nvpair"))
    text = nvset.source.text
    if nvset not in resource.element.children or nvset.first("rule") is not None:
        return None
    # A list that starts with "<" is XML, which gets no edit.
    if text.startswith("<", max(nvset.start, 0)) or resource.element.first("meta_attributes"):
        return None
    names = [pair.get("name") or "" for pair in pairs]
    if not all(options.option(PLACE_BY_KIND[resource.kind], name) is not None for name in names):
        return None
    if text.startswith("params ", nvset.start):
        return Edit(Span(nvset.source, nvset.start, nvset.start + len("params")), "meta")
    # pcs has no keyword for parameters, so `meta` is inserted before the first one in the text. That need
    # not be `pairs[0]`, because pcs sorts the list. There is no edit if a later command has added to the
    # list.
    start = min(pair.start for pair in pairs)
    if nvset.end <= nvset.start and any(pair.end > nvset.head_end for pair in pairs):
        return None
    return Edit(Span(nvset.source, start, start), "meta ")
