"""The obstacles in a CIB, which can keep a resource from running, or a node from being used.

A goal is a wanted state, such as "'web' runs on alpha". A reason is a set of obstacles that defeats it, and a
`Factor` is the description of one of them.

This module has the base class. The obstacles are in `resource_history`, `locations` with `location_rules`,
`nodes`, `settings` and `dependencies`. They are looked for in a `cluster_view`, and edit a `cib_draft`.

To lift an obstacle is to edit it out of a copy of the CIB. That must only ever permit more: the search
blames an obstacle if the goal is reached without it, so any other effect would produce false reasons.

To add an obstacle:

1. Derive a class from `Obstacle`, in the file of its topic; `NoQuorum` is a small example. `lift` removes
   it from the copy, `as_factor` describes it, and `remedy_options` gives the steps that remove it, with
   commands from `self.cluster.shell`.
2. Give it a `FactorKind` as `kind` (`why/answer.py`). The order of the kinds says which factor people would
   rather change.
3. Yield it from that file's function, such as `node_obstacles`. Add the function of a new file to
   `_suspects` in `why/search.py`.
4. Add a cluster that has the obstacle to `tests/scheduler/why/test_reasons.py`.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.command import Command, Instruction
from hadoctor.scheduler.why.answer import Factor, FactorKind
from hadoctor.scheduler.why.obstacles.cib_draft import CibDraft, CibEdit
from hadoctor.scheduler.why.obstacles.cluster_view import ClusterView
from hadoctor.source import Span


class RemedyOption(NamedTuple):
    """One way to remove an obstacle: the step for the user, and the edit that it makes to the CIB."""

    step: Instruction
    edit: CibEdit


class Obstacle:
    """Something in the CIB that may defeat a goal. It can remove itself from a copy of the CIB, describe
    itself, and propose remedies."""

    kind: FactorKind
    resources: tuple[str, ...] = ()
    """The resources that the obstacle is about; empty if it can affect all."""
    node = ""
    """The node that the obstacle is about; empty if it is not about one node."""

    def __init__(self, cluster: ClusterView) -> None:
        self.cluster = cluster

    def lift(self, draft: CibDraft) -> None:
        """Edits the draft so that the obstacle no longer applies."""
        raise NotImplementedError

    def as_factor(self) -> Factor:
        """Returns the obstacle as a factor of a reason, with its description."""
        raise NotImplementedError

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        """Yields the ways in which a person can remove the obstacle, the best first.

        Each comes as a list of variants, e.g. one for each node. The first variant that works is shown."""
        raise NotImplementedError

    def _factor(
        self, text: str, at: Span | None = None, id_: str = "", details: Sequence[str] = ()
    ) -> Factor:
        return Factor(
            kind=self.kind,
            text=text,
            at=at,
            resources=self.resources,
            node=self.node,
            id=id_,
            details=tuple(details),
        )

    def _lifting_option(self, text: str, *commands: Command) -> list[RemedyOption]:
        """Returns the single variant of a remedy whose commands have the same effect as `lift`."""
        return [RemedyOption(Instruction(text, commands), self.lift)]
