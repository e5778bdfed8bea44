"""The file of `--output plan=FILE`, which `--approve` reads. Its schema is in `report/`.

Nothing in it is executed: it only says which of the jobs of a new plan may run.

The plan names the machines by their IDs and hardware addresses, as a test cluster often has the same names.
A change counts as done already only if its findings were checked and are gone.

The checksums show damage, but are not a signature: whoever can write the file can change what it approves.
A plan does not expire.
"""

from __future__ import annotations

import json
import time
from collections.abc import Mapping, Sequence
from hashlib import sha256
from typing import Any, NamedTuple

from hadoctor.collect.snapshots import Member
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.changes import Changes
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.serialize import dump, load
from hadoctor.model.corosync import CorosyncFile
from hadoctor.phrase import listed
from hadoctor.repair.choose.lost_peers import has_sample_file
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.permit.accepted_work import AcceptedEffects, interrupted_by, work_digest
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.work.step import CuredSymptom
from hadoctor.util.formats import REPAIR_PLAN

MAX_BYTES = 16 * 1024 * 1024
SAVE_AGAIN = "save the plan again"


class SavedNode(NamedTuple):
    name: str
    cluster_name: str
    machine_id_hash: str
    hardware_addresses: tuple[str, ...]
    examined_at: str = ""
    """The time by its own clock, in UTC."""

    @classmethod
    def of(cls, member: Member) -> SavedNode:
        facts = member.facts
        conf, identity, known = facts.get(CorosyncFile), facts.get(Identity), facts.get(Interfaces)
        name = isinstance(conf, CorosyncFile) and conf.text("totem.cluster_name")
        interfaces = () if isinstance(known, Unknown) else known.interfaces
        return cls(
            member.name,
            name if name and not has_sample_file(facts) else "",
            "" if isinstance(identity, Unknown) else identity.machine_id_hash or "",
            tuple(sorted({item.mac for item in interfaces if item.mac and item.mac.strip("0:.")})),
            _utc(identity.probed_at)
            if isinstance(identity, Identity) and identity.probed_at
            else "",
        )

    def is_same_host(self, other: SavedNode) -> bool:
        """A repair may change the name. A clone has the same machine ID, but other hardware addresses."""
        if self.machine_id_hash != other.machine_id_hash:
            return False
        if self.hardware_addresses or other.hardware_addresses:
            return not {*self.hardware_addresses}.isdisjoint(other.hardware_addresses)
        return self.name == other.name


def _utc(seconds: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


class SavedChange(NamedTuple):
    title: str
    node: str
    description: tuple[str, ...]
    interrupts: tuple[str, ...]
    stops_cluster: bool
    cures: tuple[CuredSymptom, ...]
    effects: AcceptedEffects
    work_digest: str
    announces: tuple[str, ...] = ()
    """The addresses for which it may send a gratuitous ARP."""

    @classmethod
    def of(cls, job: Job, plan: RepairPlan, description: Sequence[str]) -> SavedChange:
        return cls(
            title=job.title,
            node=job.node,
            description=tuple(description),
            interrupts=tuple(sorted(interrupted_by(job))),
            stops_cluster=job.stops_cluster,
            cures=(
                *job.cures,
                *(file.symptom for file in plan.proposals if job.work in file.transfers),
            ),
            effects=AcceptedEffects.of(job),
            work_digest=work_digest(job),
        )

    def has_work_of(self, job: Job) -> bool:
        # An interrupted run names no finding, and has the same steps whether it is finished or undone.
        has_same_aim = self.title == job.title or bool(self.cures and job.cures)
        return has_same_aim and self.work_digest == work_digest(job)

    def covers(self, job: Job) -> bool:
        return self.has_work_of(job) and self.effects.cover(job)


class SavedPlan(NamedTuple):
    changes: tuple[SavedChange, ...]
    uses_ssh: bool
    nodes: tuple[SavedNode, ...]
    not_included: tuple[str, ...] = ()
    """The urgent work that needs a further plan, or a person."""
    basis: str = ""
    """For `apply`: a digest of the files, of the cluster's configuration, and of the predictions."""

    def predates_intent(self, job: Job, diagnosis: Diagnosis) -> bool:
        """Returns whether the job ends a state that was set after the plan, such as another standby."""
        cured = {symptom.key for symptom in job.cures}
        findings = (
            item for item in diagnosis.report.findings if (item.code, item.finding.about) in cured
        )
        intents = [intent for item in findings for intent in item.finding.intents]
        times = {node.name: node.examined_at for node in self.nodes}
        return any(
            origin.is_exact and _utc(origin.time) > times[member.name]
            for member in diagnosis.snapshots.members
            if times.get(member.name) and isinstance(changes := member.facts.get(Changes), Changes)
            for origin in filter(None, map(changes.origin, intents))
        )

    def why_not_in(self, scope: Scope) -> str:
        """Returns why a run with these options cannot apply the plan, or an empty string."""
        if self.uses_ssh != scope.is_local:
            return ""
        how = "with" if self.uses_ssh else "without"
        return f"the plan was made {how} --all or --on: approve it in the same way"

    def why_not_for(self, members: Sequence[Member]) -> str:
        """Returns why the plan is not for these nodes, or an empty string."""
        present = [SavedNode.of(member) for member in members]
        old, new = ({node.cluster_name for node in nodes} - {""} for nodes in (self.nodes, present))
        if old and new and old.isdisjoint(new):
            return f"it is for the cluster {listed(sorted(old))}, but this is {listed(sorted(new))}"
        names = [node.name for node in present]
        for node in self.nodes:
            if any(map(node.is_same_host, present)):
                continue
            if node.name in names:
                return f"it is for another machine with the name {node.name}"
            return f"it needs {node.name}, but this run reaches only {listed(names)}"
        return ""


def plan_fields(plan: SavedPlan) -> dict[str, Any]:
    fields: dict[str, Any] = {"format": REPAIR_PLAN.mark, **dump(plan)}
    if not plan.basis:
        del fields["basis"]
    for change in fields["changes"]:
        for optional in ("not_predicted", "risks"):
            if not change["effects"][optional]:
                del change["effects"][optional]
        if not change["announces"]:
            del change["announces"]
        change["checksum"] = _checksum(change, fields)
    return fields


def read_plan(data: bytes) -> SavedPlan:
    """Raises ValueError with the reason and its position, unless the data are an undamaged plan."""
    if len(data) > MAX_BYTES:
        raise ValueError("it is too large for a plan")
    try:
        fields = json.loads(data)
    except (ValueError, RecursionError) as error:
        raise ValueError(f"it is not valid JSON: {error}") from None
    mark = fields.get("format") if isinstance(fields, dict) else None
    if mark != REPAIR_PLAN.mark:
        raise ValueError(REPAIR_PLAN.refusal(mark) or "it was not written by --output plan=FILE")
    plan: SavedPlan = load(SavedPlan, fields, "plan")
    for number, change in enumerate(fields["changes"], 1):
        if change.get("checksum") != _checksum(change, fields):
            raise ValueError(f"change {number} or the list of nodes was edited or damaged")
    return plan


def _checksum(change: Mapping[str, Any], plan: Mapping[str, Any]) -> str:
    """Ties the words that a reviewer reads to the work. Each change has one, so it can be removed."""
    covered = [{**change, "checksum": None}, plan["uses_ssh"], plan["nodes"]]
    covered += [plan["basis"]] if "basis" in plan else []
    return sha256(json.dumps(covered, sort_keys=True).encode()).hexdigest()


class Approvals:
    """The changes of a saved plan that a run has not started yet. Each permits one job."""

    def __init__(self, plan: SavedPlan) -> None:
        self._plan, self.unused = plan, list(plan.changes)

    def refusal(self, job: Job, diagnosis: Diagnosis) -> str:
        """Returns why a job is not applied; empty if it is approved."""
        if any(change.covers(job) for change in self.unused):
            is_newer = job.intent and self._plan.predates_intent(job, diagnosis)
            return "not applied: it ends something that was set after the plan" if is_newer else ""
        if any(change.has_work_of(job) for change in self.unused):
            return "not applied: it has an effect or a risk that the approved plan does not list"
        if any((change.title, change.node) == (job.title, job.node) for change in self.unused):
            return "not applied: its steps have changed since the approved plan"
        return "not applied: it is not in the approved plan"

    def use(self, job: Job) -> None:
        self.unused.remove(next(change for change in self.unused if change.covers(job)))
