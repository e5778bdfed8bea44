"""Proposes which nodes get which version of corosync.conf and the authkey, if these differ."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.command import Command, sh
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node import running
from hadoctor.facts.node.files import AUTHKEY, Authkey, FileState, Proxmox
from hadoctor.facts.node.files import PROXMOX_CONF as PROXMOX_CONF
from hadoctor.facts.node.network import Sockets
from hadoctor.facts.node.running import QuorumState, RunningMap
from hadoctor.facts.node.services import Stack
from hadoctor.facts.peers import Peer
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.clusters import SHARED_SECTIONS, Cluster, differences
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.links import NodelistNode
from hadoctor.repair.apply import FileOrigin, Fingerprint, InstallOrder
from hadoctor.repair.disk import digest
from hadoctor.repair.planners.conf_change import conf_test, reads_conf
from hadoctor.repair.planners.script import fail_fast, fetch
from hadoctor.repair.rollout.actions import CONF
from hadoctor.repair.step import FILE_ARG, Disruption, check_command
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS, Target
from hadoctor.util.secrets import KEY_MIN, Masks


class FileVersion(NamedTuple):
    """Equivalent copies of a file. `number` is their config_version; `defect` says why none may be copied."""

    nodes: tuple[str, ...]
    running: tuple[str, ...] = ()
    """The nodes that have quorum and run with it, whatever is on their disks."""
    number: int = 0
    defect: str = ""

    @property
    def names(self) -> str:
        return ", ".join(self.nodes)


class ChosenVersion(NamedTuple):
    version: FileVersion
    why: str


class NoChoice(NamedTuple):
    why: str


def choose_version(
    versions: Sequence[FileVersion], unknown_count: int, *, proven: bool
) -> ChosenVersion | NoChoice:
    """Chooses the correct version, by the majority and by what is running.

    A wrong choice spreads a mistake to the whole cluster, so any uncertainty leaves it to a human.
    `unknown_count` counts the nodes whose file is unknown. `proven` means that corosync itself has
    reported what it runs with; only then can that decide without a majority."""
    usable = [version for version in versions if not version.defect]
    if not usable:
        return NoChoice("no node has a usable version")
    best = max(usable, key=lambda version: (len(version.nodes), bool(version.running)))
    rivals = [version for version in usable if version is not best]
    running_rivals = [rival for rival in rivals if rival.running]
    if running_rivals and not best.running:
        return NoChoice(
            f"more nodes have the version of {best.names}, but the cluster runs with that of"
            f" {running_rivals[0].names}"
        )
    decisive = proven and best.running and not running_rivals
    if (
        not decisive
        and len(best.nodes) <= sum(len(rival.nodes) for rival in rivals) + unknown_count
    ):
        hidden = ", and not all nodes could be compared" if unknown_count else ""
        return NoChoice(f"no version has a majority{hidden}")
    newest = max(versions, key=lambda version: version.number)
    if newest.number > best.number:
        return NoChoice(
            f"config_version is {newest.number} on {newest.names}, but {best.number} on"
            f" {best.names}: a change may be under way"
        )
    if not decisive and any(len(version.nodes) > len(best.nodes) for version in versions):
        return NoChoice(f"only the version of {best.names} is usable, but it may be outdated")
    reasons = ["more nodes have it than any other"] if rivals else ["it is the only usable version"]
    if any(len(rival.nodes) == len(best.nodes) for rival in rivals):
        reasons = []
    if proven and best.running:
        reasons.append(f"corosync runs with it and has quorum on {', '.join(best.running)}")
    return ChosenVersion(best, ", and ".join(reasons))


class LiveHost(NamedTuple):
    """A node that has answered."""

    name: str
    facts: Facts
    release: Target
    python: tuple[int, int]

    @property
    def conf(self) -> CorosyncFile | None:
        conf = self.facts.get(CorosyncFile)
        return None if isinstance(conf, Unknown) else conf

    @property
    def key(self) -> FileState | None:
        authkey = self.facts.get(Authkey)
        return None if isinstance(authkey, Unknown) else authkey.file

    @property
    def quorate(self) -> bool:
        state = self.facts.get(QuorumState)
        return isinstance(state, QuorumState) and state.quorate

    def lacks(self, kind: type) -> bool:
        """Returns whether a file certainly does not exist."""
        fact: object = self.facts.get(kind)
        return isinstance(fact, Unknown) and fact.kind is Missing.NO_FILE

    def drift(self, conf: CorosyncFile | None) -> tuple[running.Difference, ...] | None:
        """Returns how the running corosync differs from a file, or None if they cannot be compared."""
        cmap = self.facts.get(RunningMap)
        if isinstance(cmap, Unknown) or not isinstance(conf, Corosync):
            return None
        return running.differences(conf, cmap, self.facts.get(Sockets))

    def runs_with(self, conf: CorosyncFile) -> bool:
        diffs = self.drift(conf)
        return diffs is not None and not any(diff.key.startswith(SHARED_SECTIONS) for diff in diffs)


def conf_versions(hosts: Sequence[LiveHost]) -> tuple[FileVersion, ...]:
    """Returns the versions of corosync.conf. Comments, order and logging do not make a new version."""
    nodes_by_conf: dict[CorosyncFile, list[str]] = {}
    for host in hosts:
        if (conf := host.conf) is not None:
            first = next((other for other in nodes_by_conf if _is_equivalent(conf, other)), conf)
            nodes_by_conf.setdefault(first, []).append(host.name)
    return tuple(
        FileVersion(
            tuple(names),
            tuple(host.name for host in hosts if host.quorate and host.runs_with(conf)),
            _config_version(conf),
            _defect(conf),
        )
        for conf, names in nodes_by_conf.items()
    )


def check_addresses(version: FileVersion, hosts: Sequence[LiveHost]) -> FileVersion:
    """Marks a version as defective if no cluster runs with it and a host lacks its address in it."""
    conf = next(host.conf for host in hosts if host.name in version.nodes)
    if version.defect or version.running or not isinstance(conf, Corosync):
        return version
    known = {host.name: host.facts.get(Interfaces) for host in hosts}
    for node in conf.nodes:
        interfaces = known.get(node.label)
        if not isinstance(interfaces, Interfaces):
            continue
        for entry in node.addresses.values():
            ip = parse(entry.text)
            # The file is wrong only if the host has another address in that network, not if it has none.
            if (
                isinstance(ip, IpLiteral)
                and interfaces.in_network_of(ip)
                and not interfaces.find_address(ip)
            ):
                return version._replace(defect=f"{node.label} does not have the address {ip}")
    return version


def key_versions(hosts: Sequence[LiveHost]) -> tuple[FileVersion, ...]:
    """Returns the versions of the authkey. Skips keys that have no digest and cannot be compared."""
    groups: dict[tuple[int, str | None], list[LiveHost]] = {}
    for host in hosts:
        if (key := host.key) is not None and (key.digest or key.size < KEY_MIN):
            groups.setdefault((key.size, key.digest), []).append(host)
    return tuple(
        FileVersion(
            tuple(host.name for host in group),
            tuple(host.name for host in group if host.quorate and encrypts(host.conf)),
            defect=f"corosync rejects a key of {size} bytes" if size < KEY_MIN else "",
        )
        for (size, _), group in groups.items()
    )


def encrypts(conf: CorosyncFile | None) -> bool:
    return isinstance(conf, Corosync) and conf.crypto.is_enabled


@lru_cache(maxsize=32)
def why_rejected(text: bytes, release: Target) -> str:
    """Returns why corosync rejects a file on any host, if it does. Ignores settings and suppressions."""
    # Without its `remarks`, no comment in the file can suppress a finding.
    file = corosync_subject(Source(CONF, text), release)._replace(suppression_comments=())
    report = run([file], select_rules(), DEFAULT_TARGETS._replace(corosync=release))
    return next((str(reported) for reported in report.findings if reported.finding.blocks), "")


def _defect(conf: CorosyncFile) -> str:
    if why := why_rejected(conf.source.data, conf.target):
        return f"corosync rejects it: {why}"
    if not isinstance(conf, Corosync):
        return "its braces do not match"
    # Debian's sample file lists one node, so a reinstalled node has quorum on its own with it.
    return "it lists only one node" if len(conf.nodes) == 1 else ""


def _config_version(conf: CorosyncFile) -> int:
    return conf.number("totem.config_version") or 0


def _is_equivalent(conf: CorosyncFile, other: CorosyncFile) -> bool:
    if conf.source.data == other.source.data:
        return True
    return (
        isinstance(conf, Corosync)
        and isinstance(other, Corosync)
        and not (_defect(conf) or _defect(other))
        and _config_version(conf) == _config_version(other)
        and not any(differences(Cluster((conf, other))))
    )


MAX_SSH_ADDRESSES = 2
_MAYBE_ON_PURPOSE = "somebody may have changed this file on purpose"
_PER_NODE_KEYS = re.compile(
    r"totem\.(?:keyfile|interface\.\d+\.bindnetaddr)|(?:system|uidgid|resources)\..*"
)
"""Settings that may be right for only one node."""


class Transfer(NamedTuple):
    """The copy of a file to one node. `old` and `new` are the texts of corosync.conf; None for a key."""

    node: str
    order: InstallOrder
    why_confirm: str
    """Why a human should confirm the transfer; empty if it is certainly right."""
    old: bytes | None = None
    new: bytes | None = None

    @property
    def is_key(self) -> bool:
        return self.new is None

    @property
    def disruption(self) -> Disruption:
        """Returns RESTART for a doubtful transfer, so that the user must confirm it; otherwise NONE."""
        return Disruption.RESTART if self.why_confirm else Disruption.NONE


class Excluded(NamedTuple):
    """A node to which the file must not be copied."""

    node: str
    why: str


def conf_transfer(source: LiveHost, target: LiveHost) -> Transfer | Excluded:
    correct, current = source.conf, target.conf
    assert correct is not None
    if why := _why_foreign(source, target) or _conf_objection(correct, target):
        return Excluded(target.name, why)
    new, old = correct.source.data, current.source.data if current else None
    order = InstallOrder(
        f"install the corosync.conf of {source.name} on {target.name}",
        CONF,
        None if old is None else _text_fingerprint(old),
        _text_fingerprint(new),
        FileOrigin(source.name, CONF),
        0o644,
        conf_test(FILE_ARG, target.release),
    )
    concern = "" if old is None or why_rejected(old, target.release) else _MAYBE_ON_PURPOSE
    if source.quorate and not source.runs_with(correct):
        concern = f"corosync on {source.name} does not run with this version"
    return Transfer(target.name, order, concern, old, new)


def key_transfer(source: LiveHost, target: LiveHost) -> Transfer | Excluded:
    good, old, conf = source.key, target.key, target.conf or source.conf
    assert good is not None
    if why := _why_foreign(source, target):
        return Excluded(target.name, why)
    path = old.path if old else (conf and conf.text("totem.keyfile")) or AUTHKEY
    if path not in (AUTHKEY, good.path):
        # If totem.keyfile is the mistake, it may name any file of the node.
        return Excluded(target.name, f"its key file is {path}, but {source.name} uses {good.path}")
    entry = _nodelist_entry(source, source)
    addresses = [address.text for address in entry.addresses.values()] if entry else []
    order = InstallOrder(
        f"install the authkey of {source.name} on {target.name}",
        path,
        _key_fingerprint(old) if old else None,
        _key_fingerprint(good),
        FileOrigin(source.name, good.path, tuple(addresses[:MAX_SSH_ADDRESSES])),
        0o400,
    )
    return Transfer(target.name, order, _MAYBE_ON_PURPOSE if old and old.size >= KEY_MIN else "")


def may_be_masked(text: bytes) -> bool:
    """Returns whether the node may have hidden a secret, so that a text is not what is on its disk."""
    return b"*" in text or Masks(()).text(text) != text


def _text_fingerprint(data: bytes) -> Fingerprint:
    return Fingerprint(len(data), "" if may_be_masked(data) else digest(data))


def _key_fingerprint(file: FileState) -> Fingerprint:
    return Fingerprint(file.size, file.digest or "")


def _nodelist_entry(source: LiveHost, host: LiveHost) -> NodelistNode | None:
    conf = source.conf
    return Peer(host.name, "", host.facts, conf).node if isinstance(conf, Corosync) else None


def _why_foreign(source: LiveHost, target: LiveHost) -> str:
    """Returns why a host may belong to another cluster."""
    if _nodelist_entry(source, target) is None:
        return f"it is not in the nodelist of {source.name}"
    conf = target.conf
    works = isinstance(conf, Corosync) and len(conf.nodes) > 1 and target.quorate
    if works and target.drift(conf) == () and _nodelist_entry(target, source) is None:
        return f"it runs in a cluster without {source.name}"
    return ""


def _conf_objection(correct: CorosyncFile, target: LiveHost) -> str:
    if not reads_conf(target.facts.get(Stack)):
        return "its corosync was started with another file"
    if why := why_rejected(correct.source.data, target.release):
        return f"its corosync {target.release.name} would reject the file: {why}"
    if correct.entry("totem.nodeid"):
        return "totem.nodeid must be different on each node"
    new, old = _per_node_settings(correct), _per_node_settings(target.conf) if target.conf else {}
    lost = [key for key, value in old.items() if new.get(key) != value]
    return f"it would lose its own setting {lost[0]}" if lost else ""


def _per_node_settings(conf: CorosyncFile) -> dict[str, str]:
    return {
        key: entry.text for key, entry in conf.cmap.entries.items() if _PER_NODE_KEYS.fullmatch(key)
    }


MIN_PYTHON = (3, 10)
"""Without --fix-cluster, nodes with an older Python stay as they are."""


class _SharedFile(NamedTuple):
    name: str
    fact: type
    code: str
    """The rule that reports a difference. If the user ignores that rule, the file is not copied."""
    versions: Callable[[Sequence[LiveHost]], tuple[FileVersion, ...]]
    transfer: Callable[[LiveHost, LiveHost], Transfer | Excluded]


_KEY_FILE = _SharedFile("authkey", Authkey, "CLU002", key_versions, key_transfer)
_CONF_FILE = _SharedFile("corosync.conf", CorosyncFile, "CLU001", conf_versions, conf_transfer)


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

    @property
    def suspect_nodes(self) -> frozenset[str]:
        """Returns the nodes that may not have the correct file."""
        correct = self.choice.version if isinstance(self.choice, ChosenVersion) else None
        return frozenset(self.missing).union(
            *(version.nodes for version in self.versions if version != correct)
        )


def proposals(hosts: Sequence[LiveHost], *, everywhere: bool = False) -> tuple[Proposal, ...]:
    """Returns a proposal for each file that differs; the key first, as corosync needs it for its test.

    With `everywhere` (--fix-cluster), nodes with an old Python or corosync 2 also get files, and the hosts'
    addresses decide a tie."""
    inline = any(host.conf and host.conf.entry("totem.key") for host in hosts)
    plans = (
        _proposal(file, hosts, everywhere)
        for file in ((_CONF_FILE,) if inline else (_KEY_FILE, _CONF_FILE))
    )
    return tuple(plan for plan in plans if plan is not None)


def why_unverified(transfer: Transfer, hosts: Sequence[LiveHost]) -> str:
    """Returns why a new poll of the cluster does not confirm a transfer; empty if it does."""
    ends = (transfer.node, transfer.order.origin.node)
    for name in ends:
        if all(host.name != name for host in hosts):
            return f"{name} no longer answers"
    versions = (_KEY_FILE if transfer.is_key else _CONF_FILE).versions(hosts)
    same = any({*ends} <= {*version.nodes} for version in versions)
    return "" if same else f"the file still differs between {' and '.join(ends)}"


def _proposal(file: _SharedFile, hosts: Sequence[LiveHost], everywhere: bool) -> Proposal | None:
    versions = file.versions(hosts)
    missing = tuple(host.name for host in hosts if host.lacks(file.fact))
    if len(versions) + bool(missing) < 2:
        return None
    if any(host.facts.get(Proxmox) == Proxmox(present=True) for host in hosts):
        why = f"Proxmox VE manages the files of corosync; its original is {PROXMOX_CONF}"
        return Proposal(file.name, file.code, versions, missing, NoChoice(why))
    compared = {*missing, *(name for version in versions for name in version.nodes)}
    listed = (len(host.conf.nodes) for host in hosts if isinstance(host.conf, Corosync))
    unknown_count = max((len(hosts), *listed)) - len(compared)
    # A key is never `proven`: corosync does not reveal it, and its file may have changed since the start.
    choice = choose_version(versions, unknown_count, proven=file is _CONF_FILE)
    if isinstance(choice, NoChoice) and file is _CONF_FILE and everywhere:
        checked = tuple(check_addresses(version, hosts) for version in versions)
        if isinstance(
            by_addresses := choose_version(checked, unknown_count, proven=True), ChosenVersion
        ):
            versions, choice = checked, by_addresses
    proposal = Proposal(file.name, file.code, versions, missing, choice)
    known = {host.name: host for host in hosts if host.name in compared}
    if isinstance(choice, NoChoice):
        groups = (_transfers(file, version, known) for version in versions if not version.defect)
        fitting = (tuple(copy for copy in group if isinstance(copy, Transfer)) for group in groups)
        return proposal._replace(alternatives=tuple(filter(None, fitting)))
    copies = list(_transfers(file, choice.version, known))
    obstacles = {
        copy: _why_manual(copy, known[copy.node], everywhere)
        for copy in copies
        if isinstance(copy, Transfer)
    }
    return proposal._replace(
        transfers=tuple(copy for copy, why in obstacles.items() if not why),
        manual=tuple(ManualTransfer(copy, why) for copy, why in obstacles.items() if why),
        excluded=tuple(copy for copy in copies if isinstance(copy, Excluded)),
    )


def _transfers(
    file: _SharedFile, best: FileVersion, hosts: dict[str, LiveHost]
) -> Iterator[Transfer | Excluded]:
    source = max((hosts[name] for name in best.nodes), key=_source_rank)
    return (file.transfer(source, host) for name, host in hosts.items() if name not in best.nodes)


def _source_rank(host: LiveHost) -> tuple[bool, bool, bool]:
    """Ranks a host as a source. The best one has a nodelist, and runs with exactly its file."""
    listed = isinstance(host.conf, Corosync) and len(host.conf.nodes) > 1
    return listed, host.quorate, host.drift(host.conf) == ()


def _why_manual(transfer: Transfer, target: LiveHost, everywhere: bool) -> str:
    if any(may_be_masked(text) for text in (transfer.old, transfer.new) if text):
        return "the file may contain a secret, which hadoctor does not read"
    if everywhere:
        return ""
    if target.python < MIN_PYTHON:
        version = ".".join(map(str, target.python))
        return f"{target.name} has Python {version}, so only --fix-cluster installs it"
    if not transfer.is_key and target.release.before("3.0"):
        return "corosync 2 has no option to test a new file, so only --fix-cluster installs it"
    return ""


def transfer_commands(transfer: Transfer) -> tuple[str, str]:
    """Returns two commands for root on the receiving node: one fetches the file as PATH.new (any other way to
    copy it will do), and the other checks and installs it."""
    order = transfer.order
    node = order.origin.node
    mode = f"{order.mode:o}"
    copy = fetch([node], order.origin.path, f"{order.path}.new", node, mode)
    return copy, fail_fast(*_install_commands(transfer))


def _install_commands(transfer: Transfer) -> Iterator[Command]:
    order = transfer.order
    old, new = sh('"$f"'), sh('"$f.new"')
    yield sh("f={}", order.path)
    yield from _digest_check(new, order.after)
    yield from _digest_check(old, order.before) if order.before else [sh('test ! -e "$f"')]
    if order.check:
        yield check_command(order.check, new)
    yield sh('chown root: "$f.new"')
    # A corosync.conf keeps the mode of the original, as it may contain the key.
    if transfer.is_key:
        yield sh('chmod {} "$f.new"', f"{order.mode:o}")
    if order.before:
        yield sh('cp -p "$f" "$f.old"')
    yield sh('mv -f "$f.new" "$f"')
    yield sh("echo installed")


def _digest_check(file: Command, content: Fingerprint) -> Iterator[Command]:
    if content.digest:
        yield sh("sha256sum {} | grep -q ^{}", file, content.digest[:16])
