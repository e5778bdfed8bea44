"""# TOT024 timer-out-of-range

A timeout in `totem` is shorter than corosync accepts.

## Why

Corosync's clock is coarse. It rejects timeouts below 30 ms, a `hold` below 14 ms (2.x: 30 ms) and a
`token_warning` above 100 %. This also applies to calculated values: `token_retransmit` is `token` divided by
slightly more than `token_retransmits_before_loss_const`, and `hold` is 0.8 times that, minus 10 ms. 0 means
the default.

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    version: 2
    join: 20
}
```

## Good

```corosync one-node
totem {
    version: 2
    token: 1000
    token_retransmits_before_loss_const: 10
    join: 60
}
```

## Sources

* corosync.conf(5): the options
* the daemon, `corosync -t`
"""

from collections.abc import Iterator

from hadoctor.finding import Applicability, Blocks, Finding, Fix, Severity
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.phrase import REJECTED, use_default
from hadoctor.rule import Findings, rule

MIN_TIMER_MS = 30


@rule("TOT024", severity=Severity.ERROR)
def timer_out_of_range(corosync: Corosync) -> Findings:
    for entry, message in _invalid_timers(corosync):
        yield Finding(
            message,
            at=entry.span,
            why=REJECTED,
            blocks=Blocks.LOAD,
            fix=Fix(
                use_default(entry.pair.key),
                remove_keys(corosync, entry.path),
                Applicability.UNSAFE,
            ),
        )


def _invalid_timers(corosync: Corosync) -> Iterator[tuple[Entry, str]]:
    """Yields each entry that puts a timer out of range, with the message for it."""
    timers = corosync.timers
    configured_keys = set()
    entries = corosync.cmap.entries
    for path, option in corosync.schema.options.items():
        entry = entries.get(path)
        if not entry or option.section != "totem" or path in ("totem.token", "totem.version"):
            continue
        number = entry.number or 0
        unit = f" {option.unit}" if option.unit else ""
        if option.key == "token_warning" and number > (option.high or 0):
            yield (
                entry,
                f"{option.key} is {number}{unit} (maximum {option.high}{unit})",
            )
        elif option.low is not None and 0 < number < option.low:
            yield entry, f"{option.key} is {number}{unit} (minimum {option.low}{unit})"
        if number:
            configured_keys.add(option.key)
    token = corosync.entry("totem.token")
    if timers.token < MIN_TIMER_MS:
        cause = token or corosync.entry("totem.token_coefficient")
        if cause:
            yield cause, f"the token timeout is {timers.token} ms (minimum {MIN_TIMER_MS} ms)"
        return
    tries = corosync.entry("totem.token_retransmits_before_loss_const")
    # The entries from which corosync derives token_retransmit and hold. The first one is reported.
    source_entries = [
        entry
        for entry in (corosync.entry("totem.token_retransmit"), tries, token)
        if entry and entry.number
    ]
    if not source_entries:
        return
    min_hold = corosync.schema.options["totem.hold"].low or 0
    if timers.token_retransmit < MIN_TIMER_MS:
        if "token_retransmit" not in configured_keys:
            yield (
                source_entries[0],
                _derived_message("token_retransmit", timers.token_retransmit, MIN_TIMER_MS),
            )
    elif timers.hold < min_hold and "hold" not in configured_keys:
        yield source_entries[0], _derived_message("hold", timers.hold, min_hold)


def _derived_message(key: str, number: int, minimum: int) -> str:
    return f"with this value {key} becomes {number} ms (minimum {minimum} ms)"
