"""Files, folders and bundles as the logs of nodes."""

import bz2
import gzip
import lzma
import os
import random
import shutil
import tarfile
from datetime import datetime
from pathlib import Path

import pytest

from hadoctor.collect.inputs.saved_facts import dump_facts
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.logs.files import read_log_files
from hadoctor.collect.logs.period import Period, parse_moment
from hadoctor.diagnosis.history.period import history_of_period
from hadoctor.diagnosis.history.run import build_history
from hadoctor.facts.logs import scan
from hadoctor.facts.logs.events import NodeLog
from hadoctor.facts.node.log import Log
from tests.generated import rounds

FIXTURES = Path(__file__).parents[3] / "fixtures"
CUT = FIXTURES / "incidents/network-cut"
DOWN = "corosync[9]:   [KNET  ] link: host: 2 link: 0 is down"
BOOT = "systemd-journald[1]: Journal started"


def at(text):
    return datetime.fromisoformat(f"{text}+00:00").timestamp()


NOW = at("2026-12-26 05:00")


def read(folder, files, written=NOW):
    for name, text in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(text.encode() if isinstance(text, str) else text)
        os.utime(path, (written, written))
    return read_log_files([str(folder)])


def times(logs):
    return {log.node: [one.time for one in log.events] for log in logs.nodes}


def real(name):
    return gzip.decompress((CUT / f"{name}.log.gz").read_bytes())


def causes(logs, period=None):
    return [
        (one.trigger.value, one.node)
        for one in history_of_period(logs, period or Period(), NOW).incidents
    ]


@pytest.mark.parametrize(
    "mode", "short short-precise short-iso short-full short-unix with-unit json".split()
)
def test_the_modes_of_journalctl(mode, tmp_path):
    data = (FIXTURES / f"incidents/formats/{mode}.txt.gz").read_bytes()
    (log,) = read(tmp_path, {"out.gz": data}).nodes
    first = log.events[0]
    assert (log.node, int(first.time)) == ("node1", at("2026-12-25 22:16:23"))
    assert (first.kind, first.line_number, first.program, first.pid) == (
        "link",
        1,
        "corosync",
        "98",
    )


@pytest.mark.parametrize(
    "line",
    [
        "Dec 25 21:50:01 [9] n1 corosync info    {}",
        "Dec 25 21:50:01 [9] n1.example.com corosyncnotice  {}",
        "Dec 25 21:50:01.000 n1 corosync     [9] (f) \tinfo: {}",
        "Dez 25 21:50:01 n1 corosync[9]: {}\r",
        "Fri 2026-12-25 22:50:01 CET n1 corosync[9]: {}",
        "2026-12-25T21:50:01Z n1 corosync[9]: {}",
        "[root@n1 ~]# journalctl\n>   Dec 25 21:50:01 n1 corosync[9]: {}\n[root@n1 ~]#",
        "/var/log/messages:Dec 25 21:50:01 n1 corosync[9]: {}",
    ],
)
def test_other_formats(line, tmp_path):
    (log,) = read(tmp_path, {"x": line.format(DOWN[15:])}).nodes
    found = [(log.node, one.time, one.program, one.pid) for one in log.events]
    assert found == [("n1", at("2026-12-25 21:50:01"), "corosync", "9")]


@pytest.mark.parametrize("torn", ["\0" * 600_000, ""], ids=["NUL", "glued"])
def test_the_line_that_a_reset_cut_off(torn, tmp_path):
    text = f"Dec 25 10:00:00 n1 cron[1]: a\nDec 25 10:00:01 n1 cron[1]: b{torn}Dec 25 10:03:00 n1 {BOOT}\n"
    (log,) = read(tmp_path, {"syslog": text}).nodes
    boot = at("2026-12-25 10:03")
    assert [(one.kind, one.time, one.line_number) for one in log.events] == [("boot", boot, 2)]
    assert [one[1:] for one in log.covered_periods] == [(boot - 180, boot - 179), (boot, boot)]


def test_the_mark_between_two_boots(tmp_path):
    text = "Dec 25 10:00:00 n1 cron[1]: a\n-- Reboot --\nDec 25 10:03:00 n1 cron[1]: b\n"
    assert times(read(tmp_path, {"syslog": text})) == {"n1": [at("2026-12-25 10:03")]}


def test_saved_facts(tmp_path):
    (log,) = read(tmp_path / "log", {"syslog": f"Dec 25 10:00:00 n1 {DOWN}"}).nodes
    data = dump_facts(NodeSnapshot("n1", NOW, {}, {Log: Log(events=log.events)}))
    (found,) = read(tmp_path / "facts", {"n1.json": data}).nodes
    assert found == NodeLog("n1", log.events)
    (whole,), (selection,) = (build_history([one]).incidents for one in (log, found))
    assert whole.cause.endswith("no node was lost")
    assert selection.cause.endswith("the logs do not show what followed")


def test_new_year_inside_a_log(tmp_path):
    text = f"Dec 31 23:59:59 n1 {DOWN}\nJan  1 00:00:01 n1 {DOWN}\n"
    found = times(read(tmp_path, {"syslog": text}, at("2024-06-01 00:00")))
    assert found == {"n1": [at("2023-12-31 23:59:59"), at("2024-01-01 00:00:01")]}


@pytest.mark.parametrize(
    "other",
    [
        f"2021-12-25T10:00:00+0000 n2 {DOWN}",
        "Dec 25 10:00:00 n2 pacemaker-schedulerd[1]: warning: Unexpected result (error) was recorded"
        " for start of db on n2 at Dec 25 09:59:58 2021",
    ],
)
def test_the_year_from_another_log(other, tmp_path):
    logs = read(tmp_path, {"a.log": f"Dec 25 10:00:00 n1 {DOWN}", "b.log": other})
    assert times(logs)["n1"] == [at("2021-12-25 10:00")]


@pytest.mark.parametrize("earlier", ["09:45", "09:00"])
@pytest.mark.parametrize("is_repeated", [True, False])
def test_a_few_similar_lines_before_the_journal_do_not_show_a_zone(tmp_path, earlier, is_repeated):
    seconds = range(10, 20)
    repeated = seconds[:3] if is_repeated or earlier == "09:45" else seconds[:2]
    in_both = seconds if is_repeated else seconds[3:]
    syslog = [f"Mar 28 {earlier}:{second} n1 {DOWN}" for second in repeated]
    syslog += (f"Mar 28 10:00:{second} n1 {DOWN}" for second in in_both)
    journal = (f"2026-03-28T10:00:{second}+0000 n1 {DOWN}" for second in seconds)
    logs = read(tmp_path, {"n1/journal": "\n".join(journal), "n1/syslog": "\n".join(syslog)})
    assert min(times(logs)["n1"]) == at(f"2026-03-28 {earlier}") + 10


def test_the_zone_from_a_line_that_two_logs_have(tmp_path):
    files = {
        "n1/journal": f"2026-03-28T10:00:00+0000 n1 {DOWN}\n2026-03-30T10:01:00+0000 n1 {DOWN}",
        "n1/syslog": f"Mar 28 11:00:00 n1 {DOWN}\nMar 30 12:01:00 n1 {DOWN}",
    }
    logs = read(tmp_path, files)
    assert times(logs) == {"n1": [at("2026-03-28 10:00")] * 2 + [at("2026-03-30 10:01")] * 2}
    assert logs.nodes[0].zone == 7200


def test_a_merged_syslog(tmp_path):
    lines = [line for n in "123" for line in real(f"node{n}/journal").splitlines()]
    lines.append(f"2026-12-25T22:16:30.000000+0000 printer {BOOT}".encode())
    logs = read(tmp_path, {"all.log": b"\n".join(sorted(lines))})
    assert list(times(logs)) == ["node1", "node2", "node3"]
    assert causes(logs) == [("cut-off", "node2")]


def test_rotated_and_compressed_logs(tmp_path):
    files = {}
    for node, (suffix, method) in zip(
        "123", {"gz": gzip, "bz2": bz2, "xz": lzma}.items(), strict=True
    ):
        lines = real(f"node{node}/journal").splitlines(keepends=True)
        files[f"{node}/var/log/messages-20261225.{suffix}"] = method.compress(b"".join(lines[:30]))
        files[f"{node}/var/log/messages"] = b"".join(lines[30:])
    assert causes(read(tmp_path, files)) == [("cut-off", "node2")]


def test_lines_without_a_host_belong_to_their_folder(tmp_path):
    logs = read(tmp_path, {"alpha/log/corosync.log": f"Dec 25 10:00:00 notice {DOWN[15:]}"})
    assert list(times(logs)) == ["alpha"]


@pytest.mark.sweep
@pytest.mark.parametrize(
    "tools", ["crmsh4", "crmsh5", "pcs", "sos1 sos2", "supportconfig1 supportconfig2"]
)
def test_bundles(tools):
    logs = read_log_files([str(FIXTURES / f"bundles/fenced-{one}.tar.xz") for one in tools.split()])
    assert (list(times(logs)), logs.gaps) == (["node1", "node2"], [])
    assert logs.nodes[0].names == {"1": "node1", "2": "node2"}
    assert ("cut-off", "node2") in causes(logs)


def test_what_comes_before_the_damage_is_read(tmp_path):
    with tarfile.open(tmp_path / "logs.tar", "w") as tar:
        tar.add(CUT, "logs")
    os.truncate(tmp_path / "logs.tar", (tmp_path / "logs.tar").stat().st_size // 2)
    logs = read_log_files([str(tmp_path / "logs.tar")])
    assert "node1" in times(logs)
    assert logs.incomplete


@pytest.mark.parametrize(
    ("name", "advice"),
    [
        ("formats/cat.txt.gz", "short-iso-precise"),
        ("formats/short-monotonic.txt.gz", "count from the boot"),
        ("network-cut/node1/corosync.conf", "hadoctor check"),
        ("missing", "no such file"),
    ],
)
def test_input_without_times(name, advice):
    logs = read_log_files([str(FIXTURES / "incidents" / name)])
    assert not logs.nodes
    assert [advice in one for one in logs.gaps] == [True]


def test_an_incident_outlasts_any_number_of_common_messages(tmp_path, monkeypatch):
    monkeypatch.setattr(scan, "MAX_KEPT_LINES", 8000)
    monkeypatch.setattr(scan, "_RARE_BLOCKS", 1)
    shutil.copytree(CUT, tmp_path, dirs_exist_ok=True)
    common = (
        DOWN.replace("link: host", "rx: host").replace("down", "up"),
        "corosync[9]: [TOTEM ] Retransmit List: 1",
    )
    lines = (
        f"Dec 26 01:{n // 600:02}:{n // 10 % 60:02} node2 {common[n % 2]}\n" for n in range(30_000)
    )
    logs = read(tmp_path, {"node2/syslog": "".join(lines)})
    assert len(logs.nodes[1].events) < 8000
    assert list(logs.skipped_periods) == ["node2"]
    assert causes(logs) == [("cut-off", "node2")]


def test_a_period_keeps_the_cause():
    logs = read_log_files([str(FIXTURES / "incidents/two-incidents")])
    assert [node for _, node in causes(logs, Period("21:12:45", "21:30"))] == ["node3"]
    assert [node for _, node in causes(logs, Period("Dec 25 22:00"))] == ["node2"]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("2h", "2026-12-26 03:00"),
        ("1h30m", "2026-12-26 03:30"),
        ("3 days ago", "2026-12-23 05:00"),
        ("yesterday", "2026-12-24 23:00"),
        ("Yesterday 3:10", "2026-12-25 02:10"),
        ("23:00", "2026-12-25 22:00"),
        ("December 3", "2026-12-02 23:00"),
        ("2025-01-02T03:04:05Z", "2025-01-02 03:04:05"),
        ("2025-01-02 03:04 -05:00", "2025-01-02 08:04"),
    ],
)
def test_times_of_a_period(text, expected):
    assert parse_moment(text, NOW, 3600, NOW) == at(expected)


@pytest.mark.parametrize("text", ["", "2", "2x", "25:00", "10:61", "2026-02-30", "soon 3"])
def test_what_is_no_time(text):
    with pytest.raises(ValueError, match=f"^{text}$"):
        parse_moment(text, NOW, 0, NOW)


def test_damaged_logs(tmp_path):
    chance = random.Random(1)
    samples = [real(f"node2/{name}")[:5000] for name in ("journal", "pacemaker", "corosync")]
    samples += [
        gzip.decompress(one.read_bytes())[:5000] for one in sorted(CUT.parent.glob("formats/*"))
    ]
    pieces = [
        b"\0",
        b"\n",
        b"\xff",
        b"9" * 30,
        b"[",
        b" ",
        b":",
        b"Feb 29 ",
        b"\r",
        "٣月".encode(),
        b'"',
    ]
    for _ in range(rounds(40)):
        data = bytearray(chance.choice(samples))
        for _ in range(40):
            place = chance.randrange(len(data))
            data[place : place + chance.choice([0, 1, 1, 20])] = chance.choice(pieces)
        for log in read(tmp_path, {"syslog": bytes(data)}).nodes:
            assert all(0 < one.line_number <= data.count(b"\n") + 1 for one in log.events)
            assert all(one.first <= one.last for one in log.covered_periods)
