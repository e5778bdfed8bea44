"""# TOT020 knet-ping-pair

The knet ping times are too short, or do not match each other or the token timeout.

## Why

knet sends a ping on each link every `knet_ping_interval`, and considers a link down if there is no answer
within `knet_ping_timeout`. If the interval is not shorter than that, a healthy link goes down between two
pings and returns with the next one. If all links do so, the nodes lose each other. If the ping timeout is not
shorter than the token timeout, corosync notices a dead link only after the token is lost, too late to use the
next link.

Both times default to a fraction of the token timeout (token/4 and token/2, with knet_pong_count 2). If you
set only one of them, it does not match the other: set both or none.

knet's timers tick every 200 ms. A shorter interval has no effect, a shorter timeout makes the link unstable, and
newer versions of knet reject that timeout. pcs refuses both since 0.12.2.

## When to ignore it

Never.

## Bad

```corosync two-links
totem {
    version: 2
    token: 3000
    interface {
        linknumber: 0
        knet_ping_interval: 2000
        knet_ping_timeout: 1000
    }
}
```

## Good

```corosync two-links
totem {
    version: 2
    token: 3000
    interface {
        linknumber: 0
        knet_ping_interval: 500
        knet_ping_timeout: 1500
    }
}
```

## Sources

* corosync.conf(5): knet_ping_interval, knet_ping_timeout
* libknet: KNET_THREADS_TIMER_RES; the change log of pcs
* two nodes, two links, token 3000: with 1500 and 1500, and with 2000 and 1000, "link: 0 is down" and
  "host: 2 has no active links" again and again, until the other node had left; with 500 and 5000 the token
  was lost when the first link was cut, with neither it was not
"""

from hadoctor.finding import Finding, Occurrence, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.totem_timers import ping_timers
from hadoctor.rule import Findings, rule

KEYS = INTERVAL, TIMEOUT = "knet_ping_interval", "knet_ping_timeout"
TICK_MS = 200
"""The resolution of knet's timers in milliseconds."""


@rule("TOT020", severity=Severity.ERROR)
def knet_ping_pair(corosync: Corosync) -> Findings:
    if corosync.transport != "knet":
        return
    used = [link for link in corosync.links if link.members]
    # With link_mode passive, only one link is used at a time: the highest priority first, then the lowest
    # number. The last link in that order has no other to fail over to, so its timeout may be long.
    passive = (corosync.text("totem.link_mode") or "passive") == "passive"
    last = min(used, key=lambda link: (link.priority, -link.number), default=None)
    for link in used:
        entries = {key: link.keys[key] for key in reversed(KEYS) if key in link.keys}
        entries = {key: entry for key, entry in entries.items() if entry.number}
        if not entries:
            continue  # Corosync derives both from the token timeout.
        token = corosync.timers.token
        times = ping_timers(link.keys, token)
        at, *others = (entry.span for entry in entries.values())
        descriptions = [
            f"{key} of link {link.number} is {time} ms" + ("" if key in entries else " by default")
            for key, time in zip(KEYS, times, strict=True)
        ]
        if times.interval >= times.timeout:
            why, severity = (
                "knet will mark the link as down between two pings, even though the link works",
                None,
            )
            message = f"{descriptions[0]}, but {TIMEOUT} is only {times.timeout} ms"
        elif times.timeout >= token and passive and link is not last and len(corosync.nodes) > 1:
            why, severity = (
                "if the link fails, the token will time out before another link takes over",
                Severity.WARNING,
            )
            message = f"{descriptions[1]}, but the token timeout is {token} ms"
        elif short := [key for key, entry in entries.items() if (entry.number or 0) < TICK_MS]:
            at, *others = (entries[key].span for key in short)
            effect = "the link is unstable" if TIMEOUT in short else "knet cannot ping that often"
            why, severity = (
                f"{effect}, and newer versions of pcs refuse the value",
                Severity.WARNING,
            )
            message = f"{descriptions[KEYS.index(short[0])]}, but knet's timers tick only every {TICK_MS} ms"
        else:
            continue
        interval = max(token // 4, TICK_MS)
        yield Finding(
            message,
            at=at,
            notes=tuple(Occurrence(place, "and here") for place in others),
            why=why,
            severity=severity,
            fix=guided(
                f"set both, e.g. {INTERVAL}: {interval} and {TIMEOUT}: {max(token // 2, 2 * TICK_MS)},"
                " or neither"
            ),
        )
