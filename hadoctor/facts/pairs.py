"""Finds the corosync.conf and the CIB that belong to the same cluster."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from itertools import takewhile
from operator import eq
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.subject import COROSYNC, PACEMAKER, Subject

if TYPE_CHECKING:
    from hadoctor.model.corosync import Corosync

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
    yield from ((c.subject, None) for c in confs if c.corosync and id(c) not in paired)


def verbatim(subject: Subject) -> bool:
    """Whether it is a file as a node could have it, and not made from a template or commands."""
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
    """Whether a corosync.conf in an unrelated folder is nearer to another Pacemaker configuration."""
    if cib.same_name(conf) or (conf.folder and cib.folder[: len(conf.folder)] == conf.folder):
        return False
    return any(other.nearness(conf) > cib.nearness(conf) for other in cibs)
