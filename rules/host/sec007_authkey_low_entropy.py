"""# SEC007 authkey-low-entropy

The cluster's key is not random.

## Why

A key that someone has typed, or a file of equal bytes, can be guessed, even if it is long. Anyone who guesses it can
impersonate a cluster node.

## When to ignore it

In a test cluster.

## Bad

```facts
{"Authkey": {"distinct": 21, "file": {
  "path": "/etc/corosync/authkey", "kind": "file", "mode": 256, "owner": "root", "group": "root", "size": 256
}}}
```

## Good

```facts
{"Authkey": {"distinct": 163, "file": {
  "path": "/etc/corosync/authkey", "kind": "file", "mode": 256, "owner": "root", "group": "root", "size": 256
}}}
```

## Sources

* corosync-keygen(8)
* 256 random bytes contain 162 different ones on average, 128 bytes contain 101
"""

from hadoctor.command import sh
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, rule

MIN_KEY_BYTES = 128
MIN_DISTINCT_BYTES = 64
"""128 random bytes have at least this many different values; fewer occur once in 10^20 keys."""
MIN_DISTINCT_CHARACTERS = 40
"""128 random characters of base64 have at least this many different values; ordinary text has fewer."""


@rule("SEC007", severity=Severity.WARNING, finds=Condition.BAD_AUTHKEY)
def authkey_low_entropy(key: Authkey) -> Findings:
    if key.file.size < MIN_KEY_BYTES or key.distinct_bytes >= (
        MIN_DISTINCT_CHARACTERS if key.is_printable else MIN_DISTINCT_BYTES
    ):
        return
    # Hexadecimal text has only 16 different characters; nearly all of them must occur.
    if key.is_printable and key.distinct_bytes >= 14 and key.file.size >= 512:
        return  # A long key of hexadecimal digits is random enough.
    yield Finding(
        f"{key.file.path} is not random: it has only {key.distinct_bytes} different"
        f" {'characters' if key.is_printable else 'bytes'}",
        at=evidence(sh("ls -l -- {}", key.file.path), key.file.ls_line),
        why="anyone who guesses the key can impersonate a cluster node",
        fix=guided(
            "create a key", sh("corosync-keygen"), "then copy it to all nodes at the same time"
        ),
    )
