"""Holds the nodes that a diagnosis starts from, and says how their facts were obtained."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.collect.inputs.node_subjects import find_node_subject, node_subjects
from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, NodeText
from hadoctor.facts import Facts
from hadoctor.facts.node.replication import ReplicaReports
from hadoctor.facts.subject import Input, Subject
from hadoctor.facts.unreachable import Unreachable
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.collect.logs.files import ArchiveLogs
    from hadoctor.collect.remote.route import SshRoute
    from hadoctor.collect.remote.survey import NodeResult


class Member(NamedTuple):
    """A node whose facts are known."""

    name: str
    inputs: tuple[Subject | Input, ...]
    """The configurations of the node, followed by the node itself."""
    targets: Targets
    undecided_rules: Mapping[str, str] = {}
    """The codes and layers of rules that lack the facts to find anything here, each with the reason."""

    @property
    def subject(self) -> Subject:
        """Returns the subject for the node itself."""
        return find_node_subject(self.inputs)

    @property
    def facts(self) -> Facts:
        return self.subject.facts


def make_member(name: str, node: NodeSnapshot, targets: Targets) -> Member:
    """Returns a snapshot as a member. The names of all its sources begin with `name:`."""
    return Member(name, tuple(node_subjects(node, targets, name)), targets)


class BundleOrigin(NamedTuple):
    """The support bundle that the facts of a node come from."""

    path: str
    tool: str
    """The program that made the bundle."""
    node: str
    collected_at: float
    """When the node's data was collected, in seconds since the epoch."""
    zone: int
    """The node's time zone, in seconds east of UTC."""
    is_obfuscated: bool
    """Whether `sos clean` has replaced the names and addresses."""
    used: bool
    """Whether the diagnosis uses this data. The report lists the rest as not used."""


class RecognisedOutput(NamedTuple):
    """A kind of output that was recognised in pasted text."""

    what: str
    """The name of the kind of output."""
    node: str
    """The node that the output is about; empty if the text does not say."""


class QuotedLine(NamedTuple):
    """A pasted line that looks like trouble, or that no reader knows."""

    text: str
    node: str
    is_read: bool = True
    is_detail: bool = False
    """Whether a short report leaves it out."""


class Pasted(NamedTuple):
    """What a pasted text contains."""

    recognised: tuple[RecognisedOutput, ...]
    lines: tuple[QuotedLine, ...] = ()
    shows_state: bool = True
    """False if the text has only configurations and commands."""
    is_status: bool = False
    """Whether it has only the output of status commands."""


class Snapshots(NamedTuple):
    """The nodes of one cluster, at least one, and how they were obtained."""

    members: tuple[Member, ...]
    unreachable: tuple[Unreachable, ...] = ()
    local_member_name: str = ""
    """The member from which the others were reached, if hadoctor ran on a member."""
    seconds: float = 0.0
    """How long live nodes took to answer."""
    ssh_results: Sequence[NodeResult] = ()
    """How each member was reached over ssh."""
    bundle_origins: tuple[BundleOrigin, ...] = ()
    """For support bundles: where the facts of each node come from."""
    absent: tuple[str, ...] = ()
    """The nodes of the cluster that are in no bundle."""
    unreadable: tuple[Input, ...] = ()
    """The inputs that could not be read."""
    pasted: Pasted | None = None
    cib_paths: tuple[str, ...] = ()
    """For pasted text: the files that contain a CIB."""
    archive_logs: ArchiveLogs | None = None
    """For support bundles: the logs that were scanned while they were unpacked."""

    @property
    def live(self) -> bool:
        """Returns whether the facts come from running nodes, and not from bundles or pasted text."""
        return not self.bundle_origins and not self.pasted

    @property
    def is_local_only(self) -> bool:
        """Returns whether a node was asked only about itself, as in `local_snapshots`. Its
        `Subject.saved_facts_path` is then empty."""
        return not self.members[0].subject.saved_facts_path

    @property
    def replica_reports(self) -> ReplicaReports:
        """Returns what all members together know about the replicas."""
        answers = (member.facts.get(ReplicaReports) for member in self.members)
        return ReplicaReports().combined(
            [answer for answer in answers if isinstance(answer, ReplicaReports)]
        )

    def route_to(self, name: str) -> SshRoute | None:
        """Returns the route to the scheduler for a member's CIB; None if that of this host will do.

        That of a member will do, unless the CIB has masked values. The scheduler would take the stars for
        changed parameters, and only the agent at the end of a route puts the real values back."""
        for result in self.ssh_results:
            if result.name == name and (not self.local_member_name or _has_masked_cib(result.node)):
                return result.route
        return None


def _has_masked_cib(node: NodeSnapshot) -> bool:
    cib = node.texts.get(CIB)
    return isinstance(cib, NodeText) and re.search(rb'value="[^"*]*\*', cib.data) is not None


def local_snapshots(node: NodeSnapshot, targets: Targets, seconds: float = 0.0) -> Snapshots:
    """Returns the local node alone. The names of its sources have no prefix, and its findings name no
    node."""
    return Snapshots(
        (Member(node.name, tuple(node_subjects(node, targets)), targets),), seconds=seconds
    )
