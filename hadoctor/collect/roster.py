"""Tells which node a finding is on or about, by the names that the diagnosis uses."""

from __future__ import annotations

from collections.abc import Container, Sequence

from hadoctor.collect.snapshots import Member
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.peers import BrokenPaths, group_peers
from hadoctor.finding import Reported
from hadoctor.source import Span
from hadoctor.thing import ThingKind


class Roster:
    """Maps source locations, host names and names in the nodelist to the node names that the diagnosis
    uses."""

    def __init__(self, members: Sequence[Member], unreachable: Sequence[str] = ()) -> None:
        self.examined_names = tuple(member.name for member in members)
        """The names of the members. `names` also has those of the unreachable nodes."""
        self.names = (*self.examined_names, *unreachable)
        self._name_by_file = {
            member.subject.saved_facts_path: member.name
            for member in members
            if member.subject.saved_facts_path
        }
        """The name of each member, by the name of its saved facts, with which its sources begin."""
        self.aliases: dict[str, str] = {}
        """The member's name for each name under which a node is known."""
        if len(members) > 1:
            for cluster in group_peers(member.subject for member in members).clusters:
                for peer in cluster.hosts:
                    self.aliases[peer.name] = self._name_by_file[peer.file]
        for member in members:
            running = member.facts.get(RunningMap)
            if isinstance(running, RunningMap) and running.local_node:
                self.aliases.setdefault(running.local_node.name, member.name)
        self.aliases.update({name: name for name in self.names})

    def node_of(self, at: Span) -> str:
        """Returns the node that a span is on."""
        return self._name_by_file.get(saved_file_of(at, self._name_by_file), self.examined_names[0])

    def failing_paths(self, reported: Reported) -> BrokenPaths | None:
        """Returns the failing network paths that a finding is about, with node names instead of files."""
        data = reported.finding.data
        if not isinstance(data, BrokenPaths):
            return None
        pairs, separated = (
            frozenset(
                frozenset(self._name_by_file.get(file, file) for file in pair)
                for pair in file_pairs
            )
            for file_pairs in (data.pairs, data.separated_pairs)
        )
        return BrokenPaths(pairs, data.is_observed, separated)

    def nodes_about(self, reported: Reported) -> frozenset[str]:
        """Returns the nodes that a finding is about. Unknown names stay as they are."""
        names = [thing.name for thing in reported.finding.about if thing.kind is ThingKind.NODE]
        if isinstance(reported.finding.data, FailedOn):
            names += reported.finding.data.nodes
        return frozenset(self.aliases.get(name, name) for name in names)

    def ordered(self, names: frozenset[str]) -> tuple[str, ...]:
        """Returns the names in the order of the roster, unknown ones last; empty if only the local node was
        asked."""
        if not self._name_by_file:
            return ()
        return (*(name for name in self.names if name in names), *sorted(names - set(self.names)))


def saved_file_of(at: Span, files: Container[str]) -> str:
    """Returns the file of saved facts, among `files`, that contains a span; empty if none does."""
    # A source in saved facts is named FILE:ORIGIN, and both parts may contain colons.
    name = at.source.name
    while (name := name.rpartition(":")[0]) and name not in files:
        pass
    return name
