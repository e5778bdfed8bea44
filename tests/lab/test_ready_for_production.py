"""The checklist of docs/production.md, run as written on both sites. Each begins without fencing."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import partial

import pytest

from . import production, tutorial
from .administrator import sh
from .by_hand import install
from .client import Client
from .cluster import Cluster
from .contents import AGENT
from .fixtures import lab
from .inside import LabError, Result
from .lab import Lab
from .node import Node
from .polling import until
from .services import NGINX
from .terminal import ADMIN, COMMAND_ROW
from .test_recipes import LIMIT, Recipe, status
from .workstation import type_in

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]


class Reader:
    """Follows the checklist on a site whose nodes have these names in the cluster."""

    def __init__(self, cluster: Cluster, names: Sequence[str]) -> None:
        self.cluster = cluster
        self.nodes = dict(zip(names, cluster.nodes, strict=True))
        self.recipe = Recipe(cluster, "production.md", "The checklist")
        self.done: set[int] = set()

    def step(self, number: int) -> list[Result]:
        self.done.add(number)
        results = []
        for node, written in self.recipe.commands(number):
            line = re.sub(r"node(\d)", lambda name: [*self.nodes][int(name[1]) - 1], written)
            is_desk = node is self.cluster.desk
            results.append(type_in(self.cluster, line) if is_desk else run(node, line))
        return results

    def shows(self, phrase: str, results: Sequence[Result]) -> bool:
        return all(self.recipe.shows(phrase, result.out) for result in results)

    def set_up_fencing(self, screen: str) -> list[str]:
        """Runs each printed command where the text before it says, and returns the commands."""
        commands, words, step = [], "", ""
        for row in screen.partition("add a fence device for every node")[2].splitlines():
            if command := COMMAND_ROW.match(row):
                step = " ".join(words.split()) or step
                self._follow(step, command[1])
                commands.append(command[1])
                words = ""
            else:
                words += f" {row}"
        return commands

    def _follow(self, words: str, command: str) -> None:
        place = re.search(r", on (\S+):$", words)
        node = self.nodes[place[1]] if place else self.cluster.nodes[0]
        if "has not rebooted" in words:
            return
        if re.search(r"Wait until \S+ has rejoined", words):
            online = f"Online: [ {' '.join(sorted(self.nodes))} ]"
            for machine in self.cluster.nodes:
                assert online in until(
                    partial(_status_if_up, machine), lambda out: online in out, LIMIT
                )
        if command.startswith("hadoctor drill"):
            # As the page says for nodes without hadoctor.
            drill, _, command = command.partition(" && ")
            ((_, diagnosis),) = self.recipe.commands(2)
            on = re.search(r"--on \S+", diagnosis)[0]
            assert type_in(self.cluster, f"{drill} {on}").code == 0
        if target := re.search(r"pcmk_host_list=(\S+)", command):
            command = command.replace("PARAMETERS", f"plug={self.nodes[target[1]].name}")
        if fenced := re.search(r"--reboot (\S+)", command):
            boots = {name: machine.pid for name, machine in self.nodes.items()}
        assert run(node, command.replace("AGENT", "fence_lab")).code == 0
        if fenced:
            rebooted = [name for name, machine in self.nodes.items() if machine.pid != boots[name]]
            assert rebooted == [fenced[1]]
            assert NGINX.answers(self.cluster)


def _status_if_up(node: Node) -> str:
    try:
        return status(node)
    except LabError:
        return ""


def run(node: Node, command: str) -> Result:
    ran = node.run("bash", "-c", command, timeout=LIMIT)
    print(f"{node.name}$ {command}\n{ran.out[:400]}{ran.err}[exit code {ran.code}]", flush=True)
    return ran


def follow_the_checklist(cluster: Cluster, names: Sequence[str], shell: str) -> None:
    reader, first = Reader(cluster, names), cluster.nodes[0]
    assert reader.step(1)[0].code == 1

    with Client(cluster) as client:
        commands = reader.set_up_fencing(reader.step(2)[0].out)
        cluster.wait_sound(LIMIT)
    assert sum(command.startswith(f"{shell} ") for command in commands) >= 4
    assert client.rebooted == ["n1", "n2"]
    print(f"longest outage: {client.without_page:.1f} s")
    assert first.sh("crm_attribute --name stonith-enabled --query --quiet").out == "true\n"
    (fencing,), (probe,), stops, drills = (reader.step(number) for number in (2, 3, 4, 5))
    if not first.sh("crm_resource --locate --resource nginx").out.strip().endswith(names[0]):
        drills += reader.step(5)
    boot = first.pid
    (crash,) = reader.step(6)
    assert first.pid != boot
    assert until(lambda: NGINX.answers(cluster), bool, LIMIT)
    (waited,), (saved,) = reader.step(7), reader.step(8)

    assert [result.code for result in (fencing, *drills, crash, waited, saved) if result.code] == []
    assert {result.code for result in (probe, *stops)} <= {0, 1}
    assert all(re.search(r"(?m)^yes: stopping \S+ will", result.out) for result in stops)
    assert reader.shows("drill passed", drills)
    assert reader.shows("ready", [waited])
    assert cluster.sound() == []
    assert len(cluster.desk.sh("ls /root/good/*.json").out.split()) == len(names)
    assert reader.done == set(reader.recipe.fences)


def test_on_the_site_of_the_tutorial(lab: Lab) -> None:
    cluster = tutorial.shared_web_site(lab)
    try:
        install(cluster.desk)
        key = cluster.desk.sh("ssh-keygen -y -f /root/.ssh/id_ed25519", check=True).out.strip()
        for node in cluster.nodes:
            node.write("/usr/sbin/fence_lab", AGENT.read_text(), 0o755)
            sh(node, f"mkdir ~{ADMIN}/.ssh", f"echo '{key}' > ~{ADMIN}/.ssh/authorized_keys")
        follow_the_checklist(cluster, tutorial.HOSTS, "crm")
    finally:
        lab.close()  # It is no longer the tutorial's site.


def test_on_the_production_site(lab: Lab) -> None:
    def without_fencing(cluster: Cluster) -> None:
        sh(cluster.nodes[0], "pcs property set stonith-enabled=false")

    with production.site(lab, fencing=without_fencing) as cluster:
        follow_the_checklist(cluster, [*map(production.host, cluster.nodes)], "pcs")
