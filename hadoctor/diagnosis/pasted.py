"""Diagnoses pasted text, such as status output, log lines and configuration files."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence

from hadoctor.collect.pasted.split import prints
from hadoctor.collect.snapshots import Member, Pasted, Shown, Snapshots, Wanted
from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.defect import KeptFromRunning
from hadoctor.diagnosis import run
from hadoctor.diagnosis.graph import current, role, when
from hadoctor.diagnosis.history.incident import History, Trigger
from hadoctor.diagnosis.pasted_nodes import STDIN, UNNAMED, Told, by_node, logs, members
from hadoctor.engine import Cause
from hadoctor.engine.registry import RuleSet
from hadoctor.engine.settings import Settings
from hadoctor.facts.logs.events import quotable
from hadoctor.facts.node.applications import Drbd
from hadoctor.facts.node.cluster import ClusterState, FailedOn
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.subject import Input
from hadoctor.finding import Reported, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import When
from hadoctor.source import Evidence, Span
from hadoctor.target import Targets
from hadoctor.thing import Kind


def diagnose(
    parts: Sequence[Told],
    unreadable: Sequence[Input],
    targets: Callable[[Targets], Targets],
    rules: RuleSet,
    settings: Settings,
) -> run.Diagnosis:
    """Returns the diagnosis for the parts of a pasted text, of which there must be at least one."""
    current_time = time.time()
    with_cib = dict.fromkeys(part.source.path for part in parts if part.has_cib)
    paths = tuple("-" if path == STDIN else path for path in with_cib)
    nodes = tuple(members(parts, targets, current_time))
    snapshots = Snapshots(nodes, unreadable=tuple(unreadable), paths=paths)
    report = run.diagnose(snapshots, rules, settings).report
    causes = tuple(cited(cause, parts) for cause in sorted(report.causes, key=_order))
    info_causes = (
        Cause(reported, ()) for reported in report.findings if reported.severity is Severity.INFO
    )
    infos = (cited(cause, parts).finding for cause in info_causes)
    findings = (*(reported for cause in causes for reported in cause.findings), *infos)
    # Pasted text never covers a whole cluster, so the report does not list what is missing.
    report = report._replace(causes=causes, findings=findings, unseen=())
    shown = tuple(dict.fromkeys(Shown(part.source.reader.name, part.node) for part in parts))
    pasted = Pasted(shown, wanted(causes, parts))
    return run.Diagnosis(
        report, snapshots._replace(pasted=pasted), _history(parts, nodes, current_time)
    )


def _history(parts: Sequence[Told], nodes: Sequence[Member], current_time: float) -> History | None:
    """Returns the incidents in the pasted log lines, or None if there are none."""
    node_logs = [log for log in logs(parts, current_time) if log.events]
    if not node_logs:
        return None
    from hadoctor.diagnosis.history.run import history

    confs = (node.facts.get(Corosync) for node in nodes)
    listed = (node for conf in confs if isinstance(conf, Corosync) for node in conf.nodes)
    names = {str(node.nodeid): node.label for node in listed if node.nodeid and node.nameable}
    result = history([log._replace(names=names) for log in node_logs])
    # With only a selection of lines, such incidents would repeat a finding, or present a fatal error as an
    # orderly shutdown.
    vague = Trigger.UNKNOWN, Trigger.SHUT_DOWN
    incidents = tuple(
        incident
        for incident in result.incidents
        if incident.fenced or incident.trigger not in vague
    )
    return result._replace(incidents=incidents) if incidents else None


def _order(cause: Cause) -> tuple[bool, bool]:
    """Returns a sort key: current problems, then past events, then the configuration. People paste the log
    lines that they are asking about."""
    is_current = current(cause.findings)
    return not is_current, not is_current and when(cause.finding) is not When.PAST


# Rules cite the command that a probe runs as their source. A finding about pasted text must cite the pasted
# command instead.

_PROBED = {"crm_mon -1 -r --output-as=xml": ClusterState, "drbdsetup status --json": Drbd}


def cited(cause: Cause, parts: Sequence[Told]) -> Cause:
    """Returns the cause with the pasted commands as the sources of its findings."""
    root, *consequences = (_reported(reported, parts) for reported in cause.findings)
    return cause._replace(finding=root, follows=tuple(consequences))


def _reported(reported: Reported, parts: Sequence[Told]) -> Reported:
    finding = reported.finding
    notes = tuple(note._replace(at=_place(note.at, parts)) for note in finding.notes)
    return reported._replace(finding=finding._replace(at=_place(finding.at, parts), notes=notes))


def _place(at: Span, parts: Sequence[Told]) -> Span:
    """Returns the pasted command that corresponds to `at`, or `at` itself if there is none. The quoted
    output is dropped, because it is in the format of the probe and not that of the pasted text."""
    node, colon, command = at.source.name.rpartition(":")
    if not isinstance(at.source, Evidence) or not (kind := _PROBED.get(command)):
        return at
    matches = [parsed for parsed in parts if kind in parsed.answers.facts]
    matches = matches or [parsed for parsed in parts if parsed.has_cib]
    if not matches:
        return at
    # If there are several outputs, the last one of the node counts.
    _, reader, part, _ = ([parsed for parsed in matches if parsed.node == node] or matches)[
        -1
    ].source
    return evidence(node + colon + (quotable(part.command) or reader.name))


# Asking for more output.

_COROSYNC = sh("journalctl -u corosync -n 200")
_PACEMAKER = sh("journalctl -u pacemaker -n 200")
_LINKS = sh("corosync-cfgtool -s")
_OF_NETWORK = (
    Condition.LINK_DOWN
    | Condition.PACKETS_LOST
    | Condition.LARGE_PACKETS_LOST
    | Condition.RING_UNSTABLE
)
DECISIVE = (
    (Condition.FENCED, (sh("journalctl -b -1 -n 200"),)),
    (
        Condition.QDEVICE_LOST,
        (sh("corosync-qdevice-tool -s -v"), sh("journalctl -u corosync-qdevice -n 50")),
    ),
    (Condition.NODE_ABSENT | Condition.NO_RING | Condition.NODE_UNCLEAN, (_COROSYNC, _LINKS)),
    (Condition.NO_QUORUM, (sh("corosync-quorumtool -s"), _LINKS, _COROSYNC)),
    (_OF_NETWORK, (_LINKS, sh("ip addr"), _COROSYNC)),
    (Condition.PACKETS_REJECTED, (sh("cat /etc/corosync/corosync.conf"),)),
    (Condition.COROSYNC_DOWN | Condition.COROSYNC_SILENT | Condition.COROSYNC_LOST, (_COROSYNC,)),
    (Condition.SBD_DOWN, (sh("journalctl -u sbd -n 50"),)),
    (
        Condition.PACEMAKER_DOWN
        | Condition.PACEMAKER_FAILING
        | Condition.NO_DC
        | Condition.NOT_JOINED,
        (_PACEMAKER,),
    ),
    (Condition.FENCING_BROKEN | Condition.RESOURCE_FAULTY, (_PACEMAKER, sh("cibadmin --query"))),
    (Condition.RESOURCE_STOPPED, (sh("cibadmin --query"), _PACEMAKER)),
)
"""For each symptom, the commands whose output would show its cause; the most useful first."""
MOST = 2
BESIDE_PACEMAKER = ("RUN051", "RUN052", "RUN053", "RUN292")
"""The rules about DRBD and Proxmox HA, whose findings suggest their own next command."""


def wanted(causes: Sequence[Cause], parts: Sequence[Told]) -> tuple[Wanted, ...]:
    """Returns the commands whose output the user should paste next, except those already pasted. Returns
    none if the first finding is a cause and not just a symptom."""
    if not causes or (root_role := role(causes[0].finding)).causes:
        return ()
    finding, nodes = causes[0].finding, by_node(parts)
    data = finding.finding.data
    if finding.code in BESIDE_PACEMAKER or (isinstance(data, KeptFromRunning) and data.explained):
        return ()
    about = (component.name for component in finding.finding.about if component.kind is Kind.NODE)
    failed = data.nodes if isinstance(data, FailedOn) else ()
    named = (name.partition(".")[0] for name in (*about, *failed))
    node = next(named, "") or next(iter(finding.on or nodes))
    node = "" if node == UNNAMED else node
    pasted = {part.source.reader.name: part.source.reader for part in nodes.get(node, ())}.values()
    commands = dict.fromkeys(
        line for shows, lines in DECISIVE if shows & root_role.shows for line in lines
    )
    new = [line for line in commands if not any(prints(reader, line) for reader in pasted)]
    return tuple(Wanted(line, node) for line in new[:MOST])
