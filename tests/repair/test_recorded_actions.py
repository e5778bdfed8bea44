"""What the nodes have recorded since the start of a job counts, even if every resource is where it was."""

from __future__ import annotations

import re
import time

from hadoctor.collect.probe.tasks.action_logs import PACEMAKER_LOG
from hadoctor.repair.observe import dependent_units
from hadoctor.repair.observe.health import Approval
from hadoctor.repair.verify.verification import Baseline
from hadoctor.repair.work.step import Disruption
from tests.repair.fake_clock import fake_clock  # noqa: F401 a fixture
from tests.repair.fake_cluster import APP, DATABASE, POWER, Cluster, Resource
from tests.repair.tables import table

NEW_YEAR = time.mktime((2026, 1, 1, 0, 0, 0, 0, 0, -1))
NOTHING = Approval()
FAILOVER_OF_DB = Approval(Disruption.FAILOVER, affected=frozenset({"db"}))
NOT_CHECKED = "restarts on n1 were not checked"


def result(task: str, resource: str = "app", node: str = "n1") -> str:
    return f"Result of {task} operation for {resource} on {node}: ok"


def log(cluster: Cluster, *messages: str) -> None:
    node, stamp = cluster.nodes["n1"], "Jan 01 00:00:00"
    node.now = lambda: NEW_YEAR
    lines = "".join(f"{stamp} n1 pacemaker-controld [7] notice: {text}\n" for text in messages)
    node.files[PACEMAKER_LOG] = node.files.get(PACEMAKER_LOG, b"") + lines.encode()


def record_in_cib(cluster: Cluster, task: str) -> None:
    """Replaces the start of `app` in the history with a later operation."""
    cib = cluster.nodes["n1"].run("cibadmin", "--query").out
    start = r'(operation_key="app_start_0" operation=)"start"([^>]*? transition-key=")1:1'
    cluster.on("123", answers={"cibadmin --query": re.sub(start, rf'\1"{task}"\g<2>9:9', cib)})


def texts(baseline: Baseline, accepted: Approval = NOTHING) -> str:
    return "; ".join(loss.text.partition(":")[0] for loss in baseline.losses(accepted))


def watched() -> tuple[Cluster, Baseline]:
    cluster = Cluster().running(APP, DATABASE, POWER)
    log(cluster, result("stop", "db"))  # by the previous job, in the same second
    return cluster, Baseline(cluster.access, [].append)


@table("messages, accepted, expected", {
    "nothing": ([], NOTHING, ""),
    "a probe, a monitor and a reload": (map(result, ["probe", "monitor", "reload"]), NOTHING, ""),
    "a restart": ([result("stop"), result("start")], NOTHING, "app was restarted on n1"),
    "a demotion": ([result("demote", "db"), result("promote", "db")], NOTHING, "db was demoted on n1"),
    "an accepted demotion": ([result("demote", "db")], FAILOVER_OF_DB, ""),
    "a restart beside an accepted failover": ([result("stop")], FAILOVER_OF_DB, "app was restarted on n1"),
    "a fence device": ([result("stop", "power", "n2")], NOTHING, ""),
    "a live migration": ([result("migrate_to"), result("stop")], NOTHING, ""),
    "a fencing": (["Peer n3 was terminated (reboot) by n1 for me: OK"], FAILOVER_OF_DB, "n3 was fenced"),
    "an unfencing": (["Node n3 was unfenced by n1"], NOTHING, ""),
    "a guest's fencing":
        (["Guest node g1 will be fenced", result("demote", "db")], FAILOVER_OF_DB, "g1 was fenced"),
    "a guest's fencing that was only planned": (["Guest node g1 will be fenced"], NOTHING, ""),
})  # fmt: skip
def test_what_the_log_shows(messages, accepted, expected):
    cluster, baseline = watched()
    log(cluster, *messages)
    assert texts(baseline, accepted) == expected


@table("task, messages, expected", {
    "a new start": ("start", [], "app was restarted on n1"),
    "a new start that was a reload": ("start", [result("reload")], ""),
    "a probe that the log has too": ("monitor", [result("probe")], ""),
    "a probe after a restart": ("monitor", [result("stop"), result("probe")], "app was restarted on n1"),
})  # fmt: skip
def test_what_the_cib_shows(task, messages, expected):
    cluster, baseline = watched()
    record_in_cib(cluster, task)
    log(cluster, *messages)
    assert texts(baseline) == expected


@table("later, expected", {
    "the same start": ("first", ""),
    "another start": ("second", "shop was restarted on n1"),
})  # fmt: skip
def test_a_restart_that_bypasses_pacemaker(monkeypatch, later, expected):
    unit = {"InvocationID": "first"}
    monkeypatch.setattr(dependent_units, "_show", lambda _, names: dict.fromkeys(names, unit))
    baseline = Baseline(Cluster().running(Resource("shop", agent="systemd:shop")).access, [].append)
    unit["InvocationID"] = later
    assert texts(baseline) == expected


@table("ran_on, failures, is_interrupted", {
    "a failed start on a node without it": ("1", (("db", "start", "n2"),), False),
    "a failed start after a stop": ("12", (("db", "start", "n2"),), True),
    "a start that has worked": ("1", (), True),
})  # fmt: skip
def test_the_stop_after_a_failed_start_only_cleans_up(ran_on, failures, is_interrupted):
    cluster = Cluster().running(DATABASE._replace(on=ran_on))
    log(cluster)
    baseline = Baseline(cluster.access, [].append)
    log(cluster.having(failures=failures), result("start", "db", "n2"), result("stop", "db", "n2"))
    assert bool(re.search("db was (stopped|restarted) on n2", texts(baseline))) == is_interrupted


def test_a_renewed_history_without_a_log_is_not_checked():
    cluster = Cluster().running(APP)
    baseline = Baseline(cluster.access, [].append)
    record_in_cib(cluster, "monitor")
    assert texts(baseline) == NOT_CHECKED


def test_the_reaction_to_a_join_is_awaited(clock):
    cluster = Cluster("12|3").running(APP)
    log(cluster)
    baseline = Baseline(cluster.access, [].append)
    cluster.on("3", side=0, flags="pending")

    def react() -> None:
        log(cluster.on("3", flags=""), result("stop"), result("start"))

    clock.after(8, react)
    assert texts(baseline) == "app was restarted on n1"
