"""Builds what a cluster gets from a file. Both are crm text, and `edited` writes their variants."""

from hadoctor.model.versions.wanted import wanted_from_file
from hadoctor.syntax.xml_output import render
from tests.scheduler.plan.test_drift import differences, model

SCHEMA = "pacemaker-3.7"
BASE = """\
node 1: n1
node 2: n2
primitive a ocf:pacemaker:Dummy params fake=one
primitive b ocf:heartbeat:Delay
primitive c ocf:heartbeat:Dummy op monitor interval=10s
primitive db ocf:pacemaker:Stateful
primitive fence stonith:fence_ipmilan params ip=192.0.2.1 password=Plugh7x
group g a b
clone db-clone db meta promotable=true
location home g 50: n1
property cib-bootstrap-options: stonith-enabled=true
"""


def edited(*edits, text=BASE):
    """An edit is a further statement, `OLD => NEW`, or `TEXT += MORE`."""
    for edit in filter(None, edits):
        if " += " in edit:
            old, more = edit.split(" += ")
            edit = f"{old} => {old} {more}"
        old, arrow, new = edit.partition(" =>")
        assert not arrow or old in text, old
        text = text.replace(old, new.strip()) if arrow else f"{text}{edit}\n"
    return text


def meta(resource, settings):
    """Returns the edit that gives a resource of `BASE` these meta attributes."""
    if resource == "db-clone":
        return f"promotable=true += {settings}"
    line = next(line for line in BASE.splitlines() if line.split()[1] == resource)
    return f"{line} += meta {settings}"


EDIT = "fake=one => fake=two"
"""An ordinary edit."""
STANDBY = "node 2: n2 += attributes standby=on"
MAINTENANCE = "stonith-enabled=true += maintenance-mode=true"
STOPPED = meta("c", "target-role=Stopped")
UNMANAGED = meta("c", "is-managed=false")
MOVED = "location cli-prefer-c c role=Started inf: n2"
WITHOUT_C = "primitive c ocf:heartbeat:Dummy op monitor interval=10s =>"
RENAMED_C = "primitive c => primitive d"


def build(cluster, file, *, is_whole=True, schema=SCHEMA):
    return wanted_from_file(model(cluster), model(file), schema, is_whole=is_whole)


def obstacles(result):
    return [refusal.obstacle.value for refusal in result.refusals]


def assert_means(pacemaker, text):
    assert differences(pacemaker, model(text)) == []


def xml(pacemaker):
    return render(pacemaker.configuration, 0)


def value_of(pacemaker, name):
    """Returns the value of the only pair with this name, also if it is no drift."""
    (pair,) = (item for item in pacemaker.configuration.walk() if item.get("name") == name)
    return pair.get("value")
