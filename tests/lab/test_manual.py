"""The commands of the manual that need a cluster, typed on a terminal; see tests/docs.

A block is typed on n1, or at the desk if all its commands have --on. Each question gets a yes. Before
a repair something is broken, and before an undo something is repaired.
"""

from __future__ import annotations

import re
import shlex
from pathlib import Path

import pexpect
import pytest

from tests.docs.examples import provide
from tests.docs.failures import failures
from tests.docs.pages import PAGES, Block, Command, shows
from tests.docs.sorting import for_the_lab, runnable
from tests.docs.words import calls, parsed, parts

from .by_hand import LIMIT, install
from .cluster import Cluster
from .faults import KEY
from .fixtures import lab
from .inside import ENVIRONMENT
from .lab import Lab
from .node import Node
from .plan import FLOATING
from .terminal import UNDO_ROW, check_dialogue
from .test_remote import wait_for_sshd

__all__ = ["lab"]
pytestmark = pytest.mark.lab
FOLDER = "/root/manual"
CHANGED = "/root/cluster.crm"
"""A new configuration for this cluster, also as new.crm."""
SITE = f"""
useradd -m -p '*' admin && cp -r /root/.ssh ~admin && chown -R admin ~admin/.ssh &&
echo 'admin ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/admin && cp -p {KEY} /root/key
"""
"""What the examples take for granted, and a spare key."""
BACK_TO_N1 = """
crm_attribute --node n1 --name standby --lifetime reboot --delete &&
crm_resource --ban -r web -N n2 &&
until crm_resource --locate -Q -r app | grep -qx n1; do sleep 0.2; done &&
crm_resource --clear -r web && crm_resource --wait
"""
"""The blocks share a cluster. A drill leaves the services on n2, and may keep the standby."""
ANSWERS = {r"\[y/N\] ": "y\n", r"type its name \(lab\): ": "lab\n", r"Ctrl-C": "\x03"}


def chosen() -> list[Block]:
    """Without the blocks whose commands are all part of a longer one."""
    found = [block for page in PAGES for block in runnable(page) if for_the_lab(block)]
    kept, seen = [], set()
    for block in sorted(found, key=lambda one: -len(one.commands)):
        bare = {one._replace(text=one.text.removeprefix("sudo ")) for one in block.commands}
        if not bare <= seen:
            kept.append(block)
            seen |= bare
    return kept


@pytest.fixture(scope="module")
def cluster(lab: Lab) -> Cluster:
    found = lab.shared(pacemaker=True, ssh=True, desk=True, full=True, chrony=True)
    for node in (*found.nodes, found.desk):
        install(node)
    for node in found.nodes:
        node.sh(SITE, check=True)
    shown = found["n1"].sh("crm configure show", check=True, timeout=LIMIT).out
    for node in (*found.nodes, found.desk):
        node.write(CHANGED, shown.replace(FLOATING, "10.10.0.101"))
    wait_for_sshd(found.nodes)
    return found


def on_a_terminal(node: Node, command: Command) -> str:
    """What it prints. Fails unless the command works."""
    text = command.text if command.stdin is None else f"{command.text} <<'END'\n{command.stdin}END"
    # Ctrl-C is for the command, and must not end nsenter.
    enter = ["env", "--ignore-signal=INT", *node.enter(), "env", "--default-signal=INT"]
    line = shlex.join([*enter, "bash", "-o", "pipefail", "-c", f"cd {FOLDER} && {text}"])
    env = ENVIRONMENT | {"BROWSER": "true", "TERM": "xterm"}
    sent, code = pexpect.run(line, LIMIT, True, ANSWERS, env=env, encoding="utf-8")
    screen = re.sub(r"\x1b\[[\d;]*[a-zA-Z]|\x1b\]8;.*?\x1b\\", "", sent)
    print(f"{node.name}$ {command.text}\n{screen}")
    check_dialogue(sent)
    may_find = any(one.may_find for one in parts(command.text))
    assert code == 0 or (code == 1 and may_find), f"exit code {code}: {screen}"
    return screen


def keys_are_right(cluster: Cluster) -> bool:
    return all(node.run("stat", "-c", "%a", KEY).out == "400\n" for node in cluster.nodes)


def type_in(cluster: Cluster, node: Node, command: Command) -> None:
    arguments = next(calls(command.text), [])
    given = parsed(arguments) if arguments else {}
    everywhere = bool(given.keys() & {"all_", "on"})
    repairs = arguments[:1] == ["diagnose"] and given.keys() & {"fix", "fix_cluster"}
    undoes = arguments[:1] == ["undo"]
    if repairs and everywhere:
        cluster["n2"].run("rm", KEY, check=True)
    elif repairs or undoes:
        cluster["n1"].run("chmod", "644", KEY, check=True)
    try:
        if undoes:
            identity = "n1:" * everywhere + repaired(cluster)
            command = command._replace(text=re.sub(r"\S*\bID\b", identity, command.text))
        screen = on_a_terminal(node, command)
        if undoes:
            assert keys_are_right(cluster) == ("list_" in given), screen
        elif repairs and "select" not in given:
            assert keys_are_right(cluster) != ("dry_run" in given), screen
    finally:
        if arguments[:1] == ["drill"]:
            cluster["n1"].sh(BACK_TO_N1, check=True, timeout=LIMIT)
        if repairs or undoes:
            for one in cluster.nodes:
                one.run("cp", "-p", "/root/key", KEY, check=True)
    if arguments[:1] == ["apply"] and "dry_run" not in given:
        undo = shlex.split(UNDO_ROW.findall(screen)[-1])
        assert node.hadoctor(*undo, "--yes", "--allow=failover", timeout=LIMIT).code == 0
    if command.shown:
        assert shows(re.sub(r"\d[\d.]*", "…", command.shown), screen), f"it prints:\n{screen}"


def repaired(cluster: Cluster) -> str:
    """The ID of a new repair."""
    one = cluster["n1"]
    one.hadoctor("diagnose", "--fix", "--yes", "--select", "SEC003", timeout=LIMIT)
    assert keys_are_right(cluster)
    return one.hadoctor("undo", "--list").out.splitlines()[-1].split()[0]


@pytest.mark.exhaustive
@pytest.mark.parametrize("block", chosen(), ids=str)
def test_it_works_as_written(cluster: Cluster, block: Block, tmp_path: Path) -> None:
    lines = [command.text for command in block.commands]
    outside = all("--on " in line for line in lines)
    node = cluster.desk if outside else cluster["n1"]
    provide(" ".join(lines), tmp_path)
    node.sh(
        f"rm -rf {FOLDER} && cp -r {tmp_path} {FOLDER} && cp {CHANGED} {FOLDER}/new.crm", check=True
    )
    with failures() as noting:
        for command in block.commands:
            with noting(block, command):
                type_in(cluster, node, command)
