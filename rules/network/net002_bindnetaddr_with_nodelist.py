"""# NET002 bindnetaddr-with-nodelist

A link has both `bindnetaddr` and addresses in the nodelist.

## Why

The nodelist has priority, and corosync logs that at every start:
`interface section bindnetaddr is used together with nodelist`. People may change the unused address by
mistake, or forget to change it. 2.x uses it if it finds itself in no node, and then joins the cluster with
another address.

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    version: 2
    interface {
        bindnetaddr: 10.0.0.0
        mcastport: 5405
    }
}
```

## Good

```corosync one-node
totem {
    version: 2
    interface {
        mcastport: 5405
    }
}
```

## Sources

* corosync.conf(5): bindnetaddr
* the daemon, `corosync -t`: its warning, and the map
"""

from hadoctor.defect import Obsolete
from hadoctor.finding import Applicability, Finding, Fix, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Condition, Findings, rule


@rule("NET002", severity=Severity.INFO, covers=Condition.BAD_BINDNETADDR)
def bindnetaddr_with_nodelist(corosync: Corosync) -> Findings:
    is_version_2 = corosync.target.before("3.0")
    first = next((node for node in corosync.nodes if node.position == 0), None)
    if first is None or "ring0_addr" not in first.keys or not corosync.possible_local_nodes:
        return
    for number, keys in sorted(corosync.interfaces.items()):
        bind = keys.get("bindnetaddr")
        if bind is None or not all(
            number in node.addresses for node in corosync.possible_local_nodes
        ):
            continue
        entry = first.addresses.get(number)
        yield Finding(
            f"bindnetaddr is ignored: the nodelist already sets ring{number}_addr",
            at=bind.span,
            notes=(Note(entry.span, "this address is used"),) if entry else (),
            why="corosync logs a warning at every start",
            data=None if is_version_2 else Obsolete("bindnetaddr", "3"),
            fix=Fix(
                "remove bindnetaddr",
                remove_keys(corosync, bind.path),
                # corosync 2 falls back to bindnetaddr on a host that it does not find in the nodelist.
                Applicability.UNSAFE
                if is_version_2 and corosync.assumed_local_node is None
                else Applicability.SAFE,
            ),
        )
