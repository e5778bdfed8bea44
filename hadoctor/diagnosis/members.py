"""The nodes of a diagnosis, and the names that findings use for them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.facts import Facts
from hadoctor.facts.node.copies import FailedOn
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.peers import gather
from hadoctor.facts.subject import Input, Subject
from hadoctor.finding import Reported
from hadoctor.inputs.snapshot import NodeSnapshot, subjects
from hadoctor.source import Span
from hadoctor.target import Targets
from hadoctor.thing import Kind


class Member(NamedTuple):
    """A node whose facts are known."""

    name: str
    inputs: tuple[Subject | Input, ...]
    """Its configurations, then the node itself."""
    targets: Targets

    @property
    def subject(self) -> Subject:
        return [one for one in self.inputs if isinstance(one, Subject)][-1]

    @property
    def facts(self) -> Facts:
        return self.subject.facts


def member(name: str, node: NodeSnapshot, targets: Targets) -> Member:
    """All places on the node begin with `name:`."""
    return Member(name, tuple(subjects(node, targets, name)), targets)


class Roster:
    """Maps places, host names and names in the nodelist to the names of the diagnosis."""

    def __init__(self, members: Sequence[Member], absent: Sequence[str]) -> None:
        self.asked = tuple(one.name for one in members)
        self.names = (*self.asked, *absent)
        clusters = gather(one.subject for one in members).clusters
        self._aliases = {
            peer.name: peer.file for one in clusters for peer in (*one.members, *one.unconfigured)
        }
        for one in members:
            running = one.facts.get(RunningMap)
            if isinstance(running, RunningMap) and running.own:
                self._aliases.setdefault(running.own.name, one.name)
        self._aliases.update({name: name for name in self.names})

    def owner(self, at: Span) -> str:
        """The node that a place is on."""
        return max(
            (n for n in self.asked if at.source.name.startswith(f"{n}:")),
            key=len,
            default=self.asked[0],
        )

    def named(self, reported: Reported) -> frozenset[str]:
        """The nodes that a finding is about; unknown names stay as they are."""
        names = [thing.name for thing in reported.finding.about if thing.kind is Kind.NODE]
        if isinstance(reported.finding.data, FailedOn):
            names += reported.finding.data.nodes
        return frozenset(self._aliases.get(name, name) for name in names)

    def ordered(self, names: frozenset[str]) -> tuple[str, ...]:
        return (*(name for name in self.names if name in names), *sorted(names - set(self.names)))
