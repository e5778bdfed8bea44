"""Finds the corosync.conf and the CIB that belong to the same cluster."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from itertools import takewhile
from operator import eq
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.subject import COROSYNC, PACEMAKER, Subject
from hadoctor.host_name import comparable_name, looks_like_address

if TYPE_CHECKING:
    from hadoctor.model.corosync import Corosync


Pair = tuple[Subject | None, Subject | None]


class _PairCandidate(NamedTuple):
    """A corosync.conf or a CIB, with the evidence of which cluster it belongs to."""

    subject: Subject
    folder: tuple[str, ...]
    name: str | None = None
    """The name of its cluster."""
    hosts: frozenset[str] = frozenset()
    """The names of its nodes, in lower case and without a domain."""
    corosync: Corosync | None = None
    """The parsed file, if it is a readable corosync.conf."""
    has_common_name: bool = False
    """Whether many clusters use this cluster name, so that an equal name proves nothing."""

    def names_differ(self, other: _PairCandidate) -> bool:
        return bool(self.name and other.name and self.name != other.name)

    def same_name(self, other: _PairCandidate) -> bool:
        return bool(self.name) and self.name == other.name and not self.has_common_name

    def hosts_differ(self, other: _PairCandidate) -> bool:
        return bool(self.hosts and other.hosts) and self.hosts.isdisjoint(other.hosts)

    def nearness(self, other: _PairCandidate) -> tuple[int, bool]:
        """Returns how many leading folders both paths share, and whether both files are in the same
        folder."""
        shared = sum(takewhile(bool, map(eq, self.folder, other.folder)))
        return shared, self.folder == other.folder


def pair_configurations(subjects: Iterable[Subject]) -> Iterator[Pair]:
    """Yields each Pacemaker configuration with its corosync.conf, then each corosync.conf without a
    partner. A missing half is None.

    The parts of one file belong together, and so do the files of one node. For other files, the folder, the
    cluster name and the node names decide. A configuration that could belong to several clusters gets no
    partner."""
    subjects = list(subjects)
    confs = [_conf_candidate(subject) for subject in subjects if subject.scope == COROSYNC]
    cib_subjects = [subject for subject in subjects if subject.scope == PACEMAKER]
    if not confs:
        yield from ((None, subject) for subject in cib_subjects)
        return
    cibs = [_cib_candidate(subject) for subject in cib_subjects]
    paired: set[int] = set()
    for cib in cibs:
        partner = _find_partner(cib, confs, cibs)
        if partner is None or partner.corosync is None:
            yield None, cib.subject
        else:
            paired.add(id(partner))
            yield partner.subject, cib.subject
    yield from ((conf.subject, None) for conf in confs if conf.corosync and id(conf) not in paired)


def is_verbatim(subject: Subject) -> bool:
    """Returns whether the subject is a file as a node could have it, and not generated from a template or
    from commands."""
    return subject.source is None or subject.source.file is subject.source


def _conf_candidate(subject: Subject) -> _PairCandidate:
    from hadoctor.model.corosync import Corosync

    corosync = subject.facts.get(Corosync)
    if not isinstance(corosync, Corosync):
        return _PairCandidate(subject, _folder_parts(subject))
    names = [node.name or node.addresses.get(0) for node in corosync.nodes]
    hosts = _short_host_names(name.text for name in names if name)
    return _PairCandidate(
        subject, _folder_parts(subject), corosync.text("totem.cluster_name"), hosts, corosync
    )


def _cib_candidate(subject: Subject) -> _PairCandidate:
    from hadoctor.model.clusters import EXAMPLE_CLUSTER_NAMES
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    pacemaker = subject.facts.get(Pacemaker)
    if isinstance(pacemaker, Unknown):
        return _PairCandidate(subject, _folder_parts(subject))
    setting = pacemaker.property("cluster-name")
    hosts = _short_host_names(node.name for node in pacemaker.members)
    name = setting.value if setting else None
    return _PairCandidate(
        subject, _folder_parts(subject), name, hosts, has_common_name=name in EXAMPLE_CLUSTER_NAMES
    )


def _folder_parts(subject: Subject) -> tuple[str, ...]:
    return tuple(os.path.normpath(subject.input.path).split(os.sep)[:-1])


def _short_host_names(names: Iterable[str]) -> frozenset[str]:
    """Returns the short host names in lower case. IP addresses are left out: Pacemaker knows such a node by
    a name that the file does not show."""
    # A bare number is the id of a node, and a colon is part of an IPv6 address.
    short = (comparable_name(name) for name in names if ":" not in name)
    return frozenset(
        name for name in short if name and not name.isdigit() and not looks_like_address(name)
    )


def _find_partner(
    cib: _PairCandidate, confs: list[_PairCandidate], cibs: list[_PairCandidate]
) -> _PairCandidate | None:
    """Returns the corosync.conf that belongs to a CIB; None if there is none or the choice is ambiguous."""
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    if isinstance(cib.subject.facts.get(Pacemaker), Unknown):
        return None
    confs = [
        conf for conf in confs if conf.subject.saved_facts_path == cib.subject.saved_facts_path
    ]
    if cib.subject.saved_facts_path:
        return next(iter(confs), None)
    if same_file := [conf for conf in confs if conf.subject.input.path == cib.subject.input.path]:
        # Both come from one document, such as a guide. If all its corosync.conf files have the same hosts,
        # they are variants of one cluster, and the last one counts. Otherwise the choice is ambiguous.
        return same_file[-1] if len({conf.hosts for conf in same_file}) == 1 else None
    verbatim_confs = [conf for conf in confs if is_verbatim(conf.subject)]
    # A CIB from a real configuration file is paired only with a real corosync.conf. Paired with an example
    # from a guide, it would get findings about a cluster that does not exist.
    is_config_file = is_verbatim(cib.subject) and cib.subject.input.kind != "pcs"
    return _best_match(cib, verbatim_confs, cibs) or (
        None if is_config_file else _best_match(cib, confs, cibs)
    )


def _best_match(
    cib: _PairCandidate, confs: list[_PairCandidate], cibs: list[_PairCandidate]
) -> _PairCandidate | None:
    """Returns the corosync.conf that matches a CIB best; None if the best matches belong to different
    clusters, or if another CIB is closer to the match."""
    from hadoctor.model.clusters import group_by_cluster

    def rank(conf: _PairCandidate) -> tuple[object, ...]:
        # The criteria are returned in order of importance, and the highest tuple wins.
        agreement = (
            not cib.names_differ(conf),
            not cib.hosts_differ(conf),
            bool(cib.hosts & conf.hosts),
        )
        return conf.folder == cib.folder, cib.same_name(conf), cib.nearness(conf), agreement

    possible = [conf for conf in confs if _may_be_same_cluster(cib, conf)]
    highest = max(map(rank, possible), default=None)
    best = [conf for conf in possible if rank(conf) == highest]
    files = [conf.corosync for conf in best if conf.corosync]
    if not files or (len(files) > 1 and len(group_by_cluster(files)) > 1):
        return None
    partner = next(conf for conf in best if conf.corosync)
    return None if _is_closer_to_other_cib(partner, cib, cibs) else partner


def _may_be_same_cluster(cib: _PairCandidate, conf: _PairCandidate) -> bool:
    """Returns whether both may belong to the same cluster.

    In one folder, or with text from a pipe, a single contradiction (cluster name or hosts) is a mistake for
    the rules to report. Elsewhere it indicates another cluster."""
    if conf.folder == cib.folder or cib.subject.companion_folder is None:
        return not (cib.names_differ(conf) and cib.hosts_differ(conf))
    if cib.subject.may_lack_conf:
        # The CIB's own corosync.conf may be missing from the run, so another one must prove itself by name.
        return cib.same_name(conf) and not cib.hosts_differ(conf)
    return cib.same_name(conf) or not (cib.names_differ(conf) or cib.hosts_differ(conf))


def _is_closer_to_other_cib(
    conf: _PairCandidate, cib: _PairCandidate, cibs: list[_PairCandidate]
) -> bool:
    """Returns whether a corosync.conf in an unrelated folder is nearer to another Pacemaker
    configuration."""
    # A corosync.conf with the same cluster name, or in a folder above the CIB, is related to it.
    if cib.same_name(conf) or (conf.folder and cib.folder[: len(conf.folder)] == conf.folder):
        return False
    return any(other.nearness(conf) > cib.nearness(conf) for other in cibs)
