"""Which updates of the CIB fail a commit, and which are only an agent's record."""

import pytest

from hadoctor.model.versions.records import record_patterns
from hadoctor.model.versions.removal import with_temporary_stops
from hadoctor.repair.work.cib_fingerprint import fingerprint
from hadoctor.syntax.xml_output import render
from tests.model.versions.building import BASE, EDIT, MAINTENANCE, MOVED, STANDBY, STOPPED, edited
from tests.scheduler.plan.test_drift import model

from .fake_cluster import APP, Cluster, _cib
from .tables import table

VM = "primitive vm VirtualDomain params config=/vm.xml"
CLUSTER = edited("stonith-enabled=true += last-lrm-refresh=1", VM, "primitive u NodeUtilization")
RECORDS = record_patterns(model(CLUSTER))
NO_PATCH = "<diff/>"


def of_configuration(configuration, patch=NO_PATCH):
    return fingerprint(f"<cib>{render(configuration, 0)}</cib>".encode(), RECORDS, patch)


def of_edit(edit, patch=NO_PATCH):
    return of_configuration(model(edited(edit, text=CLUSTER)).configuration, patch)


@table(
    "edit, counts",
    {
        "a parameter": (EDIT, True),
        "a password": ("Plugh7x => Xyzzy9q", True),
        "the order of a group": ("group g a b => group g b a", True),
        "a standby": (STANDBY, True),
        "maintenance": (MAINTENANCE, True),
        "a stop": (STOPPED, True),
        "a move": (MOVED, True),
        "a record changes": ("refresh=1 => refresh=2", False),
        "it is removed": ("last-lrm-refresh=1 =>", False),
        "a record in a new set": ("property mysql_replication: db_REPL_INFO=n1", False),
        "another property in a new set": ("property own: leader=n1", True),
        "a record of a node": ("node 2: n2 += attributes db-data-status=LATEST", False),
        "and a standby in its set": (
            "node 2: n2 += attributes db-data-status=LATEST standby=on",
            True,
        ),
        "a parameter named like a record": ("fake=one += db_REPL_INFO=n1", True),
        "the utilization that a VM writes": (f"{VM} += utilization cpu=2", False),
        "one that it does not write": (f"{VM} += utilization gpu=2", True),
        "that of another resource": ("fake=one += utilization cpu=2", True),
        "the capacity that an agent writes": ("node 2: n2 += utilization cpu=2", False),
        "an attribute of that name": ("node 2: n2 += attributes cpu=2", True),
    },
)
def test_the_configuration(edit, counts):
    assert (of_edit(edit) != of_edit("")) is counts


@table("deleted, counts", {"its owner": ("vm", True), "another resource": ("c", False)})
def test_a_record_counts_if_the_patch_would_overwrite_it(deleted, counts):
    path = f"/cib/configuration/resources/primitive[@id='{deleted}']"
    patch = f'<diff><change operation="delete" path="{path}"/></diff>'
    first, second = (of_edit(f"{VM} += utilization cpu={cpu}", patch) for cpu in (1, 2))
    assert (first != second) is counts


def test_a_temporary_stop_does_not_count():
    configuration = model(BASE).configuration
    stopped = with_temporary_stops(configuration, ["a", "c"])
    assert of_configuration(stopped) == of_configuration(configuration)


def three():
    return Cluster("123").running(APP)


@table(
    "cluster, counts",
    {
        "another version": (lambda: three().on("1", epoch=9), False),
        "a resource has moved": (lambda: three().running(APP._replace(on="2")), False),
        "a promotion score": (lambda: three().on("2", attributes={"master-db": "5"}), False),
        "a failure": (lambda: three().on("2", attributes={"fail-count-app#start_0": "1"}), True),
        "a temporary standby": (lambda: three().on("2", attributes={"standby": "on"}), True),
        "temporary maintenance": (lambda: three().on("2", attributes={"maintenance": "on"}), True),
        "a node has left": (lambda: three().on("3", daemons=""), True),
        "a ticket": (lambda: three().having(tickets=("site",)), True),
    },
)
def test_the_status(cluster, counts):
    cibs = (_cib(side.nodes["n1"]).encode() for side in (three(), cluster()))
    assert (len({fingerprint(cib, RECORDS, NO_PATCH) for cib in cibs}) == 2) is counts


@pytest.mark.parametrize(("quorum", "counts"), [("0", True), ("true", False)])
def test_the_quorum(quorum, counts):
    cibs = (f'<cib have-quorum="{value}"/>'.encode() for value in ("1", quorum))
    assert (len({fingerprint(cib, (), NO_PATCH) for cib in cibs}) == 2) is counts


@table(
    "old, new",
    {
        "the same stop": ('"STOPPED"', '"Stopped"'),
        "another setting": ('"STOPPED"/>', '"STOPPED"/><nvpair name="is-managed" value="false"/>'),
    },
)
def test_what_an_operator_writes_into_a_temporary_stop_counts(old, new):
    text = f"<cib>{render(with_temporary_stops(model(CLUSTER).configuration, ['c']), 0)}</cib>"
    assert old in text
    assert fingerprint(text.replace(old, new).encode(), RECORDS, NO_PATCH) != of_edit("")
