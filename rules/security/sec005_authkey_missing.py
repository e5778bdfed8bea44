"""# SEC005 authkey-missing

Encryption is on, but its key file cannot exist.

## Why

If a cipher or hash is on, corosync first reads its key from `keyfile` or `/etc/corosync/authkey`, and does not
start without it (`Could not open …`, `Could not read …`). It uses the path as it is: an empty path, or one that
ends with a slash, is never a key. Only a check on the node can tell whether another path contains a valid key,
so that is listed as not checked.

## When to ignore it

Never.

## Bad

```corosync three-nodes
totem {
    version: 2
    crypto_cipher: aes256
    crypto_hash: sha256
    keyfile: /etc/corosync/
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

* corosync.conf(5): keyfile; corosync-keygen(8)
* the daemon, `corosync -t`
"""

from hadoctor.command import prefixed
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.input_facts import AuthkeyFile
from hadoctor.facts.node.files import AUTHKEY, Authkey, ClusterFiles
from hadoctor.finding import Blocks, Finding, Severity, Unchecked, guided, proposed
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Condition, Findings, rule


@rule(
    "SEC005", severity=Severity.ERROR, finds=Condition.BAD_AUTHKEY, causes=Condition.COROSYNC_DOWN
)
def authkey_missing(
    corosync: Corosync,
    authkey: AuthkeyFile | Unknown,
    key: Authkey | Unknown,
    files: ClusterFiles | Unknown,
) -> Findings:
    # `authkey` is a key file that lies next to the checked corosync.conf; `key` is the key on the node.
    keyfile = corosync.entry("totem.keyfile")
    if not corosync.crypto.is_enabled:
        return
    if corosync.transport != "knet" and corosync.target.since("3.0"):
        return  # TOT005 reports encryption without knet, where no key helps.
    if isinstance(key, Authkey):
        return  # The key exists on the node.
    fix = guided("copy the key file from another node")
    if isinstance(files, ClusterFiles) and files.has_unused_authkey:
        if keyfile is None:
            return  # A repair checks the corrected text, while `key` still describes the old path.
        fix = proposed(
            prefixed(f"remove keyfile to use {AUTHKEY}, or ", fix.title),
            remove_keys(corosync, "totem.keyfile"),
            f"{AUTHKEY} exists",
        )
    if key.kind is Missing.NOT_A_FILE:
        yield Finding(
            f"encryption is on, but the key cannot be read: {key.why}",
            at=keyfile.span if keyfile is not None else corosync.place("totem"),
            why="corosync does not start",
            blocks=Blocks.LOAD,
            fix=fix,
        )
        return
    if key.kind is Missing.NO_FILE and corosync.is_certainly_unset("totem.key"):
        yield Finding(
            f"encryption is on, but the key file is missing: {key.why}",
            at=keyfile.span if keyfile is not None else corosync.place("totem"),
            why="corosync does not start",
            blocks=Blocks.LOAD,
            fix=fix,
        )
        return
    if keyfile is None:
        if isinstance(authkey, Unknown) and corosync.is_certainly_unset("totem.key"):
            yield Unchecked(
                "needs the node: whether the key file /etc/corosync/authkey exists",
                corosync.place("totem"),
            )
    elif not keyfile.text or keyfile.text.endswith("/"):
        shown = f"'{keyfile.text}', a directory" if keyfile.text else "empty"
        yield Finding(
            f"encryption is on, but keyfile is {shown}",
            at=keyfile.span if keyfile.text else keyfile.pair.span,
            why="corosync cannot read the key and rejects the whole file",
            blocks=Blocks.LOAD,
            fix=guided("set keyfile to the path of the key"),
        )
    else:
        yield Unchecked(
            f"needs the node: whether the key file {keyfile.text} exists",
            keyfile.span,
        )
