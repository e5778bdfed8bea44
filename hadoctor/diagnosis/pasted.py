"""Diagnoses pasted text, such as status output, log lines and configuration files."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence

from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.pasted.readers.log import STRAY_READER, has_understood_line
from hadoctor.collect.pasted.split import is_command_of
from hadoctor.collect.snapshots import Member, Pasted, RecognisedOutput, Snapshots, WantedOutput
from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.defect import KeptFromRunning
from hadoctor.diagnosis import run
from hadoctor.diagnosis.graph import causal_role, is_current_problem, when_of
from hadoctor.diagnosis.pasted_nodes import (
    STDIN,
    ParsedPart,
    parts_by_node,
    pasted_logs,
    pasted_members,
)
from hadoctor.engine import Cause
from hadoctor.engine.registry import RuleSelection, is_selected
from hadoctor.engine.settings import Settings
from hadoctor.facts.logs.events import is_unrecognised_error, shorten_and_mask
from hadoctor.facts.logs.incidents import History, Trigger
from hadoctor.facts.node.applications import Drbd
from hadoctor.facts.node.cluster import ClusterState, FailedOn, is_real_name
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.subject import Input
from hadoctor.finding import Reported, Severity
from hadoctor.host_name import short_name
from hadoctor.model.corosync import Corosync
from hadoctor.rule import When
from hadoctor.source import Evidence, Span
from hadoctor.target import Targets
from hadoctor.thing import ThingKind


def diagnose(
    parts: Sequence[ParsedPart],
    unreadable: Sequence[Input],
    targets: Callable[[Targets], Targets],
    rules: RuleSelection,
    settings: Settings,
) -> run.Diagnosis:
    """Returns the diagnosis for the parts of a pasted text, of which there must be at least one.

    `targets` maps the releases that the text shows to the releases to check against."""
    current_time = time.time()
    paths_with_cib = dict.fromkeys(part.source.path for part in parts if part.has_cib)
    paths = tuple("-" if path == STDIN else path for path in paths_with_cib)
    nodes = tuple(pasted_members(parts, targets, current_time))
    snapshots = Snapshots(nodes, unreadable=tuple(unreadable), cib_paths=paths)
    history = _pasted_history(parts, nodes, current_time)
    report = run.diagnose(snapshots, rules, settings, history).report
    causes = tuple(
        with_pasted_sources(cause, parts) for cause in sorted(report.causes, key=_display_order)
    )
    info_causes = (
        Cause(reported, ()) for reported in report.findings if reported.severity is Severity.INFO
    )
    infos = (with_pasted_sources(cause, parts).finding for cause in info_causes)
    findings = (*(reported for cause in causes for reported in cause.findings), *infos)
    # Pasted text never covers a whole cluster, so the report does not list what is missing.
    report = report._replace(causes=causes, findings=findings, unseen=())
    recognised = tuple(
        dict.fromkeys(
            RecognisedOutput(part.source.reader.name, part.node)
            for part in parts
            # STRAY_READER takes the lines that no other reader recognised.
            if part.source.reader is not STRAY_READER
        )
    )
    if not causes:
        report = report._replace(inputs=(*report.inputs, *_reasons_for_doubt(parts)))
    pasted = Pasted(recognised, commands_to_request(causes, parts))
    return run.Diagnosis(report, snapshots._replace(pasted=pasted), _unless_vague(history))


NOT_UNDERSTOOD = "no line was understood, so hadoctor cannot tell whether this is normal"


def _reasons_for_doubt(parts: Sequence[ParsedPart]) -> Iterator[Input]:
    """Yields an error for each file that has no finding but cannot be called healthy, because it was cut off
    or none of its lines was understood."""
    for path in dict.fromkeys(part.source.path for part in parts if part.is_truncated):
        yield Input(path, "unknown", Alteration.CUT.value)
    if all(part.extracted.log and not has_understood_line(part.extracted.log) for part in parts):
        yield Input(parts[0].source.path, "unknown", NOT_UNDERSTOOD)


def _pasted_history(
    parts: Sequence[ParsedPart], nodes: Sequence[Member], current_time: float
) -> History | None:
    """Returns the incidents in the pasted log lines, or None if there are none."""
    node_logs = [log for log in pasted_logs(parts, current_time) if log.events]
    if not node_logs:
        return None
    from hadoctor.diagnosis.history.run import build_history

    confs = (node.facts.get(Corosync) for node in nodes)
    configured = (node for conf in confs if isinstance(conf, Corosync) for node in conf.nodes)
    names = {
        str(node.nodeid): node.label for node in configured if node.nodeid and node.is_identifiable
    }
    logs = (node.facts.get(Log) for node in nodes)
    # A complaint is a log message that reports a problem. One that hadoctor does not understand may stand for
    # any event.
    complete = not any(part.is_truncated for part in parts) and not any(
        is_unrecognised_error(complaint)
        for log in logs
        if isinstance(log, Log)
        for complaint in log.complaints
    )
    history = build_history([log._replace(names=names) for log in node_logs], complete)
    return history if history.incidents else None


def _unless_vague(history: History | None) -> History | None:
    """Returns the history, or None if no incident is worth showing.

    With only a selection of lines, an incident of unknown cause would just repeat a finding, and a shutdown
    that looks orderly may have followed a fatal error. So these only count if a node was fenced."""
    vague = Trigger.UNKNOWN, Trigger.SHUT_DOWN
    incidents = history.incidents if history else ()
    return (
        history
        if any(incident.fenced or incident.trigger not in vague for incident in incidents)
        else None
    )


def _display_order(cause: Cause) -> tuple[bool, bool]:
    """Returns a sort key: current problems, then past events, then the configuration. People paste the log
    lines that they are asking about."""
    is_current = is_current_problem(cause.findings)
    return not is_current, not is_current and when_of(cause.finding) is not When.PAST


_FACT_BY_COMMAND = {"crm_mon -1 -r --output-as=xml": ClusterState, "drbdsetup status --json": Drbd}
"""For the commands that probes run: the fact that they yield, by which the pasted equivalent is found."""


def with_pasted_sources(cause: Cause, parts: Sequence[ParsedPart]) -> Cause:
    """Returns the cause with the pasted commands as the sources of its findings. Rules cite the command that
    a probe runs instead."""
    root, *consequences = (_cite_pasted(reported, parts) for reported in cause.findings)
    return cause._replace(finding=root, consequences=tuple(consequences))


def _cite_pasted(reported: Reported, parts: Sequence[ParsedPart]) -> Reported:
    finding = reported.finding
    notes = tuple(note._replace(at=_pasted_span(note.at, parts)) for note in finding.notes)
    return reported._replace(
        finding=finding._replace(at=_pasted_span(finding.at, parts), notes=notes)
    )


def _pasted_span(at: Span, parts: Sequence[ParsedPart]) -> Span:
    """Returns the pasted command that corresponds to `at`, or `at` itself if there is none. The quoted
    output is dropped, because it is in the format of the probe and not that of the pasted text."""
    # The source is named "node:command", or just "command".
    node, colon, command = at.source.name.rpartition(":")
    if not isinstance(at.source, Evidence) or not (kind := _FACT_BY_COMMAND.get(command)):
        return at
    matches = [parsed for parsed in parts if kind in parsed.extracted.facts]
    matches = matches or [parsed for parsed in parts if parsed.has_cib]
    if not matches:
        return at
    # If there are several outputs, the last one of the node counts.
    _, reader, part, _ = ([parsed for parsed in matches if parsed.node == node] or matches)[
        -1
    ].source
    return evidence(node + colon + (shorten_and_mask(part.command) or reader.name))


_COROSYNC_LOG = sh("journalctl -u corosync -n 200")
_PACEMAKER_LOG = sh("journalctl -u pacemaker -n 200")
_LINK_STATUS = sh("corosync-cfgtool -s")
_NETWORK_CONDITIONS = (
    Condition.LINK_DOWN
    | Condition.PACKETS_LOST
    | Condition.LARGE_PACKETS_LOST
    | Condition.RING_UNSTABLE
)
COMMANDS_BY_SYMPTOM = (
    (Condition.FENCED, (sh("journalctl -b -1 -n 200"),)),
    (
        Condition.QDEVICE_LOST,
        (sh("corosync-qdevice-tool -s -v"), sh("journalctl -u corosync-qdevice -n 50")),
    ),
    (
        Condition.NODE_ABSENT | Condition.NO_RING | Condition.NODE_UNCLEAN,
        (_COROSYNC_LOG, _LINK_STATUS),
    ),
    (Condition.NO_QUORUM, (sh("corosync-quorumtool -s"), _LINK_STATUS, _COROSYNC_LOG)),
    (_NETWORK_CONDITIONS, (_LINK_STATUS, sh("ip addr"), _COROSYNC_LOG)),
    (Condition.PACKETS_REJECTED, (sh("cat /etc/corosync/corosync.conf"),)),
    (
        Condition.COROSYNC_DOWN | Condition.COROSYNC_SILENT | Condition.COROSYNC_LOST,
        (_COROSYNC_LOG,),
    ),
    (Condition.SBD_DOWN, (sh("journalctl -u sbd -n 50"),)),
    (
        Condition.PACEMAKER_DOWN
        | Condition.PACEMAKER_FAILING
        | Condition.NO_DC
        | Condition.NOT_JOINED,
        (_PACEMAKER_LOG,),
    ),
    (
        Condition.FENCING_BROKEN | Condition.RESOURCE_FAULTY,
        (_PACEMAKER_LOG, sh("cibadmin --query")),
    ),
    (Condition.RESOURCE_STOPPED, (sh("cibadmin --query"), _PACEMAKER_LOG)),
)
"""For each symptom, the commands whose output would show its cause; the most useful first."""
MAX_COMMANDS = 2
_EXPLAINED_TRIGGERS = (Trigger.SHUT_DOWN, Trigger.DAEMON_DIED, Trigger.CRASHED)


def commands_to_request(
    causes: Sequence[Cause], parts: Sequence[ParsedPart]
) -> tuple[WantedOutput, ...]:
    """Returns the commands whose output the user should paste next, except those already pasted. Returns
    none if the first finding is a cause and not just a symptom. Only the log shows why a fence device
    fails, so it is requested even if the device is the cause."""
    if not causes:
        return ()
    if (incident := causes[0].incident) and incident.trigger in _EXPLAINED_TRIGGERS:
        return ()
    finding, nodes = causes[0].finding, parts_by_node(parts)
    root_role = causal_role(finding)
    symptoms = root_role.shows
    if root_role.causes and not symptoms & Condition.FENCE_DEVICE_FAILED:
        return ()
    data = finding.finding.data
    # Findings about DRBD suggest their own next command. Nothing more is needed either if the scheduler has
    # already explained what keeps a resource from running.
    if is_selected(finding, Condition.DRBD_FAULTY) or (
        isinstance(data, KeptFromRunning) and data.explained
    ):
        return ()
    about = [
        component.name for component in finding.finding.about if component.kind is ThingKind.NODE
    ]
    # The nodes on which the resource or fence device has failed.
    failed = data.nodes if isinstance(data, FailedOn) else ()
    if symptoms & Condition.FENCED and about and not any(map(is_real_name, about)):
        # The fenced node cannot be named, but the fencer's log has its name.
        symptoms = Condition.FENCING_FAILED
    if symptoms & Condition.FENCING_BROKEN:
        # The fencer runs on the surviving nodes, not on its target.
        states = [state for part in parts if (state := part.extracted.facts.get(ClusterState))]
        lost = {*about, *(node.name for state in states for node in state.nodes if not node.online)}
        candidates = (*failed, *(state.dc for state in states), *finding.on, *nodes)
        names = [name for name in candidates if name not in lost]
    else:
        # Ask on the node that the finding is about, or else on the one that reports it.
        names = [*about, *failed, *(finding.on or nodes)]
    node = short_name(next(filter(is_real_name, names), ""))
    pasted = {part.source.reader.name: part.source.reader for part in nodes.get(node, ())}.values()
    commands = dict.fromkeys(
        line for shows, lines in COMMANDS_BY_SYMPTOM if shows & symptoms for line in lines
    )
    if failed or finding.finding.shows & Condition.RESOURCE_FAULTY:
        # An agent has failed, and the configuration rarely shows why.
        commands.pop(sh("cibadmin --query"), None)
    new = [line for line in commands if not any(is_command_of(reader, line) for reader in pasted)]
    return tuple(WantedOutput(line, node) for line in new[:MAX_COMMANDS])
