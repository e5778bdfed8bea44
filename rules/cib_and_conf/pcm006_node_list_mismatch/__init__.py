"""# PCM006 node-list-mismatch

The CIB and corosync.conf have different nodes.

For Pacemaker, a node is another one if its name or its ID changes. If two files were not saved at the same time, they
may differ without a mistake.
"""

from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.node_names import Lists, lists
from hadoctor.model.pacemaker.pacemaker import Pacemaker


def comparable(corosync: Corosync, pacemaker: Pacemaker) -> Lists | None:
    """None also if the names of some nodes are not known; PCM032 reports that."""
    found = lists(corosync, pacemaker)
    return None if found is None or found.nameless else found
