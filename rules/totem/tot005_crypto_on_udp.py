"""# TOT005 crypto-on-udp

Encryption or authentication is on, but the transport is udp or udpu.

## Why

Since corosync 3 only knet supports encryption:
`crypto_cipher & crypto_hash are only valid for the Knet transport`. The same file works with 2.x, so the
error appears after an upgrade.

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    version: 2
    transport: udpu
    crypto_cipher: aes256
    crypto_hash: sha256
}
```

## Good

```corosync one-node
totem {
    version: 2
    transport: knet
    crypto_cipher: aes256
    crypto_hash: sha256
}
```

## Sources

* corosync.conf(5): crypto_cipher, crypto_hash
* the daemon, `corosync -t`
"""

from hadoctor.defect import ForOlderRelease
from hadoctor.edit import set_value
from hadoctor.finding import Applicability, Blocks, Finding, Fix, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import TO_KNET
from hadoctor.rule import Condition, Findings, Trait, rule


@rule(
    "TOT005",
    severity=Severity.ERROR,
    covers=Condition.TRANSPORT_DEPRECATED,
    traits=Trait.FIX_EXCEEDS_FILE,
)
def crypto_on_udp(corosync: Corosync) -> Findings:
    transport = corosync.entry("totem.transport")
    if transport is None or corosync.transport == "knet" or not corosync.crypto.is_enabled:
        return
    if corosync.target.before("3.0") or corosync.target.lacks_udp:
        # Corosync 2 can encrypt with any transport. Without udp, TOT001 reports the transport itself.
        return
    keys = ("totem.crypto_cipher", "totem.crypto_hash", "totem.secauth")
    crypto_entries = [
        entry for entry in map(corosync.entry, keys) if entry and entry.value not in ("none", "off")
    ]
    yield Finding(
        f"transport {transport.text} does not support encryption (cipher {corosync.crypto.cipher}, hash"
        f" {corosync.crypto.hash})",
        at=crypto_entries[0].span if crypto_entries else transport.span,
        notes=(Note(transport.span, "only knet supports it"),) if crypto_entries else (),
        why="corosync 3 rejects the whole file; if it is for corosync 2, check it with --target corosync=2.4",
        blocks=Blocks.LOAD,
        fix=Fix(
            TO_KNET,
            (set_value(transport.pair, "knet"),),
            Applicability.UNSAFE,
        ),
        # With this sign of corosync 2, the report merges the finding with TOT001.
        data=ForOlderRelease("corosync") if "ringnumber" in corosync.source.text else None,
    )
