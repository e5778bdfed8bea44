"""# RUN030 qdevice-unreachable

The quorum device cannot be reached from a node, or refuses the node. It then usually gives no vote.

## Why

With a vote less the cluster loses quorum earlier than planned. A two-node cluster then stops everything when
one node fails.

The state of corosync-qdevice tells a server that does not answer ("Connecting") from one that refuses the
connection ("Connect failed"). If the missing vote would give quorum, this is an error and the first cause. Restart
corosync-qdevice then: it reads its certificates only at its start.

With some settings, corosync-qdevice keeps its last vote without its server. `corosync-quorumtool -s` then shows `A,V` for
the node. Do not restart it in that state: the vote ends with the daemon, and the node may lose quorum.

## When to ignore it

While the server of the quorum device is being restarted.

## Bad

```facts
{
  "RunningMap": {"keys": {"runtime.members.1.status": "joined"}},
  "QdeviceState": {"model": "Net", "state": "Connect failed", "host": "10.0.0.9:5403"}
}
```

## Good

```facts
{
  "RunningMap": {"keys": {"runtime.members.1.status": "joined"}},
  "QdeviceState": {"model": "Net", "state": "Connected", "host": "10.0.0.9:5403"}
}
```

## Sources

* corosync-qdevice(8)
* the daemon, without its server
"""

from hadoctor.command import in_order, instruction, rewritten, sh, under_condition
from hadoctor.facts import Unknown
from hadoctor.facts.logs.explanations import explain_message
from hadoctor.facts.logs.quoting import error_lines, quote_best_line
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.facts.node.services import Service, Services, unit_of
from hadoctor.facts.node.unit_notes import log_notes
from hadoctor.facts.node.votequorum import (
    DecisiveVote,
    KeptVote,
    QdeviceHealth,
    QdeviceState,
    QuorumState,
    Voter,
)
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, by_repair, guided
from hadoctor.phrase import FIX_COMMAND
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import daemon, node, port

ADVICE = in_order("on the server, check its firewall and", sh("systemctl status corosync-qnetd"))
CONNECTION_FAILURES = {
    "connecting": (
        "the server neither answers nor refuses the connection",
        "a firewall drops the packets, or the server's host is down",
        in_order(
            "allow tcp/{port} on the server and in any firewall in between. To test the connection"
        ),
    ),
    "connect failed": (
        "the connection is refused, or there is no route",
        "corosync-qnetd is not running, its host is down, or a firewall rejects the connection",
        in_order(
            "on the server, allow tcp/{port} in its firewall, and check",
            sh("systemctl status corosync-qnetd"),
            "to test it from here",
        ),
    ),
}
"""For each state of corosync-qdevice: what it means, the possible reasons, and the next step."""


@rule(
    "RUN030",
    severity=Severity.WARNING,
    layer="quorum",
    when=When.NOW,
    shows=Condition.QDEVICE_LOST,
    causes=Condition.NO_QUORUM,
    advice=ADVICE,
)
def qdevice_unreachable(
    health: QdeviceHealth,
    cmap: RunningMap | Unknown,
    quorum: QuorumState | Unknown,
    log: Log | Unknown,
    services: Services | Unknown,
) -> Findings:
    # The state of this node's corosync-qdevice (None if it is unknown), and the voters that
    # corosync-quorumtool lists.
    device, voters = health
    running = RunningMap({}) if isinstance(cmap, Unknown) else cmap
    if device is not None and device.out_of_reach:
        finding = _unconnected_finding(device, unit_of(services, "corosync-qdevice"), log, quorum)
        is_decisive = isinstance(quorum, QuorumState) and quorum.lacks_only_device_vote(running)
        yield _as_cause_of_outage(finding) if is_decisive else finding
    # The device is the voter with ID 0, here with 0 votes. Each member sees it as alive (A), but not voting
    # (NV).
    gives_no_vote = Voter(0, 0) in voters and all(
        voter.device.startswith("A,NV") for voter in voters if voter.nodeid
    )
    if device is None and gives_no_vote:
        yield Finding(
            "the quorum device gives no vote, although corosync-qdevice is running",
            at=evidence("corosync-quorumtool -s", "A,NV"),
            why="its server is down or unreachable, or votes for another partition",
            about=(daemon("corosync-qnetd"),),
        )
    # The check below skips this node, as the state of its own daemon, checked above, is more reliable than
    # the list of members.
    own_id = running.local_nodeid or (
        quorum.nodeid if device and isinstance(quorum, QuorumState) else 0
    )
    # pcs marks all nodes as not registered (NR) in a cluster that has no device. With a device, the list
    # has the voter 0, or a member with several flags such as "A,V,NMW".
    if not any(voter.nodeid == 0 or "," in voter.device for voter in voters):
        return
    for voter in voters:
        # The device may decide not to vote for a member, but a member that cannot reach it is a fault.
        if voter.nodeid != own_id and voter.lacks_device_daemon:
            name = running.name(voter.nodeid)
            yield Finding(
                f"{name} has no quorum device: {voter.device}",
                at=evidence("corosync-quorumtool -s", voter.device),
                why="corosync-qdevice is not running there, or cannot reach its server",
                fix=guided(instruction("", sh("systemctl status corosync-qdevice"), node=name)),
                about=(daemon("corosync-qdevice"), node(name)),
            )


def _as_cause_of_outage(finding: Finding) -> Finding:
    """A restart can lose no vote, and is the only way to load new certificates or settings."""
    restart = in_order("restart corosync-qdevice with", FIX_COMMAND)
    return finding._replace(
        severity=Severity.ERROR,
        fix=by_repair(
            restart,
            under_condition("if that does not help", finding.fix.title if finding.fix else ADVICE),
        ),
        data=DecisiveVote(),
    )


def _unconnected_finding(
    device: QdeviceState, unit: Service | None, log: Log | Unknown, quorum: QuorumState | Unknown
) -> Finding:
    """Returns the finding for a daemon without a connection, with the reason that it logged."""
    symptoms = () if isinstance(log, Unknown) else log.symptoms
    notes = tuple(log_notes(unit)) if unit else ()
    known = [symptom for symptom in symptoms if symptom.kind == "qdevice-unconnected" and not notes]
    lines = unit.last_lines if unit and notes else tuple(symptom.line for symptom in known)
    notes += tuple(
        Note(evidence(symptom.origin, symptom.line), "from the log of corosync-qdevice")
        for symptom in known
    )
    meaning = next(filter(None, map(explain_message, lines)), None)
    server, _, port_text = device.host.rpartition(":")
    server_port, reason = parse_unsigned(port_text), device.state.lower()
    why = "the cluster will survive fewer failures than planned"
    step = meaning.next_step if meaning else ""
    has_vote = isinstance(quorum, QuorumState) and quorum.has_device_vote
    if has_vote:
        why = "that vote may be lost when the membership changes, or corosync-qdevice restarts"
    elif isinstance(quorum, QuorumState) and quorum.provider and not quorum.quorate:
        why = "this node has no quorum, and this vote is missing"
    if meaning and meaning.name != "qnetd-unreachable":
        reason = meaning.sentence
    elif reason in CONNECTION_FAILURES and server and (meaning or not error_lines(lines)):
        reason, possibilities, step = CONNECTION_FAILURES[reason]
        why = f"{possibilities}; {why}"
        test = sh("nc -vz -w 5 -- {} {}", server.strip("[]"), str(server_port))
        step = in_order(rewritten(step, lambda text: text.format(port=server_port)), test)
    state = "is not connected, but its last vote still counts" if has_vote else "gives no vote"
    finding = Finding(
        f"the quorum device {device.host} {state}: {reason}",
        at=evidence("corosync-qdevice-tool -s", f"State: {device.state}"),
        notes=tuple(note._replace(text="from the log of corosync-qdevice") for note in notes),
        why=why,
        fix=guided(step) if step else None,
        about=(daemon("corosync-qnetd"), port("tcp", server_port, out=True)),
        data=KeptVote() if has_vote else None,
    )
    return finding if meaning else finding.quoting("it", quote_best_line(error_lines(lines)))
