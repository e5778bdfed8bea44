"""Asks a Redis server about its replication. The password stays on the node. This module also runs under
Python 3.6."""

from __future__ import annotations

import re
import socket
import time
from typing import NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown

REDIS_TIMEOUT = 2.0
"""Seconds for the whole conversation."""
REPLY_MAX = 64 * 1024
REDIS_CONFIGS = ("/etc/redis.conf", "/etc/redis/redis.conf")
"""By default, the agent reads the first of these files that exists."""
_ONLINE_REPLICA = re.compile(
    r"ip=([\w.:%-]{1,255}),port=\d+,state=online,offset=\d+,lag=(\d{1,18})"
)


class RedisReplication(NamedTuple):
    """The reply of Redis to `INFO replication`."""

    is_primary: bool
    """Whether the instance has the role `master`."""
    replication_id: str
    """The replication ID, which a primary and its replicas share. It is empty before Redis 4."""
    offset: int
    """How many bytes of that replication history the instance has."""
    linked: bool
    """On a replica, whether its link to the primary is up."""
    syncing: bool
    """Whether a replica is still copying the primary's data."""
    silence: int
    """On a replica, the seconds since it last heard from its primary."""
    online: dict[str, int]
    """On a primary, the seconds since it last heard from each online replica, by address."""


def redis_replication(world: World, path: str, config: str | None) -> RedisReplication | Unknown:
    """Asks the server on the unix socket `path`. `config` is as for `query_redis`."""
    reply = query_redis(world, path, config, b"INFO", b"replication")
    if isinstance(reply, Unknown):
        return reply
    # An error reply is never passed on, as Redis can quote the password in it.
    return _parse_replication(reply) or Unknown(f"{path} gave no valid answer to INFO replication")


def redis_min_replicas(world: World, path: str, config: str | None) -> int | None:
    """Returns the value of min-replicas-to-write that is in effect; None without an answer."""
    # All releases understand the old name.
    reply = query_redis(world, path, config, b"CONFIG", b"GET", b"min-slaves-to-write")
    value = None if isinstance(reply, Unknown) else re.search(rb"\n(\d{1,9})\r\n$", reply)
    return int(value[1]) if value else None


def query_redis(world: World, path: str, config: str | None, *command: bytes) -> bytes | Unknown:
    """Returns the reply to a command, after logging in if Redis asks for that.

    `config` is the file with the agent's password. It is empty for the agent's default, and None if there
    must be no login."""
    state = world.stat(path)
    if isinstance(state, Unknown):
        return state
    deadline = time.monotonic() + REDIS_TIMEOUT
    try:
        with socket.socket(socket.AF_UNIX) as server:
            server.settimeout(REDIS_TIMEOUT)
            server.connect(path)
            reply = _send_redis_command(server, deadline, *command)
            if reply.startswith(b"-NOAUTH"):
                password = b"" if config is None else _redis_password(world, config)
                if not password:
                    return Unknown("Redis needs a password, and that of its agent is unknown")
                if not _send_redis_command(server, deadline, b"AUTH", password).startswith(b"+"):
                    return Unknown("Redis needs a password other than requirepass in its file")
                reply = _send_redis_command(server, deadline, *command)
    except socket.timeout:  # noqa: UP041 - it is not TimeoutError before Python 3.10
        return Unknown(f"{path} did not answer within {REDIS_TIMEOUT:g} s", Missing.NO_ANSWER)
    except OSError as error:
        return Unknown(f"{path}: {error.strerror or error}")
    return reply


def _send_redis_command(server: socket.socket, deadline: float, *words: bytes) -> bytes:
    """Sends a command, and returns the whole reply, or nothing if it is cut off or too long."""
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
        # `$N` announces N bytes and a line end. `*2` announces a name and a value in two lines each. Any
        # other reply has a single line.
        if head == b"*2" and body.count(b"\r\n") < 4:
            continue
        size = re.fullmatch(rb"\$(\d{1,9})", head)
        if ended and (not size or len(body) >= int(size[1]) + 2):
            return reply
    return b""


def _redis_password(world: World, config: str) -> bytes:
    """Returns the password of Redis. Like the agent, this takes the last `requirepass` and follows no
    `include`. It returns nothing for a password with escape sequences, which Redis decodes."""
    texts = map(world.read, [config] if config else REDIS_CONFIGS)
    text = next((text for text in texts if isinstance(text, bytes)), b"")
    settings = re.findall(rb"""(?mi)^[ \t]*requirepass[ \t]+(["']?)(.*?)\1[ \t\r]*$""", text)
    quote, password = settings[-1] if settings else (b"", b"")
    return b"" if quote and b"\\" in password else password


def _parse_replication(reply: bytes) -> RedisReplication | None:
    text = reply.decode("ascii", "replace")
    fields = dict(re.findall(r"(?m)^(\w+):(.*)\r$", text))
    if fields.get("role") not in ("master", "slave"):
        return None

    def number(name: str) -> int:
        return int(fields[name]) if re.fullmatch(r"\d{1,19}", fields.get(name, "")) else 0

    primary, history = fields["role"] == "master", fields.get("master_replid", "")
    return RedisReplication(
        is_primary=primary,
        replication_id=history if re.fullmatch(r"[0-9a-f]{40}", history) else "",
        offset=number("master_repl_offset" if primary else "slave_repl_offset"),
        linked=fields.get("master_link_status") == "up",
        syncing=fields.get("master_sync_in_progress") == "1"
        or bool(re.search(",state=(?:wait|send)_", text)),
        silence=number("master_last_io_seconds_ago"),
        online={address: int(lag) for address, lag in _ONLINE_REPLICA.findall(text)},
    )
