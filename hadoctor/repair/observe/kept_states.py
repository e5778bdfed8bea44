"""Lists the states that an operator has set, and that a change from files leaves in place."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.versions.parts import ObjectKey
from hadoctor.model.versions.separate_edits import EditKind
from hadoctor.model.versions.states import StateKey, StateKind, state_settings
from hadoctor.model.versions.wanted import WantedCib
from hadoctor.repair.observe.live_cib import LiveCib
from hadoctor.scheduler import cib_xml


class KeptState(NamedTuple):
    kind: StateKind
    key: StateKey
    is_temporary: bool = False
    """Whether it is a node's transient attribute, which no file can have."""
    is_inherited: bool = False
    """Whether a resource has it from its group, its clone or the defaults."""


def kept_states(wanted: WantedCib, live: LiveCib) -> Iterator[KeptState]:
    """Also yields the stops whose end is only offered, as long as they are in the cluster."""
    offered = (edit.actual for edit in wanted.separate if edit.kind is EditKind.START)
    own = {setting.key for setting in state_settings(live.pacemaker.configuration)}
    for setting in (*wanted.kept, *(settings[0] for settings in offered if settings)):
        if setting.kind:
            yield KeptState(setting.kind, setting.key, is_inherited=setting.key not in own)
    for node in live.cluster.nodes:
        if node.standby or node.maintenance:
            for mode in cib_xml.temporary_modes(live.text, node.name):
                yield KeptState(
                    StateKind(mode), StateKey(ObjectKey("nodes", node.name), mode), True
                )
