"""# PCM013 quorum-policy-needs-fencing

The policy for a lost quorum or ticket requires fencing, but fencing is off.

## Why

`no-quorum-policy=suicide` (also called `fence` since Pacemaker 2.1.9) and `loss-policy=fence` of a ticket fence
nodes. If fencing is off, Pacemaker uses `stop` instead. Versions before 2.1.9 do not support
`no-quorum-policy=fence`, and also use `stop`.

## When to ignore it

Never.

## Bad

```crm
property stonith-enabled=false no-quorum-policy=suicide
```

## Good

```crm
property stonith-enabled=true no-quorum-policy=suicide
```

## Sources
crm_verify of Pacemaker 2.1.5 ("Resetting no-quorum-policy to 'stop' because fencing is disabled") and 3.0.2
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.options import option
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.release_detection import effective_target
from hadoctor.rule import Findings, rule


@rule("PCM013", severity=Severity.ERROR)
def quorum_policy_needs_fencing(pacemaker: Pacemaker) -> Findings:
    policy, fencing_setting = (
        pacemaker.property("no-quorum-policy"),
        pacemaker.fencing_enabled_setting,
    )
    value = (policy.value or "").lower() if policy else ""
    fencing_off_notes = (
        (Note(fencing_setting.at, "fencing is off"),)
        if fencing_setting and pacemaker.is_fencing_enabled is False
        else ()
    )
    definition = option(Place.PROPERTY, "no-quorum-policy", effective_target(pacemaker))
    if policy and value in ("suicide", "fence"):
        if definition and value not in definition.words:
            yield Finding(
                f"no-quorum-policy '{value}' requires Pacemaker 2.1.9",
                policy.at,
                why="older versions use 'stop' instead; they call this policy 'suicide'",
                fix=fix("set no-quorum-policy=suicide", set_value(policy.pair, "value", "suicide")),
            )
        elif fencing_off_notes:
            yield Finding(
                f"no-quorum-policy '{value}' requires fencing, which is off",
                policy.at,
                notes=fencing_off_notes,
                why="Pacemaker uses 'stop' instead",
            )
    if not fencing_off_notes:
        return
    for ticket in pacemaker.tickets:
        if ticket.element.get("loss-policy") == "fence":
            yield Finding(
                f"loss-policy 'fence' of ticket '{ticket.ticket}' requires fencing, which is off",
                ticket.element.place("loss-policy"),
                notes=fencing_off_notes,
                why="Pacemaker uses 'stop' instead",
            )
