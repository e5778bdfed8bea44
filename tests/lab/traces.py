"""Finds what a command has left on the computers of a cluster: lines in their journals, and secrets."""

from __future__ import annotations

import base64
import os
import re
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path

from . import places
from .cluster import Cluster
from .inside import peek
from .node import Node

_SAMPLING = 0.2
_PIECE = 24
"""So many bytes of a key fit into one line in each encoding."""


def journal(node: Node, tag: str, since: float) -> list[str]:
    command = ("journalctl", "--quiet", "--output=cat", f"--since=@{since:.6f}")
    return node.run(*command, f"--identifier={tag}", check=True).out.splitlines()


def logins(cluster: Cluster, since: float) -> list[str]:
    """Returns the line of sshd for each login on any node."""
    lines = (
        line
        for node in cluster.nodes
        for tag in ("sshd", "sshd-session")
        for line in journal(node, tag, since)
    )
    return [line for line in lines if line.startswith("Accepted ")]


def _contains(data: bytes, secret: bytes) -> bool:
    piece = secret[:_PIECE]
    # The form in base64 depends on how many bytes come before the secret.
    encoded = (base64.b64encode(piece[shift:])[:-4] for shift in range(3))
    return any(form in data for form in (piece, piece.hex().encode(), *encoded))


def _holding(paths: Iterator[Path], secret: bytes) -> Iterator[Path]:
    for path in paths:
        with suppress(OSError):
            if _contains(path.read_bytes(), secret):
                yield path


@contextmanager
def places_of(secret: bytes, cluster: Cluster) -> Iterator[set[str]]:
    """After the block, the set names each file and journal that has the secret, on the nodes and the desk.
    It also names each process that was seen with the secret in its arguments; a short one may be missed."""
    machines = (*cluster.nodes, cluster.desk)
    found: set[str] = set()
    ended = threading.Event()

    def watch() -> None:
        while not ended.wait(_SAMPLING):
            for machine in machines:
                processes = Path(f"/proc/{machine.pid}/root/proc").iterdir()
                if any(_holding((process / "cmdline" for process in processes), secret)):
                    found.add(f"{machine.name}: arguments")

    with ThreadPoolExecutor(1) as pool:
        watcher = pool.submit(watch)
        try:
            yield found
        finally:
            ended.set()
        watcher.result()
    for machine in machines:
        found.update(f"{machine.name}: {path}" for path in _files_with(secret, machine))
    for node in cluster.nodes:
        # The journal's files have long lines only in compressed form.
        if _contains(node.run("journalctl", "--all", check=True).out.encode(), secret):
            found.add(f"{node.name}: journal")


def _files_with(secret: bytes, machine: Node) -> Iterator[Path]:
    """Searches /run, and all that the machine has written to its disk: the upper layer of its overlay."""
    supervisor = places.state(machine.cluster)["pid"]
    upper = re.findall(r"upperdir=([^,\s]+)", peek(machine.pid, "mounts"))[0]
    folders = {"/": f"/proc/{supervisor}/root{upper}", "/run": f"/proc/{machine.pid}/root/run"}
    for mount_point, folder in folders.items():
        paths = (Path(parent, name) for parent, _, names in os.walk(folder) for name in names)
        files = (path for path in paths if path.is_file() and not path.is_symlink())
        yield from (mount_point / path.relative_to(folder) for path in _holding(files, secret))
