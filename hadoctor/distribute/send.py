"""Carries out a transfer: the node installs the file, and keeps it only after it is verified."""

from __future__ import annotations

from collections.abc import Callable

from hadoctor.distribute.messages import Result, Status
from hadoctor.distribute.transfer import Transfer
from hadoctor.facts.serialize import LoadError, dump, load
from hadoctor.remote.connection import AgentError, LostError, connect
from hadoctor.remote.route import Route

PROGRAM = "hadoctor.distribute.agent"
LIMIT = 45.0
"""Seconds for the node to fetch, test and install a file."""


def send(route: Route, transfer: Transfer, verify: Callable[[], str]) -> Result:
    """`verify` returns why the file must not stay, or nothing."""
    on_failure = Status.UNCHANGED
    try:
        with connect(route, PROGRAM) as node:
            on_failure = Status.LOST
            result = _result(node.ask("install", dump(transfer.order), transfer.new, limit=LIMIT))
            if result.status is Status.WAITING:
                result = _result(node.ask("decide", verify(), limit=LIMIT))
            return result
    except (LostError, AgentError, LoadError) as error:
        return Result(on_failure, str(error))


def _result(answer: object) -> Result:
    result: Result = load(Result, answer, "the answer")
    return result
