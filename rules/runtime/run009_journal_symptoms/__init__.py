"""# RUN009 journal-symptoms

The logs of the last hour report trouble.

Some faults between nodes are visible nowhere else: packets that cannot be authenticated, messages that have
to be sent again, a daemon that got no CPU time. Only lines since corosync was started count, and only those
of the last hour; what ended more than ten minutes ago is an info finding. A daemon that was killed is
also reported from before the restart, as an info finding, for three days. In pasted text, all lines count.
"""

from collections.abc import Iterator

from hadoctor.command import prefixed
from hadoctor.facts.logs.catalogue import kind_of_symptom
from hadoctor.facts.logs.explanations import fill_steps
from hadoctor.facts.node.log import Log, Symptom
from hadoctor.facts.node.processes import COROSYNC_CONF
from hadoctor.facts.node.wording import ago, evidence
from hadoctor.finding import Finding, Severity
from hadoctor.thing import file
from hadoctor.thing import log as log_thing

from .._complaints import complaint_finding, known_complaints

RECENT_SECONDS = 600.0
"""Trouble that ended more than this many seconds ago is over, or was fixed."""


def log_findings(
    log: Log,
    *kinds: str,
    layer: str = "",
    includes_earlier_lines: bool = False,
    repaired_kinds: tuple[str, ...] = (),
) -> Iterator[Finding]:
    """Yields a finding for each of these kinds of log line (`facts/logs/messages/`) that occurs more
    often than in a healthy cluster.

    With `includes_earlier_lines`, lines from before the current period count if that period has none.
    `repaired_kinds` are those whose fault the present state no longer shows: they are over as soon as their
    lines have stopped."""
    if log.pasted:
        for complaint, meaning in known_complaints(log):
            if meaning.name in kinds:
                reported = complaint_finding(complaint, meaning, log)
                yield reported._replace(layer=layer or reported.layer)
        return
    current = {symptom.kind for symptom in log.symptoms}
    past = (
        [symptom for symptom in log.symptoms_between(0, log.since) if symptom.kind not in current]
        if includes_earlier_lines
        else []
    )
    for symptom in (*log.symptoms, *past):
        kind = kind_of_symptom(symptom.kind)
        if symptom.kind not in kinds or kind is None or symptom.times < kind.min_count:
            continue
        recent = symptom.last is not None and log.now - symptom.last <= RECENT_SECONDS
        recent &= symptom.kind in current
        if symptom.kind in repaired_kinds:
            recent &= not log.has_ended(log.recent_events(log.now, kind.event))
        # The catalogue says where to look for the cause. For a message that keeps corosync from running,
        # it has a whole sentence instead.
        where_to_look, keeps_corosync_down = (
            fill_steps(kind.where_to_look, {}),
            kind.only_while_stopped,
        )
        yield Finding(
            f"{kind.meaning}: {_describe_times(symptom, log)}",
            at=evidence(symptom.origin, symptom.line),
            why=where_to_look if keeps_corosync_down else prefixed("check ", where_to_look),
            severity=Severity.WARNING if recent else Severity.INFO,
            layer=layer,
            about=(
                log_thing(symptom.kind),
                *((file(COROSYNC_CONF),) if keeps_corosync_down else ()),
            ),
        )


def _describe_times(symptom: Symptom, log: Log) -> str:
    times = "once" if symptom.times == 1 else f"logged {symptom.times} times"
    if symptom.last is None:
        return times
    last = ago(log.now - symptom.last)
    return f"{times}, {'' if symptom.times == 1 else 'the last time '}{last}"
