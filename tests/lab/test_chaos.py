"""A few fixed draws of the chaos test; see `chaos` for how to run many."""

from __future__ import annotations

import pytest

from .chaos.draw import draw
from .chaos.trial import trial
from .fixtures import lab
from .lab import Lab

__all__ = ["lab"]
pytestmark = pytest.mark.lab
SEEDS = {
    16: "2 nodes, 2 links, attribute; starts-with-another-key (n2)",
    34: "2 nodes, 1 link; sample-cluster (n1)",
    41: "2 nodes, 2 links, quorum device; link-blocked (n2)",
}
"""These draws are cheap. The text shows when a change has given a seed another meaning."""


@pytest.mark.parametrize("seed", SEEDS)
def test_a_repair_and_its_undo_do_no_harm(lab: Lab, seed: int) -> None:
    drawn = draw(seed)
    assert str(drawn).startswith(SEEDS[seed])
    assert trial(lab, drawn).violations == []
