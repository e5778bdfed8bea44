"""The part of a rollout that runs on each node: its stored files, and the services that act if hadoctor
is gone."""

from __future__ import annotations

import json
import os
import re

from hadoctor.repair import disk
from hadoctor.repair.disk import Making, RefusedError
from hadoctor.repair.journal import BASE

# Runs on the node: the folder of each run, with its record, and both versions of each file that it
# replaces. Only root can read it.

IDENTITY = r"[0-9]{8}T[0-9]{6}Z-all-[0-9a-f]{4}"
RUNS_MAX = 50
"""Older ones are not listed."""
_RECORD = "run.json"


def staged(identity: str, number: int, base: str = BASE) -> str:
    """The path of the new version of a file."""
    return f"{base}/rollouts/{identity}/{number:d}.after"


def saved(identity: str, number: int) -> str:
    """Returns the path of the version that a run has replaced."""
    return f"{BASE}/rollouts/{identity}/{number:d}.before"


class Store:
    """All methods raise RefusedError, and can be repeated. `number`: that of the task."""

    def __init__(self, base: str = BASE) -> None:
        self._base = base
        self._folder = f"{base}/rollouts"

    def save(self, identity: str, data: bytes) -> None:
        self._keep(identity, _RECORD, data)

    def records(self) -> dict[str, bytes]:
        with disk.told(self._folder):
            names = os.listdir(self._folder) if os.path.lexists(self._folder) else []
        latest = sorted(name for name in names if re.fullmatch(IDENTITY, name))[-RUNS_MAX:]
        found = ((one, self._kept(one, _RECORD)) for one in latest)
        return {name: data for name, data in found if data is not None}

    def new(self, identity: str, number: int) -> bytes | None:
        return self._kept(identity, f"{number:d}.after")

    def stage(self, identity: str, number: int, data: bytes) -> None:
        self._keep(identity, f"{number:d}.after", data)

    def put(self, identity: str, number: int, path: str, mode: int) -> None:
        """Saves the current file and replaces it. A secret gets `mode`; other files keep their access."""
        new, found = self.new(identity, number), disk.look(path)
        if new is None:
            raise RefusedError(f"{path}: the new version is missing")
        if self._kept(identity, f"{number:d}.json") is None:
            if found:
                self._keep(identity, f"{number:d}.before", found.data)
            saved = found and Making.like(found.saved(""))
            self._keep(identity, f"{number:d}.json", json.dumps(saved).encode())
        self.untouched(identity, number, path)
        like = Making(mode, os.geteuid(), os.getegid(), found.attributes if found else {})
        if found and mode & 0o077:
            like = Making.like(found.saved(""))._replace(modified=None)
        if not found or found.data != new:
            disk.put_file(path, _draft(identity), new, like)

    def put_back(self, identity: str, number: int, path: str) -> None:
        disk.forget(path, _draft(identity))
        saved = self._kept(identity, f"{number:d}.json")
        if saved is None:
            return
        self.untouched(identity, number, path)
        old, found = self._kept(identity, f"{number:d}.before"), disk.look(path)
        if old is None and found:
            disk.remove(path)
        elif old is not None and (not found or found.data != old):
            disk.put_file(path, _draft(identity), old, Making(*json.loads(saved.decode())))

    def untouched(self, identity: str, number: int, path: str) -> None:
        """Refuses if somebody else has changed the file since it was saved."""
        if self._kept(identity, f"{number:d}.json") is not None:
            found = disk.look(path)
            known = (self._kept(identity, f"{number:d}.before"), self.new(identity, number))
            if (found.data if found else None) not in known:
                raise RefusedError(f"{path}: changed since the repair")

    def _of(self, identity: str) -> str:
        if not re.fullmatch(IDENTITY, identity):
            raise RefusedError("invalid ID")
        return f"{self._folder}/{identity}"

    def _kept(self, identity: str, name: str) -> bytes | None:
        found = disk.look(f"{self._of(identity)}/{name}")
        return found.data if found else None

    def _keep(self, identity: str, name: str, data: bytes) -> None:
        for folder in (self._base, self._folder, self._of(identity)):
            if not os.path.lexists(folder):
                with disk.folder_of(folder) as parent, disk.told(folder):
                    os.mkdir(folder, 0o700)
                    os.fsync(parent)
        like = Making(0o600, os.geteuid(), os.getegid())
        disk.put_file(f"{self._of(identity)}/{name}", f"{name}.new", data, like)


def _draft(identity: str) -> str:
    return f".hadoctor-{identity}"


# Runs on the node: what it does by itself if hadoctor is gone. Transient services of systemd wait for
# the lock of the journal, which is free as soon as the connection ends. They never act while another
# run holds it.

START, ONLINE, UNDO = "hadoctor-start-again", "hadoctor-end-standby", "hadoctor-undo-command"
"""The names of the services."""
LOCK = f"{BASE}/lock"
_PATH = "/run/hadoctor-start-again.sh"
# Pacemaker fences the nodes that it does not see. So it only starts once this node has had quorum and
# enough members for some seconds, which never happens if the nodes were left with different files.
_SCRIPT = f"""\
members=$1
shift
joined() {{
    state=$(timeout 5 corosync-quorumtool -s) || return 1
    [ "$(echo "$state" | sed -n 's/^Nodes: *//p')" -ge "$members" ]
}}
flock {LOCK} true
sleep 2  # for the last command of hadoctor to reach systemd
while systemctl is-active "$@" | grep -qx deactivating; do sleep 1; done
for unit; do
    seen=0
    until systemctl is-active -q "$unit"; do
        if [ "$unit" = pacemaker ]; then
            if joined; then seen=$((seen + 1)); else seen=0; fi
            [ $seen -ge 3 ] || {{ sleep 1; continue; }}
        fi
        flock -n {LOCK} systemctl start --no-block "$unit" && break
        sleep 1
    done
done
"""


def starting(units: list[str], members: int) -> list[str]:
    """Writes the script that starts these units again, and returns its command."""
    like = disk.Making(0o600, os.geteuid(), os.getegid())
    disk.put_file(_PATH, ".hadoctor-start-again", _SCRIPT.encode(), like)
    return ["/bin/sh", _PATH, str(members), *units]


def forget() -> None:
    if os.path.lexists(_PATH):
        disk.remove(_PATH)
