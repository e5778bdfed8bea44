"""Shows the main incident within the diagnosis of bundles and pasted logs."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hadoctor.command import instruction, sh
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.recent_incidents import bundle_paths, main_incident
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.report.history import words
from hadoctor.report.history.as_text import full_incident, short_incident
from hadoctor.report.history.words import TITLE
from hadoctor.report.text import HANG, printable

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.facts.logs.incidents import History, Incident
    from hadoctor.report.text import Lines


def excerpt_lines(
    history: History,
    diagnosis: Diagnosis,
    *,
    verbose: bool,
    brief: bool,
) -> Lines:
    """Yields the part of a diagnosis that shows the main incident: with `brief` only its cause, and with
    `verbose` all incidents."""
    # The incident that the diagnosis has linked to a cause takes precedence.
    main = diagnosis.report.account.incident or main_incident(history)
    # If there are findings, they show the evidence and the next step, so the short form is enough.
    is_short = bool(diagnosis.report.causes) and not verbose
    if brief:
        if _is_relevant(main, diagnosis) and not _is_told_by_a_finding(main, diagnosis):
            yield [HANG, ("plain", f"{TITLE}: {printable(words.headline(main, history))}")]
        yield from _clock_skew_lines(history)
    else:
        yield [("plain", f"{TITLE}:")]
        yield from _clock_skew_lines(history)
        incident_lines = short_incident if is_short else full_incident
        for incident in history.incidents if verbose else [main]:
            yield from incident_lines(incident, history, verbose=verbose)
            yield []
    if hint := _how_to_see_more(history, diagnosis.snapshots, verbose=verbose, is_short=is_short):
        yield [HANG, ("dim", printable(hint))]


def _is_relevant(incident: Incident, diagnosis: Diagnosis) -> bool:
    """An incident must not distract from a finding that it does not explain, or that has its own reason."""
    causes = diagnosis.report.causes
    if not causes or diagnosis.snapshots.pasted:
        return True
    explained = (cause.finding for cause in causes if cause.incident == incident)
    return any(not causal_role(finding).causes for finding in explained)


def _is_told_by_a_finding(incident: Incident, diagnosis: Diagnosis) -> bool:
    """Returns whether the brief report already has the incident's cause in a message."""
    causes = diagnosis.report.causes
    current = [cause for cause in causes if is_current_problem(cause.findings)]
    shown = (*causes[:1], *current)
    return any(incident.cause in cause.finding.finding.message for cause in shown)


def _clock_skew_lines(history: History) -> Lines:
    for skew in history.skews:
        yield [HANG, ("warning", printable(words.describe_skew(skew)))]


def _how_to_see_more(
    history: History, snapshots: Snapshots, *, verbose: bool, is_short: bool
) -> str:
    """Returns a line with the command or option that shows more, or an empty string."""
    paths = bundle_paths(snapshots)
    has_several = len(history.incidents) > 1
    if paths and not is_short:
        what = f"all {words.incident_count(history)}" if has_several else "evidence and next steps"
        return instruction(what, sh("hadoctor history -- {}", paths))
    # Pasted text has no path to give to `hadoctor history`.
    if not paths and has_several and not verbose:
        return f"-v shows all {words.incident_count(history)}"
    return ""
