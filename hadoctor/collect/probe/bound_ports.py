"""Lists the TCP ports on which a node's processes listen."""

from __future__ import annotations

import re

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.readiness import BoundPort

_LISTENER = re.compile(
    r'\[?(\S*?)\]?(?:%\S+)?:(\d+) +\S+ *(?:users:\(\("([^"]*)"(?:,pid=(\d+))?.*)?$'
)


def bound_ports(world: World) -> tuple[BoundPort, ...]:
    """Returns the listening TCP ports."""
    result = run_checked(world, "ss", "-H", "-l", "-t", "-n", "-p", required_text=":")
    lines = [] if isinstance(result, Unknown) else result.out.splitlines()[:2000]
    matches = (_LISTENER.match(line.split(None, 3)[-1].strip()) for line in lines if line)
    return tuple(
        BoundPort(match[1], int(match[2]), match[3] or "", int(match[4] or 0), _other_pids(match))
        for match in matches
        if match
    )


def _other_pids(listener: re.Match[str]) -> tuple[int, ...]:
    pids = dict.fromkeys(re.findall(r'",pid=(\d{1,9})', listener.string))
    return tuple(int(pid) for pid in pids if pid != listener[4])


READS = ("ss -H -l -t -n -p",)
"""The commands and files that these probes may read: see `declarations`."""
