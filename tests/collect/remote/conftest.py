import os

import pytest

from tests import required
from tests.collect.remote.standin import StandIn


@pytest.fixture
def ssh(tmp_path, monkeypatch):
    required.require(None if os.geteuid() == 0 else "needs root")
    return StandIn(tmp_path, monkeypatch)
