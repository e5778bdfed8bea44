"""What the probe makes of /etc/pve. The texts are those of pmxcfs 8.1.3."""

from __future__ import annotations

import sqlite3
from contextlib import closing

from hadoctor.collect.probe.declarations import is_declared_command
from hadoctor.collect.probe.files.permissions import cluster_files
from hadoctor.collect.probe.files.proxmox import DATABASE_QUERY, JOURNAL, ha_status, pmxcfs
from hadoctor.collect.probe.world import CommandResult, ProcessInfo
from hadoctor.collect.remote.nodelist import read_nodelist
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.survey import _routes_to
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.files import Pmxcfs, PmxcfsDatabase
from hadoctor.facts.node.proxmox_ve import DATABASE, LOCAL_CONF, MEMBERS, PMXCFS, PROXMOX_CONF
from tests.repair.tables import table

from .worlds import world

CONF = "totem {\n  config_version: 3\n}\n"
SOUND = Pmxcfs(version=3, local_version=3, offline_guests=())
ALONE = '{\n"nodename": "n1",\n"version": 0\n}\n'
UNRESOLVED = "[main] crit: Unable to resolve node name 'n1' to a non-loopback IP address"
QUORUM = "corosync-quorumtool -s -i"


def members(quorate=1, online=1):
    return (
        '{\n"nodename": "n1",\n"version": 5,\n'
        f'"cluster": {{ "name": "demo", "version": 3, "nodes": 2, "quorate": {quorate} }},\n'
        '"nodelist": {\n  "n1": { "id": 1, "online": 1, "ip": "10.10.0.1"},\n'
        f'  "n2": {{ "id": 2, "online": {online}}}\n  }}\n}}\n'
    )


def quorum(quorate, *ids):
    rows = "".join(f"         {id_}          1 10.10.0.{id_}\n" for id_ in ids)
    heading = "Membership information\n----\n    Nodeid      Votes Name"
    return f"Node ID: 1\nQuorate: {quorate}\n\n{heading}\n{rows}"


def groups(*database_ids, status_ids=(1, 2)):
    """Returns the answers of corosync, if pmxcfs has joined its other group on n1 and n2."""
    text = "Group Name\t       PID\t   Node ID\n"
    for name, ids in {"pve_dcdb_v1": database_ids, "pve_kvstore_v1": status_ids}.items():
        rows = "".join(f"\t\t{80 + id_:10}\t{id_:10} (10.10.0.{id_})\n" for id_ in ids)
        text += rows and f"{name}\\x00\n{rows}"
    return {QUORUM: quorum("Yes", 1, 2), "corosync-cpgtool": text}


def node(text, mode=0o640, files=(PROXMOX_CONF, LOCAL_CONF), folders=(), **commands):
    stats = (
        {PROXMOX_CONF: ("file", mode, "root", "www-data", 1, 0.0)} if PROXMOX_CONF in files else {}
    )
    return world(
        {PMXCFS: "", **dict.fromkeys(files, CONF)},
        {f"cat {MEMBERS}": text or (1, "", "No such file"), **commands},
        folders=dict(folders),
        stats=stats,
        processes=[ProcessInfo("pmxcfs", 7)] if text else [],
    )


def counting(answer, files=(f"{DATABASE}-wal",)):
    return node(
        members(), files=(PROXMOX_CONF, LOCAL_CONF, *files), **{"\0".join(DATABASE_QUERY): answer}
    )


def down(*lines, **more):
    return node("", files=[LOCAL_CONF], **{JOURNAL: "\n".join(lines)}, **more)


GUESTS = ("n2/qemu-server/100.conf", "n2/lxc/101.conf")
WITH_GUESTS = {
    "/etc/pve/nodes/n1/lxc": ("102.conf",),
    "/etc/pve/nodes/n2/lxc": ("101.conf", "101.conf.tmp.7"),
    "/etc/pve/nodes/n2/qemu-server": ("100.conf",),
}
REMOVED_NODE = {"/etc/pve/nodes": ("n1", "n2", "n3"), "/etc/pve/nodes/n3/lxc": ("103.conf",)}


@table("machine, expected", {
    "sound": (node(members()), SOUND),
    "its database": (counting("93|4\n"), SOUND._replace(database=PmxcfsDatabase(93, 4))),
    "the query fails": (counting((1, "", "Error: database is locked")), SOUND),
    "no program has the database open": (counting("93|4\n", files=()), SOUND),
    "a peer is off": (node(members(0, 0), 0o440, **{QUORUM: quorum("No", 1)}), SOUND),
    "a peer votes without pmxcfs":
        (node(members(1, 0), **{QUORUM: quorum("Yes", 1, 2)}), SOUND._replace(silent_peers=("n2",))),
    "it does not follow corosync":
        (node(members(0), 0o440, **{QUORUM: quorum("Yes", 1, 2)}), SOUND._replace(is_cut_off=True)),
    "all share the database": (node(members(), **groups(1, 2)), SOUND._replace(has_left_group=False)),
    "it has left the group": (node(members(), **groups(2)), SOUND._replace(has_left_group=True)),
    "it has left the group for the status":
        (node(members(), **groups(1, 2, status_ids=[2])), SOUND._replace(has_left_group=True)),
    "a removed node has guests": (
        node(members(), folders={**WITH_GUESTS, **REMOVED_NODE}, **groups(1, 2)),
        SOUND._replace(has_left_group=False, orphaned_guests=("n3/lxc/103.conf",)),
    ),
    "its host name has changed": (
        node(members().replace('"n1",', '"new",'), **groups(1, 2)),
        SOUND._replace(has_left_group=False, wrong_name=("new", "n1")),
    ),
    "a peer has left it":
        (node(members(), **groups(1)), SOUND._replace(has_left_group=False, silent_peers=("n2",))),
    "all have left it":
        (node(members(), **groups()), SOUND._replace(has_left_group=True, silent_peers=("n2",))),
    "an offline peer has guests":
        (node(members(0, 0), folders=WITH_GUESTS), SOUND._replace(offline_guests=GUESTS)),
    "it is down beside a working peer": (down(**groups(2)), Pmxcfs(down=True, has_peer_in_group=True)),
    "the peer has no database either": (down(**groups()), Pmxcfs(down=True)),
    "files are in its way": (down(folders={"/etc/pve": ("a",)}), Pmxcfs(down=True, stray_files=("a",))),
    "corosync has not run since its start": (node(ALONE, 0o440), SOUND),
    "local mode": (node(ALONE), SOUND._replace(is_separate=True, offline_guests=None)),
    "only corosync has the file": (node(ALONE, files=[LOCAL_CONF]), Pmxcfs(is_separate=True)),
    "a member whose shared file is deleted": (node(members(), files=[LOCAL_CONF]), Pmxcfs()),
    "no cluster": (node(ALONE, files=[]), Pmxcfs()),
    "it has left its cluster": (
        node(ALONE, files=[], folders={"/etc/pve/nodes": ("n1", "n2"), **WITH_GUESTS}),
        Pmxcfs(own_guests=("n1/lxc/102.conf", *GUESTS)),
    ),
    "it cannot start": (down(UNRESOLVED), Pmxcfs(down=True, last_error=UNRESOLVED)),
    "it was stopped later": (down(UNRESOLVED, "[main] notice: teardown filesystem"), Pmxcfs(down=True)),
})  # fmt: skip
def test_the_state(machine, expected):
    assert pmxcfs(machine) == expected


LOAD_FAILED, STARTING = "[database] crit: DB load failed", "Starting pve-cluster.service..."


@table("lines, is_damaged", {
    "its content is wrong": ([LOAD_FAILED], True),
    "it is no database": (["[database] crit: unable to set WAL mode: file is not a database"], True),
    "the disk is full": (["[database] crit: init database failed: database or disk is full"], False),
    "the disk fails": (["[database] crit: select returned error: disk I/O error", LOAD_FAILED], False),
    "an earlier start has said so": ([LOAD_FAILED, STARTING], False),
})  # fmt: skip
def test_the_log_shows_a_damaged_database(lines, is_damaged):
    machine = down(STARTING, *lines, "[main] crit: memdb_open failed")
    assert pmxcfs(machine).is_database_damaged is is_damaged


@table("shared, is_broken", {
    "it lacks a brace": (CONF[:-2], True),
    "it is valid": (f"{CONF}\n", False),
})  # fmt: skip
def test_a_shared_file_that_differs_is_parsed(shared, is_broken):
    machine = world({PMXCFS: "", LOCAL_CONF: CONF, PROXMOX_CONF: shared})
    assert pmxcfs(machine).is_shared_conf_broken is is_broken


def test_pmxcfs_gets_time_to_follow_corosync():
    machine, texts = (
        node(members(), **{QUORUM: quorum("Yes", 1, 2)}),
        [members(), members(0), members(0)],
    )
    run = machine.run
    machine.run = lambda *words, **_: (
        CommandResult(0, texts.pop(), "") if words[0] == "cat" else run(*words)
    )
    assert (pmxcfs(machine), texts) == (SOUND, [])


def test_a_frozen_one_is_not_touched():
    machine, touched = node(members()), []
    machine.run = lambda *_, **__: Unknown("cat timed out", Missing.NO_ANSWER)
    for name in ("read", "stat"):
        ask = getattr(machine, name)
        setattr(
            machine, name, lambda path, *rest, ask=ask: touched.append(path) or ask(path, *rest)
        )
    assert cluster_files(machine).pmxcfs == Pmxcfs(is_frozen=True)
    assert LOCAL_CONF in touched
    assert not [path for path in touched if path.startswith("/etc/pve")]


def test_no_program_starts_without_proxmox():
    machine = world()
    machine.run = None
    assert (pmxcfs(machine), any(ha_status(machine))) == (None, False)


def test_a_probe_may_query_the_database():
    assert is_declared_command(" ".join(DATABASE_QUERY))


def test_the_query_counts_the_files_of_guests():
    names = ["corosync.conf", "100.conf", "2001.conf", "100.fw", "storage.cfg"]
    with closing(sqlite3.connect(":memory:")) as connection:
        connection.execute("CREATE TABLE tree (inode, version, name)")
        connection.executemany("INSERT INTO tree VALUES (?, 7, ?)", enumerate(names, 1))
        connection.execute("INSERT INTO tree VALUES (0, 93, '__version__')")
        assert connection.execute(DATABASE_QUERY[-1]).fetchall() == [(93, 2)]


def test_ssh_also_tries_the_management_address_of_a_node_that_has_left():
    text = members(online=0).replace('"online": 0', '"online": 0, "ip": "10.10.0.2"')
    conf = "nodelist {\n  node {\n    name: n2\n    nodeid: 2\n    ring0_addr: 10.10.1.2\n  }\n}\n"
    (entry,) = read_nodelist(world({PMXCFS: "", LOCAL_CONF: conf}, {f"cat {MEMBERS}": text}))
    assert entry.addresses == ("10.10.1.2",)
    routes = _routes_to(entry, SshRoute())
    assert [route.address for route in routes] == ["", "10.10.1.2", "10.10.0.2"]
