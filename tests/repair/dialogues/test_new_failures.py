"""What a run does about a resource that fails again after its cleanup."""

import json

import pytest

from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe.health import LiveLoss, LossKind
from tests.repair.decisions.fakes import FakePlanner
from tests.repair.fake_clock import fake_clock
from tests.repair.tables import table

from .site import Site, Stage, cleanup, starts, state
from .test_dialogues import screen

__all__ = ["fake_clock"]
RETRY, ERASURE = cleanup("n1", starts("n1")), cleanup("n2", Prediction())


def after_monitor(seen, seconds):
    failures = (item._replace(task="monitor", interval=seconds * 1000) for item in seen.failures)
    return seen._replace(failures=tuple(failures))


def run(monkeypatch, site, options="--fix --yes"):
    return screen(
        monkeypatch, lambda scope: FakePlanner(site, scope), site.operations, options, None
    )


def test_a_script_does_not_erase_the_failure_that_it_has_just_seen(monkeypatch):
    down, down_again = state(failed=["n1"]), state(failed=["n1", "n2"], minute=1)
    site = Site(Stage(down, (RETRY,)), Stage(down_again, (ERASURE,)), Stage(state(on="n1")))
    run(monkeypatch, site)
    assert [fault.job for fault in site.applied] == [RETRY]


class DyingSite(Site):
    """nginx starts, and its first monitor finds it dead if it `dies`."""

    dies = False
    is_dead = False

    @property
    def _stage(self):
        dead = Stage(after_monitor(state(failed=["n1"], minute=1), 10))
        return dead if self.is_dead else super()._stage

    def _poll(self, access, names):
        self.is_dead = self.dies
        return super()._poll(access, names)


def dying_site(seconds, *, dies):
    down = after_monitor(state(failed=["n1"]), seconds)
    site = DyingSite(Stage(down, (RETRY,)), Stage(state(on="n1")))
    site.dies = dies
    return site


@pytest.mark.parametrize(("dies", "result"), [(True, "stuck"), (False, "kept")])
def test_a_new_start_is_watched_through_its_monitor(monkeypatch, dies, result):
    shown = run(monkeypatch, dying_site(10, dies=dies), "--fix --yes --format json-summary")
    summary = json.loads(shown[shown.index("{") : shown.rindex("}") + 1])
    assert [item["state"] for item in summary["results"]] == [result]


def test_a_monitor_that_is_too_far_away_is_named_as_open(monkeypatch):
    shown = run(monkeypatch, dying_site(60, dies=True))
    assert "nginx has started, but its next monitor is up to 60 s away" in shown
    assert "verified" not in shown


@table("task, code, step", {
    "the start has failed": ("start", 1, "run this again"),
    "with a hard error": ("start", 5, "run this again"),
    "a copy may be left": ("monitor", 5, "crm_resource --cleanup"),
})  # fmt: skip
def test_nobody_is_told_to_run_again_for_a_cleanup_that_is_never_offered(
    monkeypatch, task, code, step
):
    seen = state(on="n2", failed=["n1"])
    failures = tuple(item._replace(task=task, code=code) for item in seen.failures)
    site = Site(Stage(seen._replace(failures=failures)))
    shown = screen(
        monkeypatch, lambda scope: FakePlanner(site, scope), site.operations, "--fix --all", "n"
    )
    assert step in " ".join(shown.partition("next, manually")[2].split())


def with_reason(seen, reason):
    return seen._replace(failures=tuple(item._replace(reason=reason) for item in seen.failures))


@pytest.mark.parametrize(
    ("reason", "error"), [("gone (pid=8)", "the same"), ("full", "a different")]
)
def test_a_new_pid_is_no_other_error(monkeypatch, reason, error):
    down = with_reason(state(failed=["n1"]), "gone (pid=7)")
    site = Site(Stage(down, (RETRY,)), Stage(with_reason(state(failed=["n1"], minute=1), reason)))
    assert f"with {error} error" in run(monkeypatch, site)


@table("tasks, is_worse", {
    "a failed start": (["start"], False),
    "a failed stop": (["stop"], True),
    "a failed stop after a failed start": (["start", "stop"], True),
})  # fmt: skip
def test_a_failed_start_is_the_answer_of_a_retry(monkeypatch, tasks, is_worse):
    again = state(failed=["n1"], minute=1)
    again = again._replace(failures=tuple(again.failures[0]._replace(task=task) for task in tasks))
    trial = cleanup("n1", starts("n1"), is_retry=True)
    site = Site(Stage(after_monitor(state(failed=["n1"]), 10), (trial,)), Stage(again))
    loss = LiveLoss(LossKind.FAILURE, "nginx", f"the {tasks[-1]} of nginx on n1 has failed")
    site.faults[0] = site.faults[0]._replace(losses=(loss,), scars=(loss,))
    shown = screen(
        monkeypatch, lambda scope: FakePlanner(site, scope), site.operations, "--fix --all", "y"
    )
    assert ("not as before" in shown) is is_worse
    assert "nginx is still down" in shown
