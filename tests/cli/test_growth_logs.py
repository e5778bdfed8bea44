"""The work of `history` and `diagnose` grows no faster than their logs and bundles."""

import io
import json
import time
from contextlib import redirect_stdout
from functools import partial

import pytest

from hadoctor.cli.diagnose_once import run_diagnose
from hadoctor.cli.history import run_history
from hadoctor.cli.options import Options
from tests.collect.bundle.test_one_pass import JOURNAL, files_of, tar_of
from tests.diagnosis.history.constructed import START, ring, running, say, token
from tests.growth import assert_linear

ROUTINE = (
    "sshd[{0}]: Accepted publickey for backup from 10.0.0.7 port {0} ssh2",
    "systemd[1]: session-{0}.scope: Deactivated successfully.",
    "pacemaker-controld[9]:  notice: High CPU load detected: 14.{0}",
)
CONTROLLER = "pacemaker-controld[9]:  notice: "


def lost_node(at):
    return [
        *token(at, "ash elm"),
        *ring(at + 4, "ash elm", left="oak"),
        *say(
            at + 9, "ash", f"{CONTROLLER}Peer oak was terminated (reboot) by elm on behalf of x: OK"
        ),
        *ring(at + 90, "ash elm oak", joined="oak"),
    ]


def failed_resource(at):
    result = f"{CONTROLLER}Result of {{}} operation for web on ash: {{}}"
    return [
        *say(at, "ash", f"apache(web)[{at}]: ERROR: Failed to access httpd status page."),
        *say(at, "ash", result.format("monitor", "error")),
        *say(at + 1, "ash", "pacemaker-schedulerd[8]:  notice: Actions: Recover web ( ash )"),
        *say(at + 2, "ash", result.format("stop", "ok")),
        *say(at + 4, "ash", result.format("start", "ok")),
    ]


def routine_lines(count):
    return [*((-at, "ash", ROUTINE[at % 3].format(at)) for at in range(count)), *lost_node(10)]


def repeated(incident):
    return lambda count: [entry for hour in range(count) for entry in incident(hour * 3600)]


def journal(entries):
    return "".join(
        f"{time.strftime('%Y-%m-%dT%H:%M:%S+0000', time.gmtime(START + at))} {node} {message}\n"
        for at, node, message in sorted([*running(), *entries], key=lambda entry: entry[0])
    ).encode()


def report_of(command, path):
    run = partial(run_diagnose, Options(format="json"), bundles=[str(path)])
    if command == "history":
        run = partial(run_history, Options(format="json", paths=(str(path),)))
    with redirect_stdout(io.StringIO()) as output, pytest.raises(SystemExit) as ended:
        run()
    assert ended.value.code == 1
    return json.loads(output.getvalue())


def sos_report(added):
    files = files_of("fenced-sos2")
    top = next(iter(files)).partition("/")[0]
    return tar_of(files | {f"{top}/{name}": data for name, data in added.items()})


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("make_entries", "small"),
    [(routine_lines, 500), (repeated(lost_node), 20), (repeated(failed_resource), 20)],
    ids=["routine lines", "lost nodes", "failed resources"],
)
@pytest.mark.parametrize("use", ["history", "diagnose", "diagnose a bundle"])
def test_log_lines(use, make_entries, small, tmp_path):
    def prepare(size):
        log, path = journal(make_entries(size)), tmp_path / "input"
        path.write_bytes(sos_report({JOURNAL: log}) if use == "diagnose a bundle" else log)
        return lambda: report_of(use, path)

    assert_linear(prepare, small, 5 * small)


def test_a_pasted_log_that_is_large_enough_to_be_condensed(tmp_path, monkeypatch):
    monkeypatch.setattr("hadoctor.collect.pasted.large_log.LARGE_LOG_BYTES", 50_000)

    def prepare(size):
        (path := tmp_path / "journal.log").write_bytes(journal(routine_lines(size)))
        return lambda: report_of("diagnose", path)

    assert_linear(prepare, 3000, 15_000)


@pytest.mark.slow
def test_incidents(tmp_path):
    def prepare(count):
        entries = repeated(lambda at: [*lost_node(at), *failed_resource(at + 1800)])(count // 2)
        (path := tmp_path / "journal.log").write_bytes(journal(entries))

        def work():
            assert len(report_of("history", path)["incidents"]) == count

        return work

    assert_linear(prepare, 40, 320)


@pytest.mark.sweep
@pytest.mark.parametrize("use", ["history", "diagnose"])
def test_files_in_a_bundle(use, tmp_path):
    def prepare(count):
        added = {f"sys/devices/{number}/uevent": b"DEVTYPE=disk\n" for number in range(count)}
        for number in range(count // 10):
            added[f"etc/systemd/system/app{number}.service"] = b"[Service]\n"
            added[f"var/log/messages.{number}"] = journal(routine_lines(3)[:3])
        (path := tmp_path / "sosreport.tar").write_bytes(sos_report(added))
        return lambda: report_of(use, path)

    assert_linear(prepare, 200, 1600)
