"""Lines that the catalogue does not explain never pass for normal."""

import gzip
import tarfile
from pathlib import Path

import pytest

from hadoctor.collect.pasted.large_log import LARGE_LOG_BYTES
from hadoctor.facts.logs.trouble import TROUBLE_CLUES, Trouble, trouble_in

FIXTURES = Path(__file__).parents[2] / "fixtures"
START = "Feb 11 08:00:00 a pacemakerd[5]:  notice: Starting Pacemaker 2.1.5\n"
UNKNOWN = "Feb 11 08:00:01 a pacemaker-controld[7]:  error: The frobnicator has melted\n"
ROUTINE = "Feb 11 08:00:00 a sshd[9]: Accepted publickey for backup from 192.0.2.7 port 22 ssh2\n"


@pytest.mark.parametrize(
    ("line", "trouble"),
    [
        ("nginx: [emerg] bind() to 0.0.0.0:80", Trouble.CRITICAL),
        ("mariadbd: 2026-02-11 0 [ERROR] InnoDB: page 7 is odd", Trouble.ERROR),
        ("corosync error   [TOTEM ] something new", Trouble.ERROR),
        ("fence_x: Failed: no token", Trouble.FAILURE),
        ("shop: raised ValueError", Trouble.FAILURE),
        ("NetworkManager: <warn> something new", Trouble.WARNING),
        ("crmd: notice: could not do it", Trouble.NOTICE),
        ("crmd: info: could not do it", Trouble.NONE),
        ("attrd: notice: Setting fail-count-db#start_0 with on-fail=block", Trouble.NONE),
        ("kernel: EXT4-fs (sda1): re-mounted. Opts: errors=remount-ro", Trouble.NONE),
        ("backup: finished with 0 errors, see /var/log/error.log", Trouble.NONE),
    ],
)
def test_a_line_is_judged_by_its_level_or_its_words(line, trouble):
    assert trouble_in(line) is trouble
    assert not trouble or any(clue in line.lower() for clue in (*TROUBLE_CLUES, "exception"))


def pasted(name):
    files = sorted((FIXTURES / "pasted" / name).iterdir())
    return "".join(file.read_text() for file in files if file.name != "expected")


def run(cli, command, text):
    Path("log.txt").write_text(text)
    return cli(f"{command} log.txt")


def test_unexplained_lines_keep_their_order(cli):
    warning = "Feb 11 08:00:00 a shop[3]: WARNING: the queue is long\n"
    later = "Feb 11 08:00:09 a sshd[3]: error: kex_exchange_identification\n"
    ran = run(cli, "diagnose -v", START + warning + UNKNOWN + later)
    assert ran.out.index("the queue is long") < ran.out.index("The frobnicator has melted")
    assert ran.out.index("kex_exchange") > ran.out.index("the queue is long")


def test_a_text_of_which_nothing_is_understood_is_not_normal(cli):
    ran = run(cli, "diagnose", "Feb 11 08:00:00 a kernel: drbd r0: something new\n")
    assert ran.code == 3
    assert "no line was understood" in ran.out + ran.err


@pytest.mark.parametrize(
    ("line", "code"),
    [("mount.nfs: access denied by server", 1), ("Why did my failover test fail?", 0)],
)
def test_a_line_next_to_a_healthy_status(cli, line, code):
    status = pasted("status-healthy")
    assert run(cli, "diagnose", f"{status}\n\n{line}\n").code == code


def test_history_quotes_the_errors_of_the_cluster_only(cli):
    stranger = "Feb 11 08:00:02 a sshd[3]: error: kex_exchange_identification\n"
    assert run(cli, "history", START + stranger).code == 0
    ran = run(cli, "history", START + UNKNOWN + stranger)
    assert ran.code == 1
    assert "The frobnicator has melted" in ran.out
    assert "no incident" not in ran.out
    assert "kex_exchange" not in ran.out
    assert run(cli, "history --since 08:00:02", START + UNKNOWN + stranger).code == 0


@pytest.mark.parametrize("command", ["diagnose", "history"])
def test_one_line_is_found_in_a_large_log(cli, command):
    half = ROUTINE * (LARGE_LOG_BYTES // len(ROUTINE))
    assert run(cli, command, START + half + half).code == 0
    ran = run(cli, command, START + half + UNKNOWN + half)
    assert (ran.code, "The frobnicator has melted" in ran.out) == (1, True)


def test_a_status_in_a_large_log_is_read(cli):
    half = ROUTINE * (LARGE_LOG_BYTES // len(ROUTINE))
    status = pasted("status-all-in-standby")
    assert "standby" in run(cli, "diagnose", START + half + status + half).out


@pytest.mark.parametrize("incident", ["failed-stop", "power-loss", "monitor-timeout"])
def test_the_logs_of_an_incident_are_never_normal(cli, incident):
    logs = sorted((FIXTURES / "incidents" / incident).glob("*/pacemaker.log.gz"))
    text = "".join(gzip.decompress(log.read_bytes()).decode() for log in logs)
    assert run(cli, "diagnose", text).code == 1


@pytest.mark.parametrize("bundle", ["healthy-crmsh4", "healthy-sos"])
def test_the_logs_of_a_healthy_cluster_are_normal_from_its_boot(cli, bundle):
    names = "journal.log", "pacemaker.log", "corosync.log"
    with tarfile.open(FIXTURES / f"bundles/{bundle}.tar.xz") as archive:
        logs = [
            archive.extractfile(file).read().decode()
            for file in archive
            if file.size and file.name.endswith(names)
        ]
    assert {run(cli, "diagnose", log).code for log in logs} == {0}


NO_DATADIR = "mysql(db)[4]: ERROR: Datadir /srv/db doesn't exist"
STDERR = (
    "pacemaker-execd[6]:  info: db_start_0[4] error output [ runuser: cannot change directory ]"
)
RESULT = "pacemaker-controld[7]:  notice: Result of {} operation for db on a: {}".format


@pytest.mark.parametrize(
    ("lines", "code"),
    [
        ((NO_DATADIR, RESULT("probe", "not running (Datadir /srv/db doesn't exist)")), 0),
        ((NO_DATADIR, RESULT("probe", "not installed")), 1),
        ((NO_DATADIR, RESULT("probe", "not running"), NO_DATADIR), 1),
        ((STDERR, RESULT("start", "ok")), 0),
        ((RESULT("probe", "not running"), STDERR), 1),
    ],
)
def test_the_output_of_an_action_counts_unless_it_succeeded(cli, lines, code):
    text = "".join(f"Feb 11 08:00:01 a {line}\n" for line in lines)
    assert run(cli, "diagnose", START + text).code == code


@pytest.mark.parametrize("is_stopping", [True, False])
@pytest.mark.parametrize(
    ("stop", "program", "message"),
    [
        (
            "corosync[5]:   [SERV  ] Unloading all Corosync service engines.",
            "corosync[5]:   [KNET  ] host:",
            "host: 2 has no active links",
        ),
        (
            "systemd[1]: Stopping corosync-qdevice.service - Corosync Qdevice daemon...",
            "corosync-qdevice[6]:",
            "Lost connection with heuristics worker",
        ),
    ],
    ids=["corosync", "corosync-qdevice"],
)
def test_what_a_daemon_logs_while_it_stops_is_no_lead(cli, stop, program, message, is_stopping):
    lines = [f"{program} {message}"]
    if is_stopping:
        lines.insert(0, stop)
    ran = run(cli, "diagnose", "".join(f"Dec 29 15:44:30 n1 {line}\n" for line in lines))
    assert (message in ran.out) is not is_stopping


@pytest.mark.parametrize(
    "line",
    [
        "kernel: INFO: task nfsd:9669 blocked for more than 122 seconds.",
        "watchdog-mux[3]: client (PID 1833) watchdog is about to expire",
    ],
)
def test_a_fault_that_only_history_explains_is_quoted(cli, line):
    ran = run(cli, "diagnose", f"Feb 11 08:00:01 a {line}\n")
    assert (ran.code, line[-20:] in ran.out) == (1, True)


def test_only_a_status_is_called_normal(cli):
    ran = run(cli, "diagnose", START)
    assert (ran.code, "normal" in ran.out, "no known problem" in ran.out) == (0, False, True)


def test_routine_lines_leave_room_for_the_others(cli):
    routine = "Feb 11 08:00:02 a pgsql(db)[4]: WARNING: Can't get n{} xlog location.\n"
    text = UNKNOWN + "".join(map(routine.format, range(9))) + UNKNOWN.replace("melted", "burst")
    short = run(cli, "diagnose", text).out
    assert (short.count("melted"), short.count("burst"), "n8" in short) == (1, 1, False)
    assert "n8 xlog" in run(cli, "diagnose -v", text).out


def test_the_explanations_of_journalctl_are_not_the_finding(cli):
    text = f"{START}-- Subject: Unit x is missing\n{UNKNOWN.replace('error', 'warning')}"
    finding, _, quoted = run(cli, "diagnose", text).out.partition("  > ")
    assert ("Subject" in finding, "The frobnicator" in quoted) == (False, True)


@pytest.mark.parametrize(
    "lines",
    [
        "Tr0mbone",
        "we log in as root with Tr0mbone",
        '["pcs", "host", "auth", "-p",\n"Tr0mbone", "n1"]',
        "root@a:~# crm configure show\nprimitive f stonith:fence_x params passwd=Tr0mbone\n"
        "root@a:~# cat notes\nbmc root Tr0mbone",
    ],
)
def test_an_unread_line_shows_no_secret(cli, lines):
    ran = run(cli, "diagnose -v", f"{UNKNOWN}\n{lines}\n")
    assert (ran.code, "Tr0mbone" in ran.out) == (1, False)


@pytest.mark.parametrize(("socket", "has_port"), [("0.0.0.0:80", True), ("AF_UNIX ()", False)])
def test_only_a_port_gets_advice_about_ports(cli, socket, has_port):
    line = f"Feb 11 08:00:01 a shop[3]: error: Could not bind {socket}: Address already in use\n"
    assert ("ss -tlnp" in run(cli, "diagnose", line).out) == has_port
