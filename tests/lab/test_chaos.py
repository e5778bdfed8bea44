"""A few fixed draws of the chaos test; see `chaos` for how to run many."""

from __future__ import annotations

import pytest

from .chaos.claims import BY_THE_GATE, DRILL_PASSED, PARTLY_REPAIRED, REPAIRED
from .chaos.draw import draw
from .chaos.trial import trial
from .fixtures import lab
from .lab import Lab

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
SEEDS = {
    18: "2 nodes, 2 links, guest, remote, nginx; no fault; drill",
    30: "3 nodes, 1 link, dependent unit; starts-behind-a-firewall + old-pacemaker (n3),"
    " dormant another-key; --on --fix",
    835: "2 nodes, 1 link, nginx, firewall, prefers n1 with 50; all-start-apart (n2),"
    " address and nginx by hand; --fix on a terminal",
}
"""These draws are cheap. The text shows when a change has given a seed another meaning."""


@pytest.mark.parametrize("seed", SEEDS)
def test_a_repair_with_its_undo_or_a_drill_does_no_harm(lab: Lab, seed: int) -> None:
    drawn = draw(seed)
    assert str(drawn).startswith(SEEDS[seed])
    verdict = trial(lab, drawn)
    assert verdict.violations == []
    expected = (BY_THE_GATE,) if drawn.rescue else (REPAIRED, PARTLY_REPAIRED, DRILL_PASSED)
    assert verdict.claim.kind in expected
