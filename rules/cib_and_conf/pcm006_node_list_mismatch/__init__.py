"""# PCM006 node-list-mismatch

The CIB and corosync.conf have different nodes.

Pacemaker treats a node as a different node if its name or its ID changes. If two files were not saved at the
same time, they may differ without a mistake.
"""

from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.node_comparison import NodeLists, node_lists
from hadoctor.model.pacemaker.pacemaker import Pacemaker


def comparable_node_lists(corosync: Corosync, pacemaker: Pacemaker) -> NodeLists | None:
    """Returns the nodes of both files, or None if they cannot be compared. That includes the case that the
    names of some nodes are unknown, which PCM032 reports."""
    compared = node_lists(corosync, pacemaker)
    return None if compared is None or compared.unidentified_nodes else compared
