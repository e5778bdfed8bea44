"""Asks the kernel's traffic control what it does to outgoing packets."""

from __future__ import annotations

import re

from hadoctor.facts import Unknown
from hadoctor.facts.node.qdiscs import Qdisc, Qdiscs
from hadoctor.probe.gather import Probe
from hadoctor.probe.query import ask
from hadoctor.probe.world import World

_QDISC = re.compile(r"^qdisc (netem|blackhole|tbf) \S+ dev (\S+) (root|parent [\da-f:]+)(.*)", re.M)
_EFFECT = re.compile(r" (?:delay|loss|corrupt|rate) \S+")
_HARMLESS = re.compile(r"netem|tbf rate (\d+[MGT]|\d{4,}K)bit")
"""Without options, netem is an ordinary queue. A limit of 1 Mbit/s or more is enough for the token."""


def qdiscs(world: World) -> Qdiscs | Unknown:
    ran = ask(world, "tc", "qdisc", "show", having="qdisc ")
    return ran if isinstance(ran, Unknown) else read_qdiscs(ran.out)


def read_qdiscs(said: str) -> Qdiscs:
    found = (
        Qdisc(interface, parent, kind + "".join(_EFFECT.findall(options)))
        for kind, interface, parent, options in _QDISC.findall(said)
    )
    return Qdiscs(tuple(one for one in found if not _HARMLESS.fullmatch(one.effect)))


READS = ("tc qdisc show",)
PROBES = (Probe(Qdiscs, "traffic control", qdiscs),)
