"""Reads the status of the cluster as the XML of crm_mon. It also runs on the nodes, under Python 3.6."""

from __future__ import annotations

import xml.etree.ElementTree as ET

from hadoctor.collect.probe.programs import find_program, run_program
from hadoctor.facts import Unknown

_TIMEOUT = 30.0


def read_status() -> ET.Element | Unknown:
    program = find_program("crm_mon")
    if isinstance(program, Unknown):
        return program
    # Before Pacemaker 2.0.3, only the second option exists.
    for option in ("--output-as=xml", "--as-xml"):
        result = run_program((program, "-1", option), _TIMEOUT)
        if isinstance(result, Unknown):
            return result
        if result.ok:
            try:
                return ET.fromstring(result.out)
            except ET.ParseError:
                return Unknown("crm_mon has printed invalid XML")
        code = result.code
    return Unknown(f"crm_mon has failed: exit code {code}")
