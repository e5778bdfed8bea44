"""The resource configuration, read from the CIB on each node's disk, so that stopped nodes count too."""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Collection, Mapping
from contextlib import suppress
from typing import NamedTuple

_SECTIONS = ("resources", "constraints", "rsc_defaults", "op_defaults")


class Configuration(NamedTuple):
    resources: frozenset[str] = frozenset()
    elements: frozenset[str] = frozenset()
    """These are all parts of the resources, constraints and defaults, with their attributes."""
    rivals: tuple[tuple[str, frozenset[str]], ...] = ()
    """These are the nodes outside the cluster whose CIB would win at a join, with its elements."""

    def __str__(self) -> str:
        rivals = "".join(f"; {node} has a newer CIB" for node, _ in self.rivals)
        return ", ".join(sorted(self.resources)) + rivals


def configuration_of(texts: Mapping[str, str], quorate: Collection[str]) -> Configuration:
    """`texts` has the CIB of each node. Those of the nodes with quorum count, or else all."""
    cibs = {}
    for node, text in texts.items():
        with suppress(ET.ParseError):
            cibs[node] = ET.fromstring(text)
    valid = [cib for node, cib in cibs.items() if node in quorate] or list(cibs.values())
    newest = max(map(_version, valid), default=())
    return Configuration(
        frozenset(resource.attrib["id"] for cib in valid for resource in cib.iter("primitive")),
        frozenset().union(*map(_elements, valid)),
        tuple((node, _elements(cib)) for node, cib in cibs.items() if _version(cib) > newest),
    )


def _version(cib: ET.Element) -> tuple[int, ...]:
    return tuple(int(cib.get(part, 0)) for part in ("admin_epoch", "epoch"))


def _elements(cib: ET.Element) -> frozenset[str]:
    return frozenset(
        f"{element.tag} {sorted(element.items())}"
        for section in _SECTIONS
        for element in cib.iterfind(f"configuration/{section}//*")
    )


def lost_configuration(before: Configuration, after: Configuration) -> list[str]:
    """No resource may vanish. Repairs edit other elements on purpose, so such changes are only a loss if
    they include all in which a rival differed."""
    vanished = sorted(before.resources - after.resources)
    lost = [f"lost the configuration of {', '.join(vanished)}"] if vanished else []
    changed = before.elements ^ after.elements
    for node, elements in before.rivals:
        # A cluster without resources has nothing to lose.
        if before.resources and frozenset() < before.elements ^ elements <= changed:
            lost.append(f"the CIB of {node} replaced that of the cluster")
    return lost
