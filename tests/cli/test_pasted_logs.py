"""Pasted log lines, from the text to the order of the causes."""

import json
from pathlib import Path

import pytest

from hadoctor.collect.pasted.log_facts import pasted_log
from hadoctor.collect.pasted.part import PastedPart
from hadoctor.collect.pasted.readers.log import read_log_lines
from tests.patience import ends

HEALTHY = Path(__file__).parents[2] / "fixtures/logs/clean-stop-and-start.journal"
TOKEN = "[TOTEM ] A processor failed, forming new configuration: token timed out (4300ms), waiting"
FENCED = "crit: We were allegedly just fenced by b for b!"


@pytest.fixture
def diagnosed(cli):
    def run(*lines):
        """Each is the minutes and seconds, the host and the message."""
        Path("log.txt").write_text("".join(f"Feb 11 08:{line}\n" for line in lines))
        return json.loads(cli("diagnose log.txt --format json").out)["findings"]

    return run


def roots(findings):
    return [one["message"] for one in findings if not one.get("follows_from")]


def read(text):
    logs = {one.node: pasted_log(one.log, 1.8e9) for one in read_log_lines(PastedPart(text))}
    return {node: [one.kind for one in log.complaints] for node, log in logs.items()}


@pytest.mark.parametrize(
    ("line", "host"),
    [
        (f"Feb  1 08:00:01 a crmd[7]: {FENCED}", "a"),
        (f"Feb 01 08:00:01.123456 a pacemaker-controld[7]: {FENCED}", "a"),
        (f"Okt 01 08:00:01 a crmd[7]: {FENCED}", "a"),
        (f"10月 01 08:00:01 a crmd[7]: {FENCED}", "a"),
        (f"2021-02-01T08:00:01.123456+01:00 a crmd[7]: {FENCED}", "a"),
        (f"Mon 2021-02-01 08:00:01 CET a pacemaker.service[7]: {FENCED}", "a"),
        (f"1612166401.123456 a crmd[7]: {FENCED}", "a"),
        (f"[ 3758.170642] a crmd[7]: {FENCED}", "a"),
        (f"Feb 01 08:00:01 [7] a.example       crmd: {FENCED}", "a.example"),
        (f"Feb 01 08:00:01.568 a pacemaker-controld  [7] (notify) \t{FENCED}", "a"),
        (f"/var/log/messages:Feb  1 08:00:01 a crmd[7]: {FENCED}", "a"),
        (json.dumps({"__REALTIME_TIMESTAMP": "1612166401000000", "_HOSTNAME": "a", "MESSAGE": FENCED}), "a"),
        (f"a crmd[7]: {FENCED}", "a"),
        (f"crmd[7]: {FENCED}", ""),
        (FENCED, ""),
    ],
)  # fmt: skip
def test_formats(line, host):
    assert read(line) == {host: ["fenced-alive"]}


def test_dmesg_has_no_host():
    line = "[ 3758.170642] block drbd0: Split-Brain detected but unresolved, dropping connection!"
    assert read(line) == {"": ["drbd-split-brain"]}


def test_a_clean_stop_and_start_give_nothing():
    assert read(HEALTHY.read_text()) == {"node1": []}


@pytest.mark.parametrize(
    "text",
    [
        "a Filesystem(fs)[1]: WARNING: Couldn't find device [/dev/drbd0]. Expected /dev/??? to exist",
        "a pmxcfs[1]: [quorum] crit: quorum_initialize failed: 2",
        "a corosync[1]: [MAIN  ] parse error in config: No interfaces defined\n"
        "a corosync[2]: [MAIN  ] Completed service synchronization, ready to provide service.",
        "a corosync[1]: [TOTEM ] A new membership (1.8a) was formed. Members left: 2\n"
        "a corosync[1]: [KNET  ] link: host: 2 link: 0 is down",
    ],
)
def test_what_is_harmless_or_over_gives_nothing(text):
    assert read(text) == {"a": []}


def test_the_reason_comes_before_the_shutdown(diagnosed):
    reason, shutdown = diagnosed(
        "00:01 a crmd[7]: emerg: Shutting down: stonith-watchdog-timeout (10) too short (must be >15000ms)",
        "00:01 a pacemakerd[5]: warning: Shutting cluster down because crmd[7] had fatal failure",
    )
    assert "SBD_WATCHDOG_TIMEOUT (15 s)" in reason["message"]
    assert "twice the SBD timeout (30 s)" in json.dumps(reason)
    assert shutdown["follows_from"] == "RUN300"


def test_the_period_is_that_of_the_lines(diagnosed):
    (found,) = diagnosed(f"00:00 a corosync[1]: {TOKEN}", f"50:00 a corosync[1]: {TOKEN}")
    assert (found["code"], found["severity"]) == ("RUN036", "warning")
    assert found["message"].endswith("the default for 4 nodes (logged 2 times in 50 min)")


def test_lost_links_explain_the_reset_by_the_watchdog(diagnosed):
    found = diagnosed(
        "00:01 a corosync[1]: [KNET  ] link: host: 2 link: 0 is down",
        "00:01 a corosync[1]: [KNET  ] link: host: 3 link: 0 is down",
        "00:08 a pmxcfs[2]: [status] notice: node lost quorum",
        "01:02 a watchdog-mux[3]: client watchdog expired - disable watchdog updates",
    )
    assert roots(found) == [
        "this node lost link 0 to the nodes with IDs 2 and 3, and then lost quorum"
    ]
    assert any("HA watchdog" in one["message"] for one in found)


NODELIST = "nodelist {\n node {\n  name: b\n  nodeid: 2\n  ring0_addr: 10.0.0.2\n }\n}\n"
KNOWN_AS = "Feb 11 08:00:00 a pacemaker-fenced[3]: info: Node 2 is now known as b\n"


@pytest.mark.parametrize(
    ("more", "name"),
    [("", "the node with ID 2"), (NODELIST, "b"), (KNOWN_AS, "b")],
    ids=["unknown", "nodelist", "pacemaker"],
)
def test_a_node_is_called_by_its_name_if_the_text_has_it(cli, more, name):
    line = "Feb 11 08:00:01 a corosync[1]: [CFG   ] Killed by node 2: by hand\n"
    Path("log.txt").write_text(more + line)
    found = json.loads(cli("diagnose log.txt --format json").out)["findings"]
    assert f"{name} told corosync to exit: by hand" in [one["message"] for one in found]


def test_a_pause_explains_what_the_other_node_logs(diagnosed):
    found = diagnosed(
        f"00:04 a corosync[1]: {TOKEN}",
        "00:09 b corosync[1]: [MAIN  ] Corosync main process was not scheduled for 9100.2 ms",
    )
    assert roots(found) == ["corosync was stalled for 9.1 s"]


def test_the_first_unknown_error_is_the_lead(diagnosed):
    found = diagnosed(
        "00:01 a crmd[7]: error: Could not frob, password=hunter2",
        "00:01 a crmd[7]: error: Could not recover from internal error",
        "00:02 a pacemakerd[5]: warning: Shutting cluster down because crmd[7] had fatal failure",
    )
    (lead,) = roots(found)
    assert lead.startswith("this looks like trouble: Could not frob")
    assert "hunter2" not in json.dumps(found)


def test_a_unit_that_failed_is_a_better_lead_than_one_that_needed_it(diagnosed, cli):
    found = diagnosed(
        "00:01 a systemd[1]: Failed to start san.service.",
        "00:01 a systemd[1]: Dependency failed for corosync.service - Corosync Cluster Engine.",
    )
    (lead,) = roots(found)
    assert lead.endswith("no known problem")
    quoted = cli("diagnose log.txt").out.partition("  > ")[2]
    assert quoted.splitlines()[0].endswith("Failed to start san.service.")


def test_a_failed_action_quotes_the_first_specific_error_of_its_agent(diagnosed):
    (found,) = diagnosed(
        "00:01 a Shop(app)[9]: ERROR: retrying",
        "00:02 a Shop(app)[9]: ERROR: the licence has expired",
        "00:02 a crmd[7]: notice: Result of start operation for app on a: 1 (unknown error)",
    )
    assert found["message"] == "the start of 'app' failed on a: \"the licence has expired\""
    assert found["severity"] == "error"


def test_three_copies_of_an_exit_reason_are_one_finding(diagnosed):
    said = "Couldn't find device [/dev/sdx]. Expected /dev/??? to exist"
    (found,) = diagnosed(
        f"00:01 a Filesystem(fs)[9]: ERROR: {said}",
        f"00:01 a lrmd[6]: notice: fs_start_0:9:stderr [ ocf-exit-reason:{said} ]",
        f"00:01 a crmd[7]: notice: a-fs_start_0:25 [ ocf-exit-reason:{said}\\n ]",
    )
    assert found["message"] == "the device /dev/sdx does not exist on a"


def test_a_later_start_makes_a_failure_less_urgent(diagnosed):
    found = diagnosed(
        "00:01 a IPaddr2(vip)[9]: ERROR: Unable to find nic or netmask.",
        "05:00 a crmd[7]: notice: Result of start operation for vip on a: 0 (ok)",
        "09:00 a Filesystem(fs)[9]: ERROR: Couldn't mount device [/dev/sdx] as /srv",
    )
    assert [one["severity"] for one in found] == ["error", "warning"]
    assert found[0]["message"] == "/dev/sdx could not be mounted"


@pytest.mark.sweep
@pytest.mark.parametrize("piece", ["a", "a ", "a(", "1", " ", "[1] ", "crmd ", "error: ", "a.log:"])
def test_hostile_lines_end(piece):
    with ends():
        for start in ("", "Feb 11 08:00:01 ", "crmd: error: "):
            read(f"{start}{piece * 50_000}\n" * 3)
