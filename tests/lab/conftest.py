import time

import pytest

from . import pasting


@pytest.fixture(autouse=True)
def _paste(request, monkeypatch):
    """Faults are diagnosed deep in shared helpers, which cannot ask for a fixture."""
    fault = request.node.name.rstrip("]").rpartition("[")[2].removesuffix("-debian13")
    is_checked = request.config.getoption("check_pastes")
    if is_checked:
        # Lines from this second may be about the last test's fault.
        time.sleep(1 - time.time() % 1)
    paste = pasting.Paste(fault, time.time(), is_checked=is_checked)
    monkeypatch.setattr(pasting, "current", paste)
