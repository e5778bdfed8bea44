"""The facts of three nodes of the lab, saved during a fault.

`fixtures/clusters/healthy.json` has the facts about corosync and the network, by node. The other
files only have what differs from it; "-" lists the keys that are missing.
"""

import json
from pathlib import Path

from hadoctor.diagnosis.diagnosis import diagnose
from hadoctor.diagnosis.members import member
from hadoctor.engine.registry import chosen
from hadoctor.engine.settings import Settings
from hadoctor.facts.unreachable import Failure, Unreachable
from hadoctor.finding import Severity
from hadoctor.inputs.saved import load
from hadoctor.target import DEFAULTS

FOLDER = Path(__file__).parents[2] / "fixtures" / "clusters"
OLD_TRANSPORT = ("SEC001", "TOT001")


def recorded(name):
    base, change = (json.loads((FOLDER / f"{one}.json").read_text()) for one in ("healthy", name))
    return _patched(base, change)


def _patched(base, change):
    if not (isinstance(base, dict) and isinstance(change, dict)) or "unknown" in change:
        return change
    both = base | {key: _patched(base.get(key), value) for key, value in change.items()}
    return {key: value for key, value in both.items() if key not in ("-", *change.get("-", ()))}


def diagnosed(nodes, off=(), origin=""):
    members = [
        member(n, load(json.dumps(one).encode()), DEFAULTS)
        for n, one in nodes.items()
        if n not in off
    ]
    absent = [Unreachable(name, Failure.OFF, "no answer") for name in off]
    found = diagnose(members, absent, chosen(ignore=OLD_TRANSPORT), Settings(), origin)
    assert not found.report.broken
    return found


def causes(diagnosis):
    """`["FW001 n2"]`"""
    found = (r for r in diagnosis.report.findings if r.severity > Severity.INFO)
    return [" ".join((r.code, *sorted(r.on))) for r in found if not r.follows_from]
