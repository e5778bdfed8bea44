"""# SEC012 weak-crypto

The traffic is protected by an outdated method, or only partly.

## Why

MD5, SHA-1 and 3DES are outdated: they still keep strangers out, but audits reject them, and corosync 3
removed 3DES. With a hash but no cipher nobody can forge the traffic, but everybody on the network can read
it, including the configuration of Pacemaker with its passwords.

## When to ignore it

For SHA-1 with 2.x, where it is the default, until you can change all nodes together.

## Bad

```corosync three-nodes
totem {
    version: 2
    crypto_cipher: aes256
    crypto_hash: md5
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

* corosync.conf(5): crypto_cipher, crypto_hash
"""

from hadoctor.finding import Applicability, Finding, Fix, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_key
from hadoctor.rule import Condition, Findings, Trait, rule


@rule(
    "SEC012",
    severity=Severity.WARNING,
    covers=Condition.CRYPTO_DEPRECATED,
    traits=Trait.FIX_EXCEEDS_FILE,
)
def weak_crypto(corosync: Corosync) -> Findings:
    crypto = corosync.crypto
    if not crypto.is_enabled or not corosync.crypto.has_valid_names:
        return
    if corosync.transport != "knet" and corosync.target.since("3.0"):
        return  # There is no traffic, as corosync rejects the file (TOT005).
    cipher, hash_ = corosync.entry("totem.crypto_cipher"), corosync.entry("totem.crypto_hash")
    if crypto.hash in ("md5", "sha1"):
        is_default = crypto.hash == "sha1" and corosync.target.before("3.0")
        yield Finding(
            f"weak hash {crypto.hash}" + ("" if hash_ else ", the default in this version"),
            at=hash_.span if hash_ else corosync.place("totem"),
            why="it is outdated, and security audits reject it",
            severity=None if hash_ and not is_default else Severity.INFO,
            fix=_set_everywhere_fix(corosync, "totem.crypto_hash", "sha256"),
        )
    if crypto.cipher == "3des" and cipher:
        yield Finding(
            "weak cipher 3des",
            at=cipher.span,
            why="it is outdated, and corosync 3 rejects it",
            fix=_set_everywhere_fix(corosync, "totem.crypto_cipher", "aes256"),
        )
    # Newer releases reject a hash without a cipher (SEC013).
    if not crypto.encrypted and not corosync.target.requires_encryption:
        entry = cipher or hash_
        yield Finding(
            f"cluster traffic is authenticated ({crypto.hash}) but not encrypted",
            at=entry.span if entry else corosync.place("totem"),
            why="anyone on the network can read it",
            severity=Severity.INFO,
            fix=_set_everywhere_fix(corosync, "totem.crypto_cipher", "aes256"),
        )


def _set_everywhere_fix(corosync: Corosync, path: str, value: str) -> Fix:
    edits = set_key(corosync, path, value)
    title = f"set {path.rpartition('.')[2]}: {value} on all nodes at once"
    if edits:
        return Fix(title, edits, Applicability.UNSAFE)
    return guided(title)
