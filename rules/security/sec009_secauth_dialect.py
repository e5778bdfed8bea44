"""# SEC009 secauth-dialect

`secauth` is neither `on` nor `off`.

## Why

Corosync compares the value with a single word, which depends on the version. For 2.x everything except
exactly `off` means on; for 3.x everything except exactly `on` means off. So `secauth: yes` encrypts with 2.x
but not with 3.x, and `secauth: no` does not disable encryption with 2.x. An upgrade silently changes the
meaning, and during the upgrade old and new nodes cannot communicate.

## When to ignore it

Never.

## Bad

```corosync three-nodes
totem {
    version: 2
    secauth: yes
}
quorum {
    provider: corosync_votequorum
}
```

## Good

```corosync three-nodes
totem {
    version: 2
    secauth: on
}
quorum {
    provider: corosync_votequorum
}
```

## Sources

* corosync.conf(5): secauth
* the daemons 2.4, 3.0, 3.1: with `secauth: yes` 3.x starts without a key file
"""

from hadoctor.edit import set_value
from hadoctor.finding import Applicability, Finding, FindingKind, Fix, Reach, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import must_be
from hadoctor.rule import Findings, Trait, rule

OFF_WORDS = ("no", "off", "0", "false", "disabled", "none", "")


@rule(
    "SEC009",
    severity=Severity.ERROR,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    traits=Trait.FIX_EXCEEDS_FILE,
)
def secauth_dialect(corosync: Corosync) -> Findings:
    secauth = corosync.entry("totem.secauth")
    # If both cipher and hash are set, secauth has no effect.
    crypto_entries = [corosync.entry(f"totem.crypto_{key}") for key in ("cipher", "hash")]
    if secauth is None or secauth.text in ("on", "off") or all(crypto_entries):
        return
    # SEC013 covers newer releases.
    if corosync.target.requires_encryption or not corosync.crypto.has_valid_names:
        return
    is_v2 = corosync.target.before("3.0")
    read_as = "on" if is_v2 else "off"
    intended = "on" if is_v2 or secauth.text.lower().strip("\"'") not in OFF_WORDS else "off"
    as_intended = intended == read_as
    fix = Fix(
        f"set secauth: {intended}"
        + (
            ""
            if as_intended
            else " on all nodes at once (copy the same authkey to all nodes first)"
        ),
        (set_value(secauth.pair, intended),),
        Applicability.SAFE if as_intended else Applicability.UNSAFE,
    )
    yield Finding(
        f"{must_be('secauth', 'on or off', secauth.text)}; corosync {corosync.target.name} reads it as {read_as}",
        at=secauth.span if secauth.text else secauth.pair.span,
        why="corosync 2 reads an invalid value as on, but corosync 3 reads it as off",
        fix=fix
        if as_intended or (corosync.transport == "knet" and not any(crypto_entries))
        else None,
        kind=FindingKind.ADVICE if as_intended else None,
    )
