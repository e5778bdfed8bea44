"""# SEC004 authkey-in-repository

Git tracks the cluster's key, or would add it.

## Why

Anyone with a copy of the repository can read the traffic of the cluster and join it. A commit that removes
the file leaves it in the history: replace a published key on all nodes. Encrypted files (age, sops,
ansible-vault, git-crypt, PGP) are not reported. A key that is committed is reported even if it is
in .gitignore. If Git has a filter for the file, the key is listed as not checked.

If the key is in a repository about which Git cannot be asked, `check` exits with 3 and gives the reason. Git may
be missing, or may distrust the repository's owner (see `safe.directory` in git-config(1)).

## When to ignore it

In a repository that never leaves the host and that only root can read, such as etckeeper's.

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
from hadoctor.rule import Findings, Trait, rule


@rule("SEC004", severity=Severity.ERROR, reports=FindingKind.ADVICE, traits=Trait.EXPOSED_SECRET)
def authkey_in_repository(file: CorosyncFile, authkey: AuthkeyFile | Unknown) -> Findings:
    # `file` is unused. As a parameter it makes the rule run for every corosync.conf, so that one without a
    # key next to it is not listed as unchecked.
    if isinstance(authkey, Unknown) or authkey.is_encrypted:
        return
    if authkey.query_error:
        why = f"cannot tell whether Git has this key in plain text ({authkey.query_error})"
        yield Unchecked(why, authkey.source.whole, fails_run=True)
    elif not authkey.size:
        return
    elif authkey.in_git is None:
        yield Unchecked("whether Git tracks the key file or would add it", authkey.source.whole)
    elif authkey.in_git:
        yield Finding(
            "Git tracks the authkey or would add it",
            at=authkey.source.whole,
            why="anyone with access to the repository can read cluster traffic and join the cluster",
            fix=guided(
                "add it to .gitignore, remove it from Git and its history, and create a new key"
            ),
        )
