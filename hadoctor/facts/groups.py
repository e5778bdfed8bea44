"""Decides which inputs of a run are checked together.

All inputs are grouped before the first rule runs, so each rule checks each group of its scope once. Only
the rules of the scopes in use are loaded. The CIB that a cluster's nodes share is read and judged once.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.input_facts import SbdInUse
from hadoctor.facts.pairing import is_verbatim, pair_configurations
from hadoctor.facts.subject import (
    CLOUD,
    COROSYNC,
    FLEET,
    NODE,
    PACEMAKER,
    PAIR,
    PEERS,
    SAP,
    VERDICT,
    Input,
    Subject,
)


class Group(NamedTuple):
    """Inputs that are checked together: one file, a CIB and its corosync.conf, the nodes of one
    cluster, or all corosync.conf files of a run.

    Every rule of the group's scope checks it once, using its facts.
    """

    scope: str
    """The group is checked by the rules with this scope."""
    name: str
    """The path of the input, or the number of files or nodes."""
    members: tuple[Subject, ...]
    facts: Facts | Unknown
    """Everything known about the members together; Unknown if the rules of this scope cannot check
    them."""

    @property
    def prefix(self) -> str:
        """Returns the `Subject.prefix` that all members share; empty if they differ."""
        prefix, *others = {member.prefix for member in self.members}
        return "" if others else prefix


def group_subjects(subjects: Sequence[Subject], platform: str = "auto") -> Iterator[Group | Input]:
    """Yields the groups in the order in which they are checked, and an Input with an error for each file
    that duplicates another. `platform` is the name of a cloud platform, `auto` or `none`."""
    # A document may show several example clusters, and inputs are paired only within one of them.
    by_example: dict[str, list[Subject]] = {}
    for subject in subjects:
        if subject.is_whole_configuration:
            by_example.setdefault(subject.example_key, []).append(subject)
    paired = tuple(pair for related in by_example.values() for pair in pair_configurations(related))
    facts_by_cib = {id(cib): cib.facts.merged(conf.facts) for conf, cib in paired if conf and cib}
    sbd_by_conf = {
        id(conf): sbd for conf, cib in paired if conf and cib and (sbd := _sbd_in_use(cib))
    }
    for subject in subjects:
        facts = facts_by_cib.get(id(subject), subject.facts)
        if id(subject) in sbd_by_conf:
            facts = facts.with_({SbdInUse: sbd_by_conf[id(subject)]})
        agents = _agent_types(subject)
        if subject.scope == PACEMAKER:
            facts = facts.with_(_platform_fact(platform, agents))
        yield Group(subject.scope, subject.input.path, (subject,), facts)
        if any(agent.startswith("SAP") for agent in agents):
            yield Group(SAP, subject.input.path, (subject,), facts)
        if subject.has_verdict:
            yield Group(VERDICT, subject.input.path, (subject,), facts)
    yield from _fleet_groups(
        [
            subject
            for subject in by_example.get("", ())
            if subject.scope == COROSYNC and is_verbatim(subject)
        ]
    )
    yield from _peer_groups(
        [subject for subject in subjects if subject.saved_facts_path and subject.scope == NODE]
    )
    for corosync, cib in paired:
        members = tuple(subject for subject in (cib, corosync) if subject is not None)
        missing = "corosync.conf" if corosync is None else "CIB"
        pair_facts = facts_by_cib.get(id(cib), Unknown(f"no {missing} of this cluster"))
        yield Group(PAIR, members[0].input.path, members, pair_facts)
        if cloud := _platform_fact(platform, _agent_types(members[0])):
            facts = facts_by_cib.get(id(cib)) or _unpaired_facts(
                members[0], f"no {missing} of this cluster"
            )
            yield Group(CLOUD, members[0].input.path, members, facts.with_(cloud))


def _agent_types(subject: Subject) -> set[str]:
    """Returns the types of the agents in a Pacemaker configuration."""
    if subject.scope != PACEMAKER:
        return set()
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    pacemaker = subject.facts.get(Pacemaker)
    primitives = () if isinstance(pacemaker, Unknown) else pacemaker.primitives
    return {primitive.agent.type for primitive in primitives if primitive.agent}


def _sbd_in_use(cib: Subject) -> SbdInUse | None:
    """Returns the fact that the cluster runs SBD, or None if its CIB does not show that."""
    from hadoctor.model.pacemaker.pacemaker import Pacemaker
    from hadoctor.model.pacemaker.watchdog_fencing import is_sbd_running, watchdog_timeout

    pacemaker = cib.facts.get(Pacemaker)
    if isinstance(pacemaker, Unknown):
        return None
    timeout = watchdog_timeout(pacemaker)
    if timeout is None:
        return SbdInUse("") if is_sbd_running(pacemaker) else None
    # A negative timeout is no fixed time: Pacemaker then derives it from the settings of sbd.
    return SbdInUse("" if (timeout.value or "").startswith("-") else timeout.name)


def _platform_fact(name: str, agents: set[str]) -> dict[type, object]:
    """Returns the cloud platform as a fact; empty if there is none. With `auto`, it is detected from the
    agents."""
    if name == "auto" and not agents:
        return {}
    from hadoctor.model.cloud_platforms import PLATFORMS, Platform, detect_platform

    platform = detect_platform(agents) if name == "auto" else PLATFORMS.get(name)
    return {Platform: platform} if platform else {}


def _unpaired_facts(subject: Subject, why: str) -> Facts:
    """Returns the facts of one half of a pair. `why` is the reason why the other half is unknown."""
    from hadoctor.model.corosync import Corosync
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    return subject.facts.with_(
        {Corosync if subject.scope == PACEMAKER else Pacemaker: Unknown(why)}
    )


def _fleet_groups(subjects: Sequence[Subject]) -> Iterator[Group]:
    """Yields one group of all readable corosync.conf files, if there are at least two."""
    if len(subjects) < 2:
        return
    from hadoctor.facts.conf_fleet import Fleet
    from hadoctor.model.corosync import Corosync

    loaded = [(subject, subject.facts.get(Corosync)) for subject in subjects]
    files = [corosync for _, corosync in loaded if isinstance(corosync, Corosync)]
    if len(files) > 1:
        members = tuple(subject for subject, corosync in loaded if isinstance(corosync, Corosync))
        fleet = Fleet(
            files,
            _host_names(members) if all(member.saved_facts_path for member in members) else (),
        )
        yield Group(FLEET, f"{len(files)} files", members, Facts({Fleet: fleet}))


def _host_names(nodes: Sequence[Subject]) -> list[str]:
    from hadoctor.facts.node.identity import Identity

    identities = (node.facts.get(Identity) for node in nodes)
    return [identity.hostname if isinstance(identity, Identity) else "" for identity in identities]


def _peer_groups(nodes: Sequence[Subject]) -> Iterator[Group | Input]:
    """Yields a group for the saved nodes of each cluster and for each node that cannot be compared, and an
    Input with an error for each duplicate."""
    if len(nodes) < 2:
        return
    from hadoctor.facts.peers import Peers, group_peers

    grouped = group_peers(nodes)
    by_file = {node.saved_facts_path: node for node in nodes}
    yield from (Input(file, "facts", why) for file, why in grouped.duplicates)
    for file, why in grouped.not_compared:
        yield Group(PEERS, file, (by_file[file],), Unknown(why))
    for peers in grouped.clusters:
        members = tuple(by_file[peer.file] for peer in peers.hosts)
        yield Group(PEERS, f"{len(members)} nodes", members, Facts({Peers: peers}))
