"""The copies of corosync.conf and of the authkey on the nodes, grouped into versions."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from hadoctor.engine.registry import chosen
from hadoctor.engine.run import run
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node import drift
from hadoctor.facts.node.files import Authkey, FileState
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.sockets import Sockets
from hadoctor.inputs.corosync import subject
from hadoctor.model.address import Literal, parse
from hadoctor.model.clusters import Cluster
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.differences import SHARED, differences
from hadoctor.repair.distribute.choice import Version
from hadoctor.repair.rollout.actions import CONF
from hadoctor.source import Source
from hadoctor.target import DEFAULTS, Target
from hadoctor.util.masking import KEY_MIN


class Host(NamedTuple):
    """A node that has answered."""

    name: str
    facts: Facts
    release: Target
    """Of its corosync."""
    python: tuple[int, int]

    @property
    def conf(self) -> CorosyncFile | None:
        found = self.facts.get(CorosyncFile)
        return None if isinstance(found, Unknown) else found

    @property
    def key(self) -> FileState | None:
        found = self.facts.get(Authkey)
        return None if isinstance(found, Unknown) else found.file

    @property
    def quorate(self) -> bool:
        state = self.facts.get(QuorumState)
        return isinstance(state, QuorumState) and state.quorate

    def lacks(self, kind: type) -> bool:
        """Whether a file certainly does not exist."""
        found: object = self.facts.get(kind)
        return isinstance(found, Unknown) and found.kind is Missing.NO_FILE

    def drift(self, conf: CorosyncFile | None) -> tuple[drift.Difference, ...] | None:
        """How its running corosync differs from a file; None if they cannot be compared."""
        running = self.facts.get(RunningMap)
        if isinstance(running, Unknown) or not isinstance(conf, Corosync):
            return None
        return drift.differences(conf, running, self.facts.get(Sockets))

    def runs_with(self, conf: CorosyncFile) -> bool:
        found = self.drift(conf)
        return found is not None and not any(one.key.startswith(SHARED) for one in found)


def conf_versions(hosts: Sequence[Host]) -> tuple[Version, ...]:
    """Comments, order and logging do not make a new version."""
    groups: dict[CorosyncFile, list[str]] = {}
    for host in hosts:
        if (conf := host.conf) is not None:
            first = next((other for other in groups if _alike(conf, other)), conf)
            groups.setdefault(first, []).append(host.name)
    return tuple(
        Version(
            tuple(names),
            tuple(host.name for host in hosts if host.quorate and host.runs_with(conf)),
            _number(conf),
            _defect(conf),
        )
        for conf, names in groups.items()
    )


def with_addresses(version: Version, hosts: Sequence[Host]) -> Version:
    """Returns a version of corosync.conf with a defect if it gives a node an address that the host lacks,
    and no cluster runs with it."""
    conf = next(host.conf for host in hosts if host.name in version.nodes)
    if version.defect or version.running or not isinstance(conf, Corosync):
        return version
    known = {host.name: host.facts.get(Interfaces) for host in hosts}
    for node in conf.nodes:
        interfaces = known.get(node.label)
        for entry in node.addresses.values() if isinstance(interfaces, Interfaces) else ():
            assert isinstance(interfaces, Interfaces)
            address = parse(entry.text)
            # An interface that is down, or has lost its address, is not the fault of the file.
            if (
                isinstance(address, Literal)
                and interfaces.near(address)
                and not interfaces.own(address)
            ):
                return version._replace(defect=f"{node.label} does not have the address {address}")
    return version


def key_versions(hosts: Sequence[Host]) -> tuple[Version, ...]:
    """Without keys that cannot be compared because they have no digest."""
    groups: dict[tuple[int, str | None], list[Host]] = {}
    for host in hosts:
        if (key := host.key) is not None and (key.digest or key.size < KEY_MIN):
            groups.setdefault((key.size, key.digest), []).append(host)
    return tuple(
        Version(
            tuple(host.name for host in group),
            tuple(host.name for host in group if host.quorate and encrypted(host.conf)),
            defect=f"corosync rejects a key of {size} bytes" if size < KEY_MIN else "",
        )
        for (size, _), group in groups.items()
    )


def encrypted(conf: CorosyncFile | None) -> bool:
    return isinstance(conf, Corosync) and conf.crypto.on


@lru_cache(maxsize=32)
def rejection(text: bytes, release: Target) -> str:
    """Why corosync rejects a file on any host; empty if it accepts it. Settings and suppressions
    do not count."""
    file = subject(Source(CONF, text), release)._replace(remarks=())
    report = run([file], chosen(), DEFAULTS._replace(corosync=release))
    return next((str(one) for one in report.findings if one.finding.blocks), "")


def _defect(conf: CorosyncFile) -> str:
    if why := rejection(conf.source.data, conf.target):
        return f"corosync rejects it: {why}"
    if not isinstance(conf, Corosync):
        return "its braces do not match"
    # Like the file of Debian's package, with which a reinstalled node has quorum on its own.
    return "it lists only one node" if len(conf.nodes) == 1 else ""


def _number(conf: CorosyncFile) -> int:
    return conf.number("totem.config_version") or 0


def _alike(one: CorosyncFile, other: CorosyncFile) -> bool:
    if one.source.data == other.source.data:
        return True
    return (
        isinstance(one, Corosync)
        and isinstance(other, Corosync)
        and not (_defect(one) or _defect(other))
        and _number(one) == _number(other)
        and not any(differences(Cluster((one, other))))
    )
