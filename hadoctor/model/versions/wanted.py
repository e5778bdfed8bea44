"""Builds the configuration that a cluster gets from a file. `apply`, its undo and `plan` all use it.

The file decides on resources, constraints and Pacemaker's properties. The cluster keeps its nodes, what its
agents have written, the states that operators have set, and the values that the file masks."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.cib.element_copies import copy_without_children, deep_copy
from hadoctor.model.corosync import Corosync
from hadoctor.model.crm.implied_levels import with_cluster_levels
from hadoctor.model.crm.object_kinds import SECTIONS
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.drift import compare_cib
from hadoctor.model.versions.edits import changed_parts
from hadoctor.model.versions.in_place import in_place_of
from hadoctor.model.versions.parts import (
    MEMBERS,
    ObjectPart,
    Objects,
    apply_parts,
    config_objects,
    nvpairs_by_name,
    with_unique_ids,
)
from hadoctor.model.versions.records import copy_cluster_records
from hadoctor.model.versions.removal import without_temporary_stops
from hadoctor.model.versions.separate_edits import (
    EditKind,
    SeparateEdit,
    keep_states,
    keep_unknown_attributes,
)
from hadoctor.model.versions.states import StateKey, StateSetting
from hadoctor.model.versions.wanted_masks import MaskedValue, fill_masked_values
from hadoctor.model.versions.wanted_refusals import (
    FileRefusal,
    Obstacle,
    edits_of_unmanaged,
    foreign_nodes_and_name,
    garbled_values,
    lost_states,
    rejected_clones,
    schema_refusals,
    second_primaries,
    unsafe_removals,
)
from hadoctor.syntax.element import Element


class WantedCib(NamedTuple):
    lasting: Pacemaker
    """The cluster's configuration with the file's edits, except for the `separate` ones."""
    separate: tuple[SeparateEdit, ...] = ()
    kept: tuple[StateSetting, ...] = ()
    """The cluster's states that the file lacks."""
    masked: tuple[str, ...] = ()
    """The names of the values that the file leaves to the cluster."""
    refusals: tuple[FileRefusal, ...] = ()


def wanted_from_file(
    cluster: Pacemaker, file: Pacemaker, schema: str, *, is_whole: bool
) -> WantedCib:
    """`schema` is the CIB's validate-with. Unless the file `is_whole`, it only adds and replaces objects."""
    refusals = list(foreign_nodes_and_name(cluster, file, is_whole=is_whole))
    wanted = deep_copy(with_cluster_levels(file, cluster).configuration)
    masked = fill_masked_values(wanted, cluster.configuration)
    refusals += _mask_refusals(masked)
    if file.notation == "crm":
        refusals += garbled_values(cluster.configuration, wanted)
    if not is_whole:
        wanted = _added_to(without_temporary_stops(cluster.configuration), wanted)
    result = build_wanted(cluster, file.with_configuration(wanted), schema)
    return result._replace(
        masked=tuple(value.name for value in masked if value.is_filled),
        refusals=(*refusals, *result.refusals),
    )


def build_wanted(
    cluster: Pacemaker, stated: Pacemaker, schema: str, own: Collection[StateKey] = ()
) -> WantedCib:
    """Returns what a cluster gets from a whole configuration. `own` are the states that the caller has set
    itself, and may therefore end."""
    # The temporary stop of an interrupted run is nobody's state.
    actual = cluster.with_configuration(without_temporary_stops(cluster.configuration))
    wanted = without_temporary_stops(stated.configuration)
    missing = [tag for tag in SECTIONS if wanted.first(tag) is None]
    wanted.children += [Element(tag, wanted.source, 0, 0) for tag in missing]
    _keep_nodes(actual, wanted)
    copy_cluster_records(actual, wanted)
    edits, kept = keep_states(actual, wanted, own)
    edits += keep_unknown_attributes(actual, wanted)
    differences = compare_cib(
        actual, stated.with_configuration(wanted), is_unmasked=True
    ).differences
    changed = {item.part.key for item in differences} | {key.owner for key in own}
    lasting = cluster.with_configuration(in_place_of(actual.configuration, wanted, changed))
    refusals = [
        *lost_states(actual, lasting, own),
        *unsafe_removals(actual, lasting),
        *second_primaries(actual, lasting),
        *rejected_clones(actual, lasting),
        *edits_of_unmanaged(actual, lasting),
        *(schema_refusals(actual, lasting, schema) if changed else ()),
    ]
    refusals = refusals or list(_blocked_by_own_states(actual, lasting, edits))
    separate = tuple(sorted(edits, key=lambda edit: edit.kind))
    return WantedCib(lasting, separate, tuple(kept), (), tuple(dict.fromkeys(refusals)))


def _blocked_by_own_states(
    actual: Pacemaker, lasting: Pacemaker, edits: Iterable[SeparateEdit]
) -> Iterator[FileRefusal]:
    """The file's states are set first, so they must not get the rest refused halfway."""
    if states := [edit for edit in edits if edit.kind is EditKind.STATE]:
        paused = with_edits(actual, states)
        way = ("The file sets that state itself. Apply the other edits first, and then the state.",)
        for refusal in (*unsafe_removals(paused, lasting), *edits_of_unmanaged(paused, lasting)):
            if refusal.obstacle is Obstacle.STATE:
                yield refusal._replace(way_forward=way, state=None)


def with_listed_nodes(file: Pacemaker, cluster: Pacemaker, conf: Corosync | None) -> Pacemaker:
    """Returns the file with those of the cluster's nodes that only the corosync.conf beside it lists.
    Pacemaker adds a node to the CIB when it joins, so nobody needs to name it twice."""
    if conf is None:
        return file
    unlisted = {node.label for node in conf.nodes} - {node.name for node in file.nodes}
    added = [
        copy_without_children(node.element) for node in cluster.members if node.name in unlisted
    ]
    if not (added and file.members):
        return file
    configuration = deep_copy(file.configuration)
    next(configuration.all("nodes")).children += added
    return file.with_configuration(configuration)


def with_edits(pacemaker: Pacemaker, edits: Iterable[SeparateEdit]) -> Pacemaker:
    configuration = deep_copy(pacemaker.configuration)
    for edit in edits:
        edit.make_in(configuration)
    return pacemaker.with_configuration(with_unique_ids(configuration))


def _mask_refusals(masked: Iterable[MaskedValue]) -> Iterator[FileRefusal]:
    way = (
        "Write the real value, or set it in the cluster first and then write ****** for all of it.",
    )
    for value in masked:
        if value.is_partial:
            yield FileRefusal(Obstacle.MASK, f"{value.name} is only partly masked", value.at, way)
        elif not value.is_filled:
            text = f"{value.name} is masked, but the cluster has no matching value to keep"
            yield FileRefusal(Obstacle.MASK, text, value.at, way)


def _added_to(actual: Element, part: Element) -> Element:
    """Returns the actual configuration with the objects and settings of a part, as `crm configure load
    update` would build it."""
    old, new = config_objects(actual), config_objects(part)
    parts = [item for item in changed_parts(old, new) if _is_stated(item, new)]
    return apply_parts(old, new, parts, actual)


def _is_stated(part: ObjectPart, new: Objects) -> bool:
    """Returns whether a partial text says something about a part, instead of merely lacking it."""
    if part.key not in new:
        return False
    if not part.tag or part.tag == MEMBERS or (part.key.name and part.key.section != "nodes"):
        return True
    pairs = nvpairs_by_name(new[part.key], part.tag)
    return part.name in (pairs or {}) if part.name else bool(new[part.key].children)


def _keep_nodes(actual: Pacemaker, wanted: Element) -> None:
    """Adds the nodes that `wanted` lacks, and gives all their real IDs. A file that lists no node says
    nothing about their attributes either."""
    section = next(wanted.all("nodes"))
    stated = {child.get("uname"): child for child in section.children}
    for node in (node.element for node in actual.nodes):
        if entry := stated.get(node.get("uname")):
            entry.attributes["id"] = node.attributes["id"]
        else:
            copy = copy_without_children(node) if stated else deep_copy(node)
            section.children = [*section.children, copy]
