"""Turns the differences between a cluster and its files into jobs, and has the gate predict each."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from functools import cache
from typing import NamedTuple

from hadoctor.diagnosis.finding_changes import (
    CheckFunction,
    Version,
    compare_corosync_findings,
    compare_pacemaker_findings,
)
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.separate_edits import EditKind, SeparateEdit
from hadoctor.model.versions.wanted import WantedCib, with_edits
from hadoctor.model.versions.wanted_conf import with_cluster_key
from hadoctor.model.versions.wanted_refusals import FileRefusal, Obstacle, uncertain_states
from hadoctor.repair.gate.commit_job import commit_job
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import Job, repair_plan
from hadoctor.repair.gate.later_harm import failover_risks, new_finding_risks
from hadoctor.repair.gate.prediction import Prediction, Risk
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.repair.observe.live_cib import LiveCib
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.plan.commit import commit_repair
from hadoctor.repair.plan.conf_from_file import conf_procedure
from hadoctor.repair.plan.separate_titles import title_of
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.step import Harm
from hadoctor.scheduler.plan.pacemaker import LoadMode
from hadoctor.scheduler.plan.pacemaker.proposed_change import ConfigurationText
from hadoctor.scheduler.verdict.survive import Configuration
from hadoctor.source import Source
from hadoctor.syntax.suppression_comments import SuppressionComment

_CHANGE_LESS = (
    "Resolve that in the cluster, or take the edit that causes it out of the files. For the same files,"
    " hadoctor plan lists all actions.",
)


class WantedFiles(NamedTuple):
    """The files of one cluster, as they were read once."""

    conf: Source | None
    cib: ConfigurationText | None
    corosync: Corosync | None = None
    """The model of `conf`, if it can be read."""
    mode: LoadMode | None = None
    """The value of --load."""
    suppressions: Sequence[SuppressionComment] = ()
    """The comments in the Pacemaker file that suppress findings."""


class FilesRefusedError(Exception):
    """The files, or what is left of them, are not applied."""

    def __init__(self, *refusals: FileRefusal) -> None:
        super().__init__(refusals[0].text)
        self.refusals = refusals


class CibJob(NamedTuple):
    job: Job
    result: Pacemaker
    """The configuration after it."""
    edit: SeparateEdit | None = None


class JobBuilder(NamedTuple):
    """Builds the jobs for one state of the cluster. Its methods raise FilesRefusedError."""

    files: WantedFiles
    hosts: Sequence[LiveHost]
    live: LiveCib | None
    access: NodeAccess
    gate: Gate
    check: CheckFunction
    known_risks: dict[str, tuple[Risk, ...]]
    """The risks that only depend on the configurations, by the job's title. They take long to find."""

    def conf_job(self, file: Source, *, has_ssh: bool) -> Job:
        procedure = conf_procedure(file, self.hosts, has_ssh=has_ssh)
        if isinstance(procedure, FileRefusal):
            raise FilesRefusedError(procedure)
        if procedure.title not in self.known_risks:
            self.known_risks[procedure.title] = tuple(self._conf_risks(file))

        @cache
        def predict(rollout: Rollout) -> Prediction:
            prediction = self.gate.rollout(rollout).plus(self.gate.modes_lost_with(rollout))
            return prediction.with_risks(self.known_risks[procedure.title])

        facts = {host.name: host.facts for host in self.hosts}
        for job in repair_plan((), [procedure], {}, facts, self.gate, predict).jobs:
            return job
        raise FilesRefusedError(*refusals_of(predict(procedure.rollouts[0])))

    def cib_jobs(self, wanted: WantedCib) -> list[CibJob]:
        """Returns the jobs in their order. Each is planned for the present CIB, as any may be declined."""
        states = [edit for edit in wanted.separate if edit.kind is EditKind.STATE]
        first = [job for edit in states for job in self._separate_job(edit)]
        main = list(self._lasting_job(wanted.lasting, follows_state=bool(first)))
        last = (edit for edit in wanted.separate if edit not in states)
        jobs = [*first, *main, *(job for edit in last for job in self._separate_job(edit))]
        # A start is only an offer, so the rest does not depend on it.
        needed = (job for job, _, edit in jobs if not (edit and edit.kind is EditKind.START))
        if refusals := [item for job in needed for item in refusals_of(job.prediction)]:
            raise FilesRefusedError(*dict.fromkeys(refusals))
        return [item for item in jobs if not item.job.prediction.objections]

    def _lasting_job(self, wanted: Pacemaker, *, follows_state: bool) -> Iterator[CibJob]:
        assert self.live is not None
        assert self.files.cib is not None
        title = f"apply {os.path.basename(self.files.cib.file.source.name)} to the CIB"
        if repair := commit_repair(title, self.live, wanted):
            if title not in self.known_risks:
                self.known_risks[title] = tuple(self._cib_risks(self.live, wanted))
            job = commit_job(repair, self.live, self.gate, self.known_risks[title])
            # Its author may have counted on the stop or the maintenance, which a script cannot set.
            is_unsure = follows_state and bool(job.prediction.reactions)
            yield CibJob(job._replace(is_proposed=is_unsure), wanted)

    def _separate_job(self, edit: SeparateEdit) -> Iterator[CibJob]:
        assert self.live is not None
        wanted = with_edits(self.live.pacemaker, [edit])
        if repair := commit_repair(title_of(edit), self.live, wanted):
            job = commit_job(repair, self.live, self.gate, separate_risks(edit))
            yield CibJob(job._replace(is_proposed=True, is_separate=True), wanted, edit)

    @property
    def _present_conf(self) -> Corosync | None:
        return next((host.conf for host in self.hosts if isinstance(host.conf, Corosync)), None)

    def _conf_risks(self, file: Source) -> Iterator[Risk]:
        old, live = self._present_conf, self.live
        assert old is not None
        new = with_cluster_key(file, old)
        targets = self.access.targets[self.hosts[0].name]
        added, _ = compare_corosync_findings(old.source, new.source, self.check, targets)
        yield from new_finding_risks(added, file.name)
        if live and old.votes != new.votes:
            before, after = (self._for_failover(live, live.pacemaker, conf) for conf in (old, new))
            yield from failover_risks(before, after, self.access.routes[live.node])

    def _cib_risks(self, live: LiveCib, wanted: Pacemaker) -> Iterator[Risk]:
        old_conf = self._present_conf
        conf = (
            with_cluster_key(self.files.conf, old_conf)
            if self.files.conf and old_conf
            else old_conf
        )
        node = next(host.facts for host in self.hosts if host.name == live.node)
        old, new = (
            Version(side.configuration, file.source if file else None, node)
            for side, file in ((live.pacemaker, old_conf), (wanted, conf))
        )
        targets = self.access.targets[live.node]
        added, _ = compare_pacemaker_findings(
            old, new, self.files.suppressions, self.check, targets
        )
        assert self.files.cib is not None
        yield from new_finding_risks(added, self.files.cib.file.source.name)
        before, after = (self._for_failover(live, side, conf) for side in (live.pacemaker, wanted))
        yield from failover_risks(before, after, self.access.routes[live.node])
        for text in uncertain_states(live.pacemaker, wanted):
            yield Risk(text, needs_person=True, harm=Harm.PLANNED_WORK)

    def _for_failover(
        self, live: LiveCib, pacemaker: Pacemaker, conf: Corosync | None
    ) -> Configuration:
        return Configuration("", pacemaker, conf, None, (live.schema,))


def separate_risks(edit: SeparateEdit) -> Iterator[Risk]:
    name = edit.key.name
    if edit.kind is EditKind.GUESS:
        text = f"an agent may have written {name}, and may rely on its value"
        yield Risk(text, needs_person=True, subjects=(name,))
    elif edit.kind is EditKind.START:
        owner = edit.key.subject
        text = f"somebody has set the target role of {owner} in the cluster, and may rely on it"
        yield Risk(text, needs_person=True, harm=Harm.PLANNED_WORK, subjects=(owner,))


def refusals_of(prediction: Prediction) -> list[FileRefusal]:
    ways = {item.why: item.way_forward for item in prediction.unmet}
    return [
        FileRefusal(Obstacle.UNSAFE, why, None, ways.get(why, _CHANGE_LESS))
        for why in prediction.objections
    ]
