"""Reads and sets the cluster properties that a run changes for a while, or for good."""

from __future__ import annotations

import xml.etree.ElementTree as ET

from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.repair.work.allowlist import is_safe_value
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Argv
from hadoctor.scheduler.cib_xml import PROPERTIES_PATH


def read_property(world: World, name: str) -> str:
    """Returns the value, which is empty if the property is not set. Raises RefusedError."""
    cib = live_cib(world)
    if isinstance(cib, Unknown):
        raise RefusedError(cib.why)
    try:
        pairs = ET.fromstring(cib).iterfind(PROPERTIES_PATH)
    except ET.ParseError as error:
        raise RefusedError(f"cannot read the CIB: {error}") from error
    values = [pair.get("value", "") for pair in pairs if pair.get("name") == name]
    if len(values) > 1 or not all(map(is_safe_value, values)):
        raise RefusedError(f"{name} is set more than once, or to an unusual value")
    return "".join(values)


def property_command(name: str, value: str) -> Argv:
    """Returns the command that sets a property, or deletes it if the value is empty."""
    change = f"--update={value}" if value else "--delete"
    return "crm_attribute", "--type", "crm_config", "--name", name, change
