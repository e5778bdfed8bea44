"""A user who only does what hadoctor says ends the outage of a failed resource. The cause is either gone
then, or hadoctor still names it."""

from __future__ import annotations

import json
import re

import pytest

from . import executed, qnetd
from .administrator import sh, with_a_saved_plan
from .client import reaches
from .cluster import Cluster
from .everyday import KNET
from .failed_resources import await_failure, fail_to_mount_once
from .faults import CONF
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT, Layout, built, everywhere
from .mending import VALIDATOR
from .mishaps import RELOAD, START, STOP, edit
from .node import Node
from .obedient import Cause, InWords, obey
from .plan import FLOATING
from .polling import until
from .service_faults import BY_NAME, failed
from .services import HAPROXY, MARIADB, NGINX, Service, options
from .test_dead_ends import FIX, PAIR, serves
from .test_dormant_differences import boots, with_address

__all__ = ["lab"]
pytestmark = pytest.mark.lab
WAIT = "crm_resource --wait"
MAPS = "srv-maps.mount"
MAPS_UNIT = "[Mount]\nWhat=tmpfs\nWhere=/srv/maps\nType=tmpfs\nOptions=uid={owner}\n"


def pair_with(lab: Lab, service: Service) -> Cluster:
    return lab.cluster(**options(service) | {"links": 1})


def standby(node: Node) -> str:
    return f"crm_standby --node {node.name} --update on"


def is_on_standby(node: Node) -> bool:
    return node.sh("crm_standby --query --quiet", check=True).out.strip() == "on"


def test_a_cause_that_remains_on_the_other_node_is_not_forgotten(lab: Lab) -> None:
    with pair_with(lab, HAPROXY) as cluster:
        sound, broken = HAPROXY.active(cluster), HAPROXY.standby(cluster)
        for node, owner in ((sound, "0"), (broken, "maps")):
            node.write(f"/etc/systemd/system/{MAPS}", MAPS_UNIT.format(owner=owner))
            sh(node, "mkdir -p /etc/systemd/system/haproxy.service.d")
            needs = f"[Unit]\nRequires={MAPS}\nAfter={MAPS}\n"
            node.write("/etc/systemd/system/haproxy.service.d/maps.conf", needs)
            sh(node, "systemctl daemon-reload")
        sh(sound, standby(sound))
        await_failure(cluster, broken, HAPROXY.resource)

        cause = Cause(re.escape(MAPS), lambda: broken.sh("id maps").code != 0)
        obey(cluster, sound, lambda: HAPROXY.answers(cluster), cause=cause, first=FIX)
        assert failed(cluster, broken)
        assert sound.hadoctor("plan", "--stop", sound.name, "--all").code != 0


@pytest.mark.exhaustive
def test_a_cleanup_that_is_the_whole_cure_spares_the_standby(lab: Lab) -> None:
    with pair_with(lab, MARIADB) as cluster:
        resting, repaired = MARIADB.active(cluster), MARIADB.standby(cluster)
        fail_to_mount_once(cluster, repaired, standby(resting))
        obey(cluster, resting, lambda: MARIADB.answers(cluster), first=FIX)
        assert MARIADB.active(cluster) is repaired
        assert is_on_standby(resting)


@pytest.mark.exhaustive
def test_no_cleanup_while_the_service_rejects_its_configuration(lab: Lab) -> None:
    typo = BY_NAME["nginx-typo"]
    with pair_with(lab, NGINX) as cluster:
        everywhere(cluster, str(typo.make))
        cluster["n1"].sh("crm_resource --restart --resource nginx", timeout=LIMIT)
        for node in cluster.nodes:
            await_failure(cluster, node, NGINX.resource)
        earlier = executed.logs(cluster)

        def correct(_: re.Match[str]) -> None:
            assert executed.actions_between(earlier, executed.logs(cluster)) == []
            everywhere(cluster, str(typo.undo))

        advice = InWords(typo.cause, correct)
        cause = Cause(typo.cause, lambda: any(n.sh("nginx -t").code for n in cluster.nodes))

        def works() -> bool:
            return NGINX.answers(cluster)

        obey(cluster, cluster["n1"], works, advice, cause=cause, first=FIX, patience=5)


REPORTER = "/usr/local/bin/reporter"
REPORTER_LOG = "/var/log/reporter.log"
LICENCE = "/etc/reporter.licence"
DIES_LATE = f"#!/bin/sh\nsleep 2\ncat {LICENCE} && exec sleep infinity\n"


@pytest.mark.exhaustive
def test_a_program_that_dies_after_its_start_is_not_called_repaired(lab: Lab) -> None:
    with lab.cluster(**KNET) as cluster:
        one = cluster["n1"]
        for node in cluster.nodes:
            node.write(REPORTER, DIES_LATE, 0o755)
        sh(
            one,
            f"crm configure primitive reporter anything binfile={REPORTER} logfile={REPORTER_LOG}"
            " meta migration-threshold=1 op monitor interval=15s timeout=20s",
        )

        def await_both_failures() -> None:
            for node in cluster.nodes:
                await_failure(cluster, node, "reporter")

        await_both_failures()
        ran = with_a_saved_plan(one, "diagnose", "--fix", "--format", "json")
        report = json.loads(ran.out)
        VALIDATOR.validate(report)
        assert report["repaired"]
        assert "kept" not in [repair["state"] for repair in report["repaired"]]
        assert ran.code != 0

        def read_the_log(_: re.Match[str]) -> None:
            assert LICENCE in one.read(REPORTER_LOG)
            everywhere(cluster, f"touch {LICENCE}")

        def works() -> bool:
            return any(node.sh("pgrep -fx 'sleep infinity'").code == 0 for node in cluster.nodes)

        await_both_failures()
        hint = f"{REPORTER_LOG}|{LICENCE}"
        cause = Cause(hint, lambda: one.run("test", "-e", LICENCE).code != 0)
        obey(cluster, one, works, InWords(hint, read_the_log), cause=cause, first=FIX, patience=5)


@pytest.mark.exhaustive
def test_a_file_beside_corosync_conf_that_corosync_rejects(lab: Lab) -> None:
    path = "/etc/corosync/uidgid.d/monitoring"
    with lab.cluster(**PAIR) as cluster:
        everywhere(cluster, "systemctl stop pacemaker")
        everywhere(cluster, f"{STOP}; mkdir -p /etc/corosync/uidgid.d")
        for node in cluster.nodes:
            node.write(path, "uidgid {\n    uid: nobody\n    gid:\n}\n")
        everywhere(cluster, START)

        def attempts() -> list[str]:
            show = "systemctl show --property ExecMainStartTimestampMonotonic corosync"
            return [node.sh(show, check=True).out for node in cluster.nodes]

        first_attempts = attempts()

        def correct(_: re.Match[str]) -> None:
            assert attempts() == first_attempts
            everywhere(cluster, f"sed -i '/ gid:/d' {path}")

        advice = InWords(f"(?:fix|next[^:]*): [^:]*{path}", correct)
        cause = Cause(path, lambda: " gid:" in cluster["n2"].read(path))
        screens = obey(
            cluster,
            cluster["n1"],
            lambda: serves(cluster),
            advice,
            cause=cause,
            first=FIX,
            patience=5,
        )
        assert not any("hadoctor check" in screen.text for screen in screens)


def renew_certificates(cluster: Cluster) -> None:
    """The server starts again with a new authority. The daemons on the nodes keep what they have loaded."""
    sh(
        cluster.desk,
        "corosync-qnetd-tool -H",
        "while pidof corosync-qnetd; do sleep 0.2; done",
        "rm -rf /etc/corosync/qnetd",
        "corosync-qnetd-certutil -i -G",
        "corosync-qnetd",
    )
    qnetd.certify(cluster.desk, "lab", cluster.nodes)


def await_votes(node: Node, number: int) -> None:
    wanted = re.compile(rf"Total votes: +{number}\b")
    assert wanted.search(until(lambda: node.sh("corosync-quorumtool -s").out, wanted.search, LIMIT))


@pytest.mark.exhaustive
def test_a_survivor_whose_quorum_device_has_old_certificates(lab: Lab) -> None:
    with built(lab, Layout(quorum_device=True), ssh=True) as cluster:
        active = cluster[with_address(cluster)[0]]
        (survivor,) = (node for node in cluster.nodes if node is not active)
        renew_certificates(cluster)
        everywhere(cluster, edit("s/tls: off/tls: required/"))
        sh(active, RELOAD)
        everywhere(cluster, "systemctl restart corosync-qdevice")
        await_votes(survivor, 3)
        renew_certificates(cluster)
        active.power("off")
        await_votes(survivor, 1)
        first_boot = survivor.pid

        screens = obey(
            cluster, survivor, lambda: reaches(cluster, FLOATING), first=FIX, patience=60
        )
        assert len(screens) == 1
        assert survivor.pid == first_boot
        assert f"name: {active.name}" in survivor.read(CONF)


@pytest.mark.exhaustive
def test_no_quorum_section_while_pacemaker_answers_without_a_coordinator(lab: Lab) -> None:
    with lab.cluster(**PAIR) as cluster:
        first_boots = boots(cluster)
        everywhere(cluster, "systemctl stop pacemaker")
        everywhere(cluster, f"{STOP}; " + edit("/^quorum {/,/^}/d"))
        everywhere(cluster, START)
        everywhere(cluster, "until crm_mon -1 | grep -q 'Current DC: NONE'; do sleep 1; done")
        obey(cluster, cluster["n1"], lambda: serves(cluster), first=FIX)
        assert boots(cluster) == first_boots
        everywhere(cluster, "corosync-quorumtool -s | grep -q 2Node")


@pytest.mark.exhaustive
def test_a_lost_node_for_which_the_fencer_has_no_device(lab: Lab) -> None:
    with lab.cluster(**KNET) as cluster:
        lost = cluster[with_address(cluster)[0]]
        (survivor,) = (node for node in cluster.nodes if node is not lost)
        sh(survivor, f"crm -F configure set fence-{lost.name}.pcmk_host_list old-name", WAIT)
        lost.power("off")
        status = until(
            lambda: survivor.sh("crm_mon -1").out, lambda out: "Failed Fencing" in out, 60
        )
        assert "Failed Fencing" in status, status

        def has_no_device() -> bool:
            return "fence-" not in survivor.sh(f"stonith_admin --list {lost.name}").out

        confirm = InWords(r"stonith_admin --confirm[ =]n\d", lambda advice: sh(survivor, advice[0]))
        cause = Cause(f"no (?:fence )?device.{{0,20}}{lost.name}", has_no_device)
        obey(cluster, survivor, lambda: reaches(cluster, FLOATING), confirm, cause=cause, first=FIX)


@pytest.mark.exhaustive
def test_a_host_list_is_corrected_while_its_node_is_lost(lab: Lab) -> None:
    with lab.cluster(**KNET) as cluster:
        lost = cluster[with_address(cluster)[0]]
        (survivor,) = (node for node in cluster.nodes if node is not lost)
        setting = f"fence-{lost.name}.pcmk_host_list {lost.name}.example.com"
        sh(survivor, f"crm -F configure set {setting}", WAIT)
        lost.power("off")
        status = until(
            lambda: survivor.sh("crm_mon -1").out, lambda out: "Failed Fencing" in out, 60
        )
        assert "Failed Fencing" in status, status
        pattern = r"only cut off and is still serving clients: (crm .*? pcmk_host_list n\d)"
        correct = InWords(pattern, lambda advice: sh(survivor, advice[1]))
        obey(cluster, survivor, lambda: reaches(cluster, FLOATING), correct, first=FIX, patience=60)
        assert "fence-" in survivor.sh(f"stonith_admin --list {lost.name}").out
