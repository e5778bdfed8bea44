"""# TOT001 deprecated-transport

The transport is udp or udpu.

## Why

These transports cannot encrypt traffic, use only one link, and often notice a pulled cable too late. knet has
none of these limits. corosync 3.2 is built without udp and udpu unless the distribution enables
them, and then rejects the file. If 3.2 is installed, hadoctor asks `corosync -v` whether the build has `udpu`.

## When to ignore it

As long as you cannot stop the cluster: all nodes must change the transport at once.

## Bad

```corosync one-node
totem {
    version: 2
    transport: udpu
}
```

## Good

```corosync one-node
totem {
    version: 2
    transport: knet
}
```

## Sources

* corosync.conf(5): transport
* the daemon, `corosync -t`
"""

from hadoctor.defect import ForOlderRelease
from hadoctor.edit import set_value
from hadoctor.finding import Applicability, Blocks, Finding, Fix, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import TO_KNET
from hadoctor.rule import Condition, Findings, Trait, rule
from hadoctor.thing import option


@rule(
    "TOT001",
    severity=Severity.WARNING,
    finds=Condition.TRANSPORT_DEPRECATED,
    covers=Condition.UNAUTHENTICATED | Condition.SINGLE_LINK,
    # `deliberate` means that clusters are often set up like this on purpose. `diagnose` lists such findings
    # after likely oversights.
    is_often_intentional=True,
    traits=Trait.FIX_EXCEEDS_FILE,
)
def deprecated_transport(corosync: Corosync) -> Findings:
    entry = corosync.entry("totem.transport")
    if entry is None or entry.value not in ("udp", "udpu") or corosync.target.before("3.0"):
        return
    is_removed = corosync.target.lacks_udp
    # knet needs a name and a nodeid for every node, unlike udp and udpu.
    ready_for_knet = bool(corosync.nodes) and all(
        node.nodeid and node.name for node in corosync.nodes
    )
    yield Finding(
        f"transport {entry.text} is no longer built by default"
        if is_removed
        else f"transport {entry.text} supports no encryption and only one link",
        at=entry.span,
        why="this build of corosync rejects the whole file"
        if is_removed
        else "the default build of corosync 3.2 rejects this transport",
        blocks=Blocks.LOAD if is_removed else None,
        severity=Severity.ERROR if is_removed else None,
        about=(option("totem.transport"),),
        fix=Fix(TO_KNET, (set_value(entry.pair, "knet"),), Applicability.UNSAFE)
        if ready_for_knet
        else guided(f"{TO_KNET}, after adding a name and nodeid to every node"),
        # The report merges the findings about settings that were right for an older release.
        data=ForOlderRelease("corosync", proof="ringnumber" in corosync.source.text),
    )
