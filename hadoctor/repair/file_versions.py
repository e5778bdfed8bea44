"""Groups the nodes by their versions of corosync.conf and the authkey, and chooses the correct one."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.engine.pipeline import run
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node import config_drift
from hadoctor.facts.node.config_drift import Difference
from hadoctor.facts.node.files import AUTHKEY, Authkey, FileState
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Reported, Severity
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.clusters import Cluster
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.reload import Requires
from hadoctor.model.setting_differences import SHARED_SECTIONS, differences
from hadoctor.repair.rollout.actions import CONF
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS, Target
from hadoctor.util.masks import KEY_MIN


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

    @property
    def key_path(self) -> str:
        return self.key.path if self.key else AUTHKEY

    @property
    def has_no_usable_key(self) -> bool:
        return self.key.size < KEY_MIN if self.key else self.lacks(Authkey)

    @property
    def is_down(self) -> bool:
        """Returns whether corosync is certainly not running."""
        stack = self.facts.get(Stack)
        return isinstance(stack, Stack) and stack.corosync is None

    @property
    def runs_pacemaker(self) -> bool:
        stack = self.facts.get(Stack)
        return isinstance(stack, Stack) and stack.pacemaker is not None

    @property
    def running(self) -> RunningMap:
        """Returns the settings of the running corosync; they are empty if it does not answer."""
        running = self.facts.get(RunningMap)
        return running if isinstance(running, RunningMap) else RunningMap({})

    @property
    def foreign_bindnetaddrs(self) -> list[int]:
        """Returns the links whose bindnetaddr is in no network of the host."""
        conf, interfaces = self.conf, self.facts.get(Interfaces)
        if not isinstance(conf, Corosync) or not isinstance(interfaces, Interfaces):
            return []
        return [
            link
            for link, keys in conf.interfaces.items()
            if "bindnetaddr" in keys
            and isinstance(bind := parse(keys["bindnetaddr"].text), IpLiteral)
            if not (bind.unspecified or interfaces.in_network_of(bind))
        ]

    def required_action(self, conf: CorosyncFile | None) -> Requires | None:
        """Returns the reload or restart that makes corosync run with a file; None if that is unknown."""
        drift = self.drift(conf)
        needs = (setting.required_action for setting in drift or ())
        return None if drift is None else max(needs, default=Requires.NOTHING)

    def lacks(self, kind: type) -> bool:
        """Returns whether a file certainly does not exist."""
        fact: object = self.facts.get(kind)
        return isinstance(fact, Unknown) and fact.kind is Missing.NO_FILE

    def drift(self, conf: CorosyncFile | None) -> tuple[Difference, ...] | None:
        """Returns how the running corosync differs from a file, or None if they cannot be compared."""
        cmap = self.facts.get(RunningMap)
        if isinstance(cmap, Unknown) or not isinstance(conf, Corosync):
            return None
        return config_drift.differences(conf, cmap, self.facts.get(Sockets))

    def runs_with(self, conf: CorosyncFile) -> bool:
        diffs = self.drift(conf)
        return diffs is not None and not any(diff.key.startswith(SHARED_SECTIONS) for diff in diffs)


def are_one_cluster(hosts: Sequence[LiveHost]) -> bool:
    """Returns whether corosync runs on all of these hosts, and they are the members of one partition."""
    views = {host.running.member_ids for host in hosts}
    is_alone = any(host.running.is_package_sample for host in hosts)
    return len(views) == 1 and len(views.pop()) >= len(hosts) and not is_alone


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


def key_versions(hosts: Sequence[LiveHost], *, with_weak: bool = False) -> tuple[FileVersion, ...]:
    """Returns the versions of the authkey. A key that is easy to guess has no digest and cannot be compared.
    It is skipped, or counts as defective `with_weak`."""
    groups: dict[tuple[int, str | None], list[LiveHost]] = {}
    for host in hosts:
        if (key := host.key) is not None and (key.digest or key.size < KEY_MIN or with_weak):
            groups.setdefault((key.size, key.digest), []).append(host)
    return tuple(
        FileVersion(
            tuple(host.name for host in group),
            tuple(host.name for host in group if host.quorate and encrypts(host.conf)),
            defect=_key_defect(size, digest),
        )
        for (size, digest), group in groups.items()
    )


def _key_defect(size: int, digest: str | None) -> str:
    if size < KEY_MIN:
        return f"corosync rejects a key of {size} bytes"
    return "" if digest else "it is not random"


def encrypts(conf: CorosyncFile | None) -> bool:
    return isinstance(conf, Corosync) and conf.crypto.is_enabled


def why_rejected(text: bytes, release: Target) -> str:
    """Returns why corosync rejects a file on any host, if it does."""
    return next((str(hit) for hit in check_conf(text, release) if hit.finding.blocks), "")


def count_problems(conf: CorosyncFile | None) -> int:
    """Returns the number of errors and warnings that a file has on any host."""
    findings = check_conf(conf.source.data, conf.target) if conf else ()
    return sum(reported.severity > Severity.INFO for reported in findings)


@lru_cache(maxsize=32)
def check_conf(text: bytes, release: Target) -> tuple[Reported, ...]:
    """Checks a file, regardless of settings and suppressions."""
    # This release will read the file, even if the file looks like one for corosync 2.
    release = release._replace(origin="chosen")
    file = corosync_subject(Source(CONF, text), release)._replace(suppression_comments=())
    return run([file], select_rules(), DEFAULT_TARGETS._replace(corosync=release)).findings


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
