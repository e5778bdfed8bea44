"""The manual's patch day on the production site: four commands for each node, typed at the workstation.
If the drill fails or the workstation vanishes, the node comes back."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from . import production
from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT
from .node import Node
from .polling import until
from .production import ADMIN, PASSWORD, host
from .services import NGINX
from .test_drill import configuration
from .workstation import commands_of, type_in

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
CONNECTION_CLOSED = 255
SETTINGS = "/etc/corosync/hadoctor.toml"
REQUEST = f"""\
[services.shop]
resources = ["{NGINX.resource}"]
request = ["curl", "-fsS", "-H", "Host: shop.example.org", "http://{{address}}/health"]
"""


@pytest.fixture(scope="module")
def site(lab: Lab) -> Iterator[Cluster]:
    with production.site(lab, boot_ids=True) as cluster:
        yield cluster


@pytest.fixture(autouse=True)
def _idle(site: Cluster) -> None:
    site["n1"].run("crm_resource", "--wait", timeout=LIMIT, check=True)


def commands_for(node: Node) -> list[str]:
    lines = [
        *commands_of("maintenance.md", "--keep-standby"),
        *commands_of("maintenance.md", "reboot"),
    ]
    return [line.replace("node1", host(node)).replace("@n1 ", f"@{node.name} ") for line in lines]


def is_on_standby(node: Node) -> bool:
    return f"{host(node)}: standby" in node.run("crm_mon", "-1", check=True).out


def logged_drills(node: Node) -> list[tuple[str, str, str]]:
    """Returns the fields `result`, `user` and `drill` of each standby in the node's system log."""
    log = node.sh("journalctl --sync; journalctl -t hadoctor -o cat", check=True).out
    print(log)
    assert PASSWORD not in log
    return re.findall(r'id="\S+" result="(.*)" user="(.*)" title=".*standby.* drill="(.*)"', log)


def patch(site: Cluster, node: Node) -> None:
    empty, stop, reboot, wait = commands_for(node)
    booted = node.pid
    assert (type_in(site, empty).code, is_on_standby(node)) == (0, True)
    assert (type_in(site, stop).code, NGINX.answers(site)) == (0, True)
    assert type_in(site, reboot).code in (0, CONNECTION_CLOSED)
    assert type_in(site, wait).code == 0
    assert node.pid not in (None, booted)
    assert (is_on_standby(node), NGINX.answers(site)) == (False, True)


def test_a_node_is_only_emptied_if_the_other_one_serves(site: Cluster) -> None:
    production.set_sudo(site, needs_password=True)
    first, second = NGINX.active(site), NGINX.standby(site)
    empty = commands_for(first)[0]
    earlier = len(logged_drills(first))
    # Nothing that is compared between the nodes shows this.
    second.sh("cd /var/www/html; mv index.html index.php; rm -f index.nginx*", check=True)
    try:
        assert (type_in(site, empty).code, is_on_standby(first)) == (1, False)
        assert (NGINX.active(site), NGINX.answers(site)) == (first, True)
    finally:
        second.sh("cd /var/www/html; mv index.php index.html", check=True)
    assert (type_in(site, empty).code, is_on_standby(first)) == (0, True)
    assert (NGINX.active(site), NGINX.answers(site)) == (second, True)
    first.sh(f"crm_attribute -N {host(first)} -n standby --lifetime reboot --delete", check=True)
    logged = [("rolled back", ADMIN, "failed"), ("done", ADMIN, "passed")]
    assert logged_drills(first)[earlier:] == logged


@pytest.fixture
def only_server(site: Cluster) -> Iterator[Node]:
    """The active node, which alone has the page that the site's request asks for."""
    production.set_sudo(site, needs_password=False)
    active = NGINX.active(site)
    active.write("/var/www/html/health", "ok\n")
    for node in site.nodes:
        node.write(SETTINGS, REQUEST, 0o600)
    yield active
    for node in site.nodes:
        node.run("rm", "-f", SETTINGS, "/var/www/html/health", check=True)
    active.sh(f"crm_attribute -N {host(active)} -n standby --lifetime reboot --delete", check=True)


def test_no_node_is_emptied_without_the_sites_request(site: Cluster, only_server: Node) -> None:
    refused = type_in(site, commands_for(only_server)[0])
    assert (refused.code, is_on_standby(only_server)) == (1, False)
    assert NGINX.active(site) == only_server
    assert SETTINGS in refused.out.replace("\n", "")


def test_a_script_stops_no_node_if_the_request_is_refused(site: Cluster, only_server: Node) -> None:
    site.desk.write("/etc/shop.toml", REQUEST)
    name = host(only_server)
    question = f"hadoctor plan --stop {name} --on {ADMIN}@n1,{ADMIN}@n2 --config /etc/shop.toml"
    answer = site.desk.sh(f"{question} --format json", timeout=LIMIT)
    *moves, check, _ = (
        step["command"] for step in json.loads(answer.out)["stop"]["commands"]["stop"]
    )
    for command in moves:
        only_server.sh(command, timeout=LIMIT, check=True)
    computer = site.desk if check.startswith("hadoctor") else only_server
    assert computer.sh(check, timeout=LIMIT).code == 1
    NGINX.active(site).write("/var/www/html/health", "ok\n")
    computer.sh(check, timeout=LIMIT, check=True)


@pytest.mark.parametrize("mishap", ["link cut", "killed"])
def test_the_nodes_end_a_drill_if_the_workstation_vanishes(site: Cluster, mishap: str) -> None:
    production.set_sudo(site, needs_password=False)
    node = NGINX.active(site)
    before = configuration(node)
    earlier = len(logged_drills(node))
    # This drill would keep the standby if it came to its end.
    command = f"echo $$ > /run/drill.pid; exec {commands_for(node)[0]} --yes"
    with ThreadPoolExecutor() as pool:
        drill = pool.submit(site.desk.sh, command, timeout=LIMIT)
        until(lambda: drill.done() or is_on_standby(node), bool, LIMIT)
        assert not drill.done(), drill.result()
        try:
            if mishap == "killed":
                site.desk.sh("kill -KILL $(cat /run/drill.pid)", check=True)
            else:
                site.switch.cut(site.desk.name)
            assert until(lambda: not is_on_standby(node), bool, 60)
            ended = drill.result()
        finally:
            site.switch.heal()
    print(ended.out, ended.err)
    assert ended.code != 0
    assert "Traceback" not in ended.err
    site.wait_sound(LIMIT)
    assert NGINX.answers(site)
    assert configuration(node) == before
    assert logged_drills(node)[earlier:] == [("rolled back", ADMIN, "aborted")]


@pytest.mark.exhaustive
def test_four_commands_for_each_node(site: Cluster) -> None:
    production.set_sudo(site, needs_password=True)
    for node in (NGINX.active(site), NGINX.standby(site)):
        patch(site, node)
    assert site.sound() == []
