from __future__ import annotations

from pathlib import Path

import pytest

from .cluster import Site


@pytest.fixture
def site(tmp_path: Path) -> Site:
    return Site(tmp_path)


@pytest.fixture(params=["cluster.crm", "cluster.xml"])
def name(request: pytest.FixtureRequest) -> str:
    """The Pacemaker file in each notation."""
    return str(request.param)
