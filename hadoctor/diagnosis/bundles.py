"""Turns support bundles and saved facts into the snapshots of one cluster.

A "capture" is the data of one node in one bundle or file. A node may have several."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple, TypeVar

from hadoctor.collect.bundle.layouts import SAME_STATE_SECONDS, find_nodes
from hadoctor.collect.bundle.load import load
from hadoctor.collect.bundle.logs import logged_events
from hadoctor.collect.bundle.tree import FileTree
from hadoctor.collect.inputs.compression import UnpackError
from hadoctor.collect.inputs.notations import saved_facts_in
from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.inputs.snapshot import NodeSnapshot, installed_targets
from hadoctor.collect.inputs.snapshot_secrets import cib_masks, mask_messages
from hadoctor.collect.logs.files import ArchiveLogs
from hadoctor.collect.snapshots import BundleOrigin, Member, Snapshots, make_member
from hadoctor.diagnosis.bundle_facts import snapshot_of_bundle, undecided_rules
from hadoctor.diagnosis.cluster_members import absent_nodes, find_unrelated_pair
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.gaps import (
    NOT_COLLECTED,
)
from hadoctor.facts.node.membership import Membership
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import Quorate, QuorumState
from hadoctor.facts.serialize import LoadError
from hadoctor.facts.subject import Input
from hadoctor.host_name import short_name
from hadoctor.target import Targets


class UnrelatedError(Exception):
    """The bundles are from different clusters. The text is for the user."""


def snapshots_of_captures(
    captures: Sequence[NodeCapture],
    unreadable: Sequence[Input],
    targets: Callable[[Targets], Targets],
) -> Snapshots:
    """Returns the snapshots of the cluster in `captures`, which must not be empty.

    `targets` maps the installed releases to the releases to check against. Raises UnrelatedError if the
    nodes belong to different clusters."""
    # A node whose bundle lacks the CIB may have logged a password from the CIB of another.
    masks = cib_masks(capture.node for capture in captures)
    if masks.in_messages:
        captures = [
            capture._replace(node=mask_messages(capture.node, masks)) for capture in captures
        ]
    by_node = select_captures(captures)
    members = tuple(_build_member(name, group, targets) for name, group in by_node.items())
    if pair := find_unrelated_pair(members):
        raise UnrelatedError(
            f"{' and '.join(pair)} are in different clusters: diagnose one cluster at a time"
        )
    used = [capture for group in by_node.values() for capture in group]
    unused = [capture for capture in captures if not any(capture is selected for selected in used)]
    return Snapshots(
        members,
        bundle_origins=(
            *(_origin_of(capture, used=True) for capture in used),
            *map(_origin_of, unused),
        ),
        absent=absent_nodes(members),
        unreadable=tuple(unreadable),
    )


def _build_member(
    name: str, captures: Sequence[NodeCapture], targets: Callable[[Targets], Targets]
) -> Member:
    node = merge_captures(captures)
    cluster_member = make_member(name, node, targets(installed_targets(node)))
    # Without the hosts file, the rules of the layer "names" may miss defects.
    undecided_layers = (
        {"names": NOT_COLLECTED.why} if cluster_member.facts.get(Hosts) is NOT_COLLECTED else {}
    )
    return cluster_member._replace(
        undecided_rules={**captures[0].undecided_rules, **undecided_layers}
    )


def _origin_of(capture: NodeCapture, *, used: bool = False) -> BundleOrigin:
    return BundleOrigin(
        path=capture.path,
        tool=capture.tool,
        node=capture.name,
        collected_at=capture.node.collected_at,
        zone=capture.zone,
        is_obfuscated=capture.is_obfuscated,
        used=used,
    )


Key = TypeVar("Key")
NO_BUNDLE = (
    "not a support bundle (crm report, crm_report, pcs cluster report, sos report, supportconfig)"
    " or saved facts; diagnose other files without the bundles"
)


class NodeCapture(NamedTuple):
    """The snapshot of one node, as found in one bundle or file of saved facts."""

    path: str
    tool: str
    """The tool that made the bundle, such as "sos report"."""
    node: NodeSnapshot
    zone: int = 0
    """The node's time zone, in seconds east of UTC."""
    undecided_rules: Mapping[str, str] = {}
    """The rules that may miss defects with this data, each with the reason."""
    is_obfuscated: bool = False
    """Whether host names and addresses were obfuscated, as by `sos clean`."""

    @property
    def name(self) -> str:
        """Returns the short host name. Tools disagree on whether to include the domain."""
        return short_name(self.node.name).partition("\n")[0][:64] or "unnamed"


def read_bundle(
    path: str, archive_logs: ArchiveLogs | None = None
) -> Iterator[NodeCapture | Input]:
    """Yields the nodes in the bundle at `path`, and an `Input` for each error in reading it. If it is
    an archive, `archive_logs` gets its logs."""
    try:
        tree, problems = load(path, archive_logs)
        captures = list(_captures_in_tree(tree, path))
    except OSError as error:
        captures, problems = [], [str(error.strerror or error).lower()]
    except (UnpackError, LoadError) as error:
        captures, problems = [], [str(error)]
    yield from captures
    yield from (
        Input(path, "unknown", problem)
        for problem in problems[:10] or ([] if captures else [NO_BUNDLE])
    )


def _captures_in_tree(tree: FileTree, path: str) -> Iterator[NodeCapture]:
    for node in find_nodes(tree, path):
        facts = snapshot_of_bundle(node, logged_events(node))
        yield NodeCapture(
            path=path,
            tool=node.tool,
            node=facts,
            zone=node.zone,
            undecided_rules=undecided_rules(node),
            is_obfuscated=node.is_obfuscated,
        )
    for name, file in tree.files.items():
        if name.endswith(".json") and (saved := saved_facts_in(file.data)):
            yield NodeCapture(path, "saved facts", load_facts(saved))


def select_captures(captures: Sequence[NodeCapture]) -> dict[str, list[NodeCapture]]:
    """Returns for each node its newest capture, followed by captures of the same state from other tools.

    Captures with obfuscated names are only used if there are no others, as they cannot be compared with
    those."""
    comparable = [capture for capture in captures if not capture.is_obfuscated] or captures
    by_node: dict[str, list[NodeCapture]] = {}
    for capture in sorted(
        comparable, key=lambda capture: (capture.name, -capture.node.collected_at)
    ):
        newer = by_node.setdefault(capture.name, [])
        if all(
            selected.tool != capture.tool and _is_same_state(selected.node, capture.node)
            for selected in newer
        ):
            newer.append(capture)
    return by_node


def _is_same_state(newer: NodeSnapshot, older: NodeSnapshot) -> bool:
    """Returns whether two snapshots were taken close together, and agree on the state of the cluster."""
    states = (node.facts.get(ClusterState) for node in (newer, older))
    online = {state.online_names if isinstance(state, ClusterState) else None for state in states}
    return newer.collected_at - older.collected_at <= SAME_STATE_SECONDS and len(online) == 1


def merge_captures(captures: Sequence[NodeCapture]) -> NodeSnapshot:
    """Returns the snapshot of the first capture, with its gaps filled from the other captures."""
    facts = _fill_gaps([capture.node.facts for capture in captures])
    # `snapshot_of_bundle` takes Membership and Quorate from the CIB if corosync's own state is missing. If
    # another capture has that state, they are dropped, and will be derived from it.
    for substitute, kind in ((Membership, RunningMap), (Quorate, QuorumState)):
        if isinstance(facts.get(kind), kind):
            facts.pop(substitute, None)
    return captures[0].node._replace(
        texts=_fill_gaps([capture.node.texts for capture in captures]), facts=facts
    )


def _fill_gaps(sources: Sequence[Mapping[Key, Any]]) -> dict[Key, Any]:
    """Returns the first mapping, with each value that was not collected taken from a later one."""
    merged = dict(sources[0])
    for source in sources[1:]:
        merged.update({key: source[key] for key in source if merged.get(key) is NOT_COLLECTED})
    return merged
