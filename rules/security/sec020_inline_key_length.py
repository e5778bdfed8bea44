"""# SEC020 inline-key-length

Corosync does not accept the length of the key in corosync.conf.

## Why

3.x needs at least 128 bytes, including the NUL at the end of the text, so the key must have at least 127
characters. 2.x has room for at most 128 bytes, so the key can have at most 127 characters. Only a key of
exactly 127 characters works with both. A line can have at most 510 characters, so a key cannot get too long
for 3.x. Corosync reads the key only if a cipher or hash is on and `keyfile` is not set.

In a copy of the file, `key: ******` stands for the key that the cluster has, and is not reported.

## When to ignore it

Never: corosync does not start with such a file.

## Bad

```corosync three-nodes
totem {
    version: 2
    crypto_cipher: aes256
    crypto_hash: sha256
    key: too-short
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
    key: this-is-an-example-of-128-characters-and-more--this-is-an-example-of-128-characters-and-more--this-is-an-example-of-128-characters-and-more
}
quorum {
    provider: corosync_votequorum
}
```

## Sources

* the daemon, `corosync -t`: `key is too short`, `key is too long`
"""

from hadoctor.command import sh
from hadoctor.finding import Blocks, Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.mask import is_masked_setting
from hadoctor.phrase import REJECTED
from hadoctor.rule import Findings, rule

KEY_LENGTH = 127
"""With the terminating NUL, this is 128 bytes: the only key length that both corosync 2 and 3 accept."""


@rule("SEC020", severity=Severity.ERROR)
def inline_key_length(corosync: Corosync) -> Findings:
    key = corosync.entry("totem.key")
    if key is None or not corosync.crypto.is_enabled or corosync.entry("totem.keyfile"):
        return
    if is_masked_setting(key.span):
        return
    is_v2, length = corosync.target.before("3.0"), len(key.text)
    if length > KEY_LENGTH if is_v2 else length < KEY_LENGTH:
        bound = "at most" if is_v2 else "at least"
        # The finding points at the section, not the line, so that the key never appears in a report.
        yield Finding(
            f"the key on line {key.span.line} has {length} characters; it must have {bound} {KEY_LENGTH}",
            at=key.section.head_span,
            why=REJECTED,
            blocks=Blocks.LOAD,
            fix=guided("use a key file instead; to create one", sh("corosync-keygen")),
        )
