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
        assert not re.search("install it|owners|error log|by hand|find out why", out), out


def test_a_missing_agent_is_still_to_be_installed(cli):
    Path("post.txt").write_text(log_of_a_start(result="Not installed (No such file or directory)"))
    assert "install it on elm1" in first_cause(cli, "post.txt")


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
    assert ("dropped out" in out, "switch elm2 off" in out) == (is_lost, is_lost)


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
