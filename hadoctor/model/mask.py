"""The mask with which a file leaves a value to the cluster."""

from __future__ import annotations

from hadoctor.source import Span

MASK = "******"
"""As a whole value in a file, this means that the cluster keeps its value."""
_INSTALLED_CONFS = ("/etc/corosync/corosync.conf", "/etc/pve/corosync.conf")


def is_masked_setting(value: Span) -> bool:
    """Returns whether a value in a corosync.conf is the mask. In the file that a node has installed, the
    stars are the value itself, or hide one of the same length."""
    # The file of a node in saved facts is named FILE:PATH.
    return value.text == MASK and value.source.name.rpartition(":")[2] not in _INSTALLED_CONFS
