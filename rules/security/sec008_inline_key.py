"""# SEC008 inline-key

The key of the cluster is in corosync.conf.

## Why

Everybody on the node can read corosync.conf, and people paste it into tickets, forums and repositories.
Anyone with the key can read the traffic and join the cluster. Keep the key in `/etc/corosync/authkey`, which
only root can read. If `keyfile` is also set, it has priority, and corosync does not even use the key in the
configuration.

In a copy of the file, `key: ******` stands for the key that the cluster has, and is not reported.

## When to ignore it

In a temporary test cluster.

## Bad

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

* corosync.conf(5), cmap_keys(7): totem.key
"""

from hadoctor.command import sh
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import CorosyncFile
from hadoctor.model.mask import is_masked_setting
from hadoctor.rule import Findings, Trait, rule


@rule("SEC008", severity=Severity.WARNING, traits=Trait.EXPOSED_SECRET)
def inline_key(corosync: CorosyncFile) -> Findings:
    key = corosync.entry("totem.key")
    if key and key.text and not is_masked_setting(key.span):
        # The finding points at the section, not the line, so that the key never appears in a report.
        yield Finding(
            f"line {key.span.line} contains the cluster key itself",
            at=key.section.head_span,
            why="corosync.conf is usually world-readable, and is often copied",
            fix=guided("create a new key", sh("corosync-keygen"), "then remove the line"),
        )
