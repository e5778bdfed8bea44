"""Chooses which nodes get which version of corosync.conf and the authkey, if these differ.

hadoctor never copies a file that corosync rejects, or one that lists a single node. Each node saves its old
file, and tests the new corosync.conf with `corosync -t`.

If neither a majority, the running cluster nor the hosts' addresses show which version is right, the choice
is a guess. Its transfers are then marked with `is_proposed`.

A masked comment that both files have is no obstacle: each node keeps its own.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import filterfalse
from typing import NamedTuple

from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.proxmox_ve import Proxmox
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.repair.choose.proxmox import conf_of_member, is_healthy_member, only_to_outsider
from hadoctor.repair.choose.transfer import (
    Excluded,
    Transfer,
    conf_transfer,
    key_transfer,
    may_be_masked,
)
from hadoctor.repair.choose.versions import (
    ChosenVersion,
    FileVersion,
    NoChoice,
    check_addresses,
    choose_version,
    conf_versions,
    key_versions,
    preferred_conf,
    preferred_key,
)
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.repair.on_node.unmask import (
    has_stars_only_in_comments,
    lines_with_stars,
)
from hadoctor.repair.work.step import CuredSymptom


class _SharedFile(NamedTuple):
    name: str
    fact: type
    code: str
    """The rule that reports a difference. If the user ignores that rule, the file is not copied."""
    versions: Callable[[Sequence[LiveHost]], tuple[FileVersion, ...]]
    transfer: Callable[[LiveHost, LiveHost], Transfer | Excluded]
    prefer: Callable[[Sequence[FileVersion], Sequence[LiveHost]], ChosenVersion | None]


_KEY_FILE = _SharedFile("authkey", Authkey, "CLU002", key_versions, key_transfer, preferred_key)
_CONF_FILE = _SharedFile(
    "corosync.conf", CorosyncFile, "CLU001", conf_versions, conf_transfer, preferred_conf
)


class ManualTransfer(NamedTuple):
    transfer: Transfer
    why: str


class Proposal(NamedTuple):
    """What to do about a file that is not the same on all nodes."""

    file: str
    code: str
    versions: tuple[FileVersion, ...]
    missing: tuple[str, ...]  # the nodes that lack the file
    choice: ChosenVersion | NoChoice
    transfers: tuple[Transfer, ...] = ()
    manual: tuple[ManualTransfer, ...] = ()
    excluded: tuple[Excluded, ...] = ()  # the nodes that must not get the file
    alternatives: tuple[tuple[Transfer, ...], ...] = ()
    """If no version could be chosen, the transfers for each version that may be correct."""
    undecided: Proposal | None = None
    """If the choice is a guess between versions: the proposal without that guess."""

    @property
    def symptom(self) -> CuredSymptom:
        return CuredSymptom(self.code, f"{self.file} is not the same on all nodes")

    @property
    def has_guess(self) -> bool:
        return any(copy.is_proposed for copy in self.transfers)

    def without_guess(self) -> Proposal:
        certain = tuple(copy for copy in self.transfers if not copy.is_proposed)
        return self.undecided or self._replace(transfers=certain)

    @property
    def suspect_nodes(self) -> frozenset[str]:
        """Returns the nodes that may not have the correct file."""
        correct = self.choice.version if isinstance(self.choice, ChosenVersion) else None
        return frozenset(self.missing).union(
            *(version.nodes for version in self.versions if version != correct)
        )


def proposals(hosts: Sequence[LiveHost]) -> tuple[Proposal, ...]:
    """Returns a proposal for each file that differs; the key first, as corosync needs it for its test."""
    inline = any(host.conf and host.conf.entry("totem.key") for host in hosts)
    files = (_CONF_FILE,) if inline else (_KEY_FILE, _CONF_FILE)
    return tuple(filter(None, (_proposal(file, hosts) for file in files)))


def why_unverified(transfer: Transfer, hosts: Sequence[LiveHost]) -> str:
    """Returns why a new poll of the cluster does not confirm a transfer; empty if it does."""
    ends = (transfer.node, transfer.order.origin.node)
    for name in ends:
        if all(host.name != name for host in hosts):
            return f"{name} no longer answers"
    versions = (_KEY_FILE if transfer.is_key else _CONF_FILE).versions(hosts)
    same = any({*ends} <= {*version.nodes} for version in versions)
    return "" if same else f"the file still differs between {' and '.join(ends)}"


def _proposal(file: _SharedFile, hosts: Sequence[LiveHost]) -> Proposal | None:
    versions = comparable = file.versions(hosts)
    if file is _KEY_FILE and any(not version.defect for version in versions):
        versions = key_versions(hosts, with_weak=True)
    missing = tuple(host.name for host in hosts if host.lacks(file.fact))
    if len(versions) + bool(missing) < 2:
        return None
    is_proxmox = any(host.facts.get(Proxmox) == Proxmox(present=True) for host in hosts)
    # A weak key has no digest, so nothing proves that it is the wrong one.
    is_guess = is_proxmox or versions != comparable
    compared = {*missing, *(name for version in versions for name in version.nodes)}
    listed = (len(host.conf.nodes) for host in hosts if isinstance(host.conf, Corosync))
    unknown_count = max((len(hosts), *listed)) - len(compared)
    # A key is never `proven`: corosync does not reveal it, and its file may have changed since the start.
    choice = choose_version(versions, unknown_count, proven=file is _CONF_FILE)
    if isinstance(choice, NoChoice) and file is _CONF_FILE:
        checked = tuple(check_addresses(version, hosts) for version in versions)
        by_addresses = choose_version(checked, unknown_count, proven=True)
        if isinstance(by_addresses, ChosenVersion):
            versions, choice = checked, by_addresses
    if is_proxmox and file is _CONF_FILE:
        choice = conf_of_member(versions, hosts)
        if isinstance(choice, NoChoice):
            return Proposal(file.name, file.code, versions, missing, choice)
    proposal = Proposal(file.name, file.code, versions, missing, choice)
    known = {host.name: host for host in hosts if host.name in compared}
    if isinstance(choice, NoChoice):
        groups = (_transfers(file, version, known) for version in versions if not version.defect)
        fitting = (tuple(copy for copy in group if isinstance(copy, Transfer)) for group in groups)
        undecided = proposal._replace(alternatives=tuple(filter(None, fitting)))
        guess = None if unknown_count else file.prefer(versions, hosts)
        if guess is None:
            return undecided
        choice, is_guess = guess, True
        proposal = proposal._replace(choice=guess, undecided=undecided)
    copies = list(_transfers(file, choice.version, known))
    if is_proxmox:
        copies = [only_to_outsider(copy, hosts) for copy in copies]
    transfers = [
        copy._replace(is_proposed=copy.is_proposed or is_guess)
        for copy in copies
        if isinstance(copy, Transfer)
    ]
    return proposal._replace(
        transfers=tuple(filterfalse(_why_secret, transfers)),
        manual=tuple(ManualTransfer(copy, why) for copy in transfers if (why := _why_secret(copy))),
        excluded=tuple(copy for copy in copies if isinstance(copy, Excluded)),
    )


def _transfers(
    file: _SharedFile, best: FileVersion, hosts: dict[str, LiveHost]
) -> Iterator[Transfer | Excluded]:
    source = max((hosts[name] for name in best.nodes), key=_source_rank)
    return (file.transfer(source, host) for name, host in hosts.items() if name not in best.nodes)


def _source_rank(host: LiveHost) -> tuple[bool, ...]:
    """Ranks a host as a source. The best one has a nodelist, and runs with exactly its file."""
    listed = isinstance(host.conf, Corosync) and len(host.conf.nodes) > 1
    return listed, is_healthy_member(host), host.quorate, host.drift(host.conf) == ()


def _why_secret(transfer: Transfer) -> str:
    if transfer.old and transfer.new and has_stars_only_in_comments(transfer.new):
        comments = lines_with_stars(transfer.new)
        if comments and comments == lines_with_stars(transfer.old):
            return ""  # The node keeps its own copy of these lines.
    is_masked = any(may_be_masked(text) for text in (transfer.old, transfer.new) if text)
    return "the file may contain a secret, which hadoctor does not read" if is_masked else ""
