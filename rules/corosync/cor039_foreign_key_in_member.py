"""# COR039 foreign-key-in-member

A `member` section contains something other than `memberaddr`.

## Why

`interface { member { memberaddr: ... } }` was the list of nodes for udpu before the nodelist existed.
Corosync no longer needs it, but still reads it, and rejects the file for any other key in it
(`Only memberaddr is allowed in member section`). Newer versions also reject a section in it.

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload.

## Bad

```corosync one-node
totem {
    version: 2
    transport: udpu
    interface {
        member {
            memberaddr: 10.0.0.1
            nodeid: 1
        }
    }
}
```

## Good

```corosync one-node
totem {
    version: 2
    transport: udpu
}
```

## Sources

* the daemon, `corosync -t`
"""

from hadoctor.finding import Blocks, Finding, Severity
from hadoctor.model.cmap import FaultKind
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.line_faults import repetition_notes
from hadoctor.phrase import REJECTED
from hadoctor.rule import Findings, Reach, rule


@rule("COR039", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT)
def foreign_key_in_member(corosync: CorosyncFile) -> Findings:
    faults = [
        fault
        for fault in corosync.cmap.faults
        if fault.kind is FaultKind.FOREIGN_IN_MEMBER
        or (fault.kind is FaultKind.SUBSECTION and fault.path.startswith("totem.interface.member."))
    ]
    if faults:
        kind = "key" if faults[0].kind is FaultKind.FOREIGN_IN_MEMBER else "section"
        yield Finding(
            f"unknown {kind} '{faults[0].at.text}' in section member; only memberaddr is allowed",
            at=faults[0].at,
            notes=repetition_notes([fault.at for fault in faults], "here too"),
            why=REJECTED,
            blocks=Blocks.LOAD,
        )
