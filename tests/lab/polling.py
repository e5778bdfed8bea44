"""Repeats a query until the answer is as expected, because clusters need an unpredictable amount of
time."""

from __future__ import annotations

import time
import warnings
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")
LIMIT = 30.0
"""Seconds."""
PAUSE = 0.3
"""Seconds between two queries, at least."""
LONGEST_PAUSE = 2.0
"""After a slow query, such as diagnose, the pause is as long as the query was, up to this."""


def until(ask: Callable[[], T], enough: Callable[[T], object], limit: float = LIMIT) -> T:
    """The first answer that is `enough`; after `limit` seconds, the last one, for the test to
    check."""
    asked = time.monotonic()
    deadline = asked + limit
    while not enough(answer := ask()):
        if time.monotonic() >= deadline:
            # If the test passes anyway, it waits for the wrong thing and wastes this time.
            warnings.warn(f"waited {limit:g} s in vain", stacklevel=2)
            break
        time.sleep(min(max(time.monotonic() - asked, PAUSE), LONGEST_PAUSE))
        asked = time.monotonic()
    return answer
