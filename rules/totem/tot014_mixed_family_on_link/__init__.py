"""# TOT014 mixed-family-on-link

An address has an IP version that cannot be used here.
"""

from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync


def is_excluded_family(corosync: Corosync, entry: Entry) -> bool:
    """Returns whether corosync cannot use the IP version of an address."""
    return (
        isinstance(parse(entry.text), IpLiteral) and corosync.can_use_address(entry.text) is False
    )
