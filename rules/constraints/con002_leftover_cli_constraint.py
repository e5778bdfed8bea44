"""# CON002 leftover-cli-constraint

A constraint created by `crm resource move` or `ban` was not removed.

## Why

`move`, `ban` and `crm_resource --move` create a location constraint that stays until somebody clears it.
`cli-prefer-...` with INFINITY moves a resource back to its node as soon as the node returns. `cli-ban-...`
excludes a node: in a two-node cluster there is no node left for a failover.

## When to ignore it

If the move should be permanent. A constraint with a lifetime (`move vip a PT1H`) is only reported as info.

On a node, `diagnose` shows who set the constraint and when. However old that change is, hadoctor only reverts
it if you select or confirm the repair.

## Bad

```crm
node a
node b
primitive vip IPaddr2 params ip=10.0.0.9
location cli-prefer-vip vip role=Started inf: a
property stonith-enabled=true
```

## Good

```crm
node a
node b
primitive vip IPaddr2 params ip=10.0.0.9
location vip-prefers-a vip 100: a
property stonith-enabled=true
```

## Sources
crm_resource(8): --move, --ban, --clear, --lifetime
"""

from hadoctor.command import mentioned
from hadoctor.defect import Intent
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.bans import single_node_and_score
from hadoctor.model.pacemaker.constraints import INFINITY, Location
from hadoctor.model.pacemaker.edits import fix, remove
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, Trait, When, rule


@rule(
    "CON002",
    severity=Severity.WARNING,
    when=When.NOW,
    advice="wait until it expires, or remove the constraint",
    traits=Trait.TRANSIENT_STATE,
)
def leftover_cli_constraint(pacemaker: Pacemaker, identity: Identity | Unknown) -> Findings:
    for location in pacemaker.locations:
        if not location.id.startswith(("cli-prefer-", "cli-ban-", "cli-standby-")):
            continue
        member = next(location.members(), None)
        name = member.name if member is not None else location.pattern or "?"
        expires = any(
            element.tag == "date_expression" for rule_ in location.rules for element in rule_.walk()
        )
        from hadoctor.facts.node.shell import shell_of  # imported late: rarely needed

        command = shell_of(identity, pacemaker).clear_move(name)
        yield Finding(
            f"leftover move constraint '{location.id}' {_describe_effect(location)}"
            + (" until its end date" if expires else ""),
            location.span,
            why=""
            if expires
            else f"the constraint applies until someone runs '{mentioned(command)}'",
            severity=Severity.INFO if expires else None,
            fix=None if expires else fix(f"remove {location.id}", remove(location.element)),
            intents=(Intent(location.id, f"'{location.id}' in place"),),
        )


def _describe_effect(location: Location) -> str:
    member = next(location.members(), None)
    subject = f"'{member.name}'" if member is not None else "resources"
    role = (
        location.role or (location.rules[0].get("role") if location.rules else "") or ""
    ).lower()
    if role not in ("", "started"):
        subject = f"the {role} instance of {subject}"
    node_and_score = single_node_and_score(location)
    if node_and_score is None:
        return f"restricts where {subject} can run"
    node, score = node_and_score
    if score == -INFINITY:
        return f"bans {subject} from '{node}'"
    return f"pins {subject} to '{node}'"
