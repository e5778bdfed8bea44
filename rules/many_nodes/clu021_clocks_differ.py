"""# CLU021 clocks-differ

The clocks of the nodes are more than half a second apart.

## Why

Logs of different nodes can no longer be put in order, and time-based rules and failure timeouts depend on which
node evaluates them. Each NTP service may still report success, for example if they follow different sources.

`--all` and `--on` read each clock over SSH. A reading is uncertain by half a round trip, and only a difference
beyond that is reported. More than five seconds is an error.

## When to ignore it

Shortly after a boot, while the NTP service is still correcting the clock.

## Bad

```peers n1-n2
{
  "n1": {"ClockOffset": {"seconds": 0.0, "error": 0.001, "reference": "admin"}},
  "n2": {"ClockOffset": {"seconds": 12.5, "error": 0.001, "reference": "admin"}}
}
```

## Good

```peers n1-n2
{
  "n1": {"ClockOffset": {"seconds": 0.0, "error": 0.001, "reference": "admin"}},
  "n2": {"ClockOffset": {"seconds": 0.002, "error": 0.001, "reference": "admin"}}
}
```

## Sources

* chronyc(1): tracking, sources
"""

from hadoctor.facts.node.time_sync import ClockOffset
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Note, Severity, Unchecked, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.source import Span

from ._paths import list_names
from ._sides import node_things

TOLERATED_SECONDS = 0.5
ERROR_SECONDS = 5.0
FIX = guided("use the same time sources on all nodes")


@rule(
    "CLU021",
    severity=Severity.WARNING,
    when=When.NOW_WITHOUT_OUTAGE,
    layer="time",
    clues=Condition.TIME_SERVICE_OFF | Condition.CLOCK_UNSYNCHRONISED | Condition.CLOCK_WRONG,
)
def clocks_differ(peers: Peers) -> Findings:
    clocks = dict(peers.with_fact(ClockOffset))
    if len(clocks) < 2:
        return
    agreeing = {
        peer: [
            other
            for other in clocks
            if _certain_difference(clocks[peer], clocks[other]) <= TOLERATED_SECONDS
        ]
        for peer in clocks
    }
    # An imprecise reading agrees with every other, so it is a poor reference.
    reference_peer = max(
        clocks, key=lambda peer: (clocks[peer].error <= TOLERATED_SECONDS, len(agreeing[peer]))
    )
    majority = 2 * len(agreeing[reference_peer]) > len(clocks)
    for peer, clock in clocks.items():
        ahead, error = (
            clock.seconds - clocks[reference_peer].seconds,
            clock.error + clocks[reference_peer].error,
        )
        at = _clock_evidence(peer, clock)
        # Only readings by the same run of hadoctor can be compared.
        if clock.reference != clocks[reference_peer].reference:
            yield Unchecked(
                f"the clocks of {list_names((reference_peer, peer))} were not read together", at
            )
        elif peer not in agreeing[reference_peer]:
            yield Finding(
                f"{peer.name}'s clock is {abs(ahead):.1f} s (±{max(error, 0.001):.3f} s)"
                f" {'ahead of' if ahead > 0 else 'behind'} {list_names(agreeing[reference_peer])}",
                at,
                (Note(_clock_evidence(reference_peer, clocks[reference_peer]), ""),),
                why="logs, failure timeouts and time-based rules disagree between the nodes",
                severity=Severity.ERROR
                if _certain_difference(clock, clocks[reference_peer]) > ERROR_SECONDS
                else None,
                fix=FIX,
                about=node_things((peer,) if majority else clocks),
            )
        elif clock.error > TOLERATED_SECONDS:
            yield Unchecked(f"the clock of {peer.name} is only known to ±{clock.error:.1f} s", at)


def _certain_difference(clock: ClockOffset, other: ClockOffset) -> float:
    """Returns the part of the difference that measurement errors cannot explain."""
    return abs(clock.seconds - other.seconds) - clock.error - other.error


def _clock_evidence(peer: Peer, clock: ClockOffset) -> Span:
    return peer.evidence("clock", f"{clock.seconds:+.3f} s from the computer that ran hadoctor")
