"""# SEC002 authkey-not-used

There is a key file next to corosync.conf, but this configuration does not use it.

## Why

Many guides end their security chapter with copying `authkey` to all nodes. That was enough for corosync 2,
which encrypts by default. 3.0 to 3.1.10 read the key only if `crypto_cipher` and `crypto_hash` (or
`secauth: on`) require it. Otherwise the file protects nothing, although it seems to.

## When to ignore it

If you plan to enable encryption later.

## Bad

```corosync three-nodes
quorum {
    provider: corosync_votequorum
}
```
```file authkey
not a real key
```

## Good

```corosync three-nodes
totem {
    version: 2
    crypto_cipher: aes256
    crypto_hash: sha256
}
quorum {
    provider: corosync_votequorum
}
```
```file authkey
not a real key
```

## Sources

* corosync.conf(5): crypto_cipher, keyfile
* the daemon: without crypto it does not open the file
"""

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.input_facts import AuthkeyFile
from hadoctor.finding import Finding, Note, Severity, Unchecked, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule


@rule("SEC002", severity=Severity.WARNING, is_often_intentional=True)
def authkey_not_used(corosync: Corosync, authkey: AuthkeyFile | Unknown) -> Findings:
    if (
        corosync.crypto.is_enabled
        or corosync.target.requires_encryption
        or not corosync.crypto.has_valid_names
    ):
        return
    if isinstance(authkey, Unknown):
        if authkey.kind is not Missing.NO_FILE:
            yield Unchecked(authkey.why, corosync.place("totem"))
        return
    yield Finding(
        "authkey is unused because encryption is off",
        at=authkey.source.whole,
        notes=(Note(corosync.place("totem"), "encryption is off here"),),
        why="cluster traffic is not protected",
        fix=guided("enable encryption on all nodes, or delete the key"),
    )
