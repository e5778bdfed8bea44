"""Runs the manual steps that `hadoctor diagnose --fix` prints: each line of a procedure that begins
with `$ `, in order, whatever the result of the previous one."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from typing import NamedTuple

from .cluster import CHECKOUT, Cluster
from .inside import Result
from .node import Node
from .procedures.printed import printed

LIMIT = 150.0
_PLACE = re.compile(r"    # on (every node|another node)\b")


class Typed(NamedTuple):
    node: str
    command: str
    result: Result


def install(node: Node) -> None:
    """Make the checkout's hadoctor a command there."""
    start = shlex.join(["env", f"PYTHONPATH={CHECKOUT}", node.python, "-Bm", "hadoctor"])
    node.write("/usr/local/bin/hadoctor", f'#!/bin/sh\nexec {start} "$@"\n', 0o755)


def type_in(cluster: Cluster, node: Node, commands: list[str]) -> list[Typed]:
    """Run each command on the node that it names, otherwise on the one that printed it."""
    for one in cluster.nodes:
        if one.pid is not None:
            install(one)
    return [
        Typed(where.name, command, where.run("bash", "-c", command, timeout=LIMIT))
        for command in commands
        for where in _places(cluster, node, command)
    ]


def _places(cluster: Cluster, node: Node, command: str) -> Iterator[Node]:
    match = _PLACE.search(command)
    others = [one for one in cluster.nodes if one.name != node.name]
    if match is None:
        yield node
    elif match[1] == "every node":
        yield from (node, *others)
    else:
        yield others[0]


def follow(cluster: Cluster, node: Node, *options: str) -> str:
    """Follow all procedures printed on a node; returns the commands with their output."""
    said = []
    for title, procedure in printed(node, *options).items():
        assert "stonith_admin --confirm" not in str(procedure.lines), "no node is down"
        said.append(f"by hand: {title}")
        for one in type_in(cluster, node, procedure.commands):
            said.append(f"{one.node}$ {one.command}\n{one.result}")
    text = "\n".join(said)
    print(text, flush=True)
    return text
