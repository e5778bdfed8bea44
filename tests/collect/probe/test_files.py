"""Files, disk space and memory."""

from __future__ import annotations

from hadoctor.collect.probe.files.capacity import mount_of, storage
from hadoctor.collect.probe.files.permissions import authkey, cluster_files
from hadoctor.collect.probe.world import Mounts, ProcessInfo
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.capacity import Storage
from hadoctor.facts.node.files import Authkey
from tests.collect.probe.worlds import CONF, world

KEY = bytes(range(256))


def test_the_key_is_not_in_the_fact() -> None:
    found = authkey(
        world(
            {"/etc/corosync/authkey": KEY},
            stats={
                "/etc/corosync/authkey": ("file", 0o644, "root", "root", 256, 0.0),
                "/etc/corosync": ("folder", 0o755, "root", "root", 4096, 0.0),
            },
        )
    )
    assert isinstance(found, Authkey)
    assert found.file.permissions == "-rw-r--r--"
    assert (found.distinct_bytes, found.is_printable, len(found.file.digest or "")) == (
        256,
        False,
        16,
    )
    assert KEY.hex()[:16] not in repr(found)


def test_a_key_that_can_be_guessed_has_no_hash() -> None:
    found = authkey(world({"/etc/corosync/authkey": b"secret word " * 20}))
    assert isinstance(found, Authkey)
    assert found.is_printable
    assert found.file.digest is None


def test_the_times_of_a_key_count_from_the_start_of_corosync() -> None:
    def times(modified: float, changed: float) -> tuple[float, float]:
        path = "/etc/corosync/authkey"
        stat = ("file", 0o400, "root", "root", 256, modified, changed)
        daemon = ProcessInfo("corosync", 7, ("corosync", "-f"), started=100.0)
        key = authkey(world({path: KEY}, stats={path: stat}, processes=[daemon]))
        return key.written_since_start, key.changed_since_start

    assert times(50.0, 100.5) == (0.0, 0.0)
    assert times(50.0, 200.0) == (0.0, 200.0)
    assert times(190.0, 200.0) == (190.0, 200.0)
    assert times(999.0, 50.0) == (0.0, 0.0)


def test_a_key_behind_a_link_is_looked_at_where_it_lies() -> None:
    path, real = "/etc/corosync/authkey", "/srv/keys/web"
    link = {path: ("link", 0o777, "root", "root", 13, 0.0)}
    found = authkey(world({path: KEY, real: KEY}, stats=link, links={path: real}))
    assert isinstance(found, Authkey)
    assert (found.file.path, found.file.kind) == (real, "file")


def test_the_key_that_the_configuration_names() -> None:
    conf = CONF.replace("version: 2", "version: 2\n    keyfile: /root/key")
    found = authkey(world({"/etc/corosync/corosync.conf": conf, "/root/key": KEY}))
    assert isinstance(found, Authkey)
    assert (found.file.path, found.configured) == ("/root/key", True)
    found = authkey(world({"/etc/corosync/corosync.conf": CONF}))
    assert found == Unknown("/etc/corosync/authkey does not exist", Missing.NO_FILE)


def test_folders_that_are_missing() -> None:
    conf = CONF + "logging {\n    to_logfile: yes\n    logfile: /var/log/x/y.log\n}\n"
    found = cluster_files(
        world(
            {"/etc/corosync/corosync.conf": conf, "/etc/passwd": "root:x:0:0\nhacluster:x:9:9\n"},
            stats={
                "/var/lib/pacemaker": ("folder", 0o755, "root", "root", 0, 0.0),
                "/var/lib/pacemaker/cib": ("folder", 0o750, "hacluster", "haclient", 0, 0.0),
            },
        )
    )
    assert "/var/log/x" in found.absent
    assert "/var/lib/pacemaker/pengine" in found.missing
    assert "/var/lib/corosync" not in found.missing
    assert found.accounts == ("user hacluster",)


def test_the_folder_of_the_agents_is_missed_where_the_host_makes_it_at_boot() -> None:
    made = {"/usr/lib/tmpfiles.d/resource-agents.conf": "d /run/resource-agents 1755 root root\n"}
    here = {"/run/resource-agents": ("folder", 0o1755, "root", "root", 0, 0.0)}
    assert cluster_files(world(made)).missing == ("/run/resource-agents",)
    assert cluster_files(world(made, stats=here)).missing == ()
    assert cluster_files(world()).missing == ()


def test_the_folder_of_corosync_is_missed_unless_it_has_another() -> None:
    conf, folder = (
        "/etc/corosync/corosync.conf",
        {"/etc/corosync": ("folder", 0o755, "root", "root", 0, 0.0)},
    )
    assert cluster_files(world({conf: CONF}, stats=folder)).missing == ("/var/lib/corosync",)
    other = CONF + "system {\n    state_dir: /srv/corosync\n}\n"
    assert cluster_files(world({conf: other}, stats=folder)).missing == ()


def test_room_by_file_system() -> None:
    mounts = Mounts({"/": "ext4", "/dev/shm": "tmpfs"})
    found = storage(
        world(
            measures=[mounts],
            spaces={
                "/var/log": (1000, 10, 100, 50, False),
                "/": (1000, 10, 100, 50, False),
                "/dev/shm": (64, 64, 0, 0, False),
            },
        )
    )
    assert isinstance(found, Storage)
    assert [(r.path, r.mount, r.in_memory) for r in found.file_systems] == [
        ("/var/log", "/", False),
        ("/dev/shm", "/dev/shm", True),
    ]
    assert mount_of("/var/log", mounts.types) == "/"


def test_this_machine_answers() -> None:
    from hadoctor.collect.probe.machine import Machine

    assert isinstance(storage(Machine()), Storage)
    assert cluster_files(Machine()) is not None
