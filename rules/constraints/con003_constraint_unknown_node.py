"""# CON003 constraint-unknown-node

A location constraint refers to a node that the cluster does not have.

## Why

Pacemaker accepts the constraint, but it has no effect: the resource runs anywhere. The cause is a misspelt
name, a short name where the cluster uses the long one, or a removed node.

## When to ignore it

If the node will join later.

## Bad

```crm
node alice
node bob
primitive web nginx
location web-on-alice web 100: alcie
property stonith-enabled=true
```

## Good

```crm
node alice
node bob
primitive web nginx
primitive far ocf:pacemaker:remote
location web-on-alice web 100: Alice
location web-not-far web -inf: far
property stonith-enabled=true
```

## Sources
* crm_simulate of Pacemaker 2.1.5: no effect, no message; names differ not by case
"""

from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.finding import Edit, Finding, FindingKind, Fix, Occurrence, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.constraints import INFINITY
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.node_names import NodeNames
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.values import score
from hadoctor.phrase import did_you_mean
from hadoctor.rule import Findings, rule
from hadoctor.syntax.element import Element


@rule("CON003", severity=Severity.WARNING)
def constraint_unknown_node(pacemaker: Pacemaker, corosync: Corosync | Unknown) -> Findings:
    nodes = NodeNames(pacemaker, corosync if isinstance(corosync, Corosync) else None)
    if not nodes.knows_all_nodes:
        return
    unknown_nodes: dict[str, list[tuple[Element, str, bool]]] = {}
    for element, attribute, ban in _node_references(pacemaker):
        name = element.get(attribute) or ""
        if name and not nodes.has(name):
            unknown_nodes.setdefault(name, []).append((element, attribute, ban))
    for name, references in unknown_nodes.items():
        element, attribute, _ = references[0]
        only_bans = all(ban for _, _, ban in references)
        meant = nodes.similar_name(name)

        yield Finding(
            f"constraint with unknown node '{name}'{did_you_mean(meant)}",
            element.place(attribute),
            tuple(
                Occurrence(referrer.place(key), "and here") for referrer, key, _ in references[1:]
            ),
            why="the constraint has no effect",
            severity=Severity.INFO if only_bans and not meant else None,
            kind=FindingKind.MISTAKE if meant else FindingKind.ADVICE,
            fix=_rename_fix(
                meant, [set_value(referrer, key, meant) for referrer, key, _ in references]
            )
            if meant
            else None,
        )


def _rename_fix(meant: str, edits: list[Edit | None]) -> Fix:
    return fix(f"use '{meant}'", *edits)


def _node_references(pacemaker: Pacemaker) -> Iterator[tuple[Element, str, bool]]:
    """Yields each use of a node name in a location constraint: the element, the attribute, and whether the
    constraint is a ban."""
    for location in pacemaker.locations:
        if location.node is not None:
            yield location.element, "node", location.score == -INFINITY
        for rule_element in location.rules:
            for expression in rule_element.walk():
                literal = (expression.get("value-source") or "literal") == "literal"
                if (
                    expression.get("attribute") == "#uname"
                    and expression.get("operation") == "eq"
                    and literal
                ):
                    yield (
                        expression,
                        "value",
                        score(rule_element.get("score") or "INFINITY") == -INFINITY,
                    )
