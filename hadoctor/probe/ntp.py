"""Reads the status of ntpd (ntp and ntpsec) from the variables that `ntpq` prints."""

from __future__ import annotations

import re

from hadoctor.facts import Unknown
from hadoctor.facts.node.clock import Synchronization
from hadoctor.probe.query import ask
from hadoctor.probe.world import World

VARIABLES = ("ntpq", "-n", "-c", "rv 0 leap,stratum,offset,refid")
UNSYNCHRONIZED = 16
"""The stratum of a clock without a source."""
_PAIR = re.compile(r"(\w+)=([^,\s]+)")


def state(world: World) -> Synchronization | Unknown:
    ran = ask(world, *VARIABLES)
    if isinstance(ran, Unknown):
        return ran
    found = read_variables(ran.out)
    peers = ask(world, "ntpq", "-n", "-p")
    if isinstance(found, Unknown) or isinstance(peers, Unknown):
        return found
    counted = read_peers(peers.out)
    return found.with_sources(counted)


def read_variables(said: str) -> Synchronization | Unknown:
    values = dict(_PAIR.findall(said))
    try:
        stratum = int(values["stratum"])
        # In milliseconds: the correction that the clock needs.
        offset = float(values["offset"]) / 1000
    except (KeyError, ValueError):
        return Unknown("unexpected output of ntpq")
    leap = values.get("leap", "00")
    return Synchronization(
        " ".join(VARIABLES),
        " ".join(said.split()),
        leap not in ("3", "11") and stratum < UNSYNCHRONIZED,
        values.get("refid", ""),
        stratum,
        -offset,
    )


def read_peers(said: str) -> list[tuple[str, bool]]:
    """Below the line of `=`: remote, refid, st, t, when, poll, reach (octal) …; the line of a pool
    is not a source."""
    body = said.partition("===")[2].partition("\n")[2]
    found = []
    for line in body.splitlines():
        words = line[1:].split()
        if len(words) >= 7 and words[1] != ".POOL.":
            found.append((words[0], words[6] not in ("0", "000")))
    return found


READS = (" ".join(VARIABLES), "ntpq -n -p")
