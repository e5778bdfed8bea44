"""# SEC015 secret-in-cib

Git tracks a configuration with a password, or would add it.

## Why

Anyone with a fence device's password can power off the nodes. Every copy of the repository contains it,
and a commit that removes it leaves it in the history. So change a password that was published. In Pacemaker
you can keep it elsewhere: `cibsecret` stores it in files on the nodes that only root can read, and many fence
agents accept `password_script`, a program that prints it.

If all passwords are obviously for a demonstration, such as `secret` or `changeme`, the finding is
informational. A row of asterisks is not reported. `hadoctor show files` writes `******` for each password, and
`hadoctor apply` then keeps the cluster's value.

If the file is in a repository about which Git cannot be asked, `check` exits with 3 and gives the reason.

## When to ignore it

In a repository that never leaves the host and that only root can read, such as etckeeper's.

## Bad

```crm
node a
primitive fence-a stonith:fence_ipmilan params ip=10.0.1.1 username=ha password=Tz4kq9Lw pcmk_host_list=a
```
```file .git/HEAD
ref: refs/heads/main
```

## Good

```crm
node a
primitive fence-a stonith:fence_ipmilan params ip=10.0.1.1 username=ha password="lrm://" pcmk_host_list=a
```
```file .git/HEAD
ref: refs/heads/main
```

## Sources

* cibsecret(8); fence_ipmilan(8): password_script; gitignore(5)
"""

import re

from hadoctor.defect import Minor
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SecretsFile
from hadoctor.finding import Finding, Occurrence, Reach, Severity, Unchecked, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.values import is_words_in_brackets
from hadoctor.rule import Findings, Trait, rule

MASK = r"(?i)[\W_]*\*{3}[\W_]*|x{3,}|\.{3,}"
"""Matches what an author has written to hide a password."""
DEMO_PASSWORD = (
    r"(?i)(?:my|your|some|the|top|super)?[_-]?"
    r"(?:p[a@]ss(?:w[o0]r?d)?|secret|change[_-]?(?:me|it)|example|demo|dummy|test(?:ing)?|foo(?:bar)?"
    r"|admin|root|vagrant|redhat|centos|linux|hacluster|qwerty|abc|1234(?:56?(?:78?)?)?)"
    r"(?:[_-]?here|1|123|1234)?!?"
)


@rule("SEC015", severity=Severity.WARNING, depends_only_on=Reach.WORD, traits=Trait.EXPOSED_SECRET)
def secret_in_cib(pacemaker: Pacemaker, file: SecretsFile | Unknown) -> Findings:
    if isinstance(file, Unknown) or file.in_git is False:
        return
    secrets = [
        (resource, setting)
        for resource in pacemaker.primitives
        for setting in resource.own_params
        if setting.secret and not is_words_in_brackets(setting.value or "")
    ]
    values = [setting.value or "" for _, setting in secrets]
    passwords = [value for value in values if not re.fullmatch(MASK, value)]
    if not passwords:
        return
    resource, first = secrets[0]
    is_demo = all(re.fullmatch(DEMO_PASSWORD, value) for value in passwords)
    if file.in_git is None:
        why = "cannot tell whether Git ignores this file, which contains a password"
        why += f" ({file.query_error})" if file.query_error else ""
        yield Unchecked(why, first.name_at, fails_run=bool(file.query_error) and not is_demo)
        return
    more = f" and {len(secrets) - 1} more" if len(secrets) > 1 else ""
    yield Finding(
        f"{first.name} of '{resource.id}'{more} in a file that Git does not ignore",
        first.name_at,
        tuple(Occurrence(setting.name_at, "this one, too") for _, setting in secrets[1:4]),
        why="anyone with a copy of the repository can read the password",
        fix=guided(
            "change the password, remove it from the Git history, and add the file to .gitignore"
        ),
        data=Minor() if is_demo else None,
    )
