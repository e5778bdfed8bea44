"""Runs the manual steps that `hadoctor diagnose --fix` prints, as `procedures/reader.py` reads them."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence

from .cluster import CHECKOUT, Cluster
from .node import Node
from .procedures.printed import printed
from .procedures.reader import LIMIT, Reader, Typed, places

__all__ = ["LIMIT", "follow", "follow_lines", "install", "type_in"]


def install(node: Node) -> None:
    """Make the checkout's hadoctor a command there."""
    start = shlex.join(["env", f"PYTHONPATH={CHECKOUT}", node.python, "-Bm", "hadoctor"])
    node.write("/usr/local/bin/hadoctor", f'#!/bin/sh\nexec {start} "$@"\n', 0o755)


def type_in(cluster: Cluster, node: Node, commands: list[str]) -> list[Typed]:
    """Run each command on the node that it names, otherwise on the one that printed it."""
    _install_on_all(cluster)
    return [
        Typed(where.name, command, where.run("bash", "-c", command, timeout=LIMIT))
        for command in commands
        for where in places(cluster, node, command)
    ]


def follow_lines(reader: Reader, lines: Sequence[str]) -> Iterator[Typed]:
    """Follow the lines of one procedure."""
    _install_on_all(reader.cluster)
    return reader.follow(lines)


def _install_on_all(cluster: Cluster) -> None:
    for one in cluster.nodes:
        if one.pid is not None:
            install(one)


def follow(cluster: Cluster, node: Node, *options: str, chosen: Sequence[str] = ()) -> str:
    """Follow all procedures printed on a node; returns the commands with their output."""
    said = []
    for title, procedure in printed(node, *options).items():
        assert "stonith_admin --confirm" not in str(procedure.lines), "no node is down"
        said.append(f"by hand: {title}")
        for one in follow_lines(
            Reader(cluster, node, chosen, codes=procedure.codes), procedure.lines
        ):
            said.append(f"{one.node}$ {one.command}\n{one.result}")
    text = "\n".join(said)
    print(text, flush=True)
    return text
