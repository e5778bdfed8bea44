"""What a test needs of the real stack. If it is missing, the test is skipped with the reason; in CI
it fails."""

from __future__ import annotations

import os

import pytest

CRMSH_LOG = "/var/log/crmsh/crmsh.log"
is_marked = True
"""Whether the running test may require anything; `no_process` sets it."""


def require(why_not: str | None) -> None:
    """`why_not`: the reason why it is not available here, or None."""
    if not is_marked:
        pytest.fail("this test requires root or a real program, so it needs the mark `real`")
    if why_not is None:
        return
    if os.environ.get("CI"):
        pytest.fail(why_not)
    pytest.skip(why_not)


def require_crm() -> None:
    """For tests that start `crm` itself: it ends at once if it cannot write its log."""
    writable = os.geteuid() == 0 or os.access(CRMSH_LOG, os.W_OK)
    require(None if writable else f"crm needs to write {CRMSH_LOG}")
