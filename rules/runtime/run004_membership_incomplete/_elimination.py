"""Explains why a node is missing: which causes are ruled out, which remain, and where to look next."""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.command import in_order, rewritten, sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.absent_nodes import Absent, Alive
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.packet_paths import PacketPaths
from hadoctor.facts.node.pings import Pings
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Note
from hadoctor.phrase import listed

from ._evidence import (
    PeerEvidence,
    check_hosts_file,
    find_arp_requests,
    find_own_id_change,
    find_same_mac_node,
    gather_evidence,
)
from ._suspects import (
    DIAGNOSE_ALL,
    HINTED_WEIGHT,
    SUPPORTED_WEIGHT,
    MissingNodeCause,
    RankedCauses,
    rank_causes,
)

LINK_DOWN_SECONDS = 30.0
"""The links to a fenced node go down within this many seconds."""
NOTE_WIDTH = 108
"""The maximum width of a note, including its origin."""
MAX_ALTERNATIVES = 2
"""The number of causes that are named after the first one."""
DECIDING_STEP = in_order(
    "to find out, on {node}", sh("hadoctor diagnose"), "or from here", DIAGNOSE_ALL
)
"""The next step if no cause has any evidence."""
PROBE_HINT = in_order("to rule out more", sh("hadoctor diagnose --probe"))


class AbsenceReason(NamedTuple):
    """Why nodes are missing, and the next step to take."""

    why: str
    step: str
    """The advice on what to do next."""
    notes: tuple[Note, ...] = ()
    alive: Alive | None = None
    """The data of the finding if all the missing nodes have given a sign of life, otherwise None."""
    guess: str = ""
    """The cause that the evidence points to, if there is one."""
    repeated: frozenset[str] = frozenset()
    """The nodes whose details would repeat those of another node."""
    by_exclusion: bool = False
    """Whether the cause is only what remains after others were ruled out."""
    is_local: bool = False
    """Whether the evidence points to this node, so that `step` holds even if others were examined."""


def still_forming_reason(running: RunningMap, log: Log | Unknown) -> AbsenceReason | None:
    """Returns a reason if corosync has only just started, otherwise None.

    Right after its start, corosync is alone until its links are up and the others agree."""
    timers = (running.keys.get(f"runtime.config.totem.{name}") for name in ("token", "consensus"))
    # The period of the log begins one second before corosync's start, so its length shows how long corosync
    # has run. Forming a ring may take token plus consensus (in milliseconds); the 2 covers that first
    # second and one to spare.
    if (
        isinstance(log, Unknown)
        or not 0 < log.now - log.since <= 2 + sum(map(parse_unsigned, timers)) / 1000
    ):
        return None
    why = "corosync has only just started here, and its ring may still be forming"
    if running.multicast_address:
        why += (
            f"; if it does not form, the network may drop multicast to {running.multicast_address}"
        )
    return AbsenceReason(
        why,
        "wait a few seconds, and diagnose again",
    )


def fencing_reason(
    absent: Absent, history: FenceHistory | Unknown, log: Log | Unknown
) -> AbsenceReason | None:
    """Returns a reason if the node was fenced and has not been back since, otherwise None.

    Only fencing within the period of the log counts, because the log shows whether the node was back."""
    if isinstance(history, Unknown) or isinstance(log, Unknown):
        return None
    last = next((event for event in history.events if event.target == absent.name), None)
    if last is None or not last.took_down or last.time is None or last.time < log.since:
        return None
    # A link that went down well after the fencing must have been up again, so the node was back.
    if any((down.last or 0) > last.time + LINK_DOWN_SECONDS for down in log.link_downs):
        return None
    if last.is_confirmation:
        return AbsenceReason(
            f"somebody confirmed manually that {absent.name} is off ({last.completed})",
            f"make sure that its fence device works, and then power on {absent.name}",
        )
    return AbsenceReason(
        f"the cluster has fenced {absent.name} ({last.action}, {last.completed})",
        in_order(
            f"see whether {absent.name} has started corosync since; then look for the reason",
            DIAGNOSE_ALL,
        ),
    )


class MissingNodeFacts(NamedTuple):
    """The facts from which the cause of a missing node is worked out."""

    running: RunningMap
    paths: PacketPaths | Unknown
    pings: Pings | Unknown
    hosts: Hosts | Unknown
    key: Authkey | Unknown
    interfaces: Interfaces | Unknown
    log: Log | Unknown = Unknown("no log was read", Missing.NOT_GIVEN)

    def evidence_for(self, absent: Absent) -> PeerEvidence:
        """Returns all the evidence about one missing node."""
        running = self.running
        paths = PacketPaths() if isinstance(self.paths, Unknown) else self.paths
        unencrypted = running.keys and running.transport == "knet" and not running.encrypts
        signs = gather_evidence(absent, paths, self.pings, running.multicast_address)
        return signs._replace(
            asks_arp=find_arp_requests(absent, paths, running, self.log)
            if signs.host_unreachable
            else "",
            own_id_change=find_own_id_change(absent, running, self.log),
            other_address=check_hosts_file(absent, self.hosts)[0],
            same_mac_node=find_same_mac_node(absent, paths, self.interfaces),
            unused_key="yes" if unencrypted and isinstance(self.key, Authkey) else "",
        )

    def _combined_evidence(self, absent: Sequence[Absent]) -> list[tuple[Absent, PeerEvidence]]:
        """Returns the evidence for each missing node, combined with what the other nodes show.

        A node that is only missing because of another one is left out."""
        running, names = self.running, {peer.name for peer in absent}
        peers = {
            node.name: node.nodeid in running.member_ids
            for node in running.nodes
            if node != running.local_node
        }
        members = [name for name, joined in peers.items() if joined and name not in names]
        pairs = [(peer, self.evidence_for(peer)) for peer in absent]
        # Outsiders are missing nodes that knet is connected to. If further nodes do not answer at all, these
        # unreached nodes are the reason why the outsiders stay out of the ring.
        outsiders = [peer.name for peer in absent if peer.connected and not peers.get(peer.name)]
        unreached = [
            (peer, signs) for peer, signs in pairs if not (signs.answers or signs.port_closed)
        ]
        if outsiders and unreached:
            return [
                (peer, signs._replace(connected_outsiders=listed(outsiders)))
                for peer, signs in unreached
            ]
        all_fail_alike = (
            len(absent) > 1
            and not members
            and len({signs.failure_pattern for _, signs in pairs}) == 1
        )
        if all_fail_alike:
            # The kernel's entries for the neighbours do not all expire at the same moment, so some peers
            # may not look unreachable yet. The strongest evidence therefore stands for all.
            strongest = max(
                (signs for _, signs in pairs),
                key=lambda signs: (signs.host_unreachable, signs.answers_late, signs.silent),
            )
            return [(peer, strongest._replace(all_fail_alike=True)) for peer in absent]
        others = members[0] if len(members) == 1 else "another member" if members else ""
        return [(peer, signs._replace(members=others)) for peer, signs in pairs]

    def reason(self, absent: Sequence[Absent]) -> AbsenceReason:
        """Returns why these nodes are missing.

        The first node and those that fail like it are explained in full. The others get only their
        causes."""
        by_cause: dict[MissingNodeCause, list[tuple[Absent, PeerEvidence]]] = {}
        for peer, signs in self._combined_evidence(absent):
            by_cause.setdefault(rank_causes(signs).remaining[0], []).append((peer, signs))
        (best, group), *others = by_cause.items()
        (first, signs), names = group[0], [peer.name for peer, _ in group]
        result = rank_causes(signs)
        notes = _evidence_notes(result, signs, names)
        if signs.host_unreachable:
            notes += check_hosts_file(first, self.hosts)[1]
        for _, nodes in others:
            other_names = [peer.name for peer, _ in nodes]
            text = _describe_causes(nodes[0][1], other_names, alternatives=False)
            notes.append(Note(evidence(listed(other_names)), text))
        alive = tuple(peer.name for peer in absent if self.evidence_for(peer).alive)
        weight = best.weight(signs)
        template = best.step if weight >= HINTED_WEIGHT else DECIDING_STEP
        step = rewritten(template, lambda text: text.format(node=listed(names)))
        return AbsenceReason(
            why=_describe_causes(signs, names),
            step=in_order(step, PROBE_HINT) if self._probe_helps(result, signs) else step,
            notes=tuple(notes),
            alive=Alive(alive) if len(alive) == len(absent) else None,
            guess=_describe_cause(best, signs, names) if weight >= SUPPORTED_WEIGHT else "",
            repeated=frozenset(peer.name for peer in absent)
            - {nodes[0][0].name for nodes in by_cause.values()},
            by_exclusion=True,
            is_local=best.is_local and weight >= SUPPORTED_WEIGHT,
        )

    def _probe_helps(self, result: RankedCauses, signs: PeerEvidence) -> bool:
        """Returns whether --probe was not used and could confirm or rule out a remaining cause."""
        # The pings of --probe need a live diagnosis, which the packet paths indicate.
        live = not _is_not_given(self.paths)
        measurable = any(cause.measurable for cause in result.remaining) and not signs.peer_down
        return live and measurable and _is_not_given(self.pings)


def _is_not_given(fact: object) -> bool:
    return isinstance(fact, Unknown) and fact.kind is Missing.NOT_GIVEN


def _describe_causes(
    signs: PeerEvidence, names: Sequence[str], *, alternatives: bool = True
) -> str:
    """Returns the causes that remain possible. One is singled out only if there is evidence for it."""
    remaining = rank_causes(signs).remaining[: MAX_ALTERNATIVES + 1]
    first, *others = (_describe_cause(cause, signs, names) for cause in remaining)
    if remaining[0].weight(signs) < SUPPORTED_WEIGHT:
        return f"the cause is not known; possibilities: {'; '.join((first, *others))}"
    heading = "possible reasons" if remaining[0].is_symptom else "also possible"
    also = f"; {heading}: {'; '.join(others)}" if others and alternatives else ""
    return f"the evidence suggests that {first}{also}"


def _describe_cause(cause: MissingNodeCause, signs: PeerEvidence, names: Sequence[str]) -> str:
    # The other node with the same MAC address is only known for the first of the nodes.
    if "{same_mac_node}" in cause.text:
        names = names[:1]
    are = "are" if names[1:] else "is"
    return cause.text.format(node=listed(names), are=are, **signs._asdict())


def _evidence_notes(result: RankedCauses, signs: PeerEvidence, names: Sequence[str]) -> list[Note]:
    """Returns notes that say what was observed, and which causes that rules out."""
    observations = [
        signs.answers_late or signs.answers,
        signs.asks_arp,
        *result.ruled_out.values(),
        "" if signs.alive else signs.ignores_probes,
    ]
    relevant = (
        text for text in observations if text and not (signs.answers_late and text == signs.answers)
    )
    subject = f"each of {listed(names)}" if names[1:] else names[0]
    notes = [*_wrap_notes(subject, dict.fromkeys(relevant), "; ")]
    if signs.connected_outsiders:
        notes.append(Note(evidence(signs.connected_outsiders), "connected, but in another ring"))
    return [*notes, *_wrap_notes("ruled out", result.ruled_out, ", ")]


def _wrap_notes(origin: str, parts: Iterable[str], separator: str) -> Iterator[Note]:
    """Joins `parts` into as few notes as fit the width."""
    lines: list[str] = []
    for part in parts:
        if lines and len(f"{origin}: {lines[-1]}{separator}{part}") <= NOTE_WIDTH:
            lines[-1] += separator + part
        else:
            lines.append(part)
    return (Note(evidence(origin), line) for line in lines)
