"""# SEC021 encryption-by-default

Encryption is not configured: corosync 2 encrypts by default, corosync 3 does not.

## Why

Without secauth, crypto_cipher and crypto_hash, corosync 2 encrypts with aes256 and sha1 and needs an authkey.
With the same file, corosync 3.0 to 3.1 silently send unencrypted traffic, and the default build of 3.2 encrypts
again. An upgraded node can no longer communicate with the others.

## When to ignore it

If all nodes stay on corosync 2.

## Bad

```corosync corosync=2.4
totem {
    version: 2
    cluster_name: web
    transport: udpu
}
```

## Good

```corosync corosync=2.4
totem {
    version: 2
    cluster_name: web
    transport: udpu
    crypto_cipher: aes256
    crypto_hash: sha256
}
```

## Sources

* corosync.conf(5) of 2.4 and of 3.1
* the daemons, started with one file
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule

KEYS = ("totem.secauth", "totem.crypto_cipher", "totem.crypto_hash")


@rule("SEC021", severity=Severity.INFO)
def encryption_by_default(corosync: Corosync) -> Findings:
    totem = corosync.sections("totem")
    if totem and corosync.target.before("3.0") and all(map(corosync.is_certainly_unset, KEYS)):
        yield Finding(
            "no encryption setting: on by default in corosync 2, but off in corosync 3",
            at=totem[0].head_span,
            why="an upgraded node will send unencrypted packets, which the other nodes will reject",
        )
