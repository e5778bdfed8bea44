"""Applies a whole text to a draft in one commit, as a replacement or as an update."""

from __future__ import annotations

import re

from hadoctor.collect.inputs.notations import CIB, CRM
from hadoctor.model.cib.element_copies import copy_without_children, deep_copy
from hadoctor.model.crm.implied_levels import with_cluster_levels
from hadoctor.model.crm.object_kinds import DEFAULTS, SECTIONS
from hadoctor.model.pacemaker.pacemaker import HiddenParts, Pacemaker
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.versions.records import (
    AUTOMATIC_PROPERTIES,
    copy_cluster_records,
    copy_properties,
)
from hadoctor.scheduler.plan.pacemaker import LoadMode, PredictionNote
from hadoctor.scheduler.plan.pacemaker.draft import ConfigurationDraft, refusal_note
from hadoctor.scheduler.plan.pacemaker.object_edits import put_object
from hadoctor.scheduler.plan.pacemaker.proposed_change import (
    ConfigurationText,
    is_generated_wrapper,
)
from hadoctor.scheduler.plan.pacemaker.script import ScriptInterpreter
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element


def load_text(
    draft: ConfigurationDraft,
    text: ConfigurationText,
    mode: LoadMode,
    *,
    keeps_records: bool = True,
) -> None:
    """Applies a whole text in one commit. With `keeps_records`, what agents have written
    survives a replacement."""
    simulation, (new, file, is_template) = draft.simulation, text
    new, at = with_cluster_levels(new, simulation.pacemaker), file.source.span(0, 0)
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
        configuration = _replacement_configuration(simulation.pacemaker, new)
        if keeps_records:
            copy_cluster_records(simulation.pacemaker, configuration)
        else:
            copy_properties(simulation.pacemaker.configuration, configuration, AUTOMATIC_PROPERTIES)
        draft.cib = Cib.of(configuration, draft.targets)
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
    """Returns the new configuration, with the nodes that the cluster keeps."""
    copy = deep_copy(new.configuration)
    missing = (tag for tag in SECTIONS if copy.first(tag) is None)
    copy.children += [Element(tag, copy.source, 0, 0) for tag in missing]
    if new.notation != CIB:
        # The shells change objects in place, so the old order is kept: it affects where resources run.
        ranks = {id_: number for number, id_ in enumerate(old.resources)}
        next(copy.all("resources")).children.sort(
            key=lambda resource: ranks.get(resource.id, len(ranks))
        )
    nodes = next(copy.all("nodes"))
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
    return copy
