"""# TOT018 hand-tuned-totem

Internal values of the membership protocol are set manually.

## Why

Corosync calculates `token_retransmit` and `hold` from the token timeout. A configured value does not follow
changes of `token` or of the number of nodes, and the manual advises against setting it without help from the
developers. The other values rarely need a change. They are reported as info.

## When to ignore it

If the developers or your vendor told you to.

## Bad

```corosync
totem {
    version: 2
    token: 5000
    token_retransmit: 238
    hold: 180
}
```

## Good

```corosync
totem {
    version: 2
    token: 5000
}
```

## Sources

* corosync.conf(5): the remarks on these options
"""

from collections.abc import Iterable, Iterator

from hadoctor.finding import Applicability, Finding, Fix, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.model.line_faults import repetition_notes
from hadoctor.phrase import use_default
from hadoctor.rule import Findings, rule

DERIVED_KEYS = ("token_retransmit", "hold")
FIXED_DEFAULT_KEYS = (
    "merge downcheck fail_recv_const seqno_unchanged_const miss_count_const"
    " heartbeat_failures_allowed max_network_delay"
).split()
WHY_DERIVED = "corosync derives the default from the token timeout; corosync.conf(5) advises against changing it"
WHY_FIXED = "the defaults suit nearly all networks"


@rule("TOT018", severity=Severity.WARNING)
def hand_tuned_totem(corosync: Corosync) -> Findings:
    yield from _check_tuned(corosync, DERIVED_KEYS, WHY_DERIVED, Severity.WARNING)
    yield from _check_tuned(corosync, FIXED_DEFAULT_KEYS, WHY_FIXED, Severity.INFO)


def _check_tuned(
    corosync: Corosync, names: Iterable[str], why: str, severity: Severity
) -> Iterator[Finding]:
    tuned = [
        entry
        for key in names
        if (entry := corosync.entry(f"totem.{key}"))
        and entry.number
        and entry.option
        and entry.number >= (entry.option.low or 0)  # TOT024 reports lower values.
        and str(entry.number) != entry.option.default
    ]
    if not tuned:
        return
    tuned.sort(key=lambda entry: entry.pair.start)
    keys = ", ".join(entry.pair.key for entry in tuned)
    yield Finding(
        f"{keys} {'are' if len(tuned) > 1 else 'is'} set manually",
        at=tuned[0].pair.span,
        notes=repetition_notes([entry.pair.span for entry in tuned], "here too"),
        why=why,
        severity=severity,
        fix=Fix(
            use_default(keys),
            remove_keys(corosync, *(entry.path for entry in tuned)),
            Applicability.UNSAFE,
        ),
    )
