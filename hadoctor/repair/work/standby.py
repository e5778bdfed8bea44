"""Builds the commands that begin and end the standby of a drill or a rollout. They only set the
transient attribute `standby`, which disappears when the node restarts.
So nobody can forget it, and the configuration does not change.

The usual commands are meant for the permanent attribute. `pcs node unstandby` does not end this standby,
and after `crm node online` it can come back.
"""

from __future__ import annotations

from hadoctor.repair.work.step import (
    EDITS_CIB,
    Argv,
    Disruption,
    DrillStandby,
    Repair,
    Run,
)
from hadoctor.scheduler.cib_xml import STANDBY

STANDBY_TIMEOUT = 20.0


def _standby_attribute(node: str, *options: str) -> Argv:
    return ("crm_attribute", "--node", node, "--name", STANDBY, "--lifetime", "reboot", *options)


def standby_command(node: str) -> Argv:
    return _standby_attribute(node, "--update", "on")


def online_command(node: str) -> Argv:
    """Returns the command that ends a standby; it does nothing if the node is not on standby."""
    return _standby_attribute(node, "--delete")


def standby_query(node: str) -> Argv:
    """Returns the command that succeeds only while the node has the attribute."""
    return _standby_attribute(node, "--query")


def risks_of_ending(node: str) -> str:
    """Returns what a person must check and accept before a repair ends a standby that hadoctor has held."""
    return (
        f"make sure that each lost node is powered off. A replica on {node} will lack the writes"
        " since the drill began. If you accept that, run"
    )


def drill_standby(node: str, members: tuple[str, ...], primaries: tuple[str, ...]) -> DrillStandby:
    return DrillStandby(node, members, primaries, (*standby_query(node), "--quiet"))


def standby_repair(standby: DrillStandby) -> Repair:
    node = standby.node
    step = Run(
        standby_command(node),
        EDITS_CIB,
        online_command(node),
        standby_query(node),
        limit=STANDBY_TIMEOUT,
        undo_is_harmless=True,
    )
    return Repair(
        f"put '{node}' on standby for a drill",
        (),
        (step,),
        disruption=Disruption.FAILOVER,
        may_disconnect=True,  # starts the rollback timer, which ends the standby if hadoctor is gone
        standby=standby,
    )
