"""# NET029 broken-packets

An interface of the cluster is sending or receiving corrupt packets.

## Why

The network card drops packets with a wrong checksum or length. Usual causes are a damaged cable or plug, a port with
another speed or duplex mode, or the driver. corosync retransmits lost messages, but if too many are lost, nodes leave
the cluster.

Only errors that occur while hadoctor is running are reported. Older ones may come from a cable that was replaced.

## When to ignore it

While someone is working on the network.

## Bad

```facts
{"Carriers": {"seconds": 0.4, "carriers": [
  {"name": "eth1", "errors": {"rx_errors": 9112}, "new": {"rx_errors": 12}}
]}}
```

## Good

```facts
{"Carriers": {"seconds": 0.4, "carriers": [
  {"name": "eth1", "errors": {"rx_errors": 9112}, "new": {}}
]}}
```

## Sources

* Documentation/networking/statistics.rst of the kernel
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.interface_health import Carrier, Carriers
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule

ERROR_COUNTERS = {"rx_errors": "received", "tx_errors": "sent"}


@rule(
    "NET029",
    severity=Severity.WARNING,
    when=When.NOW,
    may_cause=Condition.LINK_DOWN | Condition.PACKETS_LOST,
    advice=in_order(
        "check the cable and the switch port; to see the kinds of errors", sh("ip -s -s link")
    ),
)
def broken_packets(carriers: Carriers) -> Findings:
    for carrier in carriers.carriers:
        for counter, verb in ERROR_COUNTERS.items():
            if carrier.recent_errors.get(counter):
                path = f"/sys/class/net/{carrier.name}/statistics/{counter}"
                yield Finding(
                    f"{carrier.name} {verb} {carrier.recent_errors[counter]} corrupt packets within"
                    f" {carriers.seconds:.1f} s{_describe_error_kinds(carrier, counter)}",
                    at=evidence(path, str(carrier.errors.get(counter, 0))),
                    why="check the cable, the speed and duplex mode of the port, and the driver",
                )


def _describe_error_kinds(carrier: Carrier, counter: str) -> str:
    kinds = [
        f"{name} {count}"
        for name, count in carrier.recent_errors.items()
        # `counter[:3]` is `rx_` or `tx_`.
        if name.startswith(counter[:3]) and name.endswith("_errors") and name != counter
    ]
    return f" ({', '.join(kinds)})" if kinds else ""
