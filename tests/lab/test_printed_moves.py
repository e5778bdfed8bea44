"""A printed step that moves a service stops unless the service can move."""

from __future__ import annotations

import re

import pexpect
import pytest

from hadoctor.facts.node.shell import Shell

from .administrator import sh
from .by_hand import install
from .cluster import Cluster
from .fixtures import lab
from .inside import ENVIRONMENT
from .lab import Lab
from .node import Node
from .polling import until
from .services import NGINX, REDIS, options
from .terminal import COMMAND_ROW

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
LIMIT = 120.0
SETTLE = "crm_resource --wait"


def fence_test(cluster: Cluster) -> list[str]:
    """Disables fencing, and returns the commands that hadoctor prints to test it."""
    first = cluster.nodes[0]
    for node in cluster.nodes:
        install(node)
    sh(first, "crm_attribute --name stonith-enabled --update false", SETTLE)
    said = first.hadoctor("diagnose", "--all", "--select", "FEN")
    print(said.out)
    rows = map(COMMAND_ROW.match, said.out.partition("test the existing")[2].splitlines())
    commands = list(dict.fromkeys(row[1] for row in rows if row))
    assert sum("stonith_admin --reboot" in command for command in commands) == 2
    return commands


def reset_of(node: Node, commands: list[str]) -> str:
    return next(command for command in commands if command.endswith(f"--reboot {node.name}"))


def paste(node: Node, *commands: str) -> str:
    """Runs all commands on a terminal, whether or not they fail. The user agrees to everything."""
    program, *words = [*node.enter(), "bash", "-c", "\n".join(commands)]
    sent = ""
    with pexpect.spawn(program, words, env=ENVIRONMENT, encoding="utf-8", timeout=LIMIT) as shell:
        while shell.expect([r"\[y/N\] ", pexpect.EOF]) == 0:
            sent += shell.before + shell.after
            shell.sendline("y")
        sent += shell.before
    print(f"{node.name}$", *commands, sent, sep="\n", flush=True)
    return sent


def test_the_fence_test_does_not_reset_the_only_working_node(lab: Lab) -> None:
    with lab.cluster(**options(NGINX) | {"links": 1}) as cluster:
        active, passive = NGINX.active(cluster), NGINX.standby(cluster)
        commands, boot = fence_test(cluster), active.pid
        good = passive.read(NGINX.config)
        passive.write(NGINX.config, f"{good}nonsense\n")

        assert "nginx.conf" in paste(passive, reset_of(active, commands))
        assert (active.pid, NGINX.active(cluster)) == (boot, active)

        # Without SSH, only the move shows the fault. A reset of the passive node would do no harm.
        passive.run("systemctl", "stop", "ssh", check=True)
        others = (command for command in commands if command != reset_of(passive, commands))
        paste(active, *others)
        assert (active.pid, NGINX.active(cluster)) == (boot, active)
        assert NGINX.answers(cluster)

        passive.write(NGINX.config, good)
        sh(passive, "systemctl start ssh", "crm_resource --cleanup", SETTLE)
        sh(passive, "crm_attribute --name stonith-enabled --update false", SETTLE)
        paste(passive, reset_of(active, commands))
        assert active.pid != boot
        assert NGINX.answers(cluster)
        cluster.wait_sound(LIMIT)


def test_the_fence_test_does_not_promote_a_replica_whose_link_is_down(lab: Lab) -> None:
    with lab.cluster(**options(REDIS) | {"links": 1}) as cluster:
        primary, replica = REDIS.active(cluster), REDIS.standby(cluster)
        commands, boot = fence_test(cluster), primary.pid
        REDIS.ask(cluster, "CONFIG SET masterauth wrong", replica)
        REDIS.ask(cluster, "CLIENT KILL TYPE master", replica)
        assert REDIS.write(cluster, "4711")
        assert "master_link_status:down" in REDIS.ask(cluster, "INFO replication", replica).out

        paste(replica, reset_of(primary, commands))
        assert (primary.pid, REDIS.active(cluster)) == (boot, primary)
        assert "4711" in REDIS.read(cluster)


@pytest.mark.exhaustive
def test_no_transient_value_outlasts_the_printed_commands(lab: Lab) -> None:
    with lab.cluster(pacemaker=True, fencing=False) as cluster:
        one = cluster.nodes[0]

        def is_in_standby(expected: bool) -> bool:
            def look() -> bool:
                return bool(re.search(r"Node n2: standby", one.run("crm_mon", "-1").out))

            return until(look, lambda seen: seen is expected, 10)

        for begin in ("crm node standby n2 reboot", "crm_standby -N n2 -l reboot -v on"):
            sh(one, begin)
            assert is_in_standby(True)
            sh(one, *Shell.CRM.end_transient("n2", "standby"))
            assert not is_in_standby(False)

            sh(one, begin)
            assert is_in_standby(True)
            sh(one, "crm node online n2")
            assert 'name="standby" value="off"' in one.run("cibadmin", "-Q", "-o", "status").out
            sh(one, Shell.CRM.standby("n2"))
            assert is_in_standby(True)
            sh(one, Shell.CRM.online("n2"))
            assert not is_in_standby(False)

        sh(one, Shell.CRM.standby("n2"), Shell.CRM.online("n2"))
