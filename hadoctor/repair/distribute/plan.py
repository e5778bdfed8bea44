"""Plans which file goes from which node to which. Nothing here touches a machine."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.proxmox import CONF as PROXMOX
from hadoctor.facts.node.proxmox import Proxmox
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.repair.distribute.choice import Chosen, Undecided, Version, choose
from hadoctor.repair.distribute.copies import Host, conf_versions, key_versions, with_addresses
from hadoctor.repair.distribute.transfer import (
    Transfer,
    Unfit,
    conf_transfer,
    key_transfer,
    may_be_masked,
)

PYTHON = (3, 10)
"""Without --fix-cluster, nodes with an older Python stay as they are."""


class _File(NamedTuple):
    name: str
    fact: type
    code: str
    """The rule that reports a difference; ignoring it leaves the file alone."""
    versions: Callable[[Sequence[Host]], tuple[Version, ...]]
    transfer: Callable[[Host, Host], Transfer | Unfit]


_KEY = _File("authkey", Authkey, "CLU002", key_versions, key_transfer)
_CONF = _File("corosync.conf", CorosyncFile, "CLU001", conf_versions, conf_transfer)


class Manual(NamedTuple):
    """A transfer that is left to a human."""

    transfer: Transfer
    why: str


class Proposal(NamedTuple):
    """What to do about a file that is not the same on all nodes."""

    file: str
    code: str
    versions: tuple[Version, ...]
    missing: tuple[str, ...]
    """The nodes without the file."""
    choice: Chosen | Undecided
    transfers: tuple[Transfer, ...] = ()
    manual: tuple[Manual, ...] = ()
    unfit: tuple[Unfit, ...] = ()
    alternatives: tuple[tuple[Transfer, ...], ...] = ()
    """Without a choice: the transfers for each version that may be correct."""

    @property
    def doubtful(self) -> frozenset[str]:
        """The nodes that may not have the correct file."""
        right = self.choice.version if isinstance(self.choice, Chosen) else None
        return frozenset(self.missing).union(*(one.nodes for one in self.versions if one != right))


def proposals(hosts: Sequence[Host], *, everywhere: bool = False) -> tuple[Proposal, ...]:
    """The key comes first, because corosync cannot test a configuration without it.

    `everywhere`: also install on nodes with an old Python or corosync 2, and let the hosts' addresses
    decide a tie, as --fix-cluster does.
    """
    inline = any(host.conf and host.conf.entry("totem.key") for host in hosts)
    found = (_proposal(file, hosts, everywhere) for file in ((_CONF,) if inline else (_KEY, _CONF)))
    return tuple(one for one in found if one is not None)


def unverified(transfer: Transfer, hosts: Sequence[Host]) -> str:
    """Why a new look at the cluster does not confirm a transfer; empty if it does."""
    both = (transfer.node, transfer.order.origin.node)
    for name in both:
        if all(host.name != name for host in hosts):
            return f"{name} no longer answers"
    versions = (_KEY if transfer.is_key else _CONF).versions(hosts)
    same = any({*both} <= {*one.nodes} for one in versions)
    return "" if same else f"the file still differs between {' and '.join(both)}"


def _proposal(file: _File, hosts: Sequence[Host], everywhere: bool) -> Proposal | None:
    versions = file.versions(hosts)
    missing = tuple(host.name for host in hosts if host.lacks(file.fact))
    if len(versions) + bool(missing) < 2:
        return None
    if any(host.facts.get(Proxmox) == Proxmox(present=True) for host in hosts):
        why = f"Proxmox VE manages the files of corosync; its original is {PROXMOX}"
        return Proposal(file.name, file.code, versions, missing, Undecided(why))
    seen = {*missing, *(name for one in versions for name in one.nodes)}
    listed = (len(host.conf.nodes) for host in hosts if isinstance(host.conf, Corosync))
    # corosync does not reveal its key, and the file may have changed since it was read.
    unseen = max((len(hosts), *listed)) - len(seen)
    choice = choose(versions, unseen, proven=file is _CONF)
    if isinstance(choice, Undecided) and file is _CONF and everywhere:
        fit = tuple(with_addresses(version, hosts) for version in versions)
        if isinstance(by_addresses := choose(fit, unseen, proven=True), Chosen):
            versions, choice = fit, by_addresses
    proposal = Proposal(file.name, file.code, versions, missing, choice)
    known = {host.name: host for host in hosts if host.name in seen}
    if isinstance(choice, Undecided):
        each = (_transfers(file, one, known) for one in versions if not one.defect)
        fitting = (tuple(one for one in some if isinstance(one, Transfer)) for some in each)
        return proposal._replace(alternatives=tuple(filter(None, fitting)))
    every = list(_transfers(file, choice.version, known))
    obstacles = {
        one: _obstacle(one, known[one.node], everywhere)
        for one in every
        if isinstance(one, Transfer)
    }
    return proposal._replace(
        transfers=tuple(one for one, why in obstacles.items() if not why),
        manual=tuple(Manual(one, why) for one, why in obstacles.items() if why),
        unfit=tuple(one for one in every if isinstance(one, Unfit)),
    )


def _transfers(file: _File, right: Version, hosts: dict[str, Host]) -> Iterator[Transfer | Unfit]:
    source = max((hosts[name] for name in right.nodes), key=_trust)
    return (file.transfer(source, host) for name, host in hosts.items() if name not in right.nodes)


def _trust(host: Host) -> tuple[bool, bool, bool]:
    """The best source has a nodelist, and runs with exactly its file."""
    listed = isinstance(host.conf, Corosync) and len(host.conf.nodes) > 1
    return listed, host.quorate, host.drift(host.conf) == ()


def _obstacle(transfer: Transfer, target: Host, everywhere: bool) -> str:
    if any(may_be_masked(text) for text in (transfer.old, transfer.new) if text):
        return "the file may contain a secret, which hadoctor does not read"
    if everywhere:
        return ""
    if target.python < PYTHON:
        has = ".".join(map(str, target.python))
        return f"{target.name} has Python {has}, so only --fix-cluster installs it"
    if not transfer.is_key and target.release.before("3.0"):
        return "corosync 2 has no option to test a new file, so only --fix-cluster installs it"
    return ""
