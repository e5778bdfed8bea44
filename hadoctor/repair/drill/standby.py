"""The only change that a drill makes: a node's transient attribute `standby`, which disappears when
the node restarts. Like any repair, it is written to the journal first and guarded by a timer."""

from __future__ import annotations

from hadoctor.repair.cib_status import STANDBY
from hadoctor.repair.step import Argv, Disruption, Repair, Run

LIMIT = 20.0
"""Timeout of the command in seconds."""


def _command(node: str, *what: str) -> Argv:
    return ("crm_attribute", "--node", node, "--name", STANDBY, "--lifetime", "reboot", *what)


def away(node: str) -> Argv:
    return _command(node, "--update", "on")


def online(node: str) -> Argv:
    """Ends the standby; does nothing if the node is not on standby."""
    return _command(node, "--delete")


def standby(node: str) -> Repair:
    step = Run(
        away(node),
        online(node),
        _command(node, "--query"),
        limit=LIMIT,
        harmless=True,
    )
    return Repair(
        f"put '{node}' on standby for a drill",
        (),
        (step,),
        disruption=Disruption.FAILOVER,
        cuts_off=True,
    )
