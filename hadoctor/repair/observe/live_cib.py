"""Reads the CIB on which a commit is planned."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.collect.compared_cib import CibReader
from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeText
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.target import Targets


class LiveCib(NamedTuple):
    node: str
    """The node that it was read from, and that will commit the change."""
    cluster: ClusterState
    masked: bytes
    """With a stand-in for every secret."""
    key: str
    """The key of the stand-ins."""
    text: bytes
    """With a stand-in only for the secrets that the user's file does not have."""
    pacemaker: Pacemaker

    @property
    def schema(self) -> str:
        found = re.search(rb'<cib\s[^>]*?\bvalidate-with="([^"]*)"', self.text)
        return found[1].decode("ascii", "replace") if found else ""


def read_live_cib(
    access: NodeAccess, status: ClusterStatus, reader: CibReader, node: str = ""
) -> LiveCib:
    """Reads the CIB of the partition that runs the resources, or that of `node`. Raises RefusedError."""
    answer = status.pacemaker(avoid=[name for name in status.nodes if node and name != node])
    if answer is None:
        raise RefusedError("Pacemaker does not answer on any node that was reached")
    if node not in ("", answer[0]):
        raise RefusedError(f"{node} is not in the partition that runs the resources")
    node = answer[0]
    masked = reader.read(access.world(node))
    if isinstance(masked, Unknown):
        raise RefusedError(f"the CIB cannot be read on {node}: {masked.why}")
    text = reader.with_known_values(masked)
    pacemaker = model_of(text, access.targets[node])
    return LiveCib(node, answer[1].cluster, masked, reader.key, text, pacemaker)


def model_of(cib: bytes, targets: Targets) -> Pacemaker:
    """Raises RefusedError unless all of the CIB is understood, because a patch would delete the rest."""
    pacemaker = pacemaker_of(NodeText("cibadmin --query", cib), targets)
    if pacemaker is None or not pacemaker.is_fully_parsed:
        raise RefusedError("the CIB cannot be read as a whole")
    return pacemaker
