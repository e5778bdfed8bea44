"""Plans the repair that turns the live CIB into a wanted configuration."""

from __future__ import annotations

from hadoctor.facts.node.cluster import ResourceState, without_instance_number
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.drift import CibDifference, compare_cib
from hadoctor.model.versions.records import record_patterns
from hadoctor.model.versions.removal import to_stop_first, with_temporary_stops
from hadoctor.repair.observe.live_cib import LiveCib
from hadoctor.repair.work.cib_fingerprint import fingerprint
from hadoctor.repair.work.cib_patch import configuration_patch
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Commit, Repair
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.plan.pacemaker.forgotten_parameters import to_restart_separately
from hadoctor.scheduler.plan.pacemaker.simulated_status import parse_xml
from hadoctor.syntax.element import Element
from hadoctor.syntax.xml_output import render


def differences(
    actual: Pacemaker, wanted: Pacemaker, wanted_name: str = ""
) -> tuple[CibDifference, ...]:
    return compare_cib(actual, wanted, is_unmasked=True, wanted_side=wanted_name).differences


def commit_repair(title: str, live: LiveCib, wanted: Pacemaker, undoes: str = "") -> Repair | None:
    """Returns None if the cluster has the wanted configuration. `undoes` is the ID of a change that this one
    reverts. Raises RefusedError."""
    edits = differences(live.pacemaker, wanted, "before the change" if undoes else "")
    if not edits:
        return None
    removed, records = to_stop_first(live.pacemaker, wanted), record_patterns(live.pacemaker)
    restarted = to_restart_separately(parse_xml(live.text), live.pacemaker, wanted)
    to_stop, stop_patch, cib = (*removed, *restarted), "", live.text
    if any(state.active for state in instances_of(to_stop, live)):
        stop_patch = _patch(cib, with_temporary_stops(live.pacemaker.configuration, to_stop))
        cib = cib_xml.patched(cib, stop_patch)
    patch = _patch(cib, wanted.configuration)
    commit = Commit(
        patch=patch,
        key=live.key,
        fingerprint=fingerprint(live.masked, records, patch),
        records=records,
        parts=tuple(sorted(map(_part_name, edits))),
        differences=tuple(edit.text for edit in edits),
        removed=removed,
        stop_patch=stop_patch,
        undoes=undoes,
        restarted=restarted,
    )
    return Repair(title, (), (commit,))


def why_not_in_effect(commit: Commit, live: LiveCib, wanted: Pacemaker) -> str:
    """Returns a part of a commit that the cluster lacks afterwards. Other parts are not its business."""
    objects = {name.removesuffix("//") for name in commit.parts if name.endswith("//")}
    for edit in differences(live.pacemaker, wanted):
        if _part_name(edit) in commit.parts or "/".join(edit.part.key) in objects:
            return f"the cluster still differs: {edit.text}"
    return ""


def _part_name(edit: CibDifference) -> str:
    key, tag, name = edit.part
    return "/".join((*key, tag, name))


def instances_of(names: tuple[str, ...], live: LiveCib) -> list[ResourceState]:
    """Returns the states of these primitives, and of all that is in these bundles."""
    wanted = set(names)
    return [
        state
        for state in live.cluster.resources
        if not wanted.isdisjoint((without_instance_number(state.id), *state.parents))
    ]


def _patch(cib: bytes, configuration: Element) -> str:
    after = f"<cib>{render(configuration, 0)}</cib>".encode("utf-8", "replace")
    patch = configuration_patch(cib, after)
    if patch is None:
        raise RefusedError("no patch of the CIB can express this change, so make it manually")
    return patch
