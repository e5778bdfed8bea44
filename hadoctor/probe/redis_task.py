"""Asks a Redis server about its replication. The password stays on the node. Also runs under Python
3.6."""

from __future__ import annotations

import re
import socket
import time
from typing import NamedTuple

from hadoctor.facts import Missing, Unknown
from hadoctor.probe.world import World

LIMIT = 2.0
"""Seconds for the whole conversation."""
REPLY_MAX = 64 * 1024
CONFIGS = ("/etc/redis.conf", "/etc/redis/redis.conf")
"""By default, the agent reads the first of these files that exists."""
_ONLINE = re.compile(r"ip=([\w.:%-]{1,255}),port=\d+,state=online,offset=\d+,lag=(\d{1,18})")


class RedisReplication(NamedTuple):
    """This is what `INFO replication` says."""

    primary: bool
    history: str
    """A primary and its replicas share this ID. It is empty before Redis 4."""
    offset: int
    """The instance has this many bytes of that history."""
    linked: bool
    syncing: bool
    silence: int
    """A replica last heard from its primary this many seconds ago."""
    online: dict[str, int]
    """A primary last heard from the online replica at each address this many seconds ago."""


def redis_replication(world: World, path: str, config: str) -> RedisReplication | Unknown:
    """Asks the server on the unix socket `path`. An empty `config` means the agent's default."""
    missing = world.stat(path)
    if isinstance(missing, Unknown):
        return missing
    deadline = time.monotonic() + LIMIT
    try:
        with socket.socket(socket.AF_UNIX) as server:
            server.settimeout(LIMIT)
            server.connect(path)
            reply = _ask(server, deadline, b"INFO", b"replication")
            if reply.startswith(b"-NOAUTH"):
                if not _ask(server, deadline, b"AUTH", _password(world, config)).startswith(b"+"):
                    return Unknown("Redis needs a password other than requirepass in its file")
                reply = _ask(server, deadline, b"INFO", b"replication")
    except socket.timeout:  # noqa: UP041 - it is not TimeoutError before Python 3.10
        return Unknown(f"{path} did not answer within {LIMIT:g} s", Missing.NO_ANSWER)
    except OSError as error:
        return Unknown(f"{path}: {error.strerror or error}")
    # An error reply is never passed on, as Redis can quote the password in it.
    return _parsed(reply) or Unknown(f"{path} gave no valid answer to INFO replication")


def _ask(server: socket.socket, deadline: float, *words: bytes) -> bytes:
    """Returns the whole reply, or nothing if it is cut off or too long."""
    sized = b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
    server.sendall(b"*%d\r\n%s" % (len(words), sized))
    reply = b""
    while len(reply) < REPLY_MAX:
        server.settimeout(max(deadline - time.monotonic(), 0.001))
        piece = server.recv(REPLY_MAX)
        if not piece:
            break
        reply += piece
        head, ended, body = reply.partition(b"\r\n")
        size = re.fullmatch(rb"\$(\d{1,9})", head)
        if ended and (not size or len(body) >= int(size[1]) + 2):
            return reply
    return b""


def _password(world: World, config: str) -> bytes:
    """Like the agent, this takes the last `requirepass` and follows no `include`."""
    texts = map(world.read, [config] if config else CONFIGS)
    text = next((text for text in texts if isinstance(text, bytes)), b"")
    settings = re.findall(rb"""(?mi)^[ \t]*requirepass[ \t]+(["']?)(.*?)\1[ \t\r]*$""", text)
    return settings[-1][1] if settings else b""


def _parsed(reply: bytes) -> RedisReplication | None:
    text = reply.decode("ascii", "replace")
    fields = dict(re.findall(r"(?m)^(\w+):(.*)\r$", text))
    if fields.get("role") not in ("master", "slave"):
        return None

    def number(name: str) -> int:
        return int(fields[name]) if re.fullmatch(r"\d{1,19}", fields.get(name, "")) else 0

    primary, history = fields["role"] == "master", fields.get("master_replid", "")
    return RedisReplication(
        primary,
        history if re.fullmatch(r"[0-9a-f]{40}", history) else "",
        number("master_repl_offset" if primary else "slave_repl_offset"),
        fields.get("master_link_status") == "up",
        fields.get("master_sync_in_progress") == "1",
        number("master_last_io_seconds_ago"),
        {address: int(lag) for address, lag in _ONLINE.findall(text)},
    )
