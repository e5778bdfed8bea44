"""The file decides on resources, constraints and properties. The cluster keeps its nodes and its records."""

import pytest

from hadoctor.model.versions.removal import with_temporary_stops
from hadoctor.model.versions.wanted import wanted_from_file, with_listed_nodes
from hadoctor.repair.observe.conf_checks import parse_conf
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.fake_cluster import conf
from tests.repair.tables import table
from tests.scheduler.plan.test_drift import model

from .building import (
    BASE,
    EDIT,
    SCHEMA,
    STANDBY,
    STOPPED,
    WITHOUT_C,
    assert_means,
    build,
    edited,
    obstacles,
    value_of,
    xml,
)


@table(
    "edit",
    {
        "nothing": "",
        "a parameter": EDIT,
        "a password": "Plugh7x => Xyzzy9q",
        "a new resource": "primitive d Dummy",
        "a removed resource": WITHOUT_C,
        "the order of a group": "group g a b => group g b a",
        "a member more": "group g a b += c",
        "a removed constraint": "location home g 50: n1 =>",
        "a new property": "stonith-enabled=true += batch-limit=7",
        "a removed property": "stonith-enabled=true => batch-limit=7",
        "a new section": "op_defaults timeout=60s",
        "a new node attribute": "node 2: n2 += attributes site=b",
        "a fencing level": "fencing_topology n1: fence",
    },
)
def test_an_ordinary_edit_is_simply_made(edit):
    wanted = build(BASE, edited(edit))
    assert_means(wanted.lasting, edited(edit))
    assert wanted[1:] == ((), (), (), ())


def with_records(primary):
    return edited(
        f"node {primary}: n{primary} += attributes db-data-status=LATEST",
        f"stonith-enabled=true += last-lrm-refresh={primary}",
        f"property mysql_replication: db_REPL_INFO=n{primary}",
        f"location drbd-fence-by-handler-{primary} db-clone -inf: n{3 - primary}",
    )


@table("file", {"without records": BASE, "exported before a failover": with_records(1)})
def test_the_cluster_keeps_what_its_agents_have_written(file):
    wanted = build(with_records(2), edited(EDIT, text=file))
    assert xml(wanted.lasting) == xml(model(edited(EDIT, text=with_records(2))))
    assert wanted[1:] == ((), (), (), ())


def test_the_nodes_keep_their_ids():
    wanted = build(BASE, edited("node 1: n1 => node n1", "node 2: n2 => node 7: n2"))
    assert [node.element.id for node in wanted.lasting.nodes] == ["1", "2"]


def test_a_file_without_nodes_says_nothing_about_their_attributes():
    cluster = edited("node 2: n2 += attributes site=b")
    wanted = build(cluster, edited("node 1: n1 =>", "node 2: n2 =>"))
    assert (xml(wanted.lasting), wanted.separate, obstacles(wanted)) == (
        xml(model(cluster)),
        (),
        [],
    )


@table(
    "part, edit",
    {
        "a resource": ("primitive d Dummy", "primitive d Dummy"),
        "a replaced resource": ("primitive a ocf:pacemaker:Dummy params fake=two", EDIT),
        "a property": ("property batch-limit=7", "stonith-enabled=true += batch-limit=7"),
        "an attribute": ("node 2: n2 attributes site=b", "standby=on += site=b"),
    },
)
def test_a_part_removes_nothing(part, edit):
    cluster = edited(STANDBY, STOPPED)
    wanted = build(cluster, part, is_whole=False)
    assert_means(wanted.lasting, edited(edit, text=cluster))
    assert (wanted.separate, obstacles(wanted)) == ((), [])


@pytest.mark.parametrize("is_whole", [True, False])
def test_the_temporary_stop_of_an_interrupted_run_is_nobodys_state(is_whole):
    cluster = model(BASE)
    stopped = cluster.with_configuration(with_temporary_stops(cluster.configuration, ["c"]))
    wanted = wanted_from_file(stopped, cluster, SCHEMA, is_whole=is_whole)
    assert (xml(wanted.lasting), wanted.kept, wanted.separate) == (xml(cluster), (), ())


def test_neither_side_is_changed():
    sides = model(edited(STANDBY, STOPPED)), model(edited(EDIT, 'Plugh7x => "******"'))
    before = [*map(xml, sides)]
    assert value_of(wanted_from_file(*sides, SCHEMA, is_whole=True).lasting, "fake") == "two"
    assert [*map(xml, sides)] == before


@table("size, expected", {"corosync.conf has it": (3, []), "neither has it": (2, ["membership"])})
def test_a_node_that_has_joined_need_only_be_in_corosync_conf(size, expected):
    cluster = model(edited("node 3: n3"))
    file = with_listed_nodes(model(BASE), cluster, parse_conf(conf(size), DEFAULT_TARGETS))
    assert obstacles(wanted_from_file(cluster, file, SCHEMA, is_whole=True)) == expected
