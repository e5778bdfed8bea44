"""Who may undo a repair that the resources of a node now need."""

from types import SimpleNamespace

import pytest

from hadoctor.facts.serialize import dump, load
from hadoctor.repair.on_node.agent import RepairRunner
from hadoctor.repair.on_node.journal import JournalEntry
from hadoctor.repair.on_node.records import (
    AccessRecord,
    FileRecord,
    FolderRecord,
    RunRecord,
    SavedFile,
)
from hadoctor.repair.undo_items import undo_items
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import CuredSymptom
from hadoctor.thing import port
from tests.repair.fake_cluster import APP, POWER, Cluster, Resource
from tests.repair.tables import table

from .fakes import FakeCluster
from .test_undo import KEPT_OLD, OLD, undo

ANYBODY, WITH_ID, PERSON = {"script", "id", "person"}, {"id", "person"}, {"person"}
FOLDER = "/var/lib/pacemaker/some-folder"
ON_N2 = APP._replace(on="2")
DLM = Resource("dlm", "12", "ocf:pacemaker:controld", clone=True)


def chmod(path, before, after):
    return {"records": (AccessRecord(path, (before, 0, 0), (after, 0, 0)),)}


def undone_by(command):
    return {"records": (RunRecord(("true",), tuple(command.split()), (), 60.0, ()),)}


def opened(number):
    return {"cures": (CuredSymptom("FW007", "", (port("tcp", number),)),)}


def running(*resources, fencing="true"):
    return Cluster("12").running(*resources).having(properties={"stonith-enabled": fencing})


def repaired_on_n2(fields, state):
    """The undo only learns what the node's real agent discloses of its journal."""
    entry = KEPT_OLD.entry._replace(**fields)
    agent = RepairRunner(SimpleNamespace(listing=lambda: [entry], get={OLD: entry}.get))
    (listed,) = agent.listing()
    sent = load(JournalEntry, dump(listed.entry))
    return FakeCluster(
        journals={"n2": [KEPT_OLD._replace(entry=sent)]},
        undo_commands=tuple(agent.undo_commands(OLD)),
        status=state.status,
    )


AGENT = chmod("/usr/lib/ocf/resource.d/heartbeat/Dummy", 0o644, 0o755)
STRAY = {**undone_by("systemctl start nginx"), "cures": ()}


@pytest.mark.parametrize("who", sorted(ANYBODY))
@table("repair, state, allowed, harm", {
    "the agent of a resource that runs there": (AGENT, running(ON_N2), PERSON, "fenced.*first move"),
    "as Pacemaker 2.0 names it":
        (AGENT, running(ON_N2._replace(agent="ocf::heartbeat:Dummy")), PERSON, "fenced"),
    "without fencing": (AGENT, running(ON_N2, fencing="false"), WITH_ID, "may stay down"),
    "it runs elsewhere": (AGENT, running(APP), WITH_ID, "n2 cannot take over 'app'"),
    "Pacemaker does not answer": (AGENT, running(APP).on("2", hangs="crm_mon"), PERSON, "not known"),
    "Pacemaker is stopped there": (AGENT, running(APP).on("2", daemons="corosync"), ANYBODY, ""),
    "no resource has the agent": (AGENT, running(DLM), ANYBODY, ""),
    "a fence agent": (chmod("/usr/sbin/fence_dummy", 0o644, 0o755), running(POWER), WITH_ID, "cannot fence"),
    "a new folder": ({"records": (FolderRecord(FOLDER, 0o750, 9, 9),)}, running(), WITH_ID, "write"),
    "another new folder": ({"records": (FolderRecord("/etc/x", 0o750, 0, 0),)}, running(), ANYBODY, ""),
    "a folder's owner":
        ({"records": (AccessRecord(FOLDER, (0o750, 0, 0), (0o750, 9, 9)),)}, running(), WITH_ID, "write"),
    "a folder that was too open": (chmod(FOLDER, 0o777, 0o775), running(ON_N2), ANYBODY, ""),
    "shared memory": (chmod("/dev/shm", 0o755, 0o1777), running(ON_N2), PERSON, "fenced"),
    "a second copy": (STRAY, running(APP), WITH_ID, "nginx .* may run twice"),
    "a second time service": (undone_by("systemctl start ntpsec"), running(APP), ANYBODY, ""),
    "a kernel setting": (undone_by("sysctl -w net.ipv4.ip_nonlocal_bind=0"), running(APP), WITH_ID, "binds"),
    "the port of DLM": (opened(21064), running(DLM), PERSON, "block dlm"),
    "the port of pcsd": (opened(2224), running(DLM), ANYBODY, ""),
})  # fmt: skip
def test_who_may_undo(repair, state, allowed, harm, who):
    cluster = repaired_on_n2(repair, state)
    how = {"script": {}, "id": {"identity": OLD}, "person": {"answers": [True]}}[who]
    if who in allowed:
        assert undo(cluster, **how).succeeded
        ((planned, _),) = cluster.operator.notes
        shown = planned.prediction
        assert shown.lines == ((shown.risk,) if harm else ())
    else:
        with pytest.raises(RefusedError, match=harm):
            undo(cluster, **how)
        assert cluster.orders == []


def test_an_answer_does_not_cover_a_resource_that_has_arrived_meanwhile():
    cluster = repaired_on_n2(AGENT, running(APP))

    def answer_late():
        cluster.status = running(ON_N2).status
        return True

    with pytest.raises(RefusedError, match="changed since the prompt"):
        undo(cluster, answers=[answer_late])
    assert cluster.orders == []


def test_a_node_discloses_which_file_was_copied_but_no_digest():
    record = FileRecord("/key", SavedFile("old digest", 0o400, 0, 0, 0, {}, "0"), "new digest")
    cluster = repaired_on_n2({"records": (record,), "cures": ()}, running())
    (item,) = undo_items(cluster.journals, ())
    assert item.copied_file.path == "/key"
    assert (item.copied_file.before.digest, item.copied_file.after) == ("", "")
