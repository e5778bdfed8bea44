"""Defines what a fence device says about a plug: the outlet, board or virtual machine of a node. This
module also runs under Python 3.6."""

from __future__ import annotations

from enum import Enum
from typing import NamedTuple


class PlugState(Enum):
    ON = "on"
    OFF = "off"
    FAILED = "failed"
    SKIPPED = "skipped"
    """It was not asked this time."""
    NO_TEST = "no-test"
    """hadoctor never asks such a device."""


class PlugAnswer(NamedTuple):
    """What a device says about all plugs of an online node."""

    node: str
    device: str
    asked_from: str
    """Empty if the answer is the same on every node."""
    state: PlugState
    why: str = ""
    """Empty if the plugs are on."""
    is_wrong_plug: bool = False
    """Whether the device counts as failed because it would switch another machine."""
