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
from hadoctor.finding import Applicability, Finding, Fix, Note, Reach, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.invalid_text import illegal, secret
from hadoctor.model.outline import Place, is_section, outline
from hadoctor.rule import Findings, rule
from hadoctor.syntax.tree import Junk, Pair, Section

_FIRST_COUNTS = ("logging.logger_subsys", "logging.logging_daemon")
_REPEAT = ("totem.interface.member.memberaddr", "uidgid.uid", "uidgid.gid")


@rule("COR015", severity=Severity.WARNING, reach=Reach.PLACES)
def duplicate_key(corosync: Corosync) -> Findings:
    # Before 3.1.10 a section inside of a node ends the node.
    split = corosync.target.before("3.1.10")
    found: dict[tuple[int, str], list[Pair]] = {}
    paths: dict[int, str] = {}
    odd: dict[int, bool] = {}
    for place in outline(corosync.document):
        if not is_section(corosync.schema, place.path) or not isinstance(place.node, Pair):
            continue
        if id(place.around) not in odd:
            odd[id(place.around)] = _is_no_section(place, split)
        if odd[id(place.around)]:
            continue
        key = place.node.key
        # Pasted log lines have colons too; other rules report them.
        if illegal(key) or not (place.path or corosync.schema.option("", key)):
            continue
        if key.strip(":") and f"{place.path}.{key}" not in _REPEAT:
            found.setdefault((id(place.around), key), []).append(place.node)
            paths[id(place.around)] = place.path
    for (section, key), same in found.items():
        if len(same) > 1:
            first = paths[section] in _FIRST_COUNTS and key not in ("subsys", "name")
            # Different values there are rather two nodes or links, with the braces between them lost.
            merged = paths[section] in ("nodelist.node", "totem.interface")
            known = corosync.schema.option(paths[section], key) is not None
            yield _finding(same, first, worthless=known and not merged)


def _is_no_section(place: Place, split: bool) -> bool:
    """Returns whether the section is not really one: it has both sides of a merge conflict (COR003), or a
    nested section ends the node."""
    inside = place.around.children
    if any(isinstance(c, Junk) and c.text.startswith("=======") for c in inside):
        return True
    return split and place.path == "nodelist.node" and any(isinstance(c, Section) for c in inside)


def _finding(same: list[Pair], first_counts: bool, *, worthless: bool) -> Finding:
    """`worthless`: nothing is lost with an ignored line, even if its value differs."""
    counts = same[0] if first_counts else same[-1]
    dead = [pair for pair in same if pair is not counts]
    key = counts.key_span.text
    equal = all(pair.value == counts.value for pair in dead)
    shown = " with the same value" if equal else f"; corosync uses '{counts.value_span.text}'"
    if secret(key):
        shown = ""
    return Finding(
        f"duplicate key {key}{shown}",
        at=dead[0].span,
        notes=(
            *(Note(pair.span, "ignored too") for pair in dead[1:9]),
            Note(counts.span, "this one is used"),
        ),
        why="in this section the first one wins" if first_counts else "the last one wins",
        severity=Severity.INFO if equal else None,
        fix=Fix(
            "remove the ignored lines",
            tuple(delete(pair) for pair in dead),
            Applicability.SAFE if equal or worthless else Applicability.UNSAFE,
        ),
    )
