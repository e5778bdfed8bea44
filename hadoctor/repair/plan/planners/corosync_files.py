"""Plans corosync.conf and the key from the view of one node, with the commands for a person.

One node cannot tell whether the others have the same mistake. So a procedure has a part for each case, and
the steps of each part first check that it applies."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.collect.probe.conf_test import check_conf_quietly
from hadoctor.collect.probe.tasks.digests import key_summary
from hadoctor.collect.probe.world import CommandResult, World
from hadoctor.command import Command, instruction, sh
from hadoctor.defect import Drift, RefusedReload
from hadoctor.facts import Unknown
from hadoctor.facts.node.config_drift import Difference, running_configuration
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.proxmox_ve import NEW_CONF, PROXMOX_CONF
from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.finding import Reported, Severity
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.model.outline import outline
from hadoctor.model.reload import Requires
from hadoctor.phrase import FIX_COMMAND, SAME_FILE
from hadoctor.repair.choose.correction import (
    CONF_CODES,
    Correction,
    correct,
    has_automatic_fix,
    is_drift,
    place_of,
    with_next_version,
)
from hadoctor.repair.choose.lost_peers import intended_cluster
from hadoctor.repair.choose.wanted import NEW_KEY_TITLE, NO_KEY_CODES, Wanted
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.conf_checks import (
    TWO_NODE,
    check_conf,
    conf_test,
    may_differ,
    parse_conf,
)
from hadoctor.repair.observe.hosts import LiveHost, Observed, assume_alike, is_editable
from hadoctor.repair.plan.activation import (
    KEY_MODE,
    converge,
    installs,
    key_path,
    need_for_key,
    needs_of,
)
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.healthy_peers import HealthyPeers
from hadoctor.repair.plan.node_steps import NodeSteps
from hadoctor.repair.plan.planners.quorum_device import certificate_lines
from hadoctor.repair.plan.script import script
from hadoctor.repair.work.actions import (
    CONF,
    Action,
    Expect,
    Install,
    Need,
    PeerCopy,
    Require,
    Start,
    TextEdit,
)
from hadoctor.repair.work.file_copy import fetch, send
from hadoctor.repair.work.procedure import ProcedurePart, Script, stopping_corosync
from hadoctor.repair.work.step import FILE_ARG, check_command
from hadoctor.source import Span
from hadoctor.syntax.corosync_tree import Section
from hadoctor.target import Target

_DRIFT = "RUN003"  # the rule for a file that differs from the running configuration
_RUNTIME_CODES = ("RUN", "FW")
_NEW_CONF = f"{CONF}.new"


@repairs(*CONF_CODES, _DRIFT)
def reload_conf(
    context: Context,
    host: LiveHost,
    corosync: Corosync,
    cluster: ClusterContext,
    peers: HealthyPeers,
) -> Repairs:
    """Makes the running corosync and its file agree. A reload needs all nodes, as each reads its own file."""
    cures = tuple(
        item for item in context.findings if isinstance(item.finding.data, (Drift, RefusedReload))
    )
    text, drift = corosync.source.data, host.drift(corosync)
    if (
        not (cures and cluster.all_are_members and is_editable(host, context.world))
        or drift is None
    ):
        return
    # Only another node may see that the file is wrong, such as the one whose address it has.
    errors = (
        item
        for item in (*context.related, *peers.cluster_findings)
        if item.severity is Severity.ERROR and item.within((*CONF_CODES, _DRIFT))
    )
    if (
        any(item.finding.at.source.name.endswith(CONF) for item in errors)
        or _correct(context, host, cluster, ()).matches_running
    ):
        return
    warning, wanted = (
        _warning_about_drift(context, host, corosync, drift),
        _everywhere(cluster, corosync, text),
    )
    if warning or not all(may_differ(item) and item.key != TWO_NODE for item in drift):
        yield context.procedure(
            f"decide which is right: {CONF} or the running configuration",
            "hadoctor cannot know whether this change is wanted",
            *(f"  {item}" for item in drift[:5]),
            *([f"First see {warning.code}."] if warning else []),
            *_choice_parts(assume_alike(host, cluster), wanted, doubted=bool(warning)),
            cures=cures,
        )._replace(
            job_title=_title_for_drift(drift, restores=bool(warning)),
            evidence=tuple(map(str, drift)),
        )
    elif (
        host.quorate
        and isinstance(test := check_conf_quietly(context.world, host.release), CommandResult)
        and test.ok
    ):
        observed, same_file = (
            assume_alike(host, cluster),
            Install(cluster.nodes, CONF, TextEdit(text, text)),
        )
        yield context.procedure(
            "reload corosync.conf on all nodes at once",
            "each node reads its own corosync.conf and key, which must be compared first",
            script(
                cluster,
                *converge(observed, dict.fromkeys(cluster.nodes, Requires.RELOAD), [same_file]),
            ),
            cures=cures,
        )


@repairs(*CONF_CODES, _DRIFT)
def correct_errors(context: Context, host: LiveHost, cluster: ClusterContext) -> Repairs:
    """Corrects the errors in corosync.conf. If that file lists no nodes although corosync 3 needs them,
    the nodes that get the correction are a guess."""
    lists_no_nodes = isinstance(host.conf, Corosync) and not host.conf.nodes
    is_guess = lists_no_nodes and host.release.since("3.0")
    for correction in _corrections(context, host, cluster):
        yield correction._replace(is_proposed=True) if is_guess else correction


def _corrections(context: Context, host: LiveHost, cluster: ClusterContext) -> Repairs:
    if not is_editable(host, context.world):
        return
    errors = _in_text(context, host, Severity.ERROR)
    if host.is_down and (fatal := tuple(error for error in errors if error.finding.blocks)):
        if cluster.proxmox:
            return  # The diagnosis has the steps, as they depend on which copy can be written.
        if not cluster.peers:
            cluster = intended_cluster(host.facts)._replace(has_ssh=cluster.has_ssh)
        yield context.procedure(
            f"restore a valid {CONF}",
            SAME_FILE,
            *_start_parts(context, host, cluster, fatal),
            cures=fatal,
        )
    elif cluster.all_are_members:
        correction = _correct(context, host, cluster, errors)
        # Where only the host speaks against the file, the host may be wrong instead.
        in_text = _in_text(context, host, Severity.INFO)
        if cures := correction.cures(
            item for item in context.findings if is_drift(item) or item in in_text
        ):
            yield from _change(context._replace(findings=cures), host, cluster, correction)
        elif errors:
            yield context.procedure(
                f"correct {CONF}",
                "hadoctor cannot know the right values",
                *_copy_parts(cluster, host.release),
                f"If all nodes have this error, correct {cluster.conf_hint} manually.",
                cures=errors,
            )


@repairs(*NO_KEY_CODES)
def get_key(
    context: Context, host: LiveHost, corosync: Corosync, cluster: ClusterContext
) -> Repairs:
    """Replaces a missing or truncated key with that of a node on which corosync runs."""
    if (
        not cluster.peers
        or key_path(corosync).endswith("/")
        or isinstance(host.facts.get(Stack), Unknown)
    ):
        return
    copy = Install((cluster.local,), key_path(corosync), PeerCopy(cluster.peers), access=KEY_MODE)
    parts: list[ProcedurePart] = [script(cluster, copy)]
    if host.is_down:
        create = _script(assume_alike(host, cluster), Wanted(corosync, new_key=True))
        parts = [
            _start_with(cluster, copy),
            "If no other node has a usable key, create one for all:",
            create,
        ]
    procedure = context.procedure(
        "copy the key from another node", "the key must come from another node", *parts
    )
    if not cluster.has_ssh:
        lines = (
            *script(cluster, copy).steps,
            instruction(
                "first create it on one",
                sh("corosync-keygen -k {}", copy.path),
                condition="If no node has a key",
            ),
            instruction("Then repair again", FIX_COMMAND),
        )
        procedure = procedure._replace(steps=lines, steps_with_standby=())
    yield procedure


@repairs("SEC007")
def replace_weak_key(
    context: Context, host: LiveHost, corosync: Corosync, cluster: ClusterContext
) -> Repairs:
    """Creates a new key for all nodes. This can wait until all are online."""
    if cluster.all_are_members:
        observed, needs = (
            assume_alike(host, cluster),
            dict.fromkeys(cluster.nodes, need_for_key(corosync)),
        )
        actions = converge(observed, needs, installs(observed, Wanted(corosync, new_key=True)))
        yield context.procedure(
            NEW_KEY_TITLE,
            "all nodes need it at the same time",
            script(cluster, *actions),
        )


@repairs(*CONF_CODES, *_RUNTIME_CODES)
def improve_conf(context: Context, host: LiveHost, cluster: ClusterContext) -> Repairs:
    if _can_improve(context, host, cluster) and (
        findings := _in_text(context, host, Severity.INFO)
    ):
        yield from _change(
            context, host, cluster, _correct(context, host, cluster, findings, restores=False)
        )


@repairs(*CONF_CODES, *_RUNTIME_CODES, upgrade=True)
def prepare_upgrade(
    context: Context, host: LiveHost, conf: CorosyncFile, cluster: ClusterContext
) -> Repairs:
    """Makes all edits for an upgrade in one change, as each change may need a restart."""
    if _can_improve(context, host, cluster):
        places = {
            place_of(item)
            for item in context.findings
            if item.finding.fix and not item.finding.fix.evidence
        }
        correction = correct(
            conf,
            lambda item: place_of(item) in places,
            diagnosed=context.findings,
            path=cluster.conf_path,
        )
        yield from _change(context, host, cluster, correction)


def copy_and_start(cluster: ClusterContext, release: Target) -> tuple[str, Script]:
    return "If corosync is running on another node, copy the file from there:", _start_with(
        cluster, _peer_copy(cluster, release)
    )


def _can_improve(context: Context, host: LiveHost, cluster: ClusterContext) -> bool:
    """Returns whether the cluster is healthy enough for a change that can wait."""
    is_broken = any(
        item.severity is Severity.ERROR
        if item.finding.at.source.name == CONF
        else item.severity >= Severity.WARNING and item.code.startswith(_RUNTIME_CODES)
        for item in context.related
    )
    return not is_broken and cluster.all_are_members and is_editable(host, context.world)


def _in_text(context: Context, host: LiveHost, lowest: Severity) -> tuple[Reported, ...]:
    """Returns the findings that follow from the file's text alone."""
    in_file = [
        item
        for item in context.findings
        if item.finding.at.source.name == CONF and item.severity >= lowest
    ]
    known = check_conf(host.conf.source.data, host.release) if in_file and host.conf else ()
    return tuple(item for item in in_file if item.code in {other.code for other in known})


def _correct(
    context: Context,
    host: LiveHost,
    cluster: ClusterContext,
    findings: Sequence[Reported],
    *,
    restores: bool = True,
) -> Correction:
    """Returns the correction that needs no guess: the running values, or the fixes of `check --fix`."""
    assert host.conf is not None
    kinds = {(item.code, item.severity) for item in findings}
    return correct(
        host.conf,
        lambda item: has_automatic_fix(item) and (item.code, item.severity) in kinds,
        diagnosed=[
            item for item in context.related if restores and item.severity is Severity.ERROR
        ],
        running=host.running if restores else None,
        path=cluster.conf_path,
    )


def _everywhere(cluster: ClusterContext, conf: Corosync, old: bytes) -> Wanted:
    return Wanted(conf, dict.fromkeys(cluster.nodes, TextEdit(old, conf.source.data)))


def _change(
    context: Context, host: LiveHost, cluster: ClusterContext, correction: Correction
) -> Repairs:
    """Yields the procedure for a correction while all nodes are members."""
    conf = parse_conf(with_next_version(correction, host.release), context.targets)
    if conf is None or not (cures := correction.cures(context.findings)):
        return
    first: list[ProcedurePart] = []
    if correction.matches_running:
        first = [
            *_copy_parts(cluster, host.release),
            "If all nodes have this error, correct it on all nodes:",
        ]
    stack, tls = host.facts.get(Stack), "quorum.device.net.tls"
    has_none = (
        cluster.has_quorum_device
        and isinstance(stack, Stack)
        and not stack.has_qdevice_certificates
    )
    needs_certificates = has_none and host.conf and conf.text(tls) != host.conf.text(tls)
    procedure = context.procedure(
        f"{'correct' if first else 'change'} {cluster.conf_path}{'' if cluster.proxmox else ' on all nodes'}",
        SAME_FILE,
        *first,
        *(certificate_lines(conf, cluster) if needs_certificates else ()),
        *_with_key(
            context.world, assume_alike(host, cluster), _everywhere(cluster, conf, correction.old)
        ),
        cures=cures,
    )
    # Another host must sign the certificates.
    yield procedure._replace(rollouts=()) if needs_certificates else procedure


def _script(
    observed: Observed, wanted: Wanted, *checks: Action, start: tuple[str, ...] = ()
) -> Script:
    if observed.cluster.proxmox and wanted.edits:
        lines = tuple(_proxmox_lines(observed, wanted))
        if max(needs_of(observed.hosts, wanted.conf).values()) < Requires.ROLLING_RESTART:
            return Script(lines, None)
        restart = "For the change to take effect, restart corosync on all nodes."
        return stopping_corosync(*lines, restart)
    needs = needs_of(observed.hosts, wanted.conf, Requires.RELOAD)
    membership, *actions = converge(
        observed, needs, installs(observed, wanted), start or observed.down
    )
    return script(observed.cluster, membership, *checks, *actions)


def _with_key(world: World, observed: Observed, wanted: Wanted) -> Iterator[ProcedurePart]:
    """Yields the change. If only the new file needs a key, the nodes must share one, or get one."""
    if not _needs_key(observed.hosts[0].conf, wanted.conf):
        yield _script(observed, wanted)
        return
    path, create = key_path(wanted.conf), _script(observed, wanted._replace(new_key=True))
    key = world.on_node(key_summary, path)
    if isinstance(key, Unknown) or not key.digest or key.printable or observed.cluster.proxmox:
        yield create
        return
    yield _script(observed, wanted, Expect(observed.cluster.nodes, ("sha256sum", path), key.digest))
    yield (
        "If the check shows that another node does not have this node's authkey, copy the key"
        " there first."
    )
    yield Script((), create.rollout)


def _needs_key(before: CorosyncFile | None, new: Corosync) -> bool:
    """Returns whether only the new file makes corosync read a key: corosync 3 does so only with knet."""
    if not (isinstance(before, Corosync) and new.crypto.is_enabled):
        return False
    return not (
        before.crypto.is_enabled and (before.transport == "knet" or before.target.before("3.0"))
    )


def _start_parts(
    context: Context, host: LiveHost, cluster: ClusterContext, fatal: tuple[Reported, ...]
) -> Iterator[ProcedurePart]:
    """Yields the steps for a file that corosync rejects. A node on which it runs has a valid file."""
    assert host.conf is not None
    if not cluster.all_nodes:
        yield instruction(
            "This file lists no nodes. Copy the file from a node where corosync is running, or from a backup",
            sh("{} && {}", _fetch_line(host.release), cluster.start),
        )
        yield instruction("write a new one", sh("hadoctor generate"), condition="If there is none")
        return
    if cluster.peers:
        yield from copy_and_start(cluster, host.release)
    is_certain, codes = all(map(has_automatic_fix, fatal)), {item.code for item in fatal}
    correction = (
        _correct(context, host, cluster, fatal)
        if is_certain
        else correct(host.conf, lambda item: item.code in codes)
    )
    conf = parse_conf(with_next_version(correction, host.release), context.targets)
    if conf is None or not correction.cures(fatal):
        yield f"If corosync is not running on any node, correct {CONF} here:"
        yield from dict.fromkeys(
            f"  line {item.finding.at.line}: {item.finding.fix.title}"
            for item in fatal
            if item.finding.fix
        )
        yield "Then copy it to all nodes and start them:"
        yield from _copy_to_all(cluster, host.release)
        return
    observed, wanted = assume_alike(host, cluster), _everywhere(cluster, conf, correction.old)
    parts = _with_key(context.world, observed, wanted)
    if not is_certain:
        yield (
            "If corosync is not running on any node, this change is probably right. Check it,"
            " then change all nodes:"
        )
        yield from (part.for_human_only() for part in parts if isinstance(part, Script))
        return
    yield "If corosync is not running on any node, change the file on all nodes:"
    yield from parts
    if cluster.peers and not _needs_key(host.conf, conf):
        # Nodes that started before the file was damaged keep running, if the gate finds that it fits them.
        yield Script((), _script(observed, wanted, start=(cluster.local,)).rollout)


def _title_for_drift(drift: Sequence[Difference], *, restores: bool) -> str:
    """Returns what hadoctor does about a file that differs from the running configuration. It names the
    difference that needs the most disruptive step."""
    if restores:
        return f"restore {CONF} from another node"
    if not drift:
        return f"reload corosync with the new {CONF}"
    main = max(drift, key=lambda difference: difference.required_action)
    verb = "reload" if main.reloadable else "restart"
    values = f"{main.running or 'not set'} → {main.written or 'not set'}"
    return f"{verb} corosync with the new {CONF} ({main.key}: {values})"


def _choice_parts(observed: Observed, wanted: Wanted, *, doubted: bool) -> Iterator[ProcedurePart]:
    """Yields the steps for both cases: the file is wrong, or it is right. If a rule warns about the file
    (`doubted`), hadoctor may only restore it from another node; otherwise it may only activate it."""
    cluster, activation = observed.cluster, _script(observed, wanted)
    if cluster.proxmox:
        yield instruction(
            "only run",
            sh("cp {} {}", cluster.conf_path, CONF),
            condition=f"If it differs from {cluster.conf_path}",
        )
        yield instruction("reload it", sh("corosync-cfgtool -R"), condition="If they are the same")
    elif cluster.peers:
        restore = script(cluster, _peer_copy(cluster, wanted.conf.target))
        yield "If the file is wrong, only copy it from another node."
        yield restore.after_human_check() if doubted else restore.for_human_only()
        yield instruction(
            "If the file is right, copy it to all nodes and continue below",
            *(send(peer, CONF) for peer in cluster.peers),
        )
    yield activation._replace(rollout=None) if doubted else activation


def _copy_parts(cluster: ClusterContext, release: Target) -> Iterator[ProcedurePart]:
    if cluster.proxmox:
        yield instruction(
            f"If {PROXMOX_CONF} does not have this error, only run",
            sh("cp {} {}", PROXMOX_CONF, CONF),
        )
    elif cluster.peers:
        yield f"If another node has a {CONF} without this error, copy it from there:"
        yield script(cluster, _peer_copy(cluster, release))
    else:
        step = instruction(
            "If this node belongs to a larger cluster, copy the file from another node and restart",
            sh("{} && systemctl stop corosync && {}", _fetch_line(release), cluster.start),
        )
        yield stopping_corosync(step)


def _peer_copy(cluster: ClusterContext, release: Target) -> Install:
    return Install((cluster.local,), CONF, PeerCopy(cluster.peers), conf_test(FILE_ARG, release))


def _start_with(cluster: ClusterContext, file: Install) -> Script:
    return script(cluster, Require(Need.DOWN, file.nodes), file, Start(file.nodes, cluster.units))


def _fetch_line(release: Target) -> Command:
    return sh(
        "{} && {} && mv {} {}",
        fetch("NODE", CONF, _NEW_CONF),
        _test_line(_NEW_CONF, release),
        _NEW_CONF,
        CONF,
    )


def _test_line(path: str, release: Target) -> Command:
    return check_command(conf_test(FILE_ARG, release), path)


def _copy_to_all(cluster: ClusterContext, corosync: Target) -> tuple[str, ...]:
    """Returns the steps that copy this file to all stopped nodes and start them, after the user's edit."""
    steps, here = NodeSteps(cluster), [cluster.local]
    steps.add(Require(Need.DOWN, cluster.nodes))
    steps.check(here, sh("{}    # must show no error", _test_line(CONF, corosync)))
    if cluster.peers:
        steps.run(here, *(send(peer, CONF) for peer in cluster.peers))
    steps.add(Start(cluster.nodes, cluster.units))
    return Script(steps.finished(), None).after_human_check().steps


def _proxmox_lines(observed: Observed, wanted: Wanted) -> Iterator[str]:
    cluster, (*keys, file) = observed.cluster, installs(observed, wanted)
    if keys:
        yield from script(cluster, *keys).steps
    if file.keeps_text:
        return
    steps, here = NodeSteps(cluster), (cluster.local,)
    steps.add(Require(Need.MEMBERS, cluster.nodes))
    steps.check(here, sh("cmp {} {}    # must show nothing", PROXMOX_CONF, CONF))
    # The new file is prepared outside /etc/pve, which may be read-only.
    steps.prepare(file._replace(nodes=here))
    steps.test(file._replace(nodes=here))
    if isinstance(edit := file.content, TextEdit) and cluster.peers:
        unchanged = TextEdit(edit.before, edit.before or b"")
        steps.prepare(Install(cluster.peers, CONF, unchanged))
    yield f"Change {PROXMOX_CONF}. Proxmox VE copies it to all nodes."
    if cluster.quorum and not cluster.quorum.quorate:
        yield "Without quorum, /etc/pve is read-only. So the steps expect only the votes that all nodes have."
        steps.run(here, sh("corosync-quorumtool -e {} && sleep 2", cluster.quorum.total))
    steps.run(here, sh("cp {0} {1} && mv {1} {2}", _NEW_CONF, NEW_CONF, PROXMOX_CONF))
    yield from steps.finished()


def _warning_about_drift(
    context: Context, host: LiveHost, corosync: Corosync, diff: tuple[Difference, ...]
) -> Reported | None:
    """Returns a warning about a section that the reload would change. One that also applies to the
    running configuration does not speak against the change."""
    sections = {difference.key.partition(".")[0] for difference in diff}
    changes_token = any(difference.key == "totem.token" for difference in diff)
    in_use = running_configuration(
        corosync, host.running, host.facts.get(Sockets), host.facts.get(QuorumState)
    )
    known = {
        (old.code, old.finding.at.text) for old in check_conf(in_use.source.data, host.release)
    }
    for item in context.related:
        at = item.finding.at
        relevant = item.severity >= Severity.WARNING and item.code.startswith(("COR", "TOT", "QUO"))
        # Timers that were set manually for the old token may not suit the new one.
        is_new = (item.code, at.text) not in known or (item.code == "TOT018" and changes_token)
        if (
            relevant
            and is_new
            and at.source is corosync.source
            and sections & {*_section(corosync, at)}
        ):
            return item
    return None


def _section(corosync: Corosync, at: Span) -> Iterator[str]:
    for place in outline(corosync.document):
        node = place.node
        if isinstance(node, Section) and not place.path and node.start <= at.start < node.close_end:
            yield node.name
