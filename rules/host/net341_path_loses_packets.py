"""# NET341 path-loses-packets

Some of the pings to another node are lost.

## Why

Corosync retransmits lost messages, which slows the cluster down. If a fifth of the round trips fail, links go
down and members drop out. The usual causes are a bad cable, a duplex mismatch, a dead member of a bond, or an
overloaded link.

`--probe`, `--all` and `--on` send 20 pings, and 70 more if one is lost. They are sent at two rates, because a firewall
that limits the rate of pings loses more of the faster ones. That is not reported, nor is a node that answers no ping.

A loss of 8 % or more is reported. The measurement can miss a loss below 10 %, or one that comes and goes. Use
`--probe --watch` for those. Filtered or rate-limited pings are listed as not checked. A round trip above 2.5 s or a
loss above about 85 % looks the same.

knet's own counters cannot replace the measurement, because they include the times when the other node was down.

## When to ignore it

If the network drops pings at random, but not corosync's packets.

## Bad

```corosync n1-n2
totem {
    version: 2
}
```
```facts
{"Pings": {"pings": [{"link": 0, "peer": "10.0.0.2", "size": 1500, "answered": true, "sent": 90, "received": 61}]}}
```

## Good

```corosync n1-n2
totem {
    version: 2
}
```
```facts
{"Pings": {"pings": [{"link": 0, "peer": "10.0.0.2", "size": 1500, "answered": true, "sent": 20, "received": 20}]}}
```

## Sources

* corosync.conf(5): token_retransmits_before_loss_const, knet_pong_count
"""

from hadoctor.command import sh
from hadoctor.facts.node.measured_paths import MeasuredPaths, OnPath
from hadoctor.facts.node.wording import evidence, percent
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._measured import BAD_PATH_EFFECTS, describe_path, describe_suspects, path_things


@rule(
    "NET341",
    severity=Severity.WARNING,
    finds=Condition.PATH_IMPAIRED,
    when=When.NOW,
    may_cause=BAD_PATH_EFFECTS,
    # knet mistakes a packet that is lost at random for one that was too large, so NET022 may report a small
    # MTU as a consequence.
    explains=Condition.PATH_MTU_SMALL,
)
def path_loses_packets(measured: MeasuredPaths) -> Findings:
    for ping in measured.pings.pings:
        if ping.maybe_rate_limited or not ping.answered:
            reason = "may be rate-limited" if ping.answered else "get no answer"
            yield Unchecked(f"pings to {ping.name} on link {ping.link} {reason}", evidence("ping"))
    for bad, good in measured.faulty_and_good_by_link(lambda ping: ping.lossy):
        sent, received = sum(ping.sent for ping in bad), sum(ping.received for ping in bad)
        fatal = [ping for ping in bad if measured.too_lossy(ping)]
        yield Finding(
            f"packets are lost {describe_path(measured, bad)}:"
            f" {sent - received} of {sent} pings ({percent(sent - received, sent)}) got no answer",
            evidence(
                sh("ping -- {}", bad[0].peer), f"{bad[0].sent} sent, {bad[0].received} received"
            ),
            why="with this much loss, links go down and nodes drop out of the cluster"
            if fatal
            else "corosync has to retransmit messages. With more loss, nodes will drop out of the cluster",
            severity=Severity.ERROR if any(map(measured.lacks_spare_link, fatal)) else None,
            fix=guided(
                f"check the cable, switch port and load of {describe_suspects(measured, bad, good)}"
            ),
            about=path_things(bad),
            # This data tells the diagnosis that the fault is on the way to these nodes.
            data=OnPath(),
            causes=BAD_PATH_EFFECTS if fatal else Condition.NONE,
        )
