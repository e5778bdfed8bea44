"""Earlier versions of the CIB from the scheduler's inputs: on a node, over ssh and in a bundle."""

import bz2
import os
import re
import time

import pytest

from hadoctor.collect.bundle import load
from hadoctor.collect.probe.changes import cib
from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.tasks import cib_backups
from hadoctor.collect.remote.agent.questions import Node
from hadoctor.diagnosis.bundles import read_bundle
from hadoctor.facts.node.changes import Changes, NodeChangeKind
from tests.collect.bundle.test_diagnose import unpacked

T = 1_700_000_000
PASSWORD = "hunter2-Hunter2"


def version(epoch, port, password="other"):
    return (
        f'<cib admin_epoch="0" epoch="{epoch}" cib-last-written="{time.ctime(T + epoch)}"'
        ' update-user="alice"><configuration><resources><primitive id="db">'
        f'<instance_attributes id="i"><nvpair id="a" name="port" value="{port}"/>'
        f'<nvpair id="b" name="passwd" value="{password}"/>'
        f'<nvpair id="c" name="options" value="-x{password}"/></instance_attributes></primitive>'
        '</resources></configuration><status><node_state id="1"/></status></cib>'
    ).encode()


@pytest.fixture
def store(tmp_path, monkeypatch):
    """Writes a file with its time, in seconds after T."""
    monkeypatch.setattr(cib, "CIB_FOLDER", f"{tmp_path}/cib")
    for module in (cib, cib_backups):
        monkeypatch.setattr(module, "SCHEDULER_INPUTS", f"{tmp_path}/pengine")

    def write(name, data, seconds):
        path = tmp_path / ("cib" if name.startswith("cib") else "pengine") / name
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(bz2.compress(data) if name.endswith(".bz2") else data)
        os.utime(path, (T + seconds, T + seconds))
        return path

    return write


def test_inputs_continue_where_the_backups_end(store):
    store("pe-input-3999.bz2", version(1, 80), 100)
    store("pe-input-0.bz2", version(2, 81), 101)
    store("pe-warn-7.bz2", version(2, 81), 102)
    store("pe-input-1.bz2", version(5, 82), 103)
    store("cib.xml", version(6, 83), 200)
    assert [
        (change.time - T, change.text, *change.details)
        for change in cib.cib_changes(cib.read_versions(Machine(), 0), None)
    ] == [
        (2, "the CIB was changed by alice", "'db': port changes from 80 to 81"),
        (5, "the CIB was changed, last by alice", "'db': port changes from 81 to 82"),
        (200, "the CIB was changed by alice", "'db': port changes from 82 to 83"),
    ]


def test_damaged_files_links_and_bombs_are_left_out(store, monkeypatch):
    monkeypatch.setattr(cib_backups, "UNPACKED_MAX", 1 << 20)
    good = store("pe-input-0.bz2", version(1, 80), 0)
    cut = store("pe-input-1.bz2", version(2, 80), 0)
    cut.write_bytes(cut.read_bytes()[:-60])
    link = good.with_name("pe-input-2.bz2")
    link.symlink_to(store("pe-input-3.bz2", version(3, 80), 0))
    bomb = store("pe-input-4.bz2", version(4, " " * (2 << 20)), 0)
    found = cib_backups.stored_cibs(Machine(), list(map(str, (cut, link, good, bomb))), None)
    assert [one.path for one in found] == [str(good)]


def test_old_passwords_and_the_status_stay_on_the_node(store):
    path = store("pe-input-0.bz2", version(1, 80, PASSWORD), 0)
    (found,) = Node().task("stored_cibs", [[str(path)], None])
    assert b'name="port" value="80"' in found.text
    assert PASSWORD.encode() not in found.text
    assert b"node_state" not in found.text


@pytest.mark.real
def test_a_bundle_with_only_inputs(tmp_path):
    folder = unpacked("fenced-crmsh4", tmp_path) / "node1"
    for log in ("ha-log.txt", "pacemaker.log"):
        (folder / log).write_text("")
    now = (folder / "cib.xml").read_text()
    epoch = int(re.search(r' epoch="(\d+)"', now)[1])
    before = now.replace(f' epoch="{epoch}"', f' epoch="{epoch - 1}"').replace(
        "<resources>", '<resources><primitive id="erp" class="ocf" type="Dummy"/>'
    )
    (folder / "pengine").mkdir()
    (folder / "pengine/pe-input-7.bz2").write_bytes(bz2.compress(before.encode()))
    (node,) = (one.node for one in read_bundle(str(tmp_path)) if one.name == "node1")
    (change,) = (one for one in node.facts[Changes].changes if one.kind is NodeChangeKind.CIB)
    assert "'erp'" in change.details[0]
    assert 0 < node.collected_at - change.time < 900


def test_only_the_latest_inputs_of_a_bundle_are_kept(store, tmp_path, monkeypatch):
    monkeypatch.setattr(load, "INPUTS_MAX", 2 * (load.OVERHEAD + 1))
    for number, seconds in enumerate((3, 4, 1, 2)):
        store(f"pe-input-{number}", b"x", seconds)
    assert load.load(str(tmp_path))[0].names("pengine") == ("pe-input-0", "pe-input-1")
