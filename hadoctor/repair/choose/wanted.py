"""Chooses what corosync.conf and the key should be, where no node has the right one to copy."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from itertools import count
from typing import NamedTuple

from hadoctor.engine.registry import rule_of
from hadoctor.facts.file_versions import group_by_conf
from hadoctor.facts.node.packet_paths import PacketPaths
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.traffic import Traffic
from hadoctor.finding import Applicability, FindingKind, Reported, Severity, proposed
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.address_claims import derived_mcastaddr
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_link_key
from hadoctor.model.reload import CorosyncChange, Requires, find_changes
from hadoctor.phrase import listed
from hadoctor.repair.choose.correction import (
    Correction,
    IsWanted,
    correct,
    has_automatic_fix,
    is_about_bindnetaddr,
    with_next_version,
)
from hadoctor.repair.choose.missing_nodelist import has_own_file, with_nodelist
from hadoctor.repair.choose.new_file import new_file
from hadoctor.repair.choose.versions import conf_versions, key_versions
from hadoctor.repair.observe.conf_checks import (
    HARMLESS_OPTIONS,
    TWO_NODE,
    parse_conf,
    reads_conf,
    why_rejected,
)
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.repair.work.actions import CONF, TextEdit
from hadoctor.rule import Condition
from hadoctor.target import DEFAULT_TARGETS

_NO_NODELIST_CODES = ("COR008", "COR021", "COR032", "RUN017", "RUN027")
_NO_QUORUM_PROVIDER = "QUO006"
NEW_KEY_TITLE = "create a new key for all nodes"
NO_KEY_CODES = ("SEC005", "SEC006")
PACKET_CODES = _SENDS_ELSEWHERE, _SHARED_GROUP = "RUN350", "NET353"
FOREIGN_BINDNETADDR = "NET006"
_BREAKS_CLUSTER = Condition.NO_QUORUM | Condition.CUT_OFF | Condition.COROSYNC_DOWN


class Wanted(NamedTuple):
    """The files that the nodes should have and run with."""

    conf: Corosync
    edits: Mapping[str, TextEdit] = {}
    """The change of corosync.conf on each node."""
    new_key: bool = False
    cures: tuple[Reported, ...] = ()
    title: str = ""
    evidence: tuple[str, ...] = ()
    strangers: tuple[str, ...] = ()
    """The addresses of the hosts whose packets keep the ring from forming."""


def choose(
    hosts: Sequence[LiveHost],
    findings: Sequence[Reported],
    selected: Collection[str],
) -> Wanted | None:
    """Returns the most urgent change for the `selected` codes; the next one depends on its result."""
    findings = [item for item in findings if item.code in selected]
    wanted = _with_nodes(hosts, findings) or corrected(hosts, findings, selected)
    if wanted is None:
        conf = hosts[0].conf
        is_keyless = any(item.code in NO_KEY_CODES for item in findings) and all(
            host.has_no_usable_key for host in hosts
        )
        if not (is_keyless and isinstance(conf, Corosync)) or conf_versions(hosts)[1:]:
            return None
        wanted = Wanted(conf, title=NEW_KEY_TITLE)
    # Corosync 2 needs no nodelist. Its votes and members then show whether a node was not reached.
    seen = (len(host.running.member_ids) for host in hosts)
    if len(hosts) != (
        len(wanted.conf.nodes) or max(2, wanted.conf.votes.expected_votes or 0, len(hosts), *seen)
    ):
        return None
    key_cures = tuple(item for item in findings if item.code in NO_KEY_CODES)
    is_moved = any(cure.code in NO_KEY_CODES for cure in wanted.cures)
    if (
        wanted.conf.crypto.is_enabled
        and not is_moved
        and not wanted.conf.entry("totem.key")
        and all(host.has_no_usable_key for host in hosts)
    ):
        return wanted._replace(new_key=True, cures=(*wanted.cures, *key_cures))
    return wanted


def corrected(
    hosts: Sequence[LiveHost], findings: Sequence[Reported], selected: Collection[str]
) -> Wanted | None:
    """Returns the correction of the faults in the hosts' files. Other mistakes are corrected with them, as
    long as that needs no more than a reload."""
    findings, strangers = _with_free_group(hosts, findings)
    in_files = {host.conf.source.data for host in hosts if host.conf}
    candidates = [
        item
        for item in findings
        if _is_mistake(item) and (_is_complete(item) or item.finding.at.source.data in in_files)
    ]
    if not candidates or not all(host.conf and reads_conf(host.facts.get(Stack)) for host in hosts):
        return None
    codes = {item.code for item in candidates}
    is_unreadable = any(item.finding.blocks for item in candidates)
    # The rules about quorum are silent until there is a provider. One stop of the cluster should do for all.
    hides_others = is_unreadable or (
        _NO_QUORUM_PROVIDER in codes and bool(hosts[1:]) and hosts[0].runs_pacemaker
    )
    # A node that serves must keep its settings. With ssh, the files are compared instead.
    may_follow = not (hosts[1:] or hosts[0].serves or len(hosts[0].running.member_ids) > 1)
    # The file is not wrong if its finding follows from a fault of the host.
    excused = {
        item.code
        for item in candidates
        if not has_automatic_fix(item)
        and item.follows_from not in ("", *codes)
        and not item.follows_from.startswith("CLU")
    }
    excused.update(() if may_follow else [_SENDS_ELSEWHERE])

    def attempt(is_due: Callable[[Reported], bool]) -> Wanted | None:
        def is_wanted(item: Reported) -> bool:
            is_known = item.code in (selected if hides_others else codes)
            return is_known and item.code not in excused and _is_complete(item) and is_due(item)

        return _correct_all(hosts, findings, is_wanted)

    urgent = None if all(host.is_down for host in hosts) else attempt(_is_fault)
    if urgent is None and (is_unreadable or all(host.is_down for host in hosts)):
        # Even a safe fix can need a restart, so it only counts if that costs nothing, or nothing else helps.
        urgent = attempt(lambda item: _is_fault(item) or _has_safe_fix(item))
    thorough = attempt(_is_mistake)
    base = urgent.conf if urgent else hosts[0].conf
    is_harmless = (
        thorough
        and isinstance(base, Corosync)
        and all(map(_is_harmless, find_changes(base, thorough.conf)))
    )
    wanted = thorough if is_harmless else urgent
    return wanted and wanted._replace(strangers=strangers)


def _correct_all(
    hosts: Sequence[LiveHost], findings: Sequence[Reported], is_wanted: IsWanted
) -> Wanted | None:
    """Returns None unless the corrected files are valid, and fit together."""
    in_cluster = [
        host for host in hosts if host.running.keys and not host.running.is_package_sample
    ]
    corrections: dict[str, Correction] = {}
    for host in hosts:
        assert host.conf is not None
        reference = max(in_cluster, key=lambda other: (other is host, other.quorate), default=None)
        facts = [other.facts for other in sorted(hosts, key=lambda other: other is not host)]
        corrections[host.name] = correct(
            host.conf, is_wanted, facts, findings, reference and reference.running
        )
    changed = {name: item for name, item in corrections.items() if item.new != item.old}
    # A node whose file keeps a lower version could not start.
    is_versioned = len(changed) == len(hosts) > 1 and not any(
        item.matches_running for item in changed.values()
    )
    confs = {}
    for host in hosts:
        correction = corrections[host.name]
        text = with_next_version(correction, host.release) if is_versioned else correction.new
        conf = parse_conf(text, DEFAULT_TARGETS._replace(corosync=host.release))
        if conf is None or why_rejected(text, host.release):
            return None
        confs[host.name] = conf
    cures = tuple(
        item for item in findings if any(change.cures([item]) for change in changed.values())
    )
    if not cures or group_by_conf(confs)[1:]:
        return None
    return Wanted(
        confs[min(changed)],
        {name: TextEdit(item.old, confs[name].source.data) for name, item in changed.items()},
        cures=cures,
        title=f"correct {CONF} on {listed(sorted(changed))}",
        evidence=tuple(dict.fromkeys(text for item in changed.values() for text in item.evidence)),
    )


def _is_fault(reported: Reported) -> bool:
    rule = rule_of(reported.code)
    breaks_cluster = rule and rule.causes & _BREAKS_CLUSTER and not rule.is_often_intentional
    is_shown = reported.severity > Severity.INFO
    return (
        reported.severity is Severity.ERROR
        or reported.code == FOREIGN_BINDNETADDR
        or bool(
            is_shown
            and (breaks_cluster or is_about_bindnetaddr(reported) or reported.code == _SHARED_GROUP)
        )
    )


def _is_mistake(reported: Reported) -> bool:
    return _is_fault(reported) or reported.kind is FindingKind.MISTAKE or _has_safe_fix(reported)


def _has_safe_fix(reported: Reported) -> bool:
    """Returns whether plain `check --fix` would correct a finding."""
    fix = reported.finding.fix
    return bool(
        fix and fix.applicability is Applicability.SAFE and reported.severity > Severity.INFO
    )


def _is_complete(reported: Reported) -> bool:
    """Returns whether a fix leaves no value to fill in."""
    fix = reported.finding.fix
    return bool(fix and fix.edits and (fix.evidence or has_automatic_fix(reported)))


def _is_harmless(change: CorosyncChange) -> bool:
    may_differ = change.key in {*HARMLESS_OPTIONS, TWO_NODE} or change.new is None
    return change.required_action <= (Requires.RELOAD if may_differ else Requires.NOTHING)


def _with_nodes(hosts: Sequence[LiveHost], findings: Sequence[Reported]) -> Wanted | None:
    """Returns the files for hosts without a nodelist. Only if none has a file of its own is one written."""
    cures = tuple(item for item in findings if item.code in _NO_NODELIST_CODES)
    written = new_file(hosts) if cures else None
    conf = written and parse_conf(written[0], DEFAULT_TARGETS._replace(corosync=hosts[0].release))
    if not (written and conf):
        return None
    title = written[1]
    completed: dict[str, Corosync] = {}
    for host in filter(has_own_file, hosts):
        own = with_nodelist(host, conf, _is_needed_to_start)
        if own is None:
            return None
        completed[host.name] = own
    if completed:
        if len(group_by_conf(completed)) > 1:
            return None
        conf = completed[min(completed)]
        title = f"add the nodelist to {CONF} on {listed([host.name for host in hosts])}"
    edits = {}
    for host in hosts:
        old = host.conf.source.data if host.conf else None
        edits[host.name] = TextEdit(old, completed.get(host.name, conf).source.data)
    has_key = [(len(key.nodes), key.defect) for key in key_versions(hosts)] == [(len(hosts), "")]
    needs_key = (
        conf.crypto.is_enabled and not has_key and not any(host.running.encrypts for host in hosts)
    )
    return Wanted(conf, edits, needs_key, cures, title)


def _is_needed_to_start(reported: Reported) -> bool:
    is_needed = _is_fault(reported) or reported.code == _NO_QUORUM_PROVIDER
    return is_needed and _is_complete(reported)


def _with_free_group(
    hosts: Sequence[LiveHost], findings: Sequence[Reported]
) -> tuple[Sequence[Reported], tuple[str, ...]]:
    """Adds the fix for a multicast address that another cluster uses, which needs the packets of all nodes.
    Also returns the hosts of that cluster."""
    shared = [item for item in findings if item.code == _SHARED_GROUP]
    confs = [host.conf for host in hosts if isinstance(host.conf, Corosync)]
    strangers = tuple(sorted({address for host in hosts for address in _strangers(host)}))
    is_disturbed = strangers or any(item.severity is Severity.ERROR for item in shared)
    if not (shared and is_disturbed and len(confs) == len(hosts) > 1) or any(
        map(_is_complete, shared)
    ):
        return findings, ()
    if confs[0].transport != "udp" or not confs[0].links or confs[0].links[0].broadcast:
        return findings, ()
    group = _free_group(hosts)
    evidence = (
        f"another cluster uses the multicast address, and no node has seen packets to {group}"
    )
    fixes = (
        proposed("", set_link_key(conf, 0, "mcastaddr", group), evidence)
        for conf in {conf.source.data: conf for conf in confs}.values()
    )
    with_fix = (
        item._replace(finding=item.finding._replace(fix=fix), follows_from="")
        for fix in fixes
        for item in shared
    )
    return [*(item for item in findings if item not in shared), *with_fix], strangers


def _strangers(host: LiveHost) -> Iterator[str]:
    paths = host.facts.get(PacketPaths)
    flows = paths.foreign_flows if isinstance(paths, PacketPaths) else ()
    return (flow.source for flow in flows if flow.target == host.running.multicast_address)


def _free_group(hosts: Sequence[LiveHost]) -> str:
    """Returns a multicast address that no node uses or has seen. It is derived from the addresses of the
    nodes, so that a neighbour which is repaired in the same way gets another one."""
    used = {host.running.multicast_address for host in hosts}
    for host in hosts:
        if isinstance(traffic := host.facts.get(Traffic), Traffic):
            used.update(flow.target for flow in traffic.capture.flows)
    conf = hosts[0].conf
    assert isinstance(conf, Corosync)
    entries = (node.addresses[0] for node in conf.nodes if 0 in node.addresses)
    seed = min((entry.text for entry in entries if entry.text.isascii()), default="")
    literal = parse(seed)
    family = literal.family if isinstance(literal, IpLiteral) else conf.families[0]
    groups = (str(derived_mcastaddr(seed, offset, family)) for offset in count())
    return next(group for group in groups if group not in used)
