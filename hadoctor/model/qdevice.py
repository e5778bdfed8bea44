"""The settings in quorum.device, as corosync-qdevice reads them."""

from __future__ import annotations

DEFAULT_QDEVICE_ALGORITHM = "ffsplit"
"""The default of net.algorithm."""
_OFF_WORDS = ("off", "no", "0")


def is_qdevice_switch_off(text: str) -> bool:
    """Returns whether a switch of corosync-qdevice is off."""
    return text.lower() in _OFF_WORDS
