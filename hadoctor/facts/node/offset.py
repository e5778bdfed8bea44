"""How far a node's clock is from that of the computer that asked all nodes."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import varying


@varying
class ClockOffset(NamedTuple):
    seconds: float
    """Positive if the node's clock is ahead."""
    error: float
    """The true offset is within this many seconds: half of the fastest round trip."""
    reference: str = ""
    """Identifies the run. Offsets from different runs cannot be compared."""
