"""Which clusters the lab can be asked for, and which ones the chaos test draws. No cluster is started."""

from __future__ import annotations

from typing import Any

import pytest

from .chaos.draw import COLLEAGUES, FAULTS, FEATURES, LATENT_FAULTS, draw
from .cluster import Cluster
from .plan import Plan


@pytest.mark.parametrize(
    "options",
    [
        {"nodes": 0},
        {"transport": "tcp"},
        {"transport": "udpu", "links": 2},
        {"firewall": "pf"},
        {"firewall": "firewalld"},
        {"chrony": True},
        {"ip": 5},
    ],
    ids=str,
)
def test_impossible(options: dict[str, Any]) -> None:
    with pytest.raises(ValueError, match=r"must be|need"):
        Cluster(Plan(**options))


def test_the_first_seeds_draw_every_fault_feature_and_colleague() -> None:
    draws = [draw(seed) for seed in range(1, 301)]
    assert {fault for drawn in draws for fault in drawn.faults} == {*FAULTS, *LATENT_FAULTS}
    assert all(any(getattr(drawn.layout, name) for drawn in draws) for name in FEATURES)
    assert {drawn.colleague for drawn in draws} == {None, *COLLEAGUES}
