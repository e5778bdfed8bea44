"""# SEC011 cipher-without-hash

Encryption is on, but without a hash for authentication.

## Why

Corosync rejects this (`crypto_cipher requires crypto_hash with value other than none`). In 3.0 to 3.1.10 both
are off by default, so `crypto_cipher` alone causes the error. 2.x has defaults for both, so there the cause
is `crypto_hash: none`. Newer versions always encrypt and hash (SEC013).

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload.

## Bad

```corosync three-nodes
totem {
    version: 2
    crypto_cipher: aes256
}
quorum {
    provider: corosync_votequorum
}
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

## Sources

* corosync.conf(5): crypto_cipher
* the daemon, `corosync -t`
"""

from hadoctor.finding import Applicability, Blocks, Finding, Fix, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_key
from hadoctor.rule import Condition, Findings, rule


@rule("SEC011", severity=Severity.ERROR, finds=Condition.CONF_FAULTY)
def cipher_without_hash(corosync: Corosync) -> Findings:
    crypto = corosync.crypto
    if not crypto.encrypted or crypto.hash != "none" or corosync.target.requires_encryption:
        return
    cipher, hash_ = corosync.entry("totem.crypto_cipher"), corosync.entry("totem.crypto_hash")
    entry = hash_ or cipher or corosync.entry("totem.secauth")
    edits = set_key(corosync, "totem.crypto_hash", "sha256")
    can_encrypt = corosync.target.before("3.0") or corosync.transport == "knet"
    hash_is_none = hash_ is None or hash_.text == "none"
    if entry and hash_is_none and (hash_ or corosync.is_certainly_unset("totem.crypto_hash")):
        yield Finding(
            f"cipher {crypto.cipher} without a hash: crypto_hash is {'none' if hash_ else 'not set'}",
            at=entry.span,
            why="corosync requires a hash with a cipher, and rejects the whole file",
            blocks=Blocks.LOAD,
            fix=Fix("set crypto_hash: sha256", edits, Applicability.UNSAFE)
            if edits and can_encrypt
            else None,
        )
