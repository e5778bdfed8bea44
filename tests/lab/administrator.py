"""What an administrator does on a node: run commands and hadoctor, and type the commands that it prints.
All of it is printed, so that a failed test shows it."""

from __future__ import annotations

import re

from .by_hand import install
from .cluster import Cluster
from .inside import Result
from .judge import COMMAND_LIMIT
from .layout import LIMIT
from .node import Node
from .terminal import Policy, Session, always_yes, on_a_terminal

_PROGRAMS = r"crm\w*|pcs|cibadmin|systemctl|nft|iptables|ip|mv|ssh|hadoctor"
_COMMAND = re.compile(rf"^ +(?:\$ )?(?:sudo )?((?:{_PROGRAMS}) .*)", re.MULTILINE)
FALSE_ASSURANCES = (
    "risk: .*(would then have only the resources|may not be running|Only answer yes if you know"
    " that)"
)
"""A yes to these risks claims what only a person knows about a node that hadoctor cannot reach."""
SAVED_PLAN = "/tmp/saved-plan.json"
_PLACE = re.compile(r"# on (n\d)\b")


def sh(node: Node, *commands: str) -> None:
    """Each command must succeed."""
    node.sh("; ".join(("set -e", *commands)), timeout=LIMIT, check=True)


def in_a_script(node: Node, *arguments: str) -> Result:
    ran = node.hadoctor(*arguments, timeout=COMMAND_LIMIT)
    _show(node, arguments, f"{ran.out}{ran.err}[exit code {ran.code}]")
    return ran


def with_a_saved_plan(node: Node, *arguments: str) -> Result:
    """Saves the plan of a repair and approves it. Only so can a script accept more than an outage."""
    in_a_script(node, *arguments, "--dry-run", "--output", f"plan={SAVED_PLAN}")
    return in_a_script(node, *arguments, "--approve", SAVED_PLAN)


def in_person(node: Node, *arguments: str, policy: Policy = always_yes) -> Session:
    session = on_a_terminal(node, *arguments, policy=policy)
    _show(node, arguments, str(session))
    return session


def _show(node: Node, arguments: tuple[str, ...], said: str) -> None:
    print(f"{node.name}$ hadoctor {' '.join(arguments)}\n{said}", flush=True)
    assert "Traceback" not in said
    assert "internal error" not in said


def commands_in(said: str) -> list[str]:
    """Returns the commands that have an indented line of their own."""
    return _COMMAND.findall(re.sub(r" \\\n +", " ", said))


def type_commands(cluster: Cluster, node: Node, commands: list[str]) -> None:
    """Runs each command on the node that its comment names, or else on `node`."""
    for command in commands:
        place = _PLACE.search(command)
        where = cluster[place[1]] if place else node
        install(where)
        print(f"{where.name}$ {command}", flush=True)
        where.run("bash", "-c", command, timeout=LIMIT, check=True)
