"""Passes a key from one node to another through hadoctor's connections to both, so that its copy needs no
login between them. Only the receiver can open it; see `on_node.sealed_key`."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.kept_agents import connect_to_read
from hadoctor.collect.remote.survey import NodeResult
from hadoctor.facts.serialize import LoadError, load
from hadoctor.repair.apply.sessions import AGENT, Sessions, ask_node
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.on_node.sealed_key import SealedKey
from hadoctor.repair.work.refusal import RefusedError

AskNode = Callable[..., Any]
"""`Sessions.ask` for one node."""


def relay_key(origin: AskNode, receiver: AskNode, path: str, digest: str) -> None:
    """Brings the key in a file of the origin into the memory of the receiver. Raises RefusedError."""
    try:
        public_number = load(bytes, receiver("expect_key"))
        sealed = load(SealedKey, origin("seal_key", path, digest, public_number))
    except LoadError:
        raise RefusedError("a node sent an invalid answer") from None
    receiver("receive_key", *sealed)


def relay_for_transfer(transfer: Transfer, sessions: Sessions, nodes: Sequence[NodeResult]) -> None:
    """Brings the key of a transfer to its node. Raises RefusedError."""
    origin = transfer.order.origin
    digest = transfer.order.after.digest
    receiver = partial(sessions.ask, transfer.node)
    if origin.node in sessions:
        relay_key(partial(sessions.ask, origin.node), receiver, origin.path, digest)
        return
    # A run that only copies files does not lock the node that has them.
    routes = {node.name: node.route for node in nodes}
    try:
        connection = connect_to_read(routes[origin.node], AGENT)
    except ConnectionLostError as error:
        raise RefusedError(f"{origin.node} cannot be reached: {error}") from error
    with connection:
        relay_key(partial(ask_node, connection, origin.node), receiver, origin.path, digest)
