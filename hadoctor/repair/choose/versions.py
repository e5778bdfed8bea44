"""Compares the nodes' versions of corosync.conf and the authkey, and chooses the right one."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from hadoctor.facts.file_versions import config_version, group_by_conf, group_by_key
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.changes import Changes, NodeChangeKind
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.files import FileState
from hadoctor.facts.node.outdated_key import is_key_newer_than_daemon
from hadoctor.finding import Severity
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.repair.observe.conf_checks import check_conf, why_rejected
from hadoctor.repair.observe.hosts import LiveHost, are_one_cluster, encrypts
from hadoctor.repair.work.actions import CONF
from hadoctor.util.masks import KEY_MIN

_Criterion = tuple[Callable[[LiveHost], float], str]
"""A score for each node that has a version, and what the highest score says about the version."""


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


def conf_versions(hosts: Sequence[LiveHost]) -> tuple[FileVersion, ...]:
    confs = {host.name: host.conf for host in hosts if host.conf}
    return tuple(
        FileVersion(
            names,
            tuple(host.name for host in hosts if host.quorate and host.runs_with(confs[names[0]])),
            config_version(confs[names[0]]),
            _defect(confs[names[0]]),
        )
        for names in group_by_conf(confs, _defect)
    )


def key_versions(hosts: Sequence[LiveHost], *, with_weak: bool = False) -> tuple[FileVersion, ...]:
    """A key that is easy to guess has no digest and cannot be compared. It is skipped, or counts as
    defective `with_weak`."""
    keys = {
        host.name: key
        for host in hosts
        if (key := host.key) and (key.digest or key.size < KEY_MIN or with_weak)
    }
    return tuple(
        FileVersion(
            names,
            tuple(
                host.name
                for host in hosts
                if host.name in names and host.quorate and encrypts(host.conf)
            ),
            defect=_key_defect(keys[names[0]]),
        )
        for names in group_by_key(keys)
    )


def _key_defect(key: FileState) -> str:
    if key.size < KEY_MIN:
        return f"corosync rejects a key of {key.size} bytes"
    return "" if key.digest else "it is not random"


def _defect(conf: CorosyncFile) -> str:
    if why := why_rejected(conf.source.data, conf.target):
        return f"corosync rejects it: {why}"
    if not isinstance(conf, Corosync):
        return "its braces do not match"
    # Debian's sample file lists one node, so a reinstalled node has quorum on its own with it.
    return "it lists only one node" if len(conf.nodes) == 1 else ""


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
            f"more nodes have the version from {best.names}, but the cluster is running with the"
            f" version from {running_rivals[0].names}"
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
        return NoChoice(f"only the version from {best.names} is usable, but it may be outdated")
    reasons = ["more nodes have it than any other"] if rivals else ["it is the only usable version"]
    if any(len(rival.nodes) == len(best.nodes) for rival in rivals):
        reasons = []
    if proven and best.running:
        reasons.append(f"corosync is running with it and has quorum on {', '.join(best.running)}")
    return ChosenVersion(best, ", and ".join(reasons))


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


def preferred_conf(
    versions: Sequence[FileVersion], hosts: Sequence[LiveHost]
) -> ChosenVersion | None:
    """Returns the version that is probably right, where `choose_version` proves none."""
    fewer_problems: _Criterion = (lambda host: -_count_problems(host.conf), "it has fewer problems")
    if are_one_cluster(hosts):
        # Any other difference in a working cluster may be a change that is under way.
        return _best(versions, hosts, [fewer_problems])
    criteria: list[_Criterion] = [
        (_has_quorum_with_its_file, "corosync is running with it and has quorum"),
        fewer_problems,
        (_count_services, "the services are running there"),
        (lambda host: -_edit_time(host, CONF), "the other was edited later"),
    ]
    return _best(versions, hosts, criteria) or _any_usable(versions)


def preferred_key(
    versions: Sequence[FileVersion], hosts: Sequence[LiveHost]
) -> ChosenVersion | None:
    criteria: list[_Criterion] = [
        (_has_quorum_with_its_key, "corosync is running with it and has quorum"),
        (lambda host: host.quorate, "the cluster has quorum there"),
        (_count_services, "the services are running there"),
        (lambda host: -_edit_time(host, host.key_path), "the other was written later"),
    ]
    return _best(versions, hosts, criteria) or _any_usable(versions)


def _best(
    versions: Sequence[FileVersion], hosts: Sequence[LiveHost], criteria: Sequence[_Criterion]
) -> ChosenVersion | None:
    """Returns the usable version that is left first, as each criterion keeps the best ones."""
    candidates = [version for version in versions if not version.defect]
    if len(candidates) == 1:
        return ChosenVersion(candidates[0], "it is the only usable version")
    for score, why in criteria:
        scores = {
            version: max(score(host) for host in hosts if host.name in version.nodes)
            for version in candidates
        }
        candidates = [version for version in candidates if scores[version] == max(scores.values())]
        if len(candidates) == 1:
            return ChosenVersion(candidates[0], why)
    return None


def _any_usable(versions: Sequence[FileVersion]) -> ChosenVersion | None:
    usable = (version for version in versions if not version.defect)
    version = max(usable, key=lambda version: (len(version.nodes), version.number), default=None)
    return version and ChosenVersion(
        version, "all nodes need the same one, and nothing shows which is right"
    )


def _has_quorum_with_its_file(host: LiveHost) -> bool:
    return host.quorate and host.conf is not None and host.runs_with(host.conf)


def _has_quorum_with_its_key(host: LiveHost) -> bool:
    return host.quorate and not is_key_newer_than_daemon(host.facts, by_ctime=True)


def _count_services(host: LiveHost) -> int:
    state = host.facts.get(ClusterState)
    resources = state.resources if isinstance(state, ClusterState) else ()
    return sum(bool(resource.nodes) for resource in resources)


def _edit_time(host: LiveHost, path: str) -> float:
    """Returns when a file was changed; 0 if no recent change is known."""
    changes = host.facts.get(Changes)
    recent = changes.changes if isinstance(changes, Changes) else ()
    edits = (edit for edit in recent if edit.kind is NodeChangeKind.FILE and edit.name == path)
    return max((edit.time for edit in edits), default=0.0)


def _count_problems(conf: CorosyncFile | None) -> int:
    """Returns the number of errors and warnings that a file has on any host."""
    findings = check_conf(conf.source.data, conf.target) if conf else ()
    return sum(reported.severity > Severity.INFO for reported in findings)
