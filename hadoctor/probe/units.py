"""Units of clustered services: which start at boot, and which run.

Only those are asked for that a resource may have: for a list of all units systemd looks at every file, which
takes it a second on a busy host, and meanwhile it answers nobody else.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.units import KINDS, UnitFiles
from hadoctor.model.pacemaker.unit import CLASSES, SERVICES
from hadoctor.probe.gather import Probe
from hadoctor.probe.query import ask
from hadoctor.probe.texts import CIB_PATH
from hadoctor.probe.watched import optional
from hadoctor.probe.world import World

COMMAND = "systemctl list-unit-files --no-legend --no-pager --full".split()
ACTIVE = "systemctl list-units --no-legend --no-pager --full --plain --state=active".split()
MOST = 500
"""Maximum number of names from the CIB to check."""
PRIMITIVE = re.compile(rb"<(?:primitive|template)\b[^<>]*>")
_CLASS = re.compile(rf'\bclass="(?:{"|".join(CLASSES)})"'.encode())
# Wildcards do not occur in the names of units.
_TYPE = re.compile(rb'\btype="([\w@:.\\-]+)"')


def unit_files(world: World) -> UnitFiles | Unknown:
    if isinstance(world.stat("/run/systemd/system"), Unknown):
        return Unknown("systemd is not running", Missing.NOT_RUNNING)
    names = {name for names in SERVICES.values() for name in names.split()}
    stored = optional(world).read(CIB_PATH)
    clustered = [] if isinstance(stored, Unknown) else sorted(set(of_cib(stored)))[:MOST]
    names.update(clustered)
    active = _active(world, clustered) if clustered else ()
    stems = sorted({name.removesuffix(".service") for name in names})
    patterns = [f"{stem}.{kind}" for stem in stems for kind in KINDS]
    # Newer releases give exit code 1 if none of them exists.
    ran = ask(world, *COMMAND, "--", *patterns, codes=(0, 1), having=".")
    if isinstance(ran, Unknown):
        return ran
    if ran.code and ran.err.strip():
        return Unknown(f"systemctl list-unit-files: {ran.err.strip().splitlines()[-1]}")
    return read_unit_files(ran.out)._replace(active=active)


def _active(world: World, names: list[str]) -> tuple[str, ...]:
    ran = ask(world, *ACTIVE, "--", *(f"{name.removesuffix('.service')}.service" for name in names))
    return () if isinstance(ran, Unknown) else tuple(re.findall(r"^\S+", ran.out, re.MULTILINE))


def of_cib(stored: bytes) -> Iterator[str]:
    """The units of resources that are units, from a CIB as Pacemaker stores it."""
    for found in PRIMITIVE.finditer(stored):
        name = _TYPE.search(found[0])
        if name and _CLASS.search(found[0]):
            yield name[1].decode("ascii")


def read_unit_files(said: str) -> UnitFiles:
    """Lines with a unit, its state, and in newer releases the preset."""
    lines = (line.split() for line in said.splitlines())
    return UnitFiles({words[0]: words[1] for words in lines if len(words) >= 2})


READS = (f"{' '.join(COMMAND)} -- .*", f"{' '.join(ACTIVE)} -- .*")
PROBES = (Probe(UnitFiles, "units at boot", unit_files, in_bundle=True),)
