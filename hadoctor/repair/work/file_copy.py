"""Builds the commands that copy a file to or from one other node.

Some versions of scp hand the path to a shell on that node and others do not, so no quoting suits all. A file
with an unusual path therefore goes through ssh, and gets `mode`."""

from __future__ import annotations

from hadoctor.command import Command, as_word, is_plain, sh


def send(node: str, path: str, mode: str = "600") -> Command:
    if is_plain(path):
        return sh("scp -p {0} {1}:{0}", path, scp_host(node))
    return sh("cat -- {} | {}", path, over_ssh(node, _write_stdin(path, mode)))


def fetch(node: str, path: str, new: str, mode: str = "600") -> Command:
    if is_plain(path):
        return sh("scp -p {}:{} {}", scp_host(node), path, new)
    exists, read = over_ssh(node, sh("test -f {}", path)), over_ssh(node, sh("cat -- {}", path))
    return sh("{} && {} | {}", exists, read, _write_stdin(new, mode))


def scp_host(node: str) -> Command:
    """Returns a node as scp needs it, with brackets around an IPv6 address."""
    return sh(r"root@\[{}\]", node) if ":" in node else sh("root@{}", node)


def over_ssh(node: str, command: Command) -> Command:
    return sh("ssh root@{} {}", node, as_word(command))


def _write_stdin(path: str, mode: str) -> Command:
    return sh("install -m {} -- /dev/stdin {}", mode, path)
