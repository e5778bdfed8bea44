"""# RUN012 daemon-starved

Corosync does not get enough CPU time.

If the token waits too long for a CPU, the other nodes consider this one dead and fence it, although nothing is wrong
with it.
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.log import Log

RECENT_SECONDS = 600.0
"""A log message counts as recent for this many seconds."""


def was_paused(log: Log | Unknown) -> bool:
    """Returns whether corosync has recently logged that it was not scheduled."""
    return not isinstance(log, Unknown) and any(
        symptom.kind == "not-scheduled"
        and symptom.last is not None
        and log.now - symptom.last <= RECENT_SECONDS
        for symptom in log.symptoms
    )
