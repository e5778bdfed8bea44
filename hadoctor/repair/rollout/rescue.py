"""Runs on the node: what it does by itself if hadoctor is gone. Transient services of systemd wait for
the lock of the journal, which is free as soon as the connection ends. They never act while another
run holds it."""

from __future__ import annotations

import os

from hadoctor.repair import disk
from hadoctor.repair.journal import BASE

START, ONLINE, UNDO = "hadoctor-start-again", "hadoctor-end-standby", "hadoctor-undo-command"
"""The names of the services."""
_LOCK = f"{BASE}/lock"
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
flock {_LOCK} true
sleep 2  # for the last command of hadoctor to reach systemd
while systemctl is-active "$@" | grep -qx deactivating; do sleep 1; done
for unit; do
    seen=0
    until systemctl is-active -q "$unit"; do
        if [ "$unit" = pacemaker ]; then
            if joined; then seen=$((seen + 1)); else seen=0; fi
            [ $seen -ge 3 ] || {{ sleep 1; continue; }}
        fi
        flock -n {_LOCK} systemctl start --no-block "$unit" && break
        sleep 1
    done
done
"""


def starting(units: list[str], members: int) -> list[str]:
    """The command that arms the start of units."""
    like = disk.Making(0o600, os.geteuid(), os.getegid())
    disk.put(_PATH, ".hadoctor-start-again", _SCRIPT.encode(), like)
    return armed(START, ["/bin/sh", _PATH, str(members), *units])


def unlocked(command: list[str]) -> list[str]:
    return ["flock", _LOCK, *command]


def armed(name: str, command: list[str]) -> list[str]:
    return ["systemd-run", "--quiet", f"--unit={name}", "--property=RuntimeMaxSec=1d", *command]


def forget() -> None:
    if os.path.lexists(_PATH):
        disk.remove(_PATH)
