"""Running units of clustered services that systemd restarts automatically."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.restarts import Restarting, Restarts
from hadoctor.model.pacemaker.unit import SERVICES
from hadoctor.probe.gather import Probe
from hadoctor.probe.systemctl import show
from hadoctor.probe.texts import CIB_PATH
from hadoctor.probe.units import MOST, of_cib
from hadoctor.probe.world import World

_AGENT = re.compile(rb'<(?:primitive|template)\b[^<>]*\btype="([\w-]+)"')
_PROPERTIES = ("Id", "ActiveState", "SubState", "Restart", "FragmentPath")


def restarts(world: World) -> Restarts | Unknown:
    stored = world.read(CIB_PATH)
    if isinstance(stored, Unknown):
        return stored
    names = sorted(set(_names(stored)))[:MOST]
    if not names:
        return Restarts()
    shown = show(world, names, _PROPERTIES)
    if isinstance(shown, Unknown):
        return shown
    found = []
    for name, told in shown.items():
        runs = told.get("ActiveState") == "active" and told.get("SubState") == "running"
        if runs and told.get("Restart", "no") != "no" and told.get("Id", name) == name:
            found.append(Restarting(name, told["Restart"], told.get("FragmentPath", "")))
    return Restarts(tuple(found))


def _names(stored: bytes) -> Iterator[str]:
    for name in of_cib(stored):
        stem = name.removesuffix(".service")
        # A template without an instance name never runs.
        if not stem.endswith("@") and "." not in stem and not stem.startswith("-"):
            yield f"{stem}.service"
    for found in _AGENT.finditer(stored):
        yield from (f"{unit}.service" for unit in SERVICES.get(found[1].decode(), "").split())


PROBES = (Probe(Restarts, "restarts by systemd", restarts, in_bundle=True),)
