"""# SEC013 crypto-none-next-release

Encryption is off, and the default build of corosync 3.2 rejects that.

## Why

corosync 3.2 requires a cipher and a hash, unless the packager decides otherwise. It does not support the value
`none`, and rejects `secauth` with any value other than `on`: `corosync is compiled to require enabled
encryption`. Such a file works with 3.1, but stops the node after an upgrade.

If 3.2 is installed, hadoctor asks `corosync -v` whether the build has the feature `unencrypted`.

## When to ignore it

If you do not plan an upgrade, or if your package is built with `--enable-unencrypted`.

## Bad

```corosync three-nodes corosync=3.2
totem {
    version: 2
    secauth: off
}
quorum {
    provider: corosync_votequorum
}
```

## Good

```corosync three-nodes corosync=3.2
quorum {
    provider: corosync_votequorum
}
```

## Sources

* the daemon 3.2.0, `corosync -t`
"""

from hadoctor.finding import Applicability, Blocks, Finding, Fix, Occurrence, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_key
from hadoctor.rule import Condition, Findings, Trait, rule

KEYS = ("crypto_cipher", "crypto_hash", "secauth")


@rule(
    "SEC013",
    severity=Severity.INFO,
    finds=Condition.CRYPTO_DEPRECATED,
    traits=Trait.FIX_EXCEEDS_FILE,
)
def crypto_none_next_release(corosync: Corosync) -> Findings:
    crypto = corosync.crypto
    cipher, hash_, secauth = (corosync.entry(f"totem.{key}") for key in KEYS)
    set_to_none = [entry for entry in (cipher, hash_) if entry and entry.text == "none"]
    if not corosync.target.requires_encryption:
        if corosync.target.since("3.0") and corosync.target.before("3.2") and set_to_none:
            yield Finding(
                " and ".join(entry.pair.key for entry in set_to_none)
                + (" are" if set_to_none[1:] else " is")
                + " none",
                at=set_to_none[0].span,
                notes=tuple(Occurrence(entry.span, "") for entry in set_to_none[1:]),
                why="corosync 3.2 rejects it, unless it is built to allow it",
            )
        return
    entry = set_to_none[0] if set_to_none else secauth
    if entry is None or "none" not in (crypto.cipher, crypto.hash):
        return
    off_key = "secauth" if entry is secauth else entry.pair.key
    values = (("totem.crypto_cipher", "aes256", cipher), ("totem.crypto_hash", "sha256", hash_))
    edits = tuple(
        edit
        for path, value, current in values
        if current is None or current.text == "none"
        for edit in set_key(corosync, path, value)
    )
    yield Finding(
        f"{off_key} is '{entry.text}', so the cipher is {crypto.cipher} and the hash {crypto.hash}",
        at=entry.span if entry.text else entry.pair.span,
        why="this build of corosync requires both, and rejects the whole file",
        blocks=Blocks.LOAD,
        severity=Severity.ERROR,
        fix=Fix(
            "enable encryption on all nodes at once (copy the same authkey to all nodes first)",
            edits,
            Applicability.UNSAFE,
        ),
    )
