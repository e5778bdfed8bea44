"""Carries out a transfer: the node installs the file, and keeps it only after it is verified."""

from __future__ import annotations

from collections.abc import Callable

from hadoctor.remote.connection import LostError
from hadoctor.remote.route import Route
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.distribute.transfer import Transfer
from hadoctor.repair.repairer import Repairer
from hadoctor.repair.result import Result, Status

PROGRAM = "hadoctor.repair.distribute.agent"
LIMIT = 45.0
"""Seconds for the node to fetch, test and install a file."""


def send(repairer: Repairer, transfer: Transfer, verify: Callable[[], str]) -> Result:
    """`repairer` has the questions of PROGRAM. `verify` returns why the file must not stay, or nothing."""
    result = repairer.result("install", transfer.order, transfer.new, limit=LIMIT)
    return repairer.decide(verify()) if result.status is Status.WAITING else result


def send_alone(route: Route, transfer: Transfer, verify: Callable[[], str]) -> Result:
    """The same over a connection of its own."""
    try:
        repairer = Repairer(route, PROGRAM)
    except (LostError, RefusedError) as error:
        return Result(Status.UNCHANGED, str(error))
    with repairer:
        if left := repairer.recovered:
            why = f"an interrupted repair was found, and is now {left[0].state.value}"
            return Result(Status.UNCHANGED, f"{why}: {left[0].title}; run hadoctor again")
        return send(repairer, transfer, verify)
