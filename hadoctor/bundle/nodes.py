"""The nodes in all given bundles and saved facts, each once."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple, TypeVar

from hadoctor.bundle.collected import NOT_COLLECTED
from hadoctor.bundle.layouts import TOGETHER, collected
from hadoctor.bundle.load import load
from hadoctor.bundle.logs import events
from hadoctor.bundle.snapshot import snapshot, undecided
from hadoctor.bundle.tree import Tree
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.membership import Membership, Quorate
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.serialize import LoadError
from hadoctor.facts.subject import Input
from hadoctor.inputs import saved
from hadoctor.inputs.compression import UnpackError
from hadoctor.inputs.language import SAVED
from hadoctor.inputs.snapshot import NodeSnapshot

Key = TypeVar("Key")
NO_BUNDLE = (
    "not a support bundle (crm report, crm_report, pcs cluster report, sos report, supportconfig)"
    " or saved facts; diagnose other files without the bundles"
)


class Capture(NamedTuple):
    """One node in one bundle."""

    path: str
    tool: str
    node: NodeSnapshot
    zone: int = 0
    undecided: Mapping[str, str] = {}
    cleaned: bool = False

    @property
    def name(self) -> str:
        """Tools disagree on whether the domain is a part of it."""
        return self.node.name.partition(".")[0].partition("\n")[0][:64] or "unnamed"


def read(path: str) -> Iterator[Capture | Input]:
    """An Input says what could not be read."""
    try:
        tree, problems = load(path)
        found = list(_captures(tree, path))
    except OSError as error:
        found, problems = [], [str(error.strerror or error).lower()]
    except (UnpackError, LoadError) as error:
        found, problems = [], [str(error)]
    yield from found
    yield from (
        Input(path, "unknown", one) for one in problems[:10] or ([] if found else [NO_BUNDLE])
    )


def _captures(tree: Tree, path: str) -> Iterator[Capture]:
    for node in collected(tree, path):
        facts = snapshot(node, events(node))
        yield Capture(path, node.tool, facts, node.zone, undecided(node), node.cleaned)
    for name, file in tree.files.items():
        if name.endswith(".json") and SAVED.encode() in file.data[:200]:
            yield Capture(path, "saved facts", saved.load(file.data))


def chosen(captures: Sequence[Capture]) -> dict[str, list[Capture]]:
    """For each node its newest capture, then those that other tools made of the same state.
    Cleaned reports cannot be compared with others."""
    comparable = [one for one in captures if not one.cleaned] or captures
    found: dict[str, list[Capture]] = {}
    for one in sorted(comparable, key=lambda capture: (capture.name, -capture.node.taken)):
        newer = found.setdefault(one.name, [])
        if all(other.tool != one.tool and _same_state(other.node, one.node) for other in newer):
            newer.append(one)
    return found


def _same_state(newer: NodeSnapshot, older: NodeSnapshot) -> bool:
    states = (node.facts.get(ClusterState) for node in (newer, older))
    online = {one.sure if isinstance(one, ClusterState) else None for one in states}
    return newer.taken - older.taken <= TOGETHER and len(online) == 1


def combined(captures: Sequence[Capture]) -> NodeSnapshot:
    """The first one, with its gaps filled from the others."""
    facts = _filled([one.node.facts for one in captures])
    for substitute, kind in ((Membership, RunningMap), (Quorate, QuorumState)):
        if isinstance(facts.get(kind), kind):
            facts.pop(substitute, None)
    return captures[0].node._replace(
        texts=_filled([one.node.texts for one in captures]), facts=facts
    )


def _filled(sources: Sequence[Mapping[Key, Any]]) -> dict[Key, Any]:
    found = dict(sources[0])
    for source in sources[1:]:
        found.update({key: source[key] for key in source if found.get(key) is NOT_COLLECTED})
    return found
