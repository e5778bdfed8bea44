"""Predicts what a change would make Pacemaker do."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.inputs.language import CIB, CRM
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.replication import why_not_rejoining
from hadoctor.facts.subject import Subject, Template
from hadoctor.model.cib.load import (
    SCHEMA_NAMES,
    SHIPPED_SCHEMAS,
    first_release_with_schema,
    newest_schema,
    schema_version,
)
from hadoctor.model.corosync import Corosync
from hadoctor.model.crm.objects import DEFAULTS, SECTIONS, copy_without_children, deep_copy
from hadoctor.model.pacemaker.pacemaker import HiddenParts, Pacemaker
from hadoctor.model.pcs.arguments import implied_setting
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.versions import is_masked
from hadoctor.phrase import listed
from hadoctor.scheduler.plan.pacemaker import (
    ActionKind,
    Effects,
    LoadMode,
    PacemakerPrediction,
    PredictionNote,
)
from hadoctor.scheduler.plan.pacemaker.draft import (
    ConfigurationDraft,
    ExistsError,
    RejectedError,
    put_object,
    refusal_note,
)
from hadoctor.scheduler.plan.pacemaker.script import Commands, ScriptInterpreter, read_commands
from hadoctor.scheduler.plan.pacemaker.status import SimulatedStatus, parse_xml
from hadoctor.scheduler.plan.pacemaker.trial import (
    SimulatedCluster,
    changed_primitives,
    without_maintenance_settings,
)
from hadoctor.scheduler.preview import build_situation, has_status
from hadoctor.scheduler.simulate import CRM_SIMULATE, Scheduler, SchedulerError
from hadoctor.scheduler.start import FEATURE_SET, without_monitors
from hadoctor.scheduler.verdict import Verdict
from hadoctor.scheduler.verdict.survive import Configuration, simulate_losses
from hadoctor.source import Source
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
    corosync: Corosync | None = None
    collected_at: float = 0.0
    """When the status was saved, in seconds since the epoch."""
    live: bool = False
    """Whether the CIB was read from a node just now, and not from a file."""
    route: SshRoute | None = None
    """The route to the node whose scheduler is asked; None for the local one."""
    objections: Mapping[tuple[str, str], str] = {}
    """Why replicas must not be promoted, by resource and node."""


class PredictionResult(NamedTuple):
    """A prediction, with the configurations before and after the change."""

    prediction: PacemakerPrediction
    before: Element
    """The old configuration, whose findings can be compared with those of the new one."""
    after: Element


def predict(
    scheduler: Scheduler, change: ProposedChange, old: OldCluster, mode: LoadMode | None = None
) -> PredictionResult:
    """Predicts the effects of a change. `mode` overrides the automatic choice of how its text is
    applied."""
    load_mode = mode if mode and change.text else choose_mode(change, old.text)
    before = old.text.pacemaker.configuration
    if problems := tuple(_baseline_problems(old)):
        return PredictionResult(PacemakerPrediction(load_mode, unknown=problems), before, before)
    try:
        version = scheduler.version()
        simulation = _start_simulation(scheduler, old, change, version)
    except SchedulerError as error:
        return PredictionResult(
            PacemakerPrediction(load_mode, unknown=(PredictionNote(str(error)),)), before, before
        )
    initial, deferred = simulation.pacemaker, Effects()
    never_started = [] if has_status(old.text.file) else list(_never_started(simulation))
    try:
        _apply(ConfigurationDraft(simulation, old.text.file.targets), change, load_mode, old.text)
        deferred = simulation.after_maintenance()
    except ExistsError:
        # The script creates an object that already exists, so it is taken for a new version of the script
        # that built the cluster. Start again, and read it as the whole configuration.
        return predict(scheduler, change, old, LoadMode.REPLACE)
    except SchedulerError as error:
        simulation.unknown.append(PredictionNote(str(error)))
    except RejectedError as error:
        simulation.rejected.append(PredictionNote(str(error)))
    _note_masked_values(simulation, old)
    simulation.warnings += _switchover_warnings(simulation, deferred, old)
    _note_never_started(simulation, initial, never_started)
    if simulation.commits[1:]:
        simulation.assumed.append("the cluster is idle before each commit")
    verdict = (
        _simulate_losses(simulation, simulation.pacemaker, old) if simulation.commits else None
    )
    fails_on_loss = verdict is not None and not all(loss.survived for loss in verdict.losses)
    earlier_losses = _simulate_losses(simulation, initial, old).losses if fails_on_loss else None
    prediction = PacemakerPrediction(
        load_mode,
        f"{CRM_SIMULATE} {version}".strip(),
        tuple(simulation.commits),
        deferred,
        simulation.pending,
        tuple(simulation.rejected),
        tuple(dict.fromkeys(simulation.unknown)),
        tuple(simulation.warnings),
        tuple(
            dict.fromkeys(simulation.assumed if simulation.commits or simulation.pending else ())
        ),
        verdict,
        None
        if earlier_losses is None
        else frozenset(loss.node for loss in earlier_losses if loss.survived),
    )
    return PredictionResult(prediction, initial.configuration, simulation.pacemaker.configuration)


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
        load_text(draft, change.text, mode)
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
        simulation.assumed.insert(1, "resources run where they would first start")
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
            yield f"the cluster's later release decides as {CRM_SIMULATE} {version} does"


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
            text = f"'{resource.id}' does not come back on {listed(demoted)} automatically: {why}"
            yield PredictionNote(text)


def _masked_pairs(element: Element) -> Iterator[Element]:
    return (
        pair for pair in element.walk() if pair.tag == "nvpair" and is_masked(pair.get("value"))
    )


def _note_masked_values(simulation: SimulatedCluster, old: OldCluster) -> None:
    """Adds a note for each new value that is masked with asterisks.

    If the current value is masked too, it is unknown whether the asterisks change it."""
    current = old.text.pacemaker
    masked = {
        (pair.get("name"), pair.get("value")) for pair in _masked_pairs(current.configuration)
    }
    for pair in _masked_pairs(simulation.pacemaker.configuration):
        # Only a value from the change counts; the others come from the file of the current configuration.
        if pair.source.file is not current.source.file:
            text = f"'{pair.get('name')}' is masked: the stars would be stored as its value"
            unknown = old.live and (pair.get("name"), pair.get("value")) in masked
            (simulation.unknown if unknown else simulation.warnings).append(
                PredictionNote(text, original_span(pair.span))
            )


def _simulate_losses(
    simulation: SimulatedCluster, pacemaker: Pacemaker, old: OldCluster
) -> Verdict:
    """Returns whether a cluster with this configuration would survive the loss of each node."""
    schema = simulation.status.attributes.get("validate-with") or newest_schema(pacemaker.target)
    # The schema `none` turns off validation, which takes half of the time of a run.
    schemas = ("none", schema) if simulation.status.schema_is_current else (schema,)
    configuration = Configuration("", pacemaker, old.corosync, old.text.file.cib, schemas)
    return simulate_losses(configuration, route=old.route)


AUTOMATIC_PROPERTIES = frozenset(
    "dc-version cluster-infrastructure cluster-name have-watchdog last-lrm-refresh".split()
)
"""Properties that the cluster writes itself."""
_CRM_BATCH_COMMAND = (
    r"(?m)^[ \t]*(?:(?:resource|node) (?:start|stop|restart|move|ban|clear|cleanup|standby|online) \S"
    r"|(?:configure )?(?:delete|rename|modgroup|set) [\w.-]+(?: |$)|configure\b|commit$)"
)
"""Matches a line that shows a text to be commands for the crm shell, and not a configuration."""


class ConfigurationText(NamedTuple):
    """A Pacemaker configuration, as `hadoctor check` reads it."""

    pacemaker: Pacemaker
    file: PacemakerFile
    is_template: bool = False


class ProposedChange(NamedTuple):
    """The proposed change: a configuration, commands, or both."""

    text: ConfigurationText | None
    commands: Commands | Source | None
    """The commands of a script, a document or a playbook; or input for the crm shell."""
    corosync_predicted_separately: bool = False


def read_change(
    source: Source, texts: Sequence[ConfigurationText], *, corosync_predicted_separately: bool
) -> ProposedChange | None:
    """Returns the change in a source, or None if it has nothing for Pacemaker.

    `texts` are the configurations in the source."""
    text = texts[0] if texts else None
    script: Commands | Source | None = read_commands(
        source, any_script=not (text or corosync_predicted_separately)
    )
    if script is None and (text is None or text.file.notation == CRM):
        is_batch = re.search(_CRM_BATCH_COMMAND, source.text) or (
            text and text.file.first_session_sign
        )
        script = source if is_batch and (text or not corosync_predicted_separately) else None
    return ProposedChange(text, script, corosync_predicted_separately) if text or script else None


def configuration_text(subject: Subject) -> ConfigurationText | None:
    pacemaker, file = subject.facts.get(Pacemaker), subject.facts.get(PacemakerFile)
    if isinstance(pacemaker, Unknown) or isinstance(file, Unknown):
        return None
    return ConfigurationText(pacemaker, file, isinstance(subject.facts.get(Template), Template))


def choose_mode(change: ProposedChange, old: ConfigurationText) -> LoadMode:
    """Returns how to apply a change whose mode the user has not chosen.

    A text that lists most of the resources is taken for the whole configuration. In case of doubt the mode
    is REPLACE, the more cautious one, as it predicts more stops."""
    if change.commands or change.text is None:
        return LoadMode.COMMANDS
    new, file, _ = change.text
    if file.notation == CIB:
        return LoadMode.REPLACE if not is_generated_wrapper(new.configuration) else LoadMode.UPDATE
    # A text that may have further statements, or that refers to names it does not define, is only a part.
    if HiddenParts.STATEMENTS in new.hidden_parts or file.undefined_names:
        return LoadMode.UPDATE
    if file.notation != CRM or (new.is_complete and new.nodes and new.primitives):
        return LoadMode.REPLACE
    return LoadMode.REPLACE if is_new_version(change.text, old) else LoadMode.UPDATE


def is_new_version(text: ConfigurationText, old: ConfigurationText) -> bool:
    """Returns whether `text` seems to be a new version of `old`, and not an addition to it.

    It must be as complete as the old text. It must also have the same file name, or repeat at least half of
    the old primitives."""
    new, before = text.pacemaker, old.pacemaker
    repeated = sum(primitive.id in new.resources for primitive in before.primitives)
    names = {os.path.basename(file.source.name) for file in (text.file, old.file)}
    # A partial text is complete enough if it lists nodes, or if the old one is partial too and not a CIB.
    complete = not new.is_partial or bool(new.nodes) or (before.is_partial and old.file.cib is None)
    return complete and (len(names) == 1 or 0 < len(before.primitives) <= 2 * repeated)


def is_generated_wrapper(element: Element) -> bool:
    """Returns whether the XML reader has generated the element, to wrap a bare section or object."""
    return element.start == element.end


def load_text(draft: ConfigurationDraft, text: ConfigurationText, mode: LoadMode) -> None:
    """Applies a whole text in one commit."""
    simulation, (new, file, is_template) = draft.simulation, text
    at = file.source.span(0, 0)
    if is_template:
        simulation.unknown.append(
            PredictionNote("it has placeholders: pass the rendered file", original_span(at))
        )
    elif mode is LoadMode.UPDATE and not re.search(r"(?m)^[ \t]*[^#\s]", file.source.text):
        why = "it has no statements; to predict an empty configuration, add --load replace"
        simulation.unknown.append(PredictionNote(why, original_span(at)))
    elif mode is LoadMode.UPDATE and file.notation == CRM:
        ScriptInterpreter(draft).load(file.source, update=True)
    elif refused := [refusal for refusal in file.refusals if refusal.rejects_configuration]:
        # Report at most ten refusals.
        simulation.rejected += map(refusal_note, refused[:10])
    elif mode is LoadMode.REPLACE:
        draft.cib = Cib.of(_replacement_configuration(simulation.pacemaker, new), draft.targets)
        draft.commit(at)
    else:
        _update(draft, deep_copy(new.configuration), whole_sections=file.notation == CIB)
        draft.commit(at)
    unread = (*file.not_understood, *file.unchecked)
    simulation.unknown += (
        PredictionNote(skipped.why, skipped.at and original_span(skipped.at)) for skipped in unread
    )
    simulation.unknown += (
        PredictionNote("the value of a variable is not known", original_span(at))
        for at in file.statements_with_variables
    )
    if mode is LoadMode.REPLACE:
        simulation.rejected += (
            PredictionNote(f"'{at.text}' is not defined", original_span(at))
            for at in file.undefined_names
        )


def _update(draft: ConfigurationDraft, configuration: Element, *, whole_sections: bool) -> None:
    """Merges a configuration into the draft.

    With `whole_sections`, a section replaces that of the cluster, as with `cibadmin --replace --scope`."""
    for section in configuration.children:
        if whole_sections and not is_generated_wrapper(section):
            draft.cib.remove(draft.cib.section(section.tag))
            draft.cib.insert(section, draft.cib.configuration)
        elif section.tag in (*DEFAULTS, "fencing-topology"):
            put_object(draft, section)
        else:
            for child in section.children:
                put_object(draft, child)


def _replacement_configuration(old: Pacemaker, new: Pacemaker) -> Element:
    """Returns the new configuration, with the nodes and properties that Pacemaker would put back."""
    copy = deep_copy(new.configuration)
    missing = (tag for tag in SECTIONS if copy.first(tag) is None)
    copy.children += [Element(tag, copy.source, 0, 0) for tag in missing]
    if new.notation != CIB:
        # The shells change objects in place, so the old order is kept: it affects where resources run.
        ranks = {id_: number for number, id_ in enumerate(old.resources)}
        next(copy.all("resources")).children.sort(
            key=lambda resource: ranks.get(resource.id, len(ranks))
        )
    nodes, properties = (next(copy.all(tag)) for tag in ("nodes", "crm_config"))
    new_nodes = {child.get("uname"): child for child in nodes.children}
    for node in (node.element for node in old.nodes):
        new_node = new_nodes.get(node.get("uname"))
        if new_node is None:
            nodes.children.append(new_node := copy_without_children(node))
        new_node.attributes["id"] = node.attributes["id"]
        for tag, hidden in (
            ("instance_attributes", HiddenParts.NODE_ATTRIBUTES),
            ("utilization", HiddenParts.CAPACITIES),
        ):
            # If the new text cannot show these settings, or has no nodes, the old settings are kept.
            if (hidden in new.hidden_parts or not new_nodes) and new_node.first(tag) is None:
                new_node.children = [*new_node.children, *map(deep_copy, node.all(tag))]
    for nvset in properties.children:
        nvset.children = [
            child for child in nvset.children if child.get("name") not in AUTOMATIC_PROPERTIES
        ]
    for old_set in (
        child for section in old.configuration.all("crm_config") for child in section.children
    ):
        kept = [
            deep_copy(child)
            for child in old_set.children
            if child.get("name") in AUTOMATIC_PROPERTIES
        ]
        new_set = next((child for child in properties.children if child.id == old_set.id), None)
        if kept and new_set is None:
            properties.children.append(new_set := copy_without_children(old_set))
        if new_set is not None:
            new_set.children += kept
    return copy
