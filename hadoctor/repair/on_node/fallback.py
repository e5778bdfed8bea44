"""Defines the fallback services, which revert a step of a rollout if hadoctor is gone. It also runs on
the nodes, under Python 3.6.

They are transient systemd services that wait for the journal's lock, which is free once the connection
ends. They never act while another run holds it.

A reboot removes them, and each gives up after a day. A node that still waited for the others then needs
another `diagnose --fix` to start Pacemaker."""

from __future__ import annotations

import os
import time

from hadoctor.collect.probe.programs import find_program, run_program
from hadoctor.facts import Unknown
from hadoctor.repair.on_node import disk
from hadoctor.repair.on_node.journal import STATE_DIR
from hadoctor.repair.on_node.saved_cibs import LOST_CIB, PACEMAKER_FOLDER, RESTORE, SAVED_FOLDER
from hadoctor.repair.work.refusal import RefusedError

START_UNIT = "hadoctor-start-again"
ONLINE_UNIT = "hadoctor-end-standby"
UNDO_UNIT = "hadoctor-undo-command"
LOCK = f"{STATE_DIR}/lock"
_SCRIPT_PATH = "/run/hadoctor-start-again.sh"
JOIN_TIMEOUT = 15.0
"""Seconds that hadoctor waits for the other nodes, before it leaves Pacemaker to the fallback service."""
_TIMEOUT = 20.0
_SERVICE = ("--quiet", "--property=RuntimeMaxSec=1d")
# The first Pacemaker fences the nodes that it does not see. So it only starts with quorum, and with enough
# members or beside a controller that runs already. That never happens if the nodes have different files.
_JOINED = """\
members=$1
shift
joined() {
    state=$(timeout 5 corosync-quorumtool -s)
    echo "$state" | grep -q '^Quorate: *Yes' || return 1
    [ "$(echo "$state" | sed -n 's/^Nodes: *//p')" -ge "$members" ] ||
        timeout 5 corosync-cpgtool -n | grep -q '^crmd'
}
"""
# Nobody else verifies a join that the node makes alone.
_CHECK_JOIN = rf"""
[ -s "$saved" ] || exit 0
for attempt in $(seq 300); do
    status=$(crm_mon -1 --output-as=xml || crm_mon --as-xml)
    echo "$status" | grep -q "<node name=.$(crm_node -n). .* online=.true.* pending=.false" && break
    sleep 1
done 2>/dev/null
crm_resource --wait --timeout=300s >/dev/null 2>&1
cib=$(cibadmin --query --scope resources) || {{ echo "not checked: the resources in $saved"; exit 1; }}
gone=
for id in $(grep -o '<primitive [^>]*' "$saved" | sed 's/.* id="\([^"]*\)".*/\1/'); do
    case $cib in *" id=\"$id\""*) ;; *) gone="$gone $id" ;; esac
done
if [ -n "$gone" ]; then
    cp "$saved" {LOST_CIB}
    echo "FAILED: these resources have vanished:$gone. To restore them:"
    echo "{RESTORE} $saved && rm {LOST_CIB}"
    exit 1
fi
if {{ crm_mon -1 --output-as=xml || crm_mon --as-xml; }} | grep 'nodes_running_on="[2-9]'; then
    echo "FAILED: these resources run on several nodes at once. Run: hadoctor diagnose"
    exit 1
fi
"""
_SCRIPT = f"""\
{_JOINED}umask 077
saved=
flock {LOCK} true
sleep 2  # for the last command of hadoctor to reach systemd
while systemctl is-active "$@" | grep -qx deactivating; do sleep 1; done
for unit; do
    seen=0
    until systemctl is-active -q "$unit"; do
        if [ "$unit" = pacemaker ]; then
            if joined; then seen=$((seen + 1)); else seen=0; fi
            [ $seen -ge 3 ] || {{ sleep 1; continue; }}
            flock -n {LOCK} true || {{ sleep 1; continue; }}
            saved={SAVED_FOLDER}/$(date -u +%Y%m%dT%H%M%SZ).xml
            mkdir -p {SAVED_FOLDER} && cp -P {PACEMAKER_FOLDER}/cib.xml "$saved"
        fi
        flock -n {LOCK} systemctl start --no-block "$unit" && break
        sleep 1
    done
done{_CHECK_JOIN}"""


def start_script(units: list[str], members: int) -> list[str]:
    """Writes the script that starts these units again, and returns its command."""
    attributes = disk.FileAttributes(0o600, os.geteuid(), os.getegid())
    disk.put_file(_SCRIPT_PATH, ".hadoctor-start-again", _SCRIPT.encode(), attributes)
    return ["/bin/sh", _SCRIPT_PATH, str(members), *units]


def delete_start_script() -> None:
    if os.path.lexists(_SCRIPT_PATH):
        disk.remove(_SCRIPT_PATH)


def joins_soon(members: int) -> bool:
    """Returns whether Pacemaker can soon start without fencing a node."""
    deadline = time.monotonic() + JOIN_TIMEOUT
    while time.monotonic() < deadline:
        result = run_program(("/bin/sh", "-c", f"{_JOINED}joined", "sh", str(members)), _TIMEOUT)
        if not isinstance(result, Unknown) and result.ok:
            return True
        time.sleep(0.5)
    return False


def disarm(name: str) -> None:
    """Stops a fallback service, which would act if the connection to hadoctor were lost."""
    for verb in ("stop", "reset-failed"):
        _error_of("systemctl", verb, name)  # Both fail if there is no such service.
    if name == START_UNIT:
        delete_start_script()


def arm_start(units: list[str], members: int) -> None:
    """Starts the fallback service that starts the stopped `units` as soon as hadoctor is gone."""
    disarm(START_UNIT)
    _start_service(START_UNIT, start_script(units, members))


def arm(name: str, command: list[str]) -> None:
    """Starts a fallback service that runs `command` as soon as hadoctor releases the journal's lock."""
    disarm(name)
    _start_service(name, ["flock", LOCK, *command])


def _start_service(name: str, command: list[str]) -> None:
    why = _error_of("systemd-run", *_SERVICE, f"--unit={name}", *command)
    if why:
        raise RefusedError(f"systemd-run: {why}")


def _error_of(name: str, *arguments: str) -> str:
    program = find_program(name)
    result = (
        program if isinstance(program, Unknown) else run_program((program, *arguments), _TIMEOUT)
    )
    if isinstance(result, Unknown):
        return result.why
    return "" if result.ok else result.err.strip() or f"exit code {result.code}"
