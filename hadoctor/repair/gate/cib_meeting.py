"""Judges the CIBs that meet at a join, where the one with the highest version replaces the others."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.command import instruction, sh
from hadoctor.phrase import FIX_COMMAND, listed
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.observe.cib_choice import PartitionCib, right_cib, wrong_cibs
from hadoctor.repair.on_node.saved_cibs import PACEMAKER_FOLDER
from hadoctor.repair.plan.cib_aside import SET_ASIDE_BY_HAND
from hadoctor.repair.work.refusal import WITH_SSH, Unmet
from hadoctor.repair.work.step import Harm

COMPARE_CIBS = (
    instruction(
        "Compare the copies of the cluster's configuration (CIB). The highest admin_epoch wins, and then"
        " the highest epoch. On each node",
        sh("grep -E '<(cib|primitive) ' {}/cib.xml", PACEMAKER_FOLDER),
    ),
    "If the right one would win, the nodes may join. Otherwise first run this where the wrong one is:",
    SET_ASIDE_BY_HAND,
)
_ON_A_TERMINAL = (instruction("On a terminal, hadoctor offers to set that CIB aside", FIX_COMMAND),)


class CibMeeting(NamedTuple):
    cibs: Sequence[PartitionCib]
    unread: Sequence[str]
    """The nodes whose CIBs take part too."""
    cluster_size: int
    is_restart: bool

    def concerns(self) -> Iterator[Unmet | Risk]:
        found = list(self._dangers())
        yield from found
        if not any(isinstance(item, Unmet) for item in found):
            yield from self._dangers_if_hacluster_edited()

    def _dangers_if_hacluster_edited(self) -> Iterator[Unmet | Risk]:
        """Yields the dangers if each write as hacluster was an edit. Pacemaker writes as that user, but so
        does pcsd, and only a person knows whether anyone has used it."""
        strict = self._replace(cibs=[cib.distrusting_hacluster() for cib in self.cibs])
        for danger in strict._dangers():
            if isinstance(danger, Risk):
                yield danger
            else:
                why = "the nodes keep only the latest copy of the cluster's configuration"
                way_forward = (instruction("On a terminal, hadoctor asks", FIX_COMMAND),)
                # The danger's own reason would call Pacemaker's writes an edit.
                yield Unmet(
                    why,
                    way_forward,
                    danger.needs_ssh,
                    risk=why,
                    harm=Harm.CONFIGURATION,
                    subjects=danger.subjects or danger.cibs_to_set_aside,
                )

    def _dangers(self) -> Iterator[Unmet | Risk]:
        wrong = list(wrong_cibs(self.cibs))
        for cib in wrong:
            if cib.is_dispensable:
                yield Unmet(cib.why, _ON_A_TERMINAL + COMPARE_CIBS, cibs_to_set_aside=cib.nodes)
            else:
                yield Unmet(cib.why, COMPARE_CIBS)
        right = right_cib(self.cibs)
        if wrong or right is None:
            return
        if self.unread and (sign := self._sign_of_danger(right)):
            yield self._suspicion(right, sign)
        if not right.serving_members:
            yield from _unseen_edits(right, self.cibs)

    def _sign_of_danger(self, cib: PartitionCib) -> str:
        if sign := cib.sign_of_danger(self.cluster_size):
            return sign
        is_foreign = cib.node_names and not set(self.unread) <= set(cib.node_names)
        if is_foreign and self.is_restart and not cib.resources:
            # Pacemaker raises its version when it learns the new names.
            return "is empty, and belongs to another cluster"
        return ""

    def _suspicion(self, cib: PartitionCib, sign: str) -> Unmet:
        nodes, others = listed(cib.nodes), listed(self.unread)
        if not cib.resources:
            why = f"the CIB on {nodes} {sign}, and could replace the one on {others}"
            way_forward = _ON_A_TERMINAL + COMPARE_CIBS
            return Unmet(why, way_forward, needs_ssh=True, cibs_to_set_aside=cib.nodes)
        why = (
            f"the cluster's configuration on {nodes} {sign}, and could replace the one on {others}"
        )
        resources = listed(sorted(cib.resources))
        risk = f"{why}; the cluster would then have only the resources of {nodes}: {resources}"
        return Unmet(
            why,
            WITH_SSH + COMPARE_CIBS,
            needs_ssh=True,
            risk=risk,
            harm=Harm.CONFIGURATION,
            subjects=cib.nodes,
        )


def _unseen_edits(winner: PartitionCib, cibs: Iterable[PartitionCib]) -> Iterator[Risk]:
    """Edits without quorum may be an attempt at a repair, or long forgotten. Only a person knows."""
    if not winner.was_edited_without_quorum:
        return
    for other in cibs:
        if not other.resources or not winner.differs_from(other):
            continue
        if edits := winner.edits_beyond(other):
            yield Risk(
                f"the CIB on {listed(winner.nodes)} was edited while it was cut off, and will replace"
                f" the others: {listed(edits, 3)}",
                harm=Harm.CONFIGURATION,
                subjects=winner.nodes,
            )
            return
