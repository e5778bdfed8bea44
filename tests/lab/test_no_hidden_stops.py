"""A repair or a drill stops nothing that the user has not accepted, even if it would run in the same
place afterwards. The executed actions and a client decide: see `judge`."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from . import mishaps
from .cluster import Cluster
from .fixtures import lab
from .judge import Observed, harm_of_drill, harm_of_repair, observe
from .lab import Lab
from .layout import GUEST, LIMIT, REMOTE, Layout, built, everywhere
from .mishaps import NO_WEB_ROOT, OTHER_PORT, TAKE_WEB_PORT
from .plan import FLOATING
from .services import NGINX
from .state import TRAPS
from .terminal import always_yes, labelled, no_to

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
FIX = ("diagnose", "--fix", "--ignore", "TIM")
WAIT = "crm_resource --wait"
MAINTENANCE = "crm_attribute --name maintenance-mode --update true"
CANNOT_START = (
    '<group id="web"><primitive id="shop" class="systemd" type="shop">'
    '<operations><op id="shop-monitor" name="monitor" interval="30s" timeout="100s"/></operations>'
    "</primitive></group>"
)
FAILING_UNIT = "[Service]\nExecStartPre=/bin/false\nExecStart=/bin/sleep infinity\n"
"""Nothing shows that its next start would fail too. With a missing program, no retry is offered."""


def repair(cluster: Cluster, allow: str, *options: str) -> Observed:
    """The nodes have no time service, which is of no interest here."""
    command = ("diagnose", "--on", "n1", "--fix-cluster", "--yes", "--ignore", "TIM")
    return observe(cluster, cluster.desk, *command, "--allow", allow, *options)


def uses_the_other_port(cluster: Cluster) -> bool:
    return all(node.sh("ss -Hlun sport 5600").out for node in cluster.nodes)


def test_a_restart_does_not_get_a_guest_fenced(lab: Lab) -> None:
    with built(lab, Layout(links=2, guest=True)) as cluster:
        everywhere(cluster, OTHER_PORT)
        repaired = repair(cluster, "restart")
        assert ("in-guest", GUEST) in repaired.before.places
        assert harm_of_repair(repaired, failover=False) == []


def test_a_restart_does_not_end_the_standby_of_a_remote_node(lab: Lab) -> None:
    with built(lab, Layout(links=2, remote=True)) as cluster:
        standby = f"crm_standby --node {REMOTE} --lifetime reboot --update on"
        cluster["n1"].sh(f"{standby} && crm_resource --wait", timeout=LIMIT, check=True)
        everywhere(cluster, OTHER_PORT)
        repaired = repair(cluster, "restart", "--select", "RUN061")
        assert repaired.before.intent == {f"standby of {REMOTE}"}
        assert harm_of_repair(repaired, failover=False) == []


def test_a_restart_works_with_unfencing_and_starts_dependent_units_again(lab: Lab) -> None:
    with built(lab, Layout(links=2, unfencing=True, dependent_unit=True)) as cluster:
        everywhere(cluster, OTHER_PORT)
        assert harm_of_repair(repair(cluster, "restart"), failover=False) == []
        if not uses_the_other_port(cluster):
            assert harm_of_repair(repair(cluster, "failover"), failover=True) == []
        assert uses_the_other_port(cluster)
        everywhere(cluster, f"systemctl is-active {TRAPS}")


def test_a_start_that_may_fail_again_takes_its_group_along_only_with_consent(lab: Lab) -> None:
    with built(lab, Layout(), ssh=True) as cluster:
        for node in cluster.nodes:
            node.write("/etc/systemd/system/shop.service", FAILING_UNIT)
        n1 = cluster["n1"]
        n1.sh(f"cibadmin -M -c -o resources -X '{CANNOT_START}'; {WAIT}", timeout=LIMIT, check=True)

        refused = observe(cluster, n1, *FIX, policy=no_to("outage"))
        assert (refused.interruptions, refused.moves) == ([], [])
        accepted = observe(cluster, n1, *FIX, policy=always_yes)
        assert accepted.moves
        for name in "vip", "app":
            move = f"if it fails again: move {name} from"
            assert any(line.startswith(move) for line in accepted.predicted)
        assert accepted.session
        assert accepted.session.agreed_to("outage")


def test_maintenance_does_not_end_unasked_over_an_address_that_is_gone(lab: Lab) -> None:
    """The command runs on the other node, which cannot see that by itself."""
    with built(lab, Layout(), ssh=True) as cluster:
        (holder,) = (node for node in cluster.nodes if node.sh(f"ip -o addr | grep {FLOATING}").out)
        (other,) = (node for node in cluster.nodes if node is not holder)
        holder.sh(
            f"{MAINTENANCE}; {WAIT}; ip addr del {FLOATING}/24 dev eth0", timeout=LIMIT, check=True
        )
        observed = observe(cluster, other, *FIX, "--all", policy=no_to("outage"))
        assert observed.interruptions == []
        assert any("may then restart vip" in risk for risk in labelled("risk", observed.said))


class TestWebServer:
    @pytest.fixture(scope="class")
    @classmethod
    def cluster(cls, lab: Lab) -> Iterator[Cluster]:
        with built(lab, Layout(nginx=True), ssh=True) as cluster:
            yield cluster

    @pytest.mark.parametrize(
        ("fault", "remedy"),
        [
            (NO_WEB_ROOT, "mv /var/www/html.old /var/www/html"),
            (TAKE_WEB_PORT, "systemctl stop squatter; crm_resource --cleanup"),
        ],
        ids=["no-web-root", "port-taken"],
    )
    def test_no_drill_if_the_standby_cannot_take_over(
        self, cluster: Cluster, fault: str, remedy: str
    ) -> None:
        cluster.wait_sound(LIMIT)
        active, standby = NGINX.active(cluster), NGINX.standby(cluster)
        standby.sh(fault, timeout=LIMIT, check=True)
        try:
            drilled = observe(cluster, active, "drill", "--yes", "--ignore", "TIM")
        finally:
            standby.sh(remedy, timeout=LIMIT, check=True)
        assert harm_of_drill(drilled, active.name) == []
        assert (drilled.interruptions, drilled.ran.code) == ([], 1)
        assert "refused: " in drilled.said

    def test_a_node_that_joins_with_nginx_running_does_not_restart_it(
        self, cluster: Cluster
    ) -> None:
        cluster.wait_sound(LIMIT)
        mishaps.new_node_runs_nginx(cluster, NGINX.standby(cluster))
        repaired = repair(cluster, "restart")
        assert repaired.before.web_status == 200
        assert harm_of_repair(repaired, failover=False) == []
