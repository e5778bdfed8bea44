"""Recognises the settings that only tune a service: they change its speed, capacity or logging, but not its
answer to a request. This module also runs under Python 3.6."""

from __future__ import annotations

import os
import re

_MEGABYTE = 1 << 20
_COUNT = {"": 1}
_BYTES = {"": 1, "k": 1 << 10, "m": _MEGABYTE, "g": 1 << 30}
_BYTES.update({f"{unit}b": factor for unit, factor in _BYTES.items()})
_SECONDS = {"": 0.5, "ms": 0.001, "s": 1, "m": 60, "min": 60, "h": 3600, "d": 86400}
"""A number without a unit may be milliseconds, so it counts less."""
_AMOUNT = re.compile(r"(?:[a-z-]+ )?(\d{1,15}) ?([a-z]{0,3})")
"""Matches a number and its unit. HAProxy puts a word before them, as in `timeout client 30s`."""
_LOG_LEVEL = re.compile(r"loglevel|logmin\w+|log\w*verbosity|logwarnings")
_WORKERS = r"\w*(?:workers|processes|threads|spareservers|startservers)|nbthread"


def is_tuning(name: str, value: str) -> bool:
    """Returns whether a setting is a log level, or an amount that leaves room for ordinary requests and fits
    into this node's memory. A limit that is tight enough to refuse clients is not tuning."""
    key, value = re.sub(r"[_.-]", "", name.lower()), value.lower()
    if _LOG_LEVEL.fullmatch(key) or (value == "auto" and re.fullmatch(_WORKERS, key)):
        return True
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    ranges = (
        (r"(?:max|worker)\w*conn(?:ections)?|maxclients|maxrequestworkers", _COUNT, 32, 20000),
        (r"\w*nofile|openfileslimit", _COUNT, 1024, 1 << 20),
        (_WORKERS, _COUNT, 1, 256),
        (r"maxmemory|memory(?:max|high|limit)", _BYTES, 64 * _MEGABYTE, float("inf")),
        (r"\w*(?:buffers|buffersize|bufferpoolsize|cachesize|workmem)", _BYTES, _MEGABYTE, memory),
        (r"\w*keepalive(?:timeout|requests)?", _SECONDS, 1, float("inf")),
        (r"\w*timeout", _SECONDS, 5, float("inf")),
    )
    amount = _AMOUNT.fullmatch(value)
    for names, units, lowest, highest in ranges:
        if amount and re.fullmatch(names, key):
            number, unit = amount.groups()
            return unit in units and lowest <= int(number) * units[unit] <= highest
    return False
