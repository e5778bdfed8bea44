"""What means the same keeps the cluster's IDs, spelling and order, so that a patch touches nothing else."""

import re

from hadoctor.model.versions.wanted import wanted_from_file
from tests.repair.tables import table
from tests.scheduler.plan.test_drift import model

from .building import BASE, EDIT, SCHEMA, assert_means, build, edited, xml

OF_PCS = re.sub(r'id="((?:a|c|fence|db-clone)-[^"]*)"', r'id="pcs-\1"', xml(model(BASE))).replace(
    'pcs-db-clone"', 'db-clone"'
)
"""`BASE` with the IDs of another shell."""


@table(
    "cluster, file",
    {
        "a duration": ("", "interval=10s => interval=10"),
        "a boolean": ("", "stonith-enabled=true => stonith-enabled=yes"),
        "the ID of a constraint": ("", "location home => location other"),
        "the order of parameters": (
            "",
            "ip=192.0.2.1 password=Plugh7x => password=Plugh7x ip=192.0.2.1",
        ),
        "the order of resources": (
            "primitive d Dummy\nprimitive e Dummy",
            "primitive e Dummy\nprimitive d Dummy",
        ),
    },
)
def test_another_spelling_changes_nothing(cluster, file):
    wanted = build(edited(cluster), edited(file, EDIT))
    assert xml(wanted.lasting) == xml(model(edited(cluster, EDIT)))


@table(
    "old, new",
    {"a parameter": ("one", "two"), "an operation": ("10s", "20s"), "a secret": ("Plugh7x", "x7")},
)
def test_an_edited_object_keeps_its_ids(old, new):
    file = model(BASE.replace(f"={old}", f"={new}"))
    wanted = wanted_from_file(model(OF_PCS, "cib"), file, SCHEMA, is_whole=True)
    assert xml(wanted.lasting) == OF_PCS.replace(f'"{old}"', f'"{new}"')


@table(
    "cluster, file",
    {
        "members": ("", "group g a b => group g b a"),
        "a set": ("order o Mandatory: g c fence", "order o Mandatory: c g fence"),
        "sets with rules": (
            "primitive d Dummy params $id=x rule #uname eq n1 state=/a params $id=y state=/b",
            "primitive d Dummy params $id=y state=/b params $id=x rule #uname eq n1 state=/a",
        ),
    },
)
def test_an_order_with_a_meaning_is_that_of_the_file(cluster, file):
    assert_means(build(edited(cluster), edited(file)).lasting, edited(file))


def test_a_shared_set_keeps_its_references():
    text = "primitive d Dummy params $id={0} state=/{1}\nprimitive e Dummy params $id-ref={0}"
    file = edited(text.format("new", "b"))
    assert_means(build(edited(text.format("old", "a")), file).lasting, file)


def test_no_id_is_used_twice():
    cluster = edited("params fake=one => params $id=d-instance_attributes fake=one")
    lasting = build(cluster, edited("primitive d Dummy params state=/a")).lasting
    ids = [element.id for element in lasting.configuration.walk() if element.id]
    assert len(ids) == len(set(ids))
