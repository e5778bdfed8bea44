"""A user of Proxmox VE who only types what the last line of `diagnose --fix` says."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterator

from hadoctor.facts.node.proxmox_ve import INSTALL_LOCAL_CONF

from ..cluster import Cluster
from ..faults import CONF
from ..node import Node
from ..obedient import last_line, run_line
from ..polling import until
from ..terminal import COMMAND_ROW, Policy, Session, always_yes
from . import judge

FIX = "hadoctor diagnose --fix"
MOST_SCREENS = 5
_SIGN_OF_LIFE_SECONDS = 30
"""About how long the kernel remembers the last ARP reply of a node that is off."""
_CONDITION = re.compile(r"\b(?:[Oo]nly (?:if|for)|[Ii]f) [^.:]*")
_WAY = re.compile(r"\b(EITHER|OR) (.*)")
_PLACE = re.compile(r"\b[Oo]n (n\d(?:(?:, | and )n\d)*|each node|all nodes)")
_IF_ON = re.compile(r"[Ii]f ([n\d, or]+) is on")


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
                if place.name == node.name and "Wait a minute" in screens[-1].text:
                    time.sleep(_SIGN_OF_LIFE_SECONDS)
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
    """Yields the commands of the last line whose conditions hold, each for its nodes. Of several ways, the
    user takes the first that has such a command."""
    names, words, applies = (node.name,), "", True
    way_indent, way_applies, has_chosen = None, True, False
    for line in last_line(screen.rows):
        if row := COMMAND_ROW.match(line):
            if words:
                applies = all(_holds(cluster, text, true) for text in _CONDITION.findall(words))
            words = ""
            if applies and way_applies:
                has_chosen = way_indent is not None
                yield from ((cluster[name], row[1]) for name in names)
            continue
        indent = len(line) - len(line.lstrip())
        if way := _WAY.search(line):
            has_chosen = has_chosen and way[1] == "OR"
            condition = _CONDITION.match(way[2])
            way_applies = not has_chosen and (not condition or _holds(cluster, condition[0], true))
            way_indent, words = indent, ""
        elif way_indent is not None and indent <= way_indent:
            way_indent, way_applies, words = None, True, ""
        words += line
        # The place of a step is the last one in its words.
        for place in _PLACE.findall(line):
            names = tuple(re.findall(r"n\d", place)) or cluster.plan.names
        if if_on := _IF_ON.search(line):
            names = tuple(name for name in re.findall(r"n\d", if_on[1]) if cluster[name].pid)


def _holds(cluster: Cluster, condition: str, true: str) -> bool:
    if if_on := _IF_ON.match(condition):
        return any(cluster[name].pid for name in re.findall(r"n\d", if_on[1]))
    return bool(re.search(true, condition))


def type_in(cluster: Cluster, node: Node, command: str) -> None:
    """Types a command, and accepts the fingerprint that scp asks about."""
    typed = command.replace("scp ", "scp -o StrictHostKeyChecking=accept-new ")
    if command.startswith(INSTALL_LOCAL_CONF):
        # Its step says to repeat it while /etc/pve is read-only.
        assert until(lambda: run_line(node, typed).code == 0, bool, 60)
    else:
        assert run_line(node, typed).code == 0
    if command.endswith(f".new {judge.SHARED}"):
        # The stand-in needs up to a second for what the real pmxcfs does at once.
        members, text = judge.members(node), node.read(judge.SHARED)
        assert until(lambda: all(cluster[name].read(CONF) == text for name in members), bool)
