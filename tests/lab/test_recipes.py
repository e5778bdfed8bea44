"""The recipes of the manual, typed step by step. The cluster and its clients judge the result.

What a recipe only describes, such as an edit, is done here by hand.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import pairwise

import pytest

from tests.docs.pages import STEP, blocks, text_of, tokens

from . import executed, production
from .administrator import sh
from .by_hand import install
from .client import Client
from .cluster import Cluster
from .fence_lab import DEAD
from .fixtures import lab
from .judge import NOTICEABLE
from .lab import Lab
from .node import Node
from .polling import until
from .services import NGINX, options
from .test_first_cluster import as_debian_installs_it
from .workstation import commands_of, type_in

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
LIMIT = 180.0
CONF = "/etc/corosync/corosync.conf"
METRICS = "/var/lib/prometheus/node-exporter/hadoctor.prom"
NEW_NODE = """\
    node {
        name: n3
        nodeid: 3
        ring0_addr: 10.10.0.3
    }
"""
ONLY_ADMIN = """
useradd -m -p '*' admin && cp -r /root/.ssh ~admin && chown -R admin ~admin/.ssh &&
echo 'admin ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/admin && rm /root/.ssh/authorized_keys
"""
"""The recipes must not need a login as root."""
IN_THE_LAB = {
    r"10\.0\.0\.": "10.10.0.",
    "fence_ipmilan": "fence_lab",
    r" ip=10\.9\S+ username=\S+ password_script=\S+": "",
}
"""The lab has other addresses, and a fence agent without parameters of its own."""


def for_the_lab(text: str) -> str:
    for pattern, replacement in IN_THE_LAB.items():
        text = re.sub(pattern, replacement, text)
    return text


class Recipe:
    """The numbered steps below a heading."""

    def __init__(self, cluster: Cluster, page: str, heading: str, shell: str = "crm") -> None:
        self.cluster, self.page, self.shell = cluster, f"docs/{page}", shell
        parsed = tokens(self.page)
        start = next(
            index
            for index, (opening, title) in enumerate(pairwise(parsed))
            if opening.type == "heading_open" and title.content == heading
        )
        self.fences: dict[int, list] = {}
        for token in parsed[start + 1 :]:
            if token.type == "heading_open":
                break
            if token.type == "list_item_open" and token.info:
                step = self.fences[int(token.info)] = []
            elif token.type == "fence":
                step.append(token)

    def type(self, *numbers: int, may_find: bool = False) -> str:
        """Types these steps, or all, and returns what they print. Each command must succeed."""
        printed = ""
        for number in numbers or self.fences:
            for node, line in self.commands(number):
                ran = node.run("bash", "-o", "pipefail", "-c", f"cd; {line}", timeout=LIMIT)
                print(f"{number}. {node.name}$ {line}\n{ran.out}{ran.err}", flush=True)
                assert ran.code in ((0, 1) if may_find else (0,)), f"{line}: {ran}"
                printed += ran.out
        return printed

    def commands(self, number: int) -> Iterator[tuple[Node, str]]:
        by_line = {block.line: block for block in blocks(self.page) if block.kind == "step"}
        for fence in self.fences[number]:
            place = STEP.match(fence.content)
            if place and place["shell"] in (None, self.shell):
                for node in self._computers(place["node"]):
                    for command in by_line[fence.map[0] + 1].commands:
                        yield node, for_the_lab(command.text)

    def _computers(self, place: str) -> list[Node]:
        if place == "the workstation":
            return [self.cluster.desk]
        return [node for node in self.cluster.nodes if place in (node.name, "every node")]

    def shows(self, phrase: str, printed: str) -> bool:
        """Whether the output has a phrase that the page quotes."""
        assert phrase in text_of(self.page)
        return phrase in " ".join(printed.split())


def install_package(node: Node) -> None:
    install(node)
    node.run("mv", "/usr/local/bin/hadoctor", "/usr/bin/hadoctor", check=True)


def status(node: Node) -> str:
    return node.run("crm_mon", "-1").out


def wait_for(text: str, node: Node) -> None:
    assert text in until(lambda: status(node), lambda out: text in out, LIMIT)


@pytest.fixture
def pair(lab: Lab) -> Iterator[Cluster]:
    with lab.cluster(**options(NGINX)) as cluster:
        for node in cluster.nodes:
            node.sh(ONLY_ADMIN, check=True)
            install_package(node)
        yield cluster


@pytest.fixture
def site(lab: Lab) -> Iterator[Cluster]:
    with production.site(lab) as cluster:
        yield cluster


def test_monitoring(site: Cluster) -> None:
    (from_outside,) = commands_of("monitoring.md", "--on")
    assert type_in(site, from_outside).code == 0

    first = site["n1"]
    folders = "/var/lib/prometheus/node-exporter /etc/nagios/nrpe.d /etc/cron.d"
    for node in site.nodes:
        install_package(node)
        node.sh(f"useradd --system nagios && mkdir -p {folders}", check=True)

    def metrics_from_cron() -> str:
        *_, user, command = first.read("/etc/cron.d/hadoctor").split(maxsplit=6)
        assert user == "root"
        first.run("rm", METRICS, check=True)
        as_cron = ("env", "-i", "PATH=/usr/bin:/bin", "HOME=/root", "sh", "-c", command)
        ran = first.run(*as_cron, timeout=LIMIT)
        assert ran.out + ran.err == "", "cron would send a mail"
        return first.run("runuser", "-u", "nobody", "cat", METRICS, check=True).out

    def state_from_the_agent() -> int:
        command = first.read("/etc/nagios/nrpe.d/hadoctor.cfg").partition("=")[2]
        return first.run("runuser", "-u", "nagios", "--", "sh", "-c", command, timeout=LIMIT).code

    healthy = 'hadoctor_health{status="healthy"} 1'
    prometheus = Recipe(site, "monitoring.md", "Prometheus")
    assert prometheus.shows(healthy, prometheus.type())
    assert healthy in metrics_from_cron()
    nagios = Recipe(site, "monitoring.md", "Nagios and Icinga")
    assert nagios.shows("HADOCTOR OK", nagios.type())
    assert state_from_the_agent() == 0
    repair = "sudo -u nagios sudo -n /usr/bin/hadoctor diagnose --fix"
    assert "password is required" in first.sh(repair).err

    site["n2"].power("off")
    wait_for("OFFLINE: [ node2 ]", first)
    # The fencing has switched it on again.
    site["n2"].power("off")
    assert 'hadoctor_node_missing{node="node2"} 1' in metrics_from_cron()
    assert state_from_the_agent() == 2
    assert type_in(site, from_outside).code == 2


def test_a_dead_fence_device(pair: Cluster) -> None:
    lost, survivor = pair.nodes
    if NGINX.active(pair) is survivor:
        NGINX.fail_over(pair)
    survivor.run("touch", DEAD, check=True)
    lost.power("off")
    wait_for("Failed Fencing Actions", survivor)
    assert not NGINX.answers(pair)

    recipe = Recipe(pair, "on-call.md", "If fencing has failed")
    assert recipe.shows("UNCLEAN (offline)", status(survivor))
    diagnosis = recipe.type(1, may_find=True)
    assert recipe.shows("fencing has failed, so nothing will start or move", diagnosis)
    for report in (diagnosis, survivor.hadoctor("why", "nginx").out):
        assert recipe.shows("stonith_admin --confirm n1", report)
    assert not NGINX.answers(pair)
    assert recipe.type(4) == ""
    assert until(lambda: NGINX.answers(pair), bool, LIMIT)
    assert re.search(r"services: .* on n2", recipe.type(5, may_find=True))
    assert (
        'delegate="a human"' in survivor.run("crm_mon", "--output-as=xml", "--fence-history=3").out
    )

    wait_for("fence-n1 start on n2", survivor)
    afterwards = Recipe(pair, "on-call.md", "Afterwards")
    survivor.run("rm", DEAD, check=True)
    afterwards.type(2, 3)
    lost.power("on")
    assert afterwards.shows("ready", afterwards.type(5))
    assert pair.sound() == []
    assert "Failed" not in status(survivor)


def admit_only_members(node: Node) -> None:
    node.sh(
        "ufw delete allow 5404:5405/udp && for ip in 10.10.0.1 10.10.0.2;"
        " do ufw allow from $ip to any port 5405 proto udp; done",
        timeout=LIMIT,
        check=True,
    )


def prepare(cluster: Cluster) -> None:
    new = cluster["n3"]
    as_debian_installs_it(new)
    new.sh("systemctl disable --now apache2 && rm -r /var/www/html", timeout=LIMIT, check=True)
    recipe = Recipe(cluster, "nodes.md", "Prepare the machine")
    recipe.type(1, may_find=True)
    recipe.type(3, 4)
    hosts = "".join(f"{node.address()} {node.name}\n" for node in cluster.nodes)
    for node in (*cluster.nodes, cluster.desk):
        node.write("/etc/hosts", f"127.0.0.1 localhost\n{hosts}")
    recipe.type(5, 6, 8)


def add(cluster: Cluster, shell: str) -> None:
    first = cluster["n1"]
    recipe = Recipe(cluster, "nodes.md", "Add it to the cluster", shell)
    by_hand = Recipe(cluster, "nodes.md", "Join manually")
    recipe.type(1)
    conf = first.read(CONF).replace("    two_node: 1\n", "")
    conf = conf.replace("}\n\nquorum", f"{NEW_NODE}}}\n\nquorum")
    cluster.desk.write("/root/new.conf", conf)
    report = by_hand.type(1)
    assert by_hand.shows("A reload will apply the change.", report)
    by_hand.type(2)
    assert "n3" in first.run("corosync-cmapctl", "nodelist.node.2.name").out
    by_hand.type(3, 4)
    wait_for("Online: [ n1 n2 n3 ]", first)
    assert recipe.shows("Online: [ n1 n2 n3 ]", recipe.type(3))
    recipe.type(4, 5, 6)


def export_to_git(cluster: Cluster, shell: str) -> None:
    name = "cluster.crm" if shell == "crm" else "cluster.xml"
    sh(
        cluster.desk,
        "git config --global user.name admin; git config --global user.email a@example.org",
        f"git init /root/lb; cd /root/lb; hadoctor show files {name} --on admin@n1,admin@n2 -o .",
        "git add .; hadoctor check --write-baseline hadoctor-baseline.json --pre-commit",
        "git add .; git commit -m Import",
    )


def adopt_in_git(cluster: Cluster) -> None:
    """The hook must pass, and no drift may be left."""
    steps = Recipe(cluster, "git.md", "Adopt a change of the cluster").commands(1)
    sh(
        cluster.desk,
        "cd /root/lb",
        *(line for _, line in steps),
        "hadoctor check --baseline hadoctor-baseline.json --pre-commit",
        "grep -q fence-n3 cluster.*",
        "hadoctor plan . --on admin@n1,admin@n2,admin@n3 --fail-on change",
    )


def replace(cluster: Cluster) -> None:
    first = cluster["n1"]
    recipe = Recipe(cluster, "nodes.md", "Add it to the cluster")
    recipe.type(1)
    Recipe(cluster, "nodes.md", "Join manually").type(3, 4)
    wait_for("Online: [ n1 n2 n3 ]", first)
    assert recipe.shows("Online: [ n1 n2 n3 ]", recipe.type(3))
    # The lab's fence agent has no address to change.
    update = ("--set-parameter", "pcmk_reboot_timeout", "--parameter-value", "70s")
    first.run("crm_resource", "--resource", "fence-n3", *update, timeout=LIMIT, check=True)
    assert "nginx" not in recipe.type(5, may_find=True)
    recipe.type(6)


def check_the_new_node(cluster: Cluster) -> None:
    recipe = Recipe(cluster, "nodes.md", "Test the new node")
    assert recipe.shows("ready", recipe.type(1))
    assert cluster.sound() == []
    recipe.type(2, may_find=True)
    boot = cluster["n3"].pid
    ((_, drill),) = recipe.commands(3)
    assert type_in(cluster, drill).code == 0
    recipe.type(4, 5)
    assert cluster["n3"].pid not in (boot, None)
    assert cluster.sound() == []


@pytest.mark.parametrize("shell", ["crm", "pcs"])
def test_add_and_replace_a_node(lab: Lab, shell: str) -> None:
    layout = options(NGINX) | {"nodes": 3, "spare": True, "links": 1, "firewall": "ufw"}
    with lab.cluster(**layout) as cluster:
        first, second, new = cluster.nodes
        install(cluster.desk)
        for node in cluster.nodes:
            node.sh(ONLY_ADMIN, check=True)
            admit_only_members(node)
        export_to_git(cluster, shell)
        logs = executed.logs(cluster)
        with Client(cluster) as client:
            prepare(cluster)
            add(cluster, shell)
            adopt_in_git(cluster)
            check_the_new_node(cluster)
            # The steps of a replacement are the same for both shells.
            if shell == "crm":
                wipe = "systemctl stop pacemaker corosync; rm -r /etc/corosync/* /var/lib/*/cib/*"
                new.sh(wipe, timeout=LIMIT, check=True)
                prepare(cluster)
                replace(cluster)
                check_the_new_node(cluster)
        actions = executed.actions_between(logs, executed.logs(cluster))
        assert [action for action in actions if action.subject.startswith("nginx")] == []
        assert client.rebooted == ["n3"]
        assert client.without_page < NOTICEABLE

        for old in (first, second):
            old.run("crm_standby", "--node", old.name, "--update", "on", check=True)
        first.run("crm_resource", "--wait", timeout=LIMIT, check=True)
        assert NGINX.active(cluster) is new
        assert until(lambda: NGINX.answers(cluster), bool)
