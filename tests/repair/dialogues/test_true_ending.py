"""The ending of `diagnose --fix` only claims what the run has seen, and hides nothing serious."""

import json
from types import SimpleNamespace

import pytest

from hadoctor.engine import Cause
from hadoctor.facts.node.cluster import Failure
from hadoctor.facts.node.services import Service, Services
from hadoctor.finding import Severity
from hadoctor.repair.on_node.signals import StoppedError
from hadoctor.repair.verify.new_starts import StartWatcher
from hadoctor.repair.work.cleanups import forced_cleanup
from hadoctor.repair.work.step import EDITS_CIB, FINDS_TIME, NO_EVENT, Run
from hadoctor.thing import resources
from tests.repair.decisions.fakes import FakePlanner, finding, repair
from tests.repair.fake_clock import fake_clock
from tests.repair.tables import table

from .site import Site, Stage, cleanup, end_of_standby, job_of, starts, state
from .test_dialogues import screen

__all__ = ["fake_clock"]
RETRY = cleanup("n1", starts("n1"))
DOWN, RUNNING = state(failed=["n1"]), state(on="n1")
DEAD = DOWN._replace(
    failures=(Failure("nginx", "monitor", "n1", 7, interval=10_000, when="later"),)
)
RESTARTED = RUNNING._replace(failures=DEAD.failures)
SCRIPT, PERSON = ("--fix-cluster --yes --allow failover", None), ("--fix --all", "y y y")
for_everyone = pytest.mark.parametrize("user", [SCRIPT, PERSON], ids=["script", "person"])


def output(monkeypatch, site, user):
    shown = screen(monkeypatch, lambda scope: FakePlanner(site, scope), site.operations, *user)
    assert "internal error" not in shown
    return " ".join(shown.split())


class ChangingSite(Site):
    """Pacemaker shows the status `later` from 9 s after the last job. nginx is monitored every 10 s."""

    def __init__(self, clock, *stages, later):
        super().__init__(*stages)
        self._clock, self._later = clock, later
        self._started_at = None

    @property
    def _stage(self):
        if len(self.applied) < len(self._stages) - 1:
            return super()._stage
        if self._started_at is None:
            self._started_at = self._clock.elapsed
        is_later = self._clock.elapsed >= self._started_at + 9
        return Stage(self._later) if is_later else self._stages[-1]


@for_everyone
@table("later, expected, is_back", {
    "it keeps running": (RUNNING, "nginx is running again on n1. The cluster works.", True),
    "it dies": (DEAD, "nginx is still down.", False),
    "it dies and Pacemaker restarts it": (RESTARTED, "nginx has started on n1, but", False),
})  # fmt: skip
def test_a_retried_start_is_back_only_after_its_next_monitor(
    monkeypatch, clock, user, later, expected, is_back
):
    site = ChangingSite(clock, Stage(DOWN, (RETRY,)), Stage(RUNNING), later=later)
    shown = output(monkeypatch, site, user)
    assert expected in shown
    assert {"is running again" in shown, "cluster works" in shown, "and verified" in shown} == {
        is_back
    }
    assert ("[exit code 5]" in shown) is not is_back


@table("dies", {"it keeps running": False, "it dies": True})
def test_a_failed_service_that_starts_on_another_node_is_watched_too(monkeypatch, clock, dies):
    standby, on_n2 = end_of_standby(starts("n2")), state(on="n2", failed=["n1"])
    dead = DOWN._replace(failures=(*DOWN.failures, DEAD.failures[0]._replace(node="n2")))
    stages = Stage(state(failed=["n1"], standby=True), (standby,)), Stage(on_n2)
    site = ChangingSite(clock, *stages, later=dead if dies else on_n2)
    shown = output(monkeypatch, site, PERSON)
    assert ("nginx is running again" in shown, "nginx failed soon" in shown) == (not dies, dies)
    assert not any(order.startswith("roll back") for order in site.orders)


class SilentSite(Site):
    def _poll(self, _access, _names):
        return SimpleNamespace(in_transition=False, pacemaker=lambda: None)


@for_everyone
def test_a_start_that_no_monitor_has_confirmed_is_still_a_success(monkeypatch, user):
    shown = output(monkeypatch, SilentSite(Stage(DOWN, (RETRY,)), Stage(RUNNING)), user)
    assert "nginx has started on n1, but no monitor has confirmed" in shown
    assert not any(
        claim in shown for claim in ("is running again", "cluster works", "and verified")
    )
    assert shown.endswith("[exit code 0]")


def test_such_a_start_is_a_success_in_json_too(monkeypatch):
    site = SilentSite(Stage(DOWN, (RETRY,)), Stage(RUNNING))
    shown = output(monkeypatch, site, (f"{SCRIPT[0]} --format json-summary", None))
    summary = json.loads(shown[shown.index("{") : shown.rindex("}") + 1])
    (result,) = summary["results"]
    assert (summary["works"], result["state"], result["why"]) == (True, "kept", None)


def without_address(status):
    """Returns a status in which the start of nginx-ip has failed."""
    stopped = (
        item._replace(role="Stopped", nodes=()) if item.id == "nginx-ip" else item
        for item in status.resources
    )
    failure = Failure("nginx-ip", "start", "n1", 1)
    return status._replace(resources=tuple(stopped), failures=(*status.failures, failure))


def test_the_wait_for_a_monitor_does_not_delay_the_retry_of_another_service(monkeypatch):
    steps = (Run(forced_cleanup("nginx-ip", "n1"), EDITS_CIB),)
    second = job_of(
        "retry nginx-ip", "RUN044", steps, starts("n1", "nginx-ip"), resources("nginx-ip")
    )
    site = Site(
        Stage(without_address(DOWN), (RETRY, second)),
        Stage(without_address(RUNNING), (second,)),
        Stage(RUNNING),
    )
    shown = output(monkeypatch, site, SCRIPT)
    before_second, _, rest = shown.partition("change 1:")
    assert "waiting" not in before_second
    assert "nginx and nginx-ip are running; waiting up to 30 s for the next monitor" in rest
    # The 30 s until the monitor of the address count from the status that first showed it running.
    assert "nginx-ip and nginx are running again on n1." in rest


class BootedSite(Site):
    """The job starts corosync and Pacemaker on both nodes."""

    is_enabled = False

    def diagnosis(self, scope):
        diagnosis = super().diagnosis(scope)
        active_state = "active" if self.applied else "inactive"
        units = (
            Service(name, self.is_enabled, "", active_state) for name in ("corosync", "pacemaker")
        )
        services = {Services: Services(tuple(units))}
        members = tuple(
            member._replace(inputs=(member.subject._replace(facts=member.facts.with_(services)),))
            for member in diagnosis.snapshots.members
        )
        return diagnosis._replace(snapshots=diagnosis.snapshots._replace(members=members))


@for_everyone
@table("is_enabled, expected", {
    "enabled units": (True, "The cluster works. "),
    "disabled units": (
        False,
        "The cluster works for now. corosync and pacemaker are disabled on n1 and n2, and will be down"
        " again after the next boot. To prevent that, run on n1 and n2: systemctl enable corosync pacemaker",
    ),
})  # fmt: skip
def test_the_ending_says_if_the_next_boot_will_cause_the_same_outage(
    monkeypatch, user, is_enabled, expected
):
    site = BootedSite(Stage(RUNNING, (repair(code="RUN017"),)), Stage(RUNNING))
    site.is_enabled = is_enabled
    shown = output(monkeypatch, site, user)
    assert expected in shown
    assert ("systemctl enable" in shown) is not is_enabled
    assert shown.endswith("[exit code 0]")


class SiteWithFindings(Site):
    causes = ()

    def diagnosis(self, scope):
        diagnosis = super().diagnosis(scope)
        findings = tuple(reported for cause in self.causes for reported in cause.findings)
        report = diagnosis.report._replace(causes=self.causes, findings=findings)
        return diagnosis._replace(report=report)


def warning(code):
    return finding(code, Severity.WARNING)


ADVICE = Cause(warning("QUO005"))
SERIOUS_CAUSES = {
    "an error that is only advice": Cause(finding("FEN027", Severity.ERROR)),
    "a closed port on the passive node": Cause(warning("RUN433")),
    "no node to fail over to": Cause(warning("RUN442")),
    "a warning with such a consequence": Cause(warning("FW002"), (warning("RUN433"),)),
}


def ending_with(monkeypatch, user, *causes):
    site = SiteWithFindings(Stage(RUNNING, (repair(),)), Stage(RUNNING))
    site.causes = causes
    return output(monkeypatch, site, user).rpartition("and verified")[2]


@for_everyone
@pytest.mark.parametrize("cause", SERIOUS_CAUSES.values(), ids=SERIOUS_CAUSES)
def test_a_serious_finding_is_named_and_never_can_wait(monkeypatch, user, cause):
    ending = ending_with(monkeypatch, user, ADVICE, cause)
    assert cause.finding.finding.message in ending
    assert "can wait" not in ending
    assert "recommendations remain" not in ending


@table("events, code, nodes, has_remark", {
    "its time source was restored": (FINDS_TIME, "TIM007", ("n1",), True),
    "only this node was checked": (FINDS_TIME, "TIM007", (), True),
    "another node has the fault too": (FINDS_TIME, "TIM007", ("n1", "n2"), False),
    "the repair was about something else": (NO_EVENT, "TIM007", ("n1",), False),
    "the finding is about something else": (FINDS_TIME, "RUN442", ("n1",), False),
})  # fmt: skip
def test_a_clock_may_need_time_after_its_source_is_restored(
    monkeypatch, events, code, nodes, has_remark
):
    job = repair()
    job = job._replace(work=job.work._replace(steps=(Run(("do",), events, ("undo",)),)))
    site = SiteWithFindings(Stage(RUNNING, (job,)), Stage(RUNNING))
    site.causes = (Cause(warning(code)._replace(on=nodes)),)
    shown = output(monkeypatch, site, PERSON)
    assert f"also wrong: {code} is wrong" in shown
    assert ("After the repair on n1, this can last until the NTP service" in shown) is has_remark


@table("node, options, is_said", {
    "the service is on a node that was not checked": ("n2", "--fix --yes", True),
    "it is seen to work": ("n1", "--fix --yes", False),
    "the user has chosen the repair": ("n2", "--fix --yes --select SEC003", False),
})  # fmt: skip
def test_a_change_that_would_not_end_an_unseen_outage_says_so(monkeypatch, node, options, is_said):
    site = Site(Stage(state(on=node), (repair(),)), Stage(state(on=node)))
    assert ("would not end an outage" in output(monkeypatch, site, (options, None))) is is_said


def test_advice_alone_can_wait(monkeypatch):
    assert "1 recommendation can wait" in ending_with(monkeypatch, PERSON, ADVICE)


def test_the_serious_findings_beyond_the_first_three_are_counted(monkeypatch):
    ending = ending_with(monkeypatch, PERSON, *SERIOUS_CAUSES.values())
    assert "RUN442 is wrong also wrong: 1 more problem to see what to do about that:" in ending


@table("node, user, is_offered, works", {
    "the service is on this node": ("n1", ("--fix", "n"), False, True),
    "it is on another, and SSH is allowed": ("n2", ("--fix", "y"), True, True),
    "SSH is declined": ("n2", ("--fix", "n"), True, False),
    "a script cannot be asked": ("n2", ("--fix --yes", None), False, False),
})  # fmt: skip
def test_a_service_that_was_not_checked_is_not_said_to_work(
    monkeypatch, node, user, is_offered, works
):
    shown = output(monkeypatch, Site(Stage(state(on=node))), user)
    assert ("Connect to n2 with SSH" in shown) is is_offered
    assert ("The cluster works" in shown) is works
    assert ("All resources are running" in shown) is not works


def test_a_signal_during_the_wait_for_a_monitor_keeps_the_result(monkeypatch):
    def interrupted(*_):
        raise StoppedError("ended by SIGINT")

    monkeypatch.setattr(StartWatcher, "watch", interrupted)
    site = Site(Stage(state(), (repair(code="RUN048"),)), Stage(RUNNING))
    shown = output(monkeypatch, site, SCRIPT)
    assert "hadoctor undo" in shown
    assert "[exit code 5]" in shown
