"""The lines that tell why an action failed."""

from pathlib import Path

import pytest

from hadoctor.facts.logs.actions_in_text import read_action_in_text
from hadoctor.facts.logs.failed_actions import CRASHED, STOPPED, FailedAction, LogRecords
from hadoctor.facts.logs.failures import read_action
from hadoctor.facts.logs.records import Record, read_text_log
from hadoctor.facts.logs.remedies import advice_for_service_error
from hadoctor.facts.logs.service_errors import first_errors
from hadoctor.facts.logs.service_logs import message_of, service_records, service_time

EXECD = "n1 pacemaker-execd     [72] (log_op_output) \tinfo:"
NO_LOG = LogRecords("", ())
NOON = 1798372800
"""2026-12-27 12:00:00 UTC"""


def texts(log):
    return tuple(line.text for line in log.lines)


def journal(*lines):
    return LogRecords("journal", [Record(at, line, line.partition(":")[0]) for at, line in lines])


def agent(*lines, reason="", task="start", timed_out=False):
    action = FailedAction("a", task, 0, reason, timed_out)
    return texts(read_action(action, LogRecords("", [Record(1, line) for line in lines]), NO_LOG))


def execution(began, ended, task, result, *lines):
    controller = "pacemaker-controld: notice:"
    request = (began, f"{controller} Requesting local execution of {task} operation for a on n1")
    outcome = (ended, f"{controller} Result of {task} operation for a on n1: {result}")
    return [*[request][: bool(began)], *((ended, line) for line in lines), outcome]


def test_the_run_with_the_exit_reason_counts():
    assert agent(
        "IPaddr2(a)[382]:    ERROR: an earlier probe",
        "IPaddr2(aa)[496]:    ERROR: another resource",
        "IPaddr2(a)[496]:    INFO: harmless",
        "IPaddr2(a)[496]:    ERROR: Unable to find nic or netmask.",
        "IPaddr2(a)[496]:    ERROR: [findif] failed",
        f"{EXECD} a_start_0[496] error output [ Error: inet prefix is expected ]",
        f"{EXECD} a_start_0[496] error output [ ocf-exit-reason:[findif] failed ]",
        "IPaddr2(a)[528]:    ERROR: the stop that follows",
        reason="[findif] failed",
    ) == ("Unable to find nic or netmask.", "Error: inet prefix is expected")


def test_the_first_complaint_comes_first_even_if_it_is_a_warning():
    lines = "Shop(a:1)[7]: WARNING: the disk is slow", "Shop(a:1)[7]: ERROR: no start in time"
    assert agent(*lines, reason="no start...") == ("the disk is slow",)
    assert agent(*lines) == ("the disk is slow", "no start in time")
    assert agent(*lines, reason="another failure") == ()


def test_an_agent_that_timed_out_is_found_by_its_process():
    lines = (
        "pgsql(a)[5]: ERROR: the probe before it",
        *["pgsql(a)[7]: WARNING: no password supplied"] * 2,
        "pacemaker-execd [72] (async_action_complete) info: a_start_0[7] timed out after 12000ms",
        "pgsql(a)[9]: ERROR: the stop that follows",
    )
    assert agent(*lines, timed_out=True) == ("no password supplied",)
    assert agent(*lines, task="stop", timed_out=True) == ()


def test_what_a_successful_start_prints_too_is_dropped():
    noise = f"{EXECD} a_start_0[4] error output [ sysctl: cannot stat /proc/sys/x ]"
    error = f"{EXECD} a_start_0[9] error output [ shop: the licence has expired ]"
    log = journal(
        *execution(10, 11, "start", "ok", noise), *execution(90, 91, "start", "error", noise, error)
    )
    assert texts(read_action(FailedAction("a", "start", 90), log, NO_LOG)) == (
        "shop: the licence has expired",
    )


def test_a_fence_agent_does_not_end_with_its_error():
    lines = (
        "fence_redfish[7] stderr: [ 2026-12-27 12:00:00,1 ERROR: Unable to get PowerState ]",
        "fence_redfish[7] stderr: [ 2026-12-27 12:00:00,2 ERROR: Please use '-h' for usage ]",
    )
    log = journal(*execution(10, 11, "start", "error", *lines))
    assert texts(read_action(FailedAction("a", "start"), log, NO_LOG)) == (
        "Unable to get PowerState",
    )


def unit(*lines, when=100, task="start"):
    return read_action(FailedAction("a", task, when, unit="shop.service"), NO_LOG, journal(*lines))


def run(time, *lines):
    return [
        (time - 50, "systemd: Starting shop.service..."),
        *((time - age, line) for age, line in lines),
        (time, "systemd: shop.service: Main process exited, code=killed, status=9/KILL"),
        (time, "systemd: shop.service: Failed with result 'signal'."),
    ]


def test_the_run_of_a_unit_that_is_nearest_in_time():
    lines = *run(98, (1, "shop: loading"), (1, "shop: expired")), *run(200, (1, "shop: error"))
    assert texts(unit(*lines)) == ("expired", "loading")
    assert texts(unit(*lines, when=201)) == ("error",)
    assert texts(unit(*lines, when=2000)) == ()


UNIT_FAILED = "systemd: shop.service: Failed with result 'exit-code'."


@pytest.mark.parametrize("verbs", [["Starting"], ["Started"], ["Starting", "Started"]])
@pytest.mark.parametrize("earlier", [[], [(98.9, UNIT_FAILED)]], ids=["first run", "second run"])
def test_a_unit_can_write_before_systemd_logs_its_start(verbs, earlier):
    """The journal of systemd 252 often has this order on a busy node."""
    lines = (
        *earlier,
        (99.001, "sh: loading"),
        (99.002, "sh: the licence expired"),
        *((99.004, f"systemd: {verb} shop.service") for verb in verbs),
        (100, UNIT_FAILED),
    )
    action = FailedAction("a", "start", 100)
    in_text = read_action_in_text(action, *journal(*lines), agent="systemd:shop")
    assert texts(unit(*lines)) == texts(in_text) == ("the licence expired", "loading")


@pytest.mark.parametrize(
    ("ended", "written"),
    [
        pytest.param(98.9, 98.901, id="just after the end"),
        pytest.param(50, 98, id="a second before the start"),
        pytest.param(99, 99, id="whole seconds"),
    ],
)
def test_a_late_line_of_an_earlier_run_is_not_the_cause(ended, written):
    log = unit(
        (ended, UNIT_FAILED),
        (written, "sh: an old error"),
        (99, "systemd: Starting shop.service..."),
        (99, "sh: the licence expired"),
        (100, UNIT_FAILED),
    )
    assert texts(log) == ("the licence expired",)


def test_an_error_during_a_successful_start_does_not_explain_a_crash():
    log = unit(
        (97, "systemd: Starting shop.service..."),
        (98.999, "sh: error in an optional plugin"),
        (99, "systemd: Started shop.service."),
        (100, "sh: the licence expired"),
        (100, UNIT_FAILED),
        task="monitor",
    )
    assert texts(log) == ("the licence expired",)


def test_old_errors_of_a_service_that_ran_are_not_its_last_words():
    lines = run(98, (40, "shop: error in a request"))
    assert texts(unit(*lines)) == ("error in a request",)
    crash = unit(*lines, task="monitor")
    assert "status=9/KILL" in texts(crash)[0]
    assert crash.ending == CRASHED


def test_a_unit_that_was_stopped_by_hand_did_not_crash():
    stop = (
        (90, "systemd: Stopping shop.service..."),
        (90, "shop: [ALERT] Current worker (6942) exited with code 143 (Terminated)"),
        (90, "systemd: Stopped shop.service."),
    )
    assert unit(*stop, task="monitor").ending == STOPPED
    by_pacemaker = journal(*execution(90, 92, "stop", "ok"))
    action = FailedAction("a", "monitor", 100, unit="shop.service")
    assert read_action(action, by_pacemaker, journal(*stop)).ending == ""


def service(text, task="start"):
    cluster = journal(
        *execution(NOON - 60, NOON - 58, "start", "ok"),
        *execution(NOON * (task == "start"), NOON + 2, task, "error"),
    )
    file = LogRecords("its.log", service_records(text, NOON, 0))
    return read_action(FailedAction("a", task, NOON), cluster, NO_LOG, [file])


def test_the_log_of_a_service_counts_for_the_time_of_the_action():
    log = service(
        "2026-12-27 11:00:00 0 [ERROR] an old error\n"
        "2026-12-27 11:59:01 0 [ERROR] Plugin 'x' failed, as in every start\n"
        "2026-12-27 12:00:01 0 [ERROR] Plugin 'x' failed, as in every start\n"
        "2026-12-27 12:00:01 0 [Warning] Could not increase number of max_open_files\n"
        "2026-12-27 12:00:01 0 [ERROR] mariadbd: unknown variable 'max_conections=500'\n"
        "2026-12-27 12:00:01 0 [ERROR] Aborting\n"
        "2026-12-27 12:00:09 0 [ERROR] a later error\n"
    )
    assert texts(log) == ("mariadbd: unknown variable 'max_conections=500'",)
    assert (log.by_service, log.lines[0].origin) == (True, "its.log")


def test_a_start_that_hangs_has_logged_why():
    text = (
        "2026-12-27 11:50:00.1 UTC [7] FATAL:  an old error\n"
        '2026-12-27 11:59:31.1 UTC [7] LOG:  invalid authentication method "md55"\n'
        "2026-12-27 11:59:31.1 UTC [7] FATAL:  could not load pg_hba.conf\n"
    )
    action = FailedAction("a", "start", NOON, timed_out=True, has_result=False, running_seconds=30)
    file = LogRecords("its.log", service_records(text, NOON, 0))
    assert (
        texts(read_action(action, NO_LOG, NO_LOG, [file]))[0]
        == 'invalid authentication method "md55"'
    )


def test_errors_of_clients_do_not_explain_a_failed_monitor():
    client = '2026-12-27 11:59:40.1 UTC [9] u@db ERROR:  syntax error at or near "x"\n'
    client += "2026-12-27 11:59:41.1 UTC [9] FATAL:  pg_hba.conf rejects replication connection\n"
    assert texts(service(client, "monitor")) == ()
    stop = "2026-12-27 11:59:50.1 UTC [7] LOG:  received fast shutdown request\n"
    assert service(client + stop, "monitor").ending == STOPPED
    crash = "2026-12-27 11:59:50.1 UTC [7] LOG:  checkpointer was terminated by signal 9: Killed\n"
    assert service(client + crash, "monitor").ending == CRASHED


@pytest.mark.parametrize(
    "line",
    [
        "2026/12/27 12:00:00 [emerg] 79#79: the text",
        "2026-12-27 13:00:00.123 +01 [12] FATAL:  the text",
        "2026-12-27 12:00:00.123 UTC [12] postgres@shop LOG:  the text",
        "2026-12-27T12:00:00.123456Z 0 [ERROR] the text",
        "261227 12:00:00 the text",
        "[Sun Dec 27 12:00:00.123456 2026] [core:crit] [pid 5:tid 7] the text",
        "123:M 27 Dec 2026 12:00:00.123 # the text",
    ],
)
def test_the_forms_of_logs(line):
    assert (service_time(line, NOON, 0), message_of(line)) == (NOON, "the text")


@pytest.mark.parametrize(
    ("output", "first"),
    [
        (
            "AH00558: apache2: Could not reliably determine the server's name\n"
            "AH00526: Syntax error on line 3 of /etc/a.conf:\nInvalid command 'Lisen'\n"
            "Action 'start' failed.",
            "AH00526: Syntax error on line 3 of /etc/a.conf: Invalid command 'Lisen'",
        ),
        (
            '2026-12-27 12:00:00.1 GMT [7] LOG:  unrecognized configuration parameter "work_men"\n'
            '2026-12-27 12:00:00.1 GMT [7] FATAL:  configuration file "/etc/p.conf" contains errors',
            'unrecognized configuration parameter "work_men"',
        ),
        (
            'Traceback (most recent call last):\n  File "a.py", line 1\n'
            "    raise KeyError(name)\nKeyError: port",
            "KeyError: port",
        ),
    ],
)
def test_the_first_real_error(output, first):
    assert first_errors(output.split("\n"))[0] == first


@pytest.mark.parametrize(
    "line",
    [
        ">>> 'requirepas hunter2'",
        ">>> 'masterauth 12345 hunter2' wrong number of arguments",
        "unknown variable 'wsrep_sst_auht=user:hunter2'",
        "syntax error in ALTER USER x PASSWORD 'hunter2'",
        "CREATE USER x IDENTIFIED BY 'hunter2' failed",
        "error in stats auth admin:hunter2 here",
    ],
)
def test_secrets_that_a_service_repeats_are_masked(line):
    assert "hunter2" not in message_of(line)


def test_the_monitor_that_a_failed_start_has_overwritten():
    text = (
        Path(__file__).parents[3] / "fixtures/services/pgsql-monitor-then-start.log"
    ).read_text()
    log = LogRecords("", list(read_text_log(text, {"pgsql": 0}, NOON + 86400, 0)))
    action = FailedAction("pgsql", "monitor", log.records[-1].time, is_overwritten=True)
    assert "no password supplied" in texts(read_action(action, log, NO_LOG))[-1]
    recovered = journal(*execution(0, 1, "monitor", "error (old)"), *execution(2, 3, "start", "ok"))
    assert not read_action(action._replace(resource="a", time=9), recovered, NO_LOG).time


@pytest.mark.parametrize(
    ("line", "explains"),
    [
        (
            "[Sun Dec 27 12:00:00.464633 2026] [core:error] [pid 415:tid 421] (13)Permission denied:"
            f" [client {client}:38037] AH00035: access to /server-status denied",
            client == "127.0.0.1",
        )
        for client in ("127.0.0.1", "10.10.0.99")
    ]
    + [
        (
            '2026-12-27 12:00:00 0 [ERROR] [FATAL] InnoDB: pwrite("ib_logfile0") returned -1,'
            " operating system error 28",
            True,
        )
    ],
)
def test_errors_of_a_service_that_explain_a_failed_monitor(line, explains):
    cluster = journal(*execution(0, NOON + 1, "monitor", "error"))
    own = LogRecords("own", service_records(line, NOON + 9, 0))
    assert read_action(FailedAction("a", "monitor"), cluster, NO_LOG, [own]).by_service == explains


def test_a_setting_is_not_blamed_for_the_file_that_it_names():
    line = (
        "config : parsing [/etc/haproxy/haproxy.cfg:19] : 'bind :443' in section 'frontend' :"
        " No Private Key found in '/etc/ssl/private/shop.pem.key'."
    )
    assert "check the file that line 19" in advice_for_service_error(line, "", "n1")


def test_a_stop_by_hand_in_the_same_second_as_the_recovery():
    cluster = journal(
        *execution(10.0, 12.0, "start", "ok"),
        *execution(0, 20.3, "monitor", "not running"),
        *execution(20.4, 22.5, "stop", "ok"),
    )
    unit = journal(
        (10.5, "systemd: Started a.service - A."),
        (20.1, "systemd: Stopping a.service - A..."),
        (20.2, "systemd: Stopped a.service - A."),
    )
    action = FailedAction("a", "monitor", 20.3, unit="a.service")
    assert read_action(action, cluster, unit).ending == STOPPED


def test_an_error_of_the_agent_is_kept_although_it_begins_with_a_warning_of_the_service():
    stamp = "[Sat Jan 02 14:06:26.974072 2027] [core:warn] [pid 2147:tid 2147]"
    warning = "AH00111: Config variable ${APACHE_RUN_DIR} is not defined"
    error = "httpd: Syntax error on line 80 of /etc/apache2/apache2.conf: no valid directory"

    def quoted(line):
        log = journal(*execution(10, 11, "start", "not installed", f"nginx(a)[7]: {line}"))
        return texts(read_action(FailedAction("a", "start", 10), log, NO_LOG))

    assert quoted(f"ERROR: {stamp} {warning} {error}") == (error,)
    assert quoted(f"ERROR: {stamp} {warning}") == (warning,)
    assert quoted(f"WARNING: {stamp} {warning}") == ()


def test_redis_calls_a_damaged_file_bad():
    stamp = "6494:M 02 Jan 2027 17:55:21.377"
    error = "Bad file format reading the append only file appendonly.aof.1.incr.aof"
    assert first_errors([f"{stamp} # Server initialized", f"{stamp} # {error}"]) == (error,)
