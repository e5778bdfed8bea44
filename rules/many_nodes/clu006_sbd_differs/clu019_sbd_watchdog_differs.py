"""# CLU019 sbd-watchdog-differs

Without disks, SBD has different watchdog timeouts on the nodes.

## Why

Without disks, a node that loses quorum is reset by its own watchdog. The others wait for that, but they don't know its
timeout. If it is longer than expected, the services of the node start elsewhere while it still runs them.

## When to ignore it

If `stonith-watchdog-timeout` is set for the longest timeout.

## Bad

```peers n1-n2
{
  "n1": {"sbd": "SBD_WATCHDOG_TIMEOUT=5\\n"},
  "n2": {"sbd": "SBD_WATCHDOG_TIMEOUT=30\\n"}
}
```

## Good

```peers n1-n2
{
  "n1": {"sbd": "SBD_WATCHDOG_TIMEOUT=5\\n"},
  "n2": {"sbd": "SBD_WATCHDOG_TIMEOUT=5s\\n"}
}
```

## Sources

* sbd(8)
"""

from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.peers import Peers
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Findings, rule

from .._sides import format_groups, group_by_value, group_locations
from . import disks_by_node, setting_span


@rule("CLU019", severity=Severity.WARNING, advice="set the same SBD_WATCHDOG_TIMEOUT on all nodes")
def sbd_watchdog_differs(peers: Peers) -> Findings:
    if any(disks_by_node(peers).values()):
        return  # The headers of the disks contain the timeout.
    files = dict(peers.with_fact(SbdFile))
    groups = group_by_value(
        (peer, f"{file.sbd.watchdog_timeout / 1000:g} s") for peer, file in files.items()
    )
    if groups:
        at, notes = group_locations(
            groups, lambda peer: setting_span(peer, files[peer], "SBD_WATCHDOG_TIMEOUT")
        )
        yield Finding(
            f"SBD_WATCHDOG_TIMEOUT differs: {format_groups(groups)}",
            at,
            notes,
            why="a node may be reset later than the others expect",
        )
