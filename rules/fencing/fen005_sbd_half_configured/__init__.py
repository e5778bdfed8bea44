"""# FEN005 sbd-half-configured

SBD is configured on the node but not in the cluster, or vice versa.
"""

from hadoctor.model.pacemaker.fencing import FenceDevice, fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker


def sbd_devices(pacemaker: Pacemaker) -> list[FenceDevice]:
    """Returns the enabled fence devices that write messages for SBD."""
    return [device for device in fence_devices(pacemaker) if device.is_sbd and not device.disabled]
