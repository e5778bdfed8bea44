"""Outages for which hadoctor once knew the right step, and printed a worse one.

The user pastes the rows of the last line as they stand, and checks a condition first."""

from __future__ import annotations

import json
import re
import shlex

import pytest

from . import tutorial
from .administrator import in_a_script, sh
from .cluster import Cluster
from .failed_resources import await_failure, set_meta
from .fixtures import lab
from .lab import Lab
from .layout import everywhere
from .node import Node
from .obedient import last_line, run_line, steps_in
from .polling import until
from .service_faults import BY_NAME, failed
from .services import APACHE, LIMIT, MARIADB, NGINX, options, settle
from .terminal import Session, no_to

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
FIX = "hadoctor diagnose --fix"
WAIT = "crm_resource --wait"


def ending(screen: Session) -> str:
    return " ".join(" ".join(last_line(screen.rows)).split())


def commands(cluster: Cluster, node: Node, screen: Session) -> list[tuple[Node, str]]:
    steps = steps_in(last_line(screen.rows), cluster, node.name)
    return [(cluster[step.nodes[0]], step.command) for step in steps if step.command]


def test_all_workers_that_are_left_over_are_ended_at_once(lab: Lab) -> None:
    with lab.cluster(**options(NGINX)) as cluster:
        old = NGINX.active(cluster)
        sh(old, "kill -9 $(cat /run/nginx.pid)")
        assert until(lambda: NGINX.nodes(cluster, "Started") not in ([], [old]), bool, LIMIT)
        settle(cluster)
        assert len(old.sh("pidof nginx").out.split()) > 1

        ((node, command),) = commands(cluster, old, run_line(old, FIX))
        run_line(node, command)
        assert until(lambda: old.sh("pidof nginx").code, bool, 10)
        run_line(old, FIX)
        assert not failed(cluster, old)
        NGINX.fail_over(cluster)


def test_a_disabled_fence_device_is_started_and_nothing_is_confirmed(lab: Lab) -> None:
    with lab.cluster(**options(NGINX)) as cluster:
        lost, survivor = NGINX.active(cluster), NGINX.standby(cluster)
        sh(survivor, *(set_meta(f"fence-n{n}", "target-role", "Stopped") for n in (1, 2)), WAIT)
        lost.power("off")
        sh(survivor, "until crm_mon -1 | grep -q UNCLEAN; do sleep 1; done", "sleep 5")

        assert "--confirm" not in ending(run_line(survivor, "hadoctor diagnose"))
        screen = run_line(survivor, FIX)
        assert f"will then power off {lost.name}, even if it is only cut off" in ending(screen)
        assert "--confirm" in screen.text
        assert "--confirm" not in ending(screen)
        for node, command in commands(cluster, survivor, screen):
            run_line(node, command)
        assert until(lambda: NGINX.answers(cluster), bool, LIMIT)


def test_one_node_returns_from_a_power_cut(lab: Lab) -> None:
    with lab.cluster(**options(NGINX)) as cluster:
        one, two = cluster.nodes
        for node in cluster.nodes:
            node.power("off")
        one.power("on")
        one.wait_booted()
        sh(one, "until crm_mon -1 | grep -q 'WITHOUT quorum'; do sleep 1; done")

        screen = run_line(one, FIX)
        assert re.search(r"cause: [^:]*wait_for_all", screen.text)
        assert not re.search("ping|tcpdump|cksum", screen.text)
        assert "check its cable" in ending(screen)
        assert two.pid is None, "the condition of the way out"
        for _, command in commands(cluster, one, screen):
            if not command.startswith("hadoctor"):
                run_line(one, command)
        assert until(lambda: NGINX.answers(cluster), bool, LIMIT)


def test_an_outage_does_not_slide_into_advice(lab: Lab) -> None:
    lab.close()
    cluster = tutorial.shared_web_site(lab)
    one, two = cluster.nodes
    # Only the node that is on standby has that card, so hadoctor does not remove the setting itself.
    sh(one, "ip link add ens99 type veth", "ip link set ens99 up")
    sh(one, f"crm_attribute --node {one.uname} --name standby --update on", WAIT)
    sh(one, "crm_resource -r virtual_public_ip -p nic -v ens99", WAIT)
    assert not NGINX.answers(cluster)

    screen = run_line(two, f"sudo {FIX}", no_to("standby"), as_admin=True)
    edit, check = (command for _, command in commands(cluster, two, screen))
    assert run_line(two, edit, as_admin=True).code == 0
    assert until(lambda: NGINX.answers(cluster), bool, LIMIT)
    assert not run_line(two, check, as_admin=True).about_changes
    sh(one, "crm_attribute --name no-quorum-policy --query | grep -q ignore")
    cluster.close()


def test_an_error_from_before_the_correction_is_called_old(lab: Lab) -> None:
    with lab.cluster(**options(MARIADB)) as cluster:
        one, folder = MARIADB.active(cluster), f"{MARIADB.directory}/mysql"
        sh(one, f"chown root {folder}", "pkill mariadbd || pkill mysqld")
        for node in cluster.nodes:
            await_failure(cluster, node, "mariadb")

        assert len(run_line(one, FIX).about_changes) <= 1
        settle(cluster)
        (mounted,) = (node for node in cluster.nodes if node.sh(f"test -d {folder}").code == 0)
        sh(mounted, f"chown mysql {folder}")
        screen = run_line(mounted, FIX)
        assert MARIADB.answers(cluster)
        assert "belongs to" not in ending(screen).partition("older than the retry")[0]


def test_the_fix_for_a_status_page_names_its_handler(lab: Lab) -> None:
    with lab.cluster(**options(APACHE)) as cluster:
        one, conf = APACHE.active(cluster), "/etc/apache2/mods-available/status.conf"
        sh(one, "crm_resource -r apache --meta -p migration-threshold -v 1", WAIT)
        other = APACHE.standby(cluster)
        sh(other, f"sed -i s/SetHandler/#SetHandler/ {conf}")
        sh(one, f"crm_resource --move -r apache-group --node {other.name}")
        await_failure(cluster, other, "apache")

        advice = ending(run_line(one, FIX, no_to("Clear|Try")))
        assert "SetHandler server-status" in advice
        assert "access log" in advice
        sh(other, f"sed -i s/#SetHandler/SetHandler/ {conf}")
        assert "has changed since" in run_line(other, "hadoctor diagnose").text


def test_a_script_that_follows_next_comes_to_an_end(lab: Lab) -> None:
    with lab.cluster(**options(NGINX)) as cluster:
        one, typo = cluster["n1"], BY_NAME["nginx-typo"]
        everywhere(cluster, str(typo.make))
        everywhere(cluster, "pkill nginx || true")
        for node in cluster.nodes:
            await_failure(cluster, node, "nginx")
        sh(cluster["n2"], str(typo.undo))

        command, seen, left_out = "hadoctor diagnose --all", [], []
        while command.startswith("hadoctor diagnose"):
            is_repaired = any("--approve" in earlier for earlier, _ in seen)
            assert (command, is_repaired) not in seen, "a circle"
            seen.append((command, is_repaired))
            words = shlex.split(command)[1:]
            if "--fix" in words and {"--dry-run", "--approve"}.isdisjoint(words):
                words += ["--fix-cluster", "--yes", "--allow", "failover"]
            summary = json.loads(in_a_script(one, *words, "--format", "json-summary").out)
            command = summary["next"]["command"]
            left_out += summary.get("left_out", ())
        assert [item["why"] for item in left_out] == [
            "it needs a terminal without --yes, or an approved plan",
            "this is a dry run",
        ]
        assert NGINX.answers(cluster)
