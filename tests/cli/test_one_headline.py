"""`diagnose`, `history` and `why` name the same line as the reason for a failed action."""

import json
import re
from pathlib import Path

import pytest

from hadoctor.facts.logs.executions import FAILED_RESULT

FIXTURES = Path(__file__).parents[2] / "fixtures"
PASTED = FIXTURES / "pasted"
LOGS = [
    path
    for path in sorted((*PASTED.glob("*/*.txt"), *FIXTURES.glob("services/*.log")))
    if FAILED_RESULT.search(path.read_bytes())
]
STATUS = PASTED / "status-start-failed-on-both/paste.txt"
QUOTED_FAILURE = re.compile(r"""of '([^']+)' on \S+ (?:failed|timed out)[^"]*"(.{15,60})""")


def words(text):
    return " ".join(text.split())


def first_cause(cli, path):
    """Returns the first finding with its consequences, as they are printed."""
    return words(re.split(r"\n(?:also found|what happened)", cli(f"diagnose {path}").out)[0])


@pytest.mark.slow
def test_the_commands_agree_on_the_logs_of_the_fixtures(cli):
    compared = 0
    for path in LOGS:
        # `why` has the last incident, which `history` prints in full.
        incident = cli(f"history {path}").out.rpartition("\nincident ")[2]
        if quoted := QUOTED_FAILURE.search(words(incident)):
            resource, line = quoted[1], re.split(r'"[;,)]|" ', quoted[2])[0]
            findings = cli(f"diagnose {path} -v").out.partition("what happened")[0]
            assert line in words(findings), path
            assert line in words(cli(f"why {resource} {path}").out), path
            compared += 1
    assert compared >= 7


def log_of_a_start(*messages, result="error"):
    lines = (
        "pacemaker-controld[7]: notice: Requesting local execution of start operation for web on elm1",
        *messages,
        f"pacemaker-controld[7]: notice: Result of start operation for web on elm1: {result}",
        "pacemaker-schedulerd[6]: warning: Forcing web away from elm1 after 1000000 failures (max=1000000)",
    )
    return "".join(f"Mar 10 09:04:41 elm1 {line}\n" for line in lines)


@pytest.mark.parametrize("with_status", [False, True], ids=["log", "status"])
@pytest.mark.parametrize(
    ("general", "result"),
    [
        ("MySQL server failed to start (pid=7) (rc=0)", "error"),
        ("podman failed to launch container", "error (podman failed to launch container)"),
        ("Failed to start shop", "not installed"),
    ],
)
@pytest.mark.parametrize(
    ("specific", "advice"),
    [("the licence has expired", ""), ("cannot write /srv/a: No space left on device", "df -h")],
)
def test_a_specific_error_outranks_a_general_one(
    cli, specific, advice, general, result, with_status
):
    agent = (f"Shop(web)[9]: ERROR: {text}" for text in (specific, general))
    text = log_of_a_start(*agent, result=result)
    Path("post.txt").write_text((STATUS.read_text() if with_status else "") + text)
    first = json.loads(cli("diagnose post.txt --format json").out)["findings"][0]
    assert specific in first["message"]
    for command in ("diagnose", "history", "why web"):
        out = words(cli(f"{command} post.txt").out)
        assert specific in out, command
        assert advice in out, command
        general_advice = "install (?:it|the|what)|owners|error log|by hand|manually|find out why"
        assert not re.search(general_advice, out), out


def test_a_missing_agent_is_still_to_be_installed(cli):
    Path("post.txt").write_text(log_of_a_start(result="Not installed (No such file or directory)"))
    assert "install what is missing on elm1" in first_cause(cli, "post.txt")


def test_the_lines_of_other_programs_are_not_those_of_a_unit(cli):
    text = (PASTED / "unit-python-module/paste.txt").read_text()
    traceback = "Dec 29 09:43:55 node2 python3[21828]: Traceback"
    others = "sshd[5]: error: kex_exchange_identification", "haproxy[21718]: error: a client left"
    added = "".join(f"Dec 29 09:43:55 node2 {line}\n" for line in others)
    Path("post.txt").write_text(text.replace(traceback, added + traceback))
    assert 'logged "ModuleNotFoundError' in first_cause(cli, "post.txt")


@pytest.mark.parametrize(
    ("line", "is_blamed"),
    [
        ("multipathd[4]: mpatha: failed to find a usable path", True),
        ("sshd[4]: error: mpatha: failed to find a usable path", False),
        ("Other(db)[4]: ERROR: mpatha: failed to find a usable path", False),
    ],
)
@pytest.mark.parametrize("is_usual", [False, True])
def test_another_program_may_know_why_an_action_failed(cli, line, is_blamed, is_usual):
    earlier = f"Mar 10 08:00:00 elm1 {line}\n" if is_usual else ""
    Path("post.txt").write_text(earlier + log_of_a_start(line))
    assert ("usable path" in cli("history post.txt").out) == (is_blamed and not is_usual)


def test_an_unknown_error_of_a_daemon_explains_its_general_message(cli):
    lines = (
        "error: the multipath map has no path left",
        "error: No longer found a valid header on /dev/sdb",
    )
    Path("post.txt").write_text("".join(f"Mar 10 11:42:38 elm1 sbd[3]: {line}\n" for line in lines))
    lead, header = json.loads(cli("diagnose post.txt --format json").out)["findings"]
    assert lead["message"].endswith("the multipath map has no path left")
    assert header["follows_from"] == lead["code"]


def test_an_unknown_error_is_printed_once_and_without_advice(cli):
    Path("post.txt").write_text("Error: Resource 'x' does not exist\n")
    out = cli("diagnose post.txt").out
    assert out.count("does not exist") == 1
    assert not re.search("harmless|fix:", out)


@pytest.mark.parametrize(
    "before",
    [
        "",
        "pcs resource create ip ocf:heartbeat:IPaddr2 ip=192.0.2.9\n",
        "pcs resource create web ocf:heartbeat:nginx\n",
    ],
)
def test_why_answers_from_a_status(cli, before):
    Path("post.txt").write_text(before + STATUS.read_text())
    code, out, _ = cli("why web post.txt")
    assert code == 1
    assert "'web' is stopped: its start failed on elm1 and elm2" in words(out)
    assert json.loads(cli("why web post.txt --format json").out)["state"] == "stopped"


@pytest.mark.parametrize(
    ("name", "code", "text"),
    [
        ("nginx", 0, "'nginx' is running on node2"),
        ("g-orders", 1, "No module named 'pricing'"),
        ("node1", 1, "node 'node1' is in standby"),
        ("node2", 0, "online"),
        ("ordres", 2, "did you mean 'orders'"),
    ],
)
def test_why_answers_for_any_name_in_a_status(cli, name, code, text):
    done = cli(f"why {name} {PASTED}/unit-python-module/paste.txt")
    assert done.code == code
    assert text in words(done.out + done.err)


def test_why_answers_from_a_log_without_an_incident(cli):
    done = cli(f"why proxy-bundle-podman-1 {PASTED}/log-ban-after-an-agent-error/paste.txt")
    assert done.code == 1
    assert "is already in use" in words(done.out)


@pytest.mark.parametrize(("client", "is_lost"), [("stonith_admin", False), ("crmd", True)])
def test_a_failed_test_of_the_fencing_loses_no_node(cli, client, is_lost):
    text = (PASTED / "log-fencing-test/paste.txt").read_text()
    Path("post.txt").write_text(text.replace("stonith_admin", client))
    out = words(cli("history post.txt").out)
    assert "no device can fence it" in out
    assert ("dropped out" in out, "power off elm2" in out) == (is_lost, is_lost)


@pytest.mark.parametrize(
    ("message", "is_evidence"),
    [
        ("cib[5]: error: Update does not conform to the configured schema", True),
        (
            "corosync[5]: [MAIN  ] parse error in config: Not all nodes have the same number of links",
            False,
        ),
    ],
)
def test_a_rejection_is_evidence_only_for_its_own_kind_of_file(cli, message, is_evidence):
    configuration = (
        "primitive vip ocf:heartbeat:IPaddr2 params ip=192.0.2.9\ncolocation c1 lots: vip web\n"
    )
    Path("post.txt").write_text(
        f"# crm configure show\n{configuration}# journalctl\nMar 10 09:04:41 elm1 {message}\n"
    )
    findings = json.loads(cli("diagnose post.txt --format json").out)["findings"]
    assert any(finding["code"] == "RUN300" for finding in findings) != is_evidence
    assert ("the file was rejected" in json.dumps(findings)) == is_evidence


@pytest.mark.parametrize(
    "line",
    [
        "pacemaker-controld[7]: notice: vip_monitor_0@elm1 output"
        " [ ocf-exit-reason:Setup problem: couldn't find command: ip\\n ]",
        "IPaddr2(vip)[8]: ERROR: Invalid parameter value: nic [eth0] Calculated nic: [ens3]",
        "Filesystem(fs)[8]: ERROR: Couldn't unmount /srv, giving up!",
        "kernel: drbd r0/0 drbd1: Unrelated data, aborting!",
    ],
)
def test_history_gives_a_line_the_meaning_and_advice_of_diagnose(cli, line):
    Path("post.txt").write_text(f"Mar 10 09:04:41 elm1 {line}\n")
    finding = json.loads(cli("diagnose post.txt --format json").out)["findings"][0]
    (lead,) = json.loads(cli("history post.txt --format json").out)["leads"]
    assert lead["cause"] == finding["message"]
    # A command on a row of its own loses the punctuation around it.
    bare = str.maketrans("", "", ":;,'")
    assert f"fix: {lead['advice']}".translate(bare) in first_cause(cli, "post.txt").translate(bare)
    out = words(cli("history post.txt").out)
    assert f"cause: {lead['cause']} next: {lead['advice']}".translate(bare) in out.translate(bare)
    assert not re.search("cannot explain|no known message", out)


@pytest.mark.parametrize(
    ("output", "is_headline"),
    [("ERROR: the token has expired", True), ("ERROR: shop is not running", False)],
)
def test_a_tool_may_say_why_a_monitor_found_nothing(cli, output, is_headline):
    prefix = "Mar 10 09:04:41 elm1 pacemaker-controld[7]: notice:"
    Path("post.txt").write_text(
        f"{prefix} Result of monitor operation for web on elm1: not running\n"
        f"{prefix} web_monitor_60000@elm1 output [ {output}\n"
    )
    text = output.removeprefix("ERROR: ")
    first = json.loads(cli("diagnose post.txt --format json").out)["findings"][0]
    assert (text in first["message"]) == is_headline
    assert text in first_cause(cli, "post.txt")
    if is_headline:
        assert text in words(cli("history post.txt").out)


@pytest.mark.parametrize(
    ("text", "code", "expected"),
    [
        ("tool: the licence server is unreachable", 1, "> tool: the licence"),
        ("modprobe: ERROR: could not insert 'drbd': Key was rejected by service", 1, "Secure Boot"),
        ("r0.res:4: Parse error: 'an option keyword' expected,\n but got 'quorum'", 1, "DRBD 9"),
        ("# drbdadm up r0\nNo valid meta data found", 1, "DRBD finds no metadata"),
        ("the weather is fine", 3, "no status output"),
        ("Why did my failover test fail?", 3, "no status output"),
    ],
)
def test_an_error_message_alone_is_not_refused(cli, text, code, expected):
    Path("post.txt").write_text(f"{text}\n")
    done = cli("diagnose post.txt")
    assert done.code == code
    assert expected in words(done.out + done.err)


def test_a_command_that_failed_follows_the_error_that_it_printed(cli):
    lines = "volume 'pool/disk' already exists", "ERROR: command 'zfs send' failed: got signal 13"
    Path("post.txt").write_text("".join(f"2026-04-29 22:30:21 {line}\n" for line in lines))
    out = cli("diagnose post.txt").out
    assert out.index("no known problem") < out.index(lines[0]) < out.index("command 'zfs send'")


@pytest.mark.parametrize(("parameter", "code"), [("addr", "RES002"), ("ip", "RUN301")])
def test_an_error_of_a_resource_outranks_a_line_that_is_only_quoted(cli, parameter, code):
    Path("post.txt").write_text(
        "An error occurred when calling the service\n\n"
        f"crm configure primitive vip ocf:heartbeat:IPaddr2 params {parameter}=192.0.2.9\n"
    )
    assert json.loads(cli("diagnose post.txt --format json").out)["findings"][0]["code"] == code


def test_a_fencing_that_succeeded_blocks_nothing(cli):
    lines = (
        "pacemaker-fenced[5]: notice: Operation 'reboot' targeting elm1 by elm2 for crmd.9@elm2: OK",
        "pacemaker-controld[7]: crit: We were allegedly just fenced by elm2 for elm2!",
    )
    Path("post.txt").write_text("".join(f"Mar 10 09:04:41 elm1 {line}\n" for line in lines))
    out = first_cause(cli, "post.txt")
    assert "only cut off the storage" in out
    assert not re.search("blocks everything|--confirm", out)


@pytest.mark.parametrize(
    ("reason", "asks"), [("Resource must be configured with notify=true", False), ("", True)]
)
def test_a_status_that_names_the_cause_asks_for_no_log(cli, reason, asks):
    Path("post.txt").write_text(
        "Online: [ elm1 elm2 ]\n\nFull list of resources:\n\n"
        " db (ocf::mssql:ag): FAILED elm1 (blocked)\n\nFailed Actions:\n"
        f"* db_stop_0 on elm1 'not configured' (6): call=41, status=complete, exitreason='{reason}',\n"
        "    last-rc-change='Mon Apr  1 00:53:06 2019', queued=0ms, exec=32ms\n"
    )
    assert ("ask for the output" in cli("diagnose post.txt").out) == asks


@pytest.mark.parametrize(("status", "asks"), [(18, False), (8, True)])
def test_an_exit_code_that_names_the_cause_asks_for_no_log(cli, status, asks):
    Path("post.txt").write_text(
        "● corosync.service - Corosync Cluster Engine\n"
        "   Loaded: loaded (/lib/systemd/system/corosync.service; enabled)\n"
        "   Active: failed (Result: exit-code) since Sat 2018-08-11 18:03:18 CST; 26s ago\n"
        f" Main PID: 3006 (code=exited, status={status})\n"
    )
    assert ("ask for the output" in cli("diagnose post.txt").out) == asks


@pytest.mark.parametrize(
    ("nodes", "vote", "is_normal"),
    [((1, 2), "No change (ACK)", True), ((1, 2), "No change (NACK)", False), ((1,), "ACK", False)],
)
def test_the_status_of_qnetd_is_normal_if_all_nodes_have_its_vote(cli, nodes, vote, is_normal):
    clients = "".join(
        f"    Node ID {node}:\n        Configured node list: 1, 2\n        Vote: {vote}\n"
        for node in nodes
    )
    Path("post.txt").write_text(f'QNetd address: *:5403\nCluster "elm":\n{clients}')
    assert (cli("diagnose post.txt").code == 0) == is_normal
