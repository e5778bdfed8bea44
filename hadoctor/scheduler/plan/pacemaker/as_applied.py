"""Reads a Pacemaker file as `apply` does, and commits it to a simulation in the same stages."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.collect.inputs.notations import CIB, CRM
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.drift import compare_cib
from hadoctor.model.versions.removal import to_stop_first, with_temporary_stops
from hadoctor.model.versions.separate_edits import EditKind
from hadoctor.model.versions.states import describe_state
from hadoctor.model.versions.wanted import (
    WantedCib,
    wanted_from_file,
    with_edits,
    with_listed_nodes,
)
from hadoctor.model.versions.wanted_refusals import FileRefusal, Obstacle
from hadoctor.phrase import listed
from hadoctor.scheduler.plan.pacemaker import ConfigurationEdit, LoadMode, PredictionNote
from hadoctor.scheduler.plan.pacemaker.draft import refusal_note
from hadoctor.scheduler.plan.pacemaker.forgotten_parameters import to_restart_separately
from hadoctor.scheduler.plan.pacemaker.proposed_change import (
    ConfigurationText,
    is_generated_wrapper,
)
from hadoctor.scheduler.plan.pacemaker.simulated_cluster import SimulatedCluster
from hadoctor.scheduler.plan.pacemaker.simulated_status import parse_xml
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span

_MANUAL = (Obstacle.MEMBERSHIP, Obstacle.OTHER_CLUSTER)
_CHECK = ("hadoctor check shows what is wrong with it.",)


class AppliedFile(NamedTuple):
    """What `apply` makes of a Pacemaker file."""

    mode: LoadMode | None
    wanted: WantedCib | None
    """None if it does not take such a file."""
    refusals: tuple[FileRefusal, ...]

    @property
    def is_predicted(self) -> bool:
        """Returns whether `plan` follows `apply`. A change that is left to a person is predicted
        literally."""
        return self.wanted is not None and not any(
            item.obstacle in _MANUAL for item in self.refusals
        )


def as_applied(
    text: ConfigurationText,
    conf: Corosync | None,
    cluster: Pacemaker,
    schema: str,
    mode: LoadMode | None,
) -> AppliedFile:
    """`conf` is the corosync.conf beside the file, `schema` the CIB's validate-with, and `mode` the value of
    --load."""
    file = with_listed_nodes(text.pacemaker, cluster, conf)
    mode = mode or _load_mode(text, cluster) or _mode_if_irrelevant(file, cluster, schema)
    if refusal := _why_not_applied(text, mode):
        return AppliedFile(mode, None, (refusal,))
    wanted = wanted_from_file(cluster, file, schema, is_whole=mode is LoadMode.REPLACE)
    return AppliedFile(mode, wanted, wanted.refusals)


def _load_mode(text: ConfigurationText, cluster: Pacemaker) -> LoadMode | None:
    """Returns whether a file replaces the cluster's configuration or adds to it; None if that is in doubt.
    A wrong guess would delete what the file lacks."""
    new, file, _ = text
    if file.notation == CIB:
        return LoadMode.UPDATE if is_generated_wrapper(new.configuration) else LoadMode.REPLACE
    if new.is_complete and new.nodes:
        return LoadMode.REPLACE
    repeated = sum(primitive.id in new.resources for primitive in cluster.primitives)
    may_be_whole = not new.is_partial or bool(new.nodes)
    if file.undefined_names or not may_be_whole:
        return LoadMode.UPDATE
    return LoadMode.REPLACE if new.is_complete and len(cluster.primitives) <= 2 * repeated else None


def _mode_if_irrelevant(file: Pacemaker, cluster: Pacemaker, schema: str) -> LoadMode | None:
    """Returns a mode if both lead to the same configuration, because the file lacks nothing."""
    if not file.is_fully_parsed:
        return None
    whole, part = (
        with_edits(wanted.lasting, wanted.separate)
        for wanted in (
            wanted_from_file(cluster, file, schema, is_whole=is_whole) for is_whole in (True, False)
        )
    )
    return None if compare_cib(whole, part, is_unmasked=True).differences else LoadMode.REPLACE


def _why_not_applied(text: ConfigurationText, mode: LoadMode | None) -> FileRefusal | None:
    """Returns why `apply` does not take a file, whatever the cluster has."""
    pacemaker, file, is_template = text
    at = original_span(file.source.span(0, 0))
    if is_template or file.statements_with_variables:
        return FileRefusal(Obstacle.UNSUPPORTED, "it has placeholders: pass the rendered file", at)
    if file.notation not in (CRM, CIB) or (file.notation == CIB and mode is not LoadMode.REPLACE):
        why = "hadoctor only applies crm text, or a whole configuration in XML"
        return FileRefusal(
            Obstacle.UNSUPPORTED, why, at, ("hadoctor show files writes such a file.",)
        )
    for refusal in (item for item in file.refusals if item.rejects_configuration):
        return FileRefusal(Obstacle.INVALID, *refusal_note(refusal), _CHECK)
    if not pacemaker.is_fully_parsed or file.not_understood or file.unchecked:
        return FileRefusal(Obstacle.INVALID, "some of it cannot be read", at, _CHECK)
    for name in file.undefined_names:
        if mode is LoadMode.REPLACE or _is_member(name, pacemaker):
            return FileRefusal(
                Obstacle.INVALID, f"'{name.text}' is not defined", original_span(name)
            )
    if mode is None:
        why = "it is not clear whether this is the whole configuration"
        return FileRefusal(Obstacle.UNSUPPORTED, why, at, ("Add --load replace or --load update.",))
    return None


def _is_member(name: Span, pacemaker: Pacemaker) -> bool:
    """Returns whether a name is in the statement of a group or clone, which then lacks that member."""
    containers = (item.element for item in pacemaker.resources.values() if item.kind != "primitive")
    return any(element.start <= name.start < element.end for element in containers)


def commit_as_applied(simulation: SimulatedCluster, applied: AppliedFile) -> None:
    """Commits what `apply` would, if each of its prompts gets a yes."""
    wanted = applied.wanted
    assert wanted is not None
    if applied.refusals:
        simulation.rejected += (PredictionNote(item.text, item.at) for item in applied.refusals)
        return
    simulation.warnings += (
        PredictionNote(
            f"{describe_state(setting.kind, setting.key)}, which hadoctor apply will keep"
        )
        for setting in wanted.kept
        if setting.kind
    )
    first = [edit for edit in wanted.separate if edit.kind is EditKind.STATE]
    _commit_if_changed(simulation, with_edits(simulation.pacemaker, first))
    _stop_first(simulation, wanted.lasting)
    _commit_if_changed(simulation, with_edits(wanted.lasting, wanted.separate))


def _stop_first(simulation: SimulatedCluster, new: Pacemaker) -> None:
    old, status = simulation.pacemaker, simulation.status
    removed = to_stop_first(old, new)
    restarted = to_restart_separately(parse_xml(status.cib(old)), old, new)
    if restarted or not status.started().isdisjoint(removed):
        reasons = (
            (removed, "the file does not have it"),
            (restarted, "Pacemaker would use the new parameters for its stop"),
        )
        text = "; ".join(
            f"{listed(map(repr, names))} is stopped first, as {why}"
            for names, why in reasons
            if names
        )
        names = (*removed, *restarted)
        stop = ConfigurationEdit(text, original_span(old.resources[names[0]].span))
        simulation.commit(with_temporary_stops(old.configuration, names), {}, stop)


def _commit_if_changed(simulation: SimulatedCluster, new: Pacemaker) -> None:
    if compare_cib(simulation.pacemaker, new, is_unmasked=True).differences:
        simulation.commit(new.configuration, {})
