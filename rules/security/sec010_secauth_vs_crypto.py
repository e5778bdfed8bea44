"""# SEC010 secauth-vs-crypto

`secauth` contradicts `crypto_cipher` and `crypto_hash`.

## Why

`crypto_cipher` and `crypto_hash` have priority. So `secauth: on` with `crypto_cipher: none` does not encrypt,
although it seems to. If somebody corrects only one of the lines on one node, that node can no longer
communicate with the others.

## When to ignore it

Never: one of the lines is wrong.

## Bad

```corosync three-nodes
totem {
    version: 2
    secauth: off
    crypto_cipher: aes256
    crypto_hash: sha256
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

* corosync.conf(5): secauth
* the daemon: the first example needs a key file, in spite of `secauth: off`
"""

from hadoctor.finding import Applicability, Finding, Fix, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.encryption import effective_crypto
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Findings, rule


@rule("SEC010", severity=Severity.WARNING)
def secauth_vs_crypto(corosync: Corosync) -> Findings:
    secauth, crypto = corosync.entry("totem.secauth"), corosync.crypto
    cipher, hash_ = corosync.entry("totem.crypto_cipher"), corosync.entry("totem.crypto_hash")
    if secauth is None or secauth.text not in ("on", "off") or not corosync.crypto.has_valid_names:
        return
    # A hash together with secauth: off only adds authentication. Only the cipher can contradict secauth.
    clash = (not crypto.encrypted) if secauth.text == "on" else crypto.encrypted
    if not clash or cipher is None:
        return
    texts = cipher.text, hash_.text if hash_ else None
    without_secauth = effective_crypto(None, *texts, corosync.target)
    edits = remove_keys(corosync, "totem.secauth")
    yield Finding(
        f"secauth is '{secauth.text}', but crypto_cipher is '{cipher.text}'",
        at=secauth.span,
        notes=(Note(cipher.span, "this one is used"),),
        why=f"the effective cipher is {crypto.cipher}, the effective hash {crypto.hash}",
        fix=Fix("remove secauth", edits, Applicability.SAFE) if without_secauth == crypto else None,
    )
