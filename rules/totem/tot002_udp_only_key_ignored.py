"""# TOT002 udp-only-key-ignored

A key that only udp reads is set with another transport: `mcastaddr`, `broadcast`, or `clear_node_high_bit`
with knet.

## Why

Corosync ignores the key, but readers of the file believe that it uses multicast or broadcast. With udpu and
knet, only the port separates two clusters in the same network.

## When to ignore it

Never. You can remove the keys: nothing changes.

## Bad

```corosync
totem {
    version: 2
    transport: udpu
    interface {
        mcastaddr: 239.255.1.1
        broadcast: yes
        mcastport: 5405
    }
}
```

## Good

```corosync
totem {
    version: 2
    transport: udpu
    interface {
        mcastport: 5405
    }
}
```

## Sources

* corosync.conf(5): mcastaddr, broadcast
* the daemon, started; with broadcast the default port of link 1 is 5407 with knet, too
"""

from collections.abc import Iterator

from hadoctor.defect import Obsolete
from hadoctor.finding import Applicability, Finding, Fix, Severity
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Condition, Findings, rule

REPORTED_ELSEWHERE = ("bindnetaddr", "ttl", "memberaddr")
"""The keys that NET002, TOT008 and COR025 report."""


@rule("TOT002", severity=Severity.INFO, covers=Condition.BAD_MULTICAST)
def udp_only_key_ignored(corosync: Corosync) -> Findings:
    transport = corosync.transport
    ignored = [
        entry
        for entry in corosync.cmap.entries.values()
        if entry.option
        and "udp" in entry.option.transports.split()
        and transport not in entry.option.transports.split()
        and entry.option.key not in REPORTED_ELSEWHERE
    ]
    ignored.sort(key=lambda entry: entry.pair.start)
    if transport != "knet":
        yield from _report_ignored(corosync, ignored)
        return
    for key in dict.fromkeys(entry.pair.key for entry in ignored):
        yield from _report_ignored(corosync, [entry for entry in ignored if entry.pair.key == key])


def _report_ignored(corosync: Corosync, entries: list[Entry]) -> Iterator[Finding]:
    if not entries:
        return
    transport, keys = corosync.transport, list(dict.fromkeys(entry.pair.key for entry in entries))
    yield Finding(
        f"{' and '.join(keys)} {'have' if len(keys) > 1 else 'has'} no effect with {transport}",
        at=entries[0].pair.span,
        notes=repetition_notes([entry.pair.span for entry in entries], "here too"),
        why=f"{transport} does not generate node ids from addresses"
        if keys == ["clear_node_high_bit"]
        else f"{transport} sends to the address of each node",
        fix=Fix(
            f"remove {' and '.join(keys)}",
            remove_keys(corosync, *(entry.path for entry in entries)),
            Applicability.UNSAFE if _removal_has_effect(corosync) else Applicability.SAFE,
        ),
        # The report merges the findings about settings that have no effect since corosync 3.
        data=Obsolete(keys[0], "3") if transport == "knet" else None,
    )


def _removal_has_effect(corosync: Corosync) -> bool:
    """Returns whether removing the keys may change how corosync behaves, although it ignores them
    otherwise.

    `broadcast` changes the default ports of the links after the first. Corosync 2 requires a node ID if the
    multicast address is IPv6, even if that address is not in use."""
    if any(keys.get("broadcast") for keys in corosync.interfaces.values()) and any(
        link.number > 0 and link.port_entry is None for link in corosync.links
    ):
        return True
    return corosync.target.before("3.0") and 6 in corosync.families
