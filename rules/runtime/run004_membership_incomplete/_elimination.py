"""Why a node is missing: what is ruled out, what is left, and where to look next."""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.interfaces import Hosts, Interfaces
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.membership import Absent, Alive
from hadoctor.facts.node.packet_paths import Trails
from hadoctor.facts.node.pings import Pings
from hadoctor.facts.node.running import RunningMap, number
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Note
from hadoctor.phrase import listed

from ._evidence import Evidence, doubted, gathered, twin
from ._suspects import COMPARE, SUPPORTED, Suspect, Verdict, eliminate

NOTICED = 30.0
"""Seconds within which the links to a node go down when it is fenced."""
WIDTH = 108
"""Of a note with its origin."""
SPELLED = 2
"""So many further causes are named."""
PROBE = "to rule out more: hadoctor diagnose --probe"


class Reason(NamedTuple):
    why: str
    step: str
    notes: tuple[Note, ...] = ()
    alive: Alive | None = None
    guess: str = ""
    """The likeliest cause, if there is evidence for it."""
    repeated: frozenset[str] = frozenset()
    """The nodes whose details would add nothing."""


def forming(running: RunningMap, log: Log | Unknown) -> Reason | None:
    """Right after its start, corosync is alone until its links are up and the others agree."""
    timers = (running.keys.get(f"runtime.config.totem.{name}") for name in ("token", "consensus"))
    # The period of the log begins a second before the start.
    if (
        isinstance(log, Unknown)
        or not 0 < log.now - log.since <= 2 + sum(map(number, timers)) / 1000
    ):
        return None
    return Reason(
        "corosync has only just started here, and its ring may still be forming",
        "wait a few seconds, and diagnose again",
    )


def fenced(gone: Absent, history: FenceHistory | Unknown, log: Log | Unknown) -> Reason | None:
    """Only within the period of the log, which also shows whether the node was back meanwhile."""
    if isinstance(history, Unknown) or isinstance(log, Unknown):
        return None
    last = next((event for event in history.events if event.target == gone.name), None)
    if last is None or not last.took_down or last.time is None or last.time < log.since:
        return None
    if any((down.last or 0) > last.time + NOTICED for down in log.downs):
        return None
    return Reason(
        f"the cluster has fenced {gone.name} ({last.action}, {last.completed})",
        f"see whether {gone.name} has started corosync since; then look for the reason: {COMPARE}",
    )


class Case(NamedTuple):
    """The facts that say something about missing nodes."""

    running: RunningMap
    trails: Trails | Unknown
    pings: Pings | Unknown
    hosts: Hosts | Unknown
    key: Authkey | Unknown
    interfaces: Interfaces | Unknown

    def about(self, gone: Absent) -> Evidence:
        running = self.running
        trails = Trails() if isinstance(self.trails, Unknown) else self.trails
        plain = running.keys and running.transport == "knet" and not running.encrypts
        return gathered(gone, trails, self.pings, running.group)._replace(
            other_address=doubted(gone, self.hosts)[0],
            twin=twin(gone, trails, self.interfaces),
            unused_key="yes" if plain and isinstance(self.key, Authkey) else "",
        )

    def _together(self, gone: Sequence[Absent]) -> list[tuple[Absent, Evidence]]:
        """The evidence for each node in the light of the others. A node that only stays away
        because of another one is left out."""
        running, names = self.running, {one.name for one in gone}
        peers = {
            node.name: node.nodeid in running.joined
            for node in running.nodes
            if node != running.own
        }
        members = [name for name, joined in peers.items() if joined and name not in names]
        each = [(one, self.about(one)) for one in gone]
        witnesses = [one.name for one in gone if one.connected and not peers.get(one.name)]
        unreached = [(one, seen) for one, seen in each if not (seen.answers or seen.closed)]
        if witnesses and unreached:
            return [(one, seen._replace(witness=listed(witnesses))) for one, seen in unreached]
        alone = len(gone) > 1 and not members and len({seen.kind for _, seen in each}) == 1
        if alone:
            # The kernel's entries for the neighbours do not all expire at the same moment.
            telling = max((seen for _, seen in each), key=lambda e: (e.mute, e.late, e.silent))
            return [(one, telling._replace(alone=True)) for one in gone]
        others = members[0] if len(members) == 1 else "another member" if members else ""
        return [(one, seen._replace(members=others)) for one, seen in each]

    def reason(self, gone: Sequence[Absent]) -> Reason:
        """In full for the first node and those like it; for others, only the likeliest cause."""
        alike: dict[Suspect, list[tuple[Absent, Evidence]]] = {}
        for one, seen in self._together(gone):
            alike.setdefault(eliminate(seen).left[0], []).append((one, seen))
        (best, group), *others = alike.items()
        (first, seen), names = group[0], [one.name for one, _ in group]
        verdict = eliminate(seen)
        notes = _notes(verdict, seen, names)
        if seen.mute:
            notes += doubted(first, self.hosts)[1]
        for suspect, some in others:
            more = [one.name for one, _ in some]
            text = _text(suspect, some[0][1], more)
            notes.append(Note(evidence(listed(more)), f"most likely {text}"))
        guess, *rest = (_text(one, seen, names) for one in verdict.left[: SPELLED + 1])
        alive = tuple(one.name for one in gone if self.about(one).alive)
        step = best.step.format(node=listed(names))
        return Reason(
            f"most likely {guess}" + (f". Otherwise: {'; '.join(rest)}" if rest else ""),
            f"{step}; {PROBE}" if self._probe_helps(verdict, seen) else step,
            tuple(notes),
            Alive(alive) if len(alive) == len(gone) else None,
            guess if best.weight(seen) >= SUPPORTED else "",
            frozenset(one.name for one in gone) - {some[0][0].name for some in alike.values()},
        )

    def _probe_helps(self, verdict: Verdict, seen: Evidence) -> bool:
        live = not _not_given(self.trails)
        open_ = any(one.measurable for one in verdict.left) and not seen.down
        return live and open_ and _not_given(self.pings)


def _not_given(fact: object) -> bool:
    return isinstance(fact, Unknown) and fact.kind is Missing.NOT_GIVEN


def _text(suspect: Suspect, seen: Evidence, names: Sequence[str]) -> str:
    if "{twin}" in suspect.text:
        names = names[:1]
    are = "are" if names[1:] else "is"
    return suspect.text.format(node=listed(names), are=are, **seen._asdict())


def _notes(verdict: Verdict, seen: Evidence, names: Sequence[str]) -> list[Note]:
    """What was seen, and what that rules out."""
    signs = [
        seen.late or seen.answers,
        *verdict.ruled_out.values(),
        "" if seen.alive else seen.deaf,
    ]
    told = (sign for sign in signs if sign and not (seen.late and sign == seen.answers))
    who = f"each of {listed(names)}" if names[1:] else names[0]
    notes = [*_lines(who, dict.fromkeys(told), "; ")]
    if seen.witness:
        notes.append(Note(evidence(seen.witness), "connected, but in another ring"))
    return [*notes, *_lines("ruled out", verdict.ruled_out, ", ")]


def _lines(origin: str, parts: Iterable[str], separator: str) -> Iterator[Note]:
    lines: list[str] = []
    for part in parts:
        if lines and len(f"{origin}: {lines[-1]}{separator}{part}") <= WIDTH:
            lines[-1] += separator + part
        else:
            lines.append(part)
    return (Note(evidence(origin), line) for line in lines)
