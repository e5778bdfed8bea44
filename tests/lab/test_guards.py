"""`--fix-cluster` on clusters whose nodes cannot simply restart: with a quorum device, with SBD but
no disk, with DLM, or with Proxmox VE."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from tests.required import require

from . import qnetd
from .cluster import Cluster
from .cluster_files import corosync_conf
from .faults import CONF, KEY
from .fixtures import lab
from .from_outside import (
    LIMIT,
    OTHER_PORT,
    PLAN,
    START,
    STOP,
    Repaired,
    harmless,
    on_all,
    repair,
    undo,
)
from .lab import Lab
from .plan import DESK, Plan, four
from .polling import until
from .test_proxmox import TOTEM

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
IN_TURN = ("--yes", "--allow", "failover")
"""Everything but a stop of all nodes."""
SBD = "/etc/default/sbd"
DEVICE = f"""\
    device {{
        model: net
        votes: 1
        net {{
            host: {four(DESK, 0)}
            tls: off
        }}
    }}
"""
CONTROLD = """\
#!/bin/sh
case $1 in
start) setsid -f /usr/local/bin/dlm_controld infinity > /dev/null 2>&1 ;;
stop) while pkill -x dlm_controld; do sleep 1; done ;;
monitor) pgrep -x dlm_controld || exit 7 ;;
*) exec /usr/lib/ocf/resource.d/pacemaker/Dummy "$@" ;;
esac
"""
"""The kernel has no DLM, so the daemon only has its name."""
DLM = '<clone id="locks"><primitive id="dlm" class="ocf" provider="pacemaker" type="controld"/></clone>'


def daemons(cluster: Cluster, name: str) -> list[str]:
    return [node.run("pidof", name).out for node in cluster.nodes]


def all_new(before: list[str], after: list[str]) -> bool:
    return all(old and new and old != new for old, new in zip(before, after, strict=True))


def has_votes(cluster: Cluster, votes: int) -> None:
    wanted = f"Total votes:      {votes}"
    for node in cluster.nodes:
        status = until(
            lambda node=node: node.run("corosync-quorumtool", "-s").out, lambda said: wanted in said
        )
        assert wanted in status


@contextmanager
def with_a_device(lab: Lab) -> Iterator[Cluster]:
    """Its server runs on the desk."""
    require(qnetd.why_not())
    conf = corosync_conf(Plan(links=2)).replace("    two_node: 1\n", DEVICE)
    with lab.cluster(**PLAN, files={CONF: conf}) as cluster:
        cluster.desk.sh("mkdir -p /run/corosync-qnetd; corosync-qnetd -s off", check=True)
        on_all(cluster, "systemctl enable --now corosync-qdevice")
        has_votes(cluster, 3)
        yield cluster


def without_the_server(cluster: Cluster) -> None:
    cluster.desk.run("pkill", "-x", "corosync-qnetd", check=True)
    has_votes(cluster, 2)


def with_sbd(cluster: Cluster, timeout: int) -> None:
    """No node has a watchdog; sbd can be told to work without one."""
    settings = f"SBD_WATCHDOG_DEV=/dev/null\nSBD_OPTS=-R\nSBD_WATCHDOG_TIMEOUT={timeout}\n"
    for node in cluster.nodes:
        node.write(SBD, f"SBD_PACEMAKER=yes\nSBD_SYNC_RESOURCE_STARTUP=yes\n{settings}")
    on_all(cluster, "systemctl enable sbd")


def waits_for_sbd(cluster: Cluster, seconds: int) -> None:
    cluster.wait_sound(120)
    for name, value in (
        ("stonith-timeout", 6 * seconds // 5),
        ("stonith-watchdog-timeout", seconds),
    ):
        cluster["n1"].sh(f"crm_attribute --name {name} --update {value}s", check=True)


def timeouts(cluster: Cluster) -> set[str]:
    """Those in the files of SBD, and that of Pacemaker."""
    own = f"grep ^SBD_WATCHDOG_TIMEOUT {SBD}"
    waits = "crm_attribute --name stonith-watchdog-timeout --query --quiet"
    return {node.sh(one).out.strip() for node in cluster.nodes for one in (own, waits)}


def refusal(cluster: Cluster, *options: str) -> str:
    """What a run says that must restart nothing."""
    before = daemons(cluster, "corosync")
    command = ("diagnose", "--on", "n1", "--fix-cluster", *IN_TURN, *options)
    ran = cluster.desk.hadoctor(*command, timeout=LIMIT)
    print(ran.out, ran.err)
    assert (ran.code, daemons(cluster, "corosync")) == (1, before)
    return ran.out + ran.err


def on_standby_in_turn(done: Repaired) -> None:
    harmless(done)
    assert done.states == ["done"]
    assert "putting n1 in standby" in done.ran.err
    assert "maintenance mode" not in done.ran.err


def test_a_rolling_restart_needs_the_vote_of_the_device(lab: Lab) -> None:
    with with_a_device(lab) as cluster:
        before = daemons(cluster, "corosync")
        on_all(cluster, OTHER_PORT)
        done = repair(cluster, *IN_TURN)
        harmless(done)
        assert (done.states, all_new(before, daemons(cluster, "corosync"))) == (["done"], True)
        has_votes(cluster, 3)
        cluster.wait_sound(60)

        without_the_server(cluster)
        on_all(cluster, f"sed -i s/5600/5700/ {CONF}")
        # Without --select, the change would wait until the device is back.
        assert "needs --stop-cluster lab" in refusal(cluster, "--select", "RUN061")


def test_sbd_without_disks_gets_time_for_the_device(lab: Lab) -> None:
    with with_a_device(lab) as cluster:
        with_sbd(cluster, 30)
        on_all(cluster, STOP, f"{START} corosync-qdevice")
        waits_for_sbd(cluster, 60)
        has_votes(cluster, 3)
        before = daemons(cluster, "sbd")
        on_standby_in_turn(repair(cluster, *IN_TURN))
        assert all_new(before, daemons(cluster, "sbd"))
        assert timeouts(cluster) == {"SBD_WATCHDOG_TIMEOUT=35", "70"}
        cluster.wait_sound(60)
        has_votes(cluster, 3)

        without_the_server(cluster)
        before, refused = daemons(cluster, "corosync"), undo(cluster)
        assert "would lose quorum: 1 of 2 required votes" in refused.out + refused.err
        assert (refused.code, daemons(cluster, "corosync")) == (5, before)
        assert timeouts(cluster) == {"SBD_WATCHDOG_TIMEOUT=35", "70"}


def test_sbd_without_disks_gets_one_timeout(lab: Lab) -> None:
    with lab.cluster(**PLAN, nodes=3) as cluster:
        with_sbd(cluster, 25)
        cluster["n2"].sh(f"sed -i s/=25/=20/ {SBD}", check=True)
        on_all(cluster, STOP, START)
        waits_for_sbd(cluster, 40)
        before = daemons(cluster, "sbd")
        done = repair(cluster, *IN_TURN)
        harmless(done)
        assert (done.states, "putting n2 in standby" in done.ran.err) == (["done"], True)
        assert timeouts(cluster) == {"SBD_WATCHDOG_TIMEOUT=25", "50"}
        restarted = [old != new for old, new in zip(before, daemons(cluster, "sbd"), strict=True)]
        assert restarted == [False, True, False]
        cluster.wait_sound(60)

        assert undo(cluster).code == 0
        assert timeouts(cluster) == {"SBD_WATCHDOG_TIMEOUT=25", "SBD_WATCHDOG_TIMEOUT=20", "40s"}
        cluster.wait_sound(60)


def test_dlm_stops_before_corosync(lab: Lab) -> None:
    with lab.cluster(**PLAN) as cluster:
        one = cluster["n1"]
        for node in cluster.nodes:
            node.write("/usr/lib/ocf/resource.d/pacemaker/controld", CONTROLD, 0o755)
        on_all(cluster, "cp /bin/sleep /usr/local/bin/dlm_controld", OTHER_PORT)
        one.run("/usr/lib/ocf/resource.d/pacemaker/controld", "start", check=True)
        said = refusal(cluster)
        assert ("DLM runs on n1 outside Pacemaker" in said, "systemctl stop" in said) == (
            True,
            False,
        )

        one.sh("crm_attribute --name no-quorum-policy --update freeze", check=True)
        create = f"cibadmin --create --scope resources --xml-text '{DLM}' && crm_resource --wait"
        one.sh(create, check=True, timeout=120)
        before = daemons(cluster, "dlm_controld")
        on_standby_in_turn(repair(cluster, *IN_TURN))
        cluster.wait_sound(60)
        assert all_new(before, daemons(cluster, "dlm_controld"))


def test_proxmox_keeps_its_procedures(lab: Lab) -> None:
    """The nodes only have its files, and its way to store host keys."""
    files = {CONF: corosync_conf(Plan()).replace("totem {", TOTEM)}
    with lab.cluster(full=True, ssh=True, chrony=True, files=files) as cluster:
        one, two = cluster.nodes
        for node in cluster.nodes:
            node.write("/usr/bin/pmxcfs", "", 0o755)
            node.write("/usr/sbin/ha-manager", "#!/bin/sh\necho quorum OK\n", 0o755)
        keys = 'sed -n "s/^$n,[^ ]*/$n/p" ~/.ssh/known_hosts > /etc/pve/nodes/$n/ssh_known_hosts'
        on_all(
            cluster,
            f"for n in n1 n2; do mkdir -p /etc/pve/nodes/$n; {keys}; done; rm ~/.ssh/known_hosts",
            f"sed -i '/linknumber/a mcastport: 5600' {CONF}; cp {CONF} /etc/pve",
        )
        two.run("chmod", "644", KEY, check=True)
        before = daemons(cluster, "corosync")

        everything = ("--fix-cluster", *IN_TURN, "--stop-cluster", "lab")
        ran = one.hadoctor("diagnose", "--all", *everything, timeout=LIMIT)
        print(ran.out, ran.err)
        assert two.run("stat", "-c", "%a", KEY).out == "400\n"
        assert ("decide which is right" in ran.out, ran.code) == (True, 1)
        assert daemons(cluster, "corosync") == before
