"""Which starts are watched, for how long, and when their monitor has passed."""

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, Failure, NodeState, ResourceState
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.verify.new_starts import (
    MAX_WATCH,
    MonitorResult,
    NewStart,
    StartWatcher,
    find_new_starts,
    watch_starts,
)
from hadoctor.target import DEFAULT_TARGETS
from tests.model.pacemaker.read import pacemaker
from tests.repair.fake_clock import fake_clock
from tests.repair.tables import table

__all__ = ["fake_clock"]
PENDING, NOT_SEEN, PASSED, FAILED = MonitorResult
APP = ResourceState("app", "ocf:heartbeat:Dummy", "Started", ("n1",))
SITE, DEVICE = APP._replace(id="site"), APP._replace(agent="stonith:fence_dummy")
PRIMARY = APP._replace(role="Promoted", parent_kind="clone", parents=("app-clone",))
REPLICA = PRIMARY._replace(role="Unpromoted", nodes=("n2",))
START = Failure("app", "start", "n1", 1, when="noon")
MONITOR = Failure("app", "monitor", "n1", 7, interval=25_000, when="noon")
EVERY_15_S = "op monitor interval=15s"
BY_ROLE = "op monitor role=Promoted interval=20s op monitor role=Unpromoted interval=60s"


def stopped(resource):
    return resource._replace(role="Stopped", nodes=())


def status(*resources, failures=()):
    nodes = NodeState("n1", True), NodeState("n2", True)
    return ClusterState("n1", nodes=nodes, resources=resources, failures=failures)


def snapshots(facts):
    member = make_member("n1", NodeSnapshot("n1", 0.0, {}, {}), DEFAULT_TARGETS)
    subject = member.subject._replace(facts=member.facts.with_(facts))
    return Snapshots((member._replace(inputs=(subject,)),))


def starts_between(before, now, cleaned_up=("app",), operations=EVERY_15_S):
    text = f"primitive app Dummy {operations}\nprimitive site Dummy op monitor interval=5s\n"
    views = (
        snapshots({ClusterState: state, Pacemaker: pacemaker(text)}) for state in (before, now)
    )
    return {start.resource: start.interval for start in find_new_starts(*views, cleaned_up)}


DOWN = status(stopped(APP), failures=(START,))


@table("before, now, cleaned_up, expected", {
    "a failed start is retried": (DOWN, status(APP), ["app"], {"app": 15}),
    "it stays down": (DOWN, DOWN, ["app"], {}),
    "its start has not finished": (DOWN, status(APP._replace(role="Starting")), ["app"], {}),
    "it was running all along": (status(APP, failures=(START,)), status(APP), ["app"], {}),
    "it restarts where it had failed": (
        status(APP._replace(failed=True), failures=(START,)), status(APP), ["app"], {"app": 15}),
    "another change lets it start": (DOWN, status(APP, failures=(START,)), [], {"app": 15}),
    "it was down without a failure": (status(stopped(APP)), status(APP), [], {"app": 15}),
    "a service starts with it": (
        status(stopped(APP), stopped(SITE), failures=(START,)), status(APP, SITE), [],
        {"app": 15, "site": 5}),
    "a healthy service moves with it": (
        status(stopped(APP), SITE._replace(nodes=("n2",))), status(APP, SITE), ["app"],
        {"app": 15, "site": 5}),
    "Pacemaker starts here, and joins a node that has a service": (
        Unknown("down"), status(APP, SITE._replace(nodes=("n2",))), [], {"app": 15}),
    "a fence device starts": (status(stopped(DEVICE), failures=(START,)), status(DEVICE), ["app"], {}),
    "its monitor had failed": (
        status(stopped(DEVICE), failures=(MONITOR,)), status(DEVICE), ["app"], {"app": 25}),
})  # fmt: skip
def test_which_starts_need_a_monitor(before, now, cleaned_up, expected):
    assert starts_between(before, now, cleaned_up) == expected


@table("before, now, operations, interval", {
    "no monitor": (DOWN, status(APP), "", 0),
    "a disabled monitor": (DOWN, status(APP), f"{EVERY_15_S} enabled=false", 0),
    "a monitor of the stopped role": (DOWN, status(APP), f"{EVERY_15_S} role=Stopped", 0),
    "the shortest of two": (DOWN, status(APP), f"op monitor interval=25s {EVERY_15_S}", 15),
    "the longer one had failed": (
        DOWN._replace(failures=(MONITOR,)), status(APP), f"op monitor interval=25s {EVERY_15_S}", 25),
    "a primary and its replica": (DOWN, status(PRIMARY, REPLICA), BY_ROLE, 20),
    "only the replica is new": (status(PRIMARY), status(PRIMARY, REPLICA), BY_ROLE, 60),
})  # fmt: skip
def test_which_monitor_must_pass(before, now, operations, interval):
    assert starts_between(before, now, operations=operations) == {"app": interval}


def test_a_start_that_is_no_retry_is_only_named_if_it_can_be_watched():
    assert starts_between(status(stopped(APP)), status(APP), [], "op monitor interval=60s") == {}


HEALTHY = status(APP, SITE, failures=(START,))


HANGING = HEALTHY._replace(pending_resources=("app",))


def with_failure(resource):
    return HEALTHY._replace(failures=(START, MONITOR._replace(resource=resource)))


@table("intervals, later, results, seconds", {
    "it keeps running": ({"app": 10}, HEALTHY, [PASSED], 15),
    "it fails": ({"app": 20}, with_failure("app"), [FAILED], 10),
    "an instance of a clone fails": ({"app": 20}, with_failure("app:1"), [FAILED], 10),
    "another resource fails": ({"app": 10}, with_failure("site"), [PASSED], 15),
    "one of two fails": ({"app": 20, "site": 20}, with_failure("site"), [PENDING, FAILED], 10),
    "it is stopped without a failure": ({"app": 10}, status(stopped(APP)), [NOT_SEEN], 15),
    "its monitor hangs": ({"app": 10}, HANGING, [NOT_SEEN], 15),
    "Pacemaker no longer answers": ({"app": 10}, None, [NOT_SEEN], 15),
    "the wait has a limit": ({"app": 30, "site": 5}, HEALTHY, [NOT_SEEN, PASSED], MAX_WATCH),
    "one monitor is too far away": ({"app": 10, "site": 31}, HEALTHY, [PASSED, PENDING], 15),
    "one resource has no monitor": ({"app": 10, "site": 0}, HEALTHY, [PASSED, PENDING], 15),
})  # fmt: skip
def test_what_the_wait_shows(clock, intervals, later, results, seconds):
    starts = [NewStart(*item) for item in intervals.items()]
    watched = watch_starts(starts, HEALTHY, lambda: HEALTHY if clock.elapsed < 7 else later)
    assert ([start.monitor for start in watched], clock.elapsed) == (results, seconds)
    assert FAILED in results or not any(start.can_be_watched for start in watched)


def test_the_time_since_a_start_was_first_seen_shortens_the_wait(clock):
    text = "primitive app Dummy op monitor interval=30s\n"
    before, now = (
        snapshots({ClusterState: state, Pacemaker: pacemaker(text)})
        for state in (status(stopped(APP)), status(APP))
    )
    watcher = StartWatcher(before, ())
    watcher.new_starts(now)
    clock.sleep(20)
    (start,) = watcher.watch(watcher.new_starts(now), lambda: status(APP))
    assert start.monitor is PASSED
    assert 32 <= clock.elapsed < 40


def seen(*resources, failures=()):
    text = "primitive app Dummy op monitor interval=10s\nprimitive site Dummy op monitor interval=10s\n"
    facts = {ClusterState: status(*resources, failures=failures), Pacemaker: pacemaker(text)}
    return snapshots(facts)


def test_the_wait_begins_anew_after_a_move(clock):
    watcher, moved = StartWatcher(seen(stopped(APP)), ()), APP._replace(nodes=("n2",))
    watcher.new_starts(seen(APP))
    clock.sleep(20)
    watcher.watch(watcher.new_starts(seen(moved)), lambda: status(moved))
    assert clock.elapsed >= 32


def test_a_later_start_does_not_hide_the_failure_of_an_earlier_one():
    watcher = StartWatcher(seen(stopped(APP), stopped(SITE)), ())
    watcher.new_starts(seen(APP, stopped(SITE)))
    starts = watcher.new_starts(seen(APP, SITE, failures=(MONITOR,)))
    app, _ = watcher.watch(starts, lambda: status(APP, SITE, failures=(MONITOR,)))
    assert app.monitor is FAILED


def test_a_predicted_restart_in_place_is_a_start():
    starts = StartWatcher(seen(APP, SITE), (), {("app", "n1")}).new_starts(seen(APP, SITE))
    assert [start.resource for start in starts] == ["app"]


def test_the_start_of_a_replica_is_not_taken_for_one_of_its_primary():
    text = f"primitive app Dummy {BY_ROLE.replace('60s', '25s')}\n"
    before, now = (
        snapshots({ClusterState: state, Pacemaker: pacemaker(text)})
        for state in (status(PRIMARY), status(PRIMARY, REPLICA))
    )
    (start,) = find_new_starts(before, now, (), {("app", "n2")})
    assert start.interval == 25
