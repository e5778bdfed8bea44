"""Polls until an obstacle is gone, and tells the user what it waits for."""

from __future__ import annotations

import time
from collections.abc import Callable

PAUSE, MAX_PAUSE = 0.2, 3.0
"""Seconds between two polls. They get rarer in a long wait, as each starts programs on all nodes."""
NOTIFY_AFTER = 5.0
"""Seconds before a wait says what it waits for."""
MAX_WAIT = 2 * 3600.0
"""The longest wait in seconds while resources start or stop. A database may need an hour for that."""
Notify = Callable[[str], None]


def wait(
    obstacle: Callable[[], str],
    limit: float,
    notify: Notify = lambda _: None,
    *,
    times: int = 1,
    progressing: Callable[[], bool] = lambda: False,
    is_hopeless: Callable[[], bool] = lambda: False,
    longest_pause: float = MAX_PAUSE,
) -> str:
    """Polls until `obstacle` has returned an empty string `times` times in a row. Gives up after `limit`
    seconds in which `progressing` was never true, or as soon as it `is_hopeless`. It then returns the last
    obstacle."""
    start = last_progress = time.monotonic()
    successes, announced, is_first = 0, set(), True
    while True:
        why = obstacle()
        successes = 0 if why else successes + 1
        if successes >= times:
            return ""
        now = time.monotonic()
        last_progress = now if why and progressing() else last_progress
        # The first poll may itself take longer than the limit, and then only shows the very beginning.
        is_late = now >= last_progress + limit and not (is_first and limit > 0)
        is_first = False
        if why and (is_late or now >= start + MAX_WAIT or is_hopeless()):
            return why
        if why and why not in announced and now > start + NOTIFY_AFTER:
            announced.add(why)
            notify(f"waiting up to {last_progress + limit - now:.0f} s: {why}")
        time.sleep(min(PAUSE + (now - start) / 8, longest_pause))  # longer as time passes
