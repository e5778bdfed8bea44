"""Defines the fallback services, which revert a step of a rollout if hadoctor is gone. It also runs on
the nodes, under Python 3.6.

They are transient systemd services that wait for the journal's lock, which is free once the connection
ends. They never act while another run holds it."""

from __future__ import annotations

import os

from hadoctor.repair import disk
from hadoctor.repair.journal import STATE_DIR

START_UNIT = "hadoctor-start-again"
ONLINE_UNIT = "hadoctor-end-standby"
UNDO_UNIT = "hadoctor-undo-command"
LOCK = f"{STATE_DIR}/lock"
_SCRIPT_PATH = "/run/hadoctor-start-again.sh"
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


def start_script(units: list[str], members: int) -> list[str]:
    """Writes the script that starts these units again, and returns its command."""
    attributes = disk.FileAttributes(0o600, os.geteuid(), os.getegid())
    disk.put_file(_SCRIPT_PATH, ".hadoctor-start-again", _SCRIPT.encode(), attributes)
    return ["/bin/sh", _SCRIPT_PATH, str(members), *units]


def delete_start_script() -> None:
    if os.path.lexists(_SCRIPT_PATH):
        disk.remove(_SCRIPT_PATH)
