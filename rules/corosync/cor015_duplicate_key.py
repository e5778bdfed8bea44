"""# COR015 duplicate-key

A section has the same key twice.

## Why

Corosync silently uses the last of several equal keys, while people tend to read the first one. Only in
`logger_subsys` and `logging_daemon` the first one applies, except for `subsys` and `name`. This rule does not
report keys that may be repeated: `memberaddr`, `uid` and `gid`.

Different values in a `node` or `interface` may be two sections whose braces were lost. Removing a line is an
unsafe fix there, and for keys that corosync does not know.

## When to ignore it

Never: one of the two lines has no effect.

## Bad

```corosync one-node
totem {
    version: 2
    token: 3000
    token: 10000
}
```

## Good

```corosync one-node
totem {
    version: 2
    token: 10000
}
```

## Sources

* the daemon, started, and `corosync-cmapctl`
"""

from hadoctor.edit import delete
from hadoctor.finding import Applicability, Finding, FindingKind, Fix, Occurrence, Reach, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.invalid_values import is_secret_key
from hadoctor.model.outline import TreePosition, is_known_section, pairs
from hadoctor.model.stray_characters import illegal_characters
from hadoctor.rule import Findings, rule
from hadoctor.syntax.corosync_tree import Junk, Pair, Section

_FIRST_WINS_SECTIONS = ("logging.logger_subsys", "logging.logging_daemon")
"""The sections in which corosync uses the first value of a repeated key, except for subsys and name."""
_REPEATABLE_KEYS = ("totem.interface.member.memberaddr", "uidgid.uid", "uidgid.gid")


@rule(
    "COR015",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    depends_only_on=Reach.REPORTED_STATEMENTS,
)
def duplicate_key(corosync: Corosync) -> Findings:
    # Before 3.1.10, a section inside a node ends the node.
    nesting_ends_node = corosync.target.before("3.1.10")
    # These three are keyed by the `id()` of the enclosing section.
    occurrences: dict[tuple[int, str], list[Pair]] = {}
    paths: dict[int, str] = {}
    broken: dict[int, bool] = {}
    for place, pair in pairs(corosync.document):
        if not is_known_section(corosync.schema, place.path):
            continue
        if id(place.parent_section) not in broken:
            broken[id(place.parent_section)] = _is_broken_section(place, nesting_ends_node)
        if broken[id(place.parent_section)]:
            continue
        key = pair.key
        # Pasted log lines have colons too; other rules report them.
        if illegal_characters(key) or not (place.path or corosync.schema.option("", key)):
            continue
        if key.strip(":") and f"{place.path}.{key}" not in _REPEATABLE_KEYS:
            occurrences.setdefault((id(place.parent_section), key), []).append(pair)
            paths[id(place.parent_section)] = place.path
    for (section, key), duplicates in occurrences.items():
        if len(duplicates) > 1:
            first_wins = paths[section] in _FIRST_WINS_SECTIONS and key not in ("subsys", "name")
            # In these sections, different values probably mean two nodes or links that lost the braces
            # between them.
            merged = paths[section] in ("nodelist.node", "totem.interface")
            known = corosync.schema.option(paths[section], key) is not None
            yield _duplicate_finding(duplicates, first_wins, safe_to_remove=known and not merged)


def _is_broken_section(place: TreePosition, nesting_ends_node: bool) -> bool:
    """Returns whether the section holds the keys of two sections, so that repeated keys are no fault of
    their own: it has both sides of a merge conflict (see COR003), or a nested section ends the node."""
    children = place.parent_section.children
    if any(isinstance(child, Junk) and child.text.startswith("=======") for child in children):
        return True
    return (
        nesting_ends_node
        and place.path == "nodelist.node"
        and any(isinstance(child, Section) for child in children)
    )


def _duplicate_finding(
    duplicates: list[Pair], first_wins: bool, *, safe_to_remove: bool
) -> Finding:
    """Returns the finding for the lines of one key. `safe_to_remove` says that nothing is lost by removing
    an ignored line, even if its value differs."""
    effective = duplicates[0] if first_wins else duplicates[-1]
    ignored = [pair for pair in duplicates if pair is not effective]
    key = effective.key_span.text
    equal = all(pair.value == effective.value for pair in ignored)
    detail = " with the same value" if equal else f"; corosync uses '{effective.value_span.text}'"
    if is_secret_key(key):
        detail = ""
    return Finding(
        f"duplicate key {key}{detail}",
        at=ignored[0].span,
        notes=(
            *(Occurrence(pair.span, "ignored too") for pair in ignored[1:9]),
            Occurrence(effective.span, "this one is used"),
        ),
        why="in this section the first one wins" if first_wins else "the last one wins",
        severity=Severity.INFO if equal else None,
        fix=Fix(
            "remove the ignored lines",
            tuple(delete(pair) for pair in ignored),
            Applicability.SAFE if equal or safe_to_remove else Applicability.UNSAFE,
        ),
    )
