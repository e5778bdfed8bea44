"""Reads chronyd's status: `chronyc -c` prints values between commas, chronyc(1)."""

from __future__ import annotations

from hadoctor.facts import Unknown
from hadoctor.facts.node.clock import Synchronization
from hadoctor.probe.query import ask
from hadoctor.probe.watched import optional
from hadoctor.probe.world import World

TRACKING = ("chronyc", "-n", "-c", "tracking")
_REFERENCE, _ADDRESS, _STRATUM, _TIME, _OFFSET = range(5)
_LEAP = 13
_FATAL = "Fatal error : "


def state(world: World) -> Synchronization | Unknown:
    ran = ask(world, *TRACKING)
    if isinstance(ran, Unknown):
        return ran
    found = read_tracking(ran.out)
    sources = ask(world, "chronyc", "-n", "-c", "sources", having=",")
    if isinstance(found, Unknown) or isinstance(sources, Unknown):
        return found
    counted = read_sources(sources.out)
    return found.with_sources(counted)


def refusal(world: World) -> str:
    """The error in chronyd's configuration; empty if there is none, or if chronyd cannot check it
    (before 4.1)."""
    ran = optional(world).run("chronyd", "-p")
    said = "" if isinstance(ran, Unknown) else ran.err
    fatal = (line.partition(_FATAL)[2] for line in said.splitlines())
    return next((why for why in fatal if " in file " in why), "")


def read_tracking(said: str) -> Synchronization | Unknown:
    line = next((row for row in said.splitlines() if row.count(",") >= _LEAP), "")
    fields = line.split(",")
    try:
        stratum, offset = int(fields[_STRATUM]), float(fields[_OFFSET])
    except (ValueError, IndexError):
        return Unknown("unexpected output of 'chronyc tracking'")
    # The offset of the system clock from the time that chronyd considers true: positive if the
    # clock is behind ("slow of NTP time" in the plain output).
    return Synchronization(
        " ".join(TRACKING),
        line,
        fields[_LEAP].strip() != "Not synchronised",
        "" if fields[_REFERENCE] == "00000000" else fields[_ADDRESS],
        stratum,
        -offset,
    )


def read_sources(said: str) -> list[tuple[str, bool]]:
    """The address of each source, and whether it answered one of the last eight requests."""
    found = []
    for line in said.splitlines():
        fields = line.split(",")
        if len(fields) >= 7 and fields[0] in ("^", "=", "#"):
            found.append((fields[2], fields[5] not in ("0", "")))
    return found


READS = ("chronyc -n -c (tracking|sources)", "chronyd -p")
