"""The repair plan: everything that hadoctor could do, as jobs that have passed the gate, harmless ones
first. `--fix`, `--all --fix` and `--fix-cluster` each take their part of it.

The order is: corosync.conf and the key; the firewalls and other repairs that disrupt nothing; the daemons
that do not yet use those files; the rest. `permit/job_choice.py` then puts first what ends an outage.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import chain
from typing import NamedTuple

from hadoctor.diagnosis.urgency import when_of
from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.finding import Reported
from hadoctor.repair.choose.copies import Proposal
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.choose.wanted import NEW_KEY_TITLE
from hadoctor.repair.gate.cib_effects import Cleanup, cleanups_of
from hadoctor.repair.gate.gate import Gate, opens_firewall_links
from hadoctor.repair.gate.prediction import NotPredicted, Prediction, Risk
from hadoctor.repair.plan.activation import with_standby
from hadoctor.repair.plan.cib_aside import ASIDE_FOLDER, aside_repair, sets_cib_aside
from hadoctor.repair.plan.intents import intent_of_stop
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.planners.failures import is_cleanup
from hadoctor.repair.work.actions import (
    CONF,
    COROSYNC,
    PACEMAKER,
    TEXT_FILES,
    Execute,
    Install,
    NewKey,
    Rollout,
    Start,
    WhileStopped,
    flatten,
    nodes_of,
)
from hadoctor.repair.work.procedure import Procedure, Urgency
from hadoctor.repair.work.step import (
    Argv,
    ClusterEvent,
    Commit,
    CuredSymptom,
    Disruption,
    Harm,
    Repair,
    Run,
)
from hadoctor.repair.work.step_events import work_events
from hadoctor.rule import When

_CLUSTER_WIDE_PROGRAMS = (
    "cibadmin",
    "crm_attribute",
    "crm_resource",
    "stonith_admin",
)
SELECTED_WITH = {"FEN008": "RES022"}
"""For a rule, another one that --select must name too: the start of a stopped fence device needs both."""
NOT_PREDICTED_YET = "nothing yet, as that depends on the changes above"
_NO_TIME_SOURCE = ("TIM005", "TIM007", "FW100")
_SPLIT_BRAIN = Risk(
    "fencing is disabled, so with two_node both nodes will run the services if they lose contact",
    needs_person=True,
    harm=Harm.SECOND_INSTANCE,
    excuses="QUO005",
)


class Job(NamedTuple):
    title: str
    work: Transfer | Repair | Rollout
    node: str = ""
    """Where a transfer or a repair runs."""
    cures: tuple[CuredSymptom, ...] = ()  # the findings that it fixes
    prediction: Prediction = Prediction()
    is_proposed: bool = False
    """Whether it rests on a choice to which a person must agree."""
    evidence: tuple[str, ...] = ()
    who: str = ""
    """If it ends a state that may be intentional, such as a standby: who has set that, and when."""
    note: str = ""
    """What its planner wants the user to know."""
    is_retry: bool = False
    """Whether it is the retry of a resource, which may leave the failures of some nodes on record."""
    is_fallback: bool = False
    """Whether a guess cures the same findings. This job then only runs if nobody can approve the guess."""
    is_separate: bool = False
    """Whether it is one setting of a user's file that needs a prompt of its own, even without a risk."""

    @property
    def key(self) -> object:
        """Identifies the job, so that a run tries it only once even if its steps change."""
        place = "" if self.only_edits_cib else self.node
        return self.title, place, frozenset(symptom.key for symptom in self.cures)

    @property
    def only_edits_cib(self) -> bool:
        """Returns whether the job is a repair that does the same, whichever node runs it."""
        if not isinstance(self.work, Repair):
            return False
        return all(
            isinstance(step, Commit)
            or (isinstance(step, Run) and step.do[0] in _CLUSTER_WIDE_PROGRAMS)
            for step in self.work.steps
        )

    @property
    def changed_nodes(self) -> tuple[str, ...]:
        if not isinstance(self.work, Rollout):
            return (self.node,)
        named = {node for action in flatten(self.work.actions) for node in nodes_of(action)}
        return tuple(sorted(named)) or self.work.nodes

    @property
    def disruption(self) -> Disruption:
        return max(self.work.disruption, self.prediction.disruption)

    @property
    def events(self) -> frozenset[ClusterEvent]:
        return frozenset() if isinstance(self.work, Transfer) else work_events(self.work)

    @property
    def intent(self) -> str:
        """Returns the job's risks and `who` as one text, which is how JSON and saved plans have them."""
        return "; ".join(filter(None, (self.prediction.risk, self.who)))

    @property
    def is_guess(self) -> bool:
        """Returns whether the job rests on a choice, or on a fact that could not be checked."""
        return self.is_proposed or bool(self.prediction.doubts)

    @property
    def needs_person(self) -> bool:
        """Returns whether only a prompt or a saved plan can approve the job, and no option."""
        return self.is_proposed or self.prediction.needs_person or self.prediction.is_dangerous

    @property
    def needs_other_nodes(self) -> bool:
        """Returns whether reading the other nodes could rule out one of the job's risks."""
        return any(risk.needs_ssh for risk in self.prediction.all_risks)

    @property
    def required_allowance(self) -> Disruption:
        """Returns the value of --allow that a script needs. A mere risk of a restart counts too."""
        may_interrupt = any(gap.harm for gap in self.prediction.unchecked)
        return max(self.disruption, Disruption.FAILOVER if may_interrupt else Disruption.NONE)

    @property
    def preview(self) -> tuple[str, ...]:
        return self.work.preview if isinstance(self.work, Repair) else self.prediction.lines

    @property
    def selection(self) -> str:
        """Returns the value of --select that plans this job."""
        codes = [symptom.code for symptom in self.cures]
        return ",".join(dict.fromkeys((*codes, *filter(None, map(SELECTED_WITH.get, codes)))))

    @property
    def clears_failures(self) -> bool:
        return is_cleanup(self.work)

    @property
    def cleanups(self) -> tuple[Cleanup, ...]:
        return cleanups_of(self.work)

    @property
    def retried_nodes(self) -> tuple[str, ...]:
        """Returns the nodes on which a cleanup is predicted to start its resource."""
        starts = {
            (without_instance_number(action.resource), action.node)
            for action in self.prediction.reactions
            if action.task in ("start", "move", "restart")
        }
        return tuple(cleanup.node for cleanup in self.cleanups if cleanup in starts)

    @property
    def is_local_rollout(self) -> bool:
        """Returns whether the job is this node's part of a change, which it makes without the others."""
        return isinstance(self.work, Rollout) and bool(self.work.peers)

    @property
    def also_on(self) -> tuple[str, ...]:
        """Returns the nodes that may need the same edit of corosync.conf. Only a run there can tell."""
        return self.work.peers if isinstance(self.work, Rollout) and self.edits_conf else ()

    @property
    def edits_conf(self) -> bool:
        actions = flatten(self.work.actions) if isinstance(self.work, Rollout) else ()
        return any(isinstance(action, Install) and action.path == CONF for action in actions)

    @property
    def is_temporary(self) -> bool:
        """Returns whether the change is stored nowhere, and so lasts only until a reboot."""
        if isinstance(self.work, Transfer):
            return False
        if isinstance(self.work, Repair):
            return self.work.is_temporary
        actions = flatten(self.work.actions)
        return any(isinstance(action, Execute) and action.do[0] == "ip" for action in actions)

    @property
    def copies_key(self) -> bool:
        if isinstance(self.work, Transfer):
            return self.work.is_key
        if isinstance(self.work, Repair) or len(self.work.nodes) < 2:
            return False
        actions = flatten(self.work.actions)
        return any(
            isinstance(action, Install) and action.path not in TEXT_FILES for action in actions
        )

    @property
    def stops_cluster(self) -> bool:
        return isinstance(self.work, Rollout) and stops_cluster(self.work)

    @property
    def is_prerequisite(self) -> bool:
        """Returns whether this job must be done before any node restarts."""
        return (
            isinstance(self.work, Transfer)
            or opens_firewall_links(self.cures)
            or sets_cib_aside(self.work)
        )

    def reveals(self, finding: Reported) -> bool:
        """Returns whether a new error only became visible through this job. Packets that pass the firewall
        show the faults behind it, a time source shows that the clock is wrong, and a node that joins
        brings its CIB. It also uses the port in the files, which the members may not use yet."""
        if finding.code == "TIM008" and any(item.code in _NO_TIME_SOURCE for item in self.cures):
            return True
        if sets_cib_aside(self.work):
            # Pacemaker is stopped and has no resources, until a later job lets it join.
            return True
        if opens_firewall_links(self.cures):
            return not finding.code.startswith("FW")
        is_older = when_of(finding) is When.SETUP or finding.code == "CLU025"
        return bool(self.prediction.joining) and is_older

    def has_same_work(self, other: Job) -> bool:
        """Returns whether both jobs have the same work and effect. Messages may differ in numbers."""
        return (self.key, _work(self), self.preview) == (other.key, _work(other), other.preview)


class TypedCleanup(NamedTuple):
    """A cleanup that the user may type."""

    resource: str
    commands: tuple[Argv, ...]
    warning: str = ""
    """The moves, outages and risks that the gate predicts, as clauses."""
    is_suggested: bool = False
    """Whether it is for a person who knows that a cause is gone, although hadoctor still sees it."""


class RepairPlan(NamedTuple):
    proposals: tuple[Proposal, ...] = ()  # what to do about files that differ between nodes
    jobs: tuple[Job, ...] = ()
    by_node: Mapping[str, Plan] = {}
    """The plan of each node, as it is shown to somebody who works there."""
    absent_nodes: tuple[str, ...] = ()
    """With Scope.WITHOUT_SSH, the other nodes that are not members. `diagnose --fix` must run there too."""
    typed_cleanups: tuple[TypedCleanup, ...] = ()
    is_from_files: bool = False
    """Whether its jobs are one change that the user has asked for. They keep their order, and none is left
    out because of the cluster's findings."""

    @property
    def by_hand(self) -> dict[str, Plan]:
        """Returns for each node the procedures that no job replaces, and that cannot wait."""
        cured = {symptom.key for job in self.jobs for symptom in job.cures}

        def manual(plan: Plan) -> Plan:
            urgent = (step for step in plan.procedures if step.urgency is not Urgency.LATER)
            return Plan(
                (), tuple(item for item in urgent if not _is_cured(item.cures, cured)), plan.broken
            )

        return {name: manual(plan) for name, plan in self.by_node.items()}


def stops_cluster(rollout: Rollout) -> bool:
    return not rollout.peers and any(
        isinstance(action, WhileStopped)
        and set(action.nodes) >= set(rollout.nodes)
        and (COROSYNC in action.units or PACEMAKER in action.units)
        for action in flatten(rollout.actions)
    )


def repair_plan(
    proposals: Sequence[Proposal],
    cluster_procedures: Sequence[Procedure],
    plans: Mapping[str, Plan],
    facts: Mapping[str, Facts],
    gate: Gate,
    predict: Callable[[Rollout], Prediction],
) -> RepairPlan:
    """Turns all plans into ordered jobs. `cluster_procedures` has the procedures for the whole cluster,
    and `plans` those of single nodes. `predict` is the gate's check for a rollout, which needs access to
    all nodes. Work for which only a fact is missing becomes a job with a risk."""
    copies = [
        Job(copy.order.title, copy, copy.node, is_proposed=copy.is_proposed)
        for file in proposals
        for copy in file.transfers
    ]
    sorter = _WorkSorter(plans, facts, gate, predict)
    repairs = sorter.node_repairs()
    has_prerequisites = any(job.is_prerequisite for job in copies + repairs)
    shared = sorter.cluster_changes(cluster_procedures, after_other_jobs=has_prerequisites)
    by_urgency = sorter.node_procedures()
    repairs = sorter.cibs_to_set_aside() + repairs
    harmless = [job for job in repairs if job.disruption is Disruption.NONE or job.is_prerequisite]
    later = by_urgency[Urgency.FIRST] + repairs + by_urgency[Urgency.AFTER]
    jobs = _unique_jobs([*copies, *harmless, *shared, *_unless_cured(later, shared)])
    return RepairPlan(tuple(proposals), jobs, sorter.plans_by_node(repairs))


class _WorkSorter:
    """Asks the gate about all planned work. Its methods return what has passed, as jobs. The rest is
    collected as procedures, for the node on which a person would follow them."""

    def __init__(
        self,
        plans: Mapping[str, Plan],
        facts: Mapping[str, Facts],
        gate: Gate,
        predict: Callable[[Rollout], Prediction],
    ) -> None:
        self._plans = plans
        self._facts = facts
        self._gate = gate
        self._predict_rollout = predict
        self._manual: dict[str, list[Procedure]] = {name: [] for name in plans}

    def node_repairs(self) -> list[Job]:
        jobs: list[Job] = []
        for name, plan in self._plans.items():
            passed, is_kept_out = [], False
            for repair in plan.repairs:
                judged = self._node_job(name, repair)
                if isinstance(judged, Job):
                    passed.append(judged)
                else:
                    self._manual[name].append(judged)
                    is_kept_out |= _controls_stack(repair, "start")
            # A node whose join is refused must not join at its next boot instead.
            jobs += (
                job for job in passed if not (is_kept_out and _controls_stack(job.work, "enable"))
            )
        return jobs

    def cluster_changes(
        self, procedures: Sequence[Procedure], *, after_other_jobs: bool
    ) -> list[Job]:
        jobs = []
        cured_by_correction: set[object] = set()
        for procedure in procedures:
            predict = partial(self._predict, procedure)
            judged = _cluster_job(
                procedure, self._facts, predict, after_other_jobs=after_other_jobs
            )
            if isinstance(judged, Procedure):
                first_node = procedure.rollouts[0].nodes[0]
                self._manual.setdefault(first_node, []).append(judged)
                continue
            jobs.append(judged._replace(is_fallback=_is_cured(judged.cures, cured_by_correction)))
            if judged.edits_conf and judged.is_proposed:
                cured_by_correction.update(symptom.key for symptom in judged.cures)
        return jobs

    def node_procedures(self) -> dict[Urgency, list[Job]]:
        """Returns the jobs for the procedures that hadoctor can carry out. All keep their printed steps."""
        jobs: dict[Urgency, list[Job]] = {urgency: [] for urgency in Urgency}
        seen: set[tuple[Rollout, ...]] = set()
        for name, plan in self._plans.items():
            for procedure in plan.procedures:
                if procedure.rollouts and procedure.rollouts in seen:
                    continue  # Another node has planned the same change of the cluster.
                seen.add(procedure.rollouts)
                judged = self._judge(name, procedure)
                if isinstance(judged, Job):
                    jobs[procedure.urgency].append(judged)
                    judged = _as_planned(procedure, judged)
                self._manual[name].append(self._with_warning(name, judged))
        return jobs

    def cibs_to_set_aside(self) -> list[Job]:
        procedures = chain.from_iterable(self._manual.values())
        return list(_aside_jobs(procedures, self._gate))

    def plans_by_node(self, repairs: Sequence[Job]) -> dict[str, Plan]:
        by_node = {}
        for name, procedures in self._manual.items():
            own = [job.work for job in repairs if job.node == name and isinstance(job.work, Repair)]
            plan = self._plans.get(name, Plan((), ()))
            by_node[name] = plan._replace(repairs=tuple(own), procedures=tuple(procedures))
        return by_node

    def _predict(self, procedure: Procedure, rollout: Rollout) -> Prediction:
        prediction = self._predict_rollout(rollout)
        sets_two_node = any(symptom.code == "QUO001" for symptom in procedure.cures)
        if sets_two_node and self._gate.reports_fencing_off():
            prediction = prediction.with_risks([_SPLIT_BRAIN])
        return prediction.with_doubts_as_risks()

    def _node_job(self, node: str, repair: Repair) -> Job | Procedure:
        prediction = self._gate.repair(node, repair).with_doubts_as_risks()
        return _node_job(node, repair, self._plans[node], self._gate, prediction)

    def _judge(self, node: str, procedure: Procedure) -> Job | Procedure:
        if procedure.urgency is Urgency.LATER:
            return procedure
        if procedure.repair:
            return self._node_job(node, procedure.repair)
        return _cluster_job(procedure, self._facts, partial(self._predict, procedure))

    def _with_warning(self, node: str, procedure: Procedure) -> Procedure:
        """Withholds the printed steps to which the gate objects."""
        is_printed = procedure.steps and procedure.urgency is not Urgency.LATER
        if not is_printed or procedure.way_forward:
            return procedure
        prediction = self._gate.procedure(node, procedure)
        if prediction.objections:
            return _with_check(procedure, prediction)
        return procedure


def _aside_jobs(refused: Iterable[Procedure], gate: Gate) -> Iterator[Job]:
    """Yields the jobs that set aside the CIBs for which a join was refused."""
    unmet = (item for procedure in refused for item in procedure.unmet)
    for node, why in {name: item.why for item in unmet for name in item.cibs_to_set_aside}.items():
        if node not in gate.status.nodes:
            continue
        repair = aside_repair(node, is_running=node in gate.status.running(PACEMAKER))
        job = _node_job(node, repair, Plan((), ()), gate, gate.repair(node, repair))
        if isinstance(job, Job):
            risk = Risk(
                f"{why}; it is kept in {ASIDE_FOLDER}",
                harm=Harm.CONFIGURATION,
                subjects=(node,),
                sentence=f"{why}. That node will get the cluster's configuration (CIB) from the others"
                f" instead, and its own will be kept in {ASIDE_FOLDER}",
            )
            yield job._replace(prediction=job.prediction.with_unpredictable(risk))


def _controls_stack(work: object, verb: str) -> bool:
    """Returns whether a repair runs this command of systemctl on corosync or Pacemaker."""
    commands = {("systemctl", verb, unit) for unit in (COROSYNC, PACEMAKER)}
    steps = work.steps if isinstance(work, Repair) else ()
    return any(isinstance(step, Run) and step.do in commands for step in steps)


def _node_job(
    node: str, repair: Repair, plan: Plan, gate: Gate, prediction: Prediction
) -> Job | Procedure:
    if prediction.objections:
        procedure = Procedure(repair.title, repair.cures, "", ())
        return _refused(procedure, prediction)
    note, is_retry = repair.risk, repair in plan.retries
    notes = (gap.text for gap in prediction.unchecked if gap.harm is None)
    risks = (risk.text for risk in prediction.all_risks)
    repair = repair._replace(
        disruption=max(repair.disruption, prediction.disruption),
        preview=repair.preview or prediction.effect_lines,
        risk="; ".join(filter(None, (repair.risk, *risks, *notes))),
        members_before=gate.members_before(node, repair),
    )
    prediction = prediction._replace(affected=prediction.affected.union(repair.affected))
    prediction = _with_later_effect(prediction, repair)
    who = next(filter(None, (plan.intents.get(symptom.key) for symptom in repair.cures)), "")
    return Job(
        title=repair.title,
        work=repair,
        node=node,
        cures=repair.cures,
        prediction=prediction,
        is_proposed=repair.is_proposed,
        who=who,
        note=note,
        is_retry=is_retry,
    )


def _cluster_job(
    procedure: Procedure,
    facts: Mapping[str, Facts],
    predict: Callable[[Rollout], Prediction],
    *,
    after_other_jobs: bool = False,
) -> Job | Procedure:
    """Returns a job, or the procedure if hadoctor cannot carry it out. `after_other_jobs` means that it
    runs after other jobs, and only then is it clear whether it is safe."""
    for rollout in procedure.rollouts:
        prediction = predict(rollout)
        rolling = with_standby(rollout) if prediction.applies and prediction.objections else None
        if rolling and not predict(rolling).objections:
            rollout = rolling
            prediction = predict(rolling)
        if after_other_jobs and prediction.objections:
            why = f"it depends on earlier changes; without them, {'; '.join(prediction.objections)}"
            postponed = NotPredicted(why, is_postponed=True)
            prediction = Prediction(
                (NOT_PREDICTED_YET,), not_predicted=(postponed,), joins=prediction.joins
            )
        if not prediction.objections:
            prediction = prediction.with_doubts(procedure.doubts)
            rollout = rollout._replace(disruption=max(rollout.disruption, prediction.disruption))
            prediction = _with_later_effect(prediction, procedure)
            who = procedure.who or next(_orderly_stops(rollout, facts), "")
            title = _job_title(procedure, rollout)
            cures = procedure.cures
            return Job(
                title=title,
                work=rollout,
                node="",
                cures=cures,
                prediction=prediction,
                who=who,
                is_proposed=procedure.is_proposed,
                evidence=procedure.evidence,
            )
        if prediction.applies or not procedure.steps:
            return _refused(procedure, prediction)
    return procedure


def _job_title(procedure: Procedure, rollout: Rollout) -> str:
    """The procedure that copies a key has an alternative, for a cluster in which no node has one."""
    contents = [
        action.content for action in flatten(rollout.actions) if isinstance(action, Install)
    ]
    if len(contents) == 1 and isinstance(contents[0], NewKey):
        return NEW_KEY_TITLE
    return procedure.job_title or procedure.title


def _with_later_effect(prediction: Prediction, work: Repair | Procedure) -> Prediction:
    if not work.later_effect:
        return prediction
    risk = Risk(work.later_effect, subjects=tuple(symptom.code for symptom in work.cures))
    if isinstance(work, Repair):
        risk = risk._replace(harm=work.later_harm, sentence=work.later_sentence)
    return prediction.with_unpredictable(risk)


def _as_planned(procedure: Procedure, job: Job) -> Procedure:
    """Returns the procedure with the same steps as its job, and with what is unknown about them."""
    if procedure.steps and job.prediction.unknown_effects:
        unknown = "; ".join(job.prediction.unknown_effects)
        procedure = procedure._replace(why=f"{procedure.why}; not predicted: {unknown}")
    variants = [with_standby(rollout) for rollout in procedure.rollouts]
    if job.work in variants and procedure.steps_with_standby:
        return procedure._replace(steps=procedure.steps_with_standby)
    return procedure


def _orderly_stops(rollout: Rollout, facts: Mapping[str, Facts]) -> Iterator[str]:
    for action in flatten(rollout.actions):
        if not isinstance(action, (Start, WhileStopped)):
            continue
        for node in action.nodes:
            if node in facts and (stop := intent_of_stop(facts[node])):
                yield f"on {node}, {stop}"


def _refused(procedure: Procedure, prediction: Prediction) -> Procedure:
    """Replaces the steps with the gate's way forward, as they are just as dangerous for a person."""
    return procedure._replace(
        why="; ".join(prediction.objections),
        steps=prediction.way_forward,
        rollouts=(),
        unmet=prediction.unmet,
        way_forward=prediction.way_forward,
    )


def _with_check(procedure: Procedure, prediction: Prediction) -> Procedure:
    """Replaces the steps with the way forward. The rollouts stay, as they are judged with all nodes."""
    why = "; ".join((procedure.why, *prediction.objections))
    way = prediction.way_forward
    return procedure._replace(why=why, steps=way, way_forward=way)


def _is_cured(cures: tuple[CuredSymptom, ...], keys: Collection[object]) -> bool:
    return bool(cures) and all(symptom.key in keys for symptom in cures)


def _unless_cured(jobs: Iterable[Job], earlier: Sequence[Job]) -> Iterator[Job]:
    """Leaves out the jobs that the `earlier` ones make needless. If only a guess does, they stay as its
    fallbacks."""
    cured = {symptom.key for job in earlier for symptom in job.cures}
    surely_cured = {symptom.key for job in earlier if not job.is_guess for symptom in job.cures}
    for job in jobs:
        if not _is_cured(job.cures, surely_cured):
            yield job._replace(is_fallback=_is_cured(job.cures, cured))


def _unique_jobs(jobs: Iterable[Job]) -> tuple[Job, ...]:
    """Removes duplicate jobs: several nodes may plan the same change of the cluster. The duplicate of a
    guess stays as its fallback, unless it is a guess too."""
    unique: list[Job] = []
    latest: dict[object, Job] = {}
    for job in jobs:
        change = _work(job), "" if job.only_edits_cib else job.node
        earlier = latest.get(change)
        if earlier is None or (earlier.is_guess and not job.is_guess):
            latest[change] = job._replace(is_fallback=True) if earlier else job
            unique.append(latest[change])
    return tuple(unique)


def _work(job: Job) -> object:
    return job.work.steps if isinstance(job.work, Repair) else job.work
