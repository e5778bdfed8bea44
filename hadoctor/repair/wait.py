"""The one way to wait. Clusters announce nothing, so it polls, and it always has a limit."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable

from hadoctor.repair.disk import RefusedError

PAUSE, PAUSE_MAX = 0.2, 3.0
"""Seconds between two polls. They get rarer in a long wait, as each starts programs on all nodes."""
SILENT = 5.0
"""Seconds before a wait says what it waits for."""
LONGEST = 2 * 3600.0
"""Seconds while resources start or stop. They have timeouts of their own, and a database may need an hour."""
Tell = Callable[[str], None]


def wait(
    obstacle: Callable[[], str],
    limit: float,
    tell: Tell = lambda _: None,
    *,
    times: int = 1,
    progressing: Callable[[], bool] = lambda: False,
    longest_pause: float = PAUSE_MAX,
) -> str:
    """Polls until there has been no obstacle that many times in a row. Returns nothing then, or the
    last obstacle after `limit` seconds. The time starts again while the cluster is `progressing`."""
    start = since = time.monotonic()
    clear, told = 0, set()
    while True:
        why = obstacle()
        clear = 0 if why else clear + 1
        if clear >= times:
            return ""
        now = time.monotonic()
        since = now if why and progressing() else since
        if why and (now >= since + limit or now >= start + LONGEST):
            return why
        if why and why not in told and now > start + SILENT:
            told.add(why)
            tell(f"waiting up to {since + limit - now:.0f} s: {why}")
        time.sleep(min(PAUSE + (now - start) / 8, longest_pause))


def refuse(objections: Iterable[str]) -> None:
    """Raises RefusedError with the first objection."""
    for why in objections:
        raise RefusedError(why)
