"""# PCM015 opt-in-without-location

In an opt-in cluster, no node may run this resource.

## Why

With `symmetric-cluster=false` a resource runs only where a location constraint allows it, with a score of 0
or more. Without such a constraint it never starts. A colocation with a running resource does not allow any
node. A location constraint for a group applies to its members.

## When to ignore it

If you will add the constraint later.

## Bad

```crm
node 1: alice
node 2: bob
primitive vip IPaddr2 params ip=10.0.0.9
primitive web apache
location vip-on-alice vip 100: alice
colocation web-with-vip inf: web vip
property stonith-enabled=true symmetric-cluster=false
```

## Good

```crm
node 1: alice
node 2: bob
primitive vip IPaddr2 params ip=10.0.0.9
primitive web apache
group service vip web
location service-on-alice service 100: alice
location service-on-bob service 0: bob
property stonith-enabled=true symmetric-cluster=false
```

## Sources
Pacemaker Explained, "Location Constraints"; crm_simulate of 2.1.5
"""

import re
from collections.abc import Iterator

from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import Location
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources

MAX_PATTERNS = 50
"""With more `rsc-pattern` constraints than this, matching them would take too long."""


@rule(
    "PCM015",
    severity=Severity.ERROR,
    causes=Condition.RESOURCE_DOWN | Condition.FENCING_BROKEN,
    covers=Condition.NEVER_STARTS,
)
def opt_in_without_location(pacemaker: Pacemaker) -> Findings:
    setting = pacemaker.property("symmetric-cluster")
    if (
        setting is None
        or not pacemaker.is_complete
        or values.boolean(setting.value or "") is not False
    ):
        return
    if pacemaker.properties.depends_on_rule("symmetric-cluster"):
        return
    unplaced = list(_resources_without_location(pacemaker))
    if unplaced:
        names = quoted([resource.id for resource in unplaced])
        yield Finding(
            f"symmetric-cluster is '{setting.value}', but no location constraint allows"
            f" {names} on any node",
            unplaced[0].id_at,
            notes=(
                Note(setting.at, "resources run only where a location constraint allows it"),
                *repetition_notes([resource.id_at for resource in unplaced], "this one, too"),
            ),
            why="a resource without a location constraint will never start",
            about=resources(*(part.id for resource in unplaced for part in resource.walk())),
            fix=guided("add a location constraint for each node that may run it"),
        )


def _resources_without_location(pacemaker: Pacemaker) -> Iterator[Resource]:
    """Yields the outermost resources that no location constraint allows on any node.

    Tested with crm_simulate of 2.1.5: a score of 0 is enough. A colocation allows no node. A location of a
    group applies to all members; a location of a member applies to that member only."""
    allowed: set[str] = set()
    patterns: list[str] = []
    for location in pacemaker.locations:
        if not _allows_a_node(location):
            continue
        if location.pattern is not None:
            patterns.append(location.pattern)
        allowed.update(resource.id for resource in pacemaker.resources_in(location))
    if len(patterns) > MAX_PATTERNS:
        return
    for resource in pacemaker.top_level_resources:
        ids = {part.id for part in resource.walk()}
        if not ids & allowed and not any(
            _may_match(pattern, id_) for pattern in patterns for id_ in ids
        ):
            yield resource


def _allows_a_node(location: Location) -> bool:
    """Returns whether a location gives a score of 0 or more, or one that depends on the node."""
    scores = [rule_element.get("score") for rule_element in location.rules]
    scores += [resource_set.element.get("score") for resource_set in location.sets]
    scores.append(location.score_text)
    written = [score for score in scores if score is not None]
    if any(rule_element.get("score-attribute") for rule_element in location.rules) or not written:
        return True
    return any((values.score(score) or 0) >= 0 for score in written)


def _may_match(pattern: str, id_: str) -> bool:
    """Returns whether a pattern matches a resource. A complex pattern counts as a match."""
    simple = re.escape(pattern) == pattern or re.fullmatch(r"[\w.*^$+-]*", pattern, re.ASCII)
    # The time to match a pattern with several repetitions can grow exponentially with the length of the id,
    # so such patterns and very long ids are not tried.
    if not simple or pattern.count("*") + pattern.count("+") > 3 or len(id_) > 200:
        return True
    try:
        return re.search(pattern, id_) is not None
    except re.error:
        return True
