"""Monitoring tells planned work from a fault, and --wait returns when the work is over."""

from __future__ import annotations

import calendar
import json
import re
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from hadoctor.report import FORMATS
from tests.report.promtool import assert_alerts, samples

from .cluster import Cluster
from .fixtures import lab
from .lab import Lab
from .node import Node
from .polling import until
from .services import LIMIT, NGINX, options, settle
from .test_rolling_update import waited

__all__ = ["lab"]
pytestmark = pytest.mark.lab
VIEWS = (), ("--all",)
AGE = r"(?:less than a minute|\d min) ago"


def reports(node: Node, *arguments: str) -> dict[str, str]:
    """One diagnosis in every format."""
    node.hadoctor("diagnose", *arguments, *(f"--output={name}=/run/{name}" for name in FORMATS))
    texts = {
        name: node.sh(f"cat /run/{name} && rm /run/{name}", check=True).out for name in FORMATS
    }
    print(node.name, arguments, texts["human"], texts["brief"], texts["nagios"], sep="\n")
    return texts


def metrics(node: Node, *arguments: str) -> str:
    text = node.hadoctor("diagnose", "--format=prometheus", *arguments).out
    print(re.sub(r"#.*\n", "", text))
    return text


def assert_planned(texts: dict[str, str], state: str, began: float, ended: float) -> None:
    """Every format says that n2 has been in this state since a time between `began` and `ended`."""
    gauges, report = texts.pop("prometheus"), json.loads(texts["json"])
    since = samples(gauges)[f'node_planned_timestamp_seconds{{node="n2",state="{state}"}}']
    assert began - 2 <= since <= ended + 2
    assert_alerts(gauges)
    assert samples(gauges)['invariant_broken{invariant="links"}'] == 0
    assert [(item["node"], item["state"]) for item in report["planned"]] == [("n2", state)]
    for name, text in texts.items():
        assert "answer on the network" not in text, name
        words = " ".join(text.split())
        assert re.search(
            f"{state.replace('stopped', '(?:stopped|shut down)')}.{{0,120}}{AGE}", words
        ), name
    causes = {
        finding["code"]
        for finding in report["findings"]
        if finding["severity"] != "info" and not finding.get("follows_from")
    }
    assert causes <= {"PCM004", "PCM005", "RUN064", "RUN017", "RUN018", "RUN029", "RUN032"}
    assert not re.search(
        r"[✗!] [a-z ]*\b(network|firewall)|(network|firewall) .*[✗!]", texts["human"]
    )


@pytest.fixture
def web(lab: Lab) -> Cluster:
    return lab.shared(boot_ids=True, **options(NGINX))


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("state", "lifetime"),
    [("standby", "forever"), ("standby", "reboot"), ("maintenance", "forever")],
)
def test_a_node_that_is_set_aside(web: Cluster, state: str, lifetime: str) -> None:
    attribute = "crm_attribute", "--node=n2", f"--name={state}", f"--lifetime={lifetime}"
    began = time.time()
    web["n1"].run(*attribute, "--update=on", check=True)
    try:
        settle(web)
        ended = time.time()
        for view in VIEWS:
            assert_planned(reports(web["n1"], *view), state, began, ended)
        expected = (0, []) if state == "standby" else (1, [("resources", "n2")])
        assert waited(web["n1"], "5") == expected
    finally:
        web["n1"].run(*attribute, "--delete", check=True)


@pytest.mark.exhaustive
def test_a_node_is_stopped_switched_off_and_booted(web: Cluster) -> None:
    survivor, node = web.nodes
    began = time.time()
    node.sh("systemctl stop pacemaker corosync", timeout=LIMIT, check=True)
    settle(web)
    ended = time.time()
    seen = [reports(observer, *view) for observer in web.nodes for view in VIEWS]
    node.power("off")
    seen += [reports(survivor, *view) for view in (*VIEWS, ("--probe",))]
    assert waited(web.desk, "0", "--on=n2") == (3, [("reachable", "n2")])
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(waited, web.desk, "120", "--on=n2")
        code, missing = waited(survivor, "10")
        assert (code, missing[0][0], waiting.done()) == (1, "members", False)
        node.power("on")
        assert waiting.result() == (0, [])
    assert web.sound() == []
    assert "node_planned" not in metrics(survivor, "--all")
    for texts in seen:
        assert_planned(texts, "stopped", began, ended)


@pytest.mark.exhaustive
def test_a_node_that_shuts_down(web: Cluster) -> None:
    began = time.time()
    web["n2"].run("systemctl", "poweroff")
    assert until(lambda: web["n2"].pid is None, bool, LIMIT)
    ended = time.time()
    settle(web)
    seen = [reports(web["n1"], *view) for view in VIEWS]
    web["n2"].power("on")
    web.wait_sound(LIMIT)
    for texts in seen:
        assert_planned(texts, "stopped", began, ended)


@pytest.mark.exhaustive
@pytest.mark.parametrize("survives", [True, False])
def test_the_gauge_predicts_a_power_failure(web: Cluster, survives: bool) -> None:
    active, standby = NGINX.active(web), NGINX.standby(web)
    yes, no = (f'{name}_node_loss{{node="{active.name}"}}' for name in ("survives", "outage_on"))
    if not survives:
        standby.sh(f"echo 'nonsense;' >> {NGINX.config}", check=True)
    alone, together = (samples(metrics(active, *view)) for view in VIEWS)
    assert (alone[yes], alone[no]) == (0, 0)
    assert (together[yes], together[no]) == (survives, not survives)
    # The node must stay away although fencing boots it.
    active.sh("systemctl disable pacemaker corosync", check=True)
    active.power("off")
    offline = f"OFFLINE: [ {active.name} ]"
    assert until(lambda: offline in standby.run("crm_mon", "-1").out, bool, LIMIT)
    settle(web)
    assert NGINX.answers(web) == survives
    expected = "ClusterNodeLost", *(() if survives else ("ClusterFault",))
    assert_alerts(metrics(standby, "--all"), *expected, severity="critical")


def backdate_logs(node: Node, seconds: int) -> None:
    def earlier(stamp: re.Match[str]) -> str:
        logged = time.strptime(f"{time.gmtime().tm_year} {stamp[0]}", "%Y %b %d %H:%M:%S")
        return time.strftime("%b %d %H:%M:%S", time.gmtime(calendar.timegm(logged) - seconds))

    for path in "/var/log/pacemaker/pacemaker.log", "/var/log/corosync/corosync.log":
        text = re.sub(r"(?m)^\w{3} \d\d [\d:]{8}", earlier, node.read(path))
        node.write(path, text, 0o660)


@pytest.mark.exhaustive
def test_a_stop_is_still_known_after_hours_and_other_trouble(lab: Lab) -> None:
    with lab.cluster(nodes=3, pacemaker=True) as cluster:
        observer, node, other = cluster.nodes

        def planned() -> list[tuple[str, str, int]]:
            found = json.loads(reports(observer)["json"]).get("planned", ())
            return [(item["node"], item["state"], item["age_seconds"] // 3600) for item in found]

        node.stop("pacemaker")
        settle(cluster)
        backdate_logs(observer, 3 * 3600)
        assert planned() == [("n2", "stopped", 3)]
        node.stop("corosync")
        node.power("off")
        settle(cluster)
        backdate_logs(observer, 3 * 3600)
        other.power("off")
        assert until(lambda: "UNCLEAN" in observer.run("crm_mon", "-1").out, bool)
        assert planned() in ([("n2", "stopped", 3)], [("n2", "stopped", 6)])
        assert "n2 was stopped in an orderly way" in reports(observer)["brief"]


def test_a_warning_about_the_configuration_keeps_nobody_waiting(lab: Lab) -> None:
    with lab.cluster(pacemaker=True, fencing=False, wait=False) as cluster:
        assert waited(cluster["n1"], "120") == (0, [])
        assert cluster.sound() == []
        assert cluster["n1"].hadoctor("diagnose").code == 1
