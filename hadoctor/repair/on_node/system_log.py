"""Writes one line for each change to the node's system log, as sudo's own line does not say what hadoctor
has done. It also runs on the nodes, under Python 3.6."""

from __future__ import annotations

import contextlib
import json
import os
import socket

from hadoctor.util.masks import Masks

LOG_SOCKET = "/dev/log"
_PRIORITY = 3 * 8 + 5
"""The facility `daemon` with the level `notice`."""
_TIMEOUT = 1.0
_MAX_TEXT = 300


def acting_user() -> str:
    """Returns the user behind sudo."""
    return os.environ.get("SUDO_USER") or "root"


def change_line(identity: str, title: str, result: str, user: str, why: str = "") -> str:
    """Quotes each value, so that no name can end the line or pass for another field."""
    fields = [("id", identity), ("result", result), ("user", user), ("title", _masked(title))]
    if why:
        fields.append(("why", _masked(why)))
    return " ".join(f"{name}={json.dumps(value)}" for name, value in fields)


def _masked(text: str) -> str:
    return Masks(()).line(text)[:_MAX_TEXT]


def _send(line: str) -> None:
    """Never fails, and waits only briefly. Python's `syslog` would let a hung logger block a rollback."""
    message = f"<{_PRIORITY}>hadoctor[{os.getpid()}]: {line}\n"
    # Some setups of syslog-ng listen on a stream socket.
    for kind in (socket.SOCK_DGRAM, socket.SOCK_STREAM):
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, kind) as log:
            log.settimeout(_TIMEOUT)
            log.connect(LOG_SOCKET)
            log.sendall(message.encode())
            return


class ChangeLog:
    """Logs each change when it ends. The lines of a drill wait for its result, which is only known once
    the cluster has settled after the standby."""

    def __init__(self) -> None:
        self._drill_lines: list[str] | None = None

    def write(self, identity: str, title: str, result: str, why: str = "") -> None:
        line = change_line(identity, title, result, acting_user(), why)
        if self._drill_lines is None:
            _send(line)
        else:
            self._drill_lines.append(line)

    def begin_drill(self) -> None:
        self._drill_lines = []

    def end_drill(self, result: str) -> None:
        lines, self._drill_lines = self._drill_lines or [], None
        for line in lines:
            _send(f"{line} drill={json.dumps(result)}")


class RolloutLog:
    """Remembers that a rollout is changing this node, so that it gets its line even if hadoctor vanishes."""

    def __init__(self) -> None:
        self._titles: dict[str, str] = {}

    def note_change(self, identity: str, title: str) -> None:
        self._titles[identity] = title

    def log_result(self, result: str) -> None:
        while self._titles:
            identity, title = self._titles.popitem()
            _send(change_line(identity, title, result, acting_user()))
