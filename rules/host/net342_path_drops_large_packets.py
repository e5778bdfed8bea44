"""# NET342 path-drops-large-packets

Small pings reach another node, but those above a certain size vanish.

## Why

A switch, tunnel or interface on the path has a smaller MTU and does not report it. The cluster looks healthy
until it sends a large message, such as the CIB. knet adapts after a while; `udp` and `udpu` never do.

`--probe` searches for the largest packet that is answered. If hadoctor can reach both ends, `--all` reports
this as CLU023.

## When to ignore it

If a firewall drops large pings on purpose, but lets large UDP packets pass.

## Bad

```corosync n1-n2
totem {
    version: 2
}
```
```facts
{"Pings": {"pings": [{"link": 0, "peer": "10.0.0.2", "size": 1500, "answered": true, "large_lost": true, "largest": 1400}]}}
```

## Good

```corosync n1-n2
totem {
    version: 2
}
```
```facts
{"Pings": {"pings": [{"link": 0, "peer": "10.0.0.2", "size": 1500, "answered": true, "largest": 1500}]}}
```

## Sources

* ping(8): -M do; corosync.conf(5): netmtu
"""

from hadoctor.command import sh
from hadoctor.facts.node.measured_paths import MeasuredPaths, OnPath
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._measured import describe_path, describe_suspects, path_things


@rule(
    "NET342",
    severity=Severity.WARNING,
    finds=Condition.PATH_IMPAIRED | Condition.LARGE_PACKETS_LOST,
    when=When.NOW,
    causes=Condition.LARGE_PACKETS_LOST,
)
def path_drops_large_packets(measured: MeasuredPaths) -> Findings:
    for bad, good in measured.faulty_and_good_by_link(lambda ping: ping.large_lost):
        worst = min(bad, key=lambda ping: ping.largest)
        yield Finding(
            f"packets of {worst.size} bytes are lost {describe_path(measured, bad)}{worst.passing_size_phrase}",
            evidence(sh("ping -M do -s {} -- {}", worst.payload, worst.peer), "100% packet loss"),
            why="the cluster can stall when it sends a large message, such as the CIB",
            fix=guided(
                f"check the MTU of the interface and switch port of {describe_suspects(measured, bad, good)},"
                " or lower it on all nodes"
            ),
            about=path_things(bad),
            # This data tells the diagnosis that the fault is on the way to these nodes.
            data=OnPath(),
            # Only knet can do without packets of the lost size.
            causes=Condition.CUT_OFF
            if worst.stalls_corosync(measured.corosync.transport)
            else Condition.NONE,
        )
