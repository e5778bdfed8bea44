"""A key file that is newer than the daemon is not healthy, unless something shows that the key is in use."""

import json
from hashlib import sha256

import pytest

from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.probe.files.permissions import authkey
from hadoctor.collect.probe.trouble import may_have_reloaded_key
from hadoctor.collect.probe.world import ProcessInfo
from hadoctor.facts import Unknown
from hadoctor.facts.node.changes import Change, Changes, NodeChangeKind
from hadoctor.facts.node.files import AUTHKEY, Authkey
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.serialize import dump
from hadoctor.repair.on_node.journal import EntryState, Journal, JournalEntry
from hadoctor.repair.on_node.records import FileRecord
from hadoctor.repair.on_node.store import staged_path
from hadoctor.target import DEFAULT_TARGETS
from tests.collect.probe.worlds import world
from tests.diagnosis.recorded import alone, causes, diagnosed, recorded

NODE = load_facts(json.dumps(recorded("healthy")["n1"]).encode())
WRITTEN = 1000.0
RELOADED = {"config.reload_in_progress": "0"}
EDIT = Change(NodeChangeKind.FILE, WRITTEN, "edited", AUTHKEY)


def logged(*reloads, now=WRITTEN + 60):
    events = (Change(NodeChangeKind.SETTING, time, "reloaded", "corosync") for time in reloads)
    return {Changes: Changes((EDIT, *events), now=now)}


def node(cmap=(), others=(), **fields):
    times = {"written_since_start": WRITTEN, "changed_since_start": WRITTEN}
    own = {
        Authkey: NODE.facts[Authkey]._replace(**times | fields),
        RunningMap: RunningMap(NODE.facts[RunningMap].keys | dict(cmap)),
    }
    return NODE._replace(facts=NODE.facts | own | dict(others))


def answer(*arguments, **options):
    report = alone(*arguments, **options).report
    parts = {"reported": report.findings, "not checked": report.skipped, "crashed": report.broken}
    return "".join(name for name in parts if any(item.code == "RUN462" for item in parts[name]))


CASES = {
    "a new key": ("reported", node()),
    "a chmod": ("", node(written_since_start=0.0)),
    "no encryption": ("", node({"totem.crypto_hash": "none", "totem.secauth": "off"})),
    "a reload afterwards": ("", node(RELOADED, logged(WRITTEN + 5))),
    "a reload in the same second": ("", node(RELOADED, logged(WRITTEN - 0.9))),
    "a reload before": ("reported", node(RELOADED, logged(WRITTEN - 30))),
    "a reload before the logs begin": ("reported", node(RELOADED, logged())),
    "both before the logs begin": ("not checked", node(RELOADED, logged(now=WRITTEN + 10**6))),
    "no search for reloads": ("not checked", node(RELOADED)),
    "no logs": ("not checked", node(RELOADED, logged() | {Log: Unknown("none")})),
}


@pytest.mark.parametrize("name", CASES)
def test_one_node(name):
    expected, facts = CASES[name]
    assert answer(facts) == expected


def test_an_older_corosync_keeps_its_key_at_a_reload():
    older = DEFAULT_TARGETS.with_("corosync", "3.0")
    assert answer(node(RELOADED, logged(WRITTEN + 5)), targets=older) == "reported"


def test_the_logs_are_searched_for_the_reload():
    assert may_have_reloaded_key(node(RELOADED).facts)
    assert not may_have_reloaded_key(node(RELOADED, written_since_start=0.0).facts)


@pytest.mark.parametrize(
    ("written", "is_another_key", "codes"),
    [("n1 n2", False, set()), ("n1", True, {"CLU002"}), ("n1 n2 n3", True, {"RUN462"})],
)
def test_a_member_with_an_older_file_decides(written, is_another_key, codes):
    nodes = recorded("healthy")
    for name in written.split():
        key = nodes[name]["facts"]["Authkey"]
        key["written_since_start"] = WRITTEN
        key["file"] |= {"digest": "0" * 16} if is_another_key else {}
    assert {cause.split()[0] for cause in causes(diagnosed(nodes))} == codes


KEY = bytes(range(256))


@pytest.mark.parametrize("is_rollout", [False, True])
@pytest.mark.parametrize(
    ("installed", "ended", "expected"),
    [(KEY, WRITTEN + 5, ""), (KEY[::-1], WRITTEN + 5, "reported"), (KEY, WRITTEN - 50, "reported")],
    ids=["this key", "another key", "an earlier repair"],
)
def test_a_key_that_a_repair_has_installed(is_rollout, installed, ended, expected):
    record = FileRecord(AUTHKEY, None, sha256(installed).hexdigest())
    entry = json.dumps(dump(JournalEntry("1", "", (), EntryState.KEPT, (record,))))
    path = staged_path("1", 0) if is_rollout else f"{Journal().folder}/1/entry.json"
    parent, _, name = path.rpartition("/1/")
    folders = {parent: ("1",), f"{parent}/1": (name,)}
    stats = {
        AUTHKEY: ("file", 0o400, "root", "root", 256, WRITTEN, WRITTEN),
        f"{parent}/1": ("folder", 0o700, "root", "root", 0, ended),
    }
    files = {AUTHKEY: KEY, path: installed if is_rollout else entry}
    daemon = ProcessInfo("corosync", 7, ("corosync", "-f"), started=100.0)
    key = authkey(world(files, folders=folders, stats=stats, processes=[daemon]))
    assert answer(node(others={Authkey: key})) == expected
