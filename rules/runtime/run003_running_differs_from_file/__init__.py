"""# RUN003 running-differs-from-file

Corosync does not run with the settings or the key in its files.

The cluster works with the old settings until the next restart. Then it behaves differently, perhaps months later
and in the middle of a failure.
"""

from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.model.corosync import Corosync

CMAPCTL = "corosync-cmapctl"


def is_alone(corosync: Corosync, running: RunningMap) -> bool:
    """Returns whether this node is the only member, although the nodelist has more nodes."""
    return len(running.member_ids) == 1 < len(corosync.nodes)
