"""On a node, a message that names a cause only counts while the daemon is down."""

from hadoctor.facts.logs.events import read_events
from hadoctor.facts.logs.records import Record
from hadoctor.facts.node.log import FailedExit, Log
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.services import Blocker, Retest, Service, Services
from hadoctor.facts.node.votequorum import QdeviceState

from .test_runtime import RUNNING, WHOLE, found

LINES = ("emerg: Shutting down: stonith-watchdog-timeout (5) too short (must be >5000ms)", "bye")


def test_the_last_lines_of_a_daemon_are_explained():
    unit = Service("pacemaker", enabled=True, active_state="failed", last_lines=LINES)
    (down,) = found(Stack((Process("corosync", 7),)), Services((unit,)))
    reason, other = (one.text for one in down.finding.notes)
    assert "raise the property to about twice the SBD timeout (10 s)" in reason
    assert other == "before it exited"


def test_they_do_not_count_once_it_runs():
    unit = Service("pacemaker", enabled=True, active_state="active", last_lines=LINES)
    assert not found(Stack(tuple(Process(name, 7) for name in WHOLE)), Services((unit,)))


def test_the_headline_quotes_an_error_in_any_wording():
    lines = ("pacemaker-based:  error: the moon is full", "bye")
    unit = Service("pacemaker", enabled=True, active_state="failed", last_lines=lines)
    (down,) = found(Stack((Process("corosync", 7),)), Services((unit,)))
    assert down.finding.message.endswith('; it logged "the moon is full"')


def test_a_daemon_that_runs_but_does_not_work_is_quoted_too():
    unit = Service("corosync-qdevice", active_state="active", last_lines=("cannot reach the moon",))
    (lost,) = found(QdeviceState("Net", "Connect failed", "q:5403"), RUNNING, Services((unit,)))
    assert lost.finding.message.endswith('; it logged "cannot reach the moon"')


def test_a_queued_start_is_not_answered_with_another_start():
    awaited = (Blocker("network-online.target", "start"), Blocker("wait.service", "start"))
    unit = Service("corosync", True, active_state="inactive", queued=True, blockers=awaited)
    (down,) = found(Stack(), Services((unit,)))
    assert "waits for wait.service (through network-online.target)" in down.finding.message
    assert down.finding.fix.title.endswith("systemctl status wait.service")
    assert unit.is_blocked({"corosync.service", "pacemaker.service"})


def test_an_error_of_the_system_is_kept_although_vaguer_lines_follow_it():
    messages = (
        "[MAIN  ] Could not set SCHED_RR at priority 99: Operation not permitted (1)",
        "[KNET  ] common: unable to dlopen crypto_nss.so: /usr/lib/x86_64-linux-gnu/kronosnet/crypto_nss.so:"
        " cannot open shared object file: No such file or directory",
        "[KNET  ] crypto: Unable to load nss lib",
        "[MAIN  ] Can't initialize TOTEM layer",
        "[MAIN  ] Corosync Cluster Engine exiting with status 15 at main.c:1608.",
    )

    def down(lines):
        records = (Record(5.0, f"corosync: {line}", "corosync", "7", 0, "") for line in lines)
        events = tuple(read_events("corosync.log", records, 0))
        (reported,) = found(
            Stack(), Log(events=events, now=9.0, corosync_running=False).summarized()
        )
        return reported.finding

    finding = down(messages)
    assert "unable to dlopen crypto_nss.so" in finding.message
    assert "libknet cannot load its plugin crypto_nss.so" in finding.notes[0].text
    assert len(down(messages[:1] + messages[2:]).notes) == 2


def down_after_retest(holds, text, result="exit-code"):
    line = "corosync: [MAIN  ] failed to parse bindnet address 'node2'"
    unit = Service("corosync", True, active_state="failed", result=result, last_lines=(line,))
    (down,) = found(Stack(), Services((unit._replace(retest=Retest(holds, text, line)),)))
    return down.finding


def test_a_reason_that_is_gone_needs_only_a_start():
    finding = down_after_retest(False, "'node2' resolves now")
    assert finding.message.endswith("that was true at the time, but 'node2' resolves now")
    assert finding.fix.title == "it only needs to be started: hadoctor diagnose --fix"
    assert "/etc/hosts" not in str(finding.notes)
    assert "reset-failed corosync" in down_after_retest(False, "", "start-limit-hit").fix.title


def test_a_reason_that_still_holds_or_is_untested_comes_before_the_start():
    lasting, untested = down_after_retest(True, "it lasts"), down_after_retest(None, "no answer")
    assert lasting.message.endswith("; it lasts")
    assert lasting.fix.title.startswith("correct that first")
    assert untested.message.endswith("it is unknown whether that is still true: no answer")
    assert untested.fix.title.startswith("correct the logged error")


def test_a_masked_pacemaker_is_named_while_corosync_is_down():
    for state, is_named in (("masked", True), ("enabled", False)):
        units = (
            Service("corosync", True, active_state="inactive"),
            Service("pacemaker", True, state),
        )
        (down,) = found(Stack(), Services(units))
        assert down.finding.message.endswith("Pacemaker's unit is masked") == is_named


def test_only_the_error_of_the_last_run_is_quoted():
    lines = ("Corosync built-in features: dbus", "failed to parse bindnet address 'n1'")
    log = Log(failed_exit=FailedExit(lines, "journalctl", 100.0), corosync_running=False)
    unit = Service("corosync", True, active_state="failed", last_lines=("Can't open logfile",))
    (same_run,) = found(Stack(), log, Services((unit._replace(logged_at=100.5),)))
    assert [note.at.text for note in same_run.finding.notes] == [lines[1]]
    (later_run,) = found(Stack(), log, Services((unit._replace(logged_at=260.0),)))
    assert later_run.finding.message.endswith('it logged "Can\'t open logfile"')
