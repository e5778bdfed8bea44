"""A user of Proxmox VE who only types what the last line of `diagnose --fix` says."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

from ..cluster import Cluster
from ..faults import CONF
from ..node import Node
from ..obedient import last_line, run_line, steps_in
from ..polling import until
from ..terminal import Policy, Session, always_yes
from . import judge

FIX = "hadoctor diagnose --fix"
MOST_SCREENS = 5
_CONDITION = re.compile(r"If |Only |A node that was installed anew")


def obey(
    cluster: Cluster,
    node: Node,
    works: Callable[[], object],
    true: str = "(?!)",
    policy: Policy = always_yes,
) -> list[Session]:
    """Returns the screens that led to a working cluster. `true` matches the conditions that hold."""
    screens = []
    for _ in range(MOST_SCREENS):
        screens.append(run_line(node, FIX, policy))
        if works():
            return screens
        for place, command in commands(cluster, node, screens[-1], true):
            if command.startswith("hadoctor"):
                node = place
                break
            type_in(cluster, place, command)
        else:
            if until(works, bool, 20):
                return screens
    raise AssertionError(f"the cluster does not work after {MOST_SCREENS} runs")


def commands(
    cluster: Cluster, node: Node, screen: Session, true: str
) -> Iterator[tuple[Node, str]]:
    """Yields the commands of the last line whose condition holds, each for its nodes."""
    words, names = "", ()
    for step in steps_in(last_line(screen.rows), cluster, node.name):
        if not step.command:
            words += f" {step.words.strip()}"
            continue
        if words:
            names = step.nodes
            if _CONDITION.search(words) and not re.search(true, words):
                names = ()
            if if_on := re.search(r"If ([n\d, or]+) is on", words):
                names = tuple(name for name in re.findall(r"n\d", if_on[1]) if cluster[name].pid)
        words = ""
        yield from ((cluster[name], step.command) for name in names)


def type_in(cluster: Cluster, node: Node, command: str) -> None:
    """Types a command, and accepts the fingerprint that scp asks about."""
    if command.startswith("cp /etc/corosync"):
        # That step begins with "when /etc/pve is writable again".
        until(lambda: node.sh("stat -c %a /etc/pve/corosync.conf").out.strip() == "640", bool, 20)
    typed = command.replace("scp ", "scp -o StrictHostKeyChecking=accept-new ")
    assert run_line(node, typed).code == 0
    if command.endswith(f".new {judge.SHARED}"):
        # The stand-in needs up to a second for what the real pmxcfs does at once.
        members, text = judge.members(node), node.read(judge.SHARED)
        assert until(lambda: all(cluster[name].read(CONF) == text for name in members), bool)
