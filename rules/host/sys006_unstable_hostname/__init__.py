"""# SYS006 unstable-hostname

The host name of this node is not unique, or changes at the next reboot.

If a node has no `name` in the nodelist, its host name (`uname -n`) is its name in the cluster. If the name
changes, Pacemaker sees a different node: attributes, constraints and fence devices of the old name no longer
apply, and the old name remains as an offline node.
"""

from hadoctor.facts import Unknown
from hadoctor.finding import Severity
from hadoctor.model.corosync import Corosync


def wrong_hostname_effect(corosync: Corosync | Unknown) -> tuple[Severity, str]:
    """Returns the severity of a wrong host name, and the reason for it."""
    if isinstance(corosync, Corosync) and corosync and all(node.name for node in corosync.nodes):
        return Severity.WARNING, "agents and tools that use the host name get the wrong one"
    return Severity.ERROR, "Pacemaker treats this host as a different node"
