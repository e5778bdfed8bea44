"""Shows the main incident within the diagnosis of bundles and pasted logs."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hadoctor.command import sh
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
    from hadoctor.facts.logs.incidents import History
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
    causes = diagnosis.report.causes
    more = "" if causes and not verbose else _history_command(history, diagnosis.snapshots)
    # The incident that the diagnosis has linked to a cause takes precedence.
    main = diagnosis.report.account.incident or main_incident(history)
    skews = [[HANG, ("warning", printable(words.describe_skew(skew)))] for skew in history.skews]
    if brief:
        current = [cause for cause in causes if is_current_problem(cause.findings)]
        # An incident must not distract from a finding that it does not explain, or that has its own reason.
        is_wanted = (
            not causes
            or diagnosis.snapshots.pasted
            or any(
                cause.incident == main and not causal_role(cause.finding).causes for cause in causes
            )
        )
        shown = (*causes[:1], *current)
        if is_wanted and not any(main.cause in cause.finding.finding.message for cause in shown):
            yield [HANG, ("plain", f"{TITLE}: {printable(words.headline(main, history))}")]
        yield from skews
    else:
        yield [("plain", f"{TITLE}:")]
        yield from skews
        for incident in history.incidents if verbose else [main]:
            # If there are findings, they show the evidence and the next step, so the short form is enough.
            show = short_incident if causes and not verbose else full_incident
            yield from (*show(incident, history, verbose=verbose), [])
    if not (verbose or bundle_paths(diagnosis.snapshots)) and history.incidents[1:]:
        more = f"-v shows all {words.incident_count(history)}"
    if more:
        yield [HANG, ("dim", printable(more))]


def _history_command(history: History, snapshots: Snapshots) -> str:
    """Returns a line with the `hadoctor history` command that shows more of these bundles. It is empty for
    pasted text, which has no path to give to the command."""
    paths = bundle_paths(snapshots)
    what = (
        f"all {words.incident_count(history)}"
        if history.incidents[1:]
        else "evidence and next steps"
    )
    return f"{what}: " + sh("hadoctor history -- {}", paths) if paths else ""
