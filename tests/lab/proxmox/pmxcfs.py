#!/usr/bin/python3
"""A stand-in for pmxcfs, the cluster file system of Proxmox VE. The lab installs it as /usr/bin/pmxcfs.

It mounts a folder on /etc/pve, which is read-only without quorum. Twice a second, it stores that folder in
its database, and takes the newest database among corosync's members. With `-l`, or without a
corosync.conf, it works alone and is always writable.

After a failed write to its database, it leaves its process group in corosync, and its files stop changing.
After a change of the members, it logs a synchronisation, and blocks each open for writing until all answer.

Unlike the real one, it refuses writes with EROFS, and spreads them up to a second later. If two nodes
write within that time, one change is lost. After a failed write, further writes are lost instead of hanging.
"""

from __future__ import annotations

import ctypes
import fcntl
import grp
import json
import os
import re
import shutil
import signal
import socket
import stat
import struct
import subprocess
import sys
import syslog
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple, NoReturn

MOUNT = "/etc/pve"
FOLDER = Path("/run/pve-cluster/files")
"""This is what `MOUNT` shows. It is always writable under this name."""
DATABASE = Path("/var/lib/pve-cluster/config.db")
PID_FILE = Path("/run/pve-cluster.pid")
LOCAL = Path("/etc/corosync/corosync.conf")
SHARED = "corosync.conf"
PORT = 5499
PAUSE = 0.5
NAME = socket.gethostname().partition(".")[0]
LINKS = {
    "local": f"nodes/{NAME}",
    "lxc": f"nodes/{NAME}/lxc",
    "qemu-server": f"nodes/{NAME}/qemu-server",
}

# From linux/fanotify.h.
FAN_CLOEXEC, FAN_CLASS_CONTENT, FAN_REPORT_TID = 0x1, 0x4, 0x100
FAN_MARK_ADD, FAN_MARK_MOUNT = 0x1, 0x10
FAN_OPEN_PERM, FAN_ONDIR = 0x10000, 0x40000000
FAN_ALLOW = 0x1
FAN_EVENT = struct.Struct("16xii")
"""Only the file descriptor and the thread ID are of interest."""

# From corosync/corotypes.h.
CS_OK, CS_DISPATCH_ALL = 1, 2
GROUP = b"pve_dcdb_v1\0"


class DatabaseGroup:
    """The process group that `corosync-cpgtool` shows. The stand-in sends no message through it."""

    def __init__(self) -> None:
        self.library = ctypes.CDLL("libcpg.so.4")
        self.handle = ctypes.c_uint64()

    def join(self) -> None:
        """Joins unless this process is a member. A restart of corosync ends the membership."""
        if self.library.cpg_dispatch(self.handle, CS_DISPATCH_ALL) == CS_OK:
            return
        self.leave()
        is_connected = self.library.cpg_initialize(ctypes.byref(self.handle), None) == CS_OK
        name = struct.pack("I128s", len(GROUP), GROUP)
        if not is_connected or self.library.cpg_join(self.handle, name) != CS_OK:
            self.leave()

    def leave(self) -> None:
        self.library.cpg_finalize(self.handle)
        self.handle = ctypes.c_uint64()


class Database(NamedTuple):
    """`version` counts the changes. `files` has the text of each path, and None for a folder."""

    version: int
    changed: float
    files: dict[str, str | None]

    def is_newer_than(self, other: Database) -> bool:
        return (self.version, self.changed) > (other.version, other.changed)


class Corosync(NamedTuple):
    """What the running corosync says. `nodes` has the name and the ring address for each ID."""

    cluster_name: str
    config_version: int
    nodes: dict[int, tuple[str, str]]
    members: list[int]
    quorate: bool


def log(source: str, level: str, message: str) -> None:
    line = f"[{source}] {level}: {message}"
    syslog.syslog(syslog.LOG_CRIT if level == "crit" else syslog.LOG_NOTICE, line)
    print(line, file=sys.stderr, flush=True)


def refuse_start(message: str) -> NoReturn:
    log("main", "crit", message)
    sys.exit(255)


def run(*argv: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["timeout", "5", *argv], capture_output=True, text=True)


def read(path: Path) -> str | None:
    """Returns None for a folder or a missing file. Latin-1 keeps every byte."""
    with suppress(IsADirectoryError, FileNotFoundError):
        return path.read_bytes().decode("latin-1")
    return None


def replace(path: Path, text: str, mode: int) -> None:
    """Writes a file in one step."""
    new = path.with_name(f".{path.name}.new")
    new.write_bytes(text.encode("latin-1"))
    new.chmod(mode)
    new.rename(path)


def paths() -> list[Path]:
    """Lists the files and folders that all nodes share."""
    found = (
        Path(parent, name) for parent, folders, files in os.walk(FOLDER) for name in folders + files
    )
    return [path for path in found if not path.is_symlink() and path != FOLDER / ".members"]


def scan() -> dict[str, str | None]:
    while True:
        files = {str(path.relative_to(FOLDER)): read(path) for path in paths()}
        # A file that was renamed during the scan would look like a folder.
        if all(text is not None or (FOLDER / name).is_dir() for name, text in files.items()):
            return files


def show(files: dict[str, str | None]) -> None:
    """Makes the folder hold exactly these files."""
    present = scan()
    for name in sorted(present.keys() - files.keys(), reverse=True):
        remove = os.rmdir if present[name] is None else os.unlink
        remove(FOLDER / name)
    for name, text in sorted(files.items()):
        if text is None:
            (FOLDER / name).mkdir(exist_ok=True)
        elif text != present.get(name):
            replace(FOLDER / name, text, 0o600)


def set_modes(writable: bool) -> None:
    """Gives each file the mode that the real pmxcfs shows. /etc/pve itself always has 0755."""
    for path in paths():
        mode = 0o755 if path.is_dir() else 0o640
        if "priv" in path.parts:
            mode &= 0o700
        if not writable:
            mode &= 0o555
        with suppress(FileNotFoundError):
            if stat.S_IMODE(path.stat().st_mode) != mode:
                path.chmod(mode)
            give_to_web_server(path)


def give_to_web_server(path: Path) -> None:
    group = grp.getgrnam("www-data").gr_gid
    if path.stat().st_gid != group:
        os.chown(path, 0, group)


def config_version(text: str) -> int:
    found = re.search(r"config_version\s*:\s*(\d+)", text)
    return int(found[1]) if found else 0


def write_local_file(shared: str | None) -> bool:
    """Copies the shared corosync.conf, unless the local one has a higher version. Returns whether it did."""
    local = read(LOCAL) or ""
    if not shared or shared == local:
        return False
    version = config_version(shared)
    if not version:
        log("dcdb", "crit", "unable to parse cluster config_version")
        return False
    if version < config_version(local):
        log("dcdb", "crit", "local corosync.conf is newer")
        return False
    replace(LOCAL, shared, 0o644)
    log("dcdb", "notice", f"wrote new corosync config '{LOCAL}' (version = {version})")
    return True


def ask_corosync() -> Corosync | None:
    quorum = run("corosync-quorumtool", "-s").stdout
    if "Quorate:" not in quorum:
        return None
    listing = run("corosync-cmapctl", "totem.c", "nodelist.node").stdout
    keys = dict(re.findall(r"^(\S+) \(\w+\) = (.*)", listing, re.MULTILINE))
    entries = [key.removesuffix(".nodeid") for key in keys if key.endswith(".nodeid")]
    if not entries:
        return None
    return Corosync(
        cluster_name=keys.get("totem.cluster_name", ""),
        config_version=int(keys.get("totem.config_version", 0)),
        nodes={
            int(keys[f"{entry}.nodeid"]): (keys[f"{entry}.name"], keys[f"{entry}.ring0_addr"])
            for entry in entries
        },
        members=[int(found) for found in re.findall(r"^ +(\d+) +\d+ ", quorum, re.MULTILINE)],
        quorate=bool(re.search(r"Quorate: +Yes", quorum)),
    )


def ask_peer(address: str) -> dict[str, Any] | None:
    """Returns None if pmxcfs is down there. A silent peer gives an empty answer, and counts as online
    until corosync misses it."""
    try:
        with socket.create_connection((address, PORT), timeout=PAUSE) as connection:
            return json.load(connection.makefile())
    except ConnectionRefusedError:
        return None
    except (OSError, ValueError):
        return {}


def own_address() -> str | None:
    """Returns the first address of the host's name that is not on loopback."""
    with suppress(socket.gaierror):
        for *_, (address, *_) in socket.getaddrinfo(NAME, None):
            if not address.startswith("127.") and address != "::1":
                return address
    return None


def load(*, is_local: bool) -> Database:
    """A new database takes the local corosync.conf, which is how a node joins."""
    if DATABASE.exists():
        try:
            return Database(*json.loads(DATABASE.read_text()))
        except ValueError:
            log("database", "crit", "unable to set WAL mode: file is not a database")
            refuse_start(f"memdb_open failed - unable to open database '{DATABASE}'")
    conf = None if is_local else read(LOCAL)
    return Database(0, 0.0, {SHARED: conf} if conf else {})


def opens_for_writing(pid: int) -> bool:
    """The event lacks the flags, so they come from the third argument of the waiting openat()."""
    with suppress(OSError, IndexError):
        while (call := Path(f"/proc/{pid}/syscall").read_text().split()) == ["running"]:
            time.sleep(0.001)
        return bool(int(call[3], 16) & os.O_ACCMODE)
    return False


def allow_each_open(synchronised: threading.Event) -> None:
    """Lets each open in /etc/pve wait for this process, so that SIGSTOP freezes the readers too."""
    libc = ctypes.CDLL(None)
    events = libc.fanotify_init(
        FAN_CLOEXEC | FAN_CLASS_CONTENT | FAN_REPORT_TID, os.O_RDONLY | os.O_CLOEXEC
    )
    mask = ctypes.c_uint64(FAN_OPEN_PERM | FAN_ONDIR)
    if libc.fanotify_mark(events, FAN_MARK_ADD | FAN_MARK_MOUNT, mask, 0, MOUNT.encode()) != 0:
        log("main", "notice", "this kernel has no fanotify, so /etc/pve cannot freeze")
        return

    def allow(opened: int) -> None:
        os.write(events, struct.pack("iI", opened, FAN_ALLOW))
        os.close(opened)

    def allow_later(opened: int) -> None:
        synchronised.wait()
        with suppress(OSError):
            allow(opened)

    while True:
        # The kernel refuses an open whose file has vanished, and reports that here.
        with suppress(OSError):
            opened, pid = FAN_EVENT.unpack(os.read(events, FAN_EVENT.size))
            if not synchronised.is_set() and opens_for_writing(pid):
                threading.Thread(target=allow_later, args=[opened], daemon=True).start()
            else:
                allow(opened)


class Synchronisation:
    """Follows the members of the process group, and logs as the real pmxcfs does."""

    def __init__(self) -> None:
        self.pids: dict[int, int] = {}
        """The process ID of each member, by its node ID. It is 0 until that member has answered."""
        self.finished = threading.Event()
        self.finished.set()

    def follow(self, answers: dict[int, int | None]) -> None:
        """`answers` has the same form as `pids`, with None for a member that is silent."""
        pids = {node: pid or self.pids.get(node, 0) for node, pid in sorted(answers.items())}
        if pids != self.pids:
            self.pids, lowest = pids, min(pids)
            members = ", ".join(f"{node}/{pid}" for node, pid in pids.items())
            log("dcdb", "notice", f"members: {members}")
            if self.finished.is_set():
                self.finished.clear()
                log("dcdb", "notice", "starting data syncronisation")
            if answers[lowest]:
                log("dcdb", "notice", f"received sync request (epoch {lowest}/{pids[lowest]}/01)")
        if all(answers.values()) and not self.finished.is_set():
            self.finished.set()
            log("dcdb", "notice", "all data is up to date")

    def end(self) -> None:
        """Without corosync, writes fail at once."""
        self.pids = {}
        self.finished.set()


class FileSystem:
    """The mounted /etc/pve of this node."""

    def __init__(self, address: str, *, is_local: bool) -> None:
        self.address = address
        self.database = load(is_local=is_local)
        self.is_alone = is_local or SHARED not in self.database.files
        self.is_writable = self.is_alone
        self.must_reload = False
        self.group = DatabaseGroup()
        self.synchronisation = Synchronisation()
        self.has_failed = False
        """Whether a write to the database has failed."""
        self.corosync: Corosync | None = None
        """This is the last answer, also after corosync has stopped."""
        self.online: set[str] = set()
        self.addresses = {NAME: address}
        self.members_version = 0
        self.members = ""

    def mount(self) -> None:
        run("umount", "--lazy", MOUNT)
        os.makedirs(MOUNT, exist_ok=True)
        if os.listdir(MOUNT):
            refuse_start("fuse_mount error: File exists")
        shutil.rmtree(FOLDER, ignore_errors=True)
        FOLDER.mkdir(parents=True)
        FOLDER.chmod(0o755)
        give_to_web_server(FOLDER)
        for name, target in LINKS.items():
            (FOLDER / name).symlink_to(target)
        show(self.database.files)
        self.store(self.database)
        if not self.is_alone:
            self.must_reload = write_local_file(self.database.files[SHARED])
        set_modes(self.is_writable)
        self.write_members()
        options = "bind,rw" if self.is_writable else "bind,ro"
        subprocess.run(["mount", "-o", options, FOLDER, MOUNT], check=True)

    def unmount(self) -> None:
        log("main", "notice", "teardown filesystem")
        run("umount", "--lazy", MOUNT)
        self.store_own_changes()

    def store(self, database: Database) -> None:
        try:
            replace(DATABASE, json.dumps(database), 0o600)
        except OSError:
            log("database", "crit", "commit transaction failed: database or disk is full")
            log("dcdb", "crit", "serious internal error - stop cluster connection")
            self.has_failed = True
            self.group.leave()
        else:
            self.database = database

    def store_own_changes(self) -> None:
        before, files = self.database.files, scan()
        if files == before or self.has_failed:
            return
        self.store(Database(self.database.version + 1, time.time(), files))
        if not self.is_alone and files.get(SHARED) != before.get(SHARED):
            self.must_reload |= write_local_file(files.get(SHARED))

    def step(self) -> None:
        if self.is_alone:
            self.store_own_changes()
        elif corosync := ask_corosync():
            self.follow(corosync)
        else:
            self.set_writable(False)
            self.store_own_changes()
            self.must_reload = False
            self.synchronisation.end()
        set_modes(self.is_writable)
        self.write_members()

    def follow(self, corosync: Corosync) -> None:
        """Takes over the members, their newest database and the quorum."""
        self.corosync = corosync
        if not self.has_failed:
            self.group.join()
        peers = dict(corosync.nodes[one] for one in corosync.members if one in corosync.nodes)
        peers.pop(NAME, None)
        answers = {name: ask_peer(address) for name, address in peers.items()}
        self.store_own_changes()
        databases = {}
        for name, answer in answers.items():
            if answer:
                self.addresses[name] = answer["address"]
                databases[name] = Database(*answer["database"])
        for name, database in databases.items():
            if database.is_newer_than(self.database) and not self.has_failed:
                self.take(database, is_join=name not in self.online)
        self.online = {NAME} | {name for name, answer in answers.items() if answer is not None}
        pids = {name: answer.get("pid") for name, answer in answers.items() if answer is not None}
        pids[NAME] = os.getpid()
        ids = {name: nodeid for nodeid, (name, _) in corosync.nodes.items()}
        if NAME in ids:
            self.synchronisation.follow({ids[name]: pid for name, pid in pids.items()})
        self.set_writable(corosync.quorate)
        if self.must_reload and all(one == self.database for one in databases.values()):
            self.reload_corosync()

    def take(self, database: Database, *, is_join: bool) -> None:
        before, shared = self.database.files.get(SHARED), database.files.get(SHARED)
        self.store(database)
        if self.has_failed:
            return
        if is_join or shared != before:
            write_local_file(shared)
        show(database.files)

    def reload_corosync(self) -> None:
        self.must_reload = False
        if code := run("corosync-cfgtool", "-R").returncode:
            log("dcdb", "crit", f"corosync-cfgtool -R failed with exit code {code}")

    def set_writable(self, writable: bool) -> None:
        """The remount fails while a file is open for writing. The next step then tries again."""
        if writable == self.is_writable:
            return
        options = "remount,bind,rw" if writable else "remount,bind,ro"
        if run("mount", "-o", options, MOUNT).returncode == 0:
            self.is_writable = writable
            log("status", "notice", "node has quorum" if writable else "node lost quorum")

    def write_members(self) -> None:
        members = self.cluster_and_nodelist()
        if members != self.members:
            self.members = members
            self.members_version += 1
        text = f'{{\n"nodename": "{NAME}",\n"version": {self.members_version}{members}\n}}\n'
        path = FOLDER / ".members"
        if text != read(path):
            replace(path, text, 0o440)
            give_to_web_server(path)

    def cluster_and_nodelist(self) -> str:
        """Returns that part of .members. It is empty until corosync has answered for the first time."""
        if self.corosync is None:
            return ""
        name, version, nodes, *_ = self.corosync
        rows = []
        for number, (node, _) in sorted(nodes.items()):
            address = f', "ip": "{self.addresses[node]}"' if node in self.addresses else ""
            rows.append(
                f'  "{node}": {{ "id": {number}, "online": {node in self.online:d}{address}}}'
            )
        size = f'"nodes": {len(nodes)}, "quorate": {self.is_writable:d}'
        cluster = f'"cluster": {{ "name": "{name}", "version": {version}, {size} }}'
        return f',\n{cluster},\n"nodelist": {{\n' + ",\n".join(rows) + "\n  }"

    def answer_peers(self) -> None:
        with socket.create_server(("", PORT), backlog=socket.SOMAXCONN) as server:
            while True:
                connection, _ = server.accept()
                answer = {"address": self.address, "database": self.database, "pid": os.getpid()}
                with connection, suppress(OSError):
                    connection.sendall(json.dumps(answer).encode())


def lock() -> None:
    """Exits if another pmxcfs runs. The lock lasts as long as this process."""
    DATABASE.parent.mkdir(exist_ok=True)
    handle = os.open(DATABASE.with_name(".pmxcfs.lockfile"), os.O_RDWR | os.O_CREAT, 0o600)
    for _ in range(10):
        with suppress(BlockingIOError):
            fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return
        time.sleep(1)
    refuse_start("unable to acquire pmxcfs lock: Resource temporarily unavailable")


def become_daemon() -> None:
    if child := os.fork():
        PID_FILE.write_text(f"{child}\n")
        os._exit(0)
    os.setsid()
    os.chdir("/")
    null = os.open(os.devnull, os.O_RDWR)
    for stream in (0, 1, 2):
        os.dup2(null, stream)


def take_own_name() -> None:
    """Starts again under the name of this file, because pidof does not find scripts."""
    if Path("/proc/self/cmdline").read_text().split("\0")[0] != sys.argv[0]:
        os.execv(sys.executable, [sys.argv[0], *sys.argv])
    Path("/proc/self/comm").write_text("pmxcfs")


def main() -> None:
    take_own_name()
    syslog.openlog("pmxcfs", syslog.LOG_PID, syslog.LOG_DAEMON)
    address = own_address()
    if address is None:
        problem = f"Unable to resolve node name '{NAME}' to a non-loopback IP address"
        refuse_start(f"{problem} - missing entry in '/etc/hosts' or DNS?")
    log("main", "notice", f"resolved node name '{NAME}' to '{address}' for default node IP address")
    lock()
    is_local = bool({"-l", "--local"} & set(sys.argv))
    file_system = FileSystem(address, is_local=is_local)
    if is_local and SHARED in file_system.database.files:
        log("main", "notice", "forcing local mode (although corosync.conf exists)")
    file_system.mount()
    # Only the main loop takes the signal, between two steps.
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    become_daemon()
    synchronised = file_system.synchronisation.finished
    threading.Thread(target=allow_each_open, args=[synchronised], daemon=True).start()
    if not file_system.is_alone:
        threading.Thread(target=file_system.answer_peers, daemon=True).start()
    while not signal.sigtimedwait([signal.SIGTERM], PAUSE):
        file_system.step()
    file_system.unmount()
    PID_FILE.unlink(missing_ok=True)


if __name__ == "__main__":
    main()
