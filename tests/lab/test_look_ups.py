"""`diagnose` shows on its first screen what the node knows about a failure, also over ssh."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

import pytest

from tests.tiers import by_tier, typical

from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .node import Node
from .polling import until
from .service_faults import failed
from .services import LIMIT, REDIS, options, settle
from .silent_failures import DUMMY, configured

__all__ = ["lab"]
pytestmark = pytest.mark.lab
UNITS = "/run/systemd/system"
PASSWORD = "Tr0ub4dor"
ROWS = 24
RUN = "start-stop-daemon --start --make-pidfile --pidfile /run/shop.pid --startas"
END = "kill $(cat /run/shop.pid); rm /run/shop.pid"


class Fault(NamedTuple):
    """`script` runs on n1, and lets the resource `shop` fail or hang there."""

    name: str
    script: str
    words: tuple[str, ...]
    undo: str = ""
    typical: bool = False


def only_on_n1(primitive: str) -> str:
    return configured(
        f"primitive shop {primitive}", "location here shop resource-discovery=exclusive 100: n1"
    )


def agent(start: str, options: str = "") -> str:
    return (
        f"sed 's|^dummy_start() {{|& {start}; return 1;|' {DUMMY} > {DUMMY}2; chmod 755 {DUMMY}2; "
        + only_on_n1(f"ocf:heartbeat:Dummy2 {options}")
    )


def unit(text: str, others: str = "") -> str:
    return (
        f"{others}printf '{text}\\n' > {UNITS}/shop.service; systemctl daemon-reload; "
        + only_on_n1("systemd:shop op start timeout=200s")
    )


SLEEPS = "[Service]\\nExecStart=/bin/sleep infinity"
MOUNT = (
    "printf '[Mount]\\nWhat=tmpfs\\nWhere=/srv/shop\\nType=tmpfs\\nOptions=uid=maps\\n'"
    f" > {UNITS}/srv-shop.mount; "
)
FAULTS = (
    typical(
        Fault(
            "unit-requires-a-failed-mount",
            unit(f"[Unit]\\nRequires=srv-shop.mount\\nAfter=srv-shop.mount\\n{SLEEPS}", MOUNT),
            ("requires srv-shop.mount, which has failed", "get srv-shop.mount to start"),
        )
    ),
    Fault(
        "command-before-the-unit",
        unit(f"{SLEEPS}\\nExecStartPre=/usr/bin/test -d /srv/spool"),
        ("ExecStartPre=/usr/bin/test -d /srv/spool",),
    ),
    Fault(
        "unit-without-its-folder",
        unit(f"{SLEEPS}\\nWorkingDirectory=/srv/gone"),
        ("/srv/gone is missing, but WorkingDirectory of shop.service names it",),
    ),
    Fault(
        "unit-hangs",
        unit(f"{SLEEPS}\\nExecStartPre=/bin/sleep 611") + "; sleep 20",
        ('it waits for "/bin/sleep 611"',),
        "systemctl kill shop",
    ),
    Fault(
        "program-logs-to-the-journal",
        agent("logger -t ledgerd -p err cannot parse the tariffs"),
        ("cannot parse the tariffs",),
    ),
    Fault(
        "agent-hangs",
        agent(
            f"flock /run/shop.lock {RUN} /usr/bin/tail -- -f /dev/null -- --password={PASSWORD}",
            "op start timeout=200s",
        )
        + "; sleep 20",
        ('it waits for "/usr/bin/tail -f /dev/null',),
        END,
    ),
    Fault(
        "start-leaves-a-process",
        agent(f"{RUN} /bin/sleep --background 612; sleep 60", "op start timeout=3s"),
        ("it has left sleep (PID", "raise the start timeout"),
        END,
    ),
    Fault(
        "silent-agent",
        agent(":"),
        ("neither its agent nor the logs give a reason", f"{DUMMY}2"),
    ),
    Fault(
        "silent-program",
        only_on_n1(
            "anything params binfile=/bin/false meta migration-threshold=1 op monitor interval=2s"
        ),
        ("its parameter logfile",),
    ),
    Fault(
        "busy-mount",
        # The agent insists on modprobe.
        "mkdir -p /srv/shop; command -v modprobe || ln -s /bin/true /usr/sbin/modprobe; "
        + only_on_n1(
            "Filesystem params device=tmpfs fstype=tmpfs directory=/srv/shop force_unmount=false"
            " op stop timeout=6s"
        )
        + "; until mountpoint -q /srv/shop; do sleep 0.2; done; crm_resource --wait;"
        f" {RUN} /bin/sleep --background --chdir /srv/shop 613;"
        " crm_resource -r shop --meta -p target-role -v Stopped",
        ("/srv/shop is in use by sleep (PID",),
        f"{END}; sleep 1; umount /srv/shop",
    ),
)
REMOVE = """crm_resource -r shop --meta -p target-role -v Stopped; crm_resource --cleanup -r shop
crm_resource --wait; crm -F configure delete shop; crm_resource --wait; systemctl reset-failed"""


def first_screen(node: Node, *arguments: str) -> str:
    out = node.hadoctor("diagnose", *arguments).out
    assert PASSWORD not in out
    return " ".join(" ".join(out.splitlines()[:ROWS]).split())


def assert_shown(cluster: Cluster, node: Node, words: tuple[str, ...]) -> None:
    other = next(each for each in cluster.nodes if each is not node)
    here = until(lambda: first_screen(node), lambda text: all(word in text for word in words), 25)
    for text in here, first_screen(other, "--all"):
        print(text)
        assert [word for word in words if word not in text] == [], text


@pytest.fixture(scope="module")
def cluster(lab: Lab) -> Iterator[Cluster]:
    with lab.cluster(pacemaker=True, full=True, ssh=True, fencing=False) as made:
        yield made


@pytest.mark.parametrize("fault", by_tier(FAULTS), ids=lambda fault: fault.name)
def test_the_first_screen_has_the_answer(cluster: Cluster, fault: Fault) -> None:
    node = cluster["n1"]
    try:
        node.sh(fault.script, timeout=LIMIT, check=True)
        assert_shown(cluster, node, fault.words)
    finally:
        node.sh(f"{fault.undo}\n{REMOVE}", timeout=LIMIT)


@pytest.mark.exhaustive
def test_a_retry_shows_what_the_start_has_waited_for(cluster: Cluster) -> None:
    node = cluster["n1"]
    try:
        node.sh(agent("sleep 614", "op start timeout=10s"), timeout=LIMIT, check=True)
        assert until(lambda: failed(cluster, node), bool)
        settle(cluster)
        ran = node.hadoctor(*"diagnose --fix --yes --allow failover".split(), timeout=LIMIT)
        print(ran.out, ran.err)
        assert 'it waited for "sleep 614"' in " ".join((ran.out + ran.err).split())
    finally:
        node.sh(REMOVE, timeout=LIMIT)


@pytest.mark.exhaustive
def test_a_log_that_the_service_cannot_write(lab: Lab) -> None:
    """The agent waits for the pid file until its timeout."""
    words = (f"redis cannot write its log: {REDIS.log} has the owner root",)
    with lab.cluster(**options(REDIS)) as cluster:
        node = REDIS.standby(cluster)
        node.sh(
            "set -e; cibadmin -Q -o resources | sed -E '/name=.start/s/timeout=.120s?./timeout=\"30s\"/'"
            " | cibadmin --replace -o resources -p;"
            f" crm_resource --ban -r redis-clone --node {node.name}; crm_resource --wait;"
            f" chown root: {REDIS.log}; crm_resource --clear -r redis-clone",
            timeout=LIMIT,
            check=True,
        )
        text = until(lambda: first_screen(node), lambda text: "RUN105" in text, 40)
        assert "RUN105" in text
        assert words[0] in text
        assert until(lambda: failed(cluster, node), bool)
        assert_shown(cluster, node, words)
        assert "tmpfiles.d" not in first_screen(node)


@pytest.mark.exhaustive
def test_corosync_rejects_a_file_beside_its_configuration(lab: Lab) -> None:
    path = "/etc/corosync/uidgid.d/monitoring"
    with lab.cluster(full=True, ssh=True) as cluster:
        node = cluster["n1"]
        node.sh("systemctl stop corosync; mkdir -p /etc/corosync/uidgid.d", check=True)
        node.write(path, "uidgid {\n    uid: nobody\n    gid:\n}\n")
        node.sh("systemctl start corosync")
        assert_shown(cluster, node, ("'corosync -t' fails", f"correct line 3 of {path}"))
        node.sh(f"rm {path}", check=True)
        assert "'corosync -t' passes now" in first_screen(node)


@pytest.mark.exhaustive
def test_a_failed_fencing_without_a_device_outlasts_the_confirmation(lab: Lab) -> None:
    with lab.cluster(pacemaker=True) as cluster:
        one, two = cluster.nodes
        ban = "crm_resource --ban -r fence-n2 --node n1; crm_resource --wait"
        one.sh(ban, timeout=LIMIT, check=True)
        two.power("off")

        def is_named() -> bool:
            text = " ".join(one.hadoctor("diagnose", "-v").out.split())
            return "the fencer still has no device for n2" in text

        assert until(is_named, bool, 30)
        one.sh("stonith_admin --confirm n2", check=True)
        two.power("on")
        assert until(lambda: one.sh("crm_mon -1 | grep 'Online:.*n1 n2'").out, bool, 30)
        assert is_named()
        one.sh("crm_resource --clear -r fence-n2; crm_resource --wait", timeout=LIMIT)
        assert until(lambda: not is_named(), bool)
