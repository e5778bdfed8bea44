"""`hadoctor history` as people call it, and what it reads on a node."""

import gzip
import json
import shutil
import subprocess
import sys
import time
from pathlib import Path

import pytest

from hadoctor.collect.probe.programs import stream_output
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.tasks.old_logs import read_old_logs
from hadoctor.facts.logs.catalogue import search_keys
from tests.diagnosis.history.log_folder import read_log_folder

CUT = Path(__file__).parents[3] / "fixtures/incidents/network-cut"


def history(*arguments, stdin=b""):
    command = [sys.executable, "-m", "hadoctor", "history", *map(str, arguments)]
    done = subprocess.run(command, input=stdin, capture_output=True, check=False)
    return done.returncode, done.stdout.decode(), done.stderr.decode()


@pytest.mark.real
def test_standard_input_and_a_further_output(tmp_path):
    packed = b"".join(one.read_bytes() for one in sorted(CUT.glob("*/journal.log.gz")))
    code, out, _ = history("-", f"--output=json={tmp_path}/out", stdin=packed)
    (incident,) = json.loads((tmp_path / "out").read_text())["incidents"]
    assert (code, incident["node"]) == (1, "node2")
    assert "<stdin>:" in out


@pytest.mark.real
@pytest.mark.parametrize(
    ("arguments", "expected", "said"),
    [
        (["-"], 0, "no incident"),
        (["-", "missing"], 3, "missing: no such file"),
        (["-", "--since=2030-01-01"], 3, "no log line in this period"),
        (["-", "--since=soon"], 2, "--since takes a time such as"),
        (["-", "--since=1h", "--until=2h"], 2, "later than --until"),
        (["-", "--format=sarif"], 2, "choose human, json, html"),
    ],
)
def test_exit_codes(arguments, expected, said):
    code, out, err = history(*arguments, stdin=b"2020-01-01T10:00:00+0000 n1 cron[1]: hello\n")
    assert code == expected
    assert said in out + err


@pytest.mark.real
def test_an_output_does_not_replace_a_log(tmp_path):
    shutil.copytree(CUT, tmp_path, dirs_exist_ok=True)
    log = tmp_path / "node1/journal.log.gz"
    assert history(tmp_path, f"--output=json={log}")[0] == 2
    assert log.read_bytes() == (CUT / "node1/journal.log.gz").read_bytes()


def test_a_node_reads_rotated_logs_and_keeps_other_lines(tmp_path, monkeypatch):
    (tmp_path / "settings").write_text(f"PCMK_logfile={tmp_path}/own.log\n")
    monkeypatch.setattr("hadoctor.collect.probe.tasks.old_logs._FILES", [])
    monkeypatch.setattr("hadoctor.collect.probe.tasks.old_logs._journal", lambda *_: iter(()))
    head = time.strftime("%b %d %H:%M:%S n1")
    text = f"{head} shop[1]: private\n{head} crmd[2]: warning: Quorum lost\n".encode()
    (tmp_path / "own.log-20200101.gz").write_bytes(gzip.compress(text))
    (tmp_path / "own.log.2.gz").write_bytes(gzip.compress(text)[:30])
    found = read_old_logs(System(), search_keys(), [f"{tmp_path}/settings"], time.time() - 3600, 0)
    (sent,) = (one.text for one in found.scans if one.text)
    assert b"Quorum lost" in sent
    assert b"private" not in sent
    assert f"{tmp_path}/own.log.2.gz cannot be decompressed" in found.gaps


def test_an_unreadable_settings_file_is_a_gap_but_a_missing_one_is_not(tmp_path, monkeypatch):
    monkeypatch.setattr("hadoctor.collect.probe.tasks.old_logs._FILES", [])
    monkeypatch.setattr("hadoctor.collect.probe.tasks.old_logs._journal", lambda *_: iter(()))
    (tmp_path / "loop").symlink_to("loop")
    settings = [f"{tmp_path}/loop", f"{tmp_path}/absent"]
    found = read_old_logs(System(), search_keys(), settings, time.time() - 3600, 0)
    (gap,) = (one for one in found.gaps if str(tmp_path) in one)
    assert gap.startswith(settings[0])
    assert gap.endswith("a log that it names may be missing")


@pytest.mark.real
def test_an_output_of_any_size():
    assert (
        sum(map(len, stream_output(("/bin/sh", "-c", "head -c 20000000 /dev/zero"), 60)))
        == 20_000_000
    )
    with pytest.raises(OSError, match="sh: no"):
        list(stream_output(("/bin/sh", "-c", "echo no >&2; exit 1"), 60))
    with pytest.raises(OSError, match="did not finish"):
        list(stream_output(("/bin/sleep", "600"), 0))


def test_an_unknown_error_is_masked_only_when_it_is_read(tmp_path, monkeypatch):
    line = "pacemaker-controld[7]:  error: Odd trouble with password=hunter2"
    (tmp_path / "journal.log").write_text(
        "2020-01-01T10:00:00+0000 n1 corosync[8]:   [TOTEM ] Retransmit List: 1\n"
        f"2020-01-01T10:00:01+0000 n1 {line}\n"
    )
    with monkeypatch.context() as patch:
        patch.delattr("hadoctor.collect.logs.by_node.shorten_and_mask")
        (log,) = read_log_folder(tmp_path)
    assert log.has_unrecognised_error
    assert [*log.records][-1].line.endswith("password=*******")
