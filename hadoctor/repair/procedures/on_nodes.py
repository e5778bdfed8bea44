"""Commands that reach other nodes. Behind ssh, a second shell reads the command again."""

from __future__ import annotations

import re
from collections.abc import Sequence

from hadoctor.command import Command, as_word, is_plain, joined, sh

EACH = sh("$node")
"""The node of `on_each`."""
_NOTHING = sh("")


def on_each(nodes: Sequence[str], *commands: Command) -> Command:
    """A loop over nodes."""
    loop = sh("for node in {}; do {}; done", nodes, joined("; ", commands))
    # Otherwise the shell would split and expand $node.
    return loop if all(map(is_plain, nodes)) else sh("(IFS=; set -f; {})", loop)


def on_all(own: str, nodes: Sequence[str], command: Command, then: Command = _NOTHING) -> Command:
    """Runs a command on nodes, without ssh on this one. `then` follows each run, outside of ssh."""
    others = [node for node in nodes if node != own]
    parts = [sh("{}{}", command, then)] if own in nodes else []
    if len(others) == 1:
        parts.append(sh("{}{}", remote(command, others[0]), then))
    elif others or not parts:
        parts.append(on_each(others, sh("{}{}", remote(command), then)))
    return joined("; ", parts)


def remote(command: Command, node: str = EACH, *, timeout: int = 0) -> Command:
    """Runs a command on another node. `$f`, the file of a procedure, is set only on this one."""
    simple = re.fullmatch(r"(?:[\w@%+=:,./ -]|\$f\b)*", command, re.ASCII)
    ssh = sh("ssh -o ConnectTimeout={}", timeout) if timeout else sh("ssh")
    return sh("{} root@{} {}", ssh, node, command if simple else as_word(command))


def send(nodes: Sequence[str], path: str, mode: str = "600") -> Command:
    """Copies a file to the node of a loop over `nodes`. Some releases of scp hand the path to a
    shell there and others don't, so no quoting suits all: a file with an unusual path goes through
    ssh, and gets `mode`."""
    if is_plain(path):
        return sh("scp -p {0} {1}:{0}", path, scp_host(nodes))
    return sh("{} < {}", remote(_written(path, mode)), path)


def fetch(
    nodes: Sequence[str], path: str, new: str, node: str = EACH, mode: str = "600"
) -> Command:
    """Copies a file from one of `nodes` to `new`, like `send`."""
    if is_plain(path):
        return sh("scp -p {}:{} {}", scp_host(nodes, node), path, new)
    exists, read = remote(sh("test -f {}", path), node), remote(sh("cat -- {}", path), node)
    return sh("{} && {} | {}", exists, read, _written(new, mode))


def scp_host(nodes: Sequence[str], node: str = EACH) -> Command:
    """One of `nodes`, as scp needs it: with brackets around an IPv6 address."""
    return sh(r"root@\[{}\]", node) if any(":" in one for one in nodes) else sh("root@{}", node)


def all_or_nothing(*commands: Command) -> Command:
    """One line for the shell, which stops at the first command that fails. The login shell continues."""
    return sh("(set -e; {})", joined("; ", commands))


def _written(path: str, mode: str) -> Command:
    return sh("install -m {} -- /dev/stdin {}", mode, path)
