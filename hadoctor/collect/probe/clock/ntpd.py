"""Reads the status of ntpd (ntp and ntpsec) from the variables that `ntpq` prints."""

from __future__ import annotations

import hashlib
import re
from ipaddress import IPv4Address, IPv6Address

from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.time_sync import Synchronization, TimeSource

NTPQ_VARIABLES = ("ntpq", "-n", "-c", "rv 0 leap,stratum,offset,refid")
UNSYNCHRONIZED_STRATUM = 16
"""The stratum of a clock without a source."""
_PAIR = re.compile(r"(\w+)=([^,\s]+)")


def ntp_state(world: World) -> Synchronization | Unknown:
    result = run_checked(world, *NTPQ_VARIABLES)
    if isinstance(result, Unknown):
        return result
    state = read_ntp_variables(result.out)
    peers = run_checked(world, "ntpq", "-n", "-p")
    if isinstance(state, Unknown) or isinstance(peers, Unknown):
        return state
    sources = read_ntp_peers(peers.out)
    return state.with_sources(sources)


def polls_a_pool(world: World) -> bool:
    peers = run_checked(world, "ntpq", "-n", "-p")
    return not isinstance(peers, Unknown) and ".POOL." in peers.out


def reference_id(address: str) -> str:
    """Returns ntpd's name for the source that it follows. For IPv6, that is a hash: RFC 5905, section 7.3."""
    try:
        packed = IPv6Address(address).packed
    except ValueError:
        return address
    return str(IPv4Address(hashlib.md5(packed, usedforsecurity=False).digest()[:4]))


def read_ntp_variables(output: str) -> Synchronization | Unknown:
    values = dict(_PAIR.findall(output))
    try:
        stratum = int(values["stratum"])
        # In milliseconds: the correction that the clock needs.
        offset = float(values["offset"]) / 1000
    except (KeyError, ValueError):
        return Unknown("unexpected output of ntpq")
    leap = values.get("leap", "00")
    return Synchronization(
        command=" ".join(NTPQ_VARIABLES),
        line=" ".join(output.split()),
        # The leap indicator 3, in binary 11, means that the clock is not synchronised.
        synchronized=leap not in ("3", "11") and stratum < UNSYNCHRONIZED_STRATUM,
        source=values.get("refid", ""),
        stratum=stratum,
        offset=-offset,
    )


def read_ntp_peers(output: str) -> list[TimeSource]:
    """Returns the sources in the output of `ntpq -p`.

    The columns below the line of `=` are remote, refid, st, t, when, poll and reach (octal). The line of a
    pool is not a source."""
    body = output.partition("===")[2].partition("\n")[2]
    sources = []
    for line in body.splitlines():
        words = line[1:].split()
        if len(words) >= 7 and words[1] != ".POOL.":
            sources.append(TimeSource(words[0], words[6] not in ("0", "000"), line[0].strip()))
    return sources
