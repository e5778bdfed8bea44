"""What corosync and the resource agents logged before they exited with an error."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Iterable

from hadoctor.facts.node.log import AgentError, FailedExit
from hadoctor.probe.log_links import SHOWN
from hadoctor.probe.logtimes import Line
from hadoctor.util.secret import masked

LINES = 2
"""The last one is often only a consequence: "Can't initialize TOTEM layer"."""
_OWN = re.compile(r"\[[A-Z]+ *\] (.*)")
_FAILED = re.compile(r"Corosync Cluster Engine exiting with status -?\d")
_OVER = re.compile(
    r"Corosync Cluster Engine exiting normally|Corosync Cluster Engine .*starting up"
)
_AGENT = re.compile(
    r" ([\w.-]{1,200})_([a-z]+)_\d+\[\d+\] error output \[ (?:ocf-exit-reason:)?(\S.*) \]"
)


def failed_exit(origin: str, text: Iterable[Line]) -> FailedExit | None:
    """The last one, if corosync has not been started again since."""
    found: FailedExit | None = None
    before: deque[str] = deque(maxlen=LINES)
    for when, line in text:
        own = _OWN.search(line, 0, 2000)
        if not own:
            continue
        if _OVER.search(own[1]):
            found = None
            before.clear()
        elif _FAILED.search(own[1]):
            found = FailedExit(tuple(before), origin, when)
        else:
            before.append(own[1].strip()[:SHOWN])
    return found


def agent_errors(origin: str, text: Iterable[Line]) -> tuple[AgentError, ...]:
    """The last line for each action of each resource."""
    matches = (_AGENT.search(line, 0, 2000) for _, line in text if " error output " in line)
    last = {(one[1], one[2]): one[3] for one in matches if one}
    return tuple(AgentError(*key, quotable(line), origin) for key, line in last.items())


def quotable(line: str) -> str:
    """Text of an unknown program, short and without passwords."""
    return masked(line.encode("utf-8", "replace")).decode("utf-8", "replace")[:SHOWN]
