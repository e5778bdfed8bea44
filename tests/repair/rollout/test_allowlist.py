"""What a rollout may contain."""

from __future__ import annotations

from hadoctor.facts.node.files import AUTHKEY
from hadoctor.repair.work.actions import (
    CONF,
    DEVICE,
    SBD_DROP_IN,
    UNITS,
    Execute,
    Expect,
    Need,
    NewKey,
    Reload,
    Require,
    SetProperty,
)
from hadoctor.repair.work.allowlist import violations
from hadoctor.repair.work.step import FILE_ARG
from tests.repair.changes import (
    STACK,
    copy,
    edit,
    execute,
    maintenance,
    new_key,
    restart,
    rollout,
    standby,
    start,
)
from tests.repair.tables import assert_objects, table

FILE, KEY = edit("1", b"new", before=b"old"), new_key("1")
SECRET = b"totem {\n key: 0123456789abcdef\n}\n"
STRANGER, WRITE, RUN = "'n9' is not a node of the cluster", "does not write", "does not run"
UNIT, PROPERTY = "does not start or stop", "does not set"


def expect(command: str) -> Expect:
    return Expect(("n1",), tuple(command.split()))


@table("action, expected", {
    "a requirement": (Require(Need.DOWN, ("n1",)), ""),
    "a requirement on a stranger": (Require(Need.DOWN, ("n9",)), STRANGER),
    "a reload": (Reload("n1"), ""),
    "a reload on a stranger": (Reload("n9"), STRANGER),
    "a standby of a stranger": (standby("9"), STRANGER),
    "a copy from a peer": (copy("1", "2"), ""),
    "a copy from a stranger": (copy("1", "29"), STRANGER),
    "a copy to a stranger": (copy("9", "2"), STRANGER),
    "a key that a stranger makes": (KEY._replace(content=NewKey("n9")), STRANGER),
    "a key for a stranger": (new_key("19"), STRANGER),
    "nested actions": (maintenance(standby("1", restart("1", FILE))), ""),
    "a stranger deep inside": (maintenance(standby("1", restart("1", start("9")))), STRANGER),
    "all units": (restart("1", units=UNITS), ""),
    "one unit": (start("1", (DEVICE,)), ""),
    "another unit": (start("1", ("cron",)), UNIT),
    "units in the wrong order": (restart("1", units=STACK[::-1]), UNIT),
    "a restart of no node": (restart(""), UNIT),
    "a timeout": (SetProperty("stonith-watchdog-timeout", "10s"), ""),
    "a deleted timeout": (SetProperty("dc-deadtime", ""), ""),
    "another property": (SetProperty("stonith-enabled", "false"), PROPERTY),
    "a name that only begins like a timeout": (SetProperty("stonith-timeouts", "1"), PROPERTY),
    "an unusual value": (SetProperty("stonith-timeout", "1;2"), PROPERTY),
    "the longest value": (SetProperty("stonith-timeout", "1" * 40), ""),
    "a longer value": (SetProperty("stonith-timeout", "1" * 41), PROPERTY),
    "a text for sbd": (FILE._replace(path=SBD_DROP_IN), ""),
    "a text for another file": (FILE._replace(path="/etc/motd"), WRITE),
    "a copy of corosync.conf": (copy("1", "2", CONF), ""),
    "a copy of another file": (copy("1", "2", "/etc/motd"), WRITE),
    "a text as the key": (FILE._replace(path=AUTHKEY), WRITE),
    "a key as corosync.conf": (KEY._replace(path=CONF), WRITE),
    "a key with another name": (KEY._replace(path="/etc/corosync/new.key"), ""),
    "a key in another folder": (KEY._replace(path="/etc/corosync/../key"), WRITE),
    "a check by corosync": (FILE._replace(check=("corosync", "-t", "-c", FILE_ARG)), ""),
    "another check": (FILE._replace(check=("true",)), RUN),
    "a new file": (edit("1", b"new", before=None), ""),
    "a secret in the new text": (edit("1", SECRET), "contains a secret"),
    "a secret in the old text": (edit("1", b"new", before=SECRET), "contains a secret"),
    "a query": (expect("sbd -d /dev/a dump"), ""),
    "a change as a query": (expect("sbd -d /dev/a create"), RUN),
    "a change": (execute("1", "sbd -d /dev/a create"), ""),
    "a change with a further word": (execute("1", "sbd -d /dev/a create now"), RUN),
    "no command": (execute("1", ""), RUN),
    "two words in one argument": (Execute(("n1",), ("corosync-quorumtool -e", "2")), RUN),
    "a digit that is not ASCII": (execute("1", "corosync-quorumtool -e ٣"), RUN),
    "an undo": (execute("1", "ip link set dev eth0 up", "ip link set dev eth0 down"), ""),
    "another undo": (execute("1", "ip link set dev eth0 up", "true"), RUN),
    "an allowed undo of another command": (execute("1", "true", "ip link set dev eth0 down"), RUN),
    "a mask of a cluster unit": (execute("1", "systemctl mask pacemaker"), ""),
    "a mask of another unit": (execute("1", "systemctl mask cron"), RUN),
})  # fmt: skip
def test_an_action(action, expected):
    assert_objects(violations(rollout(action)), expected)


@table("name, expected", {
    "a name": ("db-1.example", ""),
    "an option": ("-v", "is not a host name"),
})  # fmt: skip
def test_the_name_of_a_node(name, expected):
    assert_objects(violations(rollout()._replace(nodes=(name,))), expected)
