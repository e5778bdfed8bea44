"""# SEC004 authkey-in-repository

The key of the cluster is in a Git working tree and not in .gitignore.

## Why

Anyone with a copy of the repository can read the traffic of the cluster and join it. A commit that removes
the file leaves it in the history: replace a published key on all nodes. Encrypted files (age, sops,
ansible-vault, git-crypt, PGP) are not reported. If the patterns or filters of the repository leave the
question open, it is listed as not checked.

## When to ignore it

In a repository that never leaves the host and that only root can read, such as that of etckeeper.

## Bad

```corosync
totem {
    version: 2
}
```
```file authkey
not a real key
```
```file .git/HEAD
ref: refs/heads/main
```

## Good

```corosync
totem {
    version: 2
}
```
```file authkey
not a real key
```
```file .git/HEAD
ref: refs/heads/main
```
```file .gitignore
authkey
```

## Sources

* corosync-keygen(8); gitignore(5)
"""

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import AuthkeyFile
from hadoctor.finding import Finding, FindingKind, Severity, Unchecked, guided
from hadoctor.model.corosync import CorosyncFile
from hadoctor.rule import Findings, rule


@rule("SEC004", severity=Severity.ERROR, reports=FindingKind.ADVICE)
def authkey_in_repository(file: CorosyncFile, authkey: AuthkeyFile | Unknown) -> Findings:
    # `file` is unused. As a parameter it makes the rule run for every corosync.conf, so that one without a
    # key next to it is not listed as unchecked.
    if isinstance(authkey, Unknown) or authkey.is_encrypted or not authkey.size:
        return
    if authkey.in_git is None:
        yield Unchecked("whether Git ignores the key file", authkey.source.whole)
    elif authkey.in_git:
        yield Finding(
            "authkey is in a Git working tree and not ignored",
            at=authkey.source.whole,
            why="anyone with access to the repository can read cluster traffic and join the cluster",
            fix=guided("ignore it, remove it from the history, and create a new key"),
        )
