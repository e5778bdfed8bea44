"""From the parts of a pasted text to their diagnosis."""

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
    every: Sequence[Told],
    unreadable: Sequence[Input],
    targets: Callable[[Targets], Targets],
    rules: RuleSet,
    settings: Settings,
) -> run.Diagnosis:
    """Needs at least one part."""
    now = time.time()
    with_cib = dict.fromkeys(one.found.path for one in every if one.has_cib)
    paths = tuple("-" if one == STDIN else one for one in with_cib)
    nodes = tuple(members(every, targets, now))
    snapshots = Snapshots(nodes, unreadable=tuple(unreadable), paths=paths)
    report = run.diagnose(snapshots, rules, settings).report
    causes = tuple(cited(cause, every) for cause in sorted(report.causes, key=_order))
    alone = (
        Cause(reported, ()) for reported in report.findings if reported.severity is Severity.INFO
    )
    infos = (cited(one, every).finding for one in alone)
    findings = (*(reported for cause in causes for reported in cause.findings), *infos)
    # Nobody pastes a whole cluster, so unseen parts are not worth a mention.
    report = report._replace(causes=causes, findings=findings, unseen=())
    shown = tuple(dict.fromkeys(Shown(one.found.reader.name, one.node) for one in every))
    pasted = Pasted(shown, wanted(causes, every))
    return run.Diagnosis(report, snapshots._replace(pasted=pasted), _history(every, nodes, now))


def _history(every: Sequence[Told], nodes: Sequence[Member], now: float) -> History | None:
    """None without an incident."""
    logged = [one for one in logs(every, now) if one.events]
    if not logged:
        return None
    from hadoctor.diagnosis.history.run import history

    confs = (node.facts.get(Corosync) for node in nodes)
    listed = (node for conf in confs if isinstance(conf, Corosync) for node in conf.nodes)
    names = {str(node.nodeid): node.label for node in listed if node.nodeid and node.nameable}
    found = history([one._replace(names=names) for one in logged])
    # In a selection of lines, these would only repeat a finding, or pass a fatal error as orderly.
    vague = Trigger.UNKNOWN, Trigger.SHUT_DOWN
    told = tuple(
        incident for incident in found.incidents if incident.fenced or incident.trigger not in vague
    )
    return found._replace(incidents=told) if told else None


def _order(cause: Cause) -> tuple[bool, bool]:
    """People paste the log lines that they are asking about, so these come before the configuration."""
    now = current(cause.findings)
    return not now, not now and when(cause.finding) is not When.PAST


# Rules cite the commands that a probe runs. A finding about pasted text cites what was pasted.

_PROBED = {"crm_mon -1 -r --output-as=xml": ClusterState, "drbdsetup status --json": Drbd}


def cited(cause: Cause, every: Sequence[Told]) -> Cause:
    first, *follows = (_reported(reported, every) for reported in cause.findings)
    return cause._replace(finding=first, follows=tuple(follows))


def _reported(one: Reported, every: Sequence[Told]) -> Reported:
    found = one.finding
    notes = tuple(note._replace(at=_place(note.at, every)) for note in found.notes)
    return one._replace(finding=found._replace(at=_place(found.at, every), notes=notes))


def _place(at: Span, every: Sequence[Told]) -> Span:
    """Without the quotation, which is in the form that the probe would have got."""
    node, colon, command = at.source.name.rpartition(":")
    if not isinstance(at.source, Evidence) or not (kind := _PROBED.get(command)):
        return at
    some = [one for one in every if kind in one.answers.facts]
    some = some or [one for one in every if one.has_cib]
    if not some:
        return at
    # Of several outputs, the node's last one counts.
    _, reader, part, _ = ([one for one in some if one.node == node] or some)[-1].found
    return evidence(node + colon + (quotable(part.command) or reader.name))


# The commands whose output would show the cause of a symptom.

C = Condition
_COROSYNC = sh("journalctl -u corosync -n 200")
_PACEMAKER = sh("journalctl -u pacemaker -n 200")
_LINKS = sh("corosync-cfgtool -s")
_OF_NETWORK = C.LINK_DOWN | C.PACKETS_LOST | C.LARGE_PACKETS_LOST | C.RING_UNSTABLE
DECISIVE = (
    (C.FENCED, (sh("journalctl -b -1 -n 200"),)),
    (
        C.QDEVICE_LOST,
        (sh("corosync-qdevice-tool -s -v"), sh("journalctl -u corosync-qdevice -n 50")),
    ),
    (C.NODE_ABSENT | C.NO_RING | C.NODE_UNCLEAN, (_COROSYNC, _LINKS)),
    (C.NO_QUORUM, (sh("corosync-quorumtool -s"), _LINKS, _COROSYNC)),
    (_OF_NETWORK, (_LINKS, sh("ip addr"), _COROSYNC)),
    (C.PACKETS_REJECTED, (sh("cat /etc/corosync/corosync.conf"),)),
    (C.COROSYNC_DOWN | C.COROSYNC_SILENT | C.COROSYNC_LOST, (_COROSYNC,)),
    (C.SBD_DOWN, (sh("journalctl -u sbd -n 50"),)),
    (C.PACEMAKER_DOWN | C.PACEMAKER_FAILING | C.NO_DC | C.NOT_JOINED, (_PACEMAKER,)),
    (C.FENCING_BROKEN | C.RESOURCE_FAULTY, (_PACEMAKER, sh("cibadmin --query"))),
    (C.RESOURCE_STOPPED, (sh("cibadmin --query"), _PACEMAKER)),
)
"""For each symptom, the most telling command first."""
MOST = 2
BESIDE_PACEMAKER = ("RUN051", "RUN052", "RUN053", "RUN292")
"""The findings about DRBD and Proxmox HA name their own next command."""


def wanted(causes: Sequence[Cause], every: Sequence[Told]) -> tuple[Wanted, ...]:
    """Nothing if the first finding is a cause. What was already pasted is left out."""
    if not causes or (first := role(causes[0].finding)).causes:
        return ()
    finding, nodes = causes[0].finding, by_node(every)
    data = finding.finding.data
    if finding.code in BESIDE_PACEMAKER or (isinstance(data, KeptFromRunning) and data.explained):
        return ()
    about = (one.name for one in finding.finding.about if one.kind is Kind.NODE)
    failed = data.nodes if isinstance(data, FailedOn) else ()
    named = (name.partition(".")[0] for name in (*about, *failed))
    node = next(named, "") or next(iter(finding.on or nodes))
    node = "" if node == UNNAMED else node
    pasted = {one.found.reader.name: one.found.reader for one in nodes.get(node, ())}.values()
    commands = dict.fromkeys(
        line for shows, some in DECISIVE if shows & first.shows for line in some
    )
    new = [line for line in commands if not any(prints(reader, line) for reader in pasted)]
    return tuple(Wanted(line, node) for line in new[:MOST])
