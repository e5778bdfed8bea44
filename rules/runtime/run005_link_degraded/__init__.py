"""# RUN005 link-degraded

A link between members is down, loses packets or is slow.

The cluster still works, over another link or with repeated packets. But the reserve is used up: with the next fault,
members drop out.
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.links import RingAddresses

STATS = "corosync-cmapctl -m stats"


def address_suffix(rings: RingAddresses | Unknown, link: int) -> str:
    """Returns this node's address on a link as " (address)", to follow the link number in a message."""
    addresses = () if isinstance(rings, Unknown) else rings.links
    address = next((ring.address for ring in addresses if ring.link == link), "")
    return f" ({address})" if address else ""
