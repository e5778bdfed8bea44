"""Predicts what a change would make Pacemaker do."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.replication import DRBD_FENCE_PREFIX, VALID_FENCE, why_not_rejoining
from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.cib.releases import (
    SCHEMA_NAMES,
    SHIPPED_SCHEMAS,
    first_release_with_schema,
    newest_schema,
    schema_version,
)
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pcs.arguments import implied_setting
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.versions.descriptions import is_masked
from hadoctor.model.versions.wanted_refusals import FileRefusal
from hadoctor.phrase import listed
from hadoctor.scheduler.initial_cib import FEATURE_SET
from hadoctor.scheduler.plan.pacemaker import (
    ActionKind,
    Effects,
    LoadMode,
    Orphan,
    PacemakerPrediction,
    PredictionNote,
)
from hadoctor.scheduler.plan.pacemaker.as_applied import as_applied, commit_as_applied
from hadoctor.scheduler.plan.pacemaker.commands import Commands
from hadoctor.scheduler.plan.pacemaker.draft import (
    ConfigurationDraft,
    ExistsError,
    RejectedError,
    refusal_note,
)
from hadoctor.scheduler.plan.pacemaker.failover import PresentState, with_failover
from hadoctor.scheduler.plan.pacemaker.load_text import load_text
from hadoctor.scheduler.plan.pacemaker.proposed_change import (
    ConfigurationText,
    ProposedChange,
    choose_mode,
    is_new_version,
)
from hadoctor.scheduler.plan.pacemaker.reaction import changed_primitives
from hadoctor.scheduler.plan.pacemaker.script import ScriptInterpreter
from hadoctor.scheduler.plan.pacemaker.simulated_cluster import (
    SimulatedCluster,
    without_maintenance_settings,
)
from hadoctor.scheduler.plan.pacemaker.simulated_status import SimulatedStatus, parse_xml
from hadoctor.scheduler.plan.runs import RunKind
from hadoctor.scheduler.simulate import CRM_SIMULATE, Scheduler, SchedulerError
from hadoctor.scheduler.situation import build_situation, has_status
from hadoctor.scheduler.verdict.survive import Configuration, LossJudge, simulate_losses
from hadoctor.scheduler.without_monitors import without_monitors
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element
from hadoctor.target import leading_release

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import SshRoute


TIMEOUT = 120.0
"""The timeout in seconds for all runs of the scheduler together."""


class OldCluster(NamedTuple):
    """The cluster before the change."""

    text: ConfigurationText
    present_state: PresentState
    corosync: Corosync | None = None
    collected_at: float = 0.0
    """When the status was saved, in seconds since the epoch."""
    live: bool = False
    """Whether the CIB was read from a node just now, and not from a file."""
    route: SshRoute | None = None
    """The route to the node whose scheduler is asked; None for the local one."""
    objections: Mapping[tuple[str, str], str] = {}
    """Why replicas must not be promoted, by resource and node."""
    leftover_fences: frozenset[str] = frozenset()
    is_cluster: bool = False
    """Whether it is a cluster, live or saved, and not just another file. A file is then predicted as `apply`
    would make it."""

    @property
    def schema(self) -> str:
        cib = self.text.file.cib
        return (cib.get("validate-with") or "") if cib else ""


class PredictionResult(NamedTuple):
    """A prediction, with the configurations before and after the change."""

    prediction: PacemakerPrediction
    before: Element
    """The old configuration, whose findings can be compared with those of the new one."""
    after: Element
    refusals: tuple[FileRefusal, ...] = ()
    """Why `apply` would not take the file."""


def predict(
    scheduler: Scheduler,
    change: ProposedChange,
    old: OldCluster,
    judge: LossJudge,
    mode: LoadMode | None = None,
) -> PredictionResult:
    """Predicts the effects of a change. `mode` overrides the automatic choice of how its text is
    applied."""
    load_mode = mode if mode and change.text else choose_mode(change, old.text)
    before = old.text.pacemaker.configuration
    if problems := tuple(_baseline_problems(old)):
        return PredictionResult(PacemakerPrediction(load_mode, unknown=problems), before, before)
    gaps = change.run.gaps if change.run else ()
    if hidden := tuple(PredictionNote(gap.text) for gap in gaps if gap.hides_effects):
        return PredictionResult(PacemakerPrediction(load_mode, unknown=hidden), before, before)
    try:
        version = scheduler.version()
        simulation = _start_simulation(scheduler, old, change, version)
    except SchedulerError as error:
        return PredictionResult(
            PacemakerPrediction(load_mode, unknown=(PredictionNote(str(error)),)), before, before
        )
    initial, deferred = simulation.pacemaker, Effects()
    never_started = [] if has_status(old.text.file) else list(_never_started(simulation))
    orphans: tuple[Orphan, ...] = ()
    applied = None
    if old.is_cluster and change.text and not (change.commands or change.run):
        applied = as_applied(change.text, change.conf_beside, initial, old.schema, mode)
    try:
        if applied and applied.is_predicted:
            load_mode = applied.mode or load_mode
            commit_as_applied(simulation, applied)
        else:
            _apply(
                ConfigurationDraft(simulation, old.text.file.targets), change, load_mode, old.text
            )
        deferred = simulation.after_maintenance()
        orphans = simulation.note_orphans(deferred)
    except ExistsError:
        # The script creates an object that already exists, so it is taken for a new version of the script
        # that built the cluster. Start again, and read it as the whole configuration.
        return predict(scheduler, change, old, judge, LoadMode.REPLACE)
    except SchedulerError as error:
        simulation.unknown.append(PredictionNote(str(error)))
    except RejectedError as error:
        simulation.rejected.append(PredictionNote(str(error)))
    if not (applied and applied.is_predicted):
        _note_masked_values(simulation, old, {gap.at for gap in gaps})
    simulation.warnings += _switchover_warnings(simulation, deferred, old)
    _note_never_started(simulation, initial, never_started)
    if simulation.commits[1:]:
        simulation.assumed.append("the cluster is idle before each commit")
    prediction = PacemakerPrediction(
        mode=load_mode,
        program=f"{CRM_SIMULATE} {version}".strip(),
        commits=tuple(simulation.commits),
        effects_after_maintenance=deferred,
        pending=simulation.pending,
        orphans=orphans,
        rejected=tuple(simulation.rejected),
        unknown=tuple(dict.fromkeys(simulation.unknown)),
        warnings=tuple(simulation.warnings),
        assumed=tuple(
            dict.fromkeys(simulation.assumed if simulation.commits or simulation.pending else ())
        ),
    )
    if simulation.commits or change.corosync:
        prediction = with_failover(
            prediction,
            _loss_configuration(simulation, initial, old),
            _loss_configuration(simulation, simulation.pacemaker, old)._replace(
                corosync=change.corosync or old.corosync
            ),
            lambda configuration: simulate_losses(configuration, judge, route=old.route),
            old.present_state,
        )
    after, refusals = simulation.pacemaker.configuration, applied.refusals if applied else ()
    return PredictionResult(prediction, initial.configuration, after, refusals)


def _apply(
    draft: ConfigurationDraft, change: ProposedChange, mode: LoadMode, old: ConfigurationText
) -> None:
    """Applies the change to the draft.

    Raises ExistsError for a new version of the script that has built the cluster."""
    may_be_new_version = (
        mode is LoadMode.COMMANDS and change.text is not None and is_new_version(change.text, old)
    )
    script = ScriptInterpreter(
        draft,
        corosync_predicted_separately=change.corosync_predicted_separately,
        may_be_new_version=may_be_new_version,
    )
    if change.text and mode is not LoadMode.COMMANDS:
        is_role = change.run is not None and change.run.kind is RunKind.ROLE
        load_text(draft, change.text, mode, keeps_records=not is_role)
        if isinstance(change.commands, Commands):
            draft.simulation.unknown += script.ignored_commands(change.commands, old.file.source)
    elif isinstance(change.commands, Commands):
        script.follow(change.commands)
    elif change.commands:
        script.load(change.commands, update=False)


def _baseline_problems(old: OldCluster) -> Iterator[PredictionNote]:
    """Yields the reasons why the current configuration cannot be the basis of a prediction."""
    pacemaker, file, is_template = old.text
    if old.live and not has_status(file):
        yield PredictionNote(
            "Pacemaker is not running; to compare with its stored CIB, use --against"
        )
    elif is_template or not pacemaker.is_fully_parsed or file.undefined_names:
        yield PredictionNote(
            "the current configuration is incomplete", original_span(file.source.span(0, 0))
        )
    elif not has_status(file):
        for text, at in (
            refusal_note(refusal) for refusal in file.refusals if refusal.rejects_configuration
        ):
            yield PredictionNote(f"the current configuration is not valid: {text}", at)


def _start_simulation(
    scheduler: Scheduler, old: OldCluster, change: ProposedChange, version: str
) -> SimulatedCluster:
    """Returns the simulated cluster in its state before the change."""
    pacemaker, file, _ = old.text
    assumed: list[str] = []
    if not has_status(file):
        pacemaker = _add_nodes_and_fencing(old, change.text, assumed)
    # A configuration without a status is first started in a simulation. In maintenance nothing would start,
    # so those settings are left out for that.
    simplified = without_monitors(
        without_maintenance_settings(pacemaker.configuration), pacemaker.target
    )
    working = Pacemaker(simplified, pacemaker.target, notation="cib")
    # If the file has no status, one is made up, with assumptions.
    initial = build_situation(scheduler, working, file, Facts({}), old.collected_at)
    status = SimulatedStatus(parse_xml(initial.cib), is_made_up=bool(initial.assumed))
    if old.collected_at:
        status.attributes.setdefault("execution-date", str(int(old.collected_at)))
    assumed += _adapt_to_scheduler(status, version)
    if initial.assumed and change.text:
        for node in change.text.pacemaker.members:
            status.join(node.id or node.name or "", node.name or "")
    # A password that the input shows as asterisks no longer fits the digests in the status, so the restart
    # digests of such resources are calculated again.
    masked = (
        primitive
        for primitive in pacemaker.primitives
        if any(_masked_pairs(primitive.element)) and not old.live
    )
    status.record_restart_parameters(pacemaker.primitives if initial.assumed else masked)
    simulation = SimulatedCluster(scheduler, pacemaker, status)
    simulation.assumed += (*initial.assumed, *assumed)
    if initial.assumed:
        simulation.assumed.insert(1, "resources are running where they would first start")
    return simulation


def _adapt_to_scheduler(status: SimulatedStatus, version: str) -> Iterator[str]:
    """Adapts the schema and feature set to the scheduler, and yields what that assumes.

    The shells raise the schema of a CIB if a change needs that. crm_simulate can neither read a later
    schema than its own, nor record actions with a later feature set."""
    release, schema = leading_release(version), status.attributes.get("validate-with", "")
    supported = next(
        (name for name in SHIPPED_SCHEMAS if first_release_with_schema(name) <= release), None
    )
    status.attributes["crm_feature_set"] = FEATURE_SET
    if (
        supported
        and schema in SCHEMA_NAMES
        and schema_version(schema)[0] >= schema_version(supported)[0]
    ):
        status.attributes["validate-with"] = supported
        status.schema_is_current = True
        if schema_version(schema) > schema_version(supported):
            yield f"the cluster's newer Pacemaker makes the same decisions as {CRM_SIMULATE} {version}"


def _add_nodes_and_fencing(
    old: OldCluster, new: ConfigurationText | None, assumed: list[str]
) -> Pacemaker:
    """Returns the configuration with nodes and fencing added if it lacks them, and appends that to
    `assumed`.

    Files often leave both to the cluster. Without them nothing would run, and every change would look
    harmless."""
    pacemaker, file, _ = old.text
    cib = Cib.of(deep_copy(pacemaker.configuration), file.targets)
    at = cib.source.span(0, 0)
    if not pacemaker.members:
        texts = (pacemaker, *([new.pacemaker] if new else []))
        mentioned = [
            element.get("uname") or element.get("node")
            for text in texts
            for element in text.elements
        ]
        names = [
            name for name in dict.fromkeys(mentioned) if name and name not in pacemaker.resources
        ]
        # Fill up with invented names to at least two nodes.
        names += [name for name in ("node1", "node2") if name not in names][
            : max(0, 2 - len(names))
        ]
        for name in names:
            cib.add(cib.section("nodes"), "node", at, {"id": name, "uname": name})
        assumed.append(f"the nodes are {', '.join(names)}")
    unfenced = pacemaker.is_fencing_enabled is not False and not pacemaker.fence_devices
    if unfenced and not pacemaker.property("have-watchdog"):
        nvset = cib.add(cib.section("crm_config"), "cluster_property_set", at, {"id": "assumed"})
        cib.set_pairs(nvset, [implied_setting("have-watchdog", "true", at)])
        assumed.append("fencing works, although no device is configured")
    return Pacemaker(cib.configuration, pacemaker.target, notation=pacemaker.notation)


def _never_started(simulation: SimulatedCluster) -> Iterator[str]:
    """Yields the primitives that have not started in the simulation, although they are not disabled."""
    started = simulation.status.started()
    for primitive in simulation.pacemaker.primitives:
        role = primitive.meta("target-role")
        if primitive.id not in started and not (role and (role.value or "").lower() == "stopped"):
            yield primitive.id


def _note_never_started(
    simulation: SimulatedCluster, initial: Pacemaker, never_started: Sequence[str]
) -> None:
    """Adds notes about the resources that never start in the simulation.

    They may depend on an attribute that only the real cluster has."""
    if never_started:
        simulation.assumed.append(f"not running, as in the simulation: {listed(never_started)}")
    deleted = (name for name in never_started if name not in simulation.pacemaker.resources)
    for name in sorted(
        {*deleted, *changed_primitives(initial, simulation.pacemaker)}.intersection(never_started)
    ):
        why = (
            "never starts in the simulation; to see whether it runs, compare with a CIB with status"
        )
        simulation.unknown.append(PredictionNote(f"'{name}' {why}"))


def _switchover_warnings(
    simulation: SimulatedCluster, deferred: Effects, old: OldCluster
) -> Iterator[PredictionNote]:
    """Yields what the scheduler does not know about a change of the primary: that the new one lacks data,
    or that the old one does not come back."""
    harmless = {location.id for location in simulation.pacemaker.locations} | old.leftover_fences
    for location in old.text.pacemaker.locations:
        if location.id.startswith(DRBD_FENCE_PREFIX) and location.id not in harmless:
            yield PredictionNote(f"location '{location.id}' is removed: {VALID_FENCE}")
    actions = [action for effects in (*simulation.commits, deferred) for action in effects.actions]
    for resource in (
        primitive for primitive in old.text.pacemaker.primitives if primitive.promotable
    ):
        demoted, promoted = (
            dict.fromkeys(
                action.node
                for action in actions
                if action.kind is kind and without_instance_number(action.resource) == resource.id
            )
            for kind in (ActionKind.DEMOTE, ActionKind.PROMOTE)
        )
        for node in promoted:
            if why := old.objections.get((resource.id, node)):
                yield PredictionNote(f"'{resource.id}' may lose data if promoted on {node}: {why}")
        if demoted and promoted.keys() - demoted and (why := why_not_rejoining(resource)):
            text = f"'{resource.id}' will not come back on {listed(demoted)} automatically: {why}"
            yield PredictionNote(text)


def _masked_pairs(element: Element) -> Iterator[Element]:
    return (
        pair for pair in element.walk() if pair.tag == "nvpair" and is_masked(pair.get("value"))
    )


def _note_masked_values(
    simulation: SimulatedCluster, old: OldCluster, variables: Collection[Span | None]
) -> None:
    """Adds a note for each new value that is masked with asterisks, unless these stand for the unknown
    `variables`.

    If the current value is masked too, it is unknown whether the asterisks change it."""
    current = old.text.pacemaker
    masked = {
        (pair.get("name"), pair.get("value")) for pair in _masked_pairs(current.configuration)
    }
    for pair in _masked_pairs(simulation.pacemaker.configuration):
        # Only a value from the change counts; the others come from the file of the current configuration.
        is_new = pair.source.file is not current.source.file
        if is_new and original_span(pair.place("value")) not in variables:
            text = f"'{pair.get('name')}' is masked: the asterisks would be stored as its value"
            unknown = old.live and (pair.get("name"), pair.get("value")) in masked
            (simulation.unknown if unknown else simulation.warnings).append(
                PredictionNote(text, original_span(pair.span))
            )


def _loss_configuration(
    simulation: SimulatedCluster, pacemaker: Pacemaker, old: OldCluster
) -> Configuration:
    """Returns what is needed to simulate the loss of each node with this configuration."""
    schema = simulation.status.attributes.get("validate-with") or newest_schema(pacemaker.target)
    # The schema `none` turns off validation, which takes half of the time of a run.
    schemas = ("none", schema) if simulation.status.schema_is_current else (schema,)
    return Configuration("", pacemaker, old.corosync, old.text.file.cib, schemas)
