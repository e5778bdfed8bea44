"""Recognises a lack of memory, whatever error it causes."""

RESERVE = 8 * 1024 * 1024


def exhausted(error: Exception) -> bool:
    """Near the limit of memory, Python also raises OSError, ImportError and SystemError."""
    try:
        bytes(RESERVE)
    except MemoryError:
        return True
    return isinstance(error, MemoryError)
