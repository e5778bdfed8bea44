"""# TOT011 knet-key-on-udp

A knet key is set, but the transport is udp or udpu.

## Why

Corosync ignores the key. But it rejects the file if `knet_link_priority` is not 1:
`Can only set link priority on knet transport type`.

## When to ignore it

If you will soon change to knet, and the priority is not among the keys.

## Bad

```corosync one-node
totem {
    version: 2
    transport: udpu
    interface {
        knet_link_priority: 5
    }
}
```

## Good

```corosync one-node
totem {
    version: 2
    transport: knet
    interface {
        knet_link_priority: 5
    }
}
```

## Sources

* corosync.conf(5): knet_link_priority, link_mode
* the daemon, `corosync -t`
"""

from hadoctor.finding import Blocks, Finding, Fix, Severity
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Findings, rule

CRYPTO_KEYS = ("secauth", "crypto_cipher", "crypto_hash", "crypto_model", "key", "keyfile")
"""The keys that TOT005 and SEC002 report."""


@rule("TOT011", severity=Severity.WARNING)
def knet_key_on_udp(corosync: Corosync) -> Findings:
    transport = corosync.transport
    if transport == "knet" or corosync.target.before("3.0") or corosync.target.lacks_udp:
        return  # Corosync 2 has no knet. Without udp, TOT001 reports the transport itself.
    refused = [
        link.keys["knet_link_priority"]
        for link in corosync.links
        # 1 is the default priority, which every transport accepts.
        if link.priority != 1 and "knet_link_priority" in link.keys
    ]
    ignored = [
        entry
        for entry in corosync.cmap.entries.values()
        if _is_ignored(entry, transport) and entry not in refused
    ]
    for entries, blocks in ((refused, Blocks.LOAD), (ignored, None)):
        if entries:
            entries.sort(key=lambda entry: entry.pair.start)
            first = entries[0]
            yield Finding(
                f"{first.pair.key} is {first.text}, but the transport is {transport}"
                if blocks
                else f"{first.pair.key} has no effect with {transport}",
                at=first.pair.span,
                notes=repetition_notes(
                    [entry.pair.span for entry in entries],
                    "here too",
                ),
                why="corosync rejects the whole file: only knet supports link priorities"
                if blocks
                else "only knet uses it",
                blocks=blocks,
                severity=Severity.ERROR if blocks else None,
                fix=Fix(
                    "remove " + " and ".join(dict.fromkeys(entry.pair.key for entry in entries)),
                    remove_keys(corosync, *(entry.path for entry in entries)),
                ),
            )


def _is_ignored(entry: Entry, transport: str) -> bool:
    """Returns whether the entry is for knet and has no effect with `transport`."""
    option = entry.option
    if option is None or option.why_ignored or option.key in CRYPTO_KEYS:
        return False
    transports = option.transports.split()
    return "knet" in transports and transport not in transports
