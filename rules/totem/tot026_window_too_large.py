"""# TOT026 window-too-large

`window_size` and `max_messages` together exceed corosync's retransmit queue.

## Why

A node can send up to `max_messages` messages (default 17) per token rotation, and up to `window_size` messages
(default 50) can be in transit in total. The retransmit queue holds 16384 messages. `corosync -t` accepts larger
sums, but corosync stops with a failed assertion at the first token.

## When to ignore it

Never: corosync does not stay up.

## Bad

```corosync one-node
totem {
    version: 2
    window_size: 65535
}
```

## Good

```corosync one-node
totem {
    version: 2
    window_size: 300
}
```

## Sources

* corosync.conf(5)
* the daemon, started: `fcc_rtr_limit: Assertion`
"""

from hadoctor.finding import Blocks, Finding, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule

QUEUE_SIZE = 16384
"""The number of places in corosync's retransmit queue."""
DEFAULT_WINDOW, DEFAULT_MESSAGES = 50, 17
"""The defaults of window_size and max_messages."""


@rule("TOT026", severity=Severity.ERROR)
def window_too_large(corosync: Corosync) -> Findings:
    window_entry = corosync.entry("totem.window_size")
    messages_entry = corosync.entry("totem.max_messages")
    window = corosync.number("totem.window_size") or DEFAULT_WINDOW
    messages = min(corosync.number("totem.max_messages") or DEFAULT_MESSAGES, window)
    # The daemon calculates the remaining room in 32 bits, and aborts if that is negative, which means that
    # bit 31 is set. Very large sums wrap around and pass its check.
    room = (QUEUE_SIZE - window - messages) & 0xFFFFFFFF
    entry = window_entry or messages_entry
    if entry is None or room < 1 << 31:
        return
    yield Finding(
        f"window_size and max_messages are too large: {window} + {messages} messages (maximum {QUEUE_SIZE})",
        at=entry.span,
        notes=(Note(messages_entry.span, "corosync uses at most window_size"),)
        if messages_entry is not None and messages_entry is not entry
        else (),
        why="corosync will abort when it receives the first token",
        blocks=Blocks.START,
    )
