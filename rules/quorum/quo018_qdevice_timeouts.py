"""# QUO018 qdevice-timeouts

Corosync does not wait long enough for the vote of the quorum device.

## Why

When a node fails, corosync waits `sync_timeout` (default 30 s) for the vote. The server sends it only after
it has noticed the failure too: corosync-qdevice sends a heartbeat every 0.8 × `timeout`, and the server waits
for 1.2 times that interval. A node with a shorter `sync_timeout` continues without the vote. It has no
quorum, so Pacemaker stops its services, and starts them again when the vote arrives some seconds later.

With heuristics the vote waits for their commands, for at most `heuristics.sync_timeout` (default: half of
sync_timeout). A command that hangs must not use up the whole time.

## When to ignore it

Never: the manual recommends leaving these timeouts unset.

## Bad

```corosync two-nodes
totem {
    version: 2
    cluster_name: shop
    token: 1000
}
quorum {
    provider: corosync_votequorum
    device {
        model: net
        votes: 1
        timeout: 10000
        sync_timeout: 3000
        net {
            host: 10.0.0.9
            algorithm: ffsplit
        }
    }
}
```

## Good

```corosync two-nodes
totem {
    version: 2
    cluster_name: shop
    token: 1000
}
quorum {
    provider: corosync_votequorum
    device {
        model: net
        votes: 1
        net {
            host: 10.0.0.9
            algorithm: ffsplit
        }
    }
}
```

## Sources

* corosync-qdevice(8): timeout, sync_timeout, heuristics
* two nodes and a server, one node cut off: with 10000 and 3000 "lost contact with quorum device" and no
  quorum for six seconds, with 10000 and 15000 the vote came after eight seconds of waiting
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.qdevice import is_qdevice_switch_off
from hadoctor.rule import Findings, rule

DEFAULT_TIMEOUT, DEFAULT_SYNC_TIMEOUT = 10_000, 30_000
"""The defaults of timeout and sync_timeout, in milliseconds."""
HEARTBEAT_RANGE = 1000, 120_000
"""The shortest and longest heartbeat interval of corosync-qdevice, in milliseconds."""
HEURISTICS = "quorum.device.heuristics"


@rule("QUO018", severity=Severity.WARNING)
def qdevice_timeouts(corosync: Corosync) -> Findings:
    if not corosync.votes.uses_votequorum or corosync.votes.device != "net":
        return
    sync_entry = corosync.entry("quorum.device.sync_timeout")
    sync_timeout = corosync.number("quorum.device.sync_timeout")
    sync_timeout = DEFAULT_SYNC_TIMEOUT if sync_timeout is None else sync_timeout
    timeout = corosync.number("quorum.device.timeout")
    # corosync-qdevice sends a heartbeat every 0.8 times `timeout`. The server notices a lost node after 1.2
    # times that interval.
    heartbeat = min(
        max((DEFAULT_TIMEOUT if timeout is None else timeout) * 8 // 10, HEARTBEAT_RANGE[0]),
        HEARTBEAT_RANGE[1],
    )
    detection_ms, timers = heartbeat * 12 // 10, corosync.timers
    timeout_entry = corosync.entry("quorum.device.timeout")
    place = sync_entry or timeout_entry
    if place and timers.token + timers.consensus + sync_timeout < detection_ms:
        default_hint = "" if sync_entry else " by default"
        yield Finding(
            f"sync_timeout is {sync_timeout} ms{default_hint}, but the server may need {detection_ms} ms to notice a lost node",
            at=place.span,
            notes=(Note(timeout_entry.span, "the time that the server needs depends on this"),)
            if timeout_entry and sync_entry
            else (),
            why="the remaining nodes can lose quorum until the vote arrives",
        )
    heuristics_entry = corosync.entry(f"{HEURISTICS}.sync_timeout")
    mode = corosync.entry(f"{HEURISTICS}.mode")
    heuristics_ms = (
        int(heuristics_entry.text) if heuristics_entry and heuristics_entry.text.isdecimal() else 0
    )
    if (
        heuristics_entry
        and mode
        and not is_qdevice_switch_off(mode.text)
        and heuristics_ms >= sync_timeout
    ):
        yield Finding(
            f"heuristics.sync_timeout is {heuristics_ms} ms, but sync_timeout is only {sync_timeout} ms"
            + ("" if sync_entry else " by default"),
            at=heuristics_entry.span,
            notes=(Note(sync_entry.span, "corosync waits this long for the vote"),)
            if sync_entry
            else (),
            why="the device only votes after the heuristics finish, so if one hangs,"
            " the vote will arrive too late",
        )
