"""The fact `Log`: events, and the views of them."""

import json
import time

from hadoctor.collect.probe.log.daemon_events import EVENTS_PER_KIND_MAX, read_log
from hadoctor.collect.probe.tasks.action_logs import PACEMAKER_LOG
from hadoctor.collect.probe.world import CommandResult, ProcessInfo
from hadoctor.facts.serialize import dump, load
from tests.collect.probe.worlds import CONF, world

NOW = 1_700_000_000.0
REJECTED = "[TOTEM ] Digest does not match"
DOWN = "[KNET  ] link: host: {} link: {} is down"
START = "[MAIN  ] Corosync Cluster Engine 3.1.7 starting up"
FAILED = "[MAIN  ] Corosync Cluster Engine exiting with status 15 at main.c:1608."


def logged(*lines, started=None, journal=None):
    """`lines`: of a file, each with its age, or 60 s old. `started`: the age of corosync."""
    aged = [one if isinstance(one, tuple) else (60, one) for one in lines]
    stamps = [time.strftime("%b %d %H:%M:%S", time.localtime(NOW - age)) for age, _ in aged]
    text = "".join(f"{at} [31] alpha x {one[1]}\n" for at, one in zip(stamps, aged, strict=True))
    files = {"/etc/corosync/corosync.conf": CONF, PACEMAKER_LOG: text}
    node = world(
        files if journal is None else {**files, "/run/systemd/system": ""},
        processes=[ProcessInfo("corosync", 31, ("corosync",), started=NOW - started)]
        if started
        else [],
    )

    def journalctl(*command, limit):
        earlier = any(word.startswith("--until") for word in command)
        entries = [
            {"__REALTIME_TIMESTAMP": int((NOW - age) * 1e6), "MESSAGE": line}
            for age, line in reversed(journal)
            if (age > started) == earlier
        ]
        return CommandResult(0, "\n".join(map(json.dumps, entries)), "")

    node.run = journalctl
    return read_log(node)


def test_symptoms_are_of_the_last_hour_and_events_of_three_days():
    found = logged(*((age, REJECTED) for age in (4 * 86400, 7200, 1800, 60)))
    (one,) = found.symptoms
    assert (one.times, one.first, one.last, one.origin) == (2, NOW - 1800, NOW - 60, PACEMAKER_LOG)
    assert [one.time for one in found.events] == [NOW - 7200, NOW - 1800, NOW - 60]
    assert [one.times for one in found.symptoms_between(0, NOW - 100)] == [2]
    assert load(type(found), json.loads(json.dumps(dump(found)))) == found


def test_a_restart_ends_the_symptoms_but_keeps_the_events():
    killed = "Out of memory: Killed process 82 (corosync)"
    found = logged(started=30, journal=[(61, killed), (60, DOWN.format(2, 0)), (29, START)])
    assert (found.symptoms, found.link_downs) == ((), ())
    assert [one.kind for one in found.events] == ["out-of-memory", "link", "corosync"]


def test_two_logs_are_not_added_up():
    found = logged(*[DOWN.format(2, 0)] * 2, started=99, journal=[(60, DOWN.format(2, 0))])
    assert [(one.times, one.origin) for one in (*found.symptoms, *found.link_downs)] == [
        (2, PACEMAKER_LOG)
    ] * 2


def test_a_flood_is_counted_but_not_kept():
    found = logged(START, *[REJECTED] * 500)
    assert (found.symptoms[0].times, len(found.events)) == (500, 1 + EVENTS_PER_KIND_MAX)


def test_a_refusal_counts_only_while_corosync_does_not_run():
    line = "[MAIN  ] parse error in config: No valid name found for local host"
    assert [one.kind for one in logged(line).symptoms] == ["start-refused"]
    assert logged(line, started=99).symptoms == ()


def test_a_failure_before_the_last_start_is_not_the_current_one():
    earlier = (99, START), (99, "[MAIN  ] parse error in config: No valid name"), (99, FAILED)
    found = logged(*earlier, (9, START), (9, "[MAIN  ] the moon is full"), (9, FAILED))
    assert (found.symptoms, found.failed_exit.lines) == ((), ("the moon is full",))
    assert logged(*earlier, started=0, journal=[(9, START)]).failed_exit is None
    assert logged(*earlier, started=0, journal=[(98.5, START)]).symptoms


def test_links_are_counted_apart():
    """A node with two links has left twice, another one once."""
    found = logged(*(DOWN.format(*at) for at in [(2, 0), (2, 1), (3, 0), (3, 1), (2, 0), (2, 1)]))
    assert [(one.kind, one.times) for one in found.symptoms] == [("link-flaps", 2)]
    assert [one[:3] for one in found.link_downs] == [(2, 0, 2), (2, 1, 2), (3, 0, 1), (3, 1, 1)]


def test_a_message_that_is_sent_again_and_again():
    lists = enumerate(["9", "c d", "c", "c e"])
    stuck = logged(
        *((9 - n, f"[TOTEM ] Retransmit List: {one} ") for n, one in lists)
    ).stuck_retransmit
    assert (stuck.message, stuck.times, stuck.first, stuck.last) == ("c", 3, NOW - 8, NOW - 6)


def test_a_loss_that_all_daemons_log_counts_once():
    lines = ((age, "crit: Lost connection to cluster layer") for age in (99, 99, 98, 9, 9))
    assert [one.times for one in logged(*lines).symptoms] == [2]


def test_the_last_words_before_an_error():
    words = (
        "[TOTEM ] Initializing transport (Kronosnet).",
        "[KNET  ] handle: Unable to initialize socketpair: Too many open files",
        "pacemakerd: warning: Could not connect to Corosync",
        "[MAIN  ] Can't initialize TOTEM layer",
    )
    assert logged(START, *words, FAILED).failed_exit.lines == (
        "handle: Unable to initialize socketpair: Too many open files",
        "Can't initialize TOTEM layer",
    )
    assert logged(*words, START, FAILED).failed_exit.lines == ()
    assert logged(START, *words, FAILED, START).failed_exit is None


def test_the_last_error_of_an_agent():
    line = "pacemaker-execd [62] (log_op_output) info: my_db_start_0[348] error output [ {} ]"
    text = ("first", "ocf-exit-reason:no login with password=hunter2", "")
    (found,) = logged(*map(line.format, text)).agent_errors
    assert found == ("my_db", "start", "no login with password=*******", PACEMAKER_LOG)


def test_what_an_agent_says_in_a_probe_is_no_error():
    line = "pacemaker-execd [58] (log_op_output) info: mariadb_monitor_{}[99] error output [ {} ]"
    text = "ocf-exit-reason:Datadir /srv/db/mysql doesn't exist"
    assert not logged(line.format(0, text)).agent_errors
    assert logged(line.format(10000, text)).agent_errors
