"""Makes the cluster of a test, in which no wait takes time."""

import pytest

from hadoctor.repair.on_node import commit
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture

from .site import Site


@pytest.fixture
def make_site(journal, monkeypatch, clock, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(commit, "time", clock)
    return lambda *edits, script=(): Site(journal, *edits).connect(monkeypatch, *script)
