"""Which inputs of a run are checked together."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.kinds import SbdInUse
from hadoctor.facts.pairs import pairs, verbatim
from hadoctor.facts.subject import (
    CLOUD,
    COROSYNC,
    FLEET,
    NODE,
    PACEMAKER,
    PAIR,
    PEERS,
    SAP,
    Input,
    Subject,
)


class Group(NamedTuple):
    """Inputs that are checked together: one file, a CIB and its corosync.conf, the nodes of one
    cluster, or all corosync.conf files of a run.

    Every rule of the group's scope checks it once, using its facts.
    """

    scope: str
    """Selects the rules: those with the same scope."""
    name: str
    """The path of the input, or the number of files or nodes."""
    members: tuple[Subject, ...]
    facts: Facts | Unknown
    """Everything known about the members together; Unknown if the rules of this scope cannot check
    them."""

    @property
    def prefix(self) -> str:
        """The prefix of the saved node that all members belong to."""
        first, *others = {member.prefix for member in self.members}
        return "" if others else first


def groups(subjects: Sequence[Subject], platform: str = "auto") -> Iterator[Group | Input]:
    """The groups in the order in which they are checked; an Input for a file that duplicates
    another. `platform`: the name of a cloud platform, `auto` or `none`."""
    related: dict[str, list[Subject]] = {}
    for subject in subjects:
        if subject.whole:
            related.setdefault(subject.example, []).append(subject)
    paired = tuple(pair for some in related.values() for pair in pairs(some))
    together = {id(c): c.facts.merged(conf.facts) for conf, c in paired if conf and c}
    with_sbd = {id(conf): found for conf, c in paired if conf and c and (found := _sbd(c))}
    for subject in subjects:
        facts = together.get(id(subject), subject.facts)
        if id(subject) in with_sbd:
            facts = facts.with_({SbdInUse: with_sbd[id(subject)]})
        agents = _agents(subject)
        if subject.language == PACEMAKER:
            facts = facts.with_(_platform(platform, agents))
        yield Group(subject.language, subject.input.path, (subject,), facts)
        if any(agent.startswith("SAP") for agent in agents):
            yield Group(SAP, subject.input.path, (subject,), facts)
    yield from _fleet([s for s in related.get("", ()) if s.language == COROSYNC and verbatim(s)])
    yield from _peers([s for s in subjects if s.saved and s.language == NODE])
    for corosync, cib in paired:
        members = tuple(subject for subject in (cib, corosync) if subject is not None)
        missing = "corosync.conf" if corosync is None else "CIB"
        known = together.get(id(cib), Unknown(f"no {missing} of this cluster"))
        yield Group(PAIR, members[0].input.path, members, known)
        if cloud := _platform(platform, _agents(members[0])):
            facts = together.get(id(cib)) or _alone(members[0], f"no {missing} of this cluster")
            yield Group(CLOUD, members[0].input.path, members, facts.with_(cloud))


def _agents(subject: Subject) -> set[str]:
    """The types of the agents in a Pacemaker configuration."""
    if subject.language != PACEMAKER:
        return set()
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    found = subject.facts.get(Pacemaker)
    primitives = () if isinstance(found, Unknown) else found.primitives
    return {one.agent.type for one in primitives if one.agent}


def _sbd(cib: Subject) -> SbdInUse | None:
    from hadoctor.model.pacemaker import watchdog
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    found = cib.facts.get(Pacemaker)
    if isinstance(found, Unknown):
        return None
    timeout = watchdog.watchdog_timeout(found)
    if timeout is None:
        return SbdInUse("") if watchdog.runs(found) else None
    return SbdInUse("" if (timeout.value or "").startswith("-") else timeout.name)


def _platform(name: str, agents: set[str]) -> dict[type, object]:
    """The platform as a fact, if there is one."""
    if name == "auto" and not agents:
        return {}
    from hadoctor.model.platforms import PLATFORMS, Platform, detect

    found = detect(agents) if name == "auto" else PLATFORMS.get(name)
    return {Platform: found} if found else {}


def _alone(subject: Subject, why: str) -> Facts:
    """The facts of one half of a pair, with the reason why the other half is unknown."""
    from hadoctor.model.corosync import Corosync
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    return subject.facts.with_(
        {Corosync if subject.language == PACEMAKER else Pacemaker: Unknown(why)}
    )


def _fleet(subjects: Sequence[Subject]) -> Iterator[Group]:
    if len(subjects) < 2:
        return
    from hadoctor.facts.fleet import Fleet
    from hadoctor.model.corosync import Corosync

    found = [(s, s.facts.get(Corosync)) for s in subjects]
    files = [corosync for _, corosync in found if isinstance(corosync, Corosync)]
    if len(files) > 1:
        members = tuple(s for s, corosync in found if isinstance(corosync, Corosync))
        fleet = Fleet(files, _host_names(members) if all(one.saved for one in members) else ())
        yield Group(FLEET, f"{len(files)} files", members, Facts({Fleet: fleet}))


def _host_names(nodes: Sequence[Subject]) -> list[str]:
    from hadoctor.facts.node.identity import Identity

    found = (one.facts.get(Identity) for one in nodes)
    return [one.hostname if isinstance(one, Identity) else "" for one in found]


def _peers(nodes: Sequence[Subject]) -> Iterator[Group | Input]:
    if len(nodes) < 2:
        return
    from hadoctor.facts.peers import Peers, gather

    gathered = gather(nodes)
    by_file = {node.saved: node for node in nodes}
    yield from (Input(file, "facts", why) for file, why in gathered.twice)
    for file, why in gathered.left:
        yield Group(PEERS, file, (by_file[file],), Unknown(why))
    for peers in gathered.clusters:
        members = tuple(by_file[peer.file] for peer in (*peers.members, *peers.unconfigured))
        yield Group(PEERS, f"{len(members)} nodes", members, Facts({Peers: peers}))
