"""Describes a socket on which a service listens. This module also runs under Python 3.6."""

from __future__ import annotations

from typing import NamedTuple


class Listener(NamedTuple):
    """A socket on which a service waits for clients."""

    protocol: str
    """tcp, udp or unix. A unix socket has no address and no port."""
    address: str
    port: int
