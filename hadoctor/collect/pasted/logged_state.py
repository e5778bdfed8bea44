"""Turns what pasted log lines state about a node into the facts that its tools would show."""

from __future__ import annotations

import re
from typing import Any

from hadoctor.facts.node.links import RingAddress, RingAddresses
from hadoctor.model.address import IpLiteral, parse

_RING_ADDRESS = re.compile(
    r"The network interface \[([\w.:]{1,60})\] is now up"
    r"|A new membership \(((?:\d{1,3}\.){3}\d{1,3}|[\da-f]{0,4}:[\da-f:]{1,40}):\d{1,10}\) was formed"
)


def facts_in_log(text: str) -> dict[type, Any]:
    """Returns the facts that the last lines about each topic state.

    Of corosync's addresses, only one on the loopback interface is kept: any other may be that of another
    node or link."""
    addresses = ["".join(groups) for groups in _RING_ADDRESS.findall(text)]
    if addresses and isinstance(literal := parse(addresses[-1]), IpLiteral) and literal.loopback:
        return {RingAddresses: RingAddresses((RingAddress(0, addresses[-1]),))}
    return {}
