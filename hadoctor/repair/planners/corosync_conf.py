"""Plans to reload or correct corosync.conf, which must be the same on all nodes."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from hadoctor.collect.probe.tasks.digests import key_summary
from hadoctor.command import Command, sh
from hadoctor.defect import RefusedReload
from hadoctor.edit import apply, set_value
from hadoctor.engine.fix import fix, make_checker
from hadoctor.engine.registry import select_rules
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.config_drift import Difference, differences
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.proxmox_ve import PROXMOX_CONF
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.option import Option
from hadoctor.model.options import logging, timers
from hadoctor.model.outline import outline
from hadoctor.model.reload import Requires
from hadoctor.phrase import SAME_FILE
from hadoctor.repair.planners.authkey import key_path, new_key
from hadoctor.repair.planners.cluster_context import ClusterContext, local_name
from hadoctor.repair.planners.conf_change import (
    NEW_CONF,
    ConfChange,
    change_offline,
    change_online,
    check_conf_quietly,
    conf_test_line,
    copy_to_all,
    fallback_parts,
    parse_conf,
    peer_copy,
    reads_conf,
)
from hadoctor.repair.planners.conf_drift import (
    ALL_FIXES,
    CONF_CODES,
    DRIFT,
    ConfFix,
    is_drift,
    match_running,
)
from hadoctor.repair.planners.context import Context, Repairs, repairs
from hadoctor.repair.planners.quorum_device import certificate_lines
from hadoctor.repair.planners.remote_shell import fetch, on_each, scp_host
from hadoctor.repair.planners.restarts import start_with
from hadoctor.repair.planners.script import script
from hadoctor.repair.procedure import Procedure, ProcedurePart, Script
from hadoctor.repair.rollout.actions import (
    CONF,
    Expect,
    Install,
    Need,
    Reload,
    Require,
    Start,
    TextEdit,
)
from hadoctor.source import Span
from hadoctor.syntax.corosync_tree import Section
from hadoctor.target import Targets

HARMLESS_OPTIONS = frozenset(option.path for option in (*timers.OPTIONS, *logging.OPTIONS))
"""Options that may differ between the nodes for a while. With different keys, nodes, links or
votes, a reload can split the cluster."""


@repairs(*CONF_CODES, DRIFT)
def reload_conf(
    context: Context,
    corosync: Corosync,
    running: RunningMap,
    quorum: QuorumState,
    stack: Stack | Unknown,
    cluster: ClusterContext,
    sockets: Sockets | Unknown,
) -> Repairs:
    """Makes the running corosync and its file agree. A reload needs all nodes, as each reads its own file."""
    drift = differences(corosync, running, sockets)
    refused = [item for item in context.findings if isinstance(item.finding.data, RefusedReload)]
    cures = (*filter(is_drift, context.findings), *refused)
    if not (
        cures and corosync.source.name == CONF and reads_conf(stack) and cluster.all_are_members
    ):
        return
    text = corosync.source.data
    if context.world.read(CONF) != text or _has_errors(context, corosync):
        return
    if match_running(context, text, running):
        return  # The difference is a mistake in the file, which `correct_errors` fixes.
    needs = needs_of(drift)
    warning = _warning_about_drift(context, corosync, drift)
    shared = [diff for diff in drift if not _is_harmless(diff.option)]
    if needs is Requires.RELOAD and not warning and not shared and _can_reload(context, quorum):
        same_file = Install(cluster.nodes, CONF, TextEdit(text, text))
        yield context.procedure(
            "reload corosync.conf on all nodes at once",
            "each node reads its own corosync.conf and key, which must be compared first",
            script(
                cluster, Require(Need.MEMBERS, cluster.nodes), same_file, Reload(cluster.nodes[0])
            ),
            cures=cures,
        )
    elif warning or shared or needs is not Requires.RELOAD:
        yield context.procedure(
            f"decide which is right: {CONF} or the running configuration",
            "hadoctor cannot know whether this change is wanted",
            *(f"  {diff}" for diff in drift[:5]),
            *([f"First see {warning.code}."] if warning else []),
            *_choice_parts(
                cluster,
                ConfChange(text, text, needs, context.targets.corosync),
                doubted=bool(warning),
            ),
            cures=cures,
        )._replace(job_title=f"make {CONF} and the running configuration agree")


def _is_harmless(option: Option | None) -> bool:
    # An unknown key has no effect.
    return option is None or option.path in HARMLESS_OPTIONS


def _has_errors(context: Context, corosync: Corosync) -> bool:
    return any(
        reported.severity is Severity.ERROR and reported.finding.at.source is corosync.source
        for reported in context.related
    )


def _warning_about_drift(
    context: Context, corosync: Corosync, diff: tuple[Difference, ...]
) -> Reported | None:
    """Returns a warning about a section that the reload would change."""
    sections = {difference.key.partition(".")[0] for difference in diff}
    for item in context.related:
        at = item.finding.at
        relevant = item.severity >= Severity.WARNING and item.code.startswith(("COR", "TOT", "QUO"))
        if relevant and at.source is corosync.source and sections & {*_section(corosync, at)}:
            return item
    return None


def _section(corosync: Corosync, at: Span) -> Iterator[str]:
    for place in outline(corosync.document):
        node = place.node
        if isinstance(node, Section) and not place.path and node.start <= at.start < node.close_end:
            yield node.name


def _choice_parts(
    cluster: ClusterContext, change: ConfChange, *, doubted: bool
) -> Iterator[ProcedurePart]:
    """Yields the steps for both cases: the file is wrong, or it is right. If a rule warns about the file
    (`doubted`), hadoctor may only restore it from another node; otherwise it may only activate it."""
    if cluster.proxmox:
        yield sh("If it differs from {0}, only run: cp {0} {1}", cluster.conf_path, CONF)
        yield "If they are the same, reload it: corosync-cfgtool -R"
    elif cluster.peers:
        restore = script(cluster, peer_copy(cluster, change.corosync))
        yield "If the file is wrong, only copy it from another node."
        yield restore.after_human_check() if doubted else restore.for_human_only()
        yield "If the file is right, copy it to all nodes and continue below:"
        yield "  " + on_each(cluster.peers, sh("scp {0} {1}:{0}", CONF, scp_host(cluster.peers)))
    for part in change_online(cluster, change):
        yield part._replace(rollout=None) if doubted and isinstance(part, Script) else part


def _can_reload(context: Context, quorum: QuorumState) -> bool:
    result = check_conf_quietly(context.world, context.targets.corosync)
    return quorum.quorate and not isinstance(result, Unknown) and result.ok


_FETCH_CONF = fetch((), CONF, NEW_CONF, "NODE")
_AUTOMATIC_FIXES = frozenset({Applicability.SAFE, Applicability.UNSAFE})


@repairs(*CONF_CODES, DRIFT)
def correct_errors(
    context: Context,
    conf: CorosyncFile,
    running: RunningMap | Unknown,
    stack: Stack,
    cluster: ClusterContext,
    interfaces: Interfaces | Unknown,
    identity: Identity | Unknown,
    names: Names | Unknown,
) -> Repairs:
    data = conf.source.data
    if conf.source.name != CONF or context.world.read(CONF) != data or not reads_conf(stack):
        return
    if stack.corosync is None:
        fatal = tuple(
            error for error in file_findings(context, conf, Severity.ERROR) if error.finding.blocks
        )
        if fatal:
            fixed = _best_fix(context, data, fatal, cluster)
            model = parse_conf(fixed.new, context.targets)
            if model and not cluster.peers:
                # The nodes can only be read from the corrected file.
                local = local_name(model, interfaces, identity, names)
                others = tuple(node.label for node in model.nodes if node.label != local)
                cluster = cluster._replace(local=local, peers=others if local else ())
            yield context.procedure(
                f"restore a valid {CONF}",
                SAME_FILE,
                *_start_parts(context, fixed, fatal, cluster),
                cures=fatal,
            )
    elif isinstance(running, RunningMap) and cluster.all_are_members:
        yield from _fix_online(context, conf, running, stack, cluster)


def _fix_online(
    context: Context, conf: CorosyncFile, running: RunningMap, stack: Stack, cluster: ClusterContext
) -> Repairs:
    data = conf.source.data
    findings = file_findings(context, conf, Severity.ERROR)
    fixed = match_running(context, data, running) or (
        apply_fixes(context, data, findings, cluster) if findings else None
    )
    cures = fixed.cures(context.findings) if fixed else ()
    if fixed and cures:
        # If the fix restores the running values, other nodes may have the right file.
        other = _copy_parts(context, cluster) if fixed.matches_running else ()
        yield change_procedure(context, fixed, cures, running, stack, cluster, *other)
    elif findings:
        yield context.procedure(
            f"correct {CONF}",
            "hadoctor cannot know the right values",
            *_copy_parts(context, cluster),
            f"If all nodes have this error, correct {cluster.conf_hint} by hand.",
            cures=findings,
        )


def _copy_parts(context: Context, cluster: ClusterContext) -> Iterator[ProcedurePart]:
    if cluster.proxmox:
        yield f"If {PROXMOX_CONF} does not have this error, only run:"
        yield f"  cp {PROXMOX_CONF} {CONF}"
    elif cluster.peers:
        yield f"If another node has a {CONF} without this error, copy it from there:"
        yield script(cluster, peer_copy(cluster, context.targets.corosync))
    else:
        yield "If this node belongs to a larger cluster, copy the file of another node and restart:"
        yield sh(
            "  {} && {} && systemctl stop corosync && {}",
            _FETCH_CONF,
            _install_command(context),
            cluster.start,
        )


def file_findings(
    context: Context, conf: CorosyncFile, min_severity: Severity
) -> tuple[Reported, ...]:
    """Returns the findings that follow from the file's text alone. An edit may not fix the others."""
    source = conf.source
    in_file = [item for item in context.findings if item.finding.at.source.name == source.name]
    in_file = [item for item in in_file if item.severity >= min_severity]
    check = make_checker(CONF, select_rules((), ()), context.targets)
    codes = {reported.code for reported in check(source.data).findings} if in_file else set()
    return tuple(item for item in in_file if item.code in codes)


def _best_fix(
    context: Context, data: bytes, cures: tuple[Reported, ...], cluster: ClusterContext
) -> ConfFix:
    """Returns the corrected text. Uses the uncertain fixes only if nothing else helps."""
    fixed = apply_fixes(context, data, cures, cluster)
    return fixed if fixed.cures(cures) else apply_fixes(context, data, cures, cluster, ALL_FIXES)


def apply_fixes(
    context: Context,
    data: bytes,
    findings: tuple[Reported, ...],
    cluster: ClusterContext,
    kinds: frozenset[Applicability] = _AUTOMATIC_FIXES,
) -> ConfFix:
    """Returns the text with the fixes of these findings, and with a higher config_version if it is set."""
    # Check it under its real path, as some fixes differ for the file of Proxmox VE.
    check = make_checker(cluster.conf_path, select_rules((), ()), context.targets)
    wanted = {(reported.code, reported.severity) for reported in findings}
    before = check(data)
    result = fix(data, check, kinds, lambda item, _, after: (item.code, item.severity) in wanted)
    return ConfFix(
        data, with_next_version(context.targets, data, result.data), before, result.report
    )


def with_next_version(targets: Targets, data: bytes, after: bytes) -> bytes:
    """Returns the changed text `after`, with a higher config_version than `data` if that has one."""
    model = parse_conf(data, targets)
    version = model.entry("totem.config_version") if model else None
    new = parse_conf(after, targets)
    entry = new.entry("totem.config_version") if new else None
    if version and version.number is not None and entry and after != data:
        after = apply(after, [set_value(entry.pair, str(version.number + 1))])
    return after


def change_procedure(
    context: Context,
    fixed: ConfFix,
    cures: tuple[Reported, ...],
    running: RunningMap,
    stack: Stack,
    cluster: ClusterContext,
    *first: ProcedurePart,
) -> Procedure:
    new = parse_conf(fixed.new, context.targets)
    change = _change(context, fixed, needs_of(differences(new, running) if new else ()), cluster)
    verb = "correct" if fixed.matches_running else "change"
    procedure = context.procedure(
        f"{verb} {cluster.conf_path}{'' if cluster.proxmox else ' on all nodes'}",
        SAME_FILE,
        *first,
        *(["If all nodes have this error, correct it on all nodes:"] if first else []),
        *(certificates := [*_certificate_lines(context, fixed, stack, cluster)]),
        *change_online(cluster, change),
        cures=cures,
    )
    # Another host must sign the certificates.
    return procedure._replace(rollouts=()) if certificates else procedure


def needs_of(drift: tuple[Difference, ...]) -> Requires:
    """Returns the action (reload, restart or full stop) that makes these differences take effect."""
    return max([Requires.RELOAD, *(diff.required_action for diff in drift)])


def _change(
    context: Context, fixed: ConfFix, needs: Requires, cluster: ClusterContext
) -> ConfChange:
    before, new = (parse_conf(text, context.targets) for text in (fixed.old, fixed.new))
    change = ConfChange(fixed.old, fixed.new, needs, context.targets.corosync)
    if not (before and new and _needs_key(before, new)):
        return change
    key = context.world.on_node(key_summary, key_path(new))
    if isinstance(key, Unknown) or not key.digest or key.printable or cluster.proxmox:
        return change._replace(preparations=(new_key(new, cluster),))
    same_key = Expect(cluster.nodes, ("sha256sum", key_path(new)), key.digest)
    return change._replace(preparations=(same_key,), fallback=(new_key(new, cluster),))


def _certificate_lines(
    context: Context, fixed: ConfFix, stack: Stack, cluster: ClusterContext
) -> Iterator[str]:
    """Yields the lines that create certificates, if the quorum device needs them only with the new file."""
    before, new = (parse_conf(text, context.targets) for text in (fixed.old, fixed.new))
    tls = "quorum.device.net.tls"
    lacks_certificates = cluster.has_quorum_device and not stack.has_qdevice_certificates
    if lacks_certificates and before and new and new.text(tls) != before.text(tls):
        yield from certificate_lines(new, cluster)


def _needs_key(before: Corosync, new: Corosync) -> bool:
    """Returns whether only the new file makes corosync read a key: corosync 3 does so only with knet."""
    encrypts = before.transport == "knet" or before.target.before("3.0")
    return new.crypto.is_enabled and not (before.crypto.is_enabled and encrypts)


def _start_parts(
    context: Context, fixed: ConfFix, cures: tuple[Reported, ...], cluster: ClusterContext
) -> Iterator[ProcedurePart]:
    """Yields the steps for a file that corosync rejects. A node on which it runs has a valid file."""
    if cluster.proxmox:
        yield f"$ diff {PROXMOX_CONF} {CONF}"
        yield "If they differ, use the one from Proxmox VE:"
        yield f"  cp {PROXMOX_CONF} {CONF} && {cluster.start}"
        yield f"If not, correct {cluster.conf_hint} on a node that has quorum. Then copy it here as above."
        return
    if not cluster.all_nodes:
        yield "This file names no node. Copy the file from one where corosync runs, or from a backup:"
        yield f"  {_FETCH_CONF} && {_install_command(context)} && {cluster.start}"
        yield "If there is none, write a new one: hadoctor generate"
        return
    if cluster.peers:
        yield from copy_and_start(context, cluster)
    if fixed.cures(cures):
        needed = _change(context, fixed, Requires.FULL_STOP, cluster)
        change = change_offline(cluster, needed)
        if all(
            hit.finding.fix and hit.finding.fix.applicability in _AUTOMATIC_FIXES for hit in cures
        ):
            yield "If it runs on no node, change the file on all nodes:"
            yield change
            yield from fallback_parts(needed, partial(change_offline, cluster))
            yield from _start_here(context, fixed, cluster)
        else:
            yield "If it runs on no node, this change is probably right. Check it, then change all nodes:"
            yield change.for_human_only()
        return
    yield f"If it runs on no node, correct {CONF} here:"
    yield from dict.fromkeys(
        f"  line {hit.finding.at.line}: {hit.finding.fix.title}" for hit in cures if hit.finding.fix
    )
    yield "Then copy it to all nodes and start them:"
    yield copy_to_all(cluster, context.targets.corosync)


def _start_here(
    context: Context, fixed: ConfFix, cluster: ClusterContext
) -> Iterator[ProcedurePart]:
    """Yields a rollout that starts only this node. Other nodes, which started before the file was
    damaged, keep running, provided that the gate finds that the corrected file fits their settings."""
    change = _change(context, fixed, Requires.NOTHING, cluster)
    if cluster.peers and not change.preparations:
        local = (cluster.local,)
        actions = Require(Need.DOWN, local), change.as_install(cluster), Start(local, cluster.units)
        yield Script((), script(cluster, *actions).rollout)


def copy_and_start(context: Context, cluster: ClusterContext) -> tuple[str, Script]:
    return (
        "If corosync runs on another node, copy the file from there:",
        script(cluster, *start_with(cluster, peer_copy(cluster, context.targets.corosync))),
    )


def _install_command(context: Context) -> Command:
    return sh("{} && mv {} {}", conf_test_line(NEW_CONF, context.targets.corosync), NEW_CONF, CONF)
