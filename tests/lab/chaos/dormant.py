"""Differences that do nothing until a reload, a join or the end of maintenance activates them. Each gets
the cluster and the node that the faults mainly concern."""

from __future__ import annotations

from ..cluster import Cluster
from ..layout import CIB, LIMIT
from ..mishaps import NEW_KEY, STOP
from ..node import Node
from ..state import at_rest, look

MAINTENANCE = "crm_attribute --name maintenance-mode --update true"
_APP = "OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE=app /usr/lib/ocf/resource.d/heartbeat/Dummy"
_ADD_RESOURCE = (
    "cibadmin --create --scope resources --xml-text"
    """ '<primitive id="mail" class="ocf" provider="heartbeat" type="Dummy"><operations>"""
    """<op id="mail-monitor" name="monitor" interval="60s" timeout="20s"/></operations></primitive>'"""
)
_MANY_EDITS = (
    """cibadmin --modify --xml-text '<cib epoch="500"/>'"""
    " && crm_standby --update on && crm_standby --update off"
)


def _bystander(cluster: Cluster, victim: Node) -> Node:
    return next(node for node in reversed(cluster.nodes) if node is not victim)


def another_key(cluster: Cluster, victim: Node) -> None:
    _bystander(cluster, victim).sh(NEW_KEY, timeout=LIMIT, check=True)


def stopped_third_node(cluster: Cluster, victim: Node) -> None:
    _bystander(cluster, victim).sh(STOP, timeout=LIMIT, check=True)


def newer_cib(cluster: Cluster, victim: Node) -> None:
    """A node that runs alone is edited, while the cluster gets a new resource. Any other node is stopped,
    and its CIB is erased. Both leave a sign on the node, which is all that hadoctor has without ssh."""
    quorate = at_rest(cluster).fencers
    runs = victim.run("pidof", "pacemakerd").code == 0
    if runs and quorate and victim.name not in quorate:
        cluster[min(quorate)].sh(_ADD_RESOURCE, timeout=LIMIT, check=True)
        # The state does not wait for a node that runs the package's sample.
        online = "until crm_mon -1 | grep -q Online:; do sleep 1; done"
        victim.sh(f"{online}; {_MANY_EDITS}", timeout=LIMIT, check=True)
    else:
        erase = f"systemctl stop pacemaker && CIB_file={CIB} cibadmin --erase --force"
        victim.sh(erase, timeout=LIMIT, check=True)


def moved_by_hand(cluster: Cluster, _: Node) -> None:
    """Pacemaker still shows the service on the old node."""
    old = cluster[dict(look(cluster).places)["app"]]
    old.sh(f"{MAINTENANCE} && crm_resource --wait && {_APP} stop", timeout=LIMIT, check=True)
    _bystander(cluster, old).sh(f"{_APP} start", timeout=LIMIT, check=True)
