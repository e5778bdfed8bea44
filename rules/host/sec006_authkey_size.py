"""# SEC006 authkey-size

The cluster's key has a wrong size.

## Why

corosync doesn't start if the key has fewer than 128 bytes. If the key is longer than 4096 bytes, corosync uses
only the first 4096. `corosync-keygen` writes 256 bytes (128 in corosync 2).

## When to ignore it

If encryption is off: then the file isn't read.

## Bad

```corosync one-node
totem {
    version: 2
    crypto_cipher: aes256
    crypto_hash: sha256
}
```
```facts
{"Authkey": {"file": {
  "path": "/etc/corosync/authkey", "kind": "file", "mode": 256, "owner": "root", "group": "root", "size": 32
}}}
```

## Good

```corosync one-node
totem {
    version: 2
    crypto_cipher: aes256
    crypto_hash: sha256
}
```
```facts
{"Authkey": {"file": {
  "path": "/etc/corosync/authkey", "kind": "file", "mode": 256, "owner": "root", "group": "root", "size": 256
}}}
```

## Sources

* corosync-keygen(8), corosync.conf(5): keyfile
* the daemon, started with keys of several sizes
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Blocks, Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule

MIN_KEY_BYTES, MAX_KEY_BYTES = 128, 4096


@rule(
    "SEC006", severity=Severity.ERROR, finds=Condition.BAD_AUTHKEY, causes=Condition.COROSYNC_DOWN
)
def authkey_size(key: Authkey, corosync: Corosync | Unknown) -> Findings:
    used = isinstance(corosync, Unknown) or corosync.crypto.is_enabled
    state = key.file
    at = evidence(sh("ls -l -- {}", state.path), state.ls_line)
    if state.size < MIN_KEY_BYTES:
        yield Finding(
            f"{state.path} has only {state.size} bytes; corosync requires {MIN_KEY_BYTES}",
            at=at,
            why="corosync does not start"
            if used
            else "corosync will not start if encryption is enabled",
            blocks=Blocks.LOAD if used and isinstance(corosync, Corosync) else None,
            severity=None if used else Severity.INFO,
            fix=guided(
                "copy the key from another node, or create a new key for all nodes",
                sh("corosync-keygen"),
            ),
        )
    elif state.size > MAX_KEY_BYTES:
        yield Finding(
            f"{state.path} has {state.size} bytes; corosync uses only the first {MAX_KEY_BYTES}",
            at=at,
            severity=Severity.INFO,
        )
