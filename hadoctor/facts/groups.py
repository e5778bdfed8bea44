"""Which inputs of a run are checked together."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Sequence
from itertools import takewhile
from operator import eq
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.kinds import SbdInUse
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

if TYPE_CHECKING:
    from hadoctor.model.corosync import Corosync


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
    yield from _peers(
        [subject for subject in subjects if subject.saved and subject.language == NODE]
    )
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
    return {primitive.agent.type for primitive in primitives if primitive.agent}


def _sbd(cib: Subject) -> SbdInUse | None:
    from hadoctor.model.pacemaker import fencing
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    found = cib.facts.get(Pacemaker)
    if isinstance(found, Unknown):
        return None
    timeout = fencing.watchdog_timeout(found)
    if timeout is None:
        return SbdInUse("") if fencing.runs(found) else None
    return SbdInUse("" if (timeout.value or "").startswith("-") else timeout.name)


def _platform(name: str, agents: set[str]) -> dict[type, object]:
    """The platform as a fact, if there is one."""
    if name == "auto" and not agents:
        return {}
    from hadoctor.model.distributions import PLATFORMS, Platform, detect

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
    from hadoctor.facts.kinds import Fleet
    from hadoctor.model.corosync import Corosync

    found = [(subject, subject.facts.get(Corosync)) for subject in subjects]
    files = [corosync for _, corosync in found if isinstance(corosync, Corosync)]
    if len(files) > 1:
        members = tuple(s for s, corosync in found if isinstance(corosync, Corosync))
        fleet = Fleet(
            files, _host_names(members) if all(member.saved for member in members) else ()
        )
        yield Group(FLEET, f"{len(files)} files", members, Facts({Fleet: fleet}))


def _host_names(nodes: Sequence[Subject]) -> list[str]:
    from hadoctor.facts.node.identity import Identity

    found = (node.facts.get(Identity) for node in nodes)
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


# Finds the corosync.conf and the CIB that belong to the same cluster.

Pair = tuple[Subject | None, Subject | None]


class _Half(NamedTuple):
    """A configuration, and the signs of which cluster it belongs to."""

    subject: Subject
    folder: tuple[str, ...]
    name: str | None = None
    hosts: frozenset[str] = frozenset()
    """The names of its nodes, in lower case and without a domain."""
    corosync: Corosync | None = None
    common: bool = False
    """Whether many clusters have its name, so that it proves nothing."""

    def other_name(self, other: _Half) -> bool:
        return bool(self.name and other.name and self.name != other.name)

    def same_name(self, other: _Half) -> bool:
        return bool(self.name) and self.name == other.name and not self.common

    def other_hosts(self, other: _Half) -> bool:
        return bool(self.hosts and other.hosts) and self.hosts.isdisjoint(other.hosts)

    def nearness(self, other: _Half) -> tuple[int, bool]:
        """How many folders their paths share, and whether that is all of them."""
        shared = sum(takewhile(bool, map(eq, self.folder, other.folder)))
        return shared, self.folder == other.folder


def pairs(subjects: Iterable[Subject]) -> Iterator[Pair]:
    """Each Pacemaker configuration with its corosync.conf, then each corosync.conf without one.

    The parts of one file belong together, and so do the files of one node. For other files,
    the folder, the cluster name and the node
    names decide. A configuration that could belong to several clusters gets no partner.
    """
    subjects = list(subjects)
    confs = [_conf(subject) for subject in subjects if subject.language == COROSYNC]
    alone = [subject for subject in subjects if subject.language == PACEMAKER]
    if not confs:
        yield from ((None, subject) for subject in alone)
        return
    cibs = [_cib(subject) for subject in alone]
    paired: set[int] = set()
    for cib in cibs:
        partner = _partner(cib, confs, cibs)
        if partner is None or partner.corosync is None:
            yield None, cib.subject
        else:
            paired.add(id(partner))
            yield partner.subject, cib.subject
    yield from ((conf.subject, None) for conf in confs if conf.corosync and id(conf) not in paired)


def verbatim(subject: Subject) -> bool:
    """Returns whether it is a file as a node could have it, and not made from a template or commands."""
    return subject.source is None or subject.source.file is subject.source


def _conf(subject: Subject) -> _Half:
    from hadoctor.model.corosync import Corosync

    corosync = subject.facts.get(Corosync)
    if not isinstance(corosync, Corosync):
        return _Half(subject, _folder(subject))
    names = [node.name or node.addresses.get(0) for node in corosync.nodes]
    hosts = _hosts(name.text for name in names if name)
    return _Half(subject, _folder(subject), corosync.text("totem.cluster_name"), hosts, corosync)


def _cib(subject: Subject) -> _Half:
    from hadoctor.model.clusters import COMMON_NAMES
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    pacemaker = subject.facts.get(Pacemaker)
    if isinstance(pacemaker, Unknown):
        return _Half(subject, _folder(subject))
    setting = pacemaker.property("cluster-name")
    hosts = _hosts(node.name for node in pacemaker.members)
    name = setting.value if setting else None
    return _Half(subject, _folder(subject), name, hosts, common=name in COMMON_NAMES)


def _folder(subject: Subject) -> tuple[str, ...]:
    return tuple(os.path.normpath(subject.input.path).split(os.sep)[:-1])


def _hosts(names: Iterable[str]) -> frozenset[str]:
    """Without IP addresses: Pacemaker knows such a node by a name that the file does not show."""
    short = (name.partition(".")[0].lower() for name in names if ":" not in name)
    return frozenset(name for name in short if name and not name.isdigit())


def _partner(cib: _Half, confs: list[_Half], cibs: list[_Half]) -> _Half | None:
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    if isinstance(cib.subject.facts.get(Pacemaker), Unknown):
        return None
    confs = [conf for conf in confs if conf.subject.saved == cib.subject.saved]
    if cib.subject.saved:
        return next(iter(confs), None)
    if own := [conf for conf in confs if conf.subject.input.path == cib.subject.input.path]:
        # A guide may set up one cluster in several ways, or several clusters.
        return own[-1] if len({conf.hosts for conf in own}) == 1 else None
    files = [conf for conf in confs if verbatim(conf.subject)]
    # An example in a guide must not cause findings in a configuration file.
    plain = verbatim(cib.subject) and cib.subject.input.kind != "pcs"
    return _nearest(cib, files, cibs) or (None if plain else _nearest(cib, confs, cibs))


def _nearest(cib: _Half, confs: list[_Half], cibs: list[_Half]) -> _Half | None:
    from hadoctor.model.clusters import clusters

    def rank(conf: _Half) -> tuple[object, ...]:
        signs = not cib.other_name(conf), not cib.other_hosts(conf), bool(cib.hosts & conf.hosts)
        return conf.folder == cib.folder, cib.same_name(conf), cib.nearness(conf), signs

    possible = [conf for conf in confs if _possible(cib, conf)]
    highest = max(map(rank, possible), default=None)
    best = [conf for conf in possible if rank(conf) == highest]
    files = [conf.corosync for conf in best if conf.corosync]
    if not files or (len(files) > 1 and len(clusters(files)) > 1):
        return None
    found = next(conf for conf in best if conf.corosync)
    return None if _taken(found, cib, cibs) else found


def _possible(cib: _Half, conf: _Half) -> bool:
    """In one folder, or with text from a pipe, a single contradiction is a mistake for the rules to
    report. Elsewhere it means another cluster."""
    if conf.folder == cib.folder or cib.subject.beside is None:
        return not (cib.other_name(conf) and cib.other_hosts(conf))
    if cib.subject.apart:
        return cib.same_name(conf) and not cib.other_hosts(conf)
    return cib.same_name(conf) or not (cib.other_name(conf) or cib.other_hosts(conf))


def _taken(conf: _Half, cib: _Half, cibs: list[_Half]) -> bool:
    """Returns whether a corosync.conf in an unrelated folder is nearer to another Pacemaker
    configuration."""
    if cib.same_name(conf) or (conf.folder and cib.folder[: len(conf.folder)] == conf.folder):
        return False
    return any(other.nearness(conf) > cib.nearness(conf) for other in cibs)
