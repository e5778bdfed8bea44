"""Builds shell commands that reach other nodes. The remote shell parses such a command again, so it is
quoted twice."""

from __future__ import annotations

import re
from collections.abc import Sequence

from hadoctor.command import Command, as_word, is_plain, joined, sh

LOOP_NODE = sh("$node")
_EMPTY = sh("")


def on_each(nodes: Sequence[str], *commands: Command) -> Command:
    loop = sh("for node in {}; do {}; done", nodes, joined("; ", commands))
    # Otherwise the shell would split and expand $node.
    return loop if all(map(is_plain, nodes)) else sh("(IFS=; set -f; {})", loop)


def on_all(local: str, nodes: Sequence[str], command: Command, suffix: Command = _EMPTY) -> Command:
    """Returns a command for all nodes, without ssh on this one. `suffix` follows each, outside of ssh."""
    others = [node for node in nodes if node != local]
    parts = [sh("{}{}", command, suffix)] if local in nodes else []
    if len(others) == 1:
        parts.append(sh("{}{}", remote(command, others[0]), suffix))
    elif others or not parts:
        parts.append(on_each(others, sh("{}{}", remote(command), suffix)))
    return joined("; ", parts)


def remote(command: Command, node: str = LOOP_NODE, *, timeout: int = 0) -> Command:
    """Wraps a command in ssh. `$f`, the file of a procedure, is set only on this node."""
    simple = re.fullmatch(r"(?:[\w@%+=:,./ -]|\$f\b)*", command, re.ASCII)
    ssh = sh("ssh -o ConnectTimeout={}", timeout) if timeout else sh("ssh")
    return sh("{} root@{} {}", ssh, node, command if simple else as_word(command))


def send(nodes: Sequence[str], path: str, mode: str = "600") -> Command:
    """Copies a file to the node of a loop over `nodes`. Some releases of scp hand the path to a
    shell there and others don't, so no quoting suits all: a file with an unusual path goes through
    ssh, and gets `mode`."""
    if is_plain(path):
        return sh("scp -p {0} {1}:{0}", path, scp_host(nodes))
    return sh("{} < {}", remote(_write_stdin(path, mode)), path)


def fetch(
    nodes: Sequence[str], path: str, new: str, node: str = LOOP_NODE, mode: str = "600"
) -> Command:
    """Copies a file from one of `nodes` to `new`, like `send`."""
    if is_plain(path):
        return sh("scp -p {}:{} {}", scp_host(nodes, node), path, new)
    exists, read = remote(sh("test -f {}", path), node), remote(sh("cat -- {}", path), node)
    return sh("{} && {} | {}", exists, read, _write_stdin(new, mode))


def scp_host(nodes: Sequence[str], node: str = LOOP_NODE) -> Command:
    """Returns one of `nodes` as scp needs it, with brackets around an IPv6 address."""
    return sh(r"root@\[{}\]", node) if any(":" in node for node in nodes) else sh("root@{}", node)


def fail_fast(*commands: Command) -> Command:
    """Joins commands into a line that stops at the first failure, without ending the login shell."""
    return sh("(set -e; {})", joined("; ", commands))


def _write_stdin(path: str, mode: str) -> Command:
    return sh("install -m {} -- /dev/stdin {}", mode, path)
