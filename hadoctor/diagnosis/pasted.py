"""Diagnoses pasted text, such as status output, log lines and configuration files."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator, Sequence

from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.pasted.log_facts import has_understood_line
from hadoctor.collect.pasted.readers.ip import IP_READERS
from hadoctor.collect.pasted.readers.log import STRAY_READER
from hadoctor.collect.snapshots import Member, Pasted, RecognisedOutput, Snapshots
from hadoctor.defect import AloneOfTwo
from hadoctor.diagnosis import run
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.input_files import STDIN
from hadoctor.diagnosis.pasted_lines import quoted_lines
from hadoctor.diagnosis.pasted_nodes import pasted_logs, pasted_members
from hadoctor.diagnosis.pasted_parts import MAX_NODES, ParsedPart, parts_by_node
from hadoctor.diagnosis.urgency import is_current_problem, layer_of, when_of
from hadoctor.dropped import Dropped, merge_dropped
from hadoctor.engine import Cause, Coverage
from hadoctor.engine.registry import RuleSelection
from hadoctor.engine.settings import Settings
from hadoctor.facts.input_facts import AlteredByDisplay
from hadoctor.facts.logs.complaints import is_unrecognised_error
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.logs.incidents import History, Trigger
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.subject import Input
from hadoctor.finding import Reported, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import listed
from hadoctor.rule import Condition, When
from hadoctor.source import Evidence, Span
from hadoctor.target import Targets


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
    ordered = _with_lone_node_apart(_in_display_order(report.causes))
    causes = tuple(with_pasted_sources(cause, parts) for cause in ordered)
    info_causes = (
        Cause(reported, ()) for reported in report.findings if reported.severity is Severity.INFO
    )
    infos = (with_pasted_sources(cause, parts).finding for cause in info_causes)
    findings = (*(reported for cause in causes for reported in cause.findings), *infos)
    # Pasted text never covers a whole cluster, so the report does not list what is missing.
    report = report._replace(
        causes=causes, findings=findings, unseen=(), coverage=Coverage(is_excerpt=True)
    )
    nodes_read = parts_by_node(parts)
    past_limit = {part.node for part in parts if part.node} - nodes_read.keys()
    recognised = tuple(
        dict.fromkeys(
            RecognisedOutput(part.source.reader.name, part.node)
            for part in parts
            # STRAY_READER takes the lines that no other reader recognised.
            if part.source.reader is not STRAY_READER and part.node not in past_limit
        )
    )
    dropped = [*report.dropped, *(entry for part in parts for entry in part.dropped)]
    losses = _losses(parts, past_limit)
    if causes:
        dropped += losses
    else:
        # Without a finding, the exit code must not pass such a text.
        doubts = (*losses, *_without_meaning(parts))
        errors = (Input(entry.path, "unknown", entry.why) for entry in doubts)
        report = report._replace(inputs=(*report.inputs, *errors))
    report = report._replace(dropped=merge_dropped(dropped))
    roots = [cause.finding.finding for cause in causes]
    lines = quoted_lines(parts, roots, current_time) if roots else ()
    pasted = Pasted(recognised, lines, any(map(_shows_state, parts)), all(map(_is_status, parts)))
    return run.Diagnosis(report, snapshots._replace(pasted=pasted), _unless_vague(history))


NOT_UNDERSTOOD = "no line was understood, so hadoctor cannot tell whether this is normal"


def _shows_state(part: ParsedPart) -> bool:
    if part.has_cib:
        return "<node_state" in part.source.part.text
    return not part.source.reader.config_notation


def _is_status(part: ParsedPart) -> bool:
    return _shows_state(part) and not part.extracted.log and part.source.reader not in IP_READERS


def _losses(parts: Sequence[ParsedPart], past_limit: Collection[str]) -> Iterator[Dropped]:
    """Yields an entry for each file that was cut off, and one for the nodes `past_limit`."""
    for path in dict.fromkeys(part.source.path for part in parts if part.is_truncated):
        yield Dropped(path, Alteration.CUT.value)
    if left_out := [part for part in parts if part.node in past_limit]:
        names = listed(dict.fromkeys(part.node for part in left_out))
        why = f"too many nodes: the limit is {MAX_NODES}, which leaves out {names}"
        yield Dropped(left_out[0].source.path, why)


def _without_meaning(parts: Sequence[ParsedPart]) -> Iterator[Dropped]:
    """Yields an entry if the text is only a log, and none of its lines was understood."""
    if all(part.extracted.log and not has_understood_line(part.extracted.log) for part in parts):
        yield Dropped(parts[0].source.path, NOT_UNDERSTOOD)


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


def _in_display_order(causes: Sequence[Cause]) -> list[Cause]:
    """Returns the causes in the order of the report. A line that is merely quoted gives way to an error in
    the definition of a resource, which is certain and has a fix."""
    ordered = sorted(causes, key=_display_order)
    if ordered and Condition.NODE_ABSENT in causal_role(ordered[0].finding).shows:
        # The text may name a missing node only by its address, so that nothing ties it to its own defect.
        ordered.sort(key=lambda cause: not _cuts_off(cause.finding))
    if not ordered or not _is_mere_quote(ordered[0]):
        return ordered
    return sorted(ordered, key=lambda cause: not _is_error_of_resource(cause.finding))


def _with_lone_node_apart(causes: Sequence[Cause]) -> Iterator[Cause]:
    """Yields the causes. Two nodes are meant to survive the loss of one, so a lack of quorum is then a fault
    of its own, and not a consequence."""
    for cause in causes:
        alone = [item for item in cause.consequences if isinstance(item.finding.data, AloneOfTwo)]
        # If both nodes say so, both run, and two_node would give quorum to both sides.
        if len(alone) != 1 or len(alone[0].on) > 1 or causal_role(cause.finding).causes:
            yield cause
            continue
        others = tuple(item for item in cause.consequences if item is not alone[0])
        yield cause._replace(consequences=others)
        yield Cause(alone[0]._replace(follows_from=""), ())


def _cuts_off(reported: Reported) -> bool:
    return Condition.CUT_OFF in causal_role(reported).certain_effects


def _is_mere_quote(cause: Cause) -> bool:
    finding = cause.finding.finding
    is_past = when_of(cause.finding) is When.PAST
    return is_past and not (cause.consequences or finding.about or finding.fix)


def _is_error_of_resource(reported: Reported) -> bool:
    return reported.severity is Severity.ERROR and layer_of(reported) == "resources"


def _display_order(cause: Cause) -> tuple[bool, bool, bool]:
    """Returns a sort key: current problems, past events, the configuration, and then what pasting has done to
    it. People paste the log lines that they are asking about."""
    is_current = is_current_problem(cause.findings)
    is_from_pasting = isinstance(cause.finding.finding.data, AlteredByDisplay)
    is_setup = not is_current and when_of(cause.finding) is not When.PAST
    return is_from_pasting, not is_current, is_setup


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
