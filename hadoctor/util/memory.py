"""Recognises the errors that a lack of memory causes."""

from __future__ import annotations

MIN_FREE_MEMORY = 8 * 1024 * 1024


def is_out_of_memory(error: Exception) -> bool:
    """Returns whether an error was caused by a lack of memory.

    Near the limit, Python also raises OSError, ImportError and SystemError. So any error counts if
    MIN_FREE_MEMORY bytes cannot be allocated now."""
    try:
        bytes(MIN_FREE_MEMORY)
    except MemoryError:
        return True
    return isinstance(error, MemoryError)
