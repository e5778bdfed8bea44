"""The lines that tell why an action failed."""

from hadoctor.facts.logs.events import agent_failure_lines, unit_failure_lines
from hadoctor.facts.logs.records import Record

EXECD = "n1 pacemaker-execd     [72] (log_op_output) \tinfo:"


def agent(*lines, reason=""):
    return agent_failure_lines([Record(1, line) for line in lines], "a", "start", reason)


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


def test_passwords_are_masked():
    (line,) = agent("Shop(a)[7]: ERROR: login failed with password=Hunter2")
    assert line == "login failed with password=*******"


def unit(*lines, when=100, starting=True):
    records = [Record(time, line, line.partition(":")[0]) for time, line in lines]
    return unit_failure_lines(records, when, starting=starting)


def run(time, *lines):
    return [
        (time - 50, "systemd: Starting shop.service..."),
        *((time - age, line) for age, line in lines),
        (time, "systemd: shop.service: Main process exited, code=killed, status=9/KILL"),
        (time, "systemd: shop.service: Failed with result 'signal'."),
    ]


def test_the_run_of_a_unit_that_is_nearest_in_time():
    lines = *run(98, (1, "shop: loading"), (1, "shop: expired")), *run(200, (1, "shop: error"))
    assert unit(*lines) == ("loading", "expired")
    assert unit(*lines, when=201) == ("error",)
    assert unit(*lines, when=2000) == ()


def test_old_errors_of_a_service_that_ran_are_not_its_last_words():
    lines = run(98, (40, "shop: error in a request"))
    assert unit(*lines) == ("error in a request",)
    assert "status=9/KILL" in unit(*lines, starting=False)[0]
