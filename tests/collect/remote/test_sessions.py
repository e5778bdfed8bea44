"""Repairs through a connection, with real files, a real journal and a real Python 3.6."""

import json
import os
import shlex
import shutil

import pytest

from hadoctor.collect.probe.programs import find_program
from hadoctor.collect.remote import route
from hadoctor.collect.remote.agent_source import PROBE_AGENT
from hadoctor.collect.remote.connection import connect
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.route import READY, SshRoute
from hadoctor.collect.remote.world import RemoteWorld
from hadoctor.repair.apply.sessions import NodeSession, read_journal
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.on_node.agent_result import Status
from hadoctor.repair.on_node.journal import EntryState, Unreadable
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import (
    NO_EVENT,
    CuredSymptom,
    Repair,
    Run,
    WriteFile,
)
from hadoctor.repair.work.step_events import work_events
from hadoctor.thing import file
from tests import old_python
from tests.model.versions.building import assert_means
from tests.repair.conftest import files, steps
from tests.repair.from_files.site import OTHER_EDIT, RECORD, SECRET, Site, text_with
from tests.scheduler.plan.test_drift import model

__all__ = ["files"]
pytestmark = pytest.mark.real
N1 = SshRoute("n1")
FSTAB = b"//nas/a /a cifs password=Tr0ub4dor 0 0\n/dev/b /b xfs defaults 0 0\n"


@pytest.fixture
def journal(ssh, monkeypatch):
    """The folder of the node's entries."""
    monkeypatch.setattr(route, "PYTHONS", old_python.needed())
    ssh.node(1, {}, folders="/var/lib")
    return ssh.folder / "n1/var/lib/hadoctor/repairs"


def applied(node, repair):
    assert node.begin(repair, Prediction()).status is Status.WAITING
    return node.decide("")


def state(folder):
    return {p.name: (p.is_file() and p.read_bytes(), p.stat().st_mode) for p in folder.iterdir()}


def test_kept_and_undone_by_the_next_run(journal, files):
    before = state(files)
    cures = (CuredSymptom("SEC003", "größe", (file("/a"),)),)
    repair = Repair(
        "mend everything", cures, (*steps(files), Run(("sysctl", "-V"), NO_EVENT, ("sysctl", "-V")))
    )
    with NodeSession(N1) as node:
        kept = applied(node, repair)
        assert (kept.status, set(state(files))) == (Status.KEPT, {"conf", "new", "key", "log"})
        with pytest.raises(RefusedError, match="another repair"):
            NodeSession(N1)
    with NodeSession(N1) as node:
        assert [(kept.entry.cures, kept.entry.state) for kept in read_journal(node.connection)] == [
            (cures, EntryState.KEPT)
        ]
        assert node.undo(kept.entry)[:2] == (Status.UNDONE, "")
    assert state(files) == before


@pytest.mark.parametrize(
    ("meanwhile", "is_committed"),
    [(RECORD, True), (OTHER_EDIT, False)],
    ids=["a record", "an edit"],
)
def test_a_commit_with_the_real_cibadmin(ssh, journal, tmp_path, meanwhile, is_committed):
    """The node's cibadmin works on a file. The patch writes the device again, with its masked password."""
    edit, site, cib = "group g power", Site(None), tmp_path / "cib.xml"
    repair, _ = site.repair_for(edit, f'{SECRET} => "******"')
    assert SECRET not in repr(repair)
    site.load(meanwhile)
    cib.write_text(site.nodes["n1"].cib())
    real = shutil.copy(find_program("cibadmin"), tmp_path / "real-cibadmin")
    ssh.node(1, {}, folders="/var/lib /usr/sbin")
    (ssh.folder / "n1/usr/sbin").mkdir(parents=True)
    ssh.program(
        "n1/usr/sbin/cibadmin", f'#!/bin/sh\nCIB_file=${{CIB_file:-{cib}}} exec {real} "$@"\n'
    )
    with NodeSession(N1) as node:
        result = node.begin(repair, Prediction(checked_events=work_events(repair)))
        assert result.status is (Status.WAITING if is_committed else Status.UNDONE), result.why
        if is_committed:
            assert node.decide("it has not helped").status is Status.KEPT
    assert_means(model(cib.read_text(), "cib"), text_with(edit if is_committed else meanwhile))


def test_an_interrupted_repair_is_rolled_back_and_a_damaged_one_is_named(journal, files):
    before = state(files)
    with NodeSession(N1) as node:
        entry = journal / applied(node, Repair("mend", (), steps(files))).entry
    fields = json.loads((entry / "entry.json").read_text())
    (entry / "entry.json").write_text(json.dumps(fields | {"state": "applied"}))
    (damaged := journal / "20200101T000000Z-1").mkdir()
    (damaged / "entry.json").write_text(json.dumps(fields | {"records": [{"path": 1}]}))
    with NodeSession(N1) as node:
        assert [one.state for one in node.recovered] == [EntryState.UNDONE]
        assert isinstance(read_journal(node.connection)[0], Unreadable)
    assert state(files) == before


def test_stars_never_replace_a_secret(journal, files):
    path = files / "fstab"
    path.write_bytes(FSTAB)
    with connect(N1, PROBE_AGENT) as connection:
        world = RemoteWorld(connection)
        seen = world.read(str(path))
    assert b"Tr0ub4dor" not in seen

    def edit(old, new):
        return Repair("edit", (), (WriteFile(str(path), seen, seen.replace(old, new)),))

    patch = Run(("sysctl", "-V"), NO_EVENT, ("cibadmin", "--xml-text", '<nvpair value="**"/>'))
    with NodeSession(N1) as node:
        for repair in (edit(b"cifs", b"smb3"), Repair("patch", (), (patch,))):
            refused = node.begin(repair, Prediction())
            assert (refused.status, "secret" in refused.why) == (Status.UNCHANGED, True)
        assert applied(node, edit(b"defaults", b"noauto")).status is Status.KEPT
        assert "has changed" in node.begin(edit(b"xfs", b"ext4"), Prediction()).why
    assert path.read_bytes() == FSTAB.replace(b"defaults", b"noauto")


@pytest.mark.parametrize("answer", ["7", '{"status":"fine"}', '{"unknown":"x"}'])
def test_an_invalid_answer_ends_the_connection(ssh, answer):
    lines = (shlex.quote(one) for one in ("[0,true,[]]", f"[1,true,{answer}]"))
    replies = "; ".join(f"grep -q '^.{n},\"'; echo {line}" for n, line in enumerate(lines))
    ssh.script("n1", f"echo {READY}; {replies}; cat > {os.devnull}")
    with NodeSession(N1) as node:
        assert node.begin(Repair("mend", (), ()), Prediction()).status is Status.LOST
        with pytest.raises(ConnectionLostError, match="invalid answer"):
            read_journal(node.connection)
