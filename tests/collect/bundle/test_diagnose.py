"""`diagnose BUNDLE` on real bundles, and on changed copies of them."""

import json
import random
import re
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

from hadoctor.cli.diagnose_once import run_diagnose
from hadoctor.cli.options import Options
from hadoctor.collect.bundle import layouts
from hadoctor.collect.bundle.load import load
from hadoctor.collect.bundle.logs import logged_events
from hadoctor.collect.bundle.tree import BundleFile, FileTree
from hadoctor.diagnosis.bundle_facts import snapshot_of_bundle
from hadoctor.diagnosis.bundles import read_bundle
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.facts.node.votequorum import QdeviceState
from tests.generated import rounds

FOLDER = Path(__file__).parents[3] / "fixtures/bundles"
SPLIT = "CLU022 RUN029 RUN029 RUN002"
EXPECTED = {
    "healthy-crmsh4": "FEN004",
    "healthy-sos4.0 healthy-sos": "FEN004",
    "fenced-crmsh4": "RUN029 RUN029 RUN002",
    "fenced-crmsh5": SPLIT,
    "fenced-pcs": SPLIT,
    "fenced-supportconfig1": SPLIT,
    "fenced-supportconfig2": "FW001 RUN029 RUN002",
    "fenced-sos1 fenced-sos2": f"FW001 {SPLIT}",
    # CLU022 needs the link statistics of both ends, or of neither.
    "fenced-crmsh5 fenced-sos2 healthy-sos": "FW001 RUN029 RUN029 RUN002",
    "fenced-cleaned": "RUN029",
    "differs-crmsh4": "CLU001",
    "differs-crmsh5": "CLU001 RUN061",
    "partial-crmsh4": "",
}


def bundle(name):
    return FOLDER / f"{name}.tar.xz"


def unpacked(name, folder):
    subprocess.run(["tar", "-xf", bundle(name), "--strip-components=1", "-C", folder], check=True)
    return folder


@pytest.fixture
def diagnose(capsys):
    def run(*paths, format_="json", verbose=False):
        with pytest.raises(SystemExit) as ended:
            run_diagnose(Options(format=format_, verbose=verbose), bundles=list(map(str, paths)))
        out, err = capsys.readouterr()
        return ended.value.code, json.loads(out) if out and format_ == "json" else out + err

    return run


def codes(report):
    return " ".join(one["code"] for one in report["findings"] if one["severity"] != "info")


@pytest.mark.real
@pytest.mark.parametrize("names", EXPECTED)
def test_the_cause_comes_first(names, diagnose):
    code, report = diagnose(*map(bundle, names.split()))
    assert (code, codes(report)) == (int(bool(EXPECTED[names])), EXPECTED[names])


def test_same_as_on_the_live_node(diagnose):
    live, collected = (
        [one["message"] for one in diagnose(path)[1]["findings"]]
        for path in (FOLDER / "fenced-live2.json", bundle("fenced-sos2"))
    )
    assert collected == live != []


@pytest.mark.real
def test_board_and_incident(diagnose):
    _, text = diagnose(bundle("fenced-crmsh4"), format_="human")
    assert re.search(r"probable cause:\n.*node2 was fenced.*firewall", text)
    _, whole = diagnose(bundle("fenced-crmsh4"), format_="human", verbose=True)
    assert re.search(
        r"(?s)17:26:\d\d: node2 was fenced.*firewall.*17:26:36  node1  fenced node2", whole
    )
    assert text.endswith(f"\nnext:\n  $ hadoctor history {bundle('fenced-crmsh4')}\n")
    assert "not checked: the firewall, which may be the cause" in text
    assert "node2: not checked" in diagnose(bundle("partial-crmsh4"), format_="human")[1]


@pytest.mark.real
@pytest.mark.parametrize(
    ("line", "code", "told"),
    [
        ("kernel: Out of memory: Killed process 82 (corosync)", "RUN040", "killed by the kernel"),
        (
            "systemd[1]: corosync.service: Main process exited, code=dumped, status=11/SEGV",
            "RUN250",
            "node2: corosync crashed (signal SEGV)",
        ),
    ],
)
def test_corosync_was_killed_and_restarted(line, code, told, diagnose, tmp_path):
    journal = unpacked("fenced-sos2", tmp_path) / "sos_commands/logs/journalctl_--no-pager"
    first = "Dec 18 17:26:34"
    text = journal.read_text().replace(first, f"Dec 18 17:26:33 node2 {line}\n{first}", 1)
    journal.write_text(text)
    report = diagnose(tmp_path)[1]
    assert [one["severity"] for one in report["findings"] if one["code"] == code] == ["info"]
    assert told in report["timeline"][0]["message"]
    assert report["timeline"][0]["node"] == report["incidents"][0]["node"] == "node2"


@pytest.mark.real
def test_folders_and_archives_in_archives(diagnose, tmp_path):
    (case := tmp_path / "case/two").mkdir(parents=True)
    key = unpacked("fenced-sos2", case) / "etc/corosync/authkey"
    key.write_bytes(bytes(range(256)))
    key.chmod(0o666)
    with tarfile.open(case.parent / "collector.tar", "w") as outer:
        outer.add(bundle("fenced-sos1"), "collector/one.tar.xz")
    for path in (case.parent, shutil.make_archive(tmp_path / "ticket", "zip", case.parent)):
        report = diagnose(path)[1]
        assert codes(report) == f"FW001 {SPLIT}"
        assert "SEC003" in {one["code"] for one in report["skipped"]}


@pytest.mark.real
def test_nothing_comes_from_this_machine(diagnose, tmp_path):
    (top := tmp_path / "report").mkdir()
    (tmp_path / "outside").write_text("outside {")
    unpacked("healthy-crmsh4", top)
    for node, target in (("node1", tmp_path / "outside"), ("node2", "../../outside")):
        (top / node / "corosync.conf").unlink()
        (top / node / "corosync.conf").symlink_to(target)
    report = diagnose(top)[1]
    assert [one["part"] for one in report["unseen"]].count("corosync.conf") == 2
    command = [sys.executable, "-m", "hadoctor", "diagnose", "--format=json", top]
    elsewhere = subprocess.run(command, env={"TZ": "XXX-9", "PATH": ""}, capture_output=True)
    assert json.loads(elsewhere.stdout) == report
    assert subprocess.run([*command, "--fix"], capture_output=True).returncode == 2


def test_links_stay_inside():
    links = {"a/loop": "loop", "a/out": "../b", "a/root": "/c"}
    files = {name: BundleFile(link=target) for name, target in links.items()}
    tree = FileTree({**files, "b": BundleFile(b"b"), "a/c": BundleFile(b"c")}).below("a")
    assert [tree.text(name) for name in ("loop", "out", "root")] == ["", "", "c"]


def test_links_count_towards_the_limit(diagnose, tmp_path):
    (folder := tmp_path / "sos_commands/date").mkdir(parents=True)
    (folder / "date").write_bytes(bytes(2**22))
    for number in range(70):
        (folder / f"date{number}").symlink_to("date")
    assert "more than 256 MiB" in diagnose(tmp_path)[1]


def test_bad_input(diagnose, tmp_path):
    (cut := tmp_path / "cut.tar.xz").write_bytes(bundle("fenced-sos2").read_bytes()[:9000])
    for path, words in ((cut, "truncated"), (__file__, "not a support"), (cut / "x", "not a dir")):
        code, text = diagnose(path, format_="human")
        assert code == 3
        assert words in text


@pytest.mark.parametrize("name", ["healthy-sos", "healthy-crmsh4"])
def test_what_was_not_collected_is_no_finding(name, diagnose, monkeypatch):
    files, chance = load(str(bundle(name)))[0].files, random.Random(1)
    for _ in range(rounds(3)):
        some = {p: file for p, file in files.items() if chance.random() < 0.6 or "RUNNING" in p}
        monkeypatch.setattr(
            "hadoctor.diagnosis.bundles.load", lambda *_, some=some: (FileTree(some), [])
        )
        report = diagnose("bundle")[1]
        assert (set(codes(report).split()) - {"FEN004"}, report["broken"]) == (set(), [])


@pytest.mark.parametrize("name", ["fenced-sos2", "fenced-crmsh4", "fenced-supportconfig2"])
def test_damaged_files_break_nothing(name):
    files, chance = load(str(bundle(name)))[0].files, random.Random(1)

    def damaged(file):
        words = file.data.split(b" ")
        for _ in range(chance.randrange(4)):
            words[chance.randrange(len(words))] = chance.choice(
                [b"", b"\n", b"\xff", b"9" * 5000, b"{"]
            )
        return file._replace(data=b" ".join(words))

    for _ in range(rounds(3)):
        for node in layouts.find_nodes(FileTree({p: damaged(f) for p, f in files.items()}), name):
            assert "the probe failed" not in repr(
                snapshot_of_bundle(node, logged_events(node)).facts
            )


def test_sbd_quorum_device_and_rpm(tmp_path):
    files = {
        "RUNNING": "",
        "sysinfo.txt": "corosync-qdevice-3.0.2-2.el9.x86_64\ncorosync-3.1.8-1.el9.x86_64  Mon\n",
        "sbd": 'SBD_DEVICE="/dev/a;/dev/b"\n',
        "sbd.txt": "==Dumping header on disk /dev/a\nTimeout (msgwait)  : 10\n== disk /dev/b unreadable!\n",
        "quorum_qdevice_qnetd.txt": "##### Qdevice status #####\nModel:\tNet\nState:\tConnect failed\n",
    }
    (tmp_path / "n1").mkdir()
    for name, text in files.items():
        (tmp_path / "n1" / name).write_text(text)
    (found,) = read_bundle(str(tmp_path))
    first, second = found.node.facts[SbdDisks].disks
    assert first.msgwait == 10
    assert "it cannot be opened" in second
    assert found.node.facts[QdeviceState].out_of_reach
    assert found.node.facts[Identity].corosync == "3.1.8"


@pytest.mark.real
def test_a_node_is_named_once():
    command = [sys.executable, "-m", "hadoctor", "diagnose", "--format", "nagios"]
    done = subprocess.run([*command, bundle("healthy-crmsh4")], capture_output=True, text=True)
    assert " - node1 and node2: not checked: membership" in done.stdout


@pytest.mark.real
def test_a_forgotten_node_is_no_missing_bundle(diagnose, tmp_path):
    for path in unpacked("healthy-sos", tmp_path).rglob("*"):
        if path.is_file() and b"</nodes>" in (data := path.read_bytes()) and b"<cib " in data:
            path.write_bytes(data.replace(b"</nodes>", b'<node id="9" uname="stale"/></nodes>'))
    assert "PCM032" in codes(diagnose(tmp_path)[1])
    lines = diagnose(tmp_path, format_="human")[1].splitlines()
    assert not [line for line in lines if "stale" in line and "no bundle" in line]


@pytest.mark.real
@pytest.mark.parametrize("failed", [True, False])
def test_ip_addr_tells_why_an_address_did_not_start(failed, tmp_path, diagnose):
    """This bundle has no routing table, so only the failure proves that no route leads there."""
    folder = unpacked("healthy-crmsh4", tmp_path)
    for path in folder.glob("node*/cib.xml"):
        text = path.read_text().replace("192.168.122.120", "192.168.7.120")
        start = r'(operation_key="ClusterIP_start_0".*magic=)"0:0;(.*rc-code=)"0"'
        path.write_text(re.sub(start, r'\1"0:1;\2"1"', text) if failed else text)
    _, report = diagnose(folder)
    assert codes(report).startswith("RES014 RUN044") if failed else "RES014" not in codes(report)
