"""Finds the clusters of a run that get a picture on the page."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple, TypeVar

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.pairing import pair_configurations
from hadoctor.facts.peers import group_peers
from hadoctor.facts.subject import NODE, PACEMAKER, Subject
from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.report.masking import masked
from hadoctor.scheduler.verdict import Verdict

T = TypeVar("T")


class DrawnCluster(NamedTuple):
    """A cluster that gets a picture on the page."""

    files: tuple[Subject, ...]
    """Its Pacemaker configuration and its corosync.conf, if they are known."""
    observed_nodes: tuple[Subject, ...] = ()
    """The nodes whose state is known. The picture shows what the first one sees."""
    verdict: Verdict | None = None
    """The scheduler's prediction for the loss of each node, if there is one."""
    has_problem: bool = False
    """Whether there is a current problem. Pacemaker may be unaware of it, as with a lost quorum device."""

    @property
    def corosync(self) -> Corosync | None:
        return first_fact(Corosync, *self.files)

    @property
    def pacemaker(self) -> Pacemaker | None:
        return first_fact(Pacemaker, *self.files)

    @property
    def state(self) -> ClusterState | None:
        return first_fact(ClusterState, *self.observed_nodes[:1])

    @property
    def degraded(self) -> bool:
        """Returns whether the cluster may be in a worse state than the predictions assume, which is that
        all nodes are online and nothing has failed. A cluster that is only known from files is not
        degraded."""
        state = self.state
        if state is None or self.has_problem:
            return bool(self.observed_nodes)
        all_nodes_ready = all(node.is_steady_member and not node.standby for node in state.nodes)
        return not (all_nodes_ready and state.quorate) or bool(
            state.failures or state.fail_counts or state.failed_probes
        )

    @property
    def path(self) -> str:
        return (*self.files, *self.observed_nodes)[0].input.path

    @property
    def name(self) -> str:
        setting = self.pacemaker.property("cluster-name") if self.pacemaker else None
        configured = self.corosync.text("totem.cluster_name") if self.corosync else None
        return masked(configured or (setting.value if setting else None) or self.path)

    def members(self) -> dict[str, NodelistNode | None]:
        """Returns the nodelist entry of each node that runs corosync, by its name in Pacemaker."""
        ids = (
            {member.name: member.id for member in self.pacemaker.members if member.name}
            if self.pacemaker
            else {}
        )
        if self.state:
            ids |= {node.name: node.id for node in self.state.nodes if node.type == "member"}
        by_id = {id_: name for name, id_ in ids.items()}
        spelled = {name.lower(): name for name in ids}
        entries: dict[str, NodelistNode | None] = {}
        for node in sorted(self.corosync.nodes if self.corosync else (), key=lambda n: n.position):
            # An entry is matched to Pacemaker's node by its name in any case, or by its id if it has no
            # name.
            unnamed = None if node.name else by_id.get(str(node.nodeid))
            entries.setdefault(
                spelled.get(node.label.lower()) or unnamed or masked(node.label), node
            )
        others = (*ids, *(self.verdict.nodes if self.verdict else ()))
        return entries | {name: None for name in others if name not in entries}


def first_fact(kind: type[T], *subjects: Subject) -> T | None:
    """Returns the fact of this kind from the first subject that knows it, or None."""
    candidates = (subject.facts.get(kind) for subject in subjects)
    return next((value for value in candidates if isinstance(value, kind)), None)


def clusters_of(subjects: Sequence[Subject]) -> Iterator[DrawnCluster]:
    """Yields the clusters of a run: first those with the facts of nodes, then those that are only known from
    configuration files. A subject is an input with its facts."""
    nodes = [subject for subject in subjects if subject.scope == NODE]
    files = [subject for subject in subjects if subject.is_whole_configuration]
    for peers in _group_peers(nodes):
        observers = sorted(peers, key=_reliability, reverse=True)
        node_files = [
            file for file in files if file.saved_facts_path == observers[0].saved_facts_path
        ]
        node_files.sort(key=lambda file: file.scope != PACEMAKER)
        yield DrawnCluster(tuple(node_files), tuple(observers))
    saved = {node.saved_facts_path for node in nodes}
    seen: set[bytes] = set()
    for corosync, cib in pair_configurations(
        file for file in files if file.saved_facts_path not in saved
    ):
        pair = tuple(file for file in (cib, corosync) if file is not None)
        texts = {file.source.data for file in pair if file.source}
        # Each node has a copy of the same files, so files with a content that was seen before are not drawn
        # again.
        if not texts <= seen:
            seen |= texts
            yield DrawnCluster(pair)


def _group_peers(nodes: Sequence[Subject]) -> Iterator[list[Subject]]:
    """Yields the nodes grouped by cluster. A node that belongs to no cluster forms a group of its own."""
    ungrouped = {node.saved_facts_path: node for node in nodes}
    if len(nodes) > 1:
        for peers in group_peers(nodes).clusters:
            files = (member.file for member in peers.hosts)
            yield [ungrouped.pop(file) for file in files if file in ungrouped]
    yield from ([node] for node in ungrouped.values())


def _reliability(node: Subject) -> tuple[bool, bool, int, bool]:
    """Returns a sort key for how reliable a node's view is. The largest partition with quorum knows best
    what runs."""
    quorum = first_fact(QuorumState, node) or QuorumState(quorate=False)
    state = first_fact(ClusterState, node)
    return bool(state), (state or quorum).quorate, quorum.total, bool(first_fact(Corosync, node))
