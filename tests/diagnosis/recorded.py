"""The facts of three nodes of the lab, saved during a fault.

`fixtures/clusters/healthy.json` has the facts about corosync and the network, by node. The other
files only have what differs from it; "-" lists the keys that are missing.
"""

import json
from pathlib import Path

from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.snapshots import Snapshots, local_snapshots, make_member
from hadoctor.diagnosis.run import Diagnosis, diagnose, explain_report
from hadoctor.engine import Report
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.report import board
from hadoctor.report.short_report import short_report
from hadoctor.target import DEFAULT_TARGETS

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
        make_member(n, load_facts(json.dumps(one).encode()), DEFAULT_TARGETS)
        for n, one in nodes.items()
        if n not in off
    ]
    absent = [Unreachable(name, ConnectionFailure.OFF, "no answer") for name in off]
    snapshots = Snapshots(tuple(members), tuple(absent), origin)
    found = diagnose(snapshots, select_rules(ignore=OLD_TRANSPORT), Settings())
    assert not found.report.broken
    return found


def causes(diagnosis):
    """`["FW001 n2"]`"""
    return [" ".join((r.code, *sorted(r.on))) for r, *_ in diagnosis.report.causes]


def alone(node, rules=None, targets=DEFAULT_TARGETS):
    """The diagnosis of a node that was asked only about itself."""
    return diagnose(local_snapshots(node, targets), rules or select_rules(), Settings())


def with_causes(*findings):
    """The report of a node with these findings."""
    node = local_snapshots(NodeSnapshot("n1", 0.0, {}, {}), DEFAULT_TARGETS)
    return explain_report(Report("", DEFAULT_TARGETS, (), findings, (), (), 0, 0, ()), node)


def board_of(report, verbose, columns=board.COLUMNS, **fields):
    """The lines for the report of a node, without the next command."""
    node = local_snapshots(NodeSnapshot("n1", 0.0, {}, {}), DEFAULT_TARGETS)
    short = short_report(Diagnosis(report, node), verbose=verbose)._replace(next_command=None)
    return board.document(report, board.BoardInfo("n1", short, **fields), verbose, columns)
