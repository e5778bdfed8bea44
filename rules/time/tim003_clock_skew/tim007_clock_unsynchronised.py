"""# TIM007 clock-unsynchronised

An NTP service is running, but does not synchronise the clock.

## Why

Without a source that answers, the clock drifts away from the other nodes' clocks. Pacemaker compares times from
different nodes, such as when a failure happened or when a node was fenced.

The finding gives the daemon's reason: sources that do not answer or resolve, are offline, disagree, or are not
synchronised themselves. It quotes what the daemon logs about its files, and names a setting that keeps the sources from
being used: `minsane`, `minsources`, `noselect` or `restrict ... ignore`. Debian's ntp.conf has `tos minclock 4 minsane 3`,
so ntpd never synchronises with one or two servers.

Sources with `nts` need TCP port 4460 besides UDP port 123. While they are all silent, chronyd by default selects no plain
server either.

systemd-timesyncd is reported once it has accepted no answer for four times `PollIntervalMaxSec`. By default, that is about
2 hours and 17 minutes.

Some servers follow their own clock if they have no source, and report it as synchronised. That is not reported if the
node has no source on purpose (`local stratum 10`) and serves its time to others, as in a closed network.

## When to ignore it

In the first minutes after a reboot.

## Bad

```facts
{"Clock": {
  "daemons": [{"kind": "chrony", "unit": "chrony", "running": true, "enabled": true}],
  "state": {"command": "chronyc -n -c tracking", "synchronized": false, "sources": 4, "reachable": 0}
}}
```

## Good

```facts
{"Clock": {
  "daemons": [{"kind": "chrony", "unit": "chrony", "running": true, "enabled": true}],
  "state": {"command": "chronyc -n -c tracking", "synchronized": true, "sources": 4, "reachable": 4}
}}
```

## Sources

* chronyc(1): tracking, sources; ntpq(8); systemd-timesyncd.service(8)
* RFC 5905: a leap indicator of 3 and a stratum of 16 mean that a clock is not synchronised
"""

from collections.abc import Callable

from hadoctor.command import in_order, instruction, prefixed, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.logs.quoting import error_lines
from hadoctor.facts.node.time_sync import Clock, Synchronization, TimeDaemon, TimeSource
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.unit_notes import with_last_lines
from hadoctor.facts.node.wording import ago, evidence
from hadoctor.finding import Finding, Note, Severity, Unchecked, guided
from hadoctor.model.address import IpLiteral, parse
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import Thing, interface

SETTLE_SECONDS = 20.0
"""The time that a daemon needs after its start to evaluate its sources."""
ANSWER_SECONDS = 10.0
"""The time within which at least one source answers. At the start, they are polled every 2 s."""
MAX_DISTANCE_SECONDS = 3.0
"""The default of chrony's maxdistance."""
NTP_PORT = 123
REACH_ADVICE = "configure time sources that this node can reach (UDP port 123)"
OBSTACLES = {
    "minimum": (
        "requires more time sources than it can use",
        "add sources, or lower the minimum to 1",
    ),
    "noselect": ("may not select any time source that answers", "remove noselect"),
    "ignore": (
        "drops the answers of its time sources",
        "allow each source with 'restrict ADDRESS nomodify noquery'",
    ),
}
"""The effect and the fix for each kind of setting that keeps sources from being used."""


@rule(
    "TIM007",
    severity=Severity.WARNING,
    finds=Condition.CLOCK_UNSYNCHRONISED,
    when=When.NOW_WITHOUT_OUTAGE,
)
def clock_unsynchronised(
    clock: Clock, interfaces: Interfaces | Unknown, sockets: Sockets | Unknown
) -> Findings:
    if not clock.running:
        return  # TIM005 reports that.
    state = clock.state
    if state is None:
        yield Unchecked(
            f"whether the clock is right: {clock.why_no_state}",
            evidence("clock", clock.why_no_state),
        )
        return
    # chronyd opens the port only if it allows clients.
    if state.follows_own_clock and (isinstance(sockets, Unknown) or sockets.on(NTP_PORT)):
        return
    daemon = clock.running[0]
    at, name = evidence(state.command, state.line), daemon.label
    no_source_answers = bool(state.sources) and state.reachable == 0
    # chronyd keeps reporting its last source after it has rejected all of them. The mark "x" means that a
    # source disagrees with the others, and "~" that its time varies too much.
    disagree = state.sources_disagree
    if state.follows_source and not (no_source_answers or disagree) and state.sources != 0:
        if daemon.kind == "timesyncd" and state.answer_age is None:
            yield Unchecked(
                f"whether {name} still gets answers: the saved facts lack the time of the last one",
                at,
            )
        return
    grace_period = ANSWER_SECONDS if no_source_answers else SETTLE_SECONDS
    if (
        not (state.follows_source or disagree)
        and state.sources != 0
        and clock.daemon_age is not None
        and clock.daemon_age < grace_period
    ):
        yield Unchecked(
            f"whether {name} synchronises the clock: it was started {clock.daemon_age:.0f} s ago",
            at,
        )
        return
    message, advice = (None if disagree else _mistake(daemon, state)) or _reason(name, state)
    if daemon.uses_nts and state.silent_sources:
        advice = in_order(advice, "sources with NTS also need TCP port 4460")
    if state.answer_age is not None and state.answer_age > 0:
        message += f"; it last accepted an answer {ago(state.answer_age)}"
    if state.unresolved_names:
        at = evidence("chronyc activity", "sources with unknown address")
    elif not all(source.synchronized for source in state.unselected_sources):
        at = evidence("chronyc ntpdata", "Leap status: Not synchronised")
    elif state.reachable and state.unselected_sources:
        marks = (f"{source.mark} {source.address}".strip() for source in state.unselected_sources)
        at = evidence("chronyc sources" if daemon.kind == "chrony" else "ntpq -p", listed(marks, 4))
    finding = Finding(
        message,
        at=at,
        notes=tuple(
            Note(evidence(sh("journalctl -u {}", name), line.logged), "at its start")
            for line in daemon.rejected_lines[:3]
        ),
        why="this node's clock will drift away from the other nodes' clocks",
        fix=guided(advice),
        about=() if isinstance(interfaces, Unknown) else _interfaces_to(state.servers, interfaces),
    )
    # Besides errors, a time daemon logs little more than its start.
    unit = None if daemon.obstacles or daemon.rejected_lines else daemon.service
    errors = unit._replace(last_lines=tuple(error_lines(unit.last_lines))) if unit else None
    yield with_last_lines(finding, errors)


def _mistake(daemon: TimeDaemon, state: Synchronization) -> tuple[str, str] | None:
    """Returns the reason and the advice, if they are in the daemon's own files."""
    for obstacle in daemon.obstacles:
        if obstacle.kind in OBSTACLES:
            effect, advice = OBSTACLES[obstacle.kind]
            return (
                f"{daemon.label} {effect}: '{obstacle.text.strip()}'",
                in_order(
                    prefixed(f"in {obstacle.path}, line {obstacle.line}: ", advice),
                    f"then restart {daemon.label}",
                ),
            )
    if daemon.rejected_lines and not state.sources:
        path, line, logged = daemon.rejected_lines[0]
        return (
            f"{daemon.label} has no working time source, and has logged '{logged}'",
            f"correct line {line} of {path}, then restart {daemon.label}",
        )
    return None


def _reason(name: str, state: Synchronization) -> tuple[str, str]:
    """Returns why the daemon does not synchronise the clock, and what to do about that."""

    def sources_where(test: Callable[[TimeSource], bool]) -> str:
        return listed([source.address for source in state.unselected_sources if test(source)], 4)

    if state.unresolved_names:
        names = listed(state.unresolved_names, 4)
        return (
            f"{name} has no time source, because it cannot resolve {names}",
            "correct the names or the name servers in /etc/resolv.conf, or give the addresses",
        )
    if state.sources == 0:
        return f"{name} has no time source", REACH_ADVICE
    if state.offline:
        return f"all of {name}'s time sources are set offline", sh("chronyc online")
    if disagreeing := sources_where(lambda source: source.mark == "x"):
        return (
            f"{name}'s time sources disagree, and none has a majority: {disagreeing}",
            "correct or remove the server with the wrong time, and use at least three",
        )
    if lost := sources_where(lambda source: not source.synchronized):
        return (
            f"{name} only gets answers from servers that are not synchronised themselves: {lost}",
            "repair the NTP service on those servers, or use others",
        )
    if imprecise := sources_where(lambda source: source.dispersion >= MAX_DISTANCE_SECONDS):
        return (
            f"{name} rejects servers that report an error of {MAX_DISTANCE_SECONDS:g} s or more: {imprecise}",
            "use better servers, or raise maxdistance in chrony.conf",
        )
    if state.reachable == 0:
        servers = f": {listed(state.servers, 4)}" if state.servers else ""
        return f"none of {name}'s time sources answers{servers}", REACH_ADVICE
    if varying := sources_where(lambda source: source.mark == "~"):
        return (
            f"the time from {name}'s sources varies too much: {varying}",
            "use servers with a steadier connection, and check that nothing else sets this clock",
        )
    if state.reachable:
        return (
            f"{name} has not synchronised the clock, although its sources answer",
            instruction(
                "see why it selects none of them",
                sh("chronyc selectdata -v")
                if state.command.startswith("chronyc")
                else sh("ntpq -c as"),
            ),
        )
    if state.candidates:
        return f"{name} gets no usable answer from {listed(state.candidates, 4)}", REACH_ADVICE
    return f"{name} has not synchronised the clock", REACH_ADVICE


def _interfaces_to(servers: tuple[str, ...], interfaces: Interfaces) -> tuple[Thing, ...]:
    """Returns the interfaces in the networks of the servers, or all working interfaces if the servers are
    behind a router."""
    literals = [address for address in map(parse, servers) if isinstance(address, IpLiteral)]
    same_network = [
        local.interface for literal in literals for local in interfaces.in_network_of(literal)
    ]
    working = (
        nic.name
        for nic in interfaces.interfaces
        if nic.up and nic.addresses and not nic.flags & {"LOOPBACK", "NO-CARRIER"}
    )
    return tuple(map(interface, dict.fromkeys(same_network or working)))
