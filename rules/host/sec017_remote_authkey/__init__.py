"""# SEC017 remote-authkey

The key of Pacemaker Remote is missing, or has wrong permissions.

Pacemaker uses the key to connect to remote nodes, guest nodes and bundles.
"""

from hadoctor.model.pacemaker.node_names import remote_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker


def resource_needing_key(pacemaker: Pacemaker) -> str:
    """Returns the id of a resource that needs the key, or an empty string if there is none."""
    return next((primitive.id for primitive in pacemaker.primitives if remote_name(primitive)), "")
