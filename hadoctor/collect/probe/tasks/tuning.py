"""Recognises the settings that only tune a service: they change its speed or logging, but not its
answer to a request. This module also runs under Python 3.6.

Any setting that is not recognised stays a doubt.
"""

from __future__ import annotations

import os
import re

_MEGABYTE = 1 << 20
_COUNT = {"": 1}
_BYTES = {"": 1, "k": 1 << 10, "m": _MEGABYTE, "g": 1 << 30}
_BYTES.update({f"{unit}b": factor for unit, factor in _BYTES.items()})
_SECONDS = {"": 0.5, "ms": 0.001, "s": 1, "m": 60, "min": 60, "h": 3600, "d": 86400}
"""A number without a unit may be milliseconds, so it counts less."""
_AMOUNT = re.compile(r"(\d{1,15}) ?([a-z]{0,3})")
_LOG_LEVEL = re.compile(r"loglevel|logmin\w+|log\w*verbosity|logwarnings")
# These are whole names, as limits have similar ones: MaxRequestWorkers, max_binlog_cache_size.
_WORKERS = (
    r"workerprocesses|nbthread|startservers|(?:min|max)spare(?:servers|threads)"
    r"|(?:innodb(?:read|write))?iothreads|maxparallel\w*workers|autovacuummaxworkers"
)
_CACHES = (
    r"(?:shared|wal)buffers|(?:maintenance|autovacuum)?workmem|(?:effective|query)cachesize"
    r"|(?:innodbbufferpool|(?:innodblog|key|read|join)buffer)size"
)


def is_tuning(name: str, value: str) -> bool:
    """Returns whether a setting is a log level, or a reasonable amount that only affects speed. A limit that
    can refuse a client is never tuning, as the load and the size of the data are unknown."""
    key, value = re.sub(r"[_.-]", "", name.lower()), value.lower()
    if _LOG_LEVEL.fullmatch(key) or (value == "auto" and re.fullmatch(_WORKERS, key)):
        return True
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    ranges = (
        (_WORKERS, _COUNT, 1, 256),
        (_CACHES, _BYTES, _MEGABYTE, memory),
        (r"\w*keepalive(?:timeout|requests)?", _SECONDS, 1, float("inf")),
    )
    amount = _AMOUNT.fullmatch(value)
    for names, units, lowest, highest in ranges:
        if amount and re.fullmatch(names, key):
            number, unit = amount.groups()
            return unit in units and lowest <= int(number) * units[unit] <= highest
    return False
