"""# RUN013 message-never-arrives

Corosync repeats a message again and again, but a member does not receive it.

## Why

A packet that is lost by chance arrives at the next attempt. One that is lost every time is usually too long: small
packets pass, so the nodes see each other, but a large one, such as a change of the CIB, does not. An interface, a
switch or a tunnel on the way has a smaller MTU. Messages are delivered in order, so all later ones wait, and the cluster
hangs while all nodes are online.

`udp` and `udpu` do not notice it. knet measures the MTU, which takes up to some minutes.

With `udpu`, a stateful firewall that was turned on later has the same effect. It accepts the token as a reply,
but drops the messages, which come from another port.

## When to ignore it

Never.

## Bad

```facts
{"Log": {"now": 10000.0, "stuck":
  {"message": "b4", "times": 51, "first": 9990.6, "last": 9999.9, "origin": "journalctl",
   "line": "corosync: [TOTEM ] Retransmit List: b4 b6"}
}}
```

## Good

```facts
{"Log": {"now": 10000.0, "stuck":
  {"message": "12", "times": 3, "first": 9998.0, "last": 9999.9, "origin": "journalctl",
   "line": "corosync: [TOTEM ] Retransmit List: 12"}
}}
```

## Sources

* the daemon, with a smaller MTU on one interface, and with a switch that drops long packets
"""

from hadoctor.command import in_order, prefixed, sh
from hadoctor.defect import FailedWhileCutOff
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running_corosync import RunningMap, own_interfaces, parse_unsigned
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import repair_step
from hadoctor.rule import Condition, Findings, When, rule

MIN_REPEATS = 10
"""The number of retransmissions in a row that is reported. If a third of all packets is lost by chance,
that happens once in 60,000 messages."""
RECENT_SECONDS = 10.0
"""A log message counts as current for this many seconds. Corosync repeats a lost message several times a
second."""


@rule(
    "RUN013",
    severity=Severity.ERROR,
    finds=Condition.MESSAGE_STUCK,
    layer="corosync",
    when=When.NOW,
    shows=Condition.LARGE_PACKETS_LOST,
    causes=Condition.CUT_OFF,
)
def message_never_arrives(
    log: Log, running: RunningMap | Unknown, interfaces: Interfaces | Unknown
) -> Findings:
    stuck = log.stuck_retransmit
    if stuck is None or stuck.times < MIN_REPEATS:
        return
    if stuck.last is None or log.now - stuck.last > RECENT_SECONDS:
        return
    duration = f" in {stuck.last - stuck.first:.0f} s" if stuck.first is not None else ""
    by_link = {}
    if not isinstance(running, Unknown) and not isinstance(interfaces, Unknown):
        by_link = own_interfaces(running, interfaces)
    mtus = ", ".join(
        f"{interface.name}: {interface.mtu}" for interface in by_link.values() if interface.mtu
    )
    netmtu = 0
    if not isinstance(running, Unknown) and running.transport != "knet":
        netmtu = parse_unsigned(running.keys.get("totem.netmtu"))
    mtu = min((interface.mtu for interface in by_link.values() if interface.mtu), default=netmtu)
    fragments = f"netmtu is {netmtu} with an MTU of {mtu}, and the network loses the fragments"
    test = in_order(
        "compare the MTU on all nodes (ip link) and on the switch. To test it",
        sh(
            "ping -M do -s {} PEER",
            max((interface.mtu for interface in by_link.values()), default=1500) - 28,
        ),
    )
    finding = Finding(
        f"corosync retransmitted message {stuck.message} {stuck.times} times{duration}, but a"
        " member has still not received it",
        at=evidence(stuck.origin, stuck.line),
        why="the message is probably larger than the path MTU"
        + (f" ({mtus})" if mtus else "")
        + "; all later messages wait for it",
        fix=guided(
            in_order(
                f"lower netmtu to {mtu} on all nodes", repair_step("and restart corosync with")
            )
            if netmtu > mtu
            else test
        ),
        guess=fragments if netmtu > mtu else "large packets are lost on the way",
    )
    if isinstance(running, RunningMap) and running.transport == "udpu" and netmtu <= mtu:
        finding = finding._replace(
            why="a firewall can pass the token and drop the messages, and so can a small MTU"
            + (f" ({mtus})" if mtus else "")
            + "; all later messages wait",
            fix=guided("check the firewalls of the other nodes", prefixed("then ", test)),
            guess="another node's firewall drops the message, or large packets are lost",
            data=FailedWhileCutOff("corosync"),
        )
    yield finding
