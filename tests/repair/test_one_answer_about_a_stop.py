"""`plan --stop`, drills, the gate, printed procedures, the gauges and the verdict agree on generated
clusters. They ask the real crm_simulate."""

from __future__ import annotations

import random
from collections import Counter
from types import SimpleNamespace

import pytest

from hadoctor.cli import plan_stop
from hadoctor.cli.options import DEFAULT_OPTIONS
from hadoctor.diagnosis.run import diagnose
from hadoctor.diagnosis.running_verdicts import with_present_state
from hadoctor.diagnosis.stop import StopAnswer
from hadoctor.diagnosis.survival import survival
from hadoctor.diagnosis.verdicts import verdicts
from hadoctor.engine.registry import selection_of
from hadoctor.engine.settings import Settings
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.subject import Subject
from hadoctor.repair.drill import drill_permission
from hadoctor.repair.drill.drill_start import DrillRequest, prepare_drill
from hadoctor.repair.gate.gate import Gate, local_gate
from hadoctor.repair.work.actions import UNITS
from hadoctor.scheduler.objection import Risk
from tests.generated import rounds
from tests.repair.changes import restart, rollout, standby
from tests.repair.drill.examined import DOCUMENTS, settled, snapshots_of
from tests.repair.fake_cluster import APP, DATABASE, QDEVICE, TWO_NODE, Cluster, Resource, nvset
from tests.scheduler.verdict.available import require

pytestmark = pytest.mark.real

NO_RULES = selection_of(())
TIE_BREAKER = "auto_tie_breaker: 1"
GUEST = f"""<primitive id="vm" class="ocf" provider="pacemaker" type="Dummy">
{nvset("meta_attributes", "vm-meta", {"remote-node": "g1"})}</primitive>
<primitive id="inner" class="ocf" provider="pacemaker" type="Dummy"/></resources>"""


def location(resource: str, node: str, score: str = "-INFINITY") -> str:
    return f'<rsc_location id="{resource}-{node}" rsc="{resource}" node="{node}" score="{score}"/>'


class Draft:
    """A cluster in which n1 runs the services. Each public method adds a feature or a fault."""

    def __init__(self, size: int, quorum: str, down: str = "") -> None:
        self.all = "12345"[:size].replace(down or "-", "")
        self.others, self.edits = self.all[1:], []
        self.cluster = Cluster(self.all, down=down, quorum=quorum).running(APP)
        self.cluster.constraints = location("app", "n1", "100")

    def _add(self, resource: Resource) -> None:
        self.cluster.running(*self.cluster.resources, resource)

    def _ban(self, resource: str, nodes: str) -> None:
        self.cluster.constraints += "".join(location(resource, f"n{digit}") for digit in nodes)

    def plain(self):
        pass

    def fencing(self):
        self._add(Resource("power", "2", "stonith:fence_dummy"))

    def fencing_only_from_n1(self):
        self._add(Resource("ipmi", "1", "stonith:fence_dummy"))
        self._ban("ipmi", self.others)

    def diskless_sbd(self):
        self.cluster.on(self.all, also="sbd").having(properties={"have-watchdog": "true"})

    def sbd_with_a_disk(self):
        self.diskless_sbd()
        self.cluster.on(self.all, disks="/dev/a", answers={"sbd -d /dev/a dump": ""})
        self._add(Resource("sbd", "2", "stonith:fence_sbd"))

    def dlm(self):
        self.cluster.on(self.all, also="dlm_controld")
        self._add(Resource("dlm", self.all, "ocf:pacemaker:controld", clone=True))

    def dlm_outside_pacemaker(self):
        self.cluster.on(self.all, also="dlm_controld")

    def quorum_ignored(self):
        self.cluster.having(properties={"no-quorum-policy": "ignore"})

    def banned_everywhere(self):
        self._ban("app", self.others)

    def others_on_standby(self):
        self.cluster.on(self.others, permanent={"standby": "on"})

    def node_in_maintenance(self):
        self.cluster.on("1", permanent={"maintenance": "on"})

    def unmanaged(self):
        meta = nvset("meta_attributes", "app-meta", {"is-managed": "false"})
        start = '<instance_attributes id="app-parameters"'
        self.edits.append((start, meta + start))

    def current_replica(self):
        self._add(DATABASE._replace(on=self.all))
        self.cluster.on(self.others, attributes={"db-data-status": "STREAMING|SYNC"})

    def stale_replica(self):
        self._add(DATABASE._replace(on=self.all))
        self.cluster.on(self.others, attributes={"db-data-status": "DISCONNECT"})

    def missing_files(self):
        self.cluster.on(self.others, files={DOCUMENTS: None})

    def guest(self):
        self.edits.append(("</resources>", GUEST))
        self.cluster.constraints += location("vm", "n1", "100") + location("app", "g1")
        self._ban("inner", self.all)

    def pinned_guest(self):
        self.guest()
        self._ban("vm", self.others)

    def _edit(self, cib: str) -> str:
        for old, new in self.edits:
            cib = cib.replace(old, new, 1)
        return cib


FEATURES = [name for name in vars(Draft) if not name.startswith("_")]
HARMLESS = ("plain", "fencing", "current_replica", "dlm", "quorum_ignored")
LAYOUTS = (
    *[(2, TWO_NODE)] * 4,
    *[(3, "")] * 2,
    (2, ""),
    (2, QDEVICE),
    (2, TIE_BREAKER),
    (3, "", "3"),
    (4, "last_man_standing: 1"),
    (5, "", "5"),
)


def draw(seed: int) -> tuple[Cluster, object]:
    """Returns a cluster and its description. Consecutive seeds go through all features."""
    choose = random.Random(seed).choice
    layout, feature = choose(LAYOUTS), FEATURES[seed % len(FEATURES)]
    if seed < len(FEATURES):
        layout = LAYOUTS[0]
    second = choose(HARMLESS) if seed >= len(FEATURES) else "plain"
    draft = Draft(*layout)
    getattr(draft, feature)()
    # Two features of a kind would add the same resource twice.
    if second.rpartition("_")[2] not in feature:
        getattr(draft, second)()
    draft.cluster.on(draft.all, answers={"crm_node -n": "n1"})
    return settled(draft.cluster, draft._edit), (seed, layout, feature, second)


def ask_all(cluster: Cluster, monkeypatch) -> SimpleNamespace:
    """Asks each caller about n1."""
    snapshots = snapshots_of(cluster, "n1")
    diagnosis = diagnose(snapshots, NO_RULES, Settings())
    monkeypatch.setattr(plan_stop, "_diagnose", lambda *_: diagnosis)
    monkeypatch.setattr(drill_permission, "select_rules", lambda: NO_RULES)
    members, local = tuple(cluster.nodes), snapshots.members[0]
    stop = restart("1", units=UNITS)
    changes = [rollout(action)._replace(nodes=members) for action in (stop, standby("1", stop))]
    gate = Gate(cluster.access, members, diagnosis=diagnosis)
    printer = local_gate(cluster.access, "n1", local.facts.get(RunningMap), diagnosis)
    running = tuple(member.name for member in snapshots.members)
    request = DrillRequest("n1", 60.0, dry_run=True)
    configured = verdicts(source for source in local.inputs if isinstance(source, Subject))
    (verdict,) = with_present_state(configured, diagnosis.report, diagnosis)
    return SimpleNamespace(
        plan=plan_stop.answer_stop(["n1"], DEFAULT_OPTIONS, (), (), ()),
        drill=prepare_drill(cluster.nodes["n1"], lambda: diagnosis, request)[1],
        gate=[gate.rollout(change).objections for change in changes],
        printed=printer.predict_printed(changes[1]._replace(nodes=running)).objections,
        gauge=survival(diagnosis)["n1"],
        verdict=next(loss for loss in verdict.losses if loss.node == "n1"),
    )


def test_nobody_disagrees(monkeypatch):
    require()
    seen = Counter()
    for seed in range(rounds(28)):
        cluster, case = draw(seed)
        answers = ask_all(cluster, monkeypatch)
        plan, risks = answers.plan, {objection.risk for objection in answers.plan.objections}
        is_unsafe = plan.answer is StopAnswer.UNSAFE
        refusals = [bool(why) for why in (*answers.gate, answers.printed)]
        assert refusals == [is_unsafe] * 3 or needs_no_quorum(plan), (case, answers)
        assert all(refusals) or not is_unsafe, (case, answers)
        # A drill also needs all nodes, as it is not necessary.
        is_whole = all(node.daemons.strip() for node in cluster.nodes.values())
        assert any(answers.drill) == (is_unsafe or not is_whole), (case, answers)
        if answers.gauge is None:
            assert answers.verdict.unverified or not answers.verdict.survived, (case, answers)
        else:
            assert answers.gauge == answers.verdict.survived, (case, answers)
            seen[f"a loss is survived: {answers.gauge}"] += 1
        if risks & {Risk.TAKEOVER, Risk.REPLICA, Risk.WATCHDOG, Risk.OUTAGE}:
            assert answers.gauge is not True, (case, answers)
        seen.update([f"unsafe: {is_unsafe}", *risks])
    for answer in (True, False):
        assert seen[f"unsafe: {answer}"] >= 8, seen
        assert seen[f"a loss is survived: {answer}"] >= 3, seen
    never = {Risk.NOT_READY, Risk.FINDING, Risk.REBOOT, Risk.TRANSITION, Risk.LOCKED}
    assert seen.keys() >= set(Risk) - never - {Risk.FAILED_STOP, Risk.REJOIN}, seen


def needs_no_quorum(plan) -> bool:
    """Returns whether only no-quorum-policy=ignore allows the stop. A repair keeps quorum even then."""
    return not plan.objections and not plan.quorum.quorate
