"""Checks what --fix does to a running cluster: the finding disappears, the cluster is healthy, a
second --fix plans nothing, undo restores the old state, and nothing else has changed on any node.
An undo that would cut the node off is refused until the cluster is stopped there.
"""

from __future__ import annotations

import json
from importlib import resources
from typing import Any

import jsonschema

from . import pasting, persistent
from .administrator import SAVED_PLAN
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


class Fixed:
    """The output and effect of `diagnose --fix`."""

    def __init__(self, node: Node, *options: str) -> None:
        self.ran: Result = node.hadoctor("diagnose", "--fix", "--format", "json", *options)
        assert self.ran.out, self.ran
        self.report: dict[str, Any] = json.loads(self.ran.out)
        VALIDATOR.validate(self.report)
        self.codes = {group(f["code"]) for f in self.report["findings"] if f["severity"] != "info"}
        if rollout := self.report.get("cluster_repair"):
            # An approved plan may use the steps of a rollout on this node.
            repairs, results = rollout["steps"], rollout["results"]
            protocols = [item for items in rollout["by_hand"].values() for item in items]
            lasting = {step["title"] for step in repairs if step["title"].startswith("start ")}
        else:
            repairs, protocols = self.report["plan"]["repairs"], self.report["plan"]["protocols"]
            results = self.report["repaired"]
            lasting = {item["title"] for item in repairs if item["undo"] == "cannot be undone"}
        self.planned = {group(cure["code"]) for repair in repairs for cure in repair["cures"]}
        self.by_hand = {group(cure["code"]) for steps in protocols for cure in steps["cures"]}
        self.states = [result["state"] for result in results]
        self.undo_codes = {result["id"]: 5 * (result["title"] in lasting) for result in results}
        """For each repair, the expected exit code of its undo, by id."""


def approved(node: Node, *options: str) -> Fixed:
    """Repairs by a saved plan, which also accepts the risks that --yes never does."""
    node.hadoctor("diagnose", "--fix", "--dry-run", "--output", f"plan={SAVED_PLAN}", *options)
    return Fixed(node, "--approve", SAVED_PLAN, *options)


def mended(cluster: Cluster, mend: Mend) -> None:
    one, *others = cluster.nodes
    if mend.persistent:
        persistent.unpack(one)

    blocks = mend.code in ("FW001", "FW003") and (mend.every_link or cluster.plan.links == 1)
    stopped: list[str] = []

    def changed(before: dict[str, str]) -> list[str]:
        expected = (*mend.notes, *(_OF_DAEMONS if stopped else ()))
        return [key for key in changes(before, one.fingerprint()) if key not in expected]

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
        needs_approval = mend.code in ("FW001", "FW003") or mend.needs_approval
        for options in too_little + [("--allow", "failover", *asked, *selected)] * needs_approval:
            refused = Fixed(one, "--yes", *options)
            assert refused.states == [], refused.ran
            assert changed(faulty) == []
        if needs_approval:
            done = approved(one, *asked, *selected)
        else:
            done = Fixed(one, "--yes", *asked, *allowed, *selected)
        assert set(done.states) in ({"kept"}, {"done"}), done.ran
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
