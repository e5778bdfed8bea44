"""The planner of `hadoctor apply`: its jobs come from a cluster's files, and not from findings.

It remembers what it has planned. If a later plan finds another configuration than its own jobs have left, or
other effects, it refuses the rest. So a yes, or a saved plan, only applies what was shown."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from hashlib import sha256
from typing import NamedTuple

from hadoctor.collect.compared_cib import CibReader
from hadoctor.collect.probe.tasks.cib_secrets import STAND_IN
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.engine.pipeline import run
from hadoctor.facts.subject import Input, Subject
from hadoctor.finding import Reported
from hadoctor.model.mask import MASK
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.records import record_patterns
from hadoctor.model.versions.separate_edits import EditKind
from hadoctor.model.versions.wanted import WantedCib
from hadoctor.model.versions.wanted_refusals import FileRefusal, Obstacle
from hadoctor.phrase import listed
from hadoctor.repair.file_jobs import CibJob, FilesRefusedError, JobBuilder, WantedFiles
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import Job, RepairPlan
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.repair.observe.kept_states import KeptState, kept_states
from hadoctor.repair.observe.live_cib import LiveCib, read_live_cib
from hadoctor.repair.observe.status import NodeAccess, poll
from hadoctor.repair.permit.accepted_work import exact_effects
from hadoctor.repair.permit.operator import RepairOperator
from hadoctor.repair.permit.saved_plan import SAVE_AGAIN
from hadoctor.repair.plan.commit import differences, why_not_in_effect
from hadoctor.repair.plan.conf_from_file import outdated_hosts
from hadoctor.repair.planning import Diagnoser, PlanRequest, RepairPlanner
from hadoctor.repair.work.cib_fingerprint import fingerprint
from hadoctor.repair.work.step import commit_of
from hadoctor.scheduler.plan.pacemaker.as_applied import as_applied
from hadoctor.syntax.xml_output import render
from hadoctor.util.masks import Masks

_PLAN_AGAIN = ("Run the command again to see the new plan.",)


class _Shown(NamedTuple):
    """What the latest plan rests on."""

    confs: dict[str, bytes | None]
    """Each node's corosync.conf."""
    cib: Pacemaker | None
    jobs: tuple[Job, ...]
    has_effects: bool = True
    """Whether the predictions of the jobs still hold. They do not after one of them has run."""


class FilePlanner(RepairPlanner):
    """`approved_basis` is the `basis` of a saved plan. `plan` raises FilesRefusedError or RefusedError."""

    def __init__(
        self,
        files: WantedFiles,
        request: PlanRequest,
        diagnosis: Diagnosis,
        diagnoser: Diagnoser,
        operator: RepairOperator,
        approved_basis: str | None = None,
    ) -> None:
        super().__init__(request, diagnosis, diagnoser, diagnoser, operator)
        self.files, self._approved_basis = files, approved_basis
        self._reader = CibReader([files.cib.pacemaker.configuration] if files.cib else ())
        self._shown: _Shown | None = None
        self._cib_jobs: dict[object, CibJob] = {}
        self._done: set[object] = set()
        self._known_risks: dict[str, tuple[Risk, ...]] = {}
        self.kept: tuple[KeptState, ...] = ()
        """The states of the cluster that differ from the files."""
        self.not_compared: tuple[str, ...] = ()
        self.fence_devices: frozenset[str] = frozenset()

    def hosts(self) -> list[LiveHost]:
        members = self.diagnosis.snapshots.members
        return super().hosts() or [
            LiveHost(node.name, node.facts, node.targets.corosync) for node in members
        ]

    def is_optional(self, job: Job) -> bool:
        """Returns whether a job only offers to end a state, which may as well stay."""
        edit = self._cib_jobs[job.key].edit if job.key in self._cib_jobs else None
        return edit is not None and edit.kind is EditKind.START

    def plan(self, access: NodeAccess) -> RepairPlan:
        self._wait_until_idle(access)
        hosts = self.hosts()
        gate = Gate(access, [host.name for host in hosts], diagnosis=self.full_diagnosis)
        with self._operator.progress("predicting the change"):
            has_cib = self.files.cib or gate.status.pacemaker()
            live = read_live_cib(access, gate.status, self._reader) if has_cib else None
            now = _Shown(_conf_texts(hosts), live.pacemaker if live else None, ())
            if self._shown and (why := _why_changed(self._shown, now)):
                return self._after_foreign_change(why)
            builder = JobBuilder(
                self.files, hosts, live, access, gate, self._check, self._known_risks
            )
            now = now._replace(
                jobs=tuple(job for job in self._jobs(builder) if job.key not in self._done)
            )
        if self._shown is None:
            self._check_approval(now, live)
        elif self._shown.has_effects and exact_effects(self._shown.jobs) != exact_effects(now.jobs):
            return self._after_foreign_change("the predicted effects have changed")
        self._shown = now
        return RepairPlan(jobs=now.jobs, is_from_files=True)

    def why_not_reached(self, job: Job, access: NodeAccess) -> str:
        assert self._shown is not None
        self._done.add(job.key)
        self._known_risks.clear()
        shown = self._shown._replace(has_effects=False)
        if commit := commit_of(job.work):
            result = self._cib_jobs[job.key].result
            self._shown = shown._replace(cib=result)
            live = read_live_cib(access, poll(access, [job.node]), self._reader)
            return why_not_in_effect(commit, live, result)
        assert self.files.conf is not None
        hosts = self.hosts()
        self._shown = shown._replace(confs=_conf_texts(hosts))
        outdated = outdated_hosts(self.files.conf, hosts)
        return f"corosync on {listed(outdated)} does not use the new file" if outdated else ""

    def _jobs(self, builder: JobBuilder) -> Iterator[Job]:
        files, live = self.files, builder.live
        applied = (
            as_applied(files.cib, files.corosync, live.pacemaker, live.schema, files.mode)
            if live and files.cib
            else None
        )
        wanted = applied.wanted if applied else None
        if live:
            self.fence_devices = frozenset(item.id for item in live.pacemaker.fence_devices)
        self.not_compared = tuple(self._gaps(builder.hosts, wanted))
        if files.conf and outdated_hosts(files.conf, builder.hosts):
            yield builder.conf_job(files.conf, has_ssh=not self.scope.is_local)
        if applied and applied.refusals:
            raise FilesRefusedError(*applied.refusals)
        if live and wanted:
            self.kept = tuple(kept_states(wanted, live))
            self._cib_jobs = {item.job.key: item for item in builder.cib_jobs(wanted)}
            yield from (item.job for item in self._cib_jobs.values())

    def _gaps(self, hosts: Sequence[LiveHost], wanted: WantedCib | None) -> Iterator[str]:
        if wanted:
            yield from (f"{name}, which the file masks" for name in wanted.masked)
        if self.files.conf is None:
            return
        for node in self.diagnosis.snapshots.unreachable:
            yield f"corosync.conf on {node.name}: {node.why}"
        if self.scope.is_local and hosts[0].running.nodes[1:]:
            yield "corosync.conf on the other nodes, which needs --all"

    def _check(self, subjects: Sequence[Subject | Input]) -> Sequence[Reported]:
        targets = self.diagnosis.snapshots.members[0].targets
        return run(subjects, self._diagnoser.rules, targets, self._diagnoser.settings).findings

    def _check_approval(self, first: _Shown, live: LiveCib | None) -> None:
        """Refuses a stale saved plan, unless there is nothing to do."""
        digests = self._digests(first, live)
        self.basis = "-".join(digests.values())
        if self._approved_basis in (None, self.basis) or not first.jobs:
            return
        saved = (self._approved_basis or "").split("-")
        changed = [name for name, digest in digests.items() if digest not in saved]
        text = f"the saved plan is out of date because of a change in {listed(changed or digests)}"
        raise FilesRefusedError(
            FileRefusal(Obstacle.CHANGED, text, None, (f"Please {SAVE_AGAIN}.",))
        )

    def _digests(self, first: _Shown, live: LiveCib | None) -> dict[str, str]:
        """Returns the parts of a plan's basis. Secrets are masked first, as a weak password can be found
        from a digest."""
        conf, cib = self.files.conf, self.files.cib
        xml = render(cib.pacemaker.configuration).encode("utf-8", "replace") if cib else b""
        live_cib = None
        if live:
            masked = STAND_IN.sub(MASK, live.masked.decode("utf-8", "replace")).encode()
            live_cib = fingerprint(masked, record_patterns(live.pacemaker), "<diff/>")
        parts = {
            "the files": [_masked(conf.data if conf else b""), _masked(xml)],
            "a node's corosync.conf": [
                _masked(text or b"") for _, text in sorted(first.confs.items())
            ],
            "the CIB": live_cib,
            "the predicted effects": exact_effects(first.jobs),
        }
        return {
            name: sha256(repr((name, part)).encode()).hexdigest() for name, part in parts.items()
        }

    def _after_foreign_change(self, why: str) -> RepairPlan:
        """Refuses the jobs that are left. If there are none, the change was complete before that."""
        assert self._shown is not None
        if any(job.key not in self._done for job in self._shown.jobs):
            raise FilesRefusedError(
                FileRefusal(Obstacle.CHANGED, f"{why} since the plan", None, _PLAN_AGAIN)
            )
        return RepairPlan(is_from_files=True)


def _masked(text: bytes) -> object:
    return Masks([text]).text(text)


def _conf_texts(hosts: Sequence[LiveHost]) -> dict[str, bytes | None]:
    return {host.name: host.conf.source.data if host.conf else None for host in hosts}


def _why_changed(shown: _Shown, now: _Shown) -> str:
    if now.confs.keys() != shown.confs.keys():
        return "the nodes that answer have changed"
    if nodes := [name for name in now.confs if now.confs[name] != shown.confs[name]]:
        return f"corosync.conf on {listed(nodes)} has changed"
    if now.cib and shown.cib and differences(now.cib, shown.cib):
        return "somebody has changed the CIB"
    return "" if bool(now.cib) == bool(shown.cib) else "Pacemaker has started or stopped"
