"""Saves the CIBs before a join, and looks for resources that are gone after it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.phrase import listed
from hadoctor.repair.apply.sessions import Sessions
from hadoctor.repair.observe.cib_choice import parse_cib, read_cibs, resource_ids, right_cib
from hadoctor.repair.observe.health import LiveLoss, LossKind
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess, in_parallel, poll
from hadoctor.repair.on_node.saved_cibs import LOST_CIB, RESTORE
from hadoctor.repair.work.actions import PACEMAKER
from hadoctor.repair.work.refusal import RefusedError


class SavedCib(NamedTuple):
    """The copy of the CIB that the cluster should still have after a join."""

    node: str
    path: str
    resources: frozenset[str]

    def losses(self, access: NodeAccess, status: ClusterStatus) -> Iterator[LiveLoss]:
        if self.node not in status.running(PACEMAKER):
            return
        cib = parse_cib(live_cib(access.world(self.node)))
        if cib is None:
            text = f"the CIB of {self.node} cannot be compared with {self.path}"
            yield LiveLoss(LossKind.UNCHECKED, self.node, text)
        elif gone := sorted(self.resources - resource_ids(cib)):
            command = sh("{} {}", RESTORE.split(), self.path)
            if self.path == LOST_CIB:
                # The loss is reported for as long as this copy exists.
                command = sh("{} && rm {}", command, LOST_CIB)
            text = (
                f"{listed(gone)} vanished from the configuration when the nodes joined; unless that"
                f" is intended, restore it on {self.node}"
            )
            yield LiveLoss(LossKind.CONFIGURATION, self.node, in_order(text, command), command)


def save_cibs(sessions: Sessions, status: ClusterStatus) -> SavedCib | None:
    """Saves the CIB on each node, and returns the right one if it has resources. Raises RefusedError."""
    paths = in_parallel(lambda name: sessions.ask(name, "save_cib"), sessions.reached(status.nodes))
    cibs = read_cibs(sessions.access, status, (name for name, path in paths.items() if path))
    if isinstance(cibs, Unknown):
        raise RefusedError(cibs.why)
    right = right_cib(cibs)
    if right is None or not right.resources:
        return None
    node = next(name for name in right.nodes if paths.get(name))
    return SavedCib(node, str(paths[node]), right.resources)


def losses_after_waiting(access: NodeAccess) -> Iterable[str]:
    """Yields what a node has lost at a join that it has made alone, and that is still missing."""
    for name in access.routes:
        if (cib := parse_cib(access.world(name).read(LOST_CIB))) is not None:
            saved = SavedCib(name, LOST_CIB, resource_ids(cib))
            yield from (loss.text for loss in saved.losses(access, poll(access, [name])))
