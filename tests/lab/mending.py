"""Checks what --fix does to a running cluster: the finding disappears, the cluster is healthy, a
second --fix plans nothing, undo restores the old state, and nothing else has changed on any node.
An undo that would cut the node off is refused until the cluster is stopped there.
"""

from __future__ import annotations

import json
import re
from importlib import resources
from typing import Any

import jsonschema

from . import pasting, persistent
from .cluster import Cluster
from .codes import group
from .fingerprint import changes
from .inside import Result
from .node import Node
from .polling import until
from .repairs import Mend

SCHEMA = json.loads(
    resources.files("hadoctor.report").joinpath("report-v1.schema.json").read_text()
)
VALIDATOR = jsonschema.validators.validator_for(SCHEMA)(SCHEMA)
_OF_DAEMONS = ("cib", "cmap", "processes", "list-units")
"""The keys of a fingerprint that differ once the cluster is stopped on the node."""


def _without_refresh_time(values: dict[str, str]) -> dict[str, str]:
    """Pacemaker notes in the CIB when a resource was last probed again, as before the end of maintenance."""
    return values | {"cib": re.sub(r'.* name="last-lrm-refresh".*\n', "", values.get("cib", ""))}


class Fixed:
    """The output and effect of `diagnose --fix`."""

    def __init__(self, node: Node, *options: str) -> None:
        self.ran: Result = node.hadoctor("diagnose", "--fix", "--format", "json", *options)
        assert self.ran.out, self.ran
        self.report: dict[str, Any] = json.loads(self.ran.out)
        VALIDATOR.validate(self.report)
        self.codes = {group(f["code"]) for f in self.report["findings"] if f["severity"] != "info"}
        self.planned = {
            group(s["code"]) for r in self.report["plan"]["repairs"] for s in r["cures"]
        }
        self.by_hand = {
            group(s["code"]) for p in self.report["plan"]["protocols"] for s in p["cures"]
        }
        self.states = [one["state"] for one in self.report["repaired"]]
        closed = {
            r["title"] for r in self.report["plan"]["repairs"] if r["undo"] == "cannot be undone"
        }
        self.undo_codes = {r["id"]: 5 * (r["title"] in closed) for r in self.report["repaired"]}
        """For each repair, the expected exit code of its undo, by id."""


def mended(cluster: Cluster, mend: Mend) -> None:
    one, *others = cluster.nodes
    if mend.persistent:
        persistent.unpack(one)

    blocks = mend.code in ("FW001", "FW003") and (mend.every_link or cluster.plan.links == 1)
    stopped: list[str] = []

    def changed(before: dict[str, str]) -> list[str]:
        expected = (*mend.notes, *(_OF_DAEMONS if stopped else ()))
        old, new = map(_without_refresh_time, (before, one.fingerprint()))
        return [key for key in changes(old, new) if key not in expected]

    code = group(mend.code)
    peers = [node.fingerprint() for node in others]
    asked = ("-v",) if mend.hidden else ()
    try:
        # On a busy machine, starting pcsd alone can take half a minute.
        injected = one.sh(mend.inject, timeout=120)
        assert injected.code != 124, "the fault was not set up in time"
        planned = until(lambda: Fixed(one, "--dry-run", *asked), lambda said: code in said.planned)
        assert code in planned.planned, planned.ran.out
        pasting.current.check(one, planned.codes)
        faulty = one.fingerprint()
        allowed = ("--allow", mend.allow) if mend.allow else ()
        selected = ("--select", mend.select) if mend.select else ()
        too_little = [selected] * bool(mend.allow or mend.hidden) + [allowed] * bool(selected)
        for options in too_little:
            refused = Fixed(one, "--yes", *options)
            assert refused.states == [], refused.ran
            assert changed(faulty) == []
        done = Fixed(one, "--yes", *asked, *allowed, *selected)
        assert set(done.states) == {"kept"}, done.ran
        assert code not in done.codes, done.ran
        assert done.ran.code in (0, 1), done.report["health"]
        cluster.wait_sound(30)
        again = Fixed(one, "--yes", "--allow", "failover")
        assert again.states == [], again.ran
        if blocks:
            repaired = one.fingerprint()
            cutting_off = one.hadoctor("undo", "--yes", next(iter(done.undo_codes)))
            assert (cutting_off.code, changed(repaired)) == (5, []), cutting_off
            assert "stop the cluster there first" in cutting_off.out + cutting_off.err
            for service in ("pacemaker",) * cluster.plan.pacemaker + ("corosync",):
                one.stop(service)
                stopped.append(service)
        for identity, code in reversed(done.undo_codes.items()):
            undone = one.hadoctor("undo", "--yes", identity)
            assert undone.code == code, undone
        assert changed(faulty) == []
        for node, before in zip(others, peers, strict=True):
            kept = ("cib", *mend.notes)
            own = [key for key in changes(before, node.fingerprint()) if key not in kept]
            assert own == []
    finally:
        one.sh(mend.clear, timeout=30)
        for service in reversed(stopped):
            one.start(service)
        if stopped:
            cluster.wait_sound(60)


def left_to_humans(cluster: Cluster, mend: Mend) -> None:
    """Every node needs the same file, so --fix prints instructions and writes nothing."""
    one = cluster.nodes[0]
    one.sh(mend.inject)
    try:
        faulty = one.fingerprint()
        done = Fixed(one, "--yes", "--allow", "failover")
        assert done.states == [], done.ran
        assert group(mend.code) in done.by_hand, done.ran
        assert changes(faulty, one.fingerprint()) == []
    finally:
        one.sh(mend.clear)


def left_alone(cluster: Cluster, known: frozenset[str] = frozenset()) -> None:
    """On a healthy cluster, --fix only finds what is `known`, plans no repair, and changes no node."""
    before = [node.fingerprint() for node in cluster.nodes]
    for node in cluster.nodes:
        done = Fixed(node, "--yes", "--allow", "failover")
        assert (done.planned, done.states) == (set(), []), done.ran
        assert done.codes | done.by_hand <= known, done.ran
        assert all(one["severity"] != "error" for one in done.report["findings"]), done.ran
    for node, was in zip(cluster.nodes, before, strict=True):
        assert changes(was, node.fingerprint()) == []
