"""# RES013 invalid-meta-value

Pacemaker cannot read the value of this meta attribute, or does not accept it here.

## Why

Neither the shell nor the schema checks these values. Pacemaker then uses its default, or false in the case of
`is-managed`: nothing recovers the resource, and at most a line in the log reports it.

`migration-threshold` counts failures. A time such as `10s` is a warning: Pacemaker ignores the unit.

## When to ignore it

Never.

## Bad

```crm
primitive web apache meta is-managed=ture
```

## Good

```crm
primitive web apache meta is-managed=true target-role=started migration-threshold=INFINITY
primitive state ocf:pacemaker:Stateful
clone state-clone state meta promotable=true target-role=Promoted
rsc_defaults failure-timeout=1h
```

## Sources
* Pacemaker 2.1.5, 2.1.10 and 3.0.2: what they make of each value
"""

import re
from collections.abc import Iterator

from hadoctor.finding import Finding, Reach, Severity
from hadoctor.model.pacemaker import options
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.meta_attributes import PLACE_BY_KIND
from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import PROMOTED_ROLES, UNPROMOTED_ROLES, Resource
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.phrase import NOT_USED, must_be
from hadoctor.rule import Condition, Findings, rule
from hadoctor.spelling import suggest
from hadoctor.thing import resources

DEFAULT_WORDS = ("default", "#default")
"""Words that Pacemaker 2 reads as the default of any option."""


@rule("RES013", severity=Severity.ERROR, causes=Condition.RESOURCE_DOWN, depends_only_on=Reach.WORD)
def invalid_meta_value(pacemaker: PacemakerResources) -> Findings:
    seen: set[int] = set()
    for owner, place, setting, resource in _meta_attributes(pacemaker):
        if id(setting.pair) in seen or setting.value is None or setting.value in DEFAULT_WORDS:
            continue
        seen.add(id(setting.pair))
        option = options.option(place, setting.name, pacemaker.target)
        if option is None:
            continue
        if not option.can_parse(setting.value, pacemaker.target):
            fallback = option.value_if_invalid or option.default.partition(";")[0]
            meant = _suggest_value(option, setting.value)
            message = must_be(setting.name, option.expected, setting.value)
            finding = _value_finding(owner, setting, message, fallback, meant)
            yield finding._replace(about=() if resource is None else resources(resource.id))
        elif setting.name == "migration-threshold" and (
            time := re.fullmatch(r"(\d+)(?:s|sec|m|min|h)", setting.value)
        ):
            message = must_be(setting.name, "a number of failures", setting.value)
            finding = _value_finding(owner, setting, message, time[1], time[1])
            yield finding._replace(severity=Severity.WARNING)
        elif setting.name == "target-role" and resource is not None:
            role = setting.value.lower()
            if role in (*PROMOTED_ROLES, *UNPROMOTED_ROLES) and not _may_promote(resource):
                message = f"target-role '{setting.value}' requires a promotable clone"
                finding = _value_finding(owner, setting, message, "Started")
                yield finding._replace(about=resources(resource.id))


def _value_finding(
    owner: str, setting: Setting, message: str, fallback: str, meant: str | None = None
) -> Finding:
    """Returns the finding for an invalid value.

    `fallback` is the value that Pacemaker uses instead, and is empty if Pacemaker ignores the option.
    `meant` is the value that the fix sets."""
    return Finding(
        f"{owner}: {message}",
        setting.at,
        why=f"Pacemaker uses {fallback} instead" if fallback else NOT_USED,
        fix=None
        if meant is None
        else fix(f"set {setting.name}={meant}", set_value(setting.pair, "value", meant)),
    )


def _meta_attributes(pacemaker: Pacemaker) -> Iterator[tuple[str, Place, Setting, Resource | None]]:
    """Yields each meta attribute with the label of its owner, its kind of place, and its resource (None in
    rsc_defaults)."""
    for resource in pacemaker.resources.values():
        for setting in resource.own_meta.all:
            yield f"'{resource.id}'", PLACE_BY_KIND[resource.kind], setting, resource
    for setting in pacemaker.rsc_defaults.all:
        place = Place.RESOURCE
        if options.option(place, setting.name, pacemaker.target) is None:
            place = Place.CLONE
        yield "rsc_defaults", place, setting, None


def _may_promote(resource: Resource) -> bool:
    """Returns whether the resource, or one that contains it or that it contains, can be promoted."""
    return any(member.promotable is not False for member in resource.walk())


def _suggest_value(option: PacemakerOption, text: str) -> str | None:
    if option.type is OptionType.WORD:
        normalized = text.lower().replace("-", "_")
        same = next(
            (word for word in option.words if word.lower().replace("-", "_") == normalized), None
        )
        return same or suggest(text, option.words)
    if option.type is OptionType.BOOLEAN:
        return suggest(text, ("true", "false"))
    if option.type is OptionType.SCORE and text.lower().lstrip("+-") in ("inf", "infinity"):
        return "-INFINITY" if text.startswith("-") else "INFINITY"
    return None
