"""Made-up incidents for the tests of their reports."""

from io import StringIO

from hadoctor.facts.logs.incidents import History, Incident, Line, Outage, Skew, Step, Trigger
from hadoctor.report.history import render_history
from hadoctor.report.history.report import HistoryReport

NIGHT = 1798077600
"""Thursday, 2026-12-24 02:00 UTC."""
DAY = 86400
PAUSE = "[MAIN  ] Corosync main process was not scheduled for 9904.3369 ms"


def fencing(start=NIGHT, node="node3", pause=9.9, resource="db"):
    def step(after, where, text, line, *, decisive=False):
        lines = (Line(where, f"{where}/journal.log", 100 + int(after), line),)
        return Step(start + after, where, "made", text, lines, decisive)

    return Incident(
        Trigger.STOOD_STILL,
        f"{node} was fenced because corosync on {node} stalled for {pause} s",
        node,
        start,
        start + 95,
        (
            step(0, node, "corosync stopped running", PAUSE, decisive=True),
            step(4, "node1", "the token timed out", "A processor failed"),
            step(8, "node2", f"decided to fence {node}", f"Cluster node {node} will be fenced"),
            step(8.01, "node2", "requested the fencing", "Client wants to fence"),
            step(15, "node1", f"rebooted {node}", "Operation 'reboot' returned 0"),
            step(24, "node2", f"started '{resource}'", "Result of start operation: ok"),
            step(95, node, "rejoined", "A new membership (1.91) was formed"),
        ),
        tuple(
            Outage(one, start, start + 15, start + 24, node, "node2") for one in (resource, "ip")
        ),
        open_questions=("why corosync did not run",),
        advice=(f"check the hypervisor of {node}",),
        fenced=(node,),
    )


def account(*incidents, nodes=3, **more):
    names = tuple(f"node{number + 1}" for number in range(nodes))
    skews = (Skew("node1", -47.0),) if incidents else ()
    return HistoryReport(
        History(incidents, names, NIGHT - 60, NIGHT + 9 * DAY, "node2", 0, skews), **more
    )


def told(name, found, **options):
    render_history(name, found, stream := StringIO(), **options)
    return stream.getvalue()
