"""Says how much of a diagnosis is shown."""

from __future__ import annotations

from typing import NamedTuple


class Detail(NamedTuple):
    """How much of a diagnosis is shown. A limit of None means all."""

    evidence: int | None = None
    """The maximum number of pieces of evidence for a finding."""
    consequences: int | None = None
    """The maximum number of consequences that are listed below a cause. The others are counted."""
    causes: int | None = None
    """The maximum number of causes that are listed. The others are counted."""
    less_urgent_causes: int | None = None
    """While the cluster has a current problem, the maximum number of less urgent causes that are listed."""
    short: bool = False
    """Whether only the first cause is shown in full."""
    one_line_causes: bool = False
    """Whether the causes after the first are cut down further, to one line each without their fixes."""
    minimal_hints: bool = False
    """Whether each kind of hint gets one sentence without details, and consequences get no reason."""
    cause_last: bool = False
    """Whether the first cause follows everything else, because the start of the report scrolls away."""
    verbose: bool = False
