"""Only tests that are marked `real` get the scheduler."""

from __future__ import annotations

import pytest

from hadoctor.scheduler import simulate
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.scheduler.verdict.available import require


@pytest.fixture(autouse=True)
def scheduler_only_if_real(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    if request.node.get_closest_marker("real"):
        require()
    else:
        monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
