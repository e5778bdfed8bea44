"""A resource is stopped before it leaves the CIB, except for a fence device."""

from hadoctor.model.cib.schema import validate
from hadoctor.model.versions.removal import (
    to_stop_first,
    with_temporary_stops,
    without_temporary_stops,
)
from hadoctor.model.versions.wanted import wanted_from_file
from tests.repair.tables import table
from tests.scheduler.plan.test_drift import model

from .building import BASE, EDIT, RENAMED_C, SCHEMA, WITHOUT_C, edited, meta, obstacles, xml

BUNDLE = "bundle box docker image=web network control-port=3121 primitive c"


@table(
    "cluster, file, expected",
    {
        "an edit": ("", [EDIT], ()),
        "a removal": ("", [WITHOUT_C], ("c",)),
        "a rename": ("", [RENAMED_C], ("c",)),
        "a member": ("", ["primitive b ocf:heartbeat:Delay =>", "g a b => g a"], ("b",)),
        "only its group": ("", ["group g a b =>", "home g => home a"], ()),
        "a group takes its name": ("", [RENAMED_C, "group c d"], ("c",)),
        "a bundle": (BUNDLE, [], ("box",)),
        "a fence device is replaced": ("", ["primitive fence => primitive ipmi"], ()),
    },
)
def test_what_is_stopped_first(cluster, file, expected):
    assert to_stop_first(model(edited(cluster)), model(edited(*file))) == expected


@table(
    "edit, name",
    {
        "a primitive": ("", "c"),
        "it is explicitly started": (meta("c", "target-role=Started"), "c"),
        "a member": ("", "b"),
        "a bundle": (BUNDLE, "box"),
    },
)
def test_the_temporary_stop_wins_and_leaves_no_trace(edit, name):
    cluster = model(edited(edit))
    once = with_temporary_stops(cluster.configuration, [name])
    stopped = cluster.with_configuration(with_temporary_stops(once, [name]))
    assert stopped.resources[name].meta("target-role").value.lower() == "stopped"
    assert not stopped.resources["a"].meta("target-role")
    assert [problem.text for problem in validate(stopped.configuration, "3.7")] == []
    assert xml(cluster.with_configuration(without_temporary_stops(stopped.configuration))) == xml(
        cluster
    )


def test_the_resource_keeps_its_operations_and_constraints_while_it_stops():
    cluster = model(BASE)
    stopped = cluster.with_configuration(with_temporary_stops(cluster.configuration, ["a", "c"]))
    assert {item.id for item in cluster.configuration.walk()} < {
        item.id for item in stopped.configuration.walk()
    }


@table("role, expected", {"a stop": ("Stopped", []), "a start": ("Started", ["state"])})
def test_an_operators_role_in_an_earlier_stop_is_not_overwritten(role, expected):
    base = model(BASE)
    text = xml(base.with_configuration(with_temporary_stops(base.configuration, ["c"])))
    cluster = model(text.replace("STOPPED", role), "cib")
    again = without_temporary_stops(with_temporary_stops(cluster.configuration, ["b", "c"]))
    assert cluster.with_configuration(again).resources["c"].meta("target-role").value == role
    wanted = wanted_from_file(cluster, model(edited(WITHOUT_C)), SCHEMA, is_whole=True)
    assert obstacles(wanted) == expected
