"""# NET340 path-slow

The measured round trip to another node is too long for corosync's timeouts.

## Why

The token must visit every node within the token timeout, and knet ignores an answer that takes longer than
`knet_ping_timeout`: by default half of the token timeout. The link then stays down, although every packet arrives.

`--probe`, `--all` and `--on` take the median of 20 pings. More than a tenth of the token timeout is a warning.

## When to ignore it

If the network delays pings, but not corosync's packets.

## Bad

```corosync n1-n2
totem {
    token: 3000
}
```
```facts
{"Pings": {"pings": [{"link": 0, "peer": "10.0.0.2", "size": 1500, "answered": true, "round_trip": 1800}]}}
```

## Good

```corosync n1-n2
totem {
    token: 3000
}
```
```facts
{"Pings": {"pings": [{"link": 0, "peer": "10.0.0.2", "size": 1500, "answered": true, "round_trip": 0.3}]}}
```

## Sources

* corosync.conf(5): token, knet_ping_timeout
"""

from hadoctor.command import sh
from hadoctor.facts.node.measured_paths import MeasuredPaths, OnPath
from hadoctor.facts.node.pings import Ping
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._measured import BAD_PATH_EFFECTS, describe_path, describe_suspects, path_things


@rule(
    "NET340",
    severity=Severity.WARNING,
    finds=Condition.PATH_IMPAIRED,
    when=When.NOW,
    may_cause=BAD_PATH_EFFECTS,
)
def path_slow(measured: MeasuredPaths) -> Findings:
    for bad, good in measured.faulty_and_good_by_link(measured.is_slow):
        worst = max(bad, key=lambda ping: ping.round_trip)
        limit, why = _describe_limit(measured, worst)
        fatal = measured.too_slow(worst)
        yield Finding(
            f"the round trip {describe_path(measured, bad)} takes {worst.round_trip:.0f} ms, {limit}",
            evidence(sh("ping -- {}", worst.peer), f"time={worst.round_trip:.0f} ms"),
            why=why,
            severity=Severity.ERROR if fatal and measured.lacks_spare_link(worst) else None,
            fix=guided(
                f"check for congestion or an indirect route at {describe_suspects(measured, bad, good)};"
                " if the delay is normal, raise totem.token"
            ),
            about=path_things(bad),
            # This data tells the diagnosis that the fault is on the way to these nodes.
            data=OnPath(),
            causes=BAD_PATH_EFFECTS if fatal else Condition.NONE,
        )


def _describe_limit(measured: MeasuredPaths, ping: Ping) -> tuple[str, str]:
    """Returns a phrase that compares the round trip with the relevant timeout, and the consequence."""
    token, timeout = f"the token timeout of {measured.token} ms", measured.ping_timeout(ping.link)
    if ping.round_trip > measured.token:
        return (
            f"more than {token}",
            "the token cannot come back in time, although the packets arrive",
        )
    if 0 < timeout < ping.round_trip:
        return (
            f"more than knet's ping timeout of {timeout} ms (token: {measured.token} ms)",
            "knet ignores late replies and considers the link down, although the packets arrive",
        )
    return (
        f"{100 * ping.round_trip / measured.token:.0f} % of {token}",
        "the token is late, and nodes can drop out of the cluster under load",
    )
