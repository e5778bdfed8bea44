"""What the guest agent of Google Cloud does with the addresses of load balancers."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, Topic, compared
from hadoctor.facts.node.routes import NetworkRoute


@compared("guest agent", Topic.RESOURCES, forwards="adds local routes", routes=VARYING)
class GuestAgent(NamedTuple):
    """Empty outside Google Cloud."""

    forwards: bool = False
    """Whether it is installed, and its settings let it add a local route for each such address."""
    routes: tuple[NetworkRoute, ...] = ()
    """The local routes that it has added."""
